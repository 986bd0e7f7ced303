//! Follows one key through the log: who holds it, who waits, and who comes back after its lease has ended.
//!
//! The log has no replies and no expiries, so a model of the server supplies them. The model can be wrong, because a
//! timestamp is a few milliseconds late and the log can lack lines. A script that writes after a read shows what the
//! server really had, and so overrules it. A hold that is overruled is forgotten, and never reported as a violation.

use std::sync::Arc;

use super::family::{Basis, Count, Family, Lapse};
use super::hold::{Change, Hold, Step};
use super::request::{Access, Request};
use super::waiters::Waiters;
use crate::history::Phase;
use crate::time::{Span, Time};
use crate::wire::{Bytes, Reply};

/// How far a real expiry can be from the model's. Errors of up to 7 ms were measured on a busy Redis 7.0.
pub(super) const MARGIN: Span = Span::from_millis(10);

/// The longest time between an owner check and the change that it guards, unless they share a connection.
const MAX_CHECK_AGE: Span = Span::from_millis(100);

/// The number of former holders of one key that may still come back.
const MAX_LAPSES: usize = 16;

/// Where a log lacks commands.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Gaps {
    /// The time of its first command.
    pub start: Time,
    /// The time of the last line that could not be read.
    pub unreadable: Option<Time>,
}

/// The state of one key.
#[derive(Debug)]
pub(super) struct Tracker {
    key: Bytes,
    holder: Option<Hold>,
    /// Whether the key is known to be free if it has no holder.
    is_known: bool,
    /// The holds that ended without a release, oldest first.
    lapses: Vec<Lapse>,
    /// A former holder whose attempt may have been refused by a holder from before the log.
    unconfirmed: Option<Lapse>,
    waiters: Waiters,
    /// A read of the value. The next request tells whether it was an owner check.
    read: Option<Step>,
    pub last_used: Time,
}

impl Tracker {
    pub fn new(key: Bytes) -> Tracker {
        let (holder, is_known, lapses, unconfirmed, waiters, read, last_used) = Default::default();
        Tracker { key, holder, is_known, lapses, unconfirmed, waiters, read, last_used }
    }

    /// Returns whether nobody holds the key or may come back to it.
    pub fn is_idle(&self) -> bool {
        self.holder.is_none() && self.lapses.is_empty()
    }

    pub fn step(&mut self, request: &Arc<Request>, gaps: Gaps, family: &mut Family) {
        self.last_used = request.at;
        // The unreadable line may have been a renewal, and without tokens no later script would show that.
        let may_be_renewed = |hold: &&mut Hold| gaps.unreadable >= Some(hold.last().at) && !family.has_tokens();
        self.holder.iter_mut().filter(may_be_renewed).for_each(|hold| hold.is_unobserved = true);
        self.expire(request.at, family);
        let commands = request.commands_on(&self.key);
        if commands.is_empty() {
            let holder = self.holder.as_mut().filter(|hold| request.presents(&hold.token));
            holder.into_iter().for_each(|hold| hold.is_unobserved = request.inner.is_empty());
            return;
        }
        match Access::of(&commands) {
            Access::Read if request.is_script => self.refused_script(request, family),
            Access::Read => self.plain_read(request, family),
            Access::Conditional => self.attempt(request, gaps, family),
            Access::Checked => self.checked_write(request, family),
            Access::Blind => self.blind_write(request, family),
            Access::Bulk { writes: true } => self.overrule(family),
            Access::Bulk { writes: false } => family.count(Count::Reads, true),
        }
    }

    /// Adds what is left to the statistics, because the log ends at `now` or the key has to be forgotten.
    pub fn close(mut self, now: Time, family: &mut Family) {
        self.expire(now, family);
        self.settle_read(family);
        self.confirm(family);
        while !self.lapses.is_empty() {
            self.settle(0, family);
        }
        self.holder.into_iter().for_each(|hold| family.add_open(hold, now));
    }

    fn expire(&mut self, now: Time, family: &mut Family) {
        let Some(end) = self.holder.as_ref().and_then(Hold::expires_at).filter(|end| *end <= now) else { return };
        if self.holder.as_ref().is_some_and(|hold| hold.is_unobserved) {
            self.overrule(family);
        } else {
            self.lapse(end, false, family);
        }
    }

    /// Ends the current lease, although its holder has not released it.
    fn lapse(&mut self, ended: Time, was_removed: bool, family: &mut Family) {
        let Some(hold) = self.take_holder() else { return };
        if self.lapses.len() == MAX_LAPSES {
            self.settle(0, family);
        }
        self.lapses.push(Lapse { hold, ended, was_removed, basis: None, rivals: Vec::new() });
    }

    /// Takes the holder, and notes it as the successor of those who have none yet.
    fn take_holder(&mut self) -> Option<Hold> {
        let hold = self.holder.take()?;
        self.lapses
            .iter_mut()
            .filter(|lapse| lapse.rivals.is_empty())
            .for_each(|lapse| lapse.rivals.push(hold.clone()));
        Some(hold)
    }

    /// Forgets the holder, because the log contradicts the model.
    fn overrule(&mut self, family: &mut Family) {
        let hold = self.holder.take();
        family.count(Count::Resynchronized, hold.is_some_and(|hold| !hold.is_doubtful));
        self.is_known = false;
    }

    /// Ends a lease that the log has shown to be gone at `now`.
    fn end_early(&mut self, now: Time, family: &mut Family) {
        let is_due = |hold: &&Hold| !hold.is_unobserved && hold.expires_at().is_some_and(|end| end <= now + MARGIN);
        if self.holder.as_ref().filter(is_due).is_some() {
            self.lapse(now, false, family)
        } else {
            self.overrule(family)
        }
    }

    /// Adds a former holder to the statistics. It can no longer come back.
    fn settle(&mut self, index: usize, family: &mut Family) {
        let mut lapse = self.lapses.remove(index);
        lapse.rivals.extend(self.holder.clone().filter(|_| lapse.rivals.is_empty()));
        let settled = if lapse.hold.is_doubtful { self.unconfirmed.replace(lapse) } else { Some(lapse) };
        settled.into_iter().for_each(|lapse| family.add_lapse(lapse));
    }

    fn attempt(&mut self, request: &Arc<Request>, gaps: Gaps, family: &mut Family) {
        let Some(mut hold) = Hold::begin(&self.key, request) else { return };
        let Some(holder) = &mut self.holder else {
            let is_close = self.lapses.last().is_some_and(|lapse| request.at <= lapse.ended + MARGIN);
            // A lease from before the log has expired after one TTL, unless its holder renews it with a token.
            let may_be_held = hold.has_unique_token() || hold.ttl.is_none_or(|ttl| request.at < gaps.start + ttl);
            hold.is_doubtful = (!self.is_known && may_be_held) || is_close;
            return self.grant(hold, family);
        };
        family.count(Count::Refused, true);
        // The rest of a script runs even if its conditional write fails.
        family.count(Count::Overwritten, holder.apply(request).change == Change::Replaced);
        let is_unique = hold.has_unique_token() || holder.acquire().source == request.source;
        if holder.token == hold.token && is_unique && holder.is_doubtful && holder.steps.len() == 1 {
            // A client that tries again has not got the lock.
            self.holder = Some(Hold { asked: holder.asked, is_doubtful: true, ..hold });
            return;
        }
        family.count(Count::SharedValue, holder.token == hold.token && !hold.has_unique_token());
        self.waiters.add(request);
    }

    fn grant(&mut self, mut hold: Hold, family: &mut Family) {
        let is_same_client = |lapse: &Lapse| lapse.hold.token == hold.token && hold.has_unique_token();
        if let Some(index) = self.lapses.iter().position(is_same_client) {
            self.settle(index, family);
        }
        if self.read.as_ref().is_some_and(|read| read.reply == Some(Reply::Nil)) {
            self.settle_read(family);
        }
        let asked = self.waiters.remove(&hold);
        let follows_expiry = self.lapses.last().is_some_and(|lapse| lapse.rivals.is_empty());
        family.count(Count::Handovers, asked.is_some() && !follows_expiry);
        hold.asked = asked.unwrap_or(hold.asked);
        (self.holder, self.is_known) = (Some(hold), true);
    }

    /// Handles a script that read the key and left it alone.
    fn refused_script(&mut self, request: &Arc<Request>, family: &mut Family) {
        let shape = request.shape();
        let holds = self.holder.iter().chain(self.lapses.iter().map(|lapse| &lapse.hold));
        if family.phase(&shape).is_none() && holds.into_iter().any(|hold| hold.acquire().shape() == shape) {
            family.count(Count::Refused, true);
            return self.waiters.add(request);
        }
        let is_named = |hold: &Hold| request.presents(&hold.token);
        let is_ambiguous = self.lapses.iter().any(|lapse| is_named(&lapse.hold));
        if self.holder.as_ref().is_some_and(is_named) && family.phase(&shape).is_some() && !is_ambiguous {
            self.end_early(request.at, family);
        }
        if let Some((index, basis)) =
            self.former_holder(request, family).filter(|(index, _)| is_named(&self.lapses[*index].hold))
        {
            let step = Hold::observe(None, &self.key, request, family.phase(&shape).unwrap_or(Phase::Check));
            self.come_back(index, basis, step, family);
        }
    }

    fn plain_read(&mut self, request: &Arc<Request>, family: &mut Family) {
        let step = Hold::observe(self.holder.as_ref(), &self.key, request, Phase::Release);
        if step.returns_value() {
            self.settle_read(family);
            self.read = Some(step);
        }
    }

    /// Accounts for a read that guarded no change: a former holder's failed owner check, or a use of the value.
    fn settle_read(&mut self, family: &mut Family) {
        let Some(step) = self.read.take() else { return };
        let is_absent = |lapse: &&mut Lapse| lapse.basis.is_none() && lapse.ended < step.request.at;
        match self.lapses.iter_mut().rfind(is_absent).filter(|_| family.may_trust(Basis::Read)) {
            Some(lapse) => {
                lapse.basis = Some(Basis::Read);
                lapse.hold.add(step);
            }
            None => family.count(Count::Reads, true),
        }
    }

    /// Returns the read that guards `request`, if there is one.
    fn take_check(&mut self, request: &Request) -> Option<Step> {
        self.read.take_if(|read| read.request.source == request.source || request.at <= read.request.at + MAX_CHECK_AGE)
    }

    /// Handles a script whose test passed. Its sender held the lock, or has now got it.
    fn checked_write(&mut self, request: &Arc<Request>, family: &mut Family) {
        let is_named = |hold: &Hold| request.presents(&hold.token);
        if self.holder.as_ref().is_some_and(is_named) {
            return self.blind_write(request, family);
        }
        let is_continued = |lapse: &Lapse| is_named(&lapse.hold) && lapse.hold.acquire().shape() != request.shape();
        let former = self.lapses.iter().rposition(is_continued).map(|index| self.lapses.remove(index).hold);
        let begun = Hold::begin(&self.key, request).filter(|_| former.is_none());
        if let Some(hold) = begun {
            self.end_early(request.at, family);
            return self.grant(hold, family);
        }
        let has_other_token =
            |hold: &Hold| request.token().is_some_and(|token| token.len().abs_diff(hold.token.len()) < 4);
        match former.or_else(|| self.waiters.promote(&self.key, request)) {
            Some(hold) => {
                self.overrule(family);
                (self.holder, self.is_known) = (Some(hold), true);
                self.own_write(request, family);
            }
            None if self.holder.as_ref().map_or(request.token().is_some(), has_other_token) => {
                // The sender is a holder from before the log, who must have refused the doubtful attempts.
                let doubtful = self.lapses.extract_if(.., |lapse| lapse.hold.is_doubtful);
                doubtful.chain(self.unconfirmed.take()).for_each(|_| family.count(Count::Resynchronized, true));
                self.overrule(family);
            }
            None => self.blind_write(request, family),
        }
    }

    /// Ends the doubts about earlier attempts, because a holder that the log has seen has used its lease.
    fn confirm(&mut self, family: &mut Family) {
        self.lapses.iter_mut().for_each(|lapse| lapse.hold.is_doubtful = false);
        self.unconfirmed.take().into_iter().for_each(|lapse| family.add_lapse(lapse));
    }

    fn blind_write(&mut self, request: &Arc<Request>, family: &mut Family) {
        let Some((index, basis)) = self.former_holder(request, family) else { return self.own_write(request, family) };
        let lapse = &self.lapses[index];
        if self.holder.is_none() && lapse.rivals.is_empty() && !lapse.was_removed && request.at <= lapse.ended + MARGIN
        {
            self.holder = Some(self.lapses.remove(index).hold);
            return self.own_write(request, family);
        }
        // What the request would have done to its own lease tells its purpose.
        let phase = lapse.hold.clone().apply(request).phase;
        let check = self.take_check(request).map(|check| Step { phase, ..check });
        check.into_iter().for_each(|check| self.lapses[index].hold.add(check));
        let step = match &mut self.holder {
            Some(victim) => Step { phase, ..victim.apply(request) },
            None => Hold::observe(None, &self.key, request, phase),
        };
        let change = step.change;
        if let Some(victim) = self.holder.clone().filter(|_| change != Change::None) {
            let rivals = &mut self.lapses[index].rivals;
            rivals.retain(|rival| rival.acquire().line != victim.acquire().line);
            rivals.truncate(1);
            rivals.push(victim);
        }
        self.come_back(index, basis, step, family);
        if matches!(change, Change::Deleted | Change::Replaced) {
            self.lapse(request.at, true, family);
        }
        self.is_known &= phase == Phase::Release;
    }

    /// Applies a write that is the current holder's, for all that the log shows.
    fn own_write(&mut self, request: &Arc<Request>, family: &mut Family) {
        let check = self.take_check(request);
        let Some(hold) = &mut self.holder else {
            if let Some(hold) = Hold::assigned(&self.key, request) {
                return self.grant(hold, family);
            }
            self.is_known = Hold::begin(&self.key, request).is_none();
            return family.count(if self.is_known { Count::StrayChanges } else { Count::Overwritten }, true);
        };
        let left = hold.expires_at().map(|end| end.since(request.at));
        let mut step = hold.apply(request);
        let shape = request.shape();
        if step.phase == Phase::Renew && request.is_script && shape == hold.acquire().shape() {
            step.phase = Phase::Acquire;
        }
        // The release of a nested acquire can renew the lease.
        step.phase = family.phase(&shape).filter(|phase| *phase == Phase::Release).unwrap_or(step.phase);
        let change = step.change;
        if matches!(change, Change::None | Change::Replaced) {
            family.count(Count::Overwritten, change == Change::Replaced);
            self.is_known &= self.holder.take_if(|_| change == Change::Replaced).is_none();
            return;
        }
        let check = check.filter(|_| !request.presents(&hold.token)).map(|check| Step { phase: step.phase, ..check });
        family.add_step(hold, &step, shape, left, check.is_some());
        check.into_iter().chain([step]).for_each(|step| hold.add(step));
        self.confirm(family);
        if change == Change::Deleted {
            self.take_holder().into_iter().for_each(|hold| family.add_released(hold));
        }
    }

    /// Returns the index of the former holder that sent `request`, if the log suggests that one did.
    fn former_holder(&self, request: &Request, family: &Family) -> Option<(usize, Basis)> {
        let last = |is_sender: &dyn Fn(&Lapse) -> bool| self.lapses.iter().rposition(is_sender);
        let named = last(&|lapse| request.presents(&lapse.hold.token));
        let names_holder = self.holder.as_ref().is_some_and(|hold| request.presents(&hold.token));
        if named.is_some() != names_holder || (named.is_none() && request.token().is_some()) {
            return named.map(|index| (index, Basis::Token));
        }
        let is_connected = |hold: &Hold| hold.acquire().source == request.source;
        let connected = last(&|lapse| is_connected(&lapse.hold)).filter(|_| family.may_trust(Basis::Connection));
        match (&self.holder, connected) {
            (Some(holder), _) if is_connected(holder) => None,
            (Some(_), Some(index)) => Some((index, Basis::Connection)),
            (None, Some(index)) => Some((index, Basis::ConnectionAndElimination)),
            (Some(_), None) => None,
            (None, None) => last(&|lapse| lapse.basis.is_none()).map(|index| (index, Basis::Elimination)),
        }
    }

    fn come_back(&mut self, index: usize, basis: Basis, step: Step, family: &mut Family) {
        let (lapse, is_last) = (&mut self.lapses[index], step.phase == Phase::Release || step.change != Change::None);
        lapse.basis = Some(lapse.basis.map_or(basis, |earlier| earlier.min(basis)));
        lapse.hold.add(step);
        if is_last {
            self.settle(index, family);
        }
    }
}
