//! Benchmarks the simulator against turmoil and the search against stateright.
//!
//! Usage: `locklab-bench [simulator|search] [--json FILE] [--docs FOLDER]`. `--docs` runs both benchmarks and updates
//! `performance.md` and `zh/performance.md` in that folder.

mod counterexamples;
mod growth;
mod machine;
mod markdown;
mod sample;
mod search;
mod simulator;
mod stopwatch;

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, bail};
use serde::Serialize;

use machine::Machine;

locklab_core::translations!();

/// The allocator that the CLI uses. It applies to the peers too.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The results of the search benchmark, as written by `--json`.
#[derive(Clone, Debug, Serialize)]
pub struct SearchResults {
    version: u32,
    machine: Machine,
    search: search::Results,
    counterexamples: Vec<counterexamples::Measurement>,
    sample: sample::Sample,
    growth: Vec<growth::Cell>,
}

impl SearchResults {
    fn measure() -> anyhow::Result<SearchResults> {
        let machine = Machine::detect();
        Ok(SearchResults {
            version: 1,
            search: search::measure()?,
            counterexamples: counterexamples::measure()?,
            sample: sample::measure(machine.cores())?,
            growth: growth::measure()?,
            machine,
        })
    }
}

/// The command-line arguments.
#[derive(Default)]
struct Arguments {
    benchmark: Option<String>,
    json: Option<PathBuf>,
    docs: Option<PathBuf>,
}

fn main() -> anyhow::Result<()> {
    let Arguments { benchmark, json, docs } = Arguments::parse()?;
    if let Some(docs) = docs {
        let (simulator, search) = (simulator::measure()?, SearchResults::measure()?);
        return markdown::write(&docs, &simulator, &search);
    }
    match benchmark.as_deref() {
        None | Some("simulator") => {
            let results = simulator::measure()?;
            print!("{results}");
            save(json, &results)
        }
        Some("search") => {
            let results = SearchResults::measure()?;
            print!("{}", markdown::text(&results));
            save(json, &results)
        }
        Some(other) => bail!("unknown benchmark `{other}`; expected simulator or search"),
    }
}

impl Arguments {
    fn parse() -> anyhow::Result<Arguments> {
        let mut parsed = Arguments::default();
        let mut arguments = std::env::args().skip(1);
        while let Some(argument) = arguments.next() {
            match argument.as_str() {
                "--json" => parsed.json = Some(arguments.next().context("--json needs a file")?.into()),
                "--docs" => parsed.docs = Some(arguments.next().context("--docs needs a folder")?.into()),
                flag if flag.starts_with('-') => bail!("unknown flag {flag}; expected --json FILE or --docs FOLDER"),
                _ => parsed.benchmark = Some(argument),
            }
        }
        Ok(parsed)
    }
}

fn save(file: Option<PathBuf>, results: &impl Serialize) -> anyhow::Result<()> {
    let Some(file) = file else { return Ok(()) };
    let text = serde_json::to_string_pretty(results)? + "\n";
    fs::write(&file, text).with_context(|| format!("cannot write {}", file.display()))
}
