//! Proposes layouts for the entries that the experiments have shown to be the lease.

use std::sync::Arc;

use super::DeclaredLayout;
use super::change::MAX_ENTRIES;
use super::experiment::{Acquisition, Role};
use super::trial::InferenceTrial;
use crate::holder::entry::Entry;
use crate::holder::pattern::{digits, split_decimal};
use crate::holder::replay::client_names;
use crate::holder::{EntryPattern, LeaseLayout, Piece, StringPattern};

/// Bounds the work for a lock that stores a lot of data.
const MAX_LAYOUTS: usize = 2_000;

/// The data that one acquire stored.
pub(super) struct Sample<'a> {
    acquisition: &'a Acquisition,
    /// Best candidate for the lease first.
    entries: Vec<(Role, Entry<'a>)>,
    lock_key: &'a str,
    permits: u32,
    is_quorum: bool,
    names: Vec<Arc<str>>,
    /// The Unix time of the acquire, in microseconds.
    now: i64,
}

impl<'a> Sample<'a> {
    pub fn new(acquisition: &'a Acquisition, trial: &'a InferenceTrial) -> Option<Sample<'a>> {
        let header = &trial.history.header;
        let lock = header.locks.first()?;
        let names = client_names(header);
        let mut entries: Vec<(Role, Entry)> =
            acquisition.changes.iter().filter_map(|(role, change)| Some((*role, change.entry()?))).collect();
        // Of two entries with the same role, the one that names its owner says more.
        entries.sort_by_cached_key(|(role, entry)| {
            let texts = [entry.key, entry.name.unwrap_or_default(), entry.value];
            let is_anonymous = !texts.iter().any(|text| names.iter().any(|name| text.contains(&**name)));
            (*role, is_anonymous)
        });
        Some(Sample {
            acquisition,
            entries,
            is_quorum: header.uses_quorum(),
            lock_key: &lock.key,
            permits: lock.permits.unwrap_or(1),
            names,
            now: trial.epoch,
        })
    }

    /// Returns patterns for the keys that have a part in the lease.
    pub fn lease_keys(&self) -> impl Iterator<Item = StringPattern> {
        let parts = self.acquisition.changes.iter().filter(|(role, _)| *role < Role::Undecided);
        parts.map(|(_, change)| self.shape(&change.key))
    }

    /// Returns a `lease = ...` line of the `holder:` section for each entry that the experiments have not ruled out.
    pub fn declarations(&self) -> Vec<String> {
        let template = |text| self.shape(text).glob().replacen(self.lock_key, "{key}", 1);
        let lines = self.entries.iter().filter(|(role, _)| *role != Role::Side).map(|(_, entry)| match entry.name {
            Some(name) if entry.value.is_empty() => {
                format!("lease = {} member {}", template(entry.key), template(name))
            }
            Some(name) => format!("lease = {} field {}", template(entry.key), template(name)),
            None => format!("lease = {} value *", template(entry.key)),
        });
        lines.collect()
    }

    /// Returns the candidates that agree with the declaration.
    pub fn layouts(&self, declared: &DeclaredLayout) -> impl Iterator<Item = LeaseLayout> {
        let given = declared.lease.clone().or(self.entries.is_empty().then(|| EntryPattern::string(self.lock_key)));
        let entries = if given.is_some() { &[] } else { &self.entries[..] };
        let given = given.into_iter().flat_map(move |lease| self.with_expiries(lease, None, declared));
        let layouts =
            given.chain(entries.iter().flat_map(move |(role, entry)| self.layouts_of(*role, *entry, declared)));
        let queues = layouts.clone().filter(|layout| !layout.lease.has_fixed_name());
        layouts.chain(queues.map(move |layout| LeaseLayout { queue: Some(self.permits), ..layout })).take(MAX_LAYOUTS)
    }

    /// Returns the layouts in which `entry` stands for the lease.
    fn layouts_of(&self, role: Role, entry: Entry<'_>, declared: &DeclaredLayout) -> Vec<LeaseLayout> {
        let layouts = self.leases(entry).into_iter().flat_map(|lease| self.with_expiries(lease, Some(entry), declared));
        let takes_permit =
            self.acquisition.changes.iter().any(|(role, change)| *role <= Role::Exclusion && change.existed());
        match role {
            Role::Leftover | Role::Owner | Role::Exclusion | Role::Receipt => layouts.collect(),
            // A permit that was taken from a pool names no holder. The entry whose time brings it back does.
            Role::Side if takes_permit => layouts.filter(|layout| layout.lease.has_time()).collect(),
            Role::Side | Role::Undecided => Vec::new(),
        }
    }

    /// Returns the ways to read `entry` as a lease.
    fn leases(&self, entry: Entry<'_>) -> Vec<EntryPattern> {
        let named = StringPattern(vec![Piece::Any, Piece::Owner, Piece::Any]);
        // The lease belongs to the last writer, to the client that it names, to its creator, or to whoever set a flag.
        let mut values = vec![Some(StringPattern::any()), Some(named), None, Some(StringPattern::literal(entry.value))];
        // A release may keep the owner's name, in another form.
        let shape = self.shape(entry.value);
        if shape.0.contains(&Piece::Owner) {
            values.push(Some(shape));
        }
        if self.is_quorum {
            // The nodes must agree on the token, but not on the rest of the value, such as the time of the write.
            values.swap(0, 1);
        }
        let with_values =
            |place: EntryPattern| values.clone().into_iter().map(move |value| EntryPattern { value, ..place.clone() });
        self.places(entry).into_iter().flat_map(with_values).collect()
    }

    /// Returns the layouts in which `lease` ends with its key, at a time that it contains, or at a time next to it.
    fn with_expiries(
        &self,
        lease: EntryPattern,
        own: Option<Entry<'_>>,
        declared: &DeclaredLayout,
    ) -> Vec<LeaseLayout> {
        let mut layouts = vec![LeaseLayout { expiry: declared.expiry.clone(), ..LeaseLayout::new(lease.clone()) }];
        if declared.expiry.is_some() || lease.has_time() {
            return layouts;
        }
        if let Some(entry) = own.filter(|_| lease.value == Some(StringPattern::any())) {
            layouts.extend(self.with_times(&lease, entry).map(LeaseLayout::new));
            // A release may leave the time in place, and clear a number next to it.
            let others = self.entries.iter().map(|(_, other)| other).filter(|other| **other != entry);
            let numbers = others.filter(|other| other.value.parse::<u64>().is_ok());
            for place in numbers.filter_map(|other| self.places(*other).into_iter().next()) {
                let expiry = Some(EntryPattern { value: Some(StringPattern(vec![Piece::Number])), ..place });
                let ended = |lease| LeaseLayout { expiry: expiry.clone(), ..LeaseLayout::new(lease) };
                layouts.extend(self.with_times(&lease, entry).map(ended));
            }
        }
        for (_, entry) in &self.entries {
            for place in self.places(*entry) {
                let expiries = self.with_times(&place, *entry);
                layouts.extend(
                    expiries.map(|expiry| LeaseLayout { expiry: Some(expiry), ..LeaseLayout::new(lease.clone()) }),
                );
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
        let keys = self.generalize(entry.key).into_iter().filter(|key| *key != StringPattern::any());
        keys.flat_map(|key| {
            names.iter().map(move |name| EntryPattern { key: key.clone(), name: name.clone(), value: None })
        })
        .collect()
    }

    /// Returns ever wider patterns for a text that may differ between acquisitions.
    fn generalize(&self, text: &str) -> Vec<StringPattern> {
        let mut patterns = vec![StringPattern::literal(text), self.shape(text)];
        // A random token follows a fixed prefix, which ends at a separator and has no digits after the lock's name.
        let start = text.find(self.lock_key).map_or(0, |at| at + self.lock_key.len());
        let fixed = text[start..].split(|char: char| char.is_ascii_digit()).next().unwrap_or_default();
        for (at, _) in fixed.rmatch_indices(|char: char| char.is_ascii_punctuation()) {
            patterns.push(StringPattern(vec![Piece::text(&text[..=start + at]), Piece::Any]));
        }
        patterns.push(StringPattern::any());
        patterns.dedup();
        patterns
    }

    /// Replaces the client names and numbers in `text` with wildcards.
    fn shape(&self, text: &str) -> StringPattern {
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
    fn times(&self, text: &str) -> Vec<StringPattern> {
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
            Some(prefix.chain([Piece::Time(unit)]).chain(suffix).collect::<StringPattern>())
        };
        text.match_indices(|char: char| char.is_ascii_digit()).filter_map(pattern).take(MAX_ENTRIES).collect()
    }
}
