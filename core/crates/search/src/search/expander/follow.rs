//! Follows one run with default choices, until it ends or there is a reason to leave it.

use locklab_history::EndReason;
use locklab_history::time::Time;
use locklab_simulator::{StepStatus, idle_limit};
use smallvec::SmallVec;

use super::Expander;
use super::snapshots::Snapshots;
use crate::search::Reductions;
use crate::search::frontier::PathSuffix;
use crate::search::lane::Outlook;
use crate::search::races::RaceFreeSteps;
use crate::search::replayer::CheckedWorld;
use crate::search::state::StateHash;

/// A run *yields* (waits for the rest of its layer) after this many steps, and again at each power of two.
const FIRST_YIELD_STEP: u32 = 256;

/// A run also yields at each multiple of this many steps, to keep cancellation prompt.
const YIELD_INTERVAL: u32 = 4_096;

/// A run that is known to be [endless](crate::search::termination) is abandoned at this step. Nearly all such runs
/// revisit a state earlier.
pub(crate) const MAX_ENDLESS_STEPS: u32 = 4_096;

/// The most steps to look ahead for the end of an instant, which never comes if a client retries without waiting.
const MAX_INSTANT_STEPS: u32 = 512;

/// Why the search leaves a run before its end.
#[derive(Clone, Copy)]
enum Stop {
    /// It can show nothing new.
    Pruned,
    /// It has come to a state that has been visited.
    Revisited { fingerprint: u64 },
    /// It is endless, and has reached [`MAX_ENDLESS_STEPS`].
    Truncated,
    /// It waits for the rest of its layer, because it might neither end nor revisit a state.
    Yielded,
}

/// What the search has noted about the states of the run that it follows.
#[derive(Default)]
struct Trail {
    fingerprints: SmallVec<[u64; 32]>,
    /// The instant that already has a fingerprint.
    fingerprinted_at: Option<Time>,
    /// `None` until the run has done nothing but retry or renew for long enough to justify looking ahead.
    outlook: Option<Outlook>,
}

impl Expander<'_> {
    /// Follows a run whose last step has ended with `status`. `suffix` collects its branches.
    pub(super) fn follow(
        &mut self,
        world: &mut CheckedWorld,
        mut status: StepStatus,
        mut suffix: PathSuffix,
        has_yielded: bool,
    ) {
        let (mut trail, mut race_free, mut snapshots) =
            (Trail::default(), RaceFreeSteps::default(), Snapshots::default());
        let mut last_step_was_default = has_yielded;
        let stop = loop {
            self.drop_needless_orders(world, &mut suffix, &mut race_free);
            if self.lane.replayer.unsupported.is_some() {
                return;
            }
            self.record_coverage(world);
            if let StepStatus::Finished(_) = status {
                self.lane.frontier.add(&suffix);
                return self.check_end(world, EndReason::Idle);
            }
            let position = suffix.end();
            if let Some(stop) = self.examine(world, position.step, &mut trail) {
                break stop;
            }
            if suffix.is_full() {
                snapshots.on_full_suffix(&mut self.lane.replayer, world, &suffix);
                self.add_branches(suffix, world, &race_free);
                suffix = PathSuffix::new(position);
            }
            let before = snapshots.before_step(&mut self.lane.replayer, world);
            status = self.lane.replayer.step(world, &[]);
            let has_cheap_branch = suffix.push(self.open_choice_points(world, 0));
            snapshots.after_step(&mut self.lane.replayer, position, before, has_cheap_branch);
            last_step_was_default = true;
        };
        let position = suffix.end();
        self.add_branches(suffix, world, &race_free);
        match stop {
            Stop::Pruned => {}
            // A default step into a known state may have closed a cycle. If that state is another run's, that run has
            // gone on from there, and this one could at best have the same violation earlier.
            Stop::Revisited { fingerprint } => {
                let may_be_own_state = has_yielded || trail.fingerprints.contains(&fingerprint);
                if last_step_was_default && (may_be_own_state || !self.ignores_time()) {
                    self.check_if_endless(world);
                }
            }
            Stop::Truncated => self.lane.truncated_a_run = true,
            Stop::Yielded => {
                self.lane.replayer.save(position, world.clone());
                self.lane.frontier.defer(position);
            }
        }
    }

    /// `race_free` holds the instant's latest steps that do not conflict with each other. Once the instant is over,
    /// their order is known not to matter, so their order branches are dropped.
    fn drop_needless_orders(&self, world: &CheckedWorld, suffix: &mut PathSuffix, race_free: &mut RaceFreeSteps) {
        if self.search.options.reductions == Reductions::Off {
            return;
        }
        race_free.push(world.last_footprint());
        if !world.is_mid_instant() {
            suffix.remove_order_branches_in_last(race_free.len());
            race_free.clear();
        }
    }

    /// Visits and checks the state before a `step`. Returns the reason not to take that step, if there is one.
    fn examine(&mut self, world: &mut CheckedWorld, step: u32, trail: &mut Trail) -> Option<Stop> {
        if self.needs_fingerprint(world, trail)
            && let Some(stop) = self.visit_state(world, trail)
        {
            return Some(stop);
        }
        self.check_state(world, false);
        if self.cannot_improve_any(world) {
            return Some(Stop::Pruned);
        }
        if self.is_endless(world, trail) && step >= MAX_ENDLESS_STEPS {
            return Some(Stop::Truncated);
        }
        let is_due = step.is_power_of_two() || step.is_multiple_of(YIELD_INTERVAL);
        (step >= FIRST_YIELD_STEP && is_due).then_some(Stop::Yielded)
    }

    /// A forced step offers no choice. After one, a single fingerprint per instant is enough: runs that converge will
    /// still match at the next instant. A step after a clock jump is never treated as forced, because clock jumps
    /// create enough similar runs to justify the check.
    fn needs_fingerprint(&self, world: &CheckedWorld, trail: &Trail) -> bool {
        let was_forced = self.open_choice_points(world, 0).next().is_none() && !world.follows_clock_step();
        self.search.options.reductions == Reductions::Off || !was_forced || trail.fingerprinted_at != Some(world.now())
    }

    /// Records a visit to the current state, unless an earlier one makes it needless.
    fn visit_state(&mut self, world: &mut CheckedWorld, trail: &mut Trail) -> Option<Stop> {
        // A fingerprint counts for the instant only once an event other than an expiry has run in it.
        trail.fingerprinted_at = world.has_dispatched_now().then(|| world.now());
        let state = StateHash::new(world, false);
        let state = if self.ignores_time() { state } else { state.with_reordering(world) };
        if self.is_dominated(state, world) {
            return Some(Stop::Pruned);
        }
        let fingerprint = state.fingerprint(world);
        if !self.visit(fingerprint, self.visit_cost(world, || world.now())) {
            return Some(Stop::Revisited { fingerprint });
        }
        trail.fingerprints.push(fingerprint);
        None
    }

    /// An endless run can take very long to revisit a state, so this looks ahead as soon as the run appears idle. If it
    /// is endless, its end-of-run properties are checked then.
    fn is_endless(&mut self, world: &mut CheckedWorld, trail: &mut Trail) -> bool {
        if trail.outlook.is_none()
            && world.now().since(world.sink().last_activity) > idle_limit(self.lane.plan.header.liveness_timeout)
        {
            trail.outlook = Some(self.lane.outlook(world));
            if trail.outlook == Some(Outlook::Endless) {
                self.check_endless(&mut world.clone());
            }
        }
        trail.outlook == Some(Outlook::Endless)
    }

    /// Adds the branches in `suffix` to the frontier, when the search stops following a run or `suffix` is full.
    ///
    /// The last steps, `race_free`, do not conflict with each other. Their order branches are needed only if a later
    /// step of this instant conflicts with them, so this looks ahead to the end of the instant.
    fn add_branches(&mut self, mut suffix: PathSuffix, world: &CheckedWorld, race_free: &RaceFreeSteps) {
        if suffix.has_order_branch_in_last(race_free.len()) {
            let mut ahead = self.lane.replayer.copy(world);
            let mut race_free = race_free.clone();
            let mut steps_ahead = 0;
            // The number of steps at the end of `suffix` that have no conflict so far.
            let mut undecided = race_free.len();
            while ahead.is_mid_instant()
                && suffix.has_order_branch_in_last(undecided)
                && steps_ahead < MAX_INSTANT_STEPS
            {
                self.lane.replayer.step(&mut ahead, &[]);
                race_free.push(ahead.last_footprint());
                steps_ahead += 1;
                undecided = race_free.len().saturating_sub(steps_ahead);
            }
            if !ahead.is_mid_instant() {
                suffix.remove_order_branches_in_last(undecided);
            }
            self.lane.replayer.recycle(ahead);
        }
        self.lane.frontier.add(&suffix);
    }
}
