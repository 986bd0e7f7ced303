//! Attempts to get the key, and scripts whose test failed. The log has no replies, so their outcome is inferred.

use std::sync::Arc;

use locklab_history::Phase;

use super::{Gaps, MARGIN, Tracker};
use crate::family::{Count, Family};
use crate::hold::{Change, Hold};
use crate::request::Request;

impl Tracker {
    /// Handles a write that succeeds only if the key is free.
    pub(super) fn attempt(&mut self, request: &Arc<Request>, gaps: Gaps, family: &mut Family) {
        let Some(mut candidate) = Hold::begin(&self.key, request) else { return };
        let Some(holder) = &mut self.holder else {
            candidate.is_doubtful = self.may_have_failed(&candidate, gaps);
            return self.grant(candidate, family);
        };
        family.count(Count::Refused);
        // The rest of a script runs even if its conditional write fails.
        let step = holder.apply(request);
        if step.change == Change::Replaced {
            family.count(Count::Overwritten);
        }
        let has_same_value = holder.token == candidate.token;
        let is_same_client = has_same_value && (candidate.has_unique_token() || holder.shares_connection(request));
        let is_holder_unproven = holder.is_doubtful && holder.later_steps().is_empty();
        if is_same_client && is_holder_unproven {
            // A client that tries again has not got the lock.
            self.holder = Some(Hold { asked: holder.asked, is_doubtful: true, ..candidate });
            return;
        }
        if has_same_value && !candidate.has_unique_token() {
            family.count(Count::SharedValue);
        }
        self.waiters.add(request);
    }

    /// Returns whether the server may have refused the attempt of `hold`, although the key is free in the model.
    fn may_have_failed(&self, hold: &Hold, gaps: Gaps) -> bool {
        let at = hold.acquire().at;
        let is_near_expiry = self.lapses.last().is_some_and(|lapse| at <= lapse.ended + MARGIN);
        // A lease from before the log has expired after one TTL, unless its holder renews it with a token.
        let may_have_old_lease = hold.has_unique_token() || hold.ttl.is_none_or(|ttl| at < gaps.start + ttl);
        (!self.is_state_known && may_have_old_lease) || is_near_expiry
    }

    /// Handles a script that read the key and left it alone: a refused attempt, or a failed owner check.
    pub(super) fn refused_script(&mut self, request: &Arc<Request>, family: &mut Family) {
        let shape = request.shape();
        let phase = family.phase(&shape);
        let is_renewal_or_release = phase.is_some();
        if !is_renewal_or_release && self.was_acquired_with(&shape) {
            family.count(Count::Refused);
            return self.waiters.add(request);
        }
        let names_former_holder = self.lapses.iter().any(|lapse| request.presents(&lapse.hold.token));
        // The holder's own renewal or release has failed, so the server no longer had its lease.
        if self.names_holder(request) && is_renewal_or_release && !names_former_holder {
            self.end_early(request.at, family);
        }
        if let Some(sender) = self.former_holder(request, family)
            && request.presents(&self.lapses[sender.index].hold.token)
        {
            let step = Hold::observe(None, &self.key, request, phase.unwrap_or(Phase::Check));
            self.come_back(sender, step, family);
        }
    }

    /// Returns whether the holder or a former one got the lock with a request of this shape.
    fn was_acquired_with(&self, shape: &str) -> bool {
        let former = self.lapses.iter().map(|lapse| &lapse.hold);
        self.holder.iter().chain(former).any(|hold| hold.acquire().shape() == shape)
    }
}
