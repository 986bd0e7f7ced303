//! A minimal client for etcd's gRPC JSON gateway, with one request per connection.
//!
//! It uses HTTP/1.0, so bodies are not chunked and closing the connection cancels a watch. There are no retries or
//! pooling, because they would hide the injected faults.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::deadline::PATIENCE;

const LONGEST_HEADER: usize = 16 << 10;

/// The response to a unary request.
#[derive(Debug)]
pub enum Said {
    Yes(Value),
    /// A gRPC status code and message.
    No(i64, String),
}

/// Sends a unary request and waits for the response.
pub fn ask(address: SocketAddr, path: &str, question: &Value) -> io::Result<Said> {
    let mut stream = Stream::open(address, path, question)?;
    let answer = stream.line(PATIENCE)?.ok_or_else(|| io::Error::new(ErrorKind::TimedOut, "no response"))?;
    Ok(said(answer))
}

/// A streaming response with one JSON value per line.
#[derive(Debug)]
pub struct Stream {
    stream: TcpStream,
    received: Vec<u8>,
    ended: bool,
}

impl Stream {
    /// Sends a request and reads the response header.
    pub fn open(address: SocketAddr, path: &str, question: &Value) -> io::Result<Stream> {
        let mut stream = TcpStream::connect_timeout(&address, PATIENCE)?;
        stream.set_nodelay(true)?;
        let body = question.to_string();
        let length = body.len();
        stream.write_all(format!("POST {path} HTTP/1.0\r\nContent-Length: {length}\r\n\r\n{body}").as_bytes())?;
        let mut stream = Stream { stream, received: Vec::new(), ended: false };
        stream.skip_header()?;
        Ok(stream)
    }

    /// Reads the next JSON value, which ends at a newline or EOF. Returns `None` on timeout.
    pub fn line(&mut self, limit: Duration) -> io::Result<Option<Value>> {
        let deadline = Instant::now() + limit;
        loop {
            let end = self.received.iter().position(|byte| *byte == b'\n');
            let end = end.or_else(|| self.ended.then_some(self.received.len()));
            if let Some(end) = end {
                let line: Vec<u8> = self.received.drain(..self.received.len().min(end + 1)).collect();
                return serde_json::from_slice(&line).map(Some).map_err(Into::into);
            }
            if !self.read(deadline)? {
                return Ok(None);
            }
        }
    }

    fn skip_header(&mut self) -> io::Result<()> {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let mut headers = [httparse::EMPTY_HEADER; 32];
            let mut response = httparse::Response::new(&mut headers);
            let parsed = response.parse(&self.received);
            match parsed.map_err(|error| io::Error::new(ErrorKind::InvalidData, error.to_string()))? {
                httparse::Status::Complete(length) => {
                    self.received.drain(..length);
                    return Ok(());
                }
                httparse::Status::Partial if self.ended || self.received.len() > LONGEST_HEADER => {
                    return Err(io::Error::new(ErrorKind::InvalidData, "incomplete HTTP response header"));
                }
                httparse::Status::Partial if !self.read(deadline)? => return Err(ErrorKind::TimedOut.into()),
                httparse::Status::Partial => {}
            }
        }
    }

    /// Reads from the socket once. Returns `false` on timeout.
    fn read(&mut self, deadline: Instant) -> io::Result<bool> {
        let left = deadline.saturating_duration_since(Instant::now());
        self.stream.set_read_timeout(Some(left.max(Duration::from_micros(100))))?;
        let mut chunk = [0; 4096];
        match self.stream.read(&mut chunk) {
            Ok(0) => self.ended = true,
            Ok(length) => self.received.extend_from_slice(&chunk[..length]),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => return Ok(false),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
        Ok(true)
    }
}

/// Unary errors have a top-level `code`. Streaming errors are nested under `error`.
fn said(answer: Value) -> Said {
    let refusal = answer.get("code").or_else(|| answer.pointer("/error/grpc_code"));
    match refusal.and_then(Value::as_i64) {
        Some(code) => {
            let message = answer.get("message").or_else(|| answer.pointer("/error/message"));
            Said::No(code, message.and_then(Value::as_str).unwrap_or_default().to_owned())
        }
        None => Said::Yes(answer),
    }
}
//@ LONGEST_HEADER MAX_HEADER_BYTES, Said Response, Yes Success, No Failure, ask call, question request, answer body, said parse_response, ended at_eof, Stream.line next_value, left remaining, refusal status
