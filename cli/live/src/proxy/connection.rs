//! One side of a proxied RESP connection.
//!
//! It has no pooling or retries, because the driver must see every reply exactly as the server sent it and must
//! distinguish a pending reply from a lost one.

use std::io::{self, ErrorKind};
use std::net::{SocketAddr, TcpStream};
use std::os::fd::{AsFd, BorrowedFd};
use std::time::Duration;

use locklab_core::wire::{Command, Reply};

use super::resp::{Decoder, Frame, encode_command, encode_reply};
use crate::deadline::Deadline;
use crate::error::Timeout;
use crate::net::endpoint::Endpoint;
use crate::net::stream::Stream;

/// A stream that sends and receives whole RESP frames.
#[derive(Debug)]
pub struct Connection {
    stream: Stream,
    decoder: Decoder,
}

impl Connection {
    /// Connects to a server. Fails after `timeout`.
    pub fn connect(address: SocketAddr, timeout: Duration) -> io::Result<Connection> {
        Connection::from_stream(TcpStream::connect_timeout(&address, timeout)?)
    }

    /// Connects to a server over TCP, TLS or a Unix socket.
    pub(crate) fn open(server: &Endpoint, deadline: Deadline) -> io::Result<Connection> {
        let mut stream = Stream::connect(&server.address, deadline)?;
        stream.start_tls(server, deadline)?;
        Ok(Connection { stream, decoder: Decoder::default() })
    }

    /// Wraps an established stream.
    pub fn from_stream(stream: TcpStream) -> io::Result<Connection> {
        Ok(Connection { stream: Stream::from_tcp(stream)?, decoder: Decoder::default() })
    }

    /// Returns the local port.
    pub fn local_port(&self) -> io::Result<u16> {
        Ok(SocketAddr::try_from(rustix::net::getsockname(self)?)?.port())
    }

    /// Returns whether the connection is open and has no unread data.
    pub fn is_reusable(&self) -> bool {
        self.decoder.is_empty() && !self.stream.is_readable()
    }

    /// Sends a command.
    pub fn send(&mut self, command: &Command) -> io::Result<()> {
        self.stream.write_all(&encode_command(command))
    }

    /// Sends a reply.
    pub fn send_reply(&mut self, reply: &Reply) -> io::Result<()> {
        self.stream.write_all(&encode_reply(reply))
    }

    /// Reads the next reply. Returns `None` on timeout.
    pub fn receive(&mut self, timeout: Duration) -> io::Result<Option<Reply>> {
        self.read_frame(Deadline::after(timeout), Decoder::reply)
    }

    /// Reads the next reply if it has fully arrived, without blocking.
    pub fn try_receive(&mut self) -> io::Result<Option<Reply>> {
        self.receive(Duration::ZERO)
    }

    /// Sends a frame exactly as it was received.
    pub fn send_frame(&mut self, frame: &Frame) -> io::Result<()> {
        self.stream.write_all(&frame.bytes)
    }

    /// Reads the next frame. Returns `None` on timeout.
    pub fn receive_frame(&mut self, timeout: Duration) -> io::Result<Option<Frame>> {
        self.read_frame(Deadline::after(timeout), Decoder::frame)
    }

    /// Reads the next command. Returns `None` on timeout.
    pub fn receive_command(&mut self, timeout: Duration) -> io::Result<Option<Command>> {
        self.read_frame(Deadline::after(timeout), Decoder::command)
    }

    /// Sends a command and returns its reply. Fails with `TimedOut` after `timeout`.
    pub fn call(&mut self, command: &Command, timeout: Duration) -> io::Result<Reply> {
        self.call_with_deadline(command, Deadline::after(timeout))
    }

    /// Like [`call`](Self::call), with an explicit deadline.
    pub fn call_with_deadline(&mut self, command: &Command, deadline: Deadline) -> io::Result<Reply> {
        self.send(command)?;
        self.read_frame(deadline, Decoder::reply)?
            .ok_or_else(|| Timeout::Reply { command: command.name().to_string(), limit: deadline.timeout() }.into())
    }

    fn read_frame<T>(
        &mut self,
        deadline: Deadline,
        decode: impl Fn(&mut Decoder) -> io::Result<Option<T>>,
    ) -> io::Result<Option<T>> {
        let mut chunk = [0; 16 * 1024];
        loop {
            if let Some(frame) = decode(&mut self.decoder)? {
                return Ok(Some(frame));
            }
            // After the deadline, this only reads what has already arrived, up to the decoder's size limit.
            match self.stream.read(&mut chunk, deadline)? {
                None => return Ok(None),
                Some(0) => return Err(ErrorKind::UnexpectedEof.into()),
                Some(length) => self.decoder.feed(&chunk[..length]),
            }
        }
    }
}

impl AsFd for Connection {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.stream.as_fd()
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::net::TcpListener;
    use std::thread;
    use std::time::Instant;

    use super::*;
    use crate::deadline::IO_TIMEOUT;

    /// Sends `PING` to `peer` with a 200 ms timeout. Returns the result and the elapsed time.
    fn ping(peer: impl FnOnce(TcpStream) + Send + 'static) -> (io::Result<Reply>, Duration) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let peer = thread::spawn(move || peer(listener.accept().unwrap().0));
        let mut connection = Connection::connect(address, IO_TIMEOUT).unwrap();
        let start = Instant::now();
        let reply = connection.call(&Command::new(["PING"]), Duration::from_millis(200));
        let elapsed = start.elapsed();
        drop(connection);
        peer.join().unwrap();
        (reply, elapsed)
    }

    /// Writes `chunk` repeatedly until the connection closes.
    fn send_forever(mut stream: TcpStream, chunk: &[u8], pause: Duration) {
        while stream.write_all(chunk).is_ok() {
            thread::sleep(pause);
        }
    }

    #[test]
    fn slow_or_silent_peer_times_out() {
        let trickle = |pause| {
            ping(move |mut stream| {
                let start = stream.write_all(b"$1000000\r\n");
                start.map(|()| send_forever(stream, b"x", pause)).unwrap();
            })
        };
        let silent = ping(|mut stream| drop(io::copy(&mut stream, &mut io::sink())));
        for (reply, elapsed) in [silent, trickle(Duration::from_millis(20)), trickle(Duration::from_micros(100))] {
            let error = reply.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::TimedOut, "{error}");
            assert!(elapsed < Duration::from_secs(2), "{elapsed:?}");
        }
    }

    #[test]
    fn flooding_peer_hits_the_size_limit() {
        let (reply, _) = ping(|stream| send_forever(stream, &[b'+'; 16 * 1024], Duration::ZERO));
        assert_eq!(reply.unwrap_err().kind(), ErrorKind::InvalidData);
    }
}
