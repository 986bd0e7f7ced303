//! A ZooKeeper client's position in the lock queue.

use std::sync::Arc;

/// The client's progress in joining the queue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct QueuePosition {
    /// Whether `create` was sent. If so, the znode may exist even though no reply arrived.
    pub create_sent: bool,
    /// The client's znode, once its path is known.
    pub znode: Option<Znode>,
}

/// An ephemeral sequential znode.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Znode {
    pub path: Arc<str>,
    /// The ID of the transaction that created the znode, or `None` if the reply to `create` was lost.
    pub czxid: Option<u64>,
}
