//! Tracks active faults, which determine when the `progress` and `available` bounds apply.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use crate::history::{Event, FaultEvent, Header, Machine, NodeRole, What};
use crate::time::{Span, Time};
use crate::wire::{ClientId, NodeId};

/// A fault that remains active until a recovery event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Lasting {
    Pause(ClientId),
    Down(NodeId),
    Cut(Machine, Machine),
    Slow(NodeId),
}

/// The faults that are currently active.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Troubles {
    on: Vec<Lasting>,
    /// The time of the most recent fault or recovery.
    pub last_change: Option<Time>,
    /// The start of the current period in which some server is down or partitioned.
    pub unreachable_since: Option<Time>,
    masters: Arc<[NodeId]>,
}

impl Troubles {
    pub fn new(header: &Header) -> Troubles {
        let nodes = (0..).map(NodeId).zip(&header.nodes);
        let masters = nodes.filter(|(_, node)| node.role == NodeRole::Master).map(|(id, _)| id).collect();
        Troubles { on: Vec::new(), last_change: None, unreachable_since: None, masters }
    }

    pub fn all_lifted(&self) -> bool {
        self.on.is_empty()
    }

    pub fn step(&mut self, event: &Event) {
        let What::Fault(fault) = &event.what else { return };
        self.last_change = Some(event.at);
        match fault {
            FaultEvent::Paused { client, .. } => self.begin(Lasting::Pause(*client)),
            FaultEvent::Resumed { client } | FaultEvent::Crashed { client } | FaultEvent::Restarted { client } => {
                self.lift(Lasting::Pause(*client));
            }
            FaultEvent::Down { node } => self.begin(Lasting::Down(*node)),
            FaultEvent::Up { node, .. } => self.lift(Lasting::Down(*node)),
            // Clients now use the promoted server, so faults on the old master no longer count.
            FaultEvent::Promoted { node } => {
                for master in std::mem::replace(&mut self.masters, [*node].into()).iter().copied() {
                    self.lift(Lasting::Down(master));
                    self.on.retain(
                        |fault| !matches!(fault, Lasting::Cut(from, to) if touches(*from, *to, Machine::Node(master))),
                    );
                }
            }
            FaultEvent::Cut { from, to } => self.begin(Lasting::Cut(*from, *to)),
            FaultEvent::Healed { from, to } => self.lift(Lasting::Cut(*from, *to)),
            FaultEvent::Slowed { node, by } if *by == Span::ZERO => self.lift(Lasting::Slow(*node)),
            FaultEvent::Slowed { node, .. } => self.begin(Lasting::Slow(*node)),
            _ => {}
        }
        let unreachable = self.on.iter().any(|fault| matches!(fault, Lasting::Down(_) | Lasting::Cut(..)));
        self.unreachable_since = unreachable.then(|| self.unreachable_since.unwrap_or(event.at));
    }

    /// Hashes the active faults. Monitors that depend on the timestamps hash those themselves.
    pub fn hash_state<H: Hasher>(&self, hasher: &mut H) {
        self.on.hash(hasher);
        self.masters.hash(hasher);
    }

    fn begin(&mut self, fault: Lasting) {
        if let Err(place) = self.on.binary_search(&fault) {
            self.on.insert(place, fault);
        }
    }

    fn lift(&mut self, fault: Lasting) {
        self.on.retain(|on| *on != fault);
    }
}

fn touches(from: Machine, to: Machine, machine: Machine) -> bool {
    from == machine || to == machine
}
//@ Lasting Fault, Cut Partition, Troubles ActiveFaults, on active, all_lifted is_empty, begin insert, lift remove, place index, touches involves
