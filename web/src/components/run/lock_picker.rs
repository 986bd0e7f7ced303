//! The menus of locks. The best-known locks come first, by the names that people use.

use std::rc::Rc;

use locklab_core::i18n::{Language, Message};
use locklab_core::locks::{self, LockCategory};
use locklab_core::msg;
use yew::{Callback, Html, Properties, component, html};

use crate::components::select::Select;
use crate::messages::messages;
use crate::state::{Action, LoadedRun, MAX_COMPARED};

const BEST_KNOWN: [(&str, Message); 9] = [
    ("setnx-del", msg!("v1 SETNX")),
    ("setnx-expire", msg!("v2 SETNX + EXPIRE")),
    ("set-nx-ex", msg!("v3 SET NX EX")),
    ("token-lua", msg!("v4 token-lua")),
    ("watchdog", msg!("v5 Watchdog")),
    ("redisson", msg!("Redisson")),
    ("redlock", msg!("Redlock")),
    ("fenced", msg!("Fencing tokens")),
    ("none", msg!("No lock")),
];

/// The locks beyond v1 to v3 that are built in to show a mistake. A library is not among them, whatever its defects.
const DELIBERATELY_BROKEN: [&str; 7] = [
    "setnx-unchecked",
    "get-then-del",
    "constant-token",
    "watchdog-naive",
    "setnx-timestamp",
    "distlock-naive",
    "for-update-range",
];

/// Which locks a menu offers, besides the one that is selected.
#[derive(Clone, Copy, PartialEq)]
pub enum LockMenu {
    All,
    /// Leaves out the deliberately broken ones.
    ForDesigns,
}

#[derive(PartialEq, Properties)]
pub struct LockPickerProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    /// The number of runs in the side-by-side comparison.
    pub compared: usize,
    /// Whether a choice was rejected. Rendering again restores the previous one.
    pub has_error: bool,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn LockPicker(LockPickerProperties { language, loaded, compared, dispatch, .. }: &LockPickerProperties) -> Html {
    let messages = messages(*language);
    html! {
        <div class="locks">
            <label>
                { messages.lock }{ " " }
                { lock_select(LockMenu::All, &loaded.lock, *language, dispatch.reform(Action::SelectLock)) }
            </label>
            <Select name="compare" label={messages.compare} value="" disabled={*compared == MAX_COMPARED}
                on_select={dispatch.reform(Action::ToggleComparison)}>
                <option value="" disabled=true>{ messages.compare }</option>
                { options(&loaded.lock, &[], *language) }
            </Select>
        </div>
    }
}

/// Renders a menu of locks. `selected` may be the name of the user's own.
pub fn lock_select(menu: LockMenu, selected: &str, language: Language, on_select: Callback<String>) -> Html {
    let hidden = match menu {
        LockMenu::All => Vec::new(),
        LockMenu::ForDesigns => DELIBERATELY_BROKEN.into_iter().filter(|name| *name != selected).collect(),
    };
    html! {
        <Select name="lock" label={messages(language).lock} value={selected.to_owned()} {on_select}>
            if locks::lookup(selected).is_none() {
                <option value={selected.to_owned()}>{ messages(language).own_definition }</option>
            }
            { options("", &hidden, language) }
        </Select>
    }
}

fn options(disabled: &str, hidden: &[&str], language: Language) -> Html {
    let messages = messages(language);
    let option = |name: &'static str, label: &'static str| html! { <option value={name} disabled={name == disabled}>{ label }</option> };
    let others = |is_algorithm: bool| {
        let specs =
            locks::all_specs().iter().filter(move |spec| (spec.category == LockCategory::Algorithm) == is_algorithm);
        specs
            .filter(|spec| BEST_KNOWN.iter().all(|(name, _)| **name != *spec.name))
            .filter(|spec| !hidden.contains(&&*spec.name))
            .map(|spec| option(&spec.name, &spec.name))
    };
    html! {
        <>
            { for BEST_KNOWN.map(|(name, label)| option(name, label.in_language(language))) }
            <optgroup label={messages.mechanisms}>{ for others(true) }</optgroup>
            <optgroup label={messages.presets}>{ for others(false) }</optgroup>
        </>
    }
}
