//! Chooses and starts the next action of a worker that is waiting for nothing.

use locklab_history::time::LocalTime;
use locklab_history::{ClientEvent, ClientStep};
use locklab_locks::{Input, LockClient};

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
        if is_begun || self.attempt.completed.contains(&self.step_index) {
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
                self.call_lock(slot.into(), now, Input::Acquire { wait: self.plan.wait, ttl }, cancel)
            }
            ClientStep::Check { slot } => self.call_lock(slot.into(), now, Input::Check, None),
            ClientStep::Extend { slot, ttl } => self.call_lock(slot.into(), now, Input::Extend { ttl }, None),
            ClientStep::Unlock { slot, cancel } if self.slots[usize::from(slot)].needs_release() => {
                self.release(slot.into(), now, cancel)
            }
            // The lock was lost or already released, so there is nothing to release.
            ClientStep::Unlock { .. } => self.next_step(),
            ClientStep::Work(span) => self.execute_duration_step(span, now),
            ClientStep::Read { .. }
            | ClientStep::Write { .. }
            | ClientStep::Atomic { .. }
            | ClientStep::Insert { .. }
            | ClientStep::Claim { .. }
            | ClientStep::Call
            | ClientStep::Begin
            | ClientStep::Commit => self.execute_request_step(now),
        }
    }

    /// Takes the next action of an abort: a rollback, then its unlocks, from the last slot to the first.
    fn clean_up(&mut self, now: LocalTime) {
        if self.attempt.transaction.is_some() {
            return self.roll_back(now);
        }
        match (0..self.slots.len()).rfind(|slot| self.slots[*slot].needs_release() && !self.keeps_lock(*slot)) {
            Some(slot) => self.release(slot, now, None),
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
    ///
    /// Two unlocks need no step: that of a restart, which is going to lock again, and [`Standing::OwesUnlock`].
    fn keeps_lock(&self, slot: usize) -> bool {
        self.attempt.course != Course::Aborting(Abort::Restart)
            && self.slots[slot].standing != Standing::OwesUnlock
            && (1..=self.plan.lowest_depth_from(self.step_index, slot)).contains(&self.slots[slot].depth)
    }
}
