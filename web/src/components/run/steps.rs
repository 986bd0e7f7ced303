//! The run as a list of steps that follows the cursor. This is the screen reader alternative to the timeline.

use std::rc::Rc;

use locklab_core::i18n::{Language, Localize};
use locklab_core::view::{LaneOwner, PlaybackStep};
use yew::{
    Callback, Event, Html, KeyboardEvent, Properties, classes, component, html, use_effect_with, use_node_ref,
    use_state_eq,
};

use crate::browser;
use crate::components::chip::chip;
use crate::messages::messages;
use crate::state::{Action, Cursor, LoadedRun, Move, ShownRun};

/// Maximum number of steps in the DOM at once.
const PAGE_SIZE: usize = 100;

#[derive(PartialEq, Properties)]
pub struct StepsProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    pub cursor: Cursor,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Steps(properties: &StepsProperties) -> Html {
    let StepsProperties { language, loaded, cursor, dispatch } = properties;
    let is_open = use_state_eq(|| false);
    let list = use_node_ref();
    use_effect_with((cursor.step, *is_open), {
        let list = list.clone();
        move |(step, _)| {
            if let Some(list) = list.cast() {
                browser::dom::reveal_list_item(&list, &step_id(*step));
            }
        }
    });
    let Ok(run) = loaded.run() else { return Html::default() };
    let messages = messages(*language);
    let on_toggle = {
        let is_open = is_open.clone();
        Callback::from(move |event: Event| is_open.set(browser::input::is_open(&event)))
    };
    let on_keydown = {
        let dispatch = dispatch.clone();
        Callback::from(move |event: KeyboardEvent| {
            let to = match &*event.key() {
                "ArrowDown" => Move::Next,
                "ArrowUp" => Move::Back,
                _ => return,
            };
            event.prevent_default();
            dispatch.emit(Action::MoveCursor(to));
        })
    };
    let page_start = cursor.step / PAGE_SIZE * PAGE_SIZE;
    html! {
        <details class="card steps" ontoggle={on_toggle}>
            <summary>{ messages.steps }{ " " }<span class="muted">{ run.steps.len() }</span></summary>
            if *is_open {
                <p class="muted small">{ messages.steps_keys }</p>
                <ol ref={list} class="steps-list" onkeydown={on_keydown}>
                    { for run.steps.iter().enumerate().skip(page_start).take(PAGE_SIZE).map(|(index, step)| {
                        item(run, index, step, index == cursor.step, properties)
                    }) }
                </ol>
            }
        </details>
    }
}

fn item(run: &ShownRun, index: usize, step: &PlaybackStep, is_current: bool, properties: &StepsProperties) -> Html {
    let language = properties.language;
    let lane = run.lane_of(step);
    let actor = lane.map(|lane| match lane.owner {
        LaneOwner::Client(client) => chip(usize::from(client.0), lane.name.in_language(language)),
        _ => html! { <span class="muted mono">{ lane.name.in_language(language).to_owned() }</span> },
    });
    html! {
        <li key={index} aria-setsize={run.steps.len().to_string()} aria-posinset={(index + 1).to_string()}>
            <button type="button" id={step_id(index)}
                class={classes!("step", step.is_harmful.then_some("is-violated"))}
                aria-current={is_current.then_some("step")}
                onclick={properties.dispatch.reform(move |_| Action::MoveCursor(Move::To(index)))}>
                <span class="timestamp">{ step.at.time.localize(language) }</span>
                <span class="actor" aria-hidden="true">{ actor }</span>
                <span>{ step.description.in_language(language).to_owned() }</span>
            </button>
        </li>
    }
}

fn step_id(step: usize) -> String {
    format!("step-{}", step + 1)
}
