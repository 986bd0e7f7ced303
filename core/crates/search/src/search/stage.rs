//! A search alternates between *scouting* for any violation and *minimizing* one.
//!
//! Most of a search's work shows that there is no violation, and for that it does not matter how or when a state was
//! reached. A scouting search therefore does not expand a state again when it reaches it at an earlier time, and it may
//! divide itself among threads. But its counterexamples need not be the earliest, and they depend on that division.
//!
//! So the search saves a copy of itself before it scouts. If it finds anything, it goes back to the copy, and
//! minimizes until it has passed that layer:
//!
//! ```text
//! layer        no fault    one fault    two faults
//! scouting     ───────────────✗       ┌─────────────▶ the other properties hold
//! minimizing   ─────────────────✗─────┘
//! ```
//!
//! The minimizing stages add up to one undivided search, which scouting never touches. All minimal counterexamples come
//! from there, so they are the same on any number of threads.

use super::frontier::Layer;
use super::{Reductions, Search};

/// What a search is doing at present.
#[derive(Clone, Debug)]
pub(super) enum Stage {
    /// It minimizes until it is divided into shards, because a shard must not go back to before that.
    AwaitingShards,
    /// It minimizes, at least to the end of the layer in which scouting last found something.
    Minimizing { through: Option<Layer> },
    /// It scouts in `layer`. `saved` is the search as it was before it began to scout.
    Scouting { saved: Box<Search>, layer: Layer },
}

impl Search {
    pub(super) fn is_scouting(&self) -> bool {
        matches!(self.stage, Stage::Scouting { .. })
    }

    /// Chooses the stage for a round in the layer `next`.
    pub(super) fn choose_stage(&mut self, next: Layer, threads: usize) {
        match &mut self.stage {
            Stage::AwaitingShards => {}
            Stage::Scouting { layer, .. } => *layer = next,
            Stage::Minimizing { through } => {
                let is_done = through.is_none_or(|through| through < next)
                    && self.properties.iter().all(|result| result.is_final || result.counterexample.is_none());
                let is_scouting_faster = threads > 1 || self.options.reductions == Reductions::On;
                if is_done && is_scouting_faster {
                    self.stage = Stage::Scouting { saved: Box::new(self.clone()), layer: next };
                }
            }
        }
    }

    /// Goes back to the saved search if scouting has found anything that affects an answer.
    pub(super) fn minimize_findings(&mut self) {
        let Stage::Scouting { saved, layer } = &self.stage else { return };
        let has_finding = self.unsupported().is_some()
            || self.needs_absolute_time()
            || self.properties.iter().zip(&saved.properties).any(|(now, before)| now.has_news_since(before));
        if has_finding {
            let mut resumed = Search::clone(saved);
            resumed.stage = Stage::Minimizing { through: Some(*layer) };
            resumed.discarded_steps += self.steps() - saved.steps();
            resumed.scouted = std::mem::take(&mut self.properties);
            // A scouted counterexample may be reported, and so must be what its run has reached.
            resumed.lanes[0].coverage = self.coverage();
            *self = resumed;
        }
    }
}
