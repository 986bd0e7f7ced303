//! The connection pool of a client process.

use std::io;
use std::net::SocketAddr;

use locklab_core::wire::{Command, Reply, RequestId};

use crate::deadline::PATIENCE;
use crate::proxy::connection::Connection;

/// Each pending request has exclusive use of one connection. Idle connections are reused.
#[derive(Debug, Default)]
pub struct Lines {
    lines: Vec<Line>,
}

#[derive(Debug)]
struct Line {
    to: SocketAddr,
    port: u16,
    connection: Connection,
    request: Option<RequestId>,
    /// Whether the connection is reserved for Pub/Sub.
    subscribed: bool,
}

impl Lines {
    /// Sends a command and returns the local port of the connection that it used.
    ///
    /// Always picks the first idle connection, so that sequential commands share one, as `WAIT` and `WATCH` require.
    pub fn send(&mut self, to: SocketAddr, request: RequestId, command: &Command) -> io::Result<u16> {
        self.lines.retain(|line| line.request.is_some() || line.subscribed || line.connection.is_open());
        let subscribes = command.name().ends_with("SUBSCRIBE");
        let fits = |line: &Line| line.to == to && line.request.is_none() && line.subscribed == subscribes;
        let index = match self.lines.iter().position(fits) {
            Some(index) => index,
            None => {
                let connection = Connection::connect(to, PATIENCE)?;
                let port = connection.local_port()?;
                self.lines.push(Line { to, port, connection, request: None, subscribed: subscribes });
                self.lines.len() - 1
            }
        };
        let line = &mut self.lines[index];
        line.connection.send(command)?;
        line.request = Some(request);
        Ok(line.port)
    }

    /// Reads the reply to a request and marks its connection idle.
    pub fn reply(&mut self, request: RequestId) -> io::Result<Reply> {
        let line = self.find(|line| line.request == Some(request))?;
        line.request = None;
        line.receive()
    }

    /// Reads a Pub/Sub message from the connection with this local port.
    pub fn message(&mut self, port: u16) -> io::Result<Reply> {
        self.find(|line| line.port == port)?.receive()
    }

    /// Closes the connection of a request.
    pub fn close(&mut self, request: RequestId) {
        self.lines.retain(|line| line.request != Some(request));
    }

    fn find(&mut self, wanted: impl Fn(&Line) -> bool) -> io::Result<&mut Line> {
        let none = || io::Error::new(io::ErrorKind::NotConnected, "no such connection");
        self.lines.iter_mut().find(|line| wanted(line)).ok_or_else(none)
    }
}

impl Line {
    fn receive(&mut self) -> io::Result<Reply> {
        let reply = self.connection.receive(PATIENCE)?;
        reply.ok_or_else(|| io::Error::new(io::ErrorKind::TimedOut, "timed out reading a delivered reply"))
    }
}
//@ Lines ConnectionPool, Line PoolEntry, lines entries, line entry, fits is_usable, wanted predicate, none not_found, to address
