//! The wasm entry point. It mounts the app on the UI thread, or waits for a job in a web worker.

use locklab_web::browser::{location, storage, worker};
use locklab_web::{Action, App, AppProperties, Runner, State, View};

fn main() {
    if worker::serve() {
        return;
    }
    let mut state = State {
        view: if location::is_embed() { View::Embed } else { View::Compare },
        theme: storage::preferred_theme(),
        runner: Runner::in_worker(),
        ..State::new(storage::preferred_language())
    };
    state.game.solved = storage::load_solved();
    let is_embedded = state.view == View::Embed;
    state.work = storage::load_work().filter(|_| !is_embedded);
    state.shelf = storage::load_shelf();
    let session = storage::load_session().filter(|_| !is_embedded);
    let state = state.apply(Action::Start(location::route(), session));
    yew::Renderer::<App>::with_props(AppProperties { state }).render();
}
