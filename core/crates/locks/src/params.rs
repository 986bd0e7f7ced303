//! The parameters and identity of a lock client.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_history::Mode;
use locklab_history::time::Span;
use locklab_history::wire::NodeId;

/// The maximum lease duration: 100 days.
pub const MAX_TTL: Span = Span::from_secs(100 * 86_400);

/// The parameters of a lock client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Params {
    /// The key, path or row to lock.
    pub key: Arc<str>,
    /// The lease duration: whole milliseconds, from 1 ms to 100 days.
    pub ttl: Span,
    /// The initial delay between acquire attempts, from 1 µs to 1 hour.
    pub retry: Span,
    /// The cap for exponential backoff, at most 1 hour. The delay starts at `retry` and doubles after each failed
    /// attempt. Zero disables backoff. Only lock definitions and Redlock use it.
    pub backoff: Span,
    /// The maximum random delay added to each retry, at most 1 hour. Only lock definitions, Redlock and the Kubernetes
    /// lock use it.
    pub jitter: Span,
    /// How long to wait for a reply before dropping the connection. `None` waits until the connection closes.
    pub timeout: Option<Span>,
    /// The format of the owner token.
    pub token: TokenFormat,
    /// The nodes that store the lock: one for most locks, several for Redlock.
    pub nodes: Vec<NodeId>,
    /// Whether the client is configured for a master with replicas, rather than for a single server.
    pub is_replicated: bool,
    /// Lock-specific parameters by name, such as `renew_every` or `drift`.
    pub extra: BTreeMap<String, LockParameter>,
}

impl Params {
    /// Returns the node that receives all commands of a lock on one server.
    pub(super) fn node(&self) -> NodeId {
        self.nodes.first().copied().unwrap_or_default()
    }

    pub(super) fn flag(&self, name: &str) -> Option<bool> {
        match self.extra.get(name) {
            Some(LockParameter::Bool(on)) => Some(*on),
            _ => None,
        }
    }

    pub(super) fn integer(&self, name: &str) -> Option<i64> {
        match self.extra.get(name) {
            Some(LockParameter::Integer(number)) => Some(*number),
            _ => None,
        }
    }

    /// Returns a parameter of the lock, if it is set and is a duration.
    pub fn span(&self, name: &str) -> Option<Span> {
        match self.extra.get(name) {
            Some(LockParameter::Span(span)) => Some(*span),
            _ => None,
        }
    }

    pub(super) fn keyword(&self, name: &str) -> Option<&str> {
        match self.extra.get(name) {
            Some(LockParameter::Keyword(keyword)) => Some(keyword),
            _ => None,
        }
    }
}

/// The identity of a lock client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Identity {
    /// The prefix of the client's owner tokens: its name in the scenario, preceded by the run ID in a live run.
    pub name: Arc<str>,
    /// The initial value of the counter in owner tokens. A restarted client starts higher, so that tokens stay unique.
    pub acquisitions: u32,
    /// The mode in which the client acquires a read/write lock. All other locks are exclusive.
    pub mode: Mode,
}

impl Identity {
    /// Creates the identity of an exclusive client that has never restarted.
    pub fn new(name: impl Into<Arc<str>>) -> Identity {
        Identity { name: name.into(), acquisitions: 0, mode: Mode::Exclusive }
    }

    /// Returns the owner token for acquisition `number`.
    pub(super) fn token(&self, format: TokenFormat, number: u32) -> String {
        match format {
            // As with random tokens, none from before a restart is a prefix of one from after it: `A-1`, `A-01001`.
            TokenFormat::Unique if self.acquisitions > 0 => format!("{}-{number:05}", self.name),
            TokenFormat::Unique => [&self.name, "-", &number.to_string()].concat(),
            TokenFormat::PerClient => self.name.to_string(),
            TokenFormat::Fixed => "locked".to_owned(),
        }
    }
}

/// A parameter's value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LockParameter {
    /// `true` or `false`.
    Bool(bool),
    /// An integer.
    Integer(i64),
    /// A duration.
    Span(Span),
    /// One of the keywords that the parameter accepts.
    Keyword(String),
}

/// The format of the owner token that a client stores in the lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TokenFormat {
    /// `A-1`, `A-2`: unique for each acquisition.
    #[default]
    Unique,
    /// `A`: the same for every acquisition of one client (a process id, a host name).
    PerClient,
    /// `locked`: the same for all clients.
    Fixed,
}
