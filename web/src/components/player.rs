//! Playback controls: buttons, the time slider and a description of the current step.

use std::rc::Rc;

use locklab_core::i18n::{Language, Localize};
use locklab_core::time::Time;
use wasm_bindgen::JsCast;
use yew::{Callback, Event, Html, InputEvent, Properties, classes, component, html};

use super::icon::{Icon, icon};
use crate::browser;
use crate::messages::messages;
use crate::state::{Action, Cursor, LoadedRun, Move, Speed, TRACK_LENGTH, Viewport, ViewportAction};

#[derive(PartialEq, Properties)]
pub struct PlayerProperties {
    pub language: Language,
    pub playing: bool,
    pub speed: Speed,
    pub loaded: Rc<LoadedRun>,
    pub cursor: Cursor,
    /// The end of the shared time axis when runs are compared.
    #[prop_or_default]
    pub until: Option<Time>,
    #[prop_or_default]
    pub viewport: Viewport,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Player(properties: &PlayerProperties) -> Html {
    let PlayerProperties { language, playing, speed, loaded, cursor, until, viewport, dispatch } = properties;
    let Ok(run) = loaded.run() else { return Html::default() };
    let messages = messages(*language);
    let step = run.steps.get(cursor.step);
    let description = step.map(|step| step.description.in_language(*language)).unwrap_or_default();
    let at = cursor.at.localize(*language);
    // The slider must use the same scale as the axis above it.
    let (max, value) = until.map_or((u64::from(TRACK_LENGTH), cursor.x as u64), |until| (until.0, cursor.at.0));
    let is_shared = until.is_some();
    let on_scrub = dispatch.reform(move |event: InputEvent| {
        let slider = event.target().and_then(|target| target.dyn_into::<web_sys::HtmlInputElement>().ok());
        let value = slider.map_or(0, |slider| slider.value_as_number() as u64);
        Action::MoveCursor(if is_shared { Move::At(Time(value)) } else { Move::Scrub(value as i64) })
    });
    let button = |label: &'static str, glyph: Icon, class: &'static str, action: Action, disabled: bool| {
        html! {
            <button type="button" class={classes!("control", class)} aria-label={label} title={label}
                {disabled} onclick={dispatch.reform(move |_| action.clone())}>
                { icon(glyph) }
            </button>
        }
    };
    let on_speed_change = {
        let dispatch = dispatch.clone();
        Callback::from(move |event: Event| {
            let selected_label = browser::input::value(&event);
            let speed = Speed::ALL.into_iter().find(|speed| selected_label.as_deref() == Some(speed.label()));
            speed.into_iter().for_each(|speed| dispatch.emit(Action::SetSpeed(speed)));
        })
    };
    html! {
        <div class="player" role="group" aria-label={messages.controls}>
            <input type="range" class="time-slider" min="0" max={max.to_string()} step="1" value={value.to_string()}
                aria-label={messages.time} aria-valuetext={format!("{at}: {description}")} oninput={on_scrub} />
            <div class="controls">
                { button(messages.first, Icon::First, "first", Action::MoveCursor(Move::First), false) }
                { button(messages.back, Icon::Back, "back", Action::MoveCursor(Move::Back), false) }
                { if *playing {
                    button(messages.pause, Icon::Pause, "play", Action::TogglePlayback, false)
                } else {
                    button(messages.play, Icon::Play, "play", Action::TogglePlayback, false)
                } }
                { button(messages.next, Icon::Next, "next", Action::MoveCursor(Move::Next), false) }
                { button(messages.last, Icon::Last, "last", Action::MoveCursor(Move::Last), false) }
                <select key={speed.label()} class="speed" aria-label={messages.speed} title={messages.speed}
                    onchange={on_speed_change}>
                    { for Speed::ALL.into_iter().map(|option| html! {
                        <option value={option.label()} selected={option == *speed}>{ option.label() }</option>
                    }) }
                </select>
                <output class="at">{ at.clone() }</output>
                <span class="muted count">{ format!("{} / {}", cursor.step + 1, run.steps.len()) }</span>
                <span class="muted keys">{ messages.keys }</span>
                <span class="zoom" role="group" aria-label={messages.zoom}>
                    { button(messages.zoom_out, Icon::ZoomOut, "zoom-out",
                        Action::Viewport(ViewportAction::ZoomOut), viewport.is_full()) }
                    { button(messages.zoom_in, Icon::ZoomIn, "zoom-in",
                        Action::Viewport(ViewportAction::ZoomIn), false) }
                    { button(messages.zoom_reset, Icon::ResetZoom, "zoom-reset",
                        Action::Viewport(ViewportAction::ResetZoom), viewport.is_full()) }
                </span>
            </div>
            <p class={classes!("step-description", step.is_some_and(|step| step.is_violation).then_some("is-violated"))}
                aria-live={if *playing { "off" } else { "polite" }}>
                { description }
            </p>
        </div>
    }
}
