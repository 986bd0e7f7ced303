//! A review's verdict, findings and coverage. All wording comes from core.

use std::rc::Rc;

use locklab_core::i18n::{Language, Text};
use locklab_core::review::{Finding, ReviewReport, ReviewVerdict};
use locklab_core::tr;
use yew::{Callback, Html, classes, html};

use crate::browser;
use crate::components::prose::{definitions, with_code};
use crate::messages::messages;
use crate::state::{Action, LOADED_RUN_ROUTE, ReviewAction};

/// Renders the report. The fixes of a stale one are disabled, because they would replace the user's edits.
pub fn report(report: &Rc<ReviewReport>, is_stale: bool, language: Language, dispatch: &Callback<Action>) -> Html {
    let color = match report.verdict {
        ReviewVerdict::NoDefects => "verdict-ok",
        ReviewVerdict::Defects | ReviewVerdict::Warnings => "verdict-error",
        ReviewVerdict::Incomplete => "verdict-warning",
    };
    let download =
        |label: &'static str, file: &'static str, mime: &'static str, render: fn(&ReviewReport, Language) -> String| {
            let report = report.clone();
            let onclick = move |_| browser::files::download(file, mime, &render(&report, language));
            html! { <button type="button" data-file={file} {onclick}>{ label }</button> }
        };
    let numbered: Vec<(usize, &Finding)> = report.findings.iter().enumerate().collect();
    let groups = numbered.chunk_by(|left, right| left.1.class == right.1.class).map(|group| {
        let heading = group[0].1.class.heading();
        let items: Vec<Html> =
            group.iter().map(|(index, _)| finding(report, *index, is_stale, language, dispatch)).collect();
        html! { <section class="card"><h3>{ heading.in_language(language) }</h3>{ for items }</section> }
    });
    html! {
        <>
            <section class={classes!("verdict", color)}>
                <p class="outcome" role="status">{ report.headline().in_language(language) }</p>
                <p class="muted">{ report.setup().in_language(language) }</p>
                { list(&report.incomplete, language) }
                <p class="buttons">
                    <span class="muted">{ messages(language).save }</span>
                    { download("HTML", "review.html", "text/html", ReviewReport::html) }
                    { download("Markdown", "review.md", "text/markdown", ReviewReport::markdown) }
                    { download("JSON", "review.json", "application/json", |report, _| report.to_json()) }
                </p>
            </section>
            { for groups }
            <section class="card">
                { definitions(report.summary(), language, |text| with_code(text.in_language(language))) }
                { for report.excerpt(&report.coverage.lines_not_run).map(|lines| html! {
                    <><h3>{ tr!("Never ran").in_language(language) }</h3><pre tabindex="0">{ lines }</pre></>
                }) }
                { for report.sections().into_iter().map(|(heading, items)| html! {
                    <><h3>{ heading.in_language(language) }</h3>{ list(&items, language) }</>
                }) }
            </section>
        </>
    }
}

/// Renders a finding. Only new defects start expanded, so that nothing buries them.
fn finding(
    report: &ReviewReport,
    index: usize,
    is_stale: bool,
    language: Language,
    dispatch: &Callback<Action>,
) -> Html {
    let finding = &report.findings[index];
    let is_defect = report.fails(finding);
    let code = |text: String| html! { <pre tabindex="0">{ text }</pre> };
    let fields = finding.details().into_iter().chain([(tr!("Fix"), finding.fix.clone())]).collect();
    html! {
        <div class={classes!("finding", is_defect.then_some("verdict-error"))}>
            <details open={is_defect}>
                <summary>{ finding.heading().in_language(language) }</summary>
                { for report.excerpt(&finding.lines).map(code) }
                <p>{ with_code(finding.cause.in_language(language)) }</p>
                { definitions(fields, language, |text| with_code(text.in_language(language))) }
                { for finding.patch.clone().map(code) }
                if finding.patched.is_some() {
                    <button type="button" class="primary apply-patch" disabled={is_stale}
                        onclick={dispatch.reform(move |_| Action::Review(ReviewAction::ApplyFix(index)))}>
                        { messages(language).apply_patch }
                    </button>
                }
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
