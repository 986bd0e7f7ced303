//! The edits for requests that get in each other's way, or their own: a longer wait, a shorter sleep, a retry and a
//! reentrant lock.
//!
//! Enough rivals use up any wait and any number of attempts. The bounds here suffice for the clients in the file.

use std::collections::BTreeSet;

use locklab_application::Reaction;
use locklab_checker::LockWait;
use locklab_history::time::{Span, Time};
use locklab_history::{ClientStep, History, ResourceKind};
use locklab_scenario::{ClientSettings, MAX_WRITE_ATTEMPTS, Scenario};

use super::lease::{LeaseUse, doubled};
use super::steps::{is_lock, locked_row, retry_rejected_writes};
use super::{Design, Edit, work_time};

const MIN_ATTEMPTS: u32 = 3;

impl Design {
    pub(super) fn wait_at_least(&mut self, wait: Span) {
        for index in 0..self.scenario.clients.len() {
            if self.raisable_wait(&self.scenario.clients[index]).is_some_and(|own| own < wait) {
                self.scenario.clients[index].change_wait(Some(wait));
            }
        }
    }

    pub(super) fn sleep_at_most(&mut self, sleep: Span) {
        let lock = &mut self.scenario.lock;
        for delay in [&mut lock.retry, &mut lock.backoff, &mut lock.jitter] {
            *delay = sleep.min(*delay);
        }
    }

    pub(super) fn add_retries(&mut self) {
        let (scenario, attempts) = (self.scenario.clone(), self.sufficient_attempts());
        self.edit_writers(&|client| retry_rejected_writes(client, &scenario, attempts));
        self.retry_in_new_transaction();
    }

    /// Counts the updates that can compete. Each rejection means that one of them has succeeded, so the last of five
    /// buyers needs five attempts.
    pub(super) fn sufficient_attempts(&self) -> u32 {
        let updates = self.writers().map(|client| {
            self.competing_runs(client)
                .saturating_mul(client.steps.iter().filter(|step| step.is_update()).count() as u32)
        });
        updates.fold(0, u32::saturating_add).clamp(MIN_ATTEMPTS, MAX_WRITE_ATTEMPTS)
    }

    /// Returns whether the file's work and faults take long enough for a wait for a row to time out.
    pub fn can_outlast_row_wait(&self) -> bool {
        let faults = self.scenario.faults.iter().filter_map(|fault| fault.kind.duration());
        let work = self.scenario.clients.iter().map(work_time);
        let total = faults.chain(work).fold(Span::ZERO, |total, time| total + time);
        self.scenario.row_wait_limit(&self.lock).is_some_and(|limit| limit <= total)
    }

    /// Counts the runs of a client that follow each other without a break.
    fn competing_runs(&self, client: &ClientSettings) -> u32 {
        if client.every > self.longest_work() { 1 } else { client.runs }
    }

    /// Returns a client's limit, if it may be raised. A try-lock stays one, unless its loser goes on to fill a cache,
    /// or drops a message that no other client has.
    fn raisable_wait(&self, client: &ClientSettings) -> Option<Span> {
        let wait = client.wait.filter(|_| !self.lock.is_no_op() && client.steps.iter().any(is_lock))?;
        let needs_entry =
            client.on_acquire_failure == Reaction::Continue && self.any_kind(ResourceKind::is_filled_on_miss);
        let drops_message = client.redelivery.is_some() && self.scenario.job_of(client).is_none();
        (wait > Span::ZERO || needs_entry || drops_message).then_some(wait)
    }
}

/// Proposes twice the longest wait that the file's clients have if they all come at once, or that one holder causes.
/// A client that still waits when all could have had their turn is kept out by something that no wait cures.
/// If the library refuses so long a limit, proposes to wait without one.
pub(super) fn longer_wait(design: &Design) -> Option<Edit> {
    let lease = LeaseUse::measure(design).ok()?;
    let shortest = design.scenario.clients.iter().filter_map(|client| design.raisable_wait(client)).min()?;
    let mut crowd = Scenario { faults: Vec::new(), ..design.scenario.clone() };
    for client in &mut crowd.clients {
        (client.starts, client.runs) = (Time::START, design.competing_runs(client));
        if design.raisable_wait(client).is_some() {
            client.wait = None;
        }
    }
    let lock = &crowd.lock;
    let turn = lease.longest_hold + design.longest_work() + lock.retry.max(lock.backoff) + lock.jitter;
    let all_turns = Span(turn.0.saturating_mul(crowd.clients.iter().map(|client| u64::from(client.runs)).sum()));
    crowd.time_limit = Some(Time::START + all_turns + all_turns);
    let longest_wait = locklab_checker::check(&design.simulate(&crowd).ok()?).metrics.longest_wait;
    let needed = longest_wait.max(lease.longest_hold + crowd.lock.retry);
    let longer = (shortest <= needed && needed <= all_turns).then(|| Edit::Wait(doubled(needed)))?;
    let is_refused = design.with([&longer]).scenario.refusal(&design.lock).is_some();
    Some(if is_refused { Edit::Reset("wait".to_owned()) } else { longer })
}

/// Proposes a tenth of the sleep, if a client has overslept in `run`.
pub(super) fn shorter_sleep(run: &History) -> Option<Edit> {
    let tenth = LockWait::slowest_poll(&LockWait::find_all(run))?.longest_sleep.as_millis().div_ceil(10);
    Some(Edit::ShortSleep(Span::from_millis(tenth)))
}

/// Proposes a retry if a guard can reject a write, or if the database can end a deadlock or a long wait with an error.
pub(super) fn retry(design: &Design) -> Option<Edit> {
    let has_conflicts = design.protections().iter().any(|protection| protection.guard().detects_conflicts());
    let has_transactions = design.scenario.has_step(ClientStep::Begin) || design.lock.is_transaction_scoped();
    // A fixed order in the code is not enough, because one request's payer can be another's payee.
    let takes_two = design.scenario.clients.iter().any(|client| {
        let rows = (0..client.steps.len()).filter_map(|index| locked_row(client, index, &design.scenario));
        BTreeSet::from_iter(rows).len() > 1
    });
    let can_abort = design.can_outlast_row_wait() || design.scenario.has_serialization_failures();
    (has_conflicts || (has_transactions && takes_two) || can_abort).then_some(Edit::Retry)
}
