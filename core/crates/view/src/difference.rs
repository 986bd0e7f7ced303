//! Finds the visible differences between two runs of a scenario with different locks.
//!
//! Compares waits, critical sections, leases, pauses, crashes, failures and resource replies. Lock commands are ignored
//! because they always differ, as are small time shifts such as an extra round trip.
//!
//! A run is given as a [`Scene`]: a timeline whose elements are bars (intervals), marks (instants) and exchanges (a
//! request with its reply).

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_history::Outcome;
use locklab_history::time::Time;
use locklab_history::wire::ClientId;

use super::{Bar, BarKind, Element, Exchange, ExchangeTarget, LaneId, LaneOwner, Mark, MarkKind, Scene};

/// An element of one run that has no match in the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TimelineDifference {
    /// The time at which the runs diverge: the element's start, or the earlier end if only the ends differ.
    pub at: Time,
    /// The element in the first run.
    pub element: Element,
}

/// Returns the elements of `one` that have no match in `other`, in time order.
///
/// Elements of the same kind and client match if their start and end times differ by at most 1% of the longer run.
pub fn differences(one: &Scene, other: &Scene) -> Vec<TimelineDifference> {
    let tolerance = one.end.max(other.end).0 / 100;
    let near = |left: Time, right: Time| left.0.abs_diff(right.0) <= tolerance;
    let mut other_groups = occurrences(other);
    let mut found = Vec::new();
    for (key, ours) in occurrences(one) {
        let theirs = other_groups.remove(&key).unwrap_or_default();
        let (ours, theirs) =
            unmatched(ours, theirs, |left, right| near(left.from, right.from) && near(left.until, right.until));
        let mut candidates = theirs.iter();
        for occurrence in ours {
            // Look for an element of the other run with the same start. `nth` consumes it, so it is paired only once.
            let position = candidates.clone().position(|candidate| near(occurrence.from, candidate.from));
            let same_start = position.and_then(|index| candidates.nth(index));
            // If only the ends differ, the runs diverge at the earlier end.
            let at = same_start.map_or(occurrence.from, |paired| occurrence.until.min(paired.until));
            found.push(TimelineDifference { at, element: occurrence.element });
        }
    }
    found.sort_unstable();
    found
}

/// Merges two time-ordered lists and returns the unmatched entries of each.
fn unmatched(
    ours: Vec<Occurrence>,
    theirs: Vec<Occurrence>,
    is_match: impl Fn(&Occurrence, &Occurrence) -> bool,
) -> (Vec<Occurrence>, Vec<Occurrence>) {
    let (mut ours, mut theirs) = (ours.into_iter().peekable(), theirs.into_iter().peekable());
    let (mut only_ours, mut only_theirs) = (Vec::new(), Vec::new());
    while let (Some(one), Some(other)) = (ours.peek(), theirs.peek()) {
        if is_match(one, other) {
            ours.next();
            theirs.next();
        } else if (one.from, one.until) < (other.from, other.until) {
            only_ours.extend(ours.next());
        } else {
            only_theirs.extend(theirs.next());
        }
    }
    (only_ours.into_iter().chain(ours).collect(), only_theirs.into_iter().chain(theirs).collect())
}

/// What two elements must have in common, apart from their times, to match.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    client: Option<ClientId>,
    kind: Kind,
}

/// An element and its time interval.
#[derive(Clone, Copy, Debug)]
struct Occurrence {
    from: Time,
    until: Time,
    element: Element,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Bar(BarKind),
    Failure(MarkKind),
    /// A request that did not reach the resource.
    Unanswered(ExchangeTarget),
    /// A request that the resource accepted, and the resulting value.
    Accepted(ExchangeTarget, Arc<str>),
    Rejected(ExchangeTarget),
    Refused(ExchangeTarget),
    Deduplicated,
    /// An update inside a transaction, and the resulting value.
    Uncommitted(Arc<str>),
    Failed(ExchangeTarget),
}

/// Groups the scene's elements by key, each group in time order.
fn occurrences(scene: &Scene) -> BTreeMap<Key, Vec<Occurrence>> {
    let bars = scene.bars.iter().enumerate().filter_map(|(index, bar)| {
        // Bars that are still open at the end match even if the runs differ in length.
        let until = if bar.open { Time(u64::MAX) } else { bar.until.time };
        Some((bar_key(scene, bar)?, Occurrence { from: bar.from.time, until, element: Element::Bar(index as u32) }))
    });
    let exchanges = scene.exchanges.iter().enumerate().filter_map(|(index, exchange)| {
        let at = exchange.anchor().time;
        let occurrence = Occurrence { from: at, until: at, element: Element::Exchange(index as u32) };
        Some((exchange_key(scene, exchange)?, occurrence))
    });
    let marks = scene.marks.iter().enumerate().filter_map(|(index, mark)| {
        let occurrence = Occurrence { from: mark.at.time, until: mark.at.time, element: Element::Mark(index as u32) };
        Some((mark_key(scene, mark)?, occurrence))
    });
    let mut occurrences: BTreeMap<Key, Vec<Occurrence>> = BTreeMap::new();
    for (key, occurrence) in bars.chain(exchanges).chain(marks) {
        occurrences.entry(key).or_default().push(occurrence);
    }
    for group in occurrences.values_mut() {
        group.sort_by_key(|occurrence| (occurrence.from, occurrence.until, occurrence.element));
    }
    occurrences
}

/// Returns `None` for a bar that is not compared. The next two functions do the same for exchanges and marks.
fn bar_key(scene: &Scene, bar: &Bar) -> Option<Key> {
    let client = match bar.kind {
        BarKind::Waiting | BarKind::Section | BarKind::Paused | BarKind::Crashed => client_of(scene, bar.lane),
        // Compare leases by holder, regardless of the server.
        BarKind::Lease => bar.client,
        BarKind::Work | BarKind::Record | BarKind::Down | BarKind::Degraded | BarKind::ClockOffset => {
            return None;
        }
    };
    // A bar of zero length is not drawn unless it is a critical section, so it is not a visible difference.
    let is_drawn = bar.from.time < bar.until.time || bar.kind == BarKind::Section;
    is_drawn.then_some(Key { client, kind: Kind::Bar(bar.kind) })
}

fn exchange_key(scene: &Scene, exchange: &Exchange) -> Option<Key> {
    let kind = match (exchange.target, &exchange.outcome) {
        (ExchangeTarget::Service(_), _) => return None,
        (target, None) => Kind::Unanswered(target),
        (target, Some(Outcome::Accepted(result))) => Kind::Accepted(target, result.value.clone()),
        (target, Some(Outcome::Rejected { .. })) => Kind::Rejected(target),
        (target, Some(Outcome::Refused)) => Kind::Refused(target),
        (_, Some(Outcome::Repeated(_))) => Kind::Deduplicated,
        (_, Some(Outcome::Uncommitted(result))) => Kind::Uncommitted(result.value.clone()),
        (target, Some(Outcome::Failed { .. } | Outcome::RolledBack)) => Kind::Failed(target),
    };
    Some(Key { client: client_of(scene, exchange.client), kind })
}

fn mark_key(scene: &Scene, mark: &Mark) -> Option<Key> {
    let MarkKind::Failed(_) = mark.kind else { return None };
    let client = client_of(scene, mark.lane)?;
    Some(Key { client: Some(client), kind: Kind::Failure(mark.kind) })
}

fn client_of(scene: &Scene, lane: LaneId) -> Option<ClientId> {
    match scene.lanes.get(usize::from(lane.0))?.owner {
        LaneOwner::Client(client) => Some(client),
        LaneOwner::Faults
        | LaneOwner::Lock(_)
        | LaneOwner::Node(_)
        | LaneOwner::Resource(_)
        | LaneOwner::ThirdParty => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene;
    use crate::test_support::gc_pause;

    #[test]
    fn a_run_does_not_differ_from_itself() {
        let scene = scene(&gc_pause(), Vec::new());
        assert_eq!(differences(&scene, &scene), []);
    }

    #[test]
    fn reports_time_of_divergence() {
        let original = scene(&gc_pause(), Vec::new());
        let mut modified = original.clone();
        let section = original.bars.iter().rposition(|bar| bar.kind == BarKind::Section).expect("a critical section");
        modified.bars[section].until.time = Time(modified.bars[section].until.time.0 - 500_000);
        let write = original.exchanges.iter().position(|exchange| matches!(exchange.target, ExchangeTarget::Write(_)));
        let write = write.expect("a write");
        modified.exchanges[write].target = ExchangeTarget::Write(Some(false));
        let found = differences(&original, &modified);
        let expected = [
            (modified.bars[section].until.time, Element::Bar(section as u32)),
            (original.exchanges[write].anchor().time, Element::Exchange(write as u32)),
        ];
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(
            expected.iter().all(|(at, element)| found.contains(&TimelineDifference { at: *at, element: *element }))
        );
        // The reverse comparison reports the same times.
        let reversed = differences(&modified, &original);
        assert!(reversed.iter().map(|difference| difference.at).eq(found.iter().map(|difference| difference.at)));
    }

    #[test]
    fn ignores_shifts_within_tolerance() {
        let original = scene(&gc_pause(), Vec::new());
        let later = |by: u64| {
            let mut modified = original.clone();
            for bar in &mut modified.bars {
                (bar.from.time, bar.until.time) = (Time(bar.from.time.0 + by), Time(bar.until.time.0 + by));
            }
            modified
        };
        let tolerance = original.end.0 / 100;
        assert_eq!(differences(&original, &later(1)), []);
        assert_eq!(differences(&original, &later(tolerance)), []);
        assert_ne!(differences(&original, &later(tolerance + 1)), []);
    }

    #[test]
    fn ignores_lock_commands() {
        let original = scene(&gc_pause(), Vec::new());
        let mut modified = original.clone();
        for exchange in &mut modified.exchanges {
            if matches!(exchange.target, ExchangeTarget::Service(_)) {
                exchange.label = locklab_i18n::Text::same("EVAL");
            }
        }
        assert_eq!(differences(&original, &modified), []);
    }
}
