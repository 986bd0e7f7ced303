//! Creates the lanes of a scene.

use std::collections::BTreeSet;

use super::{Lane, LaneId, LaneOwner};
use crate::history::{EventKind, FaultEvent, Guard, History, Machine, NodeRole, ResourceKind};
use crate::i18n::Text;
use crate::tr;
use crate::wire::{ClientId, LockId, NodeId};

/// Returns the lanes in display order: faults, clients, quorum locks, servers, resource.
pub(super) fn lanes(history: &History) -> Vec<Lane> {
    let header = &history.header;
    let lane = |owner, name, description| Lane { owner, name, description, rows: 1 };
    let mut lanes = vec![lane(
        LaneOwner::Faults,
        Text::new("faults", "故障"),
        Text::new("Injected faults and recoveries.", "注入的故障及其恢复。"),
    )];
    for (index, client) in header.clients.iter().enumerate() {
        let name = &client.name;
        lanes.push(lane(
            LaneOwner::Client(ClientId(index as u16)),
            Text::same(name),
            tr!(
                "Client {name}: its actions and its view of the lock.",
                "客户端 {name}：它的操作，以及它所认为的锁状态。",
                name
            ),
        ));
    }
    if header.uses_quorum() {
        for (index, lock) in header.locks.iter().enumerate() {
            let key = &lock.key;
            lanes.push(lane(
                LaneOwner::Lock(LockId(index as u8)),
                Text::same(key),
                tr!(
                    "The holder of {key}, according to a quorum of the nodes.",
                    "按多数派节点的记录确定的 {key} 的持有者。",
                    key
                ),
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
            NodeRole::Master => tr!("Server {name}, the master.", "服务器 {name}，主节点。", name),
            NodeRole::Replica => tr!("Server {name}, a replica.", "服务器 {name}，副本。", name),
            NodeRole::Sentinel => {
                tr!("The Sentinels, which decide on a failover.", "Sentinel，负责决定是否进行故障转移。")
            }
            NodeRole::Independent => {
                tr!("Server {name}, an independent node.", "服务器 {name}，独立节点。", name)
            }
        };
        lanes.push(lane(LaneOwner::Node(NodeId(index as u8)), Text::same(name), description));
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
        ResourceKind::Register => Text::new("register", "寄存器"),
        ResourceKind::Stock => Text::new("stock", "库存"),
        ResourceKind::Ledger => Text::new("ledger", "账本"),
        ResourceKind::Job => Text::new("job", "任务"),
    }
}

fn describe_guard(guard: Guard) -> Text {
    match guard {
        Guard::None => Text::new(
            "The protected resource. It has no guard and accepts requests from any client.",
            "被保护的资源。它没有防护机制，接受任何客户端的请求。",
        ),
        Guard::Fencing => Text::new(
            "The protected resource. It rejects fencing tokens lower than the highest it has seen.",
            "被保护的资源。它拒绝小于已见最大值的防护令牌。",
        ),
        Guard::Version => Text::new(
            "The protected resource. It rejects writes based on an old version.",
            "被保护的资源。它拒绝基于旧版本的写入。",
        ),
        Guard::Timestamp => Text::new(
            "The protected resource. It rejects a write if the last-modified time is later than the one the writer read.",
            "被保护的资源。最后修改时间晚于写入者读到的时间，就拒绝写入。",
        ),
        Guard::UniqueKey => {
            Text::new("The protected resource. It rejects duplicate keys.", "被保护的资源。它拒绝已经出现过的唯一键。")
        }
        Guard::StateMachine => Text::new(
            "The protected resource. It rejects invalid state transitions.",
            "被保护的资源。它拒绝非法的状态转换。",
        ),
    }
}
