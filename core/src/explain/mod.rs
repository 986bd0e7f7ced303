//! Explains a run in prose, as a chain of causes and effects.
//!
//! The explainer replays the history from the first acquisition involved in a violation and describes the relevant
//! grants, faults, expiries and writes. A conclusion then summarizes each violation. Every sentence must follow from
//! the history and make sense without the timeline.

mod conclusion;
mod effect;
mod explainer;
mod fault;
mod lease;
mod lock;
mod names;
mod scope;
mod units;

use self::explainer::Explainer;
use self::scope::Scope;
pub use self::units::ttl_unit_mismatch;
use crate::check::Report;
use crate::history::History;
use crate::i18n::Text;
use crate::tr;

/// The maximum number of sentences before the conclusion.
const MAX_SENTENCES: usize = 24;

/// Returns the sentences that explain the violations in `report`, or that summarize the run if there are none.
///
/// `report` must be the result of checking `history`.
pub fn explain(history: &History, report: &Report) -> Vec<Text> {
    let Report { verdicts, violations, totals, ineffective_faults, .. } = report;
    let scope = Scope::new(history, violations);
    let mut explainer = Explainer::new(history, &scope);
    for (position, event) in history.events.iter().enumerate() {
        explainer.step(position, event);
    }
    let conclusion = conclusion::summarize(history, verdicts, &scope, totals, &explainer.state);
    let mut sentences = truncate(explainer.finish(), scope.primary.is_empty());
    sentences.extend(conclusion);
    sentences.extend(ttl_unit_mismatch(history));
    sentences.extend(ineffective_faults.iter().map(|fault| {
        tr!(
            "Note: {reason}. This run does not show whether the lock tolerates that fault.",
            "注意：{reason}。本次运行无法说明锁能否容忍该故障。",
            reason = fault.reason
        )
    }));
    sentences
}

/// Drops the middle of a narrative longer than [`MAX_SENTENCES`], or all of it if the run has no violations.
fn truncate(mut sentences: Vec<Text>, no_violations: bool) -> Vec<Text> {
    if sentences.len() <= MAX_SENTENCES {
        return sentences;
    }
    if no_violations {
        return Vec::new();
    }
    let surplus = sentences.len() - MAX_SENTENCES;
    let gap = tr!("(Steps omitted: {count}.)", "（省略 {count} 步。）", count = surplus as u64);
    sentences.splice(MAX_SENTENCES / 2..MAX_SENTENCES / 2 + surplus, [gap]);
    sentences
}
