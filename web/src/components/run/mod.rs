//! The view of one run: choose it, walk through it, compare it, change it, take it away.

mod scenario_picker;
mod changed;
mod code;
mod timelines;
mod editor;
mod faults;
mod metrics;
mod machine_state;
mod lock_picker;
mod notice;
mod autocomplete;
mod open_file;
mod outcome;
mod verdict;
mod imported;
mod share;
mod steps;
mod explanation;
mod parameters;

use std::rc::Rc;

use yew::{Callback, Html, html};

use self::scenario_picker::Browse;
pub use self::changed::changed_here;
pub use self::code::Code;
use self::timelines::Drawings;
use self::editor::Editor;
use self::faults::Faults;
pub use self::faults::told_fault;
use self::metrics::Figures;
use self::machine_state::Knowledge;
use self::lock_picker::Lock;
pub use self::lock_picker::lock_options;
pub use self::notice::notice;
use self::open_file::open_file;
pub use self::outcome::{Outcome, outcome};
use self::verdict::Promises;
use self::imported::recorded;
use self::share::Share;
pub use self::steps::Steps;
pub use self::explanation::Story;
use self::parameters::Tune;
use super::player::Player;
use crate::components::prose::typeset;
use crate::state::{Action, Run, State};
use crate::messages::words;

pub fn view(state: &State, dispatch: &Callback<Action>) -> Html {
    let (language, played) = (state.language, state.played.clone());
    let scenario = &played.scenario;
    html! {
        <main key="run">
            <div class="sources">
                <Browse {language} open={state.choosing} chosen={played.piece.source.name().to_owned()}
                    dispatch={dispatch.clone()} />
                { open_file(language, state.reading.as_ref().map(|reading| &*reading.name), dispatch) }
            </div>
            if let Some(trouble) = &state.trouble {
                { notice(language, trouble, dispatch) }
            }
            <section class="opening">
                <h2>{ scenario.title.in_language(language) }</h2>
                <p class="question">{ typeset(scenario.question.in_language(language)) }</p>
                { changed_here(&played, language, dispatch) }
                if played.is_recorded() {
                    { recorded(language, &played, state.branches.ways().0, dispatch) }
                } else {
                    <Lock {language} played={played.clone()} beside={state.beside.clone()} dispatch={dispatch.clone()} />
                }
            </section>
            { match played.run() {
                Ok(_) => played_out(state, dispatch),
                Err(why) => html! {
                    <section class="card empty">
                        <p><strong>{ words(language).not_applicable }</strong></p>
                        <p>{ why.in_language(language) }</p>
                    </section>
                },
            } }
            // It stays in its place whether the run can be played or not: a slider may be between two figures that can.
            if !played.is_recorded() {
                <Tune {language} played={played.clone()} ways={state.branches.ways()} has_slip={state.slip().is_some()}
                    dispatch={dispatch.clone()} />
            }
            if let Ok(run) = played.run() {
                { looked_into(state, run, dispatch) }
            }
            if !played.is_recorded() {
                <Editor {language} played={played.clone()} draft={state.draft.clone()} dispatch={dispatch.clone()} />
            }
        </main>
    }
}

/// What came of a run, and its drawing.
fn played_out(state: &State, dispatch: &Callback<Action>) -> Html {
    let (language, played, cursor) = (state.language, state.played.clone(), state.cursor.clone());
    let until = state.common_end();
    html! {
        <>
            <Promises {language} played={played.clone()} />
            <section class="card stage-card" aria-label={words(language).timeline}>
                <p class="quiet small how-to-read">
                    { words(language).how_to_read }
                    // What is compared has one axis, and that is to scale.
                    if until.is_none() { { words(language).not_to_scale } }
                </p>
                <Drawings state={state.clone()} dispatch={dispatch.clone()} />
                <Player {language} playing={state.playing} speed={state.speed} played={played.clone()} cursor={cursor.clone()} {until}
                    window={state.window}
                    dispatch={dispatch.clone()} />
                if !played.is_recorded() {
                    <Faults {language} {played} {cursor} dispatch={dispatch.clone()} />
                }
            </section>
        </>
    }
}

/// What can be asked of a run that was played: step by step, at the cursor, and afterwards.
fn looked_into(state: &State, run: &Rc<Run>, dispatch: &Callback<Action>) -> Html {
    let (language, played, cursor) = (state.language, state.played.clone(), state.cursor.clone());
    html! {
        <>
            <Steps {language} played={played.clone()} cursor={cursor.clone()} dispatch={dispatch.clone()} />
            <div class="knowledge">
                <Code {language} played={played.clone()} cursor={cursor.clone()} />
                <Knowledge {language} played={played.clone()} {cursor} />
            </div>
            <div class="afterwards">
                <Story {language} played={played.clone()} />
                <div>
                    <Figures {language} played={played.clone()} />
                    <Share {language} address={played.address()} digest={run.digest.clone()} {played} />
                </div>
            </div>
        </>
    }
}
