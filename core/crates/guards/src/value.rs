//! The values that a store holds, and those that a client sends as parameters.

use std::fmt;
use std::sync::Arc;

use locklab_i18n::Message;

/// A value in a column or a Redis key. Numbers compare as numbers, and texts byte by byte.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value {
    /// A `bigint` in SQL.
    Integer(i64),
    /// A `text` in SQL.
    Text(Arc<str>),
}

impl Value {
    /// Creates a [`Value::Text`].
    pub fn text(text: &str) -> Value {
        Value::Text(text.into())
    }

    /// Returns the number, or `None` for a text.
    pub fn integer(&self) -> Option<i64> {
        match self {
            Value::Integer(number) => Some(*number),
            Value::Text(_) => None,
        }
    }
}

/// Formats the value without quotes, as Redis stores it.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Integer(number) => number.fmt(f),
            Value::Text(text) => text.fmt(f),
        }
    }
}

/// A value in a statement or a command that differs between requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parameter {
    /// The name of its placeholder, without the colon.
    pub name: &'static str,
    /// Its value in this request.
    pub value: Value,
    /// The sentence that explains the placeholder below printed code, if its name is not enough.
    pub note: Option<Message>,
}

impl Parameter {
    /// Creates a parameter without a note.
    pub fn new(name: &'static str, value: Value) -> Parameter {
        Parameter { name, value, note: None }
    }

    /// Adds a [note](Parameter::note).
    pub fn with_note(self, note: Message) -> Parameter {
        Parameter { note: Some(note), ..self }
    }

    /// Returns what stands for the value in printed code, such as `:version`.
    pub fn placeholder(&self) -> String {
        format!(":{}", self.name)
    }
}

/// How the [`Parameter`]s of a statement or a command become text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rendering {
    /// `version = 3`, for a server.
    Values,
    /// `version = :version`, for a reader.
    Placeholders,
}
