//! Entries, the smallest pieces of Redis data that can stand for a lease. A [`Record`] is a whole key with its entries.

use std::sync::Arc;

use locklab_history::wire::{Record, RecordValue};
use smallvec::SmallVec;

use super::pattern::{Captures, Piece, StringPattern};

/// A string key, a hash field, or a member of a list, set or sorted set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Entry<'a> {
    pub key: &'a str,
    /// The field or member. `None` stands for the key itself.
    pub name: Option<&'a str>,
    /// The value or score, or empty if there is none.
    pub value: &'a str,
}

impl<'a> Entry<'a> {
    /// Returns the entries of a record, in its order.
    pub fn all(key: &'a str, record: &'a Record) -> SmallVec<[Entry<'a>; 2]> {
        let element = |name: &'a String, value: &'a str| Entry { key, name: Some(name), value };
        match &record.value {
            RecordValue::Text(value) => smallvec::smallvec![Entry { key, name: None, value }],
            RecordValue::Fields(fields) => fields.iter().map(|(field, value)| element(field, value)).collect(),
            RecordValue::List(members) => members.iter().map(|member| element(member, "")).collect(),
            RecordValue::Scores(members) => members.iter().map(|(member, score)| element(member, score)).collect(),
        }
    }
}

/// A pattern that selects entries.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EntryPattern {
    /// The key.
    pub key: StringPattern,
    /// The hash field or member. `None` selects the key as a whole.
    pub name: Option<StringPattern>,
    /// The value or score. `None` ignores it.
    pub value: Option<StringPattern>,
}

impl EntryPattern {
    /// Selects the value of a string key.
    pub fn string(key: &str) -> EntryPattern {
        EntryPattern { key: StringPattern::literal(key), name: None, value: Some(StringPattern::any()) }
    }

    /// Returns the matching entries of a record, each with the owner and time found in it. `names` lists the clients.
    ///
    /// Callers treat equal entries as the same lease. So an entry keeps its value only if the value identifies the
    /// lease, as a string key's token does. In a hash of owners to hold counts the field does, so the value is cleared.
    pub(super) fn select<'a>(
        &self,
        key: &'a str,
        record: &'a Record,
        names: &[Arc<str>],
    ) -> SmallVec<[(Entry<'a>, Captures<'a>); 1]> {
        let mut in_key = Captures::default();
        if !self.key.matches(key, names, &mut in_key) {
            return SmallVec::new();
        }
        if self.name.is_none() && self.value.is_none() {
            return smallvec::smallvec![(Entry { key, name: None, value: "" }, in_key)];
        }
        let keeps_value = self.value.is_some() && self.has_fixed_name();
        let select = |entry: Entry<'a>| {
            let mut captures = in_key;
            let name_matches = match (&self.name, entry.name) {
                (Some(pattern), Some(name)) => pattern.matches(name, names, &mut captures),
                (pattern, name) => pattern.is_none() && name.is_none(),
            };
            let is_match = name_matches
                && self.value.as_ref().is_none_or(|pattern| pattern.matches(entry.value, names, &mut captures));
            is_match.then_some((Entry { value: if keeps_value { entry.value } else { "" }, ..entry }, captures))
        };
        Entry::all(key, record).into_iter().filter_map(select).collect()
    }

    /// Returns whether at most one entry of each key can match.
    pub(super) fn has_fixed_name(&self) -> bool {
        self.name.as_ref().is_none_or(|name| name.as_literal().is_some())
    }

    /// Returns whether the pattern reads a time from the entry.
    pub(super) fn has_time(&self) -> bool {
        let patterns = [&self.key].into_iter().chain(&self.name).chain(&self.value);
        patterns.flat_map(|pattern| &pattern.0).any(|piece| matches!(piece, Piece::Time(_)))
    }
}
