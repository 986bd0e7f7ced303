//! The exhaustive search.

mod answer;
mod bounds;
mod fingerprint;
mod frontier;
mod replayer;
mod state;
mod summary;
mod visited;

pub use answer::Answer;
pub use bounds::Bound;
pub use summary::{PARTS, Summary};

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Attack, Cost};
use crate::check::{Judge, Property};
use crate::choices::{Asked, ChoiceLabel, Choices};
use crate::explore::sink::{Onlooker, Watch};
use crate::history::{EndReason, Event, What};
use crate::locks::Kind;
use crate::scenario::Scenario;
use crate::sim::{
    Allowance, Habits, Lengths, Model, NotApplicable, Plan, ProfileTruncation, Progress as Stride, World, patience,
};
use answer::Question;
use frontier::{Frontier, Stretch, Trail, Turn};
use replayer::{Judged, Place, Run, Runs, Walker, step};
use state::State;
use visited::Visited;

/// A search over every order of simultaneous events and every placement of some faults.
#[derive(Clone, Debug)]
pub struct Search {
    plan: Arc<Plan>,
    adversity: Adversity,
    reductions: Reductions,
    truncation: ProfileTruncation,
    runs: Runs,
    walker: Walker,
    /// Turns that have not been taken.
    frontier: Frontier,
    /// How many states have been looked at.
    taken: u64,
    visited: Visited,
    /// Of some states whether they go on by default for ever.
    futures: BTreeMap<u64, bool>,
    /// Whether anybody has got the lock in any run.
    is_ever_got: bool,
    /// The properties in question, with what is known of each.
    questions: Vec<Question>,
}

/// Whether a search leaves out what leads to nothing new: dominated states, orders of independent steps, states between two steps that could not have gone otherwise, ends
/// of faults among questions that were asked before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reductions {
    /// It does.
    On,
    /// It keeps every state and tries every order: for comparison, at several times the cost.
    Off,
}

/// Which faults a search plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "a search has one of them")]
pub enum Adversity {
    /// At most so many of each class, struck wherever a scenario's fault could; those with a length are just so long, the others as long as they like.
    Placed(Allowance, Lengths),
    /// The scenario's own, at their own moments.
    Own,
}

/// Whether a search goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// There are states left to look at.
    Going,
    /// Every question is answered.
    Over,
}

/// How many steps a run is followed before others of its layer; then twice as many, and so on.
const LONGEST_RUN: u32 = 256;

/// How many steps it is followed at once, however long it is: who asks the search to stop is not to wait for its end.
const LONGEST_PIECE: u32 = 4_096;

/// How many steps a run is followed that goes on for ever: by then nearly all have come back to where they were.
const LONGEST_WAIT: u32 = 4_096;

/// How many steps by default are gone to find out whether a run ever ends.
const LONGEST_CIRCLE: usize = 20_000;

impl Search {
    /// A search at its start. The scenario's own faults and its end are not played: faults are what the allowance says.
    ///
    /// # Errors
    ///
    /// [`NotApplicable`] where the scenario cannot be told with this lock.
    pub fn new(
        scenario: &Scenario,
        lock: &Kind,
        allowance: Allowance,
        properties: &[Property],
    ) -> Result<Search, NotApplicable> {
        Search::against(scenario, lock, Adversity::Placed(allowance, Lengths::default()), properties)
    }

    /// A search against any faults. The scenario's end is not played.
    ///
    /// # Errors
    ///
    /// [`NotApplicable`] where the scenario cannot be told with this lock.
    pub fn against(
        scenario: &Scenario,
        lock: &Kind,
        adversity: Adversity,
        properties: &[Property],
    ) -> Result<Search, NotApplicable> {
        Search::with(scenario, lock, adversity, properties, Reductions::On)
    }

    /// A search against any faults, with reductions or without. The answers are the same.
    ///
    /// # Errors
    ///
    /// [`NotApplicable`] where the scenario cannot be told with this lock.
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
        search.follow(&mut world, Stride::Going, Trail::from(Place { run: Run::DEFAULT, step: 0 }), false);
        Ok(search)
    }

    /// Looks at about so many states more, or fewer where it is over before or there are few new ones among many. Whatever is asked for at once,
    /// the search can stop where so many have been taken, at the first place after it.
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

    /// Takes what has been found so far for the answer, though something simpler might be found yet.
    pub fn give_up(&mut self) {
        for question in &mut self.questions {
            question.is_settled = question.attack.is_some();
        }
    }

    /// How many different states have been met.
    pub fn states(&self) -> usize {
        self.visited.count()
    }

    /// How many states have been looked at so far: what [`Search::advance`] counts.
    pub fn taken(&self) -> u64 {
        self.taken
    }

    /// One of `of` parts of what is still to be searched. The parts need nothing of each other and together search everything: a state that waits is
    /// in one part, and what has been met so far is known to all. Which states are in which part depends on nothing but the search so far.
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

    /// What has been found so far.
    pub fn summary(&self) -> Summary {
        Summary {
            answers: self.answers().collect(),
            states: self.states() as u64,
            waiting: self.waiting() as u64,
            reached: self.reached(),
            is_ever_got: self.is_ever_got,
        }
    }

    /// How much waits to be looked at: stretches of runs from which turns can be taken.
    pub fn waiting(&self) -> usize {
        self.frontier.waiting()
    }

    /// How far the search has come: everything with fewer faults, or as many and fewer choices, has been looked at.
    pub fn reached(&self) -> Cost {
        self.frontier.layer()
    }

    /// About how many bytes of memory it takes.
    pub fn bytes(&self) -> usize {
        /// A world with all that it shares with no other. Measured at about 7,100 bytes with two clients on one Redis, and rounded up.
        const WORLD: usize = 8 * 1_024;
        /// A number, whether it goes on, and its share of a tree.
        const FUTURE: usize = 16;
        self.visited.bytes()
            + self.futures.len() * FUTURE
            + self.runs.bytes()
            + self.frontier.bytes()
            + self.walker.worlds() * WORLD
    }

    /// The answers so far, in the order of the questions.
    pub fn answers(&self) -> impl Iterator<Item = (Property, Answer)> + '_ {
        let is_over = self.waiting() == 0;
        self.questions.iter().map(move |question| (question.property, question.answer(is_over)))
    }

    /// The faults that it plays.
    pub fn adversity(&self) -> Adversity {
        self.adversity
    }

    /// What is played, without faults: an [`Attack`] is played on it.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// What the search covers, sentence by sentence: an answer "holds" means these, and nothing beyond.
    pub fn bounds(&self) -> Vec<Bound> {
        bounds::bounds(&self.plan, self.adversity, self.truncation)
    }

    /// Settles the questions to which nothing that waits can give a simpler answer; with the last one, the search is over.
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

    /// The cost of a run of the layer that is searched, here.
    fn cost(&self, world: &Judged) -> Cost {
        self.frontier.layer().lasting(world.now())
    }

    /// The same for one property: what breaks it may have begun long before it shows, and counts from there.
    fn cost_of(&self, question: &Question, world: &Judged) -> Cost {
        let began = world.sink().judge.began(question.property, EndReason::Quiet);
        self.frontier.layer().lasting(began.unwrap_or(world.now()))
    }

    /// Whether a run can give no simpler answer to a question any more from here on.
    fn is_too_dear_for(&self, question: &Question, world: &Judged) -> bool {
        question.is_answered_by(self.cost(world)) && question.is_answered_by(self.cost_of(question, world))
    }

    /// Whether it can give none to any.
    fn is_too_dear(&self, world: &Judged) -> bool {
        self.questions.iter().all(|question| self.is_too_dear_for(question, world))
    }

    /// Takes the turns in the first marked step of a stretch.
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
        // The last question first: of two attacks that come to the same, the one that strikes behind an event is easier to tell than the one by the clock.
        let Some((first, others)) = turns.split_first() else { return };
        for other in others.iter().rev() {
            let base = self.walker.copy(&base);
            self.deviate(base, place, stretch.turn, *other);
        }
        self.deviate(base, place, stretch.turn, *first);
    }

    /// Lets a world take a step; gives the turns of one kind that there are in it: which question gets which answer.
    fn turns(&self, world: &mut Judged, place: Place, turn: Turn) -> Vec<(u32, u32)> {
        let given = self.runs.answers(place);
        step(world, &given);
        let asked = world.choices().asked().iter().zip(0..).skip(given.len());
        let asked = asked.filter(|(asked, _)| Turn::of(asked) == turn);
        asked.flat_map(|(asked, question)| alternatives(*asked).map(move |answer| (question, answer))).collect()
    }

    /// Lets the next step go with another answer to one question, and follows the run.
    fn deviate(&mut self, mut world: Judged, at: Place, turn: Turn, (question, answer): (u32, u32)) {
        for question in self.questions.iter().filter(|question| question.is_settled) {
            world.sink_mut().judge.forget(question.property);
        }
        let waiting = self.waiting();
        let start = Place { run: self.runs.turn(at, question, answer), step: 0 };
        let answers = self.runs.answers(start);
        let progress = step(&mut world, &answers);
        let mut trail = Trail::from(start);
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

    /// After a step that only one client noticed, and that would have come later by default: it is worth its choice only if others notice what the client does next.
    fn put_forward(&mut self, world: Judged, trail: &Trail) {
        if world.has_more_of_the_same() {
            self.frontier.add(trail);
            self.frontier.put_off(trail.place(), Turn::Again);
            if self.walker.has_room() {
                self.walker.keep(trail.place(), world);
            }
        }
    }

    /// Lets a run go on that was put off because it is long.
    fn go_on(&mut self, mut world: Judged, place: Place) {
        let mut trail = Trail::from(place);
        let progress = step(&mut world, &[]);
        trail.step(self.open(&world, 0));
        self.follow(&mut world, progress, trail, true);
        self.walker.give_up(world);
    }

    /// Follows a run by default to its end, or to a state that was met before.
    fn follow(&mut self, world: &mut Judged, mut progress: Stride, mut trail: Trail, mut by_default: bool) {
        let mut looked_at = None;
        let mut is_kept = false;
        let mut rested = None;
        let mut is_endless = None;
        loop {
            let cost = self.cost(world);
            if let Stride::Over(_) = progress {
                self.frontier.add(&trail);
                return self.end(world, EndReason::Quiet);
            }
            // Between two steps that could not have gone otherwise no run turns off, and those that meet there meet at the next instant too. Only runs in
            // which the same clock was set a little earlier or later are so many that it pays to look where they meet.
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
                            // Nothing but this happens for ever: whatever is judged at the end can be judged now.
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
            // Nobody waits for ever to see that a run goes on for ever.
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
                // A run may never end, nor come back to where it was.
                self.frontier.add(&trail);
                self.walker.keep(place, world.clone());
                return self.frontier.put_off(place, Turn::None);
            }
            if trail.is_full() {
                // A long way without a turn is not gone once more for the next one.
                rested = (is_kept && !trail.turns_soon()).then(|| (place, self.walker.copy(world)));
                self.frontier.add(&trail);
                trail = Trail::from(place);
            }
            // The first place from which a turn is taken soon: only then is the world worth its memory.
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

    /// A world in which nothing is left to happen, or nothing new.
    fn end(&mut self, world: &mut Judged, why: EndReason) {
        let at = world.now();
        world.sink_mut().judge.step(&Event { at, what: What::End(why) });
        let state = State::of(world, true);
        let cost = self.questions.iter().map(|question| self.cost_of(question, world)).min().unwrap_or_default();
        if !self.is_dominated(state, world) && self.visited.meet(state.fingerprint(world), cost) {
            self.judge(world, true);
        }
    }

    /// Takes note of what is broken here and what was tested.
    fn judge(&mut self, world: &mut Judged, is_over: bool) {
        self.taken += 1;
        // Before somebody has got the lock, nothing has been asked of it; where nobody wants one, it is the resource that is asked.
        let is_got = world.sink().judge.has_been_got() || !self.plan.wants_lock();
        self.is_ever_got |= is_got;
        for index in 0..self.questions.len() {
            let question = &self.questions[index];
            let (is_tested, is_broken) = world.sink().judge.found(question.property);
            // A lost update can come back while the run goes on.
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
        // What comes later in this run is no simpler.
        for question in self.questions.iter().filter(|question| question.attack.is_some()) {
            if self.is_too_dear_for(question, world) {
                world.sink_mut().judge.forget(question.property);
            }
        }
    }

    /// Of what was asked in a world's last step after so many answers: what is worth another answer.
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

    /// Nobody knows how a run ends whose end would break something: what that is, is not answered.
    fn leave_open(&mut self, world: &Judged) {
        let layer = self.frontier.layer();
        for question in self.questions.iter_mut().filter(|question| question.would_break(world, layer)) {
            question.unconfirmed += 1;
        }
    }

    /// Whether a world goes on by itself for ever without anything new: it comes back to where it was, or to where another one goes on so, or nothing new has come of all that was pending for long.
    /// `None`: it neither does so nor ends in so many steps.
    fn is_endless(&mut self, world: &Judged, start: u64) -> Option<bool> {
        let mut ahead = world.clone();
        let mut watch = Watch::new(&ahead, self.plan.header.within);
        let mut passed = vec![start];
        let mut future = self.futures.get(&start).copied();
        while future.is_none() && passed.len() < LONGEST_CIRCLE {
            ahead.choices_mut().prepare(&[]);
            if ahead.stride() != Ok(Stride::Going) {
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

/// The answers to a question other than the default, as far as a search gives them.
fn alternatives(asked: Asked) -> std::ops::Range<u32> {
    match asked.label {
        ChoiceLabel::Order | ChoiceLabel::NodeOrder | ChoiceLabel::Fault | ChoiceLabel::Length => 1..asked.count,
        // A range of spans, or a chance: its other end.
        ChoiceLabel::Delay | ChoiceLabel::Jitter | ChoiceLabel::Loss | ChoiceLabel::Duplicate => {
            asked.count - 1..asked.count
        }
    }
}
