//! The result of a run.

use std::sync::Arc;

use locklab_checker::{Harm, Report, RunVerdict, Target};
use locklab_explain::{Explanation, explain};
use locklab_history::{EndReason, EventKind, History};
use locklab_i18n::{Text, tr};
use locklab_locks::display_name;
use locklab_scenario::{Adaptation, IgnoredSetting};
use locklab_simulator::Repetition;
use locklab_view::document::ShownRun;
use locklab_view::{Highlight, RowDetail, Scene};
use serde::{Deserialize, Serialize};

use super::{LazyFix, messages};
use crate::CoverageReport;
use crate::replay::ReplayCode;

/// The result of running one scenario with one lock.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunResult {
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's title.
    pub title: Text,
    /// The scenario's key point, if this is the run that it was written for. Otherwise it is empty.
    pub takeaway: Text,
    /// The lock's canonical name.
    pub lock: String,
    /// The checked run, or the reason that it was not executed.
    pub outcome: RunStatus,
}

impl RunResult {
    /// Checks an imported history. The result has no expectation and no replay code.
    pub fn from_history(history: History) -> RunResult {
        RunResult {
            scenario: history.header.scenario.clone(),
            title: history.header.title.clone(),
            takeaway: Text::default(),
            lock: history.header.lock.clone(),
            outcome: RunStatus::Checked(Box::new(CheckedRun::new(history))),
        }
    }

    /// Sets [`CheckedRun::other_deployment`].
    pub fn with_other_deployment(mut self, other_deployment: Option<Text>) -> RunResult {
        if let RunStatus::Checked(run) = &mut self.outcome {
            run.other_deployment = other_deployment;
        }
        self
    }

    /// Marks the run as one that gives [no answer](Self::has_no_answer), if it was not executed.
    pub fn missed_if_skipped(mut self) -> RunResult {
        if let RunStatus::NotApplicable { is_missed, .. } = &mut self.outcome {
            *is_missed = true;
        }
        self
    }

    /// Returns the [name](lock_label) of its lock.
    pub fn lock_label(&self) -> Text {
        lock_label(&self.lock)
    }

    /// Returns the checked run, or `None` if it was not executed.
    pub fn checked(&self) -> Option<&CheckedRun> {
        match &self.outcome {
            RunStatus::Checked(run) => Some(run),
            RunStatus::NotApplicable { .. } => None,
        }
    }

    /// Returns the verdict, or `None` if the run was not executed.
    pub fn verdict(&self) -> Option<RunVerdict> {
        self.checked().map(|run| run.report.run_verdict)
    }

    /// Returns whether the run met its expectation, or `None` if no expectation applies.
    pub fn as_expected(&self) -> Option<bool> {
        match &self.outcome {
            RunStatus::Checked(run) => match run.expectation {
                ExpectationResult::Absent => None,
                ExpectationResult::Met => Some(true),
                ExpectationResult::Unmet(_) => Some(false),
            },
            RunStatus::NotApplicable { expected_to_run, .. } => expected_to_run.then_some(false),
        }
    }

    /// Returns whether the run passes as a test, or `None` if it was skipped. Exit codes and JUnit both follow this.
    ///
    /// A run with an expectation passes if it meets that expectation. For any other, see [`Report::passes`].
    pub fn passed(&self) -> Option<bool> {
        let Some(run) = self.checked() else { return self.as_expected().or(self.has_no_answer().then_some(false)) };
        Some(self.as_expected().unwrap_or(run.report.passes()))
    }

    /// Returns whether the run gives no answer: it is missed or not judged, and no expectation decides (exit code 3).
    pub fn has_no_answer(&self) -> bool {
        let is_missed = matches!(self.outcome, RunStatus::NotApplicable { is_missed: true, .. });
        (is_missed || self.verdict() == Some(RunVerdict::NotJudged)) && self.as_expected().is_none()
    }

    /// Returns the note about the settings that had no effect, for a report that does not show the run's coverage.
    pub fn ignored_note(&self) -> Option<Text> {
        let settings = &self.checked()?.ignored_settings;
        if settings.is_empty() {
            return None;
        }
        let (label, text) = IgnoredSetting::labelled(settings);
        Some(tr!("{label}: {text}", label, text))
    }

    /// Returns the replay code, unless the run was imported or not executed.
    pub fn replay_code(&self) -> Option<&ReplayCode> {
        self.checked()?.replay_code.as_ref()
    }

    /// Returns a warning if this run's history differs from the one that `original` was created from.
    pub fn verify_replay(&self, original: &ReplayCode) -> Option<Text> {
        original.verify(&self.checked()?.history)
    }
}

/// Returns the display name for a lock's id. A suffix for a check in the store stays, as in "etcd + fencing".
pub fn lock_label(id: &str) -> Text {
    match id.split_once('+') {
        Some((lock, check)) => tr!("{lock} + {check}", lock = display_name(lock), check),
        None => display_name(id),
    }
}

/// Whether a run was executed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RunStatus {
    /// The run was executed and its history was checked.
    Checked(Box<CheckedRun>),
    /// The scenario cannot run with this lock or on this backend.
    NotApplicable {
        /// A description of the incompatibility.
        reason: Text,
        /// Whether the scenario requires this run to execute, in which case the run fails.
        expected_to_run: bool,
        /// Whether it is a live run that the scenario does not excuse with `skip_live`, and so gives no answer.
        is_missed: bool,
    },
}

/// A history and the results of checking it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CheckedRun {
    /// The recorded events.
    pub history: Arc<History>,
    /// The verdicts and metrics.
    pub report: Report,
    /// The root causes, and why the run ended as it did.
    pub explanation: Explanation,
    /// The edits with which a simulation of the run has no harm.
    pub fix: LazyFix,
    /// The comparison with the scenario's `[expect]` table.
    pub expectation: ExpectationResult,
    /// The code that reproduces the run, or `None` for an imported history.
    pub replay_code: Option<ReplayCode>,
    /// Whether a replay reproduces the timestamps.
    pub timing: Reproducibility,
    /// For a live run on the user's own servers, how those differ from the scenario's servers, if they do.
    pub other_deployment: Option<Text>,
    /// A warning if the data is intact, but a delivery took longer than `redeliver_after`.
    pub long_delivery: Option<Text>,
    /// The guard that the lock includes, if the scenario sets none: `fencing` for the lock `fenced`.
    pub implied_guard: Option<String>,
    /// The defaults on which a run without harm relied, each as a clause.
    pub assumptions: Vec<Text>,
    /// The settings of the scenario that had no effect.
    pub ignored_settings: Vec<IgnoredSetting>,
    /// What had to change in the scenario for this lock.
    pub adaptations: Vec<Adaptation>,
}

impl CheckedRun {
    /// Checks and explains a history without reference to a scenario.
    pub fn new(history: History) -> CheckedRun {
        let report = locklab_checker::check(&history);
        CheckedRun {
            // The causes would blame the lock for Locklab's lag, or for what the server did.
            explanation: if history.header.outside_cause().is_some() {
                Explanation::default()
            } else {
                explain(&history, &report)
            },
            fix: LazyFix::default(),
            history: Arc::new(history),
            report,
            expectation: ExpectationResult::Absent,
            replay_code: None,
            timing: Reproducibility::Deterministic,
            other_deployment: None,
            long_delivery: None,
            implied_guard: None,
            assumptions: Vec::new(),
            ignored_settings: Vec::new(),
            adaptations: Vec::new(),
        }
    }

    /// Explains the guard that the lock implied, if there is one.
    pub fn implied_guard_note(&self) -> Option<Text> {
        self.implied_guard.as_ref().map(|guard| messages::implied_guard(guard, &self.history.header.lock))
    }

    /// Says so if a resource was damaged whose store does not check the lock's fencing tokens.
    pub fn unchecked_tokens_note(&self) -> Option<Text> {
        let header = &self.history.header;
        let is_unchecked = |harm: &Harm| {
            let Some(Target::Resource(index)) = harm.damaged() else { return false };
            header.resources[index].kind.takes_guard() && !header.resources[index].guard.checks_tokens()
        };
        (header.guarantees.fencing && self.report.harms(header).iter().any(is_unchecked))
            .then(|| messages::unchecked_tokens(&header.lock))
    }

    /// Says which setting to change if the run reached the step limit.
    pub fn cut_off_warning(&self) -> Option<Text> {
        let end = self.history.events.last().filter(|event| event.kind == EventKind::End(EndReason::EventLimit))?;
        let advice = Repetition::of(&self.history).advice();
        Some(tr!("The run was cut off at {at}, at Locklab's limit on steps. {advice}", at = end.at, advice))
    }

    /// Returns the coverage points, faults and definition lines that the run exercised.
    pub fn coverage(&self) -> CoverageReport {
        CoverageReport::of_run(&self.report.coverage, &self.history)
            .with_changes(self.ignored_settings.clone(), self.adaptations.clone())
    }

    /// Lays out the timeline, with the violations highlighted and the evidence for their causes cited.
    pub fn scene(&self) -> Scene {
        let scene = locklab_view::scene(&self.history, Highlight::from_report(&self.report, &self.history.header));
        scene.citing(self.explanation.cited_events())
    }

    /// Returns the run for a document, whose table then has this much detail.
    pub fn shown(&self, detail: RowDetail) -> ShownRun {
        ShownRun::new(self.history.clone(), self.report.clone(), self.explanation.cited_events().collect(), detail)
    }

    /// Returns the command that repeats the run. `flags` is empty or starts with a space.
    pub fn replay_command(&self, flags: &str) -> Option<String> {
        self.replay_code.as_ref().map(|code| format!("locklab replay {code}{flags}"))
    }
}

/// The result of comparing a run with the scenario's `[expect]` table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExpectationResult {
    /// No expectation applies: none covers this lock, there are overrides, or the history was imported.
    Absent,
    /// The run matches the expectation.
    Met,
    /// The run differs from the expectation in the listed ways.
    Unmet(Vec<Text>),
}

impl ExpectationResult {
    /// Returns the differences from the expectation, if any.
    pub fn differences(&self) -> &[Text] {
        match self {
            ExpectationResult::Unmet(differences) => differences,
            ExpectationResult::Absent | ExpectationResult::Met => &[],
        }
    }
}

/// The reproducibility of a run's timestamps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reproducibility {
    /// The run used a virtual clock and repeats to the microsecond.
    Deterministic,
    /// The run used real time, so timestamps vary between repetitions.
    WallClock,
}
