//! Writes that do not present the holder's token, such as a plain `DEL`.
//!
//! Such a write is the holder's, possibly through a connection pool, or else a third client's. A deletion is counted as
//! a release at first. If the rest of the log casts doubt on that, the [`Hold`] becomes a [`Lapse`]: a use of the lock
//! whose lease ended before its release. Either goes to the [`Family`], which has the statistics of all similar keys.
//! A write that shortens the TTL is stored with the hold, and matters only if the holder overruns the shorter lease.

use std::sync::Arc;

use locklab_history::Phase;

use super::Tracker;
use crate::access::Access;
use crate::count::Count;
use crate::family::Family;
use crate::hold::{Change, Hold, Step};
use crate::lapse::{Basis, Lapse};
use crate::request::Request;

/// The maximum number of undecided releases of one lock. Beyond it, the oldest is decided.
const MAX_PRESUMED_RELEASES: usize = 4;

/// A deletion that is counted as a release for now. Its hold time is not recorded yet.
#[derive(Debug)]
pub(super) struct PresumedRelease {
    released: Hold,
    /// The same hold, as it ended if a third client sent the deletion.
    pub as_lapse: Lapse,
}

impl PresumedRelease {
    /// Returns whether the holder probably sent the deletion: it came on the holder's connection, or this lock's
    /// clients never present a token, so that a plain `DEL` is their usual release.
    fn looks_like_own_release(&self, family: &Family) -> bool {
        let uses_tokens = family.has_tokens() || self.as_lapse.has_come_back();
        !uses_tokens || self.released.shares_connection(self.released.last())
    }

    /// Takes the release out of the statistics, and returns the hold as a lapse that a third client caused.
    fn withdraw(self, family: &mut Family) -> Lapse {
        family.withdraw_release(&self.released);
        self.as_lapse
    }

    /// Adds the hold to the statistics, as a released hold or as a lapse.
    pub(super) fn record(self, family: &mut Family) {
        // A client that still used its token after the next client's acquire had not released.
        if self.looks_like_own_release(family) && !self.as_lapse.is_seen_after_successor() {
            return family.measure_released(self.released);
        }
        let lapse = self.withdraw(family);
        family.add_lapse(lapse);
    }
}

impl Tracker {
    /// Applies a write without the holder's token. `check` is the read of the owner before it, if any.
    pub(super) fn write_without_token(&mut self, request: &Arc<Request>, check: Option<Step>, family: &mut Family) {
        let hold = self.holder.as_mut().expect("the key has a holder");
        if may_be_foreign_shortening(request, hold, check.as_ref(), family) {
            return hold.shorten(request);
        }
        // Copy the hold before the write changes it, in case the write turns out to be a third client's.
        let as_lapse = Lapse::cleared(hold.clone(), request);
        if self.apply_as_holder(request, check, family) == Change::Deleted {
            self.presume_release(as_lapse, family);
        }
    }

    /// Ends the lease with a release that may not be its holder's.
    fn presume_release(&mut self, as_lapse: Lapse, family: &mut Family) {
        let Some(released) = self.take_released() else { return };
        family.count(Count::Released);
        family.count(Count::TokenlessRemovals);
        if self.presumed_releases.len() == MAX_PRESUMED_RELEASES {
            self.presumed_releases.remove(0).record(family);
        }
        self.presumed_releases.push(PresumedRelease { released, as_lapse });
    }

    /// Notes a request that presents the token of a presumed release. Returns whether it needs no further handling.
    pub(super) fn follow_presumed_release(
        &mut self,
        request: &Arc<Request>,
        access: Access,
        family: &mut Family,
    ) -> bool {
        let position = self.presumed_releases.iter().position(|release| request.presents(&release.released.token));
        let Some(index) = position else { return false };
        let PresumedRelease { released, as_lapse, .. } = &mut self.presumed_releases[index];
        let shape = request.shape();
        let calls_acquire =
            request.is_script && (family.acquires_with(&shape) || released.may_be_acquired_with(&shape));
        if calls_acquire || Hold::from_acquire(&self.entry, request).is_some() {
            // The client acquires again with the same token, so its old hold is over.
            self.presumed_releases.remove(index).record(family);
            return false;
        }
        // The client still uses its token after the deletion, so a third client may have sent the deletion.
        as_lapse.basis = Some(Basis::Token);
        if let Some(holder) = &self.holder {
            as_lapse.offer_successor(holder);
        }
        if access == Access::Read {
            // A read does not settle who sent the deletion, so only keep it as evidence.
            as_lapse.hold.add(Hold::observe(None, &self.entry, request, Phase::Check));
            return true;
        }
        // Make the hold a lapse now, so that the caller handles the request as a late write of its client.
        let lapse = self.presumed_releases.remove(index).withdraw(family);
        self.add_lapse(lapse, family);
        false
    }
}

/// Returns whether a request without the token brings the expiry forward, and nothing shows it to be the holder's.
fn may_be_foreign_shortening(request: &Arc<Request>, hold: &Hold, check: Option<&Step>, family: &Family) -> bool {
    if hold.shares_connection(request) {
        return false;
    }
    let trial = hold.dry_run(request);
    let shortens = matches!(trial.change, Change::Expiry(Some(end)) if Some(end) < hold.expires_at);
    // If releases never present a token, the holder's own write has none either. Assume that the holder sent this one
    // if it follows a read of the owner, or if it is a release by `SET XX` with a short TTL.
    let looks_like_holder = (check.is_some() || trial.phase == Phase::Release) && !family.has(Count::TokenReleases);
    shortens && !looks_like_holder
}
