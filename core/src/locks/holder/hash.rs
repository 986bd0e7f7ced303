//! The holder rule for Redisson locks, which store a hash from owner to hold count.

use std::sync::Arc;

use litemap::LiteMap;

use super::{NodeRecords, Ownership};
use crate::history::Mode;
use crate::time::Time;
use crate::wire::{ClientId, NodeId, Record, RecordValue, SharedRecords};

/// The location of a lock's hash.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct HashLocation {
    /// The node, or `None` for the current master.
    pub node: Option<NodeId>,
    /// The lock's key.
    pub key: Arc<str>,
}

/// The meaning of the fields in a lock's hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum HashLayout {
    /// Each field names an exclusive owner as `client:thread`, such as `A:1`.
    Owners,
    /// `A:1:write` is a writer. `A:1` is a reader while one of its timeout keys, such as `{lock}:A:1:rwlock_timeout:1`,
    /// exists.
    ReadersAndWriters {
        /// Whether a field without a timeout key is the exclusive owner of a plain lock, rather than an expired reader.
        allow_plain: bool,
    },
}

/// An owner's lease on a single hash.
struct HashLease {
    expires_at: Option<Time>,
    /// The hash's node and generation.
    lease_id: (NodeId, u64),
}

/// Returns the clients that own at least `needed` of the hashes. Ownership ends when fewer than that remain.
pub(super) fn find_holders(
    now: Time,
    locations: &[HashLocation],
    needed: usize,
    layout: HashLayout,
    nodes: &[NodeRecords],
    names: &[Arc<str>],
) -> Vec<Ownership> {
    let mut leases_by_owner: LiteMap<(ClientId, Mode), Vec<HashLease>> = LiteMap::new();
    for location in locations {
        let server = nodes.iter().find(|node| location.node.map_or(node.serves_clients, |wanted| wanted == node.node));
        let Some(NodeRecords { node, records, .. }) = server else { continue };
        let Some(hash) = unexpired(now, records, &location.key) else { continue };
        let RecordValue::Fields(owners) = &hash.value else { continue };
        for field in owners.keys() {
            let Some((holder, mode, expires_at)) = owner(now, &location.key, hash, field, layout, records, names)
            else {
                continue;
            };
            let lease_id = (*node, hash.generation);
            leases_by_owner.entry((holder, mode)).or_default().push(HashLease { expires_at, lease_id });
        }
    }
    let single = locations.len() == 1;
    let ownerships =
        leases_by_owner.into_iter().filter(|(_, leases)| leases.len() >= needed).map(|((holder, mode), mut leases)| {
            // A lease that spans several hashes outlives changes to any one of them, so it gets a constant ID.
            let lease_id = if single { leases[0].lease_id } else { (NodeId::default(), 0) };
            leases.sort_by_key(|lease| std::cmp::Reverse(lease.expires_at.unwrap_or(Time::NEVER)));
            Ownership { holder, mode, expires_at: leases[needed - 1].expires_at, lease_id }
        });
    ownerships.collect()
}

/// Returns the client that `field` names, with its lock mode and expiry, or `None` if the field is not a holder.
fn owner(
    now: Time,
    key: &str,
    hash: &Record,
    field: &str,
    layout: HashLayout,
    records: &SharedRecords,
    names: &[Arc<str>],
) -> Option<(ClientId, Mode, Option<Time>)> {
    let HashLayout::ReadersAndWriters { allow_plain } = layout else {
        return Some((client(field, names)?, Mode::Exclusive, hash.expires_at));
    };
    if let Some(writer) = field.strip_suffix(":write") {
        return Some((client(writer, names)?, Mode::Exclusive, hash.expires_at));
    }
    let reader = client(field, names)?;
    let holds = (1..).map_while(|hold| unexpired(now, records, &format!("{{{key}}}:{field}:rwlock_timeout:{hold}")));
    match holds.map(|hold| hold.expires_at.unwrap_or(Time::NEVER)).max() {
        Some(until) => {
            let expires_at = until.min(hash.expires_at.unwrap_or(Time::NEVER));
            Some((reader, Mode::Shared, (expires_at != Time::NEVER).then_some(expires_at)))
        }
        None => allow_plain.then_some((reader, Mode::Exclusive, hash.expires_at)),
    }
}

fn unexpired<'a>(now: Time, records: &'a SharedRecords, key: &str) -> Option<&'a Record> {
    records.get(key).map(|record| &**record).filter(|record| record.expires_at.is_none_or(|expiry| expiry > now))
}

/// Parses a field of the form `NAME:THREAD`, or `NAME-INCARNATION:THREAD` after a restart.
fn client(field: &str, names: &[Arc<str>]) -> Option<ClientId> {
    let (owner, _) = field.rsplit_once(':')?;
    let known = |name: &str| names.iter().position(|known| **known == *name);
    let index = known(owner).or_else(|| known(owner.rsplit_once('-')?.0))?;
    Some(ClientId(index as u16))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Span;

    fn second(number: u64) -> Time {
        Time::START + Span::from_secs(number)
    }

    fn hash(fields: &[&str], expires_at: u64) -> Record {
        let fields = fields.iter().map(|field| ((*field).to_owned(), "1".to_owned())).collect();
        let value = RecordValue::Fields(fields);
        Record { value, expires_at: Some(second(expires_at)), created_by: Some(ClientId(0)), generation: 3 }
    }

    fn text(expires_at: u64) -> Record {
        Record {
            value: RecordValue::Text("1".into()),
            expires_at: Some(second(expires_at)),
            created_by: None,
            generation: 4,
        }
    }

    fn holders(layout: HashLayout, records: &[(&str, Record)]) -> Vec<(u16, Mode, u64)> {
        let records: SharedRecords =
            records.iter().map(|(key, record)| ((*key).into(), Arc::new(record.clone()))).collect();
        let nodes = [NodeRecords { node: NodeId(0), serves_clients: true, records: &records }];
        let locations = [HashLocation { node: None, key: "lock".into() }];
        let names = ["A".into(), "B".into(), "B-2".into()];
        let owners = find_holders(second(5), &locations, 1, layout, &nodes, &names);
        let expiry_secs = |ownership: &Ownership| ownership.expires_at.expect("every lease ends").0 / 1_000_000;
        owners.iter().map(|ownership| (ownership.holder.0, ownership.mode, expiry_secs(ownership))).collect()
    }

    #[test]
    fn field_identifies_its_client_across_restarts() {
        let owners = |field: &str| holders(HashLayout::Owners, &[("lock", hash(&[field], 9))]);
        assert_eq!(owners("A:1"), [(0, Mode::Exclusive, 9)]);
        assert_eq!(owners("A-1000:1"), [(0, Mode::Exclusive, 9)]);
        assert_eq!(owners("B-2:1"), [(2, Mode::Exclusive, 9)], "an exact name match takes precedence");
        assert_eq!(owners("C:1"), []);
        assert_eq!(holders(HashLayout::Owners, &[("lock", hash(&["A:1"], 5))]), [], "expired at exactly 5 s");
    }

    #[test]
    fn read_lock_expires_with_its_timeout_key_or_the_hash() {
        let layout = HashLayout::ReadersAndWriters { allow_plain: false };
        let readers = hash(&["mode", "A:1", "B:1"], 9);
        let (timeout_a, timeout_b) = ("{lock}:A:1:rwlock_timeout:1", "{lock}:B:1:rwlock_timeout:1");
        let held = holders(layout, &[("lock", readers.clone()), (timeout_a, text(7)), (timeout_b, text(12))]);
        assert_eq!(held, [(0, Mode::Shared, 7), (1, Mode::Shared, 9)]);
        assert_eq!(holders(layout, &[("lock", readers), (timeout_b, text(12))]), [(1, Mode::Shared, 9)]);
        let writer = hash(&["mode", "A:1:write", "A:1"], 9);
        let held = holders(layout, &[("lock", writer), (timeout_a, text(8))]);
        assert_eq!(held, [(0, Mode::Exclusive, 9), (0, Mode::Shared, 8)], "a downgrading writer holds both modes");
    }

    #[test]
    fn field_without_a_timeout_key_counts_only_as_a_plain_lock() {
        let records = [("lock", hash(&["A:1"], 9))];
        assert_eq!(holders(HashLayout::ReadersAndWriters { allow_plain: true }, &records), [(0, Mode::Exclusive, 9)]);
        assert_eq!(holders(HashLayout::ReadersAndWriters { allow_plain: false }, &records), []);
    }

    #[test]
    fn ownership_ends_when_too_few_hashes_remain() {
        let stores: Vec<SharedRecords> = [Some(9), Some(7), None]
            .map(|expires_at| {
                expires_at.map(|expires_at| ("lock".into(), hash(&["A:1"], expires_at).into())).into_iter().collect()
            })
            .into();
        let nodes: Vec<NodeRecords> = stores
            .iter()
            .enumerate()
            .map(|(node, records)| NodeRecords { node: NodeId(node as u8), serves_clients: true, records })
            .collect();
        let locations: Vec<HashLocation> =
            (0..3).map(|node| HashLocation { node: Some(NodeId(node)), key: "lock".into() }).collect();
        let find_holders =
            |needed| find_holders(second(5), &locations, needed, HashLayout::Owners, &nodes, &["A".into()]);
        assert_eq!(find_holders(2).first().and_then(|ownership| ownership.expires_at), Some(second(7)));
        assert_eq!(find_holders(3), []);
    }
}
