//! Finds the visible differences between two runs of a scenario with different locks.
//!
//! Compares waits, critical sections, leases, pauses, crashes, failures and resource replies. Lock commands are ignored
//! because they always differ, as are small time shifts such as an extra round trip.

use std::collections::BTreeMap;

use super::{Bar, BarKind, Element, Exchange, ExchangeTarget, LaneId, Mark, MarkKind, Scene, Tone, Whose};
use crate::i18n::Text;
use crate::time::Time;
use crate::wire::ClientId;

/// An element of one run that has no match in the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Difference {
    /// The time at which the runs diverge: the element's start, or the earlier end if only the ends differ.
    pub at: Time,
    /// The element in the first run.
    pub element: Element,
}

/// Returns the elements of `one` that have no match in `other`, in time order.
///
/// Elements of the same kind and client match if their start and end times differ by at most 1% of the longer run.
pub fn differences(one: &Scene, other: &Scene) -> Vec<Difference> {
    let unseen = one.end.max(other.end).0 / 100;
    let near = |one: Time, other: Time| one.0.abs_diff(other.0) <= unseen;
    let mut others = facts(other);
    let mut found = Vec::new();
    for (fact, ours) in facts(one) {
        let theirs = others.remove(&fact).unwrap_or_default();
        let (ours, theirs) =
            unpaired(ours, theirs, |one, other| near(one.from, other.from) && near(one.until, other.until));
        let begins_as = |one: &Lasting, other: &Lasting| near(one.from, other.from);
        // If the starts match, the runs diverge at the earlier end.
        let mut ends = theirs.iter();
        for lasting in ours {
            let other = ends.clone().position(|other| begins_as(&lasting, other)).and_then(|place| ends.nth(place));
            let at = other.map_or(lasting.from, |other| lasting.until.min(other.until));
            found.push(Difference { at, element: lasting.element });
        }
    }
    found.sort_unstable();
    found
}

/// Merges two time-ordered lists and returns the unmatched entries of each.
fn unpaired(
    ours: Vec<Lasting>,
    theirs: Vec<Lasting>,
    alike: impl Fn(&Lasting, &Lasting) -> bool,
) -> (Vec<Lasting>, Vec<Lasting>) {
    let (mut ours, mut theirs) = (ours.into_iter().peekable(), theirs.into_iter().peekable());
    let (mut only_ours, mut only_theirs) = (Vec::new(), Vec::new());
    while let (Some(one), Some(other)) = (ours.peek(), theirs.peek()) {
        if alike(one, other) {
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

/// The time-independent identity of an element.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Fact {
    client: Option<ClientId>,
    what: What,
}

/// An element and its time interval.
#[derive(Clone, Copy, Debug)]
struct Lasting {
    from: Time,
    until: Time,
    element: Element,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum What {
    Lasts(BarKind),
    /// A resource request and the result drawn next to it.
    Asks(ExchangeTarget, Text),
    Fails(Text),
}

/// Groups the scene's elements by key, each group in time order.
fn facts(scene: &Scene) -> BTreeMap<Fact, Vec<Lasting>> {
    let bars = scene.bars.iter().enumerate().filter_map(|(index, bar)| {
        // Bars that are still open at the end match even if the runs differ in length.
        let until = if bar.open { Time(u64::MAX) } else { bar.until.at };
        Some((of_bar(scene, bar)?, Lasting { from: bar.from.at, until, element: Element::Bar(index as u32) }))
    });
    let exchanges = scene.exchanges.iter().enumerate().filter_map(|(index, exchange)| {
        let at = exchange.told_at().at;
        let lasting = Lasting { from: at, until: at, element: Element::Exchange(index as u32) };
        Some((of_exchange(scene, exchange)?, lasting))
    });
    let marks = scene.marks.iter().enumerate().filter_map(|(index, mark)| {
        let lasting = Lasting { from: mark.at.at, until: mark.at.at, element: Element::Mark(index as u32) };
        Some((of_mark(scene, mark)?, lasting))
    });
    let mut facts: BTreeMap<Fact, Vec<Lasting>> = BTreeMap::new();
    for (fact, lasting) in bars.chain(exchanges).chain(marks) {
        facts.entry(fact).or_default().push(lasting);
    }
    for lasting in facts.values_mut() {
        lasting.sort_by_key(|lasting| (lasting.from, lasting.until, lasting.element));
    }
    facts
}

fn of_bar(scene: &Scene, bar: &Bar) -> Option<Fact> {
    let client = match bar.kind {
        BarKind::Waiting | BarKind::Section | BarKind::Paused | BarKind::Dead => client_of(scene, bar.lane),
        // Compare leases by holder, regardless of the server.
        BarKind::Lease => match bar.tone {
            Tone::Client(client) => Some(client),
            Tone::Plain | Tone::Fault | Tone::Broken | Tone::Refused => None,
        },
        BarKind::Work | BarKind::Record | BarKind::Down | BarKind::Slow | BarKind::Cut | BarKind::ClockOff => {
            return None;
        }
    };
    // Zero-length waits and leases are not drawn.
    let is_drawn = bar.from.at < bar.until.at || bar.kind == BarKind::Section;
    is_drawn.then_some(Fact { client, what: What::Lasts(bar.kind) })
}

fn of_exchange(scene: &Scene, exchange: &Exchange) -> Option<Fact> {
    let what = match exchange.target {
        ExchangeTarget::Service(_) => return None,
        target => What::Asks(target, exchange.label.clone()),
    };
    Some(Fact { client: client_of(scene, exchange.client), what })
}

fn of_mark(scene: &Scene, mark: &Mark) -> Option<Fact> {
    let client = client_of(scene, mark.lane).filter(|_| mark.kind == MarkKind::Refused)?;
    Some(Fact { client: Some(client), what: What::Fails(mark.label.clone()) })
}

fn client_of(scene: &Scene, lane: LaneId) -> Option<ClientId> {
    match scene.lanes.get(usize::from(lane.0))?.whose {
        Whose::Client(client) => Some(client),
        Whose::Faults | Whose::Lock(_) | Whose::Node(_) | Whose::Resource => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::scene;
    use crate::view::test_support::gc_pause;

    #[test]
    fn a_run_does_not_differ_from_itself() {
        let scene = scene(&gc_pause(), Vec::new());
        assert_eq!(differences(&scene, &scene), []);
    }

    #[test]
    fn what_ends_elsewhere_differs_from_there_on_and_what_is_missing_from_where_it_begins() {
        let here = scene(&gc_pause(), Vec::new());
        let mut there = here.clone();
        let section = here.bars.iter().rposition(|bar| bar.kind == BarKind::Section).expect("a critical section");
        there.bars[section].until.at = Time(there.bars[section].until.at.0 - 500_000);
        let change = here.exchanges.iter().position(|exchange| matches!(exchange.target, ExchangeTarget::Changing(_)));
        let change = change.expect("a write");
        there.exchanges[change].target = ExchangeTarget::Changing(Some(false));
        let found = differences(&here, &there);
        let expected = [
            (there.bars[section].until.at, Element::Bar(section as u32)),
            (here.exchanges[change].told_at().at, Element::Exchange(change as u32)),
        ];
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(expected.iter().all(|(at, element)| found.contains(&Difference { at: *at, element: *element })));
        // The reverse comparison reports the same times.
        let back = differences(&there, &here);
        assert!(back.iter().map(|difference| difference.at).eq(found.iter().map(|difference| difference.at)));
    }

    #[test]
    fn what_nobody_can_see_is_no_difference_and_what_can_be_seen_is_one() {
        let here = scene(&gc_pause(), Vec::new());
        let later = |by: u64| {
            let mut there = here.clone();
            for bar in &mut there.bars {
                (bar.from.at, bar.until.at) = (Time(bar.from.at.0 + by), Time(bar.until.at.0 + by));
            }
            there
        };
        let unseen = here.end.0 / 100;
        assert_eq!(differences(&here, &later(1)), []);
        assert_eq!(differences(&here, &later(unseen)), []);
        assert_ne!(differences(&here, &later(unseen + 1)), []);
    }

    #[test]
    fn the_words_that_a_lock_and_its_service_exchange_are_no_difference() {
        let here = scene(&gc_pause(), Vec::new());
        let mut there = here.clone();
        for exchange in &mut there.exchanges {
            if matches!(exchange.target, ExchangeTarget::Service(_)) {
                exchange.label = crate::i18n::Text::same("EVAL");
            }
        }
        assert_eq!(differences(&here, &there), []);
    }
}
//@ unseen tolerance, Fact Key, fact key, facts occurrences, Lasting Occurrence, lasting occurrence, What Kind, what kind, Lasts Bar, Asks Request, Fails Failure, begins_as same_start, place index, unpaired unmatched, alike is_match, of_bar bar_key, of_exchange exchange_key, of_mark mark_key, here original, there modified, back reversed, what_ends_elsewhere_differs_from_there_on_and_what_is_missing_from_where_it_begins reports_time_of_divergence, what_nobody_can_see_is_no_difference_and_what_can_be_seen_is_one ignores_shifts_within_tolerance, the_words_that_a_lock_and_its_service_exchange_are_no_difference ignores_lock_commands
