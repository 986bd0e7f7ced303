//! The verdict in one line, and the status of each property.

use std::rc::Rc;

use locklab_core::checker::{Property, RunVerdict, Verdict};
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::scenario::main_work;
use locklab_core::tr;
use yew::{Callback, Html, Properties, classes, component, html};

use crate::components::outcome::{Detail, property_row, sum, summary, verdict_class};
use crate::components::prose::{coverage, with_names};
use crate::messages::messages;
use crate::state::{Action, Edit, LoadedRun, NewFault, SearchAction, ShownRun, State, mark_style};

/// Renders the verdict, its cause and one button: for the fix, or for a search. A search speaks here too.
pub fn verdict_line(state: &State, dispatch: &Callback<Action>) -> Html {
    let (language, loaded, messages) = (state.language, &state.loaded, messages(state.language));
    let Ok(run) = loaded.run() else { return Html::default() };
    let button = |class: &'static str, label: &'static str, action: Action| {
        html! { <button type="button" {class} onclick={dispatch.reform(move |_| action.clone())}>{ label }</button> }
    };
    let survived = state.search.as_ref().and_then(|search| search.survived());
    let main_button = if state.search_job().is_some() {
        Some(button("stop", messages.searching, Action::Search(SearchAction::Cancel)))
    } else if state.offers_search() {
        survived.is_none().then(|| button("find-failure", messages.find_failure, Action::Search(SearchAction::Start)))
    } else {
        let has_fix = loaded.is_editable() && run.fix.get().is_some_and(|fix| fix.scenario.is_some());
        has_fix.then(|| button("apply-fix", messages.apply_fix, Action::Edit(Edit::Fix)))
    };
    // The further facts of a run would repeat its cause.
    let why = run.explanation.why.text().or_else(|| why_slow_work_is_harmless(state, run));
    // A token that is issued twice is why the store's check has not helped.
    let mut highlights = run.scene.highlights.iter().filter(|_| run.report.run_verdict.is_failure());
    let tokens =
        highlights.find(|it| it.property == Property::FencingMonotonic).map(|it| tr!("{fact}.", fact = &it.detail));
    let sentences = why.into_iter().chain(tokens).filter(|_| survived.is_none());
    let cause = sentences.map(|text| text.localize(language)).reduce(|first, second| format!("{first} {second}"));
    let detail = if cause.is_some() { Detail::Headline } else { Detail::Notes };
    let (mark, title, facts) = match survived {
        Some((faults, verdict)) => (
            verdict.into(),
            if verdict == RunVerdict::NoDamage {
                tr!("No test failed")
            } else {
                tr!("No test failed, but not all were judged")
            },
            tr!("Tried one at a time: {faults}.", faults).localize(language),
        ),
        None => (run.mark(), run.headline.verdict.title(), summary(loaded, detail, language)),
    };
    let (symbol, color) = mark_style(mark);
    let names = Vec::from_iter(run.history.header.clients.iter().map(|client| &*client.name));
    html! {
        <div class={classes!("verdict", color)}>
            <p role="status">
                <span class="outcome">
                    <span class="symbol" aria-hidden="true">{ symbol }</span>
                    { title.localize(language) }
                </span>
                <span class="data-summary">{ with_names(&facts, &names) }</span>
                if let Some(cause) = cause {
                    <span class="cause-line">{ with_names(&cause, &names) }</span>
                }
            </p>
            { main_button }
        </div>
    }
}

/// Slow work is no fault, so the run's own explanation does not speak of it.
fn why_slow_work_is_harmless(state: &State, run: &ShownRun) -> Option<Text> {
    let is_chosen = state.work.as_ref()?.choice.faults.contains(&NewFault::SlowWork);
    let client = state.loaded.as_run.clients.first().filter(|_| is_chosen && run.report.violated().count() == 0)?;
    let (name, (_, work)) = (&*client.name, main_work(&client.steps)?);
    Some(tr!("{name} worked for {work}, and kept the lock until it was done.", name, work))
        .filter(|_| state.loaded.lock != "none")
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
        <section class={classes!("card", "properties", verdict_class(loaded))}>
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
