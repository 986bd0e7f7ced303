//! Renders a scene as SVG, with lanes from top to bottom and time from left to right.
//!
//! The lock's servers are above the clients and the data is below them, so commands go up and writes go down.
//!
//! # Styling
//!
//! Each client has a color. Red is only for damage or a stuck lock, and green for a request that the store was right to
//! turn away. Faults and other violations, such as two holders, are gray. Shapes carry the same information: solid for
//! a critical section, outlined for a lease, hatched for a pause, and a cross for a rejection or lost message.
//!
//! Colors are CSS custom properties on the root class `locklab`. They follow `prefers-color-scheme` unless the `light`
//! or `dark` class is set, and are always light in print. There are no `style` attributes, so a page with a strict
//! content security policy can serve [`STYLE`] as a file.
//!
//! # Scripting
//!
//! - The root has the plot's `data-left` and `data-width`, in pixels.
//! - Each [`Element`] has an `id` such as `bar-3`, the class `element`, and `data-at` in microseconds.
//! - With [`Hover::Title`], it also has `data-x` (pixels from the plot's left edge) and the event indices `data-first`
//!   and `data-last`.
//! - The last group, of class `cursor-group`, contains a hidden `cursor` line at the plot's left edge.
//! - With [`Options::present`], what has not happened yet has the class `future`, which hides it.
//! - The elements of the events in [`Options::focus`] have the class `focus`. Others that have ended can have `past`.
//! - With a [`Zoom`], content that scrolls is in groups of class `moving`, clipped to the plot.
//!
//! With [`Hover::Page`], a script can play a finished picture by hiding what is later than a time `t`:
//!
//! - Whatever appears at some time has `data-at`, or is in a group that has it. A label inside a bar appears once the
//!   bar is long enough, and the head of a delayed message when it arrives.
//! - Whatever grows with time has the class `growing`, or is in a group that has it. Clip it at the position of `t`.
//! - If [`Options::mentioned`] includes the focus, no lane or label moves with the focus or with the present.

mod ambiguity;
mod badges;
mod bars;
mod captions;
mod differences;
mod emphasis;
mod exchanges;
mod findings;
mod frame;
mod geometry;
mod highlights;
mod labels;
mod layout;
mod legend;
mod marks;
mod present;
mod replications;
mod row_locks;
pub(crate) mod shapes;
#[cfg(test)]
mod tests;
mod time_left;
mod values;
mod zoom;

use std::collections::{BTreeMap, BTreeSet};

use self::emphasis::Emphasis;
pub(super) use self::exchanges::arrowhead;
pub(super) use self::geometry::fit_text;
pub use self::geometry::text_width;
use self::geometry::{Obstacles, Rect};
use self::labels::Label;
use self::layout::Layout;
pub use self::layout::Spacing;
pub use self::legend::Symbols;
pub use self::zoom::Zoom;
use locklab_history::time::{Span, Time};
use locklab_i18n::{Language, Text};

use crate::markup::Markup;
use crate::{Axis, AxisMode, Element, Focus, LaneId, LaneOwner, Point, Scene, Tone};

/// The timeline's style sheet.
pub const STYLE: &str = include_str!("style.css");

/// Rendering options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// The language of the labels.
    pub language: Language,
    /// A line shown above the timeline. Exports use [`Report::headline`](locklab_checker::Report::headline).
    pub headline: Option<Text>,
    /// The width in pixels, at least 200.
    pub width: u32,
    /// The scale of the time axis.
    pub axis: AxisMode,
    /// The color theme.
    pub theme: Theme,
    /// Whether to embed [`STYLE`].
    pub style: StyleSheet,
    /// A prefix for every id, so that several timelines can share a page.
    pub prefix: String,
    /// The part of the axis to draw, or `None` for all of it.
    pub zoom: Option<Zoom>,
    /// The source of tooltips.
    pub hover: Hover,
    /// Whether [`Detail::Full`] names the violations above the lanes.
    pub captions: bool,
    /// The symbols in the legend, or `None` for those that the scene uses.
    pub legend: Option<Symbols>,
    /// The earliest time at which the compared runs differ.
    pub first_difference: Option<Time>,
    /// Whether to label the time axis. Stacked timelines need that only once.
    pub tick_labels: bool,
    /// The height of the lanes.
    pub spacing: Spacing,
    /// The first point that has not happened yet, or `None` to show the whole run. It does not affect the layout.
    pub present: Option<Point>,
    /// Where to draw a fixed cursor, in pixels from the plot's left edge.
    pub cursor: Option<i64>,
    /// The least left edge of the plot in pixels, which aligns runs whose lanes have names of different lengths.
    pub min_left: i64,
    /// How much of the run to draw.
    pub detail: Detail,
    /// The indices of the events that the picture is about.
    pub focus: Vec<u32>,
    /// Whether to dim the elements that have ended and are not in focus. It needs both `focus` and `present`.
    pub dims_past: bool,
    /// The indices of the events that any picture of this run is about. They are drawn, and their labels come first.
    pub mentioned: Vec<u32>,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            language: Language::English,
            headline: None,
            width: 1_200,
            axis: AxisMode::Linear,
            theme: Theme::Auto,
            style: StyleSheet::Embedded,
            prefix: String::new(),
            zoom: None,
            hover: Hover::Title,
            captions: true,
            legend: None,
            first_difference: None,
            tick_labels: true,
            spacing: Spacing::Roomy,
            present: None,
            cursor: None,
            min_left: 0,
            detail: Detail::Full,
            focus: Vec::new(),
            dims_past: true,
            mentioned: Vec::new(),
        }
    }
}

/// A level of detail.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Detail {
    /// Every command and its reply.
    #[default]
    Full,
    /// Grants, faults, expiries, writes and violations, in plain words and round times.
    Simple,
}

/// A color theme.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Theme {
    /// Follows the system preference.
    #[default]
    Auto,
    /// Dark on light.
    Light,
    /// Light on dark.
    Dark,
}

impl Theme {
    /// Returns the classes of a root element with this theme.
    pub fn class(self) -> &'static str {
        match self {
            Theme::Auto => "locklab",
            Theme::Light => "locklab light",
            Theme::Dark => "locklab dark",
        }
    }
}

/// The location of the style sheet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum StyleSheet {
    /// Embedded in the SVG.
    #[default]
    Embedded,
    /// Supplied by the host page.
    External,
}

/// The source of tooltips.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Hover {
    /// Each element has an SVG `<title>`.
    #[default]
    Title,
    /// The host page provides tooltips.
    Page,
}

/// Draws a scene as one SVG element.
pub fn svg(scene: &Scene, options: &Options) -> String {
    svg_with_axis(scene, &Axis::new(scene, options.axis, 1), options)
}

/// Like [`svg`], but reuses a precomputed axis, which is resized to match `options`.
pub fn svg_with_axis(scene: &Scene, axis: &Axis, options: &Options) -> String {
    let mut renderer = Renderer::new(scene, axis, options);
    renderer.draw();
    renderer.out.finish()
}

/// Returns the image height in pixels.
pub fn height_of(scene: &Scene, options: &Options) -> i64 {
    Renderer::new(scene, &Axis::new(scene, options.axis, 1), options).height()
}

/// Returns the top and the bottom of the bars on each lane that is drawn, in pixels.
pub fn lanes_of(scene: &Scene, axis: &Axis, options: &Options) -> Vec<(LaneOwner, i64, i64)> {
    let lanes = Renderer::new(scene, axis, options).layout.lanes.into_iter();
    lanes.map(|bounds| (scene.lanes[usize::from(bounds.lane.0)].owner, bounds.bars, bounds.bars_end)).collect()
}

/// Returns the unzoomed axis, for converting between plot pixels and time.
pub fn axis_of(scene: &Scene, options: &Options) -> Axis {
    let (_, width) = layout::plot(scene, options);
    Axis::new(scene, options.axis, width as u32)
}

/// Returns the plot's left edge and width in pixels.
pub fn plot_of(scene: &Scene, options: &Options) -> (i64, i64) {
    layout::plot(scene, options)
}

struct Renderer<'s> {
    scene: &'s Scene,
    options: &'s Options,
    axis: Axis,
    /// The indices of the first and last events in the rendered range.
    event_range: (u32, u32),
    layout: Layout,
    /// See [`time_left::longest_lease`].
    longest_lease: Span,
    out: Markup,
    labels: Vec<Label>,
    obstacles: Obstacles,
    /// The hatched areas, on which an ordinary label would be illegible.
    hatching: Vec<Rect>,
    /// Whether the shapes and labels being drawn belong to the future, which is laid out but not shown.
    is_future: bool,
    /// The time at which the shapes and labels being drawn appear.
    appears_at: Time,
    /// Whether the shapes and labels being drawn are `mentioned`.
    is_mentioned: bool,
    /// The elements that show [`Options::focus`].
    focus: Focus<'s>,
    /// The elements that show [`Options::mentioned`] or the focus.
    mentioned: Focus<'s>,
    /// The emphasis of the shapes and labels being drawn.
    emphasis: Emphasis,
    /// Whether to omit details because the timeline is crowded.
    dense: bool,
    /// The rightmost pixel drawn for each kind of shape and pair of lanes.
    last_drawn: BTreeMap<(&'static str, LaneId, LaneId), i64>,
}

impl<'s> Renderer<'s> {
    fn new(scene: &'s Scene, axis: &Axis, options: &'s Options) -> Renderer<'s> {
        let (_, width) = layout::plot(scene, options);
        let mentioned = Focus::new(scene, &[&options.mentioned[..], &options.focus].concat());
        Renderer {
            scene,
            options,
            event_range: (0, 0),
            axis: axis.resized(options.zoom.map_or(width as u32, |zoom| zoom.axis_width)),
            layout: layout::layout(scene, options, &mentioned, &axis.resized(width as u32)),
            longest_lease: time_left::longest_lease(scene),
            out: Markup::default(),
            labels: Vec::new(),
            obstacles: Obstacles::default(),
            hatching: Vec::new(),
            is_future: false,
            appears_at: Time::START,
            is_mentioned: false,
            focus: Focus::new(scene, &options.focus),
            mentioned,
            emphasis: Emphasis::Normal,
            dense: false,
            last_drawn: BTreeMap::new(),
        }
    }
}

impl Renderer<'_> {
    fn draw(&mut self) {
        self.event_range = self.rendered_events();
        self.dense = self.is_dense();
        self.begin();
        self.lanes();
        self.open_plot();
        if let Some(offset) = self.options.cursor {
            self.cursor_line("cursor shown", offset);
        }
        self.ticks();
        self.values();
        self.highlights();
        // In a dense timeline, draw arrows first so that they do not hide the bars.
        if self.dense {
            self.exchanges();
        }
        self.bars();
        self.row_locks();
        self.folds();
        if !self.dense {
            self.exchanges();
        }
        self.replications();
        self.marks();
        self.first_difference();
        self.badges();
        self.findings();

        self.close_plot();
        self.lane_names();
        self.open_plot();
        self.place_labels();
        self.close_plot();
        self.legend();
        self.cursor();
    }

    fn x(&self, point: Point) -> i64 {
        self.layout.left + self.axis.x(point) - self.scroll_offset()
    }

    /// Returns the x coordinate of time `at`, before any of its events.
    fn x_at(&self, at: Time) -> i64 {
        self.layout.left + self.axis.start_of_time(at) - self.scroll_offset()
    }

    fn localize<'t>(&self, text: &'t Text) -> &'t str {
        text.in_language(self.options.language)
    }

    /// Returns whether to skip a shape because it ends within `gap` pixels of the previous one of its kind. If not,
    /// records it as drawn.
    fn is_merged(&mut self, kind: &'static str, lanes: (LaneId, LaneId), until: i64, gap: i64) -> bool {
        let last = self.last_drawn.entry((kind, lanes.0, lanes.1)).or_insert(i64::MIN / 2);
        let merged = until < *last + gap;
        if !merged {
            *last = until;
        }
        merged
    }

    /// Returns whether the viewport has more than one request per 8 pixels. A request to several nodes counts once.
    fn is_dense(&self) -> bool {
        let visible = self.layout.left..=self.layout.left + self.layout.width;
        let mut fans = BTreeSet::new();
        let drawn =
            (0..).map(Element::Exchange).zip(&self.scene.exchanges).filter(|(element, _)| self.is_drawn(*element));
        let distinct =
            drawn.map(|(_, exchange)| exchange).filter(|exchange| exchange.fan.is_none_or(|fan| fans.insert(fan)));
        let anchors = distinct.map(|exchange| exchange.anchor());
        let shown =
            anchors.filter(|anchor| self.may_be_visible(*anchor, *anchor) && visible.contains(&self.x(*anchor)));
        shown.count() as i64 * 8 > self.layout.width
    }

    /// Opens an element's group and adds its tooltip.
    fn group(&mut self, element: Element, class: &str, first: Point, last: Point) {
        let id = format!("{}{element}", self.options.prefix);
        self.emphasize(|focus| focus.contains(element), self.has_happened(last));
        let class = format!("element {class}{}{}", self.emphasis.class(), self.future_class());
        if self.options.hover == Hover::Page {
            return self.out.open_collapsible(&[("id", &id), ("class", &class), ("data-at", &first.time.0)]);
        }
        let x = self.x(first) - self.layout.left;
        let attributes: [(&str, &dyn std::fmt::Display); 6] = [
            ("id", &id),
            ("class", &class),
            ("data-x", &x),
            ("data-at", &first.time.0),
            ("data-first", &first.event),
            ("data-last", &last.event),
        ];
        self.out.open("g", &attributes);
        let description = self.localize(self.scene.description(element));
        self.title(&format!("{}  {description}", first.time));
    }

    /// Adds a tooltip to the open element, unless the host page provides them.
    fn title(&mut self, description: &str) {
        if self.options.hover == Hover::Title {
            self.out.text("title", &[], description);
        }
    }

    /// Returns the color class of a lane's owner.
    fn lane_class(&self, lane: LaneId) -> String {
        tone_class(match self.scene.lanes[usize::from(lane.0)].owner {
            LaneOwner::Client(client) => Tone::Client(client),
            LaneOwner::Faults
            | LaneOwner::Lock(_)
            | LaneOwner::Node(_)
            | LaneOwner::Resource(_)
            | LaneOwner::ThirdParty => Tone::Plain,
        })
    }
}

/// Returns the CSS class that colors the client with this index. [`STYLE`] has six colors, which then repeat.
pub fn client_class(index: usize) -> String {
    format!("client-{}", index % 6)
}

/// Returns the CSS class that gives a tone its color.
pub fn tone_class(tone: Tone) -> String {
    match tone {
        Tone::Plain => "plain".into(),
        Tone::Client(client) => client_class(client.0.into()),
        Tone::Fault => "fault".into(),
        Tone::Violation => "broken".into(),
        Tone::Rejected => "rejected".into(),
    }
}

/// Returns the SVG path of a cross that is `size` pixels wide and centered on `(x, y)`.
pub(super) fn cross(x: i64, y: i64, size: i64) -> String {
    format!("M{},{} l{size},{size} m0,-{size} l-{size},{size}", x - size / 2, y - size / 2)
}
