//! Project-specific lints. They run as `cargo xtask tidy` and as a unit test of this package.

mod code;
mod cycles;
mod decisions;
mod features;
mod harnesses;
mod imports;
mod length;
mod links;
mod scenarios;
mod translations;

use crate::tree::Tree;
use crate::violation::Violation;

type Rule = fn(&Tree) -> Vec<Violation>;

const RULES: &[Rule] = &[
    crate::messages::check,
    cycles::check,
    decisions::check,
    harnesses::check,
    imports::check,
    length::check,
    links::check,
    scenarios::check,
    translations::check,
];

/// Lints the workspace. The error lists all violations, sorted by file and line.
pub fn run() -> anyhow::Result<()> {
    let tree = Tree::read(&crate::workspace::root())?;
    let mut violations: Vec<Violation> = RULES.iter().flat_map(|rule| rule(&tree)).collect();
    violations.extend(features::check()?);
    violations.sort();
    let lines: Vec<String> = violations.iter().map(Violation::to_string).collect();
    anyhow::ensure!(lines.is_empty(), "lints failed:\n{}", lines.join("\n"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_workspace_passes_all_lints() -> anyhow::Result<()> {
        run()
    }
}
