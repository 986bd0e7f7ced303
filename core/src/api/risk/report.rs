//! The result of a risk estimate.

use serde::{Deserialize, Serialize};

use super::RiskJob;
use crate::api::{CoverageReport, Error, StopReason, properties::are_tested};
use crate::check::Property;
use crate::explore::risk::{Estimate, Tally};
use crate::i18n::Text;
use crate::replay::{ChoiceSpec, ReplayCode};
use crate::scenario::{Execution, Scenario};
use crate::time::Span;

/// The estimated violation rates of one scenario with one lock.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RiskReport {
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's title.
    pub title: Text,
    /// The lock's canonical name.
    pub lock: String,
    /// The model's title. May be empty.
    pub model: String,
    /// The origin of the model's data. May be empty.
    pub source: String,
    /// The number of runs in the main sample, which uses the scenario's own TTL.
    pub runs: u64,
    /// The number of runs requested, which can exceed `runs` if the job was stopped.
    pub requested_runs: u64,
    /// The number of runs that hit the step limit.
    pub unfinished_runs: u64,
    /// The random seed.
    pub seed: u64,
    /// The number of acquisitions in a fault-free run.
    pub acquisitions_per_run: u64,
    /// The duration of a fault-free run.
    #[serde(rename = "run_micros")]
    pub run_duration: Span,
    /// Whether the model's failovers were ignored because the scenario has no replicas.
    pub failovers_ignored: bool,
    /// Whether sampling finished and tested the properties.
    pub conclusive: bool,
    /// The coverage of the main sample. It omits the faults, which `strata` lists.
    pub coverage: CoverageReport,
    /// The estimates, in the order of the request.
    pub properties: Vec<PropertyRisk>,
    /// The main sample, broken down by the faults in a run.
    pub strata: Vec<StratumReport>,
    /// The reason why sampling stopped early, if it did.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<StopReason>,
}

/// The estimates for one property.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PropertyRisk {
    /// The checked property.
    pub property: Property,
    /// Whether any sampled run reached the property's precondition. If none did, the estimates mean nothing.
    pub tested: bool,
    /// The probability of a violation per acquisition.
    pub acquisition: Estimate,
    /// The expected number of violations per year.
    pub year: Estimate,
    /// The acquisitions per year that can violate the property.
    pub acquisitions_per_year: u64,
    /// The estimate at increasing sample sizes.
    pub convergence: Vec<ConvergencePoint>,
    /// The estimate at increasing TTLs. Empty if no alternative TTL was sampled.
    pub ttl: Vec<TtlPoint>,
    /// The index in [`RiskReport::strata`] of the stratum in which sampling could have missed the most risk.
    pub most_uncertain_stratum: Option<usize>,
    /// The first sampled run that violates the property, if any.
    pub replay_code: Option<ReplayCode>,
}

/// An intermediate estimate.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConvergencePoint {
    /// The number of runs so far.
    pub runs: u64,
    /// The probability of a violation per acquisition.
    pub acquisition: Estimate,
}

/// The estimate for one TTL.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct TtlPoint {
    /// The TTL in microseconds.
    pub micros: u64,
    /// The probability of a violation per acquisition.
    pub acquisition: Estimate,
}

/// The results of one stratum: a class of runs with the same kinds of faults, which is sampled separately.
///
/// Its vectors are parallel to [`RiskReport::properties`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StratumReport {
    /// A description of the faults in the stratum's runs.
    pub title: Text,
    /// The probability that a run belongs to the stratum.
    pub weight: f64,
    /// The number of sampled runs.
    pub runs: u64,
    /// The number of runs that violated each property.
    pub violations: Vec<u64>,
    /// The stratum's fraction of each property's observed risk, from 0 to 1.
    pub shares: Vec<f64>,
    /// Whether an exhaustive search ruled out a violation of each property.
    pub excluded: Vec<bool>,
}

impl RiskReport {
    pub(super) fn new(
        job: &RiskJob,
        main: &[Tally],
        other_ttls: &[Tally],
        stopped: Option<StopReason>,
    ) -> Result<Self, Error> {
        let sampler = &job.main;
        let mut total = sampler.empty_tally();
        main.iter().for_each(|stage| total.add(stage));
        let indices = || 0..sampler.properties().len();
        let is_tested = |index: usize| {
            total.first_violation[index].is_some() || total.coverage.has_tested(sampler.properties()[index])
        };
        let tested: Vec<Property> =
            indices().filter(|index| is_tested(*index)).map(|index| sampler.properties()[index]).collect();
        let properties = indices().map(|index| {
            let property = sampler.properties()[index];
            let acquisition = sampler.per_acquisition(&total, index);
            Ok(PropertyRisk {
                property,
                tested: is_tested(index),
                acquisition,
                year: sampler.per_year(&total, index),
                acquisitions_per_year: sampler.exposed_acquisitions(property) as u64,
                convergence: convergence(job, main, index),
                ttl: ttl_curve(job, other_ttls, index, acquisition),
                most_uncertain_stratum: sampler.most_uncertain_stratum(&total, index),
                replay_code: total.first_violation[index].map_or(Ok(None), |run| replay_code(job, run))?,
            })
        });
        let strata = sampler.strata().iter().enumerate().map(|(index, stratum)| StratumReport {
            title: stratum.kind.title(),
            weight: stratum.weight,
            runs: total.runs[index],
            violations: total.violations[index].clone(),
            shares: indices().map(|property| sampler.share(&total, index, property).unwrap_or(0.0)).collect(),
            excluded: indices().map(|property| sampler.is_excluded(index, property)).collect(),
        });
        let execution = Execution::Sampling { replaces_latency: job.model.latency.is_some() };
        Ok(RiskReport {
            scenario: job.loaded.scenario.name.to_string(),
            title: job.loaded.scenario.title.clone(),
            lock: job.lock.name.to_string(),
            model: job.model.title.clone(),
            source: job.model.source.clone(),
            runs: total.runs.iter().sum(),
            requested_runs: job.runs,
            unfinished_runs: total.unfinished,
            seed: job.seed,
            acquisitions_per_run: sampler.acquisitions(),
            run_duration: sampler.window(),
            failovers_ignored: job.model.failovers.is_some() && !sampler.plan().is_replicated,
            conclusive: stopped.is_none() && are_tested(&job.requested, &tested),
            coverage: CoverageReport::new(&total.coverage, &sampler.plan().header)
                .with_ignored(job.loaded.ignored_settings(&job.lock, execution)),
            properties: properties.collect::<Result<_, Error>>()?,
            strata: strata.collect(),
            stopped,
        })
    }

    /// Returns the stratum that makes an estimate most imprecise, and a sample size that would make it precise.
    ///
    /// At that size, the bound on the risk that sampling could have missed drops to the observed risk. The size is
    /// rounded up to one significant digit. Returns `None` if no estimate with an observed risk is imprecise.
    pub fn suggested_runs(&self) -> Option<(&StratumReport, u64)> {
        let imprecise = self.properties.iter().filter(|risk| risk.acquisition.is_imprecise());
        let factors =
            imprecise.filter_map(|risk| Some((risk, risk.acquisition.unobserved / risk.acquisition.probability?)));
        let (risk, factor) = factors.max_by(|(_, left), (_, right)| left.total_cmp(right))?;
        let runs = ((self.runs as f64 * factor) as u64).max(1);
        let rounded = runs.checked_next_multiple_of(10_u64.pow(runs.ilog10())).unwrap_or(runs);
        Some((&self.strata[risk.most_uncertain_stratum?], rounded))
    }
}

fn convergence(job: &RiskJob, stages: &[Tally], property: usize) -> Vec<ConvergencePoint> {
    let mut sum = job.main.empty_tally();
    let points = stages.iter().map(|stage| {
        sum.add(stage);
        ConvergencePoint { runs: sum.runs.iter().sum(), acquisition: job.main.per_acquisition(&sum, property) }
    });
    points.collect()
}

fn ttl_curve(job: &RiskJob, tallies: &[Tally], property: usize, main_estimate: Estimate) -> Vec<TtlPoint> {
    let mut curve = Vec::new();
    for ((ttl, sampler), tally) in job.other_ttls.iter().zip(tallies) {
        curve.push(TtlPoint { micros: ttl.0, acquisition: sampler.per_acquisition(tally, property) });
    }
    if !curve.is_empty() {
        curve.push(TtlPoint { micros: job.loaded.scenario.lock.ttl.0, acquisition: main_estimate });
        curve.sort_by_key(|point| point.micros);
    }
    curve
}

/// Repeats a sampled run as an ordinary run, and returns its replay code.
fn replay_code(job: &RiskJob, run: u64) -> Result<Option<ReplayCode>, Error> {
    let sampled = job.main.sampled_run(run)?;
    let network = job.main.plan().network.clone();
    let scenario = Scenario { faults: sampled.faults, network, ..job.loaded.scenario.clone() };
    let loaded = job.loaded.with_changes(scenario, &job.lock);
    Ok(loaded.run(&job.lock, ChoiceSpec::Recorded(sampled.choices))?.replay_code().cloned())
}
