//! Which steps conflict.
//!
//! A [`Step`] is a message from a request to a service, and has a [`Touch`] for each table or key that it uses. Two
//! steps conflict if one may write what the other uses. Swapping two adjacent steps that do not conflict changes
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

    /// Returns the step's use of the table or key `object` on `service`. A write takes precedence over a read.
    pub(crate) fn touch_of(&self, service: usize, object: &str) -> Option<&Touch> {
        if self.label.service != service || object.is_empty() {
            return None;
        }
        self.touches.iter().filter(|touch| touch.object == object).min_by_key(|touch| !touch.is_write)
    }

    /// Returns whether the step may write something that `other` names.
    pub fn writes_object_of(&self, other: &Step) -> bool {
        let mut written = self.touches.iter().filter(|touch| touch.is_write);
        written.any(|touch| other.touch_of(self.label.service, &touch.object).is_some())
    }
}

/// Returns whether two touches may use the same data. An empty name stands for anything on the service. Two random keys
/// with the masked name `job:*` also overlap, because they may be equal in another run.
fn overlap(first: &Touch, second: &Touch) -> bool {
    first.name.is_empty() || second.name.is_empty() || first.name == second.name
}
