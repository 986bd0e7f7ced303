//! The connections of a real program, which opens, pools and closes them as it likes.
//!
//! Each connection has one command in flight at a time, which keeps a pipeline in order under any fault. Handshakes
//! and health checks go straight to the server. All other commands become outputs for the simulator.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use locklab_core::history::{LossReason, Phase};
use locklab_core::sim::Route;
use locklab_core::wire::{Command, NodeId, Reply, RequestId};
use locklab_core::worker::Output;

use super::client::LiveClient;
use super::link::ConnectionId;
use crate::error::{LiveError, SystemOperation};
use crate::redis::endpoint::RedisEndpoint;

/// Commands that manage a connection and never touch a lock.
const HOUSEKEEPING: [&str; 12] =
    ["AUTH", "CLIENT", "CLUSTER", "COMMAND", "CONFIG", "ECHO", "HELLO", "INFO", "PING", "QUIT", "ROLE", "SELECT"];

/// The number of commands that are read ahead on one connection.
const MAX_PIPELINE: usize = 256;

/// The index of a link, and a connection to it.
type Key = (usize, ConnectionId);

/// The open connections of one program.
#[derive(Debug, Default)]
pub struct Sessions {
    open: BTreeMap<Key, Session>,
    /// The requests whose connections were closed before the reply.
    abandoned: Vec<RequestId>,
    request_count: u32,
}

#[derive(Debug)]
struct Session {
    node: NodeId,
    queue: VecDeque<(Arc<Command>, Phase)>,
    in_flight: Option<RequestId>,
}

impl Session {
    fn next_command(&self) -> Option<&Command> {
        self.queue.front().filter(|_| self.in_flight.is_none()).map(|(command, _)| &**command)
    }

    fn has_lock_command(&self) -> bool {
        self.next_command().is_some_and(|command| !is_housekeeping(command))
    }
}

impl Sessions {
    /// Accepts new connections and reads the commands that have arrived, without blocking.
    pub fn read(
        &mut self,
        proxy: &mut LiveClient,
        routes: &[Route],
        phase_of: impl Fn(&Arc<Command>, usize) -> Phase,
    ) -> Result<(), LiveError> {
        let target = |link: usize| match routes[link] {
            Route::Open(node) | Route::Silent(node) => Some(node),
            Route::Refused => None,
        };
        for (index, link) in proxy.links.iter_mut().enumerate().take(routes.len()) {
            while let Some(id) = link.try_accept().map_err(LiveError::system(SystemOperation::Listen))? {
                let node = target(index).unwrap_or(NodeId(0));
                self.open.insert((index, id), Session { node, queue: VecDeque::new(), in_flight: None });
            }
        }
        let mut closed = Vec::new();
        for (&(link, id), session) in &mut self.open {
            while session.queue.len() < MAX_PIPELINE
                && let Some(command) = proxy.links[link].try_read_command(id)
            {
                // Only database 0 is observed.
                let command =
                    Arc::new(if command.name() == "SELECT" { Command::new(["SELECT", "0"]) } else { command });
                session.queue.push_back((command.clone(), phase_of(&command, link)));
            }
            // A command that was sent just before a close, or to a dead server, still appears in the history.
            if (!proxy.links[link].is_open(id) || target(link) != Some(session.node)) && !session.has_lock_command() {
                self.abandoned.extend(session.in_flight);
                closed.push((link, id));
            }
        }
        self.close(proxy, |key, _| closed.contains(key));
        Ok(())
    }

    /// Forwards housekeeping commands to reachable servers, or all commands while `is_setup`. Returns the links that
    /// other commands used.
    pub fn relay(
        &mut self,
        proxy: &mut LiveClient,
        routes: &[Route],
        servers: &[RedisEndpoint],
        is_setup: bool,
    ) -> Result<Vec<usize>, LiveError> {
        let mut used = Vec::new();
        for (&(link, id), session) in
            self.open.iter_mut().filter(|(key, session)| routes[key.0] == Route::Open(session.node))
        {
            let subscription = (session.node, link, id);
            while let Some(command) = session.next_command().filter(|command| is_setup || is_housekeeping(command)) {
                proxy.links[link].relay(id, &servers[usize::from(session.node.0)], command)?;
                used.extend((!is_housekeeping(command)).then_some(link));
                match command.name().as_str() {
                    "QUIT" => proxy.subscribed.retain(|other| *other != subscription),
                    name if name.ends_with("SUBSCRIBE") => proxy.subscribed.push(subscription),
                    _ => {}
                }
                session.queue.pop_front();
            }
            while is_setup
                && proxy.subscribed.contains(&subscription)
                && let Some(message) = proxy.links[link].try_receive(id)?
            {
                proxy.links[link].deliver_unchanged(id, &message);
            }
        }
        Ok(used)
    }

    /// Returns whether [`next_output`](Self::next_output) has something.
    pub fn has_output(&self) -> bool {
        !self.abandoned.is_empty() || self.open.values().any(Session::has_lock_command)
    }

    /// Returns the next request that the program has abandoned or sent.
    pub fn next_output(&mut self, proxy: &mut LiveClient) -> Option<Output> {
        if let Some(request) = self.abandoned.pop() {
            return Some(Output::Cancel { request, reason: LossReason::TimedOut });
        }
        let (&(link, id), session) = self.open.iter_mut().find(|(_, session)| session.has_lock_command())?;
        let (command, phase) = session.queue.pop_front()?;
        let request = *session.in_flight.insert(RequestId(self.request_count));
        self.request_count += 1;
        proxy.sent.push((command.clone(), link, id));
        Some(Output::Send { to: NodeId(link as u8), request, phase, code: None, command })
    }

    /// Returns whether a request is a Redis command, as opposed to one for the resource.
    pub fn has_sent(&self, request: RequestId) -> bool {
        request.0 < self.request_count
    }

    /// Delivers a reply, unless its connection is closed.
    pub fn reply(&mut self, proxy: &mut LiveClient, request: RequestId, reply: &Reply) {
        if let Some((&(link, id), session)) =
            self.open.iter_mut().find(|(_, session)| session.in_flight == Some(request))
        {
            session.in_flight = None;
            proxy.links[link].deliver_unchanged(id, reply);
        }
    }

    /// Resets the connection of a request.
    pub fn fail(&mut self, proxy: &mut LiveClient, request: RequestId) {
        self.close(proxy, |_, session| session.in_flight == Some(request));
    }

    /// Resets all connections to a server.
    pub fn reset(&mut self, proxy: &mut LiveClient, node: NodeId) {
        self.close(proxy, |_, session| session.node == node);
    }

    fn close(&mut self, proxy: &mut LiveClient, is_affected: impl Fn(&Key, &Session) -> bool) {
        self.open.retain(|key, session| {
            let is_affected = is_affected(key, session);
            if is_affected {
                proxy.links[key.0].reset(key.1);
                proxy.subscribed.retain(|(_, link, id)| (*link, *id) != *key);
            }
            !is_affected
        });
    }
}

fn is_housekeeping(command: &Command) -> bool {
    HOUSEKEEPING.contains(&command.name().as_str())
}
