//! The text report of a batch, which is all the runs of one command.
//!
//! | Batch | By default | With `-v` |
//! | --- | --- | --- |
//! | One scenario | The main run in detail, then a list with a line for each other run | Every run in full |
//! | Several scenarios (a suite) | A line for each run | Every run in full |
//!
//! A batch is a *selection* if the user passed `--lock` or `--runs`. The list then has every run, including the main
//! one. Otherwise it leaves out the runs that match the scenario's `[expect]` table.

use std::cmp::Ordering;

use locklab_core::i18n::{Language, Text};
use locklab_core::jobs::RunResult;
use locklab_core::tr;
use locklab_core::view::document::{Document, Extent, Inline, TextTone};

use super::brief;
use super::tally::{Batch, Counts};
use crate::output::terminal;

/// The maximum number of lines in the list below the main run.
const MAX_OTHER_RUNS: usize = 8;

/// Renders runs as they finish. The runs of a single scenario without `-v` are held until the main run is known.
pub(super) struct TextReport {
    batch: Batch,
    extent: Extent,
    replay_flags: String,
    /// The run to show in detail. The order of preference is failed, passed, skipped.
    main: Option<RunResult>,
    /// The one-line results to list below the main run.
    others: Vec<OtherRun>,
    has_written: bool,
}

/// The runs that have the same line, such as those of one lock with different seeds.
struct OtherRun {
    line: Inline,
    relevance: Relevance,
    count: u64,
}

/// How much a reader needs to see a run, from most to least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    Failed,
    Passed,
    Skipped,
}

impl Relevance {
    fn of_run(result: &RunResult) -> Relevance {
        match result.passed() {
            Some(false) => Relevance::Failed,
            Some(true) => Relevance::Passed,
            None => Relevance::Skipped,
        }
    }
}

impl TextReport {
    pub fn new(batch: Batch, extent: Extent, replay_flags: String) -> TextReport {
        TextReport { batch, extent, replay_flags, main: None, others: Vec::new(), has_written: false }
    }

    /// Returns the text to write for a finished run, which may be empty.
    pub fn add(&mut self, result: &RunResult, language: Language) -> String {
        let mut doc = Document::default();
        let mut separator = "";
        match self.extent {
            Extent::Full => {
                separator = if self.has_written { "\n" } else { "" };
                result.write(&mut doc, &self.replay_flags);
            }
            Extent::Screen if self.batch.scenarios > 1 => self.write_suite_entry(&mut doc, result),
            Extent::Screen => self.hold(result),
        }
        self.has_written = true;
        separator.to_owned() + &terminal::render(&doc, language)
    }

    /// Returns the rest of the report, which ends with the conclusion.
    pub fn finish(mut self, counts: &Counts, language: Language) -> String {
        let conclusion = match self.batch.scenarios {
            1 => counts.data_conclusion(self.batch.runs),
            _ => counts.suite_conclusion(&self.batch),
        };
        let mut doc = Document::new(self.extent);
        let Some(main) = self.main.take() else {
            // All runs were written as they finished. A single run's report already ends with a conclusion.
            if self.batch.runs == 1 {
                return String::new();
            }
            doc.conclude(conclusion);
            return format!("\n{}", terminal::render(&doc, language));
        };
        main.write(&mut doc, &self.replay_flags);
        let has_list = if self.batch.is_selection { self.batch.runs > 1 } else { !self.others.is_empty() };
        if has_list || counts.total() < self.batch.runs {
            let heading = match self.batch.is_selection {
                true => tr!("All runs (the report above is for {lock})", lock = main.lock),
                false => tr!("Other runs of this scenario"),
            };
            doc.section(heading, |doc| self.write_others(doc));
            doc.conclude(conclusion);
        }
        terminal::render(&doc, language)
    }

    /// Adds the line of a run. A failed run also says what differs from the expectation, and how to replay it.
    fn write_suite_entry(&self, doc: &mut Document, result: &RunResult) {
        doc.line(brief::line(result, &self.batch));
        let mut notes: Vec<Inline> = result.ignored_note().map(|note| TextTone::Muted.text(note)).into_iter().collect();
        if let (Some(run), Some(false)) = (result.checked(), result.passed()) {
            notes.extend(run.expectation.differences().iter().map(|difference| TextTone::Error.text(difference)));
            notes.extend(
                run.cut_off_warning().iter().chain(&run.lateness).map(|warning| TextTone::Warning.text(warning)),
            );
            notes.extend(run.replay_command(&self.replay_flags).map(Inline::from));
        }
        let other_deployment = result.checked().and_then(|run| run.other_deployment.as_ref());
        notes.extend(other_deployment.map(|warning| TextTone::Warning.text(warning)));
        for note in notes {
            doc.line(Inline::from("  ") + note);
        }
    }

    /// Keeps a run for [`TextReport::finish`], as the main run or as a line of the list.
    fn hold(&mut self, result: &RunResult) {
        let is_main = self.main.as_ref().is_none_or(|main| self.should_replace_main(result, main));
        let displaced = if is_main { self.main.replace(result.clone()) } else { None };
        // A selection lists every run as it arrives. Otherwise a main run is listed only once another displaces it.
        if self.batch.is_selection || !is_main {
            self.add_to_list(result);
        } else if let Some(previous) = displaced {
            self.add_to_list(&previous);
        }
    }

    /// Returns whether `result` should be the main run instead of the earlier `main`.
    fn should_replace_main(&self, result: &RunResult, main: &RunResult) -> bool {
        match Relevance::of_run(result).cmp(&Relevance::of_run(main)) {
            Ordering::Less => true,
            // Without a selection, the first run stays: the scenario's title and takeaway are about its first lock.
            Ordering::Equal => self.batch.is_selection && is_worse(result, main),
            Ordering::Greater => false,
        }
    }

    /// Adds a run to the list. Outside a selection, a run that matches the scenario's `[expect]` table is left out.
    fn add_to_list(&mut self, result: &RunResult) {
        if !self.batch.is_selection && result.as_expected() == Some(true) {
            return;
        }
        let mut line = brief::line(result, &self.batch);
        if let Some(note) = result.ignored_note() {
            line = line + TextTone::Muted.text(tr!(" ({note})", note));
        }
        match self.others.iter_mut().find(|other| other.line == line) {
            Some(other) => other.count += 1,
            None => self.others.push(OtherRun { line, relevance: Relevance::of_run(result), count: 1 }),
        }
    }

    fn write_others(&mut self, doc: &mut Document) {
        self.others.sort_by_key(|run| run.relevance);
        for run in self.others.iter().take(MAX_OTHER_RUNS) {
            let repeats = if run.count > 1 { tr!(" ({count} runs)", count = run.count) } else { Text::default() };
            doc.line(run.line.clone() + TextTone::Muted.text(repeats));
        }
        let count: u64 = self.others.iter().skip(MAX_OTHER_RUNS).map(|run| run.count).sum();
        if count > 0 {
            doc.line(TextTone::Muted.text(tr!("and {count} more", count)));
        }
    }
}

/// Returns whether `result` has a worse verdict than `other`. Any verdict is worse than none.
fn is_worse(result: &RunResult, other: &RunResult) -> bool {
    result.verdict().is_some_and(|verdict| other.verdict().is_none_or(|other| verdict < other))
}
