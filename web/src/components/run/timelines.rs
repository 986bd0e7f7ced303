//! The timelines of the primary and compared runs, with a shared axis, cursor and legend.

use std::rc::Rc;

use locklab_core::view::svg::Symbols;
use yew::{Callback, Html, Properties, component, html, use_memo};

use super::outcome::Outcome;
use crate::components::timeline::Timeline;
use crate::state::{Action, Comparison, LoadedRun, State};

#[derive(PartialEq, Properties)]
pub struct TimelinesProperties {
    pub state: State,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Timelines(properties: &TimelinesProperties) -> Html {
    let TimelinesProperties { state, dispatch } = properties;
    let runs: Vec<Rc<LoadedRun>> = [&state.loaded].into_iter().chain(&state.compared).cloned().collect();
    // Avoid comparing the runs again on every cursor move.
    let comparison = use_memo(runs.clone(), |runs| Comparison::new(runs));
    let language = state.language;
    let until = state.common_end();
    let (selection, is_pinned) = state.tooltip();
    let last = runs.len() - 1;
    html! {
        { for runs.iter().zip(&comparison.runs).enumerate().map(|(index, (loaded, diff))| {
            let legend = until.map(|_| if index == last { comparison.symbols } else { Symbols::default() });
            html! {
                <>
                    if until.is_some() {
                        <Outcome {language} loaded={loaded.clone()} diff={diff.clone()}
                            primary={(index > 0).then(|| runs[0].lock.clone())} dispatch={dispatch.clone()} />
                    }
                    <Timeline {language} theme={state.theme} width={state.width} loaded={loaded.clone()}
                        cursor={state.cursor.clone()} {until} {index} differing={diff.differing.clone()} {legend}
                        viewport={state.viewport} {selection} {is_pinned} dispatch={dispatch.clone()} />
                </>
            }
        }) }
    }
}
