//! Lines up what each serial run had at one place, such as one column of one row.
//!
//! A value that differs between two runs of the same order is noise. One that differs only between the orders is not.

use std::collections::{BTreeMap, BTreeSet};

use super::item::Changes;
use crate::actor::Actor;

/// What a serial run changed.
#[derive(Clone, Debug)]
pub struct Serial {
    /// The request that ran first. Two runs with the same first request are *identical runs*.
    pub first: Actor,
    pub changes: Changes,
}

/// The values that the serial runs had at one place: for each run, in order, its first request and its values.
#[derive(Clone, Debug)]
pub struct Samples<T>(Vec<(Actor, Vec<T>)>);

/// Calls `collect` on each run, and groups the `(place, value)` pairs that it returns by place.
pub fn by_place<'a, P: Ord, T, I: IntoIterator<Item = (P, T)>>(
    runs: &'a [Serial],
    mut collect: impl FnMut(&'a Changes) -> I,
) -> BTreeMap<P, Samples<T>> {
    let mut places = BTreeMap::new();
    for (index, run) in runs.iter().enumerate() {
        for (place, value) in collect(&run.changes) {
            let empty = || Samples(runs.iter().map(|run| (run.first, Vec::new())).collect());
            places.entry(place).or_insert_with(empty).0[index].1.push(value);
        }
    }
    places
}

impl<T> Samples<T> {
    /// Returns the samples with each value replaced by those that `convert` returns for it.
    pub fn flat_map<'a, U, I: IntoIterator<Item = U>>(&'a self, convert: impl Fn(&'a T) -> I) -> Samples<U> {
        Samples(self.0.iter().map(|(first, values)| (*first, values.iter().flat_map(&convert).collect())).collect())
    }

    /// Returns the samples of the runs that have any.
    pub fn without_empty_runs(mut self) -> Samples<T> {
        self.0.retain(|(_, values)| !values.is_empty());
        self
    }

    /// Returns the values of all runs.
    pub fn values(&self) -> impl Iterator<Item = &T> {
        self.0.iter().flat_map(|(_, values)| values)
    }

    /// Returns the values of each run and of the next identical one.
    pub fn pairs(&self) -> impl Iterator<Item = (&[T], &[T])> {
        self.0.iter().enumerate().filter_map(|(index, (first, values))| {
            let (_, next) = self.0[index + 1..].iter().find(|(other, _)| other == first)?;
            Some((values.as_slice(), next.as_slice()))
        })
    }
}

impl<T: Ord> Samples<T> {
    /// Returns whether identical runs have the same values, in any order.
    pub fn agree(&self) -> bool {
        self.pairs().all(|(first, second)| sorted(first) == sorted(second))
    }

    /// Returns the values that all runs of some order have.
    pub fn stable(&self) -> BTreeSet<&T> {
        let of_order = |order: Actor| {
            let runs =
                self.0.iter().filter(|(first, _)| *first == order).map(|(_, values)| BTreeSet::from_iter(values));
            runs.reduce(|common, values| &common & &values).unwrap_or_default()
        };
        Actor::BOTH.into_iter().flat_map(of_order).collect()
    }

    /// Returns the values that are not [`stable`](Self::stable).
    pub fn unstable(&self) -> BTreeSet<&T> {
        &self.values().collect() - &self.stable()
    }
}

/// Sorts `values`, so that two lists can be compared as multisets.
pub fn sorted<T: Ord>(values: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut values = Vec::from_iter(values);
    values.sort();
    values
}
