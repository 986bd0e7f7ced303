//! Strings with placeholders, such as `{key}:fence`.

use std::sync::Arc;

/// A command argument or pattern operand that may contain placeholders.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Template(Box<[Part]>);

/// A segment of a [`Template`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Part {
    /// Literal text.
    Text(Box<str>),
    /// `{key}`: the lock's key.
    Key,
    /// `{key_tag}`: the lock's key as a Redis Cluster hash tag.
    KeyTag,
    /// `{token}`: the owner token of this acquisition.
    Token,
    /// `{client}`: the client's name.
    Client,
    /// `{ttl_ms}`: the lease in milliseconds.
    TtlMillis,
    /// `{ttl_s}`: the lease in whole seconds.
    TtlSeconds,
    /// `{wait_s}`: the caller's wait limit, or else the lease, rounded up to whole seconds and at least 1.
    WaitSeconds,
    /// `{now_ms}`: the client's wall-clock time in milliseconds when the command is sent or its reply is matched.
    NowMillis,
    /// `{until_ms}`: the client's wall clock at the start of this attempt or renewal plus the TTL, in milliseconds.
    UntilMillis,
    /// `{name}`: a reply saved by an earlier line, by variable index.
    Variable(u8),
    /// A declared parameter, by index.
    Parameter(u8, Unit),
    /// `@name`: the source of a Lua script.
    Script(Arc<str>),
    /// `@name` after `EVALSHA`: the script's source and its hexadecimal SHA-1. Only the hash is sent.
    ScriptHash(Arc<str>, Box<str>),
}

/// The unit in which a parameter is rendered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Unit {
    /// No unit, for values other than durations.
    Plain,
    /// Milliseconds (suffix `_ms`).
    Millis,
    /// Whole seconds (suffix `_s`).
    Seconds,
}

impl Part {
    /// Returns whether the value depends on the client's wall clock.
    pub fn is_clock(&self) -> bool {
        matches!(self, Part::NowMillis | Part::UntilMillis)
    }
}

impl Template {
    pub(super) fn new(parts: Vec<Part>) -> Template {
        Template(parts.into())
    }

    /// Returns the segments in order.
    pub fn parts(&self) -> &[Part] {
        &self.0
    }
}
