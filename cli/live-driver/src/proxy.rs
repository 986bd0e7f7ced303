//! A message-level TCP proxy between one client and the servers.
//!
//! A client connects only to its proxy. The driver reads a command from the proxy, forwards it when the simulator
//! delivers it, and does the same with the reply. Each client connection has a dedicated upstream connection. Because
//! the proxy handles whole messages, a fault can occur exactly between a command's execution and its reply.
//!
//! A *push* is any message that answers no command. Pushes and replies reach the client in the server's order.
//!
//! A *node* is a server of the simulation, and a [`RedisEndpoint`] is a real server that stands for it. A client runs
//! either a Locklab lock, whose commands the driver expects ([`Proxy::read_command`]), or an *adapter*: the user's
//! program, which connects and sends at any time ([`Proxy::try_accept`], [`Proxy::try_read_command`]).
//!
//! The proxy logs in to the servers, so a Locklab lock must start each connection with the [`login`]. An adapter knows
//! no secret, so the proxy checks instead that its connections come from [this user](peer).

use std::collections::{BTreeMap, VecDeque};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::Arc;
use std::time::Duration;
use std::{io, thread};

use locklab_core::wire::{Command, NodeId, Reply};

use crate::deadline::{Deadline, IO_TIMEOUT};
use crate::error::LiveError;
use crate::net::peer;
use crate::net::secret::Secret;
use crate::redis::endpoint::RedisEndpoint;
use crate::resp::Frame;
use crate::resp::connection::{ConnectionId, RespConnection};
use crate::resp::conversation::RespConversation;
use crate::resp::ports::PortMap;

/// The pause between two checks for a connection that a client has already opened.
const ACCEPT_INTERVAL: Duration = Duration::from_micros(50);

/// The proxy of one client.
#[derive(Debug)]
pub struct Proxy {
    /// One address per node. The server behind an address can change in a failover.
    pub addresses: Vec<SocketAddr>,
    /// What the client's process needs for its [`login`].
    pub secret: Secret,
    listeners: Vec<TcpListener>,
    connections: BTreeMap<ConnectionId, ConnectionPair>,
    /// The number of connections that an adapter has opened, from which each new one gets its id.
    accepted: u16,
    /// Each command sent so far, with its connection.
    pub sent: Vec<(Arc<Command>, ConnectionId)>,
    /// The node and connection of each blocked command.
    pub blocked: Vec<(NodeId, ConnectionId)>,
    /// The node and connection of each subscription, and of any other connection that can get pushes.
    pub listening: Vec<(NodeId, ConnectionId)>,
    /// Replaces the servers' ports in replies with the proxy's, so that the client cannot bypass the proxy.
    pub ports: PortMap,
}

/// A client's connection to the proxy (downstream) and the proxy's matching connections to servers (upstream).
#[derive(Debug, Default)]
struct ConnectionPair {
    downstream: Option<RespConnection>,
    /// One connection per server, with the current one last. On a cluster, a client alternates between masters.
    upstreams: Vec<(RedisEndpoint, RespConnection)>,
    /// Tells replies from pushes, and knows when a reply is complete.
    conversation: RespConversation,
    /// Whether the last command asks for the addresses of servers, as `CLUSTER SLOTS` does.
    is_discovery: bool,
    /// Whether the last command is `RESET`, which logs the upstream connection out.
    is_reset: bool,
    /// The frames of the last command's reply so far.
    replies: Vec<Reply>,
    /// The pushes that have been read, but not yet taken by the driver.
    pushes: Vec<Reply>,
    /// The messages that have been read from the server but not yet sent to the client, oldest first.
    undelivered: VecDeque<Undelivered>,
}

#[derive(Debug)]
struct Undelivered {
    frame: Frame,
    is_reply: bool,
    /// Whether the driver has released the message, which is then sent as soon as all earlier messages have been.
    is_due: bool,
}

impl Proxy {
    /// Listens on one loopback port for each node.
    pub fn open(nodes: usize) -> io::Result<Proxy> {
        let (addresses, listeners, connections, accepted, sent, blocked, listening, ports) = Default::default();
        let secret = Secret::generate();
        let mut proxy = Proxy { addresses, secret, listeners, connections, accepted, sent, blocked, listening, ports };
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

    /// Returns the connection of a command. The client's process sends those of the lock, and the simulator those for
    /// the data.
    pub fn connection_of(&self, node: NodeId, command: &Arc<Command>) -> ConnectionId {
        let sent = self.sent.iter().rev().find(|(sent, _)| Arc::ptr_eq(sent, command));
        sent.map_or(ConnectionId::for_data(node), |(_, connection)| *connection)
    }

    /// Sends a command to `server`, which stands for `node`, connecting first if necessary.
    pub fn forward(
        &mut self,
        id: ConnectionId,
        node: NodeId,
        server: &RedisEndpoint,
        command: &Command,
    ) -> Result<(), LiveError> {
        if self.listening.contains(&(node, id)) {
            // Read the pending pushes first, so that none is mistaken for the reply to this command.
            while self.receive(id, Duration::ZERO)? {}
            self.listening.retain(|listener| *listener != (node, id));
        }
        let pair = self.connections.entry(id).or_default();
        match pair.upstreams.iter().position(|(endpoint, _)| endpoint == server) {
            // Move the existing connection to the end, which makes it the current one.
            Some(index) => pair.upstreams[index..].rotate_left(1),
            None => pair.upstreams.push((server.clone(), server.connect_raw()?)),
        }
        pair.conversation.send(command);
        pair.is_discovery = ["CLUSTER", "ROLE", "SENTINEL"].contains(&command.name().as_str());
        pair.is_reset = command.name() == "RESET";
        pair.replies.clear();
        // Drop any undelivered reply: if the network has duplicated a request, the client must still get only one.
        pair.undelivered.retain(|message| !message.is_reply);
        if pair.conversation.is_listening {
            self.listening.push((node, id));
        }
        let (_, connection) = self.upstream(id)?;
        connection.send(command).map_err(LiveError::connection(server))
    }

    /// Reads the server's next message. Returns `false` on timeout.
    fn receive(&mut self, id: ConnectionId, timeout: Duration) -> Result<bool, LiveError> {
        let (server, upstream) = self.upstream(id)?;
        let Some(mut frame) = upstream.receive_frame(timeout).map_err(LiveError::connection(server))? else {
            return Ok(false);
        };
        let pair = self.connections.entry(id).or_default();
        let is_reply = pair.conversation.receive(&frame);
        // Server ports occur in discovery replies, in a Sentinel's pushes, and in the errors `MOVED` and `ASK`.
        if pair.is_discovery || !is_reply || matches!(frame.value, Reply::Error(_)) {
            self.ports.rewrite(&mut frame.bytes);
        }
        let is_logged_out = pair.is_reset && is_reply && matches!(frame.value, Reply::Status(_));
        let values = if is_reply { &mut pair.replies } else { &mut pair.pushes };
        values.push(frame.value.clone());
        pair.undelivered.push_back(Undelivered { frame, is_reply, is_due: false });
        if is_logged_out {
            let (server, upstream) = self.upstream(id)?;
            server.log_in(upstream, Deadline::after(server.server.timeout()))?;
        }
        Ok(true)
    }

    /// Returns whether the server sends nothing for the last command, because of `CLIENT REPLY`.
    pub fn is_silent(&self, id: ConnectionId) -> bool {
        self.connections.get(&id).is_some_and(|pair| pair.conversation.is_answered() && pair.replies.is_empty())
    }

    /// Reads the reply to the last command. Returns `None` if the server has sent nothing for `timeout`.
    pub fn try_reply(&mut self, id: ConnectionId, timeout: Duration) -> Result<Option<Reply>, LiveError> {
        loop {
            // A connection that was reset during a blocking command has ended that command without a result.
            let Some(pair) = self.connections.get_mut(&id) else { return Ok(Some(Reply::NilArray)) };
            if pair.conversation.is_answered() {
                return Ok(Some(pair.conversation.reply_from(std::mem::take(&mut pair.replies))));
            }
            if !self.receive(id, timeout)? {
                return Ok(None);
            }
        }
    }

    /// Like [`try_reply`](Self::try_reply), but a timeout is an error that names the server.
    pub fn reply(&mut self, id: ConnectionId, timeout: Duration) -> Result<Reply, LiveError> {
        match self.try_reply(id, timeout)? {
            Some(reply) => Ok(reply),
            None => Err(LiveError::connection(self.upstream(id)?.0)(io::ErrorKind::TimedOut.into())),
        }
    }

    /// Returns the pushes that have arrived on a listening connection since the last call, without blocking.
    pub fn take_pushes(&mut self, id: ConnectionId) -> Result<Vec<Reply>, LiveError> {
        while self.receive(id, Duration::ZERO)? {}
        Ok(std::mem::take(&mut self.connections.entry(id).or_default().pushes))
    }

    /// Sends the original bytes of the last command's reply to the client, after those of any earlier pushes.
    pub fn deliver_reply(&mut self, id: ConnectionId) {
        let Some(pair) = self.connections.get_mut(&id) else { return };
        let count = pair.undelivered.iter().rposition(|message| message.is_reply).map_or(0, |last| last + 1);
        pair.undelivered.range_mut(..count).for_each(|message| message.is_due = true);
        pair.flush();
    }

    /// Sends the original bytes of a push to the client, as soon as all earlier messages have been sent.
    pub fn deliver_push(&mut self, id: ConnectionId, push: &Reply) {
        let Some(pair) = self.connections.get_mut(&id) else { return };
        let mut waiting = pair.undelivered.iter_mut().filter(|message| !message.is_reply && !message.is_due);
        if let Some(message) = waiting.find(|message| message.frame.value == *push) {
            message.is_due = true;
        }
        pair.flush();
    }

    /// Accepts an adapter's next connection to the address with this index, without blocking.
    pub fn try_accept(&mut self, address: usize) -> io::Result<Option<ConnectionId>> {
        let stream = loop {
            let admitted = match self.listeners[address].accept() {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(None),
                accepted => peer::admit(accepted?.0),
            };
            if let Some(stream) = admitted {
                break stream;
            }
        };
        // With a linger time of zero, closing the socket sends a TCP reset.
        rustix::net::sockopt::set_socket_linger(&stream, Some(Duration::ZERO))?;
        self.accepted = self.accepted.wrapping_add(1);
        let id = ConnectionId { address, number: self.accepted };
        self.register(downstream(stream)?, id);
        Ok(Some(id))
    }

    /// Reads a command that has fully arrived. Closes the client side at end of file, or on malformed input.
    pub fn try_read_command(&mut self, id: ConnectionId) -> Option<Command> {
        let downstream = &mut self.connections.get_mut(&id)?.downstream;
        let command = downstream.as_mut()?.receive_command(Duration::ZERO);
        if command.is_err() {
            *downstream = None;
        }
        command.ok()?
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
        self.listening.retain(|(_, connection)| *connection != id);
    }

    /// Encodes `reply` and sends it to the client, if connected, in place of any undelivered messages from the server.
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
            if pair.upstreams.last().is_some_and(|(endpoint, _)| endpoint == server) {
                pair.conversation = RespConversation::default();
            }
            pair.upstreams.retain(|(endpoint, _)| endpoint != server);
        }
    }

    /// Closes the client side of every connection.
    pub fn close_all_downstream(&mut self) {
        self.connections.values_mut().for_each(|pair| pair.downstream = None);
    }

    fn upstream(&mut self, id: ConnectionId) -> Result<(&RedisEndpoint, &mut RespConnection), LiveError> {
        let upstream = self.connections.get_mut(&id).and_then(|pair| pair.upstreams.last_mut());
        let not_connected = || LiveError::internal("expected a reply before any command was forwarded");
        upstream.map(|(server, upstream)| (&*server, upstream)).ok_or_else(not_connected)
    }

    /// Accepts connections until `id` is connected, whose number is the client's port. Closes any other connection
    /// unread, so that a silent stranger cannot hold up the run.
    fn accept(&mut self, id: ConnectionId) -> io::Result<()> {
        let deadline = Deadline::after(IO_TIMEOUT);
        loop {
            match self.listeners[id.address].accept() {
                Ok((stream, peer)) if peer == SocketAddr::from((Ipv4Addr::LOCALHOST, id.number)) => {
                    let mut connection = downstream(stream)?;
                    if connection.receive_command(IO_TIMEOUT).is_ok_and(|first| first == Some(login(&self.secret))) {
                        self.register(connection, id);
                    }
                }
                Ok(_) => {}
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

    fn register(&mut self, connection: RespConnection, id: ConnectionId) {
        self.connections.insert(id, ConnectionPair { downstream: Some(connection), ..ConnectionPair::default() });
    }
}

impl ConnectionPair {
    /// Sends the messages that are due, up to the first one that is not.
    fn flush(&mut self) {
        let count = self.undelivered.iter().take_while(|message| message.is_due).count();
        for message in self.undelivered.drain(..count) {
            if self.downstream.as_mut().is_some_and(|downstream| downstream.send_frame(&message.frame).is_err()) {
                self.downstream = None;
            }
        }
    }
}

/// Returns the command with which a client's process proves itself to its proxy. It gets no reply.
pub fn login(secret: &Secret) -> Command {
    Command::new(["AUTH", secret.expose()])
}

fn downstream(accepted: TcpStream) -> io::Result<RespConnection> {
    accepted.set_nonblocking(false)?;
    RespConnection::from_stream(accepted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_without_the_secret_cannot_replace_that_of_the_client() {
        let mut proxy = Proxy::open(1).unwrap();
        let (address, command) = (proxy.addresses[0], Command::new(["GET", "lock"]));
        let connect = |commands: &[Command]| {
            let mut connection = RespConnection::connect(address, IO_TIMEOUT).unwrap();
            connection.send_all(commands).unwrap();
            (ConnectionId { address: 0, number: connection.local_port().unwrap() }, connection)
        };
        let (_, mut silent) = connect(&[]);
        let (id, mut client) = connect(&[login(&proxy.secret), command.clone()]);
        assert_eq!(proxy.read_command(id).unwrap(), command);
        assert!(silent.receive(IO_TIMEOUT).is_err());

        // Pretend that the client's port has passed to a stranger.
        let (reused, mut stranger) = connect(&[login(&Secret::generate()), Command::new(["FLUSHALL"])]);
        let pair = proxy.connections.remove(&id).unwrap();
        proxy.connections.insert(reused, pair);
        client.send(&command).unwrap();
        assert_eq!(proxy.read_command(reused).unwrap(), command);
        assert!(stranger.receive(IO_TIMEOUT).is_err());
    }
}
