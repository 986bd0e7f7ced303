//! Locates the PostgreSQL binaries and chooses the user that runs them.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The environment variable that overrides the binary directory.
pub const FOLDER: &str = "LOCKLAB_POSTGRESQL";

/// Returns the binary directory: `$LOCKLAB_POSTGRESQL` if set, otherwise the newest Debian installation or a `PATH`
/// entry.
pub fn programs() -> Option<PathBuf> {
    let is_complete = |dir: &PathBuf| dir.join("initdb").is_file() && dir.join("postgres").is_file();
    if let Some(named) = env::var_os(FOLDER) {
        return Some(PathBuf::from(named)).filter(is_complete);
    }
    let debian = glob::glob("/usr/lib/postgresql/*/bin").ok()?.flatten().max();
    let path = env::var_os("PATH").unwrap_or_default();
    let folders = debian.into_iter().chain(env::split_paths(&path));
    folders.into_iter().find(is_complete)
}

/// Builds a command that drops root privileges, because PostgreSQL refuses to run as root.
pub fn as_user(program: &Path) -> Command {
    use std::os::unix::process::CommandExt;

    let mut command = Command::new(program);
    if let Some((user, group)) = other_user() {
        command.uid(user).gid(group);
    }
    command
}

/// Returns the uid and gid to switch to, or `None` if this process is not root.
pub fn other_user() -> Option<(u32, u32)> {
    if !rustix::process::getuid().is_root() {
        return None;
    }
    let users = fs::read_to_string("/etc/passwd").unwrap_or_default();
    let named = |name: &str| {
        let line = users.lines().find(|line| line.split(':').next() == Some(name))?;
        let mut fields = line.split(':').skip(2);
        Some((fields.next()?.parse().ok()?, fields.next()?.parse().ok()?))
    };
    named("postgres").or_else(|| named("nobody"))
}
//@ FOLDER BIN_DIR_VAR, programs find_bin_dir, programs.named configured, named lookup, as_user unprivileged_command, other_user unprivileged_user, folders dirs
