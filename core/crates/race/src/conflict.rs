//! What a step reads and writes, and which steps conflict.
//!
//! Two steps conflict if one may write what the other touches. Swapping two neighbors that do not conflict changes
//! neither their results nor the data, so only the order of conflicting steps needs to be searched (Flanagan and
//! Godefroid, "Dynamic partial-order reduction for model checking software", 2005).

use std::fmt;

use crate::names::Names;
use crate::secrets::without_tokens;
use crate::step::Step;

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

    /// Gives the object the name that it has under `names`.
    #[must_use]
    pub fn named(self, names: &Names) -> Touch {
        Touch { name: names.mask(&self.object), ..self }
    }

    /// Returns whether both may be about the same data. Random keys of one form may be equal in another run.
    fn overlaps(&self, other: &Touch) -> bool {
        self.name.is_empty() || other.name.is_empty() || self.name == other.name
    }
}

impl fmt::Display for Touch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(format!("{} {}", self.verb, without_tokens(&self.name)).trim())
    }
}

impl Step {
    /// Returns whether the step may change or lock anything.
    pub fn may_write(&self) -> bool {
        self.touches.iter().any(|touch| touch.is_write)
    }

    /// Returns whether the order of the two steps can matter.
    pub fn conflicts_with(&self, other: &Step) -> bool {
        let is_conflict = |own: &Touch, others: &Touch| (own.is_write || others.is_write) && own.overlaps(others);
        self.label.service == other.label.service
            && self.touches.iter().any(|own| other.touches.iter().any(|others| is_conflict(own, others)))
    }

    /// Returns how the step uses `object` of `service`, if it names that: as a write, if it does both.
    pub(crate) fn touch_of(&self, service: usize, object: &str) -> Option<&Touch> {
        let named = self.touches.iter().filter(|touch| !object.is_empty() && touch.object == object);
        named.min_by_key(|touch| !touch.is_write).filter(|_| self.label.service == service)
    }

    /// Returns whether the step may write something that `other` names.
    pub fn writes_object_of(&self, other: &Step) -> bool {
        let mut written = self.touches.iter().filter(|touch| touch.is_write);
        written.any(|touch| other.touch_of(self.label.service, &touch.object).is_some())
    }
}
