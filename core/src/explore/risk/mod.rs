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

pub use messages::shown;
pub use model::{Model, SECONDS_OF_A_YEAR};
pub use quantiles::{Band, Quantiles};
pub use statistics::{Count, Estimate, decades, wilson};
pub use strata::{Kind, Stratum, Strike};

use super::sink::Onlooker;
use super::{Adversity, Answer, Search};
use crate::check::{Judge, Property};
use crate::choices::{Choices, Taken};
use crate::history::{EndReason, Event, GrantEvent, What};
use crate::i18n::Text;
use crate::locks;
use crate::scenario::{Fault, LinkSetting, Scenario};
use crate::sim::{self, Allowance, FaultClass, Lengths, Plan, Recorder, World};
use crate::time::{Span, Time};
use strata::Strikes;

/// The step limit for each sampled run.
const MOST_STEPS: u64 = 50_000;

/// The state limit for the search that tries to rule out a stratum.
const MOST_STATES: usize = 100_000;

/// The limit on the expected number of faults per run. The method assumes that faults are rare.
const MOST_STRIKES: f64 = 500.0;

/// An incompatibility between a scenario, a lock and a risk model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoRisk {
    /// A description of the problem.
    pub why: Text,
}

/// 2^64 divided by the golden ratio. Its multiples form a low-discrepancy sequence.
const GOLDEN: u64 = 0x9e37_79b9_7f4a_7c15;

/// Samples runs of a scenario under a risk model.
///
/// Methods identify a property by its index in [`Sampler::properties`].
#[derive(Clone, Debug)]
pub struct Risk {
    plan: Plan,
    model: Model,
    properties: Vec<Property>,
    strikes: Strikes,
    strata: Vec<Stratum>,
    scenario: Scenario,
    lock: locks::Kind,
    /// Whether a search ruled out a violation, by stratum and property. Computed lazily, since sampling does not need
    /// it.
    excluded: OnceLock<Vec<Vec<bool>>>,
    delays: Option<Arc<[(u32, u32)]>>,
    seeds: u64,
    window: Span,
    acquisitions: u64,
}

/// The counts from a set of runs. Tallies can be added in any order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// The number of runs in each stratum.
    pub runs: Vec<u64>,
    /// The number of violating runs, by stratum and property.
    pub broken: Vec<Vec<u64>>,
    /// The lowest-numbered violating run for each property.
    pub first: Vec<Option<u64>>,
    /// The number of runs that hit the step limit.
    pub endless: u64,
}

/// The inputs that reproduce a sampled run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Drawn {
    /// The sampled faults.
    pub faults: Vec<Fault>,
    /// The non-default choices.
    pub taken: Vec<Taken>,
    /// The latency range that the choices refer to, or `None` for the scenario's latency.
    pub latency: Option<(Span, Span)>,
}

impl Risk {
    /// Creates a sampler. The model's faults replace those of the scenario.
    ///
    /// # Errors
    ///
    /// Fails if the lock is incompatible, the fault-free run has no acquisition, or more than 500 faults are expected
    /// per run.
    pub fn new(
        scenario: &Scenario,
        lock: &locks::Kind,
        model: Model,
        properties: &[Property],
        seed: u64,
    ) -> Result<Risk, NoRisk> {
        let scenario = Scenario { faults: Vec::new(), ..scenario.clone() };
        let mut plan = Plan::new(&scenario, lock).map_err(|error| NoRisk { why: error.why })?;
        plan.order_is_chosen = true;
        if let Some(latency) = &model.latency {
            let whole = latency.whole();
            plan.network.default =
                LinkSetting { latency: whole.least, latency_max: whole.most, ..plan.network.default };
        }
        let delays = model.latency.as_ref().map(|latency| Arc::from(latency.table()));
        let (acquisitions, window) = plain_run(&plan);
        if acquisitions == 0 || window == Span::ZERO {
            return Err(messages::no_acquisition());
        }
        let strikes = Strikes::new(&model, &plan, window);
        if strikes.mean() > MOST_STRIKES {
            return Err(messages::too_many_faults(MOST_STRIKES as u64, window));
        }
        let strata = strikes.strata();
        let seeds = Xoshiro256PlusPlus::seed_from_u64(seed).random();
        let properties = properties.to_vec();
        let (lock, excluded) = (lock.clone(), OnceLock::new());
        Ok(Risk {
            plan,
            model,
            properties,
            strikes,
            strata,
            scenario,
            lock,
            excluded,
            delays,
            seeds,
            window,
            acquisitions,
        })
    }

    /// Returns the strata.
    pub fn strata(&self) -> &[Stratum] {
        &self.strata
    }

    /// Returns whether a search ruled out violations of a property in a stratum.
    pub fn is_excluded(&self, stratum: usize, place: usize) -> bool {
        self.excluded()[stratum][place]
    }

    fn excluded(&self) -> &[Vec<bool>] {
        self.excluded.get_or_init(|| {
            let is_fixed = !has_chances(&self.plan);
            let of_one = |stratum: &Stratum| match is_fixed {
                true => excluded(&self.scenario, &self.lock, &stratum.kind, &self.properties),
                false => vec![false; self.properties.len()],
            };
            self.strata.iter().map(of_one).collect()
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
    pub fn tally(&self) -> Tally {
        let strata = self.strata.len();
        Tally {
            runs: vec![0; strata],
            broken: vec![vec![0; self.properties.len()]; strata],
            first: vec![None; self.properties.len()],
            endless: 0,
        }
    }

    /// Returns whether a tally has the right dimensions, which is not guaranteed for one read from a file.
    pub fn has_tally(&self, tally: &Tally) -> bool {
        let (strata, properties) = (self.strata.len(), self.properties.len());
        tally.runs.len() == strata
            && tally.broken.len() == strata
            && tally.broken.iter().all(|broken| broken.len() == properties)
            && tally.first.len() == properties
    }

    /// Simulates the runs with these numbers and counts their violations.
    pub fn sample(&self, runs: Range<u64>) -> Tally {
        let mut tally = self.tally();
        for index in runs {
            let (_, mut world) = self.world(index, Onlooker::new(self.judge()));
            let Ok(end) = world.play(MOST_STEPS);
            let stratum = self.stratum(index);
            tally.runs[stratum] += 1;
            tally.endless += u64::from(end == EndReason::Bound);
            let judge = &world.sink().judge;
            for (place, property) in self.properties.iter().enumerate() {
                if judge.broken().any(|broken| broken == *property) {
                    tally.broken[stratum][place] += 1;
                    tally.first[place].get_or_insert(index);
                }
            }
        }
        tally
    }

    /// Returns the faults and choices of one run.
    pub fn drawn(&self, index: u64) -> Drawn {
        let (faults, mut world) = self.world(index, Onlooker::new(self.judge()));
        let Ok(_) = world.play(MOST_STEPS);
        let latency = self.model.latency.as_ref().map(|latency| (latency.whole().least, latency.whole().most));
        Drawn { faults, taken: world.choices().taken().to_vec(), latency }
    }

    /// Estimates the probability that a run violates a property.
    pub fn of_a_run(&self, tally: &Tally, place: usize) -> Estimate {
        statistics::stratified(&self.counts(tally, place))
    }

    /// Returns the stratum that could hide the most unobserved risk, if any could.
    pub fn least_known(&self, tally: &Tally, place: usize) -> Option<usize> {
        let unseen = self.counts(tally, place).into_iter().map(Count::unseen).enumerate();
        unseen
            .filter(|(_, most)| *most > 0.0)
            .max_by(|(_, one), (_, other)| one.total_cmp(other))
            .map(|(index, _)| index)
    }

    fn counts(&self, tally: &Tally, place: usize) -> Vec<Count> {
        let count = |(stratum, known): (usize, &Stratum)| Count {
            weight: known.weight,
            runs: tally.runs[stratum],
            seen: tally.broken[stratum][place],
            excluded: self.is_excluded(stratum, place),
        };
        self.strata.iter().enumerate().map(count).collect()
    }

    /// Estimates the probability of a violation per acquisition.
    pub fn of_an_acquisition(&self, tally: &Tally, place: usize) -> Estimate {
        self.of_a_run(tally, place).times(1.0 / self.acquisitions as f64)
    }

    /// Estimates the number of violations per year.
    pub fn of_a_year(&self, tally: &Tally, place: usize) -> Estimate {
        self.of_an_acquisition(tally, place).times(self.exposed(self.properties[place]))
    }

    /// Returns the acquisitions per year that can violate a property. If that takes two clients, only contended ones
    /// count.
    pub fn exposed(&self, property: Property) -> f64 {
        let share = if property.takes_two() { self.model.contended } else { 1.0 };
        self.model.acquisitions * share * SECONDS_OF_A_YEAR
    }

    /// Returns a stratum's fraction of a property's observed risk, from 0 to 1, or `None` if no violation was observed.
    pub fn share(&self, tally: &Tally, stratum: usize, place: usize) -> Option<f64> {
        let part = |index: usize| {
            self.strata[index].weight * tally.broken[index][place] as f64 / tally.runs[index].max(1) as f64
        };
        let whole: f64 = (0..self.strata.len()).map(part).sum();
        (whole > 0.0).then(|| part(stratum) / whole)
    }

    /// Assigns a run to a stratum.
    ///
    /// Even-numbered runs go round-robin, to cover rare strata. Odd-numbered runs are assigned by weight, because
    /// likely strata need many runs for a tight upper bound.
    fn stratum(&self, index: u64) -> usize {
        let turn = index / 2;
        if index.is_multiple_of(2) {
            return (turn % self.strata.len() as u64) as usize;
        }
        let mut place = (turn.wrapping_mul(GOLDEN) >> 11) as f64 / (1_u64 << 53) as f64;
        let falls_here = |stratum: &Stratum| {
            place -= stratum.weight;
            place < 0.0
        };
        self.strata.iter().position(falls_here).unwrap_or(0)
    }

    fn judge(&self) -> Judge {
        Judge::start(&self.plan.header, self.properties.iter().copied())
    }

    fn world<S: sim::Sink>(&self, index: u64, sink: S) -> (Vec<Fault>, World<sim::Model, S>) {
        let mut generator = Xoshiro256PlusPlus::seed_from_u64(self.seeds.wrapping_add(index));
        let kind = &self.strata[self.stratum(index)].kind;
        let faults = self.strikes.draw(kind, &self.model, &self.plan, self.window, &mut generator);
        let seed = generator.random();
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
        let pairs = self.broken.iter_mut().flatten().zip(other.broken.iter().flatten());
        pairs.for_each(|(broken, more)| *broken = broken.saturating_add(*more));
        for (first, other) in self.first.iter_mut().zip(&other.first) {
            *first = [*first, *other].into_iter().flatten().min();
        }
        self.endless = self.endless.saturating_add(other.endless);
    }
}

/// Returns whether latency, loss, duplication or jitter is random. A search tries only the extremes of those.
fn has_chances(plan: &Plan) -> bool {
    let links = std::iter::once(&plan.network.default).chain(plan.network.links.iter().map(|(_, _, link)| link));
    let mut chances = links.map(|link| link.latency_max > link.latency || link.loss_ppm + link.duplicate_ppm > 0);
    chances.any(|chance| chance) || plan.params.iter().any(|params| params.jitter > Span::ZERO)
}

/// Returns, for each property, whether a short search rules out a violation in a stratum.
fn excluded(scenario: &Scenario, lock: &locks::Kind, kind: &Kind, properties: &[Property]) -> Vec<bool> {
    let adversity = match kind {
        Kind::Nothing => Adversity::Placed(Allowance::default(), Lengths::default()),
        Kind::One(Strike::Pause(band)) => Adversity::Placed(
            Allowance::default().with(FaultClass::Pause, 1),
            Lengths::default().between(FaultClass::Pause, band.least, band.most),
        ),
        Kind::One(_) | Kind::Several(_) => return vec![false; properties.len()],
    };
    let Ok(mut search) = Search::against(scenario, lock, adversity, properties) else {
        return vec![false; properties.len()];
    };
    let _ = search.advance(MOST_STATES);
    search.answers().map(|(_, answer)| matches!(answer, Answer::Holds | Answer::NotApplicable)).collect()
}

/// Returns the number of grants in the fault-free run and its duration.
fn plain_run(plan: &Plan) -> (u64, Span) {
    let plan = Arc::new(plan.clone());
    let Ok(mut world) = World::new(plan.clone(), sim::Model::new(plan), Recorder::default(), Choices::scripted());
    let Ok(_) = world.play(MOST_STEPS);
    let events = world.into_sink().events;
    let is_grant = |event: &&Event| matches!(event.what, What::Grant { event: GrantEvent::Granted { .. }, .. });
    let grants = events.iter().filter(is_grant).count();
    (grants as u64, events.last().map_or(Span::ZERO, |event| event.at.since(Time::START)))
}
//@ MOST_STEPS MAX_STEPS, MOST_STATES MAX_STATES, MOST_STRIKES MAX_MEAN_FAULTS, NoRisk RiskError, why reason, Risk Sampler, strikes fault_rates, seeds base_seed, Tally.broken violations, sample.broken violated, broken violations, Tally.first first_violation, endless unfinished, Drawn SampledRun, drawn sampled_run, taken choices, new.whole range, share.whole total, stratum.place position, place property_index, is_fixed is_deterministic, of_one search_stratum, Risk.tally empty_tally, has_tally is_valid_tally, judge checker, of_a_run per_run, of_an_acquisition per_acquisition, of_a_year per_year, least_known most_uncertain_stratum, most bound, one a, known definition, exposed exposed_acquisitions, part contribution, turn round, falls_here contains_position, generator rng, has_chances has_randomness, chances random_links, chance is_random, adversity fault_model, plain_run measure_fault_free_run, unseen unobserved
