//! Server replies.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A RESP2 value. Replies from all services use this type.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reply {
    /// A status, such as `OK`.
    Status(String),
    /// An error: its code is the first word, such as `ERR`, `WRONGTYPE`, `READONLY`.
    Error(String),
    /// An integer.
    Integer(i64),
    /// A binary-safe string.
    Bulk(#[serde(with = "super::bytes::text_or_array")] Vec<u8>),
    /// The null bulk string.
    Nil,
    /// The null array, which EXEC returns when a watched key has changed.
    NilArray,
    /// An array. Untagged, so that the deepest reply of a script fits the nesting limit of `serde_json`.
    #[serde(untagged)]
    Array(Vec<Reply>),
}

impl Reply {
    /// Returns the status `OK`.
    pub fn ok() -> Reply {
        Reply::Status("OK".into())
    }

    /// Creates a bulk string.
    pub fn bulk(text: impl AsRef<[u8]>) -> Reply {
        Reply::Bulk(text.as_ref().to_vec())
    }

    /// Returns the error code, or `None` if the reply is not an error.
    pub fn error_code(&self) -> Option<&str> {
        match self {
            Reply::Error(text) => text.split(' ').next(),
            _ => None,
        }
    }

    /// Returns whether this error is due to the server's condition, so that the same command could succeed later.
    pub fn is_transient_error(&self) -> bool {
        const CODES: [&str; 11] = [
            "ASK",
            "BUSY",
            "CLUSTERDOWN",
            "LOADING",
            "MASTERDOWN",
            "MISCONF",
            "MOVED",
            "NOREPLICAS",
            "OOM",
            "READONLY",
            "TRYAGAIN",
        ];
        self.error_code().is_some_and(|code| CODES.contains(&code))
    }

    /// Converts a status, an integer or a UTF-8 bulk string to a string.
    pub fn text(&self) -> Option<String> {
        match self {
            Reply::Status(text) => Some(text.clone()),
            Reply::Bulk(bytes) => String::from_utf8(bytes.clone()).ok(),
            Reply::Integer(number) => Some(number.to_string()),
            _ => None,
        }
    }

    /// Converts an integer or a numeric bulk string to an integer.
    pub fn integer(&self) -> Option<i64> {
        match self {
            Reply::Integer(number) => Some(*number),
            Reply::Bulk(bytes) => std::str::from_utf8(bytes).ok()?.parse().ok(),
            _ => None,
        }
    }
}

/// Formats on one line in redis-cli style: `OK`, `(error) READONLY ...`, `(integer) 1`, `"text"`, `(nil)`.
impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reply::Status(text) => f.write_str(text),
            Reply::Error(text) => write!(f, "(error) {text}"),
            Reply::Integer(number) => write!(f, "(integer) {number}"),
            Reply::Bulk(bytes) => write_quoted(f, bytes),
            Reply::Nil | Reply::NilArray => f.write_str("(nil)"),
            Reply::Array(items) => {
                f.write_str("[")?;
                for (index, item) in items.iter().enumerate() {
                    if index > 0 {
                        f.write_str(", ")?;
                    }
                    write!(f, "{item}")?;
                }
                f.write_str("]")
            }
        }
    }
}

/// Writes a command argument, quoting it only if necessary.
pub(super) fn write_arg(f: &mut fmt::Formatter<'_>, arg: &[u8]) -> fmt::Result {
    let plain = |byte: &u8| byte.is_ascii_graphic() && !matches!(byte, b'"' | b'\'' | b'\\');
    match std::str::from_utf8(arg) {
        Ok(text) if !arg.is_empty() && arg.iter().all(plain) => f.write_str(text),
        _ => write_quoted(f, arg),
    }
}

fn write_quoted(f: &mut fmt::Formatter<'_>, bytes: &[u8]) -> fmt::Result {
    f.write_str("\"")?;
    for chunk in bytes.utf8_chunks() {
        for char in chunk.valid().chars() {
            match char {
                '"' => f.write_str("\\\"")?,
                '\\' => f.write_str("\\\\")?,
                '\n' => f.write_str("\\n")?,
                '\r' => f.write_str("\\r")?,
                '\t' => f.write_str("\\t")?,
                char if char.is_control() => write!(f, "\\x{:02x}", char as u32)?,
                char => write!(f, "{char}")?,
            }
        }
        for byte in chunk.invalid() {
            write!(f, "\\x{byte:02x}")?;
        }
    }
    f.write_str("\"")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Command;

    #[test]
    fn commands_and_replies_print_as_redis_cli_shows_them() {
        let command = Command::new(["SET", "lock", "a b", "NX"]);
        assert_eq!(command.to_string(), "SET lock \"a b\" NX");
        let reply = Reply::Array(vec![Reply::Integer(1), Reply::bulk("锁"), Reply::Nil]);
        assert_eq!(reply.to_string(), "[(integer) 1, \"锁\", (nil)]");
        assert_eq!(Reply::Bulk(vec![b'a', 0xff, b'\n']).to_string(), "\"a\\xff\\n\"");
        assert_eq!(Reply::Error("READONLY You".into()).error_code(), Some("READONLY"));
    }
}
