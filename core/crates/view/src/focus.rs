//! Decides what a lesson's slide emphasizes in a timeline, and how far the run has advanced on that slide.
//!
//! A slide's sentence names some events, such as "B enters the critical section". Their [`Focus`] is the set of
//! [`Element`]s that show them: here B's entry, its acquire command and its new lease. The elements of a timeline
//! ([`Scene`]) are bars (intervals), marks (instants) and exchanges (a request with its reply). [`Scene::owners`] gives
//! the element of each event.

use std::collections::BTreeSet;

use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{Access, Outcome, Phase};

use crate::{
    Bar, BarKind, Element, Exchange, ExchangeTarget, Highlight, LaneOwner, Mark, MarkKind, Point, Prominence, Scene,
    Tone,
};

/// A slide may stop up to 1/16 of the run after its events, so that a bar that has just begun is long enough to see.
const MAX_DELAY_DIVISOR: u64 = 16;

/// With more highlighted writes than this, none would stand out.
const MAX_DECISIVE_WRITES: usize = 3;

/// The elements that show some events, the commands that caused those events, and their immediate effects.
#[derive(Clone, Debug)]
pub struct Focus<'s> {
    scene: &'s Scene,
    /// The named events and their immediate effects.
    events: BTreeSet<u32>,
    elements: BTreeSet<Element>,
}

impl<'s> Focus<'s> {
    /// Finds the elements for the events with these indices. Indices that are out of range are ignored.
    pub fn new(scene: &'s Scene, events: &[u32]) -> Focus<'s> {
        let mut focus = Focus { scene, events: BTreeSet::new(), elements: BTreeSet::new() };
        if events.is_empty() {
            return focus;
        }
        for event in events.iter().copied().filter(|event| (*event as usize) < scene.owners.len()) {
            focus.add_event(event);
        }
        let bars = (0..).zip(&scene.bars).filter(|(_, bar)| focus.starts_or_ends(bar));
        let bars: Vec<Element> = bars.map(|(index, _)| Element::Bar(index)).collect();
        focus.elements.extend(bars);
        focus
    }

    /// Returns whether no event was named.
    pub fn is_empty(&self) -> bool {
        self.events.is_empty()
    }

    /// Returns whether `element` shows one of the events.
    pub fn contains(&self, element: Element) -> bool {
        self.elements.contains(&element)
    }

    /// Returns whether one of the events happens at `time`.
    pub(crate) fn has_event_at(&self, time: Time) -> bool {
        self.events.iter().any(|event| self.scene.times[*event as usize] == time)
    }

    /// Returns the requests among the elements, in order.
    pub fn exchanges(&self) -> impl DoubleEndedIterator<Item = &'s Exchange> {
        self.elements.iter().filter_map(|element| match element {
            Element::Exchange(index) => Some(&self.scene.exchanges[*index as usize]),
            _ => None,
        })
    }

    /// Returns the clients whose requests, marks or bars show the events.
    pub fn clients(&self) -> BTreeSet<ClientId> {
        let tones = self.elements.iter().filter_map(|element| match *element {
            Element::Exchange(index) => Some(self.scene.exchanges[index as usize].tone),
            Element::Mark(index) => Some(self.scene.marks[index as usize].tone),
            Element::Bar(index) => Some(self.scene.bars[index as usize].tone),
            Element::Fold(_) => None,
        });
        tones.filter_map(|tone| if let Tone::Client(client) = tone { Some(client) } else { None }).collect()
    }

    /// Returns whether `violation` becomes [evident](Highlight::evident_at) at one of the events.
    pub fn reveals(&self, violation: &Highlight) -> bool {
        self.events.contains(&violation.evident_at(self.scene).event)
    }

    /// Returns the first point after the events and their immediate effects.
    pub fn end(&self) -> Point {
        let after = |last: &u32| Point { time: self.scene.times[*last as usize], event: last + 1 };
        self.events.last().map(after).unwrap_or_default()
    }

    /// Returns the point at which the slide stops: [`Focus::end`], or a little later if a bar or message begins there.
    ///
    /// The point is before the next fault, entry, exit, expiry and write, and before `limit`.
    pub fn moment(&self, limit: Time) -> Point {
        let end = self.end();
        let max_delay = Span(self.scene.end.0 / MAX_DELAY_DIVISOR);
        // The time by which the slide can advance.
        let room = self.next_notable_time(end, max_delay).min(limit).since(end.time).min(max_delay);
        if room == Span::ZERO || !self.has_short_interval(end.time, max_delay) {
            return end;
        }
        // If the next event follows closely, go only halfway to it. Otherwise it would seem to have happened.
        let room = if room.0 < max_delay.0 / 4 { Span(room.0.div_ceil(2)) } else { room };
        // Pick the last round time before the room runs out: a multiple of the largest power of ten that is at most a
        // quarter of the room.
        let unit = 10_u64.pow((room.0 / 4).max(1).ilog10());
        let time = Time(((end.time + room).0 - 1) / unit * unit).max(end.time);
        Point { time, event: self.scene.times.partition_point(|at| *at <= time) as u32 }
    }

    fn add_event(&mut self, event: u32) {
        let scene = self.scene;
        self.add_with_effects(event);
        match scene.owners[event as usize] {
            Element::Exchange(index) => self.add_exchange(index, scene.times[event as usize]),
            Element::Mark(index) => {
                let mark = &scene.marks[index as usize];
                self.events.insert(mark.at.event);
                if let Some(command) = command_behind(scene, mark) {
                    self.add_exchange(command, mark.at.time);
                }
            }
            Element::Bar(_) | Element::Fold(_) => {}
        }
    }

    /// Adds a request and its fan (its copies to the other nodes of a quorum), with their effects up to `now`.
    fn add_exchange(&mut self, index: u32, now: Time) {
        let scene = self.scene;
        let fan = scene.exchanges[index as usize].fan;
        for (other, exchange) in (0..).zip(&scene.exchanges) {
            let is_copy = fan.is_some() && exchange.fan == fan;
            if other == index || is_copy {
                self.elements.insert(Element::Exchange(other));
                if exchange.anchor().time <= now {
                    self.add_with_effects(exchange.anchor().event);
                }
            }
        }
    }

    fn add_with_effects(&mut self, event: u32) {
        let scene = self.scene;
        let effects = (event + 1..scene.owners.len() as u32).take_while(|next| is_effect(scene, event, *next));
        for event in [event].into_iter().chain(effects) {
            self.events.insert(event);
            self.elements.insert(scene.owners[event as usize]);
        }
    }

    /// Returns whether one of the events starts `bar`, or ends it if it is a lease, a key or a pause.
    fn starts_or_ends(&self, bar: &Bar) -> bool {
        let has_notable_end = matches!(bar.kind, BarKind::Lease | BarKind::Record | BarKind::Paused);
        self.events.contains(&bar.from.event) || (has_notable_end && self.events.contains(&bar.until.event))
    }

    /// Returns whether a bar or a message in focus is in progress at `now`, but is still too short to see.
    ///
    /// The critical section of a client whose request is in focus counts too.
    fn has_short_interval(&self, now: Time, max_delay: Span) -> bool {
        let sections = (0..).map(Element::Bar).zip(&self.scene.bars).filter(|(_, bar)| {
            bar.kind == BarKind::Section
                && bar.from < self.end()
                && self.exchanges().any(|exchange| exchange.client == bar.lane)
        });
        self.elements.iter().copied().chain(sections.map(|(element, _)| element)).any(|element| {
            let interval = match element {
                Element::Bar(index) => {
                    let bar = &self.scene.bars[index as usize];
                    bar.from.time..bar.until.time
                }
                Element::Exchange(index) => {
                    let exchange = &self.scene.exchanges[index as usize];
                    exchange.sent.time..exchange.reply_due.unwrap_or(exchange.last().time)
                }
                Element::Mark(_) | Element::Fold(_) => return false,
            };
            interval.contains(&now) && now.since(interval.start).0 < max_delay.0 / 2
        })
    }

    /// Returns the time of the first event from `end` on that would need a sentence of its own.
    fn next_notable_time(&self, end: Point, max_delay: Span) -> Time {
        let marks = self.scene.marks.iter();
        let marks = marks.filter(|mark| mark.prominence == Prominence::High || mark.kind == MarkKind::Left);
        let accesses = self.scene.exchanges.iter().filter(|exchange| match exchange.target {
            ExchangeTarget::Write(_) | ExchangeTarget::Deduplicated => true,
            ExchangeTarget::Transaction => exchange.access != Some(Access::Begin),
            // A client usually reads right after it enters. Stopping before that read would leave its critical section
            // too short to see, so an early read counts only if it is rejected.
            ExchangeTarget::Read => {
                exchange.is_rejected() || exchange.anchor().time.since(end.time).0 > max_delay.0 / 2
            }
            ExchangeTarget::Service(_) => false,
        });
        let points = marks.map(|mark| mark.at).chain(accesses.map(Exchange::anchor));
        points.filter(|point| point.event >= end.event).map(|point| point.time).min().unwrap_or(self.scene.end)
    }
}

/// Returns the events to emphasize with a run's verdict.
///
/// If a violation involves the resource, these are the last writes up to the last such violation. Otherwise they are
/// the first rejected or deduplicated request or, if there is none, the last writes of the run.
pub fn decisive_events(scene: &Scene) -> Vec<u32> {
    let violations = scene.highlights.iter().filter(|violation| violation.resource.is_some());
    let damage_event = violations.map(|violation| violation.evident_at(scene).event).max();
    let rejection = scene
        .exchanges
        .iter()
        .find(|access| matches!(access.outcome, Some(Outcome::Rejected { .. } | Outcome::Repeated(_))));
    if let (None, Some(rejection)) = (damage_event, rejection) {
        return vec![rejection.anchor().event];
    }
    let writes = scene.exchanges.iter().filter(|access| matches!(access.target, ExchangeTarget::Write(_)));
    let writes = writes.map(|write| write.anchor().event);
    let writes = writes.filter(|write| damage_event.is_none_or(|last| *write <= last));
    writes.rev().take(MAX_DECISIVE_WRITES).collect()
}

/// Returns the index of the command whose reply led to a client's mark, such as its entry.
fn command_behind(scene: &Scene, mark: &Mark) -> Option<u32> {
    let is_command = |exchange: &Exchange| match (exchange.target, mark.kind) {
        (ExchangeTarget::Service(phase), MarkKind::Failed(Some(failed))) => phase == failed,
        (ExchangeTarget::Service(phase), MarkKind::Entered) => phase == Phase::Acquire,
        (target, _) => matches!(target, ExchangeTarget::Service(_)),
    };
    let index = scene.exchanges.iter().rposition(|exchange| {
        let end = exchange.last();
        let ends_just_before = end.time == mark.at.time && end < mark.at;
        exchange.client == mark.lane && ends_just_before && is_command(exchange)
    });
    index.map(|index| index as u32)
}

/// Returns whether the event `next` is an immediate effect of `cause`, such as its reply, a change on a server, or a
/// crashed client's exit from the critical section.
fn is_effect(scene: &Scene, cause: u32, next: u32) -> bool {
    let is_related = match scene.owners[next as usize] {
        owner if owner == scene.owners[cause as usize] => true,
        Element::Mark(index) => {
            let mark = &scene.marks[index as usize];
            match scene.lanes[usize::from(mark.lane.0)].owner {
                LaneOwner::Node(_) | LaneOwner::Lock(_) => true,
                // Only an exit by a crash has low prominence.
                _ => mark.kind == MarkKind::Left && mark.prominence == Prominence::Low,
            }
        }
        Element::Bar(index) => matches!(scene.bars[index as usize].kind, BarKind::Lease | BarKind::ClockOffset),
        Element::Exchange(_) | Element::Fold(_) => false,
    };
    is_related && scene.times[next as usize] == scene.times[cause as usize]
}
