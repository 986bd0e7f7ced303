//! Proposes ways to read a lease from the data that an unknown Redis lock stores.
//!
//! An [`Entry`] is a string key, a hash field or a member, as one acquire stored it. A [`LeaseLayout`] generalizes it
//! into patterns that also match other acquires, and says when the lease ends. For a key `lock` whose value is a
//! timestamp, one candidate lasts as long as the key, and another until that time. The caller tries them in order.
//!
//! The [experiments](super::experiment) have already given each entry a [`Role`]: for example, it keeps other clients
//! out, or it is *side* data without any effect, such as a statistics counter.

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
    /// The names of the clients.
    names: Vec<Arc<str>>,
    /// The Unix time at the start of the trial, in microseconds.
    now: i64,
}

impl<'a> Sample<'a> {
    pub fn new(acquisition: &'a Acquisition, trial: &'a InferenceTrial) -> Option<Sample<'a>> {
        let header = &trial.history.header;
        let lock = header.locks.first()?;
        let names = client_names(header);
        let mut entries: Vec<(Role, Entry)> =
            acquisition.changes.iter().filter_map(|(role, change)| Some((*role, change.entry()?))).collect();
        // Of two entries with the same role, prefer one that contains a client's name, since it shows the owner.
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

    /// Returns patterns for the keys that the experiments have shown to belong to the lease.
    pub fn lease_keys(&self) -> impl Iterator<Item = StringPattern> {
        let parts = self.acquisition.changes.iter().filter(|(role, _)| !matches!(role, Role::Undecided | Role::Side));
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

    /// Returns the candidate layouts, best first. `declared` is what the lock's `holder:` section already says.
    pub fn layouts(&self, declared: &DeclaredLayout) -> impl Iterator<Item = LeaseLayout> {
        // A declared lease replaces the stored entries. If the acquire stored none, assume the lock's own key.
        let given = declared.lease.clone().or(self.entries.is_empty().then(|| EntryPattern::string(self.lock_key)));
        let entries = if given.is_some() { &[] } else { &self.entries[..] };
        let given = given.into_iter().flat_map(move |lease| self.with_expiries(lease, None, declared));
        let layouts =
            given.chain(entries.iter().flat_map(move |(role, entry)| self.layouts_of(*role, *entry, declared)));
        // Where one key can have several matching entries, they may also be a queue whose head holds the lock.
        let queues = layouts.clone().filter(|layout| !layout.lease.has_fixed_name());
        layouts.chain(queues.map(move |layout| LeaseLayout { queue: Some(self.permits), ..layout })).take(MAX_LAYOUTS)
    }

    /// Returns the layouts in which `entry` stands for the lease.
    fn layouts_of(&self, role: Role, entry: Entry<'_>, declared: &DeclaredLayout) -> Vec<LeaseLayout> {
        let leases = self.lease_patterns(entry).into_iter();
        let layouts = leases.flat_map(|lease| self.with_expiries(lease, Some(entry), declared));
        let excludes = |role: &Role| matches!(role, Role::Leftover | Role::Owner | Role::Exclusion);
        let takes_permit = self.acquisition.changes.iter().any(|(role, change)| excludes(role) && change.existed());
        match role {
            Role::Leftover | Role::Owner | Role::Exclusion | Role::OwnerInOtherKey => layouts.collect(),
            // The acquire took an existing entry, such as a permit from a pool, which does not show who has it now. A
            // side entry with a time can stand for the lease instead.
            Role::Side if takes_permit => layouts.filter(|layout| layout.lease.has_time()).collect(),
            Role::Side | Role::Undecided => Vec::new(),
        }
    }

    /// Returns the ways to read `entry` as a lease.
    fn lease_patterns(&self, entry: Entry<'_>) -> Vec<EntryPattern> {
        let named = StringPattern(vec![Piece::Any, Piece::Owner, Piece::Any]);
        // The pattern for the value decides who holds the lease.
        let mut values = vec![
            Some(StringPattern::any()),                // The client that last changed the value.
            Some(named),                               // The client that the value names.
            None,                                      // The client that created the entry.
            Some(StringPattern::literal(entry.value)), // The client that set this value, such as a flag `1`.
        ];
        // A release may leave the owner's name in a value of another form, such as `A-1:done`. So try the exact form.
        let shape = self.shape(entry.value);
        if shape.0.contains(&Piece::Owner) {
            values.push(Some(shape));
        }
        if self.is_quorum {
            // Try `named` first: the nodes agree on the token, but maybe not on the rest, such as a timestamp.
            values.swap(0, 1);
        }
        let with_values =
            |place: EntryPattern| values.clone().into_iter().map(move |value| EntryPattern { value, ..place.clone() });
        self.places(entry).into_iter().flat_map(with_values).collect()
    }

    /// Returns a layout for each way in which `lease` could end: with its key, at a time in its own entry, or at a time
    /// in a separate entry. `own` is the entry that `lease` was derived from, if any.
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
        // A time in the lease's own entry. Its pattern may replace the value's, so start only from the value `*`.
        if let Some(entry) = own
            && lease.value == Some(StringPattern::any())
        {
            layouts.extend(self.with_times(&lease, entry).map(LeaseLayout::new));
            // A release may leave the time in place and only clear a number in another entry. So also propose leases
            // that last only while that entry holds a number.
            let others = self.entries.iter().map(|(_, other)| other).filter(|other| **other != entry);
            let numbers = others.filter(|other| other.value.parse::<u64>().is_ok());
            for place in numbers.filter_map(|other| self.places(*other).into_iter().next()) {
                let expiry = Some(EntryPattern { value: Some(StringPattern(vec![Piece::Number])), ..place });
                let with_expiry = |lease| LeaseLayout { expiry: expiry.clone(), ..LeaseLayout::new(lease) };
                layouts.extend(self.with_times(&lease, entry).map(with_expiry));
            }
        }
        // A time in a separate entry.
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
        let (values, names) = (self.time_patterns(entry.value), self.time_patterns(entry.name.unwrap_or_default()));
        let in_value = values.into_iter().map(move |value| EntryPattern { value: Some(value), ..pattern.clone() });
        in_value.chain(names.into_iter().map(move |name| EntryPattern { name: Some(name), ..pattern.clone() }))
    }

    /// Returns patterns for where `entry` is stored: its key and name, without its value.
    fn places(&self, entry: Entry<'_>) -> Vec<EntryPattern> {
        let names = entry.name.map_or(vec![None], |name| self.generalize(name).into_iter().map(Some).collect());
        // A key pattern must not match the keys of other locks.
        let keys = self.generalize(entry.key).into_iter().filter(|key| *key != StringPattern::any());
        keys.flat_map(|key| {
            names.iter().map(move |name| EntryPattern { key: key.clone(), name: name.clone(), value: None })
        })
        .collect()
    }

    /// Returns patterns for a text that may differ between acquisitions, narrowest first. For `lock:by:A-1`, they are
    /// the text itself, its [shape](Self::shape), `lock:by:A-*`, `lock:by:*`, `lock:*` and `*`.
    fn generalize(&self, text: &str) -> Vec<StringPattern> {
        let mut patterns = vec![StringPattern::literal(text), self.shape(text)];
        // The text may be a fixed prefix and then a random token. Try each prefix that ends at a separator between the
        // lock's key and the first digit after it, longest first.
        let start = text.find(self.lock_key).map_or(0, |at| at + self.lock_key.len());
        let fixed = text[start..].split(|char: char| char.is_ascii_digit()).next().unwrap_or_default();
        for (at, _) in fixed.rmatch_indices(|char: char| char.is_ascii_punctuation()) {
            patterns.push(StringPattern(vec![Piece::text(&text[..=start + at]), Piece::Any]));
        }
        patterns.push(StringPattern::any());
        patterns.dedup();
        patterns
    }

    /// Replaces the client names and numbers in `text` with wildcards: `lock:A-1` becomes `lock:<owner>-<number>`.
    fn shape(&self, text: &str) -> StringPattern {
        let mut pieces = Vec::new();
        let mut rest = text;
        while let Some(char) = rest.chars().next() {
            let (piece, length) = match self.names.iter().find(|name| rest.starts_with(&***name)) {
                Some(name) => (Piece::Owner, name.len()),
                None if rest.starts_with(self.lock_key) => (Piece::text(self.lock_key), self.lock_key.len()),
                None if char.is_ascii_digit() => (Piece::Number, digits(rest)),
                None => (Piece::text(char), char.len_utf8()),
            };
            pieces.push(piece);
            rest = &rest[length.max(char.len_utf8())..];
        }
        pieces.into_iter().collect()
    }

    /// Returns a pattern for each number in `text` that is a recent or future time, in any usual unit.
    fn time_patterns(&self, text: &str) -> Vec<StringPattern> {
        let now = self.now as f64;
        let pattern = |(at, _): (usize, &str)| {
            let before = &text[..at];
            let is_inside_number = before.ends_with(|char: char| char.is_ascii_digit());
            if is_inside_number {
                return None;
            }
            let (number, after) = split_decimal(&text[at..])?;
            // Seconds, milliseconds and microseconds differ by a factor of 1,000, so at most one fits this wide range.
            let is_recent = |unit: &i64| (0.9 * now..100.0 * now).contains(&(number * *unit as f64));
            let unit = [1_000_000, 1_000, 1].into_iter().find(is_recent)?;
            // The pattern finds the time by the character before it. In JSON it uses the preceding `"name":` instead,
            // because the order of an object's members can vary.
            let json_name = before.rfind("\":").and_then(|end| before[..end].rfind('"'));
            let anchor = json_name.or(before.char_indices().next_back().map(|(at, _)| at));
            let prefix = anchor.into_iter().flat_map(|at| [Piece::Any, Piece::text(&before[at..])]);
            let suffix = (!after.is_empty()).then_some(Piece::Any);
            Some(prefix.chain([Piece::Time(unit)]).chain(suffix).collect::<StringPattern>())
        };
        text.match_indices(|char: char| char.is_ascii_digit()).filter_map(pattern).take(MAX_ENTRIES).collect()
    }
}
