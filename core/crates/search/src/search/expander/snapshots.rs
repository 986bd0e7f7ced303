//! Decides which states of a run to save, so that its branches need not be replayed from its start.
//!
//! A snapshot is worth its memory only at the first *cheap* branch: one that needs no fault, and is explored soon.

use crate::search::frontier::PathSuffix;
use crate::search::replayer::{CheckedWorld, Position, Replayer};

/// The snapshots of one run.
#[derive(Default)]
pub(super) struct Snapshots {
    has_first: bool,
    /// A second one, taken in a long stretch without cheap branches. It is saved only if such a branch follows.
    late: Option<(Position, CheckedWorld)>,
}

impl Snapshots {
    pub fn on_full_suffix(&mut self, replayer: &mut Replayer, world: &CheckedWorld, suffix: &PathSuffix) {
        let is_far_from_first = self.has_first && !suffix.has_cheap_branch();
        self.late = is_far_from_first.then(|| (suffix.end(), replayer.copy(world)));
    }

    /// Returns a copy of the state if the next step is likely to have the first cheap branch. It is while the end of a
    /// fault or a client's start is unchosen, or if events can be reordered.
    pub fn before_step(&self, replayer: &mut Replayer, world: &CheckedWorld) -> Option<CheckedWorld> {
        let is_wanted =
            !self.has_first && (world.has_open_times() || (world.has_order_choice() && replayer.has_room()));
        is_wanted.then(|| replayer.copy(world))
    }

    /// Saves what the step at `position` has made worth saving. `before` comes from [`Snapshots::before_step`].
    pub fn after_step(
        &mut self,
        replayer: &mut Replayer,
        position: Position,
        before: Option<CheckedWorld>,
        has_cheap_branch: bool,
    ) {
        match before {
            Some(before) if has_cheap_branch => {
                replayer.save(position, before);
                self.has_first = true;
            }
            Some(before) => replayer.recycle(before),
            None => {}
        }
        if has_cheap_branch && let Some((position, world)) = self.late.take() {
            replayer.save(position, world);
        }
    }
}
