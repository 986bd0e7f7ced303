//! Measures the comparisons, and the largest run that a scenario can ask for.

use locklab_core::api::{Job, RunSpec, ScenarioSource, run, run_job};
use locklab_core::compare::{CompareJob, CompareRequest, ComparedWorkload};
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::document::Document;
use serde::Serialize;

use crate::design_reviews::ORDERS;
use crate::stopwatch::Stopwatch;

const LARGE_RUN: &str = "title = 'Large'
servers = { redis = 'independent', nodes = 15 }
lock = { kind = 'redlock', ttl = '10s' }
client = [{ name = 'c', count = 64, work = '2s' }]
fault = [{ pause = 'c-1', at = '1s', for = '15s' }]";

/// The cost of one command.
#[derive(Clone, Debug, Serialize)]
pub struct Measurement {
    pub name: Text,
    /// CPU time, including that of the report.
    pub seconds: f64,
}

/// Does the work of each command once, on one thread.
pub fn measure() -> anyhow::Result<Vec<Measurement>> {
    let orders = ComparedWorkload::File(RunSpec::new(ScenarioSource::new("orders.toml", ORDERS)).into());
    Ok(vec![
        timed(Text::same("`compare`"), || compare(&CompareRequest::standard()))?,
        timed(Text::same("`compare orders.toml`"), || compare(&CompareRequest::new(orders)))?,
        timed(tr!("`run` of 64 clients on 15 nodes, up to the step limit"), large_run)?,
    ])
}

fn timed(name: Text, work: impl FnOnce() -> anyhow::Result<()>) -> anyhow::Result<Measurement> {
    let stopwatch = Stopwatch::start();
    work()?;
    Ok(Measurement { name, seconds: stopwatch.cpu_seconds() })
}

fn compare(request: &CompareRequest) -> anyhow::Result<()> {
    let mut job = CompareJob::new(request)?;
    run_job(&mut job, &mut |_| None);
    Ok(job.report().map(drop)?)
}

fn large_run() -> anyhow::Result<()> {
    let result = run(&RunSpec::new(ScenarioSource::new("large", LARGE_RUN)))?;
    let report = Document::build(|doc| result.write(doc, "")).markdown(Language::English);
    std::hint::black_box(report);
    Ok(())
}
