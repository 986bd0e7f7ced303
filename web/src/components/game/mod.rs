//! The "Break this lock" game.

mod board;
mod level;
mod list;
mod picture;

use yew::{Callback, Html, html};

use crate::state::{Action, State};

pub fn view(state: &State, dispatch: &Callback<Action>) -> Html {
    match &state.game.play {
        None => html! { <main key="game" class="game">{ list::levels(state.language, &state.game) }</main> },
        Some(play) => level::level(state, play, dispatch),
    }
}
