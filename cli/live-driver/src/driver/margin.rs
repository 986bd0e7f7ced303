//! Estimates how far a wall-clock run can lag behind its schedule without a change in its outcome.
//!
//! The scenario is simulated with random message delays and postponed faults. The *tolerance*, which reports call
//! the timing margin, is the largest delay that leaves the outcome unchanged. A time scale (speed-up) that leaves less
//! than 100 ms of tolerance is rejected.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use locklab_core::checker::{Property, check};
use locklab_core::choices::Choices;
use locklab_core::history::{EndReason, History};
use locklab_core::i18n::Text;
use locklab_core::locks::LockSpec;
use locklab_core::scenario::{Expectation, Scenario};
use locklab_core::simulator::{Model, Plan, Recorder, World};
use locklab_core::time::Span;
use locklab_core::tr;

use crate::error::LiveError;
use crate::transform::Transform;

/// The number of simulated runs per candidate delay.
const TRIALS: u64 = 8;

const CANDIDATE_DELAYS_MS: [u64; 10] = [1_000, 500, 200, 100, 50, 20, 10, 5, 2, 1];

/// A simulation that exceeds this many steps is treated as nonterminating.
const MAX_STEPS: u64 = 20_000;

/// The tolerance that a time scale above 1 must leave.
const MIN_SCALED_TOLERANCE_MS: u64 = 100;

/// The time scales to suggest when the requested one is too high.
const SCALES: [u32; 8] = [500, 200, 100, 50, 20, 10, 5, 2];

/// The parts of a run's result that a delay must not change.
struct Outcome {
    /// Whether the run meets the scenario's `[expect]` section, apart from its metrics.
    meets_expectation: bool,
    violated: BTreeSet<Property>,
    terminates: bool,
}

impl Outcome {
    fn simulate(scenario: &Scenario, lock: &LockSpec, choices: Choices) -> Result<Outcome, LiveError> {
        let plan = Arc::new(Plan::new(scenario, lock)?);
        let header = plan.header.clone();
        let Ok(mut world) = World::new(plan.clone(), Model::new(plan), Recorder::default(), choices);
        let end = world.run_to_end(MAX_STEPS)?;
        let history = History { header, events: world.into_sink().events };
        let report = check(&history);
        let expectation = scenario.expectations.iter().find(|expectation| *expectation.lock == *lock.name);
        // Metrics are left out, because any delay can change them.
        let expected = expectation.map(|expectation| Expectation { metrics: Vec::new(), ..expectation.clone() });
        Ok(Outcome {
            meets_expectation: expected.is_some_and(|expected| expected.compare(&report, &history).as_expected()),
            violated: report.violated().collect(),
            terminates: end != EndReason::EventLimit,
        })
    }

    /// Names a part in which the two outcomes differ.
    fn difference(&self, other: &Outcome) -> Option<Text> {
        if self.meets_expectation != other.meets_expectation {
            return Some(tr!("the outcome"));
        }
        if let Some(property) = self.violated.symmetric_difference(&other.violated).next() {
            return Some(tr!("the verdict on {property}", property = property.name()));
        }
        (self.terminates != other.terminates).then(|| tr!("whether the run terminates"))
    }
}

/// How a scenario reacts to delays at one time scale.
enum Sensitivity {
    Tolerates(Duration),
    /// Even the smallest delay changes this part of the outcome.
    Changes(Text),
}

/// Returns the largest lag that does not change the outcome of a scenario at a time scale.
///
/// Fails if `scale` is above 1 and leaves too little tolerance. At scale 1, the tolerance can be zero.
pub fn tolerance(scenario: &Scenario, scale: u32, lock: &LockSpec, choices: &Choices) -> Result<Duration, LiveError> {
    let expected = Outcome::simulate(scenario, lock, choices.clone())?;
    let at_scale = |scale| sensitivity(scenario, scale, lock, choices, &expected);
    match at_scale(scale)? {
        Sensitivity::Tolerates(tolerance) => Ok(tolerance),
        Sensitivity::Changes(_) if scale == 1 => Ok(Duration::ZERO),
        Sensitivity::Changes(changed) => {
            let is_usable =
                |slower: &u32| *slower < scale && matches!(at_scale(*slower), Ok(Sensitivity::Tolerates(_)));
            Err(too_fast(scale, changed, SCALES.into_iter().find(is_usable)))
        }
    }
}

/// Tries the candidate delays at one time scale, longest first, until one leaves the `expected` outcome unchanged.
/// At a scale above 1, delays below [`MIN_SCALED_TOLERANCE_MS`] are not tried.
fn sensitivity(
    scenario: &Scenario,
    scale: u32,
    lock: &LockSpec,
    choices: &Choices,
    expected: &Outcome,
) -> Result<Sensitivity, LiveError> {
    let mut scaled = scenario.clone();
    Transform { scale, ..Transform::NONE }.apply(&mut scaled);
    if let Some(changed) = expected.difference(&Outcome::simulate(&scaled, lock, choices.clone())?) {
        return Ok(Sensitivity::Changes(changed));
    }
    let mut result = Sensitivity::Tolerates(Duration::ZERO);
    for millis in CANDIDATE_DELAYS_MS.into_iter().filter(|millis| scale == 1 || *millis >= MIN_SCALED_TOLERANCE_MS) {
        match change_under_delay(&scaled, lock, expected, Span::from_millis(millis))? {
            Some(changed) => result = Sensitivity::Changes(changed),
            None => return Ok(Sensitivity::Tolerates(Duration::from_millis(millis))),
        }
    }
    Ok(result)
}

/// Returns a part of the outcome that random delays change. Half of the trials also postpone the faults.
fn change_under_delay(
    scenario: &Scenario,
    lock: &LockSpec,
    expected: &Outcome,
    max_delay: Span,
) -> Result<Option<Text>, LiveError> {
    let variants = [Span::ZERO, max_delay].map(|fault_delay| with_delays(scenario, max_delay, fault_delay));
    for (seed, delayed) in (1..=TRIALS).zip(variants.iter().cycle()) {
        if let Some(changed) = expected.difference(&Outcome::simulate(delayed, lock, Choices::seeded(seed))?) {
            return Ok(Some(changed));
        }
    }
    Ok(None)
}

/// Adds up to `max_delay` of random latency to messages, and postpones timed faults by `fault_delay`. A fault without
/// a delay is tied to its triggering event, so lag cannot postpone it.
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

fn too_fast(scale: u32, changed: Text, slower: Option<u32>) -> LiveError {
    let suggestion = match slower {
        Some(scale) => tr!("use --time-scale {scale}", scale),
        None => tr!("omit --time-scale"),
    };
    LiveError::not_applicable(tr!(
        "at {scale}x speed, a message delay of {millis} ms would change {changed}; {suggestion}",
        scale,
        millis = MIN_SCALED_TOLERANCE_MS,
        changed,
        suggestion
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use locklab_core::scenario::library;

    #[test]
    fn one_millisecond_timeout_tolerates_no_lag() {
        let text = library::find("libraries/token-cleared-before-release").expect("built in").text;
        let scenario = Scenario::parse("1 ms timeout", text).expect("valid scenario");
        let lock = locklab_core::locks::find("redis-py").expect("built in");
        assert_eq!(tolerance(&scenario, 1, lock, &Choices::defaults()).unwrap(), Duration::ZERO);
    }

    #[test]
    fn excessive_time_scale_suggests_a_usable_one() {
        let rejection = |name: &str, lock: &str, scale: u32| {
            let text = library::find(name).expect("built in").text;
            let scenario = Scenario::parse(name, text).expect("valid scenario");
            let lock = locklab_core::locks::find(lock).expect("built in");
            tolerance(&scenario, scale, lock, &Choices::defaults()).expect_err("too fast").to_string()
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
