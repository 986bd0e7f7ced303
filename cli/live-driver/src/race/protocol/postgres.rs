//! PostgreSQL. A step is a simple query, or the messages up to a `Sync` if they execute a statement.
//!
//! Source: "Frontend/Backend Protocol" in the PostgreSQL documentation.

use std::collections::BTreeMap;

use locklab_core::race::sql::{self, Dialect, SqlSummary};
use locklab_core::race::{Protocol, ReplyKind};

use super::opaque::is_tls_handshake;
use super::{Chunk, ChunkRole, Parser};

/// The upper half of the version in a start-up message, and in a request for TLS or a cancellation.
const PROTOCOL_3: [u8; 2] = [0, 3];
const SPECIAL_REQUEST: [u8; 2] = [0x04, 0xd2];

/// The SQLSTATEs `unique_violation` and `deadlock_detected`, as fields of an error.
const DUPLICATE_FIELD: &[u8] = b"C23505";
const DEADLOCK_FIELD: &[u8] = b"C40P01";

#[derive(Default)]
pub struct PostgresDecoder {
    /// The client's bytes that are not yet in a chunk. Those before `parsed` are whole messages.
    requests: Vec<u8>,
    parsed: usize,
    replies: Vec<u8>,
    has_started: bool,
    lost_to: Option<Protocol>,
    /// The statement behind the name of each prepared statement and portal. Drivers send its text only once.
    prepared: BTreeMap<Vec<u8>, Option<SqlSummary>>,
    portals: BTreeMap<Vec<u8>, Option<SqlSummary>>,
    /// The statements that the messages before `parsed` execute.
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
            if self.note(message[0], &message[5..]) {
                let step = sql::most_significant(self.executed.drain(..));
                chunks.push(Chunk {
                    bytes: self.requests.drain(..std::mem::take(&mut self.parsed)).collect(),
                    role: step.map_or(ChunkRole::Housekeeping, |statement| ChunkRole::Step(statement.into())),
                    has_reply: matches!(message[0], b'Q' | b'S' | b'F'),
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
            let body = &rest[5..length];
            match rest[0] {
                b'Z' => replies.push(self.reply.take().unwrap_or(ReplyKind::Data)),
                b'C' => self.reply = completion(body).or(self.reply),
                b'E' if fields(body).any(|field| field == DEADLOCK_FIELD) => self.reply = Some(ReplyKind::Deadlock),
                b'E' if fields(body).any(|field| field == DUPLICATE_FIELD) => self.reply = Some(ReplyKind::Duplicate),
                b'E' => self.reply = Some(ReplyKind::Error),
                _ => {}
            }
            rest = &rest[length..];
        }
        self.replies = rest.to_vec();
        replies
    }

    fn lost_to(&self) -> Option<Protocol> {
        self.lost_to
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
            self.lost_to = Some(Protocol::Encrypted);
            return None;
        }
        let [a, b, c, d, major, minor, ..] = *self.requests else { return None };
        let length = u32::from_be_bytes([a, b, c, d]) as usize;
        if !is_start(&self.requests) {
            self.lost_to = Some(Protocol::Unknown);
            return None;
        }
        self.requests.get(..length)?;
        self.has_started = [major, minor] == PROTOCOL_3;
        Some(Chunk { bytes: self.requests.drain(..length).collect(), ..Chunk::default() })
    }

    /// Records what a message prepares or executes. Returns whether the client may now wait for the server.
    fn note(&mut self, kind: u8, body: &[u8]) -> bool {
        let mut fields = fields(body);
        let first = fields.next().unwrap_or_default();
        let second = fields.next().unwrap_or_default();
        match kind {
            b'Q' => self.executed.extend(label(first)),
            b'P' => _ = self.prepared.insert(first.to_vec(), label(second)),
            b'B' => _ = self.portals.insert(first.to_vec(), self.prepared.get(second).cloned().flatten()),
            b'E' => self.executed.extend(self.portals.get(first).cloned().flatten()),
            _ => {}
        }
        !b"PBEDC".contains(&kind)
    }
}

fn label(query: &[u8]) -> Option<SqlSummary> {
    sql::label(&String::from_utf8_lossy(query), Dialect::Postgres)
}

/// Returns the length of the message that `bytes` start with, if it is complete. Its header is a type and a length.
fn message_length(bytes: &[u8]) -> Option<usize> {
    let [_, a, b, c, d, ..] = *bytes else { return None };
    let length = 1 + u32::from_be_bytes([a, b, c, d]).max(4) as usize;
    (length <= bytes.len()).then_some(length)
}

fn fields(body: &[u8]) -> impl Iterator<Item = &[u8]> {
    body.split(|byte| *byte == 0)
}

/// Reads a command tag such as `UPDATE 1`. A `COMMIT` of a failed transaction has the tag `ROLLBACK`.
fn completion(body: &[u8]) -> Option<ReplyKind> {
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

    fn messages(list: &[(u8, &str)]) -> Vec<u8> {
        let encode = |(kind, body): &(u8, &str)| {
            [&[*kind][..], &(body.len() as u32 + 4).to_be_bytes(), body.as_bytes()].concat()
        };
        list.iter().flat_map(encode).collect()
    }

    fn started() -> Conversation {
        let mut conversation = Conversation::default();
        conversation.read_requests(b"\0\0\0\x08\x04\xd2\x16\x2f");
        conversation.read_replies(b"N");
        conversation.read_requests(b"\0\0\0\x09\0\x03\0\0\0");
        conversation
    }

    #[test]
    fn a_prepared_statement_keeps_its_label() {
        let prepare = messages(&[(b'p', "password\0"), (b'P', "s1\0UPDATE stock SET n = $1\0"), (b'S', "")]);
        let execute = messages(&[(b'B', "\0s1\0"), (b'E', "\0"), (b'S', ""), (b'Q', "COMMIT\0")]);
        assert_eq!(labels(&mut started(), &[prepare, execute].concat()), ["UPDATE stock", "COMMIT"]);
    }

    #[test]
    fn a_reply_has_its_row_count_or_its_deadlock() {
        let replies = messages(&[(b'C', "UPDATE 0\0"), (b'Z', "T"), (b'E', "SERROR\0C40P01\0\0"), (b'Z', "E")]);
        assert_eq!(started().read_replies(&replies), [ReplyKind::Rows(0), ReplyKind::Deadlock]);
    }

    #[test]
    fn tls_after_the_request_for_it_is_recognized() {
        let mut conversation = Conversation::default();
        conversation.read_requests(b"\0\0\0\x08\x04\xd2\x16\x2f");
        conversation.read_replies(b"S");
        assert_eq!(conversation.read_requests(b"\x16\x03\x01hello")[0].role, ChunkRole::Housekeeping);
        assert_eq!(conversation.protocol(), Some(Protocol::Encrypted));
    }
}
