//! The causal explanation of a run and the scenario's key point.

use std::rc::Rc;

use locklab_core::i18n::Language;
use yew::{Html, Properties, component, html};

use crate::components::prose::typeset;
use crate::messages::messages;
use crate::state::LoadedRun;

#[derive(PartialEq, Properties)]
pub struct ExplanationProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    /// Whether to show the key point. Lessons show their own at a later stage.
    #[prop_or(true)]
    pub show_key_point: bool,
}

#[component]
pub fn Explanation(properties: &ExplanationProperties) -> Html {
    let ExplanationProperties { language, loaded, show_key_point } = properties;
    let Ok(run) = loaded.run() else { return Html::default() };
    let messages = messages(*language);
    let key_point =
        Some(loaded.scenario.lesson.in_language(*language)).filter(|text| *show_key_point && !text.is_empty());
    if run.explanation.is_empty() && key_point.is_none() {
        return Html::default();
    }
    html! {
        <section class="card explanation">
            if !run.explanation.is_empty() {
                <h3>{ messages.explanation }</h3>
                <ol class="cause">
                    { for run.explanation.iter().map(|sentence| html! {
                        <li>{ typeset(sentence.in_language(*language)) }</li>
                    }) }
                </ol>
            }
            if let Some(key_point) = key_point {
                <h3>{ messages.key_point }</h3>
                <p class="key-point">{ typeset(key_point) }</p>
            }
        </section>
    }
}
