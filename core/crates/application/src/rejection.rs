//! Carries out `on_write_rejected`.

use locklab_history::time::LocalTime;
use locklab_history::{Access, CellId, ClientStep, Guard};
use locklab_locks::LockClient;

use super::Reaction;
use super::attempt::{Rejection, WriteBase};
use super::requests::StepRequest;
use super::worker::{AfterSleep, Worker};

impl<L: LockClient> Worker<L> {
    pub(super) fn on_rejection(&mut self, sent: StepRequest, rejection: Rejection, now: LocalTime) {
        match self.plan.on_write_rejected {
            Reaction::Continue => self.next_step(),
            Reaction::Stop | Reaction::Unlock => self.abort(rejection.into()),
            Reaction::Retry => self.start_retry(sent, rejection, now),
        }
    }

    fn start_retry(&mut self, sent: StepRequest, rejection: Rejection, now: LocalTime) {
        let is_futile = rejection == Rejection::ByGuard && self.is_retry_futile(sent);
        if is_futile || !self.take_write_attempt() {
            return self.abort(rejection.into());
        }
        self.rewind_to_read(sent.cell);
        // A conflict is retried at once, but a store needs time to recover.
        if rejection == Rejection::StoreError {
            self.sleep(now, self.plan.retry, AfterSleep::SameStep);
        }
    }

    /// Returns whether an unlimited retry was rejected on the same version again, and always would be: it reads from
    /// the snapshot of a transaction, or the guard does not depend on what was read.
    fn is_retry_futile(&mut self, sent: StepRequest) -> bool {
        let is_optimistic = matches!(self.plan.requests.spec(sent.cell).guard, Guard::Version | Guard::Timestamp);
        if self.plan.write_attempts.is_some() || (is_optimistic && self.attempt.transaction.is_none()) {
            return false;
        }
        let base =
            WriteBase { cell: sent.cell, version: self.attempt.known.get(&sent.cell).map_or(0, |known| known.version) };
        self.attempt.rejected.replace(base) == Some(base)
    }

    /// Counts a failed write, and returns whether another one is allowed.
    pub(super) fn take_write_attempt(&mut self) -> bool {
        let Some(max) = self.plan.write_attempts else { return true };
        self.attempt.rejections += 1;
        self.attempt.rejections < max
    }

    /// Goes back to the last read of `cell`, or else repeats the current step. The calls in between are made again.
    fn rewind_to_read(&mut self, cell: CellId) {
        let is_read = |request: &StepRequest| request.access == Access::Read && request.cell == cell;
        let mut earlier = self.plan.requests.by_step[..=self.step_index].iter();
        self.step_index = earlier.rposition(|request| request.as_ref().is_some_and(is_read)).unwrap_or(self.step_index);
        self.attempt.completed.retain(|step| *step < self.step_index || self.plan.steps[*step] != ClientStep::Call);
    }
}
