//! Replay codes: short strings that reproduce a run exactly.
//!
//! A code holds the scenario, the lock, the overrides and the choices, plus a checksum of the history to detect a
//! replay that diverges. Reports, `locklab replay` and links to the web page all use the same format:
//!
//! ```text
//! code    = "L" version "-" base64url(payload)
//! payload = compression flag | body (deflated if that is shorter) | first 4 bytes of the SHA-256 of both
//! body    = scenario | lock | overrides | choices | history checksum
//! ```
//!
//! Parsing takes bounded time and memory, so it is safe on untrusted input.

mod bytes;
mod codec;
mod error;

pub use error::AddressError;

use std::fmt;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::choices::{Choices, Taken};
use crate::i18n::Text;
use crate::tr;

/// The format version that this build writes.
pub const VERSION: u32 = 1;

/// The maximum compressed size of an embedded scenario in bytes. Larger scenarios are referenced by path.
pub const MOST_INSIDE: usize = 8 * 1024;

/// The maximum length of a replay code in bytes.
pub const MOST_TEXT: usize = 256 * 1024;

/// A decoded replay code. Use `Display` and `FromStr` to convert it to and from text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Address {
    /// The scenario.
    pub scenario: ScenarioAddress,
    /// The lock's canonical name.
    pub lock: String,
    /// The parameter overrides, in the order of application.
    pub changes: Vec<Change>,
    /// The run's choices.
    pub choices: ChoicesAddress,
    /// The checksum of the original run's history.
    pub check: Check,
}

impl From<Address> for String {
    fn from(code: Address) -> String {
        code.to_string()
    }
}

impl TryFrom<String> for Address {
    type Error = AddressError;

    fn try_from(text: String) -> Result<Address, AddressError> {
        text.parse()
    }
}

/// A parameter override: `--set KEY=VALUE`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The key; see [`crate::scenario::set`].
    pub key: String,
    /// The unparsed value.
    pub value: String,
}

impl Change {
    /// Returns the note that lists the overrides under a scenario's title.
    pub fn told(changes: &Text) -> Text {
        tr!("Overrides: {changes}", "参数覆盖：{changes}", changes)
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} = {}", self.key, self.value)
    }
}

/// The scenario of a replay code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ScenarioAddress {
    /// A built-in scenario.
    BuiltIn {
        /// The name, such as `expiry/gc-pause`.
        name: String,
        /// The checksum of the source.
        check: Check,
    },
    /// A scenario that is embedded in the code.
    Inside {
        /// The name.
        name: String,
        /// The TOML source.
        text: String,
    },
    /// A file that is too large to embed.
    File {
        /// The path, as given by the user.
        path: String,
        /// The checksum of the source.
        check: Check,
    },
}

/// A serializable description of a run's [`Choices`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChoicesAddress {
    /// The default at every choice point.
    #[default]
    Defaults,
    /// Random choices from this seed.
    Seed(u64),
    /// These recorded choices, and the default elsewhere.
    Taken(Vec<Taken>),
}

/// The first 48 bits of a SHA-256 hash. Detects accidental changes, but not tampering.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Check(pub [u8; 6]);

impl Check {
    /// Computes the checksum of `bytes`.
    pub fn of(bytes: impl AsRef<[u8]>) -> Check {
        let digest = Sha256::digest(bytes);
        let mut check = [0; 6];
        check.copy_from_slice(&digest[..6]);
        Check(check)
    }
}

impl ScenarioAddress {
    /// Refers to a built-in scenario.
    pub fn built_in(name: &str, text: &str) -> ScenarioAddress {
        ScenarioAddress::BuiltIn { name: name.to_owned(), check: Check::of(text) }
    }

    /// Embeds a user's scenario, or refers to `path` if the scenario is too large.
    pub fn of(path: &str, text: &str) -> ScenarioAddress {
        if bytes::deflated(text.as_bytes()).len() <= MOST_INSIDE {
            ScenarioAddress::Inside { name: path.to_owned(), text: text.to_owned() }
        } else {
            ScenarioAddress::File { path: path.to_owned(), check: Check::of(text) }
        }
    }

    /// Returns the scenario's name or path.
    pub fn name(&self) -> &str {
        match self {
            ScenarioAddress::BuiltIn { name, .. } | ScenarioAddress::Inside { name, .. } => name,
            ScenarioAddress::File { path, .. } => path,
        }
    }
}

impl ChoicesAddress {
    /// Creates the [`Choices`] for a new run.
    pub fn choices(&self) -> Choices {
        match self {
            ChoicesAddress::Defaults => Choices::scripted(),
            ChoicesAddress::Seed(seed) => Choices::seeded(*seed),
            ChoicesAddress::Taken(taken) => Choices::replayed(taken.clone()),
        }
    }
}

#[cfg(test)]
mod tests;
//@ MOST_INSIDE MAX_EMBEDDED_BYTES, MOST_TEXT MAX_CODE_BYTES, Address ReplayCode, ScenarioAddress ScenarioRef, ChoicesAddress ChoiceSpec, Change Override, changes overrides, Check Checksum, check checksum, told note, Inside Embedded, ChoicesAddress.Taken Recorded, taken recorded, Check.of new, ScenarioAddress.of custom
