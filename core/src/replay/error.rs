//! Errors from parsing a replay code.

use std::fmt;

use super::{MAX_CODE_BYTES, VERSION};
use crate::i18n::{Language, Text};
use crate::tr;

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
                tr!("not a replay code", "这不是重放码")
            }
            ReplayCodeError::TooLong => tr!(
                "replay code is too long (at most {max} characters)",
                "重放码过长（最多 {max} 个字符）",
                max = MAX_CODE_BYTES as u64
            ),
            ReplayCodeError::UnsupportedVersion { version } => tr!(
                "unsupported replay code version {version} (this build reads version {supported})",
                "不支持版本为 {version} 的重放码（本程序支持版本 {supported}）",
                version,
                supported = VERSION
            ),
            ReplayCodeError::InvalidCharacter { at } => {
                tr!(
                    "invalid character at position {at} of the replay code",
                    "重放码的第 {at} 个字符无效",
                    at = *at as u64
                )
            }
            ReplayCodeError::Corrupted => {
                tr!("replay code is truncated or corrupted", "重放码已被截断或损坏")
            }
            ReplayCodeError::Malformed => tr!("malformed replay code", "重放码格式有误"),
        }
    }

    /// Returns a suggested fix.
    pub fn hint(&self) -> Text {
        match self {
            ReplayCodeError::UnsupportedVersion { .. } => tr!("upgrade Locklab", "请使用更新版本的 Locklab"),
            ReplayCodeError::MissingPrefix | ReplayCodeError::InvalidCharacter { .. } => tr!(
                "a replay code starts with L{supported}-; copy it from the last line of a report or the end of a shared link",
                "重放码以 L{supported}- 开头，可从报告的最后一行或分享链接的末尾复制",
                supported = VERSION
            ),
            ReplayCodeError::TooLong | ReplayCodeError::Corrupted | ReplayCodeError::Malformed => {
                tr!("copy the entire code again", "请重新复制完整的重放码")
            }
        }
    }
}

impl fmt::Display for ReplayCodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}
