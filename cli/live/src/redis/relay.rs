//! A byte-level proxy that injects replication lag between a master and a replica.
//!
//! A gate forwards the master's stream up to a byte offset and buffers the rest. Redis replication offsets also count
//! bytes, so the driver can release exactly one write at a time. Traffic from the replica is never delayed.

use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::thread;
use std::time::Duration;

/// Limits the bytes forwarded to the replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Gate {
    Open,
    /// Forward up to this total since the relay was opened.
    UpTo(u64),
}

/// A listening relay in front of one master.
#[derive(Debug)]
pub struct Relay {
    address: SocketAddr,
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Debug)]
struct State {
    target: SocketAddr,
    is_closed: bool,
    /// Incremented on every disconnect, so that the old connection's threads exit.
    generation: u64,
    streams: Vec<TcpStream>,
    gate: Gate,
    buffered: VecDeque<u8>,
    forwarded: u64,
}

impl Relay {
    /// Starts a relay to `target` on a loopback port, with the gate open.
    pub fn open(target: SocketAddr) -> io::Result<Relay> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let address = listener.local_addr()?;
        let (streams, buffered) = (Vec::new(), VecDeque::new());
        let state =
            State { target, is_closed: false, generation: 0, streams, gate: Gate::Open, buffered, forwarded: 0 };
        let shared = Arc::new(Shared { state: Mutex::new(state), changed: Condvar::new() });
        let acceptor = Arc::clone(&shared);
        thread::spawn(move || {
            for stream in listener.incoming() {
                if acceptor.state().is_closed {
                    return;
                }
                // On failure, drop the connection. The replica reconnects.
                let _ = stream.and_then(|stream| connect_replica(&acceptor, stream));
            }
        });
        Ok(Relay { address, shared })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    pub fn set_gate(&self, gate: Gate) {
        self.shared.state().gate = gate;
        self.shared.changed.notify_all();
    }

    /// Returns the total number of bytes forwarded to the replica.
    pub fn forwarded(&self) -> u64 {
        self.shared.state().forwarded
    }

    /// Returns the number of bytes waiting at the gate.
    #[cfg(test)]
    pub fn buffered(&self) -> usize {
        self.shared.state().buffered.len()
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        {
            let mut state = self.shared.state();
            state.is_closed = true;
            state.disconnect();
        }
        self.shared.changed.notify_all();
        // Wake the accept thread so that it exits.
        let _ = TcpStream::connect_timeout(&self.address, Duration::from_secs(1));
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }

    fn wait<'a>(&self, state: MutexGuard<'a, State>) -> MutexGuard<'a, State> {
        self.changed.wait(state).unwrap_or_else(|poisoned| poisoned.into_inner())
    }
}

impl State {
    /// Returns the number of buffered bytes that the gate allows through.
    fn releasable(&self) -> usize {
        match self.gate {
            Gate::Open => self.buffered.len(),
            Gate::UpTo(limit) => {
                self.buffered.len().min(usize::try_from(limit.saturating_sub(self.forwarded)).unwrap_or(usize::MAX))
            }
        }
    }

    fn disconnect(&mut self) {
        self.generation += 1;
        for stream in self.streams.drain(..) {
            // It may be closed already.
            let _ = stream.shutdown(Shutdown::Both);
        }
        self.buffered.clear();
    }
}

/// Connects a replica to the master, replacing any previous connection, and spawns the forwarding threads.
fn connect_replica(shared: &Arc<Shared>, replica: TcpStream) -> io::Result<()> {
    let target = shared.state().target;
    let master = TcpStream::connect_timeout(&target, Duration::from_secs(1))?;
    replica.set_nodelay(true)?;
    master.set_nodelay(true)?;
    let generation = {
        let mut state = shared.state();
        state.disconnect();
        state.streams = vec![replica.try_clone()?, master.try_clone()?];
        state.generation
    };
    let (mut from_replica, mut to_master, from_master, to_replica) =
        (replica.try_clone()?, master.try_clone()?, master, replica);
    thread::spawn(move || {
        // Either side can disconnect at any time.
        let _ = io::copy(&mut from_replica, &mut to_master);
        let _ = to_master.shutdown(Shutdown::Write);
    });
    let reader = Arc::clone(shared);
    thread::spawn(move || read_from_master(&reader, generation, from_master));
    let writer = Arc::clone(shared);
    thread::spawn(move || write_to_replica(&writer, generation, to_replica));
    Ok(())
}

/// Buffers the master's stream until the connection closes.
fn read_from_master(shared: &Shared, generation: u64, mut from: TcpStream) {
    let mut chunk = [0; 16 * 1024];
    loop {
        let length = match from.read(&mut chunk) {
            Ok(0) | Err(_) => break,
            Ok(length) => length,
        };
        let mut state = shared.state();
        if state.generation != generation {
            return;
        }
        state.buffered.extend(&chunk[..length]);
        shared.changed.notify_all();
    }
    // Bytes that the gate has released still arrive after the master dies. The rest are lost.
    let mut state = shared.state();
    while state.generation == generation && state.releasable() > 0 {
        state = shared.wait(state);
    }
    if state.generation == generation {
        state.disconnect();
        shared.changed.notify_all();
    }
}

/// Writes released bytes to the replica until the connection closes.
///
/// The counter is updated before the write. Otherwise, the driver could see the replica apply bytes that are not
/// counted yet, and compute wrong gate offsets.
fn write_to_replica(shared: &Shared, generation: u64, mut to: TcpStream) {
    loop {
        let bytes: Vec<u8> = {
            let mut state = shared.state();
            while state.generation == generation && state.releasable() == 0 {
                state = shared.wait(state);
            }
            if state.generation != generation {
                return;
            }
            let count = state.releasable();
            state.forwarded += count as u64;
            state.buffered.drain(..count).collect()
        };
        shared.changed.notify_all();
        if to.write_all(&bytes).is_err() {
            let mut state = shared.state();
            if state.generation == generation {
                state.disconnect();
                shared.changed.notify_all();
            }
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use locklab_core::wire::{Command, Reply};

    use super::*;
    use crate::deadline::IO_TIMEOUT;
    use crate::redis::server::{Persistence, RedisProgram, RedisServer, start_replication};

    /// Client A acquires the lock, the master crashes and the replica is promoted. Returns the reply to B's attempt.
    fn acquire_after_failover() -> Reply {
        let dir = tempfile::tempdir().unwrap();
        let program = RedisProgram::find().expect("redis-server is installed: apt-get install redis-server");
        let start = |name| {
            RedisServer::start(&program, dir.path().join(name), Persistence::Disabled, Vec::new(), None).unwrap()
        };
        let (mut master, replica) = (start("master"), start("replica"));
        let relay = Relay::open(master.address()).unwrap();
        start_replication(&replica, relay.address(), &master).unwrap();

        relay.set_gate(Gate::UpTo(relay.forwarded()));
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
    #[ignore = "needs Redis; run by cargo xtask test --all"]
    fn failover_with_replication_lag_always_loses_the_lock() {
        for _ in 0..5 {
            assert_eq!(acquire_after_failover(), Reply::ok());
        }
    }
}
