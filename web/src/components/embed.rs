//! The timeline alone, for articles and slides: the drawing, its controls, and the way to the whole page.

use yew::{Callback, Html, classes, html};

use super::player::Player;
use super::run::{changed_here, outcome};
use super::timeline::Timeline;
use crate::state::{Action, State};
use crate::messages::words;

pub fn view(state: &State, dispatch: &Callback<Action>) -> Html {
    let (language, played, cursor) = (state.language, state.played.clone(), state.cursor.clone());
    let (spot, is_pinned) = state.explained();
    let words = words(language);
    let title = played.scenario.title.in_language(language);
    let whole = format!("./#{}", state.address().unwrap_or_default());
    let is_broken = played.run().is_ok_and(|run| run.is_broken());
    html! {
        <main class="embed">
            <h1>{ title }{ " " }<span class="quiet mono">{ &played.piece.lock }</span></h1>
            { changed_here(&played, language, dispatch) }
            <p class={classes!("embed-links", is_broken.then_some("is-broken"))}>
                <span class="said">
                    { outcome(&played, language) }
                </span>
                <a href={whole} target="_blank" rel="noopener">{ words.open_whole }</a>
            </p>
            <Timeline {language} theme={state.theme} width={state.width} played={played.clone()}
                cursor={cursor.clone()} window={state.window} {spot} {is_pinned} dispatch={dispatch.clone()} />
            <Player {language} playing={state.playing} speed={state.speed} {played} {cursor} window={state.window} dispatch={dispatch.clone()} />
        </main>
    }
}
