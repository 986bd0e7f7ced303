//! Distributions of durations, built from percentiles or from a pause log.

use rand::Rng;
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::time::Span;

/// A probability of 1. Quantiles are integers in parts per billion.
pub const BILLION: u64 = 1_000_000_000;

/// A piecewise-uniform distribution of durations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quantiles {
    /// Pairs of quantile and duration in increasing order, from quantile 0 to [`BILLION`].
    knots: Vec<(u64, Span)>,
    /// The quantiles that delimit the bands, from 0 to [`BILLION`].
    boundaries: Vec<u64>,
}

/// The part of a distribution between two quantiles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Band {
    /// The lower quantile, in parts per billion.
    pub from: u64,
    /// The upper quantile, in parts per billion.
    pub to: u64,
    /// The shortest duration.
    pub min: Span,
    /// The longest duration.
    pub max: Span,
}

/// The band boundaries for a sample: min, p50, p90, p99, p99.9, p99.99 and max.
const SAMPLE_BOUNDARIES: [u64; 7] =
    [0, BILLION / 2, BILLION / 10 * 9, BILLION / 100 * 99, BILLION / 1_000 * 999, BILLION / 10_000 * 9_999, BILLION];

impl Quantiles {
    /// Creates a distribution with one band between each pair of adjacent knots.
    ///
    /// Returns `None` unless the quantiles increase from 0 to 10⁹ and the durations never decrease.
    pub fn from_percentiles(knots: Vec<(u64, Span)>) -> Option<Quantiles> {
        let is_increasing = knots.windows(2).all(|pair| pair[0].0 < pair[1].0 && pair[0].1 <= pair[1].1);
        let is_complete =
            knots.first().is_some_and(|knot| knot.0 == 0) && knots.last().is_some_and(|knot| knot.0 == BILLION);
        let boundaries = knots.iter().map(|knot| knot.0).collect();
        (is_increasing && is_complete && knots.len() > 1).then_some(Quantiles { knots, boundaries })
    }

    /// Creates the empirical distribution of a sample, or returns `None` if the sample is empty.
    pub fn from_sample(mut sample: Vec<Span>) -> Option<Quantiles> {
        sample.sort_unstable();
        let (first, last) = (*sample.first()?, *sample.last()?);
        let quantile = |index: usize| (index as u64 + 1) * BILLION / (sample.len() as u64 + 1);
        let mut knots = vec![(0, first)];
        knots.extend(sample.iter().enumerate().map(|(index, span)| (quantile(index), *span)));
        knots.push((BILLION, last));
        knots.dedup_by_key(|knot| knot.0);
        Some(Quantiles { knots, boundaries: SAMPLE_BOUNDARIES.to_vec() })
    }

    /// Returns the bands in increasing order.
    pub fn bands(&self) -> impl Iterator<Item = Band> + '_ {
        self.boundaries.windows(2).map(|pair| Band {
            from: pair[0],
            to: pair[1],
            min: self.at(pair[0]),
            max: self.at(pair[1]),
        })
    }

    /// Returns a single band that covers the distribution.
    pub fn full_range(&self) -> Band {
        Band { from: 0, to: BILLION, min: self.at(0), max: self.at(BILLION) }
    }

    /// Returns the duration at a quantile, given in parts per billion.
    pub fn at(&self, quantile: u64) -> Span {
        let above = self.knots.partition_point(|knot| knot.0 <= quantile);
        let Some((from, low)) = above.checked_sub(1).map(|index| self.knots[index]) else { return self.knots[0].1 };
        let Some((to, high)) = self.knots.get(above).copied() else { return low };
        let offset = u128::from(quantile - from) * u128::from((high - low).0) / u128::from(to - from);
        low + Span(offset as u64)
    }

    /// Samples a duration from a band.
    pub fn sample(&self, band: Band, rng: &mut Xoshiro256PlusPlus) -> Span {
        self.at(rng.random_range(band.from..band.to))
    }

    /// Returns the knots for `Choices::sampled`: quantiles in units of 2⁻³², and microseconds above the minimum.
    pub fn table(&self) -> Vec<(u32, u32)> {
        let min = self.at(0);
        let scaled = |(quantile, span): &(u64, Span)| {
            let quantile = (u128::from(*quantile) << 32) / u128::from(BILLION);
            (u32::try_from(quantile).unwrap_or(u32::MAX), u32::try_from((*span - min).0).unwrap_or(u32::MAX))
        };
        self.knots.iter().map(scaled).collect()
    }
}

/// Extracts pauses from lines that consist of a duration, or that contain "pause" and end with one.
///
/// This covers plain lists, Java's `[gc] GC(3) Pause Young (Normal) 24M->4M(256M) 3.456ms` and Java 8's `[GC pause
/// (young), 0.0035 secs]`.
pub fn parse_pause_log(log: &str) -> Vec<Span> {
    log.lines().filter_map(|line| parse_log_line(line.trim())).collect()
}

fn parse_log_line(line: &str) -> Option<Span> {
    let line = line.trim_start_matches('\u{feff}').trim_end_matches(']');
    let last = line.rsplit(|char: char| char.is_whitespace()).next()?;
    let before = line[..line.len() - last.len()].trim_end();
    if !before.is_empty() && !line.to_ascii_lowercase().contains("pause") {
        return None;
    }
    match last {
        // A space separates the number from its unit.
        "secs" | "sec" | "s" | "ms" | "us" => {
            let number = before.rsplit(|char: char| char.is_whitespace()).next()?;
            parse_truncated(&format!("{number}{}", if last.starts_with('s') { "s" } else { last }))
        }
        last => parse_truncated(last),
    }
}

/// Parses a duration, truncating it to whole microseconds.
fn parse_truncated(text: &str) -> Option<Span> {
    let unit = text.find(|char: char| char.is_ascii_alphabetic())?;
    let (number, unit) = text.split_at(unit);
    let decimals = match unit {
        "us" => 0,
        "ms" => 3,
        _ => 6,
    };
    let number = match number.split_once('.') {
        Some((whole, fraction)) if fraction.len() > decimals && fraction.bytes().all(|byte| byte.is_ascii_digit()) => {
            if decimals == 0 {
                whole.to_owned()
            } else {
                format!("{whole}.{}", &fraction[..decimals])
            }
        }
        _ => number.to_owned(),
    };
    format!("{number}{unit}").parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interpolates_linearly_between_percentiles() {
        let knots = vec![(0, Span(0)), (BILLION / 2, Span(100)), (BILLION, Span(1_100))];
        let quantiles = Quantiles::from_percentiles(knots).expect("increasing knots");
        assert_eq!(
            [BILLION / 4, BILLION / 2, BILLION / 4 * 3, BILLION].map(|quantile| quantiles.at(quantile).0),
            [50, 100, 600, 1_100]
        );
        assert_eq!(
            quantiles.bands().map(|band| (band.min.0, band.max.0)).collect::<Vec<_>>(),
            [(0, 100), (100, 1_100)]
        );
        assert_eq!(Quantiles::from_percentiles(vec![(0, Span(5)), (BILLION, Span(4))]), None);
    }

    #[test]
    fn parses_java_gc_logs_and_plain_lists() {
        let log = "[0.5s][info][gc] Using G1\n[2.345s][info][gc] GC(12) Pause Young (Normal) (G1 Evacuation Pause) 24M->4M(256M) 3.4567ms\n\
                   [9s][info][gc] GC(13) Concurrent Mark 12ms\n12ms\n1.5s\nnonsense\n";
        assert_eq!(parse_pause_log(log), [Span(3_456), Span(12_000), Span(1_500_000)]);
        let older = "\u{feff}14s\n1.2: [GC pause (G1 Evacuation Pause) (young), 0.0035 secs]\nPause Full 2.5 s\n5 s\n";
        assert_eq!(parse_pause_log(older), [Span(14_000_000), Span(3_500), Span(2_500_000)]);
        let quantiles = Quantiles::from_sample(parse_pause_log(log)).expect("three pauses");
        assert_eq!(
            (quantiles.at(0), quantiles.at(BILLION / 2), quantiles.at(BILLION)),
            (Span(3_456), Span(12_000), Span(1_500_000))
        );
        assert_eq!(Quantiles::from_sample(Vec::new()), None);
    }
}
