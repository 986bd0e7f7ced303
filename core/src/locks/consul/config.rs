//! The configuration and commands of a Consul client.

use crate::history::{CodeLocation, Section};
use crate::locks::single_service::{CommonConfig, ServiceOperation};
use crate::locks::spec::LOCK_DELAY;
use crate::locks::{Identity, Params};
use crate::time::Span;
use crate::wire::Command;

/// The pseudocode shown to users. [`Operation::source_line`] refers to its line numbers.
pub(super) const PSEUDOCODE: &str = include_str!("consul.txt");

/// A request to Consul.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Operation {
    /// Create a session.
    Create,
    /// Acquire the key with the session.
    Acquire,
    /// Read the key's `LockIndex`, which is the fencing token.
    ReadIndex,
    /// Read the current holder after a failed acquire.
    ReadHolder,
    /// Wait for the key to change (a blocking query).
    Watch,
    /// Renew the session.
    Renew,
    /// Release the key.
    Release,
    /// Destroy the session. The response is ignored.
    Destroy,
    /// Check whether the session still holds the key.
    Check,
}

impl ServiceOperation for Operation {
    fn source_line(self) -> CodeLocation {
        let (section, line) = match self {
            Operation::Create => (Section::Acquire, 4),
            Operation::Acquire => (Section::Acquire, 5),
            Operation::ReadIndex => (Section::Acquire, 6),
            Operation::ReadHolder => (Section::Acquire, 7),
            Operation::Watch => (Section::Acquire, 8),
            Operation::Renew => (Section::Renew, 10),
            Operation::Release => (Section::Release, 12),
            Operation::Destroy => (Section::Release, 13),
            Operation::Check => (Section::Check, 15),
        };
        CodeLocation { section, line }
    }

    fn is_watch(self) -> bool {
        self == Operation::Watch
    }
}

/// The immutable configuration of a Consul client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    pub common: CommonConfig,
    pub lock_delay: Span,
}

impl Config {
    pub fn new(params: &Params, identity: Identity) -> Config {
        Config {
            common: CommonConfig::new(params, identity, Span(params.ttl.micros() / 2)),
            lock_delay: params.span(LOCK_DELAY).unwrap_or(Span::from_secs(15)),
        }
    }

    pub fn create(&self) -> Command {
        let (ttl, delay) = (format!("-ttl={}", self.common.params.ttl), format!("-lock-delay={}", self.lock_delay));
        Command::new(["session", "create", &ttl, &delay])
    }

    /// Builds a `session renew` or `session destroy` command.
    pub fn session_command(&self, verb: &str, session: u64) -> Command {
        Command::new(["session", verb, &session.to_string()])
    }

    pub fn acquire(&self, session: u64, number: u32) -> Command {
        let token = self.common.token(number);
        Command::new(["kv", "put", &format!("-acquire={session}"), &self.common.params.key, &token])
    }

    pub fn release(&self, session: u64) -> Command {
        Command::new(["kv", "put", &format!("-release={session}"), &self.common.params.key])
    }

    pub fn get(&self) -> Command {
        Command::new(["kv", "get", &self.common.params.key])
    }

    pub fn watch(&self, index: u64) -> Command {
        Command::new(["kv", "get", &format!("-index={index}"), "-wait=15s", &self.common.params.key])
    }
}
