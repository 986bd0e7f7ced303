//! Writes to the key: who sent them, and what they do to the current [`Hold`], which is one client's use of the lock.
//!
//! A *former holder* is a client whose lease ended before its release, and a [`Lapse`] records it. Its writes are
//! handled in `late`, and writes without the holder's token in `presumed`. The [`Family`] of similar keys counts them.

use std::sync::Arc;

use locklab_history::Phase;
use locklab_history::time::{Span, Time};
use locklab_servers::redis::RedisValue;

use super::Tracker;
use crate::count::Count;
use crate::family::Family;
use crate::hold::{Change, EXPIRY_ERROR, Hold, Step};
use crate::lapse::{Ending, Lapse};
use crate::request::Request;

impl Tracker {
    /// Decides whether the holder or a former holder sent a write, and applies it.
    pub(super) fn attribute_write(&mut self, request: &Arc<Request>, family: &mut Family) {
        match self.former_holder(request, family) {
            None => self.holder_write(request, family),
            // Ignore a write that would not have changed the former holder's lease, such as one to another hash field.
            Some(sender) if self.lapses[sender.index].hold.dry_run(request).change == Change::None => {}
            Some(sender) if self.may_still_be_valid(&self.lapses[sender.index], request.at) => {
                self.holder = Some(self.lapses.remove(sender.index).hold);
                self.holder_write(request, family);
            }
            Some(sender) => self.late_write(sender, request, family),
        }
    }

    /// Returns whether a lease has only just expired in the model, and nobody has taken the key since.
    fn may_still_be_valid(&self, lapse: &Lapse, now: Time) -> bool {
        let has_successor = self.holder.is_some() || lapse.has_rival();
        !has_successor && lapse.ending == Ending::Expired && now <= lapse.ended + EXPIRY_ERROR
    }

    /// Applies a write that no former holder sent.
    pub(super) fn holder_write(&mut self, request: &Arc<Request>, family: &mut Family) {
        let check = self.take_owner_check(request);
        let Some(hold) = &self.holder else { return self.write_to_free_key(request, family) };
        if omits_token(request, hold, family) {
            return self.write_without_token(request, check, family);
        }
        if self.apply_as_holder(request, check, family) == Change::Deleted {
            self.release(family);
        }
    }

    /// Applies a write as the holder's. `check` is the read of the owner before it. The caller ends a deleted lease.
    pub(super) fn apply_as_holder(
        &mut self,
        request: &Arc<Request>,
        check: Option<Step>,
        family: &mut Family,
    ) -> Change {
        let hold = self.holder.as_mut().expect("the key has a holder");
        let left = hold.expires_at.map(|end| end.since(request.at));
        let step = hold.apply(request);
        let change = step.change;
        match change {
            Change::None => {}
            Change::Replaced => {
                family.count(Count::Overwritten);
                self.holder = None;
                self.is_state_known = false;
            }
            Change::Expiry(_) | Change::Deleted => {
                record_step(hold, step, check, left, family);
                self.confirm_doubtful(family);
            }
        }
        if change == Change::Deleted {
            self.note_remover(request, family);
        }
        change
    }

    /// Remembers the token with which `request` removes the lease. Counts it if its sender had found the key taken.
    fn note_remover(&mut self, request: &Request, family: &mut Family) {
        if self.has_holder_token(request) {
            self.last_token = self.holder.as_ref().map(|hold| hold.token.clone());
        }
        if self.is_from_rival(request) {
            family.count(Count::RemovedByRival);
        }
    }

    /// Handles an unconditional write to a key that nobody holds.
    fn write_to_free_key(&mut self, request: &Arc<Request>, family: &mut Family) {
        if let Some(hold) = Hold::from_blind_write(&self.entry, request) {
            return self.grant(hold, family);
        }
        if !self.is_state_known
            && self.lapses.is_empty()
            && let Some(hold) = Hold::from_renewal(&self.entry, request)
        {
            return self.set_holder(hold);
        }
        // The lock is one member of the key, so a command for the whole key, such as `EXPIRE`, says nothing about it.
        if self.entry.member.is_some() && request.calls_on(&self.entry).all(|call| call.syntax.members.is_empty()) {
            return;
        }
        self.last_release = None;
        let stores_value = Hold::from_acquire(&self.entry, request).is_some();
        self.is_state_known = !stores_value;
        family.count(if stores_value { Count::Overwritten } else { Count::ChangesWithoutHolder });
    }
}

/// Returns whether the holder has a token, and the log shows that `request` lacks it.
fn omits_token(request: &Request, hold: &Hold, family: &Family) -> bool {
    let has_token = hold.has_unique_token() || family.has_tokens();
    has_token && !request.lacks_eval_line() && !request.presents(&hold.token)
}

/// Adds a step to the hold and to the statistics. `left` is what remained of the lease before it.
fn record_step(hold: &mut Hold, mut step: Step, check: Option<Step>, left: Option<Span>, family: &mut Family) {
    let shape = step.request.shape();
    step.phase = purpose(&step, &shape, hold, family);
    family.add_step(hold, &step, shape, left, check.as_ref());
    // A request that compares the token needs no separate owner check.
    if let Some(check) = check
        && !hold.is_compared_by(&step.request)
    {
        hold.add(Step { phase: step.phase, ..check });
    }
    hold.add(step);
    hold.shortening = None;
}

/// Returns the operation that a holder's step belongs to. With a reentrant lock, its effect can mislead.
fn purpose(step: &Step, shape: &str, hold: &Hold, family: &Family) -> Phase {
    // An inner release only extends the lease, so recognize its script by the digest, which is its `shape`.
    if step.request.is_script && family.phase(shape) == Some(Phase::Release) {
        return Phase::Release;
    }
    let has_hold_count = hold.is_in_collection && matches!(hold.store.value(), Some(RedisValue::Hash(_)));
    let is_nested_acquire = step.phase == Phase::Renew && has_hold_count && hold.may_be_acquired_with(shape);
    if is_nested_acquire { Phase::Acquire } else { step.phase }
}
