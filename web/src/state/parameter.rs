//! Scenario parameters that have a slider: lease, work time, pauses, latency, replication lag, clocks and node count.

use std::fmt;

use locklab_core::api::Error;
use locklab_core::history::Machine;
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::replay::Change;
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
const USUAL: [u64; 27] = [
    0, 1, 5, 10, 50, 100, 250, 500, 1_000, 2_000, 3_000, 4_000, 5_000, 6_000, 8_000, 10_000, 12_000, 15_000, 20_000,
    25_000, 30_000, 35_000, 40_000, 45_000, 60_000, 90_000, 120_000,
];

/// Slider stops for clock jumps in either direction, in seconds.
const USUAL_STEPS: [i64; 10] = [1, 2, 3, 5, 8, 10, 15, 20, 30, 60];

/// Slider stops for drift in either direction, in parts per million: from a good crystal to a faulty clock.
const USUAL_DRIFTS: [i64; 9] = [20, 50, 200, 1_000, 5_000, 10_000, 50_000, 100_000, 200_000];

/// Slider stops for the node count.
const USUAL_NODES: [u8; 6] = [1, 2, 3, 4, 5, 7];

impl LoadedRun {
    /// Returns the adjustable parameters, starting with the lease.
    pub fn parameters(&self) -> Vec<Parameter> {
        let Scenario { lock, clients, faults, network, servers, .. } = &self.scenario;
        // Some locks only accept leases in whole seconds.
        let mut parameters = vec![span("ttl", tr!("Lease", "租约"), lock.ttl, 1_000)];
        for client in clients {
            let mut works =
                client.steps.iter().filter_map(|step| if let Step::Work(span) = step { Some(*span) } else { None });
            if let (Some(work), None) = (works.next(), works.next()) {
                let name = tr!("{client} work time", "{client} 的工作时长", client = &*client.name);
                parameters.push(span(&format!("{}.work", client.name), name, work, 0));
            }
        }
        for (number, fault) in (1..).zip(faults) {
            parameters.extend(self.of_fault(number, &fault.kind));
        }
        for (machine, ahead, ppm) in &servers.clocks {
            let Some(name) = self.machine(*machine) else { continue };
            let key = format!("clocks.{name}");
            // A clock with both an offset and drift can only be changed in the editor.
            match (*ahead, *ppm) {
                (ahead, 0) => parameters.push(step(&key, tr!("{name} clock offset", "{name} 的时钟偏移", name), ahead)),
                (0, ppm) => parameters.push(drift(&key, tr!("{name} clock drift", "{name} 的时钟漂移", name), ppm)),
                _ => {}
            }
        }
        match &servers.topology {
            // Per-replica lags can only be changed in the editor.
            Some(Topology::Replicated { lags }) if lags.windows(2).all(|pair| pair[0] == pair[1]) => {
                let name = tr!("Replication lag", "复制延迟");
                parameters.extend(lags.first().map(|lag| span("servers.lag", name, *lag, 0)));
            }
            Some(Topology::Independent { nodes }) => {
                let stops = USUAL_NODES.into_iter().map(ParameterValue::Count);
                let mut node_count =
                    parameter("servers.nodes", tr!("Nodes", "节点数"), ParameterValue::Count(*nodes), stops);
                // Omit counts that would remove a node that the scenario refers to.
                node_count.stops.retain(|stop| self.takes(&node_count.key, *stop));
                parameters.push(node_count);
            }
            _ => {}
        }
        parameters.push(span("network.latency", tr!("Latency", "网络延迟"), network.default.latency, 0));
        parameters.retain(|parameter| self.takes(&parameter.key, parameter.value));
        parameters
    }

    fn of_fault(&self, number: usize, fault: &FaultKind) -> Option<Parameter> {
        match fault {
            FaultKind::Pause { client, length: Some(length), .. } => {
                let client = &*self.scenario.clients[usize::from(client.0)].name;
                let name = tr!("{client} pause", "{client} 的暂停时长", client);
                Some(span(&format!("fault.{number}.for"), name, *length, 1))
            }
            FaultKind::Step { machine, by } => {
                let name = tr!("{name} clock jump", "{name} 的时钟跳变", name = self.machine(*machine)?);
                Some(step(&format!("fault.{number}.step"), name, *by))
            }
            FaultKind::Drift { machine, ppm, .. } => {
                let name = tr!("{name} clock drift", "{name} 的时钟漂移", name = self.machine(*machine)?);
                Some(drift(&format!("fault.{number}.drift"), name, *ppm))
            }
            _ => None,
        }
    }

    fn machine(&self, machine: Machine) -> Option<String> {
        let header = &self.run().ok()?.history.header;
        match machine {
            Machine::Client(client) => header.clients.get(usize::from(client.0)).map(|client| client.name.to_string()),
            Machine::Node(node) => header.nodes.get(usize::from(node.0)).map(|node| node.name.to_string()),
            Machine::Resource => None,
        }
    }

    /// Returns the run's spec with an override added.
    ///
    /// # Errors
    /// Fails if the value is a duration without a unit.
    pub(super) fn with_change(&self, change: Change) -> Result<RunSource, Error> {
        let Change { key, value } = &change;
        let is_number = value.parse::<f64>().is_ok();
        match is_number && !self.takes(key, value) && self.takes(key, format!("{value}s")) {
            true => Err(messages::missing_unit(value)),
            false => Ok(self.source.with_override(change)),
        }
    }

    /// Returns whether the scenario is valid with this override. For example, a client with custom steps has no `work`.
    fn takes(&self, key: &str, value: impl fmt::Display) -> bool {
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
    pub fn turned(&self, position: usize) -> Change {
        self.written(&self.stops.get(position).copied().unwrap_or(self.value).to_string())
    }

    /// Returns the override for a typed value.
    pub fn written(&self, value: &str) -> Change {
        Change { key: self.key.clone(), value: value.trim().to_owned() }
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
fn span(key: &str, name: Text, value: Span, least: u64) -> Parameter {
    let usual = USUAL.into_iter().filter(|millis| *millis >= least);
    parameter(key, name, ParameterValue::Span(value), usual.map(Span::from_millis).map(ParameterValue::Span))
}

fn step(key: &str, name: Text, value: i64) -> Parameter {
    let usual = USUAL_STEPS.into_iter().flat_map(|seconds| [-seconds, seconds]);
    parameter(
        key,
        name,
        ParameterValue::Offset(value),
        usual.map(|seconds| ParameterValue::Offset(seconds * 1_000_000)),
    )
}

fn drift(key: &str, name: Text, value: i64) -> Parameter {
    let usual = USUAL_DRIFTS.into_iter().flat_map(|ppm| [-ppm, ppm]);
    parameter(key, name, ParameterValue::Drift(value), usual.map(ParameterValue::Drift))
}

fn parameter(key: &str, name: Text, value: ParameterValue, usual: impl Iterator<Item = ParameterValue>) -> Parameter {
    let mut stops: Vec<ParameterValue> = usual.chain([value]).collect();
    stops.sort_unstable();
    stops.dedup();
    Parameter { key: key.to_owned(), name, value, stops }
}
//@ USUAL DURATION_STOPS, USUAL_STEPS OFFSET_STOPS, USUAL_DRIFTS DRIFT_STOPS, USUAL_NODES NODE_STOPS, of_fault fault_parameter, LoadedRun.machine machine_name, ahead offset, works work_times, takes accepts, turned override_at, written override_with, least min_millis, usual presets, with_change with_override
