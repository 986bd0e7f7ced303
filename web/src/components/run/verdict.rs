//! The verdict in one line, and the status of each property.

use std::rc::Rc;

use locklab_core::checker::{Property, Verdict};
use locklab_core::i18n::Language;
use locklab_core::tr;
use yew::{Callback, Html, Properties, classes, component, html};

use crate::browser;
use crate::components::outcome::{Detail, property_row, sum, summary, verdict_style};
use crate::components::prose::{coverage, with_code};
use crate::messages::messages;
use crate::state::{Action, DesignAction, Edit, LoadedRun, Panel, SearchAction, ShownRun, State};

/// Renders the headline, its summary and the sum, with buttons for the explanation, the search and the review.
pub fn verdict_line(state: &State, dispatch: &Callback<Action>) -> Html {
    let (language, loaded) = (state.language, &state.loaded);
    let Ok(run) = loaded.run() else { return Html::default() };
    let messages = messages(language);
    // One run's verdict must not reassure beside a search that has found worse.
    let ((symbol, color), verdict) = match state.has_worse_run() {
        true => (("!", None), tr!("The search found a worse run than this one")),
        false => (verdict_style(run.report.run_verdict), run.headline.verdict.title()),
    };
    let in_panel = |action: Action| {
        dispatch.reform(move |_| {
            browser::dom::scroll_to(".side-panel");
            action.clone()
        })
    };
    html! {
        <div class={classes!("verdict", color)}>
            <p role="status">
                <span class="outcome">
                    <span class="symbol" aria-hidden="true">{ symbol }</span>
                    { verdict.in_language(language) }
                </span>
                <span class="data-summary">{ with_code(&summary(loaded, Detail::Notes, language)) }</span>
            </p>
            <button type="button" class="why" onclick={in_panel(Action::ShowPanel(Panel::Explanation))}>
                { messages.why }
            </button>
            if let Some(fix) = run.fix.get().filter(|fix| fix.scenario.is_some() && loaded.is_editable()) {
                <button type="button" class="apply-fix" title={fix.text.in_language(language).to_owned()}
                    onclick={dispatch.reform(|_| Action::Edit(Edit::Fix))}>
                    { messages.apply_fix }
                </button>
            }
            if state.offers_search() {
                <button type="button" class="find-failure" onclick={in_panel(Action::Search(SearchAction::Start))}>
                    { messages.find_failure }
                </button>
            }
            if !loaded.is_imported() {
                <button type="button" class="review-run"
                    onclick={dispatch.reform(|_| Action::Design(DesignAction::ReviewRun))}>
                    { messages.design_review }
                </button>
            }
        </div>
    }
}

#[derive(PartialEq, Properties)]
pub struct PropertyListProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
}

#[component]
pub fn PropertyList(properties: &PropertyListProperties) -> Html {
    let PropertyListProperties { language, loaded } = properties;
    let Ok(run) = loaded.run() else { return Html::default() };
    let messages = messages(*language);
    let row = |label, class, verdict| property_row(label, class, &run.report.properties_with(&verdict), *language);
    html! {
        <section class={classes!("card", "properties", verdict_style(run.report.run_verdict).1)}>
            { sum(run, *language) }
            { violations(run, *language) }
            if let Some(unchecked) = run.report.unchecked(&run.history.header) {
                <p class="small">{ unchecked.in_language(*language).to_owned() }</p>
            }
            { row(messages.unknown, "is-unknown", Verdict::Unknown) }
            if let Some(reason) = &run.report.untracked {
                <p class="small">{ reason.in_language(*language).to_owned() }</p>
            }
            { row(messages.holds, "is-ok", Verdict::Holds) }
            { row(messages.untested, "is-ok", Verdict::NotTested) }
            { coverage(&run.coverage, *language) }
            <details>
                <summary>{ messages.property_details }</summary>
                <dl>
                    { for run.report.verdicts.iter()
                        .map(|(property, verdict)| property_details(*property, verdict, *language)) }
                </dl>
            </details>
        </section>
    }
}

/// Renders a badge for each violated property, with a description of its first violation.
fn violations(run: &ShownRun, language: Language) -> Html {
    // The timeline has one highlight for each violation, in the same order. It holds the violation's description.
    let first_highlight = |property: Property| {
        let mut marked = run.report.violations.iter().zip(&run.scene.highlights);
        marked.find(|(violation, _)| violation.property == property).map(|(_, highlight)| highlight)
    };
    let matching: Vec<Property> = run.report.violated().collect();
    if matching.is_empty() {
        return Html::default();
    }
    html! {
        <ul class="tags is-violated violation-list">
            { for matching.into_iter().map(|property| html! {
                <li data-property={property.name()} title={property.description().in_language(language).to_owned()}>
                    <strong>{ property.violation().in_language(language) }</strong>
                    if let Some(highlight) = first_highlight(property) {
                        <span class="message-text">{ highlight.detail.in_language(language) }</span>
                    }
                </li>
            }) }
        </ul>
    }
}

/// Renders a property's verdict and definition.
fn property_details(property: Property, verdict: &Verdict, language: Language) -> Html {
    html! {
        <>
            <dt>{ property.title().in_language(language) }</dt>
            <dd>
                <span class={if verdict.is_violated() { "is-violated" } else { "muted" }}>
                    { verdict.title().in_language(language) }
                </span>
                { " · " }
                { property.description().in_language(language) }
            </dd>
        </>
    }
}
