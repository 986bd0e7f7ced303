//! The run view: select, inspect, compare, edit and export a run.

mod autocomplete;
mod changed;
mod code;
mod editor;
mod explanation;
mod faults;
mod imported;
mod lock_picker;
mod machine_state;
mod metrics;
mod notice;
mod open_file;
mod outcome;
mod parameters;
mod scenario_picker;
mod share;
mod steps;
mod timelines;
mod verdict;

use std::rc::Rc;

use yew::{Callback, Html, html};

pub use self::changed::changes_banner;
pub use self::code::Code;
use self::editor::Editor;
pub use self::explanation::Explanation;
use self::faults::Faults;
pub use self::faults::fault_description;
use self::imported::import_info;
use self::lock_picker::LockPicker;
pub use self::lock_picker::lock_options;
use self::machine_state::MachineState;
use self::metrics::Metrics;
pub use self::notice::{error_message, notice};
use self::open_file::open_file;
pub use self::outcome::{Outcome, headline, verdict_class, verdict_style};
use self::parameters::Parameters;
use self::scenario_picker::ScenarioPicker;
use self::share::Share;
pub use self::steps::Steps;
use self::timelines::Timelines;
use self::verdict::VerdictCard;
use super::player::Player;
use crate::components::prose::typeset;
use crate::messages::messages;
use crate::state::{Action, Run, State};

pub fn view(state: &State, dispatch: &Callback<Action>) -> Html {
    let (language, loaded) = (state.language, state.loaded.clone());
    let scenario = &loaded.scenario;
    html! {
        <main key="run">
            <div class="sources">
                <ScenarioPicker {language} open={state.picker_open} selected={loaded.source.name().to_owned()}
                    dispatch={dispatch.clone()} />
                { open_file(language, state.import.as_ref().map(|import| &*import.name), dispatch) }
            </div>
            if let Some(error) = &state.error {
                { notice(language, error, dispatch) }
            }
            <section class="intro">
                <h2>{ scenario.title.in_language(language) }</h2>
                <p class="question">{ typeset(scenario.question.in_language(language)) }</p>
                { changes_banner(&loaded, language, dispatch) }
                if loaded.is_imported() {
                    { import_info(language, &loaded, state.undo_tree.undo_options().0, dispatch) }
                } else {
                    <LockPicker {language} loaded={loaded.clone()} compared={state.compared.clone()}
                        dispatch={dispatch.clone()} />
                }
            </section>
            { match loaded.run() {
                Ok(_) => overview(state, dispatch),
                Err(reason) => html! {
                    <section class="card empty">
                        <p><strong>{ messages(language).not_applicable }</strong></p>
                        <p>{ reason.in_language(language) }</p>
                    </section>
                },
            } }
            // Stays mounted when the lock is not applicable: a slider may be passing through an invalid value.
            if !loaded.is_imported() {
                <Parameters {language} loaded={loaded.clone()} undo_options={state.undo_tree.undo_options()}
                    has_invalid_draft={state.invalid_draft().is_some()}
                    dispatch={dispatch.clone()} />
            }
            if let Ok(run) = loaded.run() {
                { details(state, run, dispatch) }
            }
            if !loaded.is_imported() {
                <Editor {language} loaded={loaded.clone()} draft={state.draft.clone()} dispatch={dispatch.clone()} />
            }
        </main>
    }
}

/// Renders the verdict, timelines and playback controls.
fn overview(state: &State, dispatch: &Callback<Action>) -> Html {
    let (language, loaded, cursor) = (state.language, state.loaded.clone(), state.cursor.clone());
    let until = state.common_end();
    html! {
        <>
            <VerdictCard {language} loaded={loaded.clone()} />
            <section class="card timeline-card" aria-label={messages(language).timeline}>
                <p class="muted small how-to-read">
                    { messages(language).how_to_read }
                    // Compared runs share a linear axis.
                    if until.is_none() { { messages(language).not_to_scale } }
                </p>
                <Timelines state={state.clone()} dispatch={dispatch.clone()} />
                <Player {language} playing={state.playing} speed={state.speed} loaded={loaded.clone()}
                    cursor={cursor.clone()} {until}
                    viewport={state.viewport}
                    dispatch={dispatch.clone()} />
                if !loaded.is_imported() {
                    <Faults {language} {loaded} {cursor} dispatch={dispatch.clone()} />
                }
            </section>
        </>
    }
}

/// Renders the panels below the parameters.
fn details(state: &State, run: &Rc<Run>, dispatch: &Callback<Action>) -> Html {
    let (language, loaded, cursor) = (state.language, state.loaded.clone(), state.cursor.clone());
    html! {
        <>
            <Steps {language} loaded={loaded.clone()} cursor={cursor.clone()} dispatch={dispatch.clone()} />
            <div class="state-panels">
                <Code {language} loaded={loaded.clone()} cursor={cursor.clone()} />
                <MachineState {language} loaded={loaded.clone()} {cursor} />
            </div>
            <div class="run-details">
                <Explanation {language} loaded={loaded.clone()} />
                <div>
                    <Metrics {language} loaded={loaded.clone()} />
                    <Share {language} replay_code={loaded.replay_code()} digest={run.digest.clone()} {loaded} />
                </div>
            </div>
        </>
    }
}
