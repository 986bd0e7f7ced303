//! State fingerprints and dominance pruning.
//!
//! A state is *dominated* if it was already visited with a larger remaining fault budget. Every continuation is also
//! possible from that visit, at a lower cost. The search therefore skips the rest of a run after a fault without
//! effect, such as the crash of a finished client or the jump of an unused clock.

use std::hash::{Hash, Hasher};

use super::fingerprint::Fingerprint;
use super::replayer::Judged;
use super::visited::Visited;
use crate::sim::Allowance;

/// The hash of a world and its checker, excluding the remaining fault budget.
#[derive(Clone, Copy, Debug)]
pub(super) struct State(Fingerprint);

impl State {
    /// Hashes a world. `is_finished` distinguishes the final state of a run.
    pub fn of(world: &mut Judged, is_over: bool) -> State {
        let now = world.now();
        world.sink_mut().judge.advance(now);
        let mut hasher = Fingerprint::new();
        is_over.hash(&mut hasher);
        world.remember_all_but_allowance(&mut hasher);
        world.sink().judge.remember(&mut hasher);
        State(hasher)
    }

    /// Returns the fingerprint, including the remaining fault budget.
    pub fn fingerprint(self, world: &Judged) -> u64 {
        self.with(world, world.allowance_left().unwrap_or_default())
    }

    /// Returns whether this state was visited with more of the `initial` budget remaining.
    pub fn is_dominated(self, world: &Judged, allowed: Allowance, visited: &Visited) -> bool {
        let left = world.allowance_left().unwrap_or(allowed);
        left.richer(allowed).any(|richer| visited.has(self.with(world, richer)))
    }

    fn with(self, world: &Judged, left: Allowance) -> u64 {
        let mut hasher = self.0;
        world.remember_allowance(left, &mut hasher);
        hasher.finish()
    }
}
//@ State StateHash, of new, is_over is_finished, allowed initial, left remaining, richer larger, with with_budget
