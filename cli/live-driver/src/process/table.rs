//! Looks up processes in `/proc` on Linux, and with `ps` on systems that have no `/proc`, such as macOS.

use std::fs;
use std::process::Command;

use rustix::process::{Pid, Signal, kill_process};
use serde::{Deserialize, Serialize};

/// The state of a process that has exited, but that its parent has not waited for.
const ZOMBIE: char = 'Z';

/// Identifies a process even after the system has reused its id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessIdentity {
    pub id: u32,
    /// The start time, in the format in which the system reports it.
    pub started: String,
}

impl ProcessIdentity {
    /// Returns `None` if no such process is running.
    pub fn look_up(id: u32) -> Option<ProcessIdentity> {
        let entry = if cfg!(target_os = "linux") { read_proc(id) } else { run_ps(&["-p", &id.to_string()]).pop() };
        entry.map(|entry| entry.process)
    }

    pub fn is_running(&self) -> bool {
        ProcessIdentity::look_up(self.id).as_ref() == Some(self)
    }
}

/// A running process.
#[derive(Debug, PartialEq)]
struct Entry {
    process: ProcessIdentity,
    parent: u32,
}

/// Returns the running descendants of a process, parents first.
pub fn descendants(root: u32) -> Vec<u32> {
    let mut remaining = if cfg!(target_os = "linux") { list_proc() } else { run_ps(&["-A"]) };
    let mut found = vec![root];
    while let Some(index) = remaining.iter().position(|entry| found.contains(&entry.parent)) {
        found.push(remaining.remove(index).process.id);
    }
    found.remove(0); // The root is not its own descendant.
    found
}

/// Sends `SIGKILL` to a process, unless it has exited.
pub fn kill(id: u32) {
    if let Some(process) = pid(id) {
        let _ = kill_process(process, Signal::KILL);
    }
}

pub fn pid(id: u32) -> Option<Pid> {
    i32::try_from(id).ok().and_then(Pid::from_raw)
}

fn list_proc() -> Vec<Entry> {
    let files = fs::read_dir("/proc").into_iter().flatten().flatten();
    files.filter_map(|file| read_proc(file.file_name().to_str()?.parse().ok()?)).collect()
}

/// Reads `/proc/ID/stat`, whose fields are numbered from 1 in proc_pid_stat(5).
fn read_proc(id: u32) -> Option<Entry> {
    const STATE: usize = 3;
    const PARENT: usize = 4;
    const START_TIME: usize = 22;
    let stat = fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
    // The field before the state is the parenthesized program name, which can contain spaces and parentheses.
    let (_, fields) = stat.rsplit_once(')')?;
    let field = |number: usize| fields.split_whitespace().nth(number - STATE);
    let process = ProcessIdentity { id, started: field(START_TIME)?.into() };
    (!field(STATE)?.starts_with(ZOMBIE)).then_some(Entry { process, parent: field(PARENT)?.parse().ok()? })
}

fn run_ps(selection: &[&str]) -> Vec<Entry> {
    let mut command = Command::new("/bin/ps");
    command.args(selection).args(["-o", "pid=", "-o", "ppid=", "-o", "state=", "-o", "lstart="]);
    let output = command.output().map(|output| output.stdout).unwrap_or_default();
    String::from_utf8_lossy(&output).lines().filter_map(parse_ps_line).collect()
}

fn parse_ps_line(line: &str) -> Option<Entry> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let [id, parent, state, started @ ..] = words.as_slice() else { return None };
    let process = ProcessIdentity { id: id.parse().ok()?, started: started.join(" ") };
    (!state.starts_with(ZOMBIE)).then_some(Entry { process, parent: parent.parse().ok()? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_child_is_found_until_it_exits() {
        let mut child = Command::new("sleep").arg("600").spawn().unwrap();
        let identity = ProcessIdentity::look_up(child.id()).unwrap();
        assert!(identity.is_running() && descendants(std::process::id()).contains(&child.id()));
        kill(child.id());
        child.wait().unwrap();
        assert!(!identity.is_running());
    }

    #[test]
    fn ps_lines_are_parsed_without_zombies() {
        let process = ProcessIdentity { id: 512, started: "Mon Jan 5 09:30:01 2026".into() };
        assert_eq!(parse_ps_line("  512     1 Ss   Mon Jan  5 09:30:01 2026  "), Some(Entry { process, parent: 1 }));
        assert_eq!(parse_ps_line("  513   512 Z+   Mon Jan  5 09:30:02 2026"), None);
    }
}
