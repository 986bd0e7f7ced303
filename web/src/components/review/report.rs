//! A review's verdict, findings and coverage. All wording comes from core.

use std::rc::Rc;

use locklab_core::api::review::{Finding, ReviewReport, ReviewVerdict};
use locklab_core::i18n::{Language, Text};
use yew::{Callback, Html, classes, html};

use crate::browser;
use crate::components::prose::{definitions, with_code};
use crate::messages::messages;
use crate::state::{Action, LOADED_RUN_ROUTE, ReviewAction};

pub fn report(report: &Rc<ReviewReport>, language: Language, dispatch: &Callback<Action>) -> Html {
    let color = match report.verdict {
        ReviewVerdict::NoDefects => "verdict-ok",
        ReviewVerdict::Defects => "verdict-error",
        ReviewVerdict::Incomplete => "verdict-warning",
    };
    let download =
        |label: &'static str, file: &'static str, mime: &'static str, render: fn(&ReviewReport, Language) -> String| {
            let report = report.clone();
            let onclick = move |_| browser::files::download(file, mime, &render(&report, language));
            html! { <button type="button" data-file={file} {onclick}>{ label }</button> }
        };
    let numbered: Vec<(usize, &Finding)> = report.findings.iter().enumerate().collect();
    let groups = numbered.chunk_by(|left, right| left.1.group() == right.1.group()).map(|group| {
        let heading = group[0].1.group_heading();
        let items: Vec<Html> = group.iter().map(|(index, item)| finding(item, *index, language, dispatch)).collect();
        html! { <section class="card"><h3>{ heading.in_language(language) }</h3>{ for items }</section> }
    });
    html! {
        <>
            <section class={classes!("verdict", color)}>
                <p class="outcome" role="status">{ report.headline().in_language(language) }</p>
                <p class="muted">{ report.setup().in_language(language) }</p>
                { list(&report.incomplete, language) }
                { list(&report.notes, language) }
                <p class="buttons">
                    <span class="muted">{ messages(language).save }</span>
                    { download("HTML", "review.html", "text/html", ReviewReport::html) }
                    { download("Markdown", "review.md", "text/markdown", ReviewReport::markdown) }
                    { download("JSON", "review.json", "application/json", |report, _| report.to_json()) }
                </p>
            </section>
            { for groups }
            <section class="card">
                { for report.sections().into_iter().map(|(heading, items)| html! {
                    <><h3>{ heading.in_language(language) }</h3>{ list(&items, language) }</>
                }) }
            </section>
        </>
    }
}

/// Renders a finding. Only new defects start expanded, so that nothing buries them.
fn finding(finding: &Finding, index: usize, language: Language, dispatch: &Callback<Action>) -> Html {
    let is_defect = finding.is_new_defect();
    html! {
        <div class={classes!("finding", is_defect.then_some("verdict-error"))}>
            <details open={is_defect}>
                <summary>{ finding.label().in_language(language) }</summary>
                { definitions(finding.details(), language, |text| with_code(text.in_language(language))) }
                <pre>{ &finding.reproduce }</pre>
            </details>
            <a href={format!("#{LOADED_RUN_ROUTE}")}
                onclick={dispatch.reform(move |_| Action::Review(ReviewAction::LoadFinding(index)))}>
                { messages(language).open_counterexample }
            </a>
        </div>
    }
}

fn list(items: &[Text], language: Language) -> Html {
    html! { <ul>{ for items.iter().map(|item| html! { <li>{ with_code(item.in_language(language)) }</li> }) }</ul> }
}
