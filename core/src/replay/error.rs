//! Errors from parsing a replay code.

use std::fmt;

use super::{MOST_TEXT, VERSION};
use crate::i18n::{Language, Text};
use crate::tr;

/// An error from parsing a replay code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    /// The `L<version>-` prefix is missing.
    NotAnAddress,
    /// The input exceeds [`MOST_TEXT`].
    TooLong,
    /// The code was written by a newer version of Locklab.
    Newer {
        /// The code's format version.
        version: u32,
    },
    /// The code contains a character outside the base64url alphabet.
    Foreign {
        /// The position in characters, starting at 1.
        at: usize,
    },
    /// The code was truncated or altered.
    Damaged,
    /// The checksum matches, but the body is invalid.
    Senseless,
}

impl AddressError {
    /// Returns the error message.
    pub fn message(&self) -> Text {
        match self {
            AddressError::NotAnAddress => {
                tr!("not a replay code", "这不是重放码")
            }
            AddressError::TooLong => tr!(
                "replay code is too long (at most {most} characters)",
                "重放码过长（最多 {most} 个字符）",
                most = MOST_TEXT as u64
            ),
            AddressError::Newer { version } => tr!(
                "unsupported replay code version {version} (this build reads version {own})",
                "不支持版本为 {version} 的重放码（本程序支持版本 {own}）",
                version,
                own = VERSION
            ),
            AddressError::Foreign { at } => {
                tr!("invalid character at position {at} of the replay code", "重放码的第 {at} 个字符无效", at = *at as u64)
            }
            AddressError::Damaged => {
                tr!("replay code is truncated or corrupted", "重放码已被截断或损坏")
            }
            AddressError::Senseless => tr!("malformed replay code", "重放码格式有误"),
        }
    }

    /// Returns a suggested fix.
    pub fn hint(&self) -> Text {
        match self {
            AddressError::Newer { .. } => tr!("upgrade Locklab", "请使用更新版本的 Locklab"),
            AddressError::NotAnAddress | AddressError::Foreign { .. } => tr!(
                "a replay code starts with L{own}-; copy it from the last line of a report or the end of a shared link",
                "重放码以 L{own}- 开头，可从报告的最后一行或分享链接的末尾复制",
                own = VERSION
            ),
            AddressError::TooLong | AddressError::Damaged | AddressError::Senseless => {
                tr!("copy the entire code again", "请重新复制完整的重放码")
            }
        }
    }
}

impl fmt::Display for AddressError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}
//@ AddressError ReplayCodeError, NotAnAddress MissingPrefix, Newer UnsupportedVersion, Foreign InvalidCharacter, Damaged Corrupted, Senseless Malformed, own supported
//@ most max
