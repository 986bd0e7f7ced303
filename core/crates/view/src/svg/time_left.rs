//! Fills the bar of a lease up to a height that shows the time left.
//!
//! A lease that runs out is a wedge, one that is renewed is a sawtooth, and a key without a TTL stays full.

use std::fmt::Write;

use locklab_history::time::{Span, Time};

use super::Renderer;
use super::geometry::Rect;
use crate::{Bar, BarKind, Scene};

/// A narrower bar is left empty, and a narrower tooth is merged into the next. In pixels.
const MIN_WIDTH: i64 = 3;

impl Renderer<'_> {
    /// Fills `shown`, which is the part of `bar` that is in view and has happened.
    pub(super) fn time_left(&mut self, bar: &Bar, shown: Rect) {
        let longest = i128::from(longest_ttl(bar).max(self.longest_lease).0.max(1));
        let level = |expiry: Option<Time>, x: i64| {
            let left = expiry.map_or(longest, |expiry| i128::from(expiry.0) - i128::from(self.time_at(x).0));
            shown.bottom
                - ((left.clamp(0, longest) * i128::from(shown.bottom - shown.top) + longest / 2) / longest) as i64
        };
        let ends = bar.expiries.iter().skip(1).map(|(set, _)| *set).chain([bar.until]);
        let (mut teeth, mut from) = (String::new(), shown.left);
        for (&(_, expiry), end) in bar.expiries.iter().zip(ends) {
            let until = self.x(end).min(shown.right);
            if until - from >= MIN_WIDTH {
                let _ = write!(teeth, " V{} L{until},{}", level(expiry, from), level(expiry, until));
                from = until;
            }
        }
        if !teeth.is_empty() {
            let path = format!("M{},{1}{teeth} V{1} Z", shown.left, shown.bottom);
            self.out.leaf("path", &[("class", &"time-left"), ("d", &path)]);
        }
    }
}

/// Returns the time left that fills a bar. All leases share it, because one that a replica takes over is partly used.
pub(super) fn longest_lease(scene: &Scene) -> Span {
    scene.bars.iter().filter(|bar| bar.kind == BarKind::Lease).map(longest_ttl).max().unwrap_or_default()
}

fn longest_ttl(bar: &Bar) -> Span {
    bar.expiries.iter().filter_map(|(set, expiry)| Some(expiry.as_ref()?.since(set.time))).max().unwrap_or_default()
}
