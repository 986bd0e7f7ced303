//! Tells a lease that is being released from one that has been left behind.
//!
//! Every lease is unused while its release travels, however long the network and the server take for that. So a release
//! is *late* only by the time in which none of its messages is moving: because a fault holds it up, because it is lost,
//! or because the client sends nothing. Here the unlock has taken 5 s, and is 2 s late:
//!
//! ```text
//! GET ────1 s────▶ reply ────1 s────▶ DEL ────1 s────┄┄┄┄ delayed by 2 s ┄┄┄┄▶
//! ```

use litemap::LiteMap;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, LockId, NodeId};
use locklab_history::{
    ActiveFault, ClientEvent, EndReason, EventKind, FaultEvent, LockEvent, Machine, MessageFault, Phase,
};

use super::AbandonedLease;
use crate::RunState;
use crate::transit::{Leg, Message, Route};

/// Records the releases of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Releases {
    /// Each list is in the order of their starts.
    all: LiteMap<(ClientId, LockId), Vec<Release>>,
    open: LiteMap<Route, OpenTrip>,
    /// The lock that each client began to release last, unless it has begun an acquire since.
    releasing: LiteMap<ClientId, LockId>,
    slowdowns: LiteMap<NodeId, Span>,
    /// The end of the latest delay of a request on each link. On a connection, later requests wait behind it.
    delays: LiteMap<(ClientId, NodeId), Time>,
    /// The end of the history, if more could still have happened.
    cut_off_at: Option<Time>,
}

/// An unlock, or the cleanup after a failed acquire.
#[derive(Clone, Debug)]
struct Release {
    since: Time,
    /// Its requests and replies that have arrived, in that order.
    trips: Vec<Trip>,
}

/// The way of one message.
#[derive(Clone, Copy, Debug)]
struct Trip {
    sent_at: Time,
    arrived_at: Time,
    /// The part of it that faults have added.
    held_up: Span,
}

/// What is known of a message of a release that is on its way.
#[derive(Clone, Copy, Debug)]
struct OpenTrip {
    lock: LockId,
    /// The position of its release in [`Releases::all`].
    release: usize,
    sent_at: Time,
    held_up: Span,
}

impl Releases {
    /// Advances time from `state.now` to `until`.
    pub fn elapse(&mut self, state: &RunState, until: Time) {
        for message @ Message { route: route @ (client, ..), leg, .. } in state.transit.iter() {
            let is_unread = leg == Leg::Reply && state.faults.contains(ActiveFault::Paused(client));
            if is_unread || message.is_partitioned(&state.faults) {
                self.hold_up(route, until.since(state.now));
            }
        }
    }

    pub fn step(&mut self, before: &RunState, event: &EventKind) {
        let now = before.now;
        self.open.retain(|route, _| before.transit.find(*route).is_some());
        if let Some(message) = before.transit.arrival(event) {
            self.arrive(message.route, now);
        }
        match *event {
            EventKind::Client { client, event: ClientEvent::Lock { lock, ref event } } => match event {
                LockEvent::Releasing | LockEvent::AcquireFailed { .. } => self.begin_release(client, lock, now),
                LockEvent::Acquiring => _ = self.releasing.remove(&client),
                _ => {}
            },
            EventKind::Sent { client, node, request, phase, .. } => self.send((client, node, request), phase, now),
            EventKind::Fault(ref fault) => self.record_fault(before, fault),
            EventKind::End(EndReason::TimeLimit | EndReason::EventLimit) => self.cut_off(now),
            _ => {}
        }
    }

    /// Returns how late the holder's release was when it caught up with the end of `period`. Returns `None` if it never
    /// did: there was no release, it was lost, or the lease has outlived it.
    pub fn lateness(&self, period: &AbandonedLease) -> Option<Span> {
        let until = self.cut_off_at.map_or(period.until, |end| period.until.min(end));
        let releases = self.all.get(&(period.holder, period.awaited_release))?;
        let latest = releases[..releases.partition_point(|release| release.since <= until)].last()?;
        let is_for_this_lease = latest.since >= period.granted_at;
        let caught_up_at = latest.trips.iter().map(|trip| trip.arrived_at).find(|arrival| *arrival >= until)?;
        is_for_this_lease.then(|| latest.standstill(period.from, caught_up_at))
    }

    fn record_fault(&mut self, state: &RunState, fault: &FaultEvent) {
        match *fault {
            FaultEvent::Request { client, to: Machine::Node(node), request, fault: MessageFault::Delayed(by) } => {
                self.delays.insert((client, node), state.now + by);
                self.hold_up((client, node, request), by);
            }
            FaultEvent::Reply { client, to: Machine::Node(node), request, fault: MessageFault::Delayed(by) } => {
                self.hold_up((client, node, request), by);
            }
            // A server that is slow for all clients is only farther away. A request is held up once the others are not.
            FaultEvent::Slowed { machine: Machine::Node(node), by } => {
                let relief = self.slowdowns.insert(node, by).unwrap_or_default() - by;
                for Message { route: route @ (_, to, _), leg, .. } in state.transit.iter() {
                    if to == node && leg != Leg::Reply {
                        self.hold_up(route, relief);
                    }
                }
            }
            _ => {}
        }
    }

    fn hold_up(&mut self, route: Route, by: Span) {
        self.open.entry(route).and_modify(|trip| trip.held_up += by);
    }

    fn begin_release(&mut self, client: ClientId, lock: LockId, now: Time) {
        self.all.entry((client, lock)).or_default().push(Release { since: now, trips: Vec::new() });
        self.releasing.insert(client, lock);
    }

    fn send(&mut self, route @ (client, ..): Route, phase: Phase, now: Time) {
        // A restarted client uses the same ids again.
        self.open.remove(&route);
        let Some(&lock) = self.releasing.get(&client).filter(|_| phase == Phase::Release) else { return };
        let release = self.all[&(client, lock)].len() - 1;
        self.open.insert(route, OpenTrip { lock, release, sent_at: now, held_up: Span::ZERO });
    }

    /// Ends the trip of a message. After a request, that of the reply begins.
    fn arrive(&mut self, route @ (client, node, _): Route, now: Time) {
        let Some(trip @ OpenTrip { lock, release, sent_at, held_up }) = self.open.remove(&route) else { return };
        let not_overtaken = self.delays.get(&(client, node)).filter(|end| **end <= now);
        let held_up = not_overtaken.map_or(held_up, |end| held_up.max(end.since(sent_at)));
        let releases = self.all.entry((client, lock)).or_default();
        releases[release].trips.push(Trip { sent_at, arrived_at: now, held_up });
        self.open.insert(route, OpenTrip { sent_at: now, held_up: Span::ZERO, ..trip });
    }

    /// Ends the trips that the end of the run interrupts. They count as late only by what has held them up so far.
    fn cut_off(&mut self, now: Time) {
        self.cut_off_at = Some(now);
        self.delays.iter_mut().for_each(|(_, end)| *end = now.min(*end));
        for route in Vec::from_iter(self.open.keys().copied()) {
            self.arrive(route, now);
        }
    }
}

impl Release {
    /// Returns the part of the time from `from` to `until` in which none of its messages was moving.
    fn standstill(&self, from: Time, until: Time) -> Span {
        let mut moves = Vec::from_iter(self.trips.iter().map(|trip| (trip.sent_at, trip.sent_at + trip.moving_time())));
        moves.sort();
        let (mut standstill, mut moved_until) = (Span::ZERO, from);
        for (start, end) in moves {
            standstill += start.min(until).since(moved_until);
            moved_until = moved_until.max(end);
        }
        standstill + until.since(moved_until)
    }
}

impl Trip {
    fn moving_time(&self) -> Span {
        self.arrived_at.since(self.sent_at + self.held_up)
    }
}
