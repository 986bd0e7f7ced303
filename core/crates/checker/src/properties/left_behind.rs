//! `no-lock-left-behind`: a lock whose holder has finished or died ends soon enough.

use std::collections::BTreeSet;
use std::hash::Hasher;

use litemap::LiteMap;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{
    ActiveLease, ClientEvent, EndReason, Event, EventKind, GrantEnd, GrantEvent, GrantId, Header, LeaveReason,
    LockEvent, LockInfo,
};

use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::unused_lease::Clearances;
use crate::{Property, UnusedReason, Violation, ViolationKind};

/// A lock is left behind once it has made this many scheduled runs of one client in a row be skipped.
const SKIPPED_RUNS: u16 = 2;

/// The time after which a healthy server has surely heard the last of a client that has exited.
const CLOSING_TIME: Span = Span::from_secs(5);

/// Violated if a *leftover*, an [abandoned](crate::UnusedReason) lease, does one of these:
///
/// - It makes two scheduled runs in a row be skipped, apart from the run in which its holder got it.
/// - It stays for good, because the lock has no TTL.
/// - It is still being renewed at the end, after the time at which it would have expired.
/// - It stays on a pooled session, until the pooler closes that.
/// - It stays at all, because an error has skipped its unlock.
///
/// A marker whose key names the operation is meant to stay. It is judged by the work that it turns away.
///
/// A later fault that happens to remove the lease, such as an eviction, changes nothing about that.
///
/// Take a job that runs every 10 min, and whose first run crashes or has no `unlock`. A lease of 9 min skips no run,
/// one of 15 min skips one, and one of 25 min is left behind.
///
/// A key without a TTL is left to `no-deadlock` if it has kept a client out, or if the lock does have leases, because
/// the next client might then repair it. Exercised once a lock is granted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeftBehindMonitor {
    has_leases: bool,
    has_pooler: bool,
    locks: Vec<LockInfo>,
    /// The holders that have left a lock without the unlock that their code has for a success.
    skipped_unlocks: BTreeSet<(ClientId, LockId)>,
    clearances: Clearances,
    /// The period of each client that has a schedule.
    periods: Vec<Option<Span>>,
    /// The number of the run that each client started last.
    runs: LiteMap<ClientId, u32>,
    exercised: bool,
    violated: bool,
    is_left_to_deadlock: bool,
    leftovers: Vec<Leftover>,
    /// The lock whose leftovers have refused each client's current step.
    refusals: LiteMap<ClientId, LockId>,
    evidence: ViolationLog,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Leftover {
    /// The lease as its holder left it.
    lease: ActiveLease,
    /// The number of the run in which the holder left it.
    run: Option<u32>,
    since: Time,
    event: usize,
    is_renewed: bool,
    is_unlock_skipped: bool,
    has_refused: bool,
    /// Whether a pooler has given the dead holder's session, with the lock, to another client.
    is_back_in_pool: bool,
    /// How many runs in a row each client has skipped because of it.
    skips: LiteMap<ClientId, u16>,
    most_skips: u16,
}

/// What has ended a leftover, or the watch on it.
#[derive(Clone, Copy)]
enum End {
    UsedAgain,
    Lease(GrantEnd, Option<ClientId>),
    Run(EndReason),
}

impl LeftBehindMonitor {
    pub fn new(header: &Header) -> LeftBehindMonitor {
        LeftBehindMonitor {
            has_leases: header.ttl.is_some(),
            has_pooler: header.has_pooler,
            locks: header.locks.clone(),
            skipped_unlocks: BTreeSet::new(),
            clearances: Clearances::new(header),
            periods: header.clients.iter().map(|client| client.every).collect(),
            runs: LiteMap::new(),
            exercised: false,
            violated: false,
            is_left_to_deadlock: false,
            leftovers: Vec::new(),
            refusals: LiteMap::new(),
            evidence: ViolationLog::default(),
        }
    }

    fn position(&self, lock: LockId, grant: GrantId) -> Option<usize> {
        self.leftovers.iter().position(|known| (known.lease.lock, known.lease.grant) == (lock, grant))
    }

    fn update_leftovers(&mut self, state: &RunState) {
        for lease in state.leases.iter() {
            if self.locks.get(usize::from(lease.lock.0)).is_some_and(LockInfo::marks_operation) {
                continue;
            }
            match (self.position(lease.lock, lease.grant), state.unused_reason(lease)) {
                (None, Some(reason @ (UnusedReason::Finished | UnusedReason::GaveUp | UnusedReason::Died))) => {
                    self.leftovers.push(Leftover {
                        lease: *lease,
                        run: self.runs.get(&lease.holder).copied(),
                        since: state.now,
                        event: state.event_count.saturating_sub(1),
                        is_renewed: false,
                        is_unlock_skipped: reason == UnusedReason::Finished
                            && self.skipped_unlocks.contains(&(lease.holder, lease.lock)),
                        has_refused: false,
                        is_back_in_pool: false,
                        skips: LiteMap::new(),
                        most_skips: 0,
                    })
                }
                (Some(_), None) => self.close(state, lease, End::UsedAgain),
                (None, None | Some(UnusedReason::Hangs)) | (Some(_), Some(_)) => {}
            }
        }
    }

    fn on_client_event(&mut self, state: &RunState, client: ClientId, event: &ClientEvent) {
        match event {
            ClientEvent::Lock { lock, event: LockEvent::AcquireFailed { reason } }
                if reason.is_refusal() && state.leases.of(*lock).iter().all(|lease| state.is_abandoned(lease)) =>
            {
                self.update_leftovers(state);
                self.refusals.insert(client, *lock);
                self.leftovers.iter_mut().for_each(|leftover| leftover.has_refused |= leftover.lease.lock == *lock);
            }
            ClientEvent::Lock { lock, event: LockEvent::Acquired { .. } }
                if self.has_pooler && state.valid_lease(client, *lock).is_none() =>
            {
                for leftover in self.leftovers.iter_mut().filter(|leftover| leftover.lease.lock == *lock) {
                    leftover.is_back_in_pool |= leftover.lease.holder_crashed_at.is_some();
                }
            }
            ClientEvent::Left { lock, reason: LeaveReason::Aborted, .. }
                if self.locks.get(usize::from(lock.0)).is_some_and(|lock| lock.has_unlock_outside_finally) =>
            {
                self.skipped_unlocks.insert((client, *lock));
            }
            ClientEvent::Entered { lock, .. } => _ = self.skipped_unlocks.remove(&(client, *lock)),
            ClientEvent::Started { run, .. } => {
                self.update_leftovers(state);
                self.runs.insert(client, *run);
            }
            ClientEvent::Step { .. } | ClientEvent::Requeued { .. } => _ = self.refusals.remove(&client),
            ClientEvent::Finished { done: true } => {
                self.leftovers.iter_mut().for_each(|leftover| _ = leftover.skips.remove(&client))
            }
            ClientEvent::Finished { done: false } => self.count_skip(state, client),
            _ => {}
        }
    }

    fn count_skip(&mut self, state: &RunState, client: ClientId) {
        let period_of = |client: ClientId| *self.periods.get(usize::from(client.0))?;
        let Some(lock) = self.refusals.remove(&client).filter(|_| period_of(client).is_some()) else { return };
        for leftover in self.leftovers.iter_mut().filter(|leftover| leftover.lease.lock == lock) {
            let ActiveLease { holder, holder_crashed_at, since, .. } = leftover.lease;
            let is_holders_run = match holder_crashed_at {
                Some(_) => period_of(holder) == period_of(client) && leftover.run == self.runs.get(&client).copied(),
                None => is_same_run(period_of, (holder, since), (client, state.now)),
            };
            if !is_holders_run {
                let skips = leftover.skips.entry(client).or_default();
                *skips = skips.saturating_add(1);
                leftover.most_skips = leftover.most_skips.max(*skips);
            }
        }
    }

    /// Judges `lease`, if it is a leftover.
    fn close(&mut self, state: &RunState, lease: &ActiveLease, end: End) {
        let Some(position) = self.position(lease.lock, lease.grant) else { return };
        let leftover = self.leftovers.remove(position);
        let is_cleared = self.is_cleared_by_fault(state, lease, end);
        let would_stay = lease.expires_at.is_none()
            && (is_cleared || matches!(end, End::Run(_) | End::Lease(GrantEnd::Removed, None)));
        if would_stay && (self.has_leases || leftover.has_refused || state.waiters(lease.lock).next().is_some()) {
            self.is_left_to_deadlock = true;
            return;
        }
        let skipped = (leftover.most_skips >= SKIPPED_RUNS).then_some(ViolationKind::SkippedRuns(leftover.most_skips));
        let has_stayed = lease.expires_at.is_some() && (matches!(end, End::Run(_)) || state.now > leftover.since);
        let unlock = (leftover.is_unlock_skipped && has_stayed).then_some(ViolationKind::SkippedUnlock);
        let Some(kind) = self.endlessness(state, &leftover, lease, end).or(skipped).or(unlock) else { return };
        let (until, open) = match end {
            End::Run(_) if kind == ViolationKind::SkippedUnlock => (lease.expiry(), false),
            End::Run(EndReason::Idle) => (lease.expiry(), false),
            End::Run(_) => (Time::NEVER, true),
            End::UsedAgain | End::Lease(..) => (state.now, false),
        };
        let violation = Violation::at(Property::NoLockLeftBehind, leftover.since, leftover.event, vec![lease.holder]);
        let violation = violation.with_lock(lease.lock).with_grant(Some(lease.grant)).with_kind(kind);
        self.evidence.add(Violation { until, open, ..violation });
        self.violated = true;
    }

    fn is_cleared_by_fault(&self, state: &RunState, lease: &ActiveLease, end: End) -> bool {
        matches!(end, End::Lease(reason, by) if self.clearances.is_cleared(state, lease, reason, by))
    }

    /// Says why no lease will end a leftover, if none will.
    fn endlessness(
        &self,
        state: &RunState,
        leftover: &Leftover,
        lease: &ActiveLease,
        end: End,
    ) -> Option<ViolationKind> {
        if lease.expires_at.is_some() {
            let would_go_on = match end {
                End::Run(reason) => reason == EndReason::TimeLimit,
                End::Lease(GrantEnd::Expired, _) => state.faults.obstacles().next().is_some(),
                End::Lease(GrantEnd::Lost | GrantEnd::Removed, by) => by.is_none(),
                End::UsedAgain => false,
            };
            return (leftover.is_renewed && would_go_on).then_some(ViolationKind::RenewedAfterWork);
        }
        let grace = if state.has_exited(lease) { CLOSING_TIME } else { state.wait_limit };
        // Until then a release may be on its way, or the server may be about to notice a dead connection.
        let is_overdue = state.faults.obstacles().next().is_none()
            && state.now.since(leftover.since.max(state.faults.last_change().unwrap_or(Time::START))) >= grace;
        let stays = match end {
            _ if self.is_cleared_by_fault(state, lease, end) => true,
            End::Run(reason) => reason == EndReason::Idle || is_overdue || leftover.is_back_in_pool,
            End::Lease(GrantEnd::Lost, _) => self.has_pooler && (is_overdue || leftover.is_back_in_pool),
            End::Lease(..) | End::UsedAgain => false,
        };
        // A run is not idle before the pooler has closed its sessions.
        let is_pooled = self.has_pooler && !matches!(end, End::Run(EndReason::Idle));
        stays.then_some(if is_pooled { ViolationKind::Pooled } else { ViolationKind::NoTtl })
    }
}

impl PropertyMonitor for LeftBehindMonitor {
    fn elapse(&mut self, state: &RunState, _: Time) {
        self.update_leftovers(state);
        self.clearances.elapse(state);
    }

    fn step(&mut self, before: &RunState, event: &Event) {
        match event.kind {
            EventKind::Client { client, ref event } => self.on_client_event(before, client, event),
            EventKind::Grant { event: GrantEvent::Granted { .. }, .. } => self.exercised = true,
            EventKind::Grant { lock, event: GrantEvent::ExpiryChanged { grant, by: Some(_), .. } } => {
                if let Some(position) = self.position(lock, grant) {
                    // One renewal may have been on its way when the holder left.
                    let leftover = &mut self.leftovers[position];
                    leftover.is_renewed |= !leftover.lease.is_valid(before.now);
                }
            }
            EventKind::Grant { lock, event: GrantEvent::Ended { grant, reason, by } } => {
                if let Some(lease) = before.leases.find(lock, grant) {
                    self.close(before, lease, End::Lease(reason, by));
                }
            }
            EventKind::End(reason @ (EndReason::Idle | EndReason::TimeLimit)) => {
                self.update_leftovers(before);
                before.leases.iter().for_each(|lease| self.close(before, lease, End::Run(reason)));
            }
            _ => {}
        }
    }

    fn status(&self) -> MonitorStatus {
        match status(self.violated, self.exercised) {
            MonitorStatus::Holds if self.is_left_to_deadlock => MonitorStatus::NotApplicable,
            status => status,
        }
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    /// No search checks a [property of the workload](Property::is_about_workload).
    fn hash_state<H: Hasher>(&self, _: &RunState, _: &mut H) {}
}

/// Returns whether `rival` asks for the scheduled run for which `holder` got its lease. A lock that is kept after the
/// work, a *minimum hold*, is meant to turn that rival away.
fn is_same_run(
    period_of: impl Fn(ClientId) -> Option<Span>,
    (holder, granted_at): (ClientId, Time),
    (rival, asked_at): (ClientId, Time),
) -> bool {
    holder != rival
        && period_of(holder) == period_of(rival)
        && period_of(rival).is_some_and(|period| asked_at.since(granted_at) < period)
}
