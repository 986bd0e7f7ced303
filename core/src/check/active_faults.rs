//! Tracks active faults, which determine when the `progress` and `available` bounds apply.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use crate::history::{Event, EventKind, FaultEvent, Header, Machine, NodeRole};
use crate::time::{Span, Time};
use crate::wire::{ClientId, NodeId};

/// A fault that remains active until a recovery event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Fault {
    Pause(ClientId),
    Down(NodeId),
    Partition(Machine, Machine),
    Slow(NodeId),
    WritesRefused(NodeId),
}

/// The faults that are currently active.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActiveFaults {
    active: Vec<Fault>,
    /// The time of the most recent fault or recovery.
    pub last_change: Option<Time>,
    /// The start of the current period in which some server is down, partitioned or rejecting writes.
    pub unreachable_since: Option<Time>,
    /// The first server and the current master of each shard.
    masters: Arc<[(NodeId, NodeId)]>,
}

impl ActiveFaults {
    pub fn new(header: &Header) -> ActiveFaults {
        let nodes = (0..).map(NodeId).zip(&header.nodes);
        let masters = nodes.filter(|(_, node)| node.role == NodeRole::Master).map(|(id, _)| (id, id)).collect();
        ActiveFaults { active: Vec::new(), last_change: None, unreachable_since: None, masters }
    }

    pub fn is_empty(&self) -> bool {
        self.active.is_empty()
    }

    /// Returns whether `node` is down, rejects writes or is partitioned from `client`.
    pub fn is_unreachable(&self, client: ClientId, node: NodeId) -> bool {
        let (from, to) = (Machine::Client(client), Machine::Node(node));
        let faults =
            [Fault::Down(node), Fault::WritesRefused(node), Fault::Partition(from, to), Fault::Partition(to, from)];
        faults.iter().any(|fault| self.active.contains(fault))
    }

    pub fn step(&mut self, event: &Event) {
        let EventKind::Fault(fault) = &event.kind else { return };
        self.last_change = Some(event.at);
        match fault {
            FaultEvent::Paused { client, .. } => self.insert(Fault::Pause(*client)),
            FaultEvent::Resumed { client } | FaultEvent::Crashed { client } | FaultEvent::Restarted { client } => {
                self.remove(Fault::Pause(*client));
            }
            FaultEvent::Down { node } => self.insert(Fault::Down(*node)),
            FaultEvent::Up { node, .. } => self.remove(Fault::Down(*node)),
            // Clients now use the promoted server, so faults on the old master no longer count.
            FaultEvent::Promoted { node } => {
                let shard = Arc::make_mut(&mut self.masters).iter_mut().rfind(|(first, _)| *first <= *node);
                if let Some(master) = shard.map(|(_, master)| std::mem::replace(master, *node)) {
                    self.remove(Fault::Down(master));
                    self.active.retain(
                        |fault| !matches!(fault, Fault::Partition(from, to) if involves(*from, *to, Machine::Node(master))),
                    );
                }
            }
            FaultEvent::WritesRefused { node, error: Some(_) } => self.insert(Fault::WritesRefused(*node)),
            FaultEvent::WritesRefused { node, error: None } => self.remove(Fault::WritesRefused(*node)),
            FaultEvent::Partitioned { from, to, .. } => self.insert(Fault::Partition(*from, *to)),
            FaultEvent::Healed { from, to } => self.remove(Fault::Partition(*from, *to)),
            FaultEvent::Slowed { node, by } if *by == Span::ZERO => self.remove(Fault::Slow(*node)),
            FaultEvent::Slowed { node, .. } => self.insert(Fault::Slow(*node)),
            _ => {}
        }
        let unreachable = self
            .active
            .iter()
            .any(|fault| matches!(fault, Fault::Down(_) | Fault::WritesRefused(_) | Fault::Partition(..)));
        self.unreachable_since = unreachable.then(|| self.unreachable_since.unwrap_or(event.at));
    }

    /// Hashes the active faults. Monitors that depend on the timestamps hash those themselves.
    pub fn hash_state<H: Hasher>(&self, hasher: &mut H) {
        self.active.hash(hasher);
        self.masters.hash(hasher);
    }

    fn insert(&mut self, fault: Fault) {
        if let Err(index) = self.active.binary_search(&fault) {
            self.active.insert(index, fault);
        }
    }

    fn remove(&mut self, fault: Fault) {
        self.active.retain(|active| *active != fault);
    }
}

fn involves(from: Machine, to: Machine, machine: Machine) -> bool {
    from == machine || to == machine
}
