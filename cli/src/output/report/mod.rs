//! Writes run results in each output format. A batch is all the runs of one command.

mod accounting;
mod brief;
mod json;
mod tally;
mod text;

pub use tally::{Batch, Counts};

use locklab_core::i18n::Language;
use locklab_core::jobs::{CheckedRun, RunResult, RunStatus};
use locklab_core::tr;
use locklab_core::view::document::Extent;
use locklab_core::view::{mermaid, svg};

use self::tally::nothing_tested;
use self::text::TextReport;
use crate::error::{CliError, Exit};
use crate::input::options::{Format, OutputArgs};
use crate::output::note::note;
use crate::output::{ReportOutput, format, junit};

/// Reports runs as they finish. JSON and JUnit output is buffered until [`Reporter::finish`].
pub struct Reporter {
    output: ReportOutput,
    format: Format,
    language: Language,
    replay_flags: String,
    batch: Batch,
    counts: Counts,
    text: TextReport,
    json_runs: Vec<json::JsonRun>,
    test_cases: Vec<junit::JunitCase>,
}

impl Reporter {
    /// Creates a reporter that appends `replay_flags` to each replay command.
    ///
    /// Fails if the format supports only one run and the batch has several.
    pub fn new(
        output: ReportOutput,
        args: &OutputArgs,
        batch: Batch,
        replay_flags: String,
        language: Language,
    ) -> Result<Reporter, CliError> {
        let format = format::resolve(args.format, args.output.as_deref())?;
        if matches!(format, Format::Svg | Format::Html | Format::Mermaid | Format::History) && batch.runs != 1 {
            return Err(single_run_format(batch.runs));
        }
        if args.verbose && !matches!(format, Format::Text | Format::Html) {
            note(&tr!("--verbose has no effect on the {name} format", name = format::name_of(format)), language);
        }
        Ok(Reporter {
            output,
            format,
            language,
            text: TextReport::new(batch, Extent::from_verbose(args.verbose), replay_flags.clone()),
            replay_flags,
            batch,
            counts: Counts::default(),
            json_runs: Vec::new(),
            test_cases: Vec::new(),
        })
    }

    /// Adds a run to the report.
    pub fn add(&mut self, result: &RunResult) -> Result<(), CliError> {
        self.counts.add(result);
        let language = self.language;
        match self.format {
            Format::Text => self.output.write(&self.text.add(result, language))?,
            Format::Json => self.json_runs.push(json::JsonRun::new(result)),
            Format::Junit => self.test_cases.push(brief::test_case(result, &self.replay_flags)),
            Format::Svg => {
                let run = require_checked(result)?;
                let headline = Some(brief::with_guard(run.report.headline(), run));
                let options = svg::Options { language, headline, ..svg::Options::default() };
                self.output.write(&svg::svg(&run.scene(), &options))?;
            }
            Format::Html => {
                require_checked(result)?;
                self.output.write(&result.html(&self.replay_flags, language))?;
            }
            Format::Mermaid => {
                let mut scene = require_checked(result)?.scene();
                scene.lock = result.lock_label();
                self.output.write(&mermaid::render(&scene, language))?;
            }
            Format::History => self.output.write(&require_checked(result)?.history.to_jsonl())?,
        }
        Ok(())
    }

    /// Completes the report and returns the exit status.
    pub fn finish(mut self) -> Result<Exit, CliError> {
        let exit = self.counts.exit();
        // CI systems show a JUnit report without failures as green. Add a failed case if runs are missing, or if all
        // were skipped, which is when `exit` is an error.
        let not_run = (self.counts.total() < self.batch.runs).then(|| tr!("some runs could not be executed"));
        if let Some(message) = not_run.or_else(|| exit.is_err().then(nothing_tested)) {
            let (class, name, status) = ("locklab".into(), "complete".into(), junit::JunitStatus::Failed);
            self.test_cases.push(junit::JunitCase { class, name, status, message, ..junit::JunitCase::default() });
        }
        self.output.finish(&match self.format {
            Format::Text => self.text.finish(&self.counts, self.language),
            Format::Json => json::render(self.json_runs),
            Format::Junit => junit::render(self.test_cases, self.language),
            Format::Svg | Format::Html | Format::Mermaid | Format::History => String::new(),
        })?;
        exit
    }
}

/// Writes the report for a single run and returns the exit status.
pub fn write_one(
    result: &RunResult,
    args: &OutputArgs,
    replay_flags: String,
    language: Language,
) -> Result<Exit, CliError> {
    let batch = Batch { scenarios: 1, runs: 1, is_selection: false, scenario_width: 0, lock_width: 0 };
    let mut reporter = Reporter::new(ReportOutput::new(args)?, args, batch, replay_flags, language)?;
    reporter.add(result)?;
    reporter.finish()
}

/// Returns the error for several runs in a format that supports only one.
fn single_run_format(runs: usize) -> CliError {
    CliError::input(tr!("this format supports only one run, but {runs} were selected", runs = runs as u64))
        .hint(tr!("pass one scenario and select one lock with --lock"))
}

fn require_checked(result: &RunResult) -> Result<&CheckedRun, CliError> {
    match &result.outcome {
        RunStatus::Checked(run) => Ok(run),
        RunStatus::NotApplicable { reason, .. } => Err(CliError::input(reason.clone())),
    }
}
