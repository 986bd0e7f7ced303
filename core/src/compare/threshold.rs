//! Finds the shortest fault duration that corrupts data.
//!
//! The search scans upward in steps of 500 ms until a duration corrupts data at any injection point, then bisects the
//! last step down to [`RESOLUTION`].

use serde::{Deserialize, Serialize};

use super::cell::Baseline;
use super::injection::with_duration;
use super::outcome::Severity;
use super::{Cell, FailureMode, workload};
use crate::scenario::Fault;
use crate::time::Span;

/// The resolution of a threshold.
pub const RESOLUTION: Span = Span::from_millis(50);
/// The step of the initial scan, as a multiple of the resolution.
const STRIDE: u64 = 10;

/// The boundary between safe and unsafe fault durations, to within 50 ms.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Threshold {
    /// The longest safe duration below the boundary.
    #[serde(rename = "held_micros")]
    pub safe: Span,
    /// The shortest duration that corrupted data.
    #[serde(rename = "broken_micros")]
    pub corrupting: Span,
}

impl Cell {
    /// Returns the lowest threshold, or `None` if the failure mode has no duration or no duration is safe.
    pub(super) fn threshold(&self) -> Option<Threshold> {
        let (workload, variants) = workload::variants(&self.mechanism, self.failure_mode);
        let baseline = match self.failure_mode {
            FailureMode::Pause
            | FailureMode::PauseAfterCheck
            | FailureMode::LateRequest
            | FailureMode::LateRelease
            | FailureMode::ClockOne
            | FailureMode::ClockMajority
            | FailureMode::ClockClient
            | FailureMode::LongWork => {
                Baseline::new(workload, variants.into_iter().next()?, self.mechanism.lock).ok()?
            }
            _ => return None,
        };
        let mut last_hit = 0;
        first_threshold(baseline.max_fault_duration().0 / RESOLUTION.0, |units| {
            self.corrupts(&baseline, Span(units * RESOLUTION.0), &mut last_hit)
        })
    }

    /// Returns whether a fault of this duration corrupts data at any injection point. The point `last_hit` is tried
    /// first, because it is the most likely to do so again.
    fn corrupts(&self, baseline: &Baseline, duration: Span, last_hit: &mut usize) -> bool {
        let is_corrupted = |baseline: &Baseline, faults: &[Fault]| {
            baseline.run(faults, self.failure_mode).severity == Severity::Corrupted
        };
        if self.failure_mode == FailureMode::LongWork {
            let (workload, overrides) = workload::with_work_time(&self.mechanism, duration);
            return Baseline::new(workload, overrides, self.mechanism.lock)
                .is_ok_and(|baseline| is_corrupted(&baseline, &[]));
        }
        let runs = with_duration(self.failure_mode, baseline, duration);
        if runs.get(*last_hit).is_some_and(|faults| is_corrupted(baseline, faults)) {
            return true;
        }
        let hit = runs.iter().position(|faults| is_corrupted(baseline, faults));
        *last_hit = hit.unwrap_or(*last_hit);
        hit.is_some()
    }
}

/// Finds the first transition from safe to unsafe in `1..=longest`, in multiples of the resolution.
fn first_threshold(longest: u64, mut corrupts: impl FnMut(u64) -> bool) -> Option<Threshold> {
    let durations = (1..longest).step_by(STRIDE as usize).chain([longest]);
    let mut safe = None;
    let mut corrupting = None;
    for duration in durations {
        if corrupts(duration) {
            corrupting = Some(duration);
            break;
        }
        safe = Some(duration);
    }
    let (mut safe, mut corrupting) = safe.zip(corrupting)?;
    while corrupting - safe > 1 {
        let middle = safe + (corrupting - safe) / 2;
        *(if corrupts(middle) { &mut corrupting } else { &mut safe }) = middle;
    }
    Some(Threshold { safe: Span(safe * RESOLUTION.0), corrupting: Span(corrupting * RESOLUTION.0) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compare::find_mechanisms;

    fn threshold(mechanism: &str, failure_mode: FailureMode) -> Option<Threshold> {
        let mechanism = find_mechanisms(mechanism).expect("known mechanism").remove(0);
        Cell { mechanism, failure_mode }.threshold()
    }

    #[test]
    fn bisection_finds_the_exact_threshold() {
        for shortest in 2..=100 {
            let result = first_threshold(100, |duration| duration >= shortest).expect("the range contains a threshold");
            assert_eq!((result.safe.0 / RESOLUTION.0, result.corrupting.0 / RESOLUTION.0), (shortest - 1, shortest));
        }
        assert_eq!(first_threshold(100, |_| true), None, "always unsafe");
        assert_eq!(first_threshold(100, |_| false), None, "always safe");
    }

    #[test]
    fn work_threshold_is_near_the_ttl() {
        let threshold = threshold("token-lua+nothing", FailureMode::LongWork).expect("short work is safe");
        assert!(
            threshold.safe < Span::from_millis(3_200) && threshold.corrupting <= Span::from_millis(3_200),
            "{threshold:?}"
        );
        assert_eq!(threshold.corrupting.0 - threshold.safe.0, RESOLUTION.0);
    }

    #[test]
    fn a_pause_is_harmless_while_work_and_pause_fit_into_the_lease() {
        let threshold = threshold("token-lua+nothing", FailureMode::Pause).expect("a short pause is safe");
        assert!(
            Span::from_millis(1_000) < threshold.safe && threshold.corrupting < Span::from_secs(2),
            "{threshold:?}"
        );
    }

    #[test]
    fn failover_has_no_threshold() {
        assert_eq!(threshold("token-lua+nothing", FailureMode::Failover), None);
    }
}
