//! Decides whether a run terminates, which end-of-run properties such as deadlock freedom depend on.

use super::Search;
use super::replayer::Judged;
use super::state::State;
use crate::explore::sink::Watch;
use crate::sim::Progress;

/// The number of steps to look ahead when deciding whether a run is endless.
const LONGEST_CIRCLE: usize = 20_000;

impl Search {
    /// Marks properties as unknown if their verdict depends on a run whose termination could not be decided.
    pub(super) fn leave_open(&mut self, world: &Judged) {
        let layer = self.frontier.layer();
        for question in self.questions.iter_mut().filter(|question| question.would_break(world, layer)) {
            question.unconfirmed += 1;
        }
    }

    /// Returns whether the run continues forever under default choices, or `None` if the lookahead limit is reached.
    ///
    /// A run is endless if it returns to `start`, reaches another endless state or becomes idle.
    pub(super) fn is_endless(&mut self, world: &Judged, start: u64) -> Option<bool> {
        let mut ahead = world.clone();
        let mut watch = Watch::new(&ahead, self.plan.header.within);
        let mut passed = vec![start];
        let mut future = self.futures.get(&start).copied();
        while future.is_none() && passed.len() < LONGEST_CIRCLE {
            ahead.choices_mut().prepare(&[]);
            if ahead.stride() != Ok(Progress::Going) {
                future = Some(false);
            } else if watch.is_over(&ahead) {
                future = Some(true);
            } else {
                let here = State::of(&mut ahead, false).fingerprint(&ahead);
                future = if here == start { Some(true) } else { self.futures.get(&here).copied() };
                passed.push(here);
            }
        }
        if let Some(future) = future {
            self.futures.extend(passed.into_iter().map(|state| (state, future)));
        }
        future
    }
}
//@ question tracked, future endless, LONGEST_CIRCLE MAX_LOOKAHEAD_STEPS, leave_open mark_undecided, watch idle, passed path, here current
