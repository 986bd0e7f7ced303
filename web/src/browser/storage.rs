//! Preferences, the user's documents, a review, solved levels and a presentation's state, in the browser's storage.

use std::collections::{BTreeMap, BTreeSet};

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
use crate::state::{Document, Documents, SavedReviewKey, SavedSession, Stage};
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
const MOVES_KEY: &str = "locklab.moves";
const TAB_KEY: &str = "locklab.tab";
const TYPING_KEY: &str = "locklab.typing";
const REVIEW_KEY: &str = "locklab.review";
/// A document's id follows this.
const DOCUMENT_PREFIX: &str = "locklab.document.";
/// The keys under which the first release kept the user's work.
const OLD_KEYS: [&str; 2] = ["locklab.work", "locklab.shelf"];

/// Returns the user's documents, after migrating those of earlier releases. What is unreadable is left as it is.
pub fn load_documents() -> Documents {
    let Ok(Some(storage)) = window().local_storage() else { return Documents::new() };
    let keys = (0..storage.length().unwrap_or(0)).filter_map(|index| storage.key(index).ok()?);
    let mut documents = Documents::new();
    for key in Vec::from_iter(keys) {
        let (Some(id), Ok(Some(json))) = (key.strip_prefix(DOCUMENT_PREFIX), storage.get_item(&key)) else { continue };
        let read = Document::read(id, &json).unwrap_or_default();
        // A former text is stored before the one that replaces it. An unchanged value is not written again.
        read.iter().take_while(|(id, document)| save_document(id, Some(document))).for_each(drop);
        documents.extend(read);
    }
    let [work, shelf] = OLD_KEYS.map(|key| storage.get_item(key).ok().flatten());
    let (work, shelf) = (work.as_deref(), shelf.as_deref());
    let readable = [(work, shelf), (work, None), (None, shelf)];
    if let Some((old, (work, shelf))) = readable.into_iter().find_map(|it| Some((Document::migrate(it.0, it.1)?, it))) {
        let mut is_moved = true;
        for (id, document) in old {
            is_moved &= save_document(&id, Some(documents.entry(id.clone()).or_insert(document)));
        }
        let moved = OLD_KEYS.into_iter().zip([work, shelf]).filter(|(_, json)| is_moved && json.is_some());
        moved.for_each(|(key, _)| LocalStorage::delete(key));
    }
    documents
}

/// Stores a document, or deletes it. Returns whether that has succeeded.
pub fn save_document(id: &str, document: Option<&Document>) -> bool {
    let key = format!("{DOCUMENT_PREFIX}{id}");
    match document {
        Some(document) => save(&key, document),
        None => is_available() && LocalStorage::raw().remove_item(&key).is_ok(),
    }
}

/// Calls `handler` when another tab saves or deletes a document.
pub fn on_document(handler: impl Fn(String, Option<Document>) + 'static) -> EventListener {
    listen(&window(), "storage", move |event: &StorageEvent| {
        let key = event.key().unwrap_or_default();
        if let Some(id) = key.strip_prefix(DOCUMENT_PREFIX) {
            handler(id.to_owned(), load(&key));
        }
    })
}

/// Returns the number of this tab, which is the same after a reload.
pub fn tab() -> u32 {
    let tab = load_in_tab(TAB_KEY).unwrap_or_else(random_number);
    save_in_tab(TAB_KEY, tab);
    tab
}

/// Keeps the text of a field that has not been left yet, or forgets it. A reload would otherwise lose it.
pub fn save_typing(typing: Option<(&str, &str)>) {
    save_in_tab(TYPING_KEY, typing);
}

/// Returns the text that was being typed in this field before a reload, if any was.
pub fn typing_in(field: &str) -> Option<String> {
    let (typed_in, text): (String, String) = load_in_tab(TYPING_KEY)?;
    (typed_in == field).then_some(text)
}

/// Returns a random number below 2^31.
pub fn random_number() -> u32 {
    js_sys::Math::random().to_bits() as u32 >> 1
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

/// Returns the names of the solved levels, and the learner's own moves in each level: this tab's, or else the last.
pub fn load_game() -> (BTreeSet<String>, BTreeMap<String, String>) {
    let mut moves: BTreeMap<_, _> = load(MOVES_KEY).unwrap_or_default();
    moves.extend(load_in_tab::<BTreeMap<_, _>>(MOVES_KEY).unwrap_or_default());
    (load(SOLVED_KEY).unwrap_or_default(), moves)
}

/// Adds solved levels and the moves of a level to those that any tab has saved.
pub fn save_game(solved: &BTreeSet<String>, moves: Option<(String, String)>) {
    let all_solved = load(SOLVED_KEY).unwrap_or_default();
    if !solved.is_subset(&all_solved) {
        save(SOLVED_KEY, solved | &all_solved);
    }
    if let Some(moves) = moves {
        let with_moves =
            |all: Option<BTreeMap<_, _>>| BTreeMap::from_iter(all.into_iter().flatten().chain([moves.clone()]));
        save(MOVES_KEY, with_moves(load(MOVES_KEY)));
        save_in_tab(MOVES_KEY, with_moves(load_in_tab(MOVES_KEY)));
    }
}

/// Calls `handler` with all solved levels when another tab solves one.
pub fn on_solved(handler: impl Fn(BTreeSet<String>) + 'static) -> EventListener {
    on_change(SOLVED_KEY, handler)
}

/// Returns what this tab saved before it was reloaded.
pub fn load_session() -> Option<SavedSession> {
    load_in_tab(SESSION_KEY)
}

/// Saves the session for this tab only, so that other windows and later visits do not open in presentation mode.
pub fn save_session(session: &SavedSession) {
    save_in_tab(SESSION_KEY, session);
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
    on_change(LESSON_KEY, move |(lesson, stage)| handler(lesson, stage))
}

fn on_change<T: DeserializeOwned>(key: &'static str, handler: impl Fn(T) + 'static) -> EventListener {
    listen(&window(), "storage", move |event: &StorageEvent| {
        if event.key().as_deref() == Some(key)
            && let Some(value) = load(key)
        {
            handler(value);
        }
    })
}

fn load_in_tab<T: DeserializeOwned>(key: &str) -> Option<T> {
    if is_available() { SessionStorage::get(key).ok() } else { None }
}

fn save_in_tab(key: &str, value: impl Serialize) {
    if is_available() {
        let _ = SessionStorage::set(key, value);
    }
}

fn review_key(request: &JobRequest) -> SavedReviewKey {
    SavedReviewKey { build: module_hash(), request: request.clone() }
}

fn load<T: DeserializeOwned>(key: &str) -> Option<T> {
    if is_available() { LocalStorage::get(key).ok() } else { None }
}

/// Returns whether the browser has stored the value.
fn save(key: &str, value: impl Serialize) -> bool {
    is_available() && LocalStorage::set(key, value).is_ok()
}

/// Returns whether storage may be used. A third-party iframe can be denied access, and gloo would then throw.
fn is_available() -> bool {
    matches!(window().local_storage(), Ok(Some(_)))
}
