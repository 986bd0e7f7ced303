//! Draws each exchange, a request with its reply, as arrows.
//!
//! A [`Fan`](crate::Fan) is one request sent to several nodes: its arrows start at one point and share a label. A
//! *stack* is one client's requests that are drawn on top of each other: they share a label that lists them in order.

use std::collections::{BTreeMap, BTreeSet};

use locklab_history::LossReason;
use locklab_history::time::Time;

use super::Renderer;
use super::ambiguity::Anchor;
use super::geometry::Rect;
use super::labels::Priority;
use super::shapes::{self, ResultShape};
use crate::{Element, Exchange, ExchangeTarget, LaneId, Point};

/// The distance in pixels from a server to a lost-message marker. Keeps the marker off other clients' lanes.
const LOST_MARKER_OFFSET: i64 = 10;

/// The distance in pixels at which a request stops short of the marker of its result.
const MARKER_RADIUS: i64 = 6;

/// The number of simultaneous requests that one label names.
const MAX_STACKED: usize = 3;

impl Renderer<'_> {
    pub(super) fn exchanges(&mut self) {
        self.out.open("g", &[("class", &if self.dense { "exchanges dense" } else { "exchanges" })]);
        let scene = self.scene;
        let mut labelled_fans = BTreeSet::new();
        // Of each fan, only the first exchange that is drawn joins a stack.
        let mut stacks: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        // Draw rejections last, so that the marker of a retry cannot cover them.
        let mut exchanges: Vec<(usize, &Exchange)> = scene.exchanges.iter().enumerate().collect();
        exchanges.sort_by_key(|(_, exchange)| exchange.is_rejected());
        for (index, exchange) in exchanges {
            if self.may_be_visible(exchange.sent, exchange.last())
                && self.is_drawn(Element::Exchange(index as u32))
                && let Some((sent, executed)) = self.exchange(Element::Exchange(index as u32), exchange)
                && exchange.fan.is_none_or(|fan| labelled_fans.insert(fan))
            {
                let (lane, x) =
                    if exchange.is_command() { (exchange.client, sent) } else { (exchange.server, executed) };
                stacks.entry((exchange.client, lane, x)).or_default().push(index);
            }
        }
        // Group the stacks whose labels compete for space: each client's commands, and each resource's requests.
        let mut rows: BTreeMap<(bool, LaneId), Vec<_>> = BTreeMap::new();
        for ((client, lane, x), mut stack) in stacks {
            stack.sort_unstable();
            // The resources come first.
            rows.entry((lane == client, lane)).or_default().push((x, stack));
        }
        for mut row in rows.into_values() {
            row.sort_unstable();
            for (index, (x, stack)) in row.iter().enumerate() {
                let previous = row[..index].last().map(|(x, _)| *x);
                let next = row.get(index + 1).map(|(x, _)| *x);
                self.stack_label(stack, Anchor { previous, x: *x, next });
            }
        }
        self.out.close();
    }

    /// Draws an exchange if it is visible. Returns the x coordinates at which its request starts and ends.
    fn exchange(&mut self, element: Element, exchange: &Exchange) -> Option<(i64, i64)> {
        let (client, server) = (self.layout.bounds(exchange.client)?, self.layout.bounds(exchange.server)?);
        // `start` and `end` are the request's y coordinates. `sent`, `executed` and `last` are x coordinates.
        let start = client.bars + client.bar_height;
        let end = match exchange.target {
            ExchangeTarget::Service(_) if exchange.fan.is_some() => server.middle + 4,
            ExchangeTarget::Service(_) => server.bars,
            ExchangeTarget::Read
            | ExchangeTarget::Write(_)
            | ExchangeTarget::Deduplicated
            | ExchangeTarget::Transaction => server.middle,
        };
        let sent = self.x(exchange.sent);
        let executed = exchange.executed.map_or(sent, |point| self.x(point));
        let last = self.x(exchange.last());
        let sent = match exchange.fan.map(|fan| self.scene.fans[fan as usize].sent) {
            Some(first) if first.time == exchange.sent.time => self.x(first),
            // Draw a request without latency as a vertical line.
            _ if exchange.anchor().time == exchange.sent.time => executed,
            _ => sent,
        };
        let kind = match exchange.target {
            ExchangeTarget::Write(Some(false)) => "rejection",
            ExchangeTarget::Write(_) => "write",
            ExchangeTarget::Read => "read",
            ExchangeTarget::Deduplicated => "deduplicated",
            ExchangeTarget::Transaction => "transaction",
            ExchangeTarget::Service(_) => "request",
        };
        if !self.is_visible(sent, last)
            || (self.dense && self.is_merged(kind, (exchange.client, exchange.server), executed, 4))
        {
            return None;
        }
        let unchanged = if exchange.fan.is_some() && !exchange.changed_key { " unchanged" } else { "" };
        let class = format!("exchange {}{unchanged}", self.lane_class(exchange.client));
        self.show_from(visible_from(exchange));
        self.group(element, &class, exchange.sent, exchange.last());
        let symbol = if self.scene.is_rescue(exchange) { Some(ResultShape::Rescue) } else { result_symbol(exchange) };
        match (exchange.executed, symbol) {
            (None, _) if exchange.fan.is_some() => self.lost_request(sent, start, server.middle),
            (None, _) => self.lost_request(sent, start, end - LOST_MARKER_OFFSET),
            // Playback has passed the sending of the request, but not its arrival.
            (Some(at), _) if !self.is_future && !self.has_happened(at) => {
                self.in_flight("request", (sent, start), (executed, end));
            }
            (Some(_), None) => self.arrow("request", (sent, start), (executed, end)),
            (Some(_), Some(symbol)) => self.resource_request(symbol, (sent, start), (executed, end)),
        }
        let is_answered = self.has_happened(exchange.anchor()) && exchange.blocked_description.is_none();
        // A reply in flight seems to point at the lanes that it crosses, so hide it if something else is in focus.
        let shows_flight = self.focus.is_empty() || self.focus.contains(element);
        let reply_due = if is_answered && shows_flight { self.reply_due(exchange) } else { None };
        if let Some(due) = reply_due {
            self.in_flight("reply", (executed, end), (self.x_at(due), start));
        } else if exchange.executed.is_some() {
            let is_reply_hidden = !self.has_happened(exchange.last());
            if is_reply_hidden {
                self.out.open("g", &[("class", &"future")]);
            }
            self.reply(exchange, executed, last, (start, end));
            if is_reply_hidden {
                self.out.close();
            }
        }
        self.out.close();
        Some((sent, executed))
    }

    /// Returns the time at which a delayed reply will arrive, or `None` if it has arrived, is lost or takes no time.
    fn reply_due(&self, exchange: &Exchange) -> Option<Time> {
        match exchange.received {
            Some(at) => (!self.has_happened(at) && at.time > exchange.anchor().time).then_some(at.time),
            None => exchange.reply_due.filter(|_| !exchange.is_lost()),
        }
    }

    /// Draws a message as far as it has come.
    fn in_flight(&mut self, class: &str, from: (i64, i64), to: (i64, i64)) {
        self.obstacles.add_line((from, to));
        let tip = self.travelled(from, to);
        self.halo(tip.0, tip.1);
        self.segment(class, from, tip);
        self.head(from, tip);
    }

    /// Draws the reply if it was lost or took a visible amount of time.
    fn reply(&mut self, exchange: &Exchange, executed: i64, last: i64, (start, end): (i64, i64)) {
        if exchange.is_lost() {
            // If the connection broke, the reply is lost at that time. Otherwise it is lost as it leaves the server.
            let is_cut_off = matches!(exchange.failure, Some((_, LossReason::Disconnected)));
            let lost = if is_cut_off { last } else { executed };
            let x = lost + 8;
            let y = end - LOST_MARKER_OFFSET;
            self.line("reply", (lost + 3, end), (x, y));
            self.lost(x, y);
        } else if exchange.received.is_some_and(|received| received.time > exchange.anchor().time)
            && last - executed >= 3
        {
            let answered = if exchange.blocked_description.is_some() { last } else { executed };
            self.arrow("reply", (answered, end), (last, start));
        }
    }

    fn lost_request(&mut self, x: i64, start: i64, end: i64) {
        self.line("request", (x, start), (x, end));
        self.lost(x, end);
    }

    /// Draws a resource request and its result. Dense timelines omit the line.
    fn resource_request(&mut self, symbol: ResultShape, from: (i64, i64), to: (i64, i64)) {
        if !self.dense {
            self.obstacles.add_faint_line((from, to));
            self.halo(to.0, to.1);
            let tip = (to.0, to.1 - MARKER_RADIUS);
            self.segment("access", from, tip);
            if symbol != ResultShape::Read {
                self.head(from, tip);
            }
        }
        self.obstacles.add(Rect::around(to.0, to.1, 8));
        shapes::result(&mut self.out, symbol, to.0, to.1);
    }

    /// Labels one client's commands where they leave it, or its resource requests where they arrive.
    fn stack_label(&mut self, indices: &[usize], anchor: Anchor) {
        let scene = self.scene;
        let is_in_focus = |index: &usize| self.focus.contains(Element::Exchange(*index as u32));
        let last_in_focus = indices.iter().rposition(is_in_focus);
        // A lesson's slide can stop between two requests of one instant, so drop those after the last one in focus.
        let indices = last_in_focus.map_or(indices, |last| &indices[..=last]);
        let stack: Vec<&Exchange> = indices.iter().map(|index| &scene.exchanges[*index]).collect();
        let (first, last) = (stack[0], stack[stack.len() - 1]);
        let (Some(client), Some(server)) = (self.layout.bounds(first.client), self.layout.bounds(first.server)) else {
            return;
        };
        let list = |mut parts: Vec<String>| {
            parts.dedup();
            if parts.len() > MAX_STACKED {
                parts.splice(MAX_STACKED - 1..parts.len() - 1, ["…".to_owned()]);
            }
            parts.join(", ")
        };
        // The alternative labels, longest first.
        let mut texts = vec![list(indices.iter().map(|index| self.exchange_label(*index)).collect())];
        if stack.len() > 1 {
            texts.push(list(stack.iter().map(|exchange| self.localize(&exchange.label).to_owned()).collect()));
            texts.push(self.exchange_label(indices[indices.len() - 1]));
            texts.push(self.localize(&last.label).to_owned());
        }
        let priority = stack.iter().map(|exchange| label_priority(exchange)).min().unwrap_or(Priority::Normal);
        let rows = if !first.is_command() {
            server.marker_rows()
        } else {
            let mut rows = client.label_rows();
            // The extra row between the clients and the servers is the second choice.
            rows.splice(1..1, self.layout.requests);
            rows
        };
        self.show_from(if last.is_command() { visible_from(last) } else { last.anchor() });
        self.emphasize(last_in_focus.is_some(), true);
        let first_label = self.labels.len();
        for text in &texts {
            self.label_at(priority, &self.lane_class(first.client), text, anchor, &rows);
        }
        self.make_fallbacks(first_label + 1);
        if !first.is_command() {
            self.prefer_under(first_label, anchor.x, server.middle);
        }
    }

    /// Returns the label of a request, with its result unless the request or its reply is still in flight.
    fn exchange_label(&self, index: usize) -> String {
        let exchange = &self.scene.exchanges[index];
        let label = self.label_of(Element::Exchange(index as u32), &exchange.label);
        let awaits_reply = exchange.fan.is_none() && self.reply_due(exchange).is_some();
        let is_under_way = !self.has_happened(exchange.anchor()) || awaits_reply;
        if is_under_way && self.has_happened(visible_from(exchange)) {
            return label.to_owned();
        }
        let plain = self.scene.outline.results.get(&Element::Exchange(index as u32)).filter(|_| self.is_simple());
        match exchange.fan {
            Some(fan) => self.localize(&self.scene.fans[fan as usize].label).to_owned(),
            None if exchange.is_command() => self.localize(plain.unwrap_or(&exchange.label_with_reply())).to_owned(),
            None => label.to_owned(),
        }
    }

    /// Draws a line and keeps labels off it.
    fn line(&mut self, class: &str, from: (i64, i64), to: (i64, i64)) {
        self.obstacles.add_line((from, to));
        self.segment(class, from, to);
    }

    pub(super) fn segment(&mut self, class: &str, from: (i64, i64), to: (i64, i64)) {
        self.out.leaf("line", &[("class", &class), ("x1", &from.0), ("y1", &from.1), ("x2", &to.0), ("y2", &to.1)]);
    }

    pub(super) fn arrow(&mut self, class: &str, from: (i64, i64), to: (i64, i64)) {
        self.line(class, from, to);
        self.head(from, to);
    }

    /// Draws the head of an arrow. Dense timelines omit the heads, which would overlap.
    fn head(&mut self, from: (i64, i64), to: (i64, i64)) {
        if !self.dense {
            self.out.leaf("path", &[("class", &"head"), ("d", &arrowhead(from, to))]);
        }
    }

    /// Draws a lost-message marker and keeps labels off it.
    pub(super) fn lost(&mut self, x: i64, y: i64) {
        self.obstacles.add(Rect::around(x, y, 5));
        self.lost_marker(x, y);
    }
}

/// Returns the point from which a request is drawn: its sending if it takes time to arrive, or else its arrival.
fn visible_from(exchange: &Exchange) -> Point {
    if exchange.sent.time < exchange.anchor().time { exchange.sent } else { exchange.anchor() }
}

fn label_priority(exchange: &Exchange) -> Priority {
    match result_symbol(exchange) {
        Some(ResultShape::Rejection) => Priority::Highest,
        Some(ResultShape::Write) => Priority::High,
        None if !exchange.is_command() => Priority::High,
        None if exchange.changed_key || exchange.fan.is_some() => Priority::High,
        _ => Priority::Normal,
    }
}

/// Returns the symbol for the result of a resource request, or `None` if it neither reads nor writes.
fn result_symbol(exchange: &Exchange) -> Option<ResultShape> {
    match exchange.target {
        _ if exchange.is_rejected() => Some(ResultShape::Rejection),
        ExchangeTarget::Service(_) | ExchangeTarget::Deduplicated | ExchangeTarget::Transaction => None,
        ExchangeTarget::Read => Some(ResultShape::Read),
        ExchangeTarget::Write(_) => Some(ResultShape::Write),
    }
}

/// Returns the SVG path of an arrowhead at `to`, computed in sixteenths of a pixel.
pub(crate) fn arrowhead(from: (i64, i64), to: (i64, i64)) -> String {
    let (dx, dy) = (to.0 - from.0, to.1 - from.1);
    let length = ((dx * dx + dy * dy) as u64).isqrt().max(1) as i64;
    // The two back corners: 8 pixels back along the line, 4 pixels to each side.
    let back = (to.0 * 16 - dx * 128 / length, to.1 * 16 - dy * 128 / length);
    let side = (-dy * 64 / length, dx * 64 / length);
    let corner = |sign: i64| {
        let (x, y) = (back.0 + sign * side.0, back.1 + sign * side.1);
        format!("{},{}", sixteenths(x), sixteenths(y))
    };
    format!("M{},{} L{} L{} Z", to.0, to.1, corner(1), corner(-1))
}

/// Formats `value / 16` as a decimal.
fn sixteenths(value: i64) -> String {
    let hundredths = value * 100 / 16;
    let sign = if hundredths < 0 { "-" } else { "" };
    format!("{sign}{}.{:02}", hundredths.abs() / 100, hundredths.abs() % 100)
}
