//! The lock definition, with a marker on the line that each client last executed.

use std::rc::Rc;

use locklab_core::history::Header;
use locklab_core::i18n::Language;
use yew::{Html, Properties, classes, component, html};

use crate::components::chip::chip;
use crate::messages::messages;
use crate::state::{Cursor, LoadedRun};

/// Returns whether the client names need a wide gutter.
fn needs_wide_gutter(header: &Header) -> bool {
    header.clients.iter().map(|client| client.name.chars().count()).sum::<usize>() > 3
}

#[derive(PartialEq, Properties)]
pub struct CodeProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    pub cursor: Cursor,
}

#[component]
pub fn Code(properties: &CodeProperties) -> Html {
    let CodeProperties { language, loaded, cursor } = properties;
    let Ok(run) = loaded.run() else { return Html::default() };
    let messages = messages(*language);
    let header = &run.history.header;
    let snapshot = run.snapshots.after(cursor.events);
    let clients_at_line = |number: usize| {
        let clients = snapshot.clients.iter().zip(&header.clients).enumerate();
        clients.filter(move |(_, (client, _))| client.location.is_some_and(|code| usize::from(code.line) == number))
    };
    html! {
        <section class="card code">
            <h3>{ messages.code }{ " " }<span class="muted mono">{ &header.lock }</span></h3>
            <ol class={classes!("lock-source", needs_wide_gutter(header).then_some("wide-gutter"))} lang="en"
                tabindex="0">
                { for (1..).zip(header.definition.lines()).map(|(number, line)| {
                    let markers: Vec<Html> = clients_at_line(number).map(|(index, (_, info))| chip(index, &info.name)).collect();
                    html! {
                        <li class={classes!((!markers.is_empty()).then_some("current-line"))}>
                            <span class="marks">{ for markers }</span>
                            <code>{ line }</code>
                        </li>
                    }
                }) }
            </ol>
            <p class="muted small">{ messages.code_hint }</p>
        </section>
    }
}
