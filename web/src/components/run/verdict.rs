//! The verdict card: the headline, the violations and the status of each property.

use std::rc::Rc;

use locklab_core::check::{Property, Verdict};
use locklab_core::i18n::Language;
use yew::{Html, Properties, classes, component, html};

use super::verdict_style;
use crate::messages::messages;
use crate::state::{LoadedRun, Run};

#[derive(PartialEq, Properties)]
pub struct VerdictCardProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
}

#[component]
pub fn VerdictCard(properties: &VerdictCardProperties) -> Html {
    let VerdictCardProperties { language, loaded } = properties;
    let Ok(run) = loaded.run() else { return Html::default() };
    let messages = messages(*language);
    let (symbol, color) = verdict_style(run.report.run_verdict);
    html! {
        <section class={classes!("verdict", color)}>
            <div role="status">
                <p class="outcome">
                    <span class="symbol" aria-hidden="true">{ symbol }</span>
                    { run.report.headline().in_language(*language).to_owned() }
                </p>
                if let Some(summary) = run.report.data_summary(&run.history) {
                    <p class="data-summary">{ summary.in_language(*language).to_owned() }</p>
                }
            </div>
            <div class="properties">
                { violations(run, *language) }
                { row(messages.unknown, "is-unknown", run, *language, |verdict| *verdict == Verdict::Unknown) }
                if run.is_truncated {
                    <p class="muted">{ messages.truncated }</p>
                }
                <div class="other-properties">
                    { row(messages.holds, "is-ok", run, *language, |verdict| *verdict == Verdict::Holds) }
                    <details>
                        <summary>{ messages.property_details }</summary>
                        <dl>
                            { for run.report.verdicts.iter()
                                .map(|(property, verdict)| property_details(*property, verdict, *language)) }
                        </dl>
                    </details>
                </div>
            </div>
        </section>
    }
}

/// Renders a badge for each violated property, with a description of its first violation.
fn violations(run: &Run, language: Language) -> Html {
    // `scene.highlights` is parallel to `report.violations`.
    let first = |property: Property| {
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
                    if let Some(highlight) = first(property) {
                        <span class="message-text">{ highlight.detail.in_language(language) }</span>
                    }
                </li>
            }) }
        </ul>
    }
}

/// Renders the properties whose verdict satisfies `predicate`.
fn row(label: &str, class: &'static str, run: &Run, language: Language, predicate: fn(&Verdict) -> bool) -> Html {
    let matching: Vec<Property> =
        run.report.verdicts.iter().filter(|(_, verdict)| predicate(verdict)).map(|(property, _)| *property).collect();
    if matching.is_empty() {
        return Html::default();
    }
    html! {
        <div class={classes!("row", class)}>
            <span class="muted label">{ label }</span>
            <ul class={classes!("tags", class)}>
                { for matching.iter().map(|property| html! {
                    <li data-property={property.name()} title={property.description().in_language(language).to_owned()}>
                        { property.title().in_language(language) }
                    </li>
                }) }
            </ul>
        </div>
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
