//! Adapts Locklab's simulator to stateright's `Model` trait, so that stateright drives the search.
//!
//! Each action carries its successor state, so no step is simulated twice.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use locklab_core::checker::{Checker, Property};
use locklab_core::choices::Choices;
use locklab_core::history::{EndReason, Event, EventKind};
use locklab_core::simulator::{self, Plan, Sink, StepStatus, World};
use stateright::{Checker as _, Model};

use crate::case::Case;

/// A benchmark case as a stateright model.
pub struct Adapter {
    plan: Arc<Plan>,
    case: Case,
}

/// A simulator state, including its checker.
#[derive(Clone)]
pub struct State {
    world: World<simulator::Model, CheckerSink>,
    is_terminal: bool,
}

/// A transition, represented by its successor state.
#[derive(Clone, PartialEq)]
pub struct Step(State);

/// An event sink that checks properties without recording the history.
#[derive(Clone)]
pub struct CheckerSink {
    checker: Checker,
}

impl Sink for CheckerSink {
    fn on_event(&mut self, event: Event) {
        self.checker.step(&event);
    }
}

impl Adapter {
    /// Creates the model. Fails if the lock does not apply to the scenario.
    pub fn new(case: Case) -> anyhow::Result<Adapter> {
        let plan = Arc::new(Plan { reorders_events: true, ..case.plan()? });
        Ok(Adapter { plan, case })
    }

    /// Searches exhaustively. Returns the number of distinct states and whether the property holds.
    pub fn search(self, threads: usize) -> (u64, bool) {
        let checker = self.checker().threads(threads).spawn_bfs().join();
        (checker.unique_state_count() as u64, checker.discoveries().is_empty())
    }
}

impl Model for Adapter {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        let checker = Checker::new(&self.plan.header, [self.case.property]);
        let backend = simulator::Model::new(Arc::clone(&self.plan));
        let Ok(mut world) = World::new(Arc::clone(&self.plan), backend, CheckerSink { checker }, Choices::enumerated());
        world.set_adversary(
            self.case.fault_budget,
            simulator::FaultDurations::default(),
            simulator::TimingProfile::measure(&self.plan).expect("supported commands").with_polling_reduction(false),
        );
        vec![State { world, is_terminal: false }.sync_checker()]
    }

    fn actions(&self, state: &State, steps: &mut Vec<Step>) {
        if state.is_terminal {
            return;
        }
        // Enumerate every combination of choices in one step. A prefix fixes the first choices, and the rest take their
        // default (index 0). Each alternative at a later choice point yields a new prefix.
        let mut prefixes = vec![Vec::new()];
        while let Some(prefix) = prefixes.pop() {
            let mut world = state.world.clone();
            world.choices_mut().prepare(&prefix);
            let progress = world.search_step().expect("supported commands");
            for (position, point) in world.choices().choice_points().iter().enumerate().skip(prefix.len()) {
                for index in point.alternatives() {
                    let mut branch: Vec<u32> = prefix.clone();
                    branch.resize(position, 0);
                    branch.push(index);
                    prefixes.push(branch);
                }
            }
            world.choices_mut().prepare(&[]);
            let is_terminal = progress != StepStatus::Running;
            if is_terminal {
                let end = Event { at: world.now(), kind: EventKind::End(EndReason::Idle) };
                world.sink_mut().checker.step(&end);
            }
            steps.push(Step(State { world, is_terminal }.sync_checker()));
        }
    }

    fn next_state(&self, _: &State, step: Step) -> Option<State> {
        Some(step.0)
    }

    fn properties(&self) -> Vec<stateright::Property<Self>> {
        vec![stateright::Property::always("the checked property", |model, state: &State| {
            !state.world.sink().checker.violated().any(|violated: Property| violated == model.case.property)
        })]
    }
}

impl State {
    /// Advances the checker to the simulator's current time.
    fn sync_checker(mut self) -> State {
        let now = self.world.now();
        self.world.sink_mut().checker.advance(now);
        self
    }
}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.is_terminal.hash(hasher);
        self.world.hash_state(hasher);
        self.world.sink().checker.hash_state(hasher);
    }
}

/// stateright compares states only to reconstruct a path, so comparing hashes is sufficient.
impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        let fingerprint = |state: &State| {
            let mut hasher = std::hash::DefaultHasher::new();
            state.hash(&mut hasher);
            hasher.finish()
        };
        fingerprint(self) == fingerprint(other)
    }
}
