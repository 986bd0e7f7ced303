//! The root component.

use yew::{Callback, Html, Properties, component, html, use_callback, use_reducer};

use super::effects::use_effects;
use super::header::Header;
use super::notice::notice;
use super::projector::Projector;
use super::{comparison, design, embed, game, lessons, review, run, showcase};
use crate::messages::messages;
use crate::state::{Action, RunnerAction, State, View};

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
        use_callback((), move |action, ()| dispatcher.dispatch((action, js_sys::Date::now() as u64)))
    };
    use_effects(&state, &dispatch);
    let is_starting = matches!(state.runner.waiting(), Some(Action::Start(..)));
    html! {
        <>
            if !is_starting {
                { page(&state, &dispatch) }
                { lessons::handout(&state) }
            }
            if state.runner.waiting().is_some() {
                <p class="card run-status" role="status">
                    { messages(state.language).running }
                    <button type="button" onclick={dispatch.reform(|_| Action::Runner(RunnerAction::Stop))}>
                        { messages(state.language).stop }
                    </button>
                </p>
            } else if let Some(error) = &state.error {
                { notice(state.language, error, &dispatch) }
            } else if state.has_unstored_work {
                <p class="card notice unstored" role="alert">{ messages(state.language).unstored }</p>
            } else if let Some(note) = &state.note {
                <p class="card note" role="status">{ note.in_language(state.language).to_owned() }</p>
            }
        </>
    }
}

fn page(state: &State, dispatch: &Callback<Action>) -> Html {
    if let Some((page, index)) = state.design_slide() {
        return html! { <design::Slides language={state.language} {page} {index} {dispatch} /> };
    }
    let view = match state.view {
        View::Embed => return embed::view(state, dispatch),
        _ if state.projected.is_some() => return html! { <Projector state={state.clone()} {dispatch} /> },
        View::Run => run::view,
        View::Game => game::view,
        View::Lessons => lessons::view,
        View::Review => review::view,
        View::Design => design::view,
        View::Compare if state.shows_tables => comparison::view,
        View::Compare => showcase::view,
    };
    html! {
        <>
            <Header language={state.language} theme={state.theme} view={state.view} {dispatch} />
            { view(state, dispatch) }
        </>
    }
}
