//! The configuration and commands of an etcd client.

use locklab_history::time::Span;
use locklab_history::wire::Command;
use locklab_history::{CodeLocation, Phase, Section};

use crate::single_service::{CommonConfig, ServiceOperation};
use crate::{Identity, Params};

/// The pseudocode shown to users. [`EtcdOperation::source_line`] refers to its line numbers.
pub(super) const PSEUDOCODE: &str = include_str!("etcd.txt");

/// A request to etcd.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum EtcdOperation {
    /// Create a lease.
    Grant,
    /// Add the client's key to the queue and read the head of the queue.
    Enqueue,
    /// Find the key immediately ahead of the client's.
    FindPredecessor,
    /// Wait for the predecessor to be deleted.
    Watch,
    /// Verify that the client's key still exists after waiting.
    Reread,
    /// Renew the lease.
    KeepAlive,
    /// Replace an expired lease in the background (`reacquire`).
    Regrant,
    /// Enqueue with the replacement lease in the background (`reacquire`).
    Requeue,
    /// Delete the client's key.
    Delete,
    /// Revoke the lease. The response is ignored.
    Revoke,
    /// Check whether the client's key still exists, on behalf of the application.
    Check,
}

impl ServiceOperation for EtcdOperation {
    fn source_line(self) -> CodeLocation {
        let (section, line) = match self {
            EtcdOperation::Grant | EtcdOperation::Regrant => (Section::Acquire, 4),
            EtcdOperation::Enqueue | EtcdOperation::Requeue => (Section::Acquire, 5),
            EtcdOperation::FindPredecessor => (Section::Acquire, 8),
            EtcdOperation::Watch => (Section::Acquire, 9),
            EtcdOperation::Reread => (Section::Acquire, 10),
            EtcdOperation::KeepAlive => (Section::Renew, 12),
            EtcdOperation::Delete => (Section::Release, 14),
            EtcdOperation::Revoke => (Section::Release, 15),
            EtcdOperation::Check => (Section::Check, 17),
        };
        CodeLocation { section, line }
    }

    fn phase(self) -> Phase {
        match self {
            EtcdOperation::Regrant | EtcdOperation::Requeue => Phase::Renew,
            _ => self.source_line().section.phase(),
        }
    }

    fn is_watch(self) -> bool {
        self == EtcdOperation::Watch
    }
}

/// The immutable configuration of an etcd client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct EtcdConfig {
    pub common: CommonConfig,
    /// Whether the client verifies its key after waiting.
    pub verify_key: bool,
    /// Whether a holder silently reacquires the lock after its lease has expired.
    pub reacquire: bool,
}

impl EtcdConfig {
    /// The keep-alive interval defaults to a third of the TTL.
    pub fn new(params: &Params, identity: Identity) -> EtcdConfig {
        EtcdConfig {
            common: CommonConfig::new(params, identity, Span(params.ttl.micros() / 3)),
            verify_key: params.flag("verify_key").unwrap_or(true),
            reacquire: params.flag("reacquire").unwrap_or(false),
        }
    }

    pub fn grant(&self) -> Command {
        Command::new(["lease", "grant", &self.common.params.ttl.micros().div_ceil(1_000_000).to_string()])
    }

    pub fn keep_alive(&self, lease: u64) -> Command {
        Command::new(["lease", "keep-alive", &lease.to_string()])
    }

    pub fn revoke(&self, lease: u64) -> Command {
        Command::new(["lease", "revoke", &lease.to_string()])
    }

    /// Builds a transaction that creates the client's key, or reads it if it exists, and also reads the oldest key.
    pub fn enqueue(&self, lease: u64, number: u32) -> Command {
        let (key, prefix) = (&*self.key(lease), &*self.prefix());
        let (condition, lease, token) =
            (format!("create({key})=0"), format!("--lease={lease}"), self.common.token(number));
        let then = ["txn", "if", &condition, "then", "put", key, &token, &lease, "get", prefix, "--first"];
        Command::new(then.into_iter().chain(["else", "get", key, "get", prefix, "--first"]))
    }

    pub fn find_predecessor(&self, revision: u64) -> Command {
        Command::new(["get", &*self.prefix(), &format!("--last-before={revision}")])
    }

    pub fn watch(&self, key: &str, revision: u64) -> Command {
        Command::new(["watch", key, &format!("--rev={revision}")])
    }

    pub fn read(&self, lease: u64) -> Command {
        Command::new(["get", &*self.key(lease)])
    }

    pub fn delete(&self, lease: u64) -> Command {
        Command::new(["del", &*self.key(lease)])
    }

    /// Returns the common prefix of the holder's and all waiters' keys.
    fn prefix(&self) -> String {
        format!("{}/", self.common.params.key)
    }

    fn key(&self, lease: u64) -> String {
        format!("{}/{lease}", self.common.params.key)
    }
}
