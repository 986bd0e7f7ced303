//! Seeded random search, for state spaces that are too large to explore exhaustively.
//!
//! Each run injects random faults within a budget. As in swarm testing, each run also draws its own rates for injecting
//! faults, ending them and reordering events, which finds more violations than fixed rates do. A run depends only on
//! the seed and its number.

use std::sync::Arc;

use super::search::AdversarySetup;
use super::sink::{CheckerSink, IdleDetector};
use super::{Arrivals, Cost, Counterexample, SearchOptions};
use crate::check::{Checker, Property};
use crate::choices::Choices;
use crate::history::{EndReason, Event, EventKind};
use crate::locks::LockSpec;
use crate::scenario::Scenario;
use crate::sim::{FaultBudget, Model, NotApplicable, Plan, Progress, World};

/// A random search.
#[derive(Clone, Debug)]
pub struct Swarm {
    plan: Plan,
    adversary: AdversarySetup,
    seed: u64,
}

/// The result of one random run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SwarmRun {
    /// A confirmed counterexample for each property that the run violates.
    pub counterexamples: Vec<Counterexample>,
    /// Whether the run was abandoned after [`Swarm::MAX_STEPS`] steps.
    pub is_truncated: bool,
}

impl Swarm {
    /// Longer runs are abandoned.
    pub const MAX_STEPS: u32 = 5_000;

    /// Creates a random search with a fault budget. The scenario's faults and `time_limit` are ignored.
    ///
    /// # Errors
    ///
    /// Fails if the lock or the faults are incompatible with the scenario.
    pub fn new(
        scenario: &Scenario,
        lock: &LockSpec,
        budget: FaultBudget,
        arrivals: Arrivals,
        seed: u64,
    ) -> Result<Swarm, NotApplicable> {
        let scenario = Scenario { faults: Vec::new(), time_limit: None, ..scenario.clone() };
        let plan = Plan { reorders_events: true, ..Plan::new(&scenario, lock)? };
        let adversary = AdversarySetup::new(&Arc::new(plan.clone()), SearchOptions::with_budget(budget, arrivals))?;
        Ok(Swarm { plan, adversary, seed })
    }

    /// Returns the plan on which a [`Counterexample`] can be replayed.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Executes one run.
    ///
    /// # Errors
    ///
    /// Fails if a run uses a command that is not modelled.
    pub fn run(&self, number: u64, properties: &[Property]) -> Result<SwarmRun, NotApplicable> {
        let plan = Arc::new(self.plan.clone());
        let checker = Checker::new(&plan.header, properties.iter().copied());
        let choices = Choices::swarm(self.seed, number);
        let Ok(mut world) = World::new(plan.clone(), Model::new(plan.clone()), CheckerSink::new(checker), choices);
        self.adversary.attach(&mut world);
        let mut counterexamples = Vec::new();
        let mut idle = IdleDetector::new(&world, plan.header.liveness_timeout);
        for _ in 0..Self::MAX_STEPS {
            let progress = world.search_step()?;
            // A client can retry forever if the lock is never released.
            let end_reason = match progress {
                Progress::Finished(end_reason) => Some(end_reason),
                Progress::Running => idle.is_idle(&world).then_some(EndReason::TimeLimit),
            };
            let is_finished = end_reason.is_some();
            if let Some(end_reason) = end_reason {
                let end = Event { at: world.now(), kind: EventKind::End(end_reason) };
                world.sink_mut().checker.step(&end);
            }
            let now = world.now();
            world.sink_mut().checker.advance(now);
            // A later write can restore a lost update, so that property is decided at the end.
            let is_final = |property: &Property| is_finished || *property != Property::NoLostUpdate;
            let violated: Vec<Property> = world.sink().checker.violated().filter(is_final).collect();
            for property in violated {
                let (faults, choices) = (world.injected_faults().len(), world.choices().recorded().len());
                let cost = Cost::new(faults as u32, choices as u32, now);
                counterexamples.extend(Counterexample::new(&self.plan, property, cost, &world));
                world.sink_mut().checker.remove_property(property);
            }
            if is_finished || counterexamples.len() == properties.len() {
                return Ok(SwarmRun { counterexamples, is_truncated: false });
            }
        }
        Ok(SwarmRun { counterexamples, is_truncated: true })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::explore::parse_budget;
    use crate::locks;

    /// A works for less than half its lease, so a violation needs a long, well-timed pause while B is waiting.
    const RARE: &str = r#"
title = "rare"
[lock]
kind = "token-lua"
ttl = "1s"
retry = "600ms"
[resource]
kind = "register"
[[client]]
name = "A"
work = "400ms"
[[client]]
name = "B"
starts = "100ms"
work = "100ms"
[expect.token-lua]
violated = []
events = ["A.acquired"]
"#;

    fn swarm(seed: u64) -> Swarm {
        let scenario = Scenario::parse("rare", RARE).expect("valid input");
        let lock = locks::find("token-lua").expect("built-in lock");
        let budget = parse_budget("pause=1,crash=1").expect("valid budget");
        Swarm::new(&scenario, lock, budget, Arrivals::Scripted, seed).expect("compatible lock")
    }

    /// Returns the first run that violates mutual exclusion.
    fn first_violation(swarm: &Swarm) -> (u64, Counterexample) {
        let violated = |run| {
            swarm
                .run(run, &[Property::MutualExclusion])
                .unwrap()
                .counterexamples
                .into_iter()
                .next()
                .map(|counterexample| (run, counterexample))
        };
        (0..10_000).find_map(violated).expect("a counterexample")
    }

    #[test]
    fn finds_a_deadlock() {
        let scenario = Scenario::parse("rare", RARE).expect("valid input");
        let lock = locks::find("setnx-del").expect("built-in lock");
        let budget = parse_budget("crash=1").expect("valid budget");
        let swarm = Swarm::new(&scenario, lock, budget, Arrivals::Free, 1).expect("compatible lock");
        let found = (0..1_000)
            .find_map(|run| swarm.run(run, &[Property::NoDeadlock]).unwrap().counterexamples.into_iter().next());
        assert_eq!(found.expect("a crash should cause a deadlock").faults.len(), 1);
    }

    #[test]
    fn finds_a_rare_violation_deterministically() {
        let (run, counterexample) = first_violation(&swarm(1));
        assert!(run > 0, "the violation should be rare");
        assert_eq!(first_violation(&swarm(1)), (run, counterexample.clone()));
        // A run does not depend on earlier runs.
        assert_eq!(
            swarm(1).run(run, &[Property::MutualExclusion]).unwrap().counterexamples,
            std::slice::from_ref(&counterexample)
        );
        let other_seeds: Vec<u64> = (2..6).map(|seed| first_violation(&swarm(seed)).0).collect();
        assert!(other_seeds.iter().any(|other| *other != run), "{run} {other_seeds:?}");
        // An ordinary replay reproduces the violation.
        let history = counterexample.replay(swarm(1).plan());
        let mut checker = Checker::new(&history.header, [Property::MutualExclusion]);
        history.events.iter().for_each(|event| checker.step(event));
        assert!(checker.verdict(Property::MutualExclusion).is_violated());
    }
}
