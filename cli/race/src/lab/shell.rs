//! Runs the user's commands, keeps what they print, and ends their descendants with them.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::Instant;

use locklab_live_driver::LiveError;
use locklab_live_driver::toolkit::{Supervisor, shell_word, tree};

/// How much of the end of an output is read for a message.
const TAIL_BYTES: u64 = 2_000;
const TAIL_LINES: usize = 12;

/// The exit code that stands for any signal.
const KILLED: i32 = 128;

/// Environment variables, in addition to those of Locklab itself.
pub type Variables = BTreeMap<String, String>;

/// Starts commands in the folder of the user's file.
#[derive(Debug)]
pub struct Shell {
    working_dir: PathBuf,
    output_dir: PathBuf,
    supervisor: Supervisor,
}

/// A command that has been started. Dropping it ends all its processes.
#[derive(Debug)]
pub struct Process {
    /// The helper process that starts the command, reports its exit, and lives as long as any descendant.
    reaper: Child,
    exit: Arc<OnceLock<CommandExit>>,
    stdout: PathBuf,
    stderr: PathBuf,
}

/// The end of a command. Its descendants may still be running.
#[derive(Clone, Copy, Debug)]
pub struct CommandExit {
    pub code: i32,
    pub at: Instant,
}

impl Shell {
    pub fn new(working_dir: PathBuf, output_dir: PathBuf, supervisor: Supervisor) -> Shell {
        Shell { working_dir, output_dir, supervisor }
    }

    /// Returns the files with the standard output and the standard error of the last command called `name`.
    pub fn output_files(&self, name: &str) -> [PathBuf; 2] {
        ["out", "err"].map(|extension| self.output_dir.join(name).with_extension(extension))
    }

    /// Empties the output files of `name`, and returns the one for errors.
    pub fn clear_output(&self, name: &str) -> Result<File, LiveError> {
        let [stdout, stderr] = self.output_files(name);
        File::create(&stdout).map_err(LiveError::temp_file(&stdout))?;
        File::create(&stderr).map_err(LiveError::temp_file(&stderr))
    }

    /// Starts a command. Its output replaces that of the last command with the same `name`.
    pub fn spawn(&mut self, name: &str, command: &str, variables: &Variables) -> Result<Process, LiveError> {
        let errors = self.clear_output(name)?;
        let [stdout, stderr] = self.output_files(name);
        // The reaper reports the exit on its standard output, so the command's is redirected to a file.
        let script = format!("exec >{} </dev/null; {command}", shell_word(&stdout.to_string_lossy()));
        let mut reaper = tree::start(
            &script,
            |helper| helper.current_dir(&self.working_dir).envs(variables).stdout(Stdio::piped()).stderr(errors),
            |id| self.supervisor.register_tree(id),
        )?;
        drop(reaper.stdin.take());
        let reports = BufReader::new(reaper.stdout.take().expect("stdout is piped"));
        let exit = Arc::new(OnceLock::new());
        let reported = Arc::clone(&exit);
        thread::spawn(move || {
            let mut lines = reports.lines().map_while(Result::ok);
            let status = lines.find_map(|line| line.strip_prefix(tree::EXITED).map(tree::exit_code));
            reported.get_or_init(|| CommandExit { code: status.flatten().unwrap_or(KILLED), at: Instant::now() });
        });
        Ok(Process { reaper, exit, stdout, stderr })
    }
}

impl Process {
    pub fn exit(&self) -> Option<CommandExit> {
        self.exit.get().copied()
    }

    /// Returns whether the command has exited with 0.
    pub fn has_succeeded(&self) -> bool {
        self.exit().is_some_and(|exit| exit.code == 0)
    }

    /// Returns whether the command and all its descendants have exited.
    pub fn is_gone(&mut self) -> bool {
        self.exit().is_some() && !matches!(self.reaper.try_wait(), Ok(None))
    }

    /// Returns the whole standard output.
    pub fn stdout(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.stdout).unwrap_or_default()).trim().to_owned()
    }

    /// Returns the end of the standard output or, if that is empty, of the standard error.
    pub fn message(&self) -> String {
        Some(tail(&self.stdout)).filter(|text| !text.is_empty()).unwrap_or_else(|| tail(&self.stderr))
    }

    /// Returns the last lines of both outputs.
    pub fn log(&self) -> String {
        format!("{}\n{}", tail(&self.stdout), tail(&self.stderr)).trim().to_owned()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // A reaper that has only just started may not have started the command yet.
        while matches!(self.reaper.try_wait(), Ok(None)) {
            tree::kill_tree(self.reaper.id());
            thread::yield_now();
        }
    }
}

/// Returns the last whole lines of a file, without colors.
fn tail(path: &Path) -> String {
    let mut bytes = Vec::new();
    let start = fs::metadata(path).map_or(0, |metadata| metadata.len().saturating_sub(TAIL_BYTES));
    // A file that cannot be read has nothing to quote.
    let _ = File::open(path).and_then(|mut file| {
        file.seek(SeekFrom::Start(start))?;
        file.take(TAIL_BYTES).read_to_end(&mut bytes)
    });
    let text = anstream::adapter::strip_str(&String::from_utf8_lossy(&bytes)).to_string();
    let lines: Vec<&str> = text.trim().lines().collect();
    // If the read began in the middle of the file, the first line is probably cut off.
    let partial_lines = usize::from(start > 0 && lines.len() > 1);
    lines[lines.len().saturating_sub(TAIL_LINES).max(partial_lines)..].join("\n")
}
