//! Determines who holds a lock from the servers' records, regardless of what the clients believe.

mod grants;
mod hash;
mod leader_record;
mod oldest;
mod quorum;
mod session;
mod session_ref;

pub use grants::{ChangeCause, GrantTracker};
pub use hash::{HashLayout, HashLocation};

use std::sync::Arc;

use super::TokenFormat;
use crate::history::Mode;
use crate::time::Time;
use crate::wire::{ClientId, NodeId, RecordValue, SharedRecords};

/// A client's ownership of a lock according to the servers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ownership {
    /// The client that holds the lock.
    pub holder: ClientId,
    /// Exclusive or shared.
    pub mode: Mode,
    /// The first instant, in global time, at which the lease has expired. `None` if it never expires.
    pub expires_at: Option<Time>,
    /// Distinguishes leases of the same holder. Usually the record's node and generation.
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
}

/// A rule that derives the holders of a lock from the servers' records.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum HolderRule {
    /// There is never a holder. Used by the `none` baseline.
    NoHolder,
    /// The holder is the client that created the key on the master.
    Creator {
        /// The lock's key.
        key: Arc<str>,
    },
    /// The holder is the client whose owner token the key contains on the master. If the value is not a token, it is
    /// the client that created the key.
    OwnerToken {
        /// The lock's key.
        key: Arc<str>,
        /// The format of the owner token.
        token: TokenFormat,
    },
    /// The value is an expiry timestamp in milliseconds, and the holder is the client that wrote it. See
    /// [`attribute`](Self::attribute).
    Timestamp {
        /// The lock's key.
        key: Arc<str>,
    },
    /// The holder is the client whose database session, transaction or row locks the key.
    Session {
        /// The lock's key.
        key: Arc<str>,
    },
    /// The holder is the client whose owner token is on a majority of the configured nodes (Redlock).
    Quorum {
        /// The lock's key.
        key: Arc<str>,
        /// All configured nodes, including any that are down.
        nodes: Vec<NodeId>,
        /// The format of the owner token.
        token: TokenFormat,
    },
    /// The holders are the clients with a field in at least `needed` of the hashes (Redisson).
    Hashes {
        /// The locations of the hashes.
        locations: Vec<HashLocation>,
        /// The minimum number of hashes that a holder must own.
        needed: usize,
        /// The meaning of the fields.
        layout: HashLayout,
    },
    /// The holder is the client that created the oldest record under a prefix (etcd, ZooKeeper).
    Oldest {
        /// The key prefix.
        prefix: Arc<str>,
    },
    /// The holder is the client that created the session referenced by the key (Consul).
    SessionRef {
        /// The lock's key.
        key: Arc<str>,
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
    /// Returns whether a change to `key` can affect who holds the lock.
    pub fn depends_on(&self, key: &str) -> bool {
        match self {
            HolderRule::NoHolder => false,
            HolderRule::Session { key: lock } => session::depends_on(lock, key),
            HolderRule::Creator { key: lock }
            | HolderRule::OwnerToken { key: lock, .. }
            | HolderRule::Timestamp { key: lock }
            | HolderRule::Quorum { key: lock, .. }
            | HolderRule::LeaderRecord { key: lock, .. } => **lock == *key,
            HolderRule::Oldest { prefix } => key.starts_with(&**prefix),
            HolderRule::SessionRef { key: lock } => **lock == *key || key.starts_with("session/"),
            HolderRule::Hashes { locations, layout, .. } => locations.iter().any(|location| match layout {
                HashLayout::Owners => *location.key == *key,
                HashLayout::ReadersAndWriters { .. } => key.contains(&*location.key),
            }),
        }
    }

    /// Returns the holders at `now`. `names` contains each client's owner token prefix, indexed by [`ClientId`].
    pub fn holders(&self, now: Time, nodes: &[NodeRecords], names: &[Arc<str>]) -> Vec<Ownership> {
        match self {
            HolderRule::NoHolder => Vec::new(),
            HolderRule::Creator { key } => creator(now, key, nodes).into_iter().collect(),
            HolderRule::OwnerToken { key, token } => token_holder(now, key, *token, nodes, names).into_iter().collect(),
            HolderRule::Timestamp { key } => timestamp_holder(now, key, nodes).into_iter().collect(),
            HolderRule::Session { key } => session::find_holder(now, key, nodes).into_iter().collect(),
            HolderRule::Quorum { key, nodes: configured, token } => {
                let configured = nodes.iter().filter(|node| configured.contains(&node.node));
                quorum::find_holder(now, key, *token, configured, names).into_iter().collect()
            }
            HolderRule::Hashes { locations, needed, layout } => {
                hash::find_holders(now, locations, *needed, *layout, nodes, names)
            }
            HolderRule::Oldest { prefix } => oldest::find_holder(now, prefix, nodes).into_iter().collect(),
            HolderRule::SessionRef { key } => session_ref::find_holder(now, key, nodes).into_iter().collect(),
            HolderRule::LeaderRecord { key, token } => {
                leader_record::find_holder(now, key, *token, nodes, names).into_iter().collect()
            }
        }
    }

    /// Corrects the holders of a timestamp lock, whose value does not identify its writer.
    ///
    /// A lease already tracked by `before` keeps its holder. A new lease belongs to the client whose command caused the
    /// change. Does nothing for other rules.
    pub fn attribute(&self, owners: &mut [Ownership], cause: ChangeCause, before: &GrantTracker) {
        if !matches!(self, HolderRule::Timestamp { .. }) {
            return;
        }
        let writer = match cause {
            ChangeCause::Command(writer) => writer,
            ChangeCause::Expired | ChangeCause::DataLoss => None,
        };
        for ownership in owners {
            let known =
                before.active().find(|(_, known)| known.lease_id == ownership.lease_id).map(|(_, known)| known.holder);
            ownership.holder = known.or(writer).unwrap_or(ownership.holder);
        }
    }
}

fn timestamp_holder(now: Time, key: &str, nodes: &[NodeRecords]) -> Option<Ownership> {
    let master = nodes.iter().find(|node| node.serves_clients)?;
    let RecordValue::Text(value) = &master.records.get(key)?.value else { return None };
    let millis: u64 = value.parse().ok()?;
    let expires_at = Time(millis.checked_add(1)?.checked_mul(1_000)?);
    let ownership = creator(now, key, nodes)?;
    (expires_at > now).then_some(Ownership {
        expires_at: Some(expires_at),
        lease_id: (master.node, millis),
        ..ownership
    })
}

/// A client that overwrites another client's token becomes the holder, even if it only meant to renew.
fn token_holder(
    now: Time,
    key: &str,
    format: TokenFormat,
    nodes: &[NodeRecords],
    names: &[Arc<str>],
) -> Option<Ownership> {
    let ownership = creator(now, key, nodes)?;
    let master = nodes.iter().find(|node| node.serves_clients)?;
    let RecordValue::Text(value) = &master.records.get(key)?.value else { return Some(ownership) };
    // A lock definition may store `{client}` instead of `{token}`.
    let owner =
        quorum::parse_token(value, format, names).or_else(|| quorum::parse_token(value, TokenFormat::PerClient, names));
    Some(Ownership { holder: owner.map_or(ownership.holder, |(client, _)| client), ..ownership })
}

fn creator(now: Time, key: &str, nodes: &[NodeRecords]) -> Option<Ownership> {
    let master = nodes.iter().find(|node| node.serves_clients)?;
    let record = master.records.get(key)?;
    if record.expires_at.is_some_and(|expiry| expiry <= now) {
        return None;
    }
    let holder = record.created_by?;
    Some(Ownership {
        holder,
        mode: Mode::Exclusive,
        expires_at: record.expires_at,
        lease_id: (master.node, record.generation),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Span;
    use crate::wire::Record;

    #[test]
    fn holder_is_the_token_owner_or_else_the_key_creator() {
        let holder = |value: &str| {
            let record = Record {
                value: RecordValue::Text(value.into()),
                expires_at: None,
                created_by: Some(ClientId(0)),
                generation: 1,
            };
            let records = [("lock".into(), Arc::new(record))].into_iter().collect();
            let node = NodeRecords { node: NodeId(0), serves_clients: true, records: &records };
            let rule = HolderRule::OwnerToken { key: "lock".into(), token: TokenFormat::Unique };
            rule.holders(Time::START, &[node], &["A".into(), "B".into()])[0].holder
        };
        assert_eq!(["A-1", "B-2", "B", "locked", "C-1"].map(holder), [0, 1, 1, 0, 0].map(ClientId));
    }

    #[test]
    fn timestamp_lock_belongs_to_its_last_writer_until_expiry() {
        let rule = HolderRule::Timestamp { key: "lock".into() };
        let mut tracker = GrantTracker::default();
        let mut observe = |millis: u64, value: &str, cause: ChangeCause| {
            let now = Time::START + Span::from_millis(millis);
            let record = Record {
                value: RecordValue::Text(value.to_owned()),
                expires_at: None,
                created_by: Some(ClientId(0)),
                generation: 1,
            };
            let records = [("lock".into(), Arc::new(record))].into_iter().collect();
            let node = NodeRecords { node: NodeId(0), serves_clients: true, records: &records };
            let mut owners = rule.holders(now, &[node], &[]);
            rule.attribute(&mut owners, cause, &tracker);
            tracker.observe(now, &owners, cause, &mut Vec::new());
            tracker.active().map(|(_, ownership)| (ownership.holder.0, ownership.expires_at)).next()
        };
        let by = |client| ChangeCause::Command(Some(ClientId(client)));
        let expires_at = |millis| Some(Time::START + Span::from_millis(millis));
        assert_eq!(observe(0, "100", by(0)), Some((0, expires_at(101))));
        assert_eq!(observe(50, "150", by(1)), Some((1, expires_at(151))), "overwriting the value transfers the lock");
        assert_eq!(observe(60, "150", by(0)), Some((1, expires_at(151))), "an unchanged value keeps its holder");
        assert_eq!(observe(60, "150", ChangeCause::DataLoss), Some((1, expires_at(151))));
        assert_eq!(observe(151, "150", ChangeCause::Expired), None, "an expired timestamp has no holder");
        assert_eq!(observe(200, "not a timestamp", by(0)), None);
    }
}
