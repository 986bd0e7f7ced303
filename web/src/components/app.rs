//! The root component.

use yew::{Html, Properties, component, html, use_callback, use_reducer};

use super::effects::use_effects;
use super::header::Header;
use super::projector::Projector;
use super::search::SearchView;
use super::{design, embed, game, lessons, matrix, review, run};
use crate::state::{State, View};

/// Properties of [`App`].
#[derive(PartialEq, Properties)]
pub struct AppProperties {
    /// The initial state.
    pub state: State,
}

/// Owns the state and renders the header and the active view.
#[component]
pub fn App(properties: &AppProperties) -> Html {
    let initial = properties.state.clone();
    let state = use_reducer(move || initial);
    // A stable callback lets Yew skip components whose other properties are unchanged.
    let dispatch = {
        let dispatcher = state.dispatcher();
        use_callback((), move |action, ()| dispatcher.dispatch(action))
    };
    use_effects(&state, &dispatch);
    if state.view == View::Embed {
        return embed::view(&state, &dispatch);
    }
    let is_presentation_mode = state.projected.is_some();
    if is_presentation_mode {
        return html! { <Projector state={(*state).clone()} {dispatch} /> };
    }
    html! {
        <>
            <Header language={state.language} theme={state.theme} view={state.view} run={state.run_route()}
                dispatch={dispatch.clone()} />
            { match state.view {
                View::Run | View::Embed => run::view(&state, &dispatch),
                View::Game => game::view(&state, &dispatch),
                View::Lessons => lessons::view(&state, &dispatch),
                View::Search => html! { <SearchView state={(*state).clone()} {dispatch} /> },
                View::Review => review::view(&state, &dispatch),
                View::Design => design::view(&state, &dispatch),
                View::Matrix => matrix::view(&state, &dispatch),
            } }
        </>
    }
}
