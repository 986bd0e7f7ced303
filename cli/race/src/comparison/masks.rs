//! Learns which values differ between identical runs, and masks no more of each than is necessary.
//!
//! *Identical runs* are serial runs of the same order. A value is masked word by word, and a mask keeps what could
//! still show a race:
//!
//! | Value | Masked | What still shows |
//! | --- | --- | --- |
//! | `paid 9f3c71aa` | `paid *` | Another status |
//! | The same token in two rows | `*×2` | A duplicate |
//! | A time 30 days after the run | `now+30d` | A subscription that was extended once and not twice |
//!
//! [`Samples`] are what each run had in one [cell](super::item::ItemValue). They *agree* if identical runs had the
//! same.

use std::collections::{BTreeMap, BTreeSet};

use super::counters::SKIPPED_IDS;
use super::item::{Changes, Field, Item, ItemFate, ItemValue, NULL, Path, Subject, SubjectSource};
use super::naming::{Naming, Owner, owner};
use super::samples::{Samples, Serial, by_place};
use crate::words::{NOW, is_number, relative_time, spans, unix_time, words};

/// What replaces a masked word.
pub const MASK: &str = "*";

/// What replaces an id that occurs several times, followed by how many.
pub const REPEATED: &str = "*×";

/// The least length of a token, which is a random word such as a UUID.
const TOKEN_LENGTH: usize = 8;

/// A word of at least this length does not occur in two fields by chance, so it is counted across all fields.
const UNIQUE_LENGTH: usize = 16;

/// A word that varies is encoded data if it always starts with the same text of this length.
const ENCODED_PREFIX: usize = 16;

/// A word that varies is also encoded data if it is always longer than this.
const MAX_TOKEN_LENGTH: usize = 128;

/// A token can end with a counter of up to this many digits, as `9f3c…-2` does.
const COUNTER_DIGITS: usize = 3;

/// A time this many seconds outside a run still counts as within it, because applications round or cache the time.
const CLOCK_SLACK: i64 = 1;

/// The masks for the *noise*, which is whatever differs between identical runs.
#[derive(Debug, Default)]
pub struct Masks {
    naming: Naming,
    /// The mask of each cell that varies, by its item and its path within that item.
    values: BTreeMap<(Owner, Path), ValueMask>,
    /// The groups of items whose number varies, such as the new rows of a log table. They are not compared.
    pub uncountable: BTreeSet<(Subject, ItemFate)>,
    /// The fields that have a mask, each with what it hides.
    pub fields: BTreeSet<(Field, Hidden)>,
}

/// What a mask hides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Hidden {
    Time,
    Id,
    /// A plain number, in which an update can be lost unseen.
    Number,
    /// Encoded data such as a pickle, which can hold anything.
    Encoded,
    Other,
}

#[derive(Debug)]
enum ValueMask {
    /// The mask of each word that varies, by `(word count of the value, word index)`.
    Words(BTreeMap<(usize, usize), WordMask>),
    /// Masks the whole value unless it is null, because even its number of words varies.
    Whole,
    /// Leaves the value out, because it is null or missing in only some runs.
    Dropped,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum WordMask {
    /// A time. The mask keeps its distance from the start of the run.
    Time,
    /// A word that identifies something. The mask keeps how often it occurs.
    Id(Class),
    /// Any word of the class. The mask keeps nothing.
    Any(Class),
    /// A token that ends with a counter, as `9f3c…-2` does. The mask keeps the counter.
    BeforeCounter,
    /// Encoded data, such as a serialized object.
    Encoded,
}

/// The words that a mask applies to. A word outside the class, such as `busy` in the place of an id, stays unmasked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Class {
    Number,
    Token,
    Word,
}

/// A word of a serial run.
#[derive(Clone, Copy)]
struct Word<'a> {
    text: &'a str,
    /// The start of its run, in seconds of Unix time.
    start: i64,
    /// How often it occurs in that run.
    occurrences: usize,
}

/// How often each word occurs after a run: a short one in its field, and a long one anywhere.
struct Occurrences(BTreeMap<(Option<Field>, String), usize>);

impl Masks {
    /// Learns from at least two runs of each order.
    pub fn learn(runs: &[Serial]) -> Masks {
        let mut masks = Masks::default();
        let mut runs = runs.to_vec();
        let times: Vec<Field> = runs.iter_mut().flat_map(|run| mask_current_times(&mut run.changes)).collect();
        masks.naming = Naming::learn(&mut runs);
        for mut field in times {
            masks.naming.rename_subject(&mut field.subject);
            masks.fields.insert((field, Hidden::Time));
        }
        masks.learn_values(&runs);
        runs.iter_mut().for_each(|run| masks.mask_values(&mut run.changes));
        // Find the groups whose size varies. Keys with a TTL are skipped, as `expiring` already lets them be missing.
        let groups = by_place(&runs, |changes| {
            changes.items.iter().filter(|item| !item.expires).map(|item| ((item.subject.clone(), item.fate), ()))
        });
        masks.uncountable =
            groups.into_iter().filter(|(_, samples)| !samples.agree()).map(|(group, _)| group).collect();
        masks
    }

    /// Returns `changes` without their noise.
    pub fn apply(&self, changes: &Changes) -> Changes {
        let mut changes = changes.clone();
        mask_current_times(&mut changes);
        self.naming.apply(&mut changes);
        self.mask_values(&mut changes);
        changes.items.retain(|item| !self.uncountable.contains(&(item.subject.clone(), item.fate)));
        changes
    }

    fn learn_values(&mut self, runs: &[Serial]) {
        let expiring =
            by_place(runs, |changes| changes.items.iter().filter(|item| item.expires).map(|item| (owner(item), ())));
        let places = by_place(runs, |changes| {
            let occurrences = Occurrences::count(changes);
            let cells = changes.items.iter().flat_map(|item| item.cells.iter().map(move |cell| (item, cell)));
            cells.map(move |(item, cell)| {
                let field = item.subject.field(&cell.path);
                let word = |text| Word { text, start: changes.from, occurrences: occurrences.get(&field, text) };
                let value = cell.new.as_deref().filter(|value| *value != NULL);
                ((owner(item), cell.path.clone()), value.map(|value| words(value).into_iter().map(word).collect()))
            })
        });
        for ((owner, path), samples) in places {
            // A run in which a key with a TTL is missing says nothing about its value.
            let samples = if expiring.contains_key(&owner) { samples.without_empty_runs() } else { samples };
            if let Some(mask) = ValueMask::learn(&samples) {
                self.fields.extend(mask.hides().into_iter().map(|hidden| (owner.0.field(&path), hidden)));
                self.values.insert((owner, path), mask);
            }
        }
    }

    fn mask_values(&self, changes: &mut Changes) {
        let occurrences = Occurrences::count(changes);
        for item in &mut changes.items {
            let owner = owner(item);
            item.cells.retain_mut(|cell| {
                let Some(mask) = self.values.get(&(owner.clone(), cell.path.clone())) else { return true };
                let field = owner.0.field(&cell.path);
                for value in [&mut cell.old, &mut cell.new].into_iter().flatten() {
                    *value = mask.apply(value, changes.from, |word| occurrences.get(&field, word));
                }
                let is_unchanged_once_masked = item.fate == ItemFate::Updated && cell.old == cell.new;
                !matches!(mask, ValueMask::Dropped) && !is_unchanged_once_masked
            });
        }
        changes.items.retain(is_change);
    }
}

impl ValueMask {
    /// Returns the narrowest mask under which identical runs agree, if they need one. A sample of `None` is a null.
    fn learn(samples: &Samples<Option<Vec<Word>>>) -> Option<ValueMask> {
        if !samples.flat_map(|value| [value.is_some()]).agree() {
            return Some(ValueMask::Dropped);
        }
        let lengths = samples.flat_map(|value| value.as_ref().map(Vec::len));
        if !lengths.agree() {
            return Some(ValueMask::Whole);
        }
        let mut masks = BTreeMap::new();
        for &length in BTreeSet::from_iter(lengths.values()) {
            for index in 0..length {
                let words = samples
                    .flat_map(|value| value.as_ref().filter(|words| words.len() == length).map(|words| words[index]));
                masks.extend(WordMask::learn(&words).map(|mask| ((length, index), mask)));
            }
        }
        (!masks.is_empty()).then_some(ValueMask::Words(masks))
    }

    fn apply(&self, value: &str, start: i64, occurrences: impl Fn(&str) -> usize) -> String {
        match self {
            _ if value == NULL => value.to_owned(),
            ValueMask::Whole | ValueMask::Dropped => MASK.to_owned(),
            ValueMask::Words(masks) => replace_words(value, |position, text| {
                masks.get(&position)?.apply(Word { text, start, occurrences: occurrences(text) })
            }),
        }
    }

    fn hides(&self) -> Vec<Hidden> {
        let ValueMask::Words(masks) = self else { return vec![Hidden::Other] };
        let hidden = masks.values().map(|mask| match mask {
            WordMask::Time => Hidden::Time,
            WordMask::Id(_) => Hidden::Id,
            WordMask::Any(Class::Number) => Hidden::Number,
            WordMask::Encoded => Hidden::Encoded,
            WordMask::Any(Class::Token | Class::Word) | WordMask::BeforeCounter => Hidden::Other,
        });
        hidden.collect()
    }
}

impl WordMask {
    /// Returns the mask that hides least and still makes identical runs agree on this word, if they need one.
    fn learn(words: &Samples<Word>) -> Option<WordMask> {
        let texts = words.flat_map(|word| [word.text]);
        if texts.agree() {
            return None;
        }
        let varying = texts.unstable();
        let is_class = |class: &Class| !varying.is_empty() && varying.iter().all(|text| class.contains(text));
        let class = [Class::Number, Class::Token].into_iter().find(is_class).unwrap_or(Class::Word);
        let is_long = varying.iter().all(|text| text.len() >= TOKEN_LENGTH);
        // A short number is an id only if it counts up. Otherwise two rows could have the same number by chance.
        let can_be_id = class != Class::Word && (is_long || is_counting(&texts));
        // From the mask that hides least to the one that hides most. The first under which the runs agree is chosen.
        let candidates = [
            Some(WordMask::Time),
            (class == Class::Token).then_some(WordMask::BeforeCounter),
            (class == Class::Token && is_encoded(&varying)).then_some(WordMask::Encoded),
            can_be_id.then_some(WordMask::Id(class)),
            Some(WordMask::Any(class)),
        ];
        let works = |mask: &WordMask| {
            words.flat_map(|word| [mask.apply(*word).unwrap_or_else(|| word.text.to_owned())]).agree()
        };
        Some(candidates.into_iter().flatten().find(works).unwrap_or(WordMask::Any(Class::Word)))
    }

    /// Returns what replaces `word`, unless the mask does not apply to it.
    fn apply(self, word: Word) -> Option<String> {
        let counted = || if word.occurrences > 1 { format!("{REPEATED}{}", word.occurrences) } else { MASK.to_owned() };
        match self {
            WordMask::Time => unix_time(word.text).map(|time| relative_time(time, word.start)),
            WordMask::BeforeCounter => {
                let (_, counter) = word.text.rsplit_once(['-', '_'])?;
                (counter.len() <= COUNTER_DIGITS && is_number(counter)).then(|| format!("{} {counter}", counted()))
            }
            WordMask::Encoded => Class::Token.contains(word.text).then(counted),
            WordMask::Id(class) | WordMask::Any(class) if !class.contains(word.text) => None,
            WordMask::Id(_) => Some(counted()),
            WordMask::Any(_) => Some(MASK.to_owned()),
        }
    }
}

impl Class {
    fn contains(self, word: &str) -> bool {
        match self {
            Class::Number => is_number(word),
            Class::Token => word.len() >= TOKEN_LENGTH,
            Class::Word => true,
        }
    }
}

impl Occurrences {
    fn count(changes: &Changes) -> Occurrences {
        let mut counts = BTreeMap::new();
        // Skip the `state` command's output: all its lines are one field, so a repeated word there is no duplicate.
        // Skip keys with a TTL, which may be missing and would make the counts vary.
        for item in changes.items.iter().filter(|item| item.subject.source != SubjectSource::State && !item.expires) {
            for ItemValue { path, new, .. } in &item.cells {
                for word in BTreeSet::from_iter(words(new.as_deref().unwrap_or_default())) {
                    *counts.entry(Occurrences::key(&item.subject.field(path), word)).or_default() += 1;
                }
            }
        }
        Occurrences(counts)
    }

    fn get(&self, field: &Field, word: &str) -> usize {
        self.0.get(&Occurrences::key(field, word)).copied().unwrap_or(0)
    }

    fn key(field: &Field, word: &str) -> (Option<Field>, String) {
        ((word.len() < UNIQUE_LENGTH).then(|| field.clone()), word.to_owned())
    }
}

/// Returns whether `word` is the replacement for a masked word: `*`, `*×2` or `now`.
pub fn is_masked(word: &str) -> bool {
    word.starts_with(MASK) || word == NOW
}

fn is_encoded(words: &BTreeSet<&&str>) -> bool {
    let prefixes: BTreeSet<Option<&[u8]>> = words.iter().map(|word| word.as_bytes().get(..ENCODED_PREFIX)).collect();
    let share_prefix = prefixes.len() == 1 && !prefixes.contains(&None);
    share_prefix || words.iter().all(|word| word.len() > MAX_TOKEN_LENGTH)
}

/// Returns whether the words are integers that never go down from run to run, like generated ids. A drop of exactly
/// [`SKIPPED_IDS`] is allowed: it follows a run for which Locklab had advanced the id generator by that much.
fn is_counting(words: &Samples<&str>) -> bool {
    let integers = words.flat_map(|word| word.parse::<i64>().ok().map(i128::from));
    let counts_on = |(first, second): (&[i128], &[i128])| {
        let step = second.iter().min().zip(first.iter().min()).map_or(0, |(second, first)| second - first);
        step >= 0 || step == -i128::from(SKIPPED_IDS)
    };
    integers.values().next().is_some() && integers.pairs().all(counts_on)
}

/// Replaces each timestamp that lies within the run by `now`, and returns the fields that had such a timestamp.
fn mask_current_times(changes: &mut Changes) -> Vec<Field> {
    let during = changes.from - CLOCK_SLACK..=changes.until + CLOCK_SLACK;
    let mask = |_, word: &str| unix_time(word).filter(|time| during.contains(time)).map(|_| NOW.to_owned());
    let mut fields = Vec::new();
    for item in &mut changes.items {
        item.cells.retain_mut(|cell| {
            let Some(new) = &mut cell.new else { return true };
            let masked = replace_words(new, mask);
            if masked != *new {
                fields.push(item.subject.field(&cell.path));
            }
            *new = masked;
            // Drop a timestamp that was merely refreshed. In whole seconds, it would count as changed in some runs
            // and not in others.
            let was_time = cell.old.as_deref().and_then(unix_time).is_some();
            !(item.fate == ItemFate::Updated && was_time && new == NOW)
        });
    }
    changes.items.retain(is_change);
    fields
}

/// Returns `false` for an updated item that has no changed cell left.
fn is_change(item: &Item) -> bool {
    item.fate != ItemFate::Updated || !item.cells.is_empty()
}

/// Replaces the words for which `replace` returns something. It gets `(word count, word index)` and the word.
fn replace_words(value: &str, replace: impl Fn((usize, usize), &str) -> Option<String>) -> String {
    let spans = spans(value);
    let mut replaced = value.to_owned();
    for (index, span) in spans.iter().enumerate().rev() {
        if let Some(replacement) = replace((spans.len(), index), &value[span.clone()]) {
            replaced.replace_range(span.clone(), &replacement);
        }
    }
    replaced
}
