//! Preferences, the user's work and its review, solved levels and a presentation's state, in the browser's storage.

use std::collections::BTreeSet;

use gloo::events::EventListener;
use gloo::storage::{LocalStorage, SessionStorage, Storage};
use gloo::utils::window;
use locklab_core::i18n::Language;
use locklab_core::view::svg::Theme;
use serde::Serialize;
use serde::de::DeserializeOwned;
use wasm_bindgen::prelude::wasm_bindgen;
use web_sys::StorageEvent;

use super::{listen, location};
use crate::state::{SavedReviewKey, SavedSession, Shelf, Stage, Work};
use crate::worker::{DesignPage, JobRequest};

#[wasm_bindgen]
extern "C" {
    /// Returns the hash of this module. `xtask/web-build` writes the function.
    #[wasm_bindgen(js_name = moduleHash)]
    fn module_hash() -> String;
}

const LANGUAGE_KEY: &str = "locklab.language";
const THEME_KEY: &str = "locklab.theme";
const SOLVED_KEY: &str = "locklab.solved";
const LESSON_KEY: &str = "locklab.lesson";
const SESSION_KEY: &str = "locklab.session";
const WORK_KEY: &str = "locklab.work";
const REVIEW_KEY: &str = "locklab.review";
const SHELF_KEY: &str = "locklab.shelf";

/// Returns the scenario that the user last worked on.
pub fn load_work() -> Option<Work> {
    load(WORK_KEY)
}

/// Saves the user's scenario for the next visit. `known` is what this tab last loaded or saved. Any other design is
/// another tab's: an experiment leaves it alone, and a design replaces it and returns it for the shelf.
pub fn save_work(work: &Work, known: &mut Option<Work>) -> Option<Work> {
    let other = load_work().filter(|saved| saved.is_design && known.as_ref() != Some(saved));
    if other.is_some() && !work.is_design {
        return None;
    }
    save(WORK_KEY, work);
    *known = Some(work.clone());
    other
}

/// Returns the user's earlier designs.
pub fn load_shelf() -> Shelf {
    load(SHELF_KEY).unwrap_or_default()
}

/// Adds designs to the saved ones, to which another tab may have added too.
pub fn save_shelf(shelf: &Shelf) {
    let mut saved = load_shelf();
    shelf.designs().iter().rev().for_each(|design| saved.add(design.clone()));
    save(SHELF_KEY, saved);
}

/// Returns the initial language. In order of precedence: `?lang=`, the saved choice, the browser's languages, English.
pub fn preferred_language() -> Language {
    location::requested_language()
        .or_else(|| load(LANGUAGE_KEY))
        .or_else(|| window().navigator().languages().iter().find_map(|tag| Language::from_tag(&tag.as_string()?)))
        .unwrap_or_default()
}

/// Saves the language for the next visit.
pub fn save_language(language: Language) {
    save(LANGUAGE_KEY, language);
}

/// Returns the saved theme, or the system theme by default.
pub fn preferred_theme() -> Theme {
    match load::<String>(THEME_KEY).as_deref() {
        Some("light") => Theme::Light,
        Some("dark") => Theme::Dark,
        _ => Theme::Auto,
    }
}

/// Saves the theme for the next visit.
pub fn save_theme(theme: Theme) {
    let name = match theme {
        Theme::Auto => "auto",
        Theme::Light => "light",
        Theme::Dark => "dark",
    };
    save(THEME_KEY, name);
}

/// Returns the names of the solved levels.
pub fn load_solved() -> BTreeSet<String> {
    load(SOLVED_KEY).unwrap_or_default()
}

/// Saves the solved levels, if there are any.
pub fn save_solved(solved: &BTreeSet<String>) {
    if !solved.is_empty() {
        save(SOLVED_KEY, solved);
    }
}

/// Returns what this tab saved before it was reloaded.
pub fn load_session() -> Option<SavedSession> {
    if is_available() { SessionStorage::get(SESSION_KEY).ok() } else { None }
}

/// Saves the session for this tab only, so that other windows and later visits do not open in presentation mode.
pub fn save_session(session: &SavedSession) {
    if is_available() {
        let _ = SessionStorage::set(SESSION_KEY, session);
    }
}

/// Returns the design review that this tab finished last, if this build made it for this request.
pub fn load_review(request: &JobRequest) -> Option<DesignPage> {
    let Ok(Some(storage)) = window().session_storage() else { return None };
    review_key(request).decode(&storage.get_item(REVIEW_KEY).ok().flatten()?)
}

/// Saves a finished design review for this tab only. It is large, and must not take the space of the user's work.
pub fn save_review(request: &JobRequest, page: &DesignPage) {
    if let Ok(Some(storage)) = window().session_storage() {
        let _ = storage.set_item(REVIEW_KEY, &review_key(request).encode(page));
    }
}

/// Publishes the current lesson and its [`Stage`], so that the teacher's notes in another window can follow.
pub fn publish_lesson_position(position: (&str, Stage)) {
    save(LESSON_KEY, position);
}

/// Calls `handler` when another window publishes its lesson and stage.
pub fn on_lesson_position(handler: impl Fn(String, Stage) + 'static) -> EventListener {
    listen(&window(), "storage", move |event: &StorageEvent| {
        if event.key().as_deref() == Some(LESSON_KEY)
            && let Some((lesson, stage)) = load(LESSON_KEY)
        {
            handler(lesson, stage);
        }
    })
}

fn review_key(request: &JobRequest) -> SavedReviewKey {
    SavedReviewKey { build: module_hash(), request: request.clone() }
}

fn load<T: DeserializeOwned>(key: &str) -> Option<T> {
    if is_available() { LocalStorage::get(key).ok() } else { None }
}

fn save(key: &str, value: impl Serialize) {
    if is_available() {
        let _ = LocalStorage::set(key, value);
    }
}

/// Returns whether storage may be used. A third-party iframe can be denied access, and gloo would then throw.
fn is_available() -> bool {
    matches!(window().local_storage(), Ok(Some(_)))
}
