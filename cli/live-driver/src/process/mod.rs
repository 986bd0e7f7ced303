//! Starts child processes and ensures that they do not outlive the run.

pub mod ports;
pub mod server;
pub mod table;
pub mod tree;

use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use locklab_core::tr;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tempfile::TempDir;

use crate::error::LiveError;

/// The file descriptor limit to request, which is the maximum on macOS. Parallel runs exceed the usual 1,024.
const WANTED_DESCRIPTORS: u64 = 10_240;

/// Returns a command that runs a hidden subcommand of the current executable.
pub fn helper_command(subcommand: &str) -> Result<Command, LiveError> {
    let not_found = |error| LiveError::failed_to(tr!("locate the locklab executable"), &error);
    let mut command = Command::new(env::current_exe().map_err(not_found)?);
    command.arg(subcommand);
    Ok(command)
}

/// Makes the kernel kill the child when the spawning thread exits.
///
/// This only works on Linux. Other platforms rely on the supervisor, the process that cleans up after a run.
pub fn die_with_parent(command: &mut Command) {
    #[cfg(target_os = "linux")]
    {
        use std::os::unix::process::CommandExt;

        use rustix::process::{Signal, set_parent_process_death_signal};

        #[expect(unsafe_code, reason = "the closure makes a single async-signal-safe system call")]
        unsafe {
            command.pre_exec(|| Ok(set_parent_process_death_signal(Some(Signal::KILL))?));
        }
    }
    #[cfg(not(target_os = "linux"))]
    let _ = command;
}

/// Makes room for the sockets of proxies.
pub fn raise_descriptor_limit() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = maximum.map_or(WANTED_DESCRIPTORS, |maximum| maximum.min(WANTED_DESCRIPTORS));
    // If this fails, a run that needs more descriptors reports it.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: current.map(|current| current.max(wanted)), maximum });
}

/// Creates a directory for the files of servers, which no other user can enter.
pub fn private_temp_dir() -> Result<TempDir, LiveError> {
    let dir = tempfile::Builder::new().prefix("locklab-").permissions(fs::Permissions::from_mode(0o700)).tempdir();
    dir.map_err(LiveError::temp_file(env::temp_dir()))
}

/// Returns the last three lines of a log, joined into one.
pub fn last_lines(log: &Path) -> String {
    let text = fs::read(log).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default();
    let mut lines: Vec<&str> = text.lines().rev().take(3).collect();
    lines.reverse();
    lines.join(" / ")
}
