//! The one form in which rows, keys, calls and answers are compared: an item with a flat list of cells.
//!
//! `UPDATE stock SET on_hand = 2 WHERE id = 7` gives an [`Item`] whose [`Subject`] is the table `stock` and whose id is
//! 7. It has one cell, an [`ItemValue`] with the path `on_hand` and the old and new values.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::secrets::with_stars_for_tokens;

/// The value of an SQL or JSON null.
pub const NULL: &str = "NULL";

/// The name of the answers (each request's exit code and output) in reports and in the `ignore` setting.
pub const ANSWERS: &str = "answers";

/// Stands for a part of a name that differs from run to run. Unlike `*`, it matches no fixed text in `ignore`.
pub const RANDOM: &str = "<random>";

/// What a run changed.
#[derive(Clone, Debug, Default)]
pub struct Changes {
    /// The start of the run, in seconds of Unix time.
    pub(super) from: i64,
    /// Its end.
    pub(super) until: i64,
    pub(super) items: Vec<Item>,
}

/// A row, a key, a call, an answer or the output of `state`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    pub subject: Subject,
    /// Its identity within the subject: the primary key of a row, the database of a key, or the request that answered.
    /// `None` if nothing identifies it across runs.
    pub id: Option<String>,
    pub fate: ItemFate,
    /// Whether it is a key with a TTL.
    pub expires: bool,
    /// Its values. An updated item has only those that changed, and a deleted item has none.
    pub cells: Vec<ItemValue>,
}

/// A group of items that are compared together, such as the table `stock`, the keys `order:*` or `POST /charges`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Subject {
    pub source: SubjectSource,
    pub name: String,
}

/// Where a subject comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SubjectSource {
    Table,
    Calls,
    Key,
    State,
    Answers,
}

/// What a run did to an item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ItemFate {
    Created,
    Updated,
    Deleted,
}

/// A *cell*: one value within an item, before and after the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ItemValue {
    pub path: Path,
    pub old: Option<String>,
    pub new: Option<String>,
}

/// Where a value is within its item.
pub type Path = Vec<Segment>;

/// A part of a [`Path`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Segment {
    /// The number of elements of the list or collection that the path leads to.
    Size,
    ExitCode,
    /// Whether the key has a TTL.
    Ttl,
    /// A column, or a field of a hash or of a JSON object.
    Name(String),
    /// A position in a list, or a line.
    Index(usize),
    /// A member of a set. It is data, so reports do not show it.
    Member(String),
    /// Any name or member that differs from run to run.
    Any,
}

/// A subject or one of its columns: what a report names, and what `ignore` lists.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Field {
    pub subject: Subject,
    /// The column, and the names within its JSON value.
    pub names: Vec<String>,
}

/// The values of an item at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Values(pub BTreeMap<Path, String>);

impl Subject {
    /// Returns the field of the value at `path`. Without a path, that is the whole subject.
    pub fn field(&self, path: &[Segment]) -> Field {
        let names = path.iter().filter_map(|segment| match segment {
            Segment::Name(name) => Some(name.clone()),
            Segment::Size
            | Segment::ExitCode
            | Segment::Ttl
            | Segment::Index(_)
            | Segment::Member(_)
            | Segment::Any => None,
        });
        Field { subject: self.clone(), names: names.collect() }
    }
}

impl Field {
    /// Returns the name without anything hidden, such as `stock.on_hand`.
    pub fn full_name(&self) -> String {
        self.names.iter().fold(self.subject.name.clone(), |text, name| format!("{text}.{name}"))
    }

    /// Returns the name for reports, which is also its entry for `ignore`.
    pub fn name(&self) -> String {
        with_random_parts(&self.full_name())
    }
}

impl Values {
    /// Adds a value. A JSON object or array is taken apart, so that noise in one of its fields hides nothing else.
    pub fn add(&mut self, path: &[Segment], text: &str) {
        match parse_container(text) {
            Some(json) => self.add_json(path, &json),
            None => self.set(path, text),
        }
    }

    /// Adds a value as it is.
    pub fn set(&mut self, path: &[Segment], text: impl ToString) {
        self.0.insert(path.to_vec(), text.to_string());
    }

    /// Adds the output of a command line by line.
    pub fn add_lines(&mut self, text: &str) {
        self.set(&[Segment::Size], text.lines().count());
        text.lines().enumerate().for_each(|(index, line)| self.set(&[Segment::Index(index)], line));
    }

    /// Pairs these values with the `old` ones, in a cell for each path that either has.
    pub fn since(mut self, old: Values) -> Vec<ItemValue> {
        let known = old.0.into_iter().map(|(path, old)| ItemValue { new: self.0.remove(&path), path, old: Some(old) });
        let mut cells: Vec<ItemValue> = known.collect();
        cells.extend(self.0.into_iter().map(|(path, new)| ItemValue { path, old: None, new: Some(new) }));
        cells
    }

    fn add_json(&mut self, path: &[Segment], json: &Value) {
        match json {
            Value::Null => self.set(path, NULL),
            Value::Bool(_) | Value::Number(_) => self.set(path, json),
            Value::String(text) => self.add(path, text),
            Value::Array(elements) => {
                self.set(&child(path, Segment::Size), elements.len());
                for (index, element) in elements.iter().enumerate() {
                    self.add_json(&child(path, Segment::Index(index)), element);
                }
            }
            Value::Object(fields) => {
                fields.iter().for_each(|(name, field)| self.add_json(&child(path, Segment::Name(name.clone())), field));
            }
        }
    }
}

/// Returns `name` with [`RANDOM`] for each token, and for each part that is known to vary.
pub fn with_random_parts(name: &str) -> String {
    with_stars_for_tokens(name).replace('*', RANDOM)
}

/// Returns `path` with one more segment.
pub fn child(path: &[Segment], segment: Segment) -> Path {
    [path, &[segment]].concat()
}

/// Parses `text` if it is a JSON object or array.
pub fn parse_container(text: &str) -> Option<Value> {
    text.trim_start().starts_with(['{', '[']).then(|| serde_json::from_str(text).ok()).flatten()
}
