//! Writes of a former holder, which come after its lease has ended.

use std::sync::Arc;

use locklab_history::Phase;

use super::Tracker;
use super::former::FormerHolder;
use crate::family::Family;
use crate::hold::{Change, Hold, Step};
use crate::lapse::{Basis, Ending};
use crate::request::Request;

impl Tracker {
    /// Applies a former holder's write, which hits the current holder's lease if there is one.
    pub(super) fn late_write(&mut self, sender: FormerHolder, request: &Arc<Request>, family: &mut Family) {
        // What the request would have done to its own lease tells its purpose.
        let phase = self.lapses[sender.index].hold.try_out(request).phase;
        if let Some(check) = self.take_check(request) {
            self.lapses[sender.index].hold.add(Step { phase, ..check });
        } else if phase == Phase::Release
            && let Some(release) = self.take_unordered_release(sender, request, family)
        {
            return self.come_back(sender, release, family);
        }
        let step = match &mut self.holder {
            Some(victim) => Step { phase, ..victim.apply(request) },
            None => Hold::observe(None, &self.entry, request, phase),
        };
        let change = step.change;
        if let Some(victim) = &self.holder
            && change != Change::None
        {
            self.lapses[sender.index].set_victim(victim.clone());
        }
        self.come_back(sender, step, family);
        if matches!(change, Change::Deleted | Change::Replaced) {
            self.lapse(request.at, Ending::Removed, family);
        }
        if phase != Phase::Release {
            // Unlike a release, this write may have left a value that the model does not have.
            self.is_state_known = false;
        }
    }

    /// Takes the last release, if it was the successor's in the model but may as well have been that of `sender`.
    fn take_unordered_release(
        &mut self,
        sender: FormerHolder,
        request: &Arc<Request>,
        family: &Family,
    ) -> Option<Step> {
        let lapse = &mut self.lapses[sender.index];
        let follows_successor = lapse.rivals.first()?.last().line == self.last_release.as_ref()?.line;
        let is_anonymous = !lapse.has_come_back() && !request.presents(&lapse.hold.token);
        let is_pooled = !family.may_trust(Basis::Connection);
        if follows_successor && is_anonymous { lapse.take_first_release(request, is_pooled) } else { None }
    }
}
