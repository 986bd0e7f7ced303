//! Allows for keys with a TTL. Such a key is usually a cache entry, which may be missing at any time, so only a value
//! that contradicts the serial runs counts.
//!
//! If the serial runs leave `cache:stock` at 3, a trial may leave it at 3 or leave no such key, but not leave it at 4.
//! To that end, both sides are adjusted before they are compared: the serial run keeps only as many of these keys as
//! the trial has.

use std::collections::BTreeSet;

use super::item::{Changes, Item, ItemFate, Subject};
use super::mismatch::{self, Aspect, Mismatch, is_same};

/// Returns how `found` differs from `expected`, which is one of the `serial` runs.
pub fn mismatches(found: &Changes, expected: &Changes, serial: &[Changes]) -> Vec<Mismatch> {
    let expiring = [found, expected].into_iter().flat_map(|run| &run.items).filter(|item| item.expires);
    let mut subjects: BTreeSet<&Subject> = expiring.map(|item| &item.subject).collect();
    // A key that has lost its TTL is compared like any other.
    subjects.retain(|subject| of(found, subject).all(|item| item.expires));
    let mut adjusted = [found, expected].map(Changes::clone);
    adjusted.iter_mut().for_each(|run| run.items.retain(|item| !subjects.contains(&item.subject)));
    // A key that the trial has, and that only another serial run has too.
    let mut surplus = None;
    for subject in subjects {
        let present: Vec<&Item> = live(found, subject).collect();
        let is_untouched = of(found, subject).next().is_none();
        let usual: Vec<&Item> = match live(expected, subject).next() {
            // A value from before the run is stale if the serial run has replaced it.
            Some(item) if is_untouched && item.fate == ItemFate::Updated => live(expected, subject).collect(),
            Some(_) => closest(live(expected, subject), &present),
            // This serial run has no such key, so the key is compared with the most similar of any serial run.
            None => {
                let elsewhere = serial.iter().map(|run| closest(live(run, subject), &present));
                let best = elsewhere.filter(|items| !items.is_empty()).max_by_key(|items| count_same(items, &present));
                surplus = surplus.or(best.as_ref().map(|_| (subject, present.len())));
                let is_always_deleted =
                    serial.iter().all(|run| of(run, subject).any(|item| item.fate == ItemFate::Deleted));
                match best {
                    Some(items) => items,
                    // Every serial run invalidates the key, so it is stale if the trial has left it.
                    None if is_always_deleted && (is_untouched || !present.is_empty()) => {
                        of(expected, subject).collect()
                    }
                    None => continue,
                }
            }
        };
        adjusted[0].items.extend(present.into_iter().cloned());
        adjusted[1].items.extend(usual.into_iter().cloned());
    }
    let mut mismatches = mismatch::between(&adjusted[0], &adjusted[1]);
    // Each order may have a key of its own, such as the session of the winner, but none has both.
    if let Some((subject, count)) = surplus.filter(|_| has_more_than_any(found, serial)) {
        mismatches.push(mismatch::of_count(subject, Aspect::Created, [count, 0]));
    }
    mismatches
}

/// Returns what `run` has changed of `subject`.
fn of<'a>(run: &'a Changes, subject: &'a Subject) -> impl Iterator<Item = &'a Item> {
    run.items.iter().filter(move |item| item.subject == *subject)
}

/// Returns those of these items that still exist after the run.
fn live<'a>(run: &'a Changes, subject: &'a Subject) -> impl Iterator<Item = &'a Item> {
    of(run, subject).filter(|item| item.fate != ItemFate::Deleted)
}

/// Returns at most as many of `items` as are `present`, those first that are the same.
fn closest<'a>(items: impl Iterator<Item = &'a Item>, present: &[&Item]) -> Vec<&'a Item> {
    let mut items: Vec<&Item> = items.collect();
    items.sort_by_key(|item| !present.iter().any(|other| is_same(item, other)));
    items.truncate(present.len());
    items
}

fn count_same(items: &[&Item], present: &[&Item]) -> usize {
    items.iter().filter(|item| present.iter().any(|other| is_same(item, other))).count()
}

/// Returns whether `found` has made more of the serial runs' expiring keys than any one of them.
fn has_more_than_any(found: &Changes, serial: &[Changes]) -> bool {
    let is_new = |item: &&Item| item.expires && item.fate == ItemFate::Created;
    let is_known = |item: &&Item| serial.iter().any(|run| live(run, &item.subject).next().is_some());
    let count = found.items.iter().filter(is_new).filter(is_known).count();
    serial.iter().all(|run| run.items.iter().filter(is_new).count() < count)
}
