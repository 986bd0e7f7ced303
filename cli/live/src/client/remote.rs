//! The driver's handle to a client process.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use locklab_core::time::LocalTime;
use rustix::process::{Pid, Signal, kill_process};

use super::SUBCOMMAND;
use super::protocol::{ClientInput, ClientOutput, DriverMessage, Setup};
use crate::error::{LiveError, SystemOperation};
use crate::process::die_with_parent;

/// A running client process. Killed on drop.
#[derive(Debug)]
pub struct RemoteClient {
    process: Child,
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
}

impl RemoteClient {
    /// Starts a client process. `program` is the current executable.
    pub fn start(program: &Path, setup: Setup) -> Result<RemoteClient, LiveError> {
        let mut command = Command::new(program);
        command.arg(SUBCOMMAND).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::inherit());
        die_with_parent(&mut command);
        let mut process = command.spawn().map_err(LiveError::system(SystemOperation::Spawn(SUBCOMMAND)))?;
        let stdin = process.stdin.take().expect("stdin is piped");
        let stdout = BufReader::new(process.stdout.take().expect("stdout is piped"));
        let mut client = RemoteClient { process, stdin, stdout };
        client.send(&DriverMessage::Setup(Box::new(setup)))?;
        Ok(client)
    }

    pub fn process_id(&self) -> u32 {
        self.process.id()
    }

    /// Sends an input together with the client's local time.
    pub fn handle(&mut self, now: LocalTime, input: ClientInput) -> Result<(), LiveError> {
        self.send(&DriverMessage::Handle { wall: now.wall, monotonic: now.monotonic, input })
    }

    /// Waits until the process has built its worker.
    pub fn await_ready(&mut self) -> Result<(), LiveError> {
        self.receive().map(drop)
    }

    /// Returns the worker's next output.
    pub fn poll(&mut self, now: LocalTime) -> Result<ClientOutput, LiveError> {
        self.send(&DriverMessage::Poll { wall: now.wall, monotonic: now.monotonic })?;
        self.receive()
    }

    fn receive(&mut self) -> Result<ClientOutput, LiveError> {
        let mut line = String::new();
        self.stdout.read_line(&mut line).map_err(LiveError::system(SystemOperation::HelperIo))?;
        match serde_json::from_str(&line) {
            Ok(ClientOutput::Failed(reason)) => Err(LiveError::Internal(format!("a client process failed: {reason}"))),
            Ok(output) => Ok(output),
            Err(_) => Err(LiveError::Internal("a client process exited unexpectedly".into())),
        }
    }

    /// Sends `SIGSTOP` if `paused` is true, and `SIGCONT` otherwise.
    pub fn set_paused(&self, paused: bool) -> Result<(), LiveError> {
        let signal = if paused { Signal::STOP } else { Signal::CONT };
        let sent = kill_process(Pid::from_child(&self.process), signal);
        sent.map_err(|error| LiveError::system(SystemOperation::HelperIo)(error.into()))
    }

    /// Kills the process with `SIGKILL` and reaps it.
    pub fn crash(&mut self) {
        // The process may have exited already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }

    fn send(&mut self, message: &DriverMessage) -> Result<(), LiveError> {
        let mut line = serde_json::to_string(message).expect("driver messages are serializable");
        line.push('\n');
        self.stdin.write_all(line.as_bytes()).map_err(LiveError::system(SystemOperation::HelperIo))
    }
}

impl Drop for RemoteClient {
    fn drop(&mut self) {
        self.crash();
    }
}
