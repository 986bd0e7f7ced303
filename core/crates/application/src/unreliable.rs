//! Says where the failures and delays of an [unreliable lock](locklab_locks::LockSpec::unreliable) make a difference.
//!
//! In `lock, read, write, unlock` they make none. A request that is refused at its `lock` has done nothing, so it is
//! like one that comes later or not at all, and nothing waits for its `unlock`. In `read, lock, write` they do.

use locklab_history::ClientStep;
use locklab_history::time::LocalTime;
use locklab_locks::{Input, LockClient};

use super::Reaction;
use super::attempt::{Abort, Course};
use super::worker::{State, Worker};

/// What it would mean if a worker were held up now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delay {
    /// The same as a later start of its process.
    LaterStart,
    /// Nothing, or the same as a delay at its next `lock`.
    Redundant,
    /// Its next request would come later than it otherwise can.
    Significant,
}

impl<L: LockClient> Worker<L> {
    /// Classifies a delay of the answer that the worker has just got from a lock.
    pub fn delay_of_answer(&self) -> Delay {
        if self.plan.runs > 1 || self.plan.visibility_timeout().is_some() {
            Delay::Significant
        } else if self.has_done_nothing() && self.progress.delivery == 1 {
            // If this is a retry, the `unlock` before it could be late.
            Delay::LaterStart
        } else if self.only_unlocks_remain() {
            Delay::Redundant
        } else {
            Delay::Significant
        }
    }

    /// Returns whether the worker waits for a lock before it has done anything, so that no failure need be tried.
    pub(super) fn is_at_first_lock(&self) -> bool {
        matches!(self.state, State::AwaitingLock { .. }) && self.has_done_nothing()
    }

    /// Returns whether this delivery has only taken locks and begun a transaction, which has no snapshot yet.
    fn has_done_nothing(&self) -> bool {
        let is_preparation = |step: &ClientStep| matches!(step, ClientStep::Lock { .. } | ClientStep::Begin);
        self.attempt.course == Course::Forward
            && self.attempt.completed.is_empty()
            && self.plan.steps[..self.step_index].iter().all(is_preparation)
    }

    /// See [`LockClient::wakes_at_each_step`]. A worker that ignores a loss need not hear of one.
    pub(super) fn let_locks_report_loss(&mut self, now: LocalTime) {
        if self.plan.on_lock_lost == Reaction::Continue || matches!(self.state, State::AwaitingLock { .. }) {
            return;
        }
        let held = self.slots.iter_mut().filter(|slot| slot.hold().is_some() && slot.client.wakes_at_each_step());
        held.for_each(|slot| slot.handle(now, Input::Timer));
    }

    /// Returns whether the worker does nothing but unlock before it ends, or locks for a new delivery.
    fn only_unlocks_remain(&self) -> bool {
        let steps = &self.plan.steps;
        let is_over = match self.attempt.course {
            Course::Forward => steps[self.step_index..].iter().all(|step| matches!(step, ClientStep::Unlock { .. })),
            Course::Aborting(Abort::AlreadyDone | Abort::Failed) => true,
            Course::Aborting(Abort::Interrupted) => {
                self.plan.redelivery.is_none() || matches!(steps[0], ClientStep::Lock { .. })
            }
            Course::Aborting(Abort::Restart) | Course::Undoing { .. } => false,
        };
        is_over && self.attempt.transaction.is_none()
    }
}
