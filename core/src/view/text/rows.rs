//! Flattens a scene into timeline rows.

use super::Style;
use crate::history::LossReason;
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;
use crate::view::scene::loss;
use crate::view::{
    Bar, BarKind, Element, Exchange, ExchangeTarget, Fold, LaneId, MarkKind, Point, Scene, Tone, Weight, Whose,
};

/// A message with more latency than this gets separate rows for sending and arrival.
const SLOW: Span = Span::from_millis(50);

/// One entry of the timeline, which may wrap onto several lines.
pub(in crate::view) struct Row {
    pub at: Point,
    /// The lanes show their state after the event with this index.
    pub state: u32,
    pub arrow: Option<Arrow>,
    pub words: Text,
    pub style: Style,
}

/// A message between two lanes.
pub(in crate::view) struct Arrow {
    pub client: LaneId,
    /// The lane of the server or resource.
    pub server: LaneId,
    pub way: Way,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::view) enum Way {
    /// A request that reaches a server.
    There,
    /// A request that reaches the resource, with the symbol for its result.
    Resource(char),
    /// A request that is still in flight.
    Leaves,
    /// A request that never arrives.
    Dies,
    /// A delayed reply.
    Back,
}

/// Returns all rows in event order.
pub(in crate::view) fn rows(scene: &Scene) -> Vec<Row> {
    let mut rows = Vec::new();
    for (index, exchange) in scene.exchanges.iter().enumerate() {
        exchange_rows(scene, Element::Exchange(index as u32), exchange, &mut rows);
    }
    for fold in &scene.folds {
        rows.push(plain(fold.from, fold.words.clone(), Style::Faint));
    }
    for mark in scene.marks.iter().filter(|mark| mark.weight > Weight::Quiet) {
        rows.push(plain(mark.at, mark.words.clone(), mark_style(mark.tone)));
    }
    // Hide work between folded resource requests.
    let is_folded = |bar: &Bar| {
        let resource = |fold: &Fold| scene.lanes[usize::from(fold.server.0)].whose == Whose::Resource;
        let within = |fold: &Fold| fold.from.event < bar.from.event && bar.from.event <= fold.until.event;
        scene.folds.iter().any(|fold| fold.client == bar.lane && resource(fold) && within(fold))
    };
    for bar in scene
        .bars
        .iter()
        .filter(|bar| !is_folded(bar))
        .filter(|bar| bar.kind == BarKind::Work || (bar.kind == BarKind::ClockOff && !stepped(scene, bar.from)))
    {
        rows.push(plain(bar.from, bar.words.clone(), mark_style(bar.tone)));
    }
    for highlight in &scene.highlights {
        rows.push(plain(highlight.begins(scene), highlight.words.clone(), Style::Broken));
    }
    rows.sort_by_key(|row| (row.at.event, row.style == Style::Broken));
    // In a live run, a violation can start just before the event that reveals it. Keep row times monotonic.
    let mut latest = Time::START;
    for row in &mut rows {
        latest = latest.max(row.at.at);
        row.at.at = latest;
    }
    rows
}

fn plain(at: Point, words: Text, style: Style) -> Row {
    Row { at, state: at.event, arrow: None, words, style }
}

fn mark_style(tone: Tone) -> Style {
    match tone {
        Tone::Plain => Style::Plain,
        Tone::Client(client) => Style::Client(client),
        Tone::Fault => Style::Fault,
        Tone::Broken => Style::Broken,
        Tone::Refused => Style::Refused,
    }
}

/// Returns whether a clock fault at the same time already has a row.
fn stepped(scene: &Scene, at: Point) -> bool {
    scene.marks.iter().any(|mark| mark.kind == MarkKind::ClockStep && mark.at.at == at.at)
}

/// Adds a row for an exchange, plus one for each slow leg.
fn exchange_rows(scene: &Scene, element: Element, exchange: &Exchange, rows: &mut Vec<Row>) {
    let style = mark_style(exchange.tone);
    let (client, server) = (exchange.client, exchange.server);
    let told_at = exchange.told_at();
    let row = |at: Point, way, words| Row {
        at,
        state: scene.settled(element, at),
        arrow: Some(Arrow { client, server, way }),
        words,
        style,
    };
    let (words, name) = (with_effects(&exchange.words, exchange), &scene.lanes[usize::from(client.0)].name);
    let Some(executed) = exchange.executed else {
        let late = exchange.missed.filter(|(point, _)| point.at.since(exchange.sent.at) > SLOW);
        match late {
            None => rows.push(row(exchange.sent, Way::Dies, words)),
            Some((missed, why)) => {
                let way = if why == LossReason::TimedOut { Way::Leaves } else { Way::Dies };
                rows.push(row(exchange.sent, way, asks(exchange, name, scene)));
                rows.push(plain(missed, words, style));
            }
        }
        return;
    };
    let way = arrival(exchange);
    let is_late = |point: Option<Point>| point.is_none_or(|point| point.at.since(executed.at) > SLOW);
    // The reply to a blocking command gets its own row when it arrives.
    let words = match &exchange.waits {
        Some(waits) if is_late(exchange.heard.or(exchange.missed.map(|(point, _)| point))) => {
            with_effects(waits, exchange)
        }
        _ => words,
    };
    if executed.at.since(exchange.sent.at) > SLOW {
        rows.push(row(exchange.sent, Way::Leaves, asks(exchange, name, scene)));
    }
    rows.push(row(told_at, way, words));
    if let Some((missed, why)) = exchange.missed.filter(|(point, _)| point.at.since(executed.at) > SLOW) {
        let why = loss(why);
        let words = tr!("{name}: {why} ({label})", "{name}：{why}（{label}）", name, why, label = exchange.label);
        rows.push(plain(missed, words, style));
    } else if let Some(heard) = exchange.heard.filter(|point| point.at.since(executed.at) > SLOW) {
        let answer = exchange.answer.clone().unwrap_or_default();
        let words = tr!(
            "{name} receives the reply to {label}: {answer}",
            "{name} 收到 {label} 的回复：{answer}",
            name,
            label = exchange.label,
            answer
        );
        rows.push(row(heard, Way::Back, words));
    }
}

fn asks(exchange: &Exchange, name: &Text, scene: &Scene) -> Text {
    let server = &scene.lanes[usize::from(exchange.server.0)].name;
    tr!("{name} sends {asked} to {server}", "{name} 向 {server} 发出 {asked}", name, asked = exchange.asked, server)
}

/// Appends the exchange's immediate effects to `description`.
fn with_effects(told: &Text, exchange: &Exchange) -> Text {
    exchange.effects.iter().fold(told.clone(), |text, effect| tr!("{text}; {effect}", "{text}；{effect}", text, effect))
}

fn arrival(exchange: &Exchange) -> Way {
    match exchange.target {
        ExchangeTarget::Service(_) => Way::There,
        ExchangeTarget::Reading if exchange.tone == Tone::Refused => Way::Resource('x'),
        ExchangeTarget::Reading => Way::Resource('o'),
        ExchangeTarget::Changing(Some(false)) => Way::Resource('x'),
        ExchangeTarget::Changing(_) => Way::Resource('●'),
    }
}
//@ SLOW SLOW_LATENCY, Way ArrowKind, way kind, There Delivered, Leaves InFlight, Dies Lost, Back Reply, stepped has_clock_mark, told_at anchor, told description, asks describe_send, asked request, answer reply, heard received, missed failed_at, waits blocked, why reason
//@ words description
