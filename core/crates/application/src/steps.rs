//! Chooses and starts the next action of a worker that is waiting for nothing.

use locklab_history::time::LocalTime;
use locklab_history::{ClientEvent, ClientStep, Ending, LeaveReason, UnlockOn};
use locklab_locks::{Input, LockClient};

use super::WorkerOutput;
use super::attempt::{Abort, Course};
use super::slot::Standing;
use super::worker::{State, Worker};

impl<L: LockClient> Worker<L> {
    pub(super) fn advance(&mut self, now: LocalTime) {
        match self.attempt.course {
            Course::Forward => self.go_forward(now),
            Course::Undoing { undone, rejection } => self.continue_retry(undone, rejection, now),
            Course::Aborting(_) => self.clean_up(now),
        }
    }

    /// Announces the next step, or executes it if it has been announced.
    fn go_forward(&mut self, now: LocalTime) {
        let Some(step) = self.plan.steps.get(self.step_index).copied() else {
            return self.finish(now);
        };
        // A lock that is held by a transaction may have begun it already.
        let is_begun = step == ClientStep::Begin && self.attempt.transaction.is_some();
        let is_for_errors = matches!(step, ClientStep::Unlock { on: UnlockOn::Error, .. });
        if is_begun || is_for_errors || self.attempt.completed.contains(&self.step_index) {
            self.next_step();
        } else if self.state == State::Ready {
            self.state = State::Announced;
            self.emit(ClientEvent::Step { step });
        } else {
            self.execute(step, now);
        }
        self.let_locks_report_loss(now);
    }

    fn execute(&mut self, step: ClientStep, now: LocalTime) {
        match step {
            ClientStep::Lock { slot, ttl, cancel } => {
                self.call_lock(self.slot_in_run(slot), now, Input::Acquire { wait: self.plan.wait, ttl }, cancel)
            }
            ClientStep::Check { slot } => self.call_lock(self.slot_in_run(slot), now, Input::Check, None),
            ClientStep::Extend { slot, ttl } => {
                self.call_lock(self.slot_in_run(slot), now, Input::Extend { ttl }, None)
            }
            ClientStep::Unlock { slot, cancel, .. } if self.slots[self.slot_in_run(slot)].needs_release() => {
                self.release(self.slot_in_run(slot), now, cancel)
            }
            // The lock was lost or already released, so there is nothing to release.
            ClientStep::Unlock { .. } => self.next_step(),
            ClientStep::Work(span) => self.execute_duration_step(span, now),
            ClientStep::Read { .. }
            | ClientStep::Write { .. }
            | ClientStep::Atomic { .. }
            | ClientStep::Insert { .. }
            | ClientStep::Claim { .. }
            | ClientStep::Call(_)
            | ClientStep::Begin
            | ClientStep::Commit => self.execute_request_step(now),
        }
    }

    /// Makes the announced step raise an error in place of its effect.
    pub(super) fn fail_step(&mut self) {
        if self.state != State::Announced {
            return;
        }
        self.outputs.push_back(WorkerOutput::StepFailed);
        // No other `unlock` takes the place of this one. But if it was to be a commit, there is still the rollback.
        if let ClientStep::Unlock { slot, .. } = self.current_step()
            && !self.plan.transaction_holds_lock
        {
            let slot = self.slot_in_run(slot);
            match self.slots[slot].depth {
                0 | 1 => self.leave(slot, LeaveReason::Aborted),
                _ => self.slots[slot].depth -= 1,
            }
            self.next_step();
        }
        self.abandon_transaction(Abort::Interrupted);
    }

    /// Takes the next action of an abort: a rollback, then its unlocks, from the last slot to the first.
    fn clean_up(&mut self, now: LocalTime) {
        if self.attempt.transaction.is_some() {
            return self.roll_back(now);
        }
        let is_due = |slot: &u8| self.slots[self.slot_in_run(*slot)].needs_release() && !self.keeps_lock(*slot);
        match (0..self.plan.slots_of_steps()).rfind(is_due) {
            Some(slot) => self.release(self.slot_in_run(slot), now, None),
            None => self.finish(now),
        }
    }

    /// Returns whether an abort leaves a lock held. It releases only what the remaining steps would have released:
    ///
    /// | Steps, with an abort at `claim` | Unlocks of the abort |
    /// | --- | --- |
    /// | `lock, claim, call, unlock` | one |
    /// | `lock, claim, call` | none |
    /// | `lock, lock, claim, unlock` | one, so the outer `lock` stays |
    /// | `lock, claim, unlock on=success` | one, but none after an error |
    /// | `lock, claim, unlock on=error` | none, but one after an error |
    ///
    /// Two unlocks need no step: that of a restart, which is going to lock again, and [`Standing::OwesUnlock`].
    fn keeps_lock(&self, slot: u8) -> bool {
        let ending = match self.attempt.course {
            Course::Aborting(Abort::Restart) => return false,
            Course::Aborting(Abort::Interrupted) => Ending::Error,
            _ => Ending::Normal,
        };
        let state = &self.slots[self.slot_in_run(slot)];
        state.standing != Standing::OwesUnlock
            && (1..=self.plan.depth_after_abort(self.step_index, slot, ending)).contains(&state.depth)
    }
}
