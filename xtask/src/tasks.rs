//! Tasks that wrap one or two Cargo commands.

use std::path::absolute;

use anyhow::{bail, ensure};
use xshell::{Shell, cmd};

use crate::flags::{Bench, Fuzz, Screenshots};
use crate::test;

/// Runs the quick and slow suites, rewriting golden files instead of comparing against them.
pub fn bless(shell: &Shell) -> anyhow::Result<()> {
    let _update = shell.push_env("UPDATE_EXPECT", "1");
    // These tests write their files only if they try all of their inputs.
    let sampled = ["--test", "it", "--", "--ignored", "lock_review::corpus::", "one_advice::run_and_review_agree"];
    test::optimized(shell).args(sampled).env(test::FULL_TIER, "1").run()?;
    test::quick(shell)?;
    test::slow(shell)?;
    println!("Review the changes with `git diff` before you commit them.");
    Ok(())
}

/// Retakes the screenshots that the documentation uses, or one of them.
pub fn screenshots(shell: &Shell, flags: &Screenshots) -> anyhow::Result<()> {
    let name = flags.name.as_deref().unwrap_or_default();
    let exists = name.is_empty()
        || ["webp", "gif"].iter().any(|kind| shell.path_exists(format!("docs/pictures/{name}-en.{kind}")));
    ensure!(exists, "unknown picture `{name}`; expected a name from docs/pictures, such as `review`");
    test::browser(shell, &["--ignored", "--nocapture", &format!("screenshots::{}", name.replace('-', "_"))])
}

/// Reviews the corpus, and prints how many locks get their expected findings.
pub fn corpus(shell: &Shell) -> anyhow::Result<()> {
    let args = ["--test", "it", "--", "--ignored", "--nocapture", "lock_review::corpus::"];
    Ok(test::optimized(shell).args(args).env(test::FULL_TIER, "1").run()?)
}

/// Runs the fuzz tests with more iterations. Their profile keeps overflow checks.
pub fn fuzz(shell: &Shell, flags: &Fuzz) -> anyhow::Result<()> {
    let target = flags.target.as_deref().unwrap_or_default();
    let exists = target.is_empty() || shell.path_exists(format!("core/tests/it/fuzz/{target}.rs"));
    ensure!(exists, "unknown fuzz target `{target}`; see `cargo xtask fuzz --help`");
    let _iterations = shell.push_env("BOLERO_RANDOM_ITERATIONS", flags.iterations.unwrap_or(100_000).to_string());
    let filter = format!("fuzz::{target}");
    Ok(test::optimized(shell).args(["--test", "it", "--", "--include-ignored", &filter]).run()?)
}

/// Runs a benchmark with the profile that `cargo install` uses.
pub fn bench(shell: &Shell, flags: &Bench) -> anyhow::Result<()> {
    let mut command = cmd!(shell, "cargo run --release --package locklab-bench --");
    if let Some(file) = &flags.json {
        // The path is relative to the user's directory, but the command runs in the workspace root.
        command = command.arg("--json").arg(absolute(file)?);
    }
    match flags.name.as_str() {
        "search" => Ok(command.run()?),
        "docs" => Ok(command.args(["--docs", "docs"]).run()?),
        "web" => test::browser(shell, &["--ignored", "--nocapture", "performance::"]),
        other => bail!("unknown benchmark `{other}`; expected search, web or docs"),
    }
}
