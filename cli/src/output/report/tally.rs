//! Counts the results of a batch, which is all the runs of one command, and sums them up in one line.

use locklab_core::api::RunResult;
use locklab_core::checker::{DataOutcome, RunVerdict};
use locklab_core::i18n::Text;
use locklab_core::tr;
use locklab_core::view::document::{Document, Inline, Medium, TextTone};

use super::ReviewHint;
use crate::error::{CliError, Exit};

/// The form of a batch's report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Layout {
    /// One scenario: a run in detail, and a line for each other lock that the scenario has an expectation for.
    #[default]
    Timeline,
    /// One scenario with `--runs`: the worst run in detail, and a line for each different result.
    Repetitions,
    /// One scenario with several chosen locks: a row for each.
    Ladder,
    /// Several scenarios: a line for each run.
    Suite,
}

/// What a report knows about the runs before they start.
#[derive(Clone, Debug, Default)]
pub struct Batch {
    /// The form of the report.
    pub layout: Layout,
    /// The number of scenarios.
    pub scenarios: usize,
    /// The number of planned runs.
    pub runs: usize,
    /// The flags to append to each replay command.
    pub replay_flags: String,
    /// The review that tries other faults on the only scenario.
    pub review: Option<ReviewHint>,
    /// The width of the longest scenario name, in terminal columns.
    pub scenario_width: usize,
    /// The width of the longest lock name, in terminal columns.
    pub lock_width: usize,
}

/// The results of a batch so far. Each run is passed, failed, disturbed or not applicable; other counts overlap.
#[derive(Default)]
pub struct Counts {
    passed: usize,
    failed: usize,
    /// The live runs whose result Locklab itself may have caused.
    disturbed: usize,
    not_applicable: usize,
    /// The runs that contradict their scenario's `[expect]` table.
    unexpected: usize,
    /// The runs that are not judged, or failed without a violation or an expectation, as when a fault has no effect.
    inconclusive: usize,
    /// The runs that were executed.
    checked: usize,
    corrupted: usize,
    /// The runs that match their scenario's `[expect]` table.
    expected: usize,
    /// Those of them that would fail without that table.
    expected_failures: usize,
    /// The runs that tested the data and left it intact.
    intact: usize,
    /// The runs with a violation that did not corrupt the data.
    other_violations: usize,
}

impl Counts {
    /// Counts a run.
    pub fn add(&mut self, result: &RunResult) {
        if result.checked().is_some_and(|run| run.is_inconclusive()) {
            self.disturbed += 1;
            self.checked += 1;
            return;
        }
        match result.passed() {
            Some(true) => self.passed += 1,
            Some(false) => self.failed += 1,
            None => self.not_applicable += 1,
        }
        self.expected += usize::from(result.as_expected() == Some(true));
        self.unexpected += usize::from(result.as_expected() == Some(false));
        let Some(run) = result.checked() else { return };
        self.checked += 1;
        self.expected_failures += usize::from(result.as_expected() == Some(true) && !run.passes());
        let outcome = run.report.data_outcome(&run.history);
        let is_judged = run.report.run_verdict != RunVerdict::NotJudged;
        self.intact += usize::from(outcome == DataOutcome::Intact && is_judged);
        if outcome == DataOutcome::Corrupted {
            self.corrupted += 1;
        } else if !is_judged {
            self.inconclusive += 1;
        } else if run.report.run_verdict.is_violation() {
            self.other_violations += 1;
        } else if result.as_expected().is_none() && result.passed() == Some(false) {
            self.inconclusive += 1;
        }
    }

    /// Returns success if some run passed and none failed or is missing, and an error if all were skipped.
    pub fn exit(&self, planned: usize) -> Result<Exit, CliError> {
        if self.passed + self.failed + self.disturbed == 0 {
            return Err(CliError::input(nothing_tested()).hint(tr!("the report gives the reason for each run")));
        }
        if self.total() < planned || self.disturbed > 0 {
            return Ok(Exit::after_stop(self.failed > 0));
        }
        Ok(Exit::success_if(self.failed == 0))
    }

    /// Adds a line if an `[expect]` table decides the exit code, which then need not follow the first line.
    pub fn explain_exit(&self, doc: &mut Document, planned: usize) {
        let reason = if self.total() < planned {
            return;
        } else if self.unexpected > 0 {
            tr!("1, because a result differs from the scenario's `[expect]`.")
        } else if self.failed + self.disturbed == 0 && self.expected_failures > 0 {
            tr!("0, because the scenario's `[expect]` predicts what went wrong.")
        } else {
            return;
        };
        doc.only(Medium::CommandLine, |doc| doc.field(tr!("Exit code"), reason));
    }

    pub(super) fn total(&self) -> usize {
        self.passed + self.failed + self.disturbed + self.not_applicable
    }

    /// Returns whether a run is missing, or one of several contradicts its expectation.
    pub fn has_surprises(&self, planned: usize) -> bool {
        self.total() < planned || (planned > 1 && self.unexpected > 0)
    }

    /// Returns the last line: what happened to the data and then, without color, whether that was expected.
    pub fn conclusion(&self, batch: &Batch) -> Inline {
        let total = (self.expected + self.unexpected) as u64;
        let expectations = match self.unexpected as u64 {
            _ if total == 0 => Text::default(),
            0 => tr!(". Expectations: all {total} met", total),
            n => tr!(". Expectations: {n} of {total} not met", n, total),
        };
        self.data_conclusion(batch.runs) + expectations
    }

    /// Sums up the `planned` runs, as in `Data corrupted in 1 of 2 runs`.
    fn data_conclusion(&self, planned: usize) -> Inline {
        let total = self.checked as u64;
        let data = if total == 0 {
            return TextTone::Warning.text(nothing_tested());
        } else if self.corrupted > 0 {
            let n = self.corrupted as u64;
            tr!("Data corrupted in {n} of {total} run" | "Data corrupted in {n} of {total} runs", total, n)
        } else if self.intact > 0 {
            let n = self.intact as u64;
            tr!("Data intact in {n} of {total} run" | "Data intact in {n} of {total} runs", total, n)
        } else {
            tr!("No verdict on the data from {total} run" | "No verdict on the data from {total} runs", total)
        };
        let mut caveats = Vec::new();
        push_nonzero(&mut caveats, self.other_violations, tr!("with violations but no corruption"));
        push_nonzero(&mut caveats, self.inconclusive + self.disturbed, tr!("inconclusive"));
        push_nonzero(&mut caveats, self.not_applicable, tr!("not applicable"));
        push_nonzero(&mut caveats, planned - self.total(), tr!("not run"));
        let tone = if self.corrupted > 0 {
            TextTone::Error
        } else if self.intact == self.checked && caveats.is_empty() {
            TextTone::Success
        } else {
            TextTone::Warning
        };
        if caveats.is_empty() {
            return tone.text(data);
        }
        tone.text(tr!("{data} ({others})", data, others = Text::join_clauses(caveats)))
    }
}

pub(super) fn nothing_tested() -> Text {
    tr!("no run was applicable, so nothing was tested")
}

fn push_nonzero(parts: &mut Vec<Text>, number: usize, label: Text) {
    if number > 0 {
        parts.push(tr!("{n} {label}", n = number as u64, label));
    }
}
