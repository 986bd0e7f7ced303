//! Draws the tracks of a ladder's rows, their axis and the samples of the legend. All sizes are in pixels.

use std::collections::BTreeSet;
use std::ops::Range;

use locklab_history::time::Time;
use locklab_i18n::{Language, Localize, tr};

use super::sketch::{Item, LAST_CLIENT, Symbol, Track};
use super::{Ladder, LadderRow, position, ticks};
use crate::MarkKind;
use crate::markup::Markup;
use crate::svg::shapes::{self, ResultShape};
use crate::svg::{arrowhead, client_class, fit_text, text_width, tone_class};

pub(super) const AXIS_HEIGHT: i64 = 18;
const FONT_SIZE: i64 = 11;
/// The tracks share this height, unless they would be too thin for their labels.
const ROW_HEIGHT: i64 = 48;
const MIN_TRACK_HEIGHT: i64 = 13;
const MAX_TRACK_HEIGHT: i64 = 16;
/// The room after the last event, for its label.
const LABEL_ROOM: i64 = 116;
/// The distance from an instant to its label.
const LABEL_GAP: i64 = 11;
const TICK_SPACING: i64 = 50;

/// The layout that all rows share.
pub(super) struct Plot {
    language: Language,
    /// Each track with its name.
    tracks: Vec<(Track, String)>,
    track_height: i64,
    left: i64,
    width: i64,
    /// The time of the last event.
    end: Time,
}

/// Where an item is drawn.
pub(super) struct Place {
    pub x: Range<i64>,
    /// The middle of its track.
    pub y: i64,
    /// How far a bar reaches above and below `y`.
    pub radius: i64,
    /// The bottom edges of the key's track and of the last track.
    pub key_bottom: i64,
    pub bottom: i64,
}

impl Plot {
    pub fn new(ladder: &Ladder, language: Language, width: i64) -> Plot {
        let clients = ladder.rows.iter().map(|row| &row.clients[..]).max_by_key(|names| names.len()).unwrap_or(&[]);
        let tracks: BTreeSet<Track> = ladder.items().map(|item| item.track).chain([Track::Key(0)]).collect();
        let tracks: Vec<_> = tracks
            .into_iter()
            .map(|track| (track, fit_text(&track_name(track, clients, language), FONT_SIZE, width / 6)))
            .collect();
        let times = ladder.items().flat_map(|item| [item.from, item.until]).filter(|time| *time != Time::NEVER);
        Plot {
            language,
            track_height: (ROW_HEIGHT / tracks.len() as i64).clamp(MIN_TRACK_HEIGHT, MAX_TRACK_HEIGHT),
            left: tracks.iter().map(|(_, name)| text_width(name, FONT_SIZE)).max().unwrap_or(0) + 8,
            tracks,
            width,
            end: times.max().filter(|end| *end > Time::START).unwrap_or_else(|| ladder.end()),
        }
    }

    pub fn row_height(&self) -> i64 {
        self.tracks.len() as i64 * self.track_height
    }

    /// Draws a row. `prefix` is that of the [hatch pattern](shapes::hatch_pattern).
    pub fn row(&self, out: &mut Markup, row: &LadderRow, prefix: &str) {
        for (track, name) in &self.tracks {
            let y = self.y(*track);
            let tone = if let Track::Client(client) = track { client_class(client.0.into()) } else { "plain".into() };
            out.text(
                "text",
                &[("class", &format!("track-name {tone}")), ("x", &(self.left - 7)), ("y", &(y + 4))],
                name,
            );
            if let Track::Key(_) = track {
                bar(out, "track", &self.place(*track, self.left..self.width));
            }
        }
        // Of the items that would look the same, as in a long run, only the first is drawn.
        let mut drawn = BTreeSet::new();
        for item in &row.items {
            let x = self.extent(item);
            if drawn.insert((item.symbol, item.track, x.start / 2, x.end / 2)) {
                symbol(out, item, &self.place(item.track, x), prefix);
            }
        }
        for (track, _) in &self.tracks {
            self.labels(out, &row.items.iter().filter(|item| item.track == *track).collect::<Vec<_>>());
        }
    }

    /// Labels the items of one track, as far as there is room.
    fn labels(&self, out: &mut Markup, items: &[&Item]) {
        let mut taken: Vec<Range<i64>> = Vec::new();
        for (index, item) in items.iter().enumerate().rev() {
            // What damage or a failover covers, such as the write that did it, needs no label of its own.
            let is_covered = items[index + 1..].iter().any(|other| other.from == item.from && covers(other, item));
            let texts = item.labels.iter().filter(|_| !is_covered).map(|label| label.in_language(self.language));
            let mut candidates =
                texts.flat_map(|text| self.label_places(item, text, &taken).into_iter().map(move |x| (text, x)));
            let found = candidates.find(|(_, x)| {
                let shapes = items.iter().filter_map(|other| self.obstacle(other, item));
                !taken.iter().cloned().chain(shapes).any(|other| other.start < x.end && x.start < other.end)
            });
            if let Some((text, x)) = found {
                label(out, item, text, &self.place(item.track, x.clone()));
                taken.push(x);
            }
        }
    }

    /// Returns the possible places of a label, best first: inside an interval, or beside an instant.
    fn label_places(&self, item: &Item, text: &str, taken: &[Range<i64>]) -> Vec<Range<i64>> {
        let Range { start, end } = self.extent(item);
        let width = if badge_class(item).is_some() { shapes::badge_width(text) } else { text_width(text, FONT_SIZE) };
        let after = start + LABEL_GAP;
        let (lefts, limit) = match item.symbol {
            Symbol::Remark => (vec![start + 4], self.width),
            Symbol::Lease | Symbol::Stuck | Symbol::Work => (vec![start + 3, start + 8], end),
            Symbol::Waiting | Symbol::Pause | Symbol::Overlap => (vec![after], end - 4),
            Symbol::Delay => (vec![((start + end - width) / 2).max(start), (end - width - 6).max(start)], end),
            // After the marker, the label would seem to name the next lease.
            Symbol::Mark(MarkKind::Expired) => (vec![start - 4 - width], self.width),
            Symbol::Mark(_) | Symbol::Release | Symbol::Result(_) => {
                let simultaneous = taken.iter().filter(|other| other.start == after).map(|other| other.end + LABEL_GAP);
                // Damage and writes must be named, even on top of their client's bar.
                let must_be_named = matches!(item.symbol, Symbol::Result(ResultShape::Damage | ResultShape::Write));
                let before = must_be_named.then_some(start - LABEL_GAP - width);
                ([after].into_iter().chain(simultaneous).chain(before).collect(), self.width)
            }
        };
        lefts.into_iter().map(|left| left..left + width).filter(|x| self.left <= x.start && x.end <= limit).collect()
    }

    /// Returns the part of `other` that the label of `item` must not cover.
    fn obstacle(&self, other: &Item, item: &Item) -> Option<Range<i64>> {
        let x = self.extent(other);
        match other.symbol {
            _ if badge_class(item).is_some() || item.symbol == Symbol::Pause => None,
            Symbol::Mark(_) | Symbol::Release | Symbol::Result(_) => Some(x.start - 4..x.start + 4),
            Symbol::Lease => Some(x.end..x.end + 1),
            // A write's label has its own background, which must not hide where the work ends.
            Symbol::Work | Symbol::Pause if item.symbol == Symbol::Result(ResultShape::Write) => Some(x.end - 1..x.end),
            Symbol::Work | Symbol::Pause if other.symbol != item.symbol => Some(x),
            _ => None,
        }
    }

    pub fn axis(&self, out: &mut Markup) {
        out.open("g", &[("class", &"axis")]);
        for time in ticks(self.end, (self.length() / TICK_SPACING).max(1) as usize) {
            let x = self.x(time);
            out.leaf("line", &[("x1", &x), ("x2", &x), ("y1", &0), ("y2", &4)]);
            out.text("text", &[("x", &x), ("y", &(AXIS_HEIGHT - 3))], &time.localize(self.language));
        }
        out.close();
    }

    fn place(&self, track: Track, x: Range<i64>) -> Place {
        let radius = (self.track_height - 1) / 2;
        Place { x, y: self.y(track), radius, key_bottom: self.y(Track::Key(0)) + radius, bottom: self.row_height() }
    }

    fn extent(&self, item: &Item) -> Range<i64> {
        let start = self.x(item.from);
        start..if item.until == Time::NEVER { self.width } else { self.x(item.until).max(start + 2) }
    }

    fn length(&self) -> i64 {
        self.width - self.left - LABEL_ROOM
    }

    fn x(&self, time: Time) -> i64 {
        self.left + position(time, self.end, self.length() as usize) as i64
    }

    fn y(&self, track: Track) -> i64 {
        self.tracks.partition_point(|(other, _)| *other < track) as i64 * self.track_height + self.track_height / 2
    }
}

fn track_name(track: Track, clients: &[String], language: Language) -> String {
    match track {
        Track::Faults => String::new(),
        Track::Key(_) => tr!("track" => "key").localize(language),
        Track::Client(LAST_CLIENT) if clients.len() > usize::from(LAST_CLIENT.0) + 1 => "…".to_owned(),
        Track::Client(client) => clients[usize::from(client.0)].clone(),
    }
}

/// Returns whether `upper` takes the place of `lower` if they begin together.
fn covers(upper: &Item, lower: &Item) -> bool {
    let are_results = matches!((upper.symbol, lower.symbol), (Symbol::Result(_), Symbol::Result(_)));
    !upper.labels.is_empty() && (are_results || upper.symbol == lower.symbol)
}

fn badge_class(item: &Item) -> Option<&'static str> {
    match item.symbol {
        Symbol::Result(ResultShape::Damage) => Some("broken"),
        Symbol::Result(ResultShape::Rescue) => Some("saved"),
        _ => None,
    }
}

/// Draws an item without its label.
pub(super) fn symbol(out: &mut Markup, item: &Item, place: &Place, prefix: &str) {
    let Place { x: Range { start, end }, y, radius, .. } = *place;
    let class = match item.symbol {
        Symbol::Mark(_) => "mark",
        Symbol::Overlap => "highlight",
        Symbol::Delay | Symbol::Release => "exchange",
        _ => "",
    };
    out.open("g", &[("class", &format!("{class} {}", tone_class(item.tone)))]);
    match item.symbol {
        Symbol::Remark => {}
        Symbol::Lease => bar(out, "lease", place),
        Symbol::Stuck | Symbol::Work => bar(out, "section", place),
        Symbol::Pause => {
            out.open("g", &[("fill", &format!("url(#{prefix}hatch)"))]);
            bar(out, "paused", place);
            out.close();
        }
        Symbol::Waiting => path(out, "waiting", &format!("M{start},{y} H{end}")),
        Symbol::Delay => path(out, "reply", &format!("M{start},{y} H{end}")),
        Symbol::Overlap => path(
            out,
            "overlap",
            &format!("M{0},{1} H{2} V{3} H{0} Z", start - 2, y - radius - 1, end + 2, place.bottom + 1),
        ),
        Symbol::Release => {
            let (tail, tip) = ((start, y + 3), (start, place.key_bottom - 2));
            path(out, "request", &format!("M{start},{} V{}", tail.1, tip.1));
            path(out, "head", &arrowhead(tail, tip));
        }
        Symbol::Mark(kind) => shapes::mark(out, kind, start, y, y - radius - 1, y + radius + 1),
        Symbol::Result(shape) => shapes::result(out, shape, start, y),
    }
    out.close();
}

fn label(out: &mut Markup, item: &Item, text: &str, place: &Place) {
    let Place { x: Range { start, end }, y, .. } = *place;
    if let Some(class) = badge_class(item) {
        return shapes::badge(out, class, text, start.midpoint(end), y);
    }
    if matches!(item.symbol, Symbol::Pause | Symbol::Waiting | Symbol::Delay | Symbol::Result(_)) {
        bar(out, "paper", &Place { x: start - 3..end + 1, radius: 6, ..*place });
    }
    let class = match item.symbol {
        Symbol::Work | Symbol::Stuck => "on-bar",
        Symbol::Remark | Symbol::Waiting => "quiet",
        Symbol::Mark(MarkKind::Fault) | Symbol::Release | Symbol::Result(_) => "strong",
        _ => "",
    };
    out.text("text", &[("class", &format!("item-label {class}")), ("x", &start), ("y", &(y + 4))], text);
}

fn bar(out: &mut Markup, class: &str, Place { x, y, radius, .. }: &Place) {
    let (top, width, height) = (y - radius, x.end - x.start, 2 * radius);
    out.leaf(
        "rect",
        &[("class", &class), ("x", &x.start), ("y", &top), ("width", &width), ("height", &height), ("rx", &2)],
    );
}

fn path(out: &mut Markup, class: &str, outline: &str) {
    out.leaf("path", &[("class", &class), ("d", &outline)]);
}
