//! The state of the clients, servers and resource at the cursor, as a diagram and as text for screen readers.

use std::rc::Rc;

use locklab_core::i18n::Language;
use yew::{Html, Properties, component, html};

use crate::messages::messages;
use crate::state::{Cursor, LoadedRun};

#[derive(PartialEq, Properties)]
pub struct MachineStateProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    pub cursor: Cursor,
    /// The indices of the events that the current slide is about.
    #[prop_or_default]
    pub focus: Vec<u32>,
}

#[component]
pub fn MachineState(properties: &MachineStateProperties) -> Html {
    let MachineStateProperties { language, loaded, cursor, focus } = properties;
    let Ok(run) = loaded.run() else { return Html::default() };
    let (svg, sentences) = run.with_diagram(cursor, focus, |diagram| (diagram.svg(*language), diagram.describe()));
    html! {
        <section class="machine-state" aria-label={messages(*language).state}>
            { Html::from_html_unchecked(svg.into()) }
            <ul class="visually-hidden">
                { for sentences.iter().map(|sentence| html! { <li>{ sentence.in_language(*language) }</li> }) }
            </ul>
        </section>
    }
}
