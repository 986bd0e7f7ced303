//! The parameters that a parameter sweep can vary.

use locklab_history::Machine;
use locklab_history::time::Span;
use locklab_history::wire::NodeId;
use locklab_i18n::{Language, Text};
use locklab_locks::MAX_TTL;
use locklab_scenario::{Fault, FaultKind, MAX_LATENCY, Scenario, Topology, YEAR};
use locklab_simulator::{FaultClass, Plan};
use serde::{Deserialize, Serialize};

use super::messages;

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

    /// Sets this parameter in a scenario. For a pause or a clock jump, that changes the scenario's faults of that type.
    ///
    /// # Errors
    ///
    /// Fails if the value is out of range, or if the scenario has no replica or fault to apply it to.
    pub fn apply(self, value: u64, scenario: &mut Scenario, plan: &Plan) -> Result<(), AxisError> {
        let (min, max) = self.limits();
        if !(min..=max).contains(&value) {
            return Err(messages::out_of_range(self, value, min, max));
        }
        match self {
            Axis::Pause | Axis::ClockStep => {
                let resized = scenario.faults.iter_mut().filter_map(|fault| self.resize(fault, value));
                if resized.count() == 0 {
                    return Err(messages::no_scripted_fault(self.name()));
                }
            }
            Axis::Ttl => scenario.lock.ttl = Span(value),
            Axis::Latency => scenario.network.set_latency(Span(value)),
            Axis::Drift => {
                let clocks = &mut scenario.servers.clocks;
                clocks.retain(|(machine, ..)| !matches!(machine, Machine::Node(_)));
                clocks.extend((0..plan.nodes.len() as u8).map(|id| (Machine::Node(NodeId(id)), 0, value as i64)));
            }
            Axis::Lag => match &mut scenario.servers.topology {
                Some(Topology::Replicated { lags, .. }) if !lags.is_empty() => lags.fill(Span(value)),
                _ => return Err(messages::no_replicas()),
            },
        }
        Ok(())
    }

    /// Returns the lowest and the highest value that a scenario can have.
    fn limits(self) -> (u64, u64) {
        match self {
            Axis::Pause => (1, YEAR.0),
            Axis::Ttl => (self.resolution(), MAX_TTL.0),
            Axis::ClockStep | Axis::Lag => (0, YEAR.0),
            Axis::Latency => (0, MAX_LATENCY.0),
            Axis::Drift => (0, MAX_DRIFT_PPM),
        }
    }

    /// Sets the duration or size of a fault. Returns `None` if it is not of the type that this axis varies.
    fn resize(self, fault: &mut Fault, value: u64) -> Option<()> {
        match (self, &mut fault.kind) {
            (Axis::Pause, FaultKind::Pause { duration, .. } | FaultKind::StarveRenewal { duration, .. }) => {
                *duration = Some(Span(value));
            }
            (Axis::ClockStep, FaultKind::ClockJump { by, .. }) => *by = if *by < 0 { -1 } else { 1 } * value as i64,
            _ => return None,
        }
        Some(())
    }
}
