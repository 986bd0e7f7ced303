//! The configuration and commands of a Consul client.

use crate::history::{Code, Section};
use crate::locks::single_service::{Inquiry, Terms};
use crate::locks::spec::LOCK_DELAY;
use crate::locks::{Identity, Params};
use crate::time::Span;
use crate::wire::Command;

/// The pseudocode shown to users. [`Operation::source_line`] refers to its line numbers.
pub(super) const CODE: &str = include_str!("consul.txt");

/// A request to Consul.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Question {
    /// Create a session.
    Create,
    /// Acquire the key with the session.
    Acquire,
    /// Read the key's `LockIndex`, which is the fencing token.
    Index,
    /// Read the current holder after a failed acquire.
    Holder,
    /// Wait for the key to change (a blocking query).
    Watch,
    /// Renew the session.
    Renew,
    /// Release the key.
    Release,
    /// Destroy the session. The response is ignored.
    Destroy,
    /// Check whether the session still holds the key.
    Look,
}

impl Inquiry for Question {
    fn code(self) -> Code {
        let (section, line) = match self {
            Question::Create => (Section::Acquire, 4),
            Question::Acquire => (Section::Acquire, 5),
            Question::Index => (Section::Acquire, 6),
            Question::Holder => (Section::Acquire, 7),
            Question::Watch => (Section::Acquire, 8),
            Question::Renew => (Section::Renew, 10),
            Question::Release => (Section::Release, 12),
            Question::Destroy => (Section::Release, 13),
            Question::Look => (Section::Check, 15),
        };
        Code { section, line }
    }

    fn is_watch(self) -> bool {
        self == Question::Watch
    }
}

/// The immutable configuration of a Consul client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setup {
    pub terms: Terms,
    pub lock_delay: Span,
}

impl Setup {
    pub fn new(params: &Params, identity: Identity) -> Setup {
        Setup {
            terms: Terms::new(params, identity, Span(params.ttl.micros() / 2)),
            lock_delay: params.span(LOCK_DELAY).unwrap_or(Span::from_secs(15)),
        }
    }

    pub fn create(&self) -> Command {
        let (ttl, delay) = (format!("-ttl={}", self.terms.params.ttl), format!("-lock-delay={}", self.lock_delay));
        Command::new(["session", "create", &ttl, &delay])
    }

    /// Builds a `session renew` or `session destroy` command.
    pub fn of_session(&self, verb: &str, session: u64) -> Command {
        Command::new(["session", verb, &session.to_string()])
    }

    pub fn acquire(&self, session: u64, number: u32) -> Command {
        let token = self.terms.token(number);
        Command::new(["kv", "put", &format!("-acquire={session}"), &self.terms.params.key, &token])
    }

    pub fn release(&self, session: u64) -> Command {
        Command::new(["kv", "put", &format!("-release={session}"), &self.terms.params.key])
    }

    pub fn get(&self) -> Command {
        Command::new(["kv", "get", &self.terms.params.key])
    }

    pub fn watch(&self, index: u64) -> Command {
        Command::new(["kv", "get", &format!("-index={index}"), "-wait=15s", &self.terms.params.key])
    }
}
//@ Index ReadIndex, Holder ReadHolder, of_session session_command, Setup Config, Question Operation, Look Check, terms common, CODE PSEUDOCODE
