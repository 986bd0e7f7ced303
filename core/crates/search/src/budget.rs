//! Derives the fault budget of a search from the faults of a scenario.

use locklab_history::MessageFault;
use locklab_history::time::Span;
use locklab_scenario::{Fault, FaultKind, MessageDirection, Scenario, Topology, Trigger};
use locklab_simulator::{BudgetError, FaultBudget, FaultClass, MAX_FAULTS_PER_CLASS};

use super::messages;

/// Returns a budget with as many faults of each class as the scenario has.
///
/// # Errors
///
/// Fails if the scenario has a kind of fault that a search cannot inject.
pub fn scenario_budget(scenario: &Scenario) -> Result<FaultBudget, BudgetError> {
    let mut budget = FaultBudget::default();
    let implied_servers = scenario.lock.spec().map(|lock| Topology::default_for(&lock));
    let keeps_data = scenario.servers.is_durable(scenario.servers.topology.as_ref().or(implied_servers.as_ref()));
    let lock_server_has_data = scenario.lock.spec().is_some_and(|lock| scenario.is_resource_colocated(&lock));
    let is_lock_key = |key: &str| scenario.expanded_keys().iter().any(|lock| **lock == *key);
    for (number, fault) in (1..).zip(&scenario.faults) {
        let is_at_start = fault.at.trigger == Trigger::Start && fault.at.delay == Span::ZERO;
        let class = match &fault.kind {
            // Such a command prepares data, like the first value of a fencing counter.
            FaultKind::Operator { command, .. } if is_at_start && !command.arg(1).is_none_or(is_lock_key) => continue,
            FaultKind::Slow { .. } if lock_server_has_data => FaultClass::SlowDependency,
            _ => fault_class(fault, keeps_data)
                .ok_or_else(|| messages::unsupported_fault(number, fault.kind.fault_type()))?,
        };
        budget = budget.with(class, (budget.count(class) + 1).min(MAX_FAULTS_PER_CLASS));
    }
    Ok(budget)
}

/// Returns the `by` of each `slow` fault.
pub(crate) fn stated_slowdowns(scenario: &Scenario) -> Vec<Span> {
    let kinds = scenario.faults.iter().map(|fault| &fault.kind);
    kinds.filter_map(|kind| if let FaultKind::Slow { by, .. } = kind { Some(*by) } else { None }).collect()
}

/// Returns the class of a fault, or `None` if a search cannot inject it.
///
/// `keeps_data` is the server's persistence setting, which applies unless the fault overrides it.
pub fn fault_class(fault: &Fault, keeps_data: bool) -> Option<FaultClass> {
    let is_on_dependency = fault.kind.machines().iter().any(|machine| machine.is_dependency());
    Some(match &fault.kind {
        FaultKind::Slow { .. } if is_on_dependency => FaultClass::SlowDependency,
        FaultKind::Partition { .. } if is_on_dependency => FaultClass::PartitionDependency,
        FaultKind::SilentPartition { .. } if is_on_dependency => FaultClass::PartitionDependencySilent,
        FaultKind::Pause { worker_only: false, .. } => FaultClass::Pause,
        FaultKind::Pause { worker_only: true, .. } => FaultClass::PauseWork,
        FaultKind::StarveRenewal { .. } => FaultClass::PauseRenewal,
        FaultKind::Crash { restart: None, .. } => FaultClass::Crash,
        FaultKind::Crash { restart: Some(_), .. } => FaultClass::CrashRestart,
        FaultKind::Error { .. } => FaultClass::Error,
        FaultKind::Evict { .. } => FaultClass::Evict,
        FaultKind::FlushScripts { .. } => FaultClass::FlushScripts,
        FaultKind::RefuseWrites { .. } => FaultClass::RefuseWrites,
        FaultKind::ClockJump { .. } => FaultClass::ClockStep,
        FaultKind::Failover { .. } => FaultClass::Failover,
        FaultKind::Down { data_kept, .. } => match data_kept.unwrap_or(keeps_data) {
            true => FaultClass::CrashServer,
            false => FaultClass::CrashDataLoss,
        },
        FaultKind::Partition { .. } => FaultClass::Partition,
        FaultKind::SilentPartition { .. } => FaultClass::PartitionSilent,
        FaultKind::Reset { .. } => FaultClass::Reset,
        FaultKind::Message { direction, fault, .. } => match (direction, fault) {
            (MessageDirection::Request, MessageFault::Lost) => FaultClass::DropRequest,
            (MessageDirection::Reply, MessageFault::Lost) => FaultClass::DropReply,
            (_, MessageFault::Delayed(_)) => FaultClass::Delay,
            (MessageDirection::Request, MessageFault::Duplicated) => FaultClass::Duplicate,
            (MessageDirection::Reply, MessageFault::Duplicated) => return None,
        },
        _ => return None,
    })
}
