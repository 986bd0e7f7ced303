//! Presents an external deployment as one server of a run, whose events come in the order of its journals.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use locklab_core::history::KeyChange;
use locklab_core::simulator::{Executed, NodeContext, RecordChange, ServerEvent, ServerResponse, Submission};
use locklab_core::time::{EPOCH, LocalClock, Span, Time};
use locklab_core::wire::{ClientId, NodeId, Records, Reply};

use super::journal::{CallId, Entry};
use super::keyspace::Keyspace;
use super::pool::Owner;
use super::session::Framing;
use super::traffic::{Call, Notice, Register, Traffic};
use crate::error::LiveError;
use crate::redis::messages;
use crate::redis::observer::{KeyObserver, ObservedKeys};

/// How long a Pub/Sub message waits for the reply to the command that published it, which was sent at the same moment.
const PUSH_GRACE: Duration = Duration::from_millis(2);

#[derive(Debug)]
pub struct RemoteNode {
    id: NodeId,
    pub traffic: Traffic,
    observer: KeyObserver,
    submissions: BTreeMap<CallId, Submission>,
}

/// An event for the world.
pub struct Report {
    pub event: ServerEvent,
    /// The result of the command, if the event is its execution.
    pub executed: Option<Executed>,
    /// When the server ran that command, if the journal has it.
    pub ran_at: Option<Time>,
    /// Since when a client has been waiting for the driver to report it.
    pub arrival: Option<Instant>,
}

impl RemoteNode {
    pub fn new(id: NodeId, keyspace: Keyspace) -> RemoteNode {
        let observer = KeyObserver::new(ObservedKeys::Run, /* is_wall_clock */ true);
        RemoteNode { id, traffic: Traffic::new(keyspace), observer, submissions: BTreeMap::new() }
    }

    /// Sets this machine's Unix time at the start of the run, in microseconds, and how late the world sees the server.
    pub fn set_epoch(&mut self, epoch: i64, delay: Span) {
        self.observer.clock_shift = epoch + self.traffic.keyspace.clock_offset() - delay.0.cast_signed() - EPOCH;
    }

    pub fn submit(&mut self, owner: Owner, submission: Submission, register: Register) -> Result<(), LiveError> {
        self.submissions.insert(self.traffic.send(owner, &submission.command, register)?, submission);
        Ok(())
    }

    /// Returns the reply to a setup command once it has come. No other command may be in flight.
    pub fn finish_setup(&mut self, id: CallId) -> Result<Option<Reply>, LiveError> {
        let Call { slot, is_lost, reply, .. } = &self.traffic.calls[&id];
        if reply.is_none() {
            return if *is_lost { Err(self.lost_reply()) } else { Ok(None) };
        }
        let slot = *slot;
        while self.take_entry(slot, Time::START).is_some() {}
        Ok(self.traffic.calls.remove(&id).and_then(|call| call.reply))
    }

    /// Returns the next event that is known to have happened before `expiry`, and when the world is to record it.
    pub fn next_report(&mut self, now: Time, expiry: Time) -> Result<Option<(Time, Report)>, LiveError> {
        while let Some((time, slot)) = self.next_journal(expiry)? {
            let (call, by, changes) = self.take_entry(slot, time.min(now)).expect("the journal has an entry");
            // The news of a key can come after its expiry, but the world must see the key while it exists.
            let expiries = changes.iter().filter_map(|change| change.record.as_ref()?.expires_at);
            let at = expiries.map(|expiry| expiry - Span(1)).fold(now, Time::min);
            if let Some(id) = call.filter(|id| self.submissions.contains_key(id)) {
                return Ok(Some((at, Report { ran_at: Some(time), ..self.execution(id, changes) })));
            }
            if !changes.is_empty() {
                let event = ServerEvent::Changed { node: self.id, by, changes };
                return Ok(Some((at, Report { event, executed: None, ran_at: None, arrival: None })));
            }
        }
        Ok(self.next_reply().or_else(|| self.next_notice()).map(|report| (now, report)))
    }

    /// Returns whether every command that ran before `expiry` has been reported. A journal shows that by a later entry.
    /// Once that time has come, a journal without a command in flight needs none.
    pub fn has_reached(&self, expiry: Time, now: Time) -> bool {
        self.traffic.journals.iter().all(|(slot, journal)| match journal.peek() {
            Some(entry) => self.time_of(entry) >= expiry,
            None => now >= expiry && !self.unreported().any(|call| call.slot == *slot),
        })
    }

    /// Returns whether nothing more can come from the server.
    pub fn is_idle(&self) -> bool {
        let Traffic { calls, notices, journals, .. } = &self.traffic;
        calls.values().all(|call| call.is_lost || call.waits_for_ever())
            && notices.is_empty()
            && journals.values().all(|journal| journal.peek().is_none())
            && self.traffic.own_pending() == 0
    }

    pub fn forget_expired(&mut self, at: NodeContext<'_>) {
        self.observer.forget_overdue(at);
    }

    /// Returns the keys as they were last read.
    pub fn records(&self, at: NodeContext<'_>) -> Records {
        self.observer.records(at)
    }

    fn unreported(&self) -> impl Iterator<Item = &Call> {
        self.traffic.calls.values().filter(|call| !call.has_run && !call.is_lost && call.framing != Framing::Bare)
    }

    fn time_of(&self, entry: &Entry) -> Time {
        Time(entry.time.saturating_sub(EPOCH + self.observer.clock_shift).try_into().unwrap_or(0))
    }

    /// Returns the time and the slot of the earliest entry that can be reported.
    fn next_journal(&self, expiry: Time) -> Result<Option<(Time, u16)>, LiveError> {
        let mut ready = Vec::new();
        for (slot, journal) in &self.traffic.journals {
            let Some(entry) = journal.peek().filter(|entry| self.time_of(entry) < expiry) else { continue };
            let needs_reply = entry.call.filter(|id| self.submissions.get(id).is_some_and(Submission::needs_reply));
            match needs_reply.map(|id| &self.traffic.calls[&id]) {
                Some(Call { reply: None, is_lost: true, .. }) => return Err(self.lost_reply()),
                Some(Call { reply: None, .. }) => {}
                Some(_) | None => ready.push((self.time_of(entry), *slot)),
            }
        }
        Ok(ready.into_iter().min())
    }

    /// Returns the call and the client of a journal's next entry, and the changes that it shows.
    fn take_entry(&mut self, slot: u16, now: Time) -> Option<(Option<CallId>, Option<ClientId>, Vec<RecordChange>)> {
        let Traffic { journals, calls, .. } = &mut self.traffic;
        let is_atomic = |id| calls.get(&id).is_some_and(|call| call.framing == Framing::Atomic);
        let Entry { call, by, keys, .. } = journals.get_mut(&slot)?.take(is_atomic)?;
        let at = NodeContext { node: self.id, now, clock: &LocalClock::default() };
        Some((call, by, self.observer.observe(keys, at, by, KeyChange::Deleted)))
    }

    fn execution(&mut self, id: CallId, changes: Vec<RecordChange>) -> Report {
        self.traffic.calls.entry(id).and_modify(|call| call.has_run = true);
        let (submission, response, arrival) = match self.complete(id) {
            Some((submission, reply, arrival)) => (submission, ServerResponse::Reply(reply), Some(arrival)),
            None => (self.submissions[&id].clone(), ServerResponse::Blocked { timeout: None }, None),
        };
        let executed = Some(Executed { response, changes, ..Executed::default() });
        Report { event: ServerEvent::Executed(submission), executed, ran_at: None, arrival }
    }

    /// Reports a reply that came after its command's entry, or whose command has none.
    fn next_reply(&mut self) -> Option<Report> {
        let is_due = |call: &Call| call.reply.is_some() && (call.has_run || call.framing == Framing::Bare);
        let (&id, call) = self.traffic.calls.iter().find(|(_, call)| is_due(call))?;
        if !call.has_run {
            return Some(self.execution(id, Vec::new()));
        }
        let (submission, reply, arrival) = self.complete(id)?;
        Some(Report {
            event: ServerEvent::Replied(submission, reply),
            executed: None,
            ran_at: None,
            arrival: Some(arrival),
        })
    }

    fn next_notice(&mut self) -> Option<Report> {
        if self.traffic.notices.front()?.0.elapsed() < PUSH_GRACE && self.unreported().next().is_some() {
            return None;
        }
        let (node, (arrival, client, notice)) = (self.id, self.traffic.notices.pop_front()?);
        let event = match notice {
            Notice::Push(message) => ServerEvent::Pushed { node, client, message },
            Notice::Closed => ServerEvent::Closed { node, client },
        };
        Some(Report { event, executed: None, ran_at: None, arrival: Some(arrival) })
    }

    /// Removes a call if it has its reply.
    fn complete(&mut self, id: CallId) -> Option<(Submission, Reply, Instant)> {
        let reply = self.traffic.calls.get_mut(&id)?.reply.take()?;
        Some((self.submissions.remove(&id)?, reply, self.traffic.calls.remove(&id)?.since))
    }

    fn lost_reply(&self) -> LiveError {
        messages::lost_reply(&self.traffic.keyspace.deployment.seed.endpoint)
    }
}
