//! Scripts that read the key and then write it. The write proves that the script's condition was true on the real
//! server, so it corrects our *model* of Redis, which only infers replies and expiries, where the two disagree.
//!
//! Each [former holder](crate::lapse::Lapse) is listed in `lapses`. A [hold](crate::hold::Hold) is *doubtful* if the
//! real server may have refused its acquire. The [`Family`] counts events for all similar keys.

use std::sync::Arc;

use locklab_history::Phase;

use super::{Gaps, Tracker};
use crate::count::Count;
use crate::family::Family;
use crate::hold::{EXPIRY_ERROR, Hold, Start};
use crate::request::Request;

impl Tracker {
    /// Handles a script whose condition was true. Its sender held the lock, or has now got it.
    pub(super) fn checked_write(&mut self, request: &Arc<Request>, gaps: Gaps, family: &mut Family) {
        if self.has_holder_token(request) {
            // A former holder may have used the same value, so the sender still has to be identified.
            self.attribute_write(request, family);
        } else if let Some(hold) = self.take_continued_hold(request) {
            // A lease that has ended in the model was still valid.
            self.reinstate(hold, request, family);
        } else if let Some(hold) = Hold::from_acquire(&self.entry, request) {
            self.checked_acquire(hold, gaps, family);
        } else if let Some(hold) = self.waiters.promote(&self.entry, request) {
            // An attempt that the model refused had succeeded.
            self.reinstate(hold, request, family);
        } else if request.token().is_some() {
            self.write_by_unknown_holder(request, family);
        } else if request.lacks_eval_line() {
            // The log lacks the script's arguments, but only the holder can have passed its check.
            self.holder_write(request, family);
        } else {
            self.attribute_write(request, family);
        }
    }

    /// Handles a script that has stored a new token, and so has acquired the lock.
    fn checked_acquire(&mut self, mut hold: Hold, gaps: Gaps, family: &mut Family) {
        let now = hold.acquire().at;
        // A collection that gets another member while the holder's lease is surely valid is a semaphore or the like.
        if let Some(holder) = &self.holder
            && holder.is_in_collection
            && !holder.is_unobserved
            && holder.expires_at.is_none_or(|end| end > now + EXPIRY_ERROR)
        {
            family.count(Count::SecondOwners);
        }
        self.classify_reads_before(hold.acquire(), family);
        let follows_release = self.holder.is_none() && self.last_release.is_some();
        if !follows_release {
            // No release explains why the key was free. This ends the model's lease, or allows for an unknown holder.
            self.end_early(now, family);
        }
        // A renewal can run the same commands as an acquire. The script may be an unknown holder's renewal if the model
        // has lost track of an earlier holder, or if the real acquire may be in a gap of the log.
        if self.may_have_unknown_holder && (self.has_had_holder || gaps.may_hide_start_of(&hold)) {
            hold.start = Start::Ambiguous;
        }
        self.grant(hold, family);
    }

    /// Handles a renewal or release by a holder whose acquire is not in the log.
    fn write_by_unknown_holder(&mut self, request: &Arc<Request>, family: &mut Family) {
        // That client had the lock all along, so the acquires of all doubtful holds were refused.
        if self.holder.as_ref().is_some_and(|hold| hold.is_doubtful) {
            family.count(Count::Refused);
        }
        self.discard_doubtful_lapses(family);
        self.discard_holder(family);
        if let Some(hold) = Hold::from_renewal(&self.entry, request) {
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

    /// Makes `hold` the holder in place of the model's holder, because the success of `request` proves its lease.
    fn reinstate(&mut self, hold: Hold, request: &Arc<Request>, family: &mut Family) {
        // If the model's holder has only sent an attempt, and later than `hold` did, that attempt was refused.
        let is_later_attempt =
            |rival: &mut Hold| rival.later_steps().is_empty() && rival.acquire().line > hold.last().line;
        if self.holder.take_if(is_later_attempt).is_some() {
            family.count(Count::Refused);
        }
        self.discard_holder(family);
        self.set_holder(hold);
        self.holder_write(request, family);
    }
}
