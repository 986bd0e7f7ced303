//! Maps between run time and horizontal pixel positions.
//!
//! Runs consist of short bursts of events separated by long gaps. The linear axis is to scale. The adaptive axis gives
//! each significant event its own space, keeps simultaneous events in order, and scales gaps logarithmically. Both are
//! monotonic and use only integers.
//!
//! An axis is made for a [`Scene`]: a timeline of bars (intervals), marks (instants), exchanges (a request with its
//! reply) and folds (repetitions that are drawn as one).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use locklab_checker::Property;
use locklab_history::time::Time;

use super::{BarKind, Element, MarkKind, Point, Prominence, Scene, SharedAxis};

/// The scale of the time axis.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum AxisMode {
    /// Proportional to time.
    #[default]
    Linear,
    /// Expands bursts and compresses gaps. The legend says that it is not to scale.
    Adaptive,
}

impl AxisMode {
    /// Returns the linear scale, unless it would draw a fault on top of an earlier or later start or end of a lease, or
    /// draw the critical section of a concurrent holder as a sliver.
    pub fn suited_to(scene: &Scene) -> AxisMode {
        let leases = scene.bars.iter().filter(|bar| bar.kind == BarKind::Lease);
        let lease_changes: BTreeSet<Time> = leases.flat_map(|bar| [bar.from.time, bar.until.time]).collect();
        // Times that are closer than 1/500 of the run look the same on a linear axis.
        let resolution = scene.end.0 / 500;
        let hides_lease_change = |at: Time| {
            let window = Time(at.0.saturating_sub(resolution))..=Time(at.0.saturating_add(resolution));
            // Ignore differences of up to 1 ms, because a key outlives its TTL by that much.
            lease_changes.range(window).any(|change| change.0.abs_diff(at.0) > 1_000)
        };
        let mut faults = scene.marks.iter().filter(|mark| mark.kind == MarkKind::Fault);
        let overlaps = scene.highlights.iter().filter(|violation| violation.property == Property::MutualExclusion);
        let overlap_starts: BTreeSet<Time> = overlaps.map(|overlap| overlap.from).collect();
        let has_sliver = scene.bars.iter().any(|bar| {
            let length = bar.until.time.since(bar.from.time).0;
            bar.kind == BarKind::Section && overlap_starts.contains(&bar.from.time) && length < resolution
        });
        let is_crowded = faults.any(|fault| hides_lease_change(fault.at.time))
            || scene.shared_axis.as_ref().is_some_and(|shared| shared.is_crowded);
        if has_sliver || is_crowded { AxisMode::Adaptive } else { AxisMode::Linear }
    }
}

impl Scene {
    /// Gives runs that will be compared one axis. In pictures of the same width and [`AxisMode`], each time is then at
    /// the same place, and [`AxisMode::suited_to`] gives the same answer for all of them.
    pub fn share_axis<'s>(scenes: impl IntoIterator<Item = &'s mut Scene>) {
        let scenes: Vec<&mut Scene> = scenes.into_iter().collect();
        let mut shared = SharedAxis::default();
        for scene in &scenes {
            shared.end = shared.end.max(scene.axis_end());
            shared.is_crowded |= AxisMode::suited_to(scene) == AxisMode::Adaptive;
            shared.lane_names.extend(scene.lanes.iter().map(|lane| lane.name.clone()));
            for (at, room) in instants(scene, &knot_events(scene)) {
                let widest = shared.instants.entry(at).or_default();
                *widest = room.max(*widest);
            }
        }
        for scene in scenes {
            scene.shared_axis = Some(shared.clone());
        }
    }

    /// Returns the end of an axis that is to scale. It leaves room to say what a client finds when its pause ends.
    pub fn axis_end(&self) -> Time {
        if let Some(shared) = &self.shared_axis {
            return shared.end;
        }
        self.wakings().map(|at| Time(at.time.0.saturating_add(at.time.0 / 3))).fold(self.end, Time::max)
    }

    /// Returns the marks of the simple timeline whose labels must go to their right, because a pause is on their left.
    fn wakings(&self) -> impl Iterator<Item = Point> {
        let marks = (0..).map(Element::Mark).zip(&self.marks);
        let labelled =
            marks.filter(|(element, mark)| mark.kind != MarkKind::Entered && !self.outline.omitted.contains(element));
        labelled.filter_map(|(_, mark)| self.pause_before(mark).map(|_| mark.at))
    }
}

/// A monotonic mapping between run time and pixels in `0..=width`. Cheap to clone and resize.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Axis {
    knots: Arc<[Knot]>,
    times: Arc<[Time]>,
    /// The `x` of the last knot, at least 1.
    unscaled_width: i64,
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
            AxisMode::Adaptive => Axis::adaptive(scene, width),
            AxisMode::Linear => Axis::linear(scene, scene.axis_end(), width),
        }
    }

    /// Creates a linear axis that ends at `end`, so that runs of different lengths can share a scale.
    pub fn linear(scene: &Scene, end: Time, width: u32) -> Axis {
        let first = Knot { event: 0, at: Time::START, x: 0 };
        let last = Knot { event: scene.times.len() as u32, at: end, x: 1 };
        Axis {
            knots: [first, last].into(),
            times: scene.times.as_slice().into(),
            unscaled_width: 1,
            width: i64::from(width.max(1)),
        }
    }

    fn adaptive(scene: &Scene, width: u32) -> Axis {
        let events = scene.times.len() as u32;
        let mut knots = vec![Knot { event: 0, at: Time::START, x: 0 }];
        let own = knot_events(scene);
        let instants =
            scene.shared_axis.as_ref().map_or_else(|| instants(scene, &own), |shared| shared.instants.clone());
        let mut own = own.into_iter().peekable();
        let (mut right, mut end) = (0, Time::START);
        for (at, room) in instants {
            let mut x = right + gap_width(at.since(end).micros());
            (right, end) = (x + room, at);
            // An instant at which only another run has events needs its place too.
            if own.peek().is_none_or(|(event, _)| scene.times[*event as usize] > at) {
                knots.push(Knot { event: scene.times.partition_point(|time| *time < at) as u32, at, x });
            }
            while let Some((event, spacing)) = own.next_if(|(event, _)| scene.times[*event as usize] <= at) {
                if event == 0 && knots.len() == 1 {
                    knots.clear();
                }
                knots.push(Knot { event, at, x });
                x += spacing;
            }
        }
        let unscaled_width = right.max(1);
        knots.push(Knot { event: events, at: end, x: unscaled_width });
        let times = scene.times.as_slice().into();
        Axis { knots: knots.into(), times, unscaled_width, width: i64::from(width.max(1)) }
    }

    /// Returns a copy scaled to `width` pixels (at least 1).
    pub fn resized(&self, width: u32) -> Axis {
        Axis { width: i64::from(width.max(1)), ..self.clone() }
    }

    /// Returns the time at the right edge.
    pub fn end(&self) -> Time {
        self.knots.last().map_or(Time::START, |knot| knot.at)
    }

    fn scaled_x(&self, knot: Knot) -> i64 {
        knot.x * self.width / self.unscaled_width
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
            // A linear axis has only its two end knots, and always interpolates.
            Some(_) if knot.event == point.event && self.knots.len() > 2 => self.scaled_x(knot),
            Some(following) => self.interpolate(point.time, knot, *following),
            None => self.scaled_x(knot),
        }
    }

    /// Returns the position of an event, or the right edge if the index is out of range.
    pub fn x_of_event(&self, event: u32) -> i64 {
        match self.times.get(event as usize) {
            Some(at) => self.x(Point { time: *at, event }),
            None => self.width,
        }
    }

    /// Returns the position of time `at`, after all its events.
    pub fn x_of_time(&self, at: Time) -> i64 {
        let next = self.knots.partition_point(|knot| knot.at <= at).max(1);
        let knot = self.knots[next - 1];
        self.knots.get(next).map_or(self.scaled_x(knot), |following| self.interpolate(at, knot, *following))
    }

    /// Returns the position of time `at`, before any of its events.
    pub fn start_of_time(&self, at: Time) -> i64 {
        let first = self.knots.partition_point(|knot| knot.at < at);
        match self.knots.get(first) {
            Some(knot) if knot.at == at => self.scaled_x(*knot),
            _ => self.x_of_time(at),
        }
    }

    /// Returns the position of the event before `point` if that has the same time, or else the start of that time.
    pub fn x_before(&self, point: Point) -> i64 {
        match point.event.checked_sub(1).filter(|last| self.times.get(*last as usize) == Some(&point.time)) {
            Some(last) => self.x_of_event(last),
            None => self.start_of_time(point.time),
        }
    }

    /// Returns the time at pixel `x`. This inverts [`Axis::x_of_time`] to pixel precision.
    pub fn time_at(&self, x: i64) -> Time {
        let next = self.knots.partition_point(|knot| self.scaled_x(*knot) <= x).max(1);
        let knot = self.knots[next - 1];
        let Some(following) = self.knots.get(next) else { return knot.at };
        let from = self.scaled_x(knot);
        let (span, length) = (following.at.0 - knot.at.0, (self.scaled_x(*following) - from).max(1));
        // Round up to get the earliest time drawn at this pixel.
        let offset = (u128::from(span) * (x - from).max(0) as u128).div_ceil(length as u128);
        Time(knot.at.0 + offset as u64)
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

    fn interpolate(&self, at: Time, before: Knot, after: Knot) -> i64 {
        let (from, to) = (self.scaled_x(before), self.scaled_x(after));
        let span = after.at.0.saturating_sub(before.at.0);
        if span == 0 {
            return from;
        }
        let offset = at.0.saturating_sub(before.at.0).min(span);
        from + (i128::from(to - from) * i128::from(offset) / i128::from(span)) as i64
    }
}

/// Returns the unscaled room that each instant needs for its [`knot_events`]. The last is the end of the run.
fn instants(scene: &Scene, knot_events: &[(u32, i64)]) -> BTreeMap<Time, i64> {
    let mut instants = BTreeMap::from([(scene.end, 0)]);
    for (event, spacing) in knot_events {
        *instants.entry(scene.times[*event as usize]).or_default() += spacing;
    }
    instants
}

/// Returns the unscaled width of a gap between events, which is logarithmic in its duration.
fn gap_width(micros: u64) -> i64 {
    match micros {
        0 => 0,
        1..1_000 => 8,
        _ => 16 + 11 * i64::from((micros / 1_000 + 1).ilog2()),
    }
}

/// Returns `(event index, unscaled space after it)` for each event that gets a knot, in order.
fn knot_events(scene: &Scene) -> Vec<(u32, i64)> {
    const AFTER_EXCHANGE: i64 = 26;
    const IN_FOLD: i64 = 30;
    const AFTER_FOLD: i64 = 6;
    const IN_WORK: i64 = 24;
    const AFTER_BAR_EDGE: i64 = 4;
    const AFTER_WAKING: i64 = 160;
    let mut spaces: Vec<(u32, i64)> = Vec::new();
    // The events that an exchange causes at the instant of its execution, such as a new lease.
    let mut immediate_effects = BTreeSet::new();
    for (index, exchange) in scene.exchanges.iter().enumerate() {
        // An exchange and its immediate effects share one position, so the space comes after the last effect.
        let last_effect = scene.last_immediate_effect(Element::Exchange(index as u32), exchange.anchor());
        immediate_effects.extend(exchange.anchor().event + 1..=last_effect);
        spaces.push((last_effect, AFTER_EXCHANGE));
        spaces.push((exchange.anchor().event, 0));
        spaces.extend(
            [Some(exchange.sent), exchange.received, exchange.failure.map(|(at, _)| at)]
                .into_iter()
                .flatten()
                .map(|at| (at.event, 0)),
        );
    }
    spaces.extend(scene.folds.iter().flat_map(|fold| [(fold.from.event, IN_FOLD), (fold.until.event, AFTER_FOLD)]));
    spaces.extend(scene.marks.iter().map(|mark| {
        let spacing = match mark.prominence {
            Prominence::Low => 0,
            Prominence::Normal => 8,
            Prominence::High => 16,
        };
        (mark.at.event, spacing)
    }));
    spaces.extend(scene.wakings().map(|at| (at.event, AFTER_WAKING)));
    for bar in &scene.bars {
        let spacing = |event| if immediate_effects.contains(&event) { 0 } else { AFTER_BAR_EDGE };
        spaces.push((bar.from.event, if bar.kind == BarKind::Work { IN_WORK } else { spacing(bar.from.event) }));
        spaces.push((bar.until.event, spacing(bar.until.event)));
    }
    let events = scene.times.len() as u32;
    spaces.retain(|(event, _)| *event < events && !is_inside_fold(scene, *event));
    spaces.sort_unstable();
    // Keep the largest spacing for each event, which is its first entry in descending order.
    spaces.reverse();
    spaces.dedup_by_key(|(event, _)| *event);
    spaces.reverse();
    spaces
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
    use crate::scene;
    use crate::test_support::{failover, gc_pause};

    fn axes(width: u32) -> Vec<Axis> {
        let scenes = [scene(&gc_pause(), Vec::new()), scene(&failover(), Vec::new())];
        let modes = [AxisMode::Adaptive, AxisMode::Linear];
        scenes.iter().flat_map(|scene| modes.map(|mode| Axis::new(scene, mode, width))).collect()
    }

    #[test]
    fn orders_simultaneous_events_and_compresses_gaps() {
        let scene = scene(&gc_pause(), Vec::new());
        let axis = Axis::new(&scene, AxisMode::Adaptive, 1_000);
        let entered = scene.marks.iter().find(|mark| mark.label.english() == "enters").expect("A enters");
        assert!(axis.x(entered.at) > axis.x(scene.exchanges[0].anchor()));
        let gap_width = axis.x_of_time(Time(16_000_000)) - axis.x_of_time(Time(13_000_000));
        assert!(gap_width < 150, "a 3 s gap takes {gap_width} pixels");
    }

    proptest! {
        #[test]
        fn positions_are_monotonic(width in 1_u32..3_000, times in prop::collection::vec(0_u64..18_000_000, 2)) {
            for axis in axes(width) {
                let (early, late) = (Time(times[0].min(times[1])), Time(times[0].max(times[1])));
                prop_assert!(axis.x_of_time(early) <= axis.x_of_time(late));
                let positions: Vec<i64> = (0..axis.times.len() as u32).map(|event| axis.x_of_event(event)).collect();
                prop_assert!(positions.is_sorted());
                prop_assert!(positions.iter().all(|x| (0..=axis.width()).contains(x)));
            }
        }

        #[test]
        fn pixel_lookup_inverts_positions(width in 1_u32..3_000, part in 0_u32..1_000) {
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
