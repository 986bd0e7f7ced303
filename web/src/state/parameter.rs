//! Scenario parameters that have a slider: every duration and clock error in the scenario, and the node count.

use std::fmt;

use locklab_core::api::Error;
use locklab_core::history::Step;
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::replay::Override;
use locklab_core::scenario::{Scenario, Topology, format_steps, set, settings};
use locklab_core::time::Span;
use locklab_core::tr;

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
    /// The step that has this duration, if the value is part of a list of steps.
    step: Option<WorkStep>,
}

/// A step of work in a client's list of steps, which an override can only replace as a whole.
#[derive(Clone, Debug, PartialEq, Eq)]
struct WorkStep {
    scenario: Scenario,
    client: usize,
    index: usize,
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
const DURATION_STOPS: [u64; 29] = [
    0, 1, 5, 10, 50, 100, 250, 500, 1_000, 2_000, 3_000, 4_000, 5_000, 6_000, 7_000, 8_000, 9_000, 10_000, 12_000,
    15_000, 20_000, 25_000, 30_000, 35_000, 40_000, 45_000, 60_000, 90_000, 120_000,
];

/// Slider stops for clock jumps in either direction, in seconds.
const OFFSET_STOPS: [i64; 10] = [1, 2, 3, 5, 8, 10, 15, 20, 30, 60];

/// Slider stops for drift in either direction, in parts per million: from a good crystal to a faulty clock.
const DRIFT_STOPS: [i64; 9] = [20, 50, 200, 1_000, 5_000, 10_000, 50_000, 100_000, 200_000];

/// Slider stops for the node count.
const NODE_STOPS: [u8; 6] = [1, 2, 3, 4, 5, 7];

const LATENCY_KEY: &str = "network.latency";

impl LoadedRun {
    /// Returns the adjustable parameters, most important first: the lease, the faults, the settings and the clients.
    pub fn parameters(&self) -> Vec<Parameter> {
        let Scenario { lock, network, servers, .. } = &self.scenario;
        let settings = settings(&self.text);
        let mut parameters: Vec<Parameter> = settings
            .iter()
            .filter_map(|(key, value)| match key.strip_suffix(".steps") {
                Some(client) => self.longest_work(client),
                None => stated(key, value, &settings),
            })
            .collect();
        parameters.sort_by_key(|parameter| parameter.key.ends_with(".starts"));
        if self.accepts("ttl", lock.ttl) {
            // Some locks only accept leases in whole seconds.
            parameters.insert(0, duration_parameter("ttl", tr!("Lease"), lock.ttl, 1_000));
        }
        if let Some(Topology::Independent { nodes }) = &servers.topology {
            let stops = NODE_STOPS.into_iter().map(ParameterValue::Count);
            parameters.push(parameter("servers.nodes", tr!("Nodes"), ParameterValue::Count(*nodes), stops));
        }
        if parameters.iter().all(|parameter| parameter.key != LATENCY_KEY) {
            parameters.extend(stated(LATENCY_KEY, &network.default.latency.to_string(), &settings));
        }
        for parameter in &mut parameters {
            let key = &parameter.key;
            if key.starts_with("lock.") || key.starts_with("servers.") || key.ends_with("after") {
                self.keep_valid_stops(parameter);
            }
        }
        parameters
    }

    /// Returns the parameter for the longest step of work of the client, or group of clients, with this name.
    fn longest_work(&self, name: &str) -> Option<Parameter> {
        let clients = &self.scenario.clients;
        let position = |name: &str| clients.iter().position(|client| &*client.name == name);
        let client = position(name).or_else(|| position(&format!("{name}-1")))?;
        let durations = clients[client].steps.iter().enumerate().filter_map(|(index, step)| match step {
            Step::Work(work) => Some((index, *work)),
            _ => None,
        });
        // Of several equally long steps, this takes the first.
        let (index, work) = durations.rev().max_by_key(|(_, work)| *work)?;
        let step = WorkStep { scenario: self.scenario.clone(), client, index };
        let parameter = duration_parameter(&format!("{name}.steps"), tr!("{name} work", name), work, 1);
        Some(Parameter { step: Some(step), ..parameter })
    }

    /// Removes the stops outside the range that other settings allow, such as too few nodes for the faults.
    fn keep_valid_stops(&self, parameter: &mut Parameter) {
        let is_valid = |stop: &ParameterValue| self.accepts(&parameter.key, stop);
        let (below, rest) = parameter.stops.split_at(parameter.position());
        // Each test parses the scenario, and usually both ends are valid.
        let first = if below.first().is_none_or(is_valid) { 0 } else { below.partition_point(|stop| !is_valid(stop)) };
        let kept = if rest.last().is_none_or(is_valid) { rest.len() } else { rest.partition_point(is_valid).max(1) };
        parameter.stops = [&below[first..], &rest[..kept]].concat();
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

    /// Returns whether the scenario is valid with this override.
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
        let (key, value) = (self.key.clone(), value.trim().to_owned());
        let (Some(WorkStep { scenario, client, index }), Ok(work)) = (&self.step, value.parse()) else {
            return Override { key, value };
        };
        let mut client = scenario.clients[*client].clone();
        client.steps[*index] = Step::Work(work);
        Override { key, value: format_steps(&client, scenario) }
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

/// Returns the parameter for one of the scenario's `settings`, if its value is a duration or a clock error.
fn stated(key: &str, value: &str, settings: &[(String, String)]) -> Option<Parameter> {
    let (table, field) = key.rsplit_once('.')?;
    // The lease always has a slider, and faults are moved on the timeline.
    if key == "lock.ttl" || matches!(field, "at" | "name") {
        return None;
    }
    let name = name(table, field, settings);
    if let Some(ppm) = value.strip_suffix("ppm") {
        return Some(drift_parameter(key, name, ppm.parse().ok()?));
    }
    if let Some(size) = value.strip_prefix(['+', '-']) {
        let micros = i64::try_from(size.parse::<Span>().ok()?.0).ok()?;
        return Some(offset_parameter(key, name, if value.starts_with('-') { -micros } else { micros }));
    }
    let may_be_zero = matches!(field, "work" | "starts" | "latency" | "lag");
    Some(duration_parameter(key, name, value.parse().ok()?, u64::from(!may_be_zero)))
}

/// Names a setting. Uncommon ones are called by their key, as in the editor.
fn name(table: &str, field: &str, settings: &[(String, String)]) -> Text {
    let fault = settings.iter().find_map(|(key, target)| {
        let kind = key.strip_prefix(table)?.strip_prefix('.')?;
        matches!(kind, "pause" | "crash" | "partition" | "clock" | "slow" | "delay" | "failover")
            .then_some((kind, target.as_str()))
    });
    let (kind, name) = fault.filter(|_| table.starts_with("fault.")).unwrap_or((table, table));
    match (kind, field) {
        ("pause", _) => tr!("{name} pause", name),
        ("crash", _) => tr!("{name} downtime", name),
        ("partition", _) => tr!("{name} partition", name),
        ("clock", "step" | "drift") => tr!("{name} clock", name),
        ("clocks", name) => tr!("{name} clock", name),
        ("slow", "by") => tr!("{name} delay", name),
        ("delay", _) => tr!("Delay"),
        ("failover", _) => tr!("Failover time"),
        (_, "for") => tr!("Fault duration"),
        ("servers", "down_after") => tr!("Detection time"),
        ("servers", "lag") => tr!("Replica lag"),
        ("network", "latency") => tr!("Latency"),
        ("lock", "retry") => tr!("Retry"),
        ("lock" | "servers" | "network" | "resource", _) => Text::same(field),
        (_, "work") => tr!("{name} work", name),
        (_, "starts") => tr!("{name} starts", name),
        _ => Text::same(format!("{name} {field}")),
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
    Parameter { key: key.to_owned(), name, value, stops, step: None }
}
