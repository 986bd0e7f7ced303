//! State fingerprints and dominance pruning.
//!
//! A state is *dominated* if it was already visited with a larger remaining fault budget. Every continuation is also
//! possible from that visit, at a lower cost. The search therefore skips the rest of a run after a fault without
//! effect, such as the crash of a finished client or the jump of an unused clock.
//!
//! There is one exception. Once no more faults can start, the search may treat the nodes of a quorum as
//! interchangeable, and it then tries request orders that it did not try with budget left. An earlier visit does not
//! cover those orders, so such a state gets a different hash and is never dominated.

use std::hash::{Hash, Hasher};

use locklab_simulator::{FaultBudget, Fingerprint};

use super::replayer::CheckedWorld;
use super::visited::Visited;

/// The hash of a world and its checker, excluding the remaining fault budget.
#[derive(Clone, Copy, Debug)]
pub(super) struct StateHash(Fingerprint);

impl StateHash {
    /// Hashes a world. `is_finished` distinguishes the final state of a run.
    pub fn new(world: &mut CheckedWorld, is_finished: bool) -> StateHash {
        let now = world.now();
        world.sink_mut().checker.advance(now);
        StateHash(match world.symmetric_hasher() {
            Some(hasher) => hash_into(hasher, world, is_finished).combine(),
            None => hash_into(Fingerprint::default(), world, is_finished),
        })
    }

    /// Tells a state in an instant that [is already reordered](locklab_simulator::World::is_reordered) from the same
    /// state in one that is not. They have the same continuations, but at different costs.
    pub fn with_reordering(mut self, world: &CheckedWorld) -> StateHash {
        if world.is_reordered() {
            self.0.write_u8(1);
        }
        self
    }

    /// Returns the fingerprint, including the remaining fault budget.
    pub fn fingerprint(self, world: &CheckedWorld) -> u64 {
        self.with_budget(world, world.remaining_budget().unwrap_or_default())
    }

    /// Returns whether this state was already visited with more of the `initial` budget remaining.
    pub fn is_dominated(self, world: &CheckedWorld, initial: FaultBudget, visited: &Visited) -> bool {
        let remaining = world.remaining_budget().unwrap_or(initial);
        remaining.supersets(initial).any(|larger| visited.cost(self.with_budget(world, larger)).is_some())
    }

    fn with_budget(self, world: &CheckedWorld, remaining: FaultBudget) -> u64 {
        let mut hasher = self.0;
        world.hash_budget(remaining, &mut hasher);
        hasher.finish()
    }
}

fn hash_into<H: Hasher>(mut hasher: H, world: &CheckedWorld, is_finished: bool) -> H {
    is_finished.hash(&mut hasher);
    world.hash_state_without_budget(&mut hasher);
    world.sink().checker.hash_state(&mut hasher);
    hasher
}
