//! Checks that "Adding a fault" in CONTRIBUTING.md lists exactly the source files that a new fault has to change.
//!
//! The lint follows one existing fault through the code. `refuse_writes` suits this: it lasts for a time and has state,
//! so it needs every file that a fault can need, and little code has a reason to single it out.

use std::collections::BTreeSet;

use super::code::strip_non_code;
use super::{Tree, Violation};

const GUIDE: &str = "CONTRIBUTING.md";
const HEADING: &str = "## Adding a fault";

/// The identifiers of the sample fault: its kind, its event and its recovery.
const IDENTIFIERS: [&str; 3] = ["RefuseWrites", "WritesRefused", "AcceptWrites"];

/// The field in which the simulator keeps the sample fault's state.
const STATE: &str = "write_error";
const SIMULATOR: &str = "core/crates/simulator/src/";

pub fn check(tree: &Tree) -> Vec<Violation> {
    let listed = listed_files(tree.text(GUIDE).unwrap_or_default());
    let sources = tree.with_suffix(".rs").filter(|(path, _)| !path.contains("tests"));
    let actual: BTreeSet<&str> =
        sources.filter(|(path, text)| names_the_sample(path, text)).map(|(path, _)| path).collect();
    let violation = |file: &str, message| Violation { file: file.to_owned(), line: 1, rule: "fault-files", message };
    let unlisted = actual.difference(&listed).map(|path| {
        violation(path, format!("this file lists kinds of faults: ask `FaultKind` instead, or add it to {GUIDE}"))
    });
    let stale = listed
        .difference(&actual)
        .map(|path| violation(GUIDE, format!("a new fault does not have to change {path}: remove it from the list")));
    unlisted.chain(stale).collect()
}

/// Returns the Rust files that the guide's section names in backticks.
fn listed_files(guide: &str) -> BTreeSet<&str> {
    let section = guide.lines().skip_while(|line| *line != HEADING).skip(1).take_while(|line| !line.starts_with('#'));
    section.flat_map(|line| line.split('`')).filter(|word| word.ends_with(".rs")).collect()
}

fn names_the_sample(path: &str, source: &str) -> bool {
    let code = strip_non_code(source);
    IDENTIFIERS.iter().any(|identifier| code.contains(identifier))
        || (path.starts_with(SIMULATOR) && code.contains(STATE))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unlisted_and_stale_files_are_reported() {
        let found = check(&Tree::from_files([
            (GUIDE, "## Adding a fault\n`listed.rs`, `stale.rs`\n## Other\n`unlisted.rs`\n"),
            ("listed.rs", "FaultKind::RefuseWrites"),
            ("stale.rs", "// FaultKind::RefuseWrites"),
            ("unlisted.rs", "FaultEvent::WritesRefused"),
            ("tests/any.rs", "FaultEvent::WritesRefused"),
        ]));
        let files: Vec<&str> = found.iter().map(|violation| violation.file.as_str()).collect();
        assert_eq!(files, ["unlisted.rs", GUIDE]);
        assert!(found[1].message.contains("stale.rs"), "{}", found[1]);
    }
}
