//! Finds the [`Setback`] of a run, and its worst [`Blockage`].

use std::collections::{BTreeMap, BTreeSet};

use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, EventKind, Header, History, LockEvent, OperationId};

use crate::{Absence, Accounting, Blockage, LockWait, Property, Report, RunState, Setback, UnusedLease, WaitOutcome};

/// A lease is a near miss if less than this percentage of it was left.
const NEAR_MISS_PERCENT: u64 = 5;

impl Report {
    /// Returns the worst setback of a run that did no [harm](crate::Harm). `history` must be the one that was checked.
    pub fn setback(&self, history: &History) -> Option<Setback> {
        if !self.harms(&history.header).is_empty() {
            return None;
        }
        Tracker::after(self, history).setback()
    }

    /// Returns the worst case of a client that an unused lease kept out, whether or not that is harm.
    pub fn blockage(&self, history: &History) -> Option<Blockage> {
        if self.unused_leases.is_empty() {
            return None;
        }
        Tracker::after(self, history).worst_blockage()
    }
}

/// What the clients of one operation met.
#[derive(Default)]
struct Attempts {
    clients: BTreeSet<ClientId>,
    /// Whether a client got the lock, or finished without it.
    has_run: bool,
    /// The last client that did not get a lock.
    locked_out: Option<ClientId>,
    behind: Option<Blockage>,
    holder: Option<ClientId>,
}

pub(crate) struct Tracker<'a> {
    report: &'a Report,
    header: &'a Header,
    state: RunState,
    waits: Vec<LockWait>,
    /// Ordered by the ends of their waits.
    blockages: Vec<Blockage>,
    current: BTreeMap<ClientId, OperationId>,
    operations: BTreeMap<OperationId, Attempts>,
    done: BTreeSet<OperationId>,
    /// The events at which a client was turned away from an operation that had been done.
    duplicates: BTreeSet<usize>,
    /// The time that a client's lease had left at each near miss.
    near_misses: BTreeSet<(Span, ClientId)>,
}

impl<'a> Tracker<'a> {
    pub fn after(report: &'a Report, history: &'a History) -> Tracker<'a> {
        let waits = LockWait::find_all(history);
        let mut tracker = Tracker {
            report,
            header: &history.header,
            state: RunState::new(&history.header),
            blockages: Blockage::find_all(&waits, &report.unused_leases),
            waits,
            current: BTreeMap::new(),
            operations: BTreeMap::new(),
            done: BTreeSet::new(),
            duplicates: BTreeSet::new(),
            near_misses: BTreeSet::new(),
        };
        for event in &history.events {
            if event.at > tracker.state.now {
                tracker.measure_margins(event.at);
            }
            if let EventKind::Client { client, event } = &event.kind {
                tracker.record(*client, event);
            }
            tracker.state.step(event);
        }
        tracker
    }

    pub fn waits(&self) -> &[LockWait] {
        &self.waits
    }

    pub fn setback(&self) -> Option<Setback> {
        let kept_out = self.skipped().or_else(|| self.worst_blockage().map(Setback::Blocked));
        let failed = (!self.report.failed_requests.is_empty()).then_some(Setback::Failed);
        // A violation of the lock says more than the rejection or the short lease that comes with it.
        if self.report.run_verdict.is_violation() {
            return kept_out.or(failed.filter(|_| self.report.rejections().is_none()));
        }
        kept_out
            .or(failed)
            .or_else(|| unstarted(&self.report.accounting))
            .or_else(|| self.near_misses.first().map(|&(left, client)| Setback::NearMiss { client, left }))
            .or_else(|| LockWait::slowest_poll(&self.waits).map(Setback::SlowPoll))
    }

    /// Prefers a lease that violates a property, then an abandoned one, and then a client that did not get the lock.
    pub fn worst_blockage(&self) -> Option<Blockage> {
        // It is no news that a client waited for a lease to run out under a holder that then went on without it.
        let has_overrun = self.report.verdict(Property::NoOverrun).is_violated();
        let blockages = self.blockages.iter().filter(|it| !self.is_minimum_hold(it));
        let blockages = blockages.filter(|it| it.lease.absence != Absence::Hangs || !has_overrun);
        blockages.rev().copied().max_by_key(|blockage| {
            (
                self.report.violation_by(&blockage.lease).is_some(),
                blockage.lease.absence != Absence::Hangs,
                blockage.wait.outcome != WaitOutcome::Granted,
                blockage.wait.waited,
            )
        })
    }

    /// Returns the first client that a finished holder's lease kept from repeating that holder's work.
    pub fn minimum_hold(&self) -> Option<Blockage> {
        self.blockages.iter().copied().find(|blockage| self.is_minimum_hold(blockage))
    }

    /// Returns the run's [`Setback::Skipped`], even if it did harm.
    pub fn skipped(&self) -> Option<Setback> {
        let skips: Vec<&Attempts> = self.skips().collect();
        let clients: BTreeSet<ClientId> = skips.iter().filter_map(|skip| skip.locked_out).collect();
        let total = self.operations.values().filter(|it| !it.clients.is_disjoint(&clients)).count();
        let is_lock_unused = 2 * skips.iter().filter(|skip| skip.behind.is_some()).count() > skips.len();
        // A holder that keeps winning does runs of the same schedule, so those count too. One leaked lease is no win.
        let unused_leases: BTreeSet<_> =
            skips.iter().filter_map(|skip| skip.behind.map(|it| (it.lease.lock, it.lease.grant))).collect();
        let holders: BTreeSet<ClientId> = skips
            .iter()
            .filter(|skip| skip.behind.is_none() || unused_leases.len() > 1)
            .filter_map(|skip| skip.holder)
            .collect();
        let runs_of = |holder| {
            self.operations
                .values()
                .filter(|it| it.clients.contains(&holder) && it.clients.is_disjoint(&clients))
                .count()
        };
        let won: usize = holders.into_iter().map(runs_of).filter(|runs| *runs > 1).sum();
        let unstarted = self.report.accounting.unstarted.iter();
        let unstarted = unstarted.filter(|runs| runs.clients.iter().any(|it| clients.contains(it)));
        (is_lock_unused || total > clients.len()).then_some(Setback::Skipped {
            skipped: skips.len() as u64,
            total: (total + won) as u64 + unstarted.map(|runs| runs.count).sum::<u64>(),
            holder: skips.first()?.holder.filter(|holder| skips.iter().all(|skip| skip.holder == Some(*holder))),
            is_lock_unused,
        })
    }

    /// Counts the skipped runs that were behind a lease that was unused for another reason than `lease`. A crash or a
    /// pause is each holder's own, while all clients can have the same habit of leaving the lock taken.
    pub fn count_skips_behind_others(&self, lease: &UnusedLease) -> u64 {
        let is_habit = matches!(lease.absence, Absence::Finished | Absence::GaveUp);
        let is_other =
            |other: &UnusedLease| other.absence != lease.absence || (!is_habit && other.holder != lease.holder);
        self.skips().filter(|skip| skip.behind.is_some_and(|it| is_other(&it.lease))).count() as u64
    }

    /// Returns the operations that never ran, because a client did not get the lock.
    fn skips(&self) -> impl Iterator<Item = &Attempts> {
        self.operations.values().filter(|it| it.locked_out.is_some() && !it.has_run)
    }

    fn is_minimum_hold(&self, blockage: &Blockage) -> bool {
        let is_duplicate = blockage.lease.absence == Absence::Finished && self.duplicates.contains(&blockage.wait.end);
        (is_duplicate || blockage.is_in_holders_run(self.header)) && self.report.violation_by(&blockage.lease).is_none()
    }

    fn measure_margins(&mut self, until: Time) {
        for (id, client) in self.state.iter_clients() {
            for lease in client.sections.iter().filter_map(|section| self.state.valid_lease(id, section.lock)) {
                let Some(expiry) = lease.expires_at else { continue };
                // Renewals make a lease older than its TTL, and a step can ask for less than the TTL.
                let lifetime = expiry.since(lease.since);
                let length = self.header.ttl.map_or(lifetime, |ttl| ttl.min(lifetime));
                let left = expiry.since(until);
                if left.0 < length.0 / 100 * NEAR_MISS_PERCENT {
                    self.near_misses.insert((left, id));
                }
            }
        }
    }

    fn record(&mut self, client: ClientId, event: &ClientEvent) {
        if let ClientEvent::Started { run, operation } = *event {
            self.current.insert(client, operation.unwrap_or(OperationId::Pass { client, number: run }));
        }
        let Some(&operation) = self.current.get(&client) else { return };
        let attempts = self.operations.entry(operation).or_default();
        attempts.clients.insert(client);
        match event {
            ClientEvent::Entered { .. } => attempts.has_run = true,
            ClientEvent::Finished { done: true } => {
                attempts.has_run = true;
                self.done.insert(operation);
            }
            ClientEvent::Lock { lock, event: LockEvent::AcquireFailed { .. } }
                if self.header.clients.get(usize::from(client.0)).is_some_and(|it| !it.repeats_acquire) =>
            {
                let position = self.state.event_count;
                let blockage = self.blockages.binary_search_by_key(&position, |blockage| blockage.wait.end);
                attempts.locked_out = Some(client);
                attempts.behind = blockage.ok().map(|index| self.blockages[index]);
                attempts.holder =
                    self.state.leases.of(*lock).iter().map(|lease| lease.holder).find(|holder| *holder != client);
                self.duplicates.extend(self.done.contains(&operation).then_some(position));
            }
            _ => {}
        }
    }
}

fn unstarted(accounting: &Accounting) -> Option<Setback> {
    let count = accounting.unstarted.iter().map(|runs| runs.count).sum();
    let total = accounting.unstarted.iter().map(|runs| runs.total).sum();
    (count > 0).then_some(Setback::Unstarted { count, total })
}
