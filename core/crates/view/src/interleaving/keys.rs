//! Which servers have a key of the lock, as the table goes through a run.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, NodeId};

/// The keys of the lock on each server.
#[derive(Default)]
pub(super) struct Keys {
    /// The creator and the expiry of each key that exists.
    pub present: BTreeMap<(NodeId, Arc<str>), (ClientId, Time)>,
    /// When each server last got a key of each client.
    pub arrivals: BTreeMap<(NodeId, ClientId), Time>,
}

impl Keys {
    /// Counts the servers on which `client` has a key that lasts beyond `time`.
    pub fn count(&self, client: ClientId, time: Time, is_counted: impl Fn(NodeId) -> bool) -> u64 {
        let lasting = self.present.iter().filter(|(_, (creator, expiry))| *creator == client && *expiry > time);
        let mut nodes = Vec::from_iter(lasting.map(|((node, _), _)| *node).filter(|node| is_counted(*node)));
        nodes.dedup();
        nodes.len() as u64
    }
}
