//! Joins the events of each request: its sending, its execution, what that changed, and its reply.
//!
//! The table of a run and its timeline both read this index, so they agree on what became of a request.

use std::collections::{BTreeMap, BTreeSet};

use locklab_history::time::Span;
use locklab_history::wire::{ClientId, Command, NodeId, Reply, RequestId};
use locklab_history::{
    Access, CellId, ClientEvent, CodeLocation, Effect, EventKind, FaultEvent, GrantEnd, GrantEvent, History, KeyChange,
    LockEvent, LossReason, MessageFault, Outcome, Phase,
};

/// A message is *late* if it takes this much longer than twice the usual latency of its run.
const LATE_MARGIN: Span = Span::from_millis(50);

/// A command to a server, a request to the data, or both. Its positions are indices of events.
#[derive(Clone, Default)]
pub(super) struct Request<'h> {
    pub client: ClientId,
    pub command: Option<ServerCommand<'h>>,
    pub access: Option<(Access, CellId)>,
    pub sent: usize,
    pub executed: Option<usize>,
    pub answered: Option<usize>,
    pub failure: Option<(usize, LossReason)>,
    pub reply: Option<&'h Reply>,
    /// Whether the server held back its reply, as for `BLPOP`.
    pub is_blocked: bool,
    /// Whether this is the second delivery of another request.
    pub is_duplicate: bool,
    /// The request that was sent, if this is a later execution of that: a duplicate, or a command that has woken up.
    pub original: Option<usize>,
    pub fault: Option<MessageFault>,
    pub reply_fault: Option<MessageFault>,
    /// The last change that it made to a key of the lock.
    pub key_change: Option<KeyChange>,
    /// The events in which it began, changed or ended a lease.
    pub lease_changes: Vec<usize>,
    /// The client's next command in the same phase.
    pub next: Option<usize>,
}

#[derive(Clone, Copy)]
pub(super) struct ServerCommand<'h> {
    pub node: NodeId,
    pub phase: Phase,
    pub command: &'h Command,
    pub location: Option<CodeLocation>,
}

impl Request<'_> {
    /// Returns the event at which its result is decided: its execution, or else its failure.
    pub fn decided(&self) -> Option<usize> {
        self.executed.or(self.failure.map(|(event, _)| event))
    }
}

/// The requests of a run, in the order of their sending.
pub(super) struct Requests<'h> {
    history: &'h History,
    pub all: Vec<Request<'h>>,
    /// The request that each event belongs to. The commit or rollback of an update belongs to none.
    pub of_event: Vec<Option<usize>>,
    by_id: BTreeMap<(ClientId, RequestId), Vec<usize>>,
    usual_latency: Span,
}

impl<'h> Requests<'h> {
    pub fn new(history: &'h History) -> Requests<'h> {
        let mut joiner = Joiner { history, all: Vec::new(), index: Index::default() };
        let of_event = (0..history.events.len()).map(|event| joiner.on_event(event)).collect();
        let Joiner { all, index: Index { by_id, .. }, .. } = joiner;
        let latency =
            |request: &Request| Some(history.events[request.executed?].at.since(history.events[request.sent].at));
        let mut latencies: Vec<Span> = all.iter().filter(|it| it.fault.is_none()).filter_map(latency).collect();
        latencies.sort_unstable();
        let usual_latency = latencies.get(latencies.len().saturating_sub(1) / 2).copied().unwrap_or_default();
        Requests { history, all, of_event, by_id, usual_latency }
    }

    /// Returns the request that an event belongs to.
    pub fn at(&self, event: usize) -> Option<&Request<'h>> {
        Some(&self.all[self.of_event[event]?])
    }

    /// Returns the index of the request that an event belongs to, or that of its [original](Request::original).
    pub fn original_at(&self, event: usize) -> Option<usize> {
        self.at(event)?.original.or(self.of_event[event])
    }

    /// Returns the event at which a client has last sent a request with this id, before the event `end`.
    pub fn last_sent(&self, client: ClientId, id: RequestId, end: usize) -> Option<usize> {
        self.by_id.get(&(client, id))?.iter().map(|index| self.all[*index].sent).rfind(|sent| *sent < end)
    }

    /// Returns the event of the last command that `node` has executed at the instant of `event`, and before it.
    /// Requests to the data do not count, and an operator's command hides those before it.
    pub fn just_executed_on(&self, node: NodeId, event: usize) -> Option<usize> {
        let last = self.instant_before(event).find(|(position, kind)| {
            let is_for_data = self.at(*position).is_some_and(|it| it.access.is_some());
            matches!(kind, EventKind::Executed { node: own, .. } if *own == node) && !is_for_data
        });
        last.map(|(position, _)| position).filter(|position| self.of_event[*position].is_some())
    }

    /// Returns the event at which a client's last request has taken effect, at the instant of `event` and before it.
    /// What follows a crash, such as the end of a session, is no effect of a request.
    pub fn just_executed_by(&self, client: ClientId, event: usize) -> Option<usize> {
        let crash = EventKind::Fault(FaultEvent::Crashed { client });
        let positions = self.instant_before(event).take_while(|(_, kind)| **kind != crash);
        positions
            .map(|(position, _)| position)
            .find(|position| self.at(*position).is_some_and(|it| it.client == client && it.executed == Some(*position)))
    }

    /// Iterates backwards over the earlier events of an event's instant.
    fn instant_before(&self, event: usize) -> impl Iterator<Item = (usize, &'h EventKind)> {
        let (events, now) = (&self.history.events, self.history.events[event].at);
        let earlier = events[..event].iter().enumerate().rev().take_while(move |(_, it)| it.at == now);
        earlier.map(|(position, it)| (position, &it.kind))
    }

    /// Returns the longest time between two steps that follow each other at once.
    pub fn prompt(&self) -> Span {
        Span(self.usual_latency.0.saturating_mul(2)) + LATE_MARGIN
    }

    /// Returns whether the event `later` is too long after `earlier` to be part of the same step.
    pub fn is_late(&self, earlier: usize, later: usize) -> bool {
        self.history.events[later].at.since(self.history.events[earlier].at) > self.prompt()
    }

    /// Returns whether `request` got no result soon after it was sent.
    pub fn is_slow(&self, request: &Request) -> bool {
        request.decided().is_none_or(|decided| self.is_late(request.sent, decided))
    }

    /// Returns whether the client of `request` crashes while that is on its way.
    pub fn outlives_sender(&self, request: &Request) -> bool {
        let crash = EventKind::Fault(FaultEvent::Crashed { client: request.client });
        let on_its_way = request.executed.and_then(|executed| self.history.events.get(request.sent..executed));
        on_its_way.unwrap_or_default().iter().any(|event| event.kind == crash)
    }

    /// Returns whether the client answers the reply to `request` at once, with another command of that call.
    pub fn is_continued(&self, request: &Request) -> bool {
        let at = |event: usize| self.history.events[event].at;
        let next = request.next.map(|next| self.all[next].sent);
        request.answered.zip(next).is_some_and(|(answered, next)| at(next).since(at(answered)) < Span::from_millis(1))
    }

    /// Returns whether the reply to `request` makes its client's acquire succeed.
    pub fn completes_acquire(&self, request: &Request) -> bool {
        let Some(answered) = request.answered else { return false };
        let later = self.history.events[answered..].iter().take_while(|it| it.at == self.history.events[answered].at);
        let mut steps = later.filter_map(|event| match &event.kind {
            EventKind::Sent { client, .. } if *client == request.client => Some(false),
            EventKind::Client { client, event: ClientEvent::Lock { event, .. } } if *client == request.client => {
                Some(matches!(event, LockEvent::Acquired { .. } | LockEvent::Reentered { .. }))
            }
            _ => None,
        });
        steps.next() == Some(true)
    }

    fn has_fault_between(&self, one: &Request, other: &Request) -> bool {
        let between = one.executed.zip(other.executed).and_then(|(from, to)| self.history.events.get(from..to));
        between.unwrap_or_default().iter().any(|event| match &event.kind {
            EventKind::Fault(fault) => !matches!(fault, FaultEvent::Request { .. } | FaultEvent::Reply { .. }),
            _ => false,
        })
    }

    /// Returns `first` and its copies: the same command, sent to other nodes of a quorum without a fault or a pause.
    pub fn round(&self, first: usize) -> Vec<usize> {
        let mut round = vec![first];
        let mut last = &self.all[first];
        while let Some((index, next)) = last.next.map(|index| (index, &self.all[index])) {
            let (Some(one), Some(other)) = (last.command, next.command) else { break };
            let has_node = |index: &usize| self.all[*index].command.is_some_and(|it| it.node == other.node);
            let is_prompt = !self.is_late(last.decided().unwrap_or(last.sent), next.sent);
            if one.command != other.command
                || round.iter().any(has_node)
                || !is_prompt
                || self.has_fault_between(last, next)
            {
                break;
            }
            round.push(index);
            last = next;
        }
        round
    }
}

struct Joiner<'h> {
    history: &'h History,
    all: Vec<Request<'h>>,
    index: Index,
}

#[derive(Default)]
struct Index {
    /// The requests with each id. A client that restarts uses its ids again.
    by_id: BTreeMap<(ClientId, RequestId), Vec<usize>>,
    latest: BTreeMap<(ClientId, Phase), usize>,
    /// The command whose changes the current event may be.
    executing: Option<usize>,
    /// The cell and version of each update whose transaction has not ended.
    uncommitted: BTreeSet<(CellId, u32)>,
}

impl<'h> Joiner<'h> {
    fn on_event(&mut self, event: usize) -> Option<usize> {
        let kind = &self.history.events[event].kind;
        if !matches!(kind, EventKind::Key { .. } | EventKind::Grant { .. } | EventKind::Effect(_)) {
            self.index.executing = None;
        }
        match *kind {
            EventKind::Sent { client, node, request, phase, location, ref command } => {
                let command = Some(ServerCommand { node, phase, command, location });
                let index = self.add(Some(request), Request { client, command, sent: event, ..Request::default() });
                if let Some(previous) = self.index.latest.insert((client, phase), index) {
                    self.all[previous].next = Some(index);
                }
                Some(index)
            }
            EventKind::Executed { client: Some(client), node, request, phase, ref command, ref reply } => {
                let command = ServerCommand { node, phase, command, location: None };
                Some(self.on_execution(event, client, request, command, reply.as_deref()))
            }
            EventKind::Received { client, request, ref reply, .. } => self.update(client, request, |it| {
                it.answered.get_or_insert(event);
                it.reply.get_or_insert(reply);
            }),
            EventKind::Client { client, event: ClientEvent::ResourceReply { request, .. } } => {
                self.update(client, request, |it| _ = it.answered.get_or_insert(event))
            }
            EventKind::RequestFailed { client, request, reason, .. } => {
                self.update(client, request, |it| it.failure = Some((event, reason)))
            }
            EventKind::Client { client, event: ClientEvent::ResourceTimeout { request } } => {
                self.update(client, request, |it| it.failure = Some((event, LossReason::TimedOut)))
            }
            EventKind::Client { client, event: ClientEvent::ResourceRequest { request, access, cell, .. } } => {
                // If a server hosts the data, the request has just been sent as a command.
                let is_same =
                    |it: &Request| it.access.is_none() && it.command.is_some_and(|it| it.phase == Phase::Resource);
                let sent = self.latest(client, request).filter(|index| is_same(&self.all[*index]));
                let index = sent
                    .unwrap_or_else(|| self.add(Some(request), Request { client, sent: event, ..Request::default() }));
                (self.all[index].access, self.all[index].executed) = (Some((access, cell)), None);
                Some(index)
            }
            EventKind::Effect(ref effect) => self.on_effect(event, effect),
            EventKind::Fault(FaultEvent::Request { client, request, fault, .. }) => {
                self.update(client, request, |it| it.fault = Some(fault))
            }
            EventKind::Fault(FaultEvent::Reply { client, request, fault, .. }) => {
                self.update(client, request, |it| it.reply_fault = Some(fault))
            }
            EventKind::Key { ref key, change, by: Some(client), .. } if !self.history.header.is_side_key(key) => {
                let index = self.executing(event, client)?;
                self.all[index].key_change = Some(change);
                Some(index)
            }
            EventKind::Grant {
                event: GrantEvent::Ended { reason: GrantEnd::Expired | GrantEnd::Lost, .. }, ..
            } => None,
            EventKind::Grant { event: ref change, .. } => {
                let index = self.executing(event, change.client()?)?;
                self.all[index].lease_changes.push(event);
                Some(index)
            }
            _ => None,
        }
    }

    fn on_execution(
        &mut self,
        event: usize,
        client: ClientId,
        id: Option<RequestId>,
        command: ServerCommand<'h>,
        reply: Option<&'h Reply>,
    ) -> usize {
        let is_same = |request: &Request| request.command.is_some_and(|sent| sent.command == command.command);
        let index = self.unexecuted(event, client, id, is_same);
        let request = &mut self.all[index];
        request.command.get_or_insert(command);
        // A request to the data takes effect with its `Effect`.
        if request.access.is_none() {
            (request.executed, request.reply, request.is_blocked) = (Some(event), reply, reply.is_none());
        }
        self.index.executing = Some(index);
        index
    }

    fn on_effect(&mut self, event: usize, effect: &Effect) -> Option<usize> {
        match &effect.outcome {
            Outcome::Uncommitted(result) => _ = self.index.uncommitted.insert((effect.cell, result.version)),
            Outcome::Accepted(result)
                if effect.access.is_update() && self.index.uncommitted.remove(&(effect.cell, result.version)) =>
            {
                return None;
            }
            Outcome::RolledBack if effect.access.is_update() => return None,
            _ => {}
        }
        let access = Some((effect.access, effect.cell));
        let index = self.unexecuted(event, effect.client, Some(effect.request), |request| request.access.is_some());
        (self.all[index].access, self.all[index].executed) = (access, Some(event));
        Some(index)
    }

    /// Returns the request that is executed at `event`. One that has been executed before gets a new entry.
    fn unexecuted(
        &mut self,
        event: usize,
        client: ClientId,
        id: Option<RequestId>,
        is_same: impl Fn(&Request) -> bool,
    ) -> usize {
        let with_id = id.and_then(|id| self.index.by_id.get(&(client, id))).into_iter().flatten().copied();
        let mut alike = with_id.filter(|index| is_same(&self.all[*index]));
        if let Some(index) = alike.clone().rfind(|index| self.all[*index].executed.is_none()) {
            return index;
        }
        let previous = alike.next_back();
        let original = previous.map(|index| self.all[index].original.unwrap_or(index));
        let first = previous.map(|index| &self.all[index]);
        let (command, access) = first.map_or((None, None), |first| (first.command, first.access));
        // A command that was blocked is executed again when it wakes up.
        let is_duplicate = first.is_some_and(|first| !first.is_blocked);
        self.add(id, Request { client, command, access, sent: event, is_duplicate, original, ..Request::default() })
    }

    fn executing(&self, event: usize, client: ClientId) -> Option<usize> {
        self.index.executing.filter(|index| {
            let request = &self.all[*index];
            let executed_at = request.executed.map(|executed| self.history.events[executed].at);
            request.client == client && request.access.is_none() && executed_at == Some(self.history.events[event].at)
        })
    }

    fn add(&mut self, id: Option<RequestId>, request: Request<'h>) -> usize {
        if let Some(id) = id {
            self.index.by_id.entry((request.client, id)).or_default().push(self.all.len());
        }
        self.all.push(request);
        self.all.len() - 1
    }

    fn latest(&self, client: ClientId, id: RequestId) -> Option<usize> {
        self.index.by_id.get(&(client, id))?.last().copied()
    }

    fn update(&mut self, client: ClientId, id: RequestId, change: impl FnOnce(&mut Request<'h>)) -> Option<usize> {
        let index = self.latest(client, id)?;
        change(&mut self.all[index]);
        Some(index)
    }
}
