//! Measures the time to find a minimal counterexample.

use anyhow::{Context, bail};
use locklab_core::checker::Property;
use locklab_core::scenario::{Scenario, library};
use locklab_core::search::SearchAnswer;
use serde::Serialize;

use crate::case::Case;
use crate::stopwatch::Stopwatch;

/// The fastest of this many rounds is reported. A search that takes over a second runs only once.
const ROUNDS: u32 = 5;

/// The acquire retry intervals; 100 ms is the default. Every retry adds points at which a fault can be injected.
const RETRIES: [&str; 2] = ["1s", "100ms"];

/// A Redlock scenario with two clients and five nodes.
const REDLOCK: &str = include_str!("redlock.toml");

/// The cost of finding one counterexample.
#[derive(Clone, Debug, Serialize)]
pub struct Measurement {
    /// The lock and fault budget.
    pub name: &'static str,
    /// The acquire retry interval.
    pub retry: &'static str,
    /// The number of states explored.
    pub states: u64,
    /// The number of faults in the counterexample.
    pub faults: u32,
    /// The number of non-default scheduling choices in the counterexample.
    pub choices: u32,
    /// CPU time in milliseconds.
    pub millis: f64,
}

/// Measures each case with each retry interval.
pub fn measure() -> anyhow::Result<Vec<Measurement>> {
    let pause = library::find("expiry/gc-pause").context("a built-in scenario")?.scenario();
    let redlock = Scenario::parse("bench/redlock", REDLOCK)?;
    let mut measurements = Vec::new();
    for (name, base, lock, faults) in [
        ("redlock, 5 nodes, clock-step=1", redlock, "redlock", "clock-step=1"),
        ("token-lua, pause=1", pause, "token-lua", "pause=1"),
    ] {
        for retry in RETRIES {
            let mut scenario = base.clone();
            scenario.lock.retry = retry.parse()?;
            let case = Case::new(scenario, lock, faults, Property::MutualExclusion)?;
            measurements.push(measure_case(name, retry, &case)?);
        }
    }
    Ok(measurements)
}

fn measure_case(name: &'static str, retry: &'static str, case: &Case) -> anyhow::Result<Measurement> {
    let mut best: Option<Measurement> = None;
    for _ in 0..ROUNDS {
        let stopwatch = Stopwatch::start();
        let mut search = case.search()?;
        let counterexample = loop {
            let _ = search.advance(1);
            match search.answers().next() {
                Some((_, SearchAnswer::Violated(counterexample))) => break counterexample,
                Some((_, SearchAnswer::Unknown)) => {}
                other => bail!("{name}: expected a counterexample, got {other:?}"),
            }
        };
        let millis = stopwatch.cpu_seconds() * 1_000.0;
        if best.as_ref().is_none_or(|best| millis < best.millis) {
            let states = search.states() as u64;
            let (faults, choices) = (counterexample.cost.faults(), counterexample.cost.choices());
            best = Some(Measurement { name, retry, states, faults, choices, millis });
        }
        if millis > 1_000.0 {
            break;
        }
    }
    best.context("no round was run")
}
