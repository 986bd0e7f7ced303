//! Benchmarks the search against stateright, and times the design review.
//!
//! Usage: `locklab-bench [--json FILE] [--docs FOLDER]`. `--docs` updates `performance.md` and `zh/performance.md` in
//! that folder instead of printing the results.

mod case;
mod commands;
mod counterexamples;
mod design_reviews;
mod growth;
mod machine;
mod markdown;
mod search;
mod stopwatch;

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, bail};
use locklab_allocator as _;
use serde::Serialize;

use machine::Machine;

locklab_core::translations!();

/// The results of the native benchmarks, as written by `--json`.
#[derive(Clone, Debug, Serialize)]
pub struct Results {
    version: u32,
    machine: Machine,
    design_reviews: Vec<design_reviews::Measurement>,
    ordinary_reviews: Vec<design_reviews::Measurement>,
    commands: Vec<commands::Measurement>,
    search: search::Results,
    counterexamples: Vec<counterexamples::Measurement>,
    growth: Vec<growth::Measurement>,
}

impl Results {
    fn measure() -> anyhow::Result<Results> {
        let machine = Machine::detect();
        Ok(Results {
            version: 2,
            design_reviews: design_reviews::measure()?,
            ordinary_reviews: design_reviews::measure_ordinary()?,
            commands: commands::measure()?,
            search: search::measure()?,
            counterexamples: counterexamples::measure()?,
            growth: growth::measure()?,
            machine,
        })
    }
}

/// The command-line arguments.
#[derive(Default)]
struct Arguments {
    json: Option<PathBuf>,
    docs: Option<PathBuf>,
}

fn main() -> anyhow::Result<()> {
    let Arguments { json, docs } = Arguments::parse()?;
    let results = Results::measure()?;
    match docs {
        Some(docs) => markdown::write(&docs, &results)?,
        None => print!("{}", markdown::text(&results)),
    }
    save(json, &results)
}

impl Arguments {
    fn parse() -> anyhow::Result<Arguments> {
        let mut parsed = Arguments::default();
        let mut arguments = std::env::args().skip(1);
        while let Some(argument) = arguments.next() {
            match argument.as_str() {
                "--json" => parsed.json = Some(arguments.next().context("--json needs a file")?.into()),
                "--docs" => parsed.docs = Some(arguments.next().context("--docs needs a folder")?.into()),
                other => bail!("unknown argument {other}; expected --json FILE or --docs FOLDER"),
            }
        }
        Ok(parsed)
    }
}

fn save(file: Option<PathBuf>, results: &Results) -> anyhow::Result<()> {
    let Some(file) = file else { return Ok(()) };
    let text = serde_json::to_string_pretty(results)? + "\n";
    fs::write(&file, text).with_context(|| format!("cannot write {}", file.display()))
}
