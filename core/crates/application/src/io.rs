//! A worker's inputs and outputs. They follow the same contract as those of [`locklab_locks::LockClient`].

use std::sync::Arc;

use locklab_history::choices::ChoiceKind;
use locklab_history::wire::{Command, LockId, NodeId, Reply, RequestId};
use locklab_history::{ClientEvent, CodeLocation, LossReason, Phase};
use locklab_resource::{ResourceRequest, ResourceResponse};
use serde::{Deserialize, Serialize};

use crate::Progress;

/// An input to a worker.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum WorkerInput {
    /// Start from the first step. Also sent after a restart, with what the earlier processes had reached.
    Start(Progress),
    /// A server replied.
    Reply {
        /// The request id.
        request: RequestId,
        /// The reply.
        reply: Reply,
    },
    /// A resource or the third party replied.
    ResourceReply {
        /// The request id.
        request: RequestId,
        /// The result of the request.
        response: ResourceResponse,
    },
    /// A server pushed a message.
    Push {
        /// The sender.
        from: NodeId,
        /// The message.
        message: Reply,
    },
    /// A request failed because its connection was reset. It may have been executed.
    Disconnected {
        /// The request id.
        request: RequestId,
    },
    /// A request was not sent, because the connection was refused.
    Refused {
        /// The request id.
        request: RequestId,
    },
    /// Stop (`true`) or resume (`false`) the renewal timers. The steps keep running.
    StarveRenewal(bool),
    /// Another thread of the process produced a [`WorkerOutput::ShareToken`].
    SharedToken {
        /// The lock.
        lock: LockId,
        /// The owner token.
        token: Arc<str>,
    },
    /// Suspend (`true`) or resume (`false`) the steps. Lock clients and their watchdogs keep running.
    Suspend(bool),
    /// Make the announced step raise an error. If there is one, [`WorkerOutput::StepFailed`] follows.
    FailStep,
    /// The deadline of the last [`WorkerOutput::Wait`] has been reached.
    Timer,
    /// The result of a [`WorkerOutput::Choose`].
    Chosen(u32),
}

const _: () = assert!(size_of::<WorkerOutput>() <= 56, "outputs are moved on every step; put large payloads in an Arc");

/// An action that a worker requests from its driver.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum WorkerOutput {
    /// Send this command to a server.
    Send {
        /// The destination.
        to: NodeId,
        /// The request id.
        request: RequestId,
        /// The purpose of the command.
        phase: Phase,
        /// The location in the lock definition that sends the command.
        code: Option<CodeLocation>,
        /// The command.
        command: Arc<Command>,
    },
    /// Send a request to a resource or to the third party. The driver knows where each cell is stored.
    ResourceRequest {
        /// The request id.
        request: RequestId,
        /// The request.
        resource_request: Arc<ResourceRequest>,
    },
    /// Abandon a request and close its connection.
    Cancel {
        /// The request id.
        request: RequestId,
        /// A timeout or a cancellation.
        reason: LossReason,
    },
    /// Store an owner token in the lock object that the threads of the process share.
    ShareToken {
        /// The lock.
        lock: LockId,
        /// The owner token.
        token: Arc<str>,
    },
    /// Tell a queue with a visibility timeout not to deliver the current operation again.
    Acknowledge,
    /// Confirm a [`WorkerInput::FailStep`].
    StepFailed,
    /// Record an event in the history.
    Event(ClientEvent),
    /// Choose an index below `count`. The next input must be [`WorkerInput::Chosen`].
    Choose {
        /// The kind of choice.
        label: ChoiceKind,
        /// The number of alternatives, at least 1.
        count: u32,
    },
    /// Wait for the next input, or until the deadline.
    Wait {
        /// The deadline, in microseconds on the client's monotonic clock.
        until: Option<i64>,
    },
}
