//! The progress and the result of "Find a failure".

use locklab_core::api::explore::{ExploreReport, SearchVerdict};
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use yew::{Callback, Html, classes, html};

use super::notice::error_message;
use super::outcome::{property_row, verdict_style};
use super::prose::{coverage, with_code};
use crate::messages::messages;
use crate::state::{Action, JobStatus, SearchAction};

pub fn view(status: &JobStatus<ExploreReport>, language: Language, dispatch: &Callback<Action>) -> Html {
    let messages = messages(language);
    match status {
        JobStatus::Idle => Html::default(),
        JobStatus::Running(progress) => html! {
            <section class="search-progress">
                <h3 role="status">{ messages.searching }</h3>
                <p>{ tr!("Checked so far: {runs}.", runs = progress.reached.coverage()).in_language(language) }</p>
                <button type="button" class="stop" onclick={dispatch.reform(|_| Action::Search(SearchAction::Cancel))}>
                    { messages.stop }
                </button>
            </section>
        },
        JobStatus::Failed(error) => html! { <div role="alert">{ error_message(error, language) }</div> },
        JobStatus::Done(report) => result(report, language),
    }
}

fn result(report: &ExploreReport, language: Language) -> Html {
    let messages = messages(language);
    let row = |label, class, verdict| property_row(label, class, &report.properties_with(verdict), language);
    let (symbol, color) = verdict_style(report.run_verdict);
    html! {
        <section class={classes!("properties", color)}>
            <p class="outcome" role="status">{ symbol }{ " " }{ report.headline().in_language(language) }</p>
            if let Some((property, worst)) = report.counterexamples().next() {
                <p class="conditions">{ worst.conditions().in_language(language) }</p>
                <a class="primary open-counterexample" data-property={property.name()}
                    href={format!("#{}", worst.replay_code)}>
                    { tr!("Watch it happen →").in_language(language) }
                </a>
            }
            { notes(report.why_harmless(), language) }
            { row(messages.unknown, "is-unknown", SearchVerdict::Unknown) }
            { notes(Vec::from_iter(report.unchecked()), language) }
            { notes(report.unknown_reasons(), language) }
            <details open={report.counterexamples().next().is_none()}>
                <summary>{ messages.bounds }</summary>
                { row(messages.violated_properties, "is-violated", SearchVerdict::Violated) }
                { row(messages.holds, "is-ok", SearchVerdict::Holds) }
                { row(messages.untested, "is-ok", SearchVerdict::NotTested) }
                { coverage(&report.coverage, language) }
                { notes(report.assumptions(), language) }
                { notes(report.bounds.iter().map(|bound| bound.description()).chain([report.extent()]), language) }
            </details>
        </section>
    }
}

fn notes(notes: impl IntoIterator<Item = Text>, language: Language) -> Html {
    notes.into_iter().map(|note| html! { <p class="small">{ with_code(note.in_language(language)) }</p> }).collect()
}
