//! One-line run summaries: the lock, its verdict and what happened to the data.
//!
//! The primary run is the one that the user opened. Compared runs repeat its scenario with other locks.

use locklab_core::checker::Property;
use locklab_core::i18n::{Language, Localize};
use yew::{Callback, Html, classes, html};

use super::chip::lock_name;
use super::prose::with_code;
use crate::messages::messages;
use crate::state::{Action, LoadedRun, ShownRun, mark_style};

/// Renders the heading of one of several runs.
pub fn outcome(loaded: &LoadedRun, is_primary: bool, language: Language, dispatch: &Callback<Action>) -> Html {
    let lock = loaded.lock.clone();
    html! {
        <div class={classes!("compared", verdict_class(loaded))} data-compared={lock.clone()}>
            <strong>{ lock_name(&lock, language) }</strong>
            <span class="verdict-text">{ headline(loaded, language) }</span>
            <span class="data-summary">{ summary(loaded, Detail::Headline, language) }</span>
            if let Some(note) = loaded.adaptation_note().filter(|_| !is_primary) {
                <span class="data-summary adapted" title={note.localize(language)}>{ note.localize(language) }</span>
            }
            if !is_primary {
                <button type="button" class="remove" aria-label={format!("{}: {lock}", messages(language).close)}
                    onclick={dispatch.reform(move |_| Action::ToggleComparison(lock.clone()))}>
                    { "×" }
                </button>
            }
        </div>
    }
}

/// Renders the heading of a run before its fix or, given the run `before` it, after the fix.
pub fn fix_heading(
    loaded: &LoadedRun,
    before: Option<&LoadedRun>,
    language: Language,
    dispatch: &Callback<Action>,
) -> Html {
    let (messages, is_after) = (messages(language), before.is_some());
    html! {
        <div class={classes!("compared", "fix-heading", verdict_class(loaded))}>
            <strong>{ if is_after { messages.after_fix } else { messages.before_fix } }</strong>
            <span class="verdict-text">{ headline(loaded, language) }</span>
            if let Some(fix) = before.and_then(|before| before.run().ok()?.fix.get()) {
                <span class="fix-text" title={fix.text.localize(language)}>{ with_code(fix.text.in_language(language)) }</span>
            }
            if !is_after {
                <button type="button" class="remove" aria-label={format!("{}: {}", messages.close, messages.before_fix)}
                    onclick={dispatch.reform(|_| Action::HideBefore)}>
                    { "×" }
                </button>
            }
        </div>
    }
}

/// How much of a run a [`summary`] tells.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    /// The first fact, which leaves room for a second timeline.
    Headline,
    /// The further facts too.
    Notes,
}

/// Says what happened to the data, or why there is no complete run.
pub fn summary(loaded: &LoadedRun, detail: Detail, language: Language) -> String {
    let run = match loaded.run() {
        Ok(run) if run.is_truncated => return messages(language).truncated.to_owned(),
        Ok(run) => run,
        Err(reason) => return reason.localize(language),
    };
    let sum = run.report.totals(&run.history.header).unwrap_or_default().localize(language);
    let events = run.headline.event.clone().unwrap_or_default().localize(language);
    let notes = run.headline.notes.iter().filter(|_| detail == Detail::Notes).map(|note| note.localize(language));
    let parts = [events].into_iter().chain(notes).chain([sum]).filter(|part| !part.is_empty());
    parts.reduce(|text, next| format!("{} · {next}", text.trim_end_matches(['.', '。']))).unwrap_or_default()
}

/// Renders what the operations add up to and what is stored, if the run has anything to count.
pub fn sum(run: &ShownRun, language: Language) -> Html {
    html! {
        if let Some(sum) = run.report.sum(&run.history.header) {
            <span class="sum">{ sum.in_language(language).to_owned() }</span>
        }
    }
}

/// Returns the CSS color class of a run's verdict.
pub fn verdict_class(loaded: &LoadedRun) -> Option<&'static str> {
    let (_, class) = mark_style(loaded.run().ok()?.mark());
    Some(class)
}

/// Returns a run's headline, prefixed with its symbol.
pub fn headline(loaded: &LoadedRun, language: Language) -> String {
    match loaded.run() {
        Ok(run) => {
            let (symbol, _) = mark_style(run.mark());
            format!("{symbol} {}", run.headline.verdict.title().in_language(language))
        }
        Err(_) => format!("– {}", messages(language).not_applicable),
    }
}

/// Renders a labelled list of properties, unless it is empty.
pub fn property_row(label: &str, class: &'static str, properties: &[Property], language: Language) -> Html {
    if properties.is_empty() {
        return Html::default();
    }
    html! {
        <div class={classes!("row", class)}>
            <span class="muted label">{ label }</span>
            <ul class={classes!("tags", class)}>
                { for properties.iter().map(|property| html! {
                    <li data-property={property.name()} title={property.description().in_language(language).to_owned()}>
                        { property.title().in_language(language) }
                    </li>
                }) }
            </ul>
        </div>
    }
}
