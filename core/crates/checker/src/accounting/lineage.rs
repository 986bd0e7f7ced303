//! Finds the updates that the final value of a cell reflects.
//!
//! Each version was computed from an earlier one, its *base*. The *lineage* of a value is the chain of bases that leads
//! to it. For example, if versions 1 and 2 are both based on version 0 and the store holds 2, then 1 is lost.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{EffectId, GrantId, StoredValue, VersionedValue};

/// An event of the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    pub event: usize,
    pub at: Time,
    /// The client whose request it was, or `None` for a change in the store itself.
    pub client: Option<ClientId>,
}

/// A writer's place in the order of holders.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Turn {
    pub grant: Option<(LockId, GrantId)>,
    /// Orders writers without grants of the same lock, by when they entered or, without a lock, started.
    pub entry: u32,
}

/// The request that produced a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Update {
    pub id: EffectId,
    pub replaces: bool,
    pub turn: Turn,
}

/// All versions of one cell.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CellHistory {
    /// The first is the initial value.
    versions: Vec<Version>,
    /// The index of each version that the store has held since, in order.
    stored: Vec<(usize, Moment)>,
    pub is_readable: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Version {
    number: u32,
    value: Arc<str>,
    /// The update with the index of its base, unless no client wrote this value.
    origin: Option<(Update, usize)>,
}

/// What a final value is made of.
#[derive(Debug)]
pub struct Lineage {
    pub value: Arc<str>,
    /// The value to which the `updates` were applied, or `None` if the first of them replaced it.
    pub root: Option<Arc<str>>,
    /// The updates in the lineage since the last replacement, oldest first.
    pub updates: Vec<(EffectId, Moment)>,
    /// The other updates, each with the event that lost it, or `None` if it was rightly replaced.
    pub absent: BTreeMap<EffectId, Option<Moment>>,
    /// The event at which the initial value was lost, if it was.
    pub erased: Option<Moment>,
}

impl CellHistory {
    pub fn new(initial: Arc<str>) -> CellHistory {
        let versions = vec![Version { number: 0, value: initial, origin: None }];
        CellHistory { versions, stored: Vec::new(), is_readable: true }
    }

    /// Notes the result of an update, unless it is known from before its commit. Returns its index.
    pub fn add(&mut self, update: Update, result: &VersionedValue) -> usize {
        let is_same = |index: &usize| self.versions[*index].origin.is_some_and(|(other, _)| other.id == update.id);
        self.find(result.version).filter(is_same).unwrap_or_else(|| {
            let base = self.find(result.base).unwrap_or_else(|| self.current());
            self.push(Version { number: result.version, value: result.value.clone(), origin: Some((update, base)) })
        })
    }

    /// Notes that the store holds the version with this index.
    pub fn store(&mut self, index: usize, moment: Moment) {
        self.stored.push((index, moment));
        self.is_readable = true;
    }

    /// Notes a value that was found in the store.
    pub fn store_found(&mut self, found: &StoredValue, moment: Moment) {
        let known = self.find(found.version).filter(|index| self.versions[*index].value == found.value);
        let foreign = Version { number: found.version, value: found.value.clone(), origin: None };
        let index = known.unwrap_or_else(|| self.push(foreign));
        self.store(index, moment);
    }

    /// Returns the lineage of the last value that is known to have been stored.
    pub fn lineage(&self) -> Lineage {
        let (chain, last_change) = self.trace();
        let replacement = chain.iter().rposition(|index| self.update(*index).is_some_and(|update| update.replaces));
        let kept = &chain[replacement.unwrap_or(0)..];
        let overwritten = self.overwritten_by_earlier_holders();
        let mut absent = BTreeMap::new();
        for (index, _) in self.stored.iter().filter(|(index, _)| kept.binary_search(index).is_err()) {
            let Some(update) = self.update(*index) else { continue };
            let is_replaced = replacement.is_some() && *index < kept[0];
            absent.insert(update.id, if is_replaced { overwritten.get(index).copied() } else { last_change[*index] });
        }
        let mut applied = last_change.clone();
        self.stored.iter().rev().for_each(|(index, moment)| applied[*index] = Some(*moment));
        let root = replacement.is_none().then(|| self.versions[chain[0]].value.clone());
        let is_erased = root.as_ref().is_some_and(|root| *root != self.versions[0].value);
        Lineage {
            value: self.versions[self.current()].value.clone(),
            root,
            updates: kept.iter().filter_map(|index| Some((self.update(*index)?.id, applied[*index]?))).collect(),
            absent,
            erased: last_change[0].filter(|_| is_erased),
        }
    }

    /// Hashes what decides a lineage. `hash_turn` is called for each update.
    pub fn hash_state<H: Hasher>(&self, hasher: &mut H, hash_turn: impl Fn(Turn, &mut H)) {
        (self.versions.len(), self.current(), self.is_readable).hash(hasher);
        for Version { number, value, origin } in &self.versions[1..] {
            match origin {
                Some((update, base)) => {
                    (number, update.id, base).hash(hasher);
                    hash_turn(update.turn, hasher);
                }
                None => (number, value).hash(hasher),
            }
        }
    }

    /// Returns the indices of the lineage in ascending order, and the event at which each version last entered or left.
    fn trace(&self) -> (Vec<usize>, Vec<Option<Moment>>) {
        let mut chain = vec![0];
        let mut last_change = vec![None; self.versions.len()];
        let base_of = |index: &usize| self.versions[*index].origin.map(|(_, base)| base);
        for &(head, moment) in &self.stored {
            let ancestors = || std::iter::successors(Some(head), base_of);
            let shared = ancestors().find(|index| chain.binary_search(index).is_ok());
            while let Some(dropped) = chain.pop_if(|last| Some(*last) != shared) {
                last_change[dropped] = Some(moment);
            }
            let shared_length = chain.len();
            for added in ancestors().take_while(|index| Some(*index) != shared) {
                last_change[added] = Some(moment);
                chain.push(added);
            }
            chain[shared_length..].reverse();
        }
        (chain, last_change)
    }

    /// Returns the versions that an earlier holder's replacing write overwrote, each with that write.
    fn overwritten_by_earlier_holders(&self) -> BTreeMap<usize, Moment> {
        let mut overwritten = BTreeMap::new();
        let mut by_turn: Vec<(usize, Update)> = Vec::new();
        for &(index, moment) in self.stored.iter().filter(|(_, moment)| moment.client.is_some()) {
            let Some(update) = self.update(index) else { continue };
            let place = by_turn.iter().rposition(|(_, other)| !other.is_later_than(update)).map_or(0, |last| last + 1);
            if update.replaces {
                overwritten.extend(by_turn.drain(place..).map(|(later, _)| (later, moment)));
            }
            by_turn.insert(place, (index, update));
        }
        overwritten
    }

    fn update(&self, index: usize) -> Option<Update> {
        self.versions[index].origin.map(|(update, _)| update)
    }

    fn current(&self) -> usize {
        self.stored.last().map_or(0, |(index, _)| *index)
    }

    fn find(&self, number: u32) -> Option<usize> {
        self.versions.binary_search_by_key(&number, |version| version.number).ok()
    }

    fn push(&mut self, version: Version) -> usize {
        self.versions.push(version);
        self.versions.len() - 1
    }
}

impl Update {
    fn is_later_than(self, other: Update) -> bool {
        match (self.turn.grant, other.turn.grant) {
            (Some((lock, grant)), Some((other_lock, other_grant))) if lock == other_lock && grant != other_grant => {
                grant > other_grant
            }
            _ => (self.turn.entry, self.id.step.ordinal) > (other.turn.entry, other.id.step.ordinal),
        }
    }
}
