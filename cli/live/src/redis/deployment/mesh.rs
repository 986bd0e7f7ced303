//! The mesh: a TCP proxy that carries all traffic between a run's servers, so that the driver can partition them.
//!
//! Sentinels and cluster nodes tell each other where to connect, so a server cannot have one proxy per peer. Instead,
//! it announces one port of the mesh, and the mesh recognizes each peer by its source address in 127.0.0.0/8.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Write};
use std::net::{IpAddr, Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;

use crate::deadline::IO_TIMEOUT;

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
    is_closed: bool,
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
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let port = listener.local_addr()?.port();
        self.0.state().owners.insert(port, owner);
        let shared = Arc::clone(&self.0);
        thread::spawn(move || {
            for stream in listener.incoming().take_while(|_| !shared.state().is_closed) {
                // On failure, the connection is dropped and the peer reconnects.
                let _ = stream.and_then(|stream| connect(&shared, stream, port));
            }
        });
        Ok(port)
    }

    /// Forwards new connections from `source` on `port` to `target`.
    pub fn route(&self, source: IpAddr, port: u16, target: SocketAddr) {
        self.0.state().routes.insert((source, port), target);
        let waiting = self.0.state().waiting.remove(&(source, port));
        if let Some(stream) = waiting {
            // The peer may have given up.
            let _ = connect(&self.0, stream, port);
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
        let state = std::mem::replace(&mut *self.0.state(), State { is_closed: true, ..State::default() });
        self.0.partitions_changed.notify_all();
        for port in state.owners.into_keys() {
            // Wake the accept thread so that it exits.
            let _ = TcpStream::connect_timeout(&(Ipv4Addr::LOCALHOST, port).into(), IO_TIMEOUT);
        }
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn connect(shared: &Arc<Shared>, peer: TcpStream, port: u16) -> io::Result<()> {
    let source = peer.peer_addr()?.ip();
    let mut state = shared.state();
    let link = state.owners.get(&port).map(|owner| (source, *owner));
    let Some(link) = link.filter(|link| !state.partitions.contains(link)) else { return Ok(()) };
    let Some(target) = state.routes.get(&(source, port)).copied() else {
        state.waiting.insert((source, port), peer);
        return Ok(());
    };
    drop(state);
    let server = TcpStream::connect_timeout(&target, IO_TIMEOUT)?;
    peer.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let (peer, server) = (Arc::new(peer), Arc::new(server));
    for (from, to) in [(Arc::clone(&peer), Arc::clone(&server)), (server, peer)] {
        let shared = Arc::clone(shared);
        thread::Builder::new().spawn(move || forward(&shared, link, &from, &to))?;
    }
    Ok(())
}

/// Copies one direction of a connection. A partition delays the data, and also the closing of the connection.
fn forward(shared: &Shared, link: (IpAddr, IpAddr), mut from: &TcpStream, mut to: &TcpStream) {
    let mut chunk = [0; 16 * 1024];
    loop {
        let length = from.read(&mut chunk).unwrap_or(0);
        drop(shared.partitions_changed.wait_while(shared.state(), |state| state.partitions.contains(&link)));
        if length == 0 || to.write_all(&chunk[..length]).is_err() {
            // It may be closed already.
            let _ = to.shutdown(Shutdown::Both);
            return;
        }
    }
}
