//! The design review of the open scenario. The report and its wording come from core.

use std::rc::Rc;

use locklab_core::i18n::{Language, Text};
use yew::{Callback, Html, html};

use super::notice::{error_message, notice};
use crate::browser;
use crate::messages::messages;
use crate::state::{Action, JobStatus, State};
use crate::worker::{DesignPage, JobProgress};

pub fn view(state: &State, dispatch: &Callback<Action>) -> Html {
    let (language, messages) = (state.language, messages(state.language));
    let body = match state.design_status() {
        JobStatus::Idle => Html::default(),
        JobStatus::Running(progress) => progress_bar(&progress, language),
        JobStatus::Failed(error) => html! { <div role="alert">{ error_message(&error, language) }</div> },
        JobStatus::Done(page) => report(&page, language),
    };
    html! {
        <main key="design" class="design">
            if let Some(error) = &state.error {
                { notice(language, error, dispatch) }
            }
            <p class="subject">
                <span class="muted label">{ messages.scenario }</span>
                <a href={format!("#{}", state.run_route().unwrap_or_default())}>
                    { state.loaded.scenario.title.in_language(language) }
                </a>
            </p>
            <section class="card">{ body }</section>
        </main>
    }
}

/// Renders the link that opens the review of the current run.
pub fn link(language: Language) -> Html {
    html! { <a class="design-link" href="#design">{ messages(language).design_review }</a> }
}

fn progress_bar(progress: &JobProgress, language: Language) -> Html {
    // Without a value, the browser shows an indeterminate bar.
    let value = progress.total.map(|_| progress.work.to_string());
    html! {
        <label role="status">
            <progress {value} max={progress.total.map(|total| total.to_string())} />
            { " " }{ messages(language).reviewing_design }
        </label>
    }
}

fn report(page: &Rc<DesignPage>, language: Language) -> Html {
    let download = |label: &'static str, file: &'static str, mime: &'static str, content: fn(&DesignPage) -> &Text| {
        let page = page.clone();
        let onclick = move |_| browser::files::download(file, mime, content(&page).in_language(language));
        html! { <button type="button" data-file={file} {onclick}>{ label }</button> }
    };
    html! {
        <>
            <div>{ Html::from_html_unchecked(page.article.in_language(language).to_owned().into()) }</div>
            <p class="buttons">
                <span class="muted">{ messages(language).save }</span>
                { download("HTML", "design-review.html", "text/html", |page| &page.html) }
                { download("Markdown", "design-review.md", "text/markdown", |page| &page.markdown) }
            </p>
        </>
    }
}
