//! Parses MySQL and MariaDB traffic into [`Chunk`]s, one for each packet of the client. A
//! [step](crate::Step) is a query or the execution of a prepared statement, but not a setting such as
//! `SET NAMES`.
//!
//! Source: "Client/Server Protocol" in the MySQL source documentation. A packet has a 3-byte length, a 1-byte
//! sequence number and a payload. The sequence number is 0 in a command, and counts up from 1 in its response.

use std::collections::{BTreeMap, VecDeque};

use super::{Chunk, ChunkRole, Parser};
use crate::conditions::Protocol;
use crate::sql::{self, Dialect, SqlSummary};
use crate::step::{Access, ReplyKind};

const HEADER_LENGTH: usize = 4;
const PROTOCOL_VERSION: u8 = 10;

const CLIENT_COMPRESS: u16 = 0x20;
const CLIENT_SSL: u16 = 0x800;

const COM_QUIT: u8 = 0x01;
const COM_QUERY: u8 = 0x03;
const COM_STMT_PREPARE: u8 = 0x16;
const COM_STMT_EXECUTE: u8 = 0x17;
const COM_STMT_SEND_LONG_DATA: u8 = 0x18;
const COM_STMT_CLOSE: u8 = 0x19;
const COM_STMT_BULK_EXECUTE: u8 = 0xfa;

/// With this id, a MariaDB client executes the statement that it has just sent to be prepared.
const LAST_PREPARED: [u8; 4] = [0xff; 4];

// The first byte of an OK packet and of an error packet. In an error packet, a 2-byte error code follows.
const OK: u8 = 0x00;
const ERROR: u8 = 0xff;
/// The largest integer that is encoded in one byte.
const MAX_ONE_BYTE_INTEGER: u8 = 250;
const ER_DUP_ENTRY: u16 = 1062;
const ER_LOCK_DEADLOCK: u16 = 1213;

#[derive(Default)]
pub struct MySql {
    /// The client's bytes that are not yet in a chunk.
    requests: Vec<u8>,
    /// The start of an incomplete packet from the server.
    replies: Vec<u8>,
    has_logged_in: bool,
    /// See [`Parser::fallback`].
    fallback: Option<Protocol>,
    /// The prepared statements by id, or `None` for one that is not a step.
    prepared: BTreeMap<[u8; 4], Option<SqlSummary>>,
    /// The commands whose responses have not begun.
    unanswered: VecDeque<Unanswered>,
    /// Whether the sequence number of a long response has just wrapped from 255 to 0. The next packet then has the
    /// number 1, but does not start a new response.
    has_wrapped: bool,
}

/// The kind of a command that awaits its response, which determines how an OK packet is read.
enum Unanswered {
    Prepare(Option<SqlSummary>),
    Write,
    Other,
}

/// Returns whether `bytes` start a server's greeting: a short packet with the sequence number 0, and then the version.
pub fn is_greeting(bytes: &[u8]) -> bool {
    matches!(bytes, [_, _, 0, 0, PROTOCOL_VERSION, ..])
}

impl Parser for MySql {
    fn protocol(&self) -> Protocol {
        Protocol::MySql
    }

    fn read_requests(&mut self, bytes: &[u8]) -> Vec<Chunk> {
        self.requests.extend_from_slice(bytes);
        let mut chunks = Vec::new();
        while self.fallback.is_none()
            && let Some(length) = packet_length(&self.requests)
        {
            let mut chunk = Chunk { bytes: self.requests.drain(..length).collect(), ..Chunk::default() };
            // The client's answer to the greeting has the sequence number 1, and starts with its capability flags.
            match *chunk.bytes {
                [_, _, _, 1, low, high, ..] if !self.has_logged_in => self.log_in(u16::from_le_bytes([low, high])),
                [_, _, _, 0, command, ..] => self.read_command(command, &mut chunk),
                _ => {}
            }
            chunks.push(chunk);
        }
        chunks
    }

    fn read_replies(&mut self, bytes: &[u8]) -> Vec<ReplyKind> {
        let buffer = [&std::mem::take(&mut self.replies), bytes].concat();
        let mut replies = Vec::new();
        let mut rest = buffer.as_slice();
        while let Some(length) = packet_length(rest) {
            let sequence = rest[HEADER_LENGTH - 1];
            let payload = &rest[HEADER_LENGTH..length];
            let starts_response = sequence == 1 && !self.has_wrapped;
            // A query can also fail after it has sent some rows. That error is reported only if no later command is
            // waiting, because it would be mistaken for the response to that command.
            let is_late_error = payload.first() == Some(&ERROR) && self.unanswered.is_empty();
            if starts_response || is_late_error {
                replies.push(self.read_response(payload));
            }
            self.has_wrapped = sequence == 0;
            rest = &rest[length..];
        }
        self.replies = rest.to_vec();
        replies
    }

    fn fallback(&self) -> Option<Protocol> {
        self.fallback
    }

    fn take_rest(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.requests)
    }
}

impl MySql {
    /// Reads the client's capability flags. Encrypted or compressed packets cannot be parsed.
    fn log_in(&mut self, capabilities: u16) {
        self.has_logged_in = true;
        if capabilities & CLIENT_SSL != 0 {
            self.fallback = Some(Protocol::Encrypted);
        } else if capabilities & CLIENT_COMPRESS != 0 {
            self.fallback = Some(Protocol::Unknown);
        }
    }

    /// Sets the role of a command's chunk, and notes which response to expect.
    fn read_command(&mut self, command: u8, chunk: &mut Chunk) {
        let argument = &chunk.bytes[HEADER_LENGTH + 1..];
        let statement_id = argument.first_chunk::<4>().copied().unwrap_or_default();
        // The next packet with the number 1 starts a response, even if the previous response ended at the number 0.
        self.has_wrapped = false;
        let executed = match command {
            // The server does not respond to these three commands.
            COM_QUIT | COM_STMT_SEND_LONG_DATA => return,
            COM_STMT_CLOSE => {
                self.prepared.remove(&statement_id);
                return;
            }
            COM_STMT_PREPARE => {
                let statement = parse_sql(argument);
                self.prepared.insert(LAST_PREPARED, statement.clone());
                self.unanswered.push_back(Unanswered::Prepare(statement));
                chunk.has_reply = true;
                return;
            }
            // Since MySQL 8.0.23, two bytes can precede the text: the number of attributes (0) and of their sets (1).
            COM_QUERY => parse_sql(argument.strip_prefix(&[0, 1]).unwrap_or(argument)),
            COM_STMT_EXECUTE | COM_STMT_BULK_EXECUTE => self.prepared.get(&statement_id).cloned().flatten(),
            _ => None,
        };
        let is_write = executed.as_ref().is_some_and(|statement| statement.access == Access::Write);
        self.unanswered.push_back(if is_write { Unanswered::Write } else { Unanswered::Other });
        chunk.has_reply = true;
        chunk.role = executed.map_or(ChunkRole::Housekeeping, |statement| ChunkRole::Step(statement.into()));
    }

    /// Removes the oldest unanswered command, and classifies the packet that answers it.
    fn read_response(&mut self, payload: &[u8]) -> ReplyKind {
        match (self.unanswered.pop_front(), payload) {
            (_, [ERROR, low, high, ..]) if u16::from_le_bytes([*low, *high]) == ER_LOCK_DEADLOCK => ReplyKind::Deadlock,
            (_, [ERROR, low, high, ..]) if u16::from_le_bytes([*low, *high]) == ER_DUP_ENTRY => ReplyKind::Duplicate,
            (_, [ERROR, ..]) => ReplyKind::Error,
            // The four bytes after `OK` are the id that the server has given the statement.
            (Some(Unanswered::Prepare(statement)), [OK, a, b, c, d, ..]) => {
                self.prepared.insert([*a, *b, *c, *d], statement);
                ReplyKind::Confirmed
            }
            // After a write, `OK` is followed by the number of changed rows. An `UPDATE` that stores the same value
            // again changes 0 rows but is still a write, so the number of matched rows is used instead.
            (Some(Unanswered::Write), [OK, 0, ..]) => ReplyKind::Rows(matched_rows(payload).unwrap_or(0)),
            (Some(Unanswered::Write), [OK, count @ 0..=MAX_ONE_BYTE_INTEGER, ..]) => ReplyKind::Rows(u64::from(*count)),
            _ => ReplyKind::Data,
        }
    }
}

/// Reads the message `Rows matched: 1  Changed: 0  Warnings: 0` at the end of an OK packet.
fn matched_rows(payload: &[u8]) -> Option<u64> {
    String::from_utf8_lossy(payload).split_once("Rows matched: ")?.1.split(' ').next()?.parse().ok()
}

/// Returns the verb and the tables of a query, or `None` if it is not a step.
fn parse_sql(query: &[u8]) -> Option<SqlSummary> {
    sql::label(&String::from_utf8_lossy(query), Dialect::MySql)
}

/// Returns the length of the packet that `bytes` start with, if it is complete.
fn packet_length(bytes: &[u8]) -> Option<usize> {
    let [low, middle, high, _, ..] = *bytes else { return None };
    let length = HEADER_LENGTH + u32::from_le_bytes([low, middle, high, 0]) as usize;
    (length <= bytes.len()).then_some(length)
}

#[cfg(test)]
mod tests {
    use super::super::Conversation;
    use super::super::tests::labels;
    use super::*;

    fn packet(sequence: u8, payload: &[u8]) -> Vec<u8> {
        [&[payload.len() as u8, 0, 0, sequence], payload].concat()
    }

    fn logged_in(capabilities: u16) -> Conversation {
        let mut conversation = Conversation::default();
        conversation.read_replies(&packet(0, b"\x0a8.0.36\0"));
        conversation.read_requests(&packet(1, &capabilities.to_le_bytes()));
        conversation
    }

    #[test]
    fn pings_and_settings_are_not_steps() {
        let commands = [&b"\x0e"[..], b"\x03SET NAMES utf8", b"\x03SET autocommit=0", b"\x03\0\x01SELECT n FROM stock"];
        assert_eq!(
            labels(&mut logged_in(0), &commands.map(|command| packet(0, command)).concat()),
            ["BEGIN", "SELECT stock"]
        );
    }

    #[test]
    fn a_prepared_statement_is_found_by_the_id_in_its_reply() {
        let mut conversation = logged_in(0);
        conversation.read_requests(&packet(0, b"\x16UPDATE stock SET n = ?"));
        conversation.read_replies(&packet(1, b"\0\x07\0\0\0"));
        assert_eq!(labels(&mut conversation, &packet(0, b"\x17\x07\0\0\0")), ["UPDATE stock"]);
        assert_eq!(conversation.read_replies(&packet(1, b"\0\0\0")), [ReplyKind::Rows(0)]);
    }

    #[test]
    fn a_response_of_more_than_256_packets_is_one_reply() {
        let mut conversation = logged_in(0);
        conversation.read_requests(&packet(0, b"\x03SELECT n FROM stock"));
        let rows: Vec<u8> = (1..600_u32).flat_map(|sequence| packet(sequence as u8, b"\x01")).collect();
        assert_eq!(conversation.read_replies(&rows), [ReplyKind::Data]);
    }

    #[test]
    fn a_request_for_tls_is_recognized() {
        assert_eq!(logged_in(CLIENT_SSL).protocol(), Some(Protocol::Encrypted));
    }
}
