//! Reads outside a script. Only later requests tell a test or an owner check from a use of the value.

use std::sync::Arc;

use locklab_history::Phase;
use locklab_history::time::Span;

use super::Tracker;
use crate::count::Count;
use crate::family::Family;
use crate::hold::{Hold, Step};
use crate::lapse::Basis;
use crate::request::Request;

/// The longest time between two commands of one operation, unless they are linked in another way.
const MAX_COMMAND_GAP: Span = Span::from_millis(100);

/// The number of reads of one entry whose purpose can be open.
const MAX_READS: usize = 16;

/// A read whose purpose is not known yet.
#[derive(Debug)]
pub(super) struct Read {
    step: Step,
    found: Found,
    /// Whether its connection had just been refused, so that it may only ask who has the lock.
    follows_refusal: bool,
}

/// What the entry had at a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Found {
    Nothing,
    /// A lease that was acquired on the reader's connection.
    OwnLease,
    OtherLease,
}

impl Read {
    fn is_just_before(&self, request: &Request) -> bool {
        request.at <= self.step.request.at + MAX_COMMAND_GAP
    }
}

impl Tracker {
    /// Handles a read that presents no token.
    pub(super) fn plain_read(&mut self, request: &Arc<Request>, family: &mut Family) {
        let found = match &self.holder {
            None => Found::Nothing,
            Some(hold) if hold.shares_connection(request) => Found::OwnLease,
            Some(_) => Found::OtherLease,
        };
        // It is labelled as the owner check of a release until a change follows it.
        let step = Hold::observe(self.holder.as_ref(), &self.entry, request, Phase::Release);
        self.settle_reads(family, |read| {
            // Two clients that share a connection can both find the entry free.
            let may_race = found == Found::Nothing && read.found == Found::Nothing && read.is_just_before(request);
            let is_same_question = read.step.returns_value() == step.returns_value();
            read.step.request.shares_connection(request) && is_same_question && !may_race
        });
        if self.reads.len() == MAX_READS {
            let oldest = self.reads.remove(0);
            self.settle_read(oldest, family);
        }
        let follows_refusal =
            self.waiters.last_attempt_on(request).is_some_and(|at| request.at <= at + MAX_COMMAND_GAP);
        self.reads.push(Read { step, found, follows_refusal });
    }

    /// Accounts for the reads that came on the connection of an attempt. Its client has given up any earlier lease.
    pub(super) fn settle_reads_before(&mut self, attempt: &Request, family: &mut Family) {
        // If holders check before they release, a read can also be a failed release that a new attempt follows.
        let may_be_check = family.has(Count::WithCheck) && !family.has(Count::CacheMisses) && !self.lapses.is_empty();
        if !may_be_check && self.take_test(attempt).is_some_and(|read| read.returns_value()) {
            family.count(Count::CacheMisses);
            family.count(Count::Reads);
        }
        self.settle_reads(family, |read| read.step.request.shares_connection(attempt));
        self.reuse_connection(attempt);
    }

    pub(super) fn reuse_connection(&mut self, attempt: &Request) {
        for lapse in self.lapses.iter_mut().filter(|lapse| lapse.hold.shares_connection(attempt)) {
            lapse.is_connection_reused = true;
        }
    }

    pub(super) fn settle_reads(&mut self, family: &mut Family, is_over: impl Fn(&Read) -> bool) {
        let over: Vec<Read> = self.reads.extract_if(.., |read| is_over(read)).collect();
        for read in over {
            self.settle_read(read, family);
        }
    }

    /// Accounts for a read that guarded no change: a refusal, a former holder's owner check, or a use of the value.
    fn settle_read(&mut self, read: Read, family: &mut Family) {
        let Read { step, found, follows_refusal } = read;
        if family.acquires_by_reading() {
            // Where a release also begins with a read, a former holder's first read is that of its release.
            if family.has(Count::WithCheck) && self.attribute_read(&step, found, family) {
                return;
            }
            match found {
                Found::OtherLease => {
                    family.count(Count::Refused);
                    family.count(Count::FoundHeldByOther);
                    self.waiters.add(&step.request, None, family);
                }
                Found::OwnLease => family.count(Count::OwnReads),
                Found::Nothing => {}
            }
            return;
        }
        if follows_refusal || !step.returns_value() || self.attribute_read(&step, found, family) {
            return;
        }
        family.count(Count::Reads);
        match found {
            Found::OwnLease => family.count(Count::OwnReads),
            Found::OtherLease => family.count(Count::FoundHeldByOther),
            Found::Nothing => {}
        }
    }

    /// Adds a read to the former holder that may have sent it, and returns whether there is one.
    fn attribute_read(&mut self, step: &Step, found: Found, family: &Family) -> bool {
        let request = &step.request;
        let on_connection = self.lapses.iter().rposition(|lapse| {
            let is_own_connection = lapse.hold.shares_connection(request) && !lapse.is_connection_reused;
            lapse.is_absent_at(request.at) && is_own_connection && found != Found::OwnLease
        });
        let basis = if on_connection.is_some() { Basis::ReadOnConnection } else { Basis::Read };
        let index = on_connection.or_else(|| self.lapses.iter().rposition(|lapse| lapse.is_absent_at(request.at)));
        let Some(index) = index.filter(|_| family.may_trust(basis)) else { return false };
        self.lapses[index].basis = Some(basis);
        self.lapses[index].hold.add(step.clone());
        true
    }

    /// Returns whether the connection of `request` has asked for the entry, and found the current lease in its way.
    pub(super) fn is_from_visitor(&self, request: &Request) -> bool {
        let Some(hold) = &self.holder else { return false };
        self.reads.iter().any(|Read { step, found, .. }| {
            let found_this_lease = *found == Found::OtherLease && step.request.line > hold.acquire().line;
            found_this_lease && step.request.shares_connection(request)
        })
    }

    /// Takes the read of the value that is the owner check of `request`.
    pub(super) fn take_check(&mut self, request: &Request) -> Option<Step> {
        let is_free = self.holder.is_none();
        self.take_read(request, |read| {
            let is_waiter = read.follows_refusal && !read.step.request.shares_connection(request);
            read.step.returns_value() && !is_waiter && (is_free || read.found != Found::Nothing)
        })
    }

    /// Takes the read with which the sender of `request` found the entry free.
    pub(super) fn take_test(&mut self, request: &Request) -> Option<Step> {
        // A holder that has read twice must not overtake itself with a later write.
        let is_holder = self.holder.as_ref().is_some_and(|hold| hold.shares_connection(request));
        self.take_read(request, |read| read.found == Found::Nothing && (!is_holder || read.is_just_before(request)))
    }

    /// Takes the last fitting read on the connection of `request`, or else one that came just before it.
    fn take_read(&mut self, request: &Request, fits: impl Fn(&Read) -> bool) -> Option<Step> {
        let own = self.reads.iter().rposition(|read| fits(read) && read.step.request.shares_connection(request));
        let index = own.or_else(|| self.reads.iter().rposition(|read| fits(read) && read.is_just_before(request)))?;
        Some(self.reads.remove(index).step)
    }
}
