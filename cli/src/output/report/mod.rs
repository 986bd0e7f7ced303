//! Writes run results in each output format.

mod brief;
mod json;

use locklab_core::api::{CheckedRun, Outcome, RunResult};
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::document::{Document, Inline, Tone};
use locklab_core::view::{mermaid, svg};

use crate::error::{CliError, Exit};
use crate::input::options::{Format, OutputArgs};
use crate::output::note::note;
use crate::output::{Output, format, junit, terminal};

/// Reports runs as they finish. JSON and JUnit output is buffered until [`Reporter::finish`].
pub struct Reporter {
    output: Output,
    format: Format,
    language: Language,
    verbose: bool,
    replay_flags: String,
    batch: Batch,
    counts: Counts,
    json_runs: Vec<json::Run>,
    test_cases: Vec<junit::Case>,
}

/// The size of a batch of runs, which determines the layout of its text report.
#[derive(Clone, Copy, Debug)]
pub struct Batch {
    /// The number of scenarios.
    pub scenarios: usize,
    /// The number of planned runs.
    pub runs: usize,
    /// The width of the longest scenario name, in terminal columns.
    pub scenario_width: usize,
    /// The width of the longest lock name, in terminal columns.
    pub lock_width: usize,
}

/// The results of a batch so far.
#[derive(Default)]
pub struct Counts {
    passed: usize,
    failed: usize,
    not_applicable: usize,
}

impl Counts {
    /// Counts a run.
    pub fn add(&mut self, result: &RunResult) {
        match result.passed() {
            Some(true) => self.passed += 1,
            Some(false) => self.failed += 1,
            None => self.not_applicable += 1,
        }
    }

    /// Returns success if some run passed and none failed, and an error if all were skipped.
    pub fn exit(&self) -> Result<Exit, CliError> {
        if self.passed + self.failed == 0 {
            return Err(CliError::input(nothing_tested()).hint(tr!("the report gives the reason for each run")));
        }
        Ok(Exit::success_if(self.failed == 0))
    }

    fn total(&self) -> usize {
        self.passed + self.failed + self.not_applicable
    }
}

impl Reporter {
    /// Creates a reporter that appends `replay_flags` to each replay command.
    ///
    /// Fails if the format supports only one run and the batch has several.
    pub fn new(
        output: Output,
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
        let (counts, json_runs, test_cases) = Default::default();
        let verbose = args.verbose;
        Ok(Reporter { output, format, language, verbose, replay_flags, batch, counts, json_runs, test_cases })
    }

    /// Adds a run to the report.
    pub fn add(&mut self, result: &RunResult) -> Result<(), CliError> {
        self.counts.add(result);
        let language = self.language;
        match self.format {
            Format::Text => self.output.write(&self.render_text(result))?,
            Format::Json => self.json_runs.push(json::Run::new(result)),
            Format::Junit => self.test_cases.push(brief::test_case(result, &self.replay_flags)),
            Format::Svg => {
                let run = require_checked(result)?;
                let options =
                    svg::Options { language, headline: Some(run.report.headline()), ..svg::Options::default() };
                self.output.write(&svg::svg(&run.scene(), &options))?;
            }
            Format::Html => {
                require_checked(result)?;
                self.output.write(&result.document(true, &self.replay_flags).html(language))?;
            }
            Format::Mermaid => self.output.write(&mermaid::render(&require_checked(result)?.scene(), language))?,
            Format::History => self.output.write(&require_checked(result)?.history.to_jsonl())?,
        }
        Ok(())
    }

    /// Completes the report and returns the exit status.
    pub fn finish(mut self) -> Result<Exit, CliError> {
        let exit = self.counts.exit();
        // CI systems show a suite without a failed case as green.
        let not_run = (self.counts.total() < self.batch.runs).then(|| tr!("some runs could not be executed"));
        if let Some(message) = not_run.or_else(|| exit.is_err().then(nothing_tested)) {
            let (class, name, status) = ("locklab".into(), "complete".into(), junit::Status::Failed);
            self.test_cases.push(junit::Case { class, name, status, message, ..junit::Case::default() });
        }
        self.output.finish(&match self.format {
            Format::Text if self.batch.runs > 1 => {
                let summary = Document::build(|doc| doc.line(brief::summary(&self.batch, &self.counts, self.verbose)));
                format!("\n{}", terminal::render(&summary, self.language))
            }
            Format::Json => json::render(self.json_runs),
            Format::Junit => junit::render(self.test_cases, self.language),
            Format::Text | Format::Svg | Format::Html | Format::Mermaid | Format::History => String::new(),
        })?;
        exit
    }

    /// Renders failed runs, and the first run of a single scenario, in full. Other runs get one line without `-v`.
    fn render_text(&self, result: &RunResult) -> String {
        let single_scenario = self.batch.scenarios == 1;
        let position = self.counts.total();
        if self.verbose || (single_scenario && position == 1) || result.passed() == Some(false) {
            let before = if position > 1 { "\n" } else { "" };
            let after = if position < self.batch.runs { "\n" } else { "" };
            let report = terminal::render(&result.document(self.verbose, &self.replay_flags), self.language);
            return format!("{before}{report}{after}");
        }
        let mut doc = Document::default();
        if single_scenario && position == 2 {
            doc.heading(tr!("Other runs of this scenario"));
        }
        doc.line(brief::line(result, &self.batch));
        if single_scenario {
            brief::safety_metrics(&mut doc, result);
        }
        if let Some(note) = result.ignored_note() {
            doc.line(Inline::from("  ") + Tone::Muted.text(note));
        }
        terminal::render(&doc, self.language)
    }
}

/// Writes the report for a single run and returns the exit status.
pub fn write_one(
    result: &RunResult,
    args: &OutputArgs,
    replay_flags: String,
    language: Language,
) -> Result<Exit, CliError> {
    let batch = Batch { scenarios: 1, runs: 1, scenario_width: 0, lock_width: 0 };
    let mut reporter = Reporter::new(Output::new(args)?, args, batch, replay_flags, language)?;
    reporter.add(result)?;
    reporter.finish()
}

fn nothing_tested() -> Text {
    tr!("no run was applicable, so nothing was tested")
}

/// Returns the error for several runs in a format that supports only one.
fn single_run_format(runs: usize) -> CliError {
    CliError::input(tr!("this format supports only one run, but {runs} were selected", runs = runs as u64))
        .hint(tr!("pass one scenario and select one lock with --lock"))
}

fn require_checked(result: &RunResult) -> Result<&CheckedRun, CliError> {
    match &result.outcome {
        Outcome::Checked(run) => Ok(run),
        Outcome::NotApplicable { reason, .. } => Err(CliError::input(reason.clone())),
    }
}
