//! Which steps conflict.
//!
//! A [`Step`] has a [`Touch`] for each table or key that it uses. Two steps conflict if one may write what the other
//! uses. Swapping two adjacent steps that do not conflict changes neither their results nor the data, so only the order
//! of conflicting steps needs to be searched (Flanagan and Godefroid, "Dynamic partial-order reduction for model
//! checking software", 2005).
//!
//! A touch's `object` is the key as it was sent, such as `job:7f3a`. Its `name` masks the random part: `job:*`.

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

    /// Returns the step's use of the table or key `object` on `service`: the write, if it both reads and writes.
    pub(crate) fn touch_of(&self, service: usize, object: &str) -> Option<&Touch> {
        if self.label.service != service || object.is_empty() {
            return None;
        }
        let uses = || self.touches.iter().filter(|touch| touch.object == object);
        uses().find(|touch| touch.is_write).or_else(|| uses().next())
    }

    /// Returns whether the step may write a table or key that `other` uses.
    pub fn writes_object_of(&self, other: &Step) -> bool {
        let mut written = self.touches.iter().filter(|touch| touch.is_write);
        written.any(|touch| other.touch_of(self.label.service, &touch.object).is_some())
    }
}

/// Returns whether two touches may use the same data. An empty name stands for anything on the service.
///
/// It compares masked names, so `job:7f3a` overlaps `job:91c0`: in another run, the two keys may be equal.
fn overlap(first: &Touch, second: &Touch) -> bool {
    first.name.is_empty() || second.name.is_empty() || first.name == second.name
}
