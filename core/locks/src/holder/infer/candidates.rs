//! Proposes layouts, most plausible first, from the entries that one acquire stored.

use std::sync::Arc;

use locklab_history::{ClientEvent, Event, EventKind, LockEvent, NodeRole};

use super::{DeclaredLayout, Trial};
use crate::holder::entry::Entry;
use crate::holder::pattern::{digits, split_decimal};
use crate::holder::replay::client_names;
use crate::holder::{EntryPattern, Layout, Pattern, Piece};

/// Bounds the work for a lock that stores a lot of data.
const MAX_ENTRIES: usize = 12;
const MAX_LAYOUTS: usize = 2_000;

/// The data that the first acquire of the trials stored.
pub(super) struct Sample<'a> {
    entries: Vec<Entry<'a>>,
    lock_key: &'a str,
    permits: u32,
    is_quorum: bool,
    names: Vec<Arc<str>>,
    /// The Unix time of the acquire, in microseconds.
    now: i64,
}

impl<'a> Sample<'a> {
    pub fn new(trials: &'a [Trial]) -> Option<Sample<'a>> {
        let Trial { history, epoch } = trials.first()?;
        let lock = history.header.locks.first()?;
        let names = client_names(&history.header);
        let entered =
            |event: &Event| matches!(event.kind, EventKind::Client { event: ClientEvent::Entered { .. }, .. });
        let acquire = &history.events[..history.events.iter().position(entered).unwrap_or(history.events.len())];
        let mut command = 0;
        let mut entries: Vec<(u32, Entry)> = Vec::new();
        for event in acquire {
            command += u32::from(matches!(event.kind, EventKind::Executed { .. }));
            let EventKind::Key { key, record: Some(record), by: Some(_), .. } = &event.kind else { continue };
            for entry in Entry::all(key, record).into_iter().take(MAX_ENTRIES) {
                if entries.iter().all(|(_, known)| *known != entry) {
                    entries.push((command, entry));
                }
            }
        }
        // The first write usually takes the lock, and later ones add metadata. The self-check rejects the exceptions,
        // such as a counter, provided that some client was refused.
        let refuses = trials.iter().flat_map(|trial| &trial.history.events).any(is_refusal);
        if !refuses && entries.iter().any(|(_, entry)| !outlasts(*entry, &history.events)) {
            // If every client gets in, a counter changes hands just as a lease would, but no release removes it.
            entries.retain(|(_, entry)| !outlasts(*entry, &history.events));
        }
        entries.sort_by_cached_key(|(command, entry)| {
            let texts = [entry.key, entry.name.unwrap_or_default(), entry.value];
            let is_anonymous = !texts.iter().any(|text| names.iter().any(|name| text.contains(&**name)));
            let is_number = entry.value.parse::<f64>().is_ok();
            (refuses.then_some(*command), outlasts(*entry, &history.events), is_anonymous, is_number)
        });
        let entries = entries.into_iter().map(|(_, entry)| entry).take(MAX_ENTRIES).collect();
        let now = epoch + acquire.last().map_or(0, |event| event.at.0.cast_signed());
        let is_quorum = history.header.nodes.iter().any(|node| node.role == NodeRole::Independent);
        Some(Sample { entries, is_quorum, lock_key: &lock.key, permits: lock.permits.unwrap_or(1), names, now })
    }

    /// Returns the candidates that agree with the declaration.
    pub fn layouts(&self, declared: &DeclaredLayout) -> impl Iterator<Item = Layout> {
        let leases: Vec<(EntryPattern, Option<Entry>)> = match &declared.lease {
            Some(lease) => vec![(lease.clone(), None)],
            None if self.entries.is_empty() => vec![(EntryPattern::string(self.lock_key), None)],
            None => {
                let patterns = |entry: Entry<'a>| self.leases(entry).into_iter().map(move |lease| (lease, Some(entry)));
                self.entries.iter().copied().flat_map(patterns).collect()
            }
        };
        let layouts = leases.into_iter().flat_map(move |(lease, entry)| self.with_expiries(lease, entry, declared));
        let queues = layouts.clone().filter(|layout| !layout.lease.has_fixed_name());
        layouts.chain(queues.map(move |layout| Layout { queue: Some(self.permits), ..layout })).take(MAX_LAYOUTS)
    }

    /// Returns the ways to read `entry` as a lease.
    fn leases(&self, entry: Entry<'_>) -> Vec<EntryPattern> {
        let named = Pattern(vec![Piece::Any, Piece::Owner, Piece::Any]);
        // The lease belongs to the last writer, to the client that it names, to its creator, or to whoever set a flag.
        let mut values = [Some(Pattern::any()), Some(named), None, Some(Pattern::literal(entry.value))];
        if self.is_quorum {
            // The nodes must agree on the token, but not on the rest of the value, such as the time of the write.
            values.swap(0, 1);
        }
        let with_values = |place: EntryPattern| values.clone().map(|value| EntryPattern { value, ..place.clone() });
        self.places(entry).into_iter().flat_map(with_values).collect()
    }

    /// Returns the layouts in which `lease` ends with its key, at a time that it contains, or at a time next to it.
    fn with_expiries(&self, lease: EntryPattern, own: Option<Entry<'_>>, declared: &DeclaredLayout) -> Vec<Layout> {
        let mut layouts = vec![Layout { expiry: declared.expiry.clone(), ..Layout::new(lease.clone()) }];
        if declared.expiry.is_some() || lease.has_time() {
            return layouts;
        }
        if let Some(entry) = own.filter(|_| lease.value == Some(Pattern::any())) {
            layouts.extend(self.with_times(&lease, entry).map(Layout::new));
            // A release may leave the time in place, and clear a number next to it.
            let numbers = self.entries.iter().filter(|other| **other != entry && other.value.parse::<u64>().is_ok());
            for place in numbers.filter_map(|other| self.places(*other).into_iter().next()) {
                let expiry = Some(EntryPattern { value: Some(Pattern(vec![Piece::Number])), ..place });
                let ended = |lease| Layout { expiry: expiry.clone(), ..Layout::new(lease) };
                layouts.extend(self.with_times(&lease, entry).map(ended));
            }
        }
        for entry in &self.entries {
            for place in self.places(*entry) {
                let expiries = self.with_times(&place, *entry);
                layouts.extend(expiries.map(|expiry| Layout { expiry: Some(expiry), ..Layout::new(lease.clone()) }));
            }
        }
        layouts
    }

    /// Returns a variant of `pattern` for each time in the value or name of `entry`.
    fn with_times(&self, pattern: &EntryPattern, entry: Entry<'_>) -> impl Iterator<Item = EntryPattern> {
        let (values, names) = (self.times(entry.value), self.times(entry.name.unwrap_or_default()));
        let in_value = values.into_iter().map(move |value| EntryPattern { value: Some(value), ..pattern.clone() });
        in_value.chain(names.into_iter().map(move |name| EntryPattern { name: Some(name), ..pattern.clone() }))
    }

    /// Returns patterns for the key and name of `entry`.
    fn places(&self, entry: Entry<'_>) -> Vec<EntryPattern> {
        let names = entry.name.map_or(vec![None], |name| self.generalize(name).into_iter().map(Some).collect());
        // A key pattern must not match the keys of other locks.
        let keys = self.generalize(entry.key).into_iter().filter(|key| *key != Pattern::any());
        keys.flat_map(|key| {
            names.iter().map(move |name| EntryPattern { key: key.clone(), name: name.clone(), value: None })
        })
        .collect()
    }

    /// Returns ever wider patterns for a text that may differ between acquisitions.
    fn generalize(&self, text: &str) -> Vec<Pattern> {
        let mut patterns = vec![Pattern::literal(text), self.shape(text)];
        // A random token follows a fixed prefix, which ends at a separator and has no digits after the lock's name.
        let start = text.find(self.lock_key).map_or(0, |at| at + self.lock_key.len());
        let fixed = text[start..].split(|char: char| char.is_ascii_digit()).next().unwrap_or_default();
        for (at, _) in fixed.rmatch_indices(|char: char| char.is_ascii_punctuation()) {
            patterns.push(Pattern(vec![Piece::text(&text[..=start + at]), Piece::Any]));
        }
        patterns.push(Pattern::any());
        patterns.dedup();
        patterns
    }

    /// Replaces the client names and numbers in `text` with wildcards.
    fn shape(&self, text: &str) -> Pattern {
        let mut pieces = Vec::new();
        let mut rest = text;
        while let Some(char) = rest.chars().next() {
            let (piece, length) = match self.names.iter().find(|name| rest.starts_with(&***name)) {
                Some(name) => (Piece::Owner, name.len()),
                None if rest.starts_with(self.lock_key) => (Piece::text(self.lock_key), self.lock_key.len()),
                None if char.is_ascii_digit() => (Piece::Number, digits(rest)),
                None => (Piece::text(char), 0),
            };
            pieces.push(piece);
            rest = &rest[length.max(char.len_utf8())..];
        }
        pieces.into_iter().collect()
    }

    /// Returns a pattern for each number in `text` that is a recent or future time, in any usual unit.
    fn times(&self, text: &str) -> Vec<Pattern> {
        let now = self.now as f64;
        let pattern = |(at, _): (usize, &str)| {
            let before = Some(&text[..at]).filter(|before| !before.ends_with(|char: char| char.is_ascii_digit()))?;
            let (number, after) = split_decimal(&text[at..])?;
            let is_recent = |unit: &i64| (0.9 * now..100.0 * now).contains(&(number * *unit as f64));
            let unit = [1_000_000, 1_000, 1].into_iter().find(is_recent)?;
            // The members of a JSON object can come in any order, so a time is located by the member's name.
            let member = before.rfind("\":").and_then(|end| before[..end].rfind('"'));
            let anchor = member.or(before.char_indices().next_back().map(|(at, _)| at));
            let prefix = anchor.into_iter().flat_map(|at| [Piece::Any, Piece::text(&before[at..])]);
            let suffix = (!after.is_empty()).then_some(Piece::Any);
            Some(prefix.chain([Piece::Time(unit)]).chain(suffix).collect::<Pattern>())
        };
        text.match_indices(|char: char| char.is_ascii_digit()).filter_map(pattern).take(MAX_ENTRIES).collect()
    }
}

fn is_refusal(event: &Event) -> bool {
    matches!(
        event.kind,
        EventKind::Client { event: ClientEvent::Lock { event: LockEvent::AcquireFailed { .. }, .. }, .. }
    )
}

/// Returns whether the key, field or member of `entry` still exists at the end of the run.
fn outlasts(entry: Entry<'_>, events: &[Event]) -> bool {
    let last = events.iter().rev().find_map(|event| match &event.kind {
        EventKind::Key { key, record, .. } if **key == *entry.key => Some(record.as_deref()),
        _ => None,
    });
    last.flatten().is_some_and(|record| Entry::all(entry.key, record).iter().any(|other| other.name == entry.name))
}
