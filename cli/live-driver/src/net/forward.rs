//! A byte-level TCP proxy, used to inject replication lag and partitions.
//!
//! Each direction of a connection passes through a [`Gate`]. One thread reads and another delivers, so a gate that
//! holds a message back still sees what follows it, and sees the sender close the connection.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::thread::{self, JoinHandle};

use super::peer;
use crate::deadline::IO_TIMEOUT;

/// The number of messages that can wait at a gate. Further ones stay in the socket.
const QUEUE_LENGTH: usize = 4_096;

/// Decides when the data of one direction of a connection is passed on.
pub trait Gate: Send + Sync + 'static {
    /// Sees the bytes as they arrive. `bytes` is empty once the sender has closed. Must not block.
    fn receive(&self, bytes: &[u8]);

    /// Passes the next message on, after any delay. An error closes the connection.
    fn deliver(&self, message: &[u8], target: &TcpStream) -> io::Result<()>;
}

/// A gate that delays nothing.
pub struct Open;

impl Gate for Open {
    fn receive(&self, _bytes: &[u8]) {}

    fn deliver(&self, message: &[u8], mut target: &TcpStream) -> io::Result<()> {
        target.write_all(message)
    }
}

/// A loopback port that hands each connection of [this user](peer) to a function. Dropping it frees the port.
#[derive(Debug)]
pub struct Listener {
    address: SocketAddr,
    is_closed: Arc<AtomicBool>,
    acceptor: Option<JoinHandle<()>>,
}

impl Listener {
    /// Listens on a free port. If `accept` fails, the connection is dropped.
    pub fn open(accept: impl Fn(TcpStream) -> io::Result<()> + Send + 'static) -> io::Result<Listener> {
        let socket = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let address = socket.local_addr()?;
        let is_closed = Arc::new(AtomicBool::new(false));
        let should_stop = Arc::clone(&is_closed);
        let acceptor = thread::Builder::new().spawn(move || {
            for stream in socket.incoming().take_while(|_| !should_stop.load(Ordering::SeqCst)) {
                // An error needs no report, because the client sees its connection close.
                let _ = stream.ok().and_then(peer::admit).map(&accept);
            }
        })?;
        Ok(Listener { address, is_closed, acceptor: Some(acceptor) })
    }

    /// Returns the address on which it listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.is_closed.store(true, Ordering::SeqCst);
        // The acceptor thread is blocked in `accept`, so connect once to wake it. It then sees the flag and exits.
        if TcpStream::connect_timeout(&self.address, IO_TIMEOUT).is_ok() {
            self.acceptor.take().map(JoinHandle::join);
        }
    }
}

/// A proxied connection. It stays open when this is dropped.
#[derive(Clone, Debug)]
pub struct ProxiedConnection {
    client: Arc<TcpStream>,
    server: Arc<TcpStream>,
}

impl ProxiedConnection {
    /// Connects to `target`, and forwards between it and `client` until both have closed.
    pub fn forward(
        client: TcpStream,
        target: SocketAddr,
        requests: impl Gate,
        replies: impl Gate,
    ) -> io::Result<ProxiedConnection> {
        ProxiedConnection::join(client, TcpStream::connect_timeout(&target, IO_TIMEOUT)?, requests, replies)
    }

    /// Like [`forward`](Self::forward), with a connection to the server that is already open.
    pub fn join(
        client: TcpStream,
        server: TcpStream,
        requests: impl Gate,
        replies: impl Gate,
    ) -> io::Result<ProxiedConnection> {
        client.set_nodelay(true)?;
        server.set_nodelay(true)?;
        let connection = ProxiedConnection { client: Arc::new(client), server: Arc::new(server) };
        connection.pump(&connection.client, &connection.server, requests)?;
        connection.pump(&connection.server, &connection.client, replies)?;
        Ok(connection)
    }

    /// Closes both sides.
    pub fn close(&self) {
        // Either may be closed already.
        let _ = self.client.shutdown(Shutdown::Both);
        let _ = self.server.shutdown(Shutdown::Both);
    }

    /// Starts the two threads of one direction.
    fn pump(&self, source: &Arc<TcpStream>, target: &Arc<TcpStream>, gate: impl Gate) -> io::Result<()> {
        let (sender, receiver) = mpsc::sync_channel::<Vec<u8>>(QUEUE_LENGTH);
        let gate = Arc::new(gate);
        let reading_gate = Arc::clone(&gate);
        let source = Arc::clone(source);
        thread::Builder::new().spawn(move || read_all(&source, &*reading_gate, &sender))?;

        let connection = self.clone();
        let target = Arc::clone(target);
        thread::Builder::new().spawn(move || {
            let delivered = receiver.into_iter().try_for_each(|message| gate.deliver(&message, &target));
            // Close only this direction, so that a client that has stopped sending still gets its replies.
            if delivered.and_then(|()| target.shutdown(Shutdown::Write)).is_err() {
                connection.close();
            }
        })?;
        Ok(())
    }
}

fn read_all(mut source: &TcpStream, gate: &impl Gate, queue: &mpsc::SyncSender<Vec<u8>>) {
    let mut buffer = vec![0; 64 << 10];
    loop {
        let length = match source.read(&mut buffer) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
            result => result.unwrap_or(0),
        };
        gate.receive(&buffer[..length]);
        // Sending fails only after the delivering thread has closed the connection. The next read then ends the loop.
        let _ = queue.send(buffer[..length].to_vec());
        if length == 0 {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_that_has_stopped_sending_gets_the_whole_reply() {
        let echo = Listener::open(|stream| io::copy(&mut &stream, &mut &stream).map(drop)).unwrap();
        let target = echo.address();
        let proxy =
            Listener::open(move |client| ProxiedConnection::forward(client, target, Open, Open).map(drop)).unwrap();
        let request = vec![7; 1 << 20];
        let mut client = TcpStream::connect(proxy.address()).unwrap();
        client.write_all(&request).unwrap();
        client.shutdown(Shutdown::Write).unwrap();
        let mut reply = Vec::new();
        client.read_to_end(&mut reply).unwrap();
        assert!(reply == request);
    }

    #[test]
    fn a_dropped_listener_frees_its_port() {
        let port = Listener::open(|_| Ok(())).unwrap().address().port();
        assert!(TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err());
    }
}
