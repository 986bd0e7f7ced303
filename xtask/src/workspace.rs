//! Paths in the workspace.

use std::path::PathBuf;

use anyhow::Context;
use xshell::Shell;

/// Returns the workspace root.
pub fn root() -> PathBuf {
    let mut directory = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    directory.pop();
    directory
}

/// Returns Cargo's target directory, which contains this executable as `debug/xtask`.
pub fn target() -> anyhow::Result<PathBuf> {
    let executable = std::env::current_exe().context("failed to locate the xtask executable")?;
    Ok(executable.ancestors().nth(2).context("xtask is not in Cargo's target directory")?.to_owned())
}

/// Returns a shell whose working directory is the workspace root.
pub fn shell() -> anyhow::Result<Shell> {
    let shell = Shell::new()?;
    shell.change_dir(root());
    Ok(shell)
}
