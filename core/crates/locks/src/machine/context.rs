//! The context in which a lock client reads the time and queues its outputs: requests, events and choices.

use std::collections::VecDeque;
use std::sync::Arc;

use locklab_history::choices::ChoiceKind;
use locklab_history::time::Span;
use locklab_history::wire::{Command, NodeId};
use locklab_history::{CodeLocation, LockEvent, Phase};

use super::{Instant, WallTime};
use crate::{LockRequestId, Output, Params};

/// The time of the current input, and the outputs that the client's caller has not polled yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Context {
    pub now: Instant,
    pub wall: WallTime,
    /// Whether a fault has stopped the renewal timers, as if the renewal thread got no CPU time.
    pub renewal_starved: bool,
    pub request_ids: RequestIds,
    pub outputs: VecDeque<Output>,
}

/// A sequence of request IDs. `step` is 1, except in a lock that combines several clients, whose IDs must not collide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestIds {
    pub next: u32,
    pub step: u32,
}

/// A request in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Request {
    pub id: LockRequestId,
    pub sent_at: Instant,
}

impl Context {
    pub fn new(request_ids: RequestIds) -> Context {
        Context { now: Instant(0), wall: WallTime(0), renewal_starved: false, request_ids, outputs: VecDeque::new() }
    }

    pub fn send(&mut self, to: NodeId, phase: Phase, code: CodeLocation, command: Arc<Command>) -> Request {
        let id = LockRequestId(self.request_ids.next);
        self.request_ids.next += self.request_ids.step;
        self.outputs.push_back(Output::Send { to, request: id, phase, code: Some(code), command });
        Request { id, sent_at: self.now }
    }

    pub fn cancel(&mut self, request: LockRequestId) {
        self.outputs.push_back(Output::Cancel { request });
    }

    /// Cancels a request if it has timed out, and returns whether it has.
    pub fn cancel_if_timed_out(&mut self, request: Request, timeout: Option<Span>) -> bool {
        let has_timed_out = request.timeout_at(timeout).is_some_and(|at| at <= self.now);
        if has_timed_out {
            self.cancel(request.id);
        }
        has_timed_out
    }

    pub fn emit(&mut self, event: LockEvent) {
        self.outputs.push_back(Output::Event(event));
    }

    /// Asks the caller to pick a number in `0..count`, which arrives as the next input. `count` must be at least 1.
    pub fn choose(&mut self, label: ChoiceKind, count: u32) {
        self.outputs.push_back(Output::Choose { label, count });
    }

    /// Requests a retry jitter in microseconds. Returns `false` if the lock has no jitter, so that no choice follows.
    pub fn choose_jitter(&mut self, params: &Params) -> bool {
        let has_jitter = params.jitter > Span::ZERO;
        if has_jitter {
            self.choose(ChoiceKind::Jitter, u32::try_from(params.jitter.micros() + 1).unwrap_or(u32::MAX));
        }
        has_jitter
    }
}

impl Request {
    pub fn timeout_at(self, timeout: Option<Span>) -> Option<Instant> {
        timeout.map(|timeout| self.sent_at + timeout)
    }
}
