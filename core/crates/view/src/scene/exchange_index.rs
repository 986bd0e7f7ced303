//! Finds the exchange (a request with its reply) that a later event belongs to.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, Command, NodeId, RequestId};

/// A command, and the index of its exchange.
type SentCommand = (Arc<Command>, u32);

/// Indexes into [`Scene::exchanges`](super::Scene::exchanges).
#[derive(Default)]
pub(super) struct ExchangeIndex {
    pub(super) by_request: BTreeMap<(ClientId, RequestId), u32>,
    /// The commands that no server has executed yet, oldest first.
    unexecuted: BTreeMap<(ClientId, RequestId), Vec<SentCommand>>,
    /// The exchange that each server executed last, with the time of its execution.
    pub(super) last_by_node: BTreeMap<NodeId, (Time, u32)>,
    pub(super) last_by_client: BTreeMap<ClientId, (Time, u32)>,
    /// The number of exchanges at each client's last restart. A restarted client reuses request ids, so an entry of
    /// `by_request` below this index is stale.
    pub(super) restart_boundary: BTreeMap<ClientId, u32>,
}

impl ExchangeIndex {
    pub(super) fn record_command(&mut self, client: ClientId, request: RequestId, command: &Arc<Command>, index: u32) {
        self.by_request.insert((client, request), index);
        self.unexecuted.entry((client, request)).or_default().push((command.clone(), index));
    }

    /// Returns the exchange of a command that a server executes. A delayed one can arrive after its client has
    /// restarted, and has used the same id for another.
    pub(super) fn take_command(&mut self, client: ClientId, request: RequestId, command: &Command) -> Option<u32> {
        let sent = self.unexecuted.entry((client, request)).or_default();
        match sent.iter().rposition(|(sent, _)| **sent == *command) {
            Some(position) => Some(sent.remove(position).1),
            None => self.by_request.get(&(client, request)).copied(),
        }
    }

    /// Returns the last exchange that `node` executed, if that was at time `at`.
    pub(super) fn just_executed(&self, at: Time, node: NodeId) -> Option<u32> {
        self.last_by_node.get(&node).filter(|(when, _)| *when == at).map(|(_, index)| *index)
    }

    /// Returns the client's last executed exchange, if that was at time `at`.
    pub(super) fn just_executed_by(&self, at: Time, client: ClientId) -> Option<u32> {
        self.last_by_client.get(&client).filter(|(when, _)| *when == at).map(|(_, index)| *index)
    }

    pub(super) fn record_execution(&mut self, at: Time, client: ClientId, node: Option<NodeId>, index: u32) {
        self.last_by_client.insert(client, (at, index));
        if let Some(node) = node {
            self.last_by_node.insert(node, (at, index));
        }
    }
}
