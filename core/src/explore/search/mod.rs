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
mod replayer;
mod state;
mod summary;
mod termination;
mod visited;

pub use answer::Answer;
pub use bounds::Bound;
pub use summary::{PARTS, Summary};

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Attack, Cost};
use crate::check::{Judge, Property};
use crate::choices::{Asked, ChoiceLabel, Choices};
use crate::explore::sink::Onlooker;
use crate::history::{EndReason, Event, What};
use crate::locks::Kind;
use crate::scenario::Scenario;
use crate::sim::{
    Allowance, Habits, Lengths, Model, NotApplicable, Plan, ProfileTruncation, Progress as StepStatus, World, patience,
};
use answer::Question;
use frontier::{Frontier, Stretch, Trail, Turn};
use replayer::{Judged, Place, Run, Runs, Walker, step};
use state::State;
use visited::Visited;

/// A resumable, exhaustive search over event orders and fault timings, within [`Search::bounds`].
#[derive(Clone, Debug)]
pub struct Search {
    plan: Arc<Plan>,
    adversity: Adversity,
    reductions: Reductions,
    truncation: ProfileTruncation,
    runs: Runs,
    walker: Walker,
    frontier: Frontier,
    taken: u64,
    visited: Visited,
    /// Caches, by fingerprint, whether a state runs forever under default choices.
    futures: BTreeMap<u64, bool>,
    /// Whether a client acquired the lock in any run.
    is_ever_got: bool,
    questions: Vec<Question>,
}

/// Whether to reduce the state space.
///
/// The reductions skip dominated states, reorderings of independent steps (partial-order reduction), states between
/// forced steps, and fault end times in repeated rounds of a retry loop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reductions {
    /// Applies all reductions.
    On,
    /// Applies none. Several times slower, and used to test the reductions.
    Off,
}

/// The faults that a search considers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "there is only one value per search")]
pub enum Adversity {
    /// The search injects faults up to a budget, and chooses every duration that is not fixed.
    Placed(Allowance, Lengths),
    /// The scenario's faults occur at their scripted times.
    Own,
}

/// The status of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// Unexplored states remain.
    Going,
    /// The frontier is empty, or every property has a minimal counterexample.
    Over,
}

/// A run yields to the rest of its layer after this many steps, and again at each power of two.
const LONGEST_RUN: u32 = 256;

/// A run also yields at each multiple of this many steps, to keep cancellation prompt.
const LONGEST_PIECE: u32 = 4_096;

/// A run that is known to be endless is abandoned at this step. Nearly all such runs revisit a state earlier.
const LONGEST_WAIT: u32 = 4_096;

impl Search {
    /// Creates a search with a fault budget. The scenario's faults and `until` are ignored.
    ///
    /// # Errors
    ///
    /// Fails if the lock or the faults are incompatible with the scenario.
    pub fn new(
        scenario: &Scenario,
        lock: &Kind,
        allowance: Allowance,
        properties: &[Property],
    ) -> Result<Search, NotApplicable> {
        Search::against(scenario, lock, Adversity::Placed(allowance, Lengths::default()), properties)
    }

    /// Creates a search with any fault model. The scenario's `until` is ignored.
    ///
    /// # Errors
    ///
    /// Fails if the lock or the faults are incompatible with the scenario.
    pub fn against(
        scenario: &Scenario,
        lock: &Kind,
        adversity: Adversity,
        properties: &[Property],
    ) -> Result<Search, NotApplicable> {
        Search::with(scenario, lock, adversity, properties, Reductions::On)
    }

    /// Creates a search with or without reductions, which do not affect the answers.
    ///
    /// # Errors
    ///
    /// Fails if the lock or the faults are incompatible with the scenario.
    pub fn with(
        scenario: &Scenario,
        lock: &Kind,
        adversity: Adversity,
        properties: &[Property],
        reductions: Reductions,
    ) -> Result<Search, NotApplicable> {
        let mut scenario = Scenario { until: None, ..scenario.clone() };
        if let Adversity::Placed(..) = adversity {
            scenario.faults.clear();
        }
        let plan = Arc::new(Plan { order_is_chosen: true, ..Plan::new(&scenario, lock)? });
        if let Adversity::Placed(allowance, _) = adversity {
            plan.admit(allowance)?;
        }
        let judge = Judge::start(&plan.header, properties.iter().copied());
        let Ok(mut world) =
            World::new(plan.clone(), Model::new(plan.clone()), Onlooker::new(judge), Choices::enumerated());
        let habits = Habits::of(&plan)?;
        let truncation = habits.truncation();
        if let Adversity::Placed(allowance, lengths) = adversity {
            world.beset(allowance, lengths, if reductions == Reductions::On { habits } else { habits.patient() });
        }
        let mut world = Box::new(world);
        let mut search = Search {
            plan,
            adversity,
            reductions,
            truncation,
            runs: Runs::default(),
            walker: Walker::new(world.clone()),
            frontier: Frontier::new(),
            taken: 0,
            visited: Visited::new(),
            futures: BTreeMap::new(),
            is_ever_got: false,
            questions: properties.iter().copied().map(Question::new).collect(),
        };
        search.follow(&mut world, StepStatus::Going, Trail::new(Place { run: Run::DEFAULT, step: 0 }), false);
        Ok(search)
    }

    /// Expands roughly `states` more states, or fewer if the search finishes or mostly revisits known states.
    ///
    /// The search pauses only between frontier entries, so the size of the increments does not affect the result.
    pub fn advance(&mut self, states: usize) -> Progress {
        let enough = self.taken + states as u64;
        for _ in 0..states {
            self.settle();
            if self.taken >= enough {
                break;
            }
            let Some(stretch) = self.frontier.take() else { break };
            self.turn_off(stretch);
        }
        self.settle();
        if self.waiting() == 0 { Progress::Over } else { Progress::Going }
    }

    /// Accepts the counterexamples found so far, even though cheaper ones may exist.
    pub fn give_up(&mut self) {
        for question in &mut self.questions {
            question.is_settled = question.attack.is_some();
        }
    }

    /// Returns the number of distinct states visited.
    pub fn states(&self) -> usize {
        self.visited.count()
    }

    /// Returns the number of state expansions, which is the unit of [`Search::advance`].
    pub fn taken(&self) -> u64 {
        self.taken
    }

    /// Returns part `index` of `count` independent searches that together cover the frontier.
    ///
    /// Each part starts with a copy of the visited set. The split is deterministic.
    pub fn part(&self, index: u32, of: u32) -> Search {
        Search {
            plan: self.plan.clone(),
            runs: self.runs.clone(),
            walker: self.walker.anew(),
            frontier: self.frontier.part(index, of),
            visited: self.visited.clone(),
            futures: self.futures.clone(),
            questions: self.questions.clone(),
            ..*self
        }
    }

    /// Returns the results so far.
    pub fn summary(&self) -> Summary {
        Summary {
            answers: self.answers().collect(),
            states: self.states() as u64,
            waiting: self.waiting() as u64,
            reached: self.reached(),
            is_ever_got: self.is_ever_got,
        }
    }

    /// Returns the number of frontier entries. Each stands for one or more unexplored branches.
    pub fn waiting(&self) -> usize {
        self.frontier.waiting()
    }

    /// Returns the current cost layer. All cheaper layers have been explored.
    pub fn reached(&self) -> Cost {
        self.frontier.layer()
    }

    /// Returns the approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        /// The unshared size of a world, rounded up from 7,100 bytes measured with two clients and one Redis.
        const WORLD: usize = 8 * 1_024;
        /// Includes the B-tree overhead.
        const FUTURE: usize = 16;
        self.visited.bytes()
            + self.futures.len() * FUTURE
            + self.runs.bytes()
            + self.frontier.bytes()
            + self.walker.worlds() * WORLD
    }

    /// Returns the current answers, in the order in which the properties were given.
    pub fn answers(&self) -> impl Iterator<Item = (Property, Answer)> + '_ {
        let is_over = self.waiting() == 0;
        self.questions.iter().map(move |question| (question.property, question.answer(is_over)))
    }

    /// Returns the fault model.
    pub fn adversity(&self) -> Adversity {
        self.adversity
    }

    /// Returns the plan on which a [`Counterexample`] can be replayed.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Returns the bounds. [`Answer::Holds`] covers only runs within them.
    pub fn bounds(&self) -> Vec<Bound> {
        bounds::bounds(&self.plan, self.adversity, self.truncation)
    }

    /// Finalizes the counterexamples that no remaining branch can beat. Ends the search if every property has one.
    fn settle(&mut self) {
        let least = self.frontier.least();
        for question in &mut self.questions {
            let is_final = |attack: &Attack| least.is_none_or(|least| attack.cost <= least);
            question.is_settled |= question.attack.as_deref().is_some_and(is_final);
        }
        if self.questions.iter().all(|question| question.is_settled) {
            self.frontier.clear();
        }
    }

    /// Returns the cost of the current run so far.
    fn cost(&self, world: &Judged) -> Cost {
        self.frontier.layer().lasting(world.now())
    }

    /// Returns the cost for one property. A violation counts from its start, which can be long before it is detected.
    fn cost_of(&self, question: &Question, world: &Judged) -> Cost {
        let began = world.sink().judge.began(question.property, EndReason::Quiet);
        self.frontier.layer().lasting(began.unwrap_or(world.now()))
    }

    /// Returns whether this run can no longer give a cheaper counterexample for a property.
    fn is_too_dear_for(&self, question: &Question, world: &Judged) -> bool {
        question.is_answered_by(self.cost(world)) && question.is_answered_by(self.cost_of(question, world))
    }

    /// Returns whether this run can no longer improve the result for any property.
    fn is_too_dear(&self, world: &Judged) -> bool {
        self.questions.iter().all(|question| self.is_too_dear_for(question, world))
    }

    /// Explores all alternatives at the first of the given branch points.
    fn turn_off(&mut self, stretch: Stretch) {
        let place = stretch.first();
        let base = self.walker.world(&self.runs, place);
        if self.is_too_dear(&base) {
            return;
        }
        match stretch.turn {
            Turn::None => return self.go_on(base, place),
            Turn::Again => return self.deviate(base, place, Turn::Again, self.runs.again(place.run)),
            Turn::Free | Turn::Choice | Turn::Fault => {}
        }
        let mut ahead = self.walker.copy(&base);
        let turns = self.turns(&mut ahead, place, stretch.turn);
        match stretch.rest() {
            Some(rest) => {
                self.frontier.put_back(rest);
                self.walker.keep(place.next(), ahead);
            }
            None => self.walker.leave(place.next(), ahead),
        }
        // The first counterexample wins a tie. Reverse order prefers a fault triggered by an event, which is easier to
        // read than one at a fixed time.
        let Some((first, others)) = turns.split_first() else { return };
        for other in others.iter().rev() {
            let base = self.walker.copy(&base);
            self.deviate(base, place, stretch.turn, *other);
        }
        self.deviate(base, place, stretch.turn, *first);
    }

    /// Advances the world by one step and returns its branches of one kind as `(choice point, alternative)`.
    fn turns(&self, world: &mut Judged, place: Place, turn: Turn) -> Vec<(u32, u32)> {
        let given = self.runs.answers(place);
        step(world, &given);
        let points = world.choices().asked().iter().zip(0..).skip(given.len());
        let points = points.filter(|(point, _)| Turn::of(point) == turn);
        points.flat_map(|(point, index)| alternatives(*point).map(move |alternative| (index, alternative))).collect()
    }

    /// Takes one alternative and follows the resulting run.
    fn deviate(&mut self, mut world: Judged, at: Place, turn: Turn, (choice_point, alternative): (u32, u32)) {
        for question in self.questions.iter().filter(|question| question.is_settled) {
            world.sink_mut().judge.forget(question.property);
        }
        let waiting = self.waiting();
        let start = Place { run: self.runs.turn(at, choice_point, alternative), step: 0 };
        let answers = self.runs.answers(start);
        let progress = step(&mut world, &answers);
        let mut trail = Trail::new(start);
        trail.step(self.open(&world, answers.len()));
        if matches!(turn, Turn::Choice | Turn::Again) && self.reductions == Reductions::On && world.is_private() {
            self.put_forward(world, &trail);
        } else {
            self.follow(&mut world, progress, trail, false);
            self.walker.give_up(world);
        }
        if self.waiting() == waiting {
            self.runs.forget_latest();
        }
    }

    /// Handles a step that was moved earlier but is local to one client.
    ///
    /// The reordering matters only if the client goes on to a visible step, so the run continues only with that client.
    fn put_forward(&mut self, world: Judged, trail: &Trail) {
        if world.has_more_of_the_same() {
            self.frontier.add(trail);
            self.frontier.put_off(trail.place(), Turn::Again);
            if self.walker.has_room() {
                self.walker.keep(trail.place(), world);
            }
        }
    }

    /// Resumes a long run that yielded to the rest of its layer.
    fn go_on(&mut self, mut world: Judged, place: Place) {
        let mut trail = Trail::new(place);
        let progress = step(&mut world, &[]);
        trail.step(self.open(&world, 0));
        self.follow(&mut world, progress, trail, true);
        self.walker.give_up(world);
    }

    /// Follows a run with default choices until it ends or reaches a visited state.
    fn follow(&mut self, world: &mut Judged, mut progress: StepStatus, mut trail: Trail, mut by_default: bool) {
        let mut looked_at = None;
        let mut is_kept = false;
        let mut rested = None;
        let mut is_endless = None;
        loop {
            let cost = self.cost(world);
            if let StepStatus::Over(_) = progress {
                self.frontier.add(&trail);
                return self.end(world, EndReason::Quiet);
            }
            // Skip fingerprinting after a forced step: nothing branches there, and runs that converge will still match
            // at the next instant. Clock jumps are the exception, because they create enough similar runs to justify
            // the check.
            let was_forced = self.open(world, 0).next().is_none() && !world.follows_clock_step();
            if self.reductions == Reductions::Off || !was_forced || looked_at != Some(world.now()) {
                looked_at = world.has_begun_instant().then_some(world.now());
                let state = State::of(world, false);
                if self.is_dominated(state, world) {
                    return self.frontier.add(&trail);
                }
                let fingerprint = state.fingerprint(world);
                if !self.visited.meet(fingerprint, cost) {
                    self.frontier.add(&trail);
                    let would_break = |question: &Question| question.would_break(world, self.frontier.layer());
                    if by_default && self.questions.iter().any(would_break) {
                        match self.is_endless(world, fingerprint) {
                            // The run repeats forever, so end-of-run properties can be checked now.
                            Some(true) => self.end(world, EndReason::Until),
                            Some(false) => {}
                            None => self.leave_open(world),
                        }
                    }
                    return;
                }
            }
            self.judge(world, false);
            if self.is_too_dear(world) {
                return self.frontier.add(&trail);
            }
            let place = trail.place();
            // A cycle can be very long, so look ahead as soon as the run appears idle.
            if is_endless.is_none() && world.now().since(world.sink().news) > patience(self.plan.header.within) {
                let state = State::of(world, false).fingerprint(world);
                is_endless = Some(self.is_endless(world, state) == Some(true));
                if is_endless == Some(true) {
                    self.end(&mut world.clone(), EndReason::Until);
                }
            }
            if is_endless == Some(true) && place.step >= LONGEST_WAIT {
                return self.frontier.add(&trail);
            }
            let is_piece = place.step.is_power_of_two() || place.step.is_multiple_of(LONGEST_PIECE);
            if place.step >= LONGEST_RUN && is_piece {
                // Yield, because the run might neither end nor revisit a state.
                self.frontier.add(&trail);
                self.walker.keep(place, world.clone());
                return self.frontier.put_off(place, Turn::None);
            }
            if trail.is_full() {
                // Take a snapshot to avoid replaying a long sequence of steps without branches.
                rested = (is_kept && !trail.turns_soon()).then(|| (place, self.walker.copy(world)));
                self.frontier.add(&trail);
                trail = Trail::new(place);
            }
            // A snapshot is worth its memory only at the first branch point that will be explored soon.
            let keeps = !is_kept && (world.has_lasting_fault() || (world.is_at_a_fork() && self.walker.has_room()));
            let before = keeps.then(|| self.walker.copy(world));
            progress = step(world, &[]);
            let turns = trail.step(self.open(world, 0));
            if let Some(before) = before {
                if turns {
                    self.walker.keep(place, before);
                    is_kept = true;
                } else {
                    self.walker.give_up(before);
                }
            }
            if let Some((place, world)) = rested.take_if(|_| turns) {
                self.walker.keep(place, world);
            }
            by_default = true;
        }
    }

    /// Checks the end-of-run properties of a run that has terminated or repeats forever.
    fn end(&mut self, world: &mut Judged, why: EndReason) {
        let at = world.now();
        world.sink_mut().judge.step(&Event { at, what: What::End(why) });
        let state = State::of(world, true);
        let cost = self.questions.iter().map(|question| self.cost_of(question, world)).min().unwrap_or_default();
        if !self.is_dominated(state, world) && self.visited.meet(state.fingerprint(world), cost) {
            self.judge(world, true);
        }
    }

    /// Records the properties that this state exercises or violates.
    fn judge(&mut self, world: &mut Judged, is_over: bool) {
        self.taken += 1;
        // A lock is not exercised until a client acquires it. A scenario without locking tests only the resource.
        let is_got = world.sink().judge.has_been_got() || !self.plan.wants_lock();
        self.is_ever_got |= is_got;
        for index in 0..self.questions.len() {
            let question = &self.questions[index];
            let (is_tested, is_broken) = world.sink().judge.found(question.property);
            // A later write can restore a lost update, so that property is decided at the end.
            let is_final = is_over || question.property != Property::NoLostUpdate;
            let is_simpler = || !question.is_answered_by(self.cost_of(question, world));
            let found = (is_broken && is_final && !question.is_given_up() && is_simpler())
                .then(|| Attack::new(&self.plan, question.property, self.frontier.layer(), world));
            let question = &mut self.questions[index];
            question.tested |= is_tested && is_got;
            if let Some(attack) = found {
                question.take(attack);
            }
        }
        // Stop tracking properties for which the rest of this run cannot give a cheaper counterexample.
        for question in self.questions.iter().filter(|question| question.attack.is_some()) {
            if self.is_too_dear_for(question, world) {
                world.sink_mut().judge.forget(question.property);
            }
        }
    }

    /// Returns the choice points of the last step that need exploring, skipping the first `given`.
    fn open<'a>(&self, world: &'a Judged, given: usize) -> impl Iterator<Item = &'a Asked> + use<'a> {
        let any_order = self.reductions == Reductions::On && world.is_private();
        let asked = world.choices().asked().iter().skip(given);
        asked.filter(move |asked| !(any_order && asked.label == ChoiceLabel::Order))
    }

    fn is_dominated(&self, state: State, world: &Judged) -> bool {
        match self.adversity {
            Adversity::Placed(allowed, _) if self.reductions == Reductions::On => {
                state.is_dominated(world, allowed, &self.visited)
            }
            Adversity::Placed(..) | Adversity::Own => false,
        }
    }
}

/// Returns the non-default alternatives that the search tries at a choice point.
fn alternatives(asked: Asked) -> std::ops::Range<u32> {
    match asked.label {
        ChoiceLabel::Order | ChoiceLabel::NodeOrder | ChoiceLabel::Fault | ChoiceLabel::Length => 1..asked.count,
        // For ranges and probabilities, only the opposite extreme is tried.
        ChoiceLabel::Delay | ChoiceLabel::Jitter | ChoiceLabel::Loss | ChoiceLabel::Duplicate => {
            asked.count - 1..asked.count
        }
    }
}
//@ adversity fault_model, Adversity FaultModel, Placed Searched, Own Scripted, walker replayer, taken expanded, futures endless_cache, is_ever_got lock_acquired, is_got is_acquired, questions properties, question tracked, Going Running, Over Done, LONGEST_RUN FIRST_YIELD_STEP, LONGEST_PIECE YIELD_INTERVAL, LONGEST_WAIT MAX_ENDLESS_STEPS, allowance budget, allowed budget, lengths durations, habits profile, against with_fault_model, with with_reductions, with.judge checker, Search.judge check_state, enough target, stretch branches, give_up accept_best, of count, waiting frontier_len, WORLD WORLD_BYTES, FUTURE CACHE_ENTRY_BYTES, settle finalize_minimal, least min_cost, attack counterexample, cost_of property_cost, began start, is_too_dear_for exceeds_best_cost_for, is_too_dear exceeds_best_cost, turn_off expand, place position, Search.turns list_branches, turn_off.turns options, follow.turns has_branch, turn kind, deviate take_branch, deviate.answers choices, trail suffix, put_forward defer_local_step, go_on resume, looked_at fingerprinted_at, is_kept has_snapshot, rested late_snapshot, would_break would_improve, is_piece should_yield, keeps wants_snapshot, Search.end check_end, why reason, is_over is_finished, is_broken is_violated, is_simpler is_cheaper, Search.open open_choice_points, open.asked points, alternatives.asked point
