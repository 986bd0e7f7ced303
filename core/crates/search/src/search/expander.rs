//! Expands frontier entries: takes each alternative, follows the run and checks its states.
//!
//! [Branches](super::frontier) are explored by *layer*: the runs with the same numbers of faults and scheduling
//! changes. A [`PathSuffix`] collects the branches of a run's latest steps.
//!
//! An *order branch* runs the events of one [instant](locklab_history::time::Time) in another order.

use locklab_checker::Property;
use locklab_history::choices::ChoicePoint;
use locklab_history::time::{Span, Time};
use locklab_history::{EndReason, Event, EventKind};
use locklab_simulator::{StepStatus, idle_limit};
use smallvec::SmallVec;

use super::answer::PropertyState;
use super::frontier::{BranchKind, BranchPoints, PathSuffix};
use super::lane::{Outlook, SearchLane};
use super::races::RaceFreeSteps;
use super::replayer::{CheckedWorld, Position, RunId, RunTree};
use super::state::StateHash;
use super::{Reductions, Search};
use crate::{Cost, Counterexample};

/// Works on one lane (a thread's share of the frontier). It reads the shared search and writes only to the lane.
pub(super) struct Expander<'a> {
    pub search: &'a Search,
    pub lane: &'a mut SearchLane,
    pub runs: RunTree<'a>,
}

/// A run *yields* (waits for the rest of its layer) after this many steps, and again at each power of two.
const FIRST_YIELD_STEP: u32 = 256;

/// A run also yields at each multiple of this many steps, to keep cancellation prompt.
const YIELD_INTERVAL: u32 = 4_096;

/// A run that is known to be [endless](super::termination) is abandoned at this step. Nearly all such runs revisit a
/// state earlier.
pub(super) const MAX_ENDLESS_STEPS: u32 = 4_096;

/// The most steps to look ahead for the end of an instant, which never comes if a client retries without waiting.
const MAX_INSTANT_STEPS: u32 = 512;

impl Expander<'_> {
    /// Follows the run that makes only default choices.
    pub fn start(&mut self) {
        let start = Position { run: RunId::ROOT, step: 0 };
        let mut world = self.lane.replayer.world_at(&self.runs, start);
        self.follow(&mut world, StepStatus::Running, PathSuffix::new(start), false);
    }

    /// Records a visit. Returns `false` if the state is known to have been visited at the same or a lower cost.
    fn visit(&mut self, fingerprint: u64, cost: Cost) -> bool {
        self.search.visited.cost(fingerprint).is_none_or(|best| cost < best)
            && self.lane.visited.insert(fingerprint, cost)
    }

    /// Returns whether any violation will do, and not just the earliest. See [`super::stage`].
    fn ignores_time(&self) -> bool {
        self.search.is_scouting() && self.search.options.reductions == Reductions::On
    }

    /// Returns the cost of a visit. Within a layer, a state is expanded again if it is reached at an earlier `time`.
    ///
    /// If the time is ignored, the only better visit is one in an instant that is already reordered, because its other
    /// orders belong to this layer and not to the next. Time zero is reserved for those visits.
    fn visit_cost(&self, world: &CheckedWorld, time: impl FnOnce() -> Time) -> Cost {
        self.lane.frontier.layer().with_time(match self.ignores_time() {
            true if world.is_reordered() => Time::START,
            true => Time::START + Span(1),
            false => time() + Span(1),
        })
    }

    /// Returns the cost of the current run so far.
    fn cost(&self, world: &CheckedWorld) -> Cost {
        self.lane.frontier.layer().with_time(world.now())
    }

    /// Returns the cost for one property. A violation counts from its start, which can be long before it is detected.
    fn property_cost(&self, result: &PropertyState, world: &CheckedWorld) -> Cost {
        let start = world.sink().checker.first_violation_time(result.property, EndReason::Idle);
        self.lane.frontier.layer().with_time(start.unwrap_or(world.now()))
    }

    /// Returns whether this run can no longer give a cheaper counterexample for a property.
    fn cannot_improve(&self, result: &PropertyState, world: &CheckedWorld) -> bool {
        result.has_counterexample_within(self.cost(world))
            && result.has_counterexample_within(self.property_cost(result, world))
    }

    /// Returns whether this run can no longer improve the result for any property.
    fn cannot_improve_any(&self, world: &CheckedWorld) -> bool {
        let is_secured = |property| !self.search.options.needs_coverage && self.cannot_violate(property, world);
        self.lane.properties.iter().all(|result| self.cannot_improve(result, world) || is_secured(result.property))
    }

    /// Returns whether the rest of this run is known to keep a property: no run of a job, and no message, is left to
    /// be missed.
    fn cannot_violate(&self, property: Property, world: &CheckedWorld) -> bool {
        let (clients, header) = (&self.lane.plan.clients, &self.lane.plan.header);
        let owing =
            clients.iter().zip(&header.clients).filter(|(_, it)| it.first_job_run.is_some() || header.has_messages(it));
        let series = owing.map(|(it, _)| (it.worker.requests.series.first, it.worker.runs));
        let mut runs = series.flat_map(|(first, runs)| (1..=runs).map(move |run| first.with_number(run)));
        property == Property::NoMissedRun && runs.all(|run| world.sink().checker.has_taken_effect(run))
    }

    /// Explores all alternatives at the first of the given branch points.
    pub fn expand(&mut self, branches: BranchPoints) {
        let position = branches.first();
        let base = self.lane.replayer.world_at(&self.runs, position);
        if self.cannot_improve_any(&base) {
            return;
        }
        if branches.kind == BranchKind::Continue {
            return self.resume(base, position);
        }
        let mut ahead = self.lane.replayer.copy(&base);
        let alternatives = self.list_branches(&mut ahead, position, branches.kind);
        match branches.rest() {
            Some(rest) => {
                self.lane.frontier.put_back(rest);
                self.lane.replayer.save(position.next(), ahead);
            }
            None => self.lane.replayer.set_last_used(position.next(), ahead),
        }
        // Of two equally cheap counterexamples, the first one found wins. Going in reverse order therefore prefers a
        // fault triggered by an event, which is easier to read than one at a fixed time.
        let Some((first, others)) = alternatives.split_first() else { return };
        for other in others.iter().rev() {
            let base = self.lane.replayer.copy(&base);
            self.take_branch(base, position, branches.kind, *other);
        }
        self.take_branch(base, position, branches.kind, *first);
    }

    /// Advances the world by one step and returns its branches of one kind as `(choice point, alternative)`.
    fn list_branches(&mut self, world: &mut CheckedWorld, position: Position, kind: BranchKind) -> Vec<(u32, u32)> {
        let explicit = self.runs.choices(position);
        self.lane.replayer.step(world, &explicit);
        let points = world.choices().choice_points().iter().zip(0..).skip(explicit.len());
        let points = points.filter(|(point, _)| BranchKind::for_choice(point) == kind);
        points.flat_map(|(point, index)| point.alternatives().map(move |alternative| (index, alternative))).collect()
    }

    /// Takes one alternative and follows the resulting run.
    fn take_branch(
        &mut self,
        mut world: CheckedWorld,
        at: Position,
        kind: BranchKind,
        (choice_point, alternative): (u32, u32),
    ) {
        // A property with a final answer needs no more checking, and its monitor would keep equal states apart.
        for result in self.lane.properties.iter().filter(|result| result.is_final) {
            world.sink_mut().checker.remove_property(result.property);
        }
        let frontier_len = self.lane.frontier.len();
        let start = Position { run: self.runs.push(at, choice_point, alternative), step: 0 };
        let choices = self.runs.choices(start);
        let status = self.lane.replayer.step(&mut world, &choices);
        self.record_faults(&world);
        let mut suffix = PathSuffix::new(start);
        suffix.push(self.open_choice_points(&world, choices.len()));
        if world.last_step_was_redundant() {
            // Another order gives the same state, so the run ends here. The step's later choice points still count.
            self.lane.frontier.add(&suffix);
            self.lane.replayer.recycle(world);
        } else if kind.is_order() && self.search.options.reductions == Reductions::On && world.last_step_was_local() {
            // Moving a local step earlier changes nothing by itself, so move the same client's next step too. Choice
            // point 0 of a step decides the order, and the same alternative selects the same client there.
            if world.local_client_has_next_event() {
                self.lane.frontier.add(&suffix);
                self.take_branch(world, suffix.end(), kind, (0, alternative));
            }
        } else {
            self.follow(&mut world, status, suffix, false);
            self.lane.replayer.recycle(world);
        }
        // A run that has added no branches will never be replayed, so it need not be stored.
        if self.lane.frontier.len() == frontier_len {
            self.runs.pop();
        }
    }

    /// Resumes a long run that yielded to the rest of its layer.
    fn resume(&mut self, mut world: CheckedWorld, position: Position) {
        let mut suffix = PathSuffix::new(position);
        let status = self.lane.replayer.step(&mut world, &[]);
        suffix.push(self.open_choice_points(&world, 0));
        self.follow(&mut world, status, suffix, true);
        self.lane.replayer.recycle(world);
    }

    /// Follows a run with default choices until it ends or reaches a visited state. `suffix` collects its branches.
    fn follow(&mut self, world: &mut CheckedWorld, mut status: StepStatus, mut suffix: PathSuffix, has_yielded: bool) {
        let mut last_step_was_default = has_yielded;
        let mut own_states = SmallVec::<[u64; 32]>::new();
        let mut fingerprinted_at = None;
        let mut has_snapshot = false;
        // A second snapshot, taken in a long stretch without cheap (non-fault) branches. Saved only if one follows.
        let mut late_snapshot = None;
        // `None` until the run has done nothing but retry or renew for long enough to justify looking ahead.
        let mut outlook = None;
        let mut race_free = RaceFreeSteps::default();
        loop {
            if self.search.options.reductions == Reductions::On {
                race_free.push(world.last_footprint());
                // `race_free` holds the instant's latest steps that do not conflict with each other. Once the instant
                // is over, their order is known not to matter, so their order branches are dropped.
                if !world.is_mid_instant() {
                    suffix.remove_order_branches_in_last(race_free.len());
                    race_free.clear();
                }
            }
            if self.lane.replayer.unsupported.is_some() {
                return;
            }
            self.record_coverage(world);
            if let StepStatus::Finished(_) = status {
                self.lane.frontier.add(&suffix);
                return self.check_end(world, EndReason::Idle);
            }
            // A forced step offers no choice. After one, a single fingerprint per instant is enough: runs that converge
            // will still match at the next instant. A step after a clock jump is never treated as forced, because clock
            // jumps create enough similar runs to justify the check.
            let was_forced = self.open_choice_points(world, 0).next().is_none() && !world.follows_clock_step();
            let can_skip_fingerprint = was_forced && fingerprinted_at == Some(world.now());
            if self.search.options.reductions == Reductions::Off || !can_skip_fingerprint {
                // A fingerprint counts for the instant only once an event other than an expiry has run in it.
                fingerprinted_at = if world.has_dispatched_now() { Some(world.now()) } else { None };
                let state = StateHash::new(world, false);
                let state = if self.ignores_time() { state } else { state.with_reordering(world) };
                if self.is_dominated(state, world) {
                    return self.add_branches(suffix, world, &race_free);
                }
                let fingerprint = state.fingerprint(world);
                if !self.visit(fingerprint, self.visit_cost(world, || world.now())) {
                    self.add_branches(suffix, world, &race_free);
                    // A default step into a known state may have closed a cycle. If that state is another run's, that
                    // run has gone on from there, and this one could at best have the same violation earlier.
                    let may_be_own_state = has_yielded || own_states.contains(&fingerprint);
                    if last_step_was_default && (may_be_own_state || !self.ignores_time()) {
                        self.check_if_endless(world);
                    }
                    return;
                }
                own_states.push(fingerprint);
            }
            self.check_state(world, false);
            if self.cannot_improve_any(world) {
                return self.add_branches(suffix, world, &race_free);
            }
            let position = suffix.end();
            // An endless run can take very long to revisit a state, so look ahead as soon as the run appears idle.
            if outlook.is_none()
                && world.now().since(world.sink().last_activity) > idle_limit(self.lane.plan.header.liveness_timeout)
            {
                outlook = Some(self.lane.outlook(world));
                if outlook == Some(Outlook::Endless) {
                    self.check_endless(&mut world.clone());
                }
            }
            if outlook == Some(Outlook::Endless) && position.step >= MAX_ENDLESS_STEPS {
                self.lane.truncated_a_run = true;
                return self.add_branches(suffix, world, &race_free);
            }
            let should_yield = position.step.is_power_of_two() || position.step.is_multiple_of(YIELD_INTERVAL);
            if position.step >= FIRST_YIELD_STEP && should_yield {
                // Yield, because the run might neither end nor revisit a state.
                self.add_branches(suffix, world, &race_free);
                self.lane.replayer.save(position, world.clone());
                return self.lane.frontier.defer(position);
            }
            if suffix.is_full() {
                let is_far_from_snapshot = has_snapshot && !suffix.has_cheap_branch();
                late_snapshot = is_far_from_snapshot.then(|| (position, self.lane.replayer.copy(world)));
                self.add_branches(suffix, world, &race_free);
                suffix = PathSuffix::new(position);
            }
            // A snapshot is worth its memory only at the first branch point that will be explored soon.
            // That is likely while the end of a fault or a client's start is unchosen, or if events can be reordered.
            let wants_snapshot = !has_snapshot
                && (world.has_open_times() || (world.has_order_choice() && self.lane.replayer.has_room()));
            let before = wants_snapshot.then(|| self.lane.replayer.copy(world));
            status = self.lane.replayer.step(world, &[]);
            let has_cheap_branch = suffix.push(self.open_choice_points(world, 0));
            if let Some(before) = before {
                if has_cheap_branch {
                    self.lane.replayer.save(position, before);
                    has_snapshot = true;
                } else {
                    self.lane.replayer.recycle(before);
                }
            }
            if has_cheap_branch && let Some((position, world)) = late_snapshot.take() {
                self.lane.replayer.save(position, world);
            }
            last_step_was_default = true;
        }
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

    /// Checks the end-of-run properties at a revisited state, if the run repeats forever from there.
    fn check_if_endless(&mut self, world: &mut CheckedWorld) {
        let layer = self.lane.frontier.layer();
        if self.lane.properties.iter().any(|result| result.would_improve_at_end(world, layer)) {
            match self.lane.outlook(world) {
                Outlook::Endless => self.check_endless(world),
                Outlook::Active => {}
                Outlook::Unknown => self.lane.mark_undecided(world),
            }
        }
    }

    fn check_endless(&mut self, world: &mut CheckedWorld) {
        world.sink_mut().checker.mark_endless();
        self.check_end(world, EndReason::TimeLimit);
    }

    /// Checks the end-of-run properties of a run that has terminated or repeats forever.
    fn check_end(&mut self, world: &mut CheckedWorld, reason: EndReason) {
        let at = world.now();
        world.sink_mut().checker.step(&Event { at, kind: EventKind::End(reason) });
        self.record_coverage(world);
        let state = StateHash::new(world, true);
        let starts = self.lane.properties.iter().map(|result| self.property_cost(result, world).time());
        let cost = self.visit_cost(world, || starts.min().unwrap_or(at));
        if !self.is_dominated(state, world) && self.visit(state.fingerprint(world), cost) {
            self.check_state(world, true);
        }
    }

    /// Records what a run has reached. The state hash omits coverage, so this must come before the run is pruned.
    fn record_coverage(&mut self, world: &CheckedWorld) {
        world.sink().checker.add_coverage_to(&mut self.lane.coverage.runs);
    }

    /// Records the classes of a run's faults. Only the step in which it branches can add one.
    fn record_faults(&mut self, world: &CheckedWorld) {
        let budget = self.search.options.budget;
        if let Some(left) = world.remaining_budget()
            && left != budget
        {
            let used = budget.iter().filter(|(class, count)| left.count(*class) < *count);
            self.lane.coverage.faults.extend(used.map(|(class, _)| class));
        }
    }

    /// Records the properties that this state violates.
    fn check_state(&mut self, world: &mut CheckedWorld, is_finished: bool) {
        self.lane.expanded += 1;
        for index in 0..self.lane.properties.len() {
            let result = &self.lane.properties[index];
            let is_decided = is_finished || !result.property.is_accounted();
            let is_violated = is_decided && world.sink().checker.is_violated(result.property);
            let is_cheaper = || !result.has_counterexample_within(self.property_cost(result, world));
            if is_violated && !result.is_abandoned() && is_cheaper() {
                let layer = self.lane.frontier.layer();
                let counterexample = Counterexample::new(&self.lane.plan, result.property, layer, world);
                self.lane.properties[index].record(counterexample);
            }
        }
        // Stop tracking properties for which the rest of this run cannot give a cheaper counterexample.
        for result in self.lane.properties.iter().filter(|result| result.counterexample.is_some()) {
            if self.cannot_improve(result, world) {
                world.sink_mut().checker.remove_property(result.property);
            }
        }
    }

    /// Returns the last step's choice points that need exploring. The first `explicit` are fixed by the run's branch.
    fn open_choice_points<'a>(
        &self,
        world: &'a CheckedWorld,
        explicit: usize,
    ) -> impl Iterator<Item = &'a ChoicePoint> + use<'a> {
        let is_order_irrelevant = self.search.options.reductions == Reductions::On && world.last_step_was_local();
        let points = world.choices().choice_points().iter().skip(explicit);
        points.filter(move |point| !(is_order_irrelevant && BranchKind::for_choice(point).is_order()))
    }

    /// Returns whether the state was already visited with more of the fault budget left, so that it can be skipped.
    fn is_dominated(&self, state: StateHash, world: &CheckedWorld) -> bool {
        let options = &self.search.options;
        options.reductions == Reductions::On && state.is_dominated(world, options.budget, &self.search.visited)
    }
}
