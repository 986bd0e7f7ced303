//! Fault injection and recovery events.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::time::Span;
use crate::wire::{ClientId, Command, NodeId, RequestId};

/// A machine in a run. Each has its own clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Machine {
    /// A client.
    Client(ClientId),
    /// A server.
    Node(NodeId),
    /// The host of the protected resource.
    Resource,
    /// The outside service that `call` steps reach, such as a payment provider.
    ThirdParty,
}

impl Machine {
    /// Returns the id, if this is a client.
    pub fn client(self) -> Option<ClientId> {
        if let Machine::Client(client) = self { Some(client) } else { None }
    }

    /// Returns whether this is a *dependency*: a machine that the application needs, but the lock does not.
    pub fn is_dependency(self) -> bool {
        matches!(self, Machine::Resource | Machine::ThirdParty)
    }
}

/// The start or end of a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum FaultEvent {
    /// A client was paused. If `worker_only` is set, its background timers keep running. `duration`
    /// is present if the scenario specifies it. Pauses that [overlap](crate::Pause) share one `Resumed`.
    Paused { client: ClientId, worker_only: bool, duration: Option<Span> },
    /// A client resumed. Timers and messages that became due during the pause are handled now.
    Resumed { client: ClientId },
    /// A client crashed.
    Crashed { client: ClientId },
    /// A client restarted from its first step.
    Restarted { client: ClientId },
    /// The step that a client has just begun raised an error, and had no effect.
    StepFailed { client: ClientId },
    /// A server went down and its connections were closed.
    Down { node: NodeId },
    /// A server restarted, with or without its data.
    Up { node: NodeId, data_kept: bool },
    /// The Sentinels or the cluster agreed that a master has failed.
    FailureDetected { node: NodeId },
    /// A replica was promoted to the master of its shard.
    Promoted { node: NodeId },
    /// A former master became a replica of `master`, whose data replaces its own.
    Demoted { node: NodeId, master: NodeId },
    /// The network between two machines was partitioned. Unless it is `silent`, their connections were reset.
    Partitioned {
        from: Machine,
        to: Machine,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        silent: bool,
    },
    /// A client's connections to `node`, or to every server, were reset.
    Reset { client: ClientId, node: Option<NodeId> },
    /// A client's renewal timers stopped (`active`) or resumed, while its work continued.
    RenewalStarved { client: ClientId, active: bool },
    /// A server began to reject writes with `error`. `None` ends the fault.
    WritesRefused { node: NodeId, error: Option<WriteError> },
    /// A partition healed.
    Healed { from: Machine, to: Machine },
    /// A fault affected a request to a server or to the resource.
    Request { client: ClientId, to: Machine, request: RequestId, fault: MessageFault },
    /// A fault affected the reply to a request that `client` sent to `to`.
    Reply { client: ClientId, to: Machine, request: RequestId, fault: MessageFault },
    /// A wall clock jumped by `by` microseconds.
    ClockJumped { machine: Machine, by: i64 },
    /// A clock began to drift by `ppm` parts per million (positive is fast).
    ClockDrifted { machine: Machine, ppm: i64 },
    /// A server or a dependency now takes `by` to execute each request. Zero ends the slowdown.
    Slowed {
        #[serde(rename = "node", with = "node_or_machine")]
        machine: Machine,
        by: Span,
    },
    /// A server evicted a key.
    Evicted { node: NodeId, key: Arc<str> },
    /// A server's script cache was flushed.
    ScriptsFlushed { node: NodeId },
    /// An operator ran a command.
    Operator { node: NodeId, command: Arc<Command> },
}

impl FaultEvent {
    /// Returns the machine that the event is about, and the other machine that it involves, if any.
    pub fn machines(&self) -> (Machine, Option<Machine>) {
        match *self {
            FaultEvent::Paused { client, .. }
            | FaultEvent::Resumed { client }
            | FaultEvent::RenewalStarved { client, .. }
            | FaultEvent::Crashed { client }
            | FaultEvent::StepFailed { client }
            | FaultEvent::Restarted { client } => (Machine::Client(client), None),
            FaultEvent::Down { node }
            | FaultEvent::Up { node, .. }
            | FaultEvent::FailureDetected { node }
            | FaultEvent::Promoted { node }
            | FaultEvent::WritesRefused { node, .. }
            | FaultEvent::Evicted { node, .. }
            | FaultEvent::ScriptsFlushed { node }
            | FaultEvent::Operator { node, .. } => (Machine::Node(node), None),
            FaultEvent::Demoted { node, master } => (Machine::Node(node), Some(Machine::Node(master))),
            FaultEvent::Reset { client, node } => (Machine::Client(client), node.map(Machine::Node)),
            FaultEvent::Partitioned { from, to, .. } | FaultEvent::Healed { from, to } => (from, Some(to)),
            FaultEvent::Request { client, to, .. } | FaultEvent::Reply { client, to, .. } => {
                (Machine::Client(client), Some(to))
            }
            FaultEvent::Slowed { machine, .. }
            | FaultEvent::ClockJumped { machine, .. }
            | FaultEvent::ClockDrifted { machine, .. } => (machine, None),
        }
    }

    /// Returns the fault that the event begins or ends, or `None` if it needs no recovery.
    pub fn change(&self) -> Option<FaultChange> {
        use FaultChange::{Begin, End};
        Some(match *self {
            FaultEvent::Paused { client, .. } => Begin(ActiveFault::Paused(client)),
            FaultEvent::Resumed { client } => End(ActiveFault::Paused(client)),
            FaultEvent::Crashed { client } => Begin(ActiveFault::Crashed(client)),
            FaultEvent::Restarted { client } => End(ActiveFault::Crashed(client)),
            FaultEvent::Down { node } => Begin(ActiveFault::Down(node)),
            FaultEvent::Up { node, .. } => End(ActiveFault::Down(node)),
            FaultEvent::Partitioned { from, to, .. } => Begin(ActiveFault::partition(from, to)),
            FaultEvent::Healed { from, to } => End(ActiveFault::partition(from, to)),
            FaultEvent::RenewalStarved { client, active: true } => Begin(ActiveFault::RenewalStarved(client)),
            FaultEvent::RenewalStarved { client, active: false } => End(ActiveFault::RenewalStarved(client)),
            FaultEvent::WritesRefused { node, error: Some(_) } => Begin(ActiveFault::WritesRefused(node)),
            FaultEvent::WritesRefused { node, error: None } => End(ActiveFault::WritesRefused(node)),
            FaultEvent::Slowed { machine, by: Span::ZERO } => End(ActiveFault::Slow(machine)),
            FaultEvent::Slowed { machine, .. } => Begin(ActiveFault::Slow(machine)),
            FaultEvent::FailureDetected { .. }
            | FaultEvent::Promoted { .. }
            | FaultEvent::Demoted { .. }
            | FaultEvent::StepFailed { .. }
            | FaultEvent::Reset { .. }
            | FaultEvent::Request { .. }
            | FaultEvent::Reply { .. }
            | FaultEvent::ClockJumped { .. }
            | FaultEvent::ClockDrifted { .. }
            | FaultEvent::Evicted { .. }
            | FaultEvent::ScriptsFlushed { .. }
            | FaultEvent::Operator { .. } => return None,
        })
    }
}

/// The effect of a [`FaultEvent`] on the [`ActiveFaults`](super::ActiveFaults).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultChange {
    /// The fault begins.
    Begin(ActiveFault),
    /// The fault ends.
    End(ActiveFault),
}

/// A fault that lasts until a recovery event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ActiveFault {
    /// A client is paused.
    Paused(ClientId),
    /// A server is down.
    Down(NodeId),
    /// Two machines, in ascending order, cannot reach each other.
    Partition(Machine, Machine),
    /// A server or a dependency is slow.
    Slow(Machine),
    /// A server rejects writes.
    WritesRefused(NodeId),
    /// A client has crashed.
    Crashed(ClientId),
    /// A client's renewal timers do not run.
    RenewalStarved(ClientId),
}

impl ActiveFault {
    /// Returns the partition between two machines, which may be given in either order.
    pub fn partition(one: Machine, other: Machine) -> ActiveFault {
        ActiveFault::Partition(one.min(other), one.max(other))
    }

    /// Returns the [dependency](Machine::is_dependency) that the fault slows down or cuts off, if any.
    pub fn dependency(self) -> Option<Machine> {
        match self {
            ActiveFault::Slow(machine) | ActiveFault::Partition(_, machine) => {
                machine.is_dependency().then_some(machine)
            }
            _ => None,
        }
    }
}

/// A fault that affects a single message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MessageFault {
    /// The message is dropped.
    Lost,
    /// The message is delayed by this duration.
    Delayed(Span),
    /// The message is delivered twice.
    Duplicated,
}

/// The reason that a Redis server rejects writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WriteError {
    /// `min-replicas-to-write` is not met. Every write fails, as it does with `READONLY` and `MISCONF`.
    NoReplicas,
    /// `maxmemory` is reached. Deleting a key and changing its expiry still work.
    OutOfMemory,
}

impl WriteError {
    /// Returns the first word of the error reply.
    pub fn code(self) -> &'static str {
        match self {
            WriteError::NoReplicas => "NOREPLICAS",
            WriteError::OutOfMemory => "OOM",
        }
    }
}

/// Stores a lock server as its bare id, as the other events do, and any other machine as usual: `0` or `"resource"`.
mod node_or_machine {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{Machine, NodeId};

    pub fn serialize<S: Serializer>(machine: &Machine, serializer: S) -> Result<S::Ok, S::Error> {
        match machine {
            Machine::Node(node) => node.serialize(serializer),
            other => other.serialize(serializer),
        }
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Machine, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged, expecting = "expected the id of a server, or a machine")]
        enum Stored {
            Node(NodeId),
            Other(Machine),
        }
        Ok(match Stored::deserialize(deserializer)? {
            Stored::Node(node) => Machine::Node(node),
            Stored::Other(machine) => machine,
        })
    }
}
