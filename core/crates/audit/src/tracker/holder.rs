//! How the current lease begins and ends.

use std::sync::Arc;

use locklab_history::time::Time;

use super::{Release, Tracker};
use crate::count::Count;
use crate::family::Family;
use crate::hold::{Hold, MARGIN, Start};
use crate::lapse::{Ending, Lapse};
use crate::request::Request;

/// The number of former holders of one key that may still come back.
const MAX_LAPSES: usize = 16;

impl Tracker {
    /// Gives the free key to a client.
    pub(super) fn grant(&mut self, mut hold: Hold, family: &mut Family) {
        // A former holder that acquires the lock again will not come back to its old lease.
        if hold.has_unique_token()
            && let Some(index) = self.lapses.iter().position(|lapse| lapse.hold.token == hold.token)
        {
            self.settle(index, family);
        }
        if let Some(release) = self.last_release.take() {
            family.count(Count::Retaken);
            if release.source != hold.acquire().source {
                family.count(Count::RetakenOnOtherConnection);
            }
            if release.token != hold.token {
                family.count(Count::RetakenWithOtherValue);
            }
        }
        family.add_connection(&hold);
        if hold.start == Start::Seen && hold.acquire().is_script {
            family.add_acquire(hold.acquire().shape());
        }
        if let Some(asked) = self.waiters.remove(&hold, family) {
            hold.asked = asked;
            // A handover needs a release. If the last lapse has no successor yet, that lapse has freed the key.
            let follows_lapse = self.lapses.last().is_some_and(|lapse| !lapse.has_rival());
            if !follows_lapse {
                family.count(Count::Handovers);
            }
        }
        self.set_holder(hold);
    }

    pub(super) fn set_holder(&mut self, hold: Hold) {
        self.holder = Some(hold);
        self.is_state_known = true;
        self.has_had_holder = true;
    }

    /// Ends the lease if it has expired by `now`.
    pub(super) fn expire(&mut self, now: Time, family: &mut Family) {
        let Some(hold) = &self.holder else { return };
        let Some(end) = hold.expires_at.filter(|end| *end <= now) else { return };
        if hold.is_left_to_expire() {
            self.release(family);
        } else if hold.is_unobserved {
            // The lease may have been renewed or released unseen, so the expiry is no evidence.
            self.overrule(family);
        } else {
            self.lapse(end, Ending::Expired, family);
        }
    }

    /// Ends the lease that its holder has released in time.
    pub(super) fn release(&mut self, family: &mut Family) {
        if let Some(hold) = self.take_released() {
            family.add_released(hold);
        }
    }

    /// Takes the holder, and remembers its release.
    pub(super) fn take_released(&mut self) -> Option<Hold> {
        let hold = self.take_holder()?;
        let has_value = !hold.is_in_collection && !hold.store.owners().is_empty();
        let vacant_until = has_value.then(|| hold.store.key_expiry().unwrap_or(Time::NEVER));
        let source = hold.acquire().source.clone();
        self.last_release = Some(Release { line: hold.last().line, token: hold.token.clone(), source, vacant_until });
        Some(hold)
    }

    /// Ends a lease that the log has shown to be gone at `now`. It counts as expired if it was about to expire.
    pub(super) fn end_early(&mut self, now: Time, family: &mut Family) {
        let was_about_to_expire =
            |hold: &Hold| !hold.is_unobserved && hold.expires_at.is_some_and(|end| end <= now + MARGIN);
        if self.holder.as_ref().is_some_and(was_about_to_expire) {
            self.lapse(now, Ending::Expired, family);
        } else {
            self.overrule(family);
        }
    }

    /// Ends the current lease, although its holder has not released it.
    pub(super) fn lapse(&mut self, ended: Time, ending: Ending, family: &mut Family) {
        let Some(hold) = self.take_holder() else { return };
        self.add_lapse(Lapse::new(hold, ended, ending), family);
    }

    /// Adds a former holder that may still come back.
    pub(super) fn add_lapse(&mut self, lapse: Lapse, family: &mut Family) {
        if self.lapses.len() == MAX_LAPSES {
            self.settle(0, family);
        }
        let index = self.lapses.partition_point(|other| other.ended <= lapse.ended);
        self.lapses.insert(index, lapse);
    }

    /// Returns whether the entry has a holder that its token will identify if it comes back.
    pub fn has_identified_holder(&self) -> bool {
        self.holder.as_ref().is_some_and(Hold::has_unique_token)
    }

    /// Ends the current lease because of a flush.
    pub fn clear(&mut self, request: &Arc<Request>, family: &mut Family) {
        self.expire(request.at, family);
        if let Some(hold) = self.take_holder() {
            self.add_lapse(Lapse::cleared(hold, request), family);
        }
    }

    /// Takes the holder, and notes it as the successor of the former holders that have none yet.
    pub(super) fn take_holder(&mut self) -> Option<Hold> {
        let hold = self.holder.take()?;
        let presumed = self.presumed_releases.iter_mut().map(|release| &mut release.otherwise);
        for lapse in self.lapses.iter_mut().chain(presumed) {
            lapse.offer_successor(&hold);
        }
        Some(hold)
    }

    /// Forgets the holder, because the log contradicts the model. A doubtful hold is not counted.
    pub(super) fn overrule(&mut self, family: &mut Family) {
        if let Some(hold) = self.holder.take()
            && !hold.is_doubtful
        {
            family.count(Count::Resynchronized);
        }
        self.is_state_known = false;
    }
}
