//! The search view: counterexample search for the current scenario and lock.

mod form;
mod progress;
mod results;

use locklab_core::jobs::explore::ExploreJob;
use locklab_core::locks;
use yew::{Callback, Event, Html, Properties, component, html, use_memo};

use self::form::Form;
use self::results::SearchResults;
use super::notice::{error_message, notice};
use super::run::lock_options;
use crate::browser;
use crate::messages::messages;
use crate::state::{Action, JobStatus, State};

#[derive(PartialEq, Properties)]
pub struct SearchViewProperties {
    pub state: State,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn SearchView(properties: &SearchViewProperties) -> Html {
    let SearchViewProperties { state, dispatch } = properties;
    let language = state.language;
    let messages = messages(language);
    let search = state.search();
    // The limits of the search, or the reason why this run cannot be searched.
    let bounds = use_memo(state.search_request(), |request| ExploreJob::new(&request.clone()?).map(|job| job.bounds()));
    html! {
        <main class="search">
            if let Some(error) = &state.error {
                { notice(language, error, dispatch) }
            }
            <section class="intro">
                <h2>{ messages.search_title }</h2>
                <p class="question">{ messages.search_intro }</p>
                { scenario_and_lock(properties) }
            </section>
            { match &*bounds {
                Err(error) => html! {
                    <section class="card empty">
                        <p><strong>{ messages.not_applicable }</strong></p>
                        { error_message(error, language) }
                    </section>
                },
                Ok(bounds) => html! {
                    <>
                        <Form {language} search={search.clone()} dispatch={dispatch.clone()} />
                        { match &search.status {
                            JobStatus::Idle => Html::default(),
                            JobStatus::Running(progress) => progress::card(language, progress),
                            JobStatus::Done(report) => html! { <SearchResults {language} report={report.clone()} /> },
                            JobStatus::Failed(error) => html! {
                                <section class="card" role="alert">
                                    <p><strong>{ messages.search_failed }</strong></p>
                                    { error_message(error, language) }
                                </section>
                            },
                        } }
                        <section class="card bounds">
                            <h3>{ messages.bounds }</h3>
                            <ul>
                                { for bounds.iter().map(|bound| html! {
                                    <li>{ bound.description().in_language(language) }</li>
                                }) }
                            </ul>
                        </section>
                    </>
                },
            } }
        </main>
    }
}

/// Renders the scenario link and the lock selector.
fn scenario_and_lock(properties: &SearchViewProperties) -> Html {
    let SearchViewProperties { state, dispatch } = properties;
    let messages = messages(state.language);
    let selected = &state.loaded.lock;
    // A user-defined lock is not in the registry.
    let is_built_in = locks::all_specs().iter().any(|spec| *spec.name == **selected);
    let on_change = {
        let dispatch = dispatch.clone();
        Callback::from(move |event: Event| {
            if let Some(lock) = browser::input::value(&event) {
                dispatch.emit(Action::SelectLock(lock));
            }
        })
    };
    html! {
        <p class="subject">
            <span class="muted label">{ messages.scenario }</span>
            <a href={format!("#{}", state.permalink().unwrap_or_default())}>
                { state.loaded.scenario.title.in_language(state.language) }
            </a>
            <label>
                <span class="muted label">{ messages.lock }</span>
                <select key={selected.clone()} class="search-lock" onchange={on_change}>
                    if !is_built_in {
                        <option value={selected.clone()} selected=true>{ selected }</option>
                    }
                    { lock_options(locks::all_specs().iter(), selected, state.language) }
                </select>
            </label>
            { super::design::link(state.language) }
        </p>
    }
}
