//! Locklab's own Redis connections, for setup, observation and cleanup. They use the `redis` crate.

use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, ErrorKind};

use locklab_core::wire::{Command, Reply};
use redis::{ConnectionLike, RedisError, RedisResult, Value};

use super::endpoint::RedisEndpoint;
use super::messages;
use crate::deadline::Deadline;
use crate::error::{LiveError, invalid_message, login_timeout, no_reply};

/// A logged-in connection. It never retries, and is unusable after an I/O error.
pub struct RedisConnection {
    endpoint: RedisEndpoint,
    /// `None` after a command has failed with an I/O error.
    inner: Option<redis::Connection>,
    /// Whether [`next_status`](Self::next_status) has removed the read timeout.
    is_listening: bool,
}

impl RedisEndpoint {
    /// Opens a connection for Locklab's own commands.
    pub(crate) fn connect(&self) -> Result<RedisConnection, LiveError> {
        RedisConnection::open(self)
    }
}

impl RedisConnection {
    pub(super) fn open(endpoint: &RedisEndpoint) -> Result<RedisConnection, LiveError> {
        let (client, limit) = (endpoint.client(), endpoint.server.timeout());
        let inner = with_timeout(
            endpoint,
            move || login_timeout(limit),
            move || {
                let connection = client?.get_connection_with_timeout(limit)?;
                connection.set_read_timeout(Some(limit))?;
                connection.set_write_timeout(Some(limit))?;
                Ok(connection)
            },
        )?;
        Ok(RedisConnection { endpoint: endpoint.clone(), inner: Some(inner), is_listening: false })
    }

    /// Returns the server at the other end.
    pub fn endpoint(&self) -> &RedisEndpoint {
        &self.endpoint
    }

    /// Runs a command and returns its reply, which can be an error reply. A null array becomes [`Reply::Nil`].
    pub fn run(&mut self, command: &Command) -> Result<Reply, LiveError> {
        let closed = || LiveError::connection(&self.endpoint)(ErrorKind::BrokenPipe.into());
        let mut inner = self.inner.take().ok_or_else(closed)?;
        let mut request = redis::Cmd::new();
        for arg in command.args() {
            request.arg(arg.as_slice());
        }
        let timeout = || no_reply(&command.name(), self.endpoint.server.timeout());
        let (value, inner) = with_timeout(&self.endpoint, timeout, move || Ok((inner.req_command(&request)?, inner)))?;
        self.inner = Some(inner);
        to_reply(value).ok_or_else(|| malformed(&self.endpoint))
    }

    /// Like [`run`](Self::run), for a list of arguments.
    pub fn command(&mut self, args: &[&str]) -> Result<Reply, LiveError> {
        self.run(&Command::new(args))
    }

    /// Like [`command`](Self::command), but fails on an error reply.
    pub fn query(&mut self, args: &[&str]) -> Result<Reply, LiveError> {
        match self.command(args)? {
            Reply::Error(reply) => Err(messages::refused(&self.endpoint, &reply)),
            reply => Ok(reply),
        }
    }

    /// Waits without a limit for a status that the server sends by itself, as it does after `MONITOR`.
    pub fn next_status(&mut self) -> Result<String, LiveError> {
        let closed = || LiveError::connection(&self.endpoint)(ErrorKind::UnexpectedEof.into());
        let inner = self.inner.as_mut().ok_or_else(closed)?;
        if !self.is_listening {
            self.is_listening = true;
            inner.set_read_timeout(None).map_err(|_| closed())?;
        }
        match inner.recv_response().map_err(|_| closed())? {
            Value::SimpleString(status) => Ok(status),
            _ => Err(malformed(&self.endpoint)),
        }
    }

    /// Returns a section of `INFO`, which is empty if the server forbids the command.
    pub fn info(&mut self, section: &str) -> Result<Info, LiveError> {
        Ok(Info::parse(&self.command(&["INFO", section])?.text().unwrap_or_default()))
    }
}

impl fmt::Debug for RedisConnection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("RedisConnection").field(&self.endpoint).finish()
    }
}

/// Named values that a server reports about itself.
#[derive(Clone, Debug, Default)]
pub struct Info(BTreeMap<String, String>);

impl Info {
    /// Parses `name:value` lines, as in `INFO` and `CLUSTER INFO`.
    pub fn parse(text: &str) -> Info {
        let fields = text.lines().filter_map(|line| line.split_once(':'));
        Info(fields.map(|(name, value)| (name.into(), value.into())).collect())
    }

    /// Reads alternating names and values, as in `CONFIG GET` and `SENTINEL MASTER`.
    pub fn from_pairs(reply: &Reply) -> Info {
        Info(items(reply).chunks_exact(2).filter_map(|pair| pair[0].text().zip(pair[1].text())).collect())
    }

    pub fn text(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    pub fn number(&self, name: &str) -> Option<i64> {
        self.text(name)?.parse().ok()
    }
}

/// Returns the items of an array. Any other reply has none.
pub fn items(reply: &Reply) -> &[Reply] {
    if let Reply::Array(items) = reply { items } else { &[] }
}

/// Runs an operation of the `redis` crate. The crate's timeouts apply to each read and not to name resolution, so on an
/// external server the whole operation also gets a deadline.
fn with_timeout<T: Send + 'static>(
    endpoint: &RedisEndpoint,
    timeout_error: impl FnOnce() -> io::Error,
    operation: impl FnOnce() -> RedisResult<T> + Send + 'static,
) -> Result<T, LiveError> {
    let result = if endpoint.server.is_external {
        Deadline::after(endpoint.server.timeout()).run(operation).unwrap_or_else(|error| Err(error.into()))
    } else {
        operation()
    };
    result.map_err(|error: RedisError| {
        let source = match error.code() {
            // A command's error reply is an ordinary value, so an error with a code comes from the login.
            Some(code) => return endpoint.login_error(&error_line(code, error.detail())),
            None if error.kind() == redis::ErrorKind::Parse => return malformed(endpoint),
            None if error.is_timeout() => timeout_error(),
            None if error.is_connection_refusal() => ErrorKind::ConnectionRefused.into(),
            None if error.is_connection_dropped() => ErrorKind::UnexpectedEof.into(),
            None => io::Error::other(error),
        };
        LiveError::connection(endpoint)(source)
    })
}

/// Converts a value of the `redis` crate. Returns `None` for RESP3 types, which the connection has not asked for.
fn to_reply(value: Value) -> Option<Reply> {
    Some(match value {
        Value::Nil => Reply::Nil,
        Value::Okay => Reply::ok(),
        Value::Int(number) => Reply::Integer(number),
        Value::SimpleString(text) => Reply::Status(text),
        Value::BulkString(bytes) => Reply::Bulk(bytes),
        Value::Array(items) => Reply::Array(items.into_iter().map(to_reply).collect::<Option<_>>()?),
        Value::ServerError(error) => Reply::Error(error_line(error.code(), error.details())),
        _ => return None,
    })
}

fn error_line(code: &str, detail: Option<&str>) -> String {
    detail.map_or_else(|| code.into(), |detail| format!("{code} {detail}"))
}

fn malformed(endpoint: &RedisEndpoint) -> LiveError {
    LiveError::connection(endpoint)(invalid_message("RESP", &[]))
}
