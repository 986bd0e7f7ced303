//! Writes to the key: who sent them, and what they do to the lease.

use std::sync::Arc;

use locklab_history::Phase;
use locklab_history::time::Time;
use locklab_servers::redis::Value;

use super::former::FormerHolder;
use super::{Gaps, Tracker};
use crate::count::Count;
use crate::family::Family;
use crate::hold::{Change, Hold, MARGIN, Start, Step};
use crate::lapse::{Basis, Ending, Lapse};
use crate::request::Request;

impl Tracker {
    /// Handles a script whose test passed. Its sender held the lock, or has now got it.
    pub(super) fn checked_write(&mut self, request: &Arc<Request>, gaps: Gaps, family: &mut Family) {
        if self.names_holder(request) {
            // A former holder may have used the same value, so the sender still has to be identified.
            self.attribute_write(request, family);
        } else if let Some(hold) = self.take_continued_hold(request) {
            self.reinstate(hold, request, family);
        } else if let Some(hold) = Hold::begin(&self.entry, request) {
            self.checked_acquire(hold, gaps, family);
        } else if let Some(hold) = self.waiters.promote(&self.entry, request) {
            self.reinstate(hold, request, family);
        } else if request.token().is_some() {
            self.unseen_holder(request, family);
        } else if request.lacks_call() {
            self.own_write(request, family);
        } else {
            self.attribute_write(request, family);
        }
    }

    /// Handles a script that has stored a new token after its test.
    fn checked_acquire(&mut self, mut hold: Hold, gaps: Gaps, family: &mut Family) {
        let now = hold.acquire().at;
        if let Some(holder) = &self.holder
            && holder.is_in_collection
            && !holder.is_unobserved
            && holder.expires_at.is_none_or(|end| end > now + MARGIN)
        {
            family.count(Count::SecondOwners);
        }
        self.settle_reads_before(hold.acquire(), family);
        let follows_release = self.holder.is_none() && self.last_release.is_some();
        if !follows_release {
            self.end_early(now, family);
        }
        if !self.is_state_known && (self.has_had_holder || gaps.may_hide_start_of(&hold)) {
            hold.start = Start::Ambiguous;
        }
        self.grant(hold, family);
    }

    /// Handles the renewal or release of a holder from before the log, who must have refused the doubtful attempts.
    fn unseen_holder(&mut self, request: &Arc<Request>, family: &mut Family) {
        if self.holder.as_ref().is_some_and(|hold| hold.is_doubtful) {
            family.count(Count::Refused);
        }
        self.discard_doubtful(family);
        self.overrule(family);
        if let Some(hold) = Hold::inherit(&self.entry, request) {
            family.add_purpose(request.shape(), Phase::Renew);
            self.set_holder(hold);
        }
    }

    /// Takes the former hold whose token `request` presents, unless the request is a new acquire with that token.
    fn take_continued_hold(&mut self, request: &Arc<Request>) -> Option<Hold> {
        let index = self
            .lapses
            .iter()
            .rposition(|lapse| request.presents(&lapse.hold.token) && !lapse.hold.is_acquired_again_by(request))?;
        Some(self.lapses.remove(index).hold)
    }

    /// Makes `hold` the holder in place of the model's, because its `request` has succeeded.
    fn reinstate(&mut self, hold: Hold, request: &Arc<Request>, family: &mut Family) {
        let is_later_attempt =
            |rival: &mut Hold| rival.later_steps().is_empty() && rival.acquire().line > hold.last().line;
        if self.holder.take_if(is_later_attempt).is_some() {
            family.count(Count::Refused);
        }
        self.overrule(family);
        self.set_holder(hold);
        self.own_write(request, family);
    }

    /// Decides whether the holder or a former holder sent a write, and applies it.
    pub(super) fn attribute_write(&mut self, request: &Arc<Request>, family: &mut Family) {
        match self.former_holder(request, family) {
            None => self.own_write(request, family),
            // A write that would have left its lease alone, such as that of another member, is not the former holder's.
            Some(sender) if self.lapses[sender.index].hold.try_out(request).change == Change::None => {}
            Some(sender) if self.may_still_be_valid(&self.lapses[sender.index], request.at) => {
                self.holder = Some(self.lapses.remove(sender.index).hold);
                self.own_write(request, family);
            }
            Some(sender) => self.late_write(sender, request, family),
        }
    }

    /// Returns whether a lease has only just expired in the model, and nobody has taken the key since.
    fn may_still_be_valid(&self, lapse: &Lapse, now: Time) -> bool {
        let has_successor = self.holder.is_some() || lapse.has_rival();
        !has_successor && lapse.ending == Ending::Expired && now <= lapse.ended + MARGIN
    }

    /// Applies a former holder's write, which hits the current holder's lease if there is one.
    fn late_write(&mut self, sender: FormerHolder, request: &Arc<Request>, family: &mut Family) {
        // What the request would have done to its own lease tells its purpose.
        let phase = self.lapses[sender.index].hold.try_out(request).phase;
        if let Some(check) = self.take_check(request) {
            self.lapses[sender.index].hold.add(Step { phase, ..check });
        } else if phase == Phase::Release
            && let Some(release) = self.take_unordered_release(sender, request, family)
        {
            return self.come_back(sender, release, family);
        }
        let step = match &mut self.holder {
            Some(victim) => Step { phase, ..victim.apply(request) },
            None => Hold::observe(None, &self.entry, request, phase),
        };
        let change = step.change;
        if let Some(victim) = &self.holder
            && change != Change::None
        {
            self.lapses[sender.index].set_victim(victim.clone());
        }
        self.come_back(sender, step, family);
        if matches!(change, Change::Deleted | Change::Replaced) {
            self.lapse(request.at, Ending::Removed, family);
        }
        if phase != Phase::Release {
            // Unlike a release, this write may have left a value that the model does not have.
            self.is_state_known = false;
        }
    }

    /// Takes the last release, if it was the successor's in the model but may as well have been that of `sender`.
    fn take_unordered_release(
        &mut self,
        sender: FormerHolder,
        request: &Arc<Request>,
        family: &Family,
    ) -> Option<Step> {
        let lapse = &mut self.lapses[sender.index];
        let follows_successor = lapse.rivals.first()?.last().line == self.last_release.as_ref()?.line;
        let is_anonymous = !lapse.has_come_back() && !request.presents(&lapse.hold.token);
        let is_pooled = !family.may_trust(Basis::Connection);
        if follows_successor && is_anonymous { lapse.take_first_release(request, is_pooled) } else { None }
    }

    /// Applies a write that no former holder sent. Without the token, it may still be a third client's: a shortening
    /// or a removal is then remembered, and judged when the hold is added to the statistics.
    fn own_write(&mut self, request: &Arc<Request>, family: &mut Family) {
        let check = self.take_check(request);
        let Some(hold) = &mut self.holder else { return self.write_to_free_key(request, family) };
        let has_token = hold.has_unique_token() || family.has_tokens();
        let omits_token = has_token && !request.lacks_call() && !request.presents(&hold.token);
        if omits_token && may_be_foreign_shortening(request, hold, check.is_some(), family) {
            return hold.shorten(request);
        }
        let if_cleared = omits_token.then(|| Lapse::cleared(hold.clone(), request));
        let left = hold.expires_at.map(|end| end.since(request.at));
        let mut step = hold.apply(request);
        let change = step.change;
        match change {
            Change::None => return,
            Change::Replaced => {
                family.count(Count::Overwritten);
                self.holder = None;
                self.is_state_known = false;
                return;
            }
            Change::Expiry(_) | Change::Deleted => hold.shortening = None,
        }
        let shape = request.shape();
        step.phase = purpose(&step, &shape, hold, family);
        family.add_step(hold, &step, shape, left, check.as_ref());
        // A request that compares the token needs no separate owner check.
        if let Some(check) = check.filter(|_| !hold.is_compared_by(request)) {
            hold.add(Step { phase: step.phase, ..check });
        }
        hold.add(step);
        self.confirm_doubtful(family);
        if change == Change::Deleted {
            self.end_with_removal(request, if_cleared, family);
        }
    }

    /// Ends the lease that `request` has removed. `if_cleared` is its lapse, if the sender may be a third client.
    fn end_with_removal(&mut self, request: &Request, if_cleared: Option<Lapse>, family: &mut Family) {
        if self.names_holder(request) {
            self.last_token = self.holder.as_ref().map(|hold| hold.token.clone());
        }
        if self.is_from_visitor(request) {
            family.count(Count::RemovedByRival);
        }
        match if_cleared {
            Some(lapse) => self.presume_release(lapse, family),
            None => self.release(family),
        }
    }

    /// Handles an unconditional write to a key that nobody holds.
    fn write_to_free_key(&mut self, request: &Arc<Request>, family: &mut Family) {
        if let Some(hold) = Hold::assigned(&self.entry, request) {
            return self.grant(hold, family);
        }
        if !self.is_state_known
            && self.lapses.is_empty()
            && let Some(hold) = Hold::inherit(&self.entry, request)
        {
            return self.set_holder(hold);
        }
        // A command for the whole key has reached a member that it does not concern.
        if self.entry.member.is_some() && request.calls_on(&self.entry).all(|call| call.syntax.members.is_empty()) {
            return;
        }
        self.last_release = None;
        let stores_value = Hold::begin(&self.entry, request).is_some();
        self.is_state_known = !stores_value;
        family.count(if stores_value { Count::Overwritten } else { Count::ChangesWithoutHolder });
    }
}

/// Returns whether a request without the token brings the expiry forward, and nothing shows it to be the holder's.
fn may_be_foreign_shortening(request: &Arc<Request>, hold: &Hold, has_check: bool, family: &Family) -> bool {
    if hold.shares_connection(request) {
        return false;
    }
    let trial = hold.try_out(request);
    let shortens = matches!(trial.change, Change::Expiry(Some(end)) if Some(end) < hold.expires_at);
    // A lock without a compare-and-delete script may work like this.
    let looks_like_holder = (has_check || trial.phase == Phase::Release) && !family.has(Count::TokenReleases);
    shortens && !looks_like_holder
}

/// Returns the operation that a holder's step belongs to. With a reentrant lock, the step's effect does not tell.
fn purpose(step: &Step, shape: &str, hold: &Hold, family: &Family) -> Phase {
    // The release of a nested acquire can renew the lease.
    if step.request.is_script && family.phase(shape) == Some(Phase::Release) {
        return Phase::Release;
    }
    let has_hold_count = hold.is_in_collection && matches!(hold.store.value(), Some(Value::Hash(_)));
    let is_nested_acquire = step.phase == Phase::Renew && has_hold_count && hold.may_be_acquired_with(shape);
    if is_nested_acquire { Phase::Acquire } else { step.phase }
}
