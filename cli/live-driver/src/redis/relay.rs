//! Injects replication lag between a master and a replica.
//!
//! A relay forwards the master's stream up to a byte offset and buffers the rest. Redis replication offsets also count
//! bytes, so the driver can release exactly one write at a time. Traffic from the replica is never delayed.

use std::io::{self, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use crate::net::forward::{Gate, Listener, Open, ProxiedConnection};

/// Limits the bytes forwarded to the replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Limit {
    #[default]
    None,
    /// Forward up to this total since the relay was opened.
    UpTo(u64),
}

/// A listening relay in front of one master.
#[derive(Debug)]
pub struct Relay {
    listener: Listener,
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct State {
    /// Incremented on every disconnect, so that the old connection delivers nothing more.
    generation: u64,
    connection: Option<ProxiedConnection>,
    limit: Limit,
    received: u64,
    forwarded: u64,
}

/// Applies the [`Limit`] to the bytes that the master sends on one connection.
struct LagGate {
    shared: Arc<Shared>,
    generation: u64,
    has_master_closed: AtomicBool,
}

impl Relay {
    /// Starts a relay to `target` on a loopback port, without a limit. A new connection replaces the previous one.
    pub fn open(target: SocketAddr) -> io::Result<Relay> {
        let shared = Arc::new(Shared::default());
        let acceptor = Arc::clone(&shared);
        let listener = Listener::open(move |replica| {
            let generation = acceptor.disconnect();
            let gate = LagGate { shared: Arc::clone(&acceptor), generation, has_master_closed: AtomicBool::new(false) };
            let connection = ProxiedConnection::forward(replica, target, Open, gate)?;
            acceptor.state().connection = Some(connection);
            Ok(())
        })?;
        Ok(Relay { listener, shared })
    }

    pub fn address(&self) -> SocketAddr {
        self.listener.address()
    }

    pub fn set_limit(&self, limit: Limit) {
        self.shared.state().limit = limit;
        self.shared.changed.notify_all();
    }

    /// Returns the total number of bytes forwarded to the replica.
    pub fn forwarded(&self) -> u64 {
        self.shared.state().forwarded
    }

    /// Returns the number of bytes that were received and not forwarded.
    #[cfg(test)]
    pub fn buffered(&self) -> u64 {
        let state = self.shared.state();
        state.received - state.forwarded
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.shared.disconnect();
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Closes the current connection, and returns the generation of the next one.
    fn disconnect(&self) -> u64 {
        let mut state = self.state();
        state.generation += 1;
        state.connection.take().iter().for_each(ProxiedConnection::close);
        self.changed.notify_all();
        state.generation
    }
}

impl LagGate {
    /// Waits until some of the next `wanted` bytes may pass, counts them as forwarded, and returns their number.
    ///
    /// The counter is updated before the write. Otherwise, the driver could see the replica apply bytes that are not
    /// counted yet, and compute wrong limits.
    fn release(&self, wanted: usize) -> io::Result<usize> {
        let mut state = self.shared.state();
        loop {
            let allowed = match state.limit {
                Limit::None => wanted,
                Limit::UpTo(limit) => limit.saturating_sub(state.forwarded).min(wanted as u64) as usize,
            };
            let is_disconnected = state.generation != self.generation;
            // When the master dies, the bytes within the limit still arrive, and the bytes beyond it are lost.
            let is_rest_lost = allowed == 0 && self.has_master_closed.load(Ordering::SeqCst);
            if is_disconnected || is_rest_lost {
                return Err(io::ErrorKind::ConnectionAborted.into());
            }
            if allowed > 0 {
                state.forwarded += allowed as u64;
                return Ok(allowed);
            }
            state = self.shared.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }
}

impl Gate for LagGate {
    fn receive(&self, bytes: &[u8]) {
        self.has_master_closed.store(bytes.is_empty(), Ordering::SeqCst);
        self.shared.state().received += bytes.len() as u64;
        self.shared.changed.notify_all();
    }

    fn deliver(&self, message: &[u8], mut replica: &TcpStream) -> io::Result<()> {
        let mut rest = message;
        while !rest.is_empty() {
            let (released, held) = rest.split_at(self.release(rest.len())?);
            replica.write_all(released)?;
            rest = held;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::thread;
    use std::time::Instant;

    use locklab_core::wire::{Command, Reply};

    use super::*;
    use crate::deadline::IO_TIMEOUT;
    use crate::process::ports::free_port;
    use crate::redis::access::ServerAccess;
    use crate::redis::server::{LivePersistence, RedisProgram, RedisServer, start_replication};

    /// Client A acquires the lock, the master crashes and the replica is promoted. Returns the reply to B's attempt.
    fn acquire_after_failover() -> Reply {
        let dir = tempfile::tempdir().unwrap();
        let program = RedisProgram::find().expect("redis-server is installed: apt-get install redis-server");
        let access = ServerAccess::for_program();
        let start = |name| {
            let (port, dir) = (free_port().unwrap(), dir.path().join(name));
            RedisServer::start_on(port, access.clone(), &program, dir, LivePersistence::Disabled, Vec::new(), None)
                .unwrap()
        };
        let (mut master, replica) = (start("master"), start("replica"));
        let relay = Relay::open(master.address()).unwrap();
        start_replication(&replica, relay.address(), &master).unwrap();

        relay.set_limit(Limit::UpTo(relay.forwarded()));
        let acquire = |server: &RedisServer, token| {
            let command = Command::new(["SET", "lock", token, "NX", "PX", "30000"]);
            server.connect().unwrap().run(&command).unwrap()
        };
        assert_eq!(acquire(&master, "A"), Reply::ok());
        let deadline = Instant::now() + IO_TIMEOUT;
        while relay.buffered() == 0 {
            assert!(Instant::now() < deadline, "the master sends its write to the replica");
            thread::yield_now();
        }
        master.crash();
        replica.connect().unwrap().query(&["REPLICAOF", "NO", "ONE"]).unwrap();
        acquire(&replica, "B")
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test live"]
    fn failover_with_replication_lag_always_loses_the_lock() {
        for _ in 0..5 {
            assert_eq!(acquire_after_failover(), Reply::ok());
        }
    }
}
