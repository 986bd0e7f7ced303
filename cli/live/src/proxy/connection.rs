//! One connection to a Redis, or from somebody who takes us for one: commands out, replies in, without pool or retry.
//!
//! A deterministic driver must see each reply, byte for byte, and must know the difference between an answer that is still to
//! come and one that never will; that is why there is no client library here.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use locklab_core::tr;
use locklab_core::wire::{Command, Reply};

use super::resp::{Decoder, encode, encode_reply};
use crate::deadline::{Deadline, PATIENCE};
use crate::error::messages::Said;

/// Bytes of a peer, taken off as whole frames.
#[derive(Debug)]
pub struct Connection {
    stream: TcpStream,
    decoder: Decoder,
}

impl Connection {
    /// Connects to a server, within `limit`.
    pub fn connect(address: SocketAddr, limit: Duration) -> io::Result<Connection> {
        Connection::over(TcpStream::connect_timeout(&address, limit)?)
    }

    /// Speaks over an established stream.
    pub fn over(stream: TcpStream) -> io::Result<Connection> {
        stream.set_nodelay(true)?;
        // Whoever takes nothing in is not waited for either.
        stream.set_write_timeout(Some(PATIENCE))?;
        Ok(Connection { stream, decoder: Decoder::default() })
    }

    /// The port of this side.
    pub fn local_port(&self) -> io::Result<u16> {
        Ok(self.stream.local_addr()?.port())
    }

    /// Whether the peer has neither closed the connection nor sent anything that nobody has asked for.
    pub fn is_open(&self) -> bool {
        let quiet = self.stream.set_nonblocking(true).and_then(|()| self.stream.peek(&mut [0]));
        let blocking = self.stream.set_nonblocking(false);
        blocking.is_ok()
            && self.decoder.is_empty()
            && quiet.is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
    }

    /// Sends a command.
    pub fn send(&mut self, command: &Command) -> io::Result<()> {
        self.stream.write_all(&encode(command))
    }

    /// Sends a reply, as a server does.
    pub fn send_reply(&mut self, reply: &Reply) -> io::Result<()> {
        self.stream.write_all(&encode_reply(reply))
    }

    /// The next reply, or `None` when it did not come within `limit`.
    pub fn receive(&mut self, limit: Duration) -> io::Result<Option<Reply>> {
        self.frame(Deadline::after(limit), Decoder::reply)
    }

    /// A reply that has already arrived in full.
    pub fn arrived(&mut self) -> io::Result<Option<Reply>> {
        self.stream.set_nonblocking(true)?;
        let reply = self.frame(Deadline::after(Duration::ZERO), Decoder::reply);
        self.stream.set_nonblocking(false)?;
        reply
    }

    /// The next command of a peer, or `None` when it did not come within `limit`.
    pub fn receive_command(&mut self, limit: Duration) -> io::Result<Option<Command>> {
        self.frame(Deadline::after(limit), Decoder::command)
    }

    /// Sends a command and waits for its reply; no reply within `limit` is a time-out error.
    pub fn call(&mut self, command: &Command, limit: Duration) -> io::Result<Reply> {
        self.call_by(command, Deadline::after(limit))
    }

    /// Sends a command and waits for its reply; no reply by the deadline is a time-out error.
    pub fn call_by(&mut self, command: &Command, deadline: Deadline) -> io::Result<Reply> {
        self.send(command)?;
        self.frame(deadline, Decoder::reply)?.ok_or_else(|| {
            let text = tr!(
                "no reply to {command} within the {seconds} s that it was given",
                "在给定的 {seconds} 秒内没有回复 {command}",
                command = command.name(),
                seconds = deadline.given().as_secs()
            );
            Said::error(ErrorKind::TimedOut, text)
        })
    }

    fn frame<T>(
        &mut self,
        deadline: Deadline,
        next: impl Fn(&mut Decoder) -> io::Result<Option<T>>,
    ) -> io::Result<Option<T>> {
        let mut is_late = false;
        loop {
            if let Some(frame) = next(&mut self.decoder)? {
                return Ok(Some(frame));
            }
            // Whoever goes on and on without coming to an end is late, too.
            if is_late {
                return Ok(None);
            }
            let left = deadline.left();
            is_late = left.is_zero();
            self.stream.set_read_timeout(Some(left.max(Duration::from_millis(1))))?;
            let mut chunk = [0; 16 * 1024];
            match self.stream.read(&mut chunk) {
                Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
                Ok(length) => self.decoder.feed(&chunk[..length]),
                Err(error)
                    if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted) => {
                }
                Err(error) => return Err(error),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;
    use std::thread;
    use std::time::Instant;

    use super::*;

    /// What a call comes to whose peer does this once it has been asked, and how long it took; it is given 200 ms.
    fn called(peer: impl FnOnce(TcpStream) + Send + 'static) -> (io::Result<Reply>, Duration) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let peer = thread::spawn(move || peer(listener.accept().unwrap().0));
        let mut connection = Connection::connect(address, PATIENCE).unwrap();
        let begun = Instant::now();
        let reply = connection.call(&Command::new(["PING"]), Duration::from_millis(200));
        let took = begun.elapsed();
        drop(connection);
        peer.join().unwrap();
        (reply, took)
    }

    /// Sends this again and again until the other side has enough.
    fn send_on(mut stream: TcpStream, piece: &[u8], pause: Duration) {
        while stream.write_all(piece).is_ok() {
            thread::sleep(pause);
        }
    }

    #[test]
    fn a_peer_that_drips_or_says_nothing_is_late_after_the_time_that_it_was_given() {
        let drips = |pause| {
            called(move |mut stream| {
                let begun = stream.write_all(b"$1000000\r\n");
                begun.map(|()| send_on(stream, b"x", pause)).unwrap();
            })
        };
        let silent = called(|mut stream| drop(io::copy(&mut stream, &mut io::sink())));
        for (reply, took) in [silent, drips(Duration::from_millis(20)), drips(Duration::from_micros(100))] {
            let error = reply.unwrap_err();
            assert_eq!(error.kind(), ErrorKind::TimedOut, "{error}");
            assert!(took < Duration::from_secs(2), "{took:?}");
        }
    }

    #[test]
    fn a_peer_that_floods_is_stopped_when_it_has_said_too_much() {
        let (reply, _) = called(|stream| send_on(stream, &[b'+'; 16 * 1024], Duration::ZERO));
        assert_eq!(reply.unwrap_err().kind(), ErrorKind::InvalidData);
    }
}
