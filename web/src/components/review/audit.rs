//! The audit of a `MONITOR` log. The report and its wording come from core.
//!
//! The audit groups keys with the same pattern into a family, and drafts a lock definition for each to be reviewed.

use std::rc::Rc;

use locklab_core::i18n::Language;
use locklab_core::tr;
use yew::{Callback, Html, html};

use crate::browser;
use crate::components::notice::error_message;
use crate::messages::messages;
use crate::state::{Action, AuditAction, AuditState, JobStatus};
use crate::worker::{AuditPage, FamilyDraft};

pub fn audit(audit: &AuditState, language: Language, dispatch: &Callback<Action>) -> Html {
    let messages = messages(language);
    let body = match &audit.status {
        JobStatus::Idle | JobStatus::Running(_) => html! { <label><progress />{ messages.auditing }</label> },
        JobStatus::Failed(error) => html! { <div role="alert">{ error_message(error, language) }</div> },
        JobStatus::Done(page) => report(page, language, dispatch),
    };
    html! {
        <section class="card audit">
            <p class="buttons">
                <strong class="mono">{ audit.name.clone() }</strong>
                <button type="button" class="close-audit" onclick={dispatch.reform(|_| Action::Audit(AuditAction::Close))}>
                    { messages.close }
                </button>
            </p>
            { body }
        </section>
    }
}

fn report(page: &Rc<AuditPage>, language: Language, dispatch: &Callback<Action>) -> Html {
    let review = |(index, draft): (usize, &FamilyDraft)| {
        let onclick = dispatch.reform(move |_| {
            browser::dom::scroll_to(".review-form");
            Action::Audit(AuditAction::ReviewDraft(index))
        });
        let label = tr!("Review the draft of {family}", family = draft.family);
        html! { <button type="button" class="review-draft" {onclick}>{ label.in_language(language) }</button> }
    };
    let save = {
        let page = page.clone();
        move |_| browser::files::download("audit.html", "text/html", page.file.in_language(language))
    };
    html! {
        <>
            <div>{ Html::from_html_unchecked(page.article.in_language(language).to_owned().into()) }</div>
            <p class="buttons">
                { for page.drafts.iter().enumerate().map(review) }
                <span class="muted">{ messages(language).save }</span>
                <button type="button" data-file="audit.html" onclick={save}>{ "HTML" }</button>
            </p>
        </>
    }
}
