//! A message-level TCP proxy between one client and the servers.
//!
//! A client connects only to its proxy. The driver reads a command from the proxy, forwards it when the simulator
//! delivers it, and does the same with the reply. Each client connection has a dedicated upstream connection. Because
//! the proxy handles whole messages, a fault can occur exactly between a command's execution and its reply.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::Arc;
use std::time::Duration;
use std::{io, thread};

use locklab_core::wire::{Command, NodeId, Reply};

use crate::deadline::{Deadline, IO_TIMEOUT};
use crate::error::LiveError;
use crate::redis::endpoint::RedisEndpoint;
use crate::resp::Frame;
use crate::resp::connection::{Connection, ConnectionId};

/// The pause between two checks for a connection that a client has already opened.
const ACCEPT_INTERVAL: Duration = Duration::from_micros(50);

/// The proxy of one client.
#[derive(Debug, Default)]
pub struct Proxy {
    /// One address per node. The server behind an address can change in a failover.
    pub addresses: Vec<SocketAddr>,
    listeners: Vec<TcpListener>,
    connections: BTreeMap<ConnectionId, ConnectionPair>,
    /// The number of connections that an adapter has opened. It numbers their ids.
    accepted: u16,
    /// Each command sent so far, with its connection.
    pub sent: Vec<(Arc<Command>, ConnectionId)>,
    /// The server and connection of each blocked command.
    pub blocked: Vec<(NodeId, ConnectionId)>,
    /// The server and connection of each subscription.
    pub subscribed: Vec<(NodeId, ConnectionId)>,
}

/// A client's connection to the proxy (downstream) and the proxy's matching connections to servers (upstream).
#[derive(Debug, Default)]
struct ConnectionPair {
    downstream: Option<Connection>,
    /// One connection per server, with the current one last. On a cluster, a client alternates between masters.
    upstreams: Vec<(RedisEndpoint, Connection)>,
    /// The messages that have been read from the server but not yet sent to the client.
    undelivered: Vec<Frame>,
}

impl Proxy {
    /// Listens on one loopback port for each node.
    pub fn open(nodes: usize) -> io::Result<Proxy> {
        let mut proxy = Proxy::default();
        for _ in 0..nodes {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
            listener.set_nonblocking(true)?;
            proxy.addresses.push(listener.local_addr()?);
            proxy.listeners.push(listener);
        }
        Ok(proxy)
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
    fn receive(&mut self, id: ConnectionId, timeout: Duration) -> Result<Option<Reply>, LiveError> {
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

    /// Reads the reply to the last command. On timeout, the error names the server that got the command.
    pub fn reply(&mut self, id: ConnectionId, timeout: Duration) -> Result<Reply, LiveError> {
        match self.receive(id, timeout)? {
            Some(reply) => Ok(reply),
            None => Err(LiveError::connection(self.upstream(id)?.0)(io::ErrorKind::TimedOut.into())),
        }
    }

    /// Reads the server's next message without blocking.
    pub fn try_receive(&mut self, id: ConnectionId) -> Result<Option<Reply>, LiveError> {
        self.receive(id, Duration::ZERO)
    }

    /// Finds the undelivered message that equals `reply`, and sends its original bytes to the client. If none does and
    /// `reply` is an array, does so for each element: the confirmations of a `SUBSCRIBE` are grouped in that way.
    pub fn deliver_unchanged(&mut self, id: ConnectionId, reply: &Reply) {
        let Some(pair) = self.connections.get_mut(&id) else { return };
        if let Some(index) = pair.undelivered.iter().position(|frame| frame.value == *reply) {
            let frame = pair.undelivered.remove(index);
            pair.downstream.take_if(|downstream| downstream.send_frame(&frame).is_err());
        } else if let Reply::Array(messages) = reply {
            messages.iter().for_each(|message| self.deliver_unchanged(id, message));
        }
    }

    /// Forwards a command and delivers its reply immediately, bypassing the simulated network.
    pub fn relay(&mut self, id: ConnectionId, server: &RedisEndpoint, command: &Command) -> Result<(), LiveError> {
        self.forward(id, server, command)?;
        self.receive(id, IO_TIMEOUT)?.iter().for_each(|reply| self.deliver_unchanged(id, reply));
        Ok(())
    }

    /// Accepts an adapter's next connection to the address with this index, without blocking.
    pub fn try_accept(&mut self, address: usize) -> io::Result<Option<ConnectionId>> {
        let stream = match self.listeners[address].accept() {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(None),
            accepted => accepted?.0,
        };
        // With a linger time of zero, closing the socket sends a TCP reset.
        rustix::net::sockopt::set_socket_linger(&stream, Some(Duration::ZERO))?;
        self.accepted = self.accepted.wrapping_add(1);
        let id = ConnectionId { address, number: self.accepted };
        self.register(stream, id)?;
        Ok(Some(id))
    }

    /// Reads a command that has fully arrived. Closes the client side at end of file, or on malformed input.
    pub fn try_read_command(&mut self, id: ConnectionId) -> Option<Command> {
        let downstream = &mut self.connections.get_mut(&id)?.downstream;
        let command = downstream.as_mut()?.receive_command(Duration::ZERO);
        command.inspect_err(|_| *downstream = None).ok()?
    }

    /// Returns whether the client side of a connection is open.
    pub fn is_open(&self, id: ConnectionId) -> bool {
        self.connections.get(&id).is_some_and(|pair| pair.downstream.is_some())
    }

    /// Returns the sockets that become readable when the client connects, sends a command or disconnects.
    pub fn descriptors(&self) -> impl Iterator<Item = BorrowedFd<'_>> {
        let connections = self.connections.values().flat_map(|pair| &pair.downstream);
        connections.map(AsFd::as_fd).chain(self.listeners.iter().map(AsFd::as_fd))
    }

    /// Closes both sides of a connection.
    pub fn reset(&mut self, id: ConnectionId) {
        self.connections.remove(&id);
        self.subscribed.retain(|(_, connection)| *connection != id);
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
        let not_connected = || LiveError::internal("expected a reply before any command was forwarded");
        upstream.map(|(server, upstream)| (&*server, upstream)).ok_or_else(not_connected)
    }

    /// Accepts connections until `id` is connected.
    fn accept(&mut self, id: ConnectionId) -> io::Result<()> {
        let deadline = Deadline::after(IO_TIMEOUT);
        loop {
            match self.listeners[id.address].accept() {
                Ok((stream, peer)) => self.register(stream, ConnectionId { number: peer.port(), ..id })?,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    if self.is_open(id) {
                        return Ok(());
                    }
                    if deadline.has_passed() {
                        return Err(error);
                    }
                    thread::sleep(ACCEPT_INTERVAL);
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
