//! The whole page: the header, and the view that the reader is at.

use yew::{Html, Properties, component, html, use_callback, use_reducer};

use super::effects::use_effects;
use super::header::Header;
use super::search::SearchView;
use super::{embed, game, lessons, matrix, run};
use crate::state::{State, View};

/// What the page starts with.
#[derive(PartialEq, Properties)]
pub struct AppProperties {
    /// The state before the reader's first action.
    pub state: State,
}

/// The whole page: it owns the state, its parts draw it and send back actions.
#[component]
pub fn App(properties: &AppProperties) -> Html {
    let first = properties.state.clone();
    let state = use_reducer(move || first);
    // One callback for good: a part of the page whose properties are the same is not rendered again.
    let dispatch = {
        let dispatcher = state.dispatcher();
        use_callback((), move |action, ()| dispatcher.dispatch(action))
    };
    use_effects(&state, &dispatch);
    if state.view == View::Embed {
        return embed::view(&state, &dispatch);
    }
    html! {
        <>
            <Header language={state.language} theme={state.theme} view={state.view} run={state.run_place()}
                dispatch={dispatch.clone()} />
            { match state.view {
                View::Run | View::Embed => run::view(&state, &dispatch),
                View::Game => game::view(&state, &dispatch),
                View::Lessons => lessons::view(&state, &dispatch),
                View::Search => html! { <SearchView state={(*state).clone()} {dispatch} /> },
                View::Matrix => matrix::view(&state, &dispatch),
            } }
        </>
    }
}
