//! The verdict: what is broken, what held, and what each promise means.

use std::rc::Rc;

use locklab_core::check::{Property, Verdict};
use locklab_core::i18n::Language;
use yew::{Html, Properties, classes, component, html};

use crate::state::{Played, Run};
use crate::messages::words;

#[derive(PartialEq, Properties)]
pub struct PromisesProperties {
    pub language: Language,
    pub played: Rc<Played>,
}

#[component]
pub fn Promises(properties: &PromisesProperties) -> Html {
    let PromisesProperties { language, played } = properties;
    let Ok(run) = played.run() else { return Html::default() };
    let words = words(*language);
    let is_broken = run.is_broken();
    let (sign, said) = run.outcome();
    html! {
        <section class={classes!("verdict", is_broken.then_some("is-broken"), run.is_unharmed().then_some("is-unharmed"))}>
            <div role="status">
                <p class="outcome">
                    <span class="sign" aria-hidden="true">{ sign }</span>
                    { said.in_language(*language).to_owned() }
                </p>
                if let Some(consequence) = run.consequence() {
                    <p class="consequence">{ consequence.in_language(*language).to_owned() }</p>
                }
            </div>
            <div class="properties">
                { broken(run, *language) }
                { row(words.unknown, "is-unknown", run, *language, |verdict| *verdict == Verdict::Unknown) }
                if run.is_cut {
                    <p class="quiet">{ words.cut }</p>
                }
                <div class="kept">
                    { row(words.held, "is-held", run, *language, |verdict| *verdict == Verdict::Holds) }
                    <details>
                        <summary>{ words.promises }</summary>
                        <dl>
                            { for run.report.verdicts.iter().map(|(property, verdict)| promise(*property, verdict, *language)) }
                        </dl>
                    </details>
                </div>
            </div>
        </section>
    }
}

/// The broken properties, each with what broke it first.
fn broken(run: &Run, language: Language) -> Html {
    // The drawing marks the report's violations in the report's order.
    let first = |property: Property| {
        let mut marked = run.report.violations.iter().zip(&run.scene.highlights);
        marked.find(|(violation, _)| violation.property == property).map(|(_, highlight)| highlight)
    };
    let named: Vec<Property> = run.report.broken().collect();
    if named.is_empty() {
        return Html::default();
    }
    html! {
        <ul class="tags is-broken breaks">
            { for named.into_iter().map(|property| html! {
                <li data-property={property.name()} title={property.sentence().in_language(language).to_owned()}>
                    <strong>{ property.title().in_language(language) }</strong>
                    if let Some(highlight) = first(property) {
                        <span class="what">{ highlight.label.in_language(language) }</span>
                    }
                </li>
            }) }
        </ul>
    }
}

/// The properties with one verdict, by name.
fn row(label: &str, class: &'static str, run: &Run, language: Language, of: fn(&Verdict) -> bool) -> Html {
    let named: Vec<Property> =
        run.report.verdicts.iter().filter(|(_, verdict)| of(verdict)).map(|(property, _)| *property).collect();
    if named.is_empty() {
        return Html::default();
    }
    html! {
        <div class={classes!("row", class)}>
            <span class="quiet label">{ label }</span>
            <ul class={classes!("tags", class)}>
                { for named.iter().map(|property| html! {
                    <li data-property={property.name()} title={property.sentence().in_language(language).to_owned()}>
                        { property.title().in_language(language) }
                    </li>
                }) }
            </ul>
        </div>
    }
}

/// What one property promises, and whether that was kept.
fn promise(property: Property, verdict: &Verdict, language: Language) -> Html {
    html! {
        <>
            <dt>{ property.title().in_language(language) }</dt>
            <dd>
                <span class={if verdict.is_broken() { "is-broken" } else { "quiet" }}>
                    { verdict.title().in_language(language) }
                </span>
                { " · " }
                { property.sentence().in_language(language) }
            </dd>
        </>
    }
}
