//! Runs a user's shell command so that none of its descendants can outlive the run.
//!
//! A helper process, the reaper, starts the command. On Linux it adopts every orphan, so even a daemon remains its
//! descendant and [`kill_tree`] finds it. Other systems give orphans to `init`, so a daemon escapes there.

use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

use rustix::process::{WaitOptions, wait};

use super::helper_command;
use super::table::{descendants, kill};
use crate::error::LiveError;

/// The hidden subcommand that starts a reaper.
pub const SUBCOMMAND: &str = "live-reaper";

/// Precedes the command's process group id in the reaper's output.
pub const STARTED: &str = "locklab-started ";

/// Precedes the command's exit status in the reaper's output.
pub const EXITED: &str = "locklab-exited ";

/// How many times [`kill_tree`] lists and kills descendants before it gives up on a command that keeps forking.
const MAX_ROUNDS: usize = 200;

/// Starts a reaper for a shell command, with a pipe as its input. `configure` sets its environment and its output.
///
/// The command starts only after `register` has noted the reaper's process id for the cleanup.
pub fn start(
    command: &str,
    configure: impl FnOnce(&mut Command) -> &mut Command,
    register: impl FnOnce(u32) -> Result<(), LiveError>,
) -> Result<Child, LiveError> {
    let mut helper = helper_command(SUBCOMMAND)?;
    helper.arg(command).process_group(0).stdin(Stdio::piped());
    let mut reaper = configure(&mut helper).spawn().map_err(LiveError::spawn(SUBCOMMAND))?;
    register(reaper.id())?;
    reaper.stdin.as_mut().expect("stdin is piped").write_all(b"\n").map_err(LiveError::helper_io)?;
    Ok(reaper)
}

/// Returns the exit code in the text after [`EXITED`], or `None` if a signal ended the command.
pub fn exit_code(status: &str) -> Option<i32> {
    status.strip_prefix("exit status: ")?.parse().ok()
}

/// Runs `command` with this process's standard streams, and returns once all descendants have exited.
///
/// This is the reaper's main function. It first waits for the byte that [`start`] sends.
pub fn reap(command: &str) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?;
    // At EOF, the driver has exited or failed before registering this reaper, so the command must not start.
    if rustix::io::read(io::stdin(), &mut [0_u8])? == 0 {
        return Ok(());
    }
    let script = format!("echo {STARTED}$$; {command}");
    let status = Command::new("/bin/sh").args(["-c", &script]).process_group(0).status()?;
    // Ignore a write error: even if the driver has exited, the reaper must stay so that the orphans can be found.
    let _ = writeln!(io::stdout(), "\n{EXITED}{status}");
    // `wait` fails once no child is left.
    while wait(WaitOptions::empty()).is_ok() {}
    Ok(())
}

/// Kills all descendants of a reaper, which then exits by itself.
pub fn kill_tree(reaper: u32) {
    for _ in 0..MAX_ROUNDS {
        let processes = descendants(reaper);
        if processes.is_empty() {
            return;
        }
        processes.into_iter().for_each(kill);
    }
}
