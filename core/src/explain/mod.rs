//! Explains a run in prose, as a chain of causes and effects.
//!
//! The explainer replays the history from the first acquisition involved in a violation and describes the relevant
//! grants, faults, expiries and writes. A conclusion then summarizes each violation. Every sentence must follow from
//! the history and make sense without the timeline.

mod conclusion;
mod effect;
mod explainer;
mod fault;
mod lock;
mod names;
mod scope;
mod units;

use self::explainer::Teller;
use self::scope::Scope;
pub use self::units::mixed_units;
use crate::check::Report;
use crate::history::History;
use crate::i18n::Text;
use crate::tr;

/// The maximum number of sentences before the conclusion.
const TOLD: usize = 24;

/// Returns the sentences that explain the violations in `report`, or that summarize the run if there are none.
///
/// `report` must be the result of checking `history`.
pub fn explain(history: &History, report: &Report) -> Vec<Text> {
    let Report { verdicts, violations, totals, unstruck, .. } = report;
    let scope = Scope::of(history, violations);
    let mut explainer = Teller::new(history, &scope);
    for (position, event) in history.events.iter().enumerate() {
        explainer.step(position, event);
    }
    let conclusion = conclusion::of(history, verdicts, &scope, totals, &explainer.state);
    let mut sentences = shortened(explainer.finish(), scope.firsts.is_empty());
    sentences.extend(conclusion);
    sentences.extend(mixed_units(history));
    sentences.extend(unstruck.iter().map(|fault| {
        tr!(
            "Note: {reason}. This run does not show whether the lock tolerates that fault.",
            "注意：{reason}。本次运行无法说明锁能否容忍该故障。",
            reason = fault.why
        )
    }));
    sentences
}

/// Drops the middle of a narrative longer than [`MAX_SENTENCES`], or all of it if the run has no violations.
fn shortened(mut sentences: Vec<Text>, unbroken: bool) -> Vec<Text> {
    if sentences.len() <= TOLD {
        return sentences;
    }
    if unbroken {
        return Vec::new();
    }
    let surplus = sentences.len() - TOLD;
    let gap = tr!("(Steps omitted: {count}.)", "（省略 {count} 步。）", count = surplus as u64);
    sentences.splice(TOLD / 2..TOLD / 2 + surplus, [gap]);
    sentences
}
//@ TOLD MAX_SENTENCES, shortened truncate, unbroken no_violations, unstruck ineffective_faults
