//! Finds the Redis keys that may generate ids, as with `INCR next-order`.
//!
//! That is only a guess: a stock count also goes up by one. It is tested by a serial run in which the counter has
//! skipped some values. If the names of new keys or rows follow, they are generated ids.

use super::item::{Changes, Item, ItemFate, SubjectSource};
use super::usage::Usage;
use crate::baseline::Baseline;
use crate::step::Key;

/// How many ids an experiment skips.
pub const SKIPPED_IDS: i64 = 100;

/// A key whose integer a run has raised.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counter {
    /// The key.
    pub key: Key,
    /// The values that it went through.
    values: std::ops::RangeInclusive<i64>,
}

impl Counter {
    /// Returns the counters whose values the run has used in the name of a new key or row.
    ///
    /// A key that a request reads is not one, because an update of it can be lost.
    pub(super) fn find(changes: &Changes, baseline: &Baseline) -> Vec<Counter> {
        let unread = changes.items.iter().filter(|item| Usage::of(&item.subject, baseline).reads == 0);
        unread.filter_map(Counter::read).filter(|counter| counter.names_something(changes, 0)).collect()
    }

    /// Returns whether a new key or row has a value of this counter, plus `offset`, in its name.
    pub(super) fn names_something(&self, changes: &Changes, offset: i64) -> bool {
        let names = changes.items.iter().filter(|item| item.fate == ItemFate::Created).filter_map(|item| {
            match item.subject.source {
                SubjectSource::Table => item.id.as_ref(),
                SubjectSource::Key => Some(&item.subject.name),
                SubjectSource::Calls | SubjectSource::State | SubjectSource::Answers => None,
            }
        });
        let mut numbers =
            names.flat_map(|name| name.split(|char: char| !char.is_ascii_digit())).flat_map(str::parse::<i64>);
        numbers.any(|number| self.values.contains(&(number - offset)))
    }

    fn read(item: &Item) -> Option<Counter> {
        let cell = item.cells.iter().find(|cell| item.subject.source == SubjectSource::Key && cell.path.is_empty())?;
        let old: i64 = cell.old.as_deref().unwrap_or("0").parse().ok()?;
        Some(Counter {
            key: Key { database: item.id.as_ref()?.parse().ok()?, name: item.subject.name.clone().into_bytes() },
            values: old.checked_add(1)?..=cell.new.as_ref()?.parse().ok()?,
        })
    }
}
