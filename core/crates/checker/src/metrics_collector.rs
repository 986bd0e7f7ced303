//! Collects the metrics that no monitor tracks: counters and wait, hold and idle times.

use litemap::LiteMap;
use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId, NodeId, RecordValue};
use locklab_history::{
    Access, ActiveLease, CellId, ClientEvent, Effect, EndReason, Event, EventKind, FaultEvent, GrantEvent, Header,
    LockEvent, Outcome, Phase,
};

use super::dispatch::Monitor;
use super::metric::{Ratio, push_interval};
use super::state::RunState;
use super::{Checker, Metrics};

/// Accumulates metrics. Like a monitor, it receives each event with the preceding run state.
#[derive(Clone, Debug)]
pub struct MetricsCollector {
    metrics: Metrics,
    clients: Vec<ClientMetrics>,
    /// Client names, indexed by id.
    names: Vec<String>,
    /// Lock keys, indexed by id.
    keys: Vec<String>,
    /// The number of lock requests and replies.
    messages: u64,
    /// The current version of each cell (one value in the resource).
    versions: LiteMap<CellId, u32>,
    /// Whether each cell's guard detects concurrent modification.
    detects_conflicts: Vec<bool>,
    /// Whether the history says who holds each lock.
    has_grants: bool,
    /// Whether each client completed the last repetition of its steps, or `None` if it has not finished.
    completed: Vec<Option<bool>>,
    /// The reentrancy count stored under each lock's key.
    hold_counts: Vec<u64>,
}

#[derive(Clone, Debug, Default)]
struct ClientMetrics {
    /// The line of the lock definition that starts each acquire attempt: the lowest that the client has run in one.
    attempt_line: Option<u16>,
    /// The nodes that were sent that line's command in the current attempt.
    contacted: Vec<NodeId>,
    claim: Option<Claim>,
    /// The last version that the client read.
    read_version: Option<u32>,
}

/// The lease that a client believes it has, from its last successful acquire or renewal.
#[derive(Clone, Copy, Debug)]
struct Claim {
    lock: LockId,
    until: Time,
}

impl MetricsCollector {
    pub fn new(header: &Header) -> MetricsCollector {
        MetricsCollector {
            metrics: Metrics::default(),
            clients: vec![ClientMetrics::default(); header.clients.len()],
            names: header.clients.iter().map(|client| client.name.clone()).collect(),
            keys: header.locks.iter().map(|lock| lock.key.clone()).collect(),
            messages: 0,
            versions: LiteMap::new(),
            detects_conflicts: header.cells().map(|(_, resource)| resource.guard.detects_conflicts()).collect(),
            has_grants: header.untracked().is_none(),
            completed: vec![None; header.clients.len()],
            hold_counts: vec![0; header.locks.len()],
        }
    }

    /// Advances time from `state.now` to `until`.
    pub fn elapse(&mut self, state: &RunState, until: Time) {
        let from = state.now;
        let elapsed = until.since(from);
        for (lock, lock_state) in state.iter_locks() {
            let holders = state.iter_clients().filter(|(client, _)| state.section(*client, lock).is_some()).count();
            self.metrics.peak_holders = self.metrics.peak_holders.max(holders as u64);
            let leases = state.leases.of(lock);
            let conflicts = |left: &ActiveLease, right: &ActiveLease| {
                left.holder != right.holder
                    && lock_state.conflicts([left.mode, right.mode], leases.iter().map(|lease| lease.mode))
            };
            for (index, left) in leases.iter().enumerate() {
                for right in leases[index + 1..].iter().filter(|right| conflicts(left, right)) {
                    self.metrics.lease_overlap += until.min(left.expiry()).min(right.expiry()).since(from);
                }
            }
            if state.is_idle(lock) {
                push_interval(&mut self.metrics.idle_intervals, from, until);
                self.metrics.idle_time += elapsed;
            }
        }
        for (_, client) in state.iter_clients() {
            for section in &client.sections {
                self.metrics.hold_time += elapsed;
                self.metrics.longest_hold = self.metrics.longest_hold.max(until.since(section.since));
            }
            if let Some(waiting) = client.waiting {
                self.metrics.wait_time += elapsed;
                self.metrics.longest_wait = self.metrics.longest_wait.max(until.since(waiting.since));
            }
        }
        self.add_undetected_overlap(state, until);
    }

    pub fn step(&mut self, before: &RunState, event: &Event) {
        match &event.kind {
            EventKind::Sent { client, node, phase, location, .. } => {
                self.metrics.commands += 1;
                self.messages += u64::from(*phase != Phase::Resource);
                if *phase == Phase::Acquire {
                    self.count_attempt(*client, *node, location.map(|location| location.line));
                }
            }
            EventKind::Received { phase, .. } => self.messages += u64::from(*phase != Phase::Resource),
            EventKind::Client { client, event: ClientEvent::Lock { lock, event: lock_event } } => {
                self.on_lock_event(before, *client, *lock, lock_event, event.at);
            }
            EventKind::Client { client, event: ClientEvent::Left { .. } } => self.clear_claim(*client),
            EventKind::Client { client, event: ClientEvent::Finished { done } } => {
                self.completed[usize::from(client.0)] = Some(*done);
                self.clear_claim(*client);
            }
            EventKind::Client { client, event: ClientEvent::Started { .. } } => {
                self.completed[usize::from(client.0)] = None
            }
            EventKind::Grant { event: GrantEvent::ExpiryChanged { by: Some(by), expires_at, grant }, lock } => {
                let extends = before.leases.find(*lock, *grant).is_some_and(|lease| lease.is_extended_by(*expires_at));
                let is_renewal = before.client(*by).is_some_and(|client| client.phase == Some(Phase::Renew));
                self.metrics.renewals += u64::from(extends && is_renewal);
            }
            EventKind::Effect(effect) => self.on_effect(before, effect),
            EventKind::Key { key, record, .. } => {
                let Some(index) = self.keys.iter().position(|lock| **lock == **key) else { return };
                // A reentrant lock is a hash with a field for each owner, whose value is the reentrancy count.
                self.hold_counts[index] = match record.as_ref().map(|record| &record.value) {
                    Some(RecordValue::Fields(fields)) => {
                        let counts = fields
                            .iter()
                            .filter(|(field, _)| self.names.iter().any(|name| is_owner_field(field, name)));
                        counts.filter_map(|(_, value)| value.parse::<u64>().ok()).sum()
                    }
                    Some(RecordValue::Text(_) | RecordValue::List(_) | RecordValue::Scores(_)) | None => 0,
                };
            }
            EventKind::Fault(FaultEvent::Crashed { client }) => {
                self.completed[usize::from(client.0)] = Some(false);
                self.clear_claim(*client);
            }
            _ => {}
        }
    }

    /// Returns all metrics, including those tracked by the checker's monitors.
    pub fn finish(&self, checker: &Checker) -> Metrics {
        let count = |done: bool| self.completed.iter().filter(|result| **result == Some(done)).count() as u64;
        let mut metrics = Metrics {
            successful_clients: count(true),
            failed_clients: count(false),
            hold_count: self.hold_counts.iter().sum(),
            messages_per_acquisition: Ratio { numerator: self.messages, denominator: self.metrics.grants },
            ..self.metrics.clone()
        };
        let state = checker.state();
        if state.is_cut_off() && state.iter_locks().any(|(lock, _)| state.is_idle(lock)) {
            push_interval(&mut metrics.idle_intervals, state.now, Time::NEVER);
        }
        if let Some(accountant) = checker.accountant() {
            let has_ended = matches!(state.end_reason, Some(EndReason::Idle | EndReason::TimeLimit));
            accountant.settlement().add_metrics(&mut metrics, has_ended);
        }
        for monitor in checker.monitors() {
            match monitor {
                Monitor::MutualExclusion(monitor) => metrics.overlap = monitor.overlap(),
                Monitor::NoOverrun(monitor) => metrics.overrun = monitor.overrun(),
                Monitor::NoStaleWrite(monitor) => metrics.stale_writes = monitor.stale_writes().into(),
                Monitor::NoForeignRelease(monitor) => {
                    metrics.foreign_releases = monitor.releases().into();
                    metrics.foreign_renewals = monitor.renewals().into();
                }
                Monitor::NoFalseSuccess(monitor) => metrics.false_success = monitor.count().into(),
                Monitor::Continuity(monitor) => metrics.lease_recreations = monitor.lease_recreations().into(),
                Monitor::Fairness(monitor) => metrics.max_overtakes = monitor.max_overtaken().into(),
                Monitor::Untracked
                | Monitor::Accounted
                | Monitor::Unused
                | Monitor::NoOutdatedRead(_)
                | Monitor::NoWastedWork(_)
                | Monitor::NoDeadlock(_)
                | Monitor::NoOverlap(_)
                | Monitor::NoLeak(_)
                | Monitor::Progress(_)
                | Monitor::Available(_)
                | Monitor::NoLockLeftBehind(_)
                | Monitor::NoFailedRequest(_)
                | Monitor::FencingMonotonic(_) => {}
            }
        }
        metrics
    }

    /// Counts acquire attempts. Sending the lock's first command to several different nodes is a single attempt.
    fn count_attempt(&mut self, client: ClientId, node: NodeId, line: Option<u16>) {
        let Some(client) = self.clients.get_mut(usize::from(client.0)) else { return };
        client.attempt_line = client.attempt_line.map_or(line, |lowest| line.map(|line| line.min(lowest)));
        if line != client.attempt_line {
            return;
        }
        let is_retry = client.contacted.contains(&node);
        if client.contacted.is_empty() || is_retry {
            self.metrics.attempts += 1;
            client.contacted.clear();
        }
        client.contacted.push(node);
    }

    fn on_effect(&mut self, before: &RunState, effect: &Effect) {
        let Some(client) = self.clients.get_mut(usize::from(effect.client.0)) else { return };
        let version = self.versions.entry(effect.cell).or_default();
        // An update in a transaction is counted when that ends.
        let is_write = effect.access.is_update() && !matches!(effect.outcome, Outcome::Uncommitted(_));
        // Without a lock, each write counts as an attempt.
        self.metrics.attempts += u64::from(is_write && !before.guarantees_exclusion);
        match &effect.outcome {
            Outcome::Accepted(_) if effect.access == Access::Call || effect.access.is_transaction_control() => {}
            Outcome::Accepted(accepted) => {
                // A read may see an old snapshot.
                *version = accepted.version.max(*version);
                client.read_version = Some(accepted.version);
            }
            Outcome::Rejected { .. } if effect.access.is_effect() => {
                self.metrics.rejected_writes += 1;
                let unchanged = client.read_version == Some(*version);
                let detects_conflicts = self.detects_conflicts.get(usize::from(effect.cell.0)) == Some(&true);
                self.metrics.false_conflicts += u64::from(detects_conflicts && unchanged);
            }
            Outcome::Rejected { .. }
            | Outcome::Refused
            | Outcome::Repeated(_)
            | Outcome::Uncommitted(_)
            | Outcome::RolledBack
            | Outcome::Failed { .. } => {}
        }
    }

    fn on_lock_event(&mut self, before: &RunState, client: ClientId, lock: LockId, lock_event: &LockEvent, at: Time) {
        let metrics = &mut self.metrics;
        let state = &mut self.clients[usize::from(client.0)];
        let has_lease = before.valid_lease(client, lock).is_some();
        match lock_event {
            LockEvent::Acquired { valid_for, .. } => {
                metrics.grants += 1;
                // `elapse` would miss a critical section that takes no time.
                metrics.peak_holders = metrics.peak_holders.max(1);
                state.contacted.clear();
                state.claim = Some(Claim { lock, until: valid_for.map_or(Time::NEVER, |span| at + span) });
            }
            LockEvent::Renewed { valid_for } => {
                state.claim = Some(Claim { lock, until: valid_for.map_or(Time::NEVER, |span| at + span) });
            }
            LockEvent::AcquireFailed { .. } => {
                state.contacted.clear();
                let is_free = before.leases.of(lock).is_empty();
                let are_leases_known = self.has_grants && before.guarantees_exclusion;
                metrics.false_failure += u64::from(are_leases_known && (has_lease || is_free));
            }
            LockEvent::ReleaseFailed { .. } => metrics.false_failure += u64::from(has_lease),
            LockEvent::RenewFailed { .. } => metrics.failed_renewals += 1,
            LockEvent::Lost | LockEvent::Released | LockEvent::Releasing => state.claim = None,
            LockEvent::Acquiring
            | LockEvent::ValidityChecked
            | LockEvent::InvalidValue(_)
            | LockEvent::Reentered { .. }
            | LockEvent::OwnershipChecked { .. }
            | LockEvent::ReleasedNested { .. } => {}
        }
    }

    /// Adds the time in which two conflicting clients in the critical section both believe their leases to be valid.
    fn add_undetected_overlap(&mut self, state: &RunState, until: Time) {
        let claims: Vec<(ClientId, Claim)> = (0..)
            .map(ClientId)
            .zip(&self.clients)
            .filter_map(|(id, client)| Some((id, client.claim?)))
            .filter(|(id, claim)| state.section(*id, claim.lock).is_some())
            .collect();
        let mode = |client: ClientId, lock| state.section(client, lock).map(|section| section.mode).unwrap_or_default();
        for (index, (first, left)) in claims.iter().enumerate() {
            for (second, right) in claims[index + 1..].iter().filter(|(_, right)| right.lock == left.lock) {
                if state.sections_conflict(left.lock, [mode(*first, left.lock), mode(*second, left.lock)]) {
                    self.metrics.undetected_overlap += until.min(left.until).min(right.until).since(state.now);
                }
            }
        }
    }

    fn clear_claim(&mut self, client: ClientId) {
        if let Some(client) = self.clients.get_mut(usize::from(client.0)) {
            client.claim = None;
        }
    }
}

/// Returns whether a hash field, such as `A` or `A:1`, stores the reentrancy count of client `name`.
fn is_owner_field(field: &str, name: &str) -> bool {
    field.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with([':', '-']))
}
