//! Tells a client that has come to a standstill from one that a time limit has cut short.

use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{
    ClientEvent, ClientStep, EndReason, Event, EventKind, FaultEvent, Header, LockEvent, MessageFault,
};
use smallvec::{SmallVec, smallvec};

use crate::RunState;

/// How a client was getting on when the history ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum Activity {
    /// Nothing new could have happened. Before the end, a search asks what would be missing if that were so.
    #[default]
    Over,
    /// For the whole liveness timeout, it had got no further, and nor had a client that it was waiting for.
    Stalled,
    /// It was making progress.
    Ongoing,
}

/// Follows the events to find each client's [`Activity`] at the end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ActivityTracker {
    clients: SmallVec<[ClientProgress; 4]>,
    /// When a fault of a server or the network last began or ended.
    last_fault: Time,
    /// The most that a fault has added to the time for an answer.
    longest_delay: Span,
    /// See [`Checker::mark_endless`](crate::Checker::mark_endless).
    pub is_endless: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct ClientProgress {
    /// Its last progress, or the end of its current work or pause.
    active_until: Time,
    /// The lock that it is trying to get, even between two acquires.
    wanted: Option<LockId>,
}

impl ActivityTracker {
    pub fn new(header: &Header) -> ActivityTracker {
        let clients = smallvec![ClientProgress::default(); header.clients.len()];
        ActivityTracker { clients, last_fault: Time::START, longest_delay: Span::ZERO, is_endless: false }
    }

    pub fn step(&mut self, before: &RunState, Event { at, kind }: &Event) {
        // The waiters of a holder that lets go come closer to their turn.
        if let Some(client) = releasing_client(kind) {
            for (waiter, _) in before.iter_clients() {
                if self.waits_for(waiter, client, before) {
                    self.keep_active(waiter, *at);
                }
            }
        }
        match kind {
            EventKind::Client { client, event } => self.on_client_event(*client, event, *at),
            EventKind::Fault(fault) => self.on_fault(fault, *at),
            _ => {}
        }
    }

    /// `state` is that at the end of the history.
    pub fn at_end(&self, client: ClientId, state: &RunState, reason: EndReason) -> Activity {
        if self.is_endless || reason == EndReason::Idle {
            return Activity::Over;
        }
        let involved = self.with_blockers(client, state).into_iter();
        let quiet_since =
            involved.map(|id| self.clients[usize::from(id.0)].active_until).fold(self.last_fault, Time::max);
        if state.now >= quiet_since + self.longest_delay + state.wait_limit {
            Activity::Stalled
        } else {
            Activity::Ongoing
        }
    }

    /// Returns a client and all those that it waits for, directly or through others.
    fn with_blockers(&self, client: ClientId, state: &RunState) -> Vec<ClientId> {
        let mut found = vec![client];
        while let Some((next, _)) = state
            .iter_clients()
            .find(|(id, _)| !found.contains(id) && found.iter().any(|waiter| self.waits_for(*waiter, *id, state)))
        {
            found.push(next);
        }
        found
    }

    fn waits_for(&self, waiter: ClientId, other: ClientId, state: &RunState) -> bool {
        let wants_its_lock =
            self.clients[usize::from(waiter.0)].wanted.is_some_and(|lock| state.section(other, lock).is_some());
        let wants_its_row = state
            .client(waiter)
            .zip(state.client(other))
            .is_some_and(|(waiter, other)| waiter.data.waits_for(&other.data));
        (wants_its_lock || wants_its_row) && !state.is_paused(waiter)
    }

    fn on_client_event(&mut self, client: ClientId, event: &ClientEvent, now: Time) {
        let Some(progress) = self.clients.get_mut(usize::from(client.0)) else { return };
        match *event {
            ClientEvent::Lock { lock, event: LockEvent::Acquiring } => progress.wanted = Some(lock),
            ClientEvent::Step { step: ClientStep::Work(length) } => *progress = ClientProgress::until(now + length),
            ClientEvent::Step { step: ClientStep::Call(length) } if length > Span::ZERO => {
                *progress = ClientProgress::until(now + length)
            }
            // These also come from a client that only renews, loses its lock, or tries the same thing again.
            ClientEvent::Lock { .. }
            | ClientEvent::Step { .. }
            | ClientEvent::Work(_)
            | ClientEvent::Left { .. }
            | ClientEvent::ResourceRequest { .. }
            | ClientEvent::ResourceTimeout { .. } => {}
            ClientEvent::Started { .. }
            | ClientEvent::Requeued { .. }
            | ClientEvent::Entered { .. }
            | ClientEvent::ResourceReply { .. }
            | ClientEvent::AlreadyDone { .. }
            | ClientEvent::CacheHit
            | ClientEvent::Refused { .. }
            | ClientEvent::Finished { .. } => *progress = ClientProgress::until(now),
        }
    }

    fn on_fault(&mut self, fault: &FaultEvent, now: Time) {
        match *fault {
            FaultEvent::Slowed { by, .. }
            | FaultEvent::Request { fault: MessageFault::Delayed(by), .. }
            | FaultEvent::Reply { fault: MessageFault::Delayed(by), .. } => {
                self.last_fault = now;
                self.longest_delay = self.longest_delay.max(by);
            }
            FaultEvent::Paused { client, duration: Some(length), .. } => self.keep_active(client, now + length),
            FaultEvent::Restarted { client } | FaultEvent::Resumed { client } => self.keep_active(client, now),
            FaultEvent::Crashed { client } | FaultEvent::Paused { client, duration: None, .. } => {
                if let Some(progress) = self.clients.get_mut(usize::from(client.0)) {
                    *progress = ClientProgress::until(now);
                }
            }
            _ if fault.change().is_some() => self.last_fault = now,
            _ => {}
        }
    }

    fn keep_active(&mut self, client: ClientId, until: Time) {
        if let Some(progress) = self.clients.get_mut(usize::from(client.0)) {
            progress.active_until = progress.active_until.max(until);
        }
    }
}

impl ClientProgress {
    fn until(active_until: Time) -> ClientProgress {
        ClientProgress { active_until, wanted: None }
    }
}

/// Returns the client that may be giving up a lock or its rows with this event.
fn releasing_client(event: &EventKind) -> Option<ClientId> {
    match *event {
        EventKind::Client { client, event: ClientEvent::ResourceRequest { access, .. } } => {
            access.is_transaction_control().then_some(client)
        }
        EventKind::Client { client, event: ClientEvent::Left { .. } }
        | EventKind::Fault(FaultEvent::Crashed { client }) => Some(client),
        _ => None,
    }
}
