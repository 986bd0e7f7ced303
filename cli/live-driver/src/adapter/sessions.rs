//! The Redis connections of an adapter. Its client library decides when to open, reuse and close them.
//!
//! Each connection has one command in flight at a time, which keeps a pipeline in order under any fault. Handshakes,
//! health checks and discovery are *housekeeping*, and go straight to the server. All other commands are *lock
//! commands*, which become outputs for the simulator.
//!
//! An `address` is an index into the proxy's listening addresses. Its [`Route`] says which server it leads to, and
//! whether that server is currently reachable.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use locklab_core::application::WorkerOutput;
use locklab_core::history::{LossReason, Phase};
use locklab_core::simulator::Route;
use locklab_core::wire::{Command, NodeId, RequestId, script_digest};

use super::servers::AdapterServers;
use crate::deadline::IO_TIMEOUT;
use crate::error::LiveError;
use crate::proxy::Proxy;
use crate::resp::connection::ConnectionId;

/// The space-separated names of the commands that manage a connection and never touch a lock.
const HOUSEKEEPING: &str =
    "ASKING AUTH CLIENT CLUSTER COMMAND CONFIG ECHO HELLO INFO PING QUIT READONLY READWRITE ROLE SELECT SENTINEL";

/// The maximum number of commands that are queued for one connection. Further ones stay in the socket's buffer.
const MAX_PIPELINE: usize = 256;

/// The open connections of one program.
#[derive(Debug, Default)]
pub struct Sessions {
    open: BTreeMap<ConnectionId, Session>,
    /// The requests whose connections were closed before the reply.
    abandoned: Vec<RequestId>,
    request_count: u32,
    /// The source of each script that the program has sent, by digest.
    pub scripts: BTreeMap<String, String>,
    /// Whether a connection has been reset or refused since the last reply.
    pub was_reset: bool,
    /// Whether [`relay`](Self::relay) has forwarded a lock command, which it does only during the setup.
    pub has_reached_server: bool,
    /// The command name and error code of each error reply that [`relay`](Self::relay) has passed on.
    pub errors: BTreeSet<(String, String)>,
}

/// One connection, with the commands that have been read from it but not yet forwarded.
#[derive(Debug)]
struct Session {
    node: NodeId,
    /// Whether the server is a Sentinel, to which every command is housekeeping.
    is_sentinel: bool,
    queue: VecDeque<(Arc<Command>, Phase)>,
    in_flight: Option<RequestId>,
}

impl Session {
    /// Returns the first queued command, unless an earlier one still awaits its reply.
    fn next_command(&self) -> Option<&Command> {
        if self.in_flight.is_some() {
            return None;
        }
        self.queue.front().map(|(command, _)| &**command)
    }

    fn is_lock_command_next(&self) -> bool {
        !self.is_sentinel && self.next_command().is_some_and(|command| !is_housekeeping(command))
    }
}

impl Sessions {
    /// Accepts new connections and reads the commands that have arrived, without blocking.
    pub fn read(
        &mut self,
        proxy: &mut Proxy,
        routes: &[Route],
        servers: &AdapterServers,
        phase_of: impl Fn(&Arc<Command>, usize) -> Phase,
    ) -> Result<(), LiveError> {
        let target = |address: usize| match routes[address] {
            Route::Open(node) | Route::Silent(node) => Some(node),
            Route::Refused => None,
        };
        for address in 0..routes.len() {
            while let Some(id) = proxy.try_accept(address).map_err(LiveError::listen)? {
                // For a refused route, the node is a placeholder: the loop below closes the connection.
                let node = target(address).unwrap_or(NodeId(0));
                let is_sentinel = servers.is_sentinel(address);
                self.open.insert(id, Session { node, is_sentinel, queue: VecDeque::new(), in_flight: None });
            }
        }
        let mut closed = Vec::new();
        for (&id, session) in &mut self.open {
            while session.queue.len() < MAX_PIPELINE
                && let Some(command) = proxy.try_read_command(id)
            {
                // Locklab observes only database 0, so redirect every `SELECT` to it.
                let command =
                    Arc::new(if command.name() == "SELECT" { Command::new(["SELECT", "0"]) } else { command });
                if let Some(source) = command.script_source() {
                    self.scripts.insert(script_digest(source.as_bytes()), source.to_owned());
                }
                session.queue.push_back((command.clone(), phase_of(&command, id.address)));
            }
            // The connection was closed, or its address no longer leads to the same server, as after a failover.
            let is_broken = !proxy.is_open(id) || target(id.address) != Some(session.node);
            // If a broken connection still has a lock command to send, keep it until `next_output` has passed that
            // command to the simulator. The history then shows the attempt.
            if is_broken && !session.is_lock_command_next() {
                self.abandoned.extend(session.in_flight);
                closed.push(id);
            }
        }
        self.close(proxy, |id, _| closed.contains(id));
        Ok(())
    }

    /// Forwards housekeeping commands to reachable servers, or all commands if `is_setup` (before the run starts).
    /// Also passes on the pushes that no lock command caused, such as the invalidation of a key that has expired.
    /// Returns the index of the proxy address of each forwarded command that was not housekeeping.
    pub fn relay(
        &mut self,
        proxy: &mut Proxy,
        routes: &[Route],
        servers: &AdapterServers,
        is_setup: bool,
    ) -> Result<Vec<usize>, LiveError> {
        let mut lock_addresses = Vec::new();
        for (&id, session) in
            self.open.iter_mut().filter(|(id, session)| routes[id.address] == Route::Open(session.node))
        {
            while let Some(command) = session.next_command()
                && (is_setup || !session.is_lock_command_next())
            {
                proxy.forward(id, session.node, &servers.endpoint(id.address, session.node), command)?;
                let reply = proxy.try_reply(id, IO_TIMEOUT)?;
                proxy.deliver_reply(id);
                self.errors.extend(reply.and_then(|reply| Some((command.name(), reply.error_code()?.to_owned()))));
                if session.is_lock_command_next() {
                    lock_addresses.push(id.address);
                }
                session.queue.pop_front();
            }
            if proxy.listening.contains(&(session.node, id)) {
                match proxy.take_pushes(id) {
                    Ok(pushes) => pushes.iter().for_each(|push| proxy.deliver_push(id, push)),
                    // The server has closed the connection.
                    Err(_) => proxy.reset(id),
                }
            }
        }
        self.has_reached_server |= !lock_addresses.is_empty();
        Ok(lock_addresses)
    }

    /// Returns whether [`next_output`](Self::next_output) would return an output.
    pub fn has_output(&self) -> bool {
        !self.abandoned.is_empty() || self.open.values().any(Session::is_lock_command_next)
    }

    /// Returns the next request that the program has abandoned or sent.
    pub fn next_output(&mut self, proxy: &mut Proxy) -> Option<WorkerOutput> {
        if let Some(request) = self.abandoned.pop() {
            return Some(WorkerOutput::Cancel { request, reason: LossReason::TimedOut });
        }
        let (&id, session) = self.open.iter_mut().find(|(_, session)| session.is_lock_command_next())?;
        let (command, phase) = session.queue.pop_front()?;
        let request = *session.in_flight.insert(RequestId(self.request_count));
        self.request_count += 1;
        proxy.sent.push((command.clone(), id));
        Some(WorkerOutput::Send { to: NodeId(id.address as u8), request, phase, code: None, command })
    }

    /// Returns whether a request is a Redis command, as opposed to one for the resource.
    pub fn is_redis_request(&self, request: RequestId) -> bool {
        // Redis commands are numbered from 0; requests to the resource have higher ids.
        request.0 < self.request_count
    }

    /// Delivers a reply, unless its connection is closed.
    pub fn reply(&mut self, proxy: &mut Proxy, request: RequestId) {
        if let Some((&id, session)) = self.open.iter_mut().find(|(_, session)| session.in_flight == Some(request)) {
            (session.in_flight, self.was_reset) = (None, false);
            proxy.deliver_reply(id);
        }
    }

    /// Resets the connection of a request.
    pub fn fail(&mut self, proxy: &mut Proxy, request: RequestId) {
        self.close(proxy, |_, session| session.in_flight == Some(request));
    }

    /// Resets all connections to a server.
    pub fn reset(&mut self, proxy: &mut Proxy, node: NodeId) {
        self.close(proxy, |_, session| session.node == node);
    }

    fn close(&mut self, proxy: &mut Proxy, is_affected: impl Fn(&ConnectionId, &Session) -> bool) {
        self.open.retain(|id, session| {
            let is_affected = is_affected(id, session);
            if is_affected {
                // A connection that the program has closed itself does not count as a reset.
                self.was_reset |= proxy.is_open(*id);
                proxy.reset(*id);
            }
            !is_affected
        });
    }
}

fn is_housekeeping(command: &Command) -> bool {
    let name = command.name();
    HOUSEKEEPING.split(' ').any(|known| known == name)
}
