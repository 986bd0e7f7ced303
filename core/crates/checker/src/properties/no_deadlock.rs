//! `no-deadlock`: no lock is held forever, and no client waits for itself or in a cycle.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

use litemap::LiteMap;
use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{
    ActiveLease, ClientEvent, EndReason, Event, EventKind, GrantEnd, GrantEvent, GrantId, Header, LockEvent, Phase,
    ServiceKind,
};

use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::unused_lease::Clearances;
use crate::{Property, UnusedReason, Violation, ViolationKind};

/// Violated if an abandoned lock without a TTL keeps a running client out, or if the wait-for graph has a cycle.
///
/// An [abandoned](crate::UnusedReason) lock is reported when the run ends or an operator deletes it. If no client is
/// waiting for it or has been refused by it, the result is unknown, because the next client to try might repair the
/// lock. A marker whose key names the operation is meant to stay, and counts only if a client still waits for it.
///
/// An acquiring client waits for each holder that is in the critical section or has no TTL, and a request waits for
/// the transaction that has locked its row. A cycle, including a self-loop, is reported when the run ends or when the
/// loss of a lease resolves it.
///
/// A time limit can fall while an unlock, or the reply that grants the lock, is on its way. The result is then unknown.
///
/// Exercised once a client tries a lock that guarantees exclusion.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct NoDeadlockMonitor {
    is_in_database: bool,
    /// See [`LockInfo::marks_operation`](locklab_history::LockInfo::marks_operation).
    markers: BTreeSet<LockId>,
    clearances: Clearances,
    exercised: bool,
    violated: bool,
    /// The abandoned locks that have refused an acquire.
    refused: BTreeSet<LockId>,
    /// Whether a lock was found abandoned, but had kept no client out, or the run ended while it was changing hands.
    is_in_doubt: bool,
    /// The leases without a TTL whose holders have gone on waiting with no reply on its way.
    unnoticed: BTreeSet<(LockId, GrantId)>,
    /// The clients that have been granted a lease without a TTL, and have exchanged no message of their acquire since.
    awaiting_reply: BTreeSet<ClientId>,
    /// How far each holder has come that is acquiring its own lock again.
    reentries: LiteMap<ClientId, Reentry>,
    /// The intervals in which a client was waiting for an abandoned lock. They only give violations their start times.
    blocked: ViolationLog,
    evidence: ViolationLog,
}

/// A reentrant lock lets its holder in with one command, so until then the holder only appears to wait for itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Reentry {
    Requested,
    Answered,
    /// A command has blocked, or the holder has had to send another after an answer.
    KeptOut,
}

impl NoDeadlockMonitor {
    pub fn new(header: &Header) -> NoDeadlockMonitor {
        NoDeadlockMonitor {
            is_in_database: header.service() == ServiceKind::Database,
            markers: (0..=u8::MAX)
                .zip(&header.locks)
                .filter(|(_, it)| it.marks_operation())
                .map(|(id, _)| LockId(id))
                .collect(),
            clearances: Clearances::new(header),
            ..NoDeadlockMonitor::default()
        }
    }

    fn follow_reentry(&mut self, before: &RunState, event: &EventKind) {
        match event {
            EventKind::Sent { client, phase: Phase::Acquire, .. } if is_reentering(before, *client) => {
                self.advance_reentry(*client, Reentry::Answered, Reentry::KeptOut);
                self.reentries.entry(*client).or_insert(Reentry::Requested);
            }
            EventKind::Executed { client: Some(client), phase: Phase::Acquire, reply, .. } => {
                self.advance_reentry(
                    *client,
                    Reentry::Requested,
                    if reply.is_some() { Reentry::Answered } else { Reentry::KeptOut },
                );
            }
            EventKind::RequestFailed { client, .. } => {
                self.advance_reentry(*client, Reentry::Answered, Reentry::Requested)
            }
            EventKind::Client { client, event: ClientEvent::Lock { event, .. } } => {
                use LockEvent::{AcquireFailed, Acquired, Acquiring, Reentered};
                if matches!(event, Acquiring | Acquired { .. } | Reentered { .. } | AcquireFailed { .. }) {
                    self.reentries.remove(client);
                }
            }
            _ => {}
        }
    }

    fn follow_reply(&mut self, before: &RunState, event: &EventKind) {
        match *event {
            EventKind::Grant { lock, event: GrantEvent::Granted { holder, expires_at: None, .. } }
                if before.acquiring_since(holder, lock).is_some() =>
            {
                self.awaiting_reply.insert(holder);
            }
            EventKind::Sent { client, phase: Phase::Acquire, .. }
            | EventKind::Received { client, phase: Phase::Acquire, .. }
            | EventKind::Client {
                client,
                event: ClientEvent::Lock { event: LockEvent::Acquiring | LockEvent::Acquired { .. }, .. },
            } => _ = self.awaiting_reply.remove(&client),
            _ => {}
        }
    }

    fn advance_reentry(&mut self, client: ClientId, from: Reentry, to: Reentry) {
        if let Some(reentry) = self.reentries.get_mut(&client).filter(|reentry| **reentry == from) {
            *reentry = to;
        }
    }

    fn record_violation(&mut self, violation: Violation) {
        self.violated = true;
        self.evidence.add(violation);
    }

    /// Returns whether a lease without a TTL is being released, or its holder is about to learn of it.
    fn is_changing_hands(&self, state: &RunState, lease: &ActiveLease) -> bool {
        let is_being_granted = || {
            state.is_reply_pending(lease)
                && has_message(state, lease, Phase::Acquire)
                && !self.unnoticed.contains(&(lease.lock, lease.grant))
        };
        let is_being_released = || state.is_abandoned(lease) && has_message(state, lease, Phase::Release);
        lease.expires_at.is_none() && (is_being_granted() || is_being_released())
    }

    /// Judges what is left at the end of the run.
    fn finish(&mut self, state: &RunState) {
        state.leases.iter().for_each(|lease| self.check_abandoned(state, lease, Time::NEVER));
        self.check_cycles(state, Time::NEVER, None);
    }

    /// Like [`Self::finish`], but leaves the leases that are changing hands undecided.
    fn finish_at_time_limit(&mut self, state: &RunState) {
        let mut settled = state.clone();
        settled.leases.retain(|lease| !self.is_changing_hands(state, lease));
        self.is_in_doubt |= settled.leases.len() < state.leases.len();
        self.finish(&settled);
    }

    /// Records a violation that lasts until `until`, if `lease` is abandoned and keeps a client out.
    fn check_abandoned(&mut self, state: &RunState, lease: &ActiveLease, until: Time) {
        if self.markers.contains(&lease.lock) && state.waiters(lease.lock).next().is_none() {
            return;
        }
        let keeps_out = self.refused.contains(&lease.lock)
            || state.waiters(lease.lock).next().is_some()
            || state.iter_clients().any(|(client, _)| state.is_blocked_at_further_row(client, lease));
        self.is_in_doubt |= is_abandoned_for_good(state, lease) && !keeps_out;
        if is_abandoned_for_good(state, lease) && keeps_out {
            // The violation starts when a client is first blocked, if any ever is.
            let matches_lease =
                |blocked: &Violation| (blocked.lock, blocked.grant) == (Some(lease.lock), Some(lease.grant));
            let blocked = self.blocked.sorted().into_iter().find(matches_lease).map(|blocked| blocked.from);
            let since = blocked.or(lease.holder_crashed_at).unwrap_or(lease.since);
            let violation = Violation::at(Property::NoDeadlock, since, state.event_count, vec![lease.holder]);
            self.record_violation(Violation { until, ..violation.with_lock(lease.lock).with_grant(Some(lease.grant)) });
        }
    }

    /// Records each wait-for cycle, or only those through the holder of `resolved_by`, which has just ended.
    fn check_cycles(&mut self, state: &RunState, until: Time, resolved_by: Option<&ActiveLease>) {
        let mut visited: Vec<ClientId> = Vec::new();
        for (client, _) in state.iter_clients() {
            if visited.contains(&client) {
                continue;
            }
            let Some(cycle) = find_cycle(state, client) else { continue };
            visited.extend(&cycle);
            let may_reenter = self.reentries.get(&client).is_some_and(|reentry| *reentry != Reentry::KeptOut);
            // A client that is paused in its first acquire has only not yet heard that the lock is its own.
            let may_enter = state.is_paused(client) && !is_reentering(state, client);
            // A statement that has locked its first row can be blocked at the next.
            let awaits_reply = cycle == [client] && self.awaiting_reply.contains(&client);
            let is_blocked = state.transit.of(client, Phase::Acquire).any(|it| !it.is_partitioned(&state.faults));
            if (cycle == [client] && (may_reenter || may_enter))
                || (awaits_reply && is_blocked)
                || resolved_by.is_some_and(|by| !cycle.contains(&by.holder))
            {
                continue;
            }
            let waits = cycle.iter().filter_map(|client| state.client(*client)?.waiting);
            let since = waits.clone().map(|waiting| waiting.since).max().unwrap_or(state.now);
            // A database resolves a cycle of row locks by itself.
            let Some(lock) = waits.map(|waiting| waiting.lock).next() else { continue };
            let is_aborted =
                self.is_in_database && cycle.len() > 1 && resolved_by.is_some_and(|by| by.expires_at.is_none());
            let kind = is_aborted
                .then_some(ViolationKind::EndedByDatabase)
                .or(awaits_reply.then_some(ViolationKind::LostReply));
            let violation = Violation::at(Property::NoDeadlock, since, state.event_count, cycle);
            self.record_violation(Violation { until, kind, ..violation.with_lock(lock) });
        }
    }
}

impl PropertyMonitor for NoDeadlockMonitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        if state.leases.iter().any(|lease| lease.expires_at.is_none()) {
            self.clearances.elapse(state);
        }
        for lease in state.leases.iter().filter(|lease| lease.expires_at.is_none() && state.is_reply_pending(lease)) {
            if !has_message(state, lease, Phase::Acquire) {
                self.unnoticed.insert((lease.lock, lease.grant));
            }
        }
        for lease in state.leases.iter().filter(|lease| is_abandoned_for_good(state, lease)) {
            if state.waiters(lease.lock).any(|(client, _)| client != lease.holder) {
                let blocked = Violation::at(Property::NoDeadlock, state.now, state.event_count - 1, vec![lease.holder]);
                self.blocked.extend(Violation { until, ..blocked.with_lock(lease.lock).with_grant(Some(lease.grant)) });
            }
        }
    }

    fn step(&mut self, before: &RunState, event: &Event) {
        self.follow_reentry(before, &event.kind);
        self.follow_reply(before, &event.kind);
        match &event.kind {
            EventKind::Client { event: ClientEvent::Lock { event: LockEvent::Acquiring, .. }, .. }
            | EventKind::Client { event: ClientEvent::Entered { .. }, .. } => self.exercised = true,
            EventKind::Client {
                event: ClientEvent::Lock { lock, event: LockEvent::AcquireFailed { reason } }, ..
            } => {
                let is_blocked = before.leases.of(*lock).iter().any(|lease| is_abandoned_for_good(before, lease));
                if is_blocked && reason.is_refusal() {
                    self.refused.insert(*lock);
                }
            }
            EventKind::Grant { lock, event: GrantEvent::Ended { grant, reason, by } } => {
                let Some(lease) = before.leases.find(*lock, *grant) else { return };
                match reason {
                    // No client sent the command, so an operator deleted the lock.
                    GrantEnd::Removed if by.is_none() => self.check_abandoned(before, lease, event.at),
                    // That a fault has freed the lock does not undo the refusals before it.
                    _ if self.refused.contains(lock) && self.clearances.is_cleared(before, lease, *reason, *by) => {
                        self.check_abandoned(before, lease, event.at);
                    }
                    // The lock has ended with a statement that its holder had left running, as it was bound to.
                    GrantEnd::Lost if before.client(lease.holder).is_some_and(|holder| holder.has_left_statement) => {}
                    // Its own holder had to wait for that.
                    GrantEnd::Lost
                        if matches!(
                            before.unused_reason(lease),
                            Some(UnusedReason::Finished | UnusedReason::GaveUp)
                        ) && before.acquiring_since(lease.holder, *lock).is_some() =>
                    {
                        self.check_abandoned(before, lease, event.at);
                    }
                    // The end of a lease can resolve a cycle, so check now. A holder that still awaits the reply to its
                    // acquire is skipped, because it only appears to wait for itself.
                    GrantEnd::Expired | GrantEnd::Lost if !before.is_reply_pending(lease) => {
                        self.check_cycles(before, event.at, Some(lease));
                    }
                    GrantEnd::Removed | GrantEnd::Expired | GrantEnd::Lost => {}
                }
                self.refused.remove(lock);
                self.unnoticed.remove(&(*lock, *grant));
            }
            EventKind::End(EndReason::Idle) => self.finish(before),
            EventKind::End(EndReason::TimeLimit) => self.finish_at_time_limit(before),
            _ => {}
        }
    }

    fn status(&self) -> MonitorStatus {
        let is_undecided = self.is_in_doubt && !self.violated;
        if is_undecided { MonitorStatus::Undecided } else { status(self.violated, self.exercised) }
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        (self.violated, self.exercised, self.is_in_doubt, &self.awaiting_reply).hash(hasher);
        for lock in &self.refused {
            (lock, state.leases.of(*lock).iter().any(|lease| self.clearances.has_outlasted_holder(lease))).hash(hasher);
        }
        self.unnoticed.iter().for_each(|&(lock, grant)| (lock, state.grant_age(lock, grant)).hash(hasher));
        self.reentries.iter().for_each(|reentry| reentry.hash(hasher));
    }
}

/// Returns whether a message of that `phase` is on its way between the holder of `lease` and a server.
fn has_message(state: &RunState, lease: &ActiveLease, phase: Phase) -> bool {
    state.transit.of(lease.holder, phase).next().is_some()
}

fn is_reentering(state: &RunState, client: ClientId) -> bool {
    state.client(client).and_then(|it| it.waiting).is_some_and(|waiting| state.section(client, waiting.lock).is_some())
}

fn is_abandoned_for_good(state: &RunState, lease: &ActiveLease) -> bool {
    lease.expires_at.is_none() && state.is_abandoned(lease)
}

/// Returns the clients that block `client`. An abandoned lease does not count, because it has its own rule.
fn waits_for(state: &RunState, client: ClientId) -> Vec<ClientId> {
    let Some(own) = state.client(client) else { return Vec::new() };
    let Some(waiting) = own.waiting else {
        let others = state.iter_clients().filter(|(id, _)| *id != client);
        return others.filter(|(_, other)| own.data.waits_for(&other.data)).map(|(id, _)| id).collect();
    };
    let blocks = |lease: &&ActiveLease| {
        // A client can ask for a row that its transaction has locked already.
        let is_own_row = lease.holder == client && lease.requested != lease.lock;
        !is_own_row
            && lease.holder_crashed_at.is_none()
            && !state.is_abandoned(lease)
            && (lease.expires_at.is_none() || state.section(lease.holder, waiting.lock).is_some())
    };
    state.leases.of(waiting.lock).iter().filter(blocks).map(|lease| lease.holder).collect()
}

/// Returns the shortest wait-for cycle through `client`, by breadth-first search.
fn find_cycle(state: &RunState, client: ClientId) -> Option<Vec<ClientId>> {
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
