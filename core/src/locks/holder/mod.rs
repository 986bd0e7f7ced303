//! Determines who holds a lock from the servers' records, regardless of what the clients believe.

mod grants;
mod hash;
mod leader_record;
mod oldest;
mod quorum;
mod session;
mod session_ref;

pub use grants::{ChangeCause, GrantTracker};
pub use hash::{Fields, Place};

use std::sync::Arc;

use super::TokenForm;
use crate::history::Mode;
use crate::time::Time;
use crate::wire::{ClientId, NodeId, RecordValue, SharedRecords};

/// A client's ownership of a lock according to the servers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Holding {
    /// The client that holds the lock.
    pub holder: ClientId,
    /// Exclusive or shared.
    pub mode: Mode,
    /// The first instant, in global time, at which the lease has expired. `None` if it never expires.
    pub ends: Option<Time>,
    /// Distinguishes leases of the same holder. Usually the record's node and creation sequence number.
    pub identity: (NodeId, u64),
}

/// A view of one node's records.
#[derive(Clone, Copy, Debug)]
pub struct NodeRecords<'a> {
    /// The node's ID.
    pub node: NodeId,
    /// Whether the node serves clients, as the master or as one of several independent nodes.
    pub master: bool,
    /// The stored records.
    pub records: &'a SharedRecords,
}

/// A rule that derives the holders of a lock from the servers' records.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Reading {
    /// There is never a holder. Used by the `none` baseline.
    Nobody,
    /// The holder is the client that created the key on the master.
    Creator {
        /// The lock's key.
        key: Arc<str>,
    },
    /// The holder is the client whose owner token the key contains on the master. If the value is not a token, it is
    /// the client that created the key.
    Named {
        /// The lock's key.
        key: Arc<str>,
        /// The format of the owner token.
        token: TokenForm,
    },
    /// The value is an expiry timestamp in milliseconds, and the holder is the client that wrote it. See
    /// [`attribute`](Self::attribute).
    Stamped {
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
        token: TokenForm,
    },
    /// The holders are the clients with a field in at least `needed` of the hashes (Redisson).
    Hashes {
        /// The locations of the hashes.
        places: Vec<Place>,
        /// The minimum number of hashes that a holder must own.
        needed: usize,
        /// The meaning of the fields.
        fields: Fields,
    },
    /// The holder is the client that created the oldest record under a prefix (etcd, ZooKeeper).
    First {
        /// The key prefix.
        below: Arc<str>,
    },
    /// The holder is the client that created the session referenced by the key (Consul).
    NamedSession {
        /// The lock's key.
        key: Arc<str>,
    },
    /// The holder is the leader named in the record, for the recorded lease duration (Kubernetes).
    Term {
        /// The lock's key.
        key: Arc<str>,
        /// The format of the owner token.
        token: TokenForm,
    },
}

impl Reading {
    /// Returns whether a change to `key` can affect who holds the lock.
    pub fn concerns(&self, key: &str) -> bool {
        match self {
            Reading::Nobody => false,
            Reading::Session { key: lock } => session::concerns(lock, key),
            Reading::Creator { key: lock }
            | Reading::Named { key: lock, .. }
            | Reading::Stamped { key: lock }
            | Reading::Quorum { key: lock, .. }
            | Reading::Term { key: lock, .. } => **lock == *key,
            Reading::First { below } => key.starts_with(&**below),
            Reading::NamedSession { key: lock } => **lock == *key || key.starts_with("session/"),
            Reading::Hashes { places, fields, .. } => places.iter().any(|place| match fields {
                Fields::Owners => *place.key == *key,
                Fields::ReadersAndWriters { .. } => key.contains(&*place.key),
            }),
        }
    }

    /// Returns the holders at `now`. `names` contains each client's owner token prefix, indexed by [`ClientId`].
    pub fn read(&self, now: Time, nodes: &[NodeRecords], names: &[Arc<str>]) -> Vec<Holding> {
        match self {
            Reading::Nobody => Vec::new(),
            Reading::Creator { key } => creator(now, key, nodes).into_iter().collect(),
            Reading::Named { key, token } => named(now, key, *token, nodes, names).into_iter().collect(),
            Reading::Stamped { key } => stamped(now, key, nodes).into_iter().collect(),
            Reading::Session { key } => session::read(now, key, nodes).into_iter().collect(),
            Reading::Quorum { key, nodes: configured, token } => {
                let configured = nodes.iter().filter(|board| configured.contains(&board.node));
                quorum::read(now, key, *token, configured, names).into_iter().collect()
            }
            Reading::Hashes { places, needed, fields } => hash::read(now, places, *needed, *fields, nodes, names),
            Reading::First { below } => oldest::read(now, below, nodes).into_iter().collect(),
            Reading::NamedSession { key } => session_ref::read(now, key, nodes).into_iter().collect(),
            Reading::Term { key, token } => leader_record::read(now, key, *token, nodes, names).into_iter().collect(),
        }
    }

    /// Corrects the holders of a timestamp lock, whose value does not identify its writer.
    ///
    /// A lease already tracked by `before` keeps its holder. A new lease belongs to the client whose command caused the
    /// change. Does nothing for other rules.
    pub fn attribute(&self, holdings: &mut [Holding], cause: ChangeCause, before: &GrantTracker) {
        if !matches!(self, Reading::Stamped { .. }) {
            return;
        }
        let writer = match cause {
            ChangeCause::Command(writer) => writer,
            ChangeCause::Expired | ChangeCause::Vanished => None,
        };
        for holding in holdings {
            let known =
                before.live().find(|(_, known)| known.identity == holding.identity).map(|(_, known)| known.holder);
            holding.holder = known.or(writer).unwrap_or(holding.holder);
        }
    }
}

fn stamped(now: Time, key: &str, nodes: &[NodeRecords]) -> Option<Holding> {
    let master = nodes.iter().find(|node| node.master)?;
    let RecordValue::Text(value) = &master.records.get(key)?.value else { return None };
    let millis: u64 = value.parse().ok()?;
    let ends = Time(millis.checked_add(1)?.checked_mul(1_000)?);
    let holding = creator(now, key, nodes)?;
    (ends > now).then_some(Holding { ends: Some(ends), identity: (master.node, millis), ..holding })
}

/// A client that overwrites another client's token becomes the holder, even if it only meant to renew.
fn named(now: Time, key: &str, form: TokenForm, nodes: &[NodeRecords], names: &[Arc<str>]) -> Option<Holding> {
    let holding = creator(now, key, nodes)?;
    let master = nodes.iter().find(|node| node.master)?;
    let RecordValue::Text(value) = &master.records.get(key)?.value else { return Some(holding) };
    // A lock definition may store `{client}` instead of `{token}`.
    let owner = quorum::owner(value, form, names).or_else(|| quorum::owner(value, TokenForm::PerClient, names));
    Some(Holding { holder: owner.map_or(holding.holder, |(client, _)| client), ..holding })
}

fn creator(now: Time, key: &str, nodes: &[NodeRecords]) -> Option<Holding> {
    let master = nodes.iter().find(|node| node.master)?;
    let record = master.records.get(key)?;
    if record.gone_at.is_some_and(|gone| gone <= now) {
        return None;
    }
    let holder = record.created_by?;
    Some(Holding { holder, mode: Mode::Exclusive, ends: record.gone_at, identity: (master.node, record.created) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Span;
    use crate::wire::Record;

    #[test]
    fn a_key_is_whose_token_it_holds_else_its_creators() {
        let holder = |value: &str| {
            let created = Record {
                value: RecordValue::Text(value.into()),
                gone_at: None,
                created_by: Some(ClientId(0)),
                created: 1,
            };
            let records = [("lock".into(), Arc::new(created))].into_iter().collect();
            let board = NodeRecords { node: NodeId(0), master: true, records: &records };
            let reading = Reading::Named { key: "lock".into(), token: TokenForm::Unique };
            reading.read(Time::START, &[board], &["A".into(), "B".into()])[0].holder
        };
        assert_eq!(["A-1", "B-2", "B", "locked", "C-1"].map(holder), [0, 1, 1, 0, 0].map(ClientId));
    }

    #[test]
    fn a_value_that_says_until_when_is_its_writers_until_then() {
        let reading = Reading::Stamped { key: "lock".into() };
        let mut tracker = GrantTracker::default();
        let mut see = |millis: u64, value: &str, cause: ChangeCause| {
            let now = Time::START + Span::from_millis(millis);
            let created = Record {
                value: RecordValue::Text(value.to_owned()),
                gone_at: None,
                created_by: Some(ClientId(0)),
                created: 1,
            };
            let records = [("lock".into(), Arc::new(created))].into_iter().collect();
            let board = NodeRecords { node: NodeId(0), master: true, records: &records };
            let mut holdings = reading.read(now, &[board], &[]);
            reading.attribute(&mut holdings, cause, &tracker);
            tracker.observe(now, &holdings, cause, &mut Vec::new());
            tracker.live().map(|(_, holding)| (holding.holder.0, holding.ends)).next()
        };
        let by = |client| ChangeCause::Command(Some(ClientId(client)));
        let ends = |millis| Some(Time::START + Span::from_millis(millis));
        assert_eq!(see(0, "100", by(0)), Some((0, ends(101))));
        assert_eq!(see(50, "150", by(1)), Some((1, ends(151))), "overwriting the value transfers the lock");
        assert_eq!(see(60, "150", by(0)), Some((1, ends(151))), "an unchanged value keeps its holder");
        assert_eq!(see(60, "150", ChangeCause::Vanished), Some((1, ends(151))));
        assert_eq!(see(151, "150", ChangeCause::Expired), None, "an expired timestamp has no holder");
        assert_eq!(see(200, "not a timestamp", by(0)), None);
    }
}
//@ Holding Ownership, identity lease_id, Reading HolderRule, reading rule, Nobody NoHolder, Named OwnerToken, Stamped Timestamp, First Oldest, below prefix, NamedSession SessionRef, Term LeaderRecord, places locations, place location, fields layout, concerns depends_on, read holders, stamped timestamp_holder, named token_holder, form format, board node, see observe, a_key_is_whose_token_it_holds_else_its_creators holder_is_the_token_owner_or_else_the_key_creator, a_value_that_says_until_when_is_its_writers_until_then timestamp_lock_belongs_to_its_last_writer_until_expiry, ends expires_at, gone expiry, holdings owners, holding ownership
