//! Decides whether a run terminates, which end-of-run properties such as deadlock freedom depend on.

use super::lane::Lane;
use super::replayer::CheckedWorld;
use super::state::StateHash;
use crate::explore::sink::IdleDetector;
use crate::sim::Progress;

/// The number of steps to look ahead when deciding whether a run is endless.
const MAX_LOOKAHEAD_STEPS: usize = 20_000;

impl Lane {
    /// Marks properties as unknown if their verdict depends on a run whose termination could not be decided.
    pub(super) fn mark_undecided(&mut self, world: &CheckedWorld) {
        let layer = self.frontier.layer();
        for tracked in self.properties.iter_mut().filter(|tracked| tracked.would_improve_at_end(world, layer)) {
            tracked.unconfirmed += 1;
        }
    }

    /// Returns whether the run continues forever under default choices, or `None` if the lookahead limit is reached.
    ///
    /// A run is endless if it returns to `start`, reaches another endless state or becomes idle.
    pub(super) fn is_endless(&mut self, world: &CheckedWorld, start: u64) -> Option<bool> {
        let mut ahead = world.clone();
        let mut idle = IdleDetector::new(&ahead, self.plan.header.liveness_timeout);
        let mut path = vec![start];
        let mut endless = self.endless_cache.get(&start).copied();
        while endless.is_none() && path.len() < MAX_LOOKAHEAD_STEPS {
            if self.replayer.step(&mut ahead, &[]) != Progress::Running {
                endless = Some(false);
            } else if idle.is_idle(&ahead) {
                endless = Some(true);
            } else {
                let current = StateHash::new(&mut ahead, false).fingerprint(&ahead);
                endless = if current == start { Some(true) } else { self.endless_cache.get(&current).copied() };
                path.push(current);
            }
        }
        if let Some(endless) = endless {
            self.endless_cache.extend(path.into_iter().map(|state| (state, endless)));
        }
        endless
    }
}
