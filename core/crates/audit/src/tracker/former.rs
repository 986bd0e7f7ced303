//! The former holders of a key: which of them sent a request, and when they are added to the statistics.
//!
//! A [former holder](crate::lapse::Lapse) stays in [`Tracker::lapses`] while it may [come back](crate::lapse::Lapse)
//! with a late request, and is then added to the [`Family`].
//!
//! The log rarely proves who sent a request. A [`Basis`] names the evidence: the token, the connection, or
//! *elimination* (nobody holds the key, so only a former holder has a reason to write to it).

use std::sync::Arc;

use locklab_history::Phase;

use super::Tracker;
use crate::count::Count;
use crate::family::Family;
use crate::hold::{Change, Hold, Step};
use crate::lapse::Basis;
use crate::request::Request;
use crate::syntax::Verb;

/// The former holder that is thought to have sent a request.
#[derive(Clone, Copy)]
pub(super) struct FormerHolder {
    /// Its index in [`Tracker::lapses`].
    pub index: usize,
    /// What suggests that it is the sender.
    basis: Basis,
}

impl Tracker {
    /// Returns the former holder that sent `request`, if the log suggests that one did.
    pub(super) fn former_holder(&self, request: &Request, family: &Family) -> Option<FormerHolder> {
        let by_token = self.lapses.iter().rposition(|lapse| request.presents(&lapse.hold.token));
        if self.has_holder_token(request) {
            // If a former holder stored the same value as the holder, the value identifies neither of them.
            let is_value_shared = by_token.is_some();
            return if is_value_shared { self.former_holder_without_token(request, family) } else { None };
        }
        if let Some(index) = by_token {
            return Some(FormerHolder { index, basis: Basis::Token });
        }
        // An unknown token is another client's, except in `SET XX`, with which a holder may store a new value.
        let has_foreign_token = request.token().is_some() && !request.is(Verb::Update);
        if has_foreign_token { None } else { self.former_holder_without_token(request, family) }
    }

    /// Recognizes a former holder by its connection. Failing that, and if the key is free, the sender is taken to be
    /// the latest former holder that has not come back yet.
    fn former_holder_without_token(&self, request: &Request, family: &Family) -> Option<FormerHolder> {
        if self.holder.as_ref().is_some_and(|holder| holder.shares_connection(request)) {
            return None;
        }
        let is_free = self.holder.is_none();
        if let Some(index) = self.lapses.iter().rposition(|lapse| lapse.hold.shares_connection(request))
            && family.may_trust(Basis::Connection)
        {
            let basis = if is_free { Basis::ConnectionAndElimination } else { Basis::Connection };
            return Some(FormerHolder { index, basis });
        }
        if !is_free {
            return None;
        }
        let index = self.lapses.iter().rposition(|lapse| !lapse.has_come_back())?;
        Some(FormerHolder { index, basis: Basis::Elimination })
    }

    /// Adds a late step to a former holder. After a release or an overwrite, no further step is expected.
    pub(super) fn add_late_step(&mut self, sender: FormerHolder, step: Step, family: &mut Family) {
        let is_last = step.phase == Phase::Release || matches!(step.change, Change::Deleted | Change::Replaced);
        let lapse = &mut self.lapses[sender.index];
        // `Basis` sorts from the strongest evidence to the weakest, so `min` picks the stronger.
        let strongest = lapse.basis.map_or(sender.basis, |earlier| earlier.min(sender.basis));
        lapse.basis = Some(strongest);
        lapse.hold.add(step);
        if is_last {
            self.close_lapse(sender.index, family);
        }
    }

    /// Stops following a former holder whose token is in a refused attempt. A later release with that token may only
    /// clean up after the attempt, so it must not count as a late request.
    pub(super) fn close_lapse_on_attempt(&mut self, attempt: &Arc<Request>, family: &mut Family) {
        if self.has_holder_token(attempt) {
            return;
        }
        let Some(index) = self.lapses.iter().rposition(|lapse| attempt.presents(&lapse.hold.token)) else { return };
        let lapse = &mut self.lapses[index];
        if !lapse.has_come_back() {
            // Keep the attempt as weak evidence that the former holder was still working.
            lapse.basis = Some(Basis::TokenInAttempt);
            lapse.hold.add(Hold::observe(None, &self.entry, attempt, Phase::Check));
        }
        self.close_lapse(index, family);
    }

    /// Adds a former holder to the statistics. It can no longer come back.
    ///
    /// If its acquire may have failed, its hold is *doubtful* and is kept in `unconfirmed` instead. That field has room
    /// for only one former holder, so the previous one is added now.
    pub(super) fn close_lapse(&mut self, index: usize, family: &mut Family) {
        let mut lapse = self.lapses.remove(index);
        // Note who got the lock next, because the two clients may have overlapped.
        if let Some(holder) = &self.holder {
            lapse.offer_successor(holder);
        }
        if !lapse.hold.is_doubtful {
            return family.add_lapse(lapse);
        }
        if let Some(earlier) = self.unconfirmed.replace(lapse) {
            family.add_lapse(earlier);
        }
    }

    /// Assumes from now on that the acquires of all former holders succeeded, and adds `unconfirmed` to the statistics.
    ///
    /// Called on `close`, and when the holder renews or releases, which suggests that no unknown client has the key.
    pub(super) fn confirm_doubtful_lapses(&mut self, family: &mut Family) {
        for lapse in &mut self.lapses {
            lapse.hold.is_doubtful = false;
        }
        if let Some(lapse) = self.unconfirmed.take() {
            family.add_lapse(lapse);
        }
    }

    /// Forgets the former holders whose acquires may have failed, because another client turns out to hold the key.
    pub(super) fn discard_doubtful_lapses(&mut self, family: &mut Family) {
        for _ in self.lapses.extract_if(.., |lapse| lapse.hold.is_doubtful) {
            family.count(Count::Contradicted);
        }
        if self.unconfirmed.take().is_some() {
            family.count(Count::Contradicted);
        }
    }
}
