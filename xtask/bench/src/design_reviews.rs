//! Measures the design review of the README's example and of each starter.

use locklab_core::Language;
use locklab_core::api::{RunSpec, ScenarioSource};
use locklab_core::design_review::{DesignRequest, Effort, review_design};
use locklab_core::scenario::Starter;
use serde::Serialize;

use crate::stopwatch::Stopwatch;

/// The design that the README reviews.
const ORDERS: &str = include_str!("../../../docs/examples/orders.toml");

/// The cost of one review with the default options.
#[derive(Clone, Debug, Serialize)]
pub struct Measurement {
    /// The name of the file or of the starter.
    pub name: &'static str,
    /// The runs and states that the review used.
    pub effort: Effort,
    /// CPU time, including that of the report.
    pub seconds: f64,
}

/// Reviews each design once, on one thread.
pub fn measure() -> anyhow::Result<Vec<Measurement>> {
    let starters = Starter::all().map(|starter| measure_design(starter.name, &starter.text(Language::English)));
    [measure_design("orders.toml", ORDERS)].into_iter().chain(starters).collect()
}

fn measure_design(name: &'static str, text: &str) -> anyhow::Result<Measurement> {
    let stopwatch = Stopwatch::start();
    let report = review_design(&DesignRequest::new(RunSpec::new(ScenarioSource::new(name, text))))?;
    Ok(Measurement { name, effort: report.effort, seconds: stopwatch.cpu_seconds() })
}
