//! Draws the legend.

use super::labels::text_width;
use super::layout::{ROW, SMALL};
use super::{Pen, cross};
use crate::i18n::Text;
use crate::tr;
use crate::view::{BarKind, Exchange, ExchangeTarget, Scene};

/// The set of symbols that a legend lists.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Signs(u16);

impl Signs {
    /// The marker for a difference from another run.
    pub const DIFFERS: Signs = Signs(1 << (SIGNS.len() - 1));

    /// Returns the symbols that `scene` uses.
    pub fn of(scene: &Scene) -> Signs {
        let used = (0..SIGNS.len()).filter(|index| is_used(SIGNS[*index], scene));
        Signs(used.fold(0, |signs, index| signs | 1 << index))
    }

    /// Returns the union of two sets.
    #[must_use]
    pub fn and(self, others: Signs) -> Signs {
        Signs(self.0 | others.0)
    }

    fn each(self) -> impl Iterator<Item = Sign> {
        SIGNS.into_iter().enumerate().filter(move |(index, _)| self.0 & 1 << index != 0).map(|(_, sign)| sign)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sign {
    Lasting(BarKind),
    Look,
    /// An accepted write.
    Effect,
    /// A rejected resource request.
    Refusal,
    /// A lost message.
    Lost,
    Broken,
    /// A difference from another run.
    Differs,
}

/// All symbols, in legend order.
const SIGNS: [Sign; 14] = [
    Sign::Lasting(BarKind::Section),
    Sign::Lasting(BarKind::Lease),
    Sign::Lasting(BarKind::Record),
    Sign::Lasting(BarKind::Waiting),
    Sign::Lasting(BarKind::Paused),
    Sign::Lasting(BarKind::Down),
    Sign::Lasting(BarKind::Dead),
    Sign::Lasting(BarKind::ClockOff),
    Sign::Look,
    Sign::Effect,
    Sign::Refusal,
    Sign::Lost,
    Sign::Broken,
    Sign::Differs,
];

fn is_used(sign: Sign, scene: &Scene) -> bool {
    let asks = |wanted: ExchangeTarget| scene.exchanges.iter().any(|exchange| exchange.target == wanted);
    match sign {
        Sign::Lasting(kind) => scene.bars.iter().any(|bar| bar.kind == kind),
        Sign::Look => asks(ExchangeTarget::Reading),
        Sign::Effect => asks(ExchangeTarget::Changing(Some(true))),
        Sign::Refusal => asks(ExchangeTarget::Changing(Some(false))),
        Sign::Lost => scene.exchanges.iter().any(Exchange::is_lost),
        Sign::Broken => !scene.highlights.is_empty(),
        Sign::Differs => false,
    }
}

fn meaning(sign: Sign) -> Text {
    match sign {
        Sign::Lasting(BarKind::Section) => tr!("critical section", "临界区"),
        Sign::Lasting(BarKind::Lease) => tr!("lease (server's view)", "租约（服务端视角）"),
        Sign::Lasting(BarKind::Record) => tr!("copy of the lock key", "锁记录的副本"),
        Sign::Lasting(BarKind::Waiting) => tr!("waiting", "等待锁"),
        Sign::Lasting(BarKind::Paused) => tr!("paused", "暂停"),
        Sign::Lasting(BarKind::Down) => tr!("down", "宕机"),
        Sign::Lasting(BarKind::Dead) => tr!("crashed", "崩溃"),
        Sign::Lasting(BarKind::ClockOff) => tr!("clock offset", "时钟偏差"),
        // These bars have their own labels.
        Sign::Lasting(BarKind::Work | BarKind::Slow | BarKind::Cut) => Text::default(),
        Sign::Look => tr!("read", "读取"),
        Sign::Effect => tr!("write", "写入"),
        Sign::Refusal => tr!("rejected", "拒绝"),
        Sign::Lost => tr!("lost message", "消息丢失"),
        Sign::Broken => tr!("violation", "违例"),
        Sign::Differs => tr!("differs from the other run (1% time tolerance)", "与另一次运行不同（时间容差 1%）"),
    }
}

impl Pen<'_> {
    fn signs(&self) -> Signs {
        self.options.legend.unwrap_or_else(|| {
            let differs = if self.options.differing.is_empty() { Signs::default() } else { Signs::DIFFERS };
            Signs::of(self.scene).and(differs)
        })
    }

    pub(super) fn legend(&mut self) {
        let signs = self.signs();
        self.out.open("g", &[("class", &"legend"), ("aria-hidden", &"true")]);
        for (sign, words, (x, y)) in self.spread(signs) {
            self.sign(sign, x, y);
            self.out.text("text", &[("x", &(x + 28)), ("y", &(y + 11))], &words);
        }
        self.out.close();
    }

    /// Returns each symbol with its label and position, wrapping onto new rows as needed.
    fn spread(&self, signs: Signs) -> Vec<(Sign, String, (i64, i64))> {
        let (mut x, mut y) = (self.layout.left, self.layout.legend);
        let place = |sign: Sign| {
            let words = self.localize(&meaning(sign)).to_owned();
            let width = 34 + text_width(&words, SMALL);
            if x + width > i64::from(self.options.width) && x > self.layout.left {
                (x, y) = (self.layout.left, y + ROW + 4);
            }
            let place = (x, y);
            x += width + 12;
            (sign, words, place)
        };
        signs.each().map(place).collect()
    }

    /// Returns the image height, including the legend.
    pub(super) fn height(&self) -> i64 {
        match self.spread(self.signs()).last() {
            Some((_, _, (_, y))) => y + ROW + 8,
            // Leave space for the tick labels.
            None => self.layout.axis + 26,
        }
    }

    /// Draws a sample of `symbol` in a neutral color.
    fn sign(&mut self, sign: Sign, x: i64, y: i64) {
        let middle = y + 7;
        let (kind, is_highlight) = match sign {
            Sign::Lasting(kind) => (super::bars::class(kind), false),
            Sign::Look | Sign::Effect | Sign::Refusal | Sign::Lost => ("exchange", false),
            Sign::Broken => ("highlight", true),
            Sign::Differs => ("differs", true),
        };
        let class = if is_highlight { kind.to_owned() } else { format!("element {kind} plain") };
        self.out.open("g", &[("class", &class)]);
        match sign {
            Sign::Lasting(BarKind::Waiting | BarKind::Dead | BarKind::ClockOff) => {
                self.out.leaf("line", &[("x1", &x), ("x2", &(x + 22)), ("y1", &middle), ("y2", &middle)]);
            }
            Sign::Lasting(kind) => {
                let hatch = format!("url(#{}hatch)", self.options.prefix);
                let top = y + 1;
                let bar: [(&str, &dyn std::fmt::Display); 6] =
                    [("x", &x), ("y", &top), ("width", &22), ("height", &12), ("rx", &3), ("fill", &hatch)];
                let is_hatched = matches!(kind, BarKind::Paused | BarKind::Down);
                self.out.leaf("rect", if is_hatched { &bar } else { &bar[..5] });
            }
            Sign::Effect | Sign::Look | Sign::Refusal => self.effect_sign(sign, x + 11, middle),
            Sign::Lost => self.lost_sign(x + 11, middle),
            Sign::Broken => {
                self.out.leaf("rect", &[("class", &"wash"), ("x", &x), ("y", &y), ("width", &22), ("height", &14)]);
                self.out.leaf("path", &[("d", &format!("M{x},{} v-3 h22 v3", y + 3))]);
            }
            Sign::Differs => self.unequal(x + 11, middle),
        }
        self.out.close();
    }

    /// Draws a lost-message marker centered on `(x, y)`.
    pub(super) fn lost_sign(&mut self, x: i64, y: i64) {
        self.out.leaf("path", &[("class", &"lost"), ("d", &cross(x, y, 8))]);
    }

    /// Draws the result of a resource request centered on `(x, y)`.
    pub(super) fn effect_sign(&mut self, sign: Sign, x: i64, y: i64) {
        match sign {
            Sign::Look => self.out.leaf("circle", &[("class", &"look"), ("cx", &x), ("cy", &y), ("r", &5)]),
            Sign::Refusal => self.out.leaf("path", &[("class", &"refusal"), ("d", &cross(x, y, 10))]),
            _ => self.out.leaf("circle", &[("class", &"effect"), ("cx", &x), ("cy", &y), ("r", &6)]),
        }
    }
}
//@ Signs Symbols, Sign Symbol, SIGNS SYMBOLS, signs symbols, sign symbol, DIFFERS DIFFERENCE, Differs Difference, of used_by, and union, each iter, Lasting Bar, Look Read, Effect Write, Refusal Rejection, Broken Violation, asks has_request, wanted target, meaning legend_label, words label, spread legend_layout, place position, lost_sign lost_marker, effect_sign effect_marker
