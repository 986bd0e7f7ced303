//! Details of a matrix cell: the faults tested, the result, its explanation and a link to an example run.

use std::rc::Rc;

use locklab_core::api::compare::CompareCell;
use locklab_core::i18n::Language;
use yew::{Callback, Html, Properties, component, html, use_effect_with};

use crate::browser;
use crate::components::prose::with_code;
use crate::messages::messages;
use crate::state::{Action, MatrixAction};
use crate::worker::CellKey;

#[derive(PartialEq, Properties)]
pub struct DetailProperties {
    pub language: Language,
    /// The title of the row.
    pub title: String,
    /// The cell's row and column.
    pub open: CellKey,
    pub entry: Rc<CompareCell>,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Detail(properties: &DetailProperties) -> Html {
    let DetailProperties { language, title, open, entry, dispatch } = properties;
    use_effect_with(open.clone(), |_| browser::dom::reveal(".detail"));
    let messages = messages(*language);
    let failure_mode = entry.fault;
    html! {
        <section class="detail" role="status">
            <button type="button" class="close" aria-label={messages.close}
                onclick={dispatch.reform(|_| Action::Matrix(MatrixAction::ToggleDetails(None)))}>
                { "×" }
            </button>
            <h3>{ title }{ " · " }{ failure_mode.title().in_language(*language) }</h3>
            <p class="cell-result"><strong>{ with_code(entry.result.summary().in_language(*language)) }</strong></p>
            { for entry.result.figures(failure_mode).iter().map(|line| html! {
                <p class="muted small">{ with_code(line.in_language(*language)) }</p>
            }) }
            if let Some(code) = &entry.replay_code {
                <p><a class="open-run" href={format!("#{code}")}>{ messages.open_run }</a></p>
            }
            if !entry.explanation.is_empty() {
                <ol class="cause">
                    { for entry.explanation.iter().map(|sentence| html! {
                        <li>{ with_code(sentence.in_language(*language)) }</li>
                    }) }
                </ol>
            }
        </section>
    }
}
