//! The lock picker: buttons for the locks that the scenario names, and a dropdown for the rest.

use std::rc::Rc;

use locklab_core::i18n::Language;
use locklab_core::locks::{self, LockCategory, LockSpec};
use wasm_bindgen::JsCast;
use yew::{Callback, Event, Html, Properties, component, html};

use crate::components::chip::lock_version;
use crate::messages::messages;
use crate::state::{Action, LoadedRun, MAX_COMPARED};

const MAX_BUTTONS: usize = 3;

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
    let mut featured = loaded.featured_locks();
    featured.truncate(MAX_BUTTONS);
    let others = locks::all_specs().iter().filter(|spec| !featured.contains(&&*spec.name));
    let is_featured = featured.contains(&selected.as_str());
    let is_compared = |lock: &str| compared.iter().any(|other| *other.lock == *lock);
    let comparable = locks::all_specs().iter().filter(|spec| *spec.name != **selected && !is_compared(&spec.name));
    html! {
        <div class="locks" role="group" aria-label={messages.lock}>
            { for featured.iter().map(|name| button(name, name == selected, dispatch)) }
            <span class="lock-lists">
                // A select ignores `selected` attributes after user input, so the key forces a new element.
                <select key={format!("other-{selected}")}
                    class={if is_featured { "other-lock" } else { "other-lock is-selected" }}
                    aria-label={messages.other_lock_label} onchange={on_select(dispatch, Action::SelectLock)}>
                    <option value="" disabled={true} selected={is_featured}>{ messages.other_lock }</option>
                    { lock_options(others, selected, *language) }
                </select>
                <select key={format!("compare-{selected}-{}", compared.len())} class="compare"
                    aria-label={messages.compare} disabled={compared.len() == MAX_COMPARED}
                    onchange={on_select(dispatch, Action::ToggleComparison)}>
                    <option value="" selected={true}>{ messages.compare }</option>
                    { lock_options(comparable, "", *language) }
                </select>
            </span>
        </div>
    }
}

/// Renders lock options in two groups, mechanisms and library presets, with summaries as tooltips.
pub fn lock_options<'a>(specs: impl Iterator<Item = &'a LockSpec>, selected: &str, language: Language) -> Html {
    let messages = messages(language);
    let (mechanisms, presets): (Vec<&LockSpec>, Vec<&LockSpec>) =
        specs.partition(|spec| spec.category == LockCategory::Algorithm);
    let group = |label: &'static str, specs: Vec<&LockSpec>| {
        html! {
            <optgroup {label}>
                { for specs.into_iter().map(|spec| html! {
                    <option value={spec.name.to_string()} title={spec.summary.in_language(language).to_owned()}
                        selected={*spec.name == *selected}>
                        { &*spec.name }
                    </option>
                }) }
            </optgroup>
        }
    };
    html! { <>{ group(messages.mechanisms, mechanisms) }{ group(messages.presets, presets) }</> }
}

fn on_select(dispatch: &Callback<Action>, action: fn(String) -> Action) -> Callback<Event> {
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
            { lock_version(name) }{ name }
        </button>
    }
}
