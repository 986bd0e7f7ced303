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
        /// `ttl=5s`: the lease duration of this acquisition.
        ttl: Option<Span>,
        /// `cancel=1s`: abandons the call after this time. Zero cancels it before anything is sent.
        cancel: Option<Span>,
    },
    /// `unlock`: releases the lock.
    Unlock {
        /// An index into the client's locks.
        slot: u8,
        /// `cancel=1s`: abandons the call after this time. Zero cancels it before anything is sent.
        cancel: Option<Span>,
    },
    /// `extend`: renews the lease once.
    Extend {
        /// An index into the client's locks.
        slot: u8,
        /// `ttl=5s`: the new lease duration.
        ttl: Option<Span>,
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

impl Step {
    /// Returns a `lock` step without options.
    pub const fn lock(slot: u8) -> Step {
        Step::Lock { slot, ttl: None, cancel: None }
    }

    /// Returns an `unlock` step without options.
    pub const fn unlock(slot: u8) -> Step {
        Step::Unlock { slot, cancel: None }
    }

    /// Returns the `ttl` option.
    pub fn ttl(self) -> Option<Span> {
        match self {
            Step::Lock { ttl, .. } | Step::Extend { ttl, .. } => ttl,
            _ => None,
        }
    }

    /// Returns the `cancel` option.
    pub fn cancel(self) -> Option<Span> {
        match self {
            Step::Lock { cancel, .. } | Step::Unlock { cancel, .. } => cancel,
            _ => None,
        }
    }

    /// Iterates over the durations in the step.
    pub fn durations_mut(&mut self) -> impl Iterator<Item = &mut Span> {
        let durations = match self {
            Step::Lock { ttl, cancel, .. } => [ttl.as_mut(), cancel.as_mut()],
            Step::Unlock { cancel: span, .. } | Step::Extend { ttl: span, .. } => [span.as_mut(), None],
            Step::Work(span) => [Some(span), None],
            Step::Check { .. } | Step::Read | Step::Write | Step::Atomic | Step::Call => [None, None],
        };
        durations.into_iter().flatten()
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, slot) = match self {
            Step::Lock { slot, .. } => ("lock", *slot),
            Step::Extend { slot, .. } => ("extend", *slot),
            Step::Unlock { slot, .. } => ("unlock", *slot),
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
        }?;
        let options = [("ttl", self.ttl()), ("cancel", self.cancel())];
        options.into_iter().try_for_each(|(name, value)| value.map_or(Ok(()), |value| write!(f, " {name}={value}")))
    }
}
