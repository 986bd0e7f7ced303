//! `locklab race` on small real applications, which are built from `redis-cli`, `psql`, `mariadb` and Python.

mod causes;
mod coverage;
mod crashes;
mod databases;
mod errors;
mod false_alarms;
mod outcomes;
mod reports;
mod schedules;
mod services;

use std::fs;
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

use crate::support::{Output, command, locklab, workspace};

/// The `state` of the applications that count in the key `n`.
const COUNTER: &str = "state = 'r GET n'";

/// A folder with a `race.toml` and the test programs.
struct Case(TempDir);

impl Case {
    /// Writes the lines of a file. Commands in single quotes can use the functions of `programs/lib.sh`.
    fn new(lines: &[&str]) -> Case {
        let dir = tempfile::tempdir().unwrap();
        for file in fs::read_dir(workspace().join("cli/tests/live/race/programs")).unwrap().flatten() {
            fs::copy(file.path(), dir.path().join(file.file_name())).unwrap();
        }
        let with_functions = |line: &&str| match line.split_once(" = '") {
            Some((key, rest)) if key.chars().all(|char| char.is_ascii_lowercase()) => {
                format!("{key} = '. ./lib.sh; {rest}")
            }
            _ => line.to_string(),
        };
        fs::write(dir.path().join("race.toml"), lines.iter().map(with_functions).collect::<Vec<_>>().join("\n"))
            .unwrap();
        Case(dir)
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    fn command(&self, options: &[&str]) -> Command {
        command(&[&["race", &self.path("race.toml")], options].concat())
    }

    fn run(&self, options: &[&str]) -> Output {
        locklab(&[&["race", &self.path("race.toml")], options].concat())
    }

    /// Returns the JSON report of a search that must exit with `code`.
    fn report(&self, code: i32, options: &[&str]) -> Value {
        let output = self.run(&[&["--format", "json"], options].concat());
        assert_eq!(output.code, Some(code), "{}{}", output.stdout, output.stderr);
        serde_json::from_str(&output.stdout).expect(&output.stderr)
    }

    /// Describes the first race of a search, which must find one.
    fn race(&self) -> String {
        describe(&self.report(1, &[])["races"][0])
    }
}

/// Describes a finding as `kind: after .. before (causes)`.
fn describe(finding: &Value) -> String {
    let text = |value: &Value| value.as_str().unwrap_or("-").to_owned();
    let [kind, after, before] = ["kind", "after", "before"].map(|name| text(&finding[name]));
    let causes: Vec<String> = finding["cause"]["kinds"].as_array().into_iter().flatten().map(text).collect();
    format!("{kind}: {after} .. {before} ({})", causes.join(", "))
}

/// Returns the number of trials of a report that had this outcome.
fn count(report: &Value, outcome: &str) -> usize {
    report["trials"].as_array().unwrap().iter().filter(|trial| trial["outcome"] == outcome).count()
}
