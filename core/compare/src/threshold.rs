//! Finds the shortest fault duration that corrupts data.
//!
//! The search scans upward in steps of a sixth of the TTL until a duration corrupts data at any injection point, then
//! bisects the last step.

use locklab_history::time::Span;
use locklab_scenario::FaultType;
use locklab_simulator::planner::Fraction;
use serde::{Deserialize, Serialize};

use super::FailureMode;
use super::baseline::Baseline;
use super::outcome::Severity;
use super::setup::Rejection;

/// The resolution of a threshold, in TTLs.
const RESOLUTION: Fraction = Fraction::new(1, 60);
/// The step of the initial scan, as a multiple of the resolution.
const STRIDE: u64 = 10;

/// The boundary between safe and unsafe fault durations, to within a sixtieth of the TTL.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Threshold {
    /// The longest safe duration below the boundary.
    #[serde(rename = "safe_micros")]
    pub safe: Span,
    /// The shortest duration that corrupted data.
    #[serde(rename = "unsafe_micros")]
    pub corrupting: Span,
}

impl Baseline<'_> {
    /// Returns the lowest threshold, or `None` if the failure mode has no duration or no duration is safe.
    pub(super) fn threshold(&self) -> Result<Option<Threshold>, Rejection> {
        let resolution = RESOLUTION.of(self.setup.timing.ttl());
        let max_units = self.setup.past_next_holder().0 / resolution.0;
        let mut last_corrupting_run = 0;
        match self.setup.cell.failure_mode.case() {
            Some((FaultType::Pause | FaultType::Delay | FaultType::Clock, _)) => {
                first_threshold(max_units, resolution, |duration| {
                    self.fault_corrupts(duration, &mut last_corrupting_run)
                })
            }
            None if self.setup.cell.failure_mode == FailureMode::LongWork => {
                first_threshold(max_units, resolution, |work| self.work_corrupts(work))
            }
            _ => Ok(None),
        }
    }

    fn work_corrupts(&self, work: Span) -> Result<bool, Rejection> {
        for variant in self.setup.contended(work) {
            if self.setup.baseline(variant)?.outcome().severity == Severity::Corrupted {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns whether a fault of this duration corrupts data at any injection point. The run with the index
    /// `last_corrupting_run` is tried first, because it is the most likely to do so again.
    fn fault_corrupts(&self, duration: Span, last_corrupting_run: &mut usize) -> Result<bool, Rejection> {
        let runs = self.injections_of_size(duration);
        for (index, faults) in runs.iter().enumerate().cycle().skip(*last_corrupting_run).take(runs.len()) {
            if self.run(faults)?.severity == Severity::Corrupted {
                *last_corrupting_run = index;
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Finds the first transition from safe to unsafe among the durations of 1 to `max_units` times the resolution.
fn first_threshold(
    max_units: u64,
    resolution: Span,
    mut corrupts: impl FnMut(Span) -> Result<bool, Rejection>,
) -> Result<Option<Threshold>, Rejection> {
    let span = |units: u64| Span(units * resolution.0);
    let durations = (1..max_units).step_by(STRIDE as usize).chain([max_units]);
    let mut safe = None;
    let mut corrupting = None;
    for duration in durations {
        if corrupts(span(duration))? {
            corrupting = Some(duration);
            break;
        }
        safe = Some(duration);
    }
    let Some((mut safe, mut corrupting)) = safe.zip(corrupting) else { return Ok(None) };
    while corrupting - safe > 1 {
        let middle = safe + (corrupting - safe) / 2;
        if corrupts(span(middle))? {
            corrupting = middle;
        } else {
            safe = middle;
        }
    }
    Ok(Some(Threshold { safe: span(safe), corrupting: span(corrupting) }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Cell, Timing, find_mechanisms};

    const RESOLUTION: Span = super::RESOLUTION.of(Timing::DEFAULT_TTL);

    fn threshold(mechanism: &str, failure_mode: FailureMode) -> Option<Threshold> {
        let mechanism = find_mechanisms(mechanism).expect("known mechanism").remove(0);
        Cell { mechanism, failure_mode }.evaluate(Timing::default()).expect("supported commands").threshold
    }

    #[test]
    fn bisection_finds_the_exact_threshold() {
        let find =
            |shortest: u64| first_threshold(100, RESOLUTION, |span| Ok(span.0 >= shortest * RESOLUTION.0)).unwrap();
        for shortest in 2..=100 {
            let result = find(shortest).expect("the range contains a threshold");
            assert_eq!((result.safe.0 / RESOLUTION.0, result.corrupting.0 / RESOLUTION.0), (shortest - 1, shortest));
        }
        assert_eq!(find(0), None, "always unsafe");
        assert_eq!(find(101), None, "always safe");
    }

    #[test]
    fn work_threshold_is_near_the_ttl() {
        let threshold = threshold("token-lua+none", FailureMode::LongWork).expect("short work is safe");
        assert!(
            threshold.safe < Span::from_millis(3_200) && threshold.corrupting <= Span::from_millis(3_200),
            "{threshold:?}"
        );
        assert_eq!(threshold.corrupting.0 - threshold.safe.0, RESOLUTION.0);
    }

    #[test]
    fn a_pause_is_harmless_while_work_and_pause_fit_into_the_lease() {
        let threshold = threshold("token-lua+none", FailureMode::Pause).expect("a short pause is safe");
        assert!(
            Span::from_millis(1_000) < threshold.safe && threshold.corrupting < Span::from_secs(2),
            "{threshold:?}"
        );
    }

    #[test]
    fn failover_has_no_threshold() {
        assert_eq!(threshold("token-lua+none", FailureMode::Failover), None);
    }
}
