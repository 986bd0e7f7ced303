//! Generates the table in `docs/cases.md` that maps reported incidents to scenarios.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use expect_test::expect_file;
use locklab_core::i18n::Language;
use locklab_core::scenario::{Scenario, library};

const BEGIN: &str = "<!-- played: written by a test from the `source` of each scenario -->\n";
const END: &str = "<!-- end -->\n";

/// Maps a case number, such as 8 for `BB-08`, to the scenarios that reproduce it.
type CaseIndex = BTreeMap<u32, Vec<Scenario>>;

fn doc(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs").join(name)
}

fn case_index() -> CaseIndex {
    let mut case_index = CaseIndex::new();
    for built_in in library::all() {
        let scenario = Scenario::parse(built_in.name, built_in.text).unwrap_or_else(|errors| panic!("{errors}"));
        for case in cases(scenario.source.as_deref().unwrap_or_default()) {
            case_index.entry(case).or_default().push(scenario.clone());
        }
    }
    case_index
}

/// Extracts the case numbers from a scenario's `source`.
fn cases(source: &str) -> Vec<u32> {
    let mut cases = Vec::new();
    for rest in source.split("BB-").skip(1) {
        let digits: String = rest.chars().take_while(char::is_ascii_digit).collect();
        let case = digits.parse().unwrap_or_else(|_| panic!("\"{source}\" names a case without a number"));
        if !cases.contains(&case) {
            cases.push(case);
        }
    }
    cases
}

/// Formats the URLs in `source` as Markdown links.
fn links(source: &str) -> Vec<String> {
    let urls = source.split([' ', ',', ';']).filter(|token| token.starts_with("http"));
    urls.map(|url| format!("[{}]({url})", label(url))).collect()
}

/// Returns `owner/repo#number` for a GitHub issue or pull request, and the host for other URLs.
fn label(url: &str) -> String {
    let path: Vec<&str> = url.split("//").nth(1).unwrap_or_default().split('/').collect();
    match path[..] {
        ["github.com", owner, repository, "issues" | "pull", number] => format!("{owner}/{repository}#{number}"),
        [host, ..] => host.to_owned(),
        [] => url.to_owned(),
    }
}

fn table(case_index: &CaseIndex, language: Language) -> String {
    let mut table = match language {
        Language::English => "| case | scenario | what it shows | reported in |\n| --- | --- | --- | --- |\n",
        Language::Chinese => "| 案例 | 场景 | 内容 | 出处 |\n| --- | --- | --- | --- |\n",
    }
    .to_owned();
    let root = if language == Language::English { ".." } else { "../.." };
    for (case, scenarios) in case_index {
        for scenario in scenarios {
            let name = &scenario.name;
            let title = scenario.title.in_language(language);
            let links = links(scenario.source.as_deref().unwrap_or_default()).join(", ");
            writeln!(table, "| BB-{case:02} | [{name}]({root}/scenarios/{name}.toml) | {title} | {links} |")
                .expect("writing to a String cannot fail");
        }
    }
    table
}

/// Replaces the text between the markers with `table`.
fn replace_table(doc: &str, table: &str) -> String {
    let (head, rest) = doc.split_once(BEGIN).expect("the page has a start marker");
    let (_, tail) = rest.split_once(END).expect("the page has an end marker");
    format!("{head}{BEGIN}{table}{END}{tail}")
}

#[expect(clippy::disallowed_methods, reason = "a test reads the files that it tests")]
fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

#[test]
fn case_tables_are_up_to_date() {
    let case_index = case_index();
    for (name, language) in [("cases.md", Language::English), ("zh/cases.md", Language::Chinese)] {
        let path = doc(name);
        let text = read(&path);
        expect_file![path].assert_eq(&replace_table(&text, &table(&case_index, language)));
    }
}

#[test]
fn every_case_links_to_its_report() {
    for scenario in case_index().values().flatten() {
        let source = scenario.source.as_deref().unwrap_or_default();
        assert!(!links(source).is_empty(), "{}: \"{source}\"", scenario.name);
    }
}
