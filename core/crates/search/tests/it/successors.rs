//! The state graph, for the tests that traverse it without the real search.

use std::sync::Arc;

use locklab_checker::{Checker, Property};
use locklab_history::Event;
use locklab_history::choices::Choices;
use locklab_simulator::{FaultDurations, Model, Plan, Sink, StepStatus, TimingProfile, World, parse_budget};

/// A sink that checks properties without recording the history.
#[derive(Clone)]
pub struct CheckerSink(pub Checker);

impl Sink for CheckerSink {
    fn on_event(&mut self, event: Event) {
        self.0.step(&event);
    }
}

pub type CheckedWorld = World<Model, CheckerSink>;

/// Returns the start of a run in which `faults` may be injected.
pub fn initial_world(plan: &Arc<Plan>, faults: &str) -> CheckedWorld {
    let sink = CheckerSink(Checker::new(&plan.header, Property::ALL));
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan.clone()), sink, Choices::enumerated());
    let budget = parse_budget(faults).expect("valid fault budget");
    world.set_adversary(budget, FaultDurations::default(), TimingProfile::measure(plan).expect("supported commands"));
    world
}

/// Takes one step from `start` with every combination of choices.
pub fn successors(start: &CheckedWorld) -> Vec<(CheckedWorld, StepStatus)> {
    let mut found = Vec::new();
    let mut prefixes = vec![Vec::new()];
    while let Some(prefix) = prefixes.pop() {
        let mut world = start.clone();
        world.choices_mut().prepare(&prefix);
        let status = world.search_step().expect("supported commands");
        for (position, choice) in world.choices().choice_points().iter().enumerate().skip(prefix.len()) {
            for index in choice.alternatives() {
                let mut branch: Vec<u32> = prefix.clone();
                branch.resize(position, 0);
                branch.push(index);
                prefixes.push(branch);
            }
        }
        world.choices_mut().prepare(&[]);
        found.push((world, status));
    }
    found
}
