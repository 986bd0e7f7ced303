//! Translates machines and faults to the servers of another lock, for example from Sentinel to etcd.
//!
//! | In the file | On other servers |
//! | --- | --- |
//! | the master, or the first independent node that a fault names | the master, or the first node |
//! | a client's link to the only lock server | its links to all lock servers |
//! | a failover | a crash of that server |
//! | a crash of that server | for etcd, ZooKeeper and Kubernetes, a leader election |
//! | a replica, the Sentinels or a further node | does not apply |

use locklab_history::Machine;
use locklab_history::time::Span;
use locklab_history::wire::{NodeId, hash_slot};

use super::adaptation::FaultChange;
use crate::{Fault, FaultKind, Scenario, Topology, Trigger};

/// The time in which a consensus store elects a new leader: etcd's default election timeout.
const ELECTION: Span = Span::from_secs(1);

/// Translates machines and faults from the old servers to the new. Its methods return `None` if there is no equivalent.
pub(super) struct ServerMap {
    pub source: Topology,
    /// The new servers, or `None` if there is no lock.
    pub target: Option<Topology>,
    /// The old server that becomes the first of the new ones.
    primary: NodeId,
    /// Whether the old servers keep their data through a crash that does not say.
    was_durable: bool,
}

impl ServerMap {
    /// Takes as primary the master of the lock's key or, among independent nodes, the first one that a fault names.
    pub fn new(scenario: &Scenario, source: Topology, target: Option<Topology>) -> ServerMap {
        let primary = match source {
            Topology::Independent { .. } => {
                scenario.faults.iter().flat_map(|fault| nodes(fault.kind.machines())).next()
            }
            _ => scenario.expanded_keys().first().map(|key| source.slot_master(hash_slot(key.as_bytes()))),
        };
        let was_durable = scenario.servers.is_durable(Some(&source));
        ServerMap { source, target, primary: primary.unwrap_or(NodeId(0)), was_durable }
    }

    pub fn node(&self, node: NodeId) -> Option<NodeId> {
        (self.target.is_some() && node == self.primary).then_some(NodeId(0))
    }

    pub fn machine(&self, machine: Machine) -> Option<Machine> {
        match machine {
            Machine::Node(node) => self.node(node).map(Machine::Node),
            Machine::Client(_) | Machine::Resource | Machine::ThirdParty => Some(machine),
        }
    }

    /// Translates one end of a link. A single lock server becomes all the nodes of a quorum.
    pub fn link_ends(&self, machine: Machine) -> Option<Vec<Machine>> {
        let peer = self.machine(machine)?;
        let was_only_server = !matches!(self.source, Topology::Independent { .. });
        Some(match (&self.target, peer) {
            (Some(Topology::Independent { nodes }), Machine::Node(_)) if was_only_server => {
                (0..*nodes).map(|node| Machine::Node(NodeId(node))).collect()
            }
            _ => vec![peer],
        })
    }

    pub fn fault(&self, fault: &Fault) -> Option<Vec<Fault>> {
        let mut at = fault.at.clone();
        if let Trigger::Executed { node, .. } = &mut at.trigger {
            *node = self.node(*node)?;
        }
        let kinds = self.kinds(&fault.kind)?;
        Some(kinds.into_iter().map(|kind| Fault { kind, at: at.clone() }).collect())
    }

    /// Says what [`ServerMap::fault`] makes of a fault that has an equivalent.
    pub fn change(&self, kind: &FaultKind) -> FaultChange {
        match kind {
            FaultKind::Failover { .. } | FaultKind::Down { .. } if self.moves_to_consensus() => FaultChange::Election,
            FaultKind::Failover { .. } => FaultChange::Crash,
            FaultKind::Down { data_kept, .. }
                if !data_kept.unwrap_or(self.was_durable) && self.target == Some(Topology::Database) =>
            {
                FaultChange::DurableCrash
            }
            _ => FaultChange::Same,
        }
    }

    /// Returns whether one server becomes a consensus store, of which a crash would take down only one member.
    fn moves_to_consensus(&self) -> bool {
        !self.source.is_consensus() && self.target.as_ref().is_some_and(Topology::is_consensus)
    }

    pub fn is_target_redis(&self) -> bool {
        self.target.as_ref().is_some_and(Topology::is_redis)
    }

    /// Translates a fault by the table in the module documentation. Only a partition can become several faults.
    fn kinds(&self, kind: &FaultKind) -> Option<Vec<FaultKind>> {
        let mut kind = kind.clone();
        let is_redis = self.is_target_redis();
        match &mut kind {
            FaultKind::Pause { .. }
            | FaultKind::Crash { .. }
            | FaultKind::Error { .. }
            | FaultKind::StarveRenewal { .. }
            | FaultKind::Message { .. }
            | FaultKind::Reset { node: None, .. } => {}
            FaultKind::Promote { .. } => return None,
            FaultKind::Failover { .. } => {
                return self.kinds(&FaultKind::Down { node: self.primary, restart: None, data_kept: None });
            }
            FaultKind::Down { node, restart, data_kept } => {
                *node = self.node(*node)?;
                if self.moves_to_consensus() {
                    *restart = Some(ELECTION);
                }
                if self.moves_to_consensus() || self.target == Some(Topology::Database) {
                    *data_kept = None;
                }
            }
            FaultKind::Partition { from, to, duration } => {
                let partition = |(from, to)| FaultKind::Partition { from, to, duration: *duration };
                return Some(self.links(*from, *to)?.into_iter().map(partition).collect());
            }
            FaultKind::SilentPartition { from, to, duration } => {
                let partition = |(from, to)| FaultKind::SilentPartition { from, to, duration: *duration };
                return Some(self.links(*from, *to)?.into_iter().map(partition).collect());
            }
            FaultKind::Slow { machine, .. }
            | FaultKind::ClockJump { machine, .. }
            | FaultKind::ClockDrift { machine, .. } => {
                *machine = self.machine(*machine)?;
            }
            FaultKind::Reset { node: Some(node), .. } => *node = self.node(*node)?,
            // Redis would not understand the command of another service.
            FaultKind::Operator { .. } if !self.source.is_redis() => return None,
            // These faults exist only on Redis.
            FaultKind::RefuseWrites { node, .. }
            | FaultKind::Evict { node, .. }
            | FaultKind::FlushScripts { node }
            | FaultKind::Operator { node, .. } => *node = if is_redis { self.node(*node)? } else { return None },
        }
        Some(vec![kind])
    }

    /// Returns the links that replace one between two machines.
    pub fn links(&self, from: Machine, to: Machine) -> Option<Vec<(Machine, Machine)>> {
        let (sources, targets) = (self.link_ends(from)?, self.link_ends(to)?);
        Some(sources.iter().flat_map(|source| targets.iter().map(|target| (*source, *target))).collect())
    }
}

/// Iterates over the lock servers among `machines`.
pub(super) fn nodes(machines: impl IntoIterator<Item = Machine>) -> impl Iterator<Item = NodeId> {
    machines.into_iter().filter_map(|machine| if let Machine::Node(node) = machine { Some(node) } else { None })
}
