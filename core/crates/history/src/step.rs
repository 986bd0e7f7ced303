//! The steps that a scenario can give a client.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::time::Span;

/// One step of a client. Most clients have a single lock, in slot 0.
///
/// A history file stores a step as it is displayed, such as `unlock 2 cancel=1s` for the lock in slot 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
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
    /// `write`: writes a new value computed from the last read, or from the result of a later update by this client.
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

    /// Returns the usual steps of a client: lock, read, work for `work`, write and unlock.
    pub const fn read_modify_write(work: Span) -> [Step; 5] {
        [Step::lock(0), Step::Read, Step::Work(work), Step::Write, Step::unlock(0)]
    }

    /// Returns the duration of the work if `steps` are those of [`Step::read_modify_write`].
    pub fn usual_work(steps: &[Step]) -> Option<Span> {
        let [_, _, Step::Work(work), ..] = *steps else { return None };
        (*steps == Step::read_modify_write(work)).then_some(work)
    }

    /// Returns whether the step has an effect on the resource.
    pub fn is_write(self) -> bool {
        matches!(self, Step::Write | Step::Atomic | Step::Call)
    }

    /// Returns the slot of the lock that the step uses, if any.
    pub fn slot(self) -> Option<u8> {
        match self {
            Step::Lock { slot, .. } | Step::Unlock { slot, .. } | Step::Extend { slot, .. } | Step::Check { slot } => {
                Some(slot)
            }
            Step::Read | Step::Work(_) | Step::Write | Step::Atomic | Step::Call => None,
        }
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

    /// Formats the step with `lock` as the words that identify its lock, such as `["orders", "shared"]`.
    pub fn format(self, lock: impl IntoIterator<Item = String>) -> String {
        let verb = match self {
            Step::Lock { .. } => "lock",
            Step::Extend { .. } => "extend",
            Step::Unlock { .. } => "unlock",
            Step::Check { .. } => "check",
            Step::Read => "read",
            Step::Work(span) => return span.to_string(),
            Step::Write => "write",
            Step::Atomic => "atomic",
            Step::Call => "call",
        };
        let mut words = vec![verb.to_owned()];
        words.extend(lock);
        words.extend(self.ttl().map(|ttl| format!("ttl={ttl}")));
        words.extend(self.cancel().map(|cancel| format!("cancel={cancel}")));
        words.join(" ")
    }

    /// Parses the displayed form, skipping any words that do not belong to it.
    fn parse_leniently(text: &str) -> Option<Step> {
        let words: Vec<&str> = text.split(' ').collect();
        let slot = words.get(1).and_then(|number| number.parse::<u8>().ok()?.checked_sub(1)).unwrap_or(0);
        let option = |prefix| words.iter().find_map(|word| word.strip_prefix(prefix)?.parse::<Span>().ok());
        let (ttl, cancel) = (option("ttl="), option("cancel="));
        Some(match words[0] {
            "lock" => Step::Lock { slot, ttl, cancel },
            "extend" => Step::Extend { slot, ttl },
            "unlock" => Step::Unlock { slot, cancel },
            "check" => Step::Check { slot },
            "read" => Step::Read,
            "write" => Step::Write,
            "atomic" => Step::Atomic,
            "call" => Step::Call,
            duration => Step::Work(duration.parse().ok()?),
        })
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = self.slot().filter(|slot| *slot > 0).map(|slot| u16::from(slot) + 1);
        f.write_str(&self.format(number.map(|number| number.to_string())))
    }
}

impl From<Step> for String {
    fn from(step: Step) -> String {
        step.to_string()
    }
}

/// Text in a history file that is not a step.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid step \"{0}\"")]
pub struct InvalidStep(String);

impl TryFrom<String> for Step {
    type Error = InvalidStep;

    fn try_from(text: String) -> Result<Step, InvalidStep> {
        let is_complete = |step: &Step| step.to_string().split(' ').count() == text.split(' ').count();
        Step::parse_leniently(&text).filter(is_complete).ok_or(InvalidStep(text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_round_trip_through_their_text() {
        for text in ["lock", "lock 2 ttl=5s cancel=0s", "extend ttl=1.5s", "unlock 3", "check", "read", "250ms", "call"]
        {
            assert_eq!(Step::try_from(text.to_owned()).map(String::from).as_deref(), Ok(text));
        }
    }

    #[test]
    fn other_text_is_not_a_step() {
        for text in ["", "sleep", "read 2", "lock 0", "unlock ttl=5s", "3s 4s"] {
            assert!(Step::try_from(text.to_owned()).is_err(), "{text}");
        }
    }
}
