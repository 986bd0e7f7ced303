//! Finds the steps whose order cannot matter, so that the search offers no order choices there.
//!
//! The search runs the rest of an instant (the events at one simulated time) in the default order. If no two steps
//! [conflict](Footprint::conflicts_with), then by induction each client takes the same steps and gets the same replies
//! in every order, and all orders end in the same state. This covers an instant that changes nothing, such as waiters
//! that poll a held lock, and clients that work on different nodes.

use locklab_simulator::Footprint;
use smallvec::SmallVec;

/// The longest suffix of the current instant in which no two steps conflict. A [`Footprint`] is what a step touched.
#[derive(Clone, Debug, Default)]
pub(super) struct RaceFreeSteps(SmallVec<[Footprint; 32]>);

impl RaceFreeSteps {
    /// Appends a step, and drops the earlier steps up to the last one that conflicts with it. A *global* step conflicts
    /// with every other, so it leaves the suffix empty.
    pub fn push(&mut self, step: Footprint) {
        if step.is_global() {
            return self.clear();
        }
        if let Some(last_conflict) = self.0.iter().rposition(|earlier| earlier.conflicts_with(&step)) {
            self.0.drain(..=last_conflict);
        }
        self.0.push(step);
    }

    pub fn len(&self) -> u32 {
        self.0.len() as u32
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }
}
