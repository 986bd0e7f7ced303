//! The results of a search: the verdict for each property, and links to the counterexamples.

use std::rc::Rc;

use locklab_core::checker::Property;
use locklab_core::i18n::{Language, Text};
use locklab_core::jobs::explore::{ExploreReport, SearchVerdict};
use yew::{Html, Properties, classes, component, html, use_memo};

use crate::components::outcome::verdict_style;
use crate::components::prose::{coverage, definitions, with_code};
use crate::messages::messages;
use crate::state::LoadedRun;

#[derive(PartialEq, Properties)]
pub struct SearchResultsProperties {
    pub language: Language,
    pub report: Rc<ExploreReport>,
}

#[component]
pub fn SearchResults(properties: &SearchResultsProperties) -> Html {
    let (language, report) = (properties.language, &properties.report);
    let (symbol, color) = verdict_style(report.run_verdict);
    let first_counterexample = use_memo(report.clone(), |report| {
        let (_, counterexample) = report.counterexamples().next()?;
        LoadedRun::replay(&counterexample.replay_code.to_string())
    });
    html! {
        <>
            <section class={classes!("verdict", color)}>
                <div role="status">
                    <p class="outcome">
                        <span class="symbol" aria-hidden="true">{ symbol }</span>
                        { report.headline().in_language(language) }
                    </p>
                </div>
                <div class="properties">
                    { property_row(report, SearchVerdict::Violated, language) }
                    if let Some(reason) = report.why_harmless() {
                        <p class="small">{ reason.in_language(language).to_owned() }</p>
                    }
                    { property_row(report, SearchVerdict::Unknown, language) }
                    { notes(report.unknown_reasons(), language) }
                    { property_row(report, SearchVerdict::Holds, language) }
                    { property_row(report, SearchVerdict::NotTested, language) }
                    { coverage(&report.coverage, language) }
                    { notes(report.assumptions(), language) }
                    <p class="muted small">{ report.extent().in_language(language) }</p>
                </div>
            </section>
            if let Some(counterexample) = &*first_counterexample {
                { explanation(report, counterexample, language) }
            }
            if report.counterexamples().count() > 1 {
                { counterexample_links(report, language) }
            }
        </>
    }
}

fn notes(notes: impl IntoIterator<Item = Text>, language: Language) -> Html {
    notes.into_iter().map(|note| html! { <p class="small">{ with_code(note.in_language(language)) }</p> }).collect()
}

fn property_row(report: &ExploreReport, verdict: SearchVerdict, language: Language) -> Html {
    let properties = report.properties_with(verdict);
    let messages = messages(language);
    let (label, class) = match verdict {
        SearchVerdict::Violated => (messages.violations, "is-violated"),
        SearchVerdict::Unknown => (messages.unknown, "is-unknown"),
        SearchVerdict::Holds => (messages.holds, "is-ok"),
        SearchVerdict::NotTested | SearchVerdict::NotApplicable => (messages.untested, "is-ok"),
    };
    let name = if verdict == SearchVerdict::Violated { Property::violation } else { Property::title };
    if properties.is_empty() {
        return Html::default();
    }
    html! {
        <div class="row">
            <span class="muted label">{ label }</span>
            <ul class={classes!("tags", class)}>
                { for properties.into_iter().map(|property| html! {
                    <li data-property={property.name()} title={property.description().in_language(language).to_owned()}>
                        { name(property).in_language(language) }
                    </li>
                }) }
            </ul>
        </div>
    }
}

fn explanation(report: &ExploreReport, counterexample: &LoadedRun, language: Language) -> Html {
    let Ok(run) = counterexample.run() else { return Html::default() };
    let render = |text: &Text| with_code(text.in_language(language));
    let href = format!("#{}", counterexample.replay_code().unwrap_or_default());
    html! {
        <section class="card explanation">
            <h3>{ report.counterexample_heading().in_language(language) }</h3>
            { for run.explanation.causes.iter().map(|cause| definitions(cause.labelled(), language, render)) }
            <ol class="cause">
                { for run.explanation.steps.iter().map(|step| html! { <li>{ render(&step.text) }</li> }) }
            </ol>
            <p class="buttons">
                <a class="primary open-counterexample" {href}>{ messages(language).open_counterexample }</a>
            </p>
        </section>
    }
}

fn counterexample_links(report: &ExploreReport, language: Language) -> Html {
    html! {
        <section class="card counterexamples">
            <h3>{ messages(language).all_counterexamples }</h3>
            <ul>
                { for report.counterexamples().map(|(property, counterexample)| html! {
                    <li>
                        <a href={format!("#{}", counterexample.replay_code)}>
                            { property.violation().in_language(language) }
                        </a>
                        <span class="muted small">{ counterexample.summary().in_language(language) }</span>
                    </li>
                }) }
            </ul>
        </section>
    }
}
