//! The paths and the environment of the workspace.

use std::env;
use std::path::PathBuf;
use std::process::{self, Command};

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
    let executable = env::current_exe().context("failed to locate the xtask executable")?;
    Ok(executable.ancestors().nth(2).context("xtask is not in Cargo's target directory")?.to_owned())
}

/// Runs this program again without the variables that `cargo run` sets for its package, if there are any, and exits.
///
/// The build script of `ring` watches them, so a build by a task and a direct one would each invalidate the other.
pub fn restart_without_package_variables() -> anyhow::Result<()> {
    let names = env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    let names: Vec<String> =
        names.filter(|name| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")).collect();
    if names.is_empty() {
        return Ok(());
    }
    let mut command = Command::new(env::current_exe()?);
    names.iter().fold(&mut command, Command::env_remove).args(env::args_os().skip(1));
    process::exit(command.status()?.code().unwrap_or(1))
}

/// Returns a shell whose working directory is the workspace root.
pub fn shell() -> anyhow::Result<Shell> {
    let shell = Shell::new()?;
    shell.change_dir(root());
    Ok(shell)
}
