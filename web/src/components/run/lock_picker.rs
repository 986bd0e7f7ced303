//! The lock picker: buttons for the locks that the scenario names, and a dropdown for the rest.

use std::rc::Rc;

use locklab_core::i18n::Language;
use locklab_core::locks::{self, Kind, Standing};
use wasm_bindgen::JsCast;
use yew::{Callback, Event, Html, Properties, component, html};

use crate::messages::messages;
use crate::state::{Action, LoadedRun, MAX_COMPARED};

#[derive(PartialEq, Properties)]
pub struct LockPickerProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    /// The runs in the side-by-side comparison.
    pub compared: Vec<Rc<LoadedRun>>,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn LockPicker(properties: &LockPickerProperties) -> Html {
    let LockPickerProperties { language, loaded, compared, dispatch } = properties;
    let messages = messages(*language);
    let selected = &loaded.lock;
    let told = loaded.featured_locks();
    let others = locks::kinds().iter().filter(|kind| !told.contains(&&*kind.name));
    let is_told = told.contains(&selected.as_str());
    let is_compared = |lock: &str| compared.iter().any(|other| *other.lock == *lock);
    let free = locks::kinds().iter().filter(|kind| *kind.name != **selected && !is_compared(&kind.name));
    html! {
        <div class="lock">
            <div class="locks" role="group" aria-label={messages.lock}>
                <span class="muted label">{ messages.lock }</span>
                { for told.iter().map(|name| button(name, name == selected, dispatch)) }
                <span class="lock-lists">
                    // A select ignores `selected` attributes after user input, so the key forces a new element.
                    <select key={format!("other-{selected}")}
                        class={if is_told { "other-lock" } else { "other-lock is-selected" }}
                        aria-label={messages.other_lock_label} onchange={picked(dispatch, Action::SelectLock)}>
                        <option value="" disabled={true} selected={is_told}>{ messages.other_lock }</option>
                        { lock_options(others, selected, *language) }
                    </select>
                    <select key={format!("compare-{selected}-{}", compared.len())} class="compare"
                        aria-label={messages.compare} disabled={compared.len() == MAX_COMPARED}
                        onchange={picked(dispatch, Action::ToggleComparison)}>
                        <option value="" selected={true}>{ messages.compare }</option>
                        { lock_options(free, "", *language) }
                    </select>
                </span>
            </div>
            <p class="muted summary">{ loaded.summary.in_language(*language) }</p>
        </div>
    }
}

/// Renders lock options in two groups, mechanisms and library presets, with summaries as tooltips.
pub fn lock_options<'k>(kinds: impl Iterator<Item = &'k Kind>, selected: &str, language: Language) -> Html {
    let messages = messages(language);
    let (mechanisms, presets): (Vec<&Kind>, Vec<&Kind>) = kinds.partition(|kind| kind.standing == Standing::Mechanism);
    let group = |label: &'static str, kinds: Vec<&Kind>| {
        html! {
            <optgroup {label}>
                { for kinds.into_iter().map(|kind| html! {
                    <option value={kind.name.to_string()} title={kind.summary.in_language(language).to_owned()}
                        selected={*kind.name == *selected}>
                        { &*kind.name }
                    </option>
                }) }
            </optgroup>
        }
    };
    html! { <>{ group(messages.mechanisms, mechanisms) }{ group(messages.presets, presets) }</> }
}

fn picked(dispatch: &Callback<Action>, action: fn(String) -> Action) -> Callback<Event> {
    let dispatch = dispatch.clone();
    Callback::from(move |event: Event| {
        let select = event.target().and_then(|target| target.dyn_into::<web_sys::HtmlSelectElement>().ok());
        let Some(select) = select.filter(|select| !select.value().is_empty()) else { return };
        dispatch.emit(action(select.value()));
    })
}

fn button(name: &str, is_selected: bool, dispatch: &Callback<Action>) -> Html {
    let lock = name.to_owned();
    html! {
        <button type="button" class="lock-name" data-lock={lock.clone()} aria-pressed={is_selected.to_string()}
            onclick={dispatch.reform(move |_| Action::SelectLock(lock.clone()))}>
            { name }
        </button>
    }
}
//@ told featured, is_told is_featured, free comparable, picked on_select
