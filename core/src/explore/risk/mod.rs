//! Estimates the probability of a violation by stratified sampling.
//!
//! A [`RiskModel`] gives the rates and durations of pauses and server failures, and the distribution of latency. Most
//! runs have no fault, so plain Monte Carlo sampling would rarely see a violation. Runs are therefore divided into
//! [strata](Stratum): no fault, one pause from a percentile band, one failover, one restart, or several faults. Each
//! stratum is sampled separately and weighted by its computed probability.
//!
//! If network and retry timing are deterministic, a [`Search`] can rule out violations in the fault-free and
//! single-pause strata. Those strata then add nothing to the upper bound.
//!
//! A run depends only on the seed and its number, so results are independent of threads and execution order.
//!
//! # Limits
//!
//! Fault times are uniform over the run, and independent of each other and of client activity. Client code takes no
//! simulated time, so a sampled pause never falls between a lock's validity check and its return. Use [`Search`] for
//! such cases.

mod messages;
mod model;
mod quantiles;
mod statistics;
mod strata;

use std::ops::Range;
use std::sync::{Arc, OnceLock};

use rand::{Rng, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;
use serde::{Deserialize, Serialize};

pub use messages::format_number;
pub use model::{RiskModel, SECONDS_PER_YEAR};
pub use quantiles::{Band, Quantiles};
pub use statistics::{Estimate, StratumCount, log10_thousandths, wilson};
pub use strata::{FaultSource, Stratum, StratumKind};

use super::sink::CheckerSink;
use super::{Answer, Arrivals, FaultModel, Search, SearchOptions};
use crate::check::{Checker, Coverage, Property};
use crate::choices::{Choice, Choices};
use crate::history::{ClientEvent, EndReason, Event, EventKind, GrantEvent};
use crate::i18n::Text;
use crate::locks;
use crate::scenario::{Fault, LinkSettings, Scenario};
use crate::sim::{self, FaultBudget, FaultClass, FaultDurations, NotApplicable, Plan, Recorder, World};
use crate::time::{Span, Time};
use strata::FaultRates;

/// The step limit for each sampled run.
const MAX_STEPS: u64 = 50_000;

/// The state limit for the search that tries to rule out a stratum.
const MAX_STATES: usize = 100_000;

/// The limit on the expected number of faults per run. The method assumes that faults are rare.
const MAX_MEAN_FAULTS: f64 = 500.0;

/// An incompatibility between a scenario, a lock and a risk model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RiskError {
    /// A description of the problem.
    pub reason: Text,
}

/// 2^64 divided by the golden ratio. Its multiples form a low-discrepancy sequence.
const GOLDEN_RATIO_STEP: u64 = 0x9e37_79b9_7f4a_7c15;

/// Samples runs of a scenario under a risk model.
///
/// Methods identify a property by its index in [`Sampler::properties`].
#[derive(Clone, Debug)]
pub struct Sampler {
    plan: Plan,
    model: RiskModel,
    properties: Vec<Property>,
    fault_rates: FaultRates,
    strata: Vec<Stratum>,
    scenario: Scenario,
    lock: locks::LockSpec,
    /// Whether a search ruled out a violation, by stratum and property. Computed lazily, since sampling does not need
    /// it.
    excluded: OnceLock<Vec<Vec<bool>>>,
    delays: Option<Arc<[(u32, u32)]>>,
    base_seed: u64,
    window: Span,
    acquisitions: u64,
}

/// The counts from a set of runs. Tallies can be added in any order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// The number of runs in each stratum.
    pub runs: Vec<u64>,
    /// The number of violating runs, by stratum and property.
    pub violations: Vec<Vec<u64>>,
    /// The lowest-numbered violating run for each property.
    pub first_violation: Vec<Option<u64>>,
    /// The number of runs that hit the step limit.
    pub unfinished: u64,
    /// What the runs reached.
    pub coverage: Coverage,
}

/// The inputs that reproduce a sampled run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SampledRun {
    /// The sampled faults.
    pub faults: Vec<Fault>,
    /// The non-default choices.
    pub choices: Vec<Choice>,
}

impl Sampler {
    /// Creates a sampler. The model's faults replace those of the scenario.
    ///
    /// # Errors
    ///
    /// Fails if the lock is incompatible, the fault-free run has no acquisition, or more than 500 faults are expected
    /// per run.
    pub fn new(
        scenario: &Scenario,
        lock: &locks::LockSpec,
        model: RiskModel,
        properties: &[Property],
        seed: u64,
    ) -> Result<Sampler, RiskError> {
        let scenario = Scenario { faults: Vec::new(), ..scenario.clone() };
        let mut plan = Plan::new(&scenario, lock).map_err(|error| RiskError { reason: error.reason })?;
        plan.check_decidable(properties).map_err(|error| RiskError { reason: error.reason })?;
        plan.reorders_events = true;
        if let Some(latency) = &model.latency {
            let range = latency.full_range();
            plan.network.default = LinkSettings { latency: range.min, latency_max: range.max, ..plan.network.default };
        }
        let delays = model.latency.as_ref().map(|latency| Arc::from(latency.table()));
        let (acquisitions, window) =
            measure_fault_free_run(&plan).map_err(|error| RiskError { reason: error.reason })?;
        if acquisitions == 0 || window == Span::ZERO {
            return Err(messages::no_acquisition());
        }
        let fault_rates = FaultRates::new(&model, &plan, window);
        if fault_rates.mean() > MAX_MEAN_FAULTS {
            return Err(messages::too_many_faults(MAX_MEAN_FAULTS as u64, window));
        }
        let strata = fault_rates.strata();
        let base_seed = Xoshiro256PlusPlus::seed_from_u64(seed).random();
        let properties = properties.to_vec();
        let (lock, excluded) = (lock.clone(), OnceLock::new());
        Ok(Sampler {
            plan,
            model,
            properties,
            fault_rates,
            strata,
            scenario,
            lock,
            excluded,
            delays,
            base_seed,
            window,
            acquisitions,
        })
    }

    /// Returns the strata.
    pub fn strata(&self) -> &[Stratum] {
        &self.strata
    }

    /// Returns whether a search ruled out violations of a property in a stratum.
    pub fn is_excluded(&self, stratum: usize, property_index: usize) -> bool {
        self.excluded()[stratum][property_index]
    }

    fn excluded(&self) -> &[Vec<bool>] {
        self.excluded.get_or_init(|| {
            let is_deterministic = !has_randomness(&self.plan);
            let search_stratum = |stratum: &Stratum| match is_deterministic {
                true => excluded(&self.scenario, &self.lock, &stratum.kind, &self.properties),
                false => vec![false; self.properties.len()],
            };
            self.strata.iter().map(search_stratum).collect()
        })
    }

    /// Returns the checked properties.
    pub fn properties(&self) -> &[Property] {
        &self.properties
    }

    /// Returns the fault-free plan, with the model's latency.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// Returns the number of acquisitions in the fault-free run.
    pub fn acquisitions(&self) -> u64 {
        self.acquisitions
    }

    /// Returns the duration of the fault-free run. Faults start within this window.
    pub fn window(&self) -> Span {
        self.window
    }

    /// Returns an empty tally.
    pub fn empty_tally(&self) -> Tally {
        let strata = self.strata.len();
        Tally {
            runs: vec![0; strata],
            violations: vec![vec![0; self.properties.len()]; strata],
            first_violation: vec![None; self.properties.len()],
            unfinished: 0,
            coverage: Coverage::default(),
        }
    }

    /// Returns whether a tally has the right dimensions, which is not guaranteed for one read from a file.
    pub fn is_valid_tally(&self, tally: &Tally) -> bool {
        let (strata, properties) = (self.strata.len(), self.properties.len());
        tally.runs.len() == strata
            && tally.violations.len() == strata
            && tally.violations.iter().all(|violations| violations.len() == properties)
            && tally.first_violation.len() == properties
    }

    /// Simulates the runs with these numbers and counts their violations.
    ///
    /// # Errors
    ///
    /// Fails if a run uses a command that is not modelled.
    pub fn sample(&self, runs: Range<u64>) -> Result<Tally, NotApplicable> {
        let mut tally = self.empty_tally();
        for index in runs {
            let (_, mut world) = self.world(index, CheckerSink::new(self.checker()));
            let end = world.run_to_end(MAX_STEPS)?;
            let stratum = self.stratum(index);
            tally.runs[stratum] += 1;
            tally.unfinished += u64::from(end == EndReason::EventLimit);
            let checker = &world.sink().checker;
            checker.add_coverage_to(&mut tally.coverage);
            for (property_index, property) in self.properties.iter().enumerate() {
                if checker.is_violated(*property) {
                    tally.violations[stratum][property_index] += 1;
                    tally.first_violation[property_index].get_or_insert(index);
                }
            }
        }
        Ok(tally)
    }

    /// Returns the faults and choices of one run.
    ///
    /// # Errors
    ///
    /// Fails if a run uses a command that is not modelled.
    pub fn sampled_run(&self, index: u64) -> Result<SampledRun, NotApplicable> {
        let (faults, mut world) = self.world(index, CheckerSink::new(self.checker()));
        world.run_to_end(MAX_STEPS)?;
        Ok(SampledRun { faults, choices: world.choices().recorded().to_vec() })
    }

    /// Estimates the probability that a run violates a property.
    pub fn per_run(&self, tally: &Tally, property_index: usize) -> Estimate {
        statistics::stratified(&self.counts(tally, property_index))
    }

    /// Returns the stratum that could hide the most unobserved risk, if any could.
    pub fn most_uncertain_stratum(&self, tally: &Tally, property_index: usize) -> Option<usize> {
        let unobserved = self.counts(tally, property_index).into_iter().map(StratumCount::unobserved).enumerate();
        unobserved.filter(|(_, bound)| *bound > 0.0).max_by(|(_, a), (_, b)| a.total_cmp(b)).map(|(index, _)| index)
    }

    fn counts(&self, tally: &Tally, property_index: usize) -> Vec<StratumCount> {
        let count = |(stratum, definition): (usize, &Stratum)| StratumCount {
            weight: definition.weight,
            runs: tally.runs[stratum],
            violations: tally.violations[stratum][property_index],
            is_ruled_out: self.is_excluded(stratum, property_index),
        };
        self.strata.iter().enumerate().map(count).collect()
    }

    /// Estimates the probability of a violation per acquisition.
    pub fn per_acquisition(&self, tally: &Tally, property_index: usize) -> Estimate {
        self.per_run(tally, property_index).scale(1.0 / self.acquisitions as f64)
    }

    /// Estimates the number of violations per year.
    pub fn per_year(&self, tally: &Tally, property_index: usize) -> Estimate {
        self.per_acquisition(tally, property_index).scale(self.exposed_acquisitions(self.properties[property_index]))
    }

    /// Returns the acquisitions per year that can violate a property. If that takes two clients, only contended ones
    /// count.
    pub fn exposed_acquisitions(&self, property: Property) -> f64 {
        let share = if property.requires_contention() { self.model.contended } else { 1.0 };
        self.model.acquisitions_per_second * share * SECONDS_PER_YEAR
    }

    /// Returns a stratum's fraction of a property's observed risk, from 0 to 1, or `None` if no violation was observed.
    pub fn share(&self, tally: &Tally, stratum: usize, property_index: usize) -> Option<f64> {
        let contribution = |index: usize| {
            self.strata[index].weight * tally.violations[index][property_index] as f64 / tally.runs[index].max(1) as f64
        };
        let total: f64 = (0..self.strata.len()).map(contribution).sum();
        (total > 0.0).then(|| contribution(stratum) / total)
    }

    /// Assigns a run to a stratum.
    ///
    /// Even-numbered runs go round-robin, to cover rare strata. Odd-numbered runs are assigned by weight, because
    /// likely strata need many runs for a tight upper bound.
    fn stratum(&self, index: u64) -> usize {
        let round = index / 2;
        if index.is_multiple_of(2) {
            return (round % self.strata.len() as u64) as usize;
        }
        let mut position = (round.wrapping_mul(GOLDEN_RATIO_STEP) >> 11) as f64 / (1_u64 << 53) as f64;
        let contains_position = |stratum: &Stratum| {
            position -= stratum.weight;
            position < 0.0
        };
        self.strata.iter().position(contains_position).unwrap_or(0)
    }

    fn checker(&self) -> Checker {
        Checker::new(&self.plan.header, self.properties.iter().copied())
    }

    fn world<S: sim::Sink>(&self, index: u64, sink: S) -> (Vec<Fault>, World<sim::Model, S>) {
        let mut rng = Xoshiro256PlusPlus::seed_from_u64(self.base_seed.wrapping_add(index));
        let kind = &self.strata[self.stratum(index)].kind;
        let faults = self.fault_rates.sample(kind, &self.model, &self.plan, self.window, &mut rng);
        let seed = rng.random();
        let choices = match &self.delays {
            Some(delays) => Choices::sampled(seed, delays.clone()),
            None => Choices::seeded(seed),
        };
        let plan = Arc::new(Plan { faults: faults.clone(), ..self.plan.clone() });
        let Ok(world) = World::new(plan.clone(), sim::Model::new(plan), sink, choices);
        (faults, world)
    }
}

impl Tally {
    /// Adds another tally from the same sampler.
    pub fn add(&mut self, other: &Tally) {
        self.runs.iter_mut().zip(&other.runs).for_each(|(runs, more)| *runs = runs.saturating_add(*more));
        let pairs = self.violations.iter_mut().flatten().zip(other.violations.iter().flatten());
        pairs.for_each(|(violations, more)| *violations = violations.saturating_add(*more));
        for (first, other) in self.first_violation.iter_mut().zip(&other.first_violation) {
            *first = [*first, *other].into_iter().flatten().min();
        }
        self.unfinished = self.unfinished.saturating_add(other.unfinished);
        self.coverage.add(&other.coverage);
    }
}

/// Returns whether latency, loss, duplication or jitter is random. A search tries only the extremes of those.
fn has_randomness(plan: &Plan) -> bool {
    plan.network.is_random() || plan.params.iter().any(|params| params.jitter > Span::ZERO)
}

/// Returns, for each property, whether a short search rules out a violation in a stratum.
fn excluded(scenario: &Scenario, lock: &locks::LockSpec, kind: &StratumKind, properties: &[Property]) -> Vec<bool> {
    let fault_model = match kind {
        StratumKind::FaultFree => FaultModel::Searched(FaultBudget::default(), FaultDurations::default()),
        StratumKind::One(FaultSource::Pause(band)) => FaultModel::Searched(
            FaultBudget::default().with(FaultClass::Pause, 1),
            FaultDurations::default().with_range(FaultClass::Pause, band.min, band.max),
        ),
        StratumKind::One(_) | StratumKind::Several(_) => return vec![false; properties.len()],
    };
    // The samples have the scenario's start times.
    let options = SearchOptions::new(fault_model, Arrivals::Scripted);
    let Ok(mut search) = Search::with_options(scenario, lock, options, properties) else {
        return vec![false; properties.len()];
    };
    let _ = search.advance(MAX_STATES);
    search.answers().map(|(_, answer)| matches!(answer, Answer::Holds | Answer::NotTested)).collect()
}

/// Returns the number of grants in the fault-free run and its duration.
fn measure_fault_free_run(plan: &Plan) -> Result<(u64, Span), NotApplicable> {
    let has_grants = plan.header.untracked().is_none();
    let plan = Arc::new(plan.clone());
    let Ok(mut world) = World::new(plan.clone(), sim::Model::new(plan), Recorder::default(), Choices::defaults());
    world.run_to_end(MAX_STEPS)?;
    let events = world.into_sink().events;
    let is_grant = |event: &&Event| match event.kind {
        EventKind::Grant { event: GrantEvent::Granted { .. }, .. } => has_grants,
        EventKind::Client { event: ClientEvent::Entered { .. }, .. } => !has_grants,
        _ => false,
    };
    let grants = events.iter().filter(is_grant).count();
    Ok((grants as u64, events.last().map_or(Span::ZERO, |event| event.at.since(Time::START))))
}
