//! The adversary of a search: it may let faults strike at every point where a scenario's fault could, within its allowance.
//!
//! What it can do is asked of [`Choices`](crate::choices::Choices), so that a search enumerates it and a seed draws it. A fault that lasts is
//! left open, and at each later instant at which something happens the adversary may end it: just after the instant before, at that instant, or, where
//! a lease or a record ends then, just before.

mod budget;
mod candidates;
mod delay;
mod durations;
pub(super) mod partial_order;
mod polling;
mod timing_profile;

pub use budget::{Allowance, FaultClass};
pub(super) use delay::Late;
pub use durations::Lengths;
use durations::Window;
use partial_order::REACH_MESSAGES;
use polling::Rounds;
pub use timing_profile::Habits;

use std::sync::Arc;

use smallvec::{SmallVec, smallvec};

use super::Parts;
use super::queue::Rank;
use super::sink::Sink;
use super::state::{Lift, Pending};
use super::trigger;
use super::world::{Progress, World};
use crate::choices::ChoiceLabel;
use crate::history::{ClientEvent, EndReason, Machine};
use crate::scenario::FaultKind;
use crate::time::{Span, Time};
use crate::wire::{ClientId, NodeId};

/// A fault that an adversary has placed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Placed {
    /// What strikes; its length is still open.
    pub kind: FaultKind,
    /// When.
    pub at: Time,
    /// Whether the clock brings it, before anything else happens then; else it follows an event.
    pub by_clock: bool,
    /// How many events had happened.
    pub seen: u32,
    /// When it ends; `None`: never, or at once.
    pub ends: Option<Time>,
}

/// Who places faults, as far as it has come.
#[derive(Clone, Debug)]
pub(super) struct Adversary {
    pub left: Allowance,
    pub lengths: Lengths,
    pub habits: Habits,
    /// Whether it may do anything that makes the order of private steps matter.
    pub reaches_messages: bool,
    pub placed: Arc<Vec<Placed>>,
    /// Faults that last and have not ended.
    pub open: SmallVec<[Open; 1]>,
    /// When something last happened to each client: a pause that begins later does the same. Kept only where pauses have a length.
    pub touched: SmallVec<[Time; 4]>,
    /// What clients have done again and again while a fault lasts.
    pub rounds: Rounds,
    /// The instant at which something last was taken from the queue.
    pub popped: Option<Time>,
    /// Whether anybody tells what a wall clock shows.
    pub wall_clocks_are_told: bool,
    /// Whether anything has happened in this step whose place among the events of others can matter.
    pub is_heard: bool,
    /// Who the last step of a search happened to.
    pub acted: Option<Machine>,
    /// The client that alone has noticed it.
    pub acted_alone: Option<ClientId>,
}

/// A fault that lasts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Open {
    /// Which of the placed ones.
    pub index: u8,
    /// How it ends.
    pub end: End,
    /// When it may end; `None`: whenever an adversary likes.
    pub window: Option<Window>,
}

/// How a fault that lasts ends.
#[derive(Clone, Copy, Debug)]
pub(super) enum End {
    /// By an event of its own.
    Lift(Lift),
    /// By this, that a message arrives.
    Arrival(Late),
}

/// Where a fault may strike that follows an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Point {
    /// No scenario could name it.
    Nowhere,
    /// A client came to a milestone.
    Client(ClientId),
    /// A client is about to ask the resource.
    BeforeAsk(ClientId),
    /// A client's command is about to go on the wire.
    Sent(ClientId),
    /// A client received a reply.
    Got(ClientId),
    /// A server ran a client's command; its reply is not on the wire yet.
    Executed(ClientId, NodeId),
}

impl Point {
    /// The point that follows something that a client did.
    pub fn of(client: ClientId, event: &ClientEvent) -> Point {
        match event {
            ClientEvent::Step { step } if matches!(step.as_ref(), "read" | "write" | "atomic" | "call") => {
                Point::BeforeAsk(client)
            }
            event if trigger::is_milestone(event) => Point::Client(client),
            _ => Point::Nowhere,
        }
    }
}

/// Whoever is told what may strike.
pub(super) type Offer<'a> = dyn FnMut(FaultClass, FaultKind) + 'a;

/// Instants at which a fault may end: mostly two.
pub(super) type Instants = SmallVec<[Time; 4]>;

/// How long after everything else "past every later event" is.
const PAST: Span = Span::from_millis(1);

impl<P: Parts, S: Sink> World<P, S> {
    /// Lets an adversary place faults from here on, who knows the clients' habits.
    pub fn beset(&mut self, allowance: Allowance, lengths: Lengths, habits: Habits) {
        self.adversary = Some(Adversary {
            left: allowance,
            lengths,
            habits,
            reaches_messages: REACH_MESSAGES.iter().any(|class| allowance.of(*class) > 0),
            placed: Arc::default(),
            open: SmallVec::new(),
            touched: match lengths.of(FaultClass::Pause) {
                Some(_) => smallvec![Time::START; self.clients.len()],
                None => SmallVec::new(),
            },
            rounds: Rounds::default(),
            popped: None,
            wall_clocks_are_told: self.plan.wall_clocks_are_told(),
            is_heard: false,
            acted: None,
            acted_alone: None,
        });
    }

    /// How many faults an adversary may still place; `None`: there is no adversary.
    pub fn allowance_left(&self) -> Option<Allowance> {
        self.adversary.as_ref().map(|adversary| adversary.left)
    }

    /// The faults that an adversary has placed so far.
    pub fn placed_faults(&self) -> &[Placed] {
        self.adversary.as_ref().map_or(&[], |adversary| &adversary.placed)
    }

    /// Whether the last step of a search happened to the machine whose clock the last fault has set: it could have done so a little later.
    pub fn follows_clock_step(&self) -> bool {
        let Some(adversary) = &self.adversary else { return false };
        let stepped = |placed: &Placed| match placed.kind {
            FaultKind::Step { machine, .. } => adversary.acted == Some(machine),
            _ => false,
        };
        adversary.placed.last().is_some_and(stepped)
    }

    /// Whether anything but the end of a lease or a record has happened at this instant.
    pub fn has_begun_instant(&self) -> bool {
        self.adversary.as_ref().is_some_and(|adversary| adversary.popped == Some(self.now))
    }

    /// When the last of all that is pending comes: of what clients do by themselves, too, and of the leases and records that end by themselves.
    pub fn last_pending(&self) -> Time {
        let queued = self.queue.iter().map(|(at, _, _)| at);
        let open = self.adversary.iter().flat_map(|adversary| &adversary.open);
        let queued = queued.chain(open.filter_map(|open| Some(open.window?.to)));
        let records = self.nodes.iter().flat_map(|node| node.records.values().filter_map(|record| record.gone_at));
        queued
            .chain(self.endings())
            .chain(records)
            .chain(self.busy_until())
            .filter(|at| *at != Time::NEVER)
            .max()
            .unwrap_or(self.now)
    }

    /// Whether a fault lasts that an adversary may end.
    pub fn has_lasting_fault(&self) -> bool {
        self.adversary.as_ref().is_some_and(|adversary| !adversary.open.is_empty())
    }

    /// Whether different machines' events come next at one instant, so that their order is to be chosen.
    pub fn is_at_a_fork(&self) -> bool {
        self.queue.simultaneous() > 1
    }

    /// Lets the next thing happen, where the end of a lease or a record is a thing of its own: the step of a search.
    ///
    /// # Errors
    ///
    /// Whatever goes wrong with the parts.
    pub fn stride(&mut self) -> Result<Progress, P::Error> {
        let ending = self.next_ending;
        let queued = self.queue.next_time();
        let ends_first = queued.is_none_or(|queued| ending <= queued);
        let next = ending.min(queued.unwrap_or(Time::NEVER));
        let fresh = self.adversary.as_ref().is_some_and(|adversary| adversary.popped != Some(next));
        if fresh && next != Time::NEVER {
            self.tempt_before(next, ends_first);
        } else if fresh {
            self.tempt_past();
        }
        let queued = self.queue.next_time();
        match queued {
            None if ending == Time::NEVER => return Ok(Progress::Over(EndReason::Quiet)),
            Some(queued) if queued < ending => {
                self.pass(queued)?;
                let item = self.pop();
                self.count_rounds(&item);
                if let Some(adversary) = &mut self.adversary {
                    adversary.popped = Some(queued);
                    adversary.acted = touches(&item);
                    if let Some(Machine::Client(client)) = adversary.acted
                        && let Some(touched) = adversary.touched.get_mut(usize::from(client.0))
                    {
                        *touched = queued;
                    }
                }
                let candidate = self.candidate(&item);
                self.happen(item)?;
                self.strike_due()?;
                self.note_private(candidate);
            }
            _ => {
                self.pass(ending)?;
                self.note_private(None);
            }
        }
        Ok(Progress::Going)
    }

    /// A triggered fault strikes, if there is one; else an adversary may let one strike.
    pub(super) fn strike_at(&mut self, point: Point) -> Result<(), P::Error> {
        if self.adversary.is_some() { self.tempt_at(point) } else { self.strike_due() }
    }

    fn tempt_at(&mut self, point: Point) -> Result<(), P::Error> {
        while let Some((class, kind)) = self.tempt(|world, offer| world.harm_at(point, offer)) {
            let (at, seen) = (self.now, self.seen);
            self.place(class, Placed { kind: kind.clone(), at, by_clock: false, seen, ends: None });
            self.do_harm(&kind)?;
        }
        Ok(())
    }

    /// The kind of a fault that an adversary has placed.
    pub(super) fn placed(&self, index: usize) -> Option<FaultKind> {
        self.adversary.as_ref().map(|adversary| adversary.placed[index].kind.clone())
    }

    /// Offers the faults that `harm` tells; gives the one that is chosen, if any is. Nearly always none is, so they are only counted first.
    fn tempt(&mut self, harm: impl Fn(&Self, &mut Offer<'_>)) -> Option<(FaultClass, FaultKind)> {
        if self.adversary.as_ref().is_none_or(|adversary| adversary.left.is_spent()) {
            return None;
        }
        let mut count = 0;
        harm(self, &mut |_, _| count += 1);
        let mut before = self.choices.choose(ChoiceLabel::Fault, count + 1).checked_sub(1)?;
        let mut chosen = None;
        harm(self, &mut |class, kind| match before.checked_sub(1) {
            None if chosen.is_none() => chosen = Some((class, kind)),
            None => {}
            Some(fewer) => before = fewer,
        });
        let chosen = chosen.expect("what is chosen is one of those that were counted");
        let adversary = self.adversary.as_mut().expect("only an adversary is tempted");
        adversary.left = adversary.left.with(chosen.0, adversary.left.of(chosen.0) - 1);
        Some(chosen)
    }

    fn place(&mut self, class: FaultClass, mut placed: Placed) {
        let lift = match &placed.kind {
            FaultKind::Pause { client, .. } => Some(Lift::Resume(*client)),
            FaultKind::Down { node, data_kept, .. } => {
                Some(Lift::Up { node: *node, data_kept: data_kept.unwrap_or(self.plan.data_kept) })
            }
            FaultKind::Failover { to, .. } => Some(Lift::Promote(*to)),
            FaultKind::Cut { from, to, .. } => Some(Lift::Heal(*from, *to)),
            _ => None,
        };
        let begins_after = self.begins_after(&placed);
        let adversary = self.adversary.as_mut().expect("only an adversary places faults");
        if let Some(lift) = lift {
            let soonest = if placed.by_clock { (begins_after + Span(1)).min(placed.at) } else { placed.at };
            let window = adversary.lengths.of(class).map(|(least, most)| {
                let to = placed.at + most;
                Window { from: (soonest + least).max(placed.at).min(to), to, soonest }
            });
            placed.ends = window.map(|window| window.to);
            adversary.open.push(Open { index: adversary.placed.len() as u8, end: End::Lift(lift), window });
        }
        Arc::make_mut(&mut adversary.placed).push(placed);
    }

    /// The instant after which a fault may have begun to do what it does now: the last thing that its machine noticed.
    fn begins_after(&self, placed: &Placed) -> Time {
        match (&placed.kind, &self.adversary) {
            _ if !placed.by_clock => placed.at,
            (FaultKind::Pause { client, .. }, Some(adversary)) => {
                adversary.touched.get(usize::from(client.0)).copied().unwrap_or(self.now)
            }
            _ => self.now,
        }
    }

    /// Faults by the clock, and the ends of faults, in the time up to `next`, the first thing then included.
    fn tempt_before(&mut self, next: Time, ends_first: bool) {
        let late = if ends_first { next - Span(1) } else { next };
        if late > self.now || (!ends_first && late == self.now) {
            while let Some((class, kind)) = self.tempt(|world, offer| world.harm_before(ends_first, offer)) {
                let index = self.placed_faults().len();
                let seen = self.seen;
                // A server that dies may be back by then.
                let earlier = next - Span(1);
                let at = if is_death(&kind) && earlier > self.now { earlier } else { late };
                self.place(class, Placed { kind, at, by_clock: true, seen, ends: None });
                self.queue.push(at, Rank::FAULT, Pending::Strike(index));
            }
        }
        if self.adversary.as_ref().is_none_or(|adversary| adversary.open.is_empty()) {
            return;
        }
        let soon = self.now + Span(1);
        let mut instants: Instants = SmallVec::new();
        if ends_first || !self.is_going_round() {
            if soon <= next {
                instants.push(soon);
            }
            if late > soon || (late == self.now && !ends_first) {
                instants.push(late);
            }
            if ends_first && next > soon {
                instants.push(next);
            }
        }
        self.add_decisive(late, &mut instants);
        self.tempt_to_lift(&instants, late);
    }

    /// When nothing is left to happen, faults that last may end, or not.
    fn tempt_past(&mut self) {
        let mut instants: Instants = smallvec![self.now + Span(1), self.now + PAST];
        self.add_decisive(Time::NEVER, &mut instants);
        self.tempt_to_lift(&instants, Time::NEVER);
    }

    /// Lets faults that last end: those of any length at these instants, the others within their windows, before `late`.
    fn tempt_to_lift(&mut self, instants: &[Time], late: Time) {
        let mut place = 0;
        while let Some(open) = self.adversary.as_ref().and_then(|adversary| adversary.open.get(place).copied()) {
            let begun = self.placed_faults()[usize::from(open.index)].at;
            let within = open.window.map(|window| window.ends(self.now, late, instants));
            let (ends, must) = within.as_ref().map_or((instants, false), |(ends, must)| (&ends[..], *must));
            let ends = || ends.iter().filter(|at| within.is_some() || **at > begun);
            let count = ends().count() as u32 + u32::from(!must);
            let chosen = self.choices.choose(ChoiceLabel::Length, count) as usize + usize::from(must);
            let Some(at) = chosen.checked_sub(1).and_then(|index| ends().nth(index).copied()) else {
                place += 1;
                continue;
            };
            let adversary = self.adversary.as_mut().expect("it has open faults");
            adversary.open.remove(place);
            match (open.end, open.window) {
                (End::Lift(lift), window) => {
                    let placed = &mut Arc::make_mut(&mut adversary.placed)[usize::from(open.index)];
                    placed.ends = Some(at);
                    if let Some(Window { to, soonest, .. }) = window {
                        placed.at = (at - to.since(placed.at)).max(soonest);
                    }
                    self.queue.push(at, Rank::FAULT, Pending::Lift(lift));
                }
                (End::Arrival(late), window) => {
                    let usual = window.map_or(at, |window| window.soonest);
                    self.let_arrive(open.index, late, at, at.since(usual));
                }
            }
        }
    }
}

/// Whether a server dies of it, and with it every connection.
fn is_death(kind: &FaultKind) -> bool {
    matches!(kind, FaultKind::Down { .. } | FaultKind::Failover { .. })
}

/// Who notices what is about to happen.
fn touches(item: &Pending) -> Option<Machine> {
    match item {
        Pending::ForClient { client, .. } | Pending::Lift(Lift::Resume(client) | Lift::Restart(client)) => {
            Some(Machine::Client(*client))
        }
        Pending::Request { node, .. } => Some(Machine::Node(*node)),
        _ => None,
    }
}
