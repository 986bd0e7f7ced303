//! Scenario parameters that have a slider: lease, work time, pauses, latency, replication lag, clocks and node count.

use std::fmt;

use locklab_core::api::Error;
use locklab_core::history::Machine;
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::replay::Override;
use locklab_core::scenario::{FaultKind, Scenario, Topology, set};
use locklab_core::time::Span;
use locklab_core::tr;
use locklab_core::worker::Step;

use super::{LoadedRun, RunSource, messages};

/// An adjustable scenario parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parameter {
    /// The key, in `--set` syntax.
    pub key: String,
    /// The display name.
    pub name: Text,
    /// The current value.
    pub value: ParameterValue,
    /// The slider's values in ascending order, including the current value.
    pub stops: Vec<ParameterValue>,
}

/// A parameter value. `Display` uses scenario syntax.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ParameterValue {
    /// A duration.
    Span(Span),
    /// A number of nodes.
    Count(u8),
    /// A clock offset in microseconds.
    Offset(i64),
    /// A clock drift in parts per million. Positive values run fast.
    Drift(i64),
}

/// Slider stops for durations, in milliseconds.
const DURATION_STOPS: [u64; 27] = [
    0, 1, 5, 10, 50, 100, 250, 500, 1_000, 2_000, 3_000, 4_000, 5_000, 6_000, 8_000, 10_000, 12_000, 15_000, 20_000,
    25_000, 30_000, 35_000, 40_000, 45_000, 60_000, 90_000, 120_000,
];

/// Slider stops for clock jumps in either direction, in seconds.
const OFFSET_STOPS: [i64; 10] = [1, 2, 3, 5, 8, 10, 15, 20, 30, 60];

/// Slider stops for drift in either direction, in parts per million: from a good crystal to a faulty clock.
const DRIFT_STOPS: [i64; 9] = [20, 50, 200, 1_000, 5_000, 10_000, 50_000, 100_000, 200_000];

/// Slider stops for the node count.
const NODE_STOPS: [u8; 6] = [1, 2, 3, 4, 5, 7];

impl LoadedRun {
    /// Returns the adjustable parameters, starting with the lease.
    pub fn parameters(&self) -> Vec<Parameter> {
        let Scenario { lock, clients, faults, network, servers, .. } = &self.scenario;
        // Some locks only accept leases in whole seconds.
        let mut parameters = vec![duration_parameter("ttl", tr!("Lease", "租约"), lock.ttl, 1_000)];
        for client in clients {
            let mut work_times =
                client.steps.iter().filter_map(|step| if let Step::Work(span) = step { Some(*span) } else { None });
            if let (Some(work), None) = (work_times.next(), work_times.next()) {
                let name = tr!("{client} work time", "{client} 的工作时长", client = &*client.name);
                parameters.push(duration_parameter(&format!("{}.work", client.name), name, work, 0));
            }
        }
        for (number, fault) in (1..).zip(faults) {
            parameters.extend(self.fault_parameter(number, &fault.kind));
        }
        for (machine, offset, ppm) in &servers.clocks {
            let Some(name) = self.machine_name(*machine) else { continue };
            let key = format!("clocks.{name}");
            // A clock with both an offset and drift can only be changed in the editor.
            match (*offset, *ppm) {
                (offset, 0) => parameters.push(offset_parameter(
                    &key,
                    tr!("{name} clock offset", "{name} 的时钟偏移", name),
                    offset,
                )),
                (0, ppm) => {
                    parameters.push(drift_parameter(&key, tr!("{name} clock drift", "{name} 的时钟漂移", name), ppm))
                }
                _ => {}
            }
        }
        match &servers.topology {
            // Per-replica lags can only be changed in the editor.
            Some(Topology::Replicated { lags }) if lags.windows(2).all(|pair| pair[0] == pair[1]) => {
                let name = tr!("Replication lag", "复制延迟");
                parameters.extend(lags.first().map(|lag| duration_parameter("servers.lag", name, *lag, 0)));
            }
            Some(Topology::Independent { nodes }) => {
                let stops = NODE_STOPS.into_iter().map(ParameterValue::Count);
                let mut node_count =
                    parameter("servers.nodes", tr!("Nodes", "节点数"), ParameterValue::Count(*nodes), stops);
                // Omit counts that would remove a node that the scenario refers to.
                node_count.stops.retain(|stop| self.accepts(&node_count.key, *stop));
                parameters.push(node_count);
            }
            _ => {}
        }
        parameters.push(duration_parameter("network.latency", tr!("Latency", "网络延迟"), network.default.latency, 0));
        parameters.retain(|parameter| self.accepts(&parameter.key, parameter.value));
        parameters
    }

    fn fault_parameter(&self, number: usize, fault: &FaultKind) -> Option<Parameter> {
        match fault {
            FaultKind::Pause { client, duration: Some(duration), .. } => {
                let client = &*self.scenario.clients[usize::from(client.0)].name;
                let name = tr!("{client} pause", "{client} 的暂停时长", client);
                Some(duration_parameter(&format!("fault.{number}.for"), name, *duration, 1))
            }
            FaultKind::ClockJump { machine, by } => {
                let name = tr!("{name} clock jump", "{name} 的时钟跳变", name = self.machine_name(*machine)?);
                Some(offset_parameter(&format!("fault.{number}.step"), name, *by))
            }
            FaultKind::ClockDrift { machine, ppm, .. } => {
                let name = tr!("{name} clock drift", "{name} 的时钟漂移", name = self.machine_name(*machine)?);
                Some(drift_parameter(&format!("fault.{number}.drift"), name, *ppm))
            }
            _ => None,
        }
    }

    fn machine_name(&self, machine: Machine) -> Option<String> {
        let header = &self.run().ok()?.history.header;
        match machine {
            Machine::Client(client) => header.clients.get(usize::from(client.0)).map(|client| client.name.to_string()),
            Machine::Node(node) => header.nodes.get(usize::from(node.0)).map(|node| node.name.to_string()),
            Machine::Resource => None,
        }
    }

    /// Returns the run's source with an override added.
    ///
    /// # Errors
    /// Fails if the value is a duration without a unit.
    pub(super) fn with_override(&self, change: Override) -> Result<RunSource, Error> {
        let Override { key, value } = &change;
        let is_number = value.parse::<f64>().is_ok();
        match is_number && !self.accepts(key, value) && self.accepts(key, format!("{value}s")) {
            true => Err(messages::missing_unit(value)),
            false => Ok(self.source.with_override(change)),
        }
    }

    /// Returns whether the scenario is valid with this override. For example, a client with custom steps has no `work`.
    fn accepts(&self, key: &str, value: impl fmt::Display) -> bool {
        let text = set(&self.text, &format!("{key}={value}"));
        text.is_ok_and(|text| Scenario::parse_for(self.source.name(), &text, &[&self.lock]).is_ok())
    }
}

impl Parameter {
    /// Returns the index of the current value in `stops`.
    pub fn position(&self) -> usize {
        self.stops.partition_point(|stop| *stop < self.value)
    }

    /// Returns the override for a slider position.
    pub fn override_at(&self, position: usize) -> Override {
        self.override_with(&self.stops.get(position).copied().unwrap_or(self.value).to_string())
    }

    /// Returns the override for a typed value.
    pub fn override_with(&self, value: &str) -> Override {
        Override { key: self.key.clone(), value: value.trim().to_owned() }
    }
}

impl fmt::Display for ParameterValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ParameterValue::Span(span) => span.fmt(f),
            ParameterValue::Count(count) => count.fmt(f),
            ParameterValue::Offset(micros) => {
                let sign = if *micros < 0 { "-" } else { "+" };
                write!(f, "{sign}{}", Span(micros.unsigned_abs()))
            }
            ParameterValue::Drift(ppm) => write!(f, "{ppm}ppm"),
        }
    }
}

impl Localize for ParameterValue {
    fn localize(&self, language: Language) -> String {
        match self {
            ParameterValue::Span(span) => span.localize(language),
            ParameterValue::Count(_) | ParameterValue::Drift(_) => self.to_string(),
            ParameterValue::Offset(micros) => {
                let sign = if *micros < 0 { "−" } else { "+" };
                format!("{sign}{}", Span(micros.unsigned_abs()).localize(language))
            }
        }
    }
}

/// Creates a duration parameter whose stops start at `min_millis`.
fn duration_parameter(key: &str, name: Text, value: Span, min_millis: u64) -> Parameter {
    let presets = DURATION_STOPS.into_iter().filter(|millis| *millis >= min_millis);
    parameter(key, name, ParameterValue::Span(value), presets.map(Span::from_millis).map(ParameterValue::Span))
}

fn offset_parameter(key: &str, name: Text, value: i64) -> Parameter {
    let presets = OFFSET_STOPS.into_iter().flat_map(|seconds| [-seconds, seconds]);
    parameter(
        key,
        name,
        ParameterValue::Offset(value),
        presets.map(|seconds| ParameterValue::Offset(seconds * 1_000_000)),
    )
}

fn drift_parameter(key: &str, name: Text, value: i64) -> Parameter {
    let presets = DRIFT_STOPS.into_iter().flat_map(|ppm| [-ppm, ppm]);
    parameter(key, name, ParameterValue::Drift(value), presets.map(ParameterValue::Drift))
}

fn parameter(key: &str, name: Text, value: ParameterValue, presets: impl Iterator<Item = ParameterValue>) -> Parameter {
    let mut stops: Vec<ParameterValue> = presets.chain([value]).collect();
    stops.sort_unstable();
    stops.dedup();
    Parameter { key: key.to_owned(), name, value, stops }
}
