//! The `ignore` setting: patterns for the differences that the user accepts, such as `orders.note` or `session:*`.
//!
//! A pattern is matched against the name of a [`Field`]: a table, key or API path, or a column or JSON field within it.

use glob::Pattern;

use super::item::{Field, Item, ItemFate, RANDOM, SubjectSource, with_random_parts};

/// The entries of `ignore`.
#[derive(Clone, Debug, Default)]
pub struct Ignore(Vec<Entry>);

#[derive(Clone, Debug)]
struct Entry {
    text: String,
    pattern: Pattern,
    has_matched: bool,
}

impl Entry {
    fn matches(&self, name: &str) -> bool {
        if self.text.contains(RANDOM) {
            return self.pattern.matches(&with_random_parts(name));
        }
        self.pattern.matches(name)
    }
}

impl Ignore {
    /// Reads entries in which `*` stands for any text.
    pub fn new(entries: &[String]) -> Ignore {
        let entry = |text: &String| {
            let mut pattern: Vec<char> =
                text.split('*').map(Pattern::escape).collect::<Vec<_>>().join("*").chars().collect();
            pattern.dedup_by(|left, right| *left == '*' && *right == '*');
            let pattern = Pattern::new(&String::from_iter(pattern)).expect("everything but single stars is escaped");
            Entry { text: text.clone(), pattern, has_matched: false }
        };
        Ignore(entries.iter().map(entry).collect())
    }

    /// Returns whether an entry matches `field` or a parent of it, such as its table, and marks each entry that does.
    pub fn matches(&mut self, field: &Field) -> bool {
        if self.0.is_empty() || field.subject.source == SubjectSource::State {
            return false;
        }
        let enclosing = |length| Field { subject: field.subject.clone(), names: field.names[..length].to_vec() };
        let mut names: Vec<String> = (0..=field.names.len()).map(|length| enclosing(length).full_name()).collect();
        if field.subject.source == SubjectSource::Calls {
            // A call is named `POST /charges`. Also try `/charges`, so that an entry may leave out the method.
            let paths: Vec<String> = names.iter().filter_map(|name| Some(name.split_once(' ')?.1.to_owned())).collect();
            names.extend(paths);
        }
        let mut is_ignored = false;
        for entry in self.0.iter_mut().filter(|entry| names.iter().any(|name| entry.matches(name))) {
            entry.has_matched = true;
            is_ignored = true;
        }
        is_ignored
    }

    /// Removes the ignored values of `item`, and returns whether anything is left to compare.
    pub fn strip(&mut self, item: &mut Item) -> bool {
        item.cells.retain(|cell| !self.matches(&item.subject.field(&cell.path)));
        let is_empty_update = item.fate == ItemFate::Updated && item.cells.is_empty();
        !self.matches(&item.subject.field(&[])) && !is_empty_update
    }

    /// Returns the entries that have matched something, or those that have not.
    pub fn entries(&self, has_matched: bool) -> Vec<String> {
        self.0.iter().filter(|entry| entry.has_matched == has_matched).map(|entry| entry.text.clone()).collect()
    }
}
