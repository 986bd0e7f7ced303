//! `no-failed-request`: no valid request fails, unless a fault makes it fail.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hasher;
use std::sync::Arc;

use litemap::LiteMap;
use locklab_history::time::Span;
use locklab_history::wire::{ClientId, Command, NodeId};
use locklab_history::{
    CellId, ClientEvent, Effect, EffectId, EndReason, Event, EventKind, FaultEvent, Header, LockEvent, LockFailure,
    OperationId, Outcome, Phase,
};
use serde::{Deserialize, Serialize};

use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation, ViolationKind};

/// A valid operation that its client gave up at an *obstacle*, and that nobody did later.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedRequest {
    /// The operation.
    pub operation: OperationId,
    /// Its last obstacle. That is a violation only if no fault excuses it.
    pub obstacle: Violation,
}

/// Violated by each [`FailedRequest`] of a run without a fault. In a run with faults, only those count that also
/// [fail without them](Header::failures_without_faults).
///
/// | The client stops because | Failure? |
/// | --- | --- |
/// | A guard rejects its write | Yes |
/// | A server answers with an error, such as a deadlock, or does not answer in time | Yes |
/// | Its wait for the lock has run out | Yes |
/// | A limit refuses it, or would do so by then or in the end | No: the request is not valid |
/// | Another client does the same operation | No: it is a duplicate |
/// | A try-lock is busy | No: that is an answer, unless the client itself holds the lock |
/// | Its repeatable work is rejected, and the store has a result already | No: it is a duplicate |
/// | It notices that its lease has ended | No: that violates `no-overrun` if it noticed too late |
///
/// A client that goes on after a rejected update reports a success that it has not had. No fault or limit excuses
/// that, but only a copy of the operation that makes the update.
///
/// The runs of a job, and a queue's messages, are left to `no-missed-run`. Exercised once any other operation finishes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailedRequestMonitor {
    header: Header,
    has_fault: bool,
    exercised: bool,
    attempts: LiteMap<ClientId, Attempt>,
    /// The last obstacle of each operation that a client has given up.
    given_up: BTreeMap<OperationId, Violation>,
    /// The operations that a client has done, or that a limit has refused.
    answered: BTreeSet<OperationId>,
    applied: BTreeSet<EffectId>,
    /// The latest value of each cell that has been updated.
    values: LiteMap<CellId, Arc<str>>,
    failures: Vec<FailedRequest>,
}

/// One client's pass through its steps.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Attempt {
    operation: OperationId,
    /// What the current step has run into. A client that retries or goes on begins another step.
    obstacle: Option<Violation>,
    /// The updates that were turned down when they were last sent.
    dropped: BTreeMap<EffectId, Violation>,
    tries: Tries,
    is_requeued: bool,
}

/// How often the current step has asked for the lock.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Tries {
    None,
    One(NodeId, Arc<Command>),
    Several,
}

impl FailedRequestMonitor {
    pub fn new(header: &Header) -> FailedRequestMonitor {
        FailedRequestMonitor {
            header: header.clone(),
            has_fault: header.has_lossy_network,
            exercised: false,
            attempts: LiteMap::new(),
            given_up: BTreeMap::new(),
            answered: BTreeSet::new(),
            applied: BTreeSet::new(),
            values: LiteMap::new(),
            failures: Vec::new(),
        }
    }

    /// Returns the failed requests of a run that has ended, whether or not a fault excuses them.
    pub fn failures(&self) -> &[FailedRequest] {
        &self.failures
    }

    fn unexcused(&self) -> impl Iterator<Item = &FailedRequest> {
        self.failures.iter().filter(|FailedRequest { operation, obstacle }| {
            let needs_no_fault = !self.has_fault || self.header.failures_without_faults.contains(operation);
            let client = &self.header.clients[usize::from(obstacle.clients[0].0)];
            (needs_no_fault || is_ignored(obstacle)) && !self.header.has_messages(client)
        })
    }

    fn on_client_event(&mut self, state: &RunState, client: ClientId, event: &ClientEvent) {
        if let ClientEvent::Started { operation: Some(operation), .. } = *event
            && operation.job().is_none()
            && state.client(client).is_some()
        {
            let attempt =
                Attempt { operation, obstacle: None, dropped: BTreeMap::new(), tries: Tries::None, is_requeued: false };
            self.attempts.insert(client, attempt);
        }
        let Some(attempt) = self.attempts.get_mut(&client) else { return };
        match event {
            ClientEvent::Step { .. } => (attempt.obstacle, attempt.tries) = (None, Tries::None),
            ClientEvent::Lock { lock, event: LockEvent::AcquireFailed { reason } } => {
                let is_own_lock = reason.is_refusal() && state.section(client, *lock).is_some();
                let kind = lock_obstacle(&self.header, client, reason, &attempt.tries)
                    .or(is_own_lock.then_some(ViolationKind::WaitExhausted));
                attempt.obstacle = kind.map(|kind| failure(state, client, kind).with_lock(*lock));
            }
            ClientEvent::ResourceTimeout { .. } => {
                attempt.obstacle = Some(failure(state, client, ViolationKind::TimedOut))
            }
            ClientEvent::Refused { .. } => _ = self.answered.insert(attempt.operation),
            ClientEvent::Requeued { .. } => attempt.is_requeued = true,
            ClientEvent::Finished { done } if !attempt.is_requeued => self.on_finish(client, *done),
            _ => {}
        }
    }

    fn on_acquire_sent(&mut self, client: ClientId, node: NodeId, command: &Arc<Command>) {
        let Some(Attempt { tries, .. }) = self.attempts.get_mut(&client) else { return };
        match tries {
            Tries::None => *tries = Tries::One(node, command.clone()),
            Tries::One(first_node, first) if *first_node == node && first.is_like(command) => *tries = Tries::Several,
            Tries::One(..) | Tries::Several => {}
        }
    }

    fn on_effect(&mut self, state: &RunState, effect: &Effect) {
        if let Outcome::Accepted(result) = &effect.outcome
            && effect.access.is_update()
        {
            self.applied.extend(effect.id);
            self.values.insert(effect.cell, result.value.clone());
        }
        let Some(attempt) = self.attempts.get_mut(&effect.client) else { return };
        attempt.dropped.retain(|id, _| Some(*id) != effect.id);
        if effect.outcome == Outcome::Refused {
            self.answered.insert(attempt.operation);
        }
        let kind = match effect.outcome {
            Outcome::Rejected { .. } if !self.has_repeatable_result(effect.cell) => ViolationKind::Rejected,
            Outcome::Failed { .. } => ViolationKind::Error,
            _ => return,
        };
        let obstacle = Violation { effect: effect.id, ..failure(state, effect.client, kind).with_cell(effect.cell) };
        self.attempts.entry(effect.client).and_modify(|attempt| {
            attempt.dropped.extend(effect.id.map(|id| (id, obstacle.clone())));
            attempt.obstacle = Some(obstacle);
        });
    }

    fn has_repeatable_result(&self, cell: CellId) -> bool {
        self.header.resource_of(cell).is_repeatable() && self.values.contains_key(&cell)
    }

    fn on_finish(&mut self, client: ClientId, done: bool) {
        let Some(attempt) = self.attempts.remove(&client) else { return };
        self.exercised = true;
        let ignored = attempt.dropped.into_values().next().map(|it| it.with_kind(ViolationKind::RejectionIgnored));
        let obstacle = if done { ignored } else { attempt.obstacle };
        match obstacle {
            Some(obstacle) if self.is_valid(&obstacle) => _ = self.given_up.insert(attempt.operation, obstacle),
            None if done => _ = self.answered.insert(attempt.operation),
            Some(_) | None => {}
        }
    }

    /// Returns whether the request that met `obstacle` claims a success, or the data has room for each of its updates.
    fn is_valid(&self, obstacle: &Violation) -> bool {
        let mut updates = self.header.clients[usize::from(obstacle.clients[0].0)].effects.iter();
        is_ignored(obstacle)
            || updates.all(|update| {
                let Some(cell) = update.step.cell else { return true };
                let resource = self.header.resource_of(cell);
                let value = self.values.get(&cell).cloned().unwrap_or_else(|| resource.initial_value());
                resource.limit().is_none_or(|limit| limit.allows(&value, update.amount))
            })
    }

    fn on_end(&mut self) {
        for (operation, obstacle) in std::mem::take(&mut self.given_up) {
            let is_running = self.attempts.values().any(|attempt| attempt.operation == operation);
            let is_duplicate = obstacle.effect.is_some_and(|id| self.applied.contains(&id));
            // The holder for which it waited may have taken the last item since.
            let is_valid = self.is_valid(&obstacle);
            if is_valid && !is_running && !is_duplicate && !self.answered.contains(&operation) {
                self.failures.push(FailedRequest { operation, obstacle });
            }
        }
        self.failures.sort_by_key(|failure| failure.obstacle.event);
    }
}

impl PropertyMonitor for FailedRequestMonitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        match &event.kind {
            EventKind::Fault(fault) => {
                self.has_fault = true;
                if let FaultEvent::Crashed { client } = fault {
                    self.attempts.remove(client);
                }
            }
            EventKind::Client { client, event } => self.on_client_event(before, *client, event),
            EventKind::Sent { client, node, phase: Phase::Acquire, command, .. } => {
                self.on_acquire_sent(*client, *node, command)
            }
            EventKind::Effect(effect) => self.on_effect(before, effect),
            EventKind::End(EndReason::Idle | EndReason::TimeLimit) => self.on_end(),
            _ => {}
        }
    }

    fn status(&self) -> MonitorStatus {
        match self.unexcused().next() {
            None if self.has_fault => MonitorStatus::NotApplicable,
            failure => status(failure.is_some(), self.exercised),
        }
    }

    fn violations(&self) -> Vec<Violation> {
        self.unexcused().map(|failure| failure.obstacle.clone()).collect()
    }

    /// No search checks a [property of the workload](Property::is_about_workload).
    fn hash_state<H: Hasher>(&self, _: &RunState, _: &mut H) {}
}

/// Says how a failed acquire fails the request, unless it is an answer that the client has asked for.
fn lock_obstacle(header: &Header, client: ClientId, reason: &LockFailure, tries: &Tries) -> Option<ViolationKind> {
    let client = &header.clients[usize::from(client.0)];
    let resource = header.resource_of(client.cell.unwrap_or_default());
    // The holder is doing this very work, and it would be waste to do it again.
    let is_duplicate = resource.kind.forbids_overlap() && resource.is_repeatable();
    // Without a stated wait, the lock's own code decides whether it is a try-lock.
    let has_waited = client.wait.map_or(*tries == Tries::Several, |wait| wait > Span::ZERO);
    match reason {
        LockFailure::Cancelled => None,
        LockFailure::Held | LockFailure::NoQuorum => {
            (has_waited && !is_duplicate).then_some(ViolationKind::WaitExhausted)
        }
        LockFailure::TimedOut => Some(ViolationKind::TimedOut),
        LockFailure::Error(_) | LockFailure::Expired | LockFailure::Disconnected | LockFailure::NotHolder => {
            Some(ViolationKind::Error)
        }
    }
}

fn is_ignored(obstacle: &Violation) -> bool {
    obstacle.kind == Some(ViolationKind::RejectionIgnored)
}

fn failure(state: &RunState, client: ClientId, kind: ViolationKind) -> Violation {
    Violation::at(Property::NoFailedRequest, state.now, state.event_count, vec![client]).with_kind(kind)
}
