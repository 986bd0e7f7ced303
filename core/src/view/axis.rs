//! Maps between run time and horizontal pixel positions.
//!
//! Runs consist of short bursts of events separated by long gaps. The linear axis is to scale. The readable axis gives
//! each significant event its own space, keeps simultaneous events in order, and scales gaps logarithmically. Both are
//! monotonic and use only integers.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{BarKind, Element, Point, Scene, Weight};
use crate::time::Time;

/// The scale of the time axis.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum AxisMode {
    /// Expands bursts and compresses gaps.
    #[default]
    Readable,
    /// Proportional to time.
    Linear,
}

/// A monotonic mapping between run time and pixels in `0..=width`. Cheap to clone and resize.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Axis {
    knots: Arc<[Knot]>,
    times: Arc<[Time]>,
    /// The `x` of the last knot, at least 1.
    whole: i64,
    width: i64,
}

/// A control point. The mapping is linear between consecutive knots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Knot {
    event: u32,
    at: Time,
    /// The position before scaling to the axis width.
    x: i64,
}

impl Axis {
    /// Creates an axis that is `width` pixels wide (at least 1).
    pub fn new(scene: &Scene, mode: AxisMode, width: u32) -> Axis {
        match mode {
            AxisMode::Readable => Axis::readable(scene, width),
            AxisMode::Linear => Axis::linear(scene, scene.end, width),
        }
    }

    /// Creates a linear axis that ends at `end`, so that runs of different lengths can share a scale.
    pub fn linear(scene: &Scene, end: Time, width: u32) -> Axis {
        let first = Knot { event: 0, at: Time::START, x: 0 };
        let last = Knot { event: scene.times.len() as u32, at: end, x: 1 };
        Axis {
            knots: [first, last].into(),
            times: scene.times.as_slice().into(),
            whole: 1,
            width: i64::from(width.max(1)),
        }
    }

    fn readable(scene: &Scene, width: u32) -> Axis {
        let events = scene.times.len() as u32;
        let mut knots = vec![Knot { event: 0, at: Time::START, x: 0 }];
        let mut raw = 0;
        let mut room = 0;
        for (event, needs) in turns(scene) {
            let last = knots[knots.len() - 1];
            let at = scene.times[event as usize];
            raw += room + silence(at.since(last.at).micros());
            room = needs;
            match event {
                0 => knots[0] = Knot { event, at, x: raw },
                _ => knots.push(Knot { event, at, x: raw }),
            }
        }
        let last = knots[knots.len() - 1];
        let whole = (raw + room + silence(scene.end.since(last.at).micros())).max(1);
        knots.push(Knot { event: events, at: scene.end, x: whole });
        let times = scene.times.as_slice().into();
        Axis { knots: knots.into(), times, whole, width: i64::from(width.max(1)) }
    }

    /// Returns a copy scaled to `width` pixels (at least 1).
    pub fn resized(&self, width: u32) -> Axis {
        Axis { width: i64::from(width.max(1)), ..self.clone() }
    }

    /// Returns the time at the right edge.
    pub fn end(&self) -> Time {
        self.knots.last().map_or(Time::START, |knot| knot.at)
    }

    /// Returns the width in pixels at which every event gets its preferred spacing.
    pub fn comfortable(&self) -> i64 {
        self.whole
    }

    fn place(&self, knot: Knot) -> i64 {
        knot.x * self.width / self.whole
    }

    /// Returns the width in pixels.
    pub fn width(&self) -> i64 {
        self.width
    }

    /// Returns the position of `point`.
    pub fn x(&self, point: Point) -> i64 {
        let next = self.knots.partition_point(|knot| knot.event <= point.event).max(1);
        let knot = self.knots[next - 1];
        match self.knots.get(next) {
            Some(_) if knot.event == point.event && self.knots.len() > 2 => self.place(knot),
            Some(following) => self.between(point.at, knot, *following),
            None => self.place(knot),
        }
    }

    /// Returns the position of an event, or the right edge if the index is out of range.
    pub fn x_of_event(&self, event: u32) -> i64 {
        match self.times.get(event as usize) {
            Some(at) => self.x(Point { at: *at, event }),
            None => self.width,
        }
    }

    /// Returns the position of time `at`, after all its events.
    pub fn x_of_time(&self, at: Time) -> i64 {
        let next = self.knots.partition_point(|knot| knot.at <= at).max(1);
        let knot = self.knots[next - 1];
        self.knots.get(next).map_or(self.place(knot), |following| self.between(at, knot, *following))
    }

    /// Returns the position of time `at`, before any of its events.
    pub fn start_of_time(&self, at: Time) -> i64 {
        let first = self.knots.partition_point(|knot| knot.at < at);
        match self.knots.get(first) {
            Some(knot) if knot.at == at => self.place(*knot),
            _ => self.x_of_time(at),
        }
    }

    /// Returns the time at pixel `x`. This inverts [`Axis::x_of_time`] to pixel precision.
    pub fn time_at(&self, x: i64) -> Time {
        let next = self.knots.partition_point(|knot| self.place(*knot) <= x).max(1);
        let knot = self.knots[next - 1];
        let Some(following) = self.knots.get(next) else { return knot.at };
        let from = self.place(knot);
        let (span, length) = (following.at.0 - knot.at.0, (self.place(*following) - from).max(1));
        // Round up to get the earliest time drawn at this pixel.
        let part = (u128::from(span) * (x - from).max(0) as u128).div_ceil(length as u128);
        Time(knot.at.0 + part as u64)
    }

    /// Returns the index of the last event at or before pixel `x`, if any.
    pub fn event_at(&self, x: i64) -> Option<u32> {
        let (mut low, mut high) = (0, self.times.len() as u32);
        while low < high {
            let middle = low + (high - low) / 2;
            match self.x_of_event(middle) <= x {
                true => low = middle + 1,
                false => high = middle,
            }
        }
        low.checked_sub(1)
    }

    fn between(&self, at: Time, before: Knot, after: Knot) -> i64 {
        let (from, to) = (self.place(before), self.place(after));
        let span = after.at.0.saturating_sub(before.at.0);
        if span == 0 {
            return from;
        }
        let part = at.0.saturating_sub(before.at.0).min(span);
        from + (i128::from(to - from) * i128::from(part) / i128::from(span)) as i64
    }
}

/// Returns the unscaled width of a gap between events, which is logarithmic in its duration.
fn silence(micros: u64) -> i64 {
    match micros {
        0 => 0,
        1..1_000 => 8,
        _ => 16 + 11 * i64::from((micros / 1_000 + 1).ilog2()),
    }
}

/// Returns `(event index, spacing after it)` for each event that gets a knot, in order.
fn turns(scene: &Scene) -> Vec<(u32, i64)> {
    let mut turns: Vec<(u32, i64)> = Vec::new();
    let mut attached = BTreeSet::new();
    for (index, exchange) in scene.exchanges.iter().enumerate() {
        // Immediate effects share the exchange's position, so the spacing follows them.
        let settled = scene.settled(Element::Exchange(index as u32), exchange.told_at());
        attached.extend(exchange.told_at().event + 1..=settled);
        turns.push((settled, 26));
        turns.push((exchange.told_at().event, 0));
        turns.extend(
            [Some(exchange.sent), exchange.heard, exchange.missed.map(|(at, _)| at)]
                .into_iter()
                .flatten()
                .map(|at| (at.event, 0)),
        );
    }
    turns.extend(scene.folds.iter().flat_map(|fold| [(fold.from.event, 30), (fold.until.event, 6)]));
    turns.extend(scene.marks.iter().map(|mark| {
        let room = match mark.weight {
            Weight::Quiet => 0,
            Weight::Plain => 8,
            Weight::Loud => 16,
        };
        (mark.at.event, room)
    }));
    for bar in &scene.bars {
        let room = |event| if attached.contains(&event) { 0 } else { 4 };
        turns.push((bar.from.event, if bar.kind == BarKind::Work { 24 } else { room(bar.from.event) }));
        turns.push((bar.until.event, room(bar.until.event)));
    }
    let events = scene.times.len() as u32;
    turns.retain(|(event, _)| *event < events && !is_inside_fold(scene, *event));
    turns.sort_unstable();
    // Keep the largest spacing for each event.
    turns.reverse();
    turns.dedup_by_key(|(event, _)| *event);
    turns.reverse();
    turns
}

/// Returns whether an event belongs to a fold and is not one of its endpoints.
fn is_inside_fold(scene: &Scene, event: u32) -> bool {
    match scene.owners.get(event as usize) {
        Some(Element::Fold(index)) => {
            let fold = &scene.folds[*index as usize];
            event != fold.from.event && event != fold.until.event
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::view::scene;
    use crate::view::test_support::{failover, gc_pause};

    fn axes(width: u32) -> Vec<Axis> {
        let scenes = [scene(&gc_pause(), Vec::new()), scene(&failover(), Vec::new())];
        let modes = [AxisMode::Readable, AxisMode::Linear];
        scenes.iter().flat_map(|scene| modes.map(|mode| Axis::new(scene, mode, width))).collect()
    }

    #[test]
    fn simultaneous_turns_keep_their_order_and_a_silence_does_not_swallow_the_page() {
        let scene = scene(&gc_pause(), Vec::new());
        let axis = Axis::new(&scene, AxisMode::Readable, 1_000);
        let entered = scene.marks.iter().find(|mark| mark.label.en == "enters").expect("A enters");
        assert!(axis.x(entered.at) > axis.x(scene.exchanges[0].told_at()));
        let silence = axis.x_of_time(Time(16_000_000)) - axis.x_of_time(Time(13_000_000));
        assert!(silence < 150, "a 3 s gap takes {silence} pixels");
    }

    proptest! {
        #[test]
        fn later_is_never_further_left(width in 1_u32..3_000, times in prop::collection::vec(0_u64..18_000_000, 2)) {
            for axis in axes(width) {
                let (early, late) = (Time(times[0].min(times[1])), Time(times[0].max(times[1])));
                prop_assert!(axis.x_of_time(early) <= axis.x_of_time(late));
                let places: Vec<i64> = (0..axis.times.len() as u32).map(|event| axis.x_of_event(event)).collect();
                prop_assert!(places.is_sorted());
                prop_assert!(places.iter().all(|x| (0..=axis.width()).contains(x)));
            }
        }

        #[test]
        fn a_pixel_leads_back_to_what_is_drawn_there(width in 1_u32..3_000, part in 0_u32..1_000) {
            for axis in axes(width) {
                let x = i64::from(part) * axis.width() / 1_000;
                let time = axis.time_at(x);
                prop_assert!(axis.time_at(x + 1) >= time);
                prop_assert!(axis.start_of_time(time) <= x + 1);
                prop_assert!(axis.x_of_time(time) >= x);
                for event in 0..axis.times.len() as u32 {
                    let found = axis.event_at(axis.x_of_event(event)).expect("an event is drawn here");
                    prop_assert!(found >= event);
                    prop_assert_eq!(axis.x_of_event(found), axis.x_of_event(event));
                }
            }
        }
    }
}
//@ whole unscaled_width, room spacing, needs next_spacing, comfortable preferred_width, place scaled_x, between interpolate, silence gap_width, turns anchors, settled last_effect, places positions, simultaneous_turns_keep_their_order_and_a_silence_does_not_swallow_the_page orders_simultaneous_events_and_compresses_gaps, later_is_never_further_left positions_are_monotonic, a_pixel_leads_back_to_what_is_drawn_there pixel_lookup_inverts_positions
