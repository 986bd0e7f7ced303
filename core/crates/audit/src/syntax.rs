//! What the position of an argument means in a Redis command. The model of the server supplies the command's effect.
//!
//! Source: the Redis command reference.

use locklab_history::wire::{Bytes, Command, CommandSpec};
use locklab_servers::redis::is_read_only;

/// The position of the first argument after the key, as in `SET key value` and `HGET key field`.
pub(super) const AFTER_KEY: usize = 2;

/// The options that a TTL or an expiry follows.
const EXPIRY_OPTIONS: [&str; 4] = ["EX", "PX", "EXAT", "PXAT"];

const ZADD_OPTIONS: [&str; 6] = ["NX", "XX", "GT", "LT", "CH", "INCR"];

/// The parts of one command.
#[derive(Debug)]
pub(super) struct Syntax {
    pub verb: Verb,
    /// The fields or members that it names. Without any, it concerns the whole key.
    pub members: Vec<Bytes>,
    /// The position of its TTL or expiry.
    pub expiry_index: Option<usize>,
}

/// What a command asks of the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verb {
    Read,
    /// Write only what does not exist, as `SET NX` does.
    Create,
    /// Store a value only if the key exists: `SET XX`.
    Update,
    /// Set only the expiry.
    Expire,
    /// Remove members by their scores, which is how the leases in a sorted set expire.
    Sweep,
    /// Any other write.
    Write,
    /// The model of Redis does not have the command.
    Unknown,
}

impl Syntax {
    /// Parses a command, given its name in upper case.
    pub fn parse(name: &str, command: &Command) -> Syntax {
        let rest = command.args().get(AFTER_KEY..).unwrap_or_default();
        let options = match name {
            "SET" => rest.get(1..).unwrap_or_default(),
            "GETEX" => rest,
            "ZADD" => &rest[..rest.iter().take_while(|word| is_among(word, &ZADD_OPTIONS)).count()],
            _ => &[],
        };
        let verb = match name {
            "SETNX" | "MSETNX" | "HSETNX" | "SADD" => Verb::Create,
            "SET" | "ZADD" if options.iter().any(|word| is_among(word, &["NX"])) => Verb::Create,
            "SET" if options.iter().any(|word| is_among(word, &["XX"])) => Verb::Update,
            "EXPIRE" | "PEXPIRE" | "EXPIREAT" | "PEXPIREAT" => Verb::Expire,
            "ZREMRANGEBYSCORE" => Verb::Sweep,
            _ if is_read_only(command.args()) => Verb::Read,
            _ if is_known(name) => Verb::Write,
            _ => Verb::Unknown,
        };
        let members = match name {
            "HDEL" | "HEXISTS" | "HGET" | "HMGET" | "SADD" | "SISMEMBER" | "SREM" | "ZRANK" | "ZREM" | "ZSCORE" => {
                rest.to_vec()
            }
            "HINCRBY" | "HINCRBYFLOAT" | "HMSET" | "HSET" | "HSETNX" => rest.iter().step_by(2).cloned().collect(),
            // After the options, scores and members alternate.
            "ZADD" | "ZINCRBY" => rest.iter().skip(options.len() + 1).step_by(2).cloned().collect(),
            _ => Vec::new(),
        };
        let expiry_index = if verb == Verb::Expire || matches!(name, "SETEX" | "PSETEX") {
            Some(AFTER_KEY)
        } else {
            let first_option = command.args().len() - options.len();
            options.iter().position(|word| is_among(word, &EXPIRY_OPTIONS)).map(|index| first_option + index + 1)
        };
        Syntax { verb, members, expiry_index }
    }

    /// Returns whether the command can create, renew or release a lease.
    pub fn writes(&self) -> bool {
        !matches!(self.verb, Verb::Read | Verb::Sweep)
    }
}

/// Returns whether the model of Redis has the command with this name in upper case.
pub(super) fn is_known(name: &str) -> bool {
    CommandSpec::find(name.as_bytes()).is_some_and(CommandSpec::is_modelled)
}

pub(super) fn is_among(word: &[u8], names: &[&str]) -> bool {
    names.iter().any(|name| word.eq_ignore_ascii_case(name.as_bytes()))
}
