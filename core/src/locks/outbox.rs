//! The output queue shared by lock client implementations.

use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::{LockRequestId, Output};
use crate::choices::ChoiceKind;
use crate::history::{CodeLocation, LockEvent, Phase};
use crate::wire::{Command, NodeId};

/// Queues a client's outputs until the driver polls them, and allocates request IDs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Outbox {
    requests: u32,
    queue: VecDeque<Output>,
}

impl Outbox {
    /// Queues a command and returns its request ID.
    pub fn send(&mut self, to: NodeId, phase: Phase, code: CodeLocation, command: Arc<Command>) -> LockRequestId {
        let request = LockRequestId(self.requests);
        self.requests += 1;
        self.queue.push_back(Output::Send { to, request, phase, code: Some(code), command });
        request
    }

    pub fn cancel(&mut self, request: LockRequestId) {
        self.queue.push_back(Output::Cancel { request });
    }

    pub fn emit(&mut self, event: LockEvent) {
        self.queue.push_back(Output::Event(event));
    }

    /// Requests a choice in `0..count`. `count` must be at least 1.
    pub fn choose(&mut self, label: ChoiceKind, count: u32) {
        self.queue.push_back(Output::Choose { label, count });
    }

    pub fn pop(&mut self) -> Option<Output> {
        self.queue.pop_front()
    }

    /// Returns the number of requests sent so far.
    pub fn requests_sent(&self) -> u32 {
        self.requests
    }

    pub fn hash_state(&self, hasher: &mut impl Hasher) {
        let Outbox {
            requests: _, // Callers hash request IDs relative to this counter.
            queue,
        } = self;
        queue.hash(hasher);
    }
}
