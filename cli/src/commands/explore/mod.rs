//! `locklab explore`: can this lock break, and what is the simplest way?

mod args;
pub use args::ExploreArguments;

mod divided;
mod effort;
pub mod found;
mod inquiry;
mod json;
mod partial;
mod swarm;
mod text;

use std::io::IsTerminal;
use std::time::{Duration, Instant};

use locklab_core::i18n::Language;
use locklab_core::time::Span;
use locklab_core::tr;

use crate::error::{Ending, Failure};
use crate::input;
use crate::input::lock_file;
use crate::input::options::ListFormat;
use crate::jobs::interrupt::{Interrupt, Stop};
use crate::jobs::shard::Shard;
use crate::jobs::shard_file::{Partial, Work, missing};
use crate::output::Output;
use crate::output::format;
pub use divided::AT_ONCE;
use divided::{Searched, searched};
use effort::Limits;
use found::{Found, Overall};
use inquiry::{Inquiry, Question};
use partial::LockPartial;

/// Searches the scenario with each lock and reports.
pub fn explore(arguments: &ExploreArguments, language: Language) -> Result<Ending, Failure> {
    let format = format::of_whole(arguments.format, arguments.output.as_deref(), arguments.shard)?;
    let interrupt = Interrupt::listen();
    let (source, locks) = lock_file::settled_together(input::one(&arguments.file)?, &arguments.locks)?;
    let inquiry = Inquiry::new(Question::new(arguments, &source, locks))?;
    if let Some(runs) = arguments.swarm {
        return swarm::swarm(arguments, runs, format, &inquiry, &interrupt, language);
    }
    let limits = Limits {
        budget: Duration::from_micros(arguments.budget.micros()),
        memory: arguments.memory,
        threads: arguments.threads.map_or_else(processors, |threads| threads as usize),
        interrupt,
        language,
    };
    let output = Output::to(arguments.output.as_deref())?;
    match arguments.shard {
        Some(shard) => explore_shard(&inquiry, shard, &limits, output),
        None => explore_whole(&inquiry, format, &limits, output),
    }
}

/// Searches everything, and tells of each lock as soon as it is done with it.
fn explore_whole(inquiry: &Inquiry, format: ListFormat, limits: &Limits, output: Output) -> Result<Ending, Failure> {
    let mut report = Report { format, language: limits.language, output, all: Vec::new() };
    for lock in &inquiry.locks {
        let Some(mut search) = inquiry.search(lock, limits.language)? else { continue };
        let Searched { before, parts, stopped, .. } =
            timed(limits, || searched(&mut search, inquiry.question.divide_after, Shard::WHOLE, limits));
        let parts: Vec<_> = parts.into_iter().map(|(_, summary)| summary).collect();
        report.tell(Found::new(inquiry, lock, &search, before.joined(&parts), stopped)?)?;
        if stopped == Some(Stop::Interrupted) {
            break;
        }
    }
    report.end()
}

/// Searches a share of every lock, and writes what `locklab merge` joins with the others' shares. All well means: the share was searched to its end.
fn explore_shard(inquiry: &Inquiry, shard: Shard, limits: &Limits, output: Output) -> Result<Ending, Failure> {
    let mut found = Vec::new();
    for lock in &inquiry.locks {
        let Some(mut search) = inquiry.search(lock, limits.language)? else { continue };
        let searched = timed(limits, || searched(&mut search, inquiry.question.divide_after, shard, limits));
        found.push(LockPartial::new(lock, &search, &searched));
        if searched.stopped == Some(Stop::Interrupted) {
            break;
        }
    }
    Partial::new(Work::Explore, shard, inquiry.question.clone(), found).write(output)
}

/// Puts the shards of a search together, and reports what one run would have reported.
pub fn merged(
    shards: &[Partial<Question, Vec<LockPartial>>],
    format: ListFormat,
    output: Output,
    language: Language,
) -> Result<Ending, Failure> {
    let inquiry = Inquiry::new(shards[0].question.clone())?;
    let mut report = Report { format, language, output, all: Vec::new() };
    for lock in &inquiry.locks {
        let Some(search) = inquiry.search(lock, language)? else { continue };
        let mut found: Vec<&LockPartial> = Vec::new();
        for shard in shards {
            let own = shard.found.iter().find(|partial| partial.lock == *lock.name);
            let own = own.filter(|partial| !partial.is_without_share());
            found.push(own.ok_or_else(|| missing(&[shard.shard], shard.of))?);
        }
        let (summary, stopped) = LockPartial::joined(&found, &inquiry, lock)?;
        report.tell(Found::new(&inquiry, lock, &search, summary, stopped)?)?;
    }
    report.end()
}

/// A report of all locks, told one by one.
#[derive(Debug)]
struct Report {
    format: ListFormat,
    language: Language,
    output: Output,
    all: Vec<Found>,
}

impl Report {
    /// Tells of the next lock.
    fn tell(&mut self, found: Found) -> Result<(), Failure> {
        if self.format == ListFormat::Text {
            let gap = if self.all.is_empty() { "" } else { "\n" };
            self.output.write(&format!("{gap}{}", text::page(&found, self.language)))?;
        }
        self.all.push(found);
        Ok(())
    }

    /// Ends it. All well means: everything in question holds.
    fn end(mut self) -> Result<Ending, Failure> {
        match self.format {
            ListFormat::Json => self.output.write(&json::document(&self.all))?,
            ListFormat::Text if self.all.len() > 1 => {
                self.output.write(&text::side_by_side(&self.all, self.language))?;
            }
            ListFormat::Text => {}
        }
        self.output.finish()?;
        let holds = !self.all.is_empty() && self.all.iter().all(|found| found.verdict == Overall::Holds);
        Ok(if holds { Ending::AsExpected } else { Ending::NotAsExpected })
    }
}

/// Searches, and says on a terminal how quick it was: a report is the same, however long it took.
fn timed(limits: &Limits, search: impl FnOnce() -> Searched) -> Searched {
    let start = Instant::now();
    let searched = search();
    let millis = start.elapsed().as_millis() as u64;
    if std::io::stderr().is_terminal() {
        let words = tr!(
            "{states} states in {took}, {rate} a second",
            "{took} 内 {states} 个状态，每秒 {rate}",
            states = searched.states,
            took = Span::from_millis(millis),
            rate = searched.states * 1_000 / millis.max(1)
        );
        crate::output::note::note(&words, limits.language);
    }
    searched
}

fn processors() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}
