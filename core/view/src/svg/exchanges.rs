//! Draws requests and replies as arrows. The arrows of a fan start at one point and share a label.

use std::collections::{BTreeMap, BTreeSet};

use super::Renderer;
use super::geometry::Rect;
use super::labels::Priority;
use super::legend::Symbol;
use crate::wrap::truncate;
use crate::{Element, Exchange, ExchangeTarget};

/// The distance in pixels from a server to a lost-message marker. Keeps the marker off other clients' lanes.
const LOST_MARKER_OFFSET: i64 = 10;

/// The number of simultaneous requests that one label names.
const MAX_STACKED: usize = 3;

impl Renderer<'_> {
    pub(super) fn exchanges(&mut self) {
        self.out.open("g", &[("class", &if self.dense { "exchanges dense" } else { "exchanges" })]);
        let scene = self.scene;
        let mut labelled_fans = BTreeSet::new();
        // Requests that are drawn on top of each other share a label, which lists them in order.
        let mut stacks: BTreeMap<_, Vec<&Exchange>> = BTreeMap::new();
        for (index, exchange) in scene.exchanges.iter().enumerate() {
            if self.may_be_visible(exchange.sent, exchange.last())
                && let Some((sent, executed)) = self.exchange(Element::Exchange(index as u32), exchange)
                && exchange.fan.is_none_or(|fan| labelled_fans.insert(fan))
            {
                let is_command = outcome(exchange).is_none();
                let x = if is_command { sent } else { executed };
                stacks.entry((exchange.client, is_command, x)).or_default().push(exchange);
            }
        }
        for (&(client, is_command, x), stack) in &stacks {
            let key = |x| (client, is_command, x);
            let previous = stacks.range(key(i64::MIN)..key(x)).next_back().map_or(i64::MIN, |((.., x), _)| *x);
            let next = stacks.range(key(x + 1)..key(i64::MAX)).next().map_or(i64::MAX, |((.., x), _)| *x);
            self.stack_label(stack, [previous, x, next]);
        }
        self.out.close();
    }

    /// Draws an exchange if it is visible. Returns the x coordinates at which its request starts and ends.
    fn exchange(&mut self, element: Element, exchange: &Exchange) -> Option<(i64, i64)> {
        let (client, server) = (self.layout.bounds(exchange.client)?, self.layout.bounds(exchange.server)?);
        let start = client.bars + client.bar_height;
        let end = match exchange.target {
            ExchangeTarget::Service(_) if exchange.fan.is_some() => server.middle + 4,
            ExchangeTarget::Service(_) => server.bars,
            ExchangeTarget::Read | ExchangeTarget::Write(_) => server.middle,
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
            ExchangeTarget::Service(_) => "request",
        };
        if !self.is_visible(sent, last)
            || self.dense && self.is_merged(kind, (exchange.client, exchange.server), executed, 4)
        {
            return None;
        }
        let unchanged = if exchange.fan.is_some() && !exchange.changed_key { " unchanged" } else { "" };
        let class = format!("exchange {}{unchanged}", self.lane_class(exchange.client));
        self.show_from(exchange.anchor());
        self.group(element, &class, exchange.sent, exchange.last());
        match (exchange.executed, outcome(exchange)) {
            (None, _) if exchange.fan.is_some() => self.lost_request(sent, start, server.middle),
            (None, _) => self.lost_request(sent, start, end - LOST_MARKER_OFFSET),
            (Some(_), None) => self.arrow("request", (sent, start), (executed, end)),
            (Some(_), Some(symbol)) => self.effect(symbol, (sent, start), (executed, end)),
        }
        if exchange.executed.is_some() {
            let is_awaited = !self.has_happened(exchange.last());
            if is_awaited {
                self.out.open("g", &[("class", &"future")]);
            }
            self.reply(exchange, executed, last, (start, end));
            if is_awaited {
                self.out.close();
            }
        }
        self.out.close();
        Some((sent, executed))
    }

    /// Draws the reply if it was lost or took a visible amount of time.
    fn reply(&mut self, exchange: &Exchange, executed: i64, last: i64, (start, end): (i64, i64)) {
        if exchange.is_lost() {
            let (x, y) = (executed + 8, end - LOST_MARKER_OFFSET);
            self.line("reply", (executed + 3, end), (x, y));
            self.lost(x, y);
        } else if exchange.received.is_some_and(|received| received.time > exchange.anchor().time)
            && last - executed >= 3
        {
            self.arrow("reply", (executed, end), (last, start));
        }
    }

    fn lost_request(&mut self, x: i64, start: i64, end: i64) {
        self.line("request", (x, start), (x, end));
        self.lost(x, end);
    }

    /// Draws a resource request and its result. Dense timelines omit the line.
    fn effect(&mut self, symbol: Symbol, from: (i64, i64), to: (i64, i64)) {
        if !self.dense {
            self.obstacles.add_faint_line((from, to));
            self.segment("access", from, to);
        }
        self.obstacles.add(Rect::around(to.0, to.1, 8));
        self.effect_marker(symbol, to.0, to.1);
    }

    /// Labels one client's commands where they leave it, or its resource requests where they arrive.
    fn stack_label(&mut self, stack: &[&Exchange], positions: [i64; 3]) {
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
        let mut texts = vec![list(stack.iter().map(|exchange| self.exchange_label(exchange)).collect())];
        if stack.len() > 1 {
            texts.push(list(stack.iter().map(|exchange| self.localize(&exchange.label).to_owned()).collect()));
            texts.push(format!("…, {}", self.localize(&last.label)));
        }
        let priority = stack.iter().map(|exchange| label_priority(exchange)).min().unwrap_or(Priority::Normal);
        let rows = if outcome(first).is_some() {
            server.marker_rows()
        } else {
            let mut rows = client.label_rows();
            rows.splice(1..1, self.layout.requests);
            rows
        };
        self.show_from(last.anchor());
        self.label_in_order(priority, &self.lane_class(first.client), &texts, positions, &rows);
    }

    fn exchange_label(&self, exchange: &Exchange) -> String {
        let label = self.localize(&exchange.label);
        match (exchange.fan, exchange.reply.as_ref().filter(|_| outcome(exchange).is_none())) {
            (Some(fan), _) => self.localize(&self.scene.fans[fan as usize].label).to_owned(),
            (None, Some(reply)) => format!("{label} → {}", truncate(self.localize(reply), 16)),
            (None, None) => label.to_owned(),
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

    /// Draws an arrow. Dense timelines omit the heads, which would overlap.
    fn arrow(&mut self, class: &str, from: (i64, i64), to: (i64, i64)) {
        self.line(class, from, to);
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

fn label_priority(exchange: &Exchange) -> Priority {
    match outcome(exchange) {
        Some(Symbol::Rejection) => Priority::Highest,
        Some(Symbol::Write) => Priority::High,
        None if exchange.changed_key || exchange.fan.is_some() => Priority::High,
        _ => Priority::Normal,
    }
}

/// Returns the symbol for the result of a resource request, or `None` for a lock command.
fn outcome(exchange: &Exchange) -> Option<Symbol> {
    match exchange.target {
        ExchangeTarget::Service(_) => None,
        _ if exchange.is_rejected() => Some(Symbol::Rejection),
        ExchangeTarget::Read => Some(Symbol::Read),
        ExchangeTarget::Write(_) => Some(Symbol::Write),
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
