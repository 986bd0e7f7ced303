//! Scripted faults and their triggers.

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::{ClientId, Command, NodeId};
use locklab_history::{Machine, MessageFault, WriteError};

use super::{FaultType, Milestone};

/// A fault and the time at which it is injected.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Fault {
    /// The fault's type and parameters.
    pub kind: FaultKind,
    /// The injection time.
    pub at: FaultTime,
}

impl Fault {
    /// Iterates over the clients that the fault or its trigger refers to.
    pub fn clients(&self) -> impl Iterator<Item = ClientId> {
        // The clone avoids a second copy of the matches in `clients_mut`.
        Vec::from_iter(self.clone().clients_mut().map(|client| *client)).into_iter()
    }

    /// Like [`Fault::clients`], for changing them.
    pub fn clients_mut(&mut self) -> impl Iterator<Item = &mut ClientId> {
        let trigger = match &mut self.at.trigger {
            Trigger::Client { client, .. } | Trigger::Sent { client, .. } | Trigger::Received { client, .. } => {
                Some(client)
            }
            Trigger::Executed { client, .. } => client.as_mut(),
            Trigger::Start => None,
        };
        self.kind.clients_mut().chain(trigger)
    }
}

/// The type and parameters of a fault. A `duration` or `restart` of `None` makes the fault permanent.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum FaultKind {
    /// Pauses a client. If `worker_only` is set, its background timers keep running.
    Pause { client: ClientId, worker_only: bool, duration: Option<Span> },
    /// Crashes a client, which starts again from its first step after `restart`.
    Crash { client: ClientId, restart: Option<Span> },
    /// Makes a client's next step raise an error without taking effect.
    Error { client: ClientId },
    /// Crashes a server, which comes back after `restart`. `data_kept` overrides its persistence setting.
    Down { node: NodeId, restart: Option<Span>, data_kept: Option<bool> },
    /// Crashes the master and promotes `to` after the delay `after`.
    Failover { to: NodeId, after: Span },
    /// Promotes `to` while the master is still running, which can cause a split brain.
    Promote { to: NodeId },
    /// Partitions two machines from each other.
    Partition { from: Machine, to: Machine, duration: Option<Span> },
    /// Drops all packets between two machines without resetting their connections.
    SilentPartition { from: Machine, to: Machine, duration: Option<Span> },
    /// Resets a client's connections to `node`, or to every server. Messages in flight are lost.
    Reset { client: ClientId, node: Option<NodeId> },
    /// Stops a client's renewal timers while its work continues.
    StarveRenewal { client: ClientId, duration: Option<Span> },
    /// Makes a Redis server reject writes with `error`.
    RefuseWrites { node: NodeId, error: WriteError, duration: Option<Span> },
    /// Drops, delays or duplicates the message that the trigger refers to, or else the client's next message.
    Message { client: ClientId, direction: MessageDirection, fault: MessageFault },
    /// Moves a wall clock by `by` microseconds.
    ClockJump { machine: Machine, by: i64 },
    /// Makes a clock drift by `ppm` parts per million.
    ClockDrift { machine: Machine, ppm: i64, duration: Option<Span> },
    /// Makes a server or a [dependency](Machine::is_dependency) take `by` for each request.
    Slow { machine: Machine, by: Span, duration: Option<Span> },
    /// Evicts a key.
    Evict { node: NodeId, key: Arc<str> },
    /// Flushes a server's script cache.
    FlushScripts { node: NodeId },
    /// Runs a command as an operator.
    Operator { node: NodeId, command: Arc<Command> },
}

impl Fault {
    /// Divides all times of the fault by `divisor`, for a run that is that much faster.
    pub fn scale_down(&mut self, divisor: u64) {
        self.at.delay.0 /= divisor;
        if let Some(duration) = self.kind.duration_mut() {
            duration.0 /= divisor;
        }
        match &mut self.kind {
            FaultKind::Slow { by, .. } => by.0 /= divisor,
            FaultKind::ClockJump { by, .. } => *by /= divisor.cast_signed(),
            _ => {}
        }
    }
}

impl FaultKind {
    /// Returns the type under which a scenario lists the fault.
    pub fn fault_type(&self) -> FaultType {
        match self {
            FaultKind::Pause { .. } | FaultKind::StarveRenewal { .. } => FaultType::Pause,
            FaultKind::Crash { .. } | FaultKind::Down { .. } => FaultType::Crash,
            FaultKind::Error { .. } => FaultType::Error,
            FaultKind::Failover { .. } => FaultType::Failover,
            FaultKind::Promote { .. } => FaultType::Promote,
            FaultKind::Partition { .. } | FaultKind::SilentPartition { .. } => FaultType::Partition,
            FaultKind::Reset { .. } => FaultType::Reset,
            FaultKind::RefuseWrites { .. } => FaultType::RefuseWrites,
            FaultKind::Message { fault: MessageFault::Lost, .. } => FaultType::Drop,
            FaultKind::Message { fault: MessageFault::Delayed(_), .. } => FaultType::Delay,
            FaultKind::Message { fault: MessageFault::Duplicated, .. } => FaultType::Duplicate,
            FaultKind::ClockJump { .. } | FaultKind::ClockDrift { .. } => FaultType::Clock,
            FaultKind::Slow { .. } => FaultType::Slow,
            FaultKind::Evict { .. } => FaultType::Evict,
            FaultKind::FlushScripts { .. } => FaultType::FlushScripts,
            FaultKind::Operator { .. } => FaultType::Command,
        }
    }

    /// Returns the machine that must be running for the fault to take effect, if any.
    pub fn target(&self) -> Option<Machine> {
        match self {
            FaultKind::Pause { client, .. }
            | FaultKind::Crash { client, .. }
            | FaultKind::Error { client }
            | FaultKind::Message { client, .. }
            | FaultKind::Reset { client, .. }
            | FaultKind::StarveRenewal { client, .. } => Some(Machine::Client(*client)),
            FaultKind::Down { node, .. }
            | FaultKind::RefuseWrites { node, .. }
            | FaultKind::Evict { node, .. }
            | FaultKind::FlushScripts { node }
            | FaultKind::Operator { node, .. } => Some(Machine::Node(*node)),
            FaultKind::Slow { machine, .. } => Some(*machine),
            // A failover crashes the master, which is the first server.
            FaultKind::Failover { .. } => Some(Machine::Node(NodeId(0))),
            FaultKind::Promote { .. }
            | FaultKind::Partition { .. }
            | FaultKind::SilentPartition { .. }
            | FaultKind::ClockJump { .. }
            | FaultKind::ClockDrift { .. } => None,
        }
    }

    /// Returns the machines that the fault names.
    pub fn machines(&self) -> Vec<Machine> {
        match *self {
            FaultKind::Failover { to, .. } | FaultKind::Promote { to } => vec![Machine::Node(to)],
            FaultKind::Partition { from, to, .. } | FaultKind::SilentPartition { from, to, .. } => vec![from, to],
            FaultKind::Reset { client, node: Some(node) } => vec![Machine::Client(client), Machine::Node(node)],
            FaultKind::ClockJump { machine, .. } | FaultKind::ClockDrift { machine, .. } => vec![machine],
            _ => self.target().into_iter().collect(),
        }
    }

    /// Returns the fault with `target` in the place of any client that it names.
    pub fn with_client(&self, target: ClientId) -> FaultKind {
        let mut kind = self.clone();
        kind.clients_mut().for_each(|client| *client = target);
        kind
    }

    fn clients_mut(&mut self) -> impl Iterator<Item = &mut ClientId> {
        fn client_of(machine: &mut Machine) -> Option<&mut ClientId> {
            if let Machine::Client(client) = machine { Some(client) } else { None }
        }
        let clients = match self {
            FaultKind::Pause { client, .. }
            | FaultKind::Crash { client, .. }
            | FaultKind::Error { client }
            | FaultKind::Message { client, .. }
            | FaultKind::Reset { client, .. }
            | FaultKind::StarveRenewal { client, .. } => [Some(client), None],
            FaultKind::Partition { from, to, .. } | FaultKind::SilentPartition { from, to, .. } => {
                [client_of(from), client_of(to)]
            }
            FaultKind::ClockJump { machine, .. } | FaultKind::ClockDrift { machine, .. } => [client_of(machine), None],
            FaultKind::Down { .. }
            | FaultKind::Failover { .. }
            | FaultKind::Promote { .. }
            | FaultKind::RefuseWrites { .. }
            | FaultKind::Slow { .. }
            | FaultKind::Evict { .. }
            | FaultKind::FlushScripts { .. }
            | FaultKind::Operator { .. } => [None, None],
        };
        clients.into_iter().flatten()
    }

    /// Returns the time until the fault is over, or `None` if it is permanent or instantaneous.
    pub fn duration(&self) -> Option<Span> {
        // The clone avoids a second copy of the match in `duration_mut`.
        self.clone().duration_mut().copied()
    }

    /// Like [`FaultKind::duration`], but allows changing it.
    pub fn duration_mut(&mut self) -> Option<&mut Span> {
        match self {
            FaultKind::Failover { after: duration, .. }
            | FaultKind::Message { fault: MessageFault::Delayed(duration), .. } => Some(duration),
            other => other.end_mut()?.as_mut(),
        }
    }

    /// Gives this `length` to a fault that would last for ever. The crash of a client is over at once.
    pub fn end_after(&mut self, length: Span) {
        if !matches!(self, FaultKind::Crash { .. }) {
            self.end_mut().map(|end| end.get_or_insert(length));
            self.duration_mut().into_iter().filter(|own| **own >= crate::YEAR).for_each(|own| *own = length);
        }
    }

    /// Returns the duration of a fault that need not have one.
    fn end_mut(&mut self) -> Option<&mut Option<Span>> {
        match self {
            FaultKind::Pause { duration, .. }
            | FaultKind::Crash { restart: duration, .. }
            | FaultKind::Down { restart: duration, .. }
            | FaultKind::Partition { duration, .. }
            | FaultKind::SilentPartition { duration, .. }
            | FaultKind::StarveRenewal { duration, .. }
            | FaultKind::RefuseWrites { duration, .. }
            | FaultKind::ClockDrift { duration, .. }
            | FaultKind::Slow { duration, .. } => Some(duration),
            FaultKind::Failover { .. }
            | FaultKind::Message { .. }
            | FaultKind::Promote { .. }
            | FaultKind::Reset { .. }
            | FaultKind::Error { .. }
            | FaultKind::ClockJump { .. }
            | FaultKind::Evict { .. }
            | FaultKind::FlushScripts { .. }
            | FaultKind::Operator { .. } => None,
        }
    }

    /// Returns whether the fault changes a server itself. Other faults can be injected at a client or in the network,
    /// and so also work with servers that Locklab does not control.
    pub fn changes_server(&self) -> bool {
        match self.fault_type() {
            FaultType::Partition | FaultType::Reset | FaultType::Slow => false,
            _ => self.machines().iter().any(|machine| matches!(machine, Machine::Node(_))),
        }
    }

    /// Returns whether the fault crashes its target.
    pub fn is_crash(&self) -> bool {
        matches!(self, FaultKind::Crash { .. } | FaultKind::Down { .. } | FaultKind::Failover { .. })
    }
}

/// The direction of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MessageDirection {
    /// From the client.
    Request,
    /// To the client.
    Reply,
}

/// The injection time of a fault, relative to an event.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FaultTime {
    /// The event to wait for.
    pub trigger: Trigger,
    /// The occurrence of the event, starting at 1.
    pub occurrence: u32,
    /// The delay after the event.
    pub delay: Span,
}

/// An event that can trigger a fault.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum Trigger {
    /// The start of the run.
    Start,
    /// `A.acquired`: a client reached a milestone.
    Client { client: ClientId, milestone: Milestone },
    /// `A.sent SET`: a client sent this command.
    Sent { client: ClientId, command: Arc<str> },
    /// `A.received SET`: a client received the reply to this command.
    Received { client: ClientId, command: Arc<str> },
    /// `redis.executed SET by A`: a server executed this command and has not yet replied.
    Executed { node: NodeId, command: Arc<str>, client: Option<ClientId> },
}
