//! Errors from parsing a replay code.

use std::fmt;

use locklab_i18n::{Language, Text, tr};

use super::{MAX_CODE_BYTES, VERSION};

/// An error from parsing a replay code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReplayCodeError {
    /// The `L<version>-` prefix is missing.
    MissingPrefix,
    /// The input exceeds [`MAX_CODE_BYTES`].
    TooLong,
    /// The code was written by a newer version of Locklab.
    UnsupportedVersion {
        /// The code's format version.
        version: u32,
    },
    /// The code contains a character outside the base64url alphabet.
    InvalidCharacter {
        /// The position in characters, starting at 1.
        at: usize,
    },
    /// The code was truncated or altered.
    Corrupted,
    /// The checksum matches, but the body is invalid.
    Malformed,
}

impl ReplayCodeError {
    /// Returns the error message.
    pub fn message(&self) -> Text {
        match self {
            ReplayCodeError::MissingPrefix => {
                tr!("not a replay code")
            }
            ReplayCodeError::TooLong => {
                tr!("replay code is too long (at most {max} characters)", max = MAX_CODE_BYTES as u64)
            }
            ReplayCodeError::UnsupportedVersion { version } => tr!(
                "unsupported replay code version {version} (this build reads version {supported})",
                version,
                supported = VERSION
            ),
            ReplayCodeError::InvalidCharacter { at } => {
                tr!("invalid character at position {at} of the replay code", at = *at as u64)
            }
            ReplayCodeError::Corrupted => {
                tr!("replay code is truncated or corrupted")
            }
            ReplayCodeError::Malformed => tr!("malformed replay code"),
        }
    }

    /// Returns a suggested fix.
    pub fn hint(&self) -> Text {
        match self {
            ReplayCodeError::UnsupportedVersion { .. } => tr!("upgrade Locklab"),
            ReplayCodeError::MissingPrefix | ReplayCodeError::InvalidCharacter { .. } => tr!(
                "a replay code starts with L{supported}-; copy it from a report made with -v, or the end of a shared link",
                supported = VERSION
            ),
            ReplayCodeError::TooLong | ReplayCodeError::Corrupted | ReplayCodeError::Malformed => {
                tr!("copy the entire code again")
            }
        }
    }
}

impl fmt::Display for ReplayCodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}
