//! Checks that `cargo test` can reuse the build of `cargo run`.
//!
//! If a dev-dependency enables another feature of a crate, Cargo compiles that crate and all its dependents again.

use std::collections::BTreeSet;

use xshell::{Shell, cmd};

use crate::violation::Violation;

/// Reports each crate of `cargo run` that `cargo test` builds with other features.
pub fn check() -> anyhow::Result<Vec<Violation>> {
    let shell = Shell::new()?;
    shell.change_dir(crate::workspace::root());
    let run = crates_with_features(&shell, "normal,build")?;
    let test = crates_with_features(&shell, "normal,build,dev")?;
    let violation = |rebuilt| Violation {
        file: "cli/Cargo.toml".to_owned(),
        line: 1,
        rule: "features",
        message: format!(
            "`cargo test` adds features to {rebuilt}; enable them here too (see `cargo tree -e features`)"
        ),
    };
    Ok(run.difference(&test).map(violation).collect())
}

/// Returns a line such as `rand v0.9.5 [alloc,std]` for each crate that is reached through these kinds of dependency.
fn crates_with_features(shell: &Shell, edges: &str) -> anyhow::Result<BTreeSet<String>> {
    let format = "{p} [{f}]";
    let tree = cmd!(shell, "cargo tree --quiet --prefix none --edges {edges} --format {format}").quiet().read()?;
    Ok(tree.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect())
}
