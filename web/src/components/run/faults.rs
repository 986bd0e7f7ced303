//! The fault list: a keyboard-accessible way to add, move, resize and delete faults.
//!
//! A fault is identified by its 1-based number in the scenario. A lane is a timeline row, such as a client's.

use std::rc::Rc;

use locklab_core::i18n::{Language, Localize};
use locklab_core::scenario;
use locklab_core::view::{Lane, LaneOwner};
use yew::{Callback, Html, Properties, component, html};

use crate::components::chip::chip;
use crate::components::timeline::fault_controls;
use crate::messages::messages;
use crate::state::{Action, Cursor, LaneFault, LoadedRun};

#[derive(PartialEq, Properties)]
pub struct FaultsProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    pub cursor: Cursor,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Faults(properties: &FaultsProperties) -> Html {
    let FaultsProperties { language, loaded, cursor, .. } = properties;
    let Ok(run) = loaded.run() else { return Html::default() };
    let messages = messages(*language);
    let count = loaded.scenario.faults.len();
    let lanes = run.scene.lanes.iter().filter(|lane| !LaneFault::for_lane(lane.owner).is_empty());
    html! {
        <details class="faults">
            <summary>{ messages.faults }{ " " }<span class="muted">{ count }</span></summary>
            if count > 0 {
                <ol class="fault-list">
                    { for (1..=count).map(|number| fault(number, properties)) }
                </ol>
            }
            <p class="muted small">{ messages.add_fault }{ " " }<strong>{ cursor.at.localize(*language) }</strong></p>
            <div class="add-faults">
                { for lanes.map(|lane| add_buttons(lane, properties)) }
            </div>
            <p class="muted small">{ messages.drag_hint }</p>
        </details>
    }
}

/// Renders a fault's description and its TOML definition.
fn fault_description(number: usize, loaded: &LoadedRun, language: Language) -> Html {
    let Ok(run) = loaded.run() else { return Html::default() };
    let event = loaded.fault_timings().into_iter().find(|(_, timing)| timing.number == number).map(|(event, _)| event);
    let step = run.steps.iter().find(|step| Some(step.at.event) == event);
    let fault = loaded.scenario.faults.get(number - 1..number).unwrap_or_default();
    let toml = scenario::format_faults(fault, &run.history.header);
    html! {
        <span class="fault-description">
            if let Some(step) = step {
                <span>{ step.description.in_language(language).to_owned() }</span>{ " " }
            }
            <code class="muted">{ toml.trim_matches(['[', ']', '{', '}', ' ']).to_owned() }</code>
        </span>
    }
}

fn fault(number: usize, properties: &FaultsProperties) -> Html {
    let FaultsProperties { language, loaded, dispatch, .. } = properties;
    let timing = loaded.fault_timings().into_iter().map(|(_, timing)| timing).find(|timing| timing.number == number);
    html! {
        <li>
            { fault_description(number, loaded, *language) }
            if let Some(timing) = timing {
                { fault_controls(*language, timing, loaded, dispatch) }
            } else {
                <button type="button" class="delete-fault"
                    onclick={dispatch.reform(move |_| Action::RemoveFault(number))}>
                    { messages(*language).delete }
                </button>
            }
        </li>
    }
}

/// Renders the buttons that add a fault to a lane at the cursor.
fn add_buttons(lane: &Lane, properties: &FaultsProperties) -> Html {
    let FaultsProperties { language, cursor, dispatch, .. } = properties;
    let (owner, at) = (lane.owner, cursor.at);
    let name = lane.name.in_language(*language);
    let label = match owner {
        LaneOwner::Client(client) => chip(usize::from(client.0), name),
        _ => html! { <span class="mono">{ name.to_owned() }</span> },
    };
    html! {
        <fieldset>
            <legend>{ label }</legend>
            { for LaneFault::for_lane(owner).iter().copied().map(|kind| html! {
                <button type="button" data-inject={format!("{} {}", name, kind.tag())}
                    onclick={dispatch.reform(move |_| Action::AddFault(kind, owner, at))}>
                    { "+ " }{ kind.name().in_language(*language).to_owned() }
                </button>
            }) }
        </fieldset>
    }
}
