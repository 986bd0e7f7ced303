//! The configuration and commands of an etcd client.

use crate::history::{Code, Phase, Section};
use crate::locks::single_service::{Inquiry, Terms};
use crate::locks::{Identity, Params};
use crate::time::Span;
use crate::wire::Command;

/// The pseudocode shown to users. [`Operation::source_line`] refers to its line numbers.
pub(super) const CODE: &str = include_str!("etcd.txt");

/// A request to etcd.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Question {
    /// Create a lease.
    Grant,
    /// Add the client's key to the queue and read the head of the queue.
    Enter,
    /// Find the key immediately ahead of the client's.
    Ahead,
    /// Wait for the predecessor to be deleted.
    Watch,
    /// Verify that the client's key still exists after waiting.
    Reread,
    /// Renew the lease.
    Keep,
    /// Replace an expired lease in the background (`retake`).
    Regrant,
    /// Enqueue with the replacement lease in the background (`retake`).
    Reenter,
    /// Delete the client's key.
    Leave,
    /// Revoke the lease. The response is ignored.
    Revoke,
    /// Check whether the client's key still exists, on behalf of the application.
    Look,
}

impl Inquiry for Question {
    fn code(self) -> Code {
        let (section, line) = match self {
            Question::Grant | Question::Regrant => (Section::Acquire, 4),
            Question::Enter | Question::Reenter => (Section::Acquire, 5),
            Question::Ahead => (Section::Acquire, 8),
            Question::Watch => (Section::Acquire, 9),
            Question::Reread => (Section::Acquire, 10),
            Question::Keep => (Section::Renew, 12),
            Question::Leave => (Section::Release, 14),
            Question::Revoke => (Section::Release, 15),
            Question::Look => (Section::Check, 17),
        };
        Code { section, line }
    }

    fn phase(self) -> Phase {
        match self {
            Question::Regrant | Question::Reenter => Phase::Renew,
            _ => self.code().section.phase(),
        }
    }

    fn is_watch(self) -> bool {
        self == Question::Watch
    }
}

/// The immutable configuration of an etcd client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setup {
    pub terms: Terms,
    /// Whether the client verifies its key after waiting.
    pub reread: bool,
    /// Whether a holder silently reacquires the lock after its lease has expired.
    pub retake: bool,
}

impl Setup {
    pub fn new(params: &Params, identity: Identity) -> Setup {
        Setup {
            terms: Terms::new(params, identity, Span(params.ttl.micros() / 3)),
            reread: params.switch("reread").unwrap_or(true),
            retake: params.switch("retake").unwrap_or(false),
        }
    }

    pub fn grant(&self) -> Command {
        Command::new(["lease", "grant", &self.terms.params.ttl.micros().div_ceil(1_000_000).to_string()])
    }

    pub fn keep(&self, lease: u64) -> Command {
        Command::new(["lease", "keep-alive", &lease.to_string()])
    }

    pub fn revoke(&self, lease: u64) -> Command {
        Command::new(["lease", "revoke", &lease.to_string()])
    }

    pub fn enter(&self, lease: u64, number: u32) -> Command {
        let (mine, below) = (&*self.key(lease), &*self.prefix());
        let (condition, lease, token) =
            (format!("create({mine})=0"), format!("--lease={lease}"), self.terms.token(number));
        let then = ["txn", "if", &condition, "then", "put", mine, &token, &lease, "get", below, "--first"];
        Command::new(then.into_iter().chain(["else", "get", mine, "get", below, "--first"]))
    }

    pub fn ahead(&self, revision: u64) -> Command {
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
        format!("{}/", self.terms.params.key)
    }

    fn key(&self, lease: u64) -> String {
        format!("{}/{lease}", self.terms.params.key)
    }
}
//@ Enter Enqueue, Reenter Requeue, Ahead FindPredecessor, Keep KeepAlive, Leave Delete, keep keep_alive, enter enqueue, ahead find_predecessor, below prefix, mine key, Setup Config, Question Operation, Look Check, terms common, CODE PSEUDOCODE
