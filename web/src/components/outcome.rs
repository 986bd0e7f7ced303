//! One-line run summaries: the lock, its verdict and the differences from the primary run.
//!
//! The primary run is the one that the user opened. Compared runs repeat its scenario with other locks.

use std::rc::Rc;

use locklab_core::checker::{Property, RunVerdict};
use locklab_core::i18n::{Language, Localize};
use locklab_core::time::Time;
use locklab_core::tr;
use yew::{Callback, Html, Properties, classes, component, html};

use crate::messages::messages;
use crate::state::{Action, LoadedRun, Move, RunDiff, ShownRun};

/// Only the first few differences get a button, because later ones usually follow from them.
const MAX_JUMP_BUTTONS: usize = 4;

#[derive(PartialEq, Properties)]
pub struct OutcomeProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    /// The differences from the primary run.
    pub diff: RunDiff,
    /// The primary run's lock, or `None` if this is the primary run.
    pub primary: Option<String>,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Outcome(properties: &OutcomeProperties) -> Html {
    let OutcomeProperties { language, loaded, primary, dispatch, .. } = properties;
    let messages = messages(*language);
    let lock = loaded.lock.clone();
    let data_summary = loaded.run().ok().and_then(|run| run.report.data_summary(&run.history));
    let details = match loaded.run() {
        Ok(run) => violation_list(run.report.violated(), *language),
        Err(reason) => reason.in_language(*language).to_owned(),
    };
    html! {
        <div class={classes!("compared", verdict_class(loaded))} data-compared={lock.clone()}>
            <strong class="mono">{ lock.clone() }</strong>
            <span class="verdict-text">{ headline(loaded, *language) }</span>
            if let Some(data_summary) = data_summary {
                <span class="data-summary">{ data_summary.in_language(*language).to_owned() }</span>
            }
            { for loaded.run().ok().map(|run| sum(run, *language)) }
            // A compared run lists its differences instead, unless its lock does not apply to the scenario.
            if primary.is_none() || loaded.run().is_err() {
                <span class="muted small">{ details }</span>
            }
            if let Some(primary) = primary {
                <button type="button" class="remove" aria-label={format!("{}: {lock}", messages.close)}
                    onclick={dispatch.reform(move |_| Action::ToggleComparison(lock.clone()))}>
                    { "×" }
                </button>
                if loaded.run().is_ok() {
                    { differences(properties, primary) }
                }
            }
        </div>
    }
}

/// Renders what the operations add up to and what is stored, if the run has anything to count.
pub fn sum(run: &ShownRun, language: Language) -> Html {
    html! {
        if let Some(sum) = run.report.sum(&run.history.header) {
            <span class="sum">{ sum.in_language(language).to_owned() }</span>
        }
    }
}

/// Returns the symbol and the CSS color class of a verdict.
pub fn verdict_style(verdict: RunVerdict) -> (&'static str, Option<&'static str>) {
    match verdict {
        RunVerdict::DataCorrupted | RunVerdict::HalfDone => ("✕", Some("verdict-error")),
        RunVerdict::RunsMissed | RunVerdict::DataSafe | RunVerdict::LockViolated => ("!", Some("verdict-warning")),
        RunVerdict::NoViolations => ("✓", Some("verdict-ok")),
        RunVerdict::Unknown => ("?", None),
        RunVerdict::NotTested => ("–", None),
    }
}

/// Returns the CSS color class of a run's verdict.
pub fn verdict_class(loaded: &LoadedRun) -> Option<&'static str> {
    verdict_style(loaded.run().ok()?.report.run_verdict).1
}

/// Returns a run's headline, prefixed with its symbol.
pub fn headline(loaded: &LoadedRun, language: Language) -> String {
    match loaded.run() {
        Ok(run) => {
            let (symbol, _) = verdict_style(run.report.run_verdict);
            format!("{symbol} {}", run.report.headline().in_language(language))
        }
        Err(_) => format!("– {}", messages(language).not_applicable),
    }
}

/// Renders the differing verdicts, and buttons that jump to the times at which the runs differ.
fn differences(properties: &OutcomeProperties, primary: &str) -> Html {
    let OutcomeProperties { language, diff: RunDiff { times, newly_violated, fixed, .. }, dispatch, .. } = properties;
    let prevented = (!fixed.is_empty()).then(|| {
        let names = violation_list(fixed.iter().copied(), *language);
        tr!("prevented, unlike {primary}: {names}", primary, names)
    });
    let introduced = (!newly_violated.is_empty()).then(|| {
        let names = violation_list(newly_violated.iter().copied(), *language);
        tr!("not seen with {primary}: {names}", primary, names)
    });
    let jump_button = |at: &Time| {
        let at = *at;
        html! {
            <button type="button" class="diff-time"
                onclick={dispatch.reform(move |_| Action::MoveCursor(Move::At(at)))}>
                { at.localize(*language) }
            </button>
        }
    };
    let label = match times.is_empty() {
        true => tr!("same timeline as {primary}", primary),
        false => tr!("differs from {primary} at", primary),
    };
    let more = times.len().saturating_sub(MAX_JUMP_BUTTONS);
    html! {
        <p class="run-diff small">
            { for [prevented, introduced].into_iter().flatten().map(|text| html! {
                <span class="verdict-diff">
                    <span class="unequal" aria-hidden="true">{ "≠" }</span>
                    { " " }{ text.in_language(*language).to_owned() }
                </span>
            }) }
            <span class="diff-times">
                if !times.is_empty() {
                    <span class="unequal" aria-hidden="true">{ "≠" }</span>{ " " }
                }
                { label.in_language(*language).to_owned() }
                { for times.iter().take(MAX_JUMP_BUTTONS).map(jump_button) }
                if more > 0 {
                    <span class="muted">
                        { tr!("and {more} more", more = more as u64)
                            .in_language(*language).to_owned() }
                    </span>
                }
            </span>
        </p>
    }
}

/// Joins the names of these properties' violations into one line.
pub fn violation_list(properties: impl Iterator<Item = Property>, language: Language) -> String {
    let names: Vec<String> = properties.map(|property| property.violation().in_language(language).to_owned()).collect();
    names.join(" · ")
}
