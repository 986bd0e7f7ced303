//! Finds the shortest fault duration that corrupts data.
//!
//! The search scans upward in steps of 500 ms until a duration corrupts data at any injection point, then bisects the
//! last step down to [`UNIT`].

use serde::{Deserialize, Serialize};

use super::cell::Stage;
use super::injection::lasting;
use super::outcome::Severity;
use super::{Cell, Threat, workload};
use crate::scenario::Fault;
use crate::time::Span;

/// The resolution of a threshold.
pub const UNIT: Span = Span::from_millis(50);
/// The step of the initial scan, as a multiple of the resolution.
const STRIDE: u64 = 10;

/// The boundary between safe and unsafe fault durations, to within 50 ms.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Edge {
    /// The longest safe duration below the boundary.
    #[serde(rename = "held_micros")]
    pub held: Span,
    /// The shortest duration that corrupted data.
    #[serde(rename = "broken_micros")]
    pub broken: Span,
}

impl Cell {
    /// Returns the lowest threshold, or `None` if the failure mode has no duration or no duration is safe.
    pub(super) fn edge(&self) -> Option<Edge> {
        let (scene, variants) = workload::variants(&self.mechanism, self.threat);
        let stage = match self.threat {
            Threat::Pause
            | Threat::PauseAfterCheck
            | Threat::LateRequest
            | Threat::LateRelease
            | Threat::ClockOne
            | Threat::ClockMajority
            | Threat::ClockClient
            | Threat::LongWork => Stage::new(scene, variants.into_iter().next()?, self.mechanism.lock).ok()?,
            _ => return None,
        };
        let mut suspect = 0;
        first_edge(stage.longest().0 / UNIT.0, |units| self.breaks(&stage, Span(units * UNIT.0), &mut suspect))
    }

    /// Returns whether a fault of this duration corrupts data at any injection point. The point `last_hit` is tried
    /// first, because it is the most likely to do so again.
    fn breaks(&self, stage: &Stage, length: Span, suspect: &mut usize) -> bool {
        let is_broken = |stage: &Stage, faults: &[Fault]| stage.play(faults, self.threat).severity == Severity::Broken;
        if self.threat == Threat::LongWork {
            let (scene, settings) = workload::working(&self.mechanism, length);
            return Stage::new(scene, settings, self.mechanism.lock).is_ok_and(|stage| is_broken(&stage, &[]));
        }
        let runs = lasting(self.threat, stage, length);
        if runs.get(*suspect).is_some_and(|faults| is_broken(stage, faults)) {
            return true;
        }
        let broken = runs.iter().position(|faults| is_broken(stage, faults));
        *suspect = broken.unwrap_or(*suspect);
        broken.is_some()
    }
}

/// Finds the first transition from safe to unsafe in `1..=longest`, in multiples of the resolution.
fn first_edge(longest: u64, mut breaks: impl FnMut(u64) -> bool) -> Option<Edge> {
    let lengths = (1..longest).step_by(STRIDE as usize).chain([longest]);
    let mut held = None;
    let mut broken = None;
    for length in lengths {
        if breaks(length) {
            broken = Some(length);
            break;
        }
        held = Some(length);
    }
    let (mut held, mut broken) = held.zip(broken)?;
    while broken - held > 1 {
        let middle = held + (broken - held) / 2;
        *(if breaks(middle) { &mut broken } else { &mut held }) = middle;
    }
    Some(Edge { held: Span(held * UNIT.0), broken: Span(broken * UNIT.0) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compare::mechanisms_named;

    fn edge(mechanism: &str, threat: Threat) -> Option<Edge> {
        let mechanism = mechanisms_named(mechanism).expect("known mechanism").remove(0);
        Cell { mechanism, threat }.edge()
    }

    #[test]
    fn the_first_edge_is_found_to_the_unit_wherever_it_lies() {
        for shortest in 2..=100 {
            let found = first_edge(100, |length| length >= shortest).expect("the range contains a threshold");
            assert_eq!((found.held.0 / UNIT.0, found.broken.0 / UNIT.0), (shortest - 1, shortest));
        }
        assert_eq!(first_edge(100, |_| true), None, "always unsafe");
        assert_eq!(first_edge(100, |_| false), None, "always safe");
    }

    #[test]
    fn work_breaks_a_lease_as_soon_as_it_is_longer() {
        let edge = edge("token-lua+nothing", Threat::LongWork).expect("short work holds");
        assert!(edge.held < Span::from_millis(3_200) && edge.broken <= Span::from_millis(3_200), "{edge:?}");
        assert_eq!(edge.broken.0 - edge.held.0, UNIT.0);
    }

    #[test]
    fn a_pause_is_harmless_while_work_and_pause_fit_into_the_lease() {
        let edge = edge("token-lua+nothing", Threat::Pause).expect("a short pause holds");
        assert!(Span::from_millis(1_000) < edge.held && edge.broken < Span::from_secs(2), "{edge:?}");
    }

    #[test]
    fn what_has_no_length_has_no_edge() {
        assert_eq!(edge("token-lua+nothing", Threat::Failover), None);
    }
}
//@ UNIT RESOLUTION, Edge Threshold, edge threshold, first_edge first_threshold, breaks corrupts, is_broken is_corrupted, suspect last_hit, the_first_edge_is_found_to_the_unit_wherever_it_lies bisection_finds_the_exact_threshold, work_breaks_a_lease_as_soon_as_it_is_longer work_threshold_is_near_the_ttl, what_has_no_length_has_no_edge failover_has_no_threshold
//@ threat failure_mode, stage baseline, scene workload, found result, settings overrides, length duration, lengths durations
