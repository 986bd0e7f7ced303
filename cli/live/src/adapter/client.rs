//! A client whose steps run in the driver and whose lock runs in the user's program.

use std::collections::VecDeque;

use locklab_core::history::LockFailure;
use locklab_core::sim::Route;
use locklab_core::time::LocalTime;
use locklab_core::wire::{NodeId, Reply};
use locklab_core::worker::{Input, Output, Worker};

use super::lock::AdapterLock;
use super::process::AdapterProcess;
use super::protocol::Message;
use super::sessions::Sessions;
use crate::error::LiveError;
use crate::proxy::Proxy;

/// A client from its start until it crashes or the run ends. A restart creates a new value.
#[derive(Debug)]
pub struct AdapterClient {
    pub process: AdapterProcess,
    pub sessions: Sessions,
    /// The messages that the worker has not seen yet.
    pub inbox: VecDeque<Message>,
    lock: AdapterLock,
    worker: Worker<AdapterLock>,
}

impl AdapterClient {
    /// `worker` must use a clone of `lock`.
    pub fn new(process: AdapterProcess, lock: AdapterLock, worker: Worker<AdapterLock>) -> AdapterClient {
        AdapterClient { process, sessions: Sessions::default(), inbox: VecDeque::new(), lock, worker }
    }

    /// Reads the pipes and then the sockets, so that an answer is never seen before the commands that preceded it.
    pub fn read(&mut self, proxy: &mut Proxy, routes: &[Route]) -> Result<(), LiveError> {
        while let Some(message) = self.process.receive()? {
            self.inbox.push_back(message);
        }
        self.sessions.read(proxy, routes, |command, address| self.lock.phase_of(command, address))
    }

    /// Returns whether the program has done something that the simulator has not seen.
    pub fn has_output(&self) -> bool {
        !self.inbox.is_empty() || self.sessions.has_output()
    }

    /// Passes an optional input to the program's sockets or to the worker, and returns the next output of either.
    pub fn drive(&mut self, proxy: &mut Proxy, now: LocalTime, input: Option<Input>) -> Output {
        match input {
            Some(Input::Reply { request, reply }) => self.sessions.reply(proxy, request, &reply),
            Some(Input::Disconnected { request } | Input::Refused { request }) if self.sessions.has_sent(request) => {
                self.sessions.fail(proxy, request);
                self.lock.request_failed(LockFailure::Disconnected);
            }
            Some(Input::Push { from, message }) => {
                for (_, id) in proxy.subscribed.clone().into_iter().filter(|(node, _)| *node == from) {
                    proxy.deliver_unchanged(id, &message);
                }
            }
            Some(input) => self.worker.handle(now, input),
            None => {}
        }
        loop {
            let output = self.worker.poll(now);
            if !matches!(output, Output::Wait { .. }) {
                return output;
            }
            if let Some(request) = self.lock.take_request() {
                self.process.send(&request);
            }
            if let Some(output) = self.sessions.next_output(proxy) {
                if matches!(output, Output::Cancel { .. }) {
                    self.lock.request_failed(LockFailure::TimedOut);
                }
                return output;
            }
            let Some(message) = self.inbox.pop_front() else { return output };
            self.lock.receive(message);
            // The worker polls its lock only after passing it an input, so send a dummy one that the lock ignores.
            self.worker.handle(now, Input::Push { from: NodeId(0), message: Reply::Nil });
        }
    }
}
