//! The timelines of the primary and compared runs, with a shared axis, cursor, legend and playback controls.

use std::rc::Rc;

use locklab_core::view::svg::{Options, Spacing, Symbols, height_of, plot_of};
use locklab_core::view::{AxisMode, Scene};
use yew::{Callback, Html, Properties, classes, component, html, use_effect_with, use_memo, use_node_ref};

use super::player::player;
use super::run::Outcome;
use super::size::use_size;
use super::timeline::{Compared, Timeline};
use crate::browser;
use crate::messages::messages;
use crate::state::{Action, Comparison, LoadedRun, State, View};

/// A timeline is enlarged only while this many pixels remain for its layout.
const MIN_ENLARGED_WIDTH: u32 = 700;

/// Below this width in pixels, the page scrolls and the timelines have no frame of fixed height.
const MIN_FRAMED_WIDTH: u32 = 600;

/// The approximate heights, in pixels, of a compared run's heading and of the axis and legend that all runs share.
const HEADING_HEIGHT: u32 = 40;
const FOOTER_HEIGHT: u32 = 64;

/// A timeline with more lanes than this needs most of a small screen.
const MAX_SHORT_LANES: usize = 6;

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
    // The text of a slide, and its size, determine how much room is left.
    let slide = state.presentation.as_ref().map(|shown| (shown.index, state.lessons.uses_large_text));
    let size = use_size(&frame, (runs.clone(), language, slide));
    let scenes: Vec<&Scene> = runs.iter().filter_map(|loaded| Some(&loaded.run().ok()?.scene)).collect();
    let is_tall = scenes.iter().any(|scene| scene.lanes.len() > MAX_SHORT_LANES);
    // Only these views have a frame of fixed height, which compared runs share.
    let space = size.filter(|_| matches!(state.view, View::Run | View::Lessons)).map(|(width, height)| {
        let shared = height.saturating_sub(FOOTER_HEIGHT + HEADING_HEIGHT * runs.len() as u32);
        (width, if is_comparison { shared } else { height })
    });
    let axis = if until.is_some() { AxisMode::Linear } else { AxisMode::Adaptive };
    let (zoom, spacing) = *use_memo((runs.clone(), space, language, axis), |_| {
        let (is_alone, legend) = (!is_comparison, is_comparison.then(Symbols::default));
        let options =
            Options { language, axis, legend, captions: is_alone, tick_labels: is_alone, ..Options::default() };
        match space {
            Some(space) if space.0 >= MIN_FRAMED_WIDTH => fit(&scenes, &options, space),
            Some(_) if is_tall => (100, Spacing::Compact),
            _ => (100, Spacing::Roomy),
        }
    });
    use_effect_with((frame.clone(), zoom), |(frame, zoom)| {
        frame.cast().into_iter().for_each(|frame| browser::timeline::set_zoom(&frame, *zoom));
    });
    let width = size.map_or(Options::default().width, |(width, _)| width * 100 / zoom);
    let (selection, is_pinned) = state.tooltip();
    let options = Options { language, width, ..Options::default() };
    let left = scenes.iter().filter(|_| is_comparison).map(|scene| plot_of(scene, &options).0).max().unwrap_or(0);
    let timelines = runs.iter().zip(&comparison.runs).enumerate().map(|(index, (loaded, diff))| {
        let is_last = index + 1 == runs.len();
        let compared = is_comparison.then(|| Compared {
            differing: diff.differing.clone(),
            first_difference: comparison.first_difference(),
            legend: is_last.then_some(comparison.symbols),
            left,
        });
        html! {
            <>
                if is_comparison {
                    <Outcome {language} loaded={loaded.clone()} diff={diff.clone()}
                        primary={(index > 0).then(|| runs[0].lock.clone())} dispatch={dispatch.clone()} />
                }
                <Timeline {language} theme={state.theme} {width} loaded={loaded.clone()} cursor={state.cursor.clone()}
                    {until} {index} {compared} {spacing} hides_future={state.hides_future()}
                    viewport={state.viewport} {selection} {is_pinned} dispatch={dispatch.clone()} />
            </>
        }
    });
    let class = classes!("timelines", is_tall.then_some("is-tall"), state.hides_future().then_some("hides-future"));
    html! {
        <>
            <div {class} ref={frame} tabindex="0" role="group" aria-label={messages(language).timeline}>
                { for timelines }
            </div>
            { player(state, dispatch) }
        </>
    }
}

/// Returns the largest zoom, in percent, and the spacing at which the timelines fit in a space of this many pixels.
///
/// Text never shrinks: a timeline that is too high even when compact scrolls.
fn fit(scenes: &[&Scene], options: &Options, (width, height): (u32, u32)) -> (u32, Spacing) {
    let largest_zoom = |spacing| {
        let fits = |zoom: &u32| {
            let options = Options { width: width * 100 / zoom, spacing, ..options.clone() };
            let needed: i64 = scenes.iter().map(|scene| height_of(scene, &options) + 2).sum();
            needed * i64::from(*zoom) <= i64::from(height) * 100
        };
        let zooms = (100..=(width * 100 / MIN_ENLARGED_WIDTH).max(100)).step_by(3);
        Some((zooms.take_while(fits).last()?, spacing))
    };
    largest_zoom(Spacing::Roomy).or_else(|| largest_zoom(Spacing::Compact)).unwrap_or((100, Spacing::Compact))
}
