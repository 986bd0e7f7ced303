//! Checks that a crate of the core has a test harness if and only if it has unit tests.
//!
//! An empty harness costs the time of checking the crate again. Without a harness, a new unit test would never run.

use super::{Tree, Violation};

const NO_HARNESS: &str = "[lib]\ntest = false";

pub fn check(tree: &Tree) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (file, manifest) in tree.with_suffix("/Cargo.toml").filter(|(file, _)| file.starts_with("core/")) {
        let sources = file.replace("Cargo.toml", "src/");
        let has_tests =
            tree.with_suffix(".rs").any(|(path, text)| path.starts_with(&sources) && text.contains("#[test]"));
        let message = match (has_tests, manifest.contains(NO_HARNESS)) {
            (true, true) => "the crate's unit tests do not run; remove `test = false` from [lib]",
            (false, false) => "the crate has no unit tests; start [lib] with `test = false`",
            (true, false) | (false, true) => continue,
        };
        violations.push(Violation { file: file.to_owned(), line: 1, rule: "harnesses", message: message.to_owned() });
    }
    violations
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crate_has_a_harness_only_for_its_own_unit_tests() {
        let count = |manifest, source| {
            let files =
                [("core/a/Cargo.toml", manifest), ("core/a/src/lib.rs", source), ("core/a/tests/it.rs", "#[test]")];
            check(&Tree::from_files(files)).len()
        };
        assert_eq!([count("", "#[test]"), count(NO_HARNESS, "")], [0, 0]);
        assert_eq!([count("", ""), count(NO_HARNESS, "#[test]")], [1, 1]);
    }
}
