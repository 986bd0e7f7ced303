//! Tracks in-flight requests and their timeouts.

use std::hash::{Hash, Hasher};

use super::ServiceOperation;
use crate::choices::ChoiceKind;
use crate::history::{LockEvent, LockFailure};
use crate::locks::outbox::Outbox;
use crate::locks::{LockRequestId, Output, Params};
use crate::time::{LocalTime, Span, add_span};
use crate::wire::{Command, NodeId, Reply};

/// A client's in-flight requests and queued outputs. `Op` identifies the operation of each request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingRequests<Op> {
    node: NodeId,
    timeout: Option<Span>,
    pending: Vec<PendingRequest<Op>>,
    outbox: Outbox,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct PendingRequest<Op> {
    request: LockRequestId,
    operation: Op,
    /// The deadline on the client's monotonic clock, if there is one.
    timeout_at: Option<i64>,
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Response {
    /// The service replied, possibly with an error.
    Reply(Reply),
    /// The request timed out or the connection failed. The command may or may not have been executed.
    NoReply(LockFailure),
}

impl Response {
    /// Returns the reason for failure if there was no reply or an error reply.
    pub fn failure(&self) -> Option<LockFailure> {
        match self {
            Response::NoReply(reason) => Some(reason.clone()),
            Response::Reply(reply) => reply.error_code().map(|code| LockFailure::Error(code.into())),
        }
    }

    /// Returns the reply, unless it is missing or an error.
    pub fn ok(&self) -> Option<&Reply> {
        match self {
            Response::Reply(reply) if reply.error_code().is_none() => Some(reply),
            _ => None,
        }
    }
}

impl<Op: ServiceOperation> PendingRequests<Op> {
    pub fn new(params: &Params) -> PendingRequests<Op> {
        let node = params.nodes.first().copied().unwrap_or_default();
        PendingRequests { node, timeout: params.timeout, pending: Vec::new(), outbox: Outbox::default() }
    }

    /// Sends a request. Watches are exempt from the request timeout.
    pub fn send(&mut self, now: LocalTime, operation: Op, command: Command) {
        let timeout = self.timeout.filter(|_| !operation.is_watch());
        let timeout_at = timeout.map(|timeout| add_span(now.monotonic, timeout));
        let request = self.outbox.send(self.node, operation.phase(), operation.source_line(), command.into());
        self.pending.push(PendingRequest { request, operation, timeout_at });
    }

    pub fn emit(&mut self, event: LockEvent) {
        self.outbox.emit(event);
    }

    pub fn choose(&mut self, label: ChoiceKind, count: u32) {
        self.outbox.choose(label, count);
    }

    /// Removes a request and returns its operation, or `None` if it is no longer pending.
    pub fn complete(&mut self, request: LockRequestId) -> Option<Op> {
        let index = self.pending.iter().position(|pending| pending.request == request)?;
        Some(self.pending.remove(index).operation)
    }

    pub fn contains(&self, operation: Op) -> bool {
        self.pending.iter().any(|pending| pending.operation == operation)
    }

    pub fn is_watching(&self) -> bool {
        self.pending.iter().any(|pending| pending.operation.is_watch())
    }

    /// Cancels all requests whose operation satisfies `predicate`.
    pub fn cancel_where(&mut self, predicate: impl Fn(Op) -> bool) {
        let outbox = &mut self.outbox;
        self.pending.retain(|pending| {
            let dropped = predicate(pending.operation);
            if dropped {
                outbox.cancel(pending.request);
            }
            !dropped
        });
    }

    /// Cancels one request that has timed out, if any, and returns its operation.
    pub fn pop_timed_out(&mut self, now: LocalTime) -> Option<Op> {
        let has_timed_out =
            |pending: &PendingRequest<Op>| pending.timeout_at.is_some_and(|timeout_at| timeout_at <= now.monotonic);
        let index = self.pending.iter().position(has_timed_out)?;
        let PendingRequest { request, operation, .. } = self.pending.remove(index);
        self.outbox.cancel(request);
        Some(operation)
    }

    /// Returns the earliest deadline of any pending request.
    pub fn timeout_at(&self) -> Option<i64> {
        self.pending.iter().filter_map(|pending| pending.timeout_at).min()
    }

    pub fn pop_output(&mut self) -> Option<Output> {
        self.outbox.pop()
    }

    /// Returns the number of requests sent so far.
    pub fn requests_sent(&self) -> u32 {
        self.outbox.requests_sent()
    }

    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let PendingRequests {
            node: _,    // Constant.
            timeout: _, // Constant.
            pending,
            outbox,
        } = self;
        for PendingRequest { request, operation, timeout_at } in pending {
            let remaining = timeout_at.map(|timeout_at| timeout_at - now.monotonic);
            (outbox.requests_sent() - request.0, operation, remaining).hash(hasher);
        }
        hasher.write_u8(0xff);
        outbox.hash_state(hasher);
    }
}
