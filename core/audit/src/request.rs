//! A client's command, together with the commands that its script ran.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::{Bytes, Command, key_positions};

/// A shorter value, such as `1` or `locked`, does not tell one client from another.
pub(super) const MIN_TOKEN_BYTES: usize = 8;

/// A token of at least this length does not occur inside another value by chance.
const MIN_PACKED_TOKEN_BYTES: usize = 16;

/// The position of the name in any command.
pub(super) const NAME_INDEX: usize = 0;

/// The positions in `EVAL script numkeys key ... value ...`, which `EVALSHA` and `FCALL` share.
pub(super) const SCRIPT_INDEX: usize = 1;
pub(super) const KEY_COUNT_INDEX: usize = 2;
pub(super) const FIRST_SCRIPT_KEY_INDEX: usize = 3;

/// The position of the value in a plain command, such as `SET key value`.
pub(super) const PLAIN_VALUE_INDEX: usize = 2;

/// One atomic step of the server.
#[derive(Debug)]
pub(super) struct Request {
    /// The line number of the command.
    pub line: u64,
    pub at: Time,
    pub database: u32,
    /// The client's address, which identifies its connection.
    pub source: Arc<str>,
    pub command: Command,
    /// What the script ran. It is empty if the server did not have the script, or if the log lacks these lines.
    pub inner: Vec<Command>,
    pub is_script: bool,
    pub is_in_transaction: bool,
    /// The indices of the commands that ran on each key. A script's own keys are present even if none did.
    /// It is empty until [`Request::indexed`] is called.
    pub accesses: BTreeMap<Bytes, Vec<usize>>,
}

impl Request {
    /// Fills in `accesses`, once all the commands of the script are known.
    pub fn indexed(self) -> Request {
        let mut accesses: BTreeMap<Bytes, Vec<usize>> = BTreeMap::new();
        if self.is_script {
            for key in keys(&self.command) {
                accesses.insert(key.clone(), Vec::new());
            }
        }
        for (index, command) in self.commands().iter().enumerate() {
            let name = command.name();
            // `WATCH` and a blocking pop name a key, but neither reads nor writes a lease.
            if name == "WATCH" || Command::is_blocking_pop(&name) {
                continue;
            }
            for key in keys(command) {
                accesses.entry(key.clone()).or_default().push(index);
            }
        }
        Request { accesses, ..self }
    }

    /// Returns the commands that ran: those of the script, or else the client's own.
    fn commands(&self) -> &[Command] {
        if self.is_script { &self.inner } else { std::slice::from_ref(&self.command) }
    }

    /// Returns the keys that the request names or touches.
    pub fn keys(&self) -> impl Iterator<Item = &Bytes> {
        self.accesses.keys()
    }

    /// Returns the commands that ran on `key`, in order.
    pub fn commands_on(&self, key: &Bytes) -> Vec<&Command> {
        self.accesses.get(key).into_iter().flatten().map(|index| &self.commands()[*index]).collect()
    }

    /// Returns the index of the first argument after the keys.
    pub fn first_value_index(&self) -> usize {
        let first = match self.script_key_count() {
            Some(count) => count.saturating_add(FIRST_SCRIPT_KEY_INDEX),
            None => PLAIN_VALUE_INDEX,
        };
        first.min(self.command.args().len())
    }

    fn script_key_count(&self) -> Option<usize> {
        if !self.is_script {
            return None;
        }
        self.command.arg(KEY_COUNT_INDEX)?.parse().ok()
    }

    fn values(&self) -> &[Bytes] {
        &self.command.args()[self.first_value_index()..]
    }

    /// Returns whether `token` is an argument, or is packed into an argument of a script.
    pub fn presents(&self, token: &Bytes) -> bool {
        let may_be_packed = self.is_script && token.len() >= MIN_PACKED_TOKEN_BYTES;
        self.values().iter().any(|value| value == token || (may_be_packed && contains_token(value, token)))
    }

    /// Returns the longest argument that may be an owner token, if there is one.
    pub fn token(&self) -> Option<&Bytes> {
        self.values().iter().filter(|value| may_be_token(value)).max_by_key(|value| value.len())
    }

    /// Returns what two uses of the same code have in common: the script or function, or else the command's name.
    pub fn shape(&self) -> String {
        if let Some(digest) = self.command.script_digest() {
            return digest;
        }
        match self.command.arg(SCRIPT_INDEX) {
            Some(function) if self.is_script => function.to_owned(),
            _ => self.command.name(),
        }
    }
}

/// Returns whether `token` is a part of `value`. If a digit follows it, the part belongs to another client's token:
/// `worker-1` is not in `worker-12`.
fn contains_token(value: &Bytes, token: &Bytes) -> bool {
    value.windows(token.len()).enumerate().any(|(start, part)| {
        let next_byte = value.get(start + token.len());
        part == token.as_slice() && !next_byte.is_some_and(u8::is_ascii_digit)
    })
}

/// Returns whether a value is long enough to be an owner token, and is not a number such as a TTL or a time.
fn may_be_token(value: &Bytes) -> bool {
    value.len() >= MIN_TOKEN_BYTES && !value.iter().all(u8::is_ascii_digit)
}

fn keys(command: &Command) -> impl Iterator<Item = &Bytes> {
    key_positions(command.args()).into_iter().flatten().map(|index| &command.args()[index])
}
