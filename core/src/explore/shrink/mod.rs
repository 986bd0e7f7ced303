//! Reduces a counterexample while preserving its violation.
//!
//! A [`Case`] is a scenario plus the choices of a run. The [`Shrinker`] tries default choices, removes faults,
//! clients, steps and optional settings, and shortens durations. It keeps each change that still violates the property,
//! until it reaches a fixed point.
//!
//! # Limits
//!
//! The result is a local minimum: no single change reduces it further. If the state space is small enough,
//! [`Search`](super::Search) finds the run with the lowest cost.

mod candidates;

use std::sync::Arc;

use self::candidates::simplifications;
use super::sink::CheckerSink;
use crate::check::{Checker, Property, event_names, happened};
use crate::choices::{Choice, Choices};
use crate::history::{EndReason, History};
use crate::locks::LockSpec;
use crate::scenario::{Expectation, Scenario, ServerSettings};
use crate::sim::{Model, NotApplicable, Plan, World};

/// The step limit for each candidate.
const MAX_STEPS: u64 = 50_000;

/// An editable description of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Case {
    /// The scenario.
    pub scenario: Scenario,
    /// The run's choices.
    pub choices: CaseChoices,
}

/// The source of a run's choices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CaseChoices {
    /// Seeded random choices, with simultaneous events in file order.
    Seed(u64),
    /// Recorded non-default choices, including the order of simultaneous events.
    Recorded(Vec<Choice>),
}

/// The reason why a run cannot be shrunk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShrinkError {
    /// The run does not violate the property.
    NoViolation,
    /// The scenario is invalid or incompatible with the lock.
    NotApplicable(NotApplicable),
}

/// A resumable, greedy shrinker.
#[derive(Clone, Debug)]
pub struct Shrinker {
    lock: LockSpec,
    property: Property,
    /// If the original run terminates, every accepted candidate must terminate too.
    terminates: bool,
    best: Case,
    /// The index of the next simplification to try.
    next: usize,
    /// Whether the current pass has accepted a candidate.
    improved: bool,
    attempts: u64,
}

struct Trial {
    is_violated: bool,
    /// Whether the run ended before the step limit.
    terminates: bool,
}

impl Shrinker {
    /// Creates a shrinker for a run with `lock`, which becomes the lock of the scenario.
    ///
    /// # Errors
    ///
    /// Fails if the run is invalid or does not violate `property`.
    pub fn new(lock: LockSpec, property: Property, case: Case) -> Result<Shrinker, ShrinkError> {
        let best = Case { scenario: for_only_lock(case.scenario, &lock), ..case };
        let shrinker = Shrinker { lock, property, terminates: true, best, next: 0, improved: false, attempts: 0 };
        match shrinker.simulate(&shrinker.best).map_err(ShrinkError::NotApplicable)? {
            Trial { is_violated: true, terminates } => Ok(Shrinker { terminates, ..shrinker }),
            Trial { is_violated: false, .. } => Err(ShrinkError::NoViolation),
        }
    }

    /// Tries up to `attempts` more simplifications. Returns `false` at the fixed point.
    pub fn advance(&mut self, attempts: u32) -> bool {
        for _ in 0..attempts {
            let mut simpler = simplifications(&self.best, self.property);
            if self.next >= simpler.len() {
                if !self.improved {
                    return false;
                }
                (self.next, self.improved) = (0, false);
                continue;
            }
            let candidate = simpler.swap_remove(self.next);
            self.attempts += 1;
            if self.accepts(&candidate) {
                self.best = candidate;
                self.improved = true;
            } else {
                self.next += 1;
            }
        }
        true
    }

    /// Returns the smallest counterexample so far.
    pub fn best(&self) -> &Case {
        &self.best
    }

    /// Returns the number of candidates tried.
    pub fn attempts(&self) -> u64 {
        self.attempts
    }

    fn accepts(&self, case: &Case) -> bool {
        case.scenario.is_consistent()
            && self.simulate(case).is_ok_and(|trial| trial.is_violated && (trial.terminates || !self.terminates))
    }

    /// Simulates a candidate, which fails if it is invalid or uses a command that is not modelled.
    fn simulate(&self, case: &Case) -> Result<Trial, NotApplicable> {
        let (choices, reorders_events) = match &case.choices {
            CaseChoices::Seed(seed) => (Choices::seeded(*seed), false),
            CaseChoices::Recorded(recorded) => (Choices::replayed(recorded.clone()), true),
        };
        let plan = Arc::new(Plan { reorders_events, ..Plan::new(&case.scenario, &self.lock)? });
        let sink = CheckerSink::new(Checker::new(&plan.header, [self.property]));
        let Ok(mut world) = World::new(plan.clone(), Model::new(plan), sink, choices);
        let end = world.run_to_end(MAX_STEPS)?;
        let is_violated = world.sink().checker.verdict(self.property).is_violated();
        Ok(Trial { is_violated, terminates: end != EndReason::EventLimit })
    }
}

/// Makes `lock` the scenario's lock, and removes the server settings that were meant for other locks.
fn for_only_lock(mut scenario: Scenario, lock: &LockSpec) -> Scenario {
    scenario.set_lock(lock);
    let topology = scenario.topology_for(lock);
    let servers = &mut scenario.servers;
    if servers.topology.take_if(|configured| *configured != topology).is_some() {
        servers.database = ServerSettings::default().database;
    }
    if !topology.is_redis() {
        let default = ServerSettings::default();
        (servers.persistence, servers.memory, servers.version) = (default.persistence, default.memory, default.version);
    }
    scenario
}

/// Returns an expectation of exactly the `violated` properties or, if there are none, of an event in `history`.
pub fn expectation(lock: &LockSpec, violated: Vec<Property>, history: &History) -> Expectation {
    let names = event_names().map(|(name, _)| format!("any.{name}"));
    let event = names.filter(|_| violated.is_empty()).find(|name| happened(history, name) == Ok(true));
    let events = event.into_iter().map(Arc::from).collect();
    Expectation { lock: lock.name.clone(), violated, events, ..Expectation::default() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::locks;
    use crate::scenario::{Milestone, library};

    fn shrink_fully(scenario: &str, lock: &str, property: Property, choices: CaseChoices) -> Shrinker {
        let entry = library::find(scenario).expect("a built-in scenario");
        let case = Case { scenario: entry.scenario(), choices };
        let lock = locks::find(lock).expect("built-in lock").clone();
        let mut shrinker = Shrinker::new(lock, property, case).expect("a violation");
        while shrinker.advance(1_000) {}
        shrinker
    }

    #[test]
    fn shortens_a_pause_to_the_threshold_and_removes_unused_clients() {
        let shrinker =
            shrink_fully("expiry/gc-pause", "token-lua", Property::NoOverrun, CaseChoices::Recorded(Vec::new()));
        let scenario = &shrinker.best().scenario;
        assert_eq!((scenario.clients.len(), scenario.faults.len()), (1, 1), "{}", scenario.to_toml());
        // At the fixed point, no further simplification is accepted.
        assert!(simplifications(shrinker.best(), shrinker.property).iter().all(|simpler| !shrinker.accepts(simpler)));
        // The lease expires at 10.001 s and the pause starts at 2 s, so 8.001 s is the longest safe pause.
        assert!(scenario.to_toml().contains("\"8.002s\""), "{}", scenario.to_toml());
    }

    #[test]
    fn keeps_both_clients_for_mutual_exclusion() {
        let shrinker =
            shrink_fully("expiry/gc-pause", "token-lua", Property::MutualExclusion, CaseChoices::Recorded(Vec::new()));
        let scenario = &shrinker.best().scenario;
        assert_eq!((scenario.clients.len(), scenario.faults.len()), (2, 1), "{}", scenario.to_toml());
    }

    #[test]
    fn keeps_the_write_step_of_a_missed_job() {
        let shrinker = shrink_fully(
            "jobs/orphaned-uniqueness-lock",
            "setnx",
            Property::ExactlyOnce,
            CaseChoices::Recorded(Vec::new()),
        );
        let scenario = &shrinker.best().scenario;
        assert!(Milestone::Wrote.is_reachable(&scenario.clients[0].steps), "{}", scenario.to_toml());
    }

    #[test]
    fn replaces_a_seed_with_default_choices() {
        let shrinker = shrink_fully("expiry/gc-pause", "token-lua", Property::NoStaleWrite, CaseChoices::Seed(5));
        assert_eq!(shrinker.best().choices, CaseChoices::Recorded(Vec::new()));
    }

    #[test]
    fn rejects_a_run_without_the_violation() {
        let entry = library::find("expiry/gc-pause").expect("a built-in scenario");
        let case = Case { scenario: entry.scenario(), choices: CaseChoices::Recorded(Vec::new()) };
        let lock = locks::find("fenced").expect("built-in lock").clone();
        assert_eq!(Shrinker::new(lock, Property::NoStaleWrite, case).err(), Some(ShrinkError::NoViolation));
    }
}
