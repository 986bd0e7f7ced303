//! The driver's handle to a client process.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::process::{Child, ChildStdin, ChildStdout, Stdio};
use std::sync::Arc;

use locklab_core::application::{WorkerInput, WorkerOutput};
use locklab_core::time::LocalTime;
use locklab_core::wire::RequestId;
use rustix::process::{Pid, Signal, kill_process};

use super::SUBCOMMAND;
use super::protocol::{ClientInput, ClientOutput, Poll, Setup, write_message};
use crate::error::LiveError;
use crate::process::{die_with_parent, helper_command};
use crate::proxy::Proxy;
use crate::resp::connection::ConnectionId;

/// A running client process. Killed on drop.
#[derive(Debug)]
pub struct RemoteClient {
    process: Child,
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
    /// The connection of each command that has had no reply.
    pending: BTreeMap<RequestId, ConnectionId>,
}

impl RemoteClient {
    /// Starts a client process and waits until it has built its worker.
    pub fn start(setup: &Setup) -> Result<RemoteClient, LiveError> {
        let mut command = helper_command(SUBCOMMAND)?;
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::inherit());
        die_with_parent(&mut command);
        let mut process = command.spawn().map_err(LiveError::spawn(SUBCOMMAND))?;
        let stdin = process.stdin.take().expect("stdin is piped");
        let stdout = BufReader::new(process.stdout.take().expect("stdout is piped"));
        let mut client = RemoteClient { process, stdin, stdout, pending: BTreeMap::new() };
        write_message(&mut client.stdin, setup).map_err(LiveError::helper_io)?;
        client.read_answer()?;
        Ok(client)
    }

    pub fn process_id(&self) -> u32 {
        self.process.id()
    }

    pub fn signal(&self, signal: Signal) -> Result<(), LiveError> {
        kill_process(Pid::from_child(&self.process), signal).map_err(|error| LiveError::helper_io(error.into()))
    }

    /// Passes an optional input to the worker and returns its next output.
    pub fn drive(
        &mut self,
        proxy: &mut Proxy,
        now: LocalTime,
        input: Option<WorkerInput>,
    ) -> Result<WorkerOutput, LiveError> {
        let input = input.map(|input| self.deliver(proxy, input)).transpose()?;
        write_message(&mut self.stdin, &Poll { now, input }).map_err(LiveError::helper_io)?;
        let ClientOutput::Polled { mut output, port } = self.read_answer()? else {
            return Err(LiveError::internal("a client process did not answer with an output"));
        };
        match (&mut output, port) {
            (WorkerOutput::Send { to, request, command, .. }, Some(port)) => {
                let connection = ConnectionId { address: usize::from(to.0), number: port };
                // Use the command as it arrived over TCP, instead of the copy that came through the pipe.
                *command = Arc::new(proxy.read_command(connection).map_err(LiveError::helper_io)?);
                proxy.sent.push((command.clone(), connection));
                self.pending.insert(*request, connection);
            }
            (WorkerOutput::Cancel { request, .. }, _) => self.close_request(proxy, *request),
            _ => {}
        }
        Ok(output)
    }

    /// Writes a server's message to the client's socket, and converts the input into the message for the process.
    fn deliver(&mut self, proxy: &mut Proxy, input: WorkerInput) -> Result<ClientInput, LiveError> {
        Ok(match input {
            WorkerInput::Reply { request, reply } => {
                let unknown = || LiveError::internal(format!("request {} is not pending", request.0));
                proxy.deliver(self.pending.remove(&request).ok_or_else(unknown)?, &reply);
                ClientInput::Reply(request)
            }
            WorkerInput::Push { from, message } => {
                let subscription = proxy.listening.iter().find(|(node, _)| *node == from);
                let unknown = || LiveError::internal("received a message without a subscription");
                let (_, connection) = *subscription.ok_or_else(unknown)?;
                proxy.deliver(connection, &message);
                ClientInput::Push { from, port: connection.number }
            }
            WorkerInput::Refused { request } | WorkerInput::Disconnected { request } => {
                self.close_request(proxy, request);
                ClientInput::Other(input)
            }
            other => ClientInput::Other(other),
        })
    }

    /// Closes the connection of a request. Does nothing if the request was for the resource, or is already closed.
    fn close_request(&mut self, proxy: &mut Proxy, request: RequestId) {
        if let Some(connection) = self.pending.remove(&request) {
            proxy.close_downstream(connection);
        }
    }

    fn read_answer(&mut self) -> Result<ClientOutput, LiveError> {
        let mut line = String::new();
        self.stdout.read_line(&mut line).map_err(LiveError::helper_io)?;
        match serde_json::from_str(&line) {
            Ok(ClientOutput::Failed(reason)) => Err(LiveError::internal(format!("a client process failed: {reason}"))),
            Ok(answer) => Ok(answer),
            Err(_) => Err(LiveError::internal("a client process exited unexpectedly")),
        }
    }
}

impl Drop for RemoteClient {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
