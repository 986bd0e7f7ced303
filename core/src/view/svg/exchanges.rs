//! Draws requests and replies as arrows.

use std::ops::Range;

use super::labels::Rect;
use super::legend::Symbol;
use super::{Renderer, tone_class, truncate};
use crate::view::{Element, Exchange, ExchangeTarget, Tone};

/// The distance in pixels from a server to a lost-message marker. Keeps the marker off other clients' lanes.
const LOST_MARKER_OFFSET: i64 = 14;

impl Renderer<'_> {
    pub(super) fn exchanges(&mut self) {
        self.out.open("g", &[("class", &if self.dense { "exchanges dense" } else { "exchanges" })]);
        let scene = self.scene;
        let mut pending = Vec::new();
        for (index, exchange) in scene.exchanges.iter().enumerate() {
            if self.may_be_visible(exchange.sent, exchange.last()) {
                pending.extend(self.exchange(Element::Exchange(index as u32), exchange));
            }
        }
        self.out.close();
        pending.into_iter().for_each(|pending| self.label(pending));
    }

    /// Draws an exchange if it is visible. Returns its label, to be placed once all lines are known.
    fn exchange<'e>(&mut self, element: Element, exchange: &'e Exchange) -> Option<PendingLabel<'e>> {
        let (client, server) = (self.layout.bounds(exchange.client)?, self.layout.bounds(exchange.server)?);
        let start = self.bars_bottom(exchange.client)?;
        let end = match exchange.target {
            ExchangeTarget::Service(_) => server.bars,
            ExchangeTarget::Read | ExchangeTarget::Write(_) => server.middle,
        };
        let sent = self.x(exchange.sent);
        let executed = exchange.executed.map_or(sent, |point| self.x(point));
        let last = self.x(exchange.last());
        // Draw a request without latency as a vertical line.
        let sent = if exchange.anchor().time == exchange.sent.time { executed } else { sent };
        let kind = match exchange.target {
            ExchangeTarget::Write(Some(false)) => "rejection",
            ExchangeTarget::Write(_) => "write",
            ExchangeTarget::Read => "read",
            ExchangeTarget::Service(_) => "request",
        };
        if !self.is_visible(sent, last) || self.is_merged(kind, (exchange.client, exchange.server), executed, 4) {
            return None;
        }
        let tone = match self.scene.lanes[usize::from(client.lane.0)].owner {
            crate::view::LaneOwner::Client(client) => tone_class(Tone::Client(client)),
            _ => tone_class(exchange.tone),
        };
        self.group(element, &format!("exchange {tone}"), exchange.sent, exchange.last());
        let first = self.lines.len();
        match exchange.executed {
            None => self.lost_request(sent, start, end),
            Some(_) => {
                match outcome(exchange) {
                    None => self.arrow("request", (sent, start), (executed, end)),
                    Some(symbol) => self.effect(symbol, (sent, start), (executed, end)),
                }
                self.reply(exchange, executed, last, (start, end));
            }
        }
        self.out.close();
        Some(PendingLabel { exchange, tone, x: executed, lines: first..self.lines.len() })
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
        self.line("request", (x, start), (x, end - LOST_MARKER_OFFSET));
        self.lost(x, end - LOST_MARKER_OFFSET);
    }

    /// Draws a resource request and its result. Dense timelines omit the line.
    fn effect(&mut self, symbol: Symbol, from: (i64, i64), to: (i64, i64)) {
        if !self.dense {
            self.line("request", from, to);
        }
        self.effect_marker(symbol, to.0, to.1);
    }

    /// Places an exchange's label, preferring a position that does not cross another arrow.
    ///
    /// Narrow layouts drop a label that would cross one, because it would be ambiguous.
    fn label(&mut self, PendingLabel { exchange, tone, x, lines }: PendingLabel<'_>) {
        let label = self.localize(&exchange.label);
        let (band, label) = match (exchange.target, &exchange.reply) {
            (ExchangeTarget::Service(_), Some(reply)) => {
                (self.layout.requests, format!("{label} → {}", truncate(self.localize(reply), 24)))
            }
            (ExchangeTarget::Service(_), None) => (self.layout.requests, label.to_owned()),
            (ExchangeTarget::Read | ExchangeTarget::Write(_), _) => (self.layout.effects, label.to_owned()),
        };
        if label.is_empty() || self.dense {
            return;
        }
        let others = || self.lines[..lines.start].iter().chain(&self.lines[lines.end..]);
        let (clear, mut crossed): (Vec<Rect>, Vec<Rect>) = self
            .label_candidates(band, x, &label)
            .into_iter()
            .partition(|rect| !others().any(|line| crosses(*line, rect)));
        if self.layout.narrow {
            crossed.clear();
        }
        self.put_label([clear, crossed].concat(), &tone, &label);
    }

    fn line(&mut self, class: &str, from: (i64, i64), to: (i64, i64)) {
        self.lines.push((from, to));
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
        self.labels.reserve(Rect { left: x - 5, top: y - 5, right: x + 5, bottom: y + 5 });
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

/// The endpoints of a line segment.
pub(super) type Line = ((i64, i64), (i64, i64));

/// An arrow label that has not been placed yet.
struct PendingLabel<'e> {
    exchange: &'e Exchange,
    tone: String,
    x: i64,
    /// The indices of the exchange's own lines.
    lines: Range<usize>,
}

/// Returns whether a line crosses the horizontal center line of `rect`.
fn crosses(((from_x, from_y), (to_x, to_y)): Line, rect: &Rect) -> bool {
    let y = (rect.top + rect.bottom) / 2;
    let spans_y = (from_y.min(to_y)..from_y.max(to_y)).contains(&y);
    spans_y && (rect.left..rect.right).contains(&(from_x + (to_x - from_x) * (y - from_y) / (to_y - from_y)))
}

/// Returns the SVG path of an arrowhead at `to`, computed in sixteenths of a pixel.
fn arrowhead(from: (i64, i64), to: (i64, i64)) -> String {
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
