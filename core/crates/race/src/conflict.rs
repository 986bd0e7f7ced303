//! Which steps conflict.
//!
//! Two steps conflict if one may write what the other touches. Swapping two neighbors that do not conflict changes
//! neither their results nor the data, so only the order of conflicting steps needs to be searched (Flanagan and
//! Godefroid, "Dynamic partial-order reduction for model checking software", 2005).

use crate::step::Step;
use crate::touch::Touch;

impl Step {
    /// Returns whether the step may change or lock anything.
    pub fn may_write(&self) -> bool {
        self.touches.iter().any(|touch| touch.is_write)
    }

    /// Returns whether the order of the two steps can matter.
    pub fn conflicts_with(&self, other: &Step) -> bool {
        let is_conflict = |own: &Touch, others: &Touch| (own.is_write || others.is_write) && overlap(own, others);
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

/// Returns whether both may be about the same data. Two keys named `job:*` count, as they may be equal in another run.
fn overlap(first: &Touch, second: &Touch) -> bool {
    first.name.is_empty() || second.name.is_empty() || first.name == second.name
}
