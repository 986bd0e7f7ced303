//! Runs a user's shell command so that none of its descendants can outlive the run.
//!
//! A helper process, the reaper, starts the command. On Linux it adopts every orphan, so even a daemon remains its
//! descendant and [`kill_tree`] finds it.

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::{fs, io};

use rustix::process::{Pid, Signal, WaitOptions, kill_process, wait};

/// The hidden subcommand that starts a reaper.
pub const SUBCOMMAND: &str = "live-reaper";

/// Precedes the command's process group id in the reaper's output.
pub const STARTED: &str = "locklab-started ";

/// Precedes the command's exit status in the reaper's output.
pub const EXITED: &str = "locklab-exited ";

/// Bounds the race against a command that keeps forking.
const MAX_ROUNDS: usize = 200;

/// Runs `command` with this process's standard streams, and returns once all descendants have exited.
///
/// It first waits for one byte of input, which tells it that the supervisor knows about it.
pub fn reap(command: &str) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?;
    if rustix::io::read(io::stdin(), &mut [0_u8])? == 0 {
        return Ok(());
    }
    let script = format!("echo {STARTED}$$; {command}");
    let status = Command::new("/bin/sh").args(["-c", &script]).process_group(0).status()?;
    // The driver may be gone, but the orphans must still be kept.
    let _ = writeln!(io::stdout(), "\n{EXITED}{status}");
    while wait(WaitOptions::empty()).is_ok() {}
    Ok(())
}

/// Kills all descendants of a reaper, which then exits by itself.
pub fn kill_tree(reaper: u32) {
    for _ in 0..MAX_ROUNDS {
        let victims = descendants(reaper);
        if victims.is_empty() {
            return;
        }
        // A process may have just exited.
        victims.into_iter().filter_map(pid).for_each(|victim| _ = kill_process(victim, Signal::KILL));
    }
}

/// Returns the live descendants of a process, parents first. Without `/proc`, there are none.
pub fn descendants(root: u32) -> Vec<u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let ids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let parent = |id| match stat(id)?.as_slice() {
        [state, parent, ..] if state != "Z" => Some((id, parent.parse::<u32>().ok()?)),
        _ => None,
    };
    let mut others: Vec<(u32, u32)> = ids.filter_map(parent).collect();
    let mut found = vec![root];
    while let Some(index) = others.iter().position(|(_, parent)| found.contains(parent)) {
        found.push(others.remove(index).0);
    }
    found.split_off(1)
}

/// Returns the fields of `/proc/ID/stat`, starting with the third.
pub fn stat(id: u32) -> Option<Vec<String>> {
    let stat = fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
    // The second field is the parenthesized program name, which can contain spaces and parentheses.
    Some(stat.rsplit_once(')')?.1.split_whitespace().take(20).map(str::to_owned).collect())
}

pub fn pid(id: u32) -> Option<Pid> {
    i32::try_from(id).ok().and_then(Pid::from_raw)
}
