//! The run state shared by all monitors: critical sections, leases, waiters and active faults.
//!
//! Its size is bounded by the number of clients, locks and nodes.

use std::hash::{Hash, Hasher};

use educe::Educe;
use smallvec::{SmallVec, smallvec};

use super::active_faults::Troubles;
use crate::history::{
    ClientEvent, EndReason, Event, FaultEvent, GrantEvent, GrantId, Header, LockEvent, Mode, Phase, What,
};
use crate::time::{Span, Time};
use crate::wire::{ClientId, LockId};

/// The number of past acquisitions kept per client, to attribute delayed writes to their grants.
const REMEMBERED_HOLDS: usize = 4;

/// A critical section in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Inside {
    pub lock: LockId,
    /// The client's acquisition counter.
    pub hold: u32,
    pub mode: Mode,
    pub since: Time,
    /// The client's most recent grant, if it ever had one.
    pub grant: Option<GrantId>,
}

/// An acquire in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Waiting {
    pub lock: LockId,
    pub since: Time,
}

/// An active lease, as recorded by the lock service.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Lease {
    pub grant: GrantId,
    pub holder: ClientId,
    pub mode: Mode,
    pub since: Time,
    /// The first instant at which the lease is expired, or `None` if it has no TTL.
    pub ends: Option<Time>,
    /// The time at which the holder crashed, if it did.
    pub holder_died: Option<Time>,
}

/// The checker's view of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ClientFacts {
    /// One critical section for each lock that the client believes it holds.
    pub inside: SmallVec<[Inside; 1]>,
    pub waiting: Option<Waiting>,
    pub paused: bool,
    /// Whether the client has crashed or finished, and has not restarted.
    pub gone: bool,
    /// The phase of the client's last executed command.
    pub phase: Option<Phase>,
    /// Recent acquisitions and their grants, oldest first.
    holds: SmallVec<[(u32, LockId, Option<GrantId>); REMEMBERED_HOLDS]>,
}

/// The checker's view of one lock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LockFacts {
    /// The active leases, oldest first.
    pub leases: SmallVec<[Lease; 1]>,
    /// Each client's most recent grant, indexed by client id.
    pub latest: SmallVec<[Option<GrantId>; 4]>,
    /// The most recent grant to any client.
    pub newest: GrantId,
}

/// The state of a run at one instant.
#[derive(Educe, Debug, PartialEq, Eq)]
#[educe(Clone)]
pub struct RunState {
    /// The current time, unaffected by clock faults.
    pub now: Time,
    /// The number of events processed.
    pub seen: usize,
    /// Whether the lock guarantees mutual exclusion. False if the run has no lock.
    pub exclusion: bool,
    /// The time limit for the `progress` and `available` properties.
    pub within: Span,
    /// The clients, by id.
    pub clients: Vec<ClientFacts>,
    /// The locks, by id.
    pub locks: Vec<LockFacts>,
    pub troubles: Troubles,
    /// The reason that the run ended, once it has.
    pub ended: Option<EndReason>,
}

impl RunState {
    pub fn new(header: &Header) -> RunState {
        let lock = LockFacts { latest: smallvec![None; header.clients.len()], ..LockFacts::default() };
        RunState {
            now: Time::START,
            seen: 0,
            exclusion: header.promises.exclusion,
            within: header.within,
            clients: vec![ClientFacts::default(); header.clients.len()],
            locks: vec![lock; header.locks.len()],
            troubles: Troubles::new(header),
            ended: None,
        }
    }

    /// Applies one event.
    pub fn step(&mut self, event: &Event) {
        self.now = self.now.max(event.at);
        self.seen += 1;
        self.troubles.step(event);
        match &event.what {
            What::Executed { client: Some(client), phase, .. } => {
                if let Some(client) = self.clients.get_mut(usize::from(client.0)) {
                    client.phase = Some(*phase);
                }
            }
            What::Client { client, event } => self.client_event(*client, event),
            What::Grant { lock, event } => self.grant_event(*lock, event),
            What::Fault(fault) => self.fault_event(fault),
            What::End(why) => self.ended = Some(*why),
            _ => {}
        }
    }

    pub fn client(&self, client: ClientId) -> Option<&ClientFacts> {
        self.clients.get(usize::from(client.0))
    }

    pub fn lock(&self, lock: LockId) -> Option<&LockFacts> {
        self.locks.get(usize::from(lock.0))
    }

    pub fn each_client(&self) -> impl Iterator<Item = (ClientId, &ClientFacts)> {
        (0..).map(ClientId).zip(&self.clients)
    }

    pub fn each_lock(&self) -> impl Iterator<Item = (LockId, &LockFacts)> {
        (0..).map(LockId).zip(&self.locks)
    }

    /// Returns the client's valid lease on `lock`. If there are several, returns the last to expire.
    pub fn own_lease(&self, client: ClientId, lock: LockId) -> Option<&Lease> {
        let leases = &self.lock(lock)?.leases;
        let own = |lease: &&Lease| lease.holder == client && lease.ends.is_none_or(|ends| ends > self.now);
        leases.iter().filter(own).max_by_key(|lease| lease.ends.unwrap_or(Time::NEVER))
    }

    /// Returns the client's critical section for `lock`, if it is in one.
    pub fn section(&self, client: ClientId, lock: LockId) -> Option<&Inside> {
        self.client(client)?.inside.iter().find(|inside| inside.lock == lock)
    }

    /// Returns the running (not paused or crashed) clients that are waiting for `lock`.
    pub fn waiters(&self, lock: LockId) -> impl Iterator<Item = (ClientId, Waiting)> + '_ {
        self.each_client().filter(|(_, client)| !client.paused).filter_map(move |(id, client)| {
            let waiting = client.waiting.filter(|waiting| waiting.lock == lock)?;
            Some((id, waiting))
        })
    }

    /// Returns whether any client is in the critical section of `lock`.
    pub fn anyone_inside(&self, lock: LockId) -> bool {
        self.clients.iter().any(|client| client.inside.iter().any(|inside| inside.lock == lock))
    }

    /// Returns whether a client is waiting for `lock` while its critical section is empty.
    pub fn is_wanted(&self, lock: LockId) -> bool {
        !self.anyone_inside(lock) && self.waiters(lock).next().is_some()
    }

    /// Like [`Self::is_vacant_with_waiters`], but false if a waiter has been granted the lock and is awaiting the
    /// reply.
    pub fn idle(&self, lock: LockId) -> bool {
        // A restarted client cannot use the lease from before its crash.
        let is_told_soon = |client| self.own_lease(client, lock).is_some_and(|lease| lease.holder_died.is_none());
        self.is_wanted(lock) && !self.waiters(lock).any(|(client, _)| is_told_soon(client))
    }

    /// Returns the lock and grant of the client's acquisition number `hold`, if it is current or recent.
    pub fn hold(&self, client: ClientId, hold: u32) -> Option<(LockId, Option<GrantId>)> {
        let client = self.client(client)?;
        let current = client.inside.iter().find(|inside| inside.hold == hold).map(|inside| (inside.lock, inside.grant));
        let past = || client.holds.iter().rev().find(|past| past.0 == hold).map(|past| (past.1, past.2));
        current.or_else(past)
    }

    /// Hashes the state, with times relative to `now`.
    pub fn hash_state<H: Hasher>(&self, now: Time, hasher: &mut H) {
        for client in &self.clients {
            (client.paused, client.gone, client.phase).hash(hasher);
            client.waiting.map(|waiting| (waiting.lock, self.earlier_waits(waiting))).hash(hasher);
            // A write from the last acquisition may still be in flight.
            client.holds.last().map(|(_, lock, grant)| (*lock, grant.map(|grant| self.age(*lock, grant)))).hash(hasher);
            for inside in &client.inside {
                (inside.lock, inside.mode, inside.grant.map(|grant| self.age(inside.lock, grant))).hash(hasher);
            }
        }
        for (id, lock) in self.each_lock() {
            // A client that enters without a lease is attributed to its most recent grant.
            let latest = lock.latest.iter();
            latest.for_each(|grant| grant.map(|grant| lock.newest.0 - grant.0).hash(hasher));
            lock.leases.len().hash(hasher);
            for lease in &lock.leases {
                let left = lease.ends.map(|ends| ends.since(now));
                (lock.newest.0 - lease.grant.0, lease.holder, lease.mode, left, lease.holder_died.is_some())
                    .hash(hasher);
                // The deadlock monitor reads this when a lease without a TTL is lost.
                (lease.ends.is_none() && self.is_unheard(id, lease)).hash(hasher);
            }
        }
        self.troubles.hash_state(hasher);
    }

    /// Returns the number of grants of `lock` that are newer than `grant`.
    pub fn age(&self, lock: LockId, grant: GrantId) -> u32 {
        self.lock(lock).map_or(0, |state| state.newest.0.saturating_sub(grant.0))
    }

    /// Returns whether the holder is still waiting for the reply to the acquire that created `lease`.
    pub fn is_unheard(&self, lock: LockId, lease: &Lease) -> bool {
        let waiting = self.client(lease.holder).and_then(|client| client.waiting);
        self.section(lease.holder, lock).is_none()
            && waiting.is_some_and(|waiting| waiting.lock == lock && waiting.since <= lease.since)
    }

    /// Returns the number of clients that have waited longer. Only this order matters, not the start times.
    fn earlier_waits(&self, than: Waiting) -> usize {
        let waits = self.clients.iter().filter_map(|client| client.waiting);
        waits.filter(|waiting| waiting.since < than.since).count()
    }

    fn client_event(&mut self, id: ClientId, event: &ClientEvent) {
        let now = self.now;
        let latest = |lock: LockId, locks: &[LockFacts]| locks.get(usize::from(lock.0))?.latest[usize::from(id.0)];
        let Some(client) = self.clients.get_mut(usize::from(id.0)) else { return };
        match event {
            ClientEvent::Started { .. } => client.gone = false,
            ClientEvent::Entered { lock, hold, mode } => {
                let grant = latest(*lock, &self.locks);
                client.waiting = None;
                if client.inside.iter().all(|inside| inside.hold != *hold) {
                    client.inside.push(Inside { lock: *lock, hold: *hold, mode: *mode, since: now, grant });
                }
            }
            ClientEvent::Left { lock, hold, .. } => client.leave(|inside| inside.lock == *lock && inside.hold == *hold),
            ClientEvent::Lock { lock, event: LockEvent::Acquiring } => {
                client.waiting = Some(Waiting { lock: *lock, since: now });
            }
            ClientEvent::Lock { event: LockEvent::Acquired { .. } | LockEvent::Reentered { .. }, .. }
            | ClientEvent::Lock { event: LockEvent::Refused { .. }, .. } => client.waiting = None,
            ClientEvent::Finished { .. } => {
                client.waiting = None;
                client.gone = true;
                client.leave(|_| true);
            }
            _ => {}
        }
    }

    fn grant_event(&mut self, lock: LockId, event: &GrantEvent) {
        let now = self.now;
        let Some(state) = self.locks.get_mut(usize::from(lock.0)) else { return };
        match event {
            GrantEvent::Granted { grant, holder, mode, ends } => {
                let (grant, holder, mode, ends) = (*grant, *holder, *mode, *ends);
                state.leases.push(Lease { grant, holder, mode, since: now, ends, holder_died: None });
                state.newest = state.newest.max(grant);
                let Some(client) = self.clients.get_mut(usize::from(holder.0)) else { return };
                state.latest[usize::from(holder.0)] = Some(grant);
                for inside in client.inside.iter_mut().filter(|inside| inside.lock == lock) {
                    inside.grant = Some(grant);
                }
            }
            GrantEvent::Moved { grant, ends, .. } => {
                for lease in state.leases.iter_mut().filter(|lease| lease.grant == *grant) {
                    lease.ends = *ends;
                }
            }
            GrantEvent::Ended { grant, .. } => state.leases.retain(|lease| lease.grant != *grant),
        }
    }

    fn fault_event(&mut self, fault: &FaultEvent) {
        let (FaultEvent::Paused { client, .. }
        | FaultEvent::Resumed { client }
        | FaultEvent::Crashed { client }
        | FaultEvent::Restarted { client }) = fault
        else {
            return;
        };
        let Some(state) = self.clients.get_mut(usize::from(client.0)) else { return };
        state.paused = matches!(fault, FaultEvent::Paused { .. });
        match fault {
            FaultEvent::Crashed { .. } => {
                state.gone = true;
                state.waiting = None;
                state.leave(|_| true);
                let now = self.now;
                let leases = self.locks.iter_mut().flat_map(|lock| &mut lock.leases);
                leases.filter(|lease| lease.holder == *client).for_each(|lease| lease.holder_died = Some(now));
            }
            FaultEvent::Restarted { .. } => state.gone = false,
            _ => {}
        }
    }
}

impl ClientFacts {
    /// Returns whether the client has ever entered a critical section.
    pub fn has_been_inside(&self) -> bool {
        !self.inside.is_empty() || !self.holds.is_empty()
    }

    fn leave(&mut self, which: impl Fn(&Inside) -> bool) {
        for inside in self.inside.iter().filter(|inside| which(inside)) {
            self.holds.push((inside.hold, inside.lock, inside.grant));
        }
        self.inside.retain(|inside| !which(inside));
        let surplus = self.holds.len().saturating_sub(REMEMBERED_HOLDS);
        self.holds.drain(..surplus);
    }
}
//@ REMEMBERED_HOLDS MAX_PAST_HOLDS, Inside CriticalSection, ClientFacts.inside sections, inside section, ClientFacts ClientState, LockFacts LockState, Lease.ends expires_at, holder_died holder_crashed_at, gone exited, holds past_holds, seen event_count, within wait_limit, troubles faults, ended end_reason, each_client iter_clients, each_lock iter_locks, own_lease valid_lease, own is_valid, anyone_inside is_occupied, is_wanted is_vacant_with_waiters, idle is_idle, is_told_soon is_granted, is_unheard is_reply_pending, earlier_waits queue_position, than wait, has_been_inside has_entered, which predicate, left remaining, why reason, client_event on_client_event, grant_event on_grant_event, fault_event on_fault_event
