//! The wasm entry point. It mounts the app on the UI thread, or waits for a job in a web worker.

use locklab_web::browser::{location, storage, worker};
use locklab_web::{Action, App, AppProperties, State, TOUR_ROUTE, UndoTree, View};

fn main() {
    if worker::serve() {
        return;
    }
    let mut state = State {
        view: if location::is_embed() { View::Embed } else { View::Run },
        theme: storage::preferred_theme(),
        ..State::new(storage::preferred_language())
    };
    state.game.restore_scores(storage::load_scores());
    let is_first_visit = state.view == View::Run && storage::record_visit();
    if let Some(route) = location::route().or(is_first_visit.then(|| TOUR_ROUTE.to_owned())) {
        state = state.apply(Action::Navigate(route));
        // Undo must not lead from a linked run to the default scenario.
        state.undo_tree = UndoTree::new(state.loaded.source.clone());
    }
    if state.view != View::Embed
        && let Some(session) = storage::load_session()
    {
        state = state.resume(session);
    }
    yew::Renderer::<App>::with_props(AppProperties { state }).render();
}
