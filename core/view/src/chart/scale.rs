//! Linear chart scales and tick marks.

use locklab_history::time::{Short, Span};
use locklab_i18n::{Language, Localize};

/// The unit of a chart axis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// Microseconds.
    Micros,
    /// Parts per million.
    Ppm,
}

impl Unit {
    /// Formats `value` with a localized unit.
    pub fn localize(self, value: u64, language: Language) -> String {
        match self {
            Unit::Micros => Short(Span(value)).localize(language),
            Unit::Ppm => self.format(value),
        }
    }

    /// Formats `value` as a compact, language-independent tick label.
    pub fn format(self, value: u64) -> String {
        match self {
            Unit::Micros => Span(value).to_string(),
            Unit::Ppm => format!("{value}ppm"),
        }
    }
}

/// Maps the values `from..=to` onto `size` pixels or columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Scale {
    pub from: u64,
    pub to: u64,
    pub size: u64,
}

impl Scale {
    /// Returns the position of `value` in `0..=size`.
    pub fn position(self, value: u64) -> u64 {
        let range = self.to.saturating_sub(self.from).max(1);
        let offset = value.clamp(self.from, self.to.max(self.from)) - self.from;
        (u128::from(offset) * u128::from(self.size) / u128::from(range)) as u64
    }

    /// Returns up to about `max_ticks` round values.
    pub fn ticks(self, max_ticks: u64) -> Vec<u64> {
        let range = self.to.saturating_sub(self.from).max(1);
        let mut step = 1_u64;
        for (factor, index) in [2, 5, 10].into_iter().cycle().zip(0..60) {
            if range / step <= max_ticks {
                break;
            }
            let decade = 10_u64.saturating_pow(index / 3);
            step = decade.saturating_mul(factor);
        }
        let first = self.from.div_ceil(step) * step;
        (0..).map_while(|index: u64| Some(first + index * step).filter(|tick| *tick <= self.to)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ticks_are_round_and_few() {
        let scale = Scale { from: 1_000, to: 20_000_000, size: 100 };
        assert_eq!(scale.ticks(5), [5_000_000, 10_000_000, 15_000_000, 20_000_000]);
        assert_eq!((scale.position(0), scale.position(20_000_000), scale.position(10_000_500)), (0, 100, 50));
        assert_eq!(Scale { from: 7, to: 7, size: 9 }.ticks(4), [7]);
    }
}
