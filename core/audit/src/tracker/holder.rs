//! How the current lease begins and ends.

use locklab_history::time::Time;
use locklab_history::wire::Reply;

use super::{MARGIN, Tracker};
use crate::family::{Count, Family};
use crate::hold::Hold;
use crate::lapse::{Ending, Lapse};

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
        // A read that found no key cannot be the owner check of the hold that begins now.
        if self.pending_read.as_ref().is_some_and(|read| read.reply == Some(Reply::Nil)) {
            self.settle_read(family);
        }
        if let Some(asked) = self.waiters.remove(&hold) {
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
    }

    /// Ends the lease if it has expired by `now`.
    pub(super) fn expire(&mut self, now: Time, family: &mut Family) {
        let Some(hold) = &self.holder else { return };
        let Some(end) = hold.expires_at().filter(|end| *end <= now) else { return };
        if hold.is_unobserved {
            // The lease may have been renewed or released unseen, so the expiry is no evidence.
            self.overrule(family);
        } else {
            self.lapse(end, Ending::Expired, family);
        }
    }

    /// Ends a lease that the log has shown to be gone at `now`. It counts as expired if it was about to expire.
    pub(super) fn end_early(&mut self, now: Time, family: &mut Family) {
        let was_about_to_expire =
            |hold: &Hold| !hold.is_unobserved && hold.expires_at().is_some_and(|end| end <= now + MARGIN);
        if self.holder.as_ref().is_some_and(was_about_to_expire) {
            self.lapse(now, Ending::Expired, family);
        } else {
            self.overrule(family);
        }
    }

    /// Ends the current lease, although its holder has not released it.
    pub(super) fn lapse(&mut self, ended: Time, ending: Ending, family: &mut Family) {
        let Some(hold) = self.take_holder() else { return };
        if self.lapses.len() == MAX_LAPSES {
            self.settle_oldest(family);
        }
        self.lapses.push(Lapse { hold, ended, ending, basis: None, rivals: Vec::new() });
    }

    /// Takes the holder, and notes it as the successor of the former holders that have none yet.
    pub(super) fn take_holder(&mut self) -> Option<Hold> {
        let hold = self.holder.take()?;
        for lapse in &mut self.lapses {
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
