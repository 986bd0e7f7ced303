//! Tallies the responses to a command that is sent to several nodes.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::config::{Act, Electorate, Setup, Vote};
use crate::history::Refusal;
use crate::locks::LockRequest;
use crate::time::{Span, later};
use crate::wire::{Command, NodeId};

/// One request to each of a set of nodes, and the votes received so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Ballot {
    pub act: Act,
    /// The acquisition's sequence number.
    pub number: u32,
    pub command: Arc<Command>,
    /// The target nodes, in sending order.
    pub nodes: Vec<NodeId>,
    pub asked: usize,
    pub open: Vec<Open>,
    /// The nodes on which the command succeeded.
    pub granted: Vec<NodeId>,
    against: usize,
    /// The number of nodes that returned an error or did not reply.
    unknown: usize,
    pub trouble: Option<Refusal>,
}

/// A request in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Open {
    pub request: LockRequest,
    pub node: NodeId,
    /// When the request was sent, on the client's monotonic clock.
    pub at: i64,
}

impl Ballot {
    pub fn new(setup: &Setup, act: Act, number: u32, nodes: Vec<NodeId>) -> Ballot {
        let command = setup.command(act, number);
        let (open, granted) = (Vec::new(), Vec::new());
        Ballot { act, number, command, nodes, asked: 0, open, granted, against: 0, unknown: 0, trouble: None }
    }

    pub fn waits_for(&self, request: LockRequest) -> bool {
        self.open.iter().any(|open| open.request == request)
    }

    /// Removes a pending request and returns its node.
    pub fn settle(&mut self, request: LockRequest) -> Option<NodeId> {
        let place = self.open.iter().position(|open| open.request == request);
        place.map(|place| self.open.remove(place).node)
    }

    /// Counts timed-out requests as unknown votes and returns their IDs.
    pub fn settle_late(&mut self, now: i64, timeout: Span) -> Vec<LockRequest> {
        let late = |open: &Open| later(open.at, timeout) <= now;
        let requests: Vec<LockRequest> = self.open.iter().filter(|open| late(open)).map(|open| open.request).collect();
        for request in &requests {
            if let Some(node) = self.settle(*request) {
                self.count(node, Vote::Unknown(Refusal::TimedOut));
            }
        }
        requests
    }

    pub fn count(&mut self, node: NodeId, vote: Vote) {
        match vote {
            Vote::For => self.granted.push(node),
            Vote::Against => self.against += 1,
            Vote::Unknown(why) => {
                self.unknown += 1;
                self.trouble.get_or_insert(why);
            }
        }
    }

    /// Returns whether the round needs no further responses.
    pub fn is_over(&self, setup: &Setup) -> bool {
        let all_answered = self.open.is_empty() && self.asked == self.nodes.len();
        let possible = setup.nodes() - self.against - self.unknown;
        all_answered || setup.decides_early && (self.has_quorum(setup) || possible < setup.quorum())
    }

    pub fn has_quorum(&self, setup: &Setup) -> bool {
        let needed = match setup.electorate {
            Electorate::Configured => setup.quorum(),
            Electorate::Answering => (self.granted.len() + self.against) / 2 + 1,
        };
        self.granted.len() >= needed
    }

    /// Returns why the round has no quorum: too many nodes rejected the command, or too few replied.
    pub fn refusal(&self, setup: &Setup) -> Refusal {
        let possible = setup.nodes() - self.against;
        match self.act {
            _ if possible >= setup.quorum() => Refusal::NoQuorum,
            Act::Lock => Refusal::Held,
            Act::Free | Act::Look | Act::Extend => Refusal::NotHolder,
        }
    }

    /// Returns the earliest deadline of any pending request.
    pub fn late_at(&self, timeout: Option<Span>) -> Option<i64> {
        let sent = self.open.iter().map(|open| open.at).min()?;
        timeout.map(|timeout| later(sent, timeout))
    }

    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        let Ballot {
            command: _, // Derived from the operation and `number`.
            act,
            number,
            nodes,
            asked,
            open,
            granted,
            against,
            unknown,
            trouble,
        } = self;
        (act, number, nodes, asked).hash(hasher);
        (granted, against, unknown, trouble).hash(hasher);
        open.len().hash(hasher);
        for Open { request, node, at } in open {
            (requests - request.0, node, at - now).hash(hasher);
        }
    }
}
//@ Ballot QuorumRound, asked sent_count, open pending, Open PendingRequest, trouble first_error, waits_for is_pending, settle complete, settle_late expire_requests, late has_timed_out, is_over is_complete, all_answered all_responded, refusal failure_reason, place index, why reason, setup config, act operation, late_at timeout_at
