//! Explains a run: the root causes of its violations, then the steps that led to them.
//!
//! `trace` links each lease to the commands that created, changed and ended it, and `contract` checks the rules on it.
//! `cause` follows the links backwards from each violation to a broken rule or a fault, and `narrative` describes
//! the events in order. All read only the history, so they also work for real programs. Every sentence must follow from
//! the history and make sense without the timeline.
//!
//! Only a broken rule comes with advice. The fix for any other cause takes simulations: see `locklab_edits::fix`.

mod advice;
mod cause;
mod conclusion;

mod contract;
pub use contract::Rule;

mod effect;
mod explainer;
mod fault;
pub mod fault_wording;

mod finding;
pub use finding::RootCause;

mod kind;
pub use kind::{CauseClass, CauseKind};

mod lease;
mod lock;
mod mitigation;
pub mod names;
mod narrative;
mod obstacle;
mod rejection;
mod scope;

mod sentence;
pub use sentence::Sentence;

mod statement;
mod tolerance;
mod trace;
mod unstarted;

use locklab_checker::Report;
use locklab_history::History;
use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

use self::scope::Scope;
use self::trace::Trace;

locklab_i18n::translations!();

/// The maximum number of sentences before the conclusion.
const MAX_SENTENCES: usize = 24;

/// Why a run ended as it did.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explanation {
    /// See [`root_causes`].
    pub causes: Vec<RootCause>,
    /// What held clients up, for a run without a violation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub obstacles: Vec<Text>,
    /// Why a guard rejected operations that were never completed, unless the causes tell that.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rejections: Vec<Text>,
    /// Why scheduled runs never started, unless that is one of the causes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unstarted: Option<Text>,
    /// The relevant events in order, followed by a summary of each violation or of the run.
    pub steps: Vec<Sentence>,
}

impl Explanation {
    /// Returns a paragraph for each cause of a violation, in the order of the events, or else the obstacles.
    ///
    /// A violation whose cause is not known has none.
    pub fn stories(&self) -> Vec<Text> {
        let mut causes: Vec<&RootCause> = self.causes.iter().filter(|cause| !cause.properties.is_empty()).collect();
        if causes.is_empty() {
            return self.rejections.iter().chain(&self.obstacles).chain(&self.unstarted).cloned().collect();
        }
        causes.sort_by_key(|cause| cause.event);
        causes.retain(|cause| cause.kind != CauseKind::Unexplained);
        let main = self.main_cause();
        // A trigger is about its own violation, and would interrupt the account of the rejections.
        let stories = causes.into_iter().map(|cause| match &cause.short_trigger {
            Some(trigger) if Some(cause) == main && self.rejections.is_empty() => finding::join(&cause.story, trigger),
            _ => cause.story.clone(),
        });
        stories.chain(self.rejections.clone()).chain(self.unstarted.clone()).collect()
    }

    /// Returns the cause of the worst violation.
    pub fn main_cause(&self) -> Option<&RootCause> {
        let ranked = self.causes.iter().flat_map(|cause| cause.properties.iter().map(move |it| (it.rank(), cause)));
        ranked.min_by_key(|(rank, _)| *rank).map(|(_, cause)| cause)
    }

    /// Returns the whole explanation as plain paragraphs, root causes first.
    pub fn texts(&self) -> Vec<Text> {
        let causes = self.causes.iter().flat_map(RootCause::details);
        let causes = causes.map(|(label, text)| tr!("{label}: {text}", label, text));
        causes.chain(self.steps.iter().map(|step| step.text.clone())).collect()
    }
}

/// Explains the violations in `report`, or summarizes the run if there are none.
///
/// `report` must be the result of checking `history`.
pub fn explain(history: &History, report: &Report) -> Explanation {
    let trace = Trace::new(history);
    let causes = cause::notable_causes(&trace, report);
    let scope = Scope::new(&trace, report, &causes);
    let explainer = narrative::narrate(&trace, &scope);
    let conclusion = conclusion::summarize(history, report, &scope, &explainer.state);
    let mut steps = truncate(explainer.sentences, scope.primary.is_empty());
    steps.extend(conclusion);
    let obstacles = if report.violations.is_empty() { obstacle::explain(&trace, report) } else { Vec::new() };
    let unstarted = unstarted::explain(&trace, &report.accounting.unstarted)
        .filter(|_| !report.misses_only_starts())
        .map(|(_, text)| text);
    let rejections = rejection::explain(&trace, report, &causes);
    Explanation { causes, obstacles, rejections, unstarted, steps }
}

/// Returns the causes of the violations in `report`: one per kind and operation. The causes of damage to the data
/// come first, and then the broken rules.
///
/// Every violated property belongs to at least one cause. A defect is listed even if it did no harm in this run.
pub fn root_causes(history: &History, report: &Report) -> Vec<RootCause> {
    cause::notable_causes(&Trace::new(history), report)
}

/// Like [`root_causes`], but with broken rules first, and with the warnings that did no harm in this run.
pub fn findings(history: &History, report: &Report) -> Vec<RootCause> {
    cause::all_causes(&Trace::new(history), report)
}

/// Drops the middle of a narrative longer than [`MAX_SENTENCES`], or all of it if the run has no violations.
fn truncate(mut sentences: Vec<Sentence>, no_violations: bool) -> Vec<Sentence> {
    if sentences.len() <= MAX_SENTENCES + 1 {
        return sentences;
    }
    if no_violations {
        return Vec::new();
    }
    let from = MAX_SENTENCES / 2;
    let surplus = sentences.len() - MAX_SENTENCES;
    let text = tr!("(Steps omitted: {count}.)", count = surplus as u64);
    let gap = Sentence { text, ..sentences[from] };
    sentences.splice(from..from + surplus, [gap]);
    sentences
}
