//! A helper process that cleans up after a run, even if the run is killed.
//!
//! The driver registers each process, directory, key prefix and schema through a pipe. When the pipe closes, the
//! supervisor removes them and exits. It has its own process group, so Ctrl-C does not reach it.

use std::fs;
use std::io::{self, BufRead, Write};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, ChildStdin, Stdio};

use serde::{Deserialize, Serialize};

use crate::error::LiveError;
use crate::postgres::schema::Schema;
use crate::process::table::{self, ProcessIdentity};
use crate::process::{helper_command, tree};
use crate::redis::external::cleanup::RunKeys;

/// The hidden subcommand that starts the supervisor.
pub const SUBCOMMAND: &str = "live-supervisor";

/// A resource that must not outlive the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CleanupItem {
    Directory(PathBuf),
    /// The keys on external Redis servers.
    Keys(RunKeys),
    /// A schema on an external PostgreSQL server.
    Schema(Schema),
    Process(ProcessIdentity),
    /// A [reaper](tree) and all its descendants.
    Tree(ProcessIdentity),
}

impl CleanupItem {
    fn remove(&self) {
        match self {
            // The run may have removed it already.
            CleanupItem::Directory(dir) => drop(fs::remove_dir_all(dir)),
            // If the server is unreachable, the user can run the printed cleanup command.
            CleanupItem::Keys(keys) => keys.remove(),
            CleanupItem::Schema(schema) => drop(schema.remove()),
            CleanupItem::Process(process) if process.is_running() => table::kill(process.id),
            CleanupItem::Tree(reaper) if reaper.is_running() => tree::kill_tree(reaper.id),
            CleanupItem::Process(_) | CleanupItem::Tree(_) => {}
        }
    }
}

/// The driver's handle to the supervisor. Dropping it triggers the cleanup and waits for it.
#[derive(Debug)]
pub struct Supervisor {
    process: Child,
    pipe: Option<ChildStdin>,
}

impl Supervisor {
    pub fn start() -> Result<Supervisor, LiveError> {
        let mut command = helper_command(SUBCOMMAND)?;
        command.process_group(0).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let mut process = command.spawn().map_err(LiveError::spawn(SUBCOMMAND))?;
        let pipe = process.stdin.take();
        Ok(Supervisor { process, pipe })
    }

    /// Creates a temporary directory and registers it for cleanup.
    pub fn create_temp_dir(&mut self) -> Result<PathBuf, LiveError> {
        let dir = tempfile::Builder::new().prefix("locklab-").tempdir();
        let dir = dir.map_err(LiveError::temp_file(std::env::temp_dir()))?.keep();
        self.register(&CleanupItem::Directory(dir.clone()))?;
        Ok(dir)
    }

    /// Registers processes for cleanup, unless they have exited.
    pub fn register_processes(&mut self, ids: impl IntoIterator<Item = u32>) -> Result<(), LiveError> {
        let mut processes = ids.into_iter().filter_map(ProcessIdentity::of);
        processes.try_for_each(|process| self.register(&CleanupItem::Process(process)))
    }

    /// Registers a [reaper](tree) and its descendants for cleanup, unless it has exited.
    pub fn register_tree(&mut self, reaper: u32) -> Result<(), LiveError> {
        ProcessIdentity::of(reaper).map_or(Ok(()), |reaper| self.register(&CleanupItem::Tree(reaper)))
    }

    /// Registers an item for cleanup. Call this before or immediately after creating it.
    pub fn register(&mut self, item: &CleanupItem) -> Result<(), LiveError> {
        let mut line = serde_json::to_string(item).expect("cleanup items are serializable");
        line.push('\n');
        let pipe = self.pipe.as_mut().expect("the pipe is open until the drop");
        pipe.write_all(line.as_bytes()).map_err(LiveError::helper_io)
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        drop(self.pipe.take());
        // Cleanup is best effort, so the exit status is ignored.
        let _ = self.process.wait();
    }
}

/// Reads items until the pipe closes, then removes them in reverse order.
pub fn supervise(pipe: impl io::Read) {
    let lines = io::BufReader::new(pipe).lines().map_while(Result::ok);
    let items: Vec<CleanupItem> = lines.filter_map(|line| serde_json::from_str(&line).ok()).collect();
    items.iter().rev().for_each(CleanupItem::remove);
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn registered_items_are_removed_when_the_pipe_closes() {
        let dir = tempfile::tempdir().unwrap().keep();
        fs::write(dir.join("file"), "content").unwrap();
        let mut sleeper = Command::new("sleep").arg("600").spawn().unwrap();
        let mut bystander = Command::new("sleep").arg("600").spawn().unwrap();
        let wrong_start = CleanupItem::Process(ProcessIdentity { id: bystander.id(), started: "earlier".into() });
        let running = CleanupItem::Process(ProcessIdentity::of(sleeper.id()).unwrap());
        let items = [CleanupItem::Directory(dir.clone()), running, wrong_start];
        let lines: Vec<String> = items.iter().map(|item| serde_json::to_string(item).unwrap()).collect();

        supervise(lines.join("\n").as_bytes());

        assert!(!dir.exists());
        assert!(!sleeper.wait().unwrap().success(), "the process was killed");
        assert!(bystander.try_wait().unwrap().is_none(), "a process with a reused pid is not killed");
        bystander.kill().unwrap();
        bystander.wait().unwrap();
    }
}
