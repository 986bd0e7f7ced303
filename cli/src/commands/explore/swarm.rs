//! `locklab explore --random-runs N`: checks random runs and shrinks the counterexamples.

use locklab_core::api::explore::{ExploreRequest, SearchVerdict};
use locklab_core::api::shrink::ShrinkReport;
use locklab_core::api::swarm::{SwarmJob, SwarmReport};
use locklab_core::api::{Job, subject};
use locklab_core::explore::Swarm;
use locklab_core::i18n::{Language, Text};
use locklab_core::scenario::IgnoredSetting;
use locklab_core::tr;
use locklab_core::view::document::{Document, Tone};
use serde_json::{Value, json};

use crate::error::{CliError, Exit};
use crate::input::options::PlainFormat;
use crate::jobs::Executor;
use crate::output::analysis::shrink;
use crate::output::{Output, data, terminal};

/// Samples random runs for each request. Never exits with success, because sampling cannot show that a property holds.
pub fn run(
    requests: &[ExploreRequest],
    runs: u64,
    seed: u64,
    executor: &Executor,
    format: PlainFormat,
    mut output: Output,
    language: Language,
) -> Result<Exit, CliError> {
    let mut swarms = Vec::new();
    for request in requests {
        let mut job = SwarmJob::new(request, runs, seed)?;
        executor.run(&mut job, &tr!("runs"));
        let report = job.report()?;
        let mut shrunk = Vec::new();
        for (run, counterexample) in &report.counterexamples {
            shrunk.push((*run, executor.shrink(counterexample, report.counterexamples.len() as u32)?));
        }
        match format {
            PlainFormat::Text => output.write(&terminal::render(&document(&report, &shrunk, seed), language))?,
            PlainFormat::Json => swarms.push(json_entry(&report, &shrunk)),
        }
        if executor.is_interrupted() {
            break;
        }
    }
    let scenario = requests.first().map(|request| &request.spec.scenario.name);
    output.finish(&match format {
        PlainFormat::Text => String::new(),
        PlainFormat::Json => data::versioned_json(&json!({ "scenario": scenario, "seed": seed, "searches": swarms })),
    })?;
    Ok(Exit::Failure)
}

fn document(report: &SwarmReport, shrunk: &[(u64, ShrinkReport)], seed: u64) -> Document {
    let runs = report.runs;
    let (tone, mut headline) = if shrunk.is_empty() {
        (
            Tone::Warning,
            tr!("Unknown: no violations in {runs} random run" | "Unknown: no violations in {runs} random runs", runs),
        )
    } else {
        let names = Text::join_clauses(shrunk.iter().map(|(_, counterexample)| counterexample.property.violation()));
        (
            Tone::Error,
            tr!("Violations in {runs} random run: {names}" | "Violations in {runs} random runs: {names}", runs, names),
        )
    };
    if let Some(reason) = report.stopped {
        headline = tr!("{headline} ({reason})", headline, reason = reason.description());
    }
    let mut doc = Document::default();
    doc.title(tone.text(headline));
    doc.line(subject(&report.title, &report.scenario, &report.lock));
    let (label, ignored) = IgnoredSetting::labelled(&report.ignored_settings);
    doc.field(Tone::Muted.text(label), ignored);
    if report.truncated > 0 {
        let (count, steps) = (report.truncated, Swarm::MAX_STEPS);
        let warning = tr!("Runs cut off after {steps} steps: {count}", steps, count);
        doc.paragraph(Tone::Warning.text(warning));
    }
    let seed = seed.to_string();
    for (run, counterexample) in shrunk {
        doc.append(shrink::document(counterexample));
        let origin = tr!("Found in run {run} with seed {seed}.", run, seed);
        doc.paragraph(Tone::Muted.text(origin));
    }
    doc
}

fn json_entry(report: &SwarmReport, shrunk: &[(u64, ShrinkReport)]) -> Value {
    let counterexamples = shrunk.iter().map(|(run, counterexample)| {
        let code = counterexample.result.replay_code();
        json!({ "property": counterexample.property, "run": run, "scenario": counterexample.scenario, "replay_code": code })
    });
    let mut entry = json!({
        "lock": report.lock,
        "verdict": if shrunk.is_empty() { SearchVerdict::Unknown } else { SearchVerdict::Violated },
        "runs": report.runs,
        "truncated": report.truncated,
        "ignored_settings": report.ignored_settings,
        "counterexamples": counterexamples.collect::<Value>(),
    });
    if let Some(reason) = report.stopped {
        entry["stopped"] = json!(reason);
    }
    entry
}
