//! What the browser keeps for the next visit, and tells its other windows.

use locklab_core::i18n::Language;
use locklab_core::view::svg::Theme;
use wasm_bindgen::JsCast;
use web_sys::StorageEvent;

use super::{Ongoing, asked, listen, window};

/// The name under which the reader's choice of language is kept.
pub(super) const LANGUAGE_KEY: &str = "locklab.language";

/// The name under which the reader's choice of colours is kept.
pub(super) const THEME_KEY: &str = "locklab.theme";

/// The name under which the reader's solved levels are kept.
const GAME_KEY: &str = "locklab.game";

/// The name under which the class tells its teacher's notes where it is.
const CLASS_KEY: &str = "locklab.class";

/// The language to start with: what the address asks for (`?lang=zh`), else what the reader chose last time, else the
/// first of the browser's own that the page speaks, else English.
pub fn preferred_language() -> Language {
    asked_language().or_else(|| Language::from_tag(&kept(LANGUAGE_KEY)?)).or_else(own_language).unwrap_or_default()
}

/// The colours that the reader chose last time, else the system's.
pub fn preferred_theme() -> Theme {
    match kept(THEME_KEY).as_deref() {
        Some("light") => Theme::Light,
        Some("dark") => Theme::Dark,
        _ => Theme::Auto,
    }
}

/// The solved levels that the browser has kept.
pub fn kept_game() -> String {
    kept(GAME_KEY).unwrap_or_default()
}

/// Keeps the solved levels for the next visit.
pub fn keep_game(solved: &str) {
    if !solved.is_empty() {
        keep(GAME_KEY, solved);
    }
}

/// Tells the teacher's notes, in another window of this browser, where the class is.
pub fn tell_notes(whereabouts: &str) {
    keep(CLASS_KEY, whereabouts);
}

/// Hears where the class in another window of this browser is.
pub fn hear_class(heard: impl Fn(String) + 'static) -> Ongoing {
    listen("storage", move |event| {
        let told = event.dyn_ref::<StorageEvent>().filter(|told| told.key().as_deref() == Some(CLASS_KEY));
        told.and_then(StorageEvent::new_value).into_iter().for_each(&heard);
    })
}

fn asked_language() -> Option<Language> {
    asked().iter().find_map(|asked| Language::from_tag(asked.strip_prefix("lang=")?))
}

fn own_language() -> Option<Language> {
    let languages = window()?.navigator().languages();
    languages.iter().find_map(|tag| Language::from_tag(&tag.as_string()?))
}

/// Access itself may be refused, not only reading.
fn storage() -> Option<web_sys::Storage> {
    window()?.local_storage().ok()?
}

fn kept(key: &str) -> Option<String> {
    storage()?.get_item(key).ok()?
}

pub(super) fn keep(key: &str, value: &str) {
    if let Some(storage) = storage() {
        let _ = storage.set_item(key, value);
    }
}
