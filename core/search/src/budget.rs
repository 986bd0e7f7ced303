//! Derives the fault budget of a search from the faults of a scenario.

use locklab_history::MessageFault;
use locklab_history::time::Span;
use locklab_scenario::{Fault, FaultKind, MessageDirection, Scenario};
use locklab_simulator::{BudgetError, FaultBudget, FaultClass, FaultDurations, MAX_FAULTS_PER_CLASS};

use super::messages;

/// Returns a budget with as many faults of each class as the scenario has.
///
/// # Errors
///
/// Fails if the scenario has a kind of fault that a search cannot inject.
pub fn scenario_budget(scenario: &Scenario) -> Result<FaultBudget, BudgetError> {
    let mut budget = FaultBudget::default();
    for (_, class) in classify_faults(scenario) {
        let class = class.ok_or_else(messages::unsupported_fault)?;
        budget = budget.with(class, (budget.count(class) + 1).min(MAX_FAULTS_PER_CLASS));
    }
    Ok(budget)
}

/// Returns the longest duration of each fault class in the scenario. A class with a permanent fault is unconstrained.
pub fn scenario_durations(scenario: &Scenario) -> FaultDurations {
    let mut durations = FaultDurations::default();
    for class in FaultClass::ALL {
        let matching = classify_faults(scenario).filter(|(_, other)| *other == Some(class));
        let longest = matching.map(|(fault, _)| fault_size(&fault.kind)).collect::<Option<Vec<Span>>>();
        if let Some(longest) = longest.and_then(|all| all.into_iter().max()) {
            durations = durations.with(class, longest);
        }
    }
    durations
}

/// Returns the size of a clock jump, or the duration of another fault.
fn fault_size(kind: &FaultKind) -> Option<Span> {
    match kind {
        FaultKind::ClockJump { by, .. } => Some(Span(by.unsigned_abs())),
        _ => kind.duration(),
    }
}

fn classify_faults(scenario: &Scenario) -> impl Iterator<Item = (&Fault, Option<FaultClass>)> {
    let keeps_data = scenario.servers.is_durable(scenario.servers.topology.as_ref());
    scenario.faults.iter().map(move |fault| (fault, fault_class(fault, keeps_data)))
}

/// Returns the class of a fault, or `None` if a search cannot inject it.
///
/// `keeps_data` is the server's persistence setting, which applies unless the fault overrides it.
pub fn fault_class(fault: &Fault, keeps_data: bool) -> Option<FaultClass> {
    Some(match &fault.kind {
        FaultKind::Pause { worker_only: false, .. } => FaultClass::Pause,
        FaultKind::Pause { worker_only: true, .. } => FaultClass::PauseWork,
        FaultKind::StarveRenewal { .. } => FaultClass::PauseRenewal,
        FaultKind::Crash { restart: None, .. } => FaultClass::Crash,
        FaultKind::Crash { restart: Some(_), .. } => FaultClass::CrashRestart,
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
