//! Calls the lock clients, and follows their events into and out of critical sections.
//!
//! A *hold* is one stay in a critical section; each client numbers its own from 1. It is what the application believes,
//! and not what the server has granted. In `lock, lock, unlock, unlock` there is one hold, from the reply to the first
//! `lock` to the start of the last `unlock`, even if the lease expires in between.

use locklab_history::time::{LocalTime, Span, add_span};
use locklab_history::{ClientEvent, ClientStep, LeaveReason, LockEvent, Mode, Token};
use locklab_locks::{Input, LockClient};

use super::attempt::{Abort, Course};
use super::slot::{Cancellation, Standing};
use super::worker::{State, Worker};
use super::{Reaction, WorkerOutput};

impl<L: LockClient> Worker<L> {
    /// Starts a lock operation, which is cancelled unless it completes within `cancel`.
    pub(super) fn call_lock(&mut self, slot: usize, now: LocalTime, input: Input, cancel: Option<Span>) {
        self.state = State::AwaitingLock { slot, cancel_at: cancel.map(|after| add_span(now.monotonic, after)) };
        self.slots[slot].handle(now, input);
        if cancel == Some(Span::ZERO) {
            self.slots[slot].cancel(now, Cancellation::BeforeSending);
        }
    }

    pub(super) fn release(&mut self, slot: usize, now: LocalTime, cancel: Option<Span>) {
        // Only the outermost release of a reentrant lock ends the critical section.
        if self.slots[slot].depth <= 1 {
            self.leave(slot, LeaveReason::Releasing);
        }
        self.call_lock(slot, now, Input::Release, cancel);
    }

    pub(super) fn on_lock_event(&mut self, slot: usize, event: &LockEvent, now: LocalTime) {
        match event {
            LockEvent::Acquired { token, .. } => self.on_acquired(slot, token.clone()),
            LockEvent::Reentered { count } => {
                self.slots[slot].depth = *count;
                self.next_step();
            }
            LockEvent::AcquireFailed { reason } => self.on_acquire_failed(slot, reason.is_refusal(), now),
            LockEvent::OwnershipChecked { is_owner } => self.on_checked(slot, *is_owner),
            LockEvent::Renewed { .. } => self.end_extend_step(slot),
            LockEvent::RenewFailed { .. } => self.on_renew_failed(slot),
            LockEvent::Lost => self.on_lost(slot),
            LockEvent::ReleasedNested { .. } => self.end_release(slot, now),
            LockEvent::Released => {
                self.commit_lock_transaction();
                self.end_release(slot, now);
            }
            LockEvent::ReleaseFailed { .. } => {
                self.lose_lock_transaction();
                self.end_release(slot, now);
            }
            LockEvent::Acquiring | LockEvent::ValidityChecked | LockEvent::InvalidValue(_) | LockEvent::Releasing => {}
        }
    }

    fn on_acquired(&mut self, slot: usize, fencing_token: Option<Token>) {
        self.slots[slot].token = fencing_token;
        if self.plan.shares_token
            && let Some(token) = self.slots[slot].client.owner_token()
        {
            self.outputs.push_back(WorkerOutput::ShareToken { lock: self.slots[slot].lock, token });
        }
        self.slots[slot].standing = Standing::Inside { hold: self.enter(slot) };
        self.next_step();
    }

    fn on_acquire_failed(&mut self, slot: usize, is_busy: bool, now: LocalTime) {
        let reaction = if is_busy { self.plan.on_acquire_failure } else { self.plan.on_acquire_error };
        // A failed nested acquire leaves the outer hold as it is.
        if self.slots[slot].hold().is_none() {
            self.slots[slot].standing = match reaction {
                Reaction::Continue => Standing::InsideWithoutLock { hold: self.enter(slot) },
                Reaction::Unlock => Standing::OwesUnlock,
                Reaction::Stop | Reaction::Requeue | Reaction::Retry | Reaction::Restart => Standing::Outside,
            };
        }
        if self.plan.transaction_holds_lock {
            if is_busy {
                self.follow_refusal();
            } else if reaction.is_retry() && self.attempt.transaction.is_some() {
                // The error has aborted the transaction, so it is not enough to repeat this step.
                return self.abandon_transaction(Abort::Restart);
            }
        }
        // A busy try-lock is an answer, unless an earlier delivery may have left work undone.
        let is_answer = is_busy && self.plan.wait == Some(Span::ZERO) && self.progress.delivery == 1;
        let is_final = is_answer && reaction != Reaction::Requeue;
        self.react(reaction, if is_final { Abort::Failed } else { Abort::Interrupted }, now);
    }

    fn on_checked(&mut self, slot: usize, is_owner: bool) {
        if !self.is_awaiting(slot) {
            return;
        }
        if is_owner { self.next_step() } else { self.stop_without_unlock(slot) }
    }

    /// A failed renewal does not prove that the lock is gone, so a worker that stops for it still unlocks.
    fn on_renew_failed(&mut self, slot: usize) {
        if self.plan.on_lock_lost != Reaction::Continue && self.is_extending(slot) {
            self.abort(Abort::Interrupted);
        } else {
            self.end_extend_step(slot);
        }
    }

    fn on_lost(&mut self, slot: usize) {
        if self.plan.on_lock_lost != Reaction::Continue && self.slots[slot].hold().is_some() {
            self.stop_without_unlock(slot);
        } else {
            self.end_extend_step(slot);
        }
    }

    fn stop_without_unlock(&mut self, slot: usize) {
        self.leave(slot, LeaveReason::Aborted);
        self.abort(Abort::Interrupted);
    }

    /// Goes on if an `extend` step was waiting for this renewal. A watchdog's renewals complete no step.
    fn end_extend_step(&mut self, slot: usize) {
        if self.is_extending(slot) {
            self.next_step();
        }
    }

    fn end_release(&mut self, slot: usize, now: LocalTime) {
        self.slots[slot].depth = self.slots[slot].depth.saturating_sub(1);
        let (lock, mode) = (self.slots[slot].lock, self.slots[slot].mode);
        if mode == Mode::Shared
            && let Some(exclusive) = self.slots.iter_mut().find(|other| other.lock == lock && other.mode != mode)
        {
            exclusive.handle(now, Input::SharedUnlocked);
        }
        self.next_step();
    }

    /// Goes one level deeper into the critical section, and returns the number of the hold, which may be new.
    fn enter(&mut self, slot: usize) -> u32 {
        let slot = &mut self.slots[slot];
        slot.depth = match slot.standing {
            Standing::Outside | Standing::Inside { .. } => slot.depth + 1,
            // An earlier entry without the lock does not count towards the reentrancy depth.
            Standing::InsideWithoutLock { .. } | Standing::OwesUnlock => 1,
        };
        if let Some(hold) = slot.hold() {
            return hold;
        }
        self.holds += 1;
        let entered = ClientEvent::Entered { lock: slot.lock, hold: self.holds, mode: slot.mode };
        self.emit(entered);
        self.holds
    }

    /// Ends the hold, if there is one. No unlock is due afterwards.
    pub(super) fn leave(&mut self, slot: usize, reason: LeaveReason) {
        if let Some(hold) = self.slots[slot].hold() {
            self.slots[slot].depth = 0;
            self.emit(ClientEvent::Left { lock: self.slots[slot].lock, hold, reason });
        }
        self.slots[slot].standing = Standing::Outside;
    }

    fn is_awaiting(&self, slot: usize) -> bool {
        matches!(self.state, State::AwaitingLock { slot: awaited, .. } if awaited == slot)
    }

    fn is_extending(&self, slot: usize) -> bool {
        self.is_awaiting(slot)
            && self.attempt.course == Course::Forward
            && matches!(self.current_step(), ClientStep::Extend { .. })
    }
}
