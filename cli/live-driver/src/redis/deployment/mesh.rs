//! The mesh: proxies that carry all traffic between a run's servers, so that the driver can partition them.
//!
//! Sentinels and cluster nodes tell each other where to connect, so a server cannot have one proxy per peer. Instead,
//! it announces one port of the mesh, and the mesh recognizes each peer by its source address in 127.0.0.0/8.
//! A *route* says where the mesh forwards one peer's connections to one port.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use crate::net::forward::{Gate, Listener, Open, ProxiedConnection};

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
    /// The latest connection from each source address to each port, if it is still waiting for a route.
    waiting: BTreeMap<(IpAddr, u16), TcpStream>,
    /// The pairs of servers that cannot communicate. Each pair is stored in both orders.
    partitions: BTreeSet<(IpAddr, IpAddr)>,
}

impl Mesh {
    /// Opens a loopback port for the server whose source address is `owner`.
    pub fn listen(&self, owner: IpAddr) -> io::Result<u16> {
        let shared = Arc::clone(&self.0);
        let listener = Listener::open(move |peer| connect(&shared, peer))?;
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
            // Ignore an error, because the peer may have closed the connection while it waited.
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
        // Close the listeners only after unlocking the mutex, because their threads may be waiting for it.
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

/// Forwards a peer's connection along its route. Drops it during a partition, and keeps it waiting if it has no route.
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
    let gate = || PartitionGate { shared: Arc::clone(shared), link, is_abandoned: AtomicBool::new(false) };
    ProxiedConnection::forward(peer, target, gate(), gate()).map(drop)
}

/// Delays the data between two servers during a partition, and also the closing of the connection.
///
/// If the sender closes meanwhile, its data is lost, as it is once TCP gives up. Otherwise, the old acknowledgements of
/// a replica that has left would make the former master count it again, and accept writes for a moment.
struct PartitionGate {
    shared: Arc<Shared>,
    link: (IpAddr, IpAddr),
    /// Whether the sender closed during a partition.
    is_abandoned: AtomicBool,
}

impl Gate for PartitionGate {
    fn receive(&self, bytes: &[u8]) {
        let has_sender_closed = bytes.is_empty();
        if has_sender_closed && self.shared.state().partitions.contains(&self.link) {
            self.is_abandoned.store(true, Ordering::SeqCst);
        }
    }

    fn deliver(&self, message: &[u8], target: &TcpStream) -> io::Result<()> {
        let is_partitioned = |state: &mut State| state.partitions.contains(&self.link);
        drop(self.shared.partitions_changed.wait_while(self.shared.state(), is_partitioned));
        if self.is_abandoned.load(Ordering::SeqCst) {
            return Err(io::ErrorKind::ConnectionAborted.into());
        }
        Open.deliver(message, target)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::net::{Ipv4Addr, TcpListener};

    use super::*;

    /// Returns what arrives of a message that was sent during a partition, once that has healed.
    fn received_after_partition(closes_meanwhile: bool) -> Vec<u8> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let target = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let link = (IpAddr::from([127, 0, 0, 2]), IpAddr::from([127, 0, 0, 3]));
        let mesh = Mesh::default();
        let gate = PartitionGate { shared: Arc::clone(&mesh.0), link, is_abandoned: AtomicBool::new(false) };
        mesh.set_link(link.0, link.1, /* is_up */ false);
        gate.receive(b"ACK");
        if closes_meanwhile {
            gate.receive(b"");
        }
        mesh.set_link(link.0, link.1, /* is_up */ true);
        let _ = gate.deliver(b"ACK", &target);
        drop(target);
        let mut received = Vec::new();
        listener.accept().unwrap().0.read_to_end(&mut received).unwrap();
        received
    }

    #[test]
    fn data_survives_a_partition_only_if_its_connection_does() {
        assert_eq!(received_after_partition(/* closes_meanwhile */ false), b"ACK");
        assert_eq!(received_after_partition(/* closes_meanwhile */ true), b"");
    }
}
