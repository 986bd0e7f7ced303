//! `no-stale-write`: after serving a newer holder, the resource accepts no write from an earlier one.

use std::hash::{Hash, Hasher};

use locklab_history::wire::{ClientId, LockId};
use locklab_history::{Access, CellId, Effect, Event, EventKind, GrantId, Outcome};

use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if a cell (one value in the resource) accepts a write or atomic update under one grant after accepting any
/// request, including a read, under a newer grant of the same lock. Calls to a third party, such as a payment service,
/// count as writes to a separate cell.
///
/// A request belongs to the latest grant of its critical section. A critical section without a grant is older than
/// every grant. The holders of a semaphore are peers, so a write is not stale while its own lease lasts.
///
/// Exercised once a cell has received requests, accepted or rejected, under two grants, including at least one write.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct StaleWriteMonitor {
    cells: Vec<Accesses>,
    exercised: bool,
    stale_writes: u32,
    evidence: ViolationLog,
}

/// The requests that one cell has received under one lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Accesses {
    cell: CellId,
    is_third_party: bool,
    lock: LockId,
    /// The newest grant with an accepted request, and its holder.
    newest: Option<(GrantId, ClientId)>,
    first_grant: GrantId,
    /// Whether a request has arrived under a grant other than `first_grant`.
    multiple_grants: bool,
    has_write: bool,
}

impl StaleWriteMonitor {
    /// Returns the number of stale writes accepted.
    pub fn stale_writes(&self) -> u32 {
        self.stale_writes
    }

    fn on_effect(&mut self, state: &RunState, event: &Event, effect: &Effect) {
        let Some((lock, grant)) = state.hold(effect.client, effect.hold) else { return };
        // Grants are numbered from 1, so the default is older than all of them.
        let grant = grant.unwrap_or_default();
        let is_write = effect.access.is_effect();
        let accesses = self.accesses(effect, lock, grant);
        accesses.multiple_grants |= accesses.first_grant != grant;
        accesses.has_write |= is_write;
        let exercised = accesses.multiple_grants && accesses.has_write;
        let newest = accesses.newest;
        if matches!(effect.outcome, Outcome::Accepted(_)) {
            match newest {
                Some((newest, newer_holder)) if newest > grant => {
                    let is_semaphore = state.lock(lock).is_some_and(|lock| lock.permits.is_some());
                    let has_permit = is_semaphore && state.leases.find(lock, grant).is_some();
                    if is_write && !has_permit {
                        self.stale_writes += 1;
                        let clients = vec![effect.client, newer_holder];
                        let violation = Violation::at(Property::NoStaleWrite, event.at, state.event_count, clients);
                        self.evidence.add(violation.with_lock(lock).with_grant(Some(newest)).with_cell(effect.cell));
                    }
                }
                _ => accesses.newest = Some((grant, effect.client)),
            }
        }
        self.exercised |= exercised;
    }

    fn accesses(&mut self, effect: &Effect, lock: LockId, grant: GrantId) -> &mut Accesses {
        let cell = effect.cell;
        let is_third_party = effect.access == Access::Call;
        let mut targets = self.cells.iter().map(|accesses| (accesses.cell, accesses.is_third_party, accesses.lock));
        let index = match targets.position(|target| target == (cell, is_third_party, lock)) {
            Some(index) => index,
            None => {
                self.cells.push(Accesses {
                    cell,
                    is_third_party,
                    lock,
                    newest: None,
                    first_grant: grant,
                    multiple_grants: false,
                    has_write: false,
                });
                self.cells.len() - 1
            }
        };
        &mut self.cells[index]
    }
}

impl PropertyMonitor for StaleWriteMonitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        if let EventKind::Effect(effect) = &event.kind
            && !effect.access.is_transaction_control()
        {
            self.on_effect(before, event, effect);
        }
    }

    fn status(&self) -> MonitorStatus {
        status(self.stale_writes > 0, self.exercised)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        (self.stale_writes > 0, self.exercised).hash(hasher);
        for accesses in &self.cells {
            let newest = accesses.newest.map(|(grant, _)| state.grant_age(accesses.lock, grant));
            (
                accesses.cell,
                accesses.is_third_party,
                accesses.lock,
                newest,
                state.grant_age(accesses.lock, accesses.first_grant),
                accesses.multiple_grants,
                accesses.has_write,
            )
                .hash(hasher);
        }
    }
}
