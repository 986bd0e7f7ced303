//! Measures the sampling throughput of `locklab risk` on all cores.

use anyhow::{Context, anyhow, ensure};
use locklab_core::check::Property;
use locklab_core::explore::risk::{RiskModel, Sampler};
use locklab_core::i18n::Text;
use locklab_core::locks;
use locklab_core::scenario::library;
use serde::Serialize;

use crate::stopwatch::Stopwatch;

const RUNS: u64 = 1_000_000;

/// The example risk model from docs/risk.md.
const MODEL: &str = include_str!("../../../docs/models/java-service.toml");

/// The result of the sampling benchmark.
#[derive(Clone, Debug, Serialize)]
pub struct Sample {
    pub runs: u64,
    pub cores: usize,
    /// Wall-clock time.
    pub seconds: f64,
}

/// Samples [`RUNS`] runs on `cores` threads.
pub fn measure(cores: usize) -> anyhow::Result<Sample> {
    let built_in = library::find("expiry/gc-pause").context("a built-in scenario")?;
    let scenario = built_in.scenario();
    let lock = locks::find("token-lua").ok().context("unknown lock")?;
    let model = RiskModel::parse("model", MODEL, |log| Err(Text::same(log)))?;
    let stopwatch = Stopwatch::start();
    let sampler = Sampler::new(&scenario, lock, model, &[Property::MutualExclusion], 1);
    let sampler = sampler.map_err(|error| anyhow!(error.reason.english().to_owned()))?;
    let runs_per_core = RUNS.div_ceil(cores as u64);
    let completed: u64 = std::thread::scope(|scope| {
        let runs = |core: u64| (core * runs_per_core).min(RUNS)..((core + 1) * runs_per_core).min(RUNS);
        let workers: Vec<_> = (0..cores as u64).map(|core| (runs(core), &sampler)).collect();
        let workers: Vec<_> = workers
            .into_iter()
            .map(|(runs, sampler)| {
                scope.spawn(move || sampler.sample(runs).expect("supported commands").runs.iter().sum::<u64>())
            })
            .collect();
        workers.into_iter().map(|worker| worker.join().expect("a run does not panic")).sum()
    });
    ensure!(completed == RUNS, "only {completed} of {RUNS} runs completed");
    Ok(Sample { runs: RUNS, cores, seconds: stopwatch.wall_seconds() })
}
