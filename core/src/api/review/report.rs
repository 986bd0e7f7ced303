//! The result of a review. Its serialized form is the CLI's JSON report, which the page can load.

use serde::{Deserialize, Serialize};

use super::{Settings, Thresholds, messages};
use crate::api::Error;
use crate::check::Property;
use crate::explain::{CauseClass, CauseKind};
use crate::history::{Environment, History};
use crate::i18n::Text;
use crate::replay::ReplayCode;

/// The version of the JSON format that this build writes.
pub(super) const VERSION: u32 = 1;

/// The findings, limits and coverage of a review.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ReviewReport {
    /// The format version.
    pub version: u32,
    /// The lock's name, or the command of a program.
    pub subject: String,
    /// The overall verdict.
    pub verdict: ReviewVerdict,
    /// The simulator or the real servers.
    pub environment: Environment,
    /// The workload and topology.
    pub settings: Settings,
    /// The reasons why the review is incomplete. It can have found defects nevertheless.
    pub incomplete: Vec<Text>,
    /// The measured limits, or `None` if Locklab could not tell who holds the lock.
    pub thresholds: Option<Thresholds>,
    /// Whether the resource needs fencing.
    pub fencing: Fencing,
    /// One finding per root cause: new defects, accepted defects, then inherent limits, each most severe first.
    pub findings: Vec<Finding>,
    /// Remarks that are not findings, such as an observation that did not repeat.
    pub notes: Vec<Text>,
    /// Every selected trial.
    pub trials: Vec<TrialReport>,
}

/// The overall verdict of a review.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReviewVerdict {
    /// The review is complete, and any defects are accepted.
    NoDefects,
    /// There is a defect that is not accepted.
    Defects,
    /// No new defect was found, but some trials gave no verdict.
    Incomplete,
}

/// Whether the resource has to protect itself from earlier holders.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fencing {
    /// The lock issues no fencing tokens, and a trial corrupted the data.
    Needed,
    /// The lock issues fencing tokens, and the resource checked them in every trial.
    Provided,
    /// The lock issues fencing tokens, but a defect puts them out of order.
    Unreliable,
    /// The lock issues no fencing tokens, but no trial corrupted the data.
    NotShown,
}

/// Who can remove the cause of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingClass {
    /// A flaw in this lock or its settings.
    Defect,
    /// A limit of any lease.
    Inherent,
}

/// A root cause, with the simplest trial that shows it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// Names the cause. It does not depend on the trial, the timing or the language.
    pub id: String,
    /// Defect or inherent limit.
    pub class: FindingClass,
    /// Whether the user listed the finding as known, so that it does not fail the review.
    pub accepted: bool,
    /// The cause in a few words.
    pub title: Text,
    /// What went wrong in the trial, and why.
    pub cause: Text,
    /// The remedy.
    pub fix: Text,
    /// The properties that the cause violated in the trial.
    pub properties: Vec<Property>,
    /// Whether the cause corrupted the data in any trial.
    pub corrupts_data: bool,
    /// The id of the trial.
    pub trial: String,
    /// For a real program, how often the trial showed the finding.
    pub repeats: Option<Repeats>,
    /// The shell command that repeats the trial.
    pub reproduce: String,
    /// The replay code of a simulated trial.
    pub replay_code: Option<ReplayCode>,
    /// The trial as a scenario file.
    pub scenario: String,
    /// The end of a real program's output, apart from its adapter protocol messages.
    pub log: String,
    /// The events of the trial.
    pub history: History,
}

/// The number of runs of a trial that showed a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Repeats {
    /// The runs that showed it.
    pub seen: u32,
    /// The runs that gave a verdict.
    pub runs: u32,
}

/// The outcome of a trial's first run. Simulated and real locks that send the same commands share trial ids.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrialReport {
    /// The id, as `place/name`. For example, `release-1/pause` is a pause at the first command of the release.
    pub id: String,
    /// The workload or fault, in words.
    pub title: Text,
    /// Whether the trial gave a verdict.
    pub status: TrialStatus,
    /// The reason why it gave no verdict or, for a search, how many states it explored.
    pub note: Option<Text>,
    /// The violated properties.
    pub violated: Vec<Property>,
    /// The ids of the causes.
    pub findings: Vec<String>,
    /// The results of the lock calls in order, such as `A.acquired` and `A.release-failed`.
    pub calls: Vec<String>,
}

/// Whether a trial gave a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TrialStatus {
    /// The trial ran and was checked.
    Checked,
    /// The fault cannot be injected into this lock or runtime.
    NotTried,
    /// The trial applies but gave no verdict, which makes the review incomplete.
    Inconclusive,
}

impl ReviewReport {
    /// Parses and validates a report, so that it is safe to render.
    ///
    /// # Errors
    /// Fails if the text is not a report of this version, or if one of its histories is invalid.
    pub fn from_json(text: &str) -> Result<ReviewReport, Error> {
        let invalid = |error: serde_json::Error| messages::invalid_report(Text::same(error.to_string()));
        let report: ReviewReport = serde_json::from_str(text).map_err(invalid)?;
        if report.version != VERSION {
            return Err(messages::unsupported_version(report.version));
        }
        for finding in &report.findings {
            History::from_jsonl(&finding.history.to_jsonl())
                .map_err(|error| messages::invalid_report(error.message()))?;
        }
        Ok(report)
    }

    /// Serializes the report, with a trailing newline.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("all map keys in a report are strings") + "\n"
    }

    /// Returns the findings of one class.
    pub fn findings_of(&self, class: FindingClass) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(move |finding| finding.class == class)
    }
}

impl Finding {
    /// Returns whether the lock is not at fault, but the application can avoid the finding, for example with a timeout.
    pub fn is_avoidable(&self) -> bool {
        self.class == FindingClass::Inherent
            && CauseKind::ALL.iter().any(|kind| kind.id() == self.id && kind.class() == CauseClass::Usage)
    }

    /// Returns the group in which the finding is listed. The findings of a group are adjacent in a report.
    pub fn group(&self) -> CauseClass {
        match self.class {
            FindingClass::Defect => CauseClass::Defect,
            FindingClass::Inherent if self.is_avoidable() => CauseClass::Usage,
            FindingClass::Inherent => CauseClass::Inherent,
        }
    }

    /// Returns whether the finding fails the review.
    pub fn is_new_defect(&self) -> bool {
        self.class == FindingClass::Defect && !self.accepted
    }
}
