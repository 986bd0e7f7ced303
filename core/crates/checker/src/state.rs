//! The run state shared by all monitors: critical sections, leases, waiters and active faults.
//!
//! A *grant* is one period in which the lock service records a client as the holder, and a *lease* is a grant that has
//! not ended. A *hold* is the number of a critical section among its client's own. Requests to the resource carry it.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use educe::Educe;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{
    ActiveFault, ActiveFaults, ActiveLease, ActiveLeases, ClientEvent, ClientStep, EndReason, Event, EventKind,
    FaultEvent, GrantEvent, GrantId, Header, LockEvent, MessageFault, Mode, Outcome, Phase, ResourceInfo, WorkEvent,
    WorkPlace,
};
use smallvec::{SmallVec, smallvec};

use crate::data_session::DataSession;
use crate::transit::{Route, Transit};

/// A critical section in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CriticalSection {
    pub lock: LockId,
    /// The number of this critical section among the client's own, from 1.
    pub hold: u32,
    pub mode: Mode,
    pub since: Time,
    /// The client's most recent grant, if it ever had one.
    pub grant: Option<GrantId>,
    /// Whether one of its requests to the resource may take effect long after it.
    has_late_request: bool,
}

/// A *wait* in progress. It runs from the request for a lock to its grant, and includes every acquire that the client
/// [repeats](locklab_history::ClientInfo::repeats_acquire).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Waiting {
    pub lock: LockId,
    pub since: Time,
    /// The start of the current acquire, or `None` between two.
    pub acquiring_since: Option<Time>,
    /// The latest grant to an attempt of this wait, unless a critical section has adopted it.
    attempt_grant: Option<GrantId>,
}

/// The checker's view of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ClientState {
    /// One critical section for each lock that the client believes it holds.
    pub sections: SmallVec<[CriticalSection; 1]>,
    pub waiting: Option<Waiting>,
    /// The lock of the unlock that has not returned.
    pub(crate) unlocking: Option<LockId>,
    repeats_acquire: bool,
    belief: Belief,
    /// The start of its latest run.
    started_at: Time,
    pub(crate) data: DataSession,
    /// The number of the client's statements that are doing work in the database, even after its crash.
    statements: u8,
    /// Whether a statement was running when the client last left a critical section, or was blocked at a further row
    /// when it gave up an acquire, and it has entered no critical section since.
    pub(crate) has_left_statement: bool,
    /// Whether the client has crashed or finished, and has not restarted.
    pub exited: bool,
    /// The phase (such as acquire or release) of the client's last executed command.
    pub phase: Option<Phase>,
    /// The request that this command belongs to.
    last_executed: Option<Route>,
    /// The critical sections that the client has left, oldest first.
    past_sections: SmallVec<[CriticalSection; 2]>,
}

/// What a client makes of its last acquire. No property depends on that.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Belief {
    /// It has succeeded, and the client means to release the lock.
    #[default]
    Held,
    NeverHeld,
    Lost,
}

/// The checker's view of one lock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LockState {
    /// Each client's most recent grant, indexed by client id.
    pub latest_by_client: SmallVec<[Option<GrantId>; 4]>,
    /// The grants that a property may refer to, oldest first. A client that takes the lock and rolls back forever keeps
    /// only its latest grant here, so that the [ages](RunState::grant_age) of the others stay bounded.
    grants: SmallVec<[GrantId; 4]>,
    /// The number of permits, if the lock is a semaphore.
    pub permits: Option<u32>,
}

/// The state of a run at one instant.
#[derive(Educe, Debug, PartialEq, Eq)]
#[educe(Clone)]
pub struct RunState {
    /// The current time, unaffected by clock faults.
    pub now: Time,
    /// The number of events processed.
    pub event_count: usize,
    /// Whether the lock guarantees mutual exclusion. False if the run has no lock.
    pub guarantees_exclusion: bool,
    /// The time limit for the `progress` and `available` properties.
    pub wait_limit: Span,
    /// The clients, by id.
    pub clients: Vec<ClientState>,
    /// The locks, by id.
    pub locks: Vec<LockState>,
    /// The leases that have been granted and have not ended.
    pub leases: ActiveLeases,
    /// The faults that are in effect.
    pub faults: ActiveFaults,
    /// The state hash leaves these out, because that of the simulator covers every message.
    pub(crate) transit: Transit,
    /// The reason that the run ended, once it has.
    pub end_reason: Option<EndReason>,
    /// The resource of each cell.
    resources: Arc<[ResourceInfo]>,
}

impl RunState {
    /// Creates the state before the first event.
    pub fn new(header: &Header) -> RunState {
        let lock = LockState { latest_by_client: smallvec![None; header.clients.len()], ..LockState::default() };
        RunState {
            now: Time::START,
            event_count: 0,
            guarantees_exclusion: header.guarantees.exclusion,
            wait_limit: header.liveness_timeout,
            clients: header
                .clients
                .iter()
                .map(|client| ClientState {
                    exited: client.standby_for.is_some(),
                    repeats_acquire: client.repeats_acquire,
                    ..ClientState::default()
                })
                .collect(),
            locks: header.locks.iter().map(|info| LockState { permits: info.permits, ..lock.clone() }).collect(),
            leases: ActiveLeases::default(),
            faults: ActiveFaults::new(header),
            transit: Transit::default(),
            end_reason: None,
            resources: header.cells().map(|(_, resource)| resource.clone()).collect(),
        }
    }

    /// Applies one event.
    pub fn step(&mut self, event: &Event) {
        self.now = self.now.max(event.at);
        self.event_count += 1;
        self.leases.step(self.now, &event.kind);
        self.faults.step(event);
        if let EventKind::RequestFailed { client, node, request, .. } = event.kind
            && self.transit.find((client, node, request)).is_some_and(|message| message.was_blocked)
            && self.has_first_row(client)
        {
            self.clients[usize::from(client.0)].has_left_statement = true;
        }
        self.transit.step(&event.kind, &self.faults);
        if let Some(client) = late_requester(&event.kind).and_then(|client| self.clients.get_mut(usize::from(client.0)))
        {
            // A client that learns of the loss of its lock leaves before its request times out.
            let sections = client.sections.iter_mut().chain(client.past_sections.last_mut());
            sections.for_each(|section| section.has_late_request = true);
        }
        match &event.kind {
            EventKind::Executed { client: Some(id), node, request, phase, .. } => {
                if let Some(client) = self.clients.get_mut(usize::from(id.0)) {
                    client.phase = Some(*phase);
                    client.last_executed = request.map(|request| (*id, *node, request));
                }
            }
            EventKind::Effect(effect) => {
                if let Some(client) = self.clients.get_mut(usize::from(effect.client.0))
                    && let Some(resource) = self.resources.get(usize::from(effect.cell.0))
                {
                    client.data.on_effect(effect, resource);
                }
            }
            EventKind::Client { client, event } => self.on_client_event(*client, event),
            EventKind::Grant { lock, event: GrantEvent::Granted { grant, holder, dead_entry, .. } } => {
                // An acquire that was in flight can outlive its sender.
                if self.faults.contains(ActiveFault::Crashed(*holder)) {
                    self.leases.orphan(*holder, self.now);
                }
                if let Some(requested) = self.acquire_in_execution(*holder).filter(|_| dead_entry.is_none()) {
                    self.leases.attribute(*lock, *grant, requested);
                }
                self.on_grant(*lock, *grant, *holder)
            }
            EventKind::Fault(FaultEvent::Crashed { client }) => {
                self.clients.get_mut(usize::from(client.0)).into_iter().for_each(ClientState::exit);
            }
            EventKind::Fault(FaultEvent::Restarted { client }) => {
                self.clients.get_mut(usize::from(client.0)).into_iter().for_each(|client| client.exited = false);
            }
            EventKind::End(reason) => self.end_reason = Some(*reason),
            _ => {}
        }
    }

    /// Returns the state of a client, or `None` if the header does not list it.
    pub fn client(&self, client: ClientId) -> Option<&ClientState> {
        self.clients.get(usize::from(client.0))
    }

    /// Returns the state of a lock, or `None` if the header does not list it.
    pub fn lock(&self, lock: LockId) -> Option<&LockState> {
        self.locks.get(usize::from(lock.0))
    }

    /// Returns every client, in the order of their ids.
    pub fn iter_clients(&self) -> impl Iterator<Item = (ClientId, &ClientState)> {
        (0..).map(ClientId).zip(&self.clients)
    }

    /// Returns every lock, in the order of their ids.
    pub fn iter_locks(&self) -> impl Iterator<Item = (LockId, &LockState)> {
        (0..).map(LockId).zip(&self.locks)
    }

    /// Returns whether the client's whole process is paused.
    pub fn is_paused(&self, client: ClientId) -> bool {
        self.faults.contains(ActiveFault::Paused(client))
    }

    /// Returns the client's valid lease on `lock`. If there are several, returns the last to expire.
    pub fn valid_lease(&self, client: ClientId, lock: LockId) -> Option<&ActiveLease> {
        let valid = self.leases.held_by(client).filter(|lease| lease.lock == lock && lease.is_valid(self.now));
        valid.max_by_key(|lease| lease.expiry())
    }

    /// Returns the client's most recent grant of `lock`, even if it has ended.
    pub fn latest_grant(&self, client: ClientId, lock: LockId) -> Option<GrantId> {
        *self.lock(lock)?.latest_by_client.get(usize::from(client.0))?
    }

    /// Returns whether a lock without a TTL is still covering its holder's statement. It is then in use, even if that
    /// client is gone.
    pub fn is_kept_by_statement(&self, lease: &ActiveLease) -> bool {
        lease.expires_at.is_none() && self.client(lease.holder).is_some_and(|holder| holder.statements > 0)
    }

    /// Returns whether the history stops while more could still happen, for example at a time limit.
    pub fn is_cut_off(&self) -> bool {
        self.end_reason != Some(EndReason::Idle)
    }

    /// Returns the client's critical section for `lock`, if it is in one.
    pub fn section(&self, client: ClientId, lock: LockId) -> Option<&CriticalSection> {
        self.client(client)?.sections.iter().find(|section| section.lock == lock)
    }

    /// Returns the running (not paused or crashed) clients that are waiting for `lock`.
    pub fn waiters(&self, lock: LockId) -> impl Iterator<Item = (ClientId, Waiting)> + '_ {
        self.iter_clients().filter(|(id, _)| !self.is_paused(*id)).filter_map(move |(id, client)| {
            let waiting = client.waiting.filter(|waiting| waiting.lock == lock)?;
            Some((id, waiting))
        })
    }

    /// Returns whether any client is in the critical section of `lock`.
    pub fn is_occupied(&self, lock: LockId) -> bool {
        self.clients.iter().any(|client| client.sections.iter().any(|section| section.lock == lock))
    }

    /// Returns whether two clients in the critical section of `lock`, in these modes, violate mutual exclusion.
    pub fn sections_conflict(&self, lock: LockId, modes: [Mode; 2]) -> bool {
        let sections = self.clients.iter().flat_map(|client| &client.sections);
        let modes_inside = sections.filter(|section| section.lock == lock).map(|section| section.mode);
        self.lock(lock).is_some_and(|state| state.conflicts(modes, modes_inside))
    }

    /// Returns whether a client is waiting for `lock` while its critical section is empty.
    pub fn is_vacant_with_waiters(&self, lock: LockId) -> bool {
        !self.is_occupied(lock)
            && self.waiters(lock).next().is_some()
            && !self.leases.of(lock).iter().any(|lease| self.is_kept_by_statement(lease))
    }

    /// Like [`Self::is_vacant_with_waiters`], but false if a waiter has been granted the lock and is awaiting the
    /// reply.
    pub fn is_idle(&self, lock: LockId) -> bool {
        // A client cannot use the lease from before its crash, or that of a place that it has given up.
        let is_usable = |lease: &ActiveLease| lease.holder_crashed_at.is_none() && lease.dead_entry.is_none();
        let is_granted = |client| self.valid_lease(client, lock).is_some_and(is_usable);
        self.is_vacant_with_waiters(lock) && !self.waiters(lock).any(|(client, _)| is_granted(client))
    }

    /// Returns the lock and grant of the client's critical section number `hold`, which is `None` for 0.
    pub fn hold(&self, client: ClientId, hold: u32) -> Option<(LockId, Option<GrantId>)> {
        let client = self.client(client).filter(|_| hold > 0)?;
        let section = client.past_sections.iter().chain(&client.sections).rfind(|section| section.hold == hold)?;
        Some((section.lock, section.grant))
    }

    /// Hashes the state. Times are relative to `now`, and grants to the newest grant, so that a loop repeats its hash.
    pub fn hash_state<H: Hasher>(&self, now: Time, hasher: &mut H) {
        for (id, client) in self.iter_clients() {
            (
                self.is_paused(id),
                client.exited,
                client.phase,
                client.statements,
                client.has_left_statement,
                &client.data,
            )
                .hash(hasher);
            // Whether the wait began just now matters: a client that starts to wait in this instant would tie with it.
            client
                .waiting
                .map(|waiting| (waiting.lock, self.queue_position(waiting), waiting.acquiring_since == Some(now)))
                .hash(hasher);
            // A past critical section's grant matters while a request from it may still be in flight.
            let past = client.past_sections.iter().rev().enumerate();
            for (age, section) in past.filter(|(age, section)| *age == 0 || section.has_late_request) {
                (age, section.lock, section.grant.map(|grant| self.grant_age(section.lock, grant))).hash(hasher);
            }
            for section in &client.sections {
                (section.lock, section.mode, section.grant.map(|grant| self.grant_age(section.lock, grant)))
                    .hash(hasher);
            }
        }
        for (id, lock) in self.iter_locks() {
            // Even ended grants matter, because a client that enters without a lease is attributed to its latest grant.
            let latest = lock.latest_by_client.iter();
            latest.for_each(|grant| grant.map(|grant| self.grant_age(id, grant)).hash(hasher));
            let leases = self.leases.of(id);
            leases.len().hash(hasher);
            for lease in leases {
                let remaining = lease.expires_at.map(|expiry| expiry.since(now));
                (
                    self.grant_age(id, lease.grant),
                    lease.holder,
                    lease.requested,
                    lease.mode,
                    remaining,
                    lease.holder_crashed_at.is_some(),
                )
                    .hash(hasher);
                // The deadlock monitor reads this when a lease without a TTL is lost.
                (lease.expires_at.is_none() && self.is_reply_pending(lease)).hash(hasher);
                self.client(lease.holder).is_some_and(|holder| holder.is_in_run_of(lease)).hash(hasher);
            }
        }
        self.faults.hash_state(hasher);
    }

    /// Returns the number of grants of `lock` that are newer than `grant`, and that a property may refer to.
    pub fn grant_age(&self, lock: LockId, grant: GrantId) -> u32 {
        self.lock(lock).map_or(0, |state| state.grants.iter().filter(|other| **other > grant).count() as u32)
    }

    /// Returns whether the holder is still waiting for the reply to the acquire that created `lease`.
    pub fn is_reply_pending(&self, lease: &ActiveLease) -> bool {
        lease.dead_entry.is_none()
            && !self.is_in_section_of(lease)
            && self.acquiring_since(lease.holder, lease.requested).is_some_and(|since| since <= lease.since)
    }

    /// Returns whether the holder is in a critical section that `lease` covers.
    pub(crate) fn is_in_section_of(&self, lease: &ActiveLease) -> bool {
        [lease.lock, lease.requested].into_iter().any(|lock| self.section(lease.holder, lock).is_some())
    }

    /// Returns the start of the client's acquire of `lock`, if one is in progress.
    pub fn acquiring_since(&self, client: ClientId, lock: LockId) -> Option<Time> {
        self.client(client)?.waiting.filter(|waiting| waiting.lock == lock)?.acquiring_since
    }

    /// Returns whether `client` is blocked behind `lease`, in a statement that has locked the row that it asked for and
    /// needs further ones. The history does not name that row, so this is false if several other clients hold locks.
    pub(crate) fn is_blocked_at_further_row(&self, client: ClientId, lease: &ActiveLease) -> bool {
        let mut messages = self.transit.of(client, Phase::Acquire);
        lease.holder != client
            && messages.any(|message| message.was_blocked && !message.is_partitioned(&self.faults))
            && !self.is_paused(client)
            && self.has_first_row(client)
            && self.leases.iter().all(|other| [client, lease.holder].contains(&other.holder))
    }

    /// Returns whether an acquire that has not returned has got a lock without a TTL.
    fn has_first_row(&self, client: ClientId) -> bool {
        self.leases.held_by(client).any(|own| own.expires_at.is_none() && self.is_reply_pending(own))
    }

    /// Returns the lock that a client is acquiring, if a server is executing a command of that acquire.
    fn acquire_in_execution(&self, client: ClientId) -> Option<LockId> {
        let client = self.client(client)?;
        self.transit.find(client.last_executed?).filter(|message| message.phase == Phase::Acquire)?;
        Some(client.waiting?.lock)
    }

    /// Returns the number of clients whose acquire is older. Only this order matters, not the start times.
    fn queue_position(&self, wait: Waiting) -> usize {
        let waits = self.clients.iter().filter_map(|client| client.waiting?.acquiring_since);
        waits.filter(|since| Some(*since) < wait.acquiring_since).count()
    }

    fn on_client_event(&mut self, id: ClientId, event: &ClientEvent) {
        let now = self.now;
        let latest =
            |lock: LockId, locks: &[LockState]| locks.get(usize::from(lock.0))?.latest_by_client[usize::from(id.0)];
        let Some(client) = self.clients.get_mut(usize::from(id.0)) else { return };
        client.data.on_client_event(event);
        client.unlocking.take_if(|_| matches!(event, ClientEvent::Step { .. }));
        match event {
            ClientEvent::Started { .. } => (client.exited, client.started_at) = (false, now),
            ClientEvent::Entered { lock, hold, mode } => {
                let grant = latest(*lock, &self.locks);
                client.has_left_statement = false;
                client.waiting = None;
                if client.sections.iter().all(|section| section.hold != *hold) {
                    client.sections.push(CriticalSection {
                        lock: *lock,
                        hold: *hold,
                        mode: *mode,
                        since: now,
                        grant,
                        has_late_request: false,
                    });
                }
            }
            ClientEvent::Left { lock, hold, .. } => {
                client.has_left_statement = client.statements > 0;
                client.leave(|section| section.lock == *lock && section.hold == *hold)
            }
            ClientEvent::Lock { lock, event: LockEvent::Acquiring } => {
                let new = Waiting { lock: *lock, since: now, acquiring_since: None, attempt_grant: None };
                let wait = client.waiting.filter(|waiting| waiting.lock == *lock).unwrap_or(new);
                client.waiting = Some(Waiting { acquiring_since: Some(now), ..wait });
            }
            ClientEvent::Lock { event: LockEvent::AcquireFailed { .. }, .. } => {
                client.belief = Belief::NeverHeld;
                let wait = client.waiting.filter(|_| client.repeats_acquire);
                client.waiting = wait.map(|wait| Waiting { acquiring_since: None, ..wait });
            }
            // The failure has aborted a transaction, so the client repeats more than its acquire.
            ClientEvent::Step { step } if !matches!(step, ClientStep::Lock { .. }) => {
                client.waiting.take_if(|waiting| waiting.acquiring_since.is_none());
            }
            ClientEvent::Lock { lock, event: LockEvent::Acquired { .. } | LockEvent::Reentered { .. } } => {
                (client.waiting, client.belief) = (None, Belief::Held);
                latest(*lock, &self.locks).into_iter().for_each(|grant| self.leases.adopt(*lock, grant));
            }
            ClientEvent::Work(WorkEvent::Started { place: WorkPlace::Database(_), .. }) => {
                client.statements = client.statements.saturating_add(1);
            }
            ClientEvent::Work(WorkEvent::Stopped { place: WorkPlace::Database(_) }) => {
                client.statements = client.statements.saturating_sub(1);
            }
            ClientEvent::Lock { event: LockEvent::Lost, .. } => client.belief = Belief::Lost,
            ClientEvent::Lock { lock, event: LockEvent::Releasing } => {
                client.unlocking = Some(*lock);
                if client.belief == Belief::Lost {
                    client.belief = Belief::Held;
                }
            }
            ClientEvent::Lock {
                event: LockEvent::Released | LockEvent::ReleasedNested { .. } | LockEvent::ReleaseFailed { .. },
                ..
            } => client.unlocking = None,
            ClientEvent::Finished { .. } => client.exit(),
            _ => {}
        }
    }

    fn on_grant(&mut self, lock: LockId, grant: GrantId, holder: ClientId) {
        let Some(state) = self.locks.get_mut(usize::from(lock.0)) else { return };
        state.grants.push(grant);
        let Some(client) = self.clients.get_mut(usize::from(holder.0)) else { return };
        state.latest_by_client[usize::from(holder.0)] = Some(grant);
        if client.sections.iter().all(|section| section.lock != lock)
            && let Some(waiting) = client.waiting.as_mut().filter(|waiting| waiting.lock == lock)
            && let Some(rolled_back) = waiting.attempt_grant.replace(grant)
            && self.leases.find(lock, rolled_back).is_none()
        {
            state.grants.retain(|other| *other != rolled_back);
        }
        for section in client.sections.iter_mut().filter(|section| section.lock == lock) {
            section.grant = Some(grant);
        }
    }
}

impl LockState {
    /// Returns whether two holders conflict, given their `modes`. A semaphore's holders conflict only if `all` its
    /// holders together exceed the permits.
    pub fn conflicts(&self, modes: [Mode; 2], all: impl Iterator<Item = Mode>) -> bool {
        match (modes, self.permits) {
            ([Mode::Shared, Mode::Shared], _) => false,
            ([Mode::Exclusive, Mode::Exclusive], Some(permits)) => {
                all.filter(|mode| *mode == Mode::Exclusive).count() > permits as usize
            }
            _ => true,
        }
    }
}

impl ClientState {
    /// Returns whether the client is still in the run in which it got `lease`.
    pub(crate) fn is_in_run_of(&self, lease: &ActiveLease) -> bool {
        !self.exited && self.started_at <= lease.since
    }

    /// Returns whether the client believes that it never got `lease`, or that it has lost it.
    pub(crate) fn has_given_up(&self, lease: &ActiveLease) -> bool {
        let last_section = self.past_sections.iter().rfind(|section| section.lock == lease.requested);
        let has_used = |section: &CriticalSection| match section.lock == lease.lock {
            true => section.grant == Some(lease.grant),
            false => section.since >= lease.since,
        };
        match self.belief {
            Belief::Held => false,
            Belief::NeverHeld => !last_section.is_some_and(has_used),
            Belief::Lost => true,
        }
    }

    fn exit(&mut self) {
        (self.waiting, self.unlocking, self.exited) = (None, None, true);
        self.data = DataSession::default();
        self.leave(|_| true);
    }

    fn leave(&mut self, predicate: impl Fn(&CriticalSection) -> bool) {
        self.past_sections.extend(self.sections.iter().filter(|section| predicate(section)).cloned());
        self.sections.retain(|section| !predicate(section));
    }
}

/// Returns the client for which `event` may leave a request pending while the client moves on.
fn late_requester(event: &EventKind) -> Option<ClientId> {
    match event {
        EventKind::Client { client, event: ClientEvent::ResourceTimeout { .. } }
        | EventKind::Fault(FaultEvent::Crashed { client })
        | EventKind::Fault(FaultEvent::Request { client, fault: MessageFault::Duplicated, .. }) => Some(*client),
        EventKind::Effect(effect) if matches!(effect.outcome, Outcome::Uncommitted(_)) => Some(effect.client),
        _ => None,
    }
}
