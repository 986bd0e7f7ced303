//! Checks that every built-in scenario `x.toml` has a golden file `x.timeline`, and vice versa.

use super::{Tree, Violation};

pub fn check(tree: &Tree) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (path, _) in tree.files().filter(|(path, _)| path.starts_with("scenarios/")) {
        let missing = |counterpart: &str, message: &str| {
            (!tree.has(counterpart)).then(|| Violation {
                file: path.to_owned(),
                line: 1,
                rule: "scenario-pairs",
                message: format!("{counterpart} is missing: {message}"),
            })
        };
        if let Some(stem) = path.strip_suffix(".toml") {
            violations.extend(missing(&format!("{stem}.timeline"), "generate it with `cargo xtask bless`"));
        } else if let Some(stem) = path.strip_suffix(".timeline") {
            violations.extend(missing(&format!("{stem}.toml"), "delete this orphaned timeline"));
        }
    }
    violations
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_and_orphaned_timelines_are_reported() {
        let found = check(&Tree::from_files([
            ("scenarios/a/pair.toml", ""),
            ("scenarios/a/pair.timeline", ""),
            ("scenarios/a/missing.toml", ""),
            ("scenarios/b/orphan.timeline", ""),
        ]));
        let files: Vec<&str> = found.iter().map(|violation| violation.file.as_str()).collect();
        assert_eq!(files, ["scenarios/a/missing.toml", "scenarios/b/orphan.timeline"]);
    }
}
