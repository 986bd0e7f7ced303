//! Compares a trial with a serial run, tolerating missing keys that have a TTL.
//!
//! Such a key is usually a cache entry, which may be missing at any time. If the serial runs leave `cache:stock` at 3,
//! a trial may leave it at 3 or leave no such key, but not leave it at 4.
//!
//! A [`Subject`] here is a key name, or a pattern such as `session:*`. An [`Item`] is what a run did to one such key.

use std::collections::BTreeSet;

use super::item::{Changes, Item, ItemFate, Subject};
use super::mismatch::{self, Aspect, Mismatch, is_same};

/// Returns how `trial` differs from `serial`, which is one of `all_serial`.
pub fn mismatches(trial: &Changes, serial: &Changes, all_serial: &[Changes]) -> Vec<Mismatch> {
    let expiring = [trial, serial].into_iter().flat_map(|run| &run.items).filter(|item| item.expires);
    let mut subjects: BTreeSet<&Subject> = expiring.map(|item| &item.subject).collect();
    // A key that has lost its TTL is compared like any other.
    subjects.retain(|subject| changed_keys(trial, subject).all(|item| item.expires));

    // Remove these subjects from both runs, and then put back only the keys that must match.
    let (mut adjusted_trial, mut adjusted_serial) = (trial.clone(), serial.clone());
    adjusted_trial.items.retain(|item| !subjects.contains(&item.subject));
    adjusted_serial.items.retain(|item| !subjects.contains(&item.subject));
    // The first subject whose keys only another serial run has written, and the trial's number of those keys.
    let mut matched_in_other_run = None;
    for subject in subjects {
        let trial_keys: Vec<&Item> = written_keys(trial, subject).collect();
        let is_untouched = changed_keys(trial, subject).next().is_none();
        let serial_keys: Vec<&Item> = if let Some(key) = written_keys(serial, subject).next() {
            // If the trial has kept a value that the serial run replaced, the key is stale and not merely missing.
            let is_stale = is_untouched && key.fate == ItemFate::Updated;
            if is_stale { written_keys(serial, subject).collect() } else { closest_keys(serial, subject, &trial_keys) }
        } else if let Some(keys) = closest_keys_of_any(all_serial, subject, &trial_keys) {
            matched_in_other_run.get_or_insert((subject, trial_keys.len()));
            keys
        } else if is_always_deleted(all_serial, subject) && (is_untouched || !trial_keys.is_empty()) {
            // Every serial run invalidates the key, but the trial has kept or rewritten it.
            changed_keys(serial, subject).collect()
        } else {
            // No serial run has a value that the trial's keys could contradict.
            continue;
        };
        adjusted_trial.items.extend(trial_keys.into_iter().cloned());
        adjusted_serial.items.extend(serial_keys.into_iter().cloned());
    }

    let mut mismatches = mismatch::between(&adjusted_trial, &adjusted_serial);
    // Each order may create a key of its own, such as the winner's session. A trial must not create both.
    if let Some((subject, count)) = matched_in_other_run
        && creates_more_than_any(trial, all_serial)
    {
        mismatches.push(mismatch::count_mismatch(subject, Aspect::Created, [count, 0]));
    }
    mismatches
}

/// Returns the keys of `subject` that `run` has created, updated or deleted.
fn changed_keys<'a>(run: &'a Changes, subject: &'a Subject) -> impl Iterator<Item = &'a Item> {
    run.items.iter().filter(move |item| item.subject == *subject)
}

/// Returns the keys of `subject` that `run` has created or updated.
fn written_keys<'a>(run: &'a Changes, subject: &'a Subject) -> impl Iterator<Item = &'a Item> {
    changed_keys(run, subject).filter(|item| item.fate != ItemFate::Deleted)
}

/// Returns the keys that `serial` wrote, those equal to a trial key first. The list is cut to the trial's number of
/// keys, so that a key that the trial lacks causes no mismatch.
fn closest_keys<'a>(serial: &'a Changes, subject: &'a Subject, trial_keys: &[&Item]) -> Vec<&'a Item> {
    let mut keys: Vec<&Item> = written_keys(serial, subject).collect();
    keys.sort_by_key(|key| !is_among(key, trial_keys));
    keys.truncate(trial_keys.len());
    keys
}

/// Returns the [`closest_keys`] of the serial run that agrees best with the trial, if any run has some.
fn closest_keys_of_any<'a>(runs: &'a [Changes], subject: &'a Subject, trial_keys: &[&Item]) -> Option<Vec<&'a Item>> {
    let candidates = runs.iter().map(|run| closest_keys(run, subject, trial_keys)).filter(|keys| !keys.is_empty());
    candidates.max_by_key(|keys| keys.iter().filter(|key| is_among(key, trial_keys)).count())
}

fn is_among(key: &Item, keys: &[&Item]) -> bool {
    keys.iter().any(|other| is_same(key, other))
}

fn is_always_deleted(all_serial: &[Changes], subject: &Subject) -> bool {
    all_serial.iter().all(|run| changed_keys(run, subject).any(|item| item.fate == ItemFate::Deleted))
}

/// Returns whether `trial` creates more TTL keys than any serial run, ignoring keys that no serial run writes.
fn creates_more_than_any(trial: &Changes, all_serial: &[Changes]) -> bool {
    let is_new = |item: &&Item| item.expires && item.fate == ItemFate::Created;
    let is_known = |item: &&Item| all_serial.iter().any(|run| written_keys(run, &item.subject).next().is_some());
    let count = trial.items.iter().filter(is_new).filter(is_known).count();
    all_serial.iter().all(|run| run.items.iter().filter(is_new).count() < count)
}
