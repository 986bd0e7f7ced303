//! A touch is the use of one table or key by a [step](crate::Step). `UPDATE stock ... FROM orders` has two touches: it
//! writes `stock` and reads `orders`.

use std::fmt;

use crate::secrets::without_tokens;

/// A step's use of one table or key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Touch {
    /// The command or SQL verb.
    pub verb: String,
    /// The table or key. If it is empty, the step may use anything on its service.
    pub object: String,
    /// The name of the object in every run, with `*` for a random part.
    pub name: String,
    /// Whether the step may change or lock it.
    pub is_write: bool,
}

impl Touch {
    /// Describes a read.
    pub fn read(verb: &str, object: &str) -> Touch {
        Touch { verb: verb.to_owned(), object: object.to_owned(), name: object.to_owned(), is_write: false }
    }

    /// Describes a write, which may turn out to have no effect.
    pub fn write(verb: &str, object: &str) -> Touch {
        Touch { is_write: true, ..Touch::read(verb, object) }
    }

    /// Describes a step that Locklab cannot see into. It conflicts with every step on its service.
    pub fn anything(verb: &str) -> Touch {
        Touch::write(verb, "")
    }
}

impl fmt::Display for Touch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(format!("{} {}", self.verb, without_tokens(&self.name)).trim())
    }
}
