//! One running adapter: its pipes, its log and its signals.
//!
//! The adapter runs under a helper process, the *reaper*, which adds two lines to its stdout: [`STARTED`] with the
//! adapter's process group, and [`EXITED`] with its exit status.

use std::collections::VecDeque;
use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, PipeReader, Read, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::process::{Child, ChildStdin};
use std::thread;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};

use super::messages;
use super::protocol::{self, AdapterMessage, CallResult, excerpt};
use crate::error::LiveError;
use crate::process::table;
use crate::process::tree::{self, EXITED, STARTED};
use crate::supervisor::Supervisor;

/// The limit for each of stdout and stderr, which stops an adapter that prints endlessly.
const MAX_OUTPUT_MEGABYTES: u64 = 4;
/// The number of output lines that are kept for error messages.
const LOG_LINES: usize = 12;
/// The pause between two attempts to kill an adapter's processes.
const KILL_INTERVAL: Duration = Duration::from_millis(5);

/// An adapter process. It and all its descendants are killed on drop.
#[derive(Debug)]
pub struct AdapterProcess {
    /// The helper process that starts the adapter and adopts its orphans. See [`tree`].
    reaper: Child,
    /// The adapter's process group, once the reaper has reported it.
    group: Option<Pid>,
    stdin: ChildStdin,
    stdout: Lines,
    stderr: Lines,
    log: VecDeque<String>,
    /// Whether a request has been sent but not answered.
    awaits_answer: bool,
    /// Whether the adapter has printed `ready`.
    is_ready: bool,
}

impl AdapterProcess {
    /// Starts a shell command in the current directory.
    pub fn start(
        command: &str,
        environment: Vec<(&str, OsString)>,
        supervisor: &mut Supervisor,
    ) -> Result<AdapterProcess, LiveError> {
        let pipe = || io::pipe().and_then(|(reader, writer)| Ok((Lines::new(reader)?, writer)));
        let pipe = || pipe().map_err(LiveError::spawn(tree::SUBCOMMAND));
        let ((stdout, stdout_writer), (stderr, stderr_writer)) = (pipe()?, pipe()?);
        let mut reaper = tree::start(
            command,
            |helper| helper.envs(environment).stdout(stdout_writer).stderr(stderr_writer),
            |id| supervisor.register_tree(id),
        )?;
        let stdin = reaper.stdin.take().expect("stdin is piped");
        let (group, log, awaits_answer, is_ready) = Default::default();
        Ok(AdapterProcess { reaper, group, stdin, stdout, stderr, log, awaits_answer, is_ready })
    }

    /// Sends a request.
    pub fn send(&mut self, request: &str) {
        self.awaits_answer = true;
        self.write_line(request);
    }

    fn write_line(&mut self, line: &str) {
        // If the adapter has exited, `receive` reports it.
        let _ = self.stdin.write_all(format!("{line}\n").as_bytes());
    }

    /// Returns the next message without blocking, and logs all other output.
    pub fn receive(&mut self) -> Result<Option<AdapterMessage>, LiveError> {
        while let Some(line) = self.stdout.next_line() {
            if let Some(status) = line.strip_prefix(EXITED) {
                return Err(self.with_log(messages::exited(&excerpt(status), self.is_ready)));
            }
            if self.group.is_none()
                && let Some(id) = line.strip_prefix(STARTED)
            {
                self.group = id.parse().ok().and_then(table::pid);
                continue;
            }
            match protocol::parse(&line) {
                Ok(Some(AdapterMessage::Answer(answer))) if !self.awaits_answer => match answer {
                    // An `{"error":...}` line without a request can be a library's JSON log, so only log it.
                    CallResult::Error(_) => self.append_to_log(&line),
                    _ => return Err(self.with_log(messages::unrequested_answer(&excerpt(&line)))),
                },
                Ok(Some(message)) => {
                    match message {
                        AdapterMessage::Ready(_) => self.is_ready = true,
                        AdapterMessage::Answer(_) => self.awaits_answer = false,
                        AdapterMessage::Lost => {}
                    }
                    if let AdapterMessage::Answer(CallResult::Error(error)) = &message {
                        self.append_to_log(error);
                    }
                    return Ok(Some(message));
                }
                // A line with an invalid field is an error only while a message is expected.
                Err(line) if self.awaits_answer => return Err(self.with_log(messages::invalid_answer(&line))),
                Err(line) if !self.is_ready => return Err(self.with_log(messages::invalid_declaration(&line))),
                Ok(None) | Err(_) => self.append_to_log(&line),
            }
        }
        self.read_stderr();
        if self.stdout.has_reached_limit() || self.stderr.has_reached_limit() {
            return Err(self.with_log(messages::too_much_output(MAX_OUTPUT_MEGABYTES)));
        }
        if self.stdout.is_closed {
            return Err(self.with_log(messages::exited("EOF", self.is_ready)));
        }
        Ok(None)
    }

    fn read_stderr(&mut self) {
        while let Some(line) = self.stderr.next_line() {
            self.append_to_log(&line);
        }
    }

    fn append_to_log(&mut self, line: &str) {
        if !line.is_empty() {
            self.log.push_back(excerpt(line));
            self.log.drain(..self.log.len().saturating_sub(LOG_LINES));
        }
    }

    /// Returns the most recent log lines: output that is not part of the protocol, and the text of error answers.
    pub fn log(&self) -> impl Iterator<Item = &str> {
        self.log.iter().map(String::as_str)
    }

    /// Attaches the end of the adapter's output to an error.
    pub fn with_log(&mut self, error: LiveError) -> LiveError {
        self.read_stderr();
        for unfinished in [self.stdout.take_line(), self.stderr.take_line()] {
            self.append_to_log(&unfinished);
        }
        messages::with_log(error, &self.log().collect::<Vec<_>>().join("\n"))
    }

    pub fn descriptors(&self) -> [BorrowedFd<'_>; 2] {
        [&self.stdout, &self.stderr].map(|lines| lines.reader.get_ref().get_ref().as_fd())
    }

    /// Returns the pid of the reaper's innermost descendant: the adapter itself, not a shell or launcher around it.
    pub fn innermost_pid(&self) -> Option<u32> {
        table::descendants(self.reaper.id()).pop()
    }

    /// Sends a signal to the adapter's process group.
    pub fn signal(&self, signal: Signal) {
        if let Some(group) = self.group {
            // If the adapter has exited, `receive` reports it.
            let _ = kill_process_group(group, signal);
        }
    }
}

impl Drop for AdapterProcess {
    fn drop(&mut self) {
        // The reaper exits only after its last descendant. Keep killing until then, as new processes may still start.
        while matches!(self.reaper.try_wait(), Ok(None)) {
            match self.group.take() {
                Some(group) => _ = kill_process_group(group, Signal::KILL),
                None => tree::kill_tree(self.reaper.id()),
            }
            // If the adapter has filled the pipe, the reaper blocks on printing the exit status, so drain it.
            let _ = self.stdout.reader.get_mut().get_mut().read(&mut [0; 16 * 1024]);
            thread::sleep(KILL_INTERVAL);
        }
    }
}

/// Reads lines from a pipe without blocking, up to the output limit.
#[derive(Debug)]
struct Lines {
    reader: BufReader<io::Take<PipeReader>>,
    line: Vec<u8>,
    is_closed: bool,
}

impl Lines {
    fn new(pipe: PipeReader) -> io::Result<Lines> {
        rustix::io::ioctl_fionbio(&pipe, true)?;
        Ok(Lines { reader: BufReader::new(pipe.take(MAX_OUTPUT_MEGABYTES << 20)), line: Vec::new(), is_closed: false })
    }

    fn next_line(&mut self) -> Option<String> {
        self.is_closed = self.reader.read_until(b'\n', &mut self.line).ok()? == 0;
        self.line.ends_with(b"\n").then(|| self.take_line())
    }

    fn take_line(&mut self) -> String {
        String::from_utf8_lossy(&std::mem::take(&mut self.line)).trim_end().to_owned()
    }

    fn has_reached_limit(&self) -> bool {
        self.reader.get_ref().limit() == 0
    }
}
