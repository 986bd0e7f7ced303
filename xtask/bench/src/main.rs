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

/// The allocator that the CLI uses. It applies to the peers too.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The results of the search benchmark, as written by `--json`.
#[derive(Clone, Debug, Serialize)]
pub struct SearchFigures {
    version: u32,
    machine: Machine,
    search: search::Figures,
    counterexamples: Vec<counterexamples::Attack>,
    sample: sample::Sample,
    growth: Vec<growth::Cell>,
}

impl SearchFigures {
    fn measure() -> anyhow::Result<SearchFigures> {
        let machine = Machine::this();
        Ok(SearchFigures {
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
    part: Option<String>,
    json: Option<PathBuf>,
    docs: Option<PathBuf>,
}

fn main() -> anyhow::Result<()> {
    let Arguments { part, json, docs } = Arguments::read()?;
    if let Some(docs) = docs {
        let (simulator, search) = (simulator::measure()?, SearchFigures::measure()?);
        return markdown::write(&docs, &simulator, &search);
    }
    match part.as_deref() {
        None | Some("simulator") => {
            let figures = simulator::measure()?;
            print!("{figures}");
            save(json, &figures)
        }
        Some("search") => {
            let figures = SearchFigures::measure()?;
            print!("{}", markdown::text(&figures));
            save(json, &figures)
        }
        Some(other) => bail!("unknown benchmark `{other}`; expected simulator or search"),
    }
}

impl Arguments {
    fn read() -> anyhow::Result<Arguments> {
        let mut read = Arguments::default();
        let mut arguments = std::env::args().skip(1);
        while let Some(argument) = arguments.next() {
            match argument.as_str() {
                "--json" => read.json = Some(arguments.next().context("--json needs a file")?.into()),
                "--docs" => read.docs = Some(arguments.next().context("--docs needs a folder")?.into()),
                flag if flag.starts_with('-') => bail!("unknown flag {flag}; expected --json FILE or --docs FOLDER"),
                _ => read.part = Some(argument),
            }
        }
        Ok(read)
    }
}

fn save(file: Option<PathBuf>, figures: &impl Serialize) -> anyhow::Result<()> {
    let Some(file) = file else { return Ok(()) };
    let text = serde_json::to_string_pretty(figures)? + "\n";
    fs::write(&file, text).with_context(|| format!("cannot write {}", file.display()))
}
//@ SearchFigures SearchResults, figures results, part benchmark, Arguments.read parse, read.read parsed
