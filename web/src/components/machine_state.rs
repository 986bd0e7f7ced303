//! The state of the clients, servers and resource at the cursor, as a diagram and as text for screen readers.

use std::rc::Rc;

use locklab_core::i18n::Language;
use locklab_core::view::{Diagram, Element};
use yew::{Html, Properties, component, html};

use crate::messages::messages;
use crate::state::{Cursor, LoadedRun};

#[derive(PartialEq, Properties)]
pub struct MachineStateProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    pub cursor: Cursor,
}

#[component]
pub fn MachineState(properties: &MachineStateProperties) -> Html {
    let MachineStateProperties { language, loaded, cursor } = properties;
    let Ok(run) = loaded.run() else { return Html::default() };
    let mut snapshot = run.snapshots.after(cursor.events);
    snapshot.at = cursor.at;
    // Of several steps at one instant, show the request that caused the others.
    let current = run.steps.iter().take(cursor.step + 1).rev().filter(|step| (step.at.event as usize) < cursor.events);
    let mut current = current.take_while(|step| step.at.time == cursor.at);
    let diagram = Diagram {
        header: &run.history.header,
        scene: &run.scene,
        snapshot: &snapshot,
        step: current.find(|step| matches!(step.element, Some(Element::Exchange(_)))),
        max_records: run.snapshots.max_records(),
    };
    let sentences = diagram.describe();
    html! {
        <section class="machine-state" aria-label={messages(*language).state}>
            { Html::from_html_unchecked(diagram.svg(*language).into()) }
            <ul class="visually-hidden">
                { for sentences.iter().map(|sentence| html! { <li>{ sentence.in_language(*language) }</li> }) }
            </ul>
        </section>
    }
}
