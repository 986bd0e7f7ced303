//! Lays out and draws the state diagram. All sizes are in the units of its view box.
//!
//! Each machine is a box, or [`Card`]. The cards form three tiers: servers, clients and the resource. A
//! [`Link`] is a line between two cards, such as a connection or a message.

use std::collections::BTreeMap;

use locklab_history::{Machine, NodeRole};
use locklab_i18n::{Language, Text};

use super::Diagram;
use super::cards::{Card, Row};
use super::links::{Link, LinkKind, Progress};
use crate::Tone;
use crate::markup::Markup;
use crate::svg::{arrowhead, cross, fit_text, text_width, tone_class};

const WIDTH: i64 = 400;
const FONT_SIZE: i64 = 12;
const BOLD_FONT_SIZE: i64 = 14;
const ROW_HEIGHT: i64 = 18;
const TITLE_HEIGHT: i64 = 22;
const CARD_GAP: i64 = 6;
const TIER_GAP: i64 = 42;
const MAX_CARDS_PER_ROW: usize = 5;
/// The maximum width of a card in each tier.
const MAX_CARD_WIDTHS: [i64; 3] = [260, 176, 320];

/// A link between cards on one row is an arch above them, which is this high for each of its levels. Cards that are
/// further apart get more levels, so that longer links pass over shorter ones.
const ARCH_HEIGHT: i64 = 12;
const MAX_ARCH_LEVELS: i64 = 3;

#[derive(Clone, Copy)]
struct Frame {
    x: i64,
    y: i64,
    width: i64,
    height: i64,
}

impl Diagram<'_> {
    /// Renders an SVG element that scales to its container. It is hidden from screen readers; see
    /// [`Diagram::describe`].
    pub fn svg(&self, language: Language) -> String {
        let tiers = self.tiers();
        let has_replicas = self.header.has_role(NodeRole::Replica);
        let levels = if has_replicas { MAX_ARCH_LEVELS.min(self.header.nodes.len() as i64 - 1) } else { 0 };
        let (frames, height) = arrange(&tiers, TITLE_HEIGHT + levels * ARCH_HEIGHT);
        let mut painter = Painter { out: Markup::default(), language };
        painter.out.open(
            "svg",
            &[("class", &"diagram"), ("viewBox", &format!("0 0 {WIDTH} {height}")), ("aria-hidden", &"true")],
        );
        match self.alarm() {
            Some(alarm) => painter.alarm(&alarm),
            None => painter.title(&self.heading(), WIDTH / 2, 13, WIDTH),
        }
        // A client has room for two labels: above it for its last message to or from a server, and below it for its
        // last message to or from a resource or the third party.
        let (mut above, mut below) = (BTreeMap::new(), BTreeMap::new());
        for link in self.links() {
            let (Some(from), Some(to)) = (frames.get(&link.from), frames.get(&link.to)) else { continue };
            painter.link(&link, *from, *to);
            if let (LinkKind::Message { label, .. }, Some(client)) =
                (link.kind, link.from.client().or(link.to.client()))
            {
                let has_server = [link.from, link.to].iter().any(|end| matches!(end, Machine::Node(_)));
                let labels = if has_server { &mut above } else { &mut below };
                labels.insert(client, label);
            }
        }
        for holder in self.concurrent_holders() {
            painter.rect("concurrent", frames[&Machine::Client(holder)], 7);
        }
        for card in tiers.iter().flatten() {
            painter.card(card, frames[&card.machine]);
        }
        // If the diagram is about particular events (its focus), the labels are emphasized.
        let emphasis = if self.focus.is_empty() { "" } else { " focus" };
        for (labels, is_below) in [(&above, false), (&below, true)] {
            for (client, label) in labels {
                let card = frames[&Machine::Client(*client)];
                let y = if is_below { card.y + card.height + 3 } else { card.y - ROW_HEIGHT - 3 };
                let width = if labels.len() == 1 { WIDTH - 2 } else { card.width + CARD_GAP };
                let room = Frame { x: card.x + (card.width - width) / 2, y, width, height: ROW_HEIGHT };
                painter.message_label(&format!("{}{emphasis}", tone_class(Tone::Client(*client))), label, room);
            }
        }
        painter.out.finish()
    }
}

/// Spreads each tier's cards over centered rows. Returns their frames and the total height.
fn arrange(tiers: &[Vec<Card>; 3], mut y: i64) -> (BTreeMap<Machine, Frame>, i64) {
    let mut frames = BTreeMap::new();
    for (cards, max_width) in tiers.iter().zip(MAX_CARD_WIDTHS).filter(|(cards, _)| !cards.is_empty()) {
        let row_count = cards.len().div_ceil(MAX_CARDS_PER_ROW);
        let per_row = cards.len().div_ceil(row_count);
        let slot = WIDTH / per_row as i64;
        let (width, height) =
            ((slot - CARD_GAP).min(max_width), TITLE_HEIGHT + cards[0].rows.len() as i64 * ROW_HEIGHT + 2);
        for row in cards.chunks(per_row) {
            let left = (WIDTH - slot * row.len() as i64 + slot - width) / 2;
            frames.extend(
                row.iter()
                    .zip(0..)
                    .map(|(card, index)| (card.machine, Frame { x: left + index * slot, y, width, height })),
            );
            y += height + CARD_GAP;
        }
        y += TIER_GAP - CARD_GAP;
    }
    (frames, y - TIER_GAP + 2)
}

/// Moves `port`, where a link meets a client's card, past the message's label and towards the link's `other` end.
fn past_label(client: Frame, port: (i64, i64), other: (i64, i64)) -> (i64, i64) {
    (client.x + client.width / 2, port.1 + (other.1 - port.1).signum() * (ROW_HEIGHT + 3))
}

struct Painter {
    out: Markup,
    language: Language,
}

impl Painter {
    fn card(&mut self, card: &Card, frame: Frame) {
        let tone = if let Machine::Client(client) = card.machine { Tone::Client(client) } else { Tone::Plain };
        self.out.open("g", &[("class", &format!("machine {} {}", tone_class(tone), card.condition))]);
        self.rect("body", frame, 7);
        let center = frame.x + frame.width / 2;
        self.title(&card.name, center, frame.y + 16, frame.width - 4);
        for (row, index) in card.rows.iter().zip(0..) {
            let frame = Frame {
                x: frame.x + 4,
                y: frame.y + TITLE_HEIGHT + index * ROW_HEIGHT,
                width: frame.width - 8,
                height: ROW_HEIGHT - 1,
            };
            match row {
                Row::Blank => {}
                Row::Note(tone, texts) => {
                    let class = format!("note {}", tone_class(*tone));
                    self.text(&class, center, frame.y + 12, &self.best_fit(texts, frame.width + 4));
                }
                Row::Value(texts) => {
                    self.text("note value", center, frame.y + 13, &self.best_fit(texts, frame.width * 3 / 4))
                }
                Row::Key { tone, names, ttl, percent_left } => {
                    let ttl = ttl.in_language(self.language);
                    self.out.open("g", &[("class", &format!("stored-key {}", tone_class(*tone)))]);
                    self.rect("remaining", Frame { width: frame.width * percent_left / 100, ..frame }, 3);
                    self.rect("outline", frame, 3);
                    let name = self.best_fit(names, (frame.width - 6 - text_width(ttl, FONT_SIZE)).max(FONT_SIZE));
                    self.text("owner", frame.x + 4, frame.y + 13, &name);
                    self.text("ttl", frame.x + frame.width - 3, frame.y + 13, ttl);
                    self.out.close();
                }
            }
        }
        self.out.close();
    }

    /// Draws a link between the facing edges of two cards, or as an arch if they are on one row.
    fn link(&mut self, link: &Link, from: Frame, to: Frame) {
        // The height of the arch in levels, which grows with the distance. `None` for a straight link.
        let level = (from.y == to.y).then(|| ((from.x - to.x).abs() / from.width.max(1)).clamp(1, MAX_ARCH_LEVELS));
        // The point at which the link meets `card`. It is shifted from the center towards `other`, so that the links of
        // one card do not coincide. A higher arch is shifted less, so that it encloses the lower ones.
        let port = |card: Frame, other: Frame| {
            let (x, other_x) = (card.x + card.width / 2, other.x + other.width / 2);
            let offset = match level {
                Some(level) => (other_x - x).signum() * card.width * (MAX_ARCH_LEVELS + 1 - level) / 10,
                None => (other_x - x) * card.width / (2 * WIDTH),
            };
            (x + offset, if other.y > card.y { card.y + card.height } else { card.y })
        };
        let (start, end) = (port(from, to), port(to, from));
        let (start, end) = match link.kind {
            // A message starts or ends at its label, which is on the client's side.
            LinkKind::Message { .. } if link.from.client().is_some() => (past_label(from, start, end), end),
            LinkKind::Message { .. } => (start, past_label(to, end, start)),
            _ => (start, end),
        };
        let rise = level.unwrap_or(0) * ARCH_HEIGHT;
        // The point at `percent` of the way along the link, or along the top of its arch.
        let along = |percent: i64| {
            (start.0 + (end.0 - start.0) * percent / 100, start.1 + (end.1 - start.1) * percent / 100 - rise)
        };
        let class = match &link.kind {
            LinkKind::Connection => "link".to_owned(),
            LinkKind::Replication => "link active plain".to_owned(),
            LinkKind::Partition => "link active dashed fault".to_owned(),
            LinkKind::Message { tone, progress: Progress::Arrived, .. } => format!("link active {}", tone_class(*tone)),
            LinkKind::Message { tone, .. } => format!("link active dashed {}", tone_class(*tone)),
        };
        self.out.open("g", &[("class", &class)]);
        self.path("wire", &format!("M{},{} v-{rise} L{},{} v{rise}", start.0, start.1, end.0, end.1 - rise));
        let head = arrowhead(if rise > 0 { along(100) } else { start }, end);
        match link.kind {
            LinkKind::Connection => {}
            LinkKind::Partition | LinkKind::Message { progress: Progress::Lost, .. } => {
                self.path("cut", &cross(along(65).0, along(65).1, if rise > 0 { 5 } else { 9 }))
            }
            LinkKind::Replication | LinkKind::Message { progress: Progress::Arrived, .. } => self.path("tip", &head),
            LinkKind::Message { progress: Progress::InFlight(percent), .. } => {
                // The packet moves from 15% to 85% of the link, to stay clear of both cards.
                let (x, y) = along(15 + percent * 70 / 100);
                self.path("tip", &head);
                self.out.leaf("circle", &[("class", &"packet"), ("cx", &x), ("cy", &y), ("r", &5)]);
            }
        }
        self.out.close();
    }

    /// Draws the label of a message in the middle of `room`, or as close to it as the edges of the picture allow.
    fn message_label(&mut self, class: &str, label: &Text, room: Frame) {
        let text = fit_text(label.in_language(self.language), FONT_SIZE, room.width - 6);
        let width = (text_width(&text, FONT_SIZE) + 10).min(room.width);
        let x = (room.x + (room.width - width) / 2).min(WIDTH - width - 1).max(1);
        self.out.open("g", &[("class", &format!("message {class}"))]);
        self.rect("body", Frame { x, width, ..room }, 9);
        self.text("note", x + width / 2, room.y + 13, &text);
        self.out.close();
    }

    fn alarm(&mut self, text: &Text) {
        self.out.open("g", &[("class", &"alarm")]);
        self.rect("banner", Frame { x: 0, y: 0, width: WIDTH, height: ROW_HEIGHT + 1 }, 5);
        self.title(text, WIDTH / 2, 14, WIDTH);
        self.out.close();
    }

    /// Returns the first alternative that fits in `width`, or else shortens the last.
    fn best_fit(&self, alternatives: &[Text], width: i64) -> String {
        let fitting = alternatives.iter().find(|text| text_width(text.in_language(self.language), FONT_SIZE) <= width);
        fitting
            .or(alternatives.last())
            .map_or_else(String::new, |text| fit_text(text.in_language(self.language), FONT_SIZE, width))
    }

    fn title(&mut self, text: &Text, x: i64, y: i64, width: i64) {
        self.text("name", x, y, &fit_text(text.in_language(self.language), BOLD_FONT_SIZE, width));
    }

    fn text(&mut self, class: &str, x: i64, y: i64, text: &str) {
        self.out.text("text", &[("class", &class), ("x", &x), ("y", &y)], text);
    }

    fn path(&mut self, class: &str, path: &str) {
        self.out.leaf("path", &[("class", &class), ("d", &path)]);
    }

    fn rect(&mut self, class: &str, Frame { x, y, width, height }: Frame, radius: i64) {
        self.out.leaf(
            "rect",
            &[("class", &class), ("x", &x), ("y", &y), ("width", &width), ("height", &height), ("rx", &radius)],
        );
    }
}
