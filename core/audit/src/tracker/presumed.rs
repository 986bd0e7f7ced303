//! Removals without a token, on another connection than the acquire.
//!
//! Until a family has shown tokens, such a removal is taken for a release through a connection pool. If the holder
//! presents its token afterwards, a third client has deleted its lease.

use std::sync::Arc;

use super::Tracker;
use crate::count::Count;
use crate::family::Family;
use crate::hold::Hold;
use crate::lapse::Lapse;
use crate::request::Request;

/// The number of releases of one entry that can be in doubt. The first release with a token ends their supply.
const MAX_PRESUMED_RELEASES: usize = 4;

/// A release that is counted, but whose hold is not measured yet.
#[derive(Debug)]
pub(super) struct PresumedRelease {
    released: Hold,
    /// What has happened if the release was not the holder's.
    pub otherwise: Lapse,
}

impl Tracker {
    /// Ends the lease with a release that may not be its holder's.
    pub(super) fn presume_release(&mut self, otherwise: Lapse, family: &mut Family) {
        let Some(released) = self.take_released() else { return };
        family.count(Count::Released);
        if self.presumed_releases.len() == MAX_PRESUMED_RELEASES {
            family.measure_released(self.presumed_releases.remove(0).released);
        }
        self.presumed_releases.push(PresumedRelease { released, otherwise });
    }

    /// Decides the release whose token `request` presents. A new attempt confirms it, and any other use refutes it.
    pub(super) fn decide_presumed_release(&mut self, request: &Arc<Request>, family: &mut Family) {
        let named = self.presumed_releases.iter().position(|release| request.presents(&release.released.token));
        let Some(index) = named else { return };
        let PresumedRelease { released, otherwise } = self.presumed_releases.remove(index);
        let shape = request.shape();
        let calls_acquire =
            request.is_script && (family.acquires_with(&shape) || released.may_be_acquired_with(&shape));
        if calls_acquire || Hold::begin(&self.entry, request).is_some() {
            return family.measure_released(released);
        }
        family.withdraw_release(&released.last().shape());
        self.add_lapse(otherwise, family);
    }

    pub(super) fn confirm_presumed_releases(&mut self, family: &mut Family) {
        for release in self.presumed_releases.drain(..) {
            family.measure_released(release.released);
        }
    }
}
