//! Reads who holds a Redis lock from the servers' data: a lease is an entry that matches a [`LeaseLayout`].
//!
//! An [`Entry`] is a string key, a hash field or a member. It belongs to the client that it names or, failing that, to
//! the client that wrote it. Its lease ends when the entry disappears, when its key expires, or at a time that the lock
//! has stored. Some leases consist of several entries: Redlock on five nodes needs three with the same token.

use std::cmp::Reverse;
use std::hash::{DefaultHasher, Hash, Hasher};

use locklab_history::Mode;
use locklab_history::time::{EPOCH, Time};
use locklab_history::wire::{ClientId, NodeId, Record};
use smallvec::SmallVec;

use super::entry::{Entry, EntryPattern};
use super::pattern::{Captures, MAX_STORED_TIME, StringPattern};
use super::{NodeRecords, Observation, Ownership, Writers};

/// Describes where a Redis lock stores its leases.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EntryRule {
    /// The forms that a lease can take. An entry counts only for the first layout that it satisfies.
    pub layouts: Vec<LeaseLayout>,
    /// The keys that inference found to affect the lock, even if no layout reads them, such as a pool of free permits.
    pub related_keys: Vec<StringPattern>,
    /// The independent nodes that store the lock, including any that are down. If empty, only the master counts.
    pub nodes: Vec<NodeId>,
    /// The number of entries, on different nodes or under different keys, that together make one lease.
    pub needed: usize,
    /// Whether a holder has a different token on each node, as with one Redisson client per node.
    pub has_token_per_node: bool,
    /// The clock that a stored expiry time is compared with.
    pub clock: ExpiryClock,
    /// The mode of each client that uses only one, by [`ClientId`]. It tells readers from writers if their entries
    /// look alike.
    pub modes: Vec<Option<Mode>>,
}

/// The form of a lease.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LeaseLayout {
    /// The mode of the lease.
    pub mode: Mode,
    /// The entry that stands for the lease. It may contain a time, such as the start or the end of the lease.
    pub lease: EntryPattern,
    /// A separate entry with such a time. If this pattern has no time, the lease lasts while a matching entry exists.
    pub expiry: Option<EntryPattern>,
    /// The microseconds from the stored time to the end of the lease.
    pub expiry_offset: i64,
    /// If waiters are stored like holders, the number of entries at the head of the queue that are leases.
    pub queue: Option<u32>,
}

/// The clock that a lock compares with a stored time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ExpiryClock {
    /// The clock of the server that stores the time.
    Server,
    /// The clients' clocks, taken to be `offset` microseconds ahead of global time. A client whose own clock is faster
    /// takes over a lease that is still valid.
    Clients {
        /// The error that all clients' clocks have in common.
        offset: i64,
    },
}

/// An entry that counts towards a lease.
struct LeasePart<'a> {
    holder: ClientId,
    mode: Mode,
    /// Entries with the same holder, mode and label make up one lease. The first string is the owner token, or else the
    /// field or member. The second is what else the entries must share: their key, their value, or nothing.
    label: [&'a str; 2],
    /// When this entry expires.
    until: Time,
    node: NodeId,
    entry: Entry<'a>,
}

impl EntryRule {
    /// Creates a rule for a lock on a majority of `nodes` or, if there is only one, on the current master.
    pub fn new(layouts: Vec<LeaseLayout>, nodes: &[NodeId]) -> EntryRule {
        let nodes = if nodes.len() > 1 { nodes.to_vec() } else { Vec::new() };
        let clock = ExpiryClock::Clients { offset: 0 };
        EntryRule {
            layouts,
            related_keys: Vec::new(),
            needed: nodes.len() / 2 + 1,
            has_token_per_node: false,
            nodes,
            clock,
            modes: Vec::new(),
        }
    }

    pub(super) fn holders(&self, seen: Observation<'_>, writers: &Writers) -> Vec<Ownership> {
        let stores_lock = |node: &&NodeRecords| {
            if self.nodes.is_empty() { node.serves_clients } else { self.nodes.contains(&node.node) }
        };
        let mut parts = SmallVec::new();
        for node in seen.nodes.iter().filter(stores_lock) {
            for layout in &self.layouts {
                self.add_parts(layout, node, seen, writers, &mut parts);
            }
        }
        parts.sort_unstable_by_key(|part| (part.holder, part.mode, part.label, Reverse(part.until)));
        let leases = parts.chunk_by(|a, b| (a.holder, a.mode, a.label) == (b.holder, b.mode, b.label));
        // A lease ends when fewer than `needed` of its entries remain. They are sorted latest expiry first, so
        // the `needed`-th entry decides the lease's expiry.
        leases.filter_map(|parts| parts.get(self.needed - 1)).map(|last| self.ownership(last)).collect()
    }

    /// Appends the unexpired entries on one node that match `layout`.
    fn add_parts<'a>(
        &self,
        layout: &LeaseLayout,
        node: &NodeRecords<'a>,
        seen: Observation<'_>,
        writers: &Writers,
        parts: &mut SmallVec<[LeasePart<'a>; 5]>,
    ) {
        // The 1-based position of an entry among the unexpired ones.
        let mut queue_position = 0;
        for (key, record) in node.records.iter() {
            for (entry, captures) in layout.lease.select(key, record, seen.names) {
                let named = captures.owner.map(|(client, _)| client);
                let Some(holder) = named.or_else(|| writers.writer(node.node, entry, record)) else { continue };
                let token = captures.owner.map(|(_, token)| token);
                let until = self.own_expiry(layout, record, captures, node, seen);
                let until = until.min(self.separate_expiry(layout, holder, token.unwrap_or_default(), node, seen));
                queue_position += u32::from(until > seen.now);
                let is_waiter = layout.queue.is_some_and(|holders| queue_position > holders);
                let mode = self.modes.get(usize::from(holder.0)).copied().flatten().unwrap_or(layout.mode);
                // An earlier layout may already have matched this entry.
                let is_counted = parts.iter().any(|part| part.node == node.node && part.entry == entry);
                if until <= seen.now || is_waiter || mode != layout.mode || is_counted {
                    continue;
                }
                // A lease of one entry is identified by its key, so that rewriting the value does not start a new one.
                // A lease of several needs equal values if they are opaque tokens, with neither a name nor a time.
                let is_opaque_token = token.is_none() && captures.time.is_none();
                let must_share = if self.needed == 1 {
                    entry.key
                } else if is_opaque_token {
                    entry.value
                } else {
                    ""
                };
                let token_or_name = token.or(entry.name).unwrap_or_default();
                let label = if self.has_token_per_node { ["", ""] } else { [token_or_name, must_share] };
                parts.push(LeasePart { holder, mode, label, until, node: node.node, entry });
            }
        }
    }

    /// Returns when an entry expires: with its key, or at the time that it contains.
    fn own_expiry(
        &self,
        layout: &LeaseLayout,
        record: &Record,
        captures: Captures<'_>,
        node: &NodeRecords,
        seen: Observation<'_>,
    ) -> Time {
        let key_expiry = record.expires_at.unwrap_or(Time::NEVER);
        let Some(time) = captures.time.filter(|time| *time < MAX_STORED_TIME) else { return key_expiry };
        // The end of the lease, in microseconds since the start of the run. The bounds on `time` prevent an overflow.
        let since_start = time.max(-MAX_STORED_TIME) + layout.expiry_offset - seen.epoch;
        key_expiry.min(match self.clock {
            ExpiryClock::Server => node.clock.time_at_wall(seen.now, EPOCH + since_start),
            ExpiryClock::Clients { offset } => Time(u64::try_from(since_start - offset).unwrap_or(0)),
        })
    }

    /// Returns when a lease expires according to [`LeaseLayout::expiry`].
    fn separate_expiry(
        &self,
        layout: &LeaseLayout,
        holder: ClientId,
        token: &str,
        node: &NodeRecords,
        seen: Observation<'_>,
    ) -> Time {
        let Some(pattern) = &layout.expiry else { return Time::NEVER };
        // One entry may name the client (`A`) where the other has its token (`A-1`).
        let is_same_owner = |(client, other): (ClientId, &str)| {
            client == holder && (other.starts_with(token) || token.starts_with(other))
        };
        let mut latest = None;
        for (key, record) in node.records.iter() {
            for (_, captures) in pattern.select(key, record, seen.names) {
                if captures.owner.is_none_or(is_same_owner) {
                    latest = latest.max(Some(self.own_expiry(layout, record, captures, node, seen)));
                }
            }
        }
        // A missing time sets no limit. Without a time in the pattern, the entry must exist, or the lease has ended.
        latest.unwrap_or(if pattern.has_time() { Time::NEVER } else { Time::START })
    }

    fn ownership(&self, part: &LeasePart<'_>) -> Ownership {
        // Lease ids are only compared within a run, so the hash function does not affect the history.
        let mut hasher = DefaultHasher::new();
        part.label.hash(&mut hasher);
        // A lease of several entries belongs to no particular node.
        let node = if self.needed == 1 { part.node } else { NodeId::default() };
        let expires_at = (part.until != Time::NEVER).then_some(part.until);
        Ownership { holder: part.holder, mode: part.mode, expires_at, lease_id: (node, hasher.finish()) }
    }
}

impl LeaseLayout {
    /// Creates the layout of an exclusive lease that expires with its key.
    pub fn new(lease: EntryPattern) -> LeaseLayout {
        LeaseLayout { mode: Mode::Exclusive, lease, expiry: None, expiry_offset: 0, queue: None }
    }

    /// Returns the pattern that reads the stored time, if there is one.
    pub(super) fn time_pattern(&self) -> Option<&EntryPattern> {
        self.expiry.iter().chain([&self.lease]).find(|pattern| pattern.has_time())
    }
}
