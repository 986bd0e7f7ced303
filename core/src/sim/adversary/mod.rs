//! Fault injection for model checking.
//!
//! In a search, an adversary injects the faults instead of the scenario. Each of its decisions is a *choice point* in
//! [`Choices`](crate::choices::Choices), which an exhaustive search enumerates and a swarm samples. A "holds" verdict
//! means that no combination of the choices below violates the property for the given clients and parameters.
//!
//! # Faults
//!
//! The [`FaultBudget`] limits the number of faults of each [`FaultClass`] in one run. A pause stops the whole process,
//! a crashed client never restarts, and a partition separates one client from one server. Message delays and clock
//! steps are limited by [`Plan::max_delay_and_clock_step`](super::Plan::max_delay_and_clock_step).
//!
//! # Start times
//!
//! A fault can start wherever a scenario could trigger it, so every counterexample can be written as a scenario:
//!
//! - immediately after a client milestone, a send, the execution of a command or a reply ([`InjectionPoint`]), or
//! - just before the next event that it could affect (a *timed* fault).
//!
//! # End times
//!
//! The duration of a pause, outage, partition or delay is not chosen up front. The fault stays *active*, and whenever
//! time is about to advance, the adversary either keeps it or ends it at one of these *candidate end times*:
//!
//! - 1 µs after the previous event;
//! - at the next event and, if that is the expiry of a lease or record, also 1 µs before it;
//! - at the times derived from the [`timing_profile`];
//! - 1 ms after the last event, if nothing else is scheduled.
//!
//! Other end times are not explored. A delayed message always arrives; other faults may last forever unless
//! [`FaultDurations`] bounds them.
//!
//! # Reductions
//!
//! [`partial_order`] skips equivalent orders of simultaneous events, and [`polling`] skips end times inside retry
//! loops.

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
pub(super) use durations::Window;
use partial_order::REACH_MESSAGES;
pub use polling::POLLING_ROUNDS;
use polling::Rounds;
pub use timing_profile::{Habits, ProfileTruncation};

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

/// A fault injected by the adversary.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Placed {
    /// The fault. Its duration is not filled in; see `ends`.
    pub kind: FaultKind,
    /// The start time.
    pub at: Time,
    /// Whether the fault is scheduled ahead of the other events at its start time, rather than triggered by an event.
    pub by_clock: bool,
    /// The number of events emitted before the fault was chosen.
    pub seen: u32,
    /// The end time, or `None` if the fault is instantaneous or has not been ended.
    pub ends: Option<Time>,
}

/// The adversary's state within one run.
#[derive(Clone, Debug)]
pub(super) struct Adversary {
    pub left: Allowance,
    pub lengths: Lengths,
    pub habits: Habits,
    /// Whether the initial budget contains any of [`DELIVERY_FAULTS`], in which case no step is local.
    pub reaches_messages: bool,
    pub placed: Arc<Vec<Placed>>,
    /// The faults whose end time has not been chosen yet.
    pub open: SmallVec<[Open; 1]>,
    /// The time of each client's last event, which bounds how early an equivalent pause could have started. Empty
    /// unless pause durations are bounded.
    pub touched: SmallVec<[Time; 4]>,
    pub rounds: Rounds,
    /// The time of the last event taken from the queue.
    pub popped: Option<Time>,
    /// Caches [`Plan::wall_clocks_observable`](super::Plan::wall_clocks_observable).
    pub wall_clocks_are_told: bool,
    /// Whether the current step has emitted a [visible](partial_order::is_visible) event.
    pub is_heard: bool,
    /// The machine that handled the last search step.
    pub acted: Option<Machine>,
    /// The client that handled the last search step, if that step was local.
    pub acted_alone: Option<ClientId>,
}

/// An injected fault whose end time has not been chosen yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct Open {
    /// An index into [`Adversary::injected`].
    pub index: u8,
    pub end: End,
    /// The allowed end times, or `None` if the duration is unbounded.
    pub window: Option<Window>,
}

/// The action that ends an active fault.
#[derive(Clone, Copy, Debug)]
pub(super) enum End {
    /// Schedule a recovery event.
    Lift(Lift),
    /// Deliver a delayed message.
    Arrival(Late),
}

/// A position, immediately after an event, at which a fault can be injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Point {
    /// No scenario trigger matches the event, so no fault is injected.
    Nowhere,
    /// A client reached a milestone.
    Client(ClientId),
    /// A client is about to send a request to the resource.
    BeforeAsk(ClientId),
    /// A client's command is about to go on the wire.
    Sent(ClientId),
    /// A client received a reply.
    Got(ClientId),
    /// A server executed a client's command but has not sent the reply yet.
    Executed(ClientId, NodeId),
}

impl Point {
    /// Returns the injection point that follows a client event.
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

/// A callback that receives each candidate fault.
pub(super) type Offer<'a> = dyn FnMut(FaultClass, FaultKind) + 'a;

/// Candidate end times for a fault. There are usually two.
pub(super) type Instants = SmallVec<[Time; 4]>;

/// The offset of the final candidate end time from the last event of a run.
const PAST: Span = Span::from_millis(1);

impl<P: Parts, S: Sink> World<P, S> {
    /// Attaches an adversary that injects faults from now on. Advance the world with [`World::search_step`].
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

    /// Returns the remaining fault budget, or `None` if there is no adversary.
    pub fn allowance_left(&self) -> Option<Allowance> {
        self.adversary.as_ref().map(|adversary| adversary.left)
    }

    /// Returns the faults that the adversary has injected so far.
    pub fn placed_faults(&self) -> &[Placed] {
        self.adversary.as_ref().map_or(&[], |adversary| &adversary.placed)
    }

    /// Returns whether the latest fault is a clock step on the machine that handled the last search step. Such a fault
    /// could also have been injected slightly later.
    pub fn follows_clock_step(&self) -> bool {
        let Some(adversary) = &self.adversary else { return false };
        let stepped = |placed: &Placed| match placed.kind {
            FaultKind::Step { machine, .. } => adversary.acted == Some(machine),
            _ => false,
        };
        adversary.placed.last().is_some_and(stepped)
    }

    /// Returns whether any event other than an expiry has been dispatched at the current time.
    pub fn has_begun_instant(&self) -> bool {
        self.adversary.as_ref().is_some_and(|adversary| adversary.popped == Some(self.now))
    }

    /// Returns the time of the last pending event, including expiries, the end of client work and fault deadlines.
    /// Returns the current time if nothing is pending.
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

    /// Returns whether any injected fault is still waiting for its end time to be chosen.
    pub fn has_lasting_fault(&self) -> bool {
        self.adversary.as_ref().is_some_and(|adversary| !adversary.open.is_empty())
    }

    /// Returns whether several machines have an event at the next instant, which makes their order a choice point.
    pub fn is_at_a_fork(&self) -> bool {
        self.queue.simultaneous() > 1
    }

    /// Advances to the next search state. Unlike [`World::step`], this treats an expiry as a step of its own and lets
    /// the adversary schedule timed faults and end active ones.
    ///
    /// # Errors
    ///
    /// Propagates backend errors.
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

    /// Lets the adversary inject faults at `point`. Without an adversary, injects the triggered scenario faults.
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

    /// Returns the adversary's fault at `index`, or `None` if there is no adversary.
    pub(super) fn placed(&self, index: usize) -> Option<FaultKind> {
        self.adversary.as_ref().map(|adversary| adversary.placed[index].kind.clone())
    }

    /// Chooses at most one of the candidate faults and deducts it from the budget.
    ///
    /// The usual choice is no fault, so the candidates are counted first instead of being collected.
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
        let chosen = chosen.expect("the chosen index is below the candidate count");
        let adversary = self.adversary.as_mut().expect("an adversary is attached");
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
        let adversary = self.adversary.as_mut().expect("an adversary is attached");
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

    /// Returns the time of the last event that the fault could have affected. Later start times are equivalent.
    fn begins_after(&self, placed: &Placed) -> Time {
        match (&placed.kind, &self.adversary) {
            _ if !placed.by_clock => placed.at,
            (FaultKind::Pause { client, .. }, Some(adversary)) => {
                adversary.touched.get(usize::from(client.0)).copied().unwrap_or(self.now)
            }
            _ => self.now,
        }
    }

    /// Chooses the timed faults that start, and the active faults that end, between now and `next` (inclusive).
    fn tempt_before(&mut self, next: Time, ends_first: bool) {
        let late = if ends_first { next - Span(1) } else { next };
        if late > self.now || (!ends_first && late == self.now) {
            while let Some((class, kind)) = self.tempt(|world, offer| world.harm_before(ends_first, offer)) {
                let index = self.placed_faults().len();
                let seen = self.seen;
                // Fail a server 1 µs early, so that it can be back up in time for the next event.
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

    /// Chooses whether active faults end after the last scheduled event.
    fn tempt_past(&mut self) {
        let mut instants: Instants = smallvec![self.now + Span(1), self.now + PAST];
        self.add_decisive(Time::NEVER, &mut instants);
        self.tempt_to_lift(&instants, Time::NEVER);
    }

    /// Chooses, for each active fault, whether it ends by `latest` and when. A fault with a bounded duration is
    /// restricted to its window.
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
            let adversary = self.adversary.as_mut().expect("active faults imply an adversary");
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
                (End::Arrival(message), window) => {
                    let usual = window.map_or(at, |window| window.soonest);
                    self.let_arrive(open.index, message, at, at.since(usual));
                }
            }
        }
    }
}

/// Returns whether the fault kills a server and therefore all its connections.
fn is_death(kind: &FaultKind) -> bool {
    matches!(kind, FaultKind::Down { .. } | FaultKind::Failover { .. })
}

/// Returns the machine that handles a pending event.
fn touches(item: &Pending) -> Option<Machine> {
    match item {
        Pending::ForClient { client, .. } | Pending::Lift(Lift::Resume(client) | Lift::Restart(client)) => {
            Some(Machine::Client(*client))
        }
        Pending::Request { node, .. } => Some(Machine::Node(*node)),
        _ => None,
    }
}
//@ Placed InjectedFault, by_clock is_timed, seen event_count, left budget, reaches_messages affects_delivery, Adversary.placed injected, World.placed injected_kind, placed fault, open active, Open ActiveFault, touched last_event_at, rounds polls, popped last_dispatch, wall_clocks_are_told wall_clocks_observable, is_heard step_is_visible, acted last_machine, acted_alone local_client, End FaultEnd, Lift Recovery, Point InjectionPoint, Point.of after, Nowhere None, BeforeAsk BeforeResourceRequest, Got Received, Instants EndTimes, instants end_times, PAST AFTER_LAST_EVENT, beset set_adversary, allowance_left remaining_budget, placed_faults injected_faults, has_begun_instant has_dispatched_now, last_pending last_pending_time, has_lasting_fault has_active_fault, is_at_a_fork has_order_choice, stride search_step, ending expiry, ends_first expiry_first, fresh is_new_instant, strike_at inject_at, tempt_at choose_faults_at, tempt choose_fault, harm candidates, before to_skip, World.place record_fault, tempt_to_lift.place position, begins_after start_lower_bound, soonest earliest_start, tempt_before choose_faults_before, late latest, soon earliest, tempt_past choose_final_end_times, tempt_to_lift choose_end_times, begun started, within bounded, must must_end, usual normal_arrival, is_death kills_server, touches target_machine
//@ most max, least min, place position, allowance budget, lengths durations, habits profile, lift recovery
