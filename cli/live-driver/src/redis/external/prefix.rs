//! The prefix of a run's keys and channels on an external server.

use std::hash::{BuildHasher, RandomState};

use locklab_core::tr;

use crate::error::LiveError;
use crate::net::endpoint::shell_word;

/// The punctuation that means nothing in a hash tag, a `SCAN` pattern, a Lua string or a quoted shell word.
const PUNCTUATION: &str = ":_-./@#|+=";

/// The part of the prefix that all runs share. Each adds a random part, so it cannot reach other keys with this prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyPrefix(String);

impl KeyPrefix {
    /// Checks the user's prefix.
    ///
    /// # Errors
    /// Fails if it is empty, or has a character that could change a key's hash slot or match other keys.
    pub fn parse(text: &str) -> Result<KeyPrefix, LiveError> {
        if !text.is_empty() && text.chars().all(|char| char.is_alphanumeric() || PUNCTUATION.contains(char)) {
            return Ok(KeyPrefix(text.to_owned()));
        }
        let message = tr!("--key-prefix must consist of letters, digits and {punctuation}", punctuation = PUNCTUATION);
        Err(LiveError::invalid_input(message).with_hint(tr!("for the ACL rule ~team:*, use `--key-prefix team:`")))
    }

    /// Generates a run's prefix, with 48 random bits. Adding it does not change the hash slot of any key.
    ///
    /// The prefix has no braces, so it does not affect hash tags. Its CRC16 is zero, which is also the initial state of
    /// the checksum, so it does not affect the slot of a key without a tag either.
    pub(crate) fn for_new_run(&self) -> String {
        let random = RandomState::new();
        (0..u64::MAX)
            .map(|attempt| format!("{}{:012x}:", self.0, random.hash_one(attempt) >> 16))
            .find(|prefix| crc16::State::<crc16::XMODEM>::calculate(prefix.as_bytes()) == 0)
            .expect("one in 65,536 candidates has the checksum zero")
    }

    /// Returns the pattern that matches the keys of every run.
    pub(crate) fn pattern(&self) -> String {
        format!("{}*", self.0)
    }

    /// Returns the equivalent CLI flag, with a leading space, unless this is the default.
    pub(crate) fn cli_flags(&self) -> String {
        if *self == KeyPrefix::default() { String::new() } else { format!(" --key-prefix {}", shell_word(&self.0)) }
    }
}

impl Default for KeyPrefix {
    fn default() -> KeyPrefix {
        KeyPrefix("locklab:".to_owned())
    }
}
