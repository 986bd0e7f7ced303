//! Decides whether a run terminates, which end-of-run properties such as deadlock freedom depend on.
//!
//! A run is *endless* if it only repeats itself, as a client that retries forever does. Retries and renewals are
//! *routine* steps, and any other step is *activity*. Only an endless run can be judged as if it had ended.
//!
//! To find out, the search follows a copy of the run with default choices. Suppose that A never unlocks a lock without
//! a TTL, and that B waits for it:
//!
//! ```text
//! s0 ── B retries ──▶ s1 ── A writes ──▶ s2 ── B retries ──▶ s3 ── B retries ──▶ …
//! └─────── active ─────┘                 └──────────────── endless ────────────────
//! ```
//!
//! This run never terminates, but `s0` and `s1` are not endless: a verdict there would miss A's write. One lookahead
//! decides every state on its path, so all of them are cached.

use locklab_simulator::StepStatus;

use super::lane::{Outlook, SearchLane};
use super::replayer::CheckedWorld;
use super::state::StateHash;
use crate::sink::IdleDetector;

/// The most steps to look ahead when deciding whether a run is endless.
const MAX_LOOKAHEAD_STEPS: usize = 20_000;

/// The states that a lookahead has passed.
struct Path {
    /// Their fingerprints, beginning with that of the state in question.
    states: Vec<u64>,
    /// How many of them come before the last activity.
    before_activity: usize,
}

/// Why a lookahead stopped.
enum Stop {
    /// It came back to its first state. Any activity on the way is part of what repeats.
    Cycle,
    /// Only routine steps remain: the [`IdleDetector`] fired, or the state is known to be endless.
    Idle,
    /// The run ended, or reached a state that is known to be active.
    Active,
    StepLimit,
}

impl SearchLane {
    /// Returns what lies ahead of `world`.
    pub(super) fn outlook(&mut self, world: &mut CheckedWorld) -> Outlook {
        let start = StateHash::new(world, false).fingerprint(world);
        if let Some(known) = self.outlooks.get(&start) {
            return *known;
        }
        let mut path = Path { states: vec![start], before_activity: 0 };
        let active_count = match self.look_ahead(world.clone(), &mut path) {
            Stop::Cycle => 0,
            Stop::Idle => path.before_activity,
            Stop::Active => path.states.len(),
            Stop::StepLimit => return Outlook::Unknown,
        };
        let (active, endless) = path.states.split_at(active_count);
        self.outlooks.extend(active.iter().map(|state| (*state, Outlook::Active)));
        self.outlooks.extend(endless.iter().map(|state| (*state, Outlook::Endless)));
        if active.is_empty() { Outlook::Endless } else { Outlook::Active }
    }

    /// Marks properties as unknown if their verdict depends on a run whose termination could not be decided.
    pub(super) fn mark_undecided(&mut self, world: &CheckedWorld) {
        let layer = self.frontier.layer();
        for result in self.properties.iter_mut().filter(|result| result.would_improve_at_end(world, layer)) {
            result.unconfirmed += 1;
        }
    }

    /// Runs `world` with default choices, and adds its states to `path`.
    fn look_ahead(&mut self, mut world: CheckedWorld, path: &mut Path) -> Stop {
        let mut idle = IdleDetector::new(&world, self.plan.header.liveness_timeout);
        while path.states.len() < MAX_LOOKAHEAD_STEPS {
            let activity_count = world.sink().activity_count;
            if self.replayer.step(&mut world, &[]) != StepStatus::Running {
                return Stop::Active;
            }
            if world.sink().activity_count > activity_count {
                path.before_activity = path.states.len();
            }
            if idle.is_idle(&world) {
                return Stop::Idle;
            }
            let state = StateHash::new(&mut world, false).fingerprint(&world);
            path.states.push(state);
            if state == path.states[0] {
                return Stop::Cycle;
            }
            match self.outlooks.get(&state) {
                Some(Outlook::Endless) => return Stop::Idle,
                Some(Outlook::Active) => return Stop::Active,
                Some(Outlook::Unknown) | None => {}
            }
        }
        Stop::StepLimit
    }
}
