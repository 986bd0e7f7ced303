//! What a comparison covers, what it leaves out, and when it leaves out too much for a pass.
//!
//! A *mask* hides the part of a value that varies between serial runs of the same order. A [`Subject`] is a table, key
//! or API path, and a [`Field`] is a subject or one of its columns.

use std::collections::{BTreeMap, BTreeSet};

use locklab_core::i18n::{Text, tr};
use serde::Serialize;

use super::Comparison;
use super::item::{Field, ItemFate, Segment, Subject, SubjectSource};
use super::masks::{Hidden, is_masked};
use super::usage::Usage;
use crate::baseline::Baseline;
use crate::secrets::Secrets;
use crate::words::words;

/// What a comparison has covered.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ComparedScope {
    /// The tables, keys and API paths that the requests change, and `answers` for their exit codes and output.
    pub compared: Vec<String>,
    /// The names of what was left out, by the reason.
    pub left_out: BTreeMap<Reason, BTreeSet<String>>,
    /// The entries of `ignore` that match nothing.
    pub unmatched: Vec<String>,
    /// The data that the requests write, but that varies too much to be compared. It prevents a pass.
    pub blurred: Vec<String>,
    /// All entries of `ignore`.
    #[serde(skip)]
    pub(crate) ignore: Vec<String>,
}

impl ComparedScope {
    pub(crate) fn is_all_ignored(&self) -> bool {
        self.compared.is_empty() && self.left_out.contains_key(&Reason::Ignored)
    }
}

/// Why something is not compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reason {
    /// `ignore` lists it.
    Ignored,
    /// It differs between identical serial runs, and is neither a time nor an id.
    Random,
    /// It also differs after a pause in which nothing is reordered.
    Delay,
    /// It differed in one run, and the requests do not usually change it.
    Sporadic,
    /// It is a generated id or a token. Duplicates still count.
    Id,
    /// It is a time. Its distance from the start of the run is still compared, to five minutes.
    Time,
    /// It is a key with a TTL, whose value is compared only if it exists.
    Expiring,
}

impl Reason {
    /// Describes what is left out for this reason. `names` is a list.
    pub(crate) fn describe(self, names: Text) -> Text {
        match self {
            Reason::Ignored => tr!("ignored: {names}", names),
            Reason::Random => tr!("what varies from run to run in {names}", names),
            Reason::Delay => tr!("changed by a delay alone: {names}", names),
            Reason::Sporadic => tr!("changed only now and then: {names}", names),
            Reason::Id => tr!("the ids and tokens in {names}", names),
            Reason::Time => tr!("the times in {names}", names),
            Reason::Expiring => tr!("whether these keys with a TTL exist: {names}", names),
        }
    }
}

impl Comparison {
    /// Describes what has been compared so far.
    pub fn scope(&self, baseline: &Baseline, secrets: &Secrets) -> ComparedScope {
        let name = |field: &Field| secrets.hide_in_name(&field.name());
        let items = || self.serial.iter().flat_map(|run| &run.items);
        let masked = self.masks.fields.iter().map(|(field, hidden)| match hidden {
            Hidden::Time => (Reason::Time, name(field)),
            Hidden::Id => (Reason::Id, name(field)),
            Hidden::Number | Hidden::Encoded | Hidden::Other => (Reason::Random, name(field)),
        });
        let uncountable = self.masks.uncountable.iter().map(|(subject, _)| (Reason::Random, name(&subject.field(&[]))));
        let expiring =
            items().filter(|item| item.expires).map(|item| (Reason::Expiring, name(&item.subject.field(&[]))));
        let ignored = self.ignore.entries(/* has_matched */ true).into_iter().map(|entry| (Reason::Ignored, entry));
        let mut left_out: BTreeMap<Reason, BTreeSet<String>> = BTreeMap::new();
        for (reason, name) in masked.chain(uncountable).chain(expiring).chain(ignored) {
            left_out.entry(reason).or_default().insert(name);
        }
        let subjects: BTreeSet<&Subject> = items().map(|item| &item.subject).collect();
        ComparedScope {
            compared: subjects.into_iter().map(|subject| name(&subject.field(&[]))).collect(),
            left_out,
            unmatched: self.ignore.entries(/* has_matched */ false),
            blurred: self.blurred_fields(baseline).iter().map(name).collect(),
            ignore: [true, false].into_iter().flat_map(|has_matched| self.ignore.entries(has_matched)).collect(),
        }
    }

    /// Returns whether the output of the user's `state` command is too noisy to use: its number of lines varies, or
    /// every word is masked.
    pub fn is_state_unstable(&self) -> bool {
        let has_noise = self.masks.fields.iter().any(|(field, _)| field.subject.source == SubjectSource::State);
        let cells = || self.serial.iter().flat_map(|run| &run.items).flat_map(|item| &item.cells);
        let has_unmasked_word = |value: &Option<String>| {
            words(value.as_deref().unwrap_or_default()).into_iter().any(|word| !is_masked(word))
        };
        // One cell of each run holds the number of lines. If that number is masked, it varies.
        let (sizes, lines): (Vec<_>, Vec<_>) = cells().partition(|cell| cell.path == [Segment::Size]);
        let does_length_vary = sizes.iter().any(|size| !has_unmasked_word(&size.new));
        has_noise && (does_length_vary || lines.iter().all(|line| !has_unmasked_word(&line.new)))
    }

    /// Returns the fields that the requests read and write, and in which a mask could hide a lost update.
    ///
    /// For example, a serialized object that contains a timestamp differs in every run, so all of it is masked,
    /// including a counter within it. Other cases are a table whose number of rows varies, and a key that holds
    /// nothing but a varying number. Data that is only written counts if the amount of work varies.
    fn blurred_fields(&self, baseline: &Baseline) -> Vec<Field> {
        let has_compared_value = |subject: &Subject| {
            let mut items = self.serial.iter().flat_map(|run| &run.items).filter(|item| item.subject == *subject);
            items.any(|item| {
                let mut values =
                    item.cells.iter().filter(|cell| cell.path != [Segment::Ttl]).flat_map(|cell| &cell.new);
                // Created or deleted rows and calls are still compared by their number.
                let is_counted = subject.source != SubjectSource::Key && item.fate != ItemFate::Updated;
                is_counted || values.any(|value| words(value).into_iter().any(|word| !is_masked(word)))
            })
        };
        let is_overwritten = |field: &Field| {
            let mut items = self.serial.iter().flat_map(|run| &run.items);
            items.any(|item| {
                item.cells.iter().any(|cell| cell.old.is_some() && item.subject.field(&cell.path) == *field)
            })
        };
        let masked = self.masks.fields.iter().filter(|(field, hidden)| match hidden {
            // Overwritten encoded data can hide a lost update. Even a new key may have been written by both requests.
            Hidden::Encoded if field.subject.source == SubjectSource::Key || is_overwritten(field) => true,
            // Otherwise the mask is acceptable, as long as something else in the subject is still compared.
            Hidden::Encoded | Hidden::Number => !has_compared_value(&field.subject),
            Hidden::Time | Hidden::Id | Hidden::Other => false,
        });
        let masked = masked.filter(|(field, _)| Usage::of(&field.subject, baseline).is_read_and_written());
        let is_uneven = |subject: &Subject| baseline.uneven_writes.iter().any(|write| subject.is_written_by(write));
        let counts = self.masks.fields.iter().filter(|(field, hidden)| {
            // A small count that happens to rise from run to run is masked as an id.
            matches!(hidden, Hidden::Number | Hidden::Id) && is_uneven(&field.subject)
        });
        let uncountable = self.masks.uncountable.iter().filter(|(subject, fate)| {
            *fate != ItemFate::Updated && (Usage::of(subject, baseline).writes > 0 || is_uneven(subject))
        });
        let fields = masked.chain(counts).map(|(field, _)| field.clone());
        let mut fields: BTreeSet<Field> = fields.chain(uncountable.map(|(subject, _)| subject.field(&[]))).collect();
        let mut ignore = self.ignore.clone();
        fields.retain(|field| !ignore.matches(field));
        fields.into_iter().collect()
    }
}
