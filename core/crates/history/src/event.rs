//! The events that make up a history.

use std::sync::Arc;

use locklab_i18n::Text;
use serde::{Deserialize, Serialize};

use super::{
    Access, CellId, ClientStep, Effect, EffectId, FaultEvent, GrantEnd, GrantEvent, LockEvent, Machine, Mode,
    OperationId, StoredValue, WorkEvent,
};
use crate::time::Time;
use crate::wire::{ClientId, Command, LockId, NodeId, Record, Reply, RequestId};

/// A timestamped event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// Global time, which clients and servers cannot observe.
    pub at: Time,
    /// The event's type and data.
    pub kind: EventKind,
}

const _: () = assert!(size_of::<Event>() <= 64, "histories hold many events, so each should fit in a cache line");

/// The type and data of an [`Event`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum EventKind {
    /// A client sent a command.
    Sent {
        client: ClientId,
        node: NodeId,
        request: RequestId,
        phase: Phase,
        location: Option<CodeLocation>,
        command: Arc<Command>,
    },
    /// A server executed a command. `client` is `None` for an operator, and `reply` is `None` if the command blocks
    /// (WAIT, BLPOP).
    Executed {
        client: Option<ClientId>,
        node: NodeId,
        request: Option<RequestId>,
        phase: Phase,
        command: Arc<Command>,
        reply: Option<Arc<Reply>>,
    },
    /// A client received a reply.
    Received { client: ClientId, node: NodeId, request: RequestId, phase: Phase, reply: Arc<Reply> },
    /// A request got no reply.
    RequestFailed { client: ClientId, node: NodeId, request: RequestId, reason: LossReason },
    /// A server pushed a message to a client (pub/sub, watch).
    Pushed { client: ClientId, node: NodeId, message: Arc<Reply> },
    /// A client changed its local state.
    Client { client: ClientId, event: ClientEvent },
    /// A key on a server changed. `record` is its new state, if it still exists, and `by` the client that changed it.
    Key { node: NodeId, key: Arc<str>, change: KeyChange, record: Option<Arc<Record>>, by: Option<ClientId> },
    /// Ownership of a lock changed, according to the lock service.
    Grant { lock: LockId, event: GrantEvent },
    /// The resource processed a request.
    Effect(Arc<Effect>),
    /// A cell's store does not hold the result of the last accepted update, for example after a failover. `value` is
    /// what it holds instead, or `None` while it cannot be read. The run reads the store once more before it ends, so
    /// the last such event or accepted update gives the cell's final value.
    Stored { cell: CellId, value: Option<StoredValue> },
    /// A fault was injected or ended.
    Fault(FaultEvent),
    /// The scenario's fault number `fault` (starting at 1) had no effect. `at` is the text of its trigger. If
    /// `triggered` is false, the trigger never occurred; otherwise it did, but the fault had no target.
    /// `stopped_target` is set if that is because this machine was not running, and `finished_target` if this client
    /// had finished. `name` is a phrase such as "A's pause".
    IneffectiveFault {
        fault: u32,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<Box<Text>>,
        at: Arc<str>,
        triggered: bool,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        stopped_target: Option<Machine>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        finished_target: Option<ClientId>,
    },
    /// A machine's wall clock now differs from global time by `offset` microseconds.
    Clock { machine: Machine, offset: i64 },
    /// The run ended.
    End(EndReason),
}

impl EventKind {
    /// Returns whether the event represents progress, as opposed to another iteration of a retry or renewal loop.
    ///
    /// Grants and releases on the server do not count, since a retrying client may briefly take the lock and roll back.
    /// Entering a critical section or losing the lock produces a client event, which does count.
    pub fn is_significant(&self) -> bool {
        match self {
            EventKind::Client { event: ClientEvent::Lock { event, .. }, .. } => {
                !matches!(event, LockEvent::Renewed { .. } | LockEvent::RenewFailed { .. } | LockEvent::ValidityChecked)
            }
            EventKind::Grant { event, .. } => {
                matches!(event, GrantEvent::Ended { reason: GrantEnd::Expired | GrantEnd::Lost, .. })
            }
            EventKind::Client { .. } | EventKind::Effect(_) | EventKind::Fault(_) => true,
            _ => false,
        }
    }
}

/// The purpose of a command. Fault triggers refer to phases, so that a scenario works with any lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    /// Acquiring the lock.
    Acquire,
    /// Renewing the lease.
    Renew,
    /// Releasing the lock.
    Release,
    /// Verifying ownership before accessing the resource.
    Check,
    /// Accessing a resource that is stored on a server.
    Resource,
}

/// A section of a lock definition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Section {
    /// `acquire:`
    Acquire,
    /// `release:`
    Release,
    /// `renew every ...:`
    Renew,
    /// `check:`
    Check,
}

impl Section {
    /// Returns the section's keyword.
    pub const fn name(self) -> &'static str {
        match self {
            Section::Acquire => "acquire",
            Section::Release => "release",
            Section::Renew => "renew",
            Section::Check => "check",
        }
    }

    /// Returns the phase of the section's commands.
    pub fn phase(self) -> Phase {
        match self {
            Section::Acquire => Phase::Acquire,
            Section::Release => Phase::Release,
            Section::Renew => Phase::Renew,
            Section::Check => Phase::Check,
        }
    }
}

/// A position in a lock definition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct CodeLocation {
    /// The section.
    pub section: Section,
    /// The line in the header's lock definition, starting at 1.
    pub line: u16,
}

/// The reason that a request got no reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LossReason {
    /// The request was lost, so the server never executed it.
    RequestLost,
    /// The server executed the request, but the reply was lost.
    ReplyLost,
    /// The client saw its connection refused or reset, because of a partition or an outage.
    Disconnected,
    /// The client timed out and closed the connection.
    TimedOut,
    /// The application cancelled the operation, and the client closed the connection.
    Cancelled,
}

/// An event as observed by a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum ClientEvent {
    /// The client started iteration `run` of its steps, starting at 1. An imported history may omit `operation`.
    Started {
        run: u32,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        operation: Option<OperationId>,
    },
    /// The client's operation was not reported as finished, and will start again. The first `delivery` was number 1.
    Requeued { delivery: u32 },
    /// The client began a step.
    Step { step: ClientStep },
    /// The client's work started or stopped. If it runs in the database, the client may not know.
    Work(WorkEvent),
    /// The client entered the critical section. `hold` numbers its critical sections from 1; a reentrant acquisition
    /// does not start a new one.
    Entered { lock: LockId, hold: u32, mode: Mode },
    /// The client left the critical section.
    Left { lock: LockId, hold: u32, reason: LeaveReason },
    /// The lock implementation reported an event.
    Lock { lock: LockId, event: LockEvent },
    /// The client sent a request to the resource, which records the result as an [`Effect`].
    ResourceRequest {
        request: RequestId,
        #[serde(alias = "operation")]
        access: Access,
        cell: CellId,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        id: Option<EffectId>,
    },
    /// The client received the resource's reply.
    ResourceReply { request: RequestId, accepted: bool },
    /// A request to the resource timed out or hit a partition.
    ResourceTimeout { request: RequestId },
    /// The resource is a job, and a read showed that iteration `run` is done, so the client skips its remaining steps.
    AlreadyDone { run: u32 },
    /// A read found the entry of a cache, so the client skips its remaining steps.
    CacheHit,
    /// What the client knows of `cell` shows that its [`Limit`](crate::Limit) leaves no room for the operation.
    Refused { cell: CellId },
    /// The client finished. `done` is false if it gave up (lock not acquired, write rejected, or refused).
    Finished { done: bool },
}

/// The reason that a client left the critical section.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LeaveReason {
    /// The client began to release the lock.
    Releasing,
    /// The client crashed.
    Crashed,
    /// The client left without releasing: it learned that it had lost the lock, or its run ended without an unlock.
    Aborted,
}

/// A change to a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyChange {
    /// The record was created.
    Created,
    /// The value or the expiry changed.
    Changed,
    /// A command deleted the record.
    Deleted,
    /// The TTL expired.
    Expired,
    /// The server evicted the record to free memory.
    Evicted,
    /// The record was lost in a restart or a failover.
    Lost,
}

/// The reason that a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EndReason {
    /// No events were pending.
    Idle,
    /// The run reached the scenario's `time_limit`.
    TimeLimit,
    /// The run reached the event limit.
    EventLimit,
}
