//! A minimal client for etcd's gRPC JSON gateway, with one request per connection.
//!
//! It uses HTTP/1.0, so bodies are not chunked and closing the connection cancels a watch. There are no retries or
//! pooling, because they would hide the injected faults.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::deadline::IO_TIMEOUT;

const MAX_HEADER_BYTES: usize = 16 << 10;

/// The response to a unary (non-streaming) gRPC request.
#[derive(Debug)]
pub enum GatewayResponse {
    Success(Value),
    /// A gRPC status code and message.
    Failure(i64, String),
}

/// Sends a unary request and waits for the response.
pub fn call(address: SocketAddr, path: &str, request: &Value) -> io::Result<GatewayResponse> {
    let mut stream = GatewayStream::open(address, path, request)?;
    let body = stream.next_value(IO_TIMEOUT)?.ok_or_else(|| io::Error::new(ErrorKind::TimedOut, "no response"))?;
    Ok(parse_response(body))
}

/// A streaming response with one JSON value per line.
#[derive(Debug)]
pub struct GatewayStream {
    stream: TcpStream,
    received: Vec<u8>,
    at_eof: bool,
}

impl GatewayStream {
    /// Sends a request and reads the response header.
    pub fn open(address: SocketAddr, path: &str, request: &Value) -> io::Result<GatewayStream> {
        let mut stream = TcpStream::connect_timeout(&address, IO_TIMEOUT)?;
        stream.set_nodelay(true)?;
        let body = request.to_string();
        let length = body.len();
        stream.write_all(format!("POST {path} HTTP/1.0\r\nContent-Length: {length}\r\n\r\n{body}").as_bytes())?;
        let mut stream = GatewayStream { stream, received: Vec::new(), at_eof: false };
        stream.skip_header()?;
        Ok(stream)
    }

    /// Reads the next JSON value, which ends at a newline or EOF. Returns `None` on timeout.
    pub fn next_value(&mut self, timeout: Duration) -> io::Result<Option<Value>> {
        let deadline = Instant::now() + timeout;
        loop {
            let end = self.received.iter().position(|byte| *byte == b'\n');
            let end = end.or_else(|| self.at_eof.then_some(self.received.len()));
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
        let deadline = Instant::now() + IO_TIMEOUT;
        loop {
            let mut headers = [httparse::EMPTY_HEADER; 32];
            let mut response = httparse::Response::new(&mut headers);
            let parsed = response.parse(&self.received);
            match parsed.map_err(|error| io::Error::new(ErrorKind::InvalidData, error.to_string()))? {
                httparse::Status::Complete(length) => {
                    self.received.drain(..length);
                    return Ok(());
                }
                httparse::Status::Partial if self.at_eof || self.received.len() > MAX_HEADER_BYTES => {
                    return Err(io::Error::new(ErrorKind::InvalidData, "incomplete HTTP response header"));
                }
                httparse::Status::Partial if !self.read(deadline)? => return Err(ErrorKind::TimedOut.into()),
                httparse::Status::Partial => {}
            }
        }
    }

    /// Reads from the socket once. Returns `false` on timeout.
    fn read(&mut self, deadline: Instant) -> io::Result<bool> {
        // A socket rejects a timeout of zero.
        const MIN_TIMEOUT: Duration = Duration::from_micros(100);
        let remaining = deadline.saturating_duration_since(Instant::now());
        self.stream.set_read_timeout(Some(remaining.max(MIN_TIMEOUT)))?;
        let mut chunk = [0; 4096];
        match self.stream.read(&mut chunk) {
            Ok(0) => self.at_eof = true,
            Ok(length) => self.received.extend_from_slice(&chunk[..length]),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => return Ok(false),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
        Ok(true)
    }
}

/// Tells success from failure. A unary error has a top-level `code`; a streaming error is nested under `error`.
fn parse_response(body: Value) -> GatewayResponse {
    let status = body.get("code").or_else(|| body.pointer("/error/grpc_code"));
    match status.and_then(Value::as_i64) {
        Some(code) => {
            let message = body.get("message").or_else(|| body.pointer("/error/message"));
            GatewayResponse::Failure(code, message.and_then(Value::as_str).unwrap_or_default().to_owned())
        }
        None => GatewayResponse::Success(body),
    }
}
