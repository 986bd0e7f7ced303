//! Draws the legend.

use locklab_i18n::{Text, tr};

use super::geometry::{LABEL_FONT_SIZE, text_width};
use super::layout::ROW_HEIGHT;
use super::shapes::{self, ResultShape};
use super::{Renderer, cross};
use crate::{AxisMode, BarKind, ExchangeTarget, Point, Scene};

/// The set of symbols that a legend lists, with one bit for each entry of `SYMBOLS`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Symbols(u16);

impl Symbols {
    const STRETCHED: Symbols = Symbols(1 << (SYMBOLS.len() - 1));

    /// Returns the symbols that `scene` uses.
    pub fn used_by(scene: &Scene) -> Symbols {
        let used = (0..SYMBOLS.len()).filter(|index| is_used(SYMBOLS[*index], scene, |_| true));
        Symbols(used.fold(0, |symbols, index| symbols | 1 << index))
    }

    /// Returns the union of two sets.
    #[must_use]
    pub fn union(self, others: Symbols) -> Symbols {
        Symbols(self.0 | others.0)
    }

    fn iter(self) -> impl Iterator<Item = Symbol> {
        SYMBOLS.into_iter().enumerate().filter(move |(index, _)| self.0 & 1 << index != 0).map(|(_, symbol)| symbol)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Symbol {
    Bar(BarKind),
    Result(ResultShape),
    /// A lost message.
    Lost,
    Violation,
    /// A time axis that is not to scale.
    Stretched,
}

/// All symbols, in legend order. `Symbols::STRETCHED` relies on its being the last.
const SYMBOLS: [Symbol; 16] = [
    Symbol::Bar(BarKind::Section),
    Symbol::Bar(BarKind::Lease),
    Symbol::Bar(BarKind::Record),
    Symbol::Bar(BarKind::Waiting),
    Symbol::Bar(BarKind::Paused),
    Symbol::Bar(BarKind::Down),
    Symbol::Bar(BarKind::Crashed),
    Symbol::Bar(BarKind::ClockOffset),
    Symbol::Result(ResultShape::Read),
    Symbol::Result(ResultShape::Write),
    Symbol::Result(ResultShape::Rejection),
    Symbol::Result(ResultShape::Rescue),
    Symbol::Result(ResultShape::Damage),
    Symbol::Lost,
    Symbol::Violation,
    Symbol::Stretched,
];

/// Returns whether the scene uses `symbol` at a point that has happened.
fn is_used(symbol: Symbol, scene: &Scene, has_happened: impl Fn(Point) -> bool) -> bool {
    let mut exchanges = scene.exchanges.iter().filter(|exchange| has_happened(exchange.anchor()));
    let mut bars = scene.bars.iter().filter(|bar| has_happened(bar.from));
    match symbol {
        Symbol::Bar(kind) => {
            bars.any(|bar| bar.kind == kind && (bar.from.time < bar.until.time || kind == BarKind::Section))
        }
        Symbol::Result(ResultShape::Read) => exchanges.any(|exchange| exchange.target == ExchangeTarget::Read),
        Symbol::Result(ResultShape::Write) => {
            exchanges.any(|exchange| exchange.target == ExchangeTarget::Write(Some(true)))
        }
        Symbol::Result(ResultShape::Rejection) => exchanges
            .any(|exchange| exchange.target == ExchangeTarget::Write(Some(false)) && !scene.is_rescue(exchange)),
        Symbol::Result(ResultShape::Rescue) => exchanges.any(|exchange| scene.is_rescue(exchange)),
        Symbol::Result(ResultShape::Damage) => {
            scene.badges().iter().any(|badge| badge.is_damage && has_happened(badge.at))
        }
        Symbol::Lost => {
            exchanges.any(|exchange| exchange.is_lost() && has_happened(exchange.last()))
                || scene.replications.iter().any(|replication| replication.is_lost && has_happened(replication.until))
        }
        Symbol::Violation => scene.highlights.iter().any(|highlight| has_happened(highlight.evident_at(scene))),
        Symbol::Stretched => false,
    }
}

fn legend_label(symbol: Symbol) -> Text {
    match symbol {
        Symbol::Bar(BarKind::Section) => tr!("critical section"),
        Symbol::Bar(BarKind::Lease) => tr!("lock (server's view)"),
        Symbol::Bar(BarKind::Record) => tr!("lock key on one server"),
        Symbol::Bar(BarKind::Waiting) => tr!("waiting"),
        Symbol::Bar(BarKind::Paused) => tr!("paused"),
        Symbol::Bar(BarKind::Down) => tr!("down"),
        Symbol::Bar(BarKind::Crashed) => tr!("crashed"),
        Symbol::Bar(BarKind::ClockOffset) => tr!("clock offset"),
        // These bars have their own labels.
        Symbol::Bar(BarKind::Work | BarKind::Degraded) => Text::default(),
        Symbol::Result(ResultShape::Read) => tr!("read"),
        Symbol::Result(ResultShape::Write) => tr!("write"),
        Symbol::Result(ResultShape::Rejection | ResultShape::Rescue) => tr!("legend" => "rejected"),
        Symbol::Result(ResultShape::Damage) => tr!("legend" => "damage"),
        Symbol::Lost => tr!("lost message"),
        Symbol::Violation => tr!("violation"),
        Symbol::Stretched => tr!("time is not to scale"),
    }
}

impl Renderer<'_> {
    fn symbols(&self) -> Symbols {
        let symbols = self.options.legend.unwrap_or_else(|| Symbols::used_by(self.scene));
        // Always say that the axis is not to scale, even if the caller asked for an empty legend.
        if self.options.axis == AxisMode::Linear { symbols } else { symbols.union(Symbols::STRETCHED) }
    }

    pub(super) fn legend(&mut self) {
        // During playback, a symbol joins the legend only once it has appeared in the timeline.
        let appears_later = |symbol| {
            !is_used(symbol, self.scene, |point| self.has_happened(point)) && is_used(symbol, self.scene, |_| true)
        };
        let symbols = self.symbols().iter().filter(|symbol| !appears_later(*symbol));
        let entries = self.legend_layout(symbols);
        self.out.open("g", &[("class", &"legend"), ("aria-hidden", &"true")]);
        for (symbol, label, (x, y)) in entries {
            self.symbol(symbol, x, y);
            self.out.text("text", &[("x", &(x + 26)), ("y", &(y + 11))], &label);
        }
        self.out.close();
    }

    /// Returns each symbol with its label and position, wrapping onto new rows as needed.
    fn legend_layout(&self, symbols: impl Iterator<Item = Symbol>) -> Vec<(Symbol, String, (i64, i64))> {
        const LEFT: i64 = 12;
        let (mut x, mut y) = (LEFT, self.layout.legend);
        let position = |symbol: Symbol| {
            let label = self.localize(&legend_label(symbol)).to_owned();
            let width = 26 + text_width(&label, LABEL_FONT_SIZE);
            if x + width > i64::from(self.options.width) && x > LEFT {
                (x, y) = (LEFT, y + ROW_HEIGHT + 1);
            }
            let position = (x, y);
            x += width + 8;
            (symbol, label, position)
        };
        symbols.map(position).collect()
    }

    /// Returns the image height, including the legend.
    pub(super) fn height(&self) -> i64 {
        match self.legend_layout(self.symbols().iter()).last() {
            Some((_, _, (_, y))) => y + ROW_HEIGHT + 2,
            None if self.options.tick_labels => self.layout.axis + 26,
            None => self.layout.axis,
        }
    }

    /// Draws a sample of `symbol` in a neutral color.
    fn symbol(&mut self, symbol: Symbol, x: i64, y: i64) {
        let middle = y + 7;
        let (kind, is_highlight) = match symbol {
            Symbol::Bar(kind) => (super::bars::class(kind), false),
            Symbol::Result(_) | Symbol::Lost | Symbol::Stretched => ("exchange", false),
            Symbol::Violation => ("highlight plain", true),
        };
        let class = if is_highlight { kind.to_owned() } else { format!("element {kind} plain") };
        self.out.open("g", &[("class", &class)]);
        match symbol {
            Symbol::Bar(BarKind::Waiting | BarKind::Crashed | BarKind::ClockOffset) => {
                self.out.leaf("line", &[("x1", &x), ("x2", &(x + 22)), ("y1", &middle), ("y2", &middle)]);
            }
            Symbol::Bar(kind) => {
                let hatch = format!("url(#{}hatch)", self.options.prefix);
                let top = y + 1;
                let bar: [(&str, &dyn std::fmt::Display); 6] =
                    [("x", &x), ("y", &top), ("width", &22), ("height", &12), ("rx", &3), ("fill", &hatch)];
                let is_hatched = matches!(kind, BarKind::Paused | BarKind::Down);
                self.out.leaf("rect", if is_hatched { &bar } else { &bar[..5] });
            }
            Symbol::Result(shape) => shapes::result(&mut self.out, shape, x + 11, middle),
            Symbol::Stretched => self.out.leaf("path", &[("d", &format!("M{x},{middle} h6 l3,-6 l4,12 l3,-6 h6"))]),
            Symbol::Lost => self.lost_marker(x + 11, middle),
            Symbol::Violation => {
                self.out.leaf("rect", &[("class", &"shade"), ("x", &x), ("y", &y), ("width", &22), ("height", &14)]);
                self.out.leaf("path", &[("d", &format!("M{x},{} v-3 h22 v3", y + 3))]);
            }
        }
        self.out.close();
    }

    /// Draws a lost-message marker centered on `(x, y)`.
    pub(super) fn lost_marker(&mut self, x: i64, y: i64) {
        self.out.leaf("path", &[("class", &"lost"), ("d", &cross(x, y, 8))]);
    }
}
