//! Follows a worker's database transaction.
//!
//! Usually `begin` and `commit` delimit it. A lock such as `SELECT … FOR UPDATE` is itself a transaction on the same
//! connection, the *lock transaction*. In `lock, write, unlock` it is then the `unlock` that commits the write, and in
//! `lock, begin, write, commit, unlock` it is the `commit` that releases the lock.

use locklab_history::time::LocalTime;
use locklab_history::{Access, ClientStep, LeaveReason};
use locklab_locks::LockClient;

use super::attempt::Abort;
use super::requests::StepRequest;
use super::slot::Standing;
use super::worker::Worker;

impl<L: LockClient> Worker<L> {
    pub(super) fn is_in_transaction(&self, request: StepRequest) -> bool {
        self.attempt.transaction.is_some() && self.plan.requests.goes_to_database(request)
    }

    pub(super) fn roll_back(&mut self, now: LocalTime) {
        self.send_request(self.plan.requests.transaction_control(Access::Rollback), now);
    }

    pub(super) fn on_committed(&mut self) {
        if self.attempt.transaction.take().is_some() {
            self.attempt.committed_until = self.attempt.committed_until.max(self.step_index);
        }
    }

    /// Forgets the effects since the step `begin`, and the values that they returned, so that they are made again.
    ///
    /// A retry can pass through a transaction that it has committed before. Its effects stay, even if this pass fails.
    pub(super) fn forget_transaction(&mut self, begin: usize) {
        if self.step_index <= self.attempt.committed_until {
            return;
        }
        for step in self.attempt.completed.extract_if(.., |step| *step >= begin) {
            if let Some(update) = self.plan.requests.by_step[step].filter(|request| request.access.is_update()) {
                self.attempt.known.remove(&update.cell);
            }
        }
    }

    /// Handles an error inside the transaction, such as a deadlock.
    pub(super) fn on_transaction_error(&mut self, sent: StepRequest) {
        let retries = self.plan.on_write_rejected.is_retry() && self.take_write_attempt();
        self.abandon_transaction(if retries { Abort::Restart } else { Abort::Interrupted });
        // A failed commit or rollback has ended the transaction. After any other statement, the abort rolls back.
        if sent.access.is_transaction_control() {
            self.attempt.transaction = None;
        }
    }

    /// Handles a transaction that has ended without an answer, so that there is nothing to roll back.
    pub(super) fn lose_transaction(&mut self) {
        let retries = self.plan.on_resource_timeout.is_retry();
        self.abandon_transaction(if retries { Abort::Restart } else { Abort::Interrupted });
        self.attempt.transaction = None;
    }

    /// Gives up a transaction that has failed. A restart repeats every effect since `begin`, and none before it.
    pub(super) fn abandon_transaction(&mut self, reason: Abort) {
        if let Some(begin) = self.attempt.transaction {
            self.forget_transaction(begin);
        }
        self.abort(reason);
    }

    /// Notes that a request belongs to the transaction that holds the lock, if it does. The unlock then commits it.
    pub(super) fn join_lock_transaction(&mut self, sent: StepRequest) {
        let holds_lock = self.slots.iter().any(|slot| matches!(slot.standing, Standing::Inside { .. }));
        if self.plan.transaction_holds_lock && holds_lock && self.plan.requests.goes_to_database(sent) {
            let mut earlier = self.plan.steps[..self.step_index].iter();
            let lock_step = earlier.rposition(|step| matches!(step, ClientStep::Lock { .. }));
            self.attempt.transaction = self.attempt.transaction.or(lock_step);
        }
    }

    /// Notes that the lock was busy. Either its transaction is still open, or its release has committed it.
    pub(super) fn follow_refusal(&mut self) {
        if self.plan.refusal_keeps_transaction {
            self.attempt.transaction.get_or_insert(self.step_index);
        } else {
            self.on_committed();
        }
    }

    /// Notes that an unlock has committed the lock transaction, if there is one.
    pub(super) fn commit_lock_transaction(&mut self) {
        if self.plan.transaction_holds_lock {
            self.on_committed();
        }
    }

    /// Notes that an unlock has failed to commit the lock transaction, if there is one.
    pub(super) fn lose_lock_transaction(&mut self) {
        if self.plan.transaction_holds_lock && self.attempt.transaction.is_some() {
            self.lose_transaction();
        }
    }

    /// Ends the holds that a commit or a rollback releases. Their lock clients still expect an unlock.
    pub(super) fn leave_transaction_locks(&mut self) {
        if !self.plan.transaction_holds_lock {
            return;
        }
        for slot in 0..self.slots.len() {
            if self.slots[slot].needs_release() {
                self.leave(slot, LeaveReason::Releasing);
                self.slots[slot].standing = Standing::OwesUnlock;
            }
        }
    }
}
