//! Determines who holds a lock from the servers' records, regardless of what the clients believe.
//!
//! All Redis locks share one rule, in which patterns select the keys, fields or members that are leases. For a user's
//! lock, [`infer_holder_rule`] finds those patterns. If that fails, properties that need a holder are "unknown".

mod entry;
mod grants;
mod infer;
mod layout;
mod leader_record;
mod oldest;
mod pattern;
mod replay;
mod session;
mod writers;

pub use entry::EntryPattern;
pub use grants::{ChangeCause, GrantTracker};
pub use infer::{Acquisition, DeclaredLayout, InferenceTrial, Probe, RuleMismatch, Undo, infer_holder_rule};
pub use layout::{EntryRule, ExpiryClock, LeaseLayout};
pub use pattern::{Piece, StringPattern};
pub use session::is_session_lock;
pub use writers::{KeyWrite, Writers};

use std::sync::Arc;

use locklab_history::Mode;
use locklab_history::time::{LocalClock, Time};
use locklab_history::wire::{ClientId, NodeId, SharedRecords};

use super::TokenFormat;

/// A client's ownership of a lock according to the servers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ownership {
    /// The client that holds the lock.
    pub holder: ClientId,
    /// Exclusive or shared.
    pub mode: Mode,
    /// The first instant, in global time, at which the lease has expired. `None` if it never expires.
    pub expires_at: Option<Time>,
    /// Distinguishes leases of the same holder: the node that stores the lease, and a number that identifies it there.
    pub lease_id: (NodeId, u64),
}

/// A view of one node's records.
#[derive(Clone, Copy, Debug)]
pub struct NodeRecords<'a> {
    /// The node's ID.
    pub node: NodeId,
    /// Whether the node serves clients, as the master or as one of several independent nodes.
    pub serves_clients: bool,
    /// The stored records.
    pub records: &'a SharedRecords,
    /// The node's clock.
    pub clock: &'a LocalClock,
}

/// The state of the servers at one instant.
#[derive(Clone, Copy, Debug)]
pub struct Observation<'a> {
    /// The global time.
    pub now: Time,
    /// The Unix time at the start of the run, in microseconds.
    pub epoch: i64,
    /// The servers.
    pub nodes: &'a [NodeRecords<'a>],
    /// The prefix of each client's owner tokens, indexed by [`ClientId`].
    pub names: &'a [Arc<str>],
}

/// A rule that derives the holders of a lock from the servers' records.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum HolderRule {
    /// There is never a holder. Used by the lock `none`, and if the holders are unknown.
    NoHolder,
    /// The holders are the owners of certain keys, hash fields or members (Redis).
    Entries(EntryRule),
    /// The holder is the client whose database session, transaction or row locks the key.
    Session {
        /// The lock's key.
        key: Arc<str>,
    },
    /// The holder is the client that created the oldest record under a prefix (etcd, ZooKeeper).
    Oldest {
        /// The key prefix.
        prefix: Arc<str>,
    },
    /// The holder is the leader named in the record, for the recorded lease duration (Kubernetes).
    LeaderRecord {
        /// The lock's key.
        key: Arc<str>,
        /// The format of the owner token.
        token: TokenFormat,
    },
}

impl HolderRule {
    /// Returns the rule for a lock that stores its owner token in the string `key`, on a majority of `nodes`.
    pub fn string(key: &str, nodes: &[NodeId]) -> HolderRule {
        HolderRule::Entries(EntryRule::new(vec![LeaseLayout::new(EntryPattern::string(key))], nodes))
    }

    /// Returns whether waiters are queued, so that one lease's expiry starts the next without a change to the records.
    pub fn has_queue(&self) -> bool {
        matches!(self, HolderRule::Entries(rule) if rule.layouts.iter().any(|layout| layout.queue.is_some()))
    }

    fn holders(&self, seen: Observation<'_>, writers: &Writers) -> Vec<Ownership> {
        let Observation { now, nodes, names, .. } = seen;
        let holder = match self {
            HolderRule::NoHolder => None,
            HolderRule::Entries(rule) => return rule.holders(seen, writers),
            HolderRule::Session { key } => session::find_holder(now, key, nodes),
            HolderRule::Oldest { prefix } => oldest::find_holder(now, prefix, nodes),
            HolderRule::LeaderRecord { key, token } => leader_record::find_holder(now, key, *token, nodes, names),
        };
        holder.into_iter().collect()
    }
}
