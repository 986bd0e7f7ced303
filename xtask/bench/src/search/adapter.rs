//! Adapts Locklab's simulator to stateright's `Model` trait, so that stateright drives the search.
//!
//! Each action carries its successor state, so no step is simulated twice.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use locklab_core::check::{Judge, Property};
use locklab_core::choices::{Asked, ChoiceLabel, Choices};
use locklab_core::history::{EndReason, Event, What};
use locklab_core::sim::{self, Plan, Progress, Sink, World};
use stateright::{Checker, Model};

use super::Question;

/// A benchmark case as a stateright model.
pub struct InStateright {
    plan: Arc<Plan>,
    question: Question,
}

/// A simulator state, including its checker.
#[derive(Clone)]
pub struct State {
    world: World<sim::Model, Onlooker>,
    is_over: bool,
}

/// A transition, represented by its successor state.
#[derive(Clone, PartialEq)]
pub struct Step(State);

/// An event sink that checks properties without recording the history.
#[derive(Clone)]
pub struct Onlooker {
    judge: Judge,
}

impl Sink for Onlooker {
    const LOOKS: bool = true;

    fn take(&mut self, event: Event) {
        self.judge.step(&event);
    }
}

impl InStateright {
    /// Creates the model. Fails if the lock does not apply to the scenario.
    pub fn new(question: Question) -> anyhow::Result<InStateright> {
        let plan = Arc::new(Plan { order_is_chosen: true, ..question.plan()? });
        Ok(InStateright { plan, question })
    }

    /// Searches exhaustively on one thread. Returns the number of distinct states and whether the property holds.
    pub fn search(self) -> (u64, bool) {
        let checker = self.checker().threads(1).spawn_bfs().join();
        (checker.unique_state_count() as u64, checker.discoveries().is_empty())
    }
}

impl Model for InStateright {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        let judge = Judge::start(&self.plan.header, [self.question.property]);
        let parts = sim::Model::new(Arc::clone(&self.plan));
        let Ok(mut world) = World::new(Arc::clone(&self.plan), parts, Onlooker { judge }, Choices::enumerated());
        world.beset(
            self.question.allowance,
            sim::Lengths::default(),
            sim::Habits::of(&self.plan).expect("it is modelled").patient(),
        );
        vec![State { world, is_over: false }.settled()]
    }

    fn actions(&self, state: &State, steps: &mut Vec<Step>) {
        if state.is_over {
            return;
        }
        let mut ways = vec![Vec::new()];
        while let Some(answers) = ways.pop() {
            let mut world = state.world.clone();
            world.choices_mut().prepare(&answers);
            let Ok(progress) = world.stride();
            for (place, asked) in world.choices().asked().iter().enumerate().skip(answers.len()) {
                for index in alternatives(*asked) {
                    let mut way: Vec<u32> = answers.clone();
                    way.resize(place, 0);
                    way.push(index);
                    ways.push(way);
                }
            }
            world.choices_mut().prepare(&[]);
            let is_over = progress != Progress::Going;
            if is_over {
                let end = Event { at: world.now(), what: What::End(EndReason::Quiet) };
                world.sink_mut().judge.step(&end);
            }
            steps.push(Step(State { world, is_over }.settled()));
        }
    }

    fn next_state(&self, _: &State, step: Step) -> Option<State> {
        Some(step.0)
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        vec![stateright::Property::always("the checked property", |model, state: &State| {
            !state.world.sink().judge.broken().any(|broken: Property| broken == model.question.property)
        })]
    }
}

impl State {
    /// Advances the checker to the simulator's current time.
    fn settled(mut self) -> State {
        let now = self.world.now();
        self.world.sink_mut().judge.advance(now);
        self
    }
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.is_over.hash(hasher);
        self.world.remember(hasher);
        self.world.sink().judge.remember(hasher);
    }
}

/// stateright compares states only to reconstruct a path, so comparing hashes is sufficient.
impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        let of = |state: &State| {
            let mut hasher = std::hash::DefaultHasher::new();
            state.hash(&mut hasher);
            hasher.finish()
        };
        of(self) == of(other)
    }
}

/// Returns the non-default options that Locklab's search tries at a choice point.
fn alternatives(asked: Asked) -> Vec<u32> {
    match asked.label {
        ChoiceLabel::Order | ChoiceLabel::NodeOrder | ChoiceLabel::Fault | ChoiceLabel::Length => {
            (1..asked.count).collect()
        }
        ChoiceLabel::Delay | ChoiceLabel::Jitter | ChoiceLabel::Loss | ChoiceLabel::Duplicate => vec![asked.count - 1],
    }
}
//@ InStateright Adapter, question case, Onlooker CheckerSink, judge checker, is_over is_terminal, parts backend, settled sync_checker, ways prefixes, way branch, answers prefix, place position, asked point, of fingerprint, broken violated
