//! Identifiers for clients, servers, locks and requests.

use serde::{Deserialize, Serialize};

/// The index of a client, in scenario order. A restarted client keeps its id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClientId(pub u16);

/// The index of a server: first the master, then its replicas, then other services.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct NodeId(pub u8);

/// The index of a lock, in scenario order. Most scenarios have one lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct LockId(pub u8);

/// A per-client request sequence number. It resets to 0 when the client restarts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RequestId(pub u32);

/// Returns the id of a server in a Redis Cluster that Locklab starts. Redis requires 40 characters.
pub fn cluster_node_id(node: NodeId) -> String {
    format!("{:040}", u16::from(node.0) + 1)
}
