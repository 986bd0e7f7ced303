//! Configures the search at one point of a parameter sweep.

use locklab_history::time::Span;
use locklab_scenario::Scenario;
use locklab_simulator::Plan;

use super::{Axis, AxisError};
use crate::FaultModel;

/// Returns the fault model and the scenario with the given parameters fixed.
///
/// For searched faults, the duration is fixed and the budget is raised to at least one.
///
/// # Errors
///
/// Fails if a parameter does not apply to the scenario.
pub fn configure_point(
    values: &[(Axis, u64)],
    mut faults: FaultModel,
    mut scenario: Scenario,
    plan: &Plan,
) -> Result<(FaultModel, Scenario), AxisError> {
    for (axis, value) in values {
        match (axis.fault_class(), &mut faults) {
            (Some(class), FaultModel::Searched(budget, durations)) => {
                *budget = budget.with(class, budget.count(class).max(1));
                *durations = durations.with(class, Span(*value));
            }
            _ => axis.apply(*value, &mut scenario, plan)?,
        }
    }
    Ok((faults, scenario))
}
