//! Events reported by lock implementations.

use std::sync::Arc;

use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

use super::Token;
use crate::time::Span;

/// An event from the lock client's point of view, which may disagree with the lock service.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum LockEvent {
    /// An acquisition started.
    Acquiring,
    /// The client read its clock to check that the lease is still valid (the last step of a Redlock acquisition).
    ValidityChecked,
    /// The acquisition succeeded. `valid_for` is the client's estimate of the remaining lease.
    Acquired { token: Option<Token>, valid_for: Option<Span> },
    /// The holder acquired the lock again. `count` is the new hold count, at least 2.
    Reentered { count: u32 },
    /// The acquisition failed and the client stopped trying.
    AcquireFailed { reason: LockFailure },
    /// The client checked whether it still owns the lock.
    OwnershipChecked { is_owner: bool },
    /// A renewal succeeded.
    Renewed { valid_for: Option<Span> },
    /// A renewal failed and may be retried.
    RenewFailed { reason: LockFailure },
    /// The client learned that it no longer owns the lock.
    Lost,
    /// A release started.
    Releasing,
    /// A reentrant acquisition was released. `count` is the remaining hold count.
    ReleasedNested { count: u32 },
    /// The release succeeded.
    Released,
    /// The release had no effect, or its outcome is unknown.
    ReleaseFailed { reason: LockFailure },
    /// The lock definition has a mistake, so the run gets no verdict.
    InvalidValue(InvalidValue),
}

/// A value that a line of a lock definition cannot use.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct InvalidValue {
    /// The 1-based line number.
    pub line: u16,
    /// The value, formatted for display.
    pub found: Arc<str>,
    /// What the line needs the value to be.
    pub usage: ValueUse,
}

/// What a line of a lock definition needs a value to be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ValueUse {
    /// An integer.
    Integer,
    /// A single value, rather than an array.
    Text,
    /// An array with an element at this position.
    Element(i16),
    /// Operands for which the arithmetic has a result.
    Arithmetic,
}

impl InvalidValue {
    /// Returns the error message, with a hint on how to correct the line.
    pub fn message(&self) -> Text {
        let line = self.line.to_string();
        let found = &*self.found;
        match self.usage {
            ValueUse::Integer => tr!(
                "line {line} of the definition needs an integer, but got {found}; to use a part of a value, \
                 write `parts = split {{value}} \"SEPARATOR\"` and then {{parts[0]}}, with its own separator and position",
                line,
                found
            ),
            ValueUse::Text => tr!(
                "line {line} of the definition needs a single value, but got the array {found}; \
                 use an element such as {{reply[0]}}, or a pattern such as `[1, *]`",
                line,
                found
            ),
            ValueUse::Element(position) => tr!(
                "line {line} of the definition needs an array with element {position}, but got {found}; \
                 elements count from 0, and `split` turns text into an array",
                line,
                position = position.to_string(),
                found
            ),
            ValueUse::Arithmetic => {
                tr!(
                    "line {line} of the definition divides by zero or overflows, with the operands {found}",
                    line,
                    found
                )
            }
        }
    }
}

/// The reason that a lock operation failed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LockFailure {
    /// Another client still held the lock when the wait ended.
    Held,
    /// The lease had already expired, by the client's clock, when the operation completed.
    Expired,
    /// Too few nodes agreed.
    NoQuorum,
    /// The client does not hold the lock.
    NotHolder,
    /// The request timed out. The command may or may not have been executed.
    TimedOut,
    /// The connection was refused or reset.
    Disconnected,
    /// The application cancelled the operation. Its commands may or may not have been executed.
    Cancelled,
    /// The server replied with this error code. See also [`LockFailure::UNEXPECTED`].
    Error(Arc<str>),
}

impl LockFailure {
    /// The pseudo error code for a reply that the lock does not handle.
    pub const UNEXPECTED: &str = "UNEXPECTED";

    /// Returns whether the lock's service answered, and turned the client away.
    pub fn is_refusal(&self) -> bool {
        matches!(self, LockFailure::Held | LockFailure::NoQuorum)
    }
}

/// The mode in which a lock is held.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mode {
    /// Excludes all other holders.
    #[default]
    Exclusive,
    /// Allows other shared holders.
    Shared,
}
