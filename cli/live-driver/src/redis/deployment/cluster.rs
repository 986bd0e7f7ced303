//! The configuration and state of local Redis Cluster nodes.
//!
//! Each node starts with a complete `nodes.conf`, as after a restart. That takes less time than forming the cluster
//! with `CLUSTER MEET`.

use std::fs;
use std::path::Path;

use locklab_core::wire::{NodeId, cluster_node_id, shard_slots};

use crate::error::LiveError;
use crate::redis::connection::{Info, RedisConnection};

/// The loopback ports at which the other nodes reach a node: one for commands and one for the cluster bus.
#[derive(Clone, Copy, Debug)]
pub struct Ports {
    pub data: u16,
    pub bus: u16,
}

/// Writes the cluster configuration of node `myself` to `dir`, and returns the arguments of a server whose data
/// directory is directly below `dir`. In `nodes`, each shard is a master followed by its replicas.
pub fn configure(dir: &Path, nodes: &[Ports], shard_size: usize, myself: usize) -> Result<String, LiveError> {
    let shards = nodes.len() / shard_size;
    // A line has the format of `CLUSTER NODES`: id, address, flags, master's id, last ping, last pong, epoch, link
    // state and slots.
    let id = |index: usize| cluster_node_id(NodeId(index as u8));
    let line = |(index, Ports { data, bus }): (usize, &Ports)| {
        let (shard, flag) = (index / shard_size, if index == myself { "myself," } else { "" });
        let (slots, epoch) = (shard_slots(shard, shards), shard + 1);
        let role = match index % shard_size {
            0 => format!("master - 0 0 {epoch} connected {}-{}", slots.start, slots.end - 1),
            _ => format!("slave {} 0 0 {epoch} connected", id(shard * shard_size)),
        };
        format!("{} 127.0.0.1:{data}@{bus} {flag}{role}\n", id(index))
    };
    let lines: String = nodes.iter().enumerate().map(line).collect();
    let name = format!("nodes-{myself}.conf");
    let text = format!("{lines}vars currentEpoch {shards} lastVoteEpoch 0\n");
    fs::write(dir.join(&name), text).map_err(LiveError::temp_file(dir))?;
    let Ports { data, bus } = nodes[myself];
    // No shard can have as many replicas as the migration barrier, so no replica moves to another master.
    Ok(format!(
        "--cluster-enabled yes --cluster-config-file ../{name} --cluster-announce-ip 127.0.0.1 \
         --cluster-announce-port {data} --cluster-announce-bus-port {bus} --cluster-migration-barrier {shard_size}"
    ))
}

/// Returns whether a node accepts commands.
pub fn is_serving(node: &mut RedisConnection) -> Result<bool, LiveError> {
    let info = Info::parse(&node.query(&["CLUSTER", "INFO"])?.text().unwrap_or_default());
    Ok(info.text("cluster_state") == Some("ok"))
}

/// Returns the data ports of the nodes that `node` has flagged as FAIL.
pub fn failed_ports(node: &mut RedisConnection) -> Result<Vec<u16>, LiveError> {
    let nodes = node.query(&["CLUSTER", "NODES"])?.text().unwrap_or_default();
    // A line starts like `ID 127.0.0.1:DATA_PORT@BUS_PORT master,fail`.
    let failed = nodes.lines().filter(|line| line.split([' ', ',']).any(|flag| flag == "fail"));
    Ok(failed.filter_map(|line| line.split([':', '@']).nth(1)?.parse().ok()).collect())
}
