//! The steps that a scenario can give a client.

use std::fmt;

use crate::time::Span;

/// One step of a client. Most clients have a single lock, in slot 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Step {
    /// `lock`: acquires or re-enters the lock. By default, a failure skips the remaining steps.
    Lock {
        /// An index into the client's locks.
        slot: u8,
    },
    /// `unlock`: releases the lock.
    Unlock {
        /// An index into the client's locks.
        slot: u8,
    },
    /// `check`: queries the lock service and aborts if the client no longer holds the lock.
    Check {
        /// An index into the client's locks.
        slot: u8,
    },
    /// `read`: reads the resource.
    Read,
    /// A duration such as `3s`: works for that long.
    Work(Span),
    /// `write`: writes a new value computed from the last read.
    Write,
    /// `atomic`: performs an atomic read-modify-write on the resource.
    Atomic,
    /// `call`: causes a side effect in an external system that has no guard.
    Call,
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, slot) = match self {
            Step::Lock { slot } => ("lock", *slot),
            Step::Unlock { slot } => ("unlock", *slot),
            Step::Check { slot } => ("check", *slot),
            Step::Read => ("read", 0),
            Step::Work(span) => return span.fmt(f),
            Step::Write => ("write", 0),
            Step::Atomic => ("atomic", 0),
            Step::Call => ("call", 0),
        };
        match slot {
            0 => f.write_str(name),
            slot => write!(f, "{name} {}", slot + 1),
        }
    }
}
