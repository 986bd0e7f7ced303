//! Reads of the value outside a script. Only the next request tells an owner check from a use of the value.

use std::sync::Arc;

use locklab_history::time::Span;

use super::Tracker;
use crate::family::{Count, Family};
use crate::hold::{Hold, Step};
use crate::lapse::Basis;
use crate::request::Request;

/// The longest time between an owner check and the change that it guards, unless they share a connection.
const MAX_CHECK_AGE: Span = Span::from_millis(100);

impl Tracker {
    /// Handles a read outside a script.
    pub(super) fn plain_read(&mut self, request: &Arc<Request>, family: &mut Family) {
        let step = Hold::observe_read(self.holder.as_ref(), &self.key, request);
        if step.returns_value() {
            self.settle_read(family);
            self.pending_read = Some(step);
        }
    }

    /// Accounts for a read that guarded no change: a former holder's failed owner check, or a use of the value.
    pub(super) fn settle_read(&mut self, family: &mut Family) {
        let Some(step) = self.pending_read.take() else { return };
        let not_yet_back =
            self.lapses.iter_mut().rfind(|lapse| !lapse.has_come_back() && lapse.ended < step.request.at);
        match not_yet_back {
            Some(lapse) if family.may_trust(Basis::Read) => {
                lapse.basis = Some(Basis::Read);
                lapse.hold.add(step);
            }
            _ => family.count(Count::Reads),
        }
    }

    /// Takes the pending read if it is the owner check of `request`: it came on the same connection, or just before.
    pub(super) fn take_check(&mut self, request: &Request) -> Option<Step> {
        self.pending_read
            .take_if(|read| read.request.source == request.source || request.at <= read.request.at + MAX_CHECK_AGE)
    }
}
