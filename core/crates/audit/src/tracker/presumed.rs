//! Writes that do not present the holder's token.
//!
//! Such a write is the holder's, possibly through a connection pool, or else a third client's. A removal is counted as
//! a release at first, and withdrawn if the rest of the log leaves both readings open. A shortening is remembered with
//! the hold, and judged if the holder overruns the shorter lease.

use std::sync::Arc;

use locklab_history::Phase;

use super::Tracker;
use crate::access::Access;
use crate::count::Count;
use crate::family::Family;
use crate::hold::{Change, Hold, Step};
use crate::lapse::{Basis, Lapse};
use crate::request::Request;

/// The number of releases of one entry that can be in doubt.
const MAX_PRESUMED_RELEASES: usize = 4;

/// A release that is counted, but whose hold is not measured yet.
#[derive(Debug)]
pub(super) struct PresumedRelease {
    released: Hold,
    /// What has happened if the release was not the holder's.
    pub otherwise: Lapse,
}

impl PresumedRelease {
    /// Returns whether the log gives no reason to doubt that the holder sent the removal.
    fn is_release(&self, family: &Family) -> bool {
        let uses_tokens = family.has_tokens() || self.otherwise.has_come_back();
        !uses_tokens || self.released.shares_connection(self.released.last())
    }

    /// Takes back the release, and returns the lease as one that was cleared.
    fn withdraw(self, family: &mut Family) -> Lapse {
        family.withdraw_release(&self.released);
        self.otherwise
    }

    /// Adds the hold to the statistics, either way.
    pub(super) fn settle(self, family: &mut Family) {
        if self.is_release(family) && !self.otherwise.is_seen_after_successor() {
            return family.measure_released(self.released);
        }
        let lapse = self.withdraw(family);
        family.add_lapse(lapse);
    }
}

impl Tracker {
    /// Applies a write without the holder's token, with the owner `check` that came before it.
    pub(super) fn write_without_token(&mut self, request: &Arc<Request>, check: Option<Step>, family: &mut Family) {
        let hold = self.holder.as_mut().expect("the key has a holder");
        if may_be_foreign_shortening(request, hold, check.as_ref(), family) {
            return hold.shorten(request);
        }
        let otherwise = Lapse::cleared(hold.clone(), request);
        if self.apply_as_holder(request, check, family) == Change::Deleted {
            self.presume_release(otherwise, family);
        }
    }

    /// Ends the lease with a release that may not be its holder's.
    fn presume_release(&mut self, otherwise: Lapse, family: &mut Family) {
        let Some(released) = self.take_released() else { return };
        family.count(Count::Released);
        family.count(Count::TokenlessRemovals);
        if self.presumed_releases.len() == MAX_PRESUMED_RELEASES {
            self.presumed_releases.remove(0).settle(family);
        }
        self.presumed_releases.push(PresumedRelease { released, otherwise });
    }

    /// Notes a request that presents the token of a presumed release. Returns whether it needs no further handling.
    pub(super) fn follow_presumed_release(
        &mut self,
        request: &Arc<Request>,
        access: Access,
        family: &mut Family,
    ) -> bool {
        let named = self.presumed_releases.iter().position(|release| request.presents(&release.released.token));
        let Some(index) = named else { return false };
        let PresumedRelease { released, otherwise, .. } = &mut self.presumed_releases[index];
        let shape = request.shape();
        let calls_acquire =
            request.is_script && (family.acquires_with(&shape) || released.may_be_acquired_with(&shape));
        if calls_acquire || Hold::begin(&self.entry, request).is_some() {
            self.presumed_releases.remove(index).settle(family);
            return false;
        }
        otherwise.basis = Some(Basis::Token);
        if let Some(holder) = &self.holder {
            otherwise.offer_successor(holder);
        }
        if access == Access::Read {
            otherwise.hold.add(Hold::observe(None, &self.entry, request, Phase::Check));
            return true;
        }
        // What a write does depends on its sender, so the hold has to be among the former ones before it is applied.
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
    let trial = hold.try_out(request);
    let shortens = matches!(trial.change, Change::Expiry(Some(end)) if Some(end) < hold.expires_at);
    // A lock without a compare-and-delete script may work like this.
    let looks_like_holder = (check.is_some() || trial.phase == Phase::Release) && !family.has(Count::TokenReleases);
    shortens && !looks_like_holder
}
