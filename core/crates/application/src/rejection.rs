//! Carries out `on_write_rejected`. [`Retry`] says what a retry does.

use locklab_history::time::LocalTime;
use locklab_history::{CellId, ClientStep};
use locklab_locks::LockClient;

use super::attempt::{Course, Rejection, WriteBase};
use super::requests::StepRequest;
use super::worker::{AfterSleep, Worker};
use super::{Reaction, Retry, RetryLimit, Undo};

impl<L: LockClient> Worker<L> {
    pub(super) fn on_rejection(&mut self, sent: StepRequest, rejection: Rejection, now: LocalTime) {
        // The worker may have lost its lock while it waited for this answer. It does not take it again.
        if self.attempt.is_aborting() {
            return;
        }
        match self.plan.on_write_rejected {
            Reaction::Continue => self.next_step(),
            Reaction::Stop | Reaction::Unlock | Reaction::Requeue => self.abort(rejection.into()),
            Reaction::Retry | Reaction::Restart => self.start_retry(sent, rejection, now),
        }
    }

    /// Takes the next action of a retry that has taken `undone` of them, or goes back if none is left.
    pub(super) fn continue_retry(&mut self, undone: u8, rejection: Rejection, now: LocalTime) {
        let retry = self.current_retry();
        let Some(&action) = retry.undo.get(usize::from(undone)) else { return self.go_back(&retry, rejection, now) };
        self.attempt.course = Course::Undoing { undone: undone + 1, rejection };
        match action {
            Undo::RollBack { .. } if self.attempt.transaction.is_some() => self.roll_back(now),
            Undo::Unlock { slot, .. } if self.slots[self.slot_in_run(slot)].needs_release() => {
                self.release(self.slot_in_run(slot), now, None)
            }
            // The scope has ended by itself, or has never begun because its step failed.
            Undo::RollBack { .. } | Undo::Unlock { .. } => {}
        }
    }

    /// Counts a failed write, and returns whether another one is allowed.
    pub(super) fn take_write_attempt(&mut self) -> bool {
        let Some(max) = self.plan.write_attempts else { return true };
        self.attempt.rejections += 1;
        self.attempt.rejections < max
    }

    fn start_retry(&mut self, sent: StepRequest, rejection: Rejection, now: LocalTime) {
        let retry = self.current_retry();
        if let Some(&Undo::RollBack { begin }) = retry.undo.first() {
            self.join_lock_transaction(sent);
            self.forget_transaction(begin);
        }
        let gives_up = match retry.limit {
            RetryLimit::Unlimited => false,
            RetryLimit::Attempts(_) => !self.take_write_attempt(),
            RetryLimit::SameVersionTwice => rejection == Rejection::ByGuard && self.repeats_rejection(sent.cell),
        };
        if gives_up {
            self.abort(rejection.into());
        } else if retry.undo.is_empty() {
            self.go_back(&retry, rejection, now);
        } else {
            self.attempt.course = Course::Undoing { undone: 0, rejection };
        }
    }

    /// Notes the version that was rejected, and returns whether it was the same the last time.
    fn repeats_rejection(&mut self, cell: CellId) -> bool {
        let base = WriteBase { cell, version: self.attempt.known.get(&cell).map_or(0, |known| known.version) };
        self.attempt.rejected.replace(base) == Some(base)
    }

    fn go_back(&mut self, retry: &Retry, rejection: Rejection, now: LocalTime) {
        for index in retry.resume_at..self.step_index {
            match self.plan.steps[index] {
                ClientStep::Call(_) if !retry.skipped.contains(&index) => {
                    self.attempt.completed.retain(|step| *step != index)
                }
                // The steps before this one did not have its fencing token the first time either.
                ClientStep::Lock { slot, .. } if self.slots[self.slot_in_run(slot)].hold().is_none() => {
                    let slot = self.slot_in_run(slot);
                    self.slots[slot].token = None;
                }
                _ => {}
            }
        }
        self.step_index = retry.resume_at;
        self.attempt.course = Course::Forward;
        // A conflict is retried at once, but a store needs time to recover.
        if rejection == Rejection::StoreError {
            self.sleep(now, self.plan.retry, AfterSleep::SameStep);
        }
    }

    /// Returns the retry of the current step. It follows from the plan, and so is not part of the state.
    fn current_retry(&self) -> Retry {
        Retry::new(&self.plan, self.step_index).expect("the client retries, and its step has a request")
    }
}
