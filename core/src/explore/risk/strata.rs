//! Divides runs into strata by their faults, and samples the faults of a run. Faults arrive as a Poisson process.

use rand::Rng;
use rand::distr::weighted::WeightedIndex;
use rand_xoshiro::Xoshiro256PlusPlus;

use super::model::RiskModel;
use super::quantiles::Band;
use super::statistics::poisson;
use crate::scenario::{Fault, FaultKind, FaultTime, Trigger};
use crate::sim::Plan;
use crate::time::Span;
use crate::wire::{ClientId, NodeId};

/// A kind of fault in a risk model.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum FaultSource {
    /// A client pause with a duration from this band.
    Pause(Band),
    /// A failover that takes this long.
    Failover(Span),
    /// A server restart, with its downtime and whether data survives.
    Restart(Span, bool),
}

/// The faults that define a stratum.
#[derive(Clone, Debug, PartialEq)]
pub enum StratumKind {
    /// No fault.
    FaultFree,
    /// Exactly one fault. Each pause band is a separate stratum.
    One(FaultSource),
    /// Two or more faults of any kind. Contains the conditional probabilities of 2, 3, ... faults.
    Several(Vec<f64>),
}

/// A class of runs with similar faults.
#[derive(Clone, Debug, PartialEq)]
pub struct Stratum {
    /// The probability that a run belongs to this stratum.
    pub weight: f64,
    /// The faults in its runs.
    pub kind: StratumKind,
}

/// The expected number of faults per run from each source.
#[derive(Clone, Debug)]
pub(super) struct FaultRates(Vec<(FaultSource, f64)>);

impl FaultRates {
    /// Scales the model's rates to a run of duration `window`.
    pub fn new(model: &RiskModel, plan: &Plan, window: Span) -> FaultRates {
        let seconds = window.0 as f64 / 1e6;
        let mut rates = Vec::new();
        if let Some((rate, quantiles)) = &model.pauses {
            let pauses_per_run = rate * seconds * plan.clients.len() as f64;
            for band in quantiles.bands() {
                rates.push((FaultSource::Pause(band), pauses_per_run * ((band.to - band.from) as f64 / 1e9)));
            }
        }
        if let Some((rate, duration)) = model.failovers
            && plan.is_replicated
        {
            rates.push((FaultSource::Failover(duration), rate * seconds));
        }
        if let Some((rate, duration, data_kept)) = model.restarts {
            rates.push((FaultSource::Restart(duration, data_kept), rate * seconds * plan.nodes.len() as f64));
        }
        rates.retain(|(_, mean)| *mean > 0.0);
        FaultRates(rates)
    }

    /// Returns the expected total number of faults per run.
    pub fn mean(&self) -> f64 {
        self.0.iter().map(|(_, mean)| mean).sum()
    }

    /// Returns the strata. Their weights sum to one.
    pub fn strata(&self) -> Vec<Stratum> {
        let probabilities = poisson(self.mean());
        let mut strata = vec![Stratum { weight: probabilities[0], kind: StratumKind::FaultFree }];
        if let Some(one) = probabilities.get(1).filter(|probability| **probability > 0.0) {
            let share = |mean: f64| one * mean / self.mean();
            strata.extend(
                self.0.iter().map(|(source, mean)| Stratum { weight: share(*mean), kind: StratumKind::One(*source) }),
            );
        }
        let several: f64 = probabilities.iter().skip(2).sum();
        if several > 0.0 && !self.0.is_empty() {
            let conditional = probabilities.iter().skip(2).map(|probability| probability / several);
            strata.push(Stratum { weight: several, kind: StratumKind::Several(conditional.collect()) });
        }
        strata
    }

    /// Samples the faults of one run in a stratum.
    pub fn sample(
        &self,
        kind: &StratumKind,
        model: &RiskModel,
        plan: &Plan,
        window: Span,
        rng: &mut Xoshiro256PlusPlus,
    ) -> Vec<Fault> {
        match kind {
            StratumKind::FaultFree => Vec::new(),
            StratumKind::One(source) => vec![fault(*source, model, plan, window, rng)],
            StratumKind::Several(probabilities) => {
                let counts = WeightedIndex::new(probabilities).expect("the probabilities sum to one");
                let sources = WeightedIndex::new(self.0.iter().map(|(_, mean)| *mean)).expect("the rates are positive");
                let count = 2 + rng.sample(counts);
                let mut faults: Vec<Fault> = (0..count)
                    .map(|_| {
                        let (source, _) = self.0[rng.sample(&sources)];
                        fault(source, model, plan, window, rng)
                    })
                    .collect();
                faults.sort_by_key(|fault| fault.at.delay);
                faults
            }
        }
    }
}

/// Samples a fault with a uniform start time and a uniformly chosen target.
fn fault(source: FaultSource, model: &RiskModel, plan: &Plan, window: Span, rng: &mut Xoshiro256PlusPlus) -> Fault {
    let delay = Span(rng.random_range(0..window.0));
    // Sampling `u64` instead of `usize` keeps the result independent of the pointer width.
    let mut random_index = |count: usize| rng.random_range(0..count.max(1) as u64);
    let kind = match source {
        FaultSource::Pause(band) => {
            let client = ClientId(random_index(plan.clients.len()) as u16);
            let duration = model.pauses.as_ref().map(|(_, quantiles)| quantiles.sample(band, rng));
            FaultKind::Pause { client, worker_only: false, duration }
        }
        FaultSource::Failover(after) => {
            let replicas: Vec<usize> = (0..plan.nodes.len()).filter(|node| plan.nodes[*node].is_replica).collect();
            let to = replicas.get(random_index(replicas.len()) as usize).copied().unwrap_or(0);
            plan.failover_fault(NodeId(to as u8), after)
        }
        FaultSource::Restart(duration, data_kept) => {
            let node = NodeId(random_index(plan.nodes.len()) as u8);
            FaultKind::Down { node, restart: Some(duration), data_kept: Some(data_kept) }
        }
    };
    Fault { kind, at: FaultTime { trigger: Trigger::Start, occurrence: 1, delay } }
}
