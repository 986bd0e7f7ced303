//! Parses PostgreSQL traffic into [`Chunk`]s. A [step](crate::Step) is a simple query, or the messages up
//! to a `Sync` if they execute a statement.
//!
//! After the start-up phase, a message has a type byte, a 4-byte length and a body. `Parse` prepares a statement,
//! `Bind` makes a *portal* from it by adding parameters, and `Execute` runs the portal. Source: "Frontend/Backend
//! Protocol" in the PostgreSQL documentation.

use std::collections::BTreeMap;

use super::opaque::is_tls_handshake;
use super::{Chunk, ChunkRole, Parser};
use crate::conditions::Protocol;
use crate::sql::{self, Dialect, SqlSummary};
use crate::step::ReplyKind;

const HEADER_LENGTH: usize = 5;

/// The major protocol version in a start-up message.
const PROTOCOL_3: [u8; 2] = [0, 3];
/// What a request for encryption or for a cancellation has in place of the major version.
const SPECIAL_REQUEST: [u8; 2] = [0x04, 0xd2];

// The types of the client's messages.
const QUERY: u8 = b'Q';
const PARSE: u8 = b'P';
const BIND: u8 = b'B';
const EXECUTE: u8 = b'E';
const DESCRIBE: u8 = b'D';
const CLOSE: u8 = b'C';
const SYNC: u8 = b'S';
const FUNCTION_CALL: u8 = b'F';

// The types of the server's messages.
const COMMAND_COMPLETE: u8 = b'C';
const ERROR_RESPONSE: u8 = b'E';
const READY_FOR_QUERY: u8 = b'Z';

/// The SQLSTATEs `unique_violation` and `deadlock_detected`, as fields of an error.
const DUPLICATE_FIELD: &[u8] = b"C23505";
const DEADLOCK_FIELD: &[u8] = b"C40P01";

#[derive(Default)]
pub struct PostgresDecoder {
    /// The client's bytes that are not yet in a chunk.
    requests: Vec<u8>,
    /// How many of those bytes have been read as whole messages.
    parsed: usize,
    /// The start of an incomplete message from the server.
    replies: Vec<u8>,
    /// Whether the client has sent its start-up message.
    has_started: bool,
    /// See [`Parser::fallback`].
    fallback: Option<Protocol>,
    /// The prepared statements by name, or `None` for one that is not a step. Later messages have only the name.
    prepared: BTreeMap<Vec<u8>, Option<SqlSummary>>,
    /// The statement of each portal, by the portal's name.
    portals: BTreeMap<Vec<u8>, Option<SqlSummary>>,
    /// The statements that the first `parsed` bytes of `requests` execute.
    executed: Vec<SqlSummary>,
    /// The answer so far to the oldest unanswered chunk.
    reply: Option<ReplyKind>,
}

/// Returns whether a client that starts with these bytes speaks this protocol.
pub fn is_start(bytes: &[u8]) -> bool {
    matches!(bytes, [0, 0, _, _, major, minor, ..] if [PROTOCOL_3, SPECIAL_REQUEST].contains(&[*major, *minor]))
}

impl Parser for PostgresDecoder {
    fn protocol(&self) -> Protocol {
        Protocol::Postgres
    }

    fn read_requests(&mut self, bytes: &[u8]) -> Vec<Chunk> {
        self.requests.extend_from_slice(bytes);
        let mut chunks = Vec::new();
        if !self.has_started {
            chunks.extend(self.read_start());
        }
        while self.has_started
            && let Some(length) = message_length(&self.requests[self.parsed..])
        {
            let message = self.requests[self.parsed..self.parsed + length].to_vec();
            self.parsed += length;
            let kind = message[0];
            self.track_statements(kind, &message[HEADER_LENGTH..]);
            // The chunk ends at any message after which the client may wait for the server.
            if !matches!(kind, PARSE | BIND | EXECUTE | DESCRIBE | CLOSE) {
                let step = sql::most_significant(self.executed.drain(..));
                chunks.push(Chunk {
                    bytes: self.requests.drain(..std::mem::take(&mut self.parsed)).collect(),
                    role: step.map_or(ChunkRole::Housekeeping, |statement| ChunkRole::Step(statement.into())),
                    has_reply: matches!(kind, QUERY | SYNC | FUNCTION_CALL),
                    ..Chunk::default()
                });
            }
        }
        chunks
    }

    fn read_replies(&mut self, bytes: &[u8]) -> Vec<ReplyKind> {
        // Before the start-up message, the server only answers requests for encryption, with one byte.
        if !self.has_started {
            return Vec::new();
        }
        self.replies.extend_from_slice(bytes);
        let mut replies = Vec::new();
        let mut rest = self.replies.as_slice();
        while let Some(length) = message_length(rest) {
            let body = &rest[HEADER_LENGTH..length];
            match rest[0] {
                READY_FOR_QUERY => replies.push(self.reply.take().unwrap_or(ReplyKind::Data)),
                COMMAND_COMPLETE => self.reply = changed_rows(body).or(self.reply),
                ERROR_RESPONSE => self.reply = Some(error_kind(body)),
                _ => {}
            }
            rest = &rest[length..];
        }
        self.replies = rest.to_vec();
        replies
    }

    fn fallback(&self) -> Option<Protocol> {
        self.fallback
    }

    fn take_rest(&mut self) -> Vec<u8> {
        self.parsed = 0;
        std::mem::take(&mut self.requests)
    }
}

impl PostgresDecoder {
    /// Reads a message of the start-up phase, which has a length but no type.
    fn read_start(&mut self) -> Option<Chunk> {
        if is_tls_handshake(&self.requests) {
            self.fallback = Some(Protocol::Encrypted);
            return None;
        }
        let [a, b, c, d, major, minor, ..] = *self.requests else { return None };
        let length = u32::from_be_bytes([a, b, c, d]) as usize;
        if !is_start(&self.requests) {
            self.fallback = Some(Protocol::Unknown);
            return None;
        }
        if self.requests.len() < length {
            return None;
        }
        self.has_started = [major, minor] == PROTOCOL_3;
        Some(Chunk { bytes: self.requests.drain(..length).collect(), ..Chunk::default() })
    }

    /// Records what a message prepares or executes.
    fn track_statements(&mut self, kind: u8, body: &[u8]) {
        let mut fields = fields(body);
        match (kind, fields.next().unwrap_or_default(), fields.next().unwrap_or_default()) {
            (QUERY, query, _) => self.executed.extend(parse_sql(query)),
            (PARSE, name, query) => _ = self.prepared.insert(name.to_vec(), parse_sql(query)),
            (BIND, portal, name) => {
                self.portals.insert(portal.to_vec(), self.prepared.get(name).cloned().flatten());
            }
            (EXECUTE, portal, _) => self.executed.extend(self.portals.get(portal).cloned().flatten()),
            _ => {}
        }
    }
}

/// Returns the verb and the tables of a query, or `None` if it is not a step.
fn parse_sql(query: &[u8]) -> Option<SqlSummary> {
    sql::label(&String::from_utf8_lossy(query), Dialect::Postgres)
}

/// Returns the length of the message that `bytes` start with, if it is complete.
fn message_length(bytes: &[u8]) -> Option<usize> {
    let [_, a, b, c, d, ..] = *bytes else { return None };
    // The length field counts its own four bytes, but not the type byte.
    let length = 1 + u32::from_be_bytes([a, b, c, d]).max(4) as usize;
    (length <= bytes.len()).then_some(length)
}

/// Splits a body into its null-terminated strings.
fn fields(body: &[u8]) -> impl Iterator<Item = &[u8]> {
    body.split(|byte| *byte == 0)
}

fn error_kind(body: &[u8]) -> ReplyKind {
    if fields(body).any(|field| field == DEADLOCK_FIELD) {
        ReplyKind::Deadlock
    } else if fields(body).any(|field| field == DUPLICATE_FIELD) {
        ReplyKind::Duplicate
    } else {
        ReplyKind::Error
    }
}

/// Reads the row count in a command tag such as `UPDATE 1`. The tag `ROLLBACK` counts as 0 rows, which shows that the
/// `COMMIT` of a failed transaction had no effect.
fn changed_rows(body: &[u8]) -> Option<ReplyKind> {
    let tag = str::from_utf8(fields(body).next()?).ok()?;
    match tag.split(' ').next()? {
        "INSERT" | "UPDATE" | "DELETE" | "MERGE" => Some(ReplyKind::Rows(tag.rsplit(' ').next()?.parse().ok()?)),
        "ROLLBACK" => Some(ReplyKind::Rows(0)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::super::Conversation;
    use super::super::tests::labels;
    use super::*;

    const SSL_REQUEST: &[u8] = b"\0\0\0\x08\x04\xd2\x16\x2f";
    const STARTUP_MESSAGE: &[u8] = b"\0\0\0\x09\0\x03\0\0\0";

    fn messages(list: &[(u8, &str)]) -> Vec<u8> {
        let encode = |(kind, body): &(u8, &str)| {
            [&[*kind][..], &(body.len() as u32 + 4).to_be_bytes(), body.as_bytes()].concat()
        };
        list.iter().flat_map(encode).collect()
    }

    fn started() -> Conversation {
        let mut conversation = Conversation::default();
        conversation.read_requests(SSL_REQUEST);
        conversation.read_replies(b"N");
        conversation.read_requests(STARTUP_MESSAGE);
        conversation
    }

    #[test]
    fn a_prepared_statement_keeps_its_label() {
        let prepare = messages(&[(b'p', "password\0"), (PARSE, "s1\0UPDATE stock SET n = $1\0"), (SYNC, "")]);
        let execute = messages(&[(BIND, "\0s1\0"), (EXECUTE, "\0"), (SYNC, ""), (QUERY, "COMMIT\0")]);
        assert_eq!(labels(&mut started(), &[prepare, execute].concat()), ["UPDATE stock", "COMMIT"]);
    }

    #[test]
    fn a_reply_has_its_row_count_or_its_deadlock() {
        let replies = messages(&[
            (COMMAND_COMPLETE, "UPDATE 0\0"),
            (READY_FOR_QUERY, "T"),
            (ERROR_RESPONSE, "SERROR\0C40P01\0\0"),
            (READY_FOR_QUERY, "E"),
        ]);
        assert_eq!(started().read_replies(&replies), [ReplyKind::Rows(0), ReplyKind::Deadlock]);
    }

    #[test]
    fn tls_after_the_request_for_it_is_recognized() {
        let mut conversation = Conversation::default();
        conversation.read_requests(SSL_REQUEST);
        conversation.read_replies(b"S");
        assert_eq!(conversation.read_requests(b"\x16\x03\x01hello")[0].role, ChunkRole::Housekeeping);
        assert_eq!(conversation.protocol(), Some(Protocol::Encrypted));
    }
}
