//! Follows a protocol that is unknown or encrypted. A [step](crate::Step) is the first data that the
//! client sends after the server last spoke.

use super::{Chunk, ChunkRole, Parser, ProtocolMessage};
use crate::conditions::Protocol;
use crate::step::{Access, ReplyKind};
use crate::touch::Touch;

/// The longest word that is taken for a command.
const MAX_VERB_LENGTH: usize = 12;

pub struct Opaque {
    protocol: Protocol,
    is_awaiting_reply: bool,
}

impl Opaque {
    pub fn new(protocol: Protocol) -> Opaque {
        Opaque { protocol, is_awaiting_reply: false }
    }
}

impl Parser for Opaque {
    fn protocol(&self) -> Protocol {
        self.protocol
    }

    fn read_requests(&mut self, bytes: &[u8]) -> Vec<Chunk> {
        let chunk = Chunk { bytes: bytes.to_vec(), ..Chunk::default() };
        if self.protocol == Protocol::Encrypted && is_tls_handshake(bytes) {
            return vec![chunk];
        }
        if self.is_awaiting_reply {
            return vec![Chunk { role: ChunkRole::Continuation, ..chunk }];
        }
        self.is_awaiting_reply = true;
        let verb = command_word(bytes).unwrap_or("message").to_owned();
        let touches = vec![Touch::anything(&verb)];
        let message = ProtocolMessage {
            verb,
            object: String::new(),
            variant: 0,
            access: Access::Unknown,
            touches,
            is_conditional: false,
        };
        vec![Chunk { role: ChunkRole::Step(message), has_reply: true, ..chunk }]
    }

    fn read_replies(&mut self, _: &[u8]) -> Vec<ReplyKind> {
        if std::mem::take(&mut self.is_awaiting_reply) { vec![ReplyKind::Data] } else { Vec::new() }
    }
}

/// Returns whether the bytes start a TLS record of the type handshake (0x16) or change-cipher-spec (0x14). The major
/// version, 3, follows the type (RFC 8446, section 5.1).
pub fn is_tls_handshake(bytes: &[u8]) -> bool {
    matches!(bytes, [0x16 | 0x14, 3, ..])
}

/// Returns the first word of a text protocol such as memcached's, but not a lone word, which could be a password.
fn command_word(bytes: &[u8]) -> Option<&str> {
    let length = bytes.iter().take(MAX_VERB_LENGTH + 1).position(|byte| !byte.is_ascii_alphabetic())?;
    str::from_utf8(&bytes[..length]).ok().filter(|word| !word.is_empty() && bytes[length] == b' ')
}
