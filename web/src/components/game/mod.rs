//! The "Break this lock" game.

mod level;
mod list;

use yew::{Callback, Html, html};

use self::level::LevelView;
use self::list::levels;
use crate::state::{Action, State};

pub fn view(state: &State, dispatch: &Callback<Action>) -> Html {
    html! {
        <main key="game" class="game">
            { match state.game.level() {
                None => levels(state.language, &state.game),
                Some(level) => html! { <LevelView state={state.clone()} {level} dispatch={dispatch.clone()} /> },
            } }
        </main>
    }
}
