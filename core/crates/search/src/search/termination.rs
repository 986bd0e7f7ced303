//! Decides whether a run terminates, which end-of-run properties such as deadlock freedom depend on.
//!
//! A run is *endless* if it only repeats itself, as a client that retries forever does. Retries and renewals are
//! *routine* steps, and any other step is *activity*.

use locklab_simulator::StepStatus;

use super::lane::SearchLane;
use super::replayer::CheckedWorld;
use super::state::StateHash;
use crate::sink::IdleDetector;

/// The most steps to look ahead when deciding whether a run is endless.
const MAX_LOOKAHEAD_STEPS: usize = 20_000;

impl SearchLane {
    /// Marks properties as unknown if their verdict depends on a run whose termination could not be decided.
    pub(super) fn mark_undecided(&mut self, world: &CheckedWorld) {
        let layer = self.frontier.layer();
        for result in self.properties.iter_mut().filter(|result| result.would_improve_at_end(world, layer)) {
            result.unconfirmed += 1;
        }
    }

    /// Returns whether the run only repeats itself from here on, under default choices, or `None` if the lookahead
    /// limit is reached. Only such a run can be judged as if it had ended.
    ///
    /// `start` is the fingerprint of `world`. The run is endless if it returns to `start`, or if it takes only routine
    /// steps until the [`IdleDetector`] fires or the run reaches a state known to be endless.
    pub(super) fn is_endless(&mut self, world: &CheckedWorld, start: u64) -> Option<bool> {
        let mut ahead = world.clone();
        let mut idle = IdleDetector::new(&ahead, self.plan.header.liveness_timeout);
        let mut path = vec![start];
        // The number of states at the start of `path` that come before the last activity. Those are not endless yet.
        let mut active_prefix = 0;
        let mut endless = self.endless_cache.get(&start).copied();
        while endless.is_none() && path.len() < MAX_LOOKAHEAD_STEPS {
            let activity_count = ahead.sink().activity_count;
            let status = self.replayer.step(&mut ahead, &[]);
            if ahead.sink().activity_count > activity_count {
                active_prefix = path.len();
            }
            if status != StepStatus::Running {
                endless = Some(false);
            } else if idle.is_idle(&ahead) {
                endless = Some(true);
            } else {
                let current = StateHash::new(&mut ahead, false).fingerprint(&ahead);
                endless = self.endless_cache.get(&current).copied();
                if current == start {
                    // The whole path is a cycle, so all of its states are endless.
                    endless = Some(true);
                    active_prefix = 0;
                }
                path.push(current);
            }
        }
        let endless = endless?;
        self.endless_cache.extend((0..).zip(path).map(|(index, state)| (state, endless && index >= active_prefix)));
        Some(endless && active_prefix == 0)
    }
}
