//! A bounded, explicit-state model checker.
//!
//! A state is a [`World`] with an adversary that injects faults and a checker that evaluates properties. Each step has
//! choice points: the order of simultaneous events, whether to inject a fault, and whether to end one. The search
//! follows a run with default choices and records the alternatives in a `frontier`. Fingerprints use relative times, so
//! an endless retry loop has finitely many states.
//!
//! Alternatives are explored in layers of increasing [`Cost`]: fewest faults first, then fewest non-default choices.
//! The earliest violation in the first layer that has any is a minimal counterexample.
//!
//! # Parallelism
//!
//! [`Search::part`] splits the frontier into independent searches, and [`Summary::merge`] combines their results. Parts
//! do not share newly visited states, so a state that two parts reach is explored and counted twice.
//!
//! # Limits
//!
//! A property holds only within [`Search::bounds`]. A fingerprint collision can also hide states. For an ideal 64-bit
//! hash and n states, its probability is about n²/2⁶⁵, or one in 40 million for a million states.

mod answer;
mod bounds;
mod fingerprint;
mod frontier;
mod options;
mod replayer;
mod state;
mod summary;
mod termination;
mod visited;

pub use answer::Answer;
pub use bounds::Bound;
pub use options::{FaultModel, Reductions};
pub use summary::{PARTS, Summary};

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Cost, Counterexample};
use crate::check::{Checker, Property};
use crate::choices::{ChoiceKind, ChoicePoint, Choices};
use crate::explore::sink::CheckerSink;
use crate::history::{EndReason, Event, EventKind};
use crate::i18n::Text;
use crate::locks::LockSpec;
use crate::scenario::Scenario;
use crate::sim::{
    FaultBudget, FaultDurations, Model, NotApplicable, Plan, ProfileTruncation, Progress as StepStatus, TimingProfile,
    World, idle_limit,
};
use answer::PropertyState;
use frontier::{BranchKind, BranchPoints, Frontier, PathSuffix};
use replayer::{CheckedWorld, Position, Replayer, RunId, RunTree, step};
use state::StateHash;
use visited::Visited;

/// A resumable, exhaustive search over event orders and fault timings, within [`Search::bounds`].
#[derive(Clone, Debug)]
pub struct Search {
    plan: Arc<Plan>,
    fault_model: FaultModel,
    reductions: Reductions,
    truncation: ProfileTruncation,
    runs: RunTree,
    replayer: Replayer,
    frontier: Frontier,
    expanded: u64,
    visited: Visited,
    /// Caches, by fingerprint, whether a state runs forever under default choices.
    endless_cache: BTreeMap<u64, bool>,
    /// Whether a client acquired the lock in any run.
    lock_acquired: bool,
    /// Set if a run sent a command that is not modelled, which ends the search.
    unsupported: Option<Text>,
    properties: Vec<PropertyState>,
}

/// The status of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// Unexplored states remain.
    Running,
    /// The frontier is empty, or every property has a minimal counterexample.
    Done,
}

/// A run yields to the rest of its layer after this many steps, and again at each power of two.
const FIRST_YIELD_STEP: u32 = 256;

/// A run also yields at each multiple of this many steps, to keep cancellation prompt.
const YIELD_INTERVAL: u32 = 4_096;

/// A run that is known to be endless is abandoned at this step. Nearly all such runs revisit a state earlier.
const MAX_ENDLESS_STEPS: u32 = 4_096;

impl Search {
    /// Creates a search with a fault budget. The scenario's faults and `until` are ignored.
    ///
    /// # Errors
    ///
    /// Fails if the lock or the faults are incompatible with the scenario.
    pub fn new(
        scenario: &Scenario,
        lock: &LockSpec,
        budget: FaultBudget,
        properties: &[Property],
    ) -> Result<Search, NotApplicable> {
        Search::with_fault_model(scenario, lock, FaultModel::Searched(budget, FaultDurations::default()), properties)
    }

    /// Creates a search with any fault model. The scenario's `until` is ignored.
    ///
    /// # Errors
    ///
    /// Fails if the lock or the faults are incompatible with the scenario.
    pub fn with_fault_model(
        scenario: &Scenario,
        lock: &LockSpec,
        fault_model: FaultModel,
        properties: &[Property],
    ) -> Result<Search, NotApplicable> {
        Search::with_reductions(scenario, lock, fault_model, properties, Reductions::On)
    }

    /// Creates a search with or without reductions, which do not affect the answers.
    ///
    /// # Errors
    ///
    /// Fails if the lock or the faults are incompatible with the scenario.
    pub fn with_reductions(
        scenario: &Scenario,
        lock: &LockSpec,
        fault_model: FaultModel,
        properties: &[Property],
        reductions: Reductions,
    ) -> Result<Search, NotApplicable> {
        let mut scenario = Scenario { until: None, ..scenario.clone() };
        if let FaultModel::Searched(..) = fault_model {
            scenario.faults.clear();
        }
        let plan = Arc::new(Plan { reorders_events: true, ..Plan::new(&scenario, lock)? });
        if let FaultModel::Searched(budget, _) = fault_model {
            plan.check_budget(budget)?;
        }
        let checker = Checker::new(&plan.header, properties.iter().copied());
        let Ok(mut world) =
            World::new(plan.clone(), Model::new(plan.clone()), CheckerSink::new(checker), Choices::enumerated());
        let profile = TimingProfile::measure(&plan)?;
        let truncation = profile.truncation();
        if let FaultModel::Searched(budget, durations) = fault_model {
            world.set_adversary(
                budget,
                durations,
                if reductions == Reductions::On { profile } else { profile.without_polling_reduction() },
            );
        }
        let mut world = Box::new(world);
        let mut search = Search {
            plan,
            fault_model,
            reductions,
            truncation,
            runs: RunTree::default(),
            replayer: Replayer::new(world.clone()),
            frontier: Frontier::new(),
            expanded: 0,
            visited: Visited::new(),
            endless_cache: BTreeMap::new(),
            unsupported: None,
            lock_acquired: false,
            properties: properties.iter().copied().map(PropertyState::new).collect(),
        };
        search.follow(&mut world, StepStatus::Running, PathSuffix::new(Position { run: RunId::ROOT, step: 0 }), false);
        Ok(search)
    }

    /// Expands roughly `states` more states, or fewer if the search finishes or mostly revisits known states.
    ///
    /// The search pauses only between frontier entries, so the size of the increments does not affect the result.
    pub fn advance(&mut self, states: usize) -> Progress {
        let target = self.expanded + states as u64;
        for _ in 0..states {
            self.finalize_minimal();
            if self.expanded >= target {
                break;
            }
            let Some(branches) = self.frontier.pop() else { break };
            self.expand(branches);
        }
        self.finalize_minimal();
        if self.frontier_len() == 0 { Progress::Done } else { Progress::Running }
    }

    /// Accepts the counterexamples found so far, even though cheaper ones may exist.
    pub fn accept_best(&mut self) {
        for tracked in &mut self.properties {
            tracked.is_final = tracked.counterexample.is_some();
        }
    }

    /// Returns the number of distinct states visited.
    pub fn states(&self) -> usize {
        self.visited.count()
    }

    /// Returns the number of state expansions, which is the unit of [`Search::advance`].
    pub fn expanded(&self) -> u64 {
        self.expanded
    }

    /// Returns part `index` of `count` independent searches that together cover the frontier.
    ///
    /// Each part starts with a copy of the visited set. The split is deterministic.
    pub fn part(&self, index: u32, count: u32) -> Search {
        Search {
            plan: self.plan.clone(),
            runs: self.runs.clone(),
            replayer: self.replayer.without_snapshots(),
            frontier: self.frontier.part(index, count),
            visited: self.visited.clone(),
            endless_cache: self.endless_cache.clone(),
            properties: self.properties.clone(),
            unsupported: self.unsupported.clone(),
            ..*self
        }
    }

    /// Returns the results so far.
    pub fn summary(&self) -> Summary {
        Summary {
            answers: self.answers().collect(),
            states: self.states() as u64,
            frontier_len: self.frontier_len() as u64,
            reached: self.reached(),
            unsupported: self.unsupported.clone(),
            lock_acquired: self.lock_acquired,
        }
    }

    /// Returns the number of frontier entries. Each stands for one or more unexplored branches.
    pub fn frontier_len(&self) -> usize {
        self.frontier.len()
    }

    /// Returns the current cost layer. All cheaper layers have been explored.
    pub fn reached(&self) -> Cost {
        self.frontier.layer()
    }

    /// Returns the approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        /// The unshared size of a world, rounded up from 7,100 bytes measured with two clients and one Redis.
        const WORLD_BYTES: usize = 8 * 1_024;
        /// Includes the B-tree overhead.
        const CACHE_ENTRY_BYTES: usize = 16;
        self.visited.bytes()
            + self.endless_cache.len() * CACHE_ENTRY_BYTES
            + self.runs.bytes()
            + self.frontier.bytes()
            + self.replayer.world_count() * WORLD_BYTES
    }

    /// Returns the current answers, in the order in which the properties were given.
    pub fn answers(&self) -> impl Iterator<Item = (Property, Answer)> + '_ {
        let is_complete = self.frontier_len() == 0 && self.unsupported.is_none();
        self.properties.iter().map(move |tracked| (tracked.property, tracked.answer(is_complete)))
    }

    /// Returns the fault model.
    pub fn fault_model(&self) -> FaultModel {
        self.fault_model
    }

    /// Returns the plan on which a [`Counterexample`] can be replayed.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Returns the bounds. [`Answer::Holds`] covers only runs within them.
    pub fn bounds(&self) -> Vec<Bound> {
        bounds::bounds(&self.plan, self.fault_model, self.truncation)
    }

    /// Finalizes the counterexamples that no remaining branch can beat. Ends the search if every property has one.
    fn finalize_minimal(&mut self) {
        let min_cost = self.frontier.min_cost();
        for tracked in &mut self.properties {
            let is_final =
                |counterexample: &Counterexample| min_cost.is_none_or(|min_cost| counterexample.cost <= min_cost);
            tracked.is_final |= tracked.counterexample.as_deref().is_some_and(is_final);
        }
        if self.unsupported.is_some() || self.properties.iter().all(|tracked| tracked.is_final) {
            self.frontier.clear();
        }
    }

    /// Returns the cost of the current run so far.
    fn cost(&self, world: &CheckedWorld) -> Cost {
        self.frontier.layer().with_time(world.now())
    }

    /// Returns the cost for one property. A violation counts from its start, which can be long before it is detected.
    fn property_cost(&self, tracked: &PropertyState, world: &CheckedWorld) -> Cost {
        let start = world.sink().checker.first_violation_time(tracked.property, EndReason::Idle);
        self.frontier.layer().with_time(start.unwrap_or(world.now()))
    }

    /// Returns whether this run can no longer give a cheaper counterexample for a property.
    fn exceeds_best_cost_for(&self, tracked: &PropertyState, world: &CheckedWorld) -> bool {
        tracked.has_counterexample_within(self.cost(world))
            && tracked.has_counterexample_within(self.property_cost(tracked, world))
    }

    /// Returns whether this run can no longer improve the result for any property.
    fn exceeds_best_cost(&self, world: &CheckedWorld) -> bool {
        self.properties.iter().all(|tracked| self.exceeds_best_cost_for(tracked, world))
    }

    /// Explores all alternatives at the first of the given branch points.
    fn expand(&mut self, branches: BranchPoints) {
        let position = branches.first();
        let base = self.replayer.world_at(&self.runs, position);
        if self.exceeds_best_cost(&base) {
            return;
        }
        match branches.kind {
            BranchKind::Continue => return self.resume(base, position),
            BranchKind::SameClient => {
                return self.take_branch(
                    base,
                    position,
                    BranchKind::SameClient,
                    self.runs.same_client_choice(position.run),
                );
            }
            BranchKind::FaultEnd | BranchKind::Choice | BranchKind::Fault => {}
        }
        let mut ahead = self.replayer.copy(&base);
        let options = self.list_branches(&mut ahead, position, branches.kind);
        match branches.rest() {
            Some(rest) => {
                self.frontier.put_back(rest);
                self.replayer.save(position.next(), ahead);
            }
            None => self.replayer.set_last_used(position.next(), ahead),
        }
        // The first counterexample wins a tie. Reverse order prefers a fault triggered by an event, which is easier to
        // read than one at a fixed time.
        let Some((first, others)) = options.split_first() else { return };
        for other in others.iter().rev() {
            let base = self.replayer.copy(&base);
            self.take_branch(base, position, branches.kind, *other);
        }
        self.take_branch(base, position, branches.kind, *first);
    }

    /// Advances the world by one step and returns its branches of one kind as `(choice point, alternative)`.
    fn list_branches(&self, world: &mut CheckedWorld, position: Position, kind: BranchKind) -> Vec<(u32, u32)> {
        let explicit = self.runs.choices(position);
        step(world, &explicit);
        let points = world.choices().choice_points().iter().zip(0..).skip(explicit.len());
        let points = points.filter(|(point, _)| BranchKind::for_choice(point) == kind);
        points.flat_map(|(point, index)| alternatives(*point).map(move |alternative| (index, alternative))).collect()
    }

    /// Takes one alternative and follows the resulting run.
    fn take_branch(
        &mut self,
        mut world: CheckedWorld,
        at: Position,
        kind: BranchKind,
        (choice_point, alternative): (u32, u32),
    ) {
        for tracked in self.properties.iter().filter(|tracked| tracked.is_final) {
            world.sink_mut().checker.remove_property(tracked.property);
        }
        let frontier_len = self.frontier_len();
        let start = Position { run: self.runs.push(at, choice_point, alternative), step: 0 };
        let choices = self.runs.choices(start);
        let progress = step(&mut world, &choices);
        let mut suffix = PathSuffix::new(start);
        suffix.push(self.open_choice_points(&world, choices.len()));
        if matches!(kind, BranchKind::Choice | BranchKind::SameClient)
            && self.reductions == Reductions::On
            && world.last_step_was_local()
        {
            self.defer_local_step(world, &suffix);
        } else {
            self.follow(&mut world, progress, suffix, false);
            self.replayer.recycle(world);
        }
        if self.frontier_len() == frontier_len {
            self.runs.pop();
        }
    }

    /// Handles a step that was moved earlier but is local to one client.
    ///
    /// The reordering matters only if the client goes on to a visible step, so the run continues only with that client.
    fn defer_local_step(&mut self, world: CheckedWorld, suffix: &PathSuffix) {
        if world.local_client_has_next_event() {
            self.frontier.add(suffix);
            self.frontier.defer(suffix.end(), BranchKind::SameClient);
            if self.replayer.has_room() {
                self.replayer.save(suffix.end(), world);
            }
        }
    }

    /// Resumes a long run that yielded to the rest of its layer.
    fn resume(&mut self, mut world: CheckedWorld, position: Position) {
        let mut suffix = PathSuffix::new(position);
        let progress = step(&mut world, &[]);
        suffix.push(self.open_choice_points(&world, 0));
        self.follow(&mut world, progress, suffix, true);
        self.replayer.recycle(world);
    }

    /// Follows a run with default choices until it ends or reaches a visited state.
    fn follow(
        &mut self,
        world: &mut CheckedWorld,
        mut progress: StepStatus,
        mut suffix: PathSuffix,
        mut last_step_was_default: bool,
    ) {
        let mut fingerprinted_at = None;
        let mut has_snapshot = false;
        let mut late_snapshot = None;
        let mut is_endless = None;
        loop {
            if let Err(error) = world.check_supported() {
                self.unsupported.get_or_insert(error.reason);
                return;
            }
            let cost = self.cost(world);
            if let StepStatus::Finished(_) = progress {
                self.frontier.add(&suffix);
                return self.check_end(world, EndReason::Idle);
            }
            // Skip fingerprinting after a forced step: nothing branches there, and runs that converge will still match
            // at the next instant. Clock jumps are the exception, because they create enough similar runs to justify
            // the check.
            let was_forced = self.open_choice_points(world, 0).next().is_none() && !world.follows_clock_step();
            if self.reductions == Reductions::Off || !was_forced || fingerprinted_at != Some(world.now()) {
                fingerprinted_at = world.has_dispatched_now().then_some(world.now());
                let state = StateHash::new(world, false);
                if self.is_dominated(state, world) {
                    return self.frontier.add(&suffix);
                }
                let fingerprint = state.fingerprint(world);
                if !self.visited.insert(fingerprint, cost) {
                    self.frontier.add(&suffix);
                    let would_improve =
                        |tracked: &PropertyState| tracked.would_improve_at_end(world, self.frontier.layer());
                    if last_step_was_default && self.properties.iter().any(would_improve) {
                        match self.is_endless(world, fingerprint) {
                            // The run repeats forever, so end-of-run properties can be checked now.
                            Some(true) => self.check_end(world, EndReason::TimeLimit),
                            Some(false) => {}
                            None => self.mark_undecided(world),
                        }
                    }
                    return;
                }
            }
            self.check_state(world, false);
            if self.exceeds_best_cost(world) {
                return self.frontier.add(&suffix);
            }
            let position = suffix.end();
            // A cycle can be very long, so look ahead as soon as the run appears idle.
            if is_endless.is_none()
                && world.now().since(world.sink().last_activity) > idle_limit(self.plan.header.within)
            {
                let state = StateHash::new(world, false).fingerprint(world);
                is_endless = Some(self.is_endless(world, state) == Some(true));
                if is_endless == Some(true) {
                    self.check_end(&mut world.clone(), EndReason::TimeLimit);
                }
            }
            if is_endless == Some(true) && position.step >= MAX_ENDLESS_STEPS {
                return self.frontier.add(&suffix);
            }
            let should_yield = position.step.is_power_of_two() || position.step.is_multiple_of(YIELD_INTERVAL);
            if position.step >= FIRST_YIELD_STEP && should_yield {
                // Yield, because the run might neither end nor revisit a state.
                self.frontier.add(&suffix);
                self.replayer.save(position, world.clone());
                return self.frontier.defer(position, BranchKind::Continue);
            }
            if suffix.is_full() {
                // Take a snapshot to avoid replaying a long sequence of steps without branches.
                late_snapshot =
                    (has_snapshot && !suffix.has_cheap_branch()).then(|| (position, self.replayer.copy(world)));
                self.frontier.add(&suffix);
                suffix = PathSuffix::new(position);
            }
            // A snapshot is worth its memory only at the first branch point that will be explored soon.
            let wants_snapshot =
                !has_snapshot && (world.has_active_fault() || (world.has_order_choice() && self.replayer.has_room()));
            let before = wants_snapshot.then(|| self.replayer.copy(world));
            progress = step(world, &[]);
            let has_branch = suffix.push(self.open_choice_points(world, 0));
            if let Some(before) = before {
                if has_branch {
                    self.replayer.save(position, before);
                    has_snapshot = true;
                } else {
                    self.replayer.recycle(before);
                }
            }
            if let Some((position, world)) = late_snapshot.take_if(|_| has_branch) {
                self.replayer.save(position, world);
            }
            last_step_was_default = true;
        }
    }

    /// Checks the end-of-run properties of a run that has terminated or repeats forever.
    fn check_end(&mut self, world: &mut CheckedWorld, reason: EndReason) {
        let at = world.now();
        world.sink_mut().checker.step(&Event { at, kind: EventKind::End(reason) });
        let state = StateHash::new(world, true);
        let cost = self.properties.iter().map(|tracked| self.property_cost(tracked, world)).min().unwrap_or_default();
        if !self.is_dominated(state, world) && self.visited.insert(state.fingerprint(world), cost) {
            self.check_state(world, true);
        }
    }

    /// Records the properties that this state exercises or violates.
    fn check_state(&mut self, world: &mut CheckedWorld, is_finished: bool) {
        self.expanded += 1;
        // A lock is not exercised until a client acquires it. A scenario without locking tests only the resource.
        let is_acquired = world.sink().checker.was_ever_acquired() || !self.plan.uses_lock();
        self.lock_acquired |= is_acquired;
        for index in 0..self.properties.len() {
            let tracked = &self.properties[index];
            let (is_tested, is_violated) = world.sink().checker.status(tracked.property);
            // A later write can restore a lost update, so that property is decided at the end.
            let is_final = is_finished || tracked.property != Property::NoLostUpdate;
            let is_cheaper = || !tracked.has_counterexample_within(self.property_cost(tracked, world));
            let found = (is_violated && is_final && !tracked.is_abandoned() && is_cheaper())
                .then(|| Counterexample::new(&self.plan, tracked.property, self.frontier.layer(), world));
            let tracked = &mut self.properties[index];
            tracked.tested |= is_tested && is_acquired;
            if let Some(counterexample) = found {
                tracked.record(counterexample);
            }
        }
        // Stop tracking properties for which the rest of this run cannot give a cheaper counterexample.
        for tracked in self.properties.iter().filter(|tracked| tracked.counterexample.is_some()) {
            if self.exceeds_best_cost_for(tracked, world) {
                world.sink_mut().checker.remove_property(tracked.property);
            }
        }
    }

    /// Returns the choice points of the last step that need exploring, skipping the first `explicit`.
    fn open_choice_points<'a>(
        &self,
        world: &'a CheckedWorld,
        explicit: usize,
    ) -> impl Iterator<Item = &'a ChoicePoint> + use<'a> {
        let is_order_irrelevant = self.reductions == Reductions::On && world.last_step_was_local();
        let points = world.choices().choice_points().iter().skip(explicit);
        points.filter(move |point| !(is_order_irrelevant && point.kind == ChoiceKind::Order))
    }

    fn is_dominated(&self, state: StateHash, world: &CheckedWorld) -> bool {
        match self.fault_model {
            FaultModel::Searched(budget, _) if self.reductions == Reductions::On => {
                state.is_dominated(world, budget, &self.visited)
            }
            FaultModel::Searched(..) | FaultModel::Scripted => false,
        }
    }
}

/// Returns the non-default alternatives that the search tries at a choice point.
fn alternatives(point: ChoicePoint) -> std::ops::Range<u32> {
    match point.kind {
        ChoiceKind::Order | ChoiceKind::NodeOrder | ChoiceKind::Fault | ChoiceKind::Duration => 1..point.count,
        // For ranges and probabilities, only the opposite extreme is tried.
        ChoiceKind::Delay | ChoiceKind::Jitter | ChoiceKind::Loss | ChoiceKind::Duplicate => {
            point.count - 1..point.count
        }
    }
}
