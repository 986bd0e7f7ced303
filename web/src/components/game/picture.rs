//! The timeline of a level so far and, beside it, that of the same attack after a repair.

use std::rc::Rc;

use locklab_core::checker::{Property, check};
use locklab_core::history::History;
use locklab_core::i18n::{Language, Text};
use locklab_core::teach::game::{LEVELS, Play, Repair, RepairResult, RepairedRun};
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
    pub repair: Option<usize>,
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
    let (goal, repair) = (play.level.goal, repair.map(|index| &play.level.repairs[index]));
    html! {
        <div class="card level-pictures" ref={frame}>
            if let Some((repair, repaired)) = repair.map(|repair| (repair, repair.run(play))) {
                <figure>
                    <figcaption><strong>{ tr!("Before the repair").in_language(*language).to_owned() }</strong></figcaption>
                    { timeline(&play.finished_history(), Some(goal), &options) }
                </figure>
                <figure class="repaired">
                    { caption(repair, &repaired, *language) }
                    { timeline(&repaired.history, Some(goal), &Options { prefix: "repaired-".into(), ..options }) }
                </figure>
            } else if play.is_won() {
                <figure>{ timeline(&play.finished_history(), Some(goal), &options) }</figure>
            } else {
                <figure>{ timeline(&play.history(), None, &options) }</figure>
            }
        </div>
    }
}

fn caption(repair: &Repair, run: &RepairedRun, language: Language) -> Html {
    let (class, result) = match run.result {
        RepairResult::StillBroken => ("verdict-error", tr!("✕ The same attack still works.")),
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
            <strong>{ localize(result) }</strong>{ repair.note.in_language(language) }{ " " }{ others.map(localize) }
        </figcaption>
    }
}

/// Draws a finished run with the violations of its `goal` or, without one, a run that is still going on.
fn timeline(history: &History, goal: Option<Property>, options: &Options) -> Html {
    let mut highlights = Highlight::from_report(&check(history), &history.header);
    highlights.retain(|highlight| highlight.property == Property::MutualExclusion || Some(highlight.property) == goal);
    let mut scene = view::scene(history, highlights);
    scene.has_round_times = true;
    scene.bars.iter_mut().filter(|bar| bar.open).for_each(|bar| bar.label = Text::default());
    let present = goal.is_none().then_some(Point { time: scene.end, event: history.events.len() as u32 - 1 });
    let end = present.map_or(scene.end, |now| Time((now.time.0 + 1).next_multiple_of(AXIS_STEP.0)));
    let svg = svg_with_axis(&scene, &Axis::linear(&scene, end, 1), &Options { present, ..options.clone() });
    Html::from_html_unchecked(svg.into())
}
