//! A distribution of durations, in bounded memory.

use std::collections::{BTreeMap, btree_map};

use locklab_history::time::Span;
use serde::Serialize;

/// Factors for the conversion of a [`Span`] or a time, which count microseconds.
pub(super) const MICROS_PER_MILLI: u64 = 1_000;
pub(super) const MICROS_PER_SECOND: u64 = 1_000_000;

/// The precision of a stored duration. It bounds the number of different values.
const SIGNIFICANT_DIGITS: u32 = 3;

/// A multiset of rounded durations.
#[derive(Clone, Debug, Default)]
pub(super) struct Durations {
    counts: BTreeMap<Span, u64>,
}

/// A summary of durations, each rounded down to three significant digits. Serialized in microseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Quantiles {
    /// The shortest duration.
    pub minimum: Span,
    /// The median.
    pub median: Span,
    /// The 99th percentile, by the nearest rank.
    pub p99: Span,
    /// The longest duration.
    pub maximum: Span,
}

impl Durations {
    pub fn add(&mut self, span: Span) {
        *self.counts.entry(rounded(span)).or_default() += 1;
    }

    pub fn merge(&mut self, other: &Durations) {
        for (span, count) in other.iter() {
            *self.counts.entry(*span).or_default() += count;
        }
    }

    /// Returns each duration and how often it occurred, shortest first.
    pub fn iter(&self) -> btree_map::Iter<'_, Span, u64> {
        self.counts.iter()
    }

    pub fn count(&self) -> u64 {
        self.counts.values().sum()
    }

    pub fn minimum(&self) -> Option<Span> {
        self.percentile(0)
    }

    pub fn median(&self) -> Option<Span> {
        self.percentile(50)
    }

    pub fn maximum(&self) -> Option<Span> {
        self.percentile(100)
    }

    /// Returns `None` if there are no durations.
    pub fn quantiles(&self) -> Option<Quantiles> {
        Some(Quantiles {
            minimum: self.minimum()?,
            median: self.median()?,
            p99: self.percentile(99)?,
            maximum: self.maximum()?,
        })
    }

    /// Returns a percentile by the nearest-rank method.
    pub fn percentile(&self, percent: u64) -> Option<Span> {
        let rank = (self.count() * percent).div_ceil(100);
        let mut seen = 0;
        for (span, count) in self.iter() {
            seen += count;
            if seen >= rank {
                return Some(*span);
            }
        }
        None
    }
}

/// Rounds down to [`SIGNIFICANT_DIGITS`].
pub(super) fn rounded(span: Span) -> Span {
    let digits = span.0.checked_ilog10().unwrap_or(0) + 1;
    let unit = 10_u64.pow(digits.saturating_sub(SIGNIFICANT_DIGITS));
    Span(span.0 / unit * unit)
}
