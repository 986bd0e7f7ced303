//! One process of the user's program. Each of its threads is a client of the scenario.
//!
//! A client's steps run in a [`Worker`] inside the driver, which sends only the lock calls to the process.

use std::collections::VecDeque;

use locklab_core::application::{Worker, WorkerInput, WorkerOutput};
use locklab_core::history::LockFailure;
use locklab_core::simulator::Route;
use locklab_core::time::LocalTime;
use locklab_core::wire::{ClientId, NodeId, Reply};

use super::lock::AdapterLock;
use super::process::AdapterProcess;
use super::protocol::{self, AdapterMessage};
use super::servers::AdapterServers;
use super::sessions::Sessions;
use crate::error::LiveError;
use crate::proxy::Proxy;

/// A process from its start until it crashes or the run ends. A restart creates a new value.
///
/// Its threads take turns to make a lock call, such as an acquire. A Redis command does not show which thread sent it,
/// so it is attributed to the thread whose call is in progress, or else to a thread that holds the lock.
#[derive(Debug)]
pub struct AdapterClient {
    pub process: AdapterProcess,
    /// The process's Redis connections.
    pub sessions: Sessions,
    /// The messages that the process has printed, and that no worker has seen yet.
    pub inbox: VecDeque<AdapterMessage>,
    threads: Vec<Thread>,
    /// The index of the thread that made the last call.
    caller: usize,
}

/// One client of the scenario.
#[derive(Debug)]
pub struct Thread {
    pub client: ClientId,
    pub lock: AdapterLock,
    /// Uses a clone of `lock`.
    pub worker: Worker<AdapterLock>,
}

impl AdapterClient {
    pub fn new(process: AdapterProcess, threads: Vec<Thread>) -> AdapterClient {
        AdapterClient { process, sessions: Sessions::default(), inbox: VecDeque::new(), threads, caller: 0 }
    }

    /// Reads the program's answers, and then its Redis commands. In this order, any command that was sent before an
    /// answer is read together with that answer.
    pub fn read(&mut self, proxy: &mut Proxy, routes: &[Route], servers: &AdapterServers) -> Result<(), LiveError> {
        while let Some(message) = self.process.receive()? {
            // Drop repeated `Lost` messages. Processing a flood of them would only delay the error for too much output.
            let is_repeated_loss = message == AdapterMessage::Lost && self.inbox.back() == Some(&message);
            if !is_repeated_loss {
                self.inbox.push_back(message);
            }
        }
        let lock = &self.threads[self.active_thread()].lock;
        self.sessions.read(proxy, routes, servers, |command, address| lock.phase_of(command, address))
    }

    /// Returns a client that the simulator should drive next: one with a new command or message, or else one whose
    /// queued call can now be sent.
    pub fn ready_client(&self) -> Option<ClientId> {
        if !self.inbox.is_empty() || self.sessions.has_output() {
            return Some(self.threads[self.active_thread()].client);
        }
        if self.is_busy() {
            return None;
        }
        self.threads.iter().find(|thread| thread.lock.has_request()).map(|thread| thread.client)
    }

    /// Passes an optional input to the program's sockets or to a client's worker. Returns the next output of either.
    pub fn drive(
        &mut self,
        client: ClientId,
        proxy: &mut Proxy,
        now: LocalTime,
        input: Option<WorkerInput>,
    ) -> WorkerOutput {
        let index = self.threads.iter().position(|thread| thread.client == client).expect("the client is a thread");
        let lock = self.threads[index].lock.clone();
        match input {
            Some(WorkerInput::Reply { request, .. }) => self.sessions.reply(proxy, request),
            Some(WorkerInput::Disconnected { request } | WorkerInput::Refused { request })
                if self.sessions.is_redis_request(request) =>
            {
                self.sessions.fail(proxy, request);
                lock.request_failed(LockFailure::Disconnected);
            }
            Some(WorkerInput::Push { from, message }) => {
                for (_, id) in proxy.listening.clone().into_iter().filter(|(node, _)| *node == from) {
                    proxy.deliver_push(id, &message);
                }
            }
            Some(input) => self.threads[index].worker.handle(now, input),
            None => {}
        }
        // The worker's outputs come first, then the program's Redis commands, and only then the program's answers.
        loop {
            let output = self.threads[index].worker.poll(now);
            if !matches!(output, WorkerOutput::Wait { .. }) {
                return output;
            }
            if !self.is_busy()
                && let Some(request) = lock.take_request()
            {
                self.caller = index;
                self.process.send(&protocol::on_thread(request, index));
            }
            if self.active_thread() != index {
                return output;
            }
            if let Some(output) = self.sessions.next_output(proxy) {
                // The program closed a connection before its reply, which counts as a timeout.
                if matches!(output, WorkerOutput::Cancel { .. }) {
                    lock.request_failed(LockFailure::TimedOut);
                }
                return output;
            }
            let Some(message) = self.inbox.pop_front() else { return output };
            // A call on a connection that was reset earlier fails without any command reaching the proxy. So if this
            // message is an error, blame that reset.
            if self.sessions.was_reset {
                lock.request_failed(LockFailure::Disconnected);
            }
            lock.receive(message);
            // The worker polls its lock only after passing it an input, so send a dummy one that the lock ignores.
            self.threads[index].worker.handle(now, WorkerInput::Push { from: NodeId(0), message: Reply::Nil });
        }
    }

    /// Returns whether the program is working on a call of any thread.
    fn is_busy(&self) -> bool {
        self.threads[self.caller].lock.is_busy()
    }

    /// Returns the index of the thread to which the program's commands and messages belong.
    fn active_thread(&self) -> usize {
        if self.is_busy() {
            return self.caller;
        }
        self.threads.iter().rposition(|thread| thread.lock.is_held()).unwrap_or(self.caller)
    }
}
