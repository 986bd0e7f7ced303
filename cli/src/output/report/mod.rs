//! Writes run results in each output format.

mod brief;
mod full;
pub use full::cause_and_timeline;

mod json;
pub mod junit;

mod messages;
pub use messages::property_list;

use locklab_core::api::{CheckedRun, Outcome, RunResult};
use locklab_core::i18n::Language;
use locklab_core::tr;
use locklab_core::view::{self, Highlight, svg};

use crate::error::{CliError, Exit};
use crate::input::options::{Format, OutputArgs};
use crate::output::{Output, format};

/// Reports runs as they finish. JSON and JUnit output is buffered until [`Reporter::finish`].
pub struct Reporter {
    output: Output,
    format: Format,
    options: Options,
    batch: Batch,
    counts: Counts,
    json_runs: Vec<json::Run>,
    test_cases: Vec<quick_junit::TestCase>,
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

struct Options {
    language: Language,
    verbose: bool,
    replay_flags: String,
}

impl Options {
    fn replay_command(&self, run: &CheckedRun) -> Option<String> {
        run.replay_code.as_ref().map(|code| format!("locklab replay {code}{}", self.replay_flags))
    }
}

#[derive(Default)]
struct Counts {
    passed: usize,
    failed: usize,
    without_expectation: usize,
    not_applicable: usize,
}

impl Counts {
    fn total(&self) -> usize {
        self.passed + self.failed + self.without_expectation + self.not_applicable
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
            return Err(messages::single_run_format(batch.runs));
        }
        let options = Options { language, verbose: args.verbose, replay_flags };
        let counts = Counts::default();
        Ok(Reporter { output, format, options, batch, counts, json_runs: Vec::new(), test_cases: Vec::new() })
    }

    /// Adds a run to the report.
    pub fn add(&mut self, result: &RunResult) -> Result<(), CliError> {
        match result.passed() {
            Some(true) => self.counts.passed += 1,
            Some(false) => self.counts.failed += 1,
            None if result.checked().is_some() => self.counts.without_expectation += 1,
            None => self.counts.not_applicable += 1,
        }
        let language = self.options.language;
        match self.format {
            Format::Text => self.output.write(&self.render_text(result))?,
            Format::Json => self.json_runs.push(json::Run::new(result)),
            Format::Junit => self.test_cases.push(junit::test_case(result, &self.options)),
            Format::Svg => {
                let run = require_checked(result)?;
                let options =
                    svg::Options { language, headline: Some(run.report.headline()), ..svg::Options::default() };
                self.output.write(&svg::svg(&scene(run), &options))?;
            }
            Format::Html => {
                let run = require_checked(result)?;
                self.output.write(&view::html(&run.history, &run.report, &run.explanation, language))?;
            }
            Format::Mermaid => self.output.write(&view::mermaid::render(&scene(require_checked(result)?), language))?,
            Format::History => self.output.write(&require_checked(result)?.history.to_jsonl())?,
        }
        Ok(())
    }

    /// Completes the report and returns the exit status.
    pub fn finish(mut self) -> Result<Exit, CliError> {
        match self.format {
            Format::Text if self.batch.runs > 1 => {
                self.output.write(&brief::summary(&self.batch, &self.counts, &self.options))?
            }
            Format::Json => self.output.write(&json::render(self.json_runs))?,
            Format::Junit => self.output.write(&junit::render(self.test_cases))?,
            Format::Text | Format::Svg | Format::Html | Format::Mermaid | Format::History => {}
        }
        self.output.finish()?;
        Ok(if self.counts.failed == 0 { Exit::Success } else { Exit::Failure })
    }

    /// Renders failed runs, and the first run of a single scenario, in full. Other runs get one line without `-v`.
    fn render_text(&self, result: &RunResult) -> String {
        let single_scenario = self.batch.scenarios == 1;
        let position = self.counts.total();
        if self.options.verbose || (single_scenario && position == 1) || result.passed() == Some(false) {
            let before = if position > 1 { "\n" } else { "" };
            let after = if position < self.batch.runs { "\n" } else { "" };
            return format!("{before}{}{after}", full::render(result, &self.options));
        }
        let mut text = String::new();
        if single_scenario && position == 2 {
            text += tr!("Other runs of this scenario\n", "该场景的其他运行\n").in_language(self.options.language);
        }
        text += &brief::line(result, &self.batch, self.options.language);
        if single_scenario {
            text.extend(brief::safety_metrics(result, self.options.language));
        }
        text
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

/// Renders the full text report of a simulated run, for inclusion in another report.
pub fn render_run(result: &RunResult, language: Language) -> String {
    full::render(result, &Options { language, verbose: false, replay_flags: String::new() })
}

fn scene(run: &CheckedRun) -> view::Scene {
    view::scene(&run.history, Highlight::from_report(&run.report, &run.history.header))
}

fn require_checked(result: &RunResult) -> Result<&CheckedRun, CliError> {
    match &result.outcome {
        Outcome::Checked(run) => Ok(run),
        Outcome::NotApplicable { reason, .. } => Err(CliError::input(reason.clone())),
    }
}
