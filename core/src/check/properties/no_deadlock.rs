//! `no-deadlock`: no lock is held forever, and no client waits for itself or in a cycle.

use std::hash::{Hash, Hasher};

use crate::check::evidence::Evidence;
use crate::check::monitor::{PropertyMonitor, Status, status};
use crate::check::state::{Lease, RunState};
use crate::check::{Property, Violation};
use crate::history::{ClientEvent, EndReason, Event, GrantEnd, GrantEvent, Header, LockEvent, What};
use crate::time::Time;
use crate::wire::{ClientId, LockId};

/// Violated if a lock without a TTL is abandoned, or if the wait-for graph has a cycle.
///
/// A lock is abandoned if its holder crashed, or is neither in the critical section nor acquiring. This is reported
/// when the run ends or an operator deletes the lock.
///
/// An acquiring client waits for each holder that is in the critical section or has no TTL. A cycle, including a
/// self-loop, is reported when the run ends or when the loss of a lease resolves it.
///
/// Exercised once a client tries a lock that guarantees exclusion.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitor {
    applies: bool,
    tried: bool,
    broken: bool,
    /// The intervals in which a client was waiting for an abandoned lock.
    wanted: Evidence,
    evidence: Evidence,
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        let applies = header.promises.exclusion;
        let (wanted, evidence) = (Evidence::default(), Evidence::default());
        Monitor { applies, tried: false, broken: false, wanted, evidence }
    }

    fn found(&mut self, violation: Violation) {
        self.broken = true;
        self.evidence.add(violation);
    }

    fn abandoned(&mut self, state: &RunState, lock: LockId, lease: &Lease, until: Time) {
        if lease.ends.is_none() && owner_gone(state, lock, lease) {
            // The violation starts when a client is first blocked, if any ever is.
            let of_lease = |wanted: &Violation| (wanted.lock, wanted.grant) == (Some(lock), Some(lease.grant));
            let wanted = self.wanted.sorted().into_iter().find(of_lease).map(|wanted| wanted.from);
            let since = wanted.or(lease.holder_died).unwrap_or(lease.since);
            let violation = Violation::at(Property::NoDeadlock, since, state.seen, vec![lease.holder]);
            self.found(Violation { until, ..violation.of_lock(lock).of_grant(Some(lease.grant)) });
        }
    }

    fn circles(&mut self, state: &RunState, until: Time, broken_by: Option<ClientId>) {
        let mut told: Vec<ClientId> = Vec::new();
        for (client, _) in state.each_client() {
            if told.contains(&client) {
                continue;
            }
            let Some(circle) = circle_from(state, client) else { continue };
            told.extend(&circle);
            if broken_by.is_some_and(|by| !circle.contains(&by)) {
                continue;
            }
            let waits = circle.iter().filter_map(|client| state.client(*client)?.waiting);
            let since = waits.clone().map(|waiting| waiting.since).max().unwrap_or(state.now);
            let lock = waits.map(|waiting| waiting.lock).next().unwrap_or_default();
            let violation = Violation::at(Property::NoDeadlock, since, state.seen, circle);
            self.found(Violation { until, ..violation.of_lock(lock) });
        }
    }
}

impl PropertyMonitor for Monitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        for (id, lock) in state.each_lock() {
            let is_left = |lease: &&Lease| lease.ends.is_none() && owner_gone(state, id, lease);
            for lease in lock.leases.iter().filter(is_left) {
                if state.waiters(id).any(|(client, _)| client != lease.holder) {
                    let wanted = Violation::at(Property::NoDeadlock, state.now, state.seen - 1, vec![lease.holder]);
                    self.wanted.extend(Violation { until, ..wanted.of_lock(id).of_grant(Some(lease.grant)) });
                }
            }
        }
    }

    fn step(&mut self, before: &RunState, event: &Event) {
        match &event.what {
            What::Client { event: ClientEvent::Lock { event: LockEvent::Acquiring, .. }, .. }
            | What::Client { event: ClientEvent::Entered { .. }, .. } => self.tried = true,
            What::Grant { lock, event: GrantEvent::Ended { grant, why: GrantEnd::Removed, by: None } } => {
                let lease = before.lock(*lock).and_then(|lock| lock.leases.iter().find(|lease| lease.grant == *grant));
                if let Some(lease) = lease {
                    self.abandoned(before, *lock, lease, event.at);
                }
            }
            What::Grant {
                lock,
                event: GrantEvent::Ended { grant, why: GrantEnd::Expired | GrantEnd::Vanished, .. },
            } => {
                let lease = before.lock(*lock).and_then(|lock| lock.leases.iter().find(|lease| lease.grant == *grant));
                // A client that is awaiting its acquire reply is not waiting for itself.
                if let Some(lease) = lease.filter(|lease| !before.is_unheard(*lock, lease)) {
                    self.circles(before, event.at, Some(lease.holder));
                }
            }
            What::End(EndReason::Quiet | EndReason::Until) => {
                for (id, lock) in before.each_lock() {
                    for lease in &lock.leases {
                        self.abandoned(before, id, lease, Time::NEVER);
                    }
                }
                self.circles(before, Time::NEVER, None);
            }
            _ => {}
        }
    }

    fn status(&self) -> Status {
        status(self.applies && self.broken, self.applies && self.tried)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (self.broken, self.tried).hash(hasher);
    }
}

fn owner_gone(state: &RunState, lock: LockId, lease: &Lease) -> bool {
    let Some(owner) = state.client(lease.holder) else { return true };
    let coming = owner.waiting.is_some_and(|waiting| waiting.lock == lock);
    lease.holder_died.is_some() || (state.section(lease.holder, lock).is_none() && !coming)
}

/// Returns the clients that block `client`. An unused lease that will expire does not count.
fn waits_for(state: &RunState, client: ClientId) -> Vec<ClientId> {
    let Some(waiting) = state.client(client).and_then(|client| client.waiting) else { return Vec::new() };
    let leases = state.lock(waiting.lock).map_or(&[][..], |lock| &lock.leases);
    let blocks = |lease: &&Lease| {
        lease.holder_died.is_none() && (lease.ends.is_none() || state.section(lease.holder, waiting.lock).is_some())
    };
    leases.iter().filter(blocks).map(|lease| lease.holder).collect()
}

/// Returns the shortest wait-for cycle through `client`.
fn circle_from(state: &RunState, client: ClientId) -> Option<Vec<ClientId>> {
    let mut paths = vec![vec![client]];
    for _ in 0..state.clients.len() {
        let mut longer = Vec::new();
        for path in &paths {
            for next in waits_for(state, *path.last().expect("a path is never empty")) {
                if next == client {
                    return Some(path.clone());
                }
                if !longer.iter().chain(&paths).any(|path: &Vec<ClientId>| path.contains(&next)) {
                    longer.push(path.iter().copied().chain([next]).collect());
                }
            }
        }
        if longer.is_empty() {
            return None;
        }
        paths = longer;
    }
    None
}
//@ tried tested, broken violated, wanted blocked, found record_violation, abandoned check_abandoned, of_lease matches_lease, circles check_cycles, circle cycle, circle_from find_cycle, told visited, broken_by resolved_by, is_left is_abandoned, coming acquiring, owner_gone is_holder_gone
