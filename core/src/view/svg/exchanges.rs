//! Draws requests and replies as arrows. The arrows of a fan start at one point and share a label.

use std::collections::BTreeSet;

use super::Renderer;
use super::geometry::Rect;
use super::labels::Priority;
use super::legend::Symbol;
use crate::view::wrap::truncate;
use crate::view::{Element, Exchange, ExchangeTarget, Tone};

/// The distance in pixels from a server to a lost-message marker. Keeps the marker off other clients' lanes.
const LOST_MARKER_OFFSET: i64 = 10;

impl Renderer<'_> {
    pub(super) fn exchanges(&mut self) {
        self.out.open("g", &[("class", &if self.dense { "exchanges dense" } else { "exchanges" })]);
        let scene = self.scene;
        let mut labelled_fans = BTreeSet::new();
        for (index, exchange) in scene.exchanges.iter().enumerate() {
            if self.may_be_visible(exchange.sent, exchange.last())
                && let Some(ends) = self.exchange(Element::Exchange(index as u32), exchange)
                && exchange.fan.is_none_or(|fan| labelled_fans.insert(fan))
            {
                self.exchange_label(exchange, ends);
            }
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
        self.group(element, &class, exchange.sent, exchange.last());
        match (exchange.executed, outcome(exchange)) {
            (None, _) if exchange.fan.is_some() => self.lost_request(sent, start, server.middle),
            (None, _) => self.lost_request(sent, start, end - LOST_MARKER_OFFSET),
            (Some(_), None) => self.arrow("request", (sent, start), (executed, end)),
            (Some(_), Some(symbol)) => self.effect(symbol, (sent, start), (executed, end)),
        }
        if exchange.executed.is_some() {
            self.reply(exchange, executed, last, (start, end));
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
            self.line("access", from, to);
        }
        self.obstacles.add(Rect::around(to.0, to.1, 8));
        self.effect_marker(symbol, to.0, to.1);
    }

    /// Labels a command where it leaves the client, and a resource request where it arrives.
    fn exchange_label(&mut self, exchange: &Exchange, (sent, executed): (i64, i64)) {
        let (Some(client), Some(server)) = (self.layout.bounds(exchange.client), self.layout.bounds(exchange.server))
        else {
            return;
        };
        let (class, label) = (self.lane_class(exchange.client), self.localize(&exchange.label));
        if let Some(symbol) = outcome(exchange) {
            let priority = if symbol == Symbol::Read { Priority::Normal } else { Priority::High };
            let rows = [vec![server.middle_row()], server.label_rows()].concat();
            return self.label_beside(priority, &class, label, executed, &rows);
        }
        let text = match (exchange.fan, &exchange.reply) {
            (Some(fan), _) => self.localize(&self.scene.fans[fan as usize].label).to_owned(),
            (None, Some(reply)) => format!("{label} → {}", truncate(self.localize(reply), 16)),
            (None, None) => label.to_owned(),
        };
        let priority = if exchange.changed_key || exchange.fan.is_some() { Priority::High } else { Priority::Normal };
        let mut rows = client.label_rows();
        rows.splice(1..1, self.layout.requests);
        self.label_beside(priority, &class, &text, sent, &rows);
    }

    fn line(&mut self, class: &str, from: (i64, i64), to: (i64, i64)) {
        self.obstacles.add_line((from, to));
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
    fn lost(&mut self, x: i64, y: i64) {
        self.obstacles.add(Rect::around(x, y, 5));
        self.lost_marker(x, y);
    }
}

/// Returns the symbol for the result of a resource request, or `None` for a lock command.
fn outcome(exchange: &Exchange) -> Option<Symbol> {
    match exchange.target {
        ExchangeTarget::Service(_) => None,
        ExchangeTarget::Read if exchange.tone == Tone::Rejected => Some(Symbol::Rejection),
        ExchangeTarget::Write(Some(false)) => Some(Symbol::Rejection),
        ExchangeTarget::Read => Some(Symbol::Read),
        ExchangeTarget::Write(_) => Some(Symbol::Write),
    }
}

/// Returns the SVG path of an arrowhead at `to`, computed in sixteenths of a pixel.
pub(in crate::view) fn arrowhead(from: (i64, i64), to: (i64, i64)) -> String {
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
