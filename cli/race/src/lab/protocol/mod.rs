//! Splits the bytes of a connection into *chunks*, which a proxy passes on whole, and describes those that are
//! [steps](crate::Step): messages that can interfere with a concurrent request of the application, such as
//! `SET` but not `PING`.
//!
//! The first bytes show the protocol. A parser only observes, except that it replaces Redis log-ins. Input that
//! it does not understand is passed on unchanged, and [`Opaque`] takes over the connection.

mod http;
mod mysql;
mod opaque;
mod postgres;
mod redis;

pub use http::parse_call;
pub use mysql::is_greeting as greets_as_mysql;

use std::hash::{DefaultHasher, Hash, Hasher};

use self::http::Http;
use self::mysql::MySql;
use self::opaque::Opaque;
use self::postgres::PostgresDecoder;
use self::redis::RedisDecoder;
use crate::conditions::Protocol;
use crate::sql::SqlSummary;
use crate::step::{Access, Key, ReplyKind};
use crate::touch::Touch;

/// A piece of a client's stream, which is passed on as a whole.
#[derive(Debug, Default)]
pub struct Chunk {
    pub bytes: Vec<u8>,
    pub role: ChunkRole,
    /// Whether the server will answer it.
    pub has_reply: bool,
    /// The Redis keys that it acts on when it runs.
    pub keys: Vec<Key>,
    /// Whether it ends a `MULTI` block.
    pub ends_block: bool,
    /// A password that it contained.
    pub password: Option<String>,
}

/// Whether a chunk is a step, a part of one, or neither.
#[derive(Debug, Default, PartialEq, Eq)]
pub enum ChunkRole {
    /// The start of a step.
    Step(ProtocolMessage),
    /// A further part of the previous step.
    Continuation,
    /// A read that waits for work, such as `BLPOP`.
    BlockingRead,
    /// A log-in, a ping, a setting or anything else that no other request can observe.
    #[default]
    Housekeeping,
}

/// What a step does, such as the `verb` `GET` on the `object` `stock`. It becomes a [`Step`](crate::Step).
#[derive(Debug, PartialEq, Eq)]
pub struct ProtocolMessage {
    pub verb: String,
    pub object: String,
    /// A hash that tells different scripts or statements on one object apart.
    pub variant: u64,
    pub access: Access,
    /// The keys or tables that the step may read or write.
    pub touches: Vec<Touch>,
    /// Whether the step can refuse to write a key that exists, as a script or `SET NX` can.
    pub is_conditional: bool,
}

impl From<SqlSummary> for ProtocolMessage {
    fn from(SqlSummary { verb, object, access, touches, skeleton }: SqlSummary) -> ProtocolMessage {
        ProtocolMessage { verb, object, variant: variant_of(&skeleton), access, touches, is_conditional: false }
    }
}

/// Follows one protocol on one connection.
trait Parser: Send {
    fn protocol(&self) -> Protocol;

    /// Returns the chunks that `bytes` complete. Every byte ends up in a chunk, or in [`take_rest`](Self::take_rest).
    fn read_requests(&mut self, bytes: &[u8]) -> Vec<Chunk>;

    /// Returns a reply for each chunk that `bytes` answer.
    fn read_replies(&mut self, bytes: &[u8]) -> Vec<ReplyKind>;

    /// Returns `Some` once this parser can no longer follow the stream, as after TLS starts. [`Opaque`] then takes
    /// over, and reports the returned protocol.
    fn fallback(&self) -> Option<Protocol> {
        None
    }

    /// Returns the client's bytes that are not yet part of a chunk.
    fn take_rest(&mut self) -> Vec<u8> {
        Vec::new()
    }
}

/// Both directions of a connection.
#[derive(Default)]
pub struct Conversation {
    /// `None` until either side has spoken.
    parser: Option<Box<dyn Parser>>,
}

impl Conversation {
    /// Starts a conversation with the temporary Redis.
    pub fn with_redis() -> Conversation {
        Conversation { parser: Some(Box::new(RedisDecoder::default())) }
    }

    pub fn protocol(&self) -> Option<Protocol> {
        self.parser.as_ref().map(|parser| parser.protocol())
    }

    /// Returns the chunks that the client's `bytes` complete. Empty `bytes` mean that the client has closed.
    pub fn read_requests(&mut self, bytes: &[u8]) -> Vec<Chunk> {
        if bytes.is_empty() {
            let rest = self.parser.as_mut().map(|parser| parser.take_rest()).unwrap_or_default();
            return vec![Chunk { bytes: rest, ..Chunk::default() }];
        }
        let parser = self.parser.get_or_insert_with(|| parser_for_client(bytes));
        let mut chunks = parser.read_requests(bytes);
        if let Some(protocol) = parser.fallback() {
            let rest = parser.take_rest();
            *parser = Box::new(Opaque::new(protocol));
            if !rest.is_empty() {
                chunks.extend(parser.read_requests(&rest));
            }
        }
        chunks
    }

    /// Returns a reply for each chunk that the server's `bytes` answer.
    pub fn read_replies(&mut self, bytes: &[u8]) -> Vec<ReplyKind> {
        self.parser.get_or_insert_with(|| parser_for_server(bytes)).read_replies(bytes)
    }
}

fn parser_for_client(first_bytes: &[u8]) -> Box<dyn Parser> {
    if postgres::is_start(first_bytes) {
        Box::new(PostgresDecoder::default())
    } else if http::request_line(first_bytes).is_some() {
        Box::new(Http)
    } else if opaque::is_tls_handshake(first_bytes) {
        Box::new(Opaque::new(Protocol::Encrypted))
    } else {
        Box::new(Opaque::new(Protocol::Unknown))
    }
}

fn parser_for_server(first_bytes: &[u8]) -> Box<dyn Parser> {
    if mysql::is_greeting(first_bytes) { Box::new(MySql::default()) } else { Box::new(Opaque::new(Protocol::Unknown)) }
}

fn variant_of(text: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    text.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Sends `bytes` one at a time, and returns the labels of the steps. Checks that no byte is lost.
    pub fn labels(conversation: &mut Conversation, bytes: &[u8]) -> Vec<String> {
        let chunks: Vec<Chunk> = bytes.chunks(1).flat_map(|byte| conversation.read_requests(byte)).collect();
        assert_eq!(chunks.iter().flat_map(|chunk| chunk.bytes.clone()).collect::<Vec<u8>>(), bytes);
        let steps = chunks
            .into_iter()
            .filter_map(|chunk| if let ChunkRole::Step(step) = chunk.role { Some(step) } else { None });
        steps.map(|step| format!("{} {}", step.verb, step.object).trim().to_owned()).collect()
    }

    proptest! {
        #[test]
        fn any_stream_passes_through_unchanged(
            start in 0..5_usize,
            pieces in prop::collection::vec((any::<bool>(), prop::collection::vec(prop::sample::select(b"\0\0\0\x01\x03\x05\x16\x17\xffQPBESZ*$1\r\n".to_vec()), 1..24)), 0..12),
        ) {
            // `start` selects the protocol: Redis, PostgreSQL, HTTP, MySQL (whose server speaks first) or none.
            let mut conversation = if start == 0 { Conversation::with_redis() } else { Conversation::default() };
            let mut sent = [&b""[..], b"\0\0\0\x08\0\x03\0\0", b"GET / HTTP/1.1\r\n", b"", b""][start].to_vec();
            if start == 3 {
                conversation.read_replies(b"\x01\0\0\0\x0a");
            }
            let mut chunks = if sent.is_empty() { Vec::new() } else { conversation.read_requests(&sent) };
            for (is_from_client, bytes) in pieces {
                if is_from_client {
                    chunks.extend(conversation.read_requests(&bytes));
                    sent.extend(bytes);
                } else {
                    conversation.read_replies(&bytes);
                }
            }
            chunks.extend(conversation.read_requests(&[]));
            prop_assert_eq!(chunks.into_iter().flat_map(|chunk| chunk.bytes).collect::<Vec<u8>>(), sent);
        }
    }
}
