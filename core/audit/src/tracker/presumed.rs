//! Removals that do not present the holder's token.
//!
//! Such a removal is the lock's release, possibly through a connection pool, or else a third client's doing. That
//! depends on how the family's other holds end, so the decision is made as late as possible.

use std::sync::Arc;

use locklab_history::Phase;

use super::Tracker;
use crate::access::Access;
use crate::count::Count;
use crate::evidence::MIN_REPETITIONS;
use crate::family::Family;
use crate::hold::Hold;
use crate::lapse::{Basis, Lapse};
use crate::request::Request;

/// The number of releases of one entry that can be in doubt.
const MAX_PRESUMED_RELEASES: usize = 4;

/// A release that is counted, but whose hold is not measured yet.
#[derive(Debug)]
pub(super) struct PresumedRelease {
    released: Hold,
    /// Whether a read of the value came before it.
    has_check: bool,
    /// What has happened if the release was not the holder's.
    pub otherwise: Lapse,
}

impl PresumedRelease {
    /// Returns whether the log speaks against the holder as the sender.
    fn is_refuted(&self, family: &Family) -> bool {
        let removal = self.released.last();
        let has_token_releases = family.has(Count::TokenReleases);
        if has_token_releases && self.may_have_overlapped() {
            return true;
        }
        // A lock may need its token only for renewals, or its clients may run different versions.
        let is_usual = family.total(Count::TokenlessReleases) >= MIN_REPETITIONS;
        let looks_like_release = self.released.shares_connection(removal)
            || (is_usual && family.has_acquired_on(removal))
            || (self.has_check && !has_token_releases);
        (self.otherwise.has_come_back() || family.has_tokens()) && !looks_like_release
    }

    /// Returns whether the holder presented its token after another client had got the lock.
    fn may_have_overlapped(&self) -> bool {
        self.otherwise.rivals.iter().any(|rival| rival.acquire().line < self.otherwise.last_line())
    }

    /// Measures the hold, or else withdraws the release and returns what has happened instead.
    fn decide(self, family: &mut Family) -> Option<Lapse> {
        if self.is_refuted(family) {
            family.withdraw_release(&self.released, self.has_check);
            return Some(self.otherwise);
        }
        if self.may_have_overlapped() {
            family.count(Count::TokensAfterRelease);
        }
        family.measure_released(self.released);
        None
    }

    /// Adds the hold to the statistics, either way.
    pub(super) fn settle(self, family: &mut Family) {
        if let Some(lapse) = self.decide(family) {
            family.add_lapse(lapse);
        }
    }
}

impl Tracker {
    /// Ends the lease with a release that may not be its holder's.
    pub(super) fn presume_release(&mut self, otherwise: Lapse, has_check: bool, family: &mut Family) {
        let Some(released) = self.take_released() else { return };
        family.count(Count::Released);
        family.count(Count::TokenlessReleases);
        if self.presumed_releases.len() == MAX_PRESUMED_RELEASES {
            self.presumed_releases.remove(0).settle(family);
        }
        self.presumed_releases.push(PresumedRelease { released, has_check, otherwise });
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
        // What a write does depends on its sender, so the decision cannot wait.
        if let Some(lapse) = self.presumed_releases.remove(index).decide(family) {
            self.add_lapse(lapse, family);
        }
        false
    }
}
