//! The timeline of a level so far and, beside it, that of the same attack after a repair.

use std::rc::Rc;

use locklab_core::checker::{Property, check};
use locklab_core::history::History;
use locklab_core::i18n::{Language, Text};
use locklab_core::teach::game::{LEVELS, Play, RepairResult, RepairedRun};
use locklab_core::time::{Span, Time};
use locklab_core::tr;
use locklab_core::view::svg::{Detail, Options, Spacing, StyleSheet, Symbols, Theme, svg_with_axis};
use locklab_core::view::{self, Axis, Highlight, Point};
use yew::{Html, Properties, component, html, use_node_ref};

use crate::components::size::use_size;

/// The axis grows by this much whenever the present reaches its end.
const AXIS_STEP: Span = Span::from_secs(6);
/// A wider frame enlarges the timelines.
const MAX_WIDTH: u32 = 1_100;
/// Two timelines in a narrower frame are above each other, as in `game.css`.
const MIN_SHARED_WIDTH: u32 = 600;

#[derive(PartialEq, Properties)]
pub struct PicturesProperties {
    pub language: Language,
    pub theme: Theme,
    pub play: Rc<Play>,
    pub repair: Option<Rc<RepairedRun>>,
}

/// How much of a run is drawn.
#[derive(Clone, Copy)]
enum Extent {
    /// The run is still going on.
    SoFar,
    /// All of it, with the violations of `goal`. Runs that are compared have the same `end`.
    Whole { goal: Property, end: Time },
}

#[component]
pub fn Pictures(PicturesProperties { language, theme, play, repair }: &PicturesProperties) -> Html {
    let frame = use_node_ref();
    let width = use_size(&frame, ()).map_or(MAX_WIDTH, |(width, _)| width.min(MAX_WIDTH));
    let options = Options {
        language: *language,
        theme: *theme,
        width: if repair.is_some() && width >= MIN_SHARED_WIDTH { width / 2 } else { width },
        style: StyleSheet::External,
        legend: Some(Symbols::default()),
        detail: Detail::Simple,
        spacing: Spacing::Compact,
        ..Options::default()
    };
    let finished = play.finished_history();
    let histories = [&finished].into_iter().chain(repair.as_ref().map(|run| &run.history));
    let end = histories.filter_map(|history| history.events.last()).map(|event| event.at).fold(Time::START, Time::max);
    let whole = Extent::Whole { goal: play.level.goal, end };
    html! {
        <div class="card level-pictures" ref={frame}>
            if let Some(repaired) = repair {
                <figure>
                    <figcaption><strong>{ tr!("Before the repair").in_language(*language).to_owned() }</strong></figcaption>
                    { timeline(&finished, whole, &options) }
                </figure>
                <figure class="repaired">
                    { caption(repaired, *language) }
                    { timeline(&repaired.history, whole, &Options { prefix: "repaired-".into(), ..options }) }
                </figure>
            } else if play.is_won() {
                <figure>{ timeline(&finished, whole, &options) }</figure>
            } else {
                <figure>{ timeline(&play.history(), Extent::SoFar, &options) }</figure>
            }
        </div>
    }
}

fn caption(run: &RepairedRun, language: Language) -> Html {
    let (class, result) = match run.result {
        RepairResult::StillBroken => ("verdict-error", tr!("✕ The same attack still works.")),
        RepairResult::Beaten => ("verdict-error", tr!("✕ Your attack beats this repair too.")),
        RepairResult::Stopped => ("verdict-ok", tr!("✓ This attack no longer reaches the goal.")),
        RepairResult::Inconclusive => ("verdict-warning", tr!("? Not every move could be repeated in this run.")),
    };
    let is_notable = |property: &Property| {
        LEVELS.iter().any(|level| level.goal == *property)
            || [Property::MutualExclusion, Property::NoLostUpdate].contains(property)
    };
    let others: Vec<Text> = run.report.violated().filter(is_notable).map(Property::violation).collect();
    let has_others = run.result == RepairResult::Stopped && !others.is_empty();
    let others = has_others.then(|| tr!("The run still has: {others}.", others));
    let localize = |text: Text| text.in_language(language).to_owned();
    html! {
        <figcaption {class} aria-live="polite">
            <strong>{ localize(result) }</strong>{ run.repair.note.in_language(language) }{ " " }{ others.map(localize) }
        </figcaption>
    }
}

fn timeline(history: &History, extent: Extent, options: &Options) -> Html {
    let mut highlights = Highlight::from_report(&check(history), &history.header);
    highlights.retain(|highlight| {
        highlight.property == Property::MutualExclusion
            || matches!(extent, Extent::Whole { goal, .. } if goal == highlight.property)
    });
    let mut scene = view::scene(history, highlights);
    scene.has_round_times = true;
    scene.bars.iter_mut().filter(|bar| bar.open).for_each(|bar| bar.label = Text::default());
    let now = Point { time: scene.end, event: history.events.len() as u32 - 1 };
    let (present, end) = match extent {
        Extent::SoFar => (Some(now), Time((now.time.0 + 1).next_multiple_of(AXIS_STEP.0))),
        Extent::Whole { end, .. } => (None, end),
    };
    let svg = svg_with_axis(&scene, &Axis::linear(&scene, end, 1), &Options { present, ..options.clone() });
    Html::from_html_unchecked(svg.into())
}
