//! The mesh: proxies that carry all traffic between a run's servers, so that the driver can partition them.
//!
//! Sentinels and cluster nodes tell each other where to connect, so a server cannot have one proxy per peer. Instead,
//! it announces one port of the mesh, and the mesh recognizes each peer by its source address in 127.0.0.0/8.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use crate::net::forward::{Connection, Gate, Listener, Open};

/// Listening ports with their routes. Closed on drop.
#[derive(Debug, Default)]
pub struct Mesh(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    state: Mutex<State>,
    partitions_changed: Condvar,
}

#[derive(Debug, Default)]
struct State {
    listeners: Vec<Listener>,
    /// The source address of the server behind each port.
    owners: BTreeMap<u16, IpAddr>,
    /// The destination for each source address and port.
    routes: BTreeMap<(IpAddr, u16), SocketAddr>,
    /// For each source address and port without a route yet, the latest connection, which waits for one.
    waiting: BTreeMap<(IpAddr, u16), TcpStream>,
    /// The pairs of servers that cannot communicate. Each pair is stored in both orders.
    partitions: BTreeSet<(IpAddr, IpAddr)>,
}

impl Mesh {
    /// Opens a loopback port for the server whose source address is `owner`.
    pub fn listen(&self, owner: IpAddr) -> io::Result<u16> {
        let shared = Arc::clone(&self.0);
        let listener = Listener::open(0, move |peer| connect(&shared, peer))?;
        let port = listener.address().port();
        let mut state = self.0.state();
        state.owners.insert(port, owner);
        state.listeners.push(listener);
        Ok(port)
    }

    /// Forwards new connections from `source` on `port` to `target`.
    pub fn route(&self, source: IpAddr, port: u16, target: SocketAddr) {
        self.0.state().routes.insert((source, port), target);
        let waiting = self.0.state().waiting.remove(&(source, port));
        if let Some(stream) = waiting {
            // The peer may have given up.
            let _ = connect(&self.0, stream);
        }
    }

    pub fn is_partitioned(&self, from: IpAddr, to: IpAddr) -> bool {
        self.0.state().partitions.contains(&(from, to))
    }

    /// Partitions or reconnects two servers. During a partition, open connections stall and new ones fail.
    pub fn set_link(&self, from: IpAddr, to: IpAddr, is_up: bool) {
        let mut state = self.0.state();
        let links = [(from, to), (to, from)];
        if is_up {
            state.partitions.retain(|link| !links.contains(link));
        } else {
            state.partitions.extend(links);
        }
        self.0.partitions_changed.notify_all();
    }
}

impl Drop for Mesh {
    fn drop(&mut self) {
        // The listeners close outside the lock, which their threads may be waiting for.
        let state = std::mem::take(&mut *self.0.state());
        self.0.partitions_changed.notify_all();
        drop(state);
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn connect(shared: &Arc<Shared>, peer: TcpStream) -> io::Result<()> {
    let port = peer.local_addr()?.port();
    let source = peer.peer_addr()?.ip();
    let mut state = shared.state();
    let link = state.owners.get(&port).map(|owner| (source, *owner));
    let Some(link) = link.filter(|link| !state.partitions.contains(link)) else { return Ok(()) };
    let Some(target) = state.routes.get(&(source, port)).copied() else {
        state.waiting.insert((source, port), peer);
        return Ok(());
    };
    drop(state);
    let gate = PartitionGate { shared: Arc::clone(shared), link };
    Connection::forward(peer, target, gate.clone(), gate).map(drop)
}

/// Delays the data between two servers during a partition, and also the closing of the connection.
#[derive(Clone)]
struct PartitionGate {
    shared: Arc<Shared>,
    link: (IpAddr, IpAddr),
}

impl Gate for PartitionGate {
    type Message = Vec<u8>;

    fn receive(&self, bytes: &[u8]) -> Vec<Vec<u8>> {
        Open.receive(bytes)
    }

    fn deliver(&self, message: Vec<u8>, target: &TcpStream) -> io::Result<()> {
        let is_partitioned = |state: &mut State| state.partitions.contains(&self.link);
        drop(self.shared.partitions_changed.wait_while(self.shared.state(), is_partitioned));
        Open.deliver(message, target)
    }
}
