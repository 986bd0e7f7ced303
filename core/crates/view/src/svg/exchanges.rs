//! Draws each exchange, a request with its reply, as arrows.
//!
//! A [`Fan`](crate::Fan) is one request sent to several nodes: its arrows start at one point and share a label. A
//! *stack* is one client's requests that are drawn on top of each other: they share a label that lists them in order.

use std::collections::{BTreeMap, BTreeSet};

use locklab_history::LossReason;
use locklab_history::time::Time;

use super::Renderer;
use super::ambiguity::Anchor;
use super::geometry::{Line, Rect};
use super::labels::Priority;
use super::layout::LaneBounds;
use super::shapes::{self, ResultShape};
use crate::{Element, Exchange, ExchangeTarget, Focus, LaneId, Point};

/// The distance in pixels from a server to a lost-message marker. Keeps the marker off other clients' lanes.
const LOST_MARKER_OFFSET: i64 = 10;

/// The distance in pixels at which a request stops short of the marker of its result.
const MARKER_RADIUS: i64 = 6;

/// The number of simultaneous requests that one label lists. Of more, it names only the last.
const MAX_STACKED: usize = 5;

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
                let (lane, x) = if self.is_labelled_at_sender(index) {
                    (exchange.client, sent)
                } else {
                    (exchange.server, executed)
                };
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
        let start = if exchange.is_command() { client.bars } else { client.bars + client.bar_height };
        let end = match exchange.target {
            ExchangeTarget::Service(_) if exchange.fan.is_some() => server.middle - 4,
            ExchangeTarget::Service(_) => server.bars_end,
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
            _ if exchange.anchor().time == exchange.sent.time || executed - sent <= 1 => executed,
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
        match exchange.executed {
            None if exchange.fan.is_some() => self.lost_request(sent, start, server.middle),
            None => self.lost_request(sent, start, short_of(end, start)),
            Some(at) => {
                let class = if symbol.is_some() { "access" } else { "request" };
                self.message(class, ((sent, start), (executed, end)), at, symbol);
                self.reply(exchange, executed, (start, end));
            }
        }
        self.out.close();
        Some((sent, executed))
    }

    /// Returns whether the label of a request is where it is sent. One that says what it did is where it arrives.
    fn is_labelled_at_sender(&self, index: usize) -> bool {
        let exchange = &self.scene.exchanges[index];
        let has_result = self.is_simple() && self.scene.outline.results.contains_key(&Element::Exchange(index as u32));
        exchange.is_command() && (exchange.fan.is_some() || !has_result)
    }

    /// Returns the time at which a delayed reply will arrive, or `None` if it has arrived, is lost or takes no time.
    fn reply_due(&self, exchange: &Exchange) -> Option<Time> {
        match exchange.received {
            Some(at) => (!self.has_happened(at) && at.time > exchange.anchor().time).then_some(at.time),
            None => exchange.reply_due.filter(|_| !exchange.is_lost()),
        }
    }

    /// Draws a message as far as it has come, and the `symbol` of its result once it has arrived.
    fn message(&mut self, class: &str, (from, to): Line, arrival: Point, symbol: Option<ResultShape>) {
        // Dense timelines show only the result.
        let has_line = symbol.is_none() || !self.dense;
        let end = if symbol.is_some() { (to.0, to.1 - (to.1 - from.1).signum() * MARKER_RADIUS) } else { to };
        if symbol.is_none() {
            self.obstacles.add_line((from, to));
        } else {
            self.obstacles.add(Rect::around(to.0, to.1, 8));
            if has_line {
                self.obstacles.add_faint_line((from, to));
            }
        }
        let has_arrived = self.is_future || (self.has_happened(arrival) && self.has_reached(arrival.time));
        let tip = if has_arrived { end } else { self.travelled(from, end) };
        let is_delayed = from.0 < to.0 && !self.dense;
        if has_line {
            self.segment(&format!("{class}{}", if is_delayed { " growing" } else { "" }), from, tip);
        }
        if is_delayed {
            self.open_from(self.options.present.map_or(arrival.time, |present| present.time.min(arrival.time)), true);
        }
        if symbol.is_some() || !has_arrived || (is_delayed && self.is_simple()) {
            self.halo(tip.0, if has_arrived { to.1 } else { tip.1 });
        }
        if symbol != Some(ResultShape::Read) || !has_arrived {
            self.head(from, tip);
        }
        if has_arrived && let Some(symbol) = symbol {
            shapes::result(&mut self.out, symbol, to.0, to.1);
        }
        if is_delayed {
            self.out.close();
        }
    }

    /// Draws the reply if it was lost or took a visible amount of time.
    fn reply(&mut self, exchange: &Exchange, executed: i64, (start, end): (i64, i64)) {
        let last = exchange.last();
        if exchange.is_lost() {
            // If the connection broke, the reply is lost at that time. Otherwise it is lost as it leaves the server.
            let (lost, known) = match exchange.failure {
                Some((_, LossReason::Disconnected)) => (self.x(last), last),
                Some((_, LossReason::ReplyLost)) => (executed, exchange.anchor()),
                _ => (executed, last),
            };
            let (x, y) = (lost + 12, short_of(end, start));
            self.open_from(known.time, self.has_happened(known));
            self.line("reply", (lost + 3, end), (x, y));
            self.lost(x, y);
            return self.out.close();
        }
        // A delayed reply travels on even if its client is no longer there.
        let (arrival, x) = match (exchange.received, exchange.reply_due) {
            (Some(received), _) => (received, self.x(received)),
            (None, Some(time)) => (Point { time, ..last }, self.x_at(time)),
            (None, None) => return,
        };
        if arrival.time > exchange.anchor().time && x - executed >= 3 {
            let answered = if exchange.blocked_description.is_some() { last } else { exchange.anchor() };
            self.open_from(answered.time, self.has_happened(answered));
            self.message("reply", ((self.x(answered), end), (x, start)), arrival, None);
            self.out.close();
        }
    }

    fn lost_request(&mut self, x: i64, start: i64, end: i64) {
        self.line("request", (x, start), (x, end));
        self.lost(x, end);
    }

    /// Labels one client's requests where they leave it, or where they arrive.
    fn stack_label(&mut self, indices: &[usize], anchor: Anchor) {
        let scene = self.scene;
        let last_in =
            |focus: &Focus| indices.iter().rposition(|index| focus.contains(Element::Exchange(*index as u32)));
        // A lesson's slide can stop between two requests of one instant, so drop those after the last that it is about.
        let all = last_in(&self.mentioned).map_or(indices, |last| &indices[..=last]);
        let so_far = last_in(&self.focus).map_or(all, |last| &indices[..=last]);
        let last = &scene.exchanges[so_far[so_far.len() - 1]];
        let is_at_sender = self.is_labelled_at_sender(indices[0]);
        let Some(bounds) = self.layout.bounds(if is_at_sender { last.client } else { last.server }) else { return };
        let rows = self.request_rows(last, bounds);
        let priority =
            all.iter().map(|index| label_priority(&scene.exchanges[*index])).min().unwrap_or(Priority::Normal);
        self.show_from(if is_at_sender { visible_from(last) } else { last.anchor() });
        self.emphasize(|focus| last_in(focus).is_some(), true);
        let tone = self.lane_class(last.client);
        let is_finding = !is_at_sender
            && all.iter().any(|index| scene.outline.foreign_release == Some(Element::Exchange(*index as u32)));
        let (priority, class) = if is_finding { (Priority::Pill, format!("finding {tone}")) } else { (priority, tone) };
        let first_label = self.labels.len();
        // The place is chosen for the final text, so that the label does not move as the run plays.
        let texts = self.stack_texts(all, |index| self.final_label(index));
        for text in &texts {
            self.label_at(priority, &class, text, anchor, &rows);
        }
        self.make_fallbacks(first_label + 1);
        let current = self.stack_texts(so_far, |index| self.current_label(index));
        if current != texts {
            self.reword(first_label, &current);
        }
        if !is_at_sender {
            self.prefer_across(first_label, anchor.x, &bounds.label_rows());
        }
    }

    /// Returns the rows for the label of a request, beginning with those of the lane `bounds`.
    fn request_rows(&self, request: &Exchange, bounds: LaneBounds) -> Vec<i64> {
        if !request.is_command() {
            return bounds.marker_rows();
        }
        let mut rows = bounds.upper_rows();
        // The extra row between the servers and the clients is the second choice, and the arrow's other end the last.
        if let Some(row) = self.layout.requests {
            rows.insert(1, row);
        }
        let other_end = if bounds.lane == request.client { request.server } else { request.client };
        rows.extend(self.layout.bounds(other_end).iter().flat_map(LaneBounds::upper_rows));
        rows
    }

    /// Returns the alternative labels of a stack, longest first.
    fn stack_texts(&self, indices: &[usize], label: impl Fn(usize) -> String) -> Vec<String> {
        let list = |mut parts: Vec<String>| {
            parts.dedup();
            (parts.len() <= MAX_STACKED).then(|| parts.join(", "))
        };
        let name = |index: usize| self.localize(&self.scene.exchanges[index].label).to_owned();
        let mut texts = vec![list(indices.iter().copied().map(&label).collect())];
        if let [_, .., last] = *indices {
            texts.extend([list(indices.iter().copied().map(name).collect()), Some(label(last)), Some(name(last))]);
        }
        texts.into_iter().flatten().collect()
    }

    /// Returns the label of a request, with its result unless the request or its reply is still in flight.
    fn current_label(&self, index: usize) -> String {
        let exchange = &self.scene.exchanges[index];
        let awaits_reply = exchange.fan.is_none() && self.reply_due(exchange).is_some();
        match self.is_labelled_at_sender(index) && (awaits_reply || !self.has_happened(exchange.anchor())) {
            true => self.localize(&exchange.label).to_owned(),
            false => self.final_label(index),
        }
    }

    /// Returns the label of a request with its result.
    fn final_label(&self, index: usize) -> String {
        let (element, exchange) = (Element::Exchange(index as u32), &self.scene.exchanges[index]);
        let plain = self.scene.outline.results.get(&element).filter(|_| self.is_simple());
        match exchange.fan {
            Some(fan) => self.localize(&self.scene.fans[fan as usize].label).to_owned(),
            None if exchange.is_command() => self.localize(plain.unwrap_or(&exchange.label_with_reply())).to_owned(),
            None => self.label_of(element, &exchange.label).to_owned(),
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

/// Returns the y coordinate of the marker for a message that is lost between those of a server and a client.
fn short_of(server: i64, client: i64) -> i64 {
    server + (client - server).signum() * LOST_MARKER_OFFSET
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
