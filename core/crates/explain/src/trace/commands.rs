//! Lookups of commands: which ones a client sent, what they changed, and what became of their replies.
//!
//! Ranges are of positions in the history.

use std::ops::Range;

use locklab_history::wire::{ClientId, LockId, Record};
use locklab_history::{ClientEvent, ClientStep, EventKind, FaultEvent, Lease, LossReason, NEVER, Phase};

use super::call::Call;
use super::index::Trace;

/// The maximum number of commands that [`Trace::last_attempt`] returns.
const MAX_CITED: usize = 3;

/// How many of the latest commands [`Trace::last_attempt`] looks at.
const MAX_SEARCHED: usize = 64;

/// A change that a command made to a key.
pub struct CommandChange<'a> {
    pub key: &'a str,
    /// The new record, or `None` if the key was deleted.
    pub record: Option<&'a Record>,
}

impl<'a> Trace<'a> {
    /// Returns the last renewal in the last term of `lease`, if a master that had been replaced accepted it.
    pub fn renewal_on_old_master(&self, lease: &Lease) -> Option<Call<'a>> {
        let last = self.calls(lease.holder, Phase::Renew, lease.last_term().position..lease.end).next_back();
        last.filter(|call| call.wrote && self.was_replaced(call.node, call.executed))
    }

    /// Returns the commands that a client sent within `range`.
    pub fn calls_of(&self, client: ClientId, range: Range<usize>) -> impl DoubleEndedIterator<Item = Call<'a>> + Clone {
        let from = self.calls.partition_point(|call| call.sent < range.start);
        let to = self.calls.partition_point(|call| call.sent < range.end);
        self.calls[from..to.max(from)].iter().copied().filter(move |call| call.client == client)
    }

    /// Like [`Trace::calls_of`], for one phase.
    pub fn calls(
        &self,
        client: ClientId,
        phase: Phase,
        range: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = Call<'a>> + Clone {
        self.calls_of(client, range).filter(move |call| call.phase == phase)
    }

    /// Returns the last attempt of an operation: the last use of each different command within `range`, in order. For
    /// `GET`, `SET`, `GET`, `SET`, that is the second pair.
    ///
    /// Commands on [side keys](locklab_history::LockInfo::is_side_key) are left out, unless they got an error, timed
    /// out while they blocked, or there are no others.
    pub fn last_attempt(&self, client: ClientId, phase: Phase, range: Range<usize>) -> Vec<Call<'a>> {
        let calls = self.calls(client, phase, range).rev().take(MAX_SEARCHED);
        let only_side_keys = calls.clone().all(|call| self.is_on_side_key(&call));
        let mut attempt: Vec<Call> = Vec::new();
        let has_gone_wrong = |call: &Call| call.has_error_reply() || self.has_timed_out_blocked(call);
        for call in calls.filter(|call| only_side_keys || !self.is_on_side_key(call) || has_gone_wrong(call)) {
            let is_listed = attempt
                .iter()
                .any(|other| other.location == call.location && other.command.name() == call.command.name());
            if attempt.len() < MAX_CITED && !call.is_housekeeping() && !is_listed {
                attempt.insert(0, call);
            }
        }
        attempt
    }

    /// Returns whether a command is about a side key. A script can use any key, so it never counts.
    pub fn is_on_side_key(&self, call: &Call) -> bool {
        !call.wrote && !call.is_script() && call.first_key().is_some_and(|key| self.header.is_side_key(key))
    }

    /// Returns the command that caused the event at `position`.
    pub fn call_behind(&self, position: usize) -> Option<Call<'a>> {
        self.origins.get(&position).map(|index| self.calls[*index])
    }

    /// Returns the holder's command that created a lease. `None` if a queue granted it without such a command.
    pub fn creator(&self, lease: &Lease) -> Option<Call<'a>> {
        self.call_behind(lease.start).filter(|call| call.client == lease.holder)
    }

    /// Returns the position of the last record change or grant event that a command caused.
    pub fn last_effect(&self, call: Call) -> usize {
        let later = self.origins.range(call.executed..);
        let effects = later.take_while(|(_, index)| self.calls[**index].executed == call.executed);
        effects.last().map_or(call.executed, |(position, _)| *position)
    }

    /// Returns the leases of `lock` that the sender of `call` had when the command ran, or that the command created.
    pub fn leases_of_sender(&self, lock: LockId, call: Call) -> impl Iterator<Item = &Lease> {
        let sender = call.client;
        self.leases.during(lock, call.executed..self.last_effect(call)).filter(move |lease| lease.holder == sender)
    }

    /// Returns the keys that a command changed, with their new records. Side keys are left out.
    pub fn changes(&self, call: Call) -> impl Iterator<Item = CommandChange<'a>> + use<'a> {
        let header = self.header;
        self.all_changes(call).filter(|change| !header.is_side_key(change.key))
    }

    fn all_changes(&self, call: Call) -> impl Iterator<Item = CommandChange<'a>> + use<'a> {
        self.events(call.executed..self.last_effect(call).saturating_add(1)).filter_map(|(_, kind)| match kind {
            EventKind::Key { key, record, by: Some(_), .. } => Some(CommandChange { key, record: record.as_deref() }),
            _ => None,
        })
    }

    /// Returns what a command found under `key` on its node.
    pub fn record_before(&self, call: &Call, key: &str) -> Option<&'a Record> {
        self.events(0..call.position()).rev().find_map(|(_, kind)| match kind {
            EventKind::Key { node, key: changed, record, .. } if *node == call.node && **changed == *key => {
                Some(record.as_deref())
            }
            _ => None,
        })?
    }

    /// Returns whether a command changed the value of one of the lock's keys, and not only its expiry.
    pub fn has_changed_value(&self, call: Call) -> bool {
        self.changes(call).any(|change| {
            let before = self.record_before(&call, change.key);
            before.map(|record| &record.value) != change.record.map(|record| &record.value)
        })
    }

    /// Returns whether a command stored a record, as opposed to only reading or deleting.
    pub fn has_stored(&self, call: Call) -> bool {
        self.all_changes(call).any(|change| change.record.is_some())
    }

    /// Returns whether the server executed a command without replying at once, as it does for a blocking command.
    pub(super) fn was_reply_deferred(&self, call: &Call) -> bool {
        matches!(self.history.events[call.position()].kind, EventKind::Executed { reply: None, .. })
    }

    /// Returns whether the server deliberately held back its reply, and no fault can have lost that reply.
    pub fn is_blocked(&self, call: &Call) -> bool {
        self.was_reply_deferred(call)
            && !self.faults(call.sent..call.end()).any(|fault| can_lose_reply(fault.event, call.client))
    }

    /// Returns whether the client gave up on a command that was [blocked](Self::is_blocked).
    pub fn has_timed_out_blocked(&self, call: &Call) -> bool {
        call.failed != NEVER && self.is_blocked(call)
    }

    /// Returns whether a command failed with a connection error or a transient error, rather than by silence.
    pub fn has_failed_fast(&self, call: &Call) -> bool {
        let failure = self.history.events.get(call.failed).map(|event| &event.kind);
        matches!(failure, Some(EventKind::RequestFailed { reason: LossReason::Disconnected, .. })) || call.is_rejected()
    }

    /// Returns whether the application asked for a renewal, rather than the lock's timer.
    pub fn is_manual(&self, call: &Call) -> bool {
        let step = self.events(0..call.sent).rev().find_map(|(_, kind)| match kind {
            EventKind::Client { client, event: ClientEvent::Step { step } } if *client == call.client => Some(step),
            _ => None,
        });
        matches!(step, Some(ClientStep::Extend { .. }))
    }
}

fn can_lose_reply(fault: &FaultEvent, receiver: ClientId) -> bool {
    match *fault {
        FaultEvent::Reply { client, .. } => client == receiver,
        FaultEvent::Partitioned { silent, .. } => silent,
        _ => false,
    }
}
