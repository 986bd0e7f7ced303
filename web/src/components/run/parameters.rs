//! The parameter panel. Every change reruns the scenario.

use std::rc::Rc;

use locklab_core::i18n::{Language, Localize};
use wasm_bindgen::JsCast;
use yew::{Callback, Event, FocusEvent, Html, InputEvent, Properties, classes, component, html, use_memo};

use super::{headline, verdict_class};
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
            <p class={classes!("sticky-verdict", verdict_class(loaded))}>{ headline(loaded, *language) }</p>
            <div class="parameters" role="group" aria-label={messages.adjust_parameters}>
                { for parameters.iter().map(|parameter| slider(parameter, *language, dispatch)) }
                <span class="undo" role="group">
                    { undo_button(messages.undo, "undo", Icon::Undo, *can_undo, Action::Undo, dispatch) }
                    { undo_button(messages.redo, "redo", Icon::Redo, *can_redo, Action::Redo, dispatch) }
                    if *has_branch {
                        { undo_button(messages.branch, "branch", Icon::Branch, true, Action::SwitchBranch, dispatch) }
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

fn undo_button(
    label: &'static str,
    class: &'static str,
    glyph: Icon,
    enabled: bool,
    action: Action,
    dispatch: &Callback<Action>,
) -> Html {
    html! {
        <button type="button" {class} aria-label={label} title={label} disabled={!enabled}
            onclick={dispatch.reform(move |_| action.clone())}>
            { icon(glyph) }
        </button>
    }
}

fn slider(parameter: &Parameter, language: Language, dispatch: &Callback<Action>) -> Html {
    let value = parameter.value.localize(language);
    let on_slide = {
        let parameter = parameter.clone();
        dispatch.reform(move |event: InputEvent| {
            let slider = event.target().and_then(|target| target.dyn_into::<web_sys::HtmlInputElement>().ok());
            Action::Override(parameter.override_at(slider.map_or(0, |slider| slider.value_as_number() as usize)))
        })
    };
    // The text field accepts values between the slider's stops.
    let on_type = {
        let (parameter, dispatch) = (parameter.clone(), dispatch.clone());
        Callback::from(move |event: Event| {
            let entered = browser::input::value(&event).map(|value| parameter.override_with(&value));
            entered.into_iter().for_each(|change| dispatch.emit(Action::Override(change)));
        })
    };
    // Revert the inputs if their value was rejected.
    let (entered, position) = (parameter.value.to_string(), parameter.position().to_string());
    let on_blur = {
        let entered = entered.clone();
        Callback::from(move |event: FocusEvent| browser::input::set_value(&event, &entered))
    };
    let on_release = {
        let position = position.clone();
        Callback::from(move |event: Event| browser::input::set_value(&event, &position))
    };
    let name = parameter.name.in_language(language).to_owned();
    html! {
        <div class="parameter" key={parameter.key.clone()}>
            <span class="muted" aria-hidden="true">{ name.clone() }</span>
            <input type="text" class="parameter-value" data-value={parameter.key.clone()} aria-label={name.clone()}
                size="6" spellcheck="false"
                autocomplete="off" value={entered} onchange={on_type} onblur={on_blur} />
            <input type="range" data-key={parameter.key.clone()} min="0" max={(parameter.stops.len() - 1).to_string()}
                step="1"
                value={position} aria-label={name} aria-valuetext={value} oninput={on_slide} onchange={on_release} />
        </div>
    }
}
