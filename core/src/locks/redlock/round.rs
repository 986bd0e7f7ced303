//! Tallies the responses to a command that is sent to several nodes.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::config::{Config, Operation, QuorumBasis, Vote};
use crate::history::LockFailure;
use crate::locks::LockRequestId;
use crate::time::{Span, add_span};
use crate::wire::{Command, NodeId};

/// One request to each of a set of nodes, and the votes received so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct QuorumRound {
    pub operation: Operation,
    /// The acquisition's sequence number.
    pub number: u32,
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
}

/// A request in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PendingRequest {
    pub request: LockRequestId,
    pub node: NodeId,
    /// When the request was sent, on the client's monotonic clock.
    pub sent_at: i64,
}

impl QuorumRound {
    pub fn new(config: &Config, operation: Operation, number: u32, nodes: Vec<NodeId>) -> QuorumRound {
        let command = config.command(operation, number);
        let (pending, granted) = (Vec::new(), Vec::new());
        QuorumRound {
            operation,
            number,
            command,
            nodes,
            sent_count: 0,
            pending,
            granted,
            against: 0,
            unknown: 0,
            first_error: None,
        }
    }

    pub fn is_pending(&self, request: LockRequestId) -> bool {
        self.pending.iter().any(|pending| pending.request == request)
    }

    /// Removes a pending request and returns its node.
    pub fn complete(&mut self, request: LockRequestId) -> Option<NodeId> {
        let index = self.pending.iter().position(|pending| pending.request == request);
        index.map(|index| self.pending.remove(index).node)
    }

    /// Counts timed-out requests as unknown votes and returns their IDs.
    pub fn expire_requests(&mut self, now: i64, timeout: Span) -> Vec<LockRequestId> {
        let has_timed_out = |pending: &PendingRequest| add_span(pending.sent_at, timeout) <= now;
        let requests: Vec<LockRequestId> =
            self.pending.iter().filter(|pending| has_timed_out(pending)).map(|pending| pending.request).collect();
        for request in &requests {
            if let Some(node) = self.complete(*request) {
                self.add_vote(node, Vote::Unknown(LockFailure::TimedOut));
            }
        }
        requests
    }

    pub fn add_vote(&mut self, node: NodeId, vote: Vote) {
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
        all_responded || config.decides_early && (self.has_quorum(config) || possible < config.quorum())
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
            command: _, // Derived from the operation and `number`.
            operation,
            number,
            nodes,
            sent_count,
            pending,
            granted,
            against,
            unknown,
            first_error,
        } = self;
        (operation, number, nodes, sent_count).hash(hasher);
        (granted, against, unknown, first_error).hash(hasher);
        pending.len().hash(hasher);
        for PendingRequest { request, node, sent_at } in pending {
            (requests - request.0, node, sent_at - now).hash(hasher);
        }
    }
}
