//! Sliders and fields for the figures of the scenario. Each change plays the run anew.

use std::rc::Rc;

use locklab_core::i18n::{Language, Localize};
use wasm_bindgen::JsCast;
use yew::{Callback, Event, FocusEvent, Html, InputEvent, Properties, classes, component, html, use_memo};

use super::outcome;
use crate::browser;
use crate::components::icon::{Icon, icon};
use crate::state::{Action, Knob, Played};
use crate::messages::words;

#[derive(PartialEq, Properties)]
pub struct TuneProperties {
    pub language: Language,
    pub played: Rc<Played>,
    /// Whether there is a change to take back, one to make again, and another branch.
    pub ways: (bool, bool, bool),
    /// Whether the scenario's text has a mistake in it, which can be taken back too.
    pub has_slip: bool,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Tune(properties: &TuneProperties) -> Html {
    let TuneProperties { language, played, ways: (can_undo, can_redo, has_branch), has_slip, dispatch } = properties;
    let knobs = use_memo(played.clone(), |played| played.knobs());
    let words = words(*language);
    let is_broken = played.run().is_ok_and(|run| run.is_broken());
    html! {
        <section class="card tune-card">
            <h3>{ words.change_it }</h3>
            // Whoever turns a slider sees here what comes of it, wherever the verdict itself has scrolled to.
            <p class={classes!("upshot", is_broken.then_some("is-broken"))}>{ outcome(played, *language) }</p>
            <div class="tune" role="group" aria-label={words.tune}>
                { for knobs.iter().map(|knob| slider(knob, *language, dispatch)) }
                <span class="undo" role="group">
                    { walk(words.undo, "undo", Icon::Undo, *can_undo, Action::Undo, dispatch) }
                    { walk(words.redo, "redo", Icon::Redo, *can_redo, Action::Redo, dispatch) }
                    if *has_branch {
                        { walk(words.branch, "branch", Icon::Branch, true, Action::Branch, dispatch) }
                    }
                </span>
                if played.is_changed() || *has_slip {
                    <button type="button" class="restore" onclick={dispatch.reform(|_| Action::Restore)}>
                        { words.restore }
                    </button>
                }
            </div>
        </section>
    }
}

fn walk(
    label: &'static str,
    class: &'static str,
    sign: Icon,
    can: bool,
    action: Action,
    dispatch: &Callback<Action>,
) -> Html {
    html! {
        <button type="button" {class} aria-label={label} title={label} disabled={!can}
            onclick={dispatch.reform(move |_| action.clone())}>
            { icon(sign) }
        </button>
    }
}

fn slider(knob: &Knob, language: Language, dispatch: &Callback<Action>) -> Html {
    let value = knob.value.localize(language);
    let turn = {
        let knob = knob.clone();
        dispatch.reform(move |event: InputEvent| {
            let slider = event.target().and_then(|target| target.dyn_into::<web_sys::HtmlInputElement>().ok());
            Action::Change(knob.turned(slider.map_or(0, |slider| slider.value_as_number() as usize)))
        })
    };
    // Between two stops of the slider lies whatever somebody types, as a scenario writes it.
    let write = {
        let (knob, dispatch) = (knob.clone(), dispatch.clone());
        Callback::from(move |event: Event| {
            let written = browser::value_of(&event).map(|value| knob.written(&value));
            written.into_iter().for_each(|change| dispatch.emit(Action::Change(change)));
        })
    };
    // What was refused does not stay as if it were so.
    let (written, position) = (knob.value.to_string(), knob.position().to_string());
    let leave = {
        let written = written.clone();
        Callback::from(move |event: FocusEvent| browser::set_value(&event, &written))
    };
    let rest = {
        let position = position.clone();
        Callback::from(move |event: Event| browser::set_value(&event, &position))
    };
    let name = knob.name.in_language(language).to_owned();
    html! {
        <div class="knob" key={knob.key.clone()}>
            <span class="quiet" aria-hidden="true">{ name.clone() }</span>
            <input type="text" class="exact" data-exact={knob.key.clone()} aria-label={name.clone()} size="6" spellcheck="false"
                autocomplete="off" value={written} onchange={write} onblur={leave} />
            <input type="range" data-key={knob.key.clone()} min="0" max={(knob.stops.len() - 1).to_string()} step="1"
                value={position} aria-label={name} aria-valuetext={value} oninput={turn} onchange={rest} />
        </div>
    }
}
