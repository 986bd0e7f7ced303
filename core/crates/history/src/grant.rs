//! Lock ownership according to the lock service.

use serde::{Deserialize, Serialize};

use super::Mode;
use crate::time::Time;
use crate::wire::ClientId;

/// The sequence number of a grant of one lock, across all clients, starting at 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct GrantId(pub u32);

/// A change in lock ownership.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum GrantEvent {
    /// A grant began. `expires_at` is the first instant at which it is no longer valid, or `None` if it has no TTL.
    /// `dead_entry` is set if the grant goes to one.
    Granted {
        grant: GrantId,
        holder: ClientId,
        mode: Mode,
        expires_at: Option<Time>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        dead_entry: Option<DeadEntry>,
    },
    /// The client `by` changed the grant's expiry.
    ExpiryChanged { grant: GrantId, expires_at: Option<Time>, by: Option<ClientId> },
    /// The grant ended. `by` is the client whose command ended it, if any.
    Ended { grant: GrantId, reason: GrantEnd, by: Option<ClientId> },
}

impl GrantEvent {
    /// Returns the grant that began, changed or ended.
    pub fn grant(&self) -> GrantId {
        match *self {
            GrantEvent::Granted { grant, .. }
            | GrantEvent::ExpiryChanged { grant, .. }
            | GrantEvent::Ended { grant, .. } => grant,
        }
    }

    /// Returns the new holder, or the client that changed or ended the grant.
    pub fn client(&self) -> Option<ClientId> {
        match *self {
            GrantEvent::Granted { holder, .. } => Some(holder),
            GrantEvent::ExpiryChanged { by, .. } | GrantEvent::Ended { by, .. } => by,
        }
    }
}

/// A place in a lock's queue, or an acquire on its way, for which nobody waits any more, by what became of its client.
/// That client knows nothing of a grant to it, even if it has asked for the lock again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DeadEntry {
    /// It has crashed.
    Crashed,
    /// Its acquire has failed.
    GaveUp,
}

/// The reason that a grant ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GrantEnd {
    /// A command released or transferred the lock.
    Removed,
    /// The lease expired.
    Expired,
    /// The lock's records were lost through a failover, a restart without persistence, or eviction.
    Lost,
}
