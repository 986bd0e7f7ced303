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
use crate::deadline::PATIENCE;
use crate::error::LiveError;
use crate::redis::endpoint::Access;

/// Identifies a client connection by the client's local port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LineId(pub u16);

/// The proxy behind one of a client's addresses. Its upstream server can change after a failover.
#[derive(Debug)]
pub struct Link {
    listener: TcpListener,
    address: SocketAddr,
    lines: BTreeMap<LineId, Line>,
}

#[derive(Debug, Default)]
struct Line {
    near: Option<Connection>,
    far: Option<(SocketAddr, Connection)>,
}

impl Link {
    /// Listens on loopback.
    pub fn open() -> io::Result<Link> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        Ok(Link { listener, address, lines: BTreeMap::new() })
    }

    /// Returns the address that the client connects to.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Reads the next command from a client connection.
    pub fn take(&mut self, line: LineId) -> io::Result<Command> {
        self.accept(line)?;
        let near = self.lines.get_mut(&line).and_then(|pair| pair.near.as_mut());
        let near = near.ok_or_else(|| io::Error::new(io::ErrorKind::NotConnected, "the client disconnected"))?;
        near.receive_command(PATIENCE)?.ok_or_else(|| io::Error::new(io::ErrorKind::TimedOut, "no command received"))
    }

    /// Sends a command to the server, connecting first if necessary.
    pub fn forward(&mut self, line: LineId, server: &Access, command: &Command) -> Result<(), LiveError> {
        let far = &mut self.lines.entry(line).or_default().far;
        if far.as_ref().is_none_or(|(address, _)| *address != server.address()) {
            *far = Some((server.address(), server.connect()?));
        }
        let (_, connection) = far.as_mut().expect("connected above");
        connection.send(command).map_err(LiveError::connection(server))
    }

    /// Reads the server's next message. Returns `None` on timeout.
    pub fn reply(&mut self, line: LineId, limit: Duration) -> Result<Option<Reply>, LiveError> {
        let (address, far) = self.far(line)?;
        far.receive(limit).map_err(LiveError::connection(address))
    }

    /// Reads the server's next message without blocking.
    pub fn arrived(&mut self, line: LineId) -> Result<Option<Reply>, LiveError> {
        let (address, far) = self.far(line)?;
        far.arrived().map_err(LiveError::connection(address))
    }

    /// Sends a reply to the client, unless it has disconnected.
    pub fn deliver(&mut self, line: LineId, reply: &Reply) {
        let Some(entry) = self.lines.get_mut(&line) else { return };
        if entry.near.as_mut().is_some_and(|near| near.send_reply(reply).is_err()) {
            entry.near = None;
        }
    }

    /// Closes the client side of a connection. Commands in flight can still reach the server.
    pub fn hang_up(&mut self, line: LineId) {
        if let Some(entry) = self.lines.get_mut(&line) {
            entry.near = None;
        }
    }

    /// Closes all connections to `server`, which discards their session state.
    pub fn part_from(&mut self, server: SocketAddr) {
        for pair in self.lines.values_mut() {
            if pair.far.as_ref().is_some_and(|(address, _)| *address == server) {
                pair.far = None;
            }
        }
    }

    /// Closes the client side of every connection.
    pub fn lose_client(&mut self) {
        self.lines.values_mut().for_each(|pair| pair.near = None);
    }

    fn far(&mut self, line: LineId) -> Result<(SocketAddr, &mut Connection), LiveError> {
        let far = self.lines.get_mut(&line).and_then(|pair| pair.far.as_mut());
        let nothing = || LiveError::Internal("expected a reply before any command was forwarded".into());
        far.map(|(address, far)| (*address, far)).ok_or_else(nothing)
    }

    /// Accepts connections until `id` is connected.
    fn accept(&mut self, wanted: LineId) -> io::Result<()> {
        let deadline = Instant::now() + PATIENCE;
        loop {
            match self.listener.accept() {
                Ok((stream, peer)) => self.admit(stream, LineId(peer.port()))?,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    if self.lines.get(&wanted).is_some_and(|pair| pair.near.is_some()) {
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

    fn admit(&mut self, stream: TcpStream, line: LineId) -> io::Result<()> {
        stream.set_nonblocking(false)?;
        self.lines.insert(line, Line { near: Some(Connection::over(stream)?), far: None });
        Ok(())
    }
}
//@ LineId ConnectionId, Line ConnectionPair, lines connections, line id, near downstream, far upstream, take read_command, Link.reply receive, arrived try_receive, hang_up close_downstream, part_from close_upstream, lose_client close_all_downstream, nothing not_connected, wanted id, admit register
