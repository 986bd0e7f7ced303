//! Finds the Redis keys that may generate ids, as with `INCR next-order`.
//!
//! That is only a guess, because real data such as a count of sales also goes up by one. An *experiment* tests the
//! guess: it advances the counter by [`SKIPPED_IDS`] and then runs the requests one after the other. If the new key is
//! now `order:101` instead of `order:1`, the counter generates ids.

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
    /// The values that it handed out: `4..=5` if the run raised it from 3 to 5.
    values: std::ops::RangeInclusive<i64>,
}

impl Counter {
    /// Returns the counters whose values the run has used in the name of a new key or row.
    ///
    /// A key that a request reads is left out: a `GET` and `SET` can lose an update, so its value must be compared.
    pub(super) fn find(changes: &Changes, baseline: &Baseline) -> Vec<Counter> {
        let unread = changes.items.iter().filter(|item| Usage::of(&item.subject, baseline).reads == 0);
        unread.filter_map(Counter::from_item).filter(|counter| counter.is_in_new_name(changes, 0)).collect()
    }

    /// Returns whether a new key or row has a value of this counter, plus `offset`, in its name.
    pub(super) fn is_in_new_name(&self, changes: &Changes, offset: i64) -> bool {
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

    /// Returns a counter if `item` is a Redis string that holds an integer. The id of such an item is its database.
    fn from_item(item: &Item) -> Option<Counter> {
        if item.subject.source != SubjectSource::Key {
            return None;
        }
        // The value of a string has an empty path, unlike the fields of a hash.
        let cell = item.cells.iter().find(|cell| cell.path.is_empty())?;
        let old: i64 = cell.old.as_deref().unwrap_or("0").parse().ok()?;
        Some(Counter {
            key: Key { database: item.id.as_ref()?.parse().ok()?, name: item.subject.name.clone().into_bytes() },
            values: old.checked_add(1)?..=cell.new.as_ref()?.parse().ok()?,
        })
    }
}
