//! Estimates how much lag a wall-clock run tolerates.
//!
//! The scenario is simulated with random message delays and late faults. The tolerance is the largest delay that leaves
//! the outcome unchanged. A time scale that leaves less than 100 ms of tolerance is rejected.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use locklab_core::check::check;
use locklab_core::choices::Choices;
use locklab_core::history::{EndReason, History};
use locklab_core::locks::LockSpec;
use locklab_core::scenario::{Expectation, Scenario};
use locklab_core::sim::{Model, Plan, Recorder, Run, World};
use locklab_core::time::Span;
use locklab_core::tr;

use super::transform::Transform;
use crate::error::LiveError;

/// The number of simulated runs per candidate delay.
const TRIALS: u64 = 8;

const CANDIDATE_DELAYS_MS: [u64; 10] = [1_000, 500, 200, 100, 50, 20, 10, 5, 2, 1];

/// A simulation that exceeds this many steps is treated as nonterminating.
const MAX_STEPS: u64 = 20_000;

/// The tolerance that a time scale above 1 must leave.
const MIN_SCALED_TOLERANCE_MS: u64 = 100;

/// The time scales to suggest when the requested one is too high.
const SCALES: [u32; 8] = [500, 200, 100, 50, 20, 10, 5, 2];

/// A run's outcome is the set of its violated property ids, plus this marker if the run meets its expectation.
const MEETS_EXPECTATION: &str = "expect";

/// The outcome marker for a run that hits the step limit.
const NONTERMINATING: &str = "time_limit";

/// The reference for deciding whether a wall-clock run is trustworthy.
#[derive(Clone, Debug)]
pub struct Margin {
    /// The largest lag that does not change the outcome.
    pub tolerance: Duration,
    /// The outcome of the simulation.
    outcome: BTreeSet<&'static str>,
}

impl Margin {
    /// The margin of a virtual-clock run, which lag cannot affect.
    pub const UNLIMITED: Margin = Margin { tolerance: Duration::MAX, outcome: BTreeSet::new() };

    /// Returns whether a run has the simulation's outcome. Such a run is accepted regardless of its lag.
    pub fn agrees(&self, scenario: &Scenario, lock: &LockSpec, run: &Run) -> bool {
        run_outcome(scenario, lock, &run.history, run.end) == self.outcome
    }
}

/// Computes the margin of a scenario at a time scale.
///
/// Fails if `scale` is above 1 and leaves too little tolerance. At scale 1, the tolerance can be zero.
pub fn margin(scenario: &Scenario, scale: u32, lock: &LockSpec, choices: &Choices) -> Result<Margin, LiveError> {
    let outcome = simulate_outcome(scenario, lock, choices.clone())?;
    let tolerance_at = |scale| find_tolerance(scenario, scale, lock, choices, &outcome);
    let tolerance = match tolerance_at(scale)? {
        Ok(tolerance) => tolerance,
        Err(_) if scale == 1 => Duration::ZERO,
        Err(changed) => {
            let mut slower = SCALES.into_iter().filter(|slower| *slower < scale);
            return Err(too_fast(scale, changed, slower.find(|slower| matches!(tolerance_at(*slower), Ok(Ok(_))))));
        }
    };
    Ok(Margin { tolerance, outcome })
}

/// Returns the tolerance at `scale`. The inner error is the part of the outcome that even the smallest delay changes.
fn find_tolerance(
    scenario: &Scenario,
    scale: u32,
    lock: &LockSpec,
    choices: &Choices,
    expected: &BTreeSet<&'static str>,
) -> Result<Result<Duration, &'static str>, LiveError> {
    let mut scaled = scenario.clone();
    Transform { scale, prefix: None, merges_nodes: false }.apply(&mut scaled);
    let first_difference = |actual: BTreeSet<&'static str>| expected.symmetric_difference(&actual).next().copied();
    let mut changed = first_difference(simulate_outcome(&scaled, lock, choices.clone())?);
    if changed.is_none() {
        for millis in CANDIDATE_DELAYS_MS.into_iter().filter(|millis| scale == 1 || *millis >= MIN_SCALED_TOLERANCE_MS)
        {
            let variants = [0, millis]
                .map(|fault_delay| with_delays(&scaled, Span::from_millis(millis), Span::from_millis(fault_delay)));
            let trials = (1..=TRIALS).zip(variants.iter().cycle());
            let outcomes = trials.map(|(seed, delayed)| simulate_outcome(delayed, lock, Choices::seeded(seed)));
            changed = outcomes.collect::<Result<Vec<_>, _>>()?.into_iter().find_map(first_difference);
            if changed.is_none() {
                return Ok(Ok(Duration::from_millis(millis)));
            }
        }
    }
    Ok(changed.map_or(Ok(Duration::ZERO), Err))
}

/// Adds up to `max_delay` of random latency to messages, and postpones timed faults by `fault_delay`.
fn with_delays(scenario: &Scenario, max_delay: Span, fault_delay: Span) -> Scenario {
    let mut delayed = scenario.clone();
    for trigger in delayed.faults.iter_mut().map(|fault| &mut fault.at).filter(|trigger| trigger.delay > Span::ZERO) {
        trigger.delay += fault_delay;
    }
    let links = delayed.network.links.iter_mut().map(|(_, _, link)| link);
    for link in std::iter::once(&mut delayed.network.default).chain(links) {
        link.latency_max = link.latency_max.max(link.latency) + max_delay;
    }
    delayed
}

fn too_fast(scale: u32, changed: &str, slower: Option<u32>) -> LiveError {
    let changed = match changed {
        MEETS_EXPECTATION => tr!("the outcome", "运行结果"),
        NONTERMINATING => tr!("whether the run terminates", "运行能否结束"),
        property => tr!("the verdict on {property}", "{property} 的结论", property),
    };
    let suggestion = match slower {
        Some(scale) => tr!("use --time-scale {scale}", "请用 --time-scale {scale}", scale),
        None => tr!("omit --time-scale", "请去掉 --time-scale"),
    };
    LiveError::NotApplicable(tr!(
        "at {scale}x speed, a message delay of {millis} ms would change {changed}; {suggestion}",
        "在 {scale} 倍速下，消息延迟 {millis} 毫秒就会改变{changed}；{suggestion}",
        scale,
        millis = MIN_SCALED_TOLERANCE_MS,
        changed,
        suggestion
    ))
}

fn simulate_outcome(
    scenario: &Scenario,
    lock: &LockSpec,
    choices: Choices,
) -> Result<BTreeSet<&'static str>, LiveError> {
    let plan = Arc::new(Plan::new(scenario, lock).map_err(|rejection| LiveError::NotApplicable(rejection.reason))?);
    let header = plan.header.clone();
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan), Recorder::default(), choices);
    let end = world.run_to_end(MAX_STEPS).map_err(|rejection| LiveError::NotApplicable(rejection.reason))?;
    let history = History { header, events: world.into_sink().events };
    Ok(run_outcome(scenario, lock, &history, end))
}

/// Returns the ids of the violated properties, plus the markers that apply. Expected metrics are ignored.
fn run_outcome(scenario: &Scenario, lock: &LockSpec, history: &History, end: EndReason) -> BTreeSet<&'static str> {
    let report = check(history);
    let mut outcome: BTreeSet<&'static str> = report.violated().map(|property| property.name()).collect();
    let expectation = scenario.expectations.iter().find(|expectation| *expectation.lock == *lock.name);
    let expected = expectation.map(|expectation| Expectation { metrics: Vec::new(), ..expectation.clone() });
    if expected.is_some_and(|expected| expected.compare(&report, history).as_expected()) {
        outcome.insert(MEETS_EXPECTATION);
    }
    if end == EndReason::EventLimit {
        outcome.insert(NONTERMINATING);
    }
    outcome
}

#[cfg(test)]
mod tests {
    use super::*;
    use locklab_core::scenario::library;
    use locklab_core::sim;

    #[test]
    fn one_millisecond_timeout_tolerates_no_lag() {
        let text = library::find("libraries/token-cleared-before-release").expect("built in").text;
        let scenario = Scenario::parse("1 ms timeout", text).expect("valid scenario");
        let lock = locklab_core::locks::find("redis-py").expect("built in");
        let run = |scenario: &Scenario| sim::run(scenario, lock, Choices::defaults()).expect("the lock is applicable");
        let margin = margin(&scenario, 1, lock, &Choices::defaults()).expect("scale 1 is always accepted");
        let mut slow = scenario.clone();
        slow.network.default.latency = Span::from_millis(3);
        slow.network.default.latency_max = Span::from_millis(3);
        assert_eq!(margin.tolerance, Duration::ZERO);
        assert!(margin.agrees(&scenario, lock, &run(&scenario)));
        assert!(!margin.agrees(&scenario, lock, &run(&slow)));
    }

    #[test]
    fn excessive_time_scale_suggests_a_usable_one() {
        let rejection = |name: &str, lock: &str, scale: u32| {
            let text = library::find(name).expect("built in").text;
            let scenario = Scenario::parse(name, text).expect("valid scenario");
            let lock = locklab_core::locks::find(lock).expect("built in");
            margin(&scenario, scale, lock, &Choices::defaults()).expect_err("too fast").to_string()
        };
        let message = rejection("expiry/gc-pause", "token-lua", 1_000);
        assert!(message.ends_with("; use --time-scale 20"), "{message}");
        let message = rejection("libraries/renewal-restarts-after-release", "distlock-naive", 10);
        assert!(message.contains("would change the outcome; use --time-scale 5"), "{message}");
        // This scenario depends on a 1 ms timeout.
        let message = rejection("libraries/token-cleared-before-release", "redis-py", 10);
        assert!(message.ends_with("; omit --time-scale"), "{message}");
    }
}
