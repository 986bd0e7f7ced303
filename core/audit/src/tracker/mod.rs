//! Follows one key through the log: who holds it, who waits, and who comes back after its lease has ended.
//!
//! The log has no replies and no expiries, so a model of the server supplies them. The model can be wrong, because a
//! timestamp is a few milliseconds late and the log can lack lines. A script that writes after a read shows what the
//! server really had, and so overrules it. A hold that is overruled is forgotten, and never reported as a violation.

mod attempts;
mod former;
mod holder;
mod reads;
mod writes;

use std::sync::Arc;

use locklab_history::time::{Span, Time};
use locklab_history::wire::Bytes;

use super::access::Access;
use super::family::{Count, Family};
use super::hold::{Hold, Step};
use super::lapse::Lapse;
use super::request::Request;
use super::waiters::Waiters;

/// How far a real expiry can be from the model's. Errors of up to 7 ms were measured on a busy Redis 7.0.
pub(super) const MARGIN: Span = Span::from_millis(10);

/// Where a log lacks commands.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Gaps {
    /// The time of the log's first command. Everything before it is missing.
    pub start: Time,
    /// The time of the last line that could not be read.
    pub unreadable: Option<Time>,
}

impl Gaps {
    fn has_unreadable_line_since(self, time: Time) -> bool {
        self.unreadable.is_some_and(|unreadable| unreadable >= time)
    }
}

/// The state of one key.
#[derive(Debug)]
pub(super) struct Tracker {
    key: Bytes,
    holder: Option<Hold>,
    /// Whether `holder` can be trusted when it is `None`. If not, a client that the log has not shown may hold the key.
    is_state_known: bool,
    /// The holds that ended without a release, oldest first.
    lapses: Vec<Lapse>,
    /// A former holder that can no longer come back, but whose acquire may have failed (`Hold::is_doubtful`). It is
    /// kept out of the statistics for now, because the log may still show that an unseen client held the key.
    unconfirmed: Option<Lapse>,
    waiters: Waiters,
    /// A read of the value. The next request tells whether it was an owner check.
    pending_read: Option<Step>,
    pub last_used: Time,
}

impl Tracker {
    pub fn new(key: Bytes) -> Tracker {
        Tracker {
            key,
            holder: None,
            is_state_known: false,
            lapses: Vec::new(),
            unconfirmed: None,
            waiters: Waiters::default(),
            pending_read: None,
            last_used: Time::default(),
        }
    }

    /// Returns whether nobody holds the key or may come back to it.
    pub fn is_idle(&self) -> bool {
        self.holder.is_none() && self.lapses.is_empty()
    }

    /// Handles the next request that names the key.
    pub fn step(&mut self, request: &Arc<Request>, gaps: Gaps, family: &mut Family) {
        self.last_used = request.at;
        // An unreadable line may have been a renewal, and without tokens no later script would show that.
        if let Some(hold) = &mut self.holder
            && gaps.has_unreadable_line_since(hold.last().at)
            && !family.has_tokens()
        {
            hold.is_unobserved = true;
        }
        self.expire(request.at, family);
        let commands = request.commands_on(&self.key);
        if commands.is_empty() {
            return self.script_without_commands(request);
        }
        match Access::of(&commands) {
            Access::Read if request.is_script => self.refused_script(request, family),
            Access::Read => self.plain_read(request, family),
            Access::Conditional => self.attempt(request, gaps, family),
            Access::Checked => self.checked_write(request, family),
            Access::Blind => self.attribute_write(request, family),
            Access::BulkWrite => self.overrule(family),
            Access::BulkRead => family.count(Count::Reads),
        }
    }

    /// Adds what is left to the statistics, because the log ends at `now` or the key has to be forgotten.
    pub fn close(mut self, now: Time, family: &mut Family) {
        self.expire(now, family);
        self.settle_read(family);
        self.confirm_doubtful(family);
        while !self.lapses.is_empty() {
            self.settle_oldest(family);
        }
        if let Some(hold) = self.holder {
            family.add_open(hold, now);
        }
    }

    /// Handles a script that names the key, but for which the log has no command on it.
    ///
    /// If the holder sent it and the log has none of its commands at all, it may have renewed or released the lease.
    fn script_without_commands(&mut self, request: &Request) {
        if let Some(hold) = &mut self.holder
            && request.presents(&hold.token)
        {
            hold.is_unobserved = request.inner.is_empty();
        }
    }

    /// Returns whether `request` presents the holder's token.
    fn names_holder(&self, request: &Request) -> bool {
        self.holder.as_ref().is_some_and(|hold| request.presents(&hold.token))
    }
}
