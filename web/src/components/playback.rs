//! The timelines of the primary and compared runs, with a shared axis, cursor, legend and playback controls.

use std::rc::Rc;

use locklab_core::view::svg::{Options, Symbols, height_of};
use locklab_core::view::{AxisMode, Scene};
use yew::{Callback, Html, Properties, component, html, use_effect_with, use_memo, use_node_ref};

use super::player::player;
use super::run::Outcome;
use super::size::use_size;
use super::timeline::Timeline;
use crate::browser;
use crate::messages::messages;
use crate::state::{Action, Comparison, LoadedRun, State, View};

/// A timeline that does not fit at this zoom, in percent, scrolls instead of becoming illegible.
const MIN_ZOOM: u32 = 70;

/// A timeline is enlarged only while this many pixels remain for its layout.
const MIN_ENLARGED_WIDTH: u32 = 820;

/// The approximate height of the heading of a compared run, in pixels.
const HEADING_HEIGHT: u32 = 48;

#[derive(PartialEq, Properties)]
pub struct PlaybackProperties {
    pub state: State,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Playback(properties: &PlaybackProperties) -> Html {
    let PlaybackProperties { state, dispatch } = properties;
    let runs: Vec<Rc<LoadedRun>> = [&state.loaded].into_iter().chain(&state.compared).cloned().collect();
    // Avoid comparing the runs again on every cursor move.
    let comparison = use_memo(runs.clone(), |runs| Comparison::new(runs));
    let (language, until, is_comparison) = (state.language, state.linear_end(), runs.len() > 1);
    let frame = use_node_ref();
    let size = use_size(&frame, (runs.clone(), language));
    // Only the run view has a frame of fixed height, which compared runs share.
    let heading = if is_comparison { HEADING_HEIGHT } else { 0 };
    let space = size
        .filter(|_| state.view == View::Run)
        .map(|(width, height)| (width, (height / runs.len() as u32).saturating_sub(heading)));
    let axis = if until.is_some() { AxisMode::Linear } else { AxisMode::Adaptive };
    let zoom = *use_memo((state.loaded.clone(), space, language, axis), |(loaded, ..)| {
        let options = Options { language, axis, captions: !is_comparison, ..Options::default() };
        loaded.run().ok().zip(space).map_or(100, |(run, space)| fitting_zoom(&run.scene, &options, space))
    });
    use_effect_with((frame.clone(), zoom), |(frame, zoom)| {
        frame.cast().into_iter().for_each(|frame| browser::timeline::set_zoom(&frame, *zoom));
    });
    let width = size.map_or(Options::default().width, |(width, _)| width * 100 / zoom);
    let (selection, is_pinned) = state.tooltip();
    let timelines = runs.iter().zip(&comparison.runs).enumerate().map(|(index, (loaded, diff))| {
        let symbols = if index + 1 == runs.len() { comparison.symbols } else { Symbols::default() };
        html! {
            <>
                if is_comparison {
                    <Outcome {language} loaded={loaded.clone()} diff={diff.clone()}
                        primary={(index > 0).then(|| runs[0].lock.clone())} dispatch={dispatch.clone()} />
                }
                <Timeline {language} theme={state.theme} {width} loaded={loaded.clone()} cursor={state.cursor.clone()}
                    {until} {index} differing={diff.differing.clone()} legend={is_comparison.then_some(symbols)}
                    viewport={state.viewport} {selection} {is_pinned} dispatch={dispatch.clone()} />
            </>
        }
    });
    html! {
        <>
            <div class="timelines" ref={frame} tabindex="0" role="group" aria-label={messages(language).timeline}>
                { for timelines }
            </div>
            { player(state, dispatch) }
        </>
    }
}

/// Returns the largest zoom, in percent, at which the timeline fits in a space of this many pixels.
fn fitting_zoom(scene: &Scene, options: &Options, (width, height): (u32, u32)) -> u32 {
    let mut zooms = (MIN_ZOOM..=(width * 100 / MIN_ENLARGED_WIDTH).max(100)).rev().step_by(3);
    let fits = |zoom: &u32| {
        let options = Options { width: width * 100 / zoom, ..options.clone() };
        (height_of(scene, &options) + 2) * i64::from(*zoom) <= i64::from(height) * 100
    };
    zooms.find(fits).unwrap_or(MIN_ZOOM)
}
