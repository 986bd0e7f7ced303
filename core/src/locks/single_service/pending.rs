//! Tracks in-flight requests and their timeouts.

use std::hash::{Hash, Hasher};

use super::Inquiry;
use crate::choices::ChoiceLabel;
use crate::history::{LockEvent, Refusal};
use crate::locks::outbox::Outbox;
use crate::locks::{LockRequest, Output, Params};
use crate::time::{LocalTime, Span, later};
use crate::wire::{Command, NodeId, Reply};

/// A client's in-flight requests and queued outputs. `Op` identifies the operation of each request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Desk<Op> {
    node: NodeId,
    timeout: Option<Span>,
    open: Vec<Open<Op>>,
    outbox: Outbox,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Open<Op> {
    request: LockRequest,
    question: Op,
    /// The deadline on the client's monotonic clock, if there is one.
    late_at: Option<i64>,
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The service replied, possibly with an error.
    Reply(Reply),
    /// The request timed out or the connection failed. The command may or may not have been executed.
    None(Refusal),
}

impl Answer {
    /// Returns the reason for failure if there was no reply or an error reply.
    pub fn refusal(&self) -> Option<Refusal> {
        match self {
            Answer::None(why) => Some(why.clone()),
            Answer::Reply(reply) => reply.error_code().map(|code| Refusal::Error(code.into())),
        }
    }

    /// Returns the reply, unless it is missing or an error.
    pub fn ok(&self) -> Option<&Reply> {
        match self {
            Answer::Reply(reply) if reply.error_code().is_none() => Some(reply),
            _ => None,
        }
    }
}

impl<Op: Inquiry> Desk<Op> {
    pub fn new(params: &Params) -> Desk<Op> {
        let node = params.nodes.first().copied().unwrap_or_default();
        Desk { node, timeout: params.timeout, open: Vec::new(), outbox: Outbox::default() }
    }

    /// Sends a request. Watches are exempt from the request timeout.
    pub fn ask(&mut self, now: LocalTime, question: Op, command: Command) {
        let timeout = self.timeout.filter(|_| !question.is_watch());
        let late_at = timeout.map(|timeout| later(now.monotonic, timeout));
        let request = self.outbox.send(self.node, question.phase(), question.code(), command.into());
        self.open.push(Open { request, question, late_at });
    }

    pub fn tell(&mut self, event: LockEvent) {
        self.outbox.tell(event);
    }

    pub fn choose(&mut self, label: ChoiceLabel, count: u32) {
        self.outbox.choose(label, count);
    }

    /// Removes a request and returns its operation, or `None` if it is no longer pending.
    pub fn settle(&mut self, request: LockRequest) -> Option<Op> {
        let place = self.open.iter().position(|open| open.request == request)?;
        Some(self.open.remove(place).question)
    }

    pub fn is_asking(&self, question: Op) -> bool {
        self.open.iter().any(|open| open.question == question)
    }

    pub fn is_watching(&self) -> bool {
        self.open.iter().any(|open| open.question.is_watch())
    }

    /// Cancels all requests whose operation satisfies `predicate`.
    pub fn drop_questions(&mut self, of: impl Fn(Op) -> bool) {
        let outbox = &mut self.outbox;
        self.open.retain(|open| {
            let dropped = of(open.question);
            if dropped {
                outbox.cancel(open.request);
            }
            !dropped
        });
    }

    /// Cancels one request that has timed out, if any, and returns its operation.
    pub fn take_late(&mut self, now: LocalTime) -> Option<Op> {
        let is_late = |open: &Open<Op>| open.late_at.is_some_and(|late_at| late_at <= now.monotonic);
        let place = self.open.iter().position(is_late)?;
        let Open { request, question, .. } = self.open.remove(place);
        self.outbox.cancel(request);
        Some(question)
    }

    /// Returns the earliest deadline of any pending request.
    pub fn late_at(&self) -> Option<i64> {
        self.open.iter().filter_map(|open| open.late_at).min()
    }

    pub fn take(&mut self) -> Option<Output> {
        self.outbox.take()
    }

    /// Returns the number of requests sent so far.
    pub fn requests(&self) -> u32 {
        self.outbox.requests()
    }

    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let Desk {
            node: _,    // Constant.
            timeout: _, // Constant.
            open,
            outbox,
        } = self;
        for Open { request, question, late_at } in open {
            let left = late_at.map(|late_at| late_at - now.monotonic);
            (outbox.requests() - request.0, question, left).hash(hasher);
        }
        hasher.write_u8(0xff);
        outbox.hash_state(hasher);
    }
}
//@ Desk PendingRequests, Open PendingRequest, open pending, Answer.None NoReply, refusal failure, ask send, settle complete, is_asking contains, drop_questions cancel_where, of predicate, take_late pop_timed_out, is_late has_timed_out, take pop_output, place index, left remaining, why reason, tell emit, Answer Response, question operation, late_at timeout_at
