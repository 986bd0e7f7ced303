//! The configuration and commands of a ZooKeeper client.

use crate::history::{Code, Section};
use crate::locks::single_service::{Inquiry, Terms};
use crate::locks::{Identity, Params};
use crate::time::Span;
use crate::wire::Command;

/// The pseudocode shown to users. [`Operation::source_line`] refers to its line numbers.
pub(super) const CODE: &str = include_str!("zookeeper.txt");

/// A request to the ensemble.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Question {
    /// Open a session.
    Connect,
    /// Create an ephemeral sequential znode.
    Create,
    /// List the znodes in the queue.
    List,
    /// Wait for the preceding znode to be deleted.
    Watch,
    /// Read the czxid of the client's znode, if the reply to `create` was lost.
    Own,
    /// Keep the session alive.
    Ping,
    /// Delete the client's znode.
    Delete,
    /// Close the session. The response is ignored.
    Close,
    /// Check whether the client's znode still exists.
    Look,
}

impl Inquiry for Question {
    fn code(self) -> Code {
        let (section, line) = match self {
            Question::Connect => (Section::Acquire, 4),
            Question::Create => (Section::Acquire, 5),
            Question::List => (Section::Acquire, 6),
            Question::Watch => (Section::Acquire, 8),
            Question::Own => (Section::Acquire, 9),
            Question::Ping => (Section::Renew, 11),
            Question::Delete => (Section::Release, 13),
            Question::Close => (Section::Release, 14),
            Question::Look => (Section::Check, 16),
        };
        Code { section, line }
    }

    fn is_watch(self) -> bool {
        self == Question::Watch
    }
}

/// The immutable configuration of a ZooKeeper client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setup {
    pub terms: Terms,
    /// How long a holder waits without a reply before it considers the lock lost.
    pub patience: Span,
}

/// The values of the `listens` parameter: Curator connection states.
pub(super) const LISTENS: &[&str] = &["lost", "suspended"];

impl Setup {
    pub fn new(params: &Params, identity: Identity) -> Setup {
        // Curator reports SUSPENDED after 2/3 of the session timeout without a reply, and LOST one full timeout later.
        let suspended = Span::from_millis(params.ttl.as_millis() * 2 / 3);
        let listens_early = params.word("listens") == Some("suspended");
        Setup {
            terms: Terms::new(params, identity, Span(params.ttl.micros() / 3)),
            patience: if listens_early { suspended } else { suspended + params.ttl },
        }
    }

    pub fn connect(&self) -> Command {
        Command::new(["connect", &self.terms.params.ttl.as_millis().to_string()])
    }

    pub fn create(&self, session: u64, number: u32) -> Command {
        let path = format!("{}/{}", self.terms.params.key, self.name(number));
        Command::new(["create", "-s", "-e", &path, &self.terms.identity.name, &at(session)])
    }

    pub fn list(&self, session: u64) -> Command {
        Command::new(["ls", &self.terms.params.key, &at(session)])
    }

    pub fn watch(&self, session: u64, path: &str) -> Command {
        Command::new(["exists", "-w", path, &at(session)])
    }

    /// Builds an `exists` or `delete` command.
    pub fn of_place(&self, verb: &str, session: u64, path: &str) -> Command {
        Command::new([verb, path, &at(session)])
    }

    /// Builds a `ping` or `close` command.
    pub fn of_session(&self, verb: &str, session: u64) -> Command {
        Command::new([verb, &at(session)])
    }

    pub fn path(&self, name: &str) -> String {
        format!("{}/{name}", self.terms.params.key)
    }

    /// Returns the znode name prefix for an acquisition. It lets the client find its znode if the reply to `create` is
    /// lost.
    pub fn name(&self, number: u32) -> String {
        format!("{}-{number}-", self.terms.identity.name)
    }
}

fn at(session: u64) -> String {
    format!("@{session}")
}
//@ Own ReadCzxid, patience loss_timeout, LISTENS CONNECTION_STATES, listens_early stops_on_suspended, of_place znode_command, of_session session_command, Setup.name znode_prefix, at session_arg, Setup Config, Question Operation, Look Check, terms common, CODE PSEUDOCODE
