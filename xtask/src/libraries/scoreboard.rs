//! Reviews releases with known bugs and the releases that fixed them, and generates the page with the score.
//!
//! Reviewing them all takes more than an hour, so the results are kept in the repository.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value;
use xshell::Shell;

use super::{Page, items, key, review};

/// Each bug has a `library`, its `buggy` and `fixed` versions, and the `finding` that a review should report.
const BUGS: &str = "examples/bugs/bugs.json";
const RESULTS: &str = "examples/bugs/results.json";

/// For each `BUG VERSION`, the class of the expected finding, or `None` if the review did not report it.
type Results = BTreeMap<String, Option<String>>;

pub fn bugs(shell: &Shell) -> anyhow::Result<Vec<Value>> {
    Ok(serde_json::from_str(&shell.read_file(BUGS)?)?)
}

/// Reviews both releases of each bug whose id is selected, keeping the reports in `directory`, and rewrites the pages.
pub fn update(
    shell: &Shell,
    bugs: &[Value],
    is_selected: impl Fn(&str) -> bool,
    directory: &Path,
    pages: &[Page],
) -> anyhow::Result<()> {
    let read = || anyhow::Ok(serde_json::from_str::<Results>(&shell.read_file(RESULTS)?)?);
    for bug in bugs.iter().filter(|bug| is_selected(text(bug, "id"))) {
        let library = text(bug, "library");
        for version in ["buggy", "fixed"].into_iter().filter_map(|release| bug[release].as_str()) {
            let file = directory.join(format!("{library}-{version}.json"));
            review(shell, &format!("bugs/{library}"), &[version], &file)?;
            let report: Value = serde_json::from_str(&shell.read_file(&file)?)?;
            let mut results = read()?;
            results.insert(format!("{} {version}", text(bug, "id")), class(bug, &report));
            shell.write_file(RESULTS, serde_json::to_string_pretty(&results)? + "\n")?;
        }
    }
    let results = read()?;
    for page in pages {
        let rows: String = bugs.iter().map(|bug| row(bug, &results, page)).collect();
        shell.write_file(&page["bugs_path"], format!("{}{rows}", page["bugs_introduction"]))?;
    }
    Ok(())
}

/// Returns the class (such as `defect`) of the bug's finding, or `None` if the report does not have that finding.
///
/// If the library's fix was only partial, the bug also has a `trial`, and the finding counts only in that trial.
fn class(bug: &Value, report: &Value) -> Option<String> {
    let finding = items(&report["findings"]).iter().find(|finding| bug["finding"] == key(finding))?;
    let shows_it = |trial: &Value| trial["id"] == bug["trial"] && items(&trial["findings"]).contains(&finding["id"]);
    (bug["trial"].is_null() || items(&report["trials"]).iter().any(shows_it)).then(|| text(finding, "class").to_owned())
}

fn row(bug: &Value, results: &Results, page: &Page) -> String {
    let [id, library, finding, source] = ["id", "library", "finding", "source"].map(|field| text(bug, field));
    // `present` and `absent` are the keys in `page` of the labels for a reported and an unreported finding.
    let cell = |release: &str, [present, absent]: [&str; 2]| {
        let Some(version) = bug[release].as_str() else { return page["no_fix"].clone() };
        match results.get(&format!("{id} {version}")) {
            None => format!("{version}: {}", page["not_run"]),
            Some(None) => format!("{version}: {}", page[absent]),
            Some(Some(class)) => format!("{version}: {} (`{class}`)", page[present]),
        }
    };
    let (old, new) = (cell("buggy", ["found", "missed"]), cell("fixed", ["remains", "gone"]));
    let trial = bug["trial"].as_str().map(|trial| format!(" (`{trial}`)")).unwrap_or_default();
    format!("| [{library}]({source}) | {} | `{finding}`{trial} | {old} | {new} |\n", text(bug, &page["language"]))
}

fn text<'a>(object: &'a Value, field: &str) -> &'a str {
    object[field].as_str().unwrap_or_default()
}
