//! A message-level TCP proxy between one client and one server.
//!
//! Clients connect only to their links. The driver reads a command from the link, forwards it when the simulator
//! delivers it, and does the same with the reply. Each client connection has a dedicated upstream connection. Because
//! the proxy handles whole messages, a fault can occur exactly between a command's execution and its reply.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::os::fd::{AsFd, BorrowedFd};
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::wire::{Command, Reply};

use super::connection::Connection;
use super::resp::Frame;
use crate::deadline::IO_TIMEOUT;
use crate::error::LiveError;
use crate::redis::endpoint::RedisEndpoint;

/// Identifies a client connection by the client's local port or, for a real program, by a serial number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectionId(pub u16);

/// The proxy behind one of a client's addresses. Its upstream server can change after a failover.
#[derive(Debug)]
pub struct Link {
    listener: TcpListener,
    address: SocketAddr,
    connections: BTreeMap<ConnectionId, ConnectionPair>,
    accepted: u16,
}

#[derive(Debug, Default)]
struct ConnectionPair {
    downstream: Option<Connection>,
    /// One connection per server, with the current one last. On a cluster, a client alternates between masters.
    upstreams: Vec<(RedisEndpoint, Connection)>,
    /// The server's messages that the client has not been sent.
    undelivered: Vec<Frame>,
}

impl Link {
    /// Listens on loopback.
    pub fn open() -> io::Result<Link> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        Ok(Link { listener, address, connections: BTreeMap::new(), accepted: 0 })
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
        if !self.connections.contains_key(&id) {
            // The connection was reset during a blocking command, which has therefore ended without a result.
            return Ok(Some(Reply::NilArray));
        }
        let (server, upstream) = self.upstream(id)?;
        let frame = upstream.receive_frame(timeout).map_err(LiveError::connection(server))?;
        let reply = frame.as_ref().map(|frame| frame.value.clone());
        self.connections.entry(id).or_default().undelivered.extend(frame);
        Ok(reply)
    }

    /// Returns the error for a missing reply. On a cluster, it names the master that got the command.
    pub fn timeout_error(&mut self, id: ConnectionId) -> LiveError {
        match self.upstream(id) {
            Ok((server, _)) => LiveError::connection(server)(io::ErrorKind::TimedOut.into()),
            Err(error) => error,
        }
    }

    /// Reads the server's next message without blocking.
    pub fn try_receive(&mut self, id: ConnectionId) -> Result<Option<Reply>, LiveError> {
        self.receive(id, Duration::ZERO)
    }

    /// Sends the client the server's own bytes for a message that was received on this connection, if there is one.
    /// An array can also stand for several messages, such as the confirmations of a `SUBSCRIBE`.
    pub fn deliver_unchanged(&mut self, id: ConnectionId, reply: &Reply) {
        let Some(pair) = self.connections.get_mut(&id) else { return };
        if let Some(index) = pair.undelivered.iter().position(|frame| frame.value == *reply) {
            let frame = pair.undelivered.remove(index);
            pair.downstream.take_if(|downstream| downstream.send_frame(&frame).is_err());
        } else if let Reply::Array(messages) = reply {
            messages.iter().for_each(|message| self.deliver_unchanged(id, message));
        }
    }

    /// Forwards a command and its reply at once.
    pub fn relay(&mut self, id: ConnectionId, server: &RedisEndpoint, command: &Command) -> Result<(), LiveError> {
        self.forward(id, server, command)?;
        self.receive(id, IO_TIMEOUT)?.iter().for_each(|reply| self.deliver_unchanged(id, reply));
        Ok(())
    }

    /// Accepts a real program's next connection, without blocking.
    pub fn try_accept(&mut self) -> io::Result<Option<ConnectionId>> {
        let stream = match self.listener.accept() {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(None),
            accepted => accepted?.0,
        };
        // Closing the socket then sends a reset.
        rustix::net::sockopt::set_socket_linger(&stream, Some(Duration::ZERO))?;
        self.accepted = self.accepted.wrapping_add(1);
        self.register(stream, ConnectionId(self.accepted))?;
        Ok(Some(ConnectionId(self.accepted)))
    }

    /// Reads a command that has fully arrived. Closes the client side at its end, or on malformed input.
    pub fn try_read_command(&mut self, id: ConnectionId) -> Option<Command> {
        let downstream = &mut self.connections.get_mut(&id)?.downstream;
        let command = downstream.as_mut()?.receive_command(Duration::ZERO);
        command.inspect_err(|_| *downstream = None).ok()?
    }

    /// Returns whether the client side of a connection is open.
    pub fn is_open(&self, id: ConnectionId) -> bool {
        self.connections.get(&id).is_some_and(|pair| pair.downstream.is_some())
    }

    /// Returns the sockets that become readable when the client acts.
    pub fn descriptors(&self) -> impl Iterator<Item = BorrowedFd<'_>> {
        self.connections.values().flat_map(|pair| &pair.downstream).map(AsFd::as_fd).chain([self.listener.as_fd()])
    }

    /// Closes both sides of a connection.
    pub fn reset(&mut self, id: ConnectionId) {
        self.connections.remove(&id);
    }

    /// Sends a reply to the client, unless it has disconnected.
    pub fn deliver(&mut self, id: ConnectionId, reply: &Reply) {
        let Some(pair) = self.connections.get_mut(&id) else { return };
        pair.undelivered.clear();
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
                    if self.is_open(id) {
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
        self.connections.insert(
            id,
            ConnectionPair { downstream: Some(Connection::from_stream(stream)?), ..ConnectionPair::default() },
        );
        Ok(())
    }
}
