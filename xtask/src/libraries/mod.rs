//! `cargo xtask libraries`: reviews the real lock libraries in `examples` and generates the page with their findings.
//! It also records the outcome of every trial, and checks the built-in models against these records.

mod scoreboard;

use std::collections::BTreeMap;
use std::env;
use std::path::{Path, absolute};

use anyhow::{Context, ensure};
use serde_json::Value;
use xshell::{Shell, cmd};

use crate::flags::Libraries;
use crate::workspace;

/// The folder with the recorded outcomes.
const RECORDS: &str = "core/tests/it/data/libraries";

/// The folders in `examples` that measure the libraries without `locklab`. Each names its record and its test module.
const MEASUREMENTS: [&str; 2] = ["defaults", "calls"];

/// The folders in `examples` whose `check.sh` fails if the skill is wrong about a queue.
const QUEUES: [&str; 1] = ["celery"];

/// A library, and the arguments of its review.
struct Library {
    name: &'static str,
    /// The folder in `examples`.
    example: &'static str,
    /// Further arguments of its `review.sh`.
    arguments: &'static [&'static str],
    /// The value of `--faults`, or `None` to run all trials.
    only: Option<&'static str>,
    /// The file that pins the versions, and the packages to look up in it.
    pins: (&'static str, &'static [&'static str]),
}

const LIBRARIES: [Library; 7] = [
    Library::new("redis-py", "requirements.txt", &["redis"]),
    Library::new("redlock-py", "requirements.txt", &["redlock-py", "redis"]),
    Library::new("python-redis-lock", "requirements.txt", &["python-redis-lock", "redis"]),
    Library::new("node-redlock", "package.json", &["redlock", "ioredis"]),
    REDISSON,
    Library {
        name: "redisson-red-lock",
        arguments: &["--nodes", "3"],
        only: Some("crash-server,partition-silent"),
        ..REDISSON
    },
    Library::new("redsync", "go.mod", &["github.com/go-redsync/redsync/v4", "github.com/redis/go-redis/v9"]),
];

const REDISSON: Library = Library::new("redisson", "pom.xml", &["redisson"]);

/// The path and the fixed text of the page in each language.
const PAGES: &str = include_str!("pages.json");

/// The entry of `pages.json` for one language.
type Page = BTreeMap<String, String>;

/// Reviews the selected libraries and known bugs, or all of them, and rewrites their pages in both languages.
pub fn run(shell: &Shell, flags: &Libraries) -> anyhow::Result<()> {
    let bugs = scoreboard::bugs(shell)?;
    let names = LIBRARIES.map(|library| library.name);
    let without_locklab = [&MEASUREMENTS[..], &QUEUES].concat();
    let bug_ids = bugs.iter().filter_map(|bug| bug["id"].as_str());
    let known: Vec<&str> = names.into_iter().chain(without_locklab.iter().copied()).chain(bug_ids).collect();
    for name in &flags.name {
        ensure!(
            known.contains(&name.as_str()),
            "unknown library or bug `{name}`; expected one of: {}",
            known.join(", ")
        );
    }
    let is_selected = |name: &str| flags.name.is_empty() || flags.name.iter().any(|selected| selected == name);
    for name in MEASUREMENTS.into_iter().filter(|name| is_selected(name)) {
        measure(shell, name)?;
    }
    for name in QUEUES.into_iter().filter(|name| is_selected(name)) {
        let check = cmd!(shell, "sh examples/{name}/check.sh");
        check.run().with_context(|| format!("failed to confirm what the skill says about {name}"))?;
    }
    if !flags.name.is_empty() && flags.name.iter().all(|name| without_locklab.contains(&name.as_str())) {
        return Ok(());
    }
    let bin_dir = match &flags.bin_dir {
        Some(directory) => absolute(directory)?,
        None => {
            cmd!(shell, "cargo build --release --package locklab").run()?;
            workspace::target()?.join("release")
        }
    };
    let path = env::var_os("PATH").unwrap_or_default();
    let _path = shell.push_env("PATH", env::join_paths([bin_dir].into_iter().chain(env::split_paths(&path)))?);
    let directory = shell.create_dir(workspace::target()?.join("libraries"))?;
    let pages: [Page; 2] = serde_json::from_str(PAGES)?;
    scoreboard::update(shell, &bugs, is_selected, &directory, &pages)?;
    if !names.into_iter().any(is_selected) {
        return Ok(());
    }
    let mut texts = pages.each_ref().map(|page| page["introduction"].clone());
    for library in &LIBRARIES {
        let file = directory.join(format!("{}.json", library.name));
        if is_selected(library.name) || !file.exists() {
            library.review(shell, &file)?;
        }
        let report: Value = serde_json::from_str(&shell.read_file(&file)?)?;
        ensure!(items(&report["incomplete"]).is_empty(), "{} is incomplete: {}", library.name, report["incomplete"]);
        library.record(shell, &report)?;
        for (text, page) in texts.iter_mut().zip(&pages) {
            *text += &library.section(&library.versions(shell)?, &report, page);
        }
    }
    pages.iter().zip(texts).try_for_each(|(page, text)| shell.write_file(&page["path"], text))?;
    // Updating rewrites the comparison page. A difference without a listed reason still fails.
    let compare = cmd!(shell, "cargo test --test it library_models::").env("UPDATE_EXPECT", "1");
    compare.run().with_context(|| format!("failed to match the models to the libraries; see {RECORDS}/models.toml"))
}

impl Library {
    const fn new(name: &'static str, file: &'static str, packages: &'static [&'static str]) -> Library {
        Library { name, example: name, arguments: &[], only: None, pins: (file, packages) }
    }

    fn review(&self, shell: &Shell, report: &Path) -> anyhow::Result<()> {
        let Library { example, arguments, .. } = *self;
        let only = self.only.map(|trials| format!("--faults={trials}"));
        review(shell, example, &arguments.iter().copied().chain(only.as_deref()).collect::<Vec<_>>(), report)
    }

    /// Writes the versions, the defects, and a line per trial: its id, the violated properties and the calls' results.
    fn record(&self, shell: &Shell, report: &Value) -> anyhow::Result<()> {
        let words = |list: &Value| items(list).iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" ");
        let defects = items(&report["findings"]).iter().filter(|finding| finding["class"] == "defect").map(key);
        let mut text = format!("{}\n{}\n", self.versions(shell)?, defects.collect::<Vec<_>>().join(" "));
        // Record only the planned trials ("sweep"). Follow-up trials depend on timing, so a model cannot match them.
        let is_comparable = |trial: &&Value| trial["status"] == "checked" && trial["extent"] == "sweep";
        for trial in items(&report["trials"]).iter().filter(is_comparable) {
            let id = trial["id"].as_str().context("a trial has no id")?;
            text += &format!("{id};{};{}\n", words(&trial["violated"]), words(&trial["calls"]));
        }
        Ok(shell.write_file(format!("{RECORDS}/{}.txt", self.name), text)?)
    }

    /// Returns each package with the first version number that follows its name in the manifest.
    fn versions(&self, shell: &Shell) -> anyhow::Result<String> {
        let (file, packages) = self.pins;
        let manifest = shell.read_file(format!("examples/{}/{file}", self.example))?;
        let pinned = |package: &&str| {
            let words = manifest.split(|char: char| char.is_whitespace() || "=\"<>".contains(char));
            let mut words = words.skip_while(|word| word != package).map(|word| word.trim_start_matches('v'));
            let version = words.find(|word| word.starts_with(|char: char| char.is_ascii_digit()));
            Ok(format!("`{package}` {}", version.with_context(|| format!("{file} does not pin {package}"))?))
        };
        Ok(packages.iter().map(pinned).collect::<anyhow::Result<Vec<_>>>()?.join(", "))
    }

    /// Renders this library's section of the page from the JSON report of its review.
    fn section(&self, versions: &str, report: &Value, page: &Page) -> String {
        let [version_label, servers, trials, trigger, repeats, limits] =
            ["versions", "servers", "trials", "trigger", "repeats", "limits"].map(|label| &page[label]);
        let text =
            |value: &Value| value.get(&page["language"]).unwrap_or(value).as_str().unwrap_or_default().to_owned();
        let of_class = |class| items(&report["findings"]).iter().filter(move |finding| finding["class"] == class);
        let inherent: Vec<String> = of_class("inherent").map(|finding| format!("`{}`", text(&finding["id"]))).collect();
        let mut section = format!(
            "\n## {}\n\n- {version_label}{versions}\n- {servers}{} × {}\n- {trials}{}\n- {limits}{}\n",
            self.name,
            report["settings"]["nodes"],
            text(&report["environment"]).split(',').next().unwrap_or_default(),
            items(&report["trials"]).iter().filter(|trial| trial["status"] == "checked").count(),
            inherent.join(", ")
        );
        section.extend(items(&report["notes"]).iter().map(|note| format!("- {}\n", text(note))));
        if of_class("defect").next().is_none() {
            section += &format!("\n{}\n", page["no_defects"]);
        }
        for finding in of_class("defect").chain(of_class("warning")) {
            let [title, cause, trial] = ["title", "cause", "trial"].map(|key| text(&finding[key]));
            let (class, id) = (&page[&text(&finding["class"])], key(finding));
            let arguments = [self.arguments, &["--faults", &trial]].concat().join(" ");
            section += &format!(
                "\n**{class}{title}** (`{id}`)\n\n{cause}\n\n- {trigger}{}\n- {repeats}{}/{}\n- `examples/{}/review.sh {arguments}`\n",
                text(&finding["history"]["header"]["title"]),
                finding["repeats"]["seen"],
                finding["repeats"]["runs"],
                self.example
            );
        }
        section
    }
}

/// Records what the `measure.sh` in a folder of `examples` prints, and compares the models with that.
fn measure(shell: &Shell, name: &str) -> anyhow::Result<()> {
    let record = cmd!(shell, "sh examples/{name}/measure.sh").read()?;
    shell.write_file(format!("{RECORDS}/{name}.txt"), record + "\n")?;
    let compare = cmd!(shell, "cargo test --test it library_{name}::");
    compare.run().with_context(|| format!("failed to match the models to {RECORDS}/{name}.txt"))
}

/// Runs the `review.sh` in a folder of `examples`.
fn review(shell: &Shell, example: &str, arguments: &[&str], report: &Path) -> anyhow::Result<()> {
    shell.remove_path(report)?;
    // A review that finds a defect exits with 1.
    cmd!(shell, "sh examples/{example}/review.sh {arguments...} -o {report}").ignore_status().run()?;
    ensure!(report.exists(), "the review of {example} failed; see examples/README.md for the tools that it needs");
    Ok(())
}

/// Returns a finding as `id:operation`.
fn key(finding: &Value) -> String {
    ["id", "operation"].map(|field| finding[field].as_str().unwrap_or_default()).join(":")
}

fn items(array: &Value) -> &[Value] {
    array.as_array().map_or(&[], Vec::as_slice)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The summary in `docs/libraries.md` is written by hand.
    #[test]
    fn the_summary_has_the_recorded_versions_and_defects() -> anyhow::Result<()> {
        let shell = workspace::shell()?;
        for path in ["docs/libraries.md", "docs/zh/libraries.md"] {
            let page = shell.read_file(path)?;
            for Library { name, .. } in LIBRARIES {
                let record = shell.read_file(format!("{RECORDS}/{name}.txt"))?;
                let mut lines = record.lines();
                let version = lines.next().and_then(|versions| versions.split([' ', ',']).nth(1));
                let start = format!("| {name} | {} |", version.context("a record starts with the versions")?);
                let row = page.lines().find(|line| line.starts_with(&start));
                let row = row.with_context(|| format!("{path} has no row `{start}`"))?;
                let mut listed: Vec<&str> = row.split('`').skip(1).step_by(2).collect();
                let mut recorded: Vec<&str> = lines.next().unwrap_or_default().split_whitespace().collect();
                listed.sort_unstable();
                recorded.sort_unstable();
                assert_eq!(listed, recorded, "{path}: {name}");
            }
        }
        Ok(())
    }
}
