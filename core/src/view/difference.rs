//! Where two runs of one scenario part: the same clients, the same faults, another lock.
//!
//! Locks speak to their services in words of their own, which is no difference to speak of. What is compared is what a reader of both drawings wants to know: who
//! waits, who acts as holder, who holds the lock by the records, who is stopped, and what the resource answers. The same a little earlier or later is no
//! difference either: one lock asks once more than another, and everything after that is a millisecond late. What counts is what can be seen, a hundredth of
//! the drawing.

use std::collections::BTreeMap;

use super::{Bar, BarKind, Element, Exchange, ExchangeTarget, LaneId, Mark, MarkKind, Scene, Tone, Whose};
use crate::time::Time;
use crate::wire::ClientId;

/// Something in one run that is not so in another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Difference {
    /// When the two runs part: where it begins, or where it ends in one of them and goes on in the other.
    pub at: Time,
    /// What draws it in the first of the two.
    pub element: Element,
}

/// Everything in a run that is not so in another run of the same scenario, in the order of time.
///
/// Two things that happen to the same client are one and the same if they begin and end within a hundredth of the longer run of each other.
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
        // What begins alike differs from where the first of the two ends.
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

/// What two lists in the order of time do not share: both are walked through at once, and of two that are not alike the earlier is alone.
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

/// What is compared, apart from when it is so.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Fact {
    client: Option<ClientId>,
    what: What,
}

/// When something is so, and what draws it.
#[derive(Clone, Copy, Debug)]
struct Lasting {
    from: Time,
    until: Time,
    element: Element,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum What {
    Lasts(BarKind),
    /// The resource's answer: it is the same words for every lock.
    Asks(ExchangeTarget, String),
    Fails(String),
}

/// What a scene says, each with all the times when it is so, in their order.
fn facts(scene: &Scene) -> BTreeMap<Fact, Vec<Lasting>> {
    let bars = scene.bars.iter().enumerate().filter_map(|(index, bar)| {
        // What lasts until the run is over does so in both runs, whichever is longer.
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
        // Whose lease it is matters, and not on which of the services it is kept.
        BarKind::Lease => match bar.tone {
            Tone::Client(client) => Some(client),
            Tone::Plain | Tone::Fault | Tone::Broken | Tone::Refused => None,
        },
        BarKind::Work | BarKind::Record | BarKind::Down | BarKind::Slow | BarKind::Cut | BarKind::ClockOff => {
            return None;
        }
    };
    // A lease of no length, a client that got the lock at once: nothing is drawn.
    let is_drawn = bar.from.at < bar.until.at || bar.kind == BarKind::Section;
    is_drawn.then_some(Fact { client, what: What::Lasts(bar.kind) })
}

fn of_exchange(scene: &Scene, exchange: &Exchange) -> Option<Fact> {
    let what = match exchange.target {
        ExchangeTarget::Service(_) => return None,
        target => What::Asks(target, exchange.label.en.clone()),
    };
    Some(Fact { client: client_of(scene, exchange.client), what })
}

fn of_mark(scene: &Scene, mark: &Mark) -> Option<Fact> {
    let client = client_of(scene, mark.lane).filter(|_| mark.kind == MarkKind::Refused)?;
    Some(Fact { client: Some(client), what: What::Fails(mark.label.en.clone()) })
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
        let section = here.bars.iter().rposition(|bar| bar.kind == BarKind::Section).expect("somebody gets the lock");
        there.bars[section].until.at = Time(there.bars[section].until.at.0 - 500_000);
        let change = here.exchanges.iter().position(|exchange| matches!(exchange.target, ExchangeTarget::Changing(_)));
        let change = change.expect("somebody writes");
        there.exchanges[change].target = ExchangeTarget::Changing(Some(false));
        let found = differences(&here, &there);
        let expected = [
            (there.bars[section].until.at, Element::Bar(section as u32)),
            (here.exchanges[change].told_at().at, Element::Exchange(change as u32)),
        ];
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(expected.iter().all(|(at, element)| found.contains(&Difference { at: *at, element: *element })));
        // Seen from the other run, the same instants.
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
