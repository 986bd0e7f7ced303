//! Attempts to get the key, and scripts whose test failed. The log has no replies, so their outcome is inferred.

use std::sync::Arc;

use locklab_history::Phase;

use super::{Gaps, Tracker};
use crate::count::Count;
use crate::family::Family;
use crate::hold::{Change, Hold, MARGIN, Start, Step};
use crate::lapse::Ending;
use crate::request::Request;
use crate::syntax::Verb;

impl Tracker {
    /// Handles a write that succeeds only if the key is free.
    pub(super) fn attempt(&mut self, request: &Arc<Request>, gaps: Gaps, family: &mut Family) {
        let Some(mut candidate) = Hold::begin(&self.entry, request) else { return };
        if self.renews_after_attempt(request) {
            return self.attribute_write(request, family);
        }
        family.count(Count::ConditionalWrites);
        self.settle_reads_before(request, family);
        let Some(holder) = &mut self.holder else {
            if self.last_release.as_ref().and_then(|release| release.vacant_until).is_some_and(|end| request.at < end) {
                return;
            }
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
        family.count(refusal_count(holder, request));
        if !has_same_value && request.may_be_token(&candidate.token) {
            family.count(Count::RefusedWithOtherToken);
        }
        let is_same_client = has_same_value && (candidate.has_unique_token() || holder.shares_connection(request));
        let is_holder_unproven = holder.is_doubtful && holder.later_steps().is_empty();
        if is_same_client && is_holder_unproven {
            // A client that tries again has not got the lock.
            self.holder = Some(Hold { asked: holder.asked, is_doubtful: true, ..candidate });
            return;
        }
        if has_same_value && !candidate.has_unique_token() {
            family.count(Count::RefusedWithSameValue);
        }
        self.waiters.add(request, request.token().filter(|_| !has_same_value), family);
        self.settle_on_attempt(request, family);
    }

    /// Returns whether a script has found its own token in the way of its conditional write, and renewed the lease.
    fn renews_after_attempt(&self, request: &Arc<Request>) -> bool {
        self.names_holder(request)
            && request.calls_on(&self.entry).any(|call| call.syntax.verb == Verb::Read)
            && self.holder.as_ref().is_some_and(|hold| hold.try_out(request).phase == Phase::Renew)
    }

    /// Handles a write without a test of its own. It is an acquire if its sender has found the entry free.
    pub(super) fn blind_write(&mut self, request: &Arc<Request>, family: &mut Family) {
        // A watched write succeeds only if nobody came in between. An update such as `INCR` stores no token.
        if !request.is_script
            && (self.holder.is_none() || (family.acquires_by_reading() && !request.is_in_transaction))
            && let Some(hold) = Hold::begin(&self.entry, request)
            && (hold.token.is_empty() || request.presents(&hold.token))
            && let Some(test) = self.take_test(request)
        {
            family.count(Count::ReadThenWriteAcquires);
            self.reuse_connection(request);
            self.lapse(request.at, Ending::Overtaken, family);
            return self.grant(Hold { test: Some(Step { phase: Phase::Acquire, ..test }), ..hold }, family);
        }
        self.attribute_write(request, family);
    }

    /// Returns whether the server may have refused the attempt of `hold`, although the key is free in the model.
    fn may_have_failed(&self, hold: &Hold, gaps: Gaps) -> bool {
        let at = hold.acquire().at;
        let is_near_expiry = self.lapses.last().is_some_and(|lapse| at <= lapse.ended + MARGIN);
        // A lease from before the log has expired after one TTL, unless its holder renews it with a token.
        let may_have_old_lease = hold.has_unique_token() || hold.ttl.is_none_or(|ttl| at < gaps.start + ttl);
        (!self.is_state_known && may_have_old_lease) || is_near_expiry
    }

    /// Handles a request that tested the entry and left it alone: a refused attempt, or a failed owner check.
    pub(super) fn failed_test(&mut self, request: &Arc<Request>, family: &mut Family) {
        let shape = request.shape();
        let phase = family.phase(&shape);
        let is_renewal_or_release = phase.is_some();
        let names_former_holder = self.names_former_holder(request);
        // One script can both acquire and renew.
        let is_late_operation = names_former_holder && !family.acquires_with(&shape);
        let is_own_operation = is_renewal_or_release && (is_late_operation || self.names_holder(request));
        if !is_own_operation && self.is_attempt(request, &shape, family) {
            family.count(Count::Refused);
            if let Some(holder) = &self.holder {
                family.count(refusal_count(holder, request));
            }
            self.settle_on_attempt(request, family);
            return self.waiters.add(request, request.token(), family);
        }
        // The holder's own renewal or release has failed, so the server no longer had its lease.
        if self.names_holder(request) && is_renewal_or_release && !names_former_holder {
            self.end_early(request.at, family);
        }
        if let Some(sender) = self.former_holder(request, family)
            && request.presents(&self.lapses[sender.index].hold.token)
        {
            let step = Hold::observe(None, &self.entry, request, phase.unwrap_or(Phase::Check));
            self.come_back(sender, step, family);
        } else if !self.names_holder(request) && self.is_stranger(request) {
            family.count(Count::UnknownTokens);
        } else if !self.names_holder(request) && self.holder.as_ref().is_some_and(|hold| hold.start == Start::Unseen) {
            // If this token gets the lock later, the request was an attempt.
            self.waiters.add(request, request.token(), family);
        }
    }

    /// Returns whether a request has a token that is neither a waiter's nor that of a release which is repeated.
    fn is_stranger(&self, request: &Request) -> bool {
        let is_repeated = self.last_token.as_ref().is_some_and(|token| request.presents(token));
        // Until the log has shown an acquire, a refused attempt can look the same.
        let knows_acquire = self.holder.as_ref().is_some_and(|hold| hold.start == Start::Seen);
        knows_acquire && request.token().is_some() && !is_repeated && !self.waiters.has_token_of(request)
    }

    /// Returns whether a script that changed nothing was meant to acquire the lock.
    fn is_attempt(&self, request: &Request, shape: &str, family: &Family) -> bool {
        let mut holds = self.holder.iter().chain(self.lapses.iter().map(|lapse| &lapse.hold));
        if family.acquires_with(shape) || holds.any(|hold| hold.may_be_acquired_with(shape)) {
            return true;
        }
        // While a leader from before the log has the lock, no attempt succeeds and shows what an acquire looks like.
        let has_old_holder = self.holder.as_ref().is_some_and(|hold| hold.start == Start::Unseen);
        let is_stranger =
            request.token().is_some() && !self.names_holder(request) && !self.names_former_holder(request);
        has_old_holder && is_stranger && family.phase(shape).is_none()
    }
}

/// Returns what a refused attempt counts as, by its connection.
fn refusal_count(holder: &Hold, attempt: &Request) -> Count {
    if holder.shares_connection(attempt) { Count::RefusedOnHolderConnection } else { Count::FoundHeldByOther }
}
