//! Creates the lanes of a timeline: one swimlane for each participant.

use std::collections::BTreeSet;

use locklab_history::wire::{ClientId, LockId, NodeId};
use locklab_history::{EventKind, FaultEvent, Guard, History, Machine, NodeRole, ResourceKind};
use locklab_i18n::{Text, tr};

use super::{Lane, LaneId, LaneOwner};

/// Returns the lanes in display order: faults, clients, quorum locks, servers, resource.
pub(super) fn lanes(history: &History) -> Vec<Lane> {
    let header = &history.header;
    let lane = |owner, name, description| Lane { owner, name, description, rows: 1 };
    let mut lanes = vec![lane(LaneOwner::Faults, tr!("faults"), tr!("Injected faults and recoveries."))];
    for (index, client) in header.clients.iter().enumerate() {
        let name = &client.name;
        lanes.push(lane(
            LaneOwner::Client(ClientId(index as u16)),
            Text::same(name),
            tr!("Client {name}: its actions and its view of the lock.", name),
        ));
    }
    if header.uses_quorum() {
        for (index, lock) in header.locks.iter().enumerate() {
            let key = &lock.key;
            lanes.push(lane(
                LaneOwner::Lock(LockId(index as u8)),
                if header.locks.len() == 1 { tr!("lane" => "lock") } else { Text::same(key) },
                tr!("The holder of {key}, according to a quorum of the nodes.", key),
            ));
        }
    }
    let shards = active_shards(history);
    for (index, node) in header.nodes.iter().enumerate() {
        if !shards.is_empty() && !shards.contains(&header.shard_of(NodeId(index as u8))) {
            continue;
        }
        let name = &node.name;
        let description = match node.role {
            NodeRole::Master => tr!("Server {name}, the master.", name),
            NodeRole::Replica => tr!("Server {name}, a replica.", name),
            NodeRole::Sentinel => {
                tr!("The Sentinels, which decide on a failover.")
            }
            NodeRole::Independent => {
                tr!("Server {name}, an independent node.", name)
            }
        };
        let label = if node.role == NodeRole::Sentinel { tr!("lane" => "sentinels") } else { Text::same(name) };
        lanes.push(lane(LaneOwner::Node(NodeId(index as u8)), label, description));
    }
    lanes.push(lane(LaneOwner::Resource, resource_name(header.resource.kind), describe_guard(header.resource.guard)));
    lanes
}

/// Returns the shards that have anything to show. The other shards of a cluster get no lanes.
fn active_shards(history: &History) -> BTreeSet<NodeId> {
    let nodes = history.events.iter().filter_map(|event| match &event.kind {
        EventKind::Sent { node, .. }
        | EventKind::Executed { node, .. }
        | EventKind::Key { node, .. }
        | EventKind::Clock { machine: Machine::Node(node), .. }
        | EventKind::Fault(FaultEvent::Down { node } | FaultEvent::FailureDetected { node }) => Some(*node),
        _ => None,
    });
    nodes.map(|node| history.header.shard_of(node)).collect()
}

/// Returns the lane of `owner`, or the fault lane if there is none.
pub(super) fn lane_of(lanes: &[Lane], owner: LaneOwner) -> LaneId {
    LaneId(lanes.iter().position(|lane| lane.owner == owner).unwrap_or(0) as u16)
}

pub(super) fn lane_owner(machine: Machine) -> LaneOwner {
    match machine {
        Machine::Client(client) => LaneOwner::Client(client),
        Machine::Node(node) => LaneOwner::Node(node),
        Machine::Resource => LaneOwner::Resource,
    }
}

fn resource_name(kind: ResourceKind) -> Text {
    match kind {
        ResourceKind::Register => tr!("register"),
        ResourceKind::Stock => tr!("stock"),
        ResourceKind::Ledger => tr!("ledger"),
        ResourceKind::Job => tr!("job"),
    }
}

fn describe_guard(guard: Guard) -> Text {
    match guard {
        Guard::None => tr!("The protected resource. It has no guard and accepts requests from any client."),
        Guard::Fencing => tr!("The protected resource. It rejects fencing tokens lower than the highest it has seen."),
        Guard::Version => tr!("The protected resource. It rejects writes based on an old version."),
        Guard::Timestamp => tr!(
            "The protected resource. It rejects a write if the last-modified time is later than the one the writer read."
        ),
        Guard::UniqueKey => {
            tr!("The protected resource. It rejects duplicate keys.")
        }
        Guard::StateMachine => tr!("The protected resource. It rejects invalid state transitions."),
    }
}
