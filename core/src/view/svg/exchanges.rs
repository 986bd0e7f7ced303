//! Requests and replies as arrows.

use std::ops::Range;

use super::labels::Rect;
use super::legend::Sign;
use super::{Pen, cut, tone_class};
use crate::view::{Element, Exchange, ExchangeTarget, Tone};

/// How far from a server the sign of a lost message stands: never on the lane of another client.
const LOST: i64 = 14;

impl Pen<'_> {
    pub(super) fn exchanges(&mut self) {
        self.out.open("g", &[("class", &if self.dense { "exchanges dense" } else { "exchanges" })]);
        let scene = self.scene;
        let mut wanted = Vec::new();
        for (index, exchange) in scene.exchanges.iter().enumerate() {
            if self.is_near(exchange.sent, exchange.last()) {
                wanted.extend(self.exchange(Element::Exchange(index as u32), exchange));
            }
        }
        self.out.close();
        wanted.into_iter().for_each(|wanted| self.label(wanted));
    }

    /// Draws an exchange; its label waits until all lines are known. `None`: it is not drawn.
    fn exchange<'e>(&mut self, element: Element, exchange: &'e Exchange) -> Option<Wanted<'e>> {
        let (client, server) = (self.layout.place(exchange.client)?, self.layout.place(exchange.server)?);
        let start = self.bars_bottom(exchange.client)?;
        let end = match exchange.target {
            ExchangeTarget::Service(_) => server.bars,
            ExchangeTarget::Reading | ExchangeTarget::Changing(_) => server.middle,
        };
        let sent = self.x(exchange.sent);
        let told = exchange.executed.map_or(sent, |point| self.x(point));
        let last = self.x(exchange.last());
        // A request that takes no time is drawn where it takes effect, upright.
        let sent = if exchange.told_at().at == exchange.sent.at { told } else { sent };
        let kind = match exchange.target {
            ExchangeTarget::Changing(Some(false)) => "refusal",
            ExchangeTarget::Changing(_) => "effect",
            ExchangeTarget::Reading => "look",
            ExchangeTarget::Service(_) => "request",
        };
        if !self.is_visible(sent, last) || self.is_merged(kind, (exchange.client, exchange.server), told, 4) {
            return None;
        }
        let tone = match self.scene.lanes[usize::from(client.lane.0)].whose {
            crate::view::Whose::Client(client) => tone_class(Tone::Client(client)),
            _ => tone_class(exchange.tone),
        };
        self.group(element, &format!("exchange {tone}"), exchange.sent, exchange.last());
        let first = self.lines.len();
        match exchange.executed {
            None => self.lost_request(sent, start, end),
            Some(_) => {
                match outcome(exchange) {
                    None => self.arrow("request", (sent, start), (told, end)),
                    Some(sign) => self.effect(sign, (sent, start), (told, end)),
                }
                self.reply(exchange, told, last, (start, end));
            }
        }
        self.out.close();
        Some(Wanted { exchange, tone, x: told, lines: first..self.lines.len() })
    }

    /// A reply is drawn where it takes time, or where it is lost.
    fn reply(&mut self, exchange: &Exchange, told: i64, last: i64, (start, end): (i64, i64)) {
        if exchange.is_lost() {
            let (x, y) = (told + 8, end - LOST);
            self.line("reply", (told + 3, end), (x, y));
            self.lost(x, y);
        } else if exchange.heard.is_some_and(|heard| heard.at > exchange.told_at().at) && last - told >= 3 {
            self.arrow("reply", (told, end), (last, start));
        }
    }

    fn lost_request(&mut self, x: i64, start: i64, end: i64) {
        self.line("request", (x, start), (x, end - LOST));
        self.lost(x, end - LOST);
    }

    /// A line to the resource, and the sign of what it did; among many the sign alone.
    fn effect(&mut self, sign: Sign, from: (i64, i64), to: (i64, i64)) {
        if !self.dense {
            self.line("request", from, to);
        }
        self.effect_sign(sign, to.0, to.1);
    }

    /// Its words: what was asked of a server and what came back; what the resource did.
    ///
    /// Over the line of another arrow it would be taken for that one's: there it stands only where there is room to tell them apart, and on a phone it is left to
    /// whoever points at the arrow.
    fn label(&mut self, Wanted { exchange, tone, x, lines }: Wanted<'_>) {
        let label = self.localize(&exchange.label);
        let (band, label) = match (exchange.target, &exchange.answer) {
            (ExchangeTarget::Service(_), Some(answer)) => {
                (self.layout.requests, format!("{label} → {}", cut(self.localize(answer), 24)))
            }
            (ExchangeTarget::Service(_), None) => (self.layout.requests, label.to_owned()),
            (ExchangeTarget::Reading | ExchangeTarget::Changing(_), _) => (self.layout.effects, label.to_owned()),
        };
        if label.is_empty() || self.dense {
            return;
        }
        let others = || self.lines[..lines.start].iter().chain(&self.lines[lines.end..]);
        let (clear, mut crossed): (Vec<Rect>, Vec<Rect>) =
            self.places_in(band, x, &label).into_iter().partition(|place| !others().any(|line| crosses(*line, place)));
        if self.layout.narrow {
            crossed.clear();
        }
        self.put_label([clear, crossed].concat(), &tone, &label);
    }

    fn line(&mut self, class: &str, from: (i64, i64), to: (i64, i64)) {
        self.lines.push((from, to));
        self.out.leaf("line", &[("class", &class), ("x1", &from.0), ("y1", &from.1), ("x2", &to.0), ("y2", &to.1)]);
    }

    /// A line with a head; among many a line alone: heads would lie on each other, and all of them point from a client to a server or back.
    fn arrow(&mut self, class: &str, from: (i64, i64), to: (i64, i64)) {
        self.line(class, from, to);
        if !self.dense {
            self.out.leaf("path", &[("class", &"head"), ("d", &head(from, to))]);
        }
    }

    /// The sign of a lost message, which no label covers.
    fn lost(&mut self, x: i64, y: i64) {
        self.labels.take(Rect { left: x - 5, top: y - 5, right: x + 5, bottom: y + 5 });
        self.lost_sign(x, y);
    }
}

/// What the resource did; `None`: nothing was asked of it.
fn outcome(exchange: &Exchange) -> Option<Sign> {
    match exchange.target {
        ExchangeTarget::Service(_) => None,
        ExchangeTarget::Reading if exchange.tone == Tone::Refused => Some(Sign::Refusal),
        ExchangeTarget::Changing(Some(false)) => Some(Sign::Refusal),
        ExchangeTarget::Reading => Some(Sign::Look),
        ExchangeTarget::Changing(_) => Some(Sign::Effect),
    }
}

/// From where to where a line goes.
pub(super) type Line = ((i64, i64), (i64, i64));

/// The label of an arrow that is drawn.
struct Wanted<'e> {
    exchange: &'e Exchange,
    tone: String,
    x: i64,
    /// Its own lines.
    lines: Range<usize>,
}

/// Whether a line goes through a place, at half its height.
fn crosses(((from_x, from_y), (to_x, to_y)): Line, place: &Rect) -> bool {
    let y = (place.top + place.bottom) / 2;
    let is_level = (from_y.min(to_y)..from_y.max(to_y)).contains(&y);
    is_level && (place.left..place.right).contains(&(from_x + (to_x - from_x) * (y - from_y) / (to_y - from_y)))
}

/// An arrow's head at `to`, turned the way the line goes; integers: steep lines get an upright head.
fn head(from: (i64, i64), to: (i64, i64)) -> String {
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

/// A number of sixteenths of a pixel, as a decimal.
fn sixteenths(value: i64) -> String {
    let hundredths = value * 100 / 16;
    let sign = if hundredths < 0 { "-" } else { "" };
    format!("{sign}{}.{:02}", hundredths.abs() / 100, hundredths.abs() % 100)
}
