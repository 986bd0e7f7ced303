//! Measures design reviews: of the README's example, the starters, ever more resources, and ordinary designs.

use std::fs;

use locklab_core::Language;
use locklab_core::api::{RunSpec, ScenarioSource};
use locklab_core::design_review::{DesignRequest, Effort, review_design};
use locklab_core::scenario::Starter;
use serde::Serialize;

use crate::stopwatch::Stopwatch;

/// The design that the README reviews.
pub const ORDERS: &str = include_str!("../../../docs/examples/orders.toml");

/// The folders with ordinary designs: those from public questions, and the examples of the skill.
const ORDINARY: [&str; 2] = ["../../core/tests/it/data/questions", "../../skills/locklab/examples"];

/// The cost of one review with the default options.
#[derive(Clone, Debug, Serialize)]
pub struct Measurement {
    /// The name of the file or of the starter.
    pub name: String,
    /// The runs and states that the review used.
    pub effort: Effort,
    /// CPU time, including that of the report.
    pub seconds: f64,
}

/// Reviews each design once, on one thread.
pub fn measure() -> anyhow::Result<Vec<Measurement>> {
    let starters = Starter::all().map(|starter| measure_design(starter.name, &starter.text(Language::English)));
    let sizes =
        [1, 3, 10].into_iter().map(|count| measure_design(&format!("resources-{count}"), &with_resources(count)));
    [measure_design("orders.toml", ORDERS)].into_iter().chain(starters).chain(sizes).collect()
}

/// Reviews each ordinary design once, on one thread. Returns their times in ascending order.
pub fn measure_ordinary() -> anyhow::Result<Vec<Measurement>> {
    let mut measurements = Vec::new();
    for folder in ORDINARY {
        for entry in fs::read_dir(format!("{}/{folder}", env!("CARGO_MANIFEST_DIR")))? {
            let entry = entry?;
            measurements
                .push(measure_design(&entry.file_name().to_string_lossy(), &fs::read_to_string(entry.path())?)?);
        }
    }
    measurements.sort_by(|one, other| one.seconds.total_cmp(&other.seconds));
    Ok(measurements)
}

/// Returns a design that reads and writes this many resources under one lock, and expects a pause.
fn with_resources(count: u32) -> String {
    let each = |template: &str| String::from_iter((0..count).map(|index| template.replace('#', &index.to_string())));
    let (resources, reads, writes) = (each("{ name = 'r#' },"), each("'read r#',"), each("'write r#',"));
    format!(
        "title = 'Resources'
         lock = {{ kind = 'token-lua', ttl = '10s' }}
         resource = [{resources}]
         client = [{{ name = 'c', count = 2, steps = ['lock', {reads} '2s', {writes} 'unlock'] }}]
         fault = [{{ pause = 'c-1', at = '1s', for = '15s' }}]"
    )
}

fn measure_design(name: &str, text: &str) -> anyhow::Result<Measurement> {
    let stopwatch = Stopwatch::start();
    let request = DesignRequest::new(RunSpec::new(ScenarioSource::new(name, text)));
    let report = review_design(&DesignRequest { has_other_locks: false, ..request })?;
    Ok(Measurement { name: name.to_owned(), effort: report.effort, seconds: stopwatch.cpu_seconds() })
}
