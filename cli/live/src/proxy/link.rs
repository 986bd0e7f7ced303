//! A message-level TCP proxy between one client and one server.
//!
//! Clients connect only to their links. The driver reads a command from the link, forwards it when the simulator
//! delivers it, and does the same with the reply. Each client connection has a dedicated upstream connection. Because
//! the proxy handles whole messages, a fault can occur exactly between a command's execution and its reply.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::wire::{Command, Reply};

use super::connection::Connection;
use crate::deadline::IO_TIMEOUT;
use crate::error::LiveError;
use crate::redis::endpoint::RedisEndpoint;

/// Identifies a client connection by the client's local port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectionId(pub u16);

/// The proxy behind one of a client's addresses. Its upstream server can change after a failover.
#[derive(Debug)]
pub struct Link {
    listener: TcpListener,
    address: SocketAddr,
    connections: BTreeMap<ConnectionId, ConnectionPair>,
}

#[derive(Debug, Default)]
struct ConnectionPair {
    downstream: Option<Connection>,
    /// One connection per server, with the current one last. On a cluster, a client alternates between masters.
    upstreams: Vec<(RedisEndpoint, Connection)>,
}

impl Link {
    /// Listens on loopback.
    pub fn open() -> io::Result<Link> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        Ok(Link { listener, address, connections: BTreeMap::new() })
    }

    /// Returns the address that the client connects to.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Reads the next command from a client connection.
    pub fn read_command(&mut self, id: ConnectionId) -> io::Result<Command> {
        self.accept(id)?;
        let downstream = self.connections.get_mut(&id).and_then(|pair| pair.downstream.as_mut());
        let downstream =
            downstream.ok_or_else(|| io::Error::new(io::ErrorKind::NotConnected, "the client disconnected"))?;
        downstream
            .receive_command(IO_TIMEOUT)?
            .ok_or_else(|| io::Error::new(io::ErrorKind::TimedOut, "no command received"))
    }

    /// Sends a command to the server, connecting first if necessary.
    pub fn forward(&mut self, id: ConnectionId, server: &RedisEndpoint, command: &Command) -> Result<(), LiveError> {
        let upstreams = &mut self.connections.entry(id).or_default().upstreams;
        match upstreams.iter().position(|(endpoint, _)| endpoint == server) {
            Some(index) => upstreams[index..].rotate_left(1),
            None => upstreams.push((server.clone(), server.connect_raw()?)),
        }
        let (_, connection) = self.upstream(id)?;
        connection.send(command).map_err(LiveError::connection(server))
    }

    /// Reads the server's next message. Returns `None` on timeout.
    pub fn receive(&mut self, id: ConnectionId, timeout: Duration) -> Result<Option<Reply>, LiveError> {
        let (server, upstream) = self.upstream(id)?;
        upstream.receive(timeout).map_err(LiveError::connection(server))
    }

    /// Reads the server's next message without blocking.
    pub fn try_receive(&mut self, id: ConnectionId) -> Result<Option<Reply>, LiveError> {
        let (server, upstream) = self.upstream(id)?;
        upstream.try_receive().map_err(LiveError::connection(server))
    }

    /// Sends a reply to the client, unless it has disconnected.
    pub fn deliver(&mut self, id: ConnectionId, reply: &Reply) {
        let Some(pair) = self.connections.get_mut(&id) else { return };
        if pair.downstream.as_mut().is_some_and(|downstream| downstream.send_reply(reply).is_err()) {
            pair.downstream = None;
        }
    }

    /// Closes the client side of a connection. Commands in flight can still reach the server.
    pub fn close_downstream(&mut self, id: ConnectionId) {
        if let Some(pair) = self.connections.get_mut(&id) {
            pair.downstream = None;
        }
    }

    /// Closes all connections to `server`, which discards their session state.
    pub fn close_upstream(&mut self, server: &RedisEndpoint) {
        for pair in self.connections.values_mut() {
            pair.upstreams.retain(|(endpoint, _)| endpoint != server);
        }
    }

    /// Closes the client side of every connection.
    pub fn close_all_downstream(&mut self) {
        self.connections.values_mut().for_each(|pair| pair.downstream = None);
    }

    fn upstream(&mut self, id: ConnectionId) -> Result<(&RedisEndpoint, &mut Connection), LiveError> {
        let upstream = self.connections.get_mut(&id).and_then(|pair| pair.upstreams.last_mut());
        let not_connected = || LiveError::Internal("expected a reply before any command was forwarded".into());
        upstream.map(|(server, upstream)| (&*server, upstream)).ok_or_else(not_connected)
    }

    /// Accepts connections until `id` is connected.
    fn accept(&mut self, id: ConnectionId) -> io::Result<()> {
        let deadline = Instant::now() + IO_TIMEOUT;
        loop {
            match self.listener.accept() {
                Ok((stream, peer)) => self.register(stream, ConnectionId(peer.port()))?,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    if self.connections.get(&id).is_some_and(|pair| pair.downstream.is_some()) {
                        return Ok(());
                    }
                    if Instant::now() > deadline {
                        return Err(error);
                    }
                    thread::sleep(Duration::from_micros(50));
                }
                Err(error) => return Err(error),
            }
        }
    }

    fn register(&mut self, stream: TcpStream, id: ConnectionId) -> io::Result<()> {
        stream.set_nonblocking(false)?;
        self.connections
            .insert(id, ConnectionPair { downstream: Some(Connection::from_stream(stream)?), upstreams: Vec::new() });
        Ok(())
    }
}
