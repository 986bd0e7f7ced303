//! Tracks in-flight requests and their timeouts.

use locklab_history::wire::Command;

use super::{LockProtocol, ServiceClient, ServiceOperation};
use crate::LockRequestId;
use crate::machine::{Context, Instant};

/// A request in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct PendingRequest<Operation> {
    pub id: LockRequestId,
    pub operation: Operation,
    pub timeout_at: Option<Instant>,
}

impl<P: LockProtocol> ServiceClient<P> {
    /// Sends a request. A watch, which blocks until something changes, has no timeout.
    pub fn send(&mut self, cx: &mut Context, operation: P::Operation, command: Command) {
        let params = &self.config.common().params;
        let request = cx.send(params.node(), operation.phase(), operation.source_line(), command.into());
        let timeout_at = if operation.is_watch() { None } else { request.timeout_at(params.timeout) };
        self.pending.push(PendingRequest { id: request.id, operation, timeout_at });
    }

    /// Returns whether the operation of any request satisfies `predicate`.
    pub fn is_pending(&self, predicate: impl Fn(P::Operation) -> bool) -> bool {
        self.pending.iter().any(|pending| predicate(pending.operation))
    }

    /// Cancels all requests whose operation satisfies `predicate`.
    pub fn cancel_where(&mut self, cx: &mut Context, predicate: impl Fn(P::Operation) -> bool) {
        self.pending.extract_if(.., |pending| predicate(pending.operation)).for_each(|pending| cx.cancel(pending.id));
    }

    /// Cancels one request that has timed out, if any, and returns its operation.
    pub(super) fn pop_timed_out(&mut self, cx: &mut Context) -> Option<P::Operation> {
        let index = self.pending.iter().position(|pending| pending.timeout_at.is_some_and(|at| at <= cx.now))?;
        let PendingRequest { id, operation, .. } = self.pending.remove(index);
        cx.cancel(id);
        Some(operation)
    }
}
