//! Constructors for the faults that the comparison and the review inject.
//!
//! Where a duration is optional, `None` makes the fault permanent.

use locklab_history::time::Span;
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{Machine, MessageFault};
use locklab_scenario::{FaultKind, MessageDirection};

/// Pauses a client's whole process.
pub fn pause(client: ClientId, duration: Span) -> FaultKind {
    FaultKind::Pause { client, worker_only: false, duration: Some(duration) }
}

/// Crashes a client.
pub fn crash(client: ClientId, restart: Option<Span>) -> FaultKind {
    FaultKind::Crash { client, restart }
}

/// Crashes a server, which restarts without its data.
pub fn crash_data_loss(node: NodeId, restart: Span) -> FaultKind {
    FaultKind::Down { node, restart: Some(restart), data_kept: Some(false) }
}

/// Separates a client from a server. Its requests fail at once.
pub fn partition(client: ClientId, node: NodeId, duration: Option<Span>) -> FaultKind {
    FaultKind::Partition { from: Machine::Client(client), to: Machine::Node(node), duration }
}

/// Separates a client from a server. Its requests hang.
pub fn partition_silent(client: ClientId, node: NodeId, duration: Option<Span>) -> FaultKind {
    FaultKind::SilentPartition { from: Machine::Client(client), to: Machine::Node(node), duration }
}

/// Drops one of a client's messages.
pub fn drop(client: ClientId, direction: MessageDirection) -> FaultKind {
    FaultKind::Message { client, direction, fault: MessageFault::Lost }
}

/// Delays one of a client's messages.
pub fn delay(client: ClientId, direction: MessageDirection, by: Span) -> FaultKind {
    FaultKind::Message { client, direction, fault: MessageFault::Delayed(by) }
}

/// Delivers one of a client's requests twice.
pub fn duplicate(client: ClientId) -> FaultKind {
    FaultKind::Message { client, direction: MessageDirection::Request, fault: MessageFault::Duplicated }
}
