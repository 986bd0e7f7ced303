//! A PostgreSQL connection that uses the simple query protocol.
//!
//! The driver must send a statement, let it block on a lock and poll for the result later. A blocking client cannot
//! do that, so this module does its own I/O and uses `postgres-protocol` for messages and SCRAM. The peer is
//! untrusted: every read has a size limit and a deadline.

use std::io::{self, ErrorKind};
use std::time::Duration;

use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use locklab_core::wire::Reply;
use postgres_protocol::Oid;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::backend::{DataRowBody, ErrorResponseBody, Header, Message};
use postgres_protocol::message::frontend;

use super::endpoint::PostgresEndpoint;
use super::messages;
use crate::deadline::Deadline;
use crate::error::{self, LiveError, login_timeout, too_large};
use crate::net::stream::Stream;

/// The most password-hashing rounds that `postgres-protocol` accepts. Checking it here gives a more helpful error.
const MAX_SCRAM_ITERATIONS: u64 = 100_000;
/// Extra time for a response that is still arriving at its deadline.
const GRACE_PERIOD: Duration = Duration::from_secs(5);
const MAX_RESPONSE_BYTES: usize = 16 << 20;
const MAX_LOGIN_MESSAGE_BYTES: usize = 32 << 10;

/// The transaction status of a session that is outside a transaction (PostgreSQL documentation, "Message Formats").
const IDLE: u8 = b'I';

/// The tags of the SQLSTATE code and of the message in an error response.
const SQLSTATE_FIELD: u8 = b'C';
const MESSAGE_FIELD: u8 = b'M';
/// The tags that are valid during login: authentication, parameter status, key data, notice, error and ready.
const LOGIN_TAGS: &[u8] = b"RSKNEZ";
/// The type OIDs of `int8`, `int2` and `int4`.
const INTEGER_TYPES: [Oid; 3] = [20, 21, 23];

/// A connection with at most one statement in flight.
#[derive(Debug)]
pub struct Connection {
    endpoint: PostgresEndpoint,
    stream: Stream,
    buffer: BytesMut,
    response: Response,
    backend_pid: u32,
    is_in_transaction: bool,
}

/// The response to a statement, accumulated until `ReadyForQuery`.
#[derive(Debug, Default)]
struct Response {
    /// `None` if the statement has no result set.
    column_types: Option<Vec<Oid>>,
    rows: Vec<Vec<Reply>>,
    command_tag: String,
    error: Option<String>,
    bytes_received: usize,
}

impl Connection {
    /// Connects, authenticates and waits until the server is ready for a query.
    pub fn open(endpoint: &PostgresEndpoint) -> Result<Connection, LiveError> {
        // One deadline covers the whole handshake, so that a peer cannot prolong it by trickling bytes.
        let deadline = Deadline::after(endpoint.server.timeout());
        let mut connection = Connection {
            endpoint: endpoint.clone(),
            stream: Stream::connect(&endpoint.server.address, deadline).map_err(LiveError::connection(endpoint))?,
            buffer: BytesMut::new(),
            response: Response::default(),
            backend_pid: 0,
            is_in_transaction: false,
        };
        if endpoint.uses_tls() && !connection.negotiate_tls(deadline).map_err(LiveError::connection(endpoint))? {
            return Err(messages::tls_disabled(endpoint));
        }
        connection.log_in(deadline)?;
        Ok(connection)
    }

    /// Sends a statement without waiting for its response.
    pub fn send(&mut self, statement: &str) -> Result<(), LiveError> {
        self.write(|buffer| frontend::query(statement, buffer))
    }

    /// Returns the pending response in the model's reply format, or `None` if it does not arrive within `timeout`.
    pub fn receive(&mut self, timeout: Duration) -> Result<Option<Reply>, LiveError> {
        Ok(self.read_response(timeout).map_err(|error| self.failure(error))?.map(Response::into_reply))
    }

    /// Runs a statement and returns its rows. Fails on an SQL error or a timeout.
    pub fn query(&mut self, statement: &str, timeout: Duration) -> Result<Vec<Vec<Reply>>, LiveError> {
        self.send(statement)?;
        match self.read_response(timeout).map_err(|error| self.failure(error))? {
            None => Err(self.failure(ErrorKind::TimedOut.into())),
            Some(Response { error: Some(error), .. }) => Err(messages::refused(&self.endpoint, &error)),
            Some(response) => Ok(response.rows),
        }
    }

    /// Like [`query`](Self::query), with the endpoint's timeout.
    pub fn rows(&mut self, statement: &str) -> Result<Vec<Vec<Reply>>, LiveError> {
        self.query(statement, self.endpoint.server.timeout())
    }

    /// Returns the process id that the server reported at login.
    pub fn backend_pid(&self) -> u32 {
        self.backend_pid
    }

    /// Returns whether the last statement left a transaction block open, including a failed one.
    pub fn is_in_transaction(&self) -> bool {
        self.is_in_transaction
    }

    /// Returns whether data or EOF is waiting. On an idle connection, this means that the server terminated it.
    pub fn is_readable(&self) -> bool {
        self.stream.is_readable()
    }

    /// Asks for TLS and performs the handshake. Returns `false` if the server declines.
    fn negotiate_tls(&mut self, deadline: Deadline) -> io::Result<bool> {
        let mut request = BytesMut::new();
        frontend::ssl_request(&mut request);
        self.stream.write_all(&request)?;
        // Read a single byte, so that injected plain text cannot pass as encrypted (CVE-2021-23222).
        let mut answer = [0];
        match (self.stream.read(&mut answer, deadline)?, &answer) {
            (None, _) => Err(login_timeout(deadline.timeout())),
            (Some(0), _) => Err(ErrorKind::UnexpectedEof.into()),
            (_, b"S") => self.stream.start_tls(&self.endpoint.server, deadline).map(|()| true),
            (_, b"N") => Ok(false),
            _ => Err(invalid_message(&answer)),
        }
    }

    fn log_in(&mut self, deadline: Deadline) -> Result<(), LiveError> {
        let PostgresEndpoint { user, database, application, .. } = self.endpoint.clone();
        let parameters = [("user", &*user), ("database", &database), ("application_name", &application)];
        self.write(|buffer| frontend::startup_message(parameters, buffer))?;
        loop {
            match self.login_message(deadline)? {
                Message::AuthenticationSasl(body)
                    if body.mechanisms().any(|name| Ok(name == SCRAM_SHA_256)).unwrap_or(false) =>
                {
                    self.authenticate(deadline)?;
                }
                Message::BackendKeyData(body) => self.backend_pid = body.process_id().cast_unsigned(),
                Message::ReadyForQuery(_) => return Ok(()),
                Message::AuthenticationOk | Message::ParameterStatus(_) | Message::NoticeResponse(_) => {}
                _ => return Err(messages::unsupported_authentication(&self.endpoint)),
            }
        }
    }

    /// Performs the SCRAM-SHA-256 exchange (RFC 7677), which also verifies that the server knows the password.
    fn authenticate(&mut self, deadline: Deadline) -> Result<(), LiveError> {
        let password = self.endpoint.server.password.as_ref();
        let password = password.ok_or_else(|| messages::password_required(&self.endpoint))?;
        let mut scram = ScramSha256::new(password.as_bytes(), ChannelBinding::unsupported());
        self.write(|buffer| frontend::sasl_initial_response(SCRAM_SHA_256, scram.message(), buffer))?;
        let Message::AuthenticationSaslContinue(challenge) = self.login_message(deadline)? else {
            return Err(invalid_scram(&self.endpoint, &[]));
        };
        accept_challenge(&self.endpoint, &mut scram, challenge.data())?;
        self.write(|buffer| frontend::sasl_response(scram.message(), buffer))?;
        let Message::AuthenticationSaslFinal(signature) = self.login_message(deadline)? else {
            return Err(invalid_scram(&self.endpoint, &[]));
        };
        scram.finish(signature.data()).map_err(|_| invalid_scram(&self.endpoint, signature.data()))
    }

    /// Returns the next message of the login. Fails if it is an error.
    fn login_message(&mut self, deadline: Deadline) -> Result<Message, LiveError> {
        let message = self.read_login_message(deadline).map_err(|error| self.failure(error))?;
        let Message::ErrorResponse(body) = &message else { return Ok(message) };
        let reply = format_error(body).map_err(|error| self.failure(error))?;
        Err(messages::refused(&self.endpoint, &reply))
    }

    fn read_login_message(&mut self, deadline: Deadline) -> io::Result<Message> {
        loop {
            if self.buffer.first().is_some_and(|tag| !LOGIN_TAGS.contains(tag)) {
                return Err(invalid_message(&self.buffer));
            }
            if let Some(message) = parse_message(&mut self.buffer, MAX_LOGIN_MESSAGE_BYTES)? {
                return Ok(message);
            }
            match self.fill_buffer(deadline)? {
                Some(0) => return Err(ErrorKind::UnexpectedEof.into()),
                Some(_) if !deadline.has_passed() => {}
                _ => return Err(login_timeout(deadline.timeout())),
            }
        }
    }

    fn read_response(&mut self, timeout: Duration) -> io::Result<Option<Response>> {
        let (deadline, final_deadline) = (Deadline::after(timeout), Deadline::after(timeout + GRACE_PERIOD));
        loop {
            while let Some(message) = parse_message(&mut self.buffer, MAX_RESPONSE_BYTES)? {
                if let Message::ReadyForQuery(body) = message {
                    self.is_in_transaction = body.status() != IDLE;
                    return Ok(Some(std::mem::take(&mut self.response)));
                }
                self.response.push(message).map_err(|_| invalid_message(&[]))?;
            }
            match self.fill_buffer(deadline)? {
                // After a fatal error, the server closes the connection without `ReadyForQuery`.
                Some(0) if self.response.error.is_some() => return Ok(Some(std::mem::take(&mut self.response))),
                Some(0) => return Err(ErrorKind::UnexpectedEof.into()),
                Some(length) if !final_deadline.has_passed() => self.response.bytes_received += length,
                _ => return Ok(None),
            }
            if self.response.bytes_received > MAX_RESPONSE_BYTES {
                return Err(too_large(MAX_RESPONSE_BYTES, &[]));
            }
        }
    }

    /// Reads from the socket once. Returns the byte count (0 at EOF), or `None` on timeout.
    fn fill_buffer(&mut self, deadline: Deadline) -> io::Result<Option<usize>> {
        let mut chunk = [0; 4096];
        let length = self.stream.read(&mut chunk, deadline)?;
        self.buffer.extend_from_slice(&chunk[..length.unwrap_or(0)]);
        Ok(length)
    }

    fn write(&mut self, encode: impl FnOnce(&mut BytesMut) -> io::Result<()>) -> Result<(), LiveError> {
        let mut buffer = BytesMut::new();
        encode(&mut buffer).and_then(|()| self.stream.write_all(&buffer)).map_err(|error| self.failure(error))
    }

    fn failure(&self, error: io::Error) -> LiveError {
        LiveError::connection(&self.endpoint)(error)
    }
}

impl Response {
    fn push(&mut self, message: Message) -> io::Result<()> {
        match message {
            Message::RowDescription(body) => {
                self.column_types = Some(body.fields().map(|field| Ok(field.type_oid())).collect()?)
            }
            Message::DataRow(body) => self.rows.push(self.decode_row(&body)?),
            Message::CommandComplete(body) => self.command_tag = body.tag()?.to_owned(),
            Message::ErrorResponse(body) => self.error = Some(format_error(&body)?),
            _ => {}
        }
        Ok(())
    }

    fn decode_row(&self, body: &DataRowBody) -> io::Result<Vec<Reply>> {
        let mut ranges = body.ranges();
        let decode = |oid| {
            let Some(range) = ranges.next()?.ok_or(ErrorKind::InvalidData)? else { return Ok(Reply::Nil) };
            let text = String::from_utf8_lossy(&body.buffer()[range]).into_owned();
            Ok(match text.parse() {
                Ok(number) if INTEGER_TYPES.contains(oid) => Reply::Integer(number),
                _ => Reply::bulk(text),
            })
        };
        self.column_types.iter().flatten().map(decode).collect()
    }

    fn into_reply(self) -> Reply {
        if let Some(error) = self.error {
            return Reply::Error(error);
        }
        if self.column_types.is_some() {
            return rows_to_reply(self.rows);
        }
        // Tags such as `UPDATE 1` and `INSERT 0 1` end in the row count.
        let count = self.command_tag.rsplit(' ').next().and_then(|word| word.parse().ok());
        count.map_or(Reply::Status(self.command_tag), Reply::Integer)
    }
}

/// Converts a result set to the model's format: nil, a single value, a single row or an array of rows.
fn rows_to_reply(rows: Vec<Vec<Reply>>) -> Reply {
    let flatten = |mut items: Vec<Reply>| if items.len() == 1 { items.remove(0) } else { Reply::Array(items) };
    if rows.is_empty() { Reply::Nil } else { flatten(rows.into_iter().map(flatten).collect()) }
}

/// Takes one complete message from `buffer`. Checks the length first, because the parser allocates that many bytes.
fn parse_message(buffer: &mut BytesMut, max_bytes: usize) -> io::Result<Option<Message>> {
    // Build the error first, because parsing consumes the bytes that it quotes.
    let error = invalid_message(buffer);
    match Header::parse(buffer) {
        Ok(None) => Ok(None),
        Ok(Some(header)) if header.len() as usize <= max_bytes => Message::parse(buffer).map_err(|_| error),
        _ => Err(error),
    }
}

/// Passes the server's challenge to `scram`, after checking its iteration count (the `i=` attribute).
fn accept_challenge(server: &PostgresEndpoint, scram: &mut ScramSha256, challenge: &[u8]) -> Result<(), LiveError> {
    match String::from_utf8_lossy(challenge).split(',').find_map(|field| field.strip_prefix("i=")?.parse().ok()) {
        None | Some(0) => Err(invalid_scram(server, challenge)),
        Some(1..=MAX_SCRAM_ITERATIONS) => scram.update(challenge).map_err(|_| invalid_scram(server, challenge)),
        Some(count) => Err(messages::too_many_iterations(server, count, MAX_SCRAM_ITERATIONS)),
    }
}

/// Formats an error as `SQLSTATE message`, like the model.
fn format_error(body: &ErrorResponseBody) -> io::Result<String> {
    let field = |tag| -> io::Result<String> {
        let field = body.fields().find(|field| Ok(field.type_() == tag)).map_err(|_| invalid_message(&[]))?;
        Ok(field.map(|field| String::from_utf8_lossy(field.value_bytes()).into_owned()).unwrap_or_default())
    };
    Ok(format!("{} {}", field(SQLSTATE_FIELD)?, field(MESSAGE_FIELD)?))
}

fn invalid_message(received: &[u8]) -> io::Error {
    error::invalid_message("PostgreSQL", received)
}

fn invalid_scram(server: &PostgresEndpoint, received: &[u8]) -> LiveError {
    LiveError::connection(server)(error::invalid_message("SCRAM", received))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::deadline::IO_TIMEOUT;
    use crate::error::LiveErrorKind;
    use crate::net::tls::TlsOptions;
    use crate::testing::TestPostgres;

    fn feed(response: &mut Response, tag: u8, body: &[u8]) -> io::Result<()> {
        // The length field includes its own four bytes.
        let frame = [&[tag], &(body.len() as u32 + 4).to_be_bytes()[..], body].concat();
        response.push(parse_message(&mut BytesMut::from(&frame[..]), MAX_RESPONSE_BYTES)?.unwrap())
    }

    #[test]
    fn truncated_rows_are_rejected() {
        let mut response = Response::default();
        // A RowDescription (`T`): one column named `n`, no source table, type OID 23 (`int4`), other fields zero.
        let columns = [&b"\0\x01"[..], b"n\0", &[0; 6], &23_u32.to_be_bytes(), &[0; 8]].concat();
        // A DataRow (`D`): one column, whose value is the two bytes `42`.
        let row = b"\0\x01\0\0\0\x0242";
        feed(&mut response, b'T', &columns).unwrap();
        feed(&mut response, b'D', row).unwrap();
        assert_eq!(response.rows, [[Reply::Integer(42)]]);
        for end in 0..row.len() {
            assert!(feed(&mut response, b'D', &row[..end]).is_err(), "{end}");
        }
        assert!(feed(&mut response, b'T', &columns[..columns.len() - 1]).is_err());
    }

    #[test]
    fn invalid_or_expensive_scram_challenges_are_rejected() {
        let accept = |nonce_prefix: &str, iterations: &str| {
            let mut scram = ScramSha256::new(b"pencil", ChannelBinding::unsupported());
            let (_, nonce) = str::from_utf8(scram.message()).unwrap().split_once(",r=").unwrap();
            let challenge = format!("r={nonce_prefix}{nonce}+,s=c2FsdA==,i={iterations}");
            accept_challenge(&PostgresEndpoint::local(5432), &mut scram, challenge.as_bytes())
                .map_err(|error| error.to_string())
        };
        assert!(accept("", "1").is_ok());
        assert!(accept("wrong", "1").unwrap_err().contains("invalid SCRAM message"));
        for excessive in ["100001", "4294967296"] {
            assert!(accept("", excessive).unwrap_err().contains("SCRAM iterations"), "{excessive}");
        }
        for invalid in ["0", "-1", "", "99999999999999999999999"] {
            assert!(accept("", invalid).unwrap_err().contains("invalid SCRAM message"), "{invalid}");
        }
    }

    #[test]
    #[ignore = "needs PostgreSQL; run by cargo xtask test --all"]
    fn passwords_are_normalized_with_saslprep() {
        let server = TestPostgres::start(Duration::from_secs(1));
        // The server stores the hash of the normalized form, `pass1`.
        server.connect("postgres").query("CREATE ROLE app LOGIN PASSWORD 'ｐａｓｓ１'", IO_TIMEOUT).unwrap();
        server.set_hba("host all locklab 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n");
        let log_in = |password: &str| {
            let url = format!("postgres://app:{password}@127.0.0.1:{}/postgres", server.port());
            Connection::open(&PostgresEndpoint::parse(&url, &TlsOptions::default())?)
        };
        log_in("ｐａｓｓ１").unwrap();
        assert_eq!(log_in("ｐａｓｓ２").unwrap_err().kind, LiveErrorKind::Refused);
    }

    proptest! {
        #[test]
        fn arbitrary_messages_do_not_panic(
            messages in prop::collection::vec((any::<u8>(), prop::collection::vec(any::<u8>(), 0..64)), 0..8),
        ) {
            let mut response = Response::default();
            for (tag, body) in messages {
                // Favor the tags that `push` handles: RowDescription, DataRow, CommandComplete and ErrorResponse.
                let tags = [b'T', b'D', b'C', b'E', tag];
                let _ = feed(&mut response, tags[usize::from(tag) % tags.len()], &body);
            }
        }
    }
}
