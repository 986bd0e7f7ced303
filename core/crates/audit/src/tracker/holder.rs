//! How the current [`Hold`], which is one client's use of the lock, begins and ends.
//!
//! If the lease ends before the release, the hold becomes a [`Lapse`]. Its client is then a *former holder*, which may
//! still *come back* with a late request. Finished holds are added to the [`Family`] of similar keys.

use std::sync::Arc;

use locklab_history::time::Time;

use super::{Release, Tracker};
use crate::count::Count;
use crate::family::Family;
use crate::hold::{EXPIRY_ERROR, Hold, Start};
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
            self.close_lapse(index, family);
        }
        if let Some(release) = self.last_release.take() {
            family.count(Count::Reacquired);
            if release.connection != hold.acquire().connection {
                family.count(Count::ReacquiredOnOtherConnection);
            }
            if release.token != hold.token {
                family.count(Count::ReacquiredWithOtherValue);
            }
        }
        family.add_connection(&hold);
        if hold.start == Start::Seen && hold.acquire().is_script {
            family.add_acquire(hold.acquire().shape());
        }
        if let Some(waiting_since) = self.waiters.remove(&hold, family) {
            hold.waiting_since = waiting_since;
            // A handover needs a release. If nobody has held the key since the last lapse, there was none.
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
            self.discard_holder(family);
        } else {
            self.end_as_lapse(end, Ending::Expired, family);
        }
    }

    /// Ends the lease that its holder has released in time.
    pub(super) fn release(&mut self, family: &mut Family) {
        if let Some(hold) = self.take_released() {
            family.add_released(hold);
        }
    }

    /// Removes and returns the current hold, and remembers its release.
    pub(super) fn take_released(&mut self) -> Option<Hold> {
        let hold = self.take_holder()?;
        // A release can store a value such as `0` instead of deleting the key.
        let has_value = !hold.is_in_collection && !hold.store.owners().is_empty();
        let vacant_until = has_value.then(|| hold.store.key_expiry().unwrap_or(Time::NEVER));
        let (line, connection) = (hold.last().line, hold.acquire().connection.clone());
        self.last_release = Some(Release { line, token: hold.token.clone(), connection, vacant_until });
        Some(hold)
    }

    /// Ends a lease that the log has shown to be gone at `now`. It counts as expired if it was about to expire.
    pub(super) fn end_early(&mut self, now: Time, family: &mut Family) {
        let was_about_to_expire =
            |hold: &Hold| !hold.is_unobserved && hold.expires_at.is_some_and(|end| end <= now + EXPIRY_ERROR);
        if self.holder.as_ref().is_some_and(was_about_to_expire) {
            self.end_as_lapse(now, Ending::Expired, family);
        } else {
            self.discard_holder(family);
        }
    }

    /// Ends the current lease, although its holder has not released it.
    pub(super) fn end_as_lapse(&mut self, ended: Time, ending: Ending, family: &mut Family) {
        let Some(hold) = self.take_holder() else { return };
        self.add_lapse(Lapse::new(hold, ended, ending), family);
    }

    /// Adds a former holder that may still come back.
    pub(super) fn add_lapse(&mut self, lapse: Lapse, family: &mut Family) {
        if self.lapses.len() == MAX_LAPSES {
            self.close_lapse(0, family);
        }
        let index = self.lapses.partition_point(|other| other.ended <= lapse.ended);
        self.lapses.insert(index, lapse);
    }

    /// Returns whether the entry has a holder that its token will identify if it comes back.
    pub fn has_identified_holder(&self) -> bool {
        self.holder.as_ref().is_some_and(Hold::has_unique_token)
    }

    /// Ends the current lease because of `FLUSHDB` or `FLUSHALL`.
    pub fn clear(&mut self, request: &Arc<Request>, family: &mut Family) {
        self.expire(request.at, family);
        if let Some(hold) = self.take_holder() {
            self.add_lapse(Lapse::cleared(hold, request), family);
        }
    }

    /// Removes and returns the current hold. It becomes the successor of each lapse that has none yet.
    pub(super) fn take_holder(&mut self) -> Option<Hold> {
        let hold = self.holder.take()?;
        let presumed = self.presumed_releases.iter_mut().map(|release| &mut release.as_lapse);
        for lapse in self.lapses.iter_mut().chain(presumed) {
            lapse.offer_successor(&hold);
        }
        Some(hold)
    }

    /// Forgets the holder because the log contradicts the model. This is counted, unless its acquire was in doubt.
    pub(super) fn discard_holder(&mut self, family: &mut Family) {
        if let Some(hold) = self.holder.take()
            && !hold.is_doubtful
        {
            family.count(Count::Contradicted);
        }
        self.is_state_known = false;
    }
}
