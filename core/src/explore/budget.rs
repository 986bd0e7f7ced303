//! Parses fault budgets such as `pause=1,crash=1`, and derives them from scenarios.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::messages;
use crate::history::Trouble;
use crate::i18n::{Language, Text};
use crate::scenario::{Fault, FaultKind, Leg, Scenario};
use crate::sim::{Allowance, FaultClass, Lengths};
use crate::time::Span;

/// An invalid fault budget.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", message.in_language(Language::English))]
pub struct AllowanceError {
    /// A description of the problem.
    pub message: Text,
    /// A suggested fix.
    pub hint: Text,
}

/// The maximum number of faults per class. Larger searches would not finish in practice.
const MOST: u8 = 9;

/// Parses a budget such as `pause=1,crash=1,clock-step=2`. An empty string or `none` allows no faults.
///
/// # Errors
///
/// Fails if a class is unknown or repeated, a count is not in `0..=9`, or `none` is combined with other faults.
pub fn parse_allowance(text: &str) -> Result<Allowance, AllowanceError> {
    let mut allowance = Allowance::default();
    let mut told = Vec::new();
    let parts: Vec<&str> = text.split(',').map(str::trim).filter(|part| !part.is_empty()).collect();
    if parts == ["none"] {
        return Ok(allowance);
    }
    for part in parts {
        if part == "none" {
            return Err(messages::none_with_other_faults());
        }
        let (name, count) = part.split_once('=').map_or((part, "1"), |(name, count)| (name.trim(), count.trim()));
        let class = FaultClass::from_name(name).ok_or_else(|| messages::unknown_class(name))?;
        let count =
            count.parse().ok().filter(|count| *count <= MOST).ok_or_else(|| messages::invalid_count(name, count))?;
        if told.contains(&class) {
            return Err(messages::duplicate_class(name));
        }
        told.push(class);
        allowance = allowance.with(class, count);
    }
    Ok(allowance)
}

/// Returns a budget with as many faults of each class as the scenario has.
///
/// # Errors
///
/// Fails if the scenario has a kind of fault that a search cannot inject.
pub fn allowance_of(scenario: &Scenario) -> Result<Allowance, AllowanceError> {
    let mut allowance = Allowance::default();
    for (_, class) in classed(scenario) {
        let class = class.ok_or_else(messages::unsupported_fault)?;
        allowance = allowance.with(class, (allowance.of(class) + 1).min(MOST));
    }
    Ok(allowance)
}

/// Returns the longest duration of each fault class in the scenario. A class with a permanent fault is unconstrained.
pub fn lengths_of(scenario: &Scenario) -> Lengths {
    let mut lengths = Lengths::default();
    for (_, class) in FaultClass::ALL {
        let own = classed(scenario).filter(|(_, of)| *of == Some(class));
        let longest = own.map(|(fault, _)| length_of(&fault.kind)).collect::<Option<Vec<Span>>>();
        if let Some(longest) = longest.and_then(|all| all.into_iter().max()) {
            lengths = lengths.with(class, longest);
        }
    }
    lengths
}

fn length_of(kind: &FaultKind) -> Option<Span> {
    match kind {
        FaultKind::Pause { length, .. } | FaultKind::Cut { length, .. } => *length,
        FaultKind::Failover { after, .. } => Some(*after),
        FaultKind::Down { restart, .. } => *restart,
        FaultKind::Step { by, .. } => Some(Span(by.unsigned_abs())),
        FaultKind::Message { trouble: Trouble::Delayed(by), .. } => Some(*by),
        _ => None,
    }
}

fn classed(scenario: &Scenario) -> impl Iterator<Item = (&Fault, Option<FaultClass>)> {
    let keeps_data = scenario.servers.keep_data(scenario.servers.topology.as_ref());
    scenario.faults.iter().map(move |fault| (fault, class_of(fault, keeps_data)))
}

/// Returns the class of a fault, or `None` if a search cannot inject it.
///
/// `keeps_data` is the server's persistence setting, which applies unless the fault overrides it.
pub fn class_of(fault: &Fault, keeps_data: bool) -> Option<FaultClass> {
    Some(match &fault.kind {
        FaultKind::Pause { task: false, .. } => FaultClass::Pause,
        FaultKind::Crash { restart: None, .. } => FaultClass::Crash,
        FaultKind::Step { .. } => FaultClass::ClockStep,
        FaultKind::Failover { .. } => FaultClass::Failover,
        FaultKind::Down { data_kept, .. } => match data_kept.unwrap_or(keeps_data) {
            true => FaultClass::Restart,
            false => FaultClass::RestartEmpty,
        },
        FaultKind::Cut { .. } => FaultClass::Partition,
        FaultKind::Message { leg, trouble, .. } => match (leg, trouble) {
            (Leg::Request, Trouble::Lost) => FaultClass::LostRequest,
            (Leg::Reply, Trouble::Lost) => FaultClass::LostReply,
            (_, Trouble::Delayed(_)) => FaultClass::Delay,
            (Leg::Request, Trouble::Doubled) => FaultClass::Duplicate,
            (Leg::Reply, Trouble::Doubled) => return None,
        },
        FaultKind::Pause { task: true, .. }
        | FaultKind::Crash { restart: Some(_), .. }
        | FaultKind::Promote { .. }
        | FaultKind::Drift { .. }
        | FaultKind::Slow { .. }
        | FaultKind::Evict { .. }
        | FaultKind::FlushScripts { .. }
        | FaultKind::Operator { .. } => return None,
    })
}

/// Formats the budget in the syntax of [`parse_allowance`].
impl fmt::Display for Allowance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts: Vec<String> = self.each().map(|(class, count)| format!("{}={count}", class.name())).collect();
        if parts.is_empty() { f.write_str("none") } else { f.write_str(&parts.join(",")) }
    }
}

impl Serialize for Allowance {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Allowance {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        parse_allowance(&String::deserialize(deserializer)?).map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_allowance_is_read_or_refused_with_the_nearest_name() {
        let allowance = parse_allowance("pause=2, crash").expect("valid budget");
        assert_eq!((allowance.of(FaultClass::Pause), allowance.of(FaultClass::Crash)), (2, 1));
        assert_eq!(parse_allowance("none"), Ok(Allowance::default()));
        assert!(parse_allowance("none,pause=1").is_err());
        let wrong = parse_allowance("pauze=1").expect_err("unknown class");
        assert_eq!(wrong.hint.en, "did you mean \"pause\"?");
        let twice = parse_allowance("pause=1,crash=1,pause=2").expect_err("duplicate class");
        assert_eq!(twice.message.en, "duplicate fault kind \"pause\"");
        assert!(parse_allowance("pause=x").is_err() && parse_allowance("pause=10").is_err());
    }
}
//@ AllowanceError BudgetError, MOST MAX_FAULTS_PER_CLASS, parse_allowance parse_budget, allowance budget, told seen, allowance_of scenario_budget, lengths_of scenario_durations, lengths durations, own matching, of other, length_of fault_duration, classed classify_faults, class_of fault_class, wrong unknown, twice duplicate, an_allowance_is_read_or_refused_with_the_nearest_name parses_budgets_and_rejects_invalid_ones
