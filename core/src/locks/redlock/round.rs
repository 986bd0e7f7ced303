//! Tallies the responses to a command that is sent to several nodes.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::config::{Config, Operation, QuorumBasis, Vote, WaitFor};
use super::definition::Cursor;
use super::state::Lease;
use crate::history::LockFailure;
use crate::locks::LockRequestId;
use crate::locks::dsl::Outcome;
use crate::locks::dsl::interpreter::program::Response;
use crate::locks::outbox::Outbox;
use crate::time::{LocalTime, Span, add_span};
use crate::wire::{Command, NodeId};

/// One request to each of a set of nodes, and the votes received so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct QuorumRound {
    pub operation: Operation,
    pub lease: Lease,
    /// The command for every node, unless a lock definition supplies the commands.
    pub command: Arc<Command>,
    /// The target nodes, in sending order.
    pub nodes: Vec<NodeId>,
    pub sent_count: usize,
    pub pending: Vec<PendingRequest>,
    /// The nodes on which the command succeeded.
    pub granted: Vec<NodeId>,
    against: usize,
    /// The number of nodes that returned an error or did not reply.
    unknown: usize,
    pub first_error: Option<LockFailure>,
    /// What a lock definition asks for if the round fails.
    pub outcome: Option<Outcome>,
}

/// A request in flight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct PendingRequest {
    pub request: LockRequestId,
    pub node: NodeId,
    /// When the request was sent, on the client's monotonic clock.
    pub sent_at: i64,
    pub cursor: Cursor,
}

impl QuorumRound {
    pub fn new(config: &Config, operation: Operation, lease: Lease, nodes: Vec<NodeId>) -> QuorumRound {
        let command = config.command(operation, &lease);
        let (pending, granted) = (Vec::new(), Vec::new());
        QuorumRound {
            operation,
            lease,
            command,
            nodes,
            sent_count: 0,
            pending,
            granted,
            against: 0,
            unknown: 0,
            first_error: None,
            outcome: None,
        }
    }

    pub fn is_pending(&self, request: LockRequestId) -> bool {
        self.pending.iter().any(|pending| pending.request == request)
    }

    /// Starts the operation on all nodes, or on the next node in sequential mode.
    pub fn send_requests(&mut self, config: &Config, outbox: &mut Outbox, now: LocalTime) {
        while self.sent_count < self.nodes.len() && (config.parallel || self.pending.is_empty()) {
            let node = self.nodes[self.sent_count];
            self.sent_count += 1;
            let cursor = config.program.as_ref().map(|program| Cursor {
                line: program.definition.section(self.operation.source_line().section).start,
                variables: self.lease.variables.iter().find(|saved| saved.0 == node).and_then(|saved| saved.1.clone()),
            });
            self.send(config, outbox, now, node, cursor.unwrap_or_default());
        }
    }

    fn send(&mut self, config: &Config, outbox: &mut Outbox, now: LocalTime, node: NodeId, cursor: Cursor) {
        let (code, command) = match &config.program {
            Some(program) => cursor.command(program, &self.lease, now),
            None => (config.source_line(self.operation), self.command.clone()),
        };
        let request = outbox.send(node, self.operation.phase(), code, command);
        self.pending.push(PendingRequest { request, node, sent_at: now.monotonic, cursor });
    }

    /// Counts a response as its node's vote, or sends that node the next line of the lock definition.
    pub fn on_response(
        &mut self,
        config: &Config,
        outbox: &mut Outbox,
        now: LocalTime,
        request: LockRequestId,
        response: Response,
    ) {
        let Some(index) = self.pending.iter().position(|pending| pending.request == request) else { return };
        let mut pending = self.pending.remove(index);
        let vote = match &config.program {
            Some(program) => super::definition::advance(program, self, &mut pending, response, now),
            None => Some(config.vote(self.operation, &self.lease, response)),
        };
        match vote {
            Some(vote) => self.add_vote(pending.node, vote),
            None => self.send(config, outbox, now, pending.node, pending.cursor),
        }
    }

    /// Cancels the requests that have timed out. Returns whether there were any.
    pub fn expire_requests(&mut self, config: &Config, outbox: &mut Outbox, now: LocalTime) -> bool {
        let has_timed_out =
            |pending: &&PendingRequest| config.params.timeout_at(pending.sent_at).is_some_and(|at| at <= now.monotonic);
        let requests: Vec<_> = self.pending.iter().filter(has_timed_out).map(|pending| pending.request).collect();
        for request in &requests {
            outbox.cancel(*request);
            self.on_response(config, outbox, now, *request, Response::Timeout);
        }
        !requests.is_empty()
    }

    fn add_vote(&mut self, node: NodeId, vote: Vote) {
        match vote {
            Vote::For => self.granted.push(node),
            Vote::Against => self.against += 1,
            Vote::Unknown(reason) => {
                self.unknown += 1;
                self.first_error.get_or_insert(reason);
            }
        }
    }

    /// Returns whether the round needs no further responses.
    pub fn is_complete(&self, config: &Config) -> bool {
        let all_responded = self.pending.is_empty() && self.sent_count == self.nodes.len();
        let possible = config.node_count() - self.against - self.unknown;
        match config.wait_for {
            WaitFor::All => all_responded,
            WaitFor::Majority if self.nodes.len() == config.node_count() => {
                self.has_quorum(config) || self.against + self.unknown >= config.quorum()
            }
            WaitFor::Quorum | WaitFor::Majority => {
                all_responded || self.has_quorum(config) || possible < config.quorum()
            }
        }
    }

    pub fn has_quorum(&self, config: &Config) -> bool {
        let needed = match config.quorum_basis {
            QuorumBasis::Configured => config.quorum(),
            QuorumBasis::Responding => (self.granted.len() + self.against) / 2 + 1,
        };
        self.granted.len() >= needed
    }

    /// Returns why the round has no quorum: too many nodes rejected the command, or too few replied.
    pub fn failure_reason(&self, config: &Config) -> LockFailure {
        let possible = config.node_count() - self.against;
        match self.operation {
            _ if possible >= config.quorum() => LockFailure::NoQuorum,
            Operation::Acquire => LockFailure::Held,
            Operation::Release | Operation::Check | Operation::Renew => LockFailure::NotHolder,
        }
    }

    /// Returns the earliest deadline of any pending request.
    pub fn timeout_at(&self, timeout: Option<Span>) -> Option<i64> {
        let earliest = self.pending.iter().map(|pending| pending.sent_at).min()?;
        timeout.map(|timeout| add_span(earliest, timeout))
    }

    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        let QuorumRound {
            command: _, // Derived from the operation and the lease.
            operation,
            lease,
            outcome,
            nodes,
            sent_count,
            pending,
            granted,
            against,
            unknown,
            first_error,
        } = self;
        (operation, lease, outcome, nodes, sent_count).hash(hasher);
        (granted, against, unknown, first_error).hash(hasher);
        pending.len().hash(hasher);
        for PendingRequest { request, node, sent_at, cursor } in pending {
            (requests - request.0, node, sent_at - now, cursor).hash(hasher);
        }
    }
}
