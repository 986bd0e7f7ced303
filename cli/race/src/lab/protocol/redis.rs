//! Parses Redis traffic into [`Chunk`]s, one for each command. A [step](crate::Step) is a command such as
//! `GET` or `SET`, or the `EXEC` that runs a whole `MULTI` block.
//!
//! The application talks to a temporary Redis without a password. That server would reject `AUTH`, so the command is
//! replaced by a `SELECT` of the current database, which also replies `OK`.

use std::collections::BTreeSet;

use locklab_core::wire::{self, Command, CommandFlags, CommandSpec, key_positions};
use locklab_live_driver::toolkit::{Decoder, Frame, HOUSEKEEPING, encode_command};

use super::{Chunk, ChunkRole, Parser, ProtocolMessage, variant_of};
use crate::conditions::Protocol;
use crate::step::{Access, Key, MULTI, ReplyKind};
use crate::touch::Touch;

/// Like [`HOUSEKEEPING`], these commands are not steps, because no other client can observe their effect.
const UNOBSERVABLE: &str = "ACL DISCARD FUNCTION MULTI RESET SCRIPT TIME UNWATCH WAIT WAITAOF";

#[derive(Default)]
pub struct RedisDecoder {
    requests: Decoder,
    replies: Decoder,
    database: u32,
    /// The open `MULTI` block.
    transaction: Option<Transaction>,
    /// Whether the connection has subscribed, after which some arrays are not replies.
    has_subscribed: bool,
    /// Whether either side has sent something that is not RESP.
    has_parse_error: bool,
}

#[derive(Default)]
struct Transaction {
    commands: Vec<ProtocolMessage>,
    keys: Vec<Key>,
}

impl Parser for RedisDecoder {
    fn protocol(&self) -> Protocol {
        Protocol::Redis
    }

    fn read_requests(&mut self, bytes: &[u8]) -> Vec<Chunk> {
        self.requests.feed(bytes);
        let mut chunks = Vec::new();
        loop {
            match self.requests.frame() {
                Ok(Some(frame)) => chunks.push(self.read_command(frame)),
                Ok(None) => return chunks,
                Err(_) => {
                    self.has_parse_error = true;
                    return chunks;
                }
            }
        }
    }

    fn read_replies(&mut self, bytes: &[u8]) -> Vec<ReplyKind> {
        let mut replies = Vec::new();
        if !self.has_parse_error {
            self.replies.feed(bytes);
        }
        while !self.has_parse_error {
            match self.replies.frame() {
                Ok(Some(frame)) if self.is_push(&frame) => {}
                Ok(Some(frame)) => replies.push(reply_kind(&frame.value)),
                Ok(None) => break,
                Err(_) => {
                    self.has_parse_error = true;
                    replies.push(ReplyKind::Data);
                }
            }
        }
        replies
    }

    fn fallback(&self) -> Option<Protocol> {
        self.has_parse_error.then_some(Protocol::Redis)
    }

    fn take_rest(&mut self) -> Vec<u8> {
        self.requests.take_rest()
    }
}

impl RedisDecoder {
    fn read_command(&mut self, frame: Frame) -> Chunk {
        let command = frame.command().unwrap_or_else(|_| Command::new([""; 0]));
        let name = command.name();
        // Redis ignores an empty command.
        let mut chunk = Chunk { bytes: frame.bytes, has_reply: !name.is_empty(), ..Chunk::default() };
        match name.as_str() {
            "" => {}
            "AUTH" | "HELLO" => self.remove_login(&command, &mut chunk),
            "SELECT" => self.database = command.arg(1).and_then(|number| number.parse().ok()).unwrap_or(self.database),
            "MULTI" => self.transaction = Some(Transaction::default()),
            "DISCARD" => self.transaction = None,
            "EXEC" => {
                let Transaction { commands, keys } = self.transaction.take().unwrap_or_default();
                chunk.role = block_as_step(commands).map_or(ChunkRole::Housekeeping, ChunkRole::Step);
                chunk.keys = keys;
                chunk.ends_block = true;
            }
            _ if name.ends_with("SUBSCRIBE") => {
                // Subscribing is a step, because a message that is published before it is missed.
                let is_unsubscribe = name.contains("UN");
                if !is_unsubscribe {
                    self.assign_role(&command, &mut chunk);
                    // The arguments are channels, so there are no keys to observe.
                    chunk.keys.clear();
                }
                self.has_subscribed = true;
                // `is_push` skips the server's confirmation, so no reply is expected.
                chunk.has_reply = false;
            }
            _ if HOUSEKEEPING.split(' ').chain(UNOBSERVABLE.split(' ')).any(|known| known == name) => {}
            _ => self.assign_role(&command, &mut chunk),
        }
        let mut seen = BTreeSet::new();
        chunk.keys.retain(|key| seen.insert(key.clone()));
        chunk
    }

    /// Makes `chunk` a step or a blocking read, or adds its command to the open `MULTI` block.
    fn assign_role(&mut self, command: &Command, chunk: &mut Chunk) {
        let name = command.name();
        let keys = self.keys(command);
        let digest = command.script_digest();
        let is_script = digest.is_some() || name.starts_with("FCALL");
        // A conditional command can refuse to write, as an attempt to take a lock does.
        let is_conditional = is_script || name.ends_with("NX") || argument_position(command, "NX").is_some();
        let verb = if digest.is_some() { "EVAL".to_owned() } else { name.clone() };
        let message = ProtocolMessage {
            object: keys.first().map(Key::text).unwrap_or_default(),
            // Tells different scripts on one key apart, and `SET NX` from a plain `SET`.
            variant: variant_of(digest.as_deref().unwrap_or(if is_conditional { "NX" } else { "" })),
            touches: touches(command, &verb, &keys),
            access: match name.as_str() {
                "WATCH" => Access::Begin,
                "PUBLISH" | "SPUBLISH" => Access::Write,
                _ if is_script && keys.is_empty() => Access::Unknown,
                // Even `SET` starts as a read. It becomes `Write` once its reply or its keys show that it has written.
                _ => Access::Read,
            },
            is_conditional,
            verb,
        };
        match &mut self.transaction {
            Some(transaction) => {
                transaction.commands.push(message);
                transaction.keys.extend(keys);
            }
            None if is_blocking(command) => chunk.role = ChunkRole::BlockingRead,
            None => {
                chunk.role = ChunkRole::Step(message);
                chunk.keys = keys;
            }
        }
    }

    /// Returns the keys of a command. For one that [`key_positions`] does not know, it guesses the first key.
    fn keys(&self, command: &Command) -> Vec<Key> {
        let args = command.args();
        let positions: Vec<usize> = match key_positions(args) {
            Some(positions) => positions.collect(),
            None => vec![1],
        };
        let names = positions.into_iter().filter_map(|position| args.get(position));
        names.map(|name| Key { database: self.database, name: name.to_vec() }).collect()
    }

    /// Replaces `AUTH [user] password` by a `SELECT`, and removes `AUTH user password` from a `HELLO`.
    fn remove_login(&self, command: &Command, chunk: &mut Chunk) {
        let mut args = command.args().to_vec();
        match argument_position(command, "AUTH") {
            Some(0) => {
                chunk.password = args.pop().map(|password| password.to_string_lossy());
                chunk.bytes = encode_command(&Command::new(["SELECT", &self.database.to_string()]));
            }
            Some(position) if position + 2 < args.len() => {
                chunk.password =
                    args.drain(position..=position + 2).next_back().map(|password| password.to_string_lossy());
                chunk.bytes = encode_command(&args.into_iter().collect());
            }
            _ => {}
        }
    }

    /// Returns whether a frame is a pub/sub message or another push, which answers no chunk.
    fn is_push(&self, frame: &Frame) -> bool {
        let wire::Reply::Array(items) = &frame.value else { return false };
        let kind = items.first().and_then(wire::Reply::text).unwrap_or_default();
        frame.is_push || (self.has_subscribed && (kind.ends_with("subscribe") || kind.ends_with("message")))
    }
}

/// Returns a [`Touch`] for each key that a command may read or write. A script is assumed to use only its `KEYS`.
fn touches(command: &Command, verb: &str, keys: &[Key]) -> Vec<Touch> {
    let name = command.name();
    let flags = CommandSpec::find(name.as_bytes()).map(|spec| spec.flags);
    let only_listens = name == "WATCH" || name.ends_with("SUBSCRIBE");
    let is_write = !only_listens && !flags.is_some_and(CommandFlags::is_read_only);
    let touch = |object: &str| Touch { is_write, ..Touch::read(verb, object) };
    let names_channel = matches!(name.as_str(), "PUBLISH" | "SPUBLISH" | "SUBSCRIBE" | "SSUBSCRIBE");
    let has_known_keys = !keys.is_empty()
        && (names_channel || key_positions(command.args()).is_some())
        && !flags.is_some_and(CommandFlags::reaches_other_database);
    let mut touches: Vec<Touch> = keys.iter().map(|key| touch(&key.text())).collect();
    if !has_known_keys {
        // An empty name stands for any key.
        touches.push(touch(""));
    }
    touches
}

/// Returns the step that runs the commands of a `MULTI` block, unless there are none.
fn block_as_step(mut commands: Vec<ProtocolMessage>) -> Option<ProtocolMessage> {
    if commands.len() <= 1 {
        return commands.pop();
    }
    let verbs: Vec<&str> = commands.iter().map(|command| command.verb.as_str()).collect();
    let variant = variant_of(&verbs.join(" "));
    let touches = commands.iter().flat_map(|command| command.touches.clone()).collect();
    Some(ProtocolMessage { verb: MULTI.to_owned(), variant, touches, ..commands.swap_remove(0) })
}

fn argument_position(command: &Command, word: &str) -> Option<usize> {
    command.args().iter().position(|arg| arg.eq_ignore_ascii_case(word.as_bytes()))
}

fn is_blocking(command: &Command) -> bool {
    let name = command.name();
    Command::is_blocking_pop(&name) || (name.starts_with("XREAD") && argument_position(command, "BLOCK").is_some())
}

fn reply_kind(reply: &wire::Reply) -> ReplyKind {
    match reply {
        wire::Reply::Error(_) => ReplyKind::Error,
        wire::Reply::Nil | wire::Reply::NilArray => ReplyKind::Nil,
        _ if *reply == wire::Reply::ok() => ReplyKind::Confirmed,
        _ => ReplyKind::Data,
    }
}

#[cfg(test)]
mod tests {
    use super::super::Conversation;
    use super::super::tests::labels;
    use super::*;

    fn encode(lines: &str) -> Vec<u8> {
        lines.split("; ").flat_map(|line| encode_command(&Command::parse(line).unwrap())).collect()
    }

    #[test]
    fn a_transaction_is_one_step_and_housekeeping_is_none() {
        let commands = encode("PING; GET a; MULTI; SET b 1; INCR c; EXEC; EVALSHA ff 1 lock token; BRPOP jobs 1");
        assert_eq!(labels(&mut Conversation::with_redis(), &commands), ["GET a", "MULTI b", "EVAL lock"]);
    }

    #[test]
    fn a_step_touches_every_key_of_its_block_and_an_unknown_command_may_touch_any() {
        let chunks =
            RedisDecoder::default().read_requests(&encode("MULTI; MGET a b; ZADD c 1 x; EXEC; UNKNOWN.MOVE d e x"));
        let steps = chunks
            .into_iter()
            .filter_map(|chunk| if let ChunkRole::Step(step) = chunk.role { Some(step) } else { None });
        let touches: Vec<(String, bool)> =
            steps.flat_map(|step| step.touches).map(|touch| (touch.object, touch.is_write)).collect();
        assert_eq!(
            touches,
            [("a", false), ("b", false), ("c", true), ("d", true), ("", true)]
                .map(|(key, is_write)| (key.to_owned(), is_write))
        );
    }

    #[test]
    fn no_password_reaches_the_server() {
        let chunks = RedisDecoder::default()
            .read_requests(&encode("SELECT 2; AUTH ann secret; HELLO 3 AUTH ann secret SETNAME x"));
        let forwarded: Vec<u8> = chunks.iter().flat_map(|chunk| chunk.bytes.clone()).collect();
        assert_eq!(forwarded, encode("SELECT 2; SELECT 2; HELLO 3 SETNAME x"));
        assert!(chunks[1..].iter().all(|chunk| chunk.password.as_deref() == Some("secret")));
    }

    #[test]
    fn a_published_message_is_not_a_reply() {
        let mut redis = RedisDecoder::default();
        redis.read_requests(&encode("SUBSCRIBE c; PING"));
        assert_eq!(redis.read_replies(&encode("subscribe c 1; message c hello; pong x")), [ReplyKind::Data]);
    }
}
