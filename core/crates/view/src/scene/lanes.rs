//! Creates the lanes of a timeline: one swimlane for each participant.

use std::collections::BTreeSet;

use locklab_history::wire::{ClientId, LockId, NodeId};
use locklab_history::{Access, CellId, ClientEvent, EventKind, FaultEvent, Header, History, Machine, NodeRole};
use locklab_i18n::{Text, tr};

use super::{Lane, LaneId, LaneOwner};

/// Returns the lanes in display order: faults, clients, quorum locks, servers, resources, third party.
pub(super) fn lanes(history: &History) -> Vec<Lane> {
    let header = &history.header;
    let lane = |owner, name, description| Lane { owner, name, description, rows: 1 };
    let mut lanes = vec![lane(LaneOwner::Faults, tr!("faults"), tr!("Injected faults and recoveries."))];
    for (index, client) in header.clients.iter().enumerate() {
        if client.standby_for.is_some() && !has_started(history, ClientId(index as u16)) {
            continue;
        }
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
    for (index, resource) in (0..=u8::MAX).zip(&header.resources).filter(|(_, it)| !it.kind.is_timed_job()) {
        let has_own_name = matches!(&resource.cells[..], [name] if name != resource.kind.name());
        let name = if header.resources.len() == 1 && !has_own_name {
            resource.kind.wording().lane.text()
        } else {
            Text::same(resource.cells.join(", "))
        };
        let description = if resource.kind.forbids_overlap() {
            tr!("Work that must not overlap.")
        } else {
            resource.guard.wording().lane.text()
        };
        lanes.push(lane(LaneOwner::Resource(index), name, description));
    }
    if calls_third_party(history) {
        let description = tr!("An outside service, such as a payment provider. It knows nothing of the lock.");
        lanes.push(lane(LaneOwner::ThirdParty, tr!("lane" => "third party"), description));
    }
    lanes
}

/// Returns whether any client sends a call.
pub(crate) fn calls_third_party(history: &History) -> bool {
    history.events.iter().any(|event| match &event.kind {
        EventKind::Client { event: ClientEvent::ResourceRequest { access, .. }, .. } => *access == Access::Call,
        EventKind::Effect(effect) => effect.access == Access::Call,
        _ => false,
    })
}

/// Returns the resource that has `cell`.
pub(crate) fn cell_owner(header: &Header, cell: CellId) -> LaneOwner {
    let resources = (0..=u8::MAX).zip(&header.resources);
    let mut owners = resources.flat_map(|(index, resource)| std::iter::repeat_n(index, resource.cells.len()));
    LaneOwner::Resource(owners.nth(cell.0.into()).unwrap_or(0))
}

/// Returns the resource or third party that receives a request.
pub(super) fn recipient(header: &Header, access: Access, cell: CellId) -> LaneOwner {
    if access == Access::Call { LaneOwner::ThirdParty } else { cell_owner(header, cell) }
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

fn has_started(history: &History, worker: ClientId) -> bool {
    history.events.iter().any(|event| matches!(event.kind, EventKind::Client { client, .. } if client == worker))
}

impl From<Machine> for LaneOwner {
    fn from(machine: Machine) -> LaneOwner {
        match machine {
            Machine::Client(client) => LaneOwner::Client(client),
            Machine::Node(node) => LaneOwner::Node(node),
            Machine::Resource => LaneOwner::Resource(0),
            Machine::ThirdParty => LaneOwner::ThirdParty,
        }
    }
}
