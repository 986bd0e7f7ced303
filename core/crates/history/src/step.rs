//! The steps that a scenario can give a client.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::time::Span;

/// One step of a client. A *slot* is an index into the client's locks; most clients have a single lock, in slot 0.
///
/// A history file stores a step as it is displayed, such as `unlock 2 cancel=1s` for the lock in slot 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub enum ClientStep {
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
    /// `write`: writes a new value computed from the last read, or from the result of a later update by this client.
    Write,
    /// `atomic`: performs an atomic read-modify-write on the resource.
    Atomic,
    /// `call`: causes a side effect in an external system that has no guard.
    Call,
}

impl ClientStep {
    /// Returns a `lock` step without options.
    pub const fn lock(slot: u8) -> ClientStep {
        ClientStep::Lock { slot, ttl: None, cancel: None }
    }

    /// Returns an `unlock` step without options.
    pub const fn unlock(slot: u8) -> ClientStep {
        ClientStep::Unlock { slot, cancel: None }
    }

    /// Returns the usual steps of a client: lock, read, work for `work`, write and unlock.
    pub const fn read_modify_write(work: Span) -> [ClientStep; 5] {
        [ClientStep::lock(0), ClientStep::Read, ClientStep::Work(work), ClientStep::Write, ClientStep::unlock(0)]
    }

    /// Returns the duration of the work if `steps` are those of [`ClientStep::read_modify_write`].
    pub fn usual_work(steps: &[ClientStep]) -> Option<Span> {
        let [_, _, ClientStep::Work(work), ..] = *steps else { return None };
        (*steps == ClientStep::read_modify_write(work)).then_some(work)
    }

    /// Returns whether the step has an effect on the resource.
    pub fn is_write(self) -> bool {
        matches!(self, ClientStep::Write | ClientStep::Atomic | ClientStep::Call)
    }

    /// Returns the slot of the lock that the step uses, if any.
    pub fn slot(self) -> Option<u8> {
        match self {
            ClientStep::Lock { slot, .. }
            | ClientStep::Unlock { slot, .. }
            | ClientStep::Extend { slot, .. }
            | ClientStep::Check { slot } => Some(slot),
            ClientStep::Read | ClientStep::Work(_) | ClientStep::Write | ClientStep::Atomic | ClientStep::Call => None,
        }
    }

    /// Returns the `ttl` option.
    pub fn ttl(self) -> Option<Span> {
        match self {
            ClientStep::Lock { ttl, .. } | ClientStep::Extend { ttl, .. } => ttl,
            _ => None,
        }
    }

    /// Returns the `cancel` option.
    pub fn cancel(self) -> Option<Span> {
        match self {
            ClientStep::Lock { cancel, .. } | ClientStep::Unlock { cancel, .. } => cancel,
            _ => None,
        }
    }

    /// Iterates over the durations in the step.
    pub fn durations_mut(&mut self) -> impl Iterator<Item = &mut Span> {
        let durations = match self {
            ClientStep::Lock { ttl, cancel, .. } => [ttl.as_mut(), cancel.as_mut()],
            ClientStep::Unlock { cancel: span, .. } | ClientStep::Extend { ttl: span, .. } => [span.as_mut(), None],
            ClientStep::Work(span) => [Some(span), None],
            ClientStep::Check { .. } | ClientStep::Read | ClientStep::Write | ClientStep::Atomic | ClientStep::Call => {
                [None, None]
            }
        };
        durations.into_iter().flatten()
    }

    /// Formats the step with `lock` as the words that identify its lock, such as `["orders", "shared"]`.
    pub fn format(self, lock: impl IntoIterator<Item = String>) -> String {
        let verb = match self {
            ClientStep::Lock { .. } => "lock",
            ClientStep::Extend { .. } => "extend",
            ClientStep::Unlock { .. } => "unlock",
            ClientStep::Check { .. } => "check",
            ClientStep::Read => "read",
            ClientStep::Work(span) => return span.to_string(),
            ClientStep::Write => "write",
            ClientStep::Atomic => "atomic",
            ClientStep::Call => "call",
        };
        let mut words = vec![verb.to_owned()];
        words.extend(lock);
        words.extend(self.ttl().map(|ttl| format!("ttl={ttl}")));
        words.extend(self.cancel().map(|cancel| format!("cancel={cancel}")));
        words.join(" ")
    }

    /// Parses the displayed form, skipping any words that do not belong to it.
    fn parse_leniently(text: &str) -> Option<ClientStep> {
        let words: Vec<&str> = text.split(' ').collect();
        let slot = words.get(1).and_then(|number| number.parse::<u8>().ok()?.checked_sub(1)).unwrap_or(0);
        let option = |prefix| words.iter().find_map(|word| word.strip_prefix(prefix)?.parse::<Span>().ok());
        let (ttl, cancel) = (option("ttl="), option("cancel="));
        Some(match words[0] {
            "lock" => ClientStep::Lock { slot, ttl, cancel },
            "extend" => ClientStep::Extend { slot, ttl },
            "unlock" => ClientStep::Unlock { slot, cancel },
            "check" => ClientStep::Check { slot },
            "read" => ClientStep::Read,
            "write" => ClientStep::Write,
            "atomic" => ClientStep::Atomic,
            "call" => ClientStep::Call,
            duration => ClientStep::Work(duration.parse().ok()?),
        })
    }
}

impl fmt::Display for ClientStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = self.slot().filter(|slot| *slot > 0).map(|slot| u16::from(slot) + 1);
        f.write_str(&self.format(number.map(|number| number.to_string())))
    }
}

impl From<ClientStep> for String {
    fn from(step: ClientStep) -> String {
        step.to_string()
    }
}

/// Text in a history file that is not a step.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid step \"{0}\"")]
pub struct InvalidStep(String);

impl TryFrom<String> for ClientStep {
    type Error = InvalidStep;

    fn try_from(text: String) -> Result<ClientStep, InvalidStep> {
        // If the lenient parser skipped a word, the step is displayed with fewer words than the text has.
        let is_complete = |step: &ClientStep| step.to_string().split(' ').count() == text.split(' ').count();
        ClientStep::parse_leniently(&text).filter(is_complete).ok_or(InvalidStep(text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_round_trip_through_their_text() {
        for text in ["lock", "lock 2 ttl=5s cancel=0s", "extend ttl=1.5s", "unlock 3", "check", "read", "250ms", "call"]
        {
            assert_eq!(ClientStep::try_from(text.to_owned()).map(String::from).as_deref(), Ok(text));
        }
    }

    #[test]
    fn other_text_is_not_a_step() {
        for text in ["", "sleep", "read 2", "lock 0", "unlock ttl=5s", "3s 4s"] {
            assert!(ClientStep::try_from(text.to_owned()).is_err(), "{text}");
        }
    }
}
