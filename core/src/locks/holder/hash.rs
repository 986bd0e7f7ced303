//! The holder rule for Redisson locks, which store a hash from owner to hold count.

use std::sync::Arc;

use litemap::LiteMap;

use super::{Holding, NodeRecords};
use crate::history::Mode;
use crate::time::Time;
use crate::wire::{ClientId, NodeId, Record, RecordValue, SharedRecords};

/// The location of a lock's hash.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Place {
    /// The node, or `None` for the current master.
    pub node: Option<NodeId>,
    /// The lock's key.
    pub key: Arc<str>,
}

/// The meaning of the fields in a lock's hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Fields {
    /// Each field names an exclusive owner as `client:thread`, such as `A:1`.
    Owners,
    /// `A:1:write` is a writer. `A:1` is a reader while one of its timeout keys, such as `{lock}:A:1:rwlock_timeout:1`,
    /// exists.
    ReadersAndWriters {
        /// Whether a field without a timeout key is the exclusive owner of a plain lock, rather than an expired reader.
        plain_too: bool,
    },
}

/// An owner's lease on a single hash.
struct Share {
    ends: Option<Time>,
    /// The hash's node and creation sequence number.
    identity: (NodeId, u64),
}

/// Returns the clients that own at least `needed` of the hashes. Ownership ends when fewer than that remain.
pub(super) fn read(
    now: Time,
    places: &[Place],
    needed: usize,
    fields: Fields,
    nodes: &[NodeRecords],
    names: &[Arc<str>],
) -> Vec<Holding> {
    let mut held: LiteMap<(ClientId, Mode), Vec<Share>> = LiteMap::new();
    for place in places {
        let at = nodes.iter().find(|node| place.node.map_or(node.master, |wanted| wanted == node.node));
        let Some(NodeRecords { node, records, .. }) = at else { continue };
        let Some(hash) = alive(now, records, &place.key) else { continue };
        let RecordValue::Fields(owners) = &hash.value else { continue };
        for field in owners.keys() {
            let Some((holder, mode, ends)) = owner(now, &place.key, hash, field, fields, records, names) else {
                continue;
            };
            let identity = (*node, hash.created);
            held.entry((holder, mode)).or_default().push(Share { ends, identity });
        }
    }
    let single = places.len() == 1;
    let holdings = held.into_iter().filter(|(_, leases)| leases.len() >= needed).map(|((holder, mode), mut leases)| {
        // A lease that spans several hashes outlives changes to any one of them, so it gets a constant ID.
        let identity = if single { leases[0].identity } else { (NodeId::default(), 0) };
        leases.sort_by_key(|share| std::cmp::Reverse(share.ends.unwrap_or(Time::NEVER)));
        Holding { holder, mode, ends: leases[needed - 1].ends, identity }
    });
    holdings.collect()
}

fn owner(
    now: Time,
    key: &str,
    hash: &Record,
    field: &str,
    fields: Fields,
    records: &SharedRecords,
    names: &[Arc<str>],
) -> Option<(ClientId, Mode, Option<Time>)> {
    let Fields::ReadersAndWriters { plain_too } = fields else {
        return Some((client(field, names)?, Mode::Exclusive, hash.gone_at));
    };
    if let Some(writer) = field.strip_suffix(":write") {
        return Some((client(writer, names)?, Mode::Exclusive, hash.gone_at));
    }
    let reader = client(field, names)?;
    let holds = (1..).map_while(|hold| alive(now, records, &format!("{{{key}}}:{field}:rwlock_timeout:{hold}")));
    match holds.map(|hold| hold.gone_at.unwrap_or(Time::NEVER)).max() {
        Some(until) => {
            let ends = until.min(hash.gone_at.unwrap_or(Time::NEVER));
            Some((reader, Mode::Shared, (ends != Time::NEVER).then_some(ends)))
        }
        None => plain_too.then_some((reader, Mode::Exclusive, hash.gone_at)),
    }
}

fn alive<'a>(now: Time, records: &'a SharedRecords, key: &str) -> Option<&'a Record> {
    records.get(key).map(|record| &**record).filter(|record| record.gone_at.is_none_or(|gone| gone > now))
}

/// Parses a field of the form `NAME:THREAD`, or `NAME-INCARNATION:THREAD` after a restart.
fn client(field: &str, names: &[Arc<str>]) -> Option<ClientId> {
    let (owner, _) = field.rsplit_once(':')?;
    let known = |name: &str| names.iter().position(|known| **known == *name);
    let place = known(owner).or_else(|| known(owner.rsplit_once('-')?.0))?;
    Some(ClientId(place as u16))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Span;

    fn second(number: u64) -> Time {
        Time::START + Span::from_secs(number)
    }

    fn hash(fields: &[&str], ends: u64) -> Record {
        let fields = fields.iter().map(|field| ((*field).to_owned(), "1".to_owned())).collect();
        let value = RecordValue::Fields(fields);
        Record { value, gone_at: Some(second(ends)), created_by: Some(ClientId(0)), created: 3 }
    }

    fn text(ends: u64) -> Record {
        Record { value: RecordValue::Text("1".into()), gone_at: Some(second(ends)), created_by: None, created: 4 }
    }

    fn holders(fields: Fields, records: &[(&str, Record)]) -> Vec<(u16, Mode, u64)> {
        let records: SharedRecords =
            records.iter().map(|(key, record)| ((*key).into(), Arc::new(record.clone()))).collect();
        let nodes = [NodeRecords { node: NodeId(0), master: true, records: &records }];
        let places = [Place { node: None, key: "lock".into() }];
        let names = ["A".into(), "B".into(), "B-2".into()];
        let holdings = read(second(5), &places, 1, fields, &nodes, &names);
        let shown = |holding: &Holding| holding.ends.expect("every lease ends").0 / 1_000_000;
        holdings.iter().map(|holding| (holding.holder.0, holding.mode, shown(holding))).collect()
    }

    #[test]
    fn a_field_names_its_client_in_every_life() {
        let owners = |field: &str| holders(Fields::Owners, &[("lock", hash(&[field], 9))]);
        assert_eq!(owners("A:1"), [(0, Mode::Exclusive, 9)]);
        assert_eq!(owners("A-1000:1"), [(0, Mode::Exclusive, 9)]);
        assert_eq!(owners("B-2:1"), [(2, Mode::Exclusive, 9)], "an exact name match takes precedence");
        assert_eq!(owners("C:1"), []);
        assert_eq!(holders(Fields::Owners, &[("lock", hash(&["A:1"], 5))]), [], "expired at exactly 5 s");
    }

    #[test]
    fn a_reader_holds_for_as_long_as_its_own_key_and_the_hash() {
        let both = Fields::ReadersAndWriters { plain_too: false };
        let readers = hash(&["mode", "A:1", "B:1"], 9);
        let (mine, theirs) = ("{lock}:A:1:rwlock_timeout:1", "{lock}:B:1:rwlock_timeout:1");
        let held = holders(both, &[("lock", readers.clone()), (mine, text(7)), (theirs, text(12))]);
        assert_eq!(held, [(0, Mode::Shared, 7), (1, Mode::Shared, 9)]);
        assert_eq!(holders(both, &[("lock", readers), (theirs, text(12))]), [(1, Mode::Shared, 9)]);
        let writer = hash(&["mode", "A:1:write", "A:1"], 9);
        let held = holders(both, &[("lock", writer), (mine, text(8))]);
        assert_eq!(held, [(0, Mode::Exclusive, 9), (0, Mode::Shared, 8)], "a downgrading writer holds both modes");
    }

    #[test]
    fn without_a_key_of_its_own_a_field_is_a_plain_lock_or_nothing() {
        let records = [("lock", hash(&["A:1"], 9))];
        assert_eq!(holders(Fields::ReadersAndWriters { plain_too: true }, &records), [(0, Mode::Exclusive, 9)]);
        assert_eq!(holders(Fields::ReadersAndWriters { plain_too: false }, &records), []);
    }

    #[test]
    fn of_several_hashes_so_many_are_needed_and_the_last_needed_one_ends_it() {
        let boards: Vec<SharedRecords> = [Some(9), Some(7), None]
            .map(|ends| ends.map(|ends| ("lock".into(), hash(&["A:1"], ends).into())).into_iter().collect())
            .into();
        let nodes: Vec<NodeRecords> = boards
            .iter()
            .enumerate()
            .map(|(node, records)| NodeRecords { node: NodeId(node as u8), master: true, records })
            .collect();
        let places: Vec<Place> = (0..3).map(|node| Place { node: Some(NodeId(node)), key: "lock".into() }).collect();
        let read = |needed| read(second(5), &places, needed, Fields::Owners, &nodes, &["A".into()]);
        assert_eq!(read(2).first().and_then(|holding| holding.ends), Some(second(7)));
        assert_eq!(read(3), []);
    }
}
//@ Place HashLocation, places locations, read.place location, client.place index, Fields HashLayout, plain_too allow_plain, Share HashLease, read find_holders, alive unexpired, shown expiry_secs, boards stores, at server, a_field_names_its_client_in_every_life field_identifies_its_client_across_restarts, a_reader_holds_for_as_long_as_its_own_key_and_the_hash read_lock_expires_with_its_timeout_key_or_the_hash, without_a_key_of_its_own_a_field_is_a_plain_lock_or_nothing field_without_a_timeout_key_counts_only_as_a_plain_lock, of_several_hashes_so_many_are_needed_and_the_last_needed_one_ends_it ownership_ends_when_too_few_hashes_remain, ends expires_at, gone expiry, holdings owners, holding ownership
