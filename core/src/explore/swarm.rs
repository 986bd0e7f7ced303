//! Seeded random search, for state spaces that are too large to explore exhaustively.
//!
//! Each run injects random faults within a budget. As in swarm testing, each run also draws its own rates for injecting
//! faults, ending them and reordering events, which finds more violations than fixed rates do. A run depends only on
//! the seed and its number.

use std::sync::Arc;

use super::sink::{Onlooker, Watch};
use super::{Attack, Cost};
use crate::check::{Judge, Property};
use crate::choices::Choices;
use crate::history::{EndReason, Event, What};
use crate::locks::Kind;
use crate::scenario::Scenario;
use crate::sim::{Allowance, Habits, Lengths, Model, NotApplicable, Plan, Progress, World};

/// Longer runs are abandoned.
const MOST_STRIDES: u32 = 5_000;

/// A random search.
#[derive(Clone, Debug)]
pub struct Swarm {
    plan: Plan,
    allowance: Allowance,
    habits: Habits,
    seed: u64,
}

impl Swarm {
    /// Creates a random search with a fault budget. The scenario's faults and `until` are ignored.
    ///
    /// # Errors
    ///
    /// Fails if the lock or the faults are incompatible with the scenario.
    pub fn new(scenario: &Scenario, lock: &Kind, allowance: Allowance, seed: u64) -> Result<Swarm, NotApplicable> {
        let scenario = Scenario { faults: Vec::new(), until: None, ..scenario.clone() };
        let plan = Plan { order_is_chosen: true, ..Plan::new(&scenario, lock)? };
        let habits = Habits::of(&Arc::new(plan.clone()))?;
        plan.admit(allowance)?;
        Ok(Swarm { plan, allowance, habits, seed })
    }

    /// Returns the plan on which a [`Counterexample`] can be replayed.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Executes one run and returns a confirmed counterexample for each property that it violates.
    pub fn run(&self, number: u64, properties: &[Property]) -> Vec<Attack> {
        let plan = Arc::new(self.plan.clone());
        let judge = Judge::start(&plan.header, properties.iter().copied());
        let choices = Choices::swarm(self.seed, number);
        let Ok(mut world) = World::new(plan.clone(), Model::new(plan.clone()), Onlooker::new(judge), choices);
        world.beset(self.allowance, Lengths::default(), self.habits.clone());
        let mut attacks = Vec::new();
        let mut watch = Watch::new(&world, plan.header.within);
        for _ in 0..MOST_STRIDES {
            let Ok(progress) = world.stride();
            // A client can retry forever if the lock is never released.
            let why = match progress {
                Progress::Over(why) => Some(why),
                Progress::Going => watch.is_over(&world).then_some(EndReason::Until),
            };
            let is_over = why.is_some();
            if let Some(why) = why {
                let end = Event { at: world.now(), what: What::End(why) };
                world.sink_mut().judge.step(&end);
            }
            let now = world.now();
            world.sink_mut().judge.advance(now);
            // A later write can restore a lost update, so that property is decided at the end.
            let is_final = |property: &Property| is_over || *property != Property::NoLostUpdate;
            let broken: Vec<Property> = world.sink().judge.broken().filter(is_final).collect();
            for property in broken {
                let (faults, choices) = (world.placed_faults().len(), world.choices().taken().len());
                let cost = Cost::new(faults as u32, choices as u32, now);
                attacks.extend(Attack::new(&self.plan, property, cost, &world));
                world.sink_mut().judge.forget(property);
            }
            if is_over || attacks.len() == properties.len() {
                break;
            }
        }
        attacks
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::explore::parse_allowance;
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
broken = []
happens = ["A.acquired"]
"#;

    fn swarm(seed: u64) -> Swarm {
        let scenario = Scenario::parse("rare", RARE).expect("valid input");
        let lock = locks::find("token-lua").expect("built-in lock");
        let allowance = parse_allowance("pause=1,crash=1").expect("valid budget");
        Swarm::new(&scenario, lock, allowance, seed).expect("compatible lock")
    }

    /// Returns the first run that violates mutual exclusion.
    fn first(swarm: &Swarm) -> (u64, Attack) {
        let broken = |run| swarm.run(run, &[Property::MutualExclusion]).into_iter().next().map(|attack| (run, attack));
        (0..10_000).find_map(broken).expect("a counterexample")
    }

    #[test]
    fn who_waits_for_ever_is_found() {
        let scenario = Scenario::parse("rare", RARE).expect("valid input");
        let lock = locks::find("setnx-del").expect("built-in lock");
        let allowance = parse_allowance("crash=1").expect("valid budget");
        let swarm = Swarm::new(&scenario, lock, allowance, 1).expect("compatible lock");
        let found = (0..1_000).find_map(|run| swarm.run(run, &[Property::NoDeadlock]).into_iter().next());
        assert_eq!(found.expect("a crash should cause a deadlock").faults.len(), 1);
    }

    #[test]
    fn a_rare_break_is_found_by_a_seed_and_the_same_seed_finds_the_same() {
        let (run, attack) = first(&swarm(1));
        assert!(run > 0, "the violation should be rare");
        assert_eq!(first(&swarm(1)), (run, attack.clone()));
        // A run does not depend on earlier runs.
        assert_eq!(swarm(1).run(run, &[Property::MutualExclusion]), std::slice::from_ref(&attack));
        let firsts: Vec<u64> = (2..6).map(|seed| first(&swarm(seed)).0).collect();
        assert!(firsts.iter().any(|other| *other != run), "{run} {firsts:?}");
        // An ordinary replay reproduces the violation.
        let history = attack.play(swarm(1).plan());
        let mut judge = Judge::start(&history.header, [Property::MutualExclusion]);
        history.events.iter().for_each(|event| judge.step(event));
        assert!(judge.verdict(Property::MutualExclusion).is_broken());
    }
}
//@ MOST_STRIDES MAX_STEPS, allowance budget, habits profile, judge checker, attacks counterexamples, attack counterexample, watch idle, why end_reason, is_over is_finished, broken violated, first first_violation, firsts other_seeds, who_waits_for_ever_is_found finds_a_deadlock, a_rare_break_is_found_by_a_seed_and_the_same_seed_finds_the_same finds_a_rare_violation_deterministically
