//! The parameters that a parameter sweep can vary.

use serde::{Deserialize, Serialize};
use toml_edit::{DocumentMut, Item};

use super::messages;
use crate::i18n::{Language, Text};
use crate::scenario::{Scenario, Topology};
use crate::sim::{FaultClass, Plan};
use crate::time::Span;

/// A parameter that can be varied. Values are in microseconds, except for drift.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Axis {
    /// The duration of a client pause.
    Pause,
    /// The lease TTL.
    Ttl,
    /// The one-way latency of every link without its own setting.
    Latency,
    /// The rate at which every server clock runs fast relative to the clients, in parts per million (ppm).
    Drift,
    /// The size of a wall-clock jump in either direction.
    ClockStep,
    /// The replication lag of every replica.
    Lag,
}

/// An invalid axis or value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", message.in_language(Language::English))]
pub struct AxisError {
    /// A description of the problem.
    pub message: Text,
    /// A suggested fix.
    pub hint: Text,
}

const MAX_DRIFT_PPM: u64 = 200_000;

impl Axis {
    /// All axes with their names.
    pub const ALL: [(&'static str, Axis); 6] = [
        ("pause", Axis::Pause),
        ("ttl", Axis::Ttl),
        ("latency", Axis::Latency),
        ("drift", Axis::Drift),
        ("clock-step", Axis::ClockStep),
        ("lag", Axis::Lag),
    ];

    /// Returns the canonical name, such as `clock-step`.
    pub fn name(self) -> &'static str {
        Axis::ALL[self as usize].0
    }

    /// Looks up an axis by name.
    ///
    /// # Errors
    ///
    /// Fails if the name is unknown.
    pub fn from_name(name: &str) -> Result<Axis, AxisError> {
        let found = Axis::ALL.iter().find(|(known, _)| *known == name).map(|(_, axis)| *axis);
        found.ok_or_else(|| messages::unknown_axis(name))
    }

    /// Returns the fault class whose duration or size this axis varies, if any.
    pub fn fault_class(self) -> Option<FaultClass> {
        match self {
            Axis::Pause => Some(FaultClass::Pause),
            Axis::ClockStep => Some(FaultClass::ClockStep),
            Axis::Ttl | Axis::Latency | Axis::Drift | Axis::Lag => None,
        }
    }

    /// Returns whether values are in microseconds rather than ppm.
    pub fn is_time(self) -> bool {
        self != Axis::Drift
    }

    /// Returns the precision of thresholds: 1 ms or 1 ppm.
    pub fn resolution(self) -> u64 {
        if self.is_time() { 1_000 } else { 1 }
    }

    /// Returns the resolution for a scenario, which is 1 s for the TTL of a lock that accepts only whole seconds.
    ///
    /// `is_valid` checks whether the scenario accepts a value.
    pub fn resolution_for(self, scenario: &Scenario, is_valid: impl FnOnce(u64) -> bool) -> u64 {
        const SECOND: u64 = 1_000_000;
        let fractional_ttl = scenario.lock.ttl.0 / SECOND * SECOND + self.resolution();
        if self == Axis::Ttl && !is_valid(fractional_ttl) { SECOND } else { self.resolution() }
    }

    /// Returns the scenario's value for this parameter, if it has exactly one.
    pub fn scenario_value(self, scenario: &Scenario) -> Option<u64> {
        match self {
            Axis::Ttl => Some(scenario.lock.ttl.0),
            Axis::Latency => Some(scenario.network.default.latency.0),
            Axis::Pause | Axis::Drift | Axis::ClockStep | Axis::Lag => None,
        }
    }

    /// Returns the default inclusive range.
    pub fn default_range(self, plan: &Plan) -> (u64, u64) {
        let ttl = plan.params.iter().map(|params| params.ttl.0).max().unwrap_or(0);
        match self {
            Axis::Pause | Axis::ClockStep | Axis::Lag => (self.resolution(), ttl.saturating_mul(2)),
            Axis::Ttl => (ttl / 10, ttl.saturating_mul(3)),
            // Above this value, a round trip takes longer than the lease.
            Axis::Latency => (0, ttl / 2),
            Axis::Drift => (0, MAX_DRIFT_PPM),
        }
    }

    /// Formats a value in the syntax of [`Axis::parse_value`], such as `12s` or `200ppm`.
    pub fn format_value(self, value: u64) -> String {
        if self.is_time() { Span(value).to_string() } else { format!("{value}ppm") }
    }

    /// Parses a value such as `12s` or `200ppm`.
    ///
    /// # Errors
    ///
    /// Fails unless the text is a duration or, for drift, a whole number of ppm up to 200,000.
    pub fn parse_value(self, text: &str) -> Result<u64, AxisError> {
        let value = if self.is_time() {
            text.parse::<Span>().ok().map(Span::micros)
        } else {
            text.strip_suffix("ppm").and_then(|number| number.trim().parse().ok()).filter(|ppm| *ppm <= MAX_DRIFT_PPM)
        };
        value.ok_or_else(|| messages::invalid_value(self, text))
    }

    /// Returns the `--set` overrides for a value. Faults that the search injects need none.
    ///
    /// # Errors
    ///
    /// Fails if the axis is replication lag and the scenario has no replicas.
    pub fn overrides(self, value: u64, scenario: &Scenario, plan: &Plan) -> Result<Vec<(String, String)>, AxisError> {
        let formatted = self.format_value(value);
        Ok(match self {
            Axis::Pause | Axis::ClockStep => Vec::new(),
            Axis::Ttl => vec![("lock.ttl".into(), formatted)],
            Axis::Latency => vec![("network.latency".into(), formatted)],
            Axis::Drift => {
                plan.header.nodes.iter().map(|node| (format!("clocks.{}", node.name), formatted.clone())).collect()
            }
            Axis::Lag => match &scenario.servers.topology {
                Some(Topology::Replicated { lags, .. }) if !lags.is_empty() => {
                    vec![("servers.replicas".into(), lags.len().to_string()), ("servers.lag".into(), formatted)]
                }
                _ => return Err(messages::no_replicas()),
            },
        })
    }

    /// Returns the `--set` overrides that give the matching faults in the scenario `text` this duration or size.
    ///
    /// # Errors
    ///
    /// Fails if the scenario has no matching fault.
    pub fn scripted_fault_overrides(self, value: u64, text: &str) -> Result<Vec<(String, String)>, AxisError> {
        let document: Option<DocumentMut> = text.parse().ok();
        let faults = document.as_ref().and_then(|document| document.get("fault")).and_then(Item::as_array_of_tables);
        let formatted = self.format_value(value);
        let overrides: Vec<(String, String)> = faults
            .into_iter()
            .flatten()
            .enumerate()
            .filter_map(|(index, fault)| {
                let number = index + 1;
                match self {
                    Axis::Pause if fault.contains_key("pause") => {
                        Some((format!("fault.{number}.for"), formatted.clone()))
                    }
                    Axis::ClockStep => {
                        let step = fault.get("step").and_then(Item::as_str)?;
                        let sign = if step.trim_start().starts_with('-') { '-' } else { '+' };
                        Some((format!("fault.{number}.step"), format!("{sign}{formatted}")))
                    }
                    _ => None,
                }
            })
            .collect();
        if overrides.is_empty() && self.fault_class().is_some() {
            return Err(messages::no_scripted_fault(self.name()));
        }
        Ok(overrides)
    }
}
