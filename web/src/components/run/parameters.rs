//! The parameter panel. Every change reruns the scenario.

use std::rc::Rc;

use locklab_core::i18n::{Language, Localize};
use wasm_bindgen::JsCast;
use yew::{Callback, Event, FocusEvent, Html, InputEvent, Properties, classes, component, html, use_memo};

use super::{outcome, verdict_class};
use crate::browser;
use crate::components::icon::{Icon, icon};
use crate::messages::messages;
use crate::state::{Action, LoadedRun, Parameter};

#[derive(PartialEq, Properties)]
pub struct ParametersProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    /// Whether undo, redo and switching branches are possible.
    pub undo_options: (bool, bool, bool),
    /// Whether the editor has invalid text, which the reset button also discards.
    pub has_invalid_draft: bool,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Parameters(properties: &ParametersProperties) -> Html {
    let ParametersProperties {
        language,
        loaded,
        undo_options: (can_undo, can_redo, has_branch),
        has_invalid_draft,
        dispatch,
    } = properties;
    let parameters = use_memo(loaded.clone(), |loaded| loaded.parameters());
    let messages = messages(*language);
    html! {
        <section class="card parameters-card">
            <h3>{ messages.parameters }</h3>
            // Repeat the verdict, because the main one may be scrolled out of view.
            <p class={classes!("sticky-verdict", verdict_class(loaded))}>{ outcome(loaded, *language) }</p>
            <div class="parameters" role="group" aria-label={messages.adjust_parameters}>
                { for parameters.iter().map(|parameter| slider(parameter, *language, dispatch)) }
                <span class="undo" role="group">
                    { walk(messages.undo, "undo", Icon::Undo, *can_undo, Action::Undo, dispatch) }
                    { walk(messages.redo, "redo", Icon::Redo, *can_redo, Action::Redo, dispatch) }
                    if *has_branch {
                        { walk(messages.branch, "branch", Icon::Branch, true, Action::SwitchBranch, dispatch) }
                    }
                </span>
                if loaded.is_changed() || *has_invalid_draft {
                    <button type="button" class="restore" onclick={dispatch.reform(|_| Action::Reset)}>
                        { messages.restore }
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

fn slider(parameter: &Parameter, language: Language, dispatch: &Callback<Action>) -> Html {
    let value = parameter.value.localize(language);
    let turn = {
        let parameter = parameter.clone();
        dispatch.reform(move |event: InputEvent| {
            let slider = event.target().and_then(|target| target.dyn_into::<web_sys::HtmlInputElement>().ok());
            Action::Override(parameter.turned(slider.map_or(0, |slider| slider.value_as_number() as usize)))
        })
    };
    // The text field accepts values between the slider's stops.
    let write = {
        let (parameter, dispatch) = (parameter.clone(), dispatch.clone());
        Callback::from(move |event: Event| {
            let written = browser::input::value(&event).map(|value| parameter.written(&value));
            written.into_iter().for_each(|change| dispatch.emit(Action::Override(change)));
        })
    };
    // Revert the inputs if their value was rejected.
    let (written, position) = (parameter.value.to_string(), parameter.position().to_string());
    let leave = {
        let written = written.clone();
        Callback::from(move |event: FocusEvent| browser::input::set_value(&event, &written))
    };
    let rest = {
        let position = position.clone();
        Callback::from(move |event: Event| browser::input::set_value(&event, &position))
    };
    let name = parameter.name.in_language(language).to_owned();
    html! {
        <div class="parameter" key={parameter.key.clone()}>
            <span class="muted" aria-hidden="true">{ name.clone() }</span>
            <input type="text" class="parameter-value" data-value={parameter.key.clone()} aria-label={name.clone()}
                size="6" spellcheck="false"
                autocomplete="off" value={written} onchange={write} onblur={leave} />
            <input type="range" data-key={parameter.key.clone()} min="0" max={(parameter.stops.len() - 1).to_string()}
                step="1"
                value={position} aria-label={name} aria-valuetext={value} oninput={turn} onchange={rest} />
        </div>
    }
}
//@ walk undo_button, sign glyph, can enabled, turn on_slide, write on_type, written entered, leave on_blur, rest on_release
