//! The count of a client's operations and deliveries.

use locklab_history::ClientEvent;
use serde::{Deserialize, Serialize};

use super::Redelivery;

/// How far a client has come with its operations. Like the state of a queue, this outlives the client's process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Progress {
    /// The number of operations that the client has started.
    pub(crate) operations: u32,
    /// The number of the current run, from 1.
    pub run: u32,
    /// The number of the current operation's latest delivery, from 1.
    pub delivery: u32,
    is_requeued: bool,
}

impl Progress {
    /// Returns the state of a worker that is about to get this `delivery` of another worker's `run`.
    pub fn redelivered(run: u32, delivery: u32) -> Progress {
        Progress { operations: run, run, delivery, is_requeued: true }
    }

    /// Follows one of the client's events.
    pub fn step(&mut self, event: &ClientEvent) {
        match *event {
            ClientEvent::Started { run, .. } => self.start(run),
            ClientEvent::Requeued { delivery } => (self.delivery, self.is_requeued) = (delivery, true),
            _ => {}
        }
    }

    /// Returns whether the current operation is waiting to be delivered again.
    pub fn is_requeued(self) -> bool {
        self.is_requeued
    }

    /// Puts the current operation back into the queue. Returns `None` if it is there, or has no delivery left.
    pub fn requeue(&mut self, redelivery: Redelivery) -> Option<ClientEvent> {
        if self.is_requeued || !(1..redelivery.deliveries).contains(&self.delivery) {
            return None;
        }
        let event = ClientEvent::Requeued { delivery: self.delivery + 1 };
        self.step(&event);
        Some(event)
    }

    /// Prepares for a new process. It continues with a requeued operation, or else begins with run 1.
    pub fn restart(&mut self) {
        if !self.is_requeued {
            *self = Progress { operations: self.operations, ..Progress::default() };
        }
    }

    /// Begins the next delivery of a requeued operation, or else a new operation as this run.
    pub(crate) fn start(&mut self, run: u32) {
        if !std::mem::take(&mut self.is_requeued) {
            *self = Progress { operations: self.operations + 1, run, delivery: 1, is_requeued: false };
        }
    }
}
