//! The state of the clients, servers and resource at the cursor.

use std::rc::Rc;

use locklab_core::i18n::Language;
use locklab_core::view::{LaneOwner, StateLine};
use yew::{Html, Properties, component, html};

use crate::components::chip::chip;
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
    let lines = snapshot.lines(&run.history.header);
    let lines_for = |predicate: fn(&LaneOwner) -> bool| lines.iter().filter(move |line| predicate(&line.owner));
    let messages = messages(*language);
    html! {
        <>
            <section class="card clients">
                <h3>{ messages.clients }</h3>
                <dl>
                    { for lines_for(|owner| matches!(owner, LaneOwner::Client(_)))
                        .map(|line| machine(line, *language)) }
                </dl>
            </section>
            <section class="card servers">
                <h3>{ messages.servers }</h3>
                <dl>
                    { for lines_for(|owner| matches!(owner, LaneOwner::Node(_))).map(|line| machine(line, *language)) }
                </dl>
                <h3>{ messages.resource }</h3>
                <dl>{ for lines_for(|owner| *owner == LaneOwner::Resource).map(|line| machine(line, *language)) }</dl>
            </section>
        </>
    }
}

fn machine(line: &StateLine, language: Language) -> Html {
    let name = line.name.in_language(language);
    let name = match line.owner {
        LaneOwner::Client(client) => chip(usize::from(client.0), name),
        _ => html! { <span class="mono">{ name.to_owned() }</span> },
    };
    html! {
        <>
            <dt>{ name }</dt>
            <dd>
                <ul>{ for line.parts.iter().map(|part| html! { <li>{ part.in_language(language) }</li> }) }</ul>
            </dd>
        </>
    }
}
