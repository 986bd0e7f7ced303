//! A broken rule, described without reference to the text of a file.

use locklab_i18n::Text;

/// The part of a table that a problem is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Place {
    /// All of what was checked.
    Whole,
    /// A key, which does not go with the other settings.
    Key(String),
    /// The value of a key.
    Value(&'static str),
    /// The element with this index in a key's list.
    Item(&'static str, usize),
}

/// A broken rule. With a position in a file, it becomes a diagnostic.
#[derive(Clone, Debug)]
pub(crate) struct Problem {
    pub place: Place,
    pub message: Text,
    pub allowed: Option<Text>,
    pub hint: Option<Text>,
}

impl Problem {
    pub fn new(message: Text) -> Problem {
        Problem { place: Place::Whole, message, allowed: None, hint: None }
    }

    pub fn at_key(key: &str, message: Text) -> Problem {
        Problem::new(message).at(Place::Key(key.to_owned()))
    }

    pub fn at_value(key: &'static str, message: Text) -> Problem {
        Problem::new(message).at(Place::Value(key))
    }

    pub fn at(self, place: Place) -> Problem {
        Problem { place, ..self }
    }

    /// Describes the valid values.
    pub fn allowed(self, text: Text) -> Problem {
        Problem { allowed: Some(text), ..self }
    }

    /// Adds a suggested fix.
    pub fn hint(self, text: Text) -> Problem {
        Problem { hint: Some(text), ..self }
    }
}
