//! Configures the search at one point of a parameter sweep.

use super::{Axis, AxisError};
use crate::explore::FaultModel;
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
pub fn configure_point(
    values: &[(Axis, u64)],
    faults: FaultModel,
    scenario: &Scenario,
    text: &str,
    plan: &Plan,
) -> Result<(FaultModel, Vec<(String, String)>), AxisError> {
    let (mut faults, mut overrides) = (faults, Vec::new());
    for (axis, value) in values {
        match (axis.fault_class(), &mut faults) {
            (Some(class), FaultModel::Searched(budget, durations)) => {
                *budget = budget.with(class, budget.count(class).max(1));
                *durations = durations.with(class, Span(*value));
            }
            (Some(_), FaultModel::Scripted) => overrides.extend(axis.scripted_fault_overrides(*value, text)?),
            (None, _) => overrides.extend(axis.overrides(*value, scenario, plan)?),
        }
    }
    Ok((faults, overrides))
}
