//! Native tests of the reducer, the worker and the server-rendered HTML.

mod compare;
mod course;
mod cursor;
mod design;
mod editing;
mod form;
mod form_systems;
mod game;
mod gestures;
mod header;
mod import;
mod lessons;
mod listing;
mod marks;
mod operations;
mod own_lesson;
mod pictures;
mod playback;
mod projector;
mod replay_code;
mod review;
mod run;
mod search;
mod shop;
mod showcase;
mod slides;
mod stored;
mod story;
mod story_geometry;
mod typing;
mod view;
mod viewport;
mod work;
mod work_model;
mod worker;

use locklab_allocator as _;
use locklab_web::{Action, App, AppProperties, Chosen, NewFault, SearchAction, SlideAction, State};

/// The start of a lesson's handout, which only a printer shows.
const HANDOUT: &str = "<article class=\"handout";

fn open(route: &str) -> State {
    State::new(locklab_core::i18n::Language::English).apply(Action::Navigate(route.into()))
}

/// Renders what the screen shows.
fn render(state: State) -> String {
    let mut html = render_with_handout(state);
    html.truncate(html.find(HANDOUT).unwrap_or(html.len()));
    html
}

fn render_with_handout(state: State) -> String {
    render_component::<App>(AppProperties { state })
}

fn render_component<C: yew::BaseComponent>(properties: C::Properties) -> String {
    let render = yew::LocalServerRenderer::<C>::with_props(properties).hydratable(false).render();
    tokio::runtime::Builder::new_current_thread().build().expect("a runtime without I/O starts").block_on(render)
}

/// Returns a state with a built-in scenario and lock selected.
fn with_run(scenario: &'static str, lock: &str) -> State {
    let state = State::new(locklab_core::i18n::Language::English).apply(Action::SelectScenario(scenario));
    let state = state.apply(Action::Choose(Chosen::Lock(lock.to_owned())));
    assert_eq!(state.error, None);
    state
}

/// Changes a setting in the editor's text, as `--set` does.
fn with_setting(state: &State, setting: &str) -> State {
    state.apply(Action::EditText(locklab_core::scenario::set(state.editor_text(), setting).expect("a valid setting")))
}

/// Starts a search, and passes on the worker's answer.
fn searched(state: &State, action: SearchAction) -> State {
    let state = state.apply(Action::Search(action));
    let messages = worker::run_job(&state.search_job().expect("a search is running"));
    messages.into_iter().fold(state, |state, message| state.apply(Action::Search(SearchAction::Worker(message))))
}

/// Presses a "What if?" button.
fn what_if(state: &State, fault: NewFault) -> State {
    state.apply(Action::Choose(Chosen::Fault(fault)))
}

/// Goes to the next slide and lets its animation finish.
fn next_slide(state: &State) -> State {
    state.apply(Action::Slide(SlideAction::Next)).apply(Action::Tick(u32::MAX))
}

/// Removes the tags from HTML.
fn text_of(html: &str) -> String {
    html.split('<').map(|part| part.split_once('>').map_or(part, |(_, text)| text)).collect()
}
