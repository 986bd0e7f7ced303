//! Configures the search at one point of an envelope.

use super::{Axis, AxisError};
use crate::explore::Adversity;
use crate::scenario::Scenario;
use crate::sim::Plan;
use crate::time::Span;

/// Returns the fault model and the `--set` overrides that fix the given parameters.
///
/// For searched faults, the duration is fixed and the budget is raised to at least one. Scripted faults are changed by
/// overriding the scenario `text`.
///
/// # Errors
///
/// Fails if a parameter does not apply to the scenario.
pub fn point(
    settings: &[(Axis, u64)],
    faults: Adversity,
    scenario: &Scenario,
    text: &str,
    plan: &Plan,
) -> Result<(Adversity, Vec<(String, String)>), AxisError> {
    let (mut faults, mut changes) = (faults, Vec::new());
    for (axis, value) in settings {
        match (axis.class(), &mut faults) {
            (Some(class), Adversity::Placed(allowance, lengths)) => {
                *allowance = allowance.with(class, allowance.of(class).max(1));
                *lengths = lengths.with(class, Span(*value));
            }
            (Some(_), Adversity::Own) => changes.extend(axis.own_settings(*value, text)?),
            (None, _) => changes.extend(axis.settings(*value, scenario, plan)?),
        }
    }
    Ok((faults, changes))
}
//@ point configure_point, settings values, changes overrides, allowance budget, lengths durations
