//! Scripts that write after a test. They show what the server really had, and so overrule the model.

use std::sync::Arc;

use locklab_history::Phase;

use super::{Gaps, Tracker};
use crate::count::Count;
use crate::family::Family;
use crate::hold::{Hold, MARGIN, Start};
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
}
