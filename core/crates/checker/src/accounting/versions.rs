//! The values that a cell has had, and where each came from.
//!
//! A version is known by its index here. Its *number* is what the history calls it.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::ClientId;
use locklab_history::{EffectId, ResourceInfo, StoredValue, VersionedValue};

use super::turn::Turn;

/// An event of the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Moment {
    pub event: usize,
    pub at: Time,
    /// The client whose request it was, or `None` for a change in the store itself.
    pub client: Option<ClientId>,
}

impl Moment {
    pub fn by(self, client: ClientId) -> Moment {
        Moment { client: Some(client), ..self }
    }
}

/// All versions of one cell.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CellHistory {
    /// In the order of their creation, so a version comes after its base.
    pub versions: Vec<Version>,
    /// Each change of what the store holds, in order. An uncommitted version is not among them.
    pub changes: Vec<Change>,
    pub is_readable: bool,
    /// Whether each update is a record of its own, which adds to what the store holds, whatever its client had read.
    pub has_own_records: bool,
    highest_number: u32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Version {
    number: u32,
    pub value: Arc<str>,
    pub source: Source,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Source {
    /// No client wrote it: it is the initial value, or what was there after a data loss or an operator's command.
    Found,
    /// An update computed it from the version `base`.
    Written { update: Update, base: usize },
}

/// The request that produced a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Update {
    pub id: EffectId,
    /// Whether it ignores the value before it.
    pub replaces: bool,
    pub turn: Turn,
}

/// The store begins to hold a version: a new one or, as after a failover, an old one again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Change {
    pub version: usize,
    pub moment: Moment,
}

impl CellHistory {
    /// The index of the initial value.
    pub const INITIAL: usize = 0;

    pub fn new(resource: &ResourceInfo) -> CellHistory {
        let versions = vec![Version { number: 0, value: resource.initial_value(), source: Source::Found }];
        CellHistory {
            versions,
            changes: Vec::new(),
            is_readable: true,
            has_own_records: resource.kind.has_own_records(),
            highest_number: 0,
        }
    }

    /// Notes the result of an update, unless it is known from before its commit. Returns its index.
    pub fn add(&mut self, update: Update, result: &VersionedValue) -> usize {
        if self.has_own_records {
            let source = Source::Written { update: Update { replaces: false, ..update }, base: self.current() };
            return self.push(Version { number: result.version, value: result.value.clone(), source });
        }
        if let Some(known) = self.find(result.version)
            && self.update(known).is_some_and(|other| other.id == update.id)
        {
            return known;
        }
        let base = self.find(result.base).unwrap_or_else(|| self.current());
        let source = Source::Written { update, base };
        self.push(Version { number: result.version, value: result.value.clone(), source })
    }

    /// Notes that the store holds a version.
    pub fn store(&mut self, version: usize, moment: Moment) {
        self.changes.push(Change { version, moment });
        self.is_readable = true;
    }

    /// Notes a value that was found in the store.
    pub fn store_found(&mut self, found: &StoredValue, moment: Moment) {
        let known = self.find(found.version).filter(|index| self.versions[*index].value == found.value);
        let foreign = Version { number: found.version, value: found.value.clone(), source: Source::Found };
        let index = known.unwrap_or_else(|| self.push(foreign));
        self.store(index, moment);
    }

    /// Returns the last version that the store is known to have held.
    pub fn current(&self) -> usize {
        self.changes.last().map_or(CellHistory::INITIAL, |change| change.version)
    }

    pub fn update(&self, version: usize) -> Option<Update> {
        match self.versions[version].source {
            Source::Written { update, .. } => Some(update),
            Source::Found => None,
        }
    }

    /// Iterates over a version, its base, the base of that, and so on.
    pub fn ancestors(&self, version: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(Some(version), |version| match self.versions[*version].source {
            Source::Written { base, .. } => Some(base),
            Source::Found => None,
        })
    }

    /// Hashes what decides a lineage. `hash_turn` is called for each update.
    pub fn hash_state<H: Hasher>(&self, hasher: &mut H, hash_turn: impl Fn(Turn, &mut H)) {
        (self.versions.len(), self.current(), self.is_readable).hash(hasher);
        for Version { number, value, source } in &self.versions[1..] {
            match source {
                Source::Written { update, base } => {
                    (number, update.id, base).hash(hasher);
                    if self.has_own_records {
                        value.hash(hasher);
                    }
                    hash_turn(update.turn, hasher);
                }
                Source::Found => (number, value).hash(hasher),
            }
        }
    }

    fn find(&self, number: u32) -> Option<usize> {
        // Own records are listed as they are committed, so the numbers need not ascend.
        if number > self.highest_number {
            return None;
        }
        self.versions.iter().rposition(|version| version.number == number)
    }

    fn push(&mut self, version: Version) -> usize {
        self.highest_number = self.highest_number.max(version.number);
        self.versions.push(version);
        self.versions.len() - 1
    }
}

impl Update {
    /// Compares by turn and, within one turn, by the order of the client's steps.
    pub fn is_later_than(self, other: Update) -> bool {
        self.turn.compare(other.turn).then(self.id.step.ordinal.cmp(&other.id.step.ordinal)).is_gt()
    }
}
