//! Parses fault budgets such as `pause=1,crash=1`, and derives them from scenarios.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::messages;
use crate::history::MessageFault;
use crate::i18n::{Language, Text};
use crate::scenario::{Fault, FaultKind, MessageDirection, Scenario};
use crate::sim::{FaultBudget, FaultClass, FaultDurations};
use crate::time::Span;

/// An invalid fault budget.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", message.in_language(Language::English))]
pub struct BudgetError {
    /// A description of the problem.
    pub message: Text,
    /// A suggested fix.
    pub hint: Text,
}

/// The maximum number of faults per class. Larger searches would not finish in practice.
const MAX_FAULTS_PER_CLASS: u8 = 9;

/// Parses a budget such as `pause=1,crash=1,clock-step=2`. An empty string or `none` allows no faults.
///
/// # Errors
///
/// Fails if a class is unknown or repeated, a count is not in `0..=9`, or `none` is combined with other faults.
pub fn parse_budget(text: &str) -> Result<FaultBudget, BudgetError> {
    let mut budget = FaultBudget::default();
    let mut seen = Vec::new();
    let parts: Vec<&str> = text.split(',').map(str::trim).filter(|part| !part.is_empty()).collect();
    if parts == ["none"] {
        return Ok(budget);
    }
    for part in parts {
        if part == "none" {
            return Err(messages::none_with_other_faults());
        }
        let (name, count) = part.split_once('=').map_or((part, "1"), |(name, count)| (name.trim(), count.trim()));
        let class = FaultClass::from_name(name).ok_or_else(|| messages::unknown_class(name))?;
        let count = count
            .parse()
            .ok()
            .filter(|count| *count <= MAX_FAULTS_PER_CLASS)
            .ok_or_else(|| messages::invalid_count(name, count))?;
        if seen.contains(&class) {
            return Err(messages::duplicate_class(name));
        }
        seen.push(class);
        budget = budget.with(class, count);
    }
    Ok(budget)
}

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

/// Formats the budget in the syntax of [`parse_budget`].
impl fmt::Display for FaultBudget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts: Vec<String> = self.iter().map(|(class, count)| format!("{}={count}", class.name())).collect();
        if parts.is_empty() { f.write_str("none") } else { f.write_str(&parts.join(",")) }
    }
}

impl Serialize for FaultBudget {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for FaultBudget {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        parse_budget(&String::deserialize(deserializer)?).map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_budgets_and_rejects_invalid_ones() {
        let budget = parse_budget("pause=2, crash").expect("valid budget");
        assert_eq!((budget.count(FaultClass::Pause), budget.count(FaultClass::Crash)), (2, 1));
        assert_eq!(parse_budget("none"), Ok(FaultBudget::default()));
        assert!(parse_budget("none,pause=1").is_err());
        let unknown = parse_budget("pauze=1").expect_err("unknown class");
        assert_eq!(unknown.hint.english(), "did you mean \"pause\"?");
        let duplicate = parse_budget("pause=1,crash=1,pause=2").expect_err("duplicate class");
        assert_eq!(duplicate.message.english(), "duplicate fault kind \"pause\"");
        assert!(parse_budget("pause=x").is_err() && parse_budget("pause=10").is_err());
    }
}
