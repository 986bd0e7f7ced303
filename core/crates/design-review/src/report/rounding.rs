//! Gives the faults of an example round durations. A review aims them at the end of a lease, as in a pause of 4.833 s.

use locklab_history::time::Span;
use locklab_scenario::FaultKind;

use crate::{MeasuredSystem, Trial};

/// An hour, a minute, a second and a millisecond.
const UNITS: [Span; 4] = [Span::from_secs(3_600), Span::from_secs(60), Span::from_secs(1), Span::from_millis(1)];

/// Repeats a trial with longer faults of round durations. Returns `None` if it then does other harm, or none.
pub(super) fn with_round_faults(system: &MeasuredSystem, trial: &Trial) -> Option<Trial> {
    let mut rounded = trial.clone();
    let added = rounded.scenario.faults.iter_mut().map(|fault| round_fault(&mut fault.kind)).max()?;
    // A rival that has to arrive near the end of the fault must come later by as much.
    let mut with_later_rivals = rounded.clone();
    with_later_rivals.scenario.clients.iter_mut().skip(1).for_each(|rival| rival.starts += added);
    let mut repeated = [rounded, with_later_rivals].into_iter().filter_map(|candidate| system.repeat(&candidate));
    repeated.find(|repeated| repeated.outcome.harms == trial.outcome.harms)
}

/// Returns by how much the fault has become longer.
fn round_fault(fault: &mut FaultKind) -> Span {
    if let FaultKind::ClockJump { by, .. } = fault {
        *by = by.signum() * round_up(Span(by.unsigned_abs())).0.cast_signed();
    }
    let Some(duration) = fault.duration_mut() else { return Span::ZERO };
    let exact = std::mem::replace(duration, round_up(*duration));
    *duration - exact
}

/// Rounds up to one significant digit of the largest unit that fits.
fn round_up(span: Span) -> Span {
    let Some(unit) = UNITS.into_iter().find(|unit| *unit <= span) else { return span };
    let step = unit.0 * 10_u64.pow((span.0 / unit.0).ilog10());
    Span(span.0.next_multiple_of(step))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_duration_has_one_digit() {
        for (exact, round) in
            [(0, 0), (333, 400), (4_833, 5_000), (33_000, 40_000), (60_000, 60_000), (61_000, 120_000)]
        {
            assert_eq!(round_up(Span::from_millis(exact)), Span::from_millis(round));
        }
    }
}
