//! Divides runs into strata by their faults, and samples the faults of a run. Faults arrive as a Poisson process.

use rand::Rng;
use rand::distr::weighted::WeightedIndex;
use rand_xoshiro::Xoshiro256PlusPlus;

use super::model::Model;
use super::quantiles::Band;
use super::statistics::poisson;
use crate::scenario::{Fault, FaultKind, Moment, Trigger};
use crate::sim::Plan;
use crate::time::Span;
use crate::wire::{ClientId, NodeId};

/// A kind of fault in a risk model.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Strike {
    /// A client pause with a duration from this band.
    Pause(Band),
    /// A failover that takes this long.
    Failover(Span),
    /// A server restart, with its downtime and whether data survives.
    Restart(Span, bool),
}

/// The faults that define a stratum.
#[derive(Clone, Debug, PartialEq)]
pub enum Kind {
    /// No fault.
    Nothing,
    /// Exactly one fault. Each pause band is a separate stratum.
    One(Strike),
    /// Two or more faults of any kind. Contains the conditional probabilities of 2, 3, ... faults.
    Several(Vec<f64>),
}

/// A class of runs with similar faults.
#[derive(Clone, Debug, PartialEq)]
pub struct Stratum {
    /// The probability that a run belongs to this stratum.
    pub weight: f64,
    /// The faults in its runs.
    pub kind: Kind,
}

/// The expected number of faults per run from each source.
#[derive(Clone, Debug)]
pub(super) struct Strikes(Vec<(Strike, f64)>);

impl Strikes {
    /// Scales the model's rates to a run of duration `window`.
    pub fn new(model: &Model, plan: &Plan, window: Span) -> Strikes {
        let seconds = window.0 as f64 / 1e6;
        let mut all = Vec::new();
        if let Some((rate, quantiles)) = &model.pauses {
            let each = rate * seconds * plan.clients.len() as f64;
            for band in quantiles.bands() {
                all.push((Strike::Pause(band), each * ((band.to - band.from) as f64 / 1e9)));
            }
        }
        if let Some((rate, takes)) = model.failovers
            && plan.is_replicated
        {
            all.push((Strike::Failover(takes), rate * seconds));
        }
        if let Some((rate, takes, data_kept)) = model.restarts {
            all.push((Strike::Restart(takes, data_kept), rate * seconds * plan.nodes.len() as f64));
        }
        all.retain(|(_, mean)| *mean > 0.0);
        Strikes(all)
    }

    /// Returns the expected total number of faults per run.
    pub fn mean(&self) -> f64 {
        self.0.iter().map(|(_, mean)| mean).sum()
    }

    /// Returns the strata. Their weights sum to one.
    pub fn strata(&self) -> Vec<Stratum> {
        let chances = poisson(self.mean());
        let mut strata = vec![Stratum { weight: chances[0], kind: Kind::Nothing }];
        if let Some(one) = chances.get(1).filter(|chance| **chance > 0.0) {
            let share = |mean: f64| one * mean / self.mean();
            strata
                .extend(self.0.iter().map(|(strike, mean)| Stratum { weight: share(*mean), kind: Kind::One(*strike) }));
        }
        let several: f64 = chances.iter().skip(2).sum();
        if several > 0.0 && !self.0.is_empty() {
            let conditional = chances.iter().skip(2).map(|chance| chance / several);
            strata.push(Stratum { weight: several, kind: Kind::Several(conditional.collect()) });
        }
        strata
    }

    /// Samples the faults of one run in a stratum.
    pub fn draw(
        &self,
        kind: &Kind,
        model: &Model,
        plan: &Plan,
        window: Span,
        generator: &mut Xoshiro256PlusPlus,
    ) -> Vec<Fault> {
        match kind {
            Kind::Nothing => Vec::new(),
            Kind::One(strike) => vec![fault(*strike, model, plan, window, generator)],
            Kind::Several(chances) => {
                let counts = WeightedIndex::new(chances).expect("the probabilities sum to one");
                let sources = WeightedIndex::new(self.0.iter().map(|(_, mean)| *mean)).expect("the rates are positive");
                let count = 2 + generator.sample(counts);
                let mut faults: Vec<Fault> = (0..count)
                    .map(|_| {
                        let (strike, _) = self.0[generator.sample(&sources)];
                        fault(strike, model, plan, window, generator)
                    })
                    .collect();
                faults.sort_by_key(|fault| fault.at.plus);
                faults
            }
        }
    }
}

/// Samples a fault with a uniform start time and a uniformly chosen target.
fn fault(strike: Strike, model: &Model, plan: &Plan, window: Span, generator: &mut Xoshiro256PlusPlus) -> Fault {
    let plus = Span(generator.random_range(0..window.0));
    // Sampling `u64` instead of `usize` keeps the result independent of the pointer width.
    let mut one_of = |count: usize| generator.random_range(0..count.max(1) as u64);
    let kind = match strike {
        Strike::Pause(band) => {
            let client = ClientId(one_of(plan.clients.len()) as u16);
            let length = model.pauses.as_ref().map(|(_, quantiles)| quantiles.draw(band, generator));
            FaultKind::Pause { client, task: false, length }
        }
        Strike::Failover(after) => {
            let replicas: Vec<usize> = (0..plan.nodes.len()).filter(|node| plan.nodes[*node].is_replica).collect();
            let to = replicas.get(one_of(replicas.len()) as usize).copied().unwrap_or(0);
            FaultKind::Failover { to: NodeId(to as u8), after }
        }
        Strike::Restart(takes, data_kept) => {
            let node = NodeId(one_of(plan.nodes.len()) as u8);
            FaultKind::Down { node, restart: Some(takes), data_kept: Some(data_kept) }
        }
    };
    Fault { kind, at: Moment { trigger: Trigger::Start, occurrence: 1, plus } }
}
//@ Strike FaultSource, strike source, Kind StratumKind, Nothing FaultFree, Strikes FaultRates, all rates, each pauses_per_run, takes duration, chances probabilities, chance probability, draw sample, generator rng, plus offset, one_of random_index, length duration
