//! Moves a scenario to the servers of another lock, for example from Sentinel to etcd, and translates its faults.
//!
//! | In the file | On other servers |
//! | --- | --- |
//! | the master, or the first independent node that a fault names | the master, or the first node |
//! | a client's link to the only lock server | its links to all lock servers |
//! | a failover | a crash of that server |
//! | a crash of that server | for etcd, ZooKeeper and Kubernetes, a leader election |
//! | a replica, the Sentinels or a further node | does not apply |

use locklab_history::time::Span;
use locklab_history::wire::{LockId, NodeId, hash_slot};
use locklab_history::{Machine, Mode};
use locklab_locks::ServerRequirement;
use locklab_scenario::{ClientSettings, Fault, FaultKind, ResourceStore, Scenario, ServerSettings, Topology, Trigger};

use super::System;

/// The time in which a consensus store elects a new leader: etcd's default election timeout.
const ELECTION: Span = Span::from_secs(1);

/// Translates machines and faults from the old servers to the new. Its methods return `None` if there is no equivalent.
struct ServerMap {
    /// The old server that becomes the first of the new ones.
    primary: NodeId,
    /// Whether `primary` was the only server that granted the lock.
    was_only_server: bool,
    /// The new servers, or `None` if the new system has no lock.
    target: Option<Topology>,
}

/// Gives `new` the servers that its lock needs, and translates clocks, links and faults to those servers. `old` is the
/// same system before its lock was replaced.
pub(super) fn servers(old: &System, new: &mut System) {
    let source = old.topology();
    if old.uses_servers() && can_keep_servers(&source, new) {
        new.scenario.servers.topology = Some(source);
        return;
    }
    new.scenario.servers = ServerSettings::default();
    let target = (!new.lock.is_no_op()).then(|| new.topology());
    if target.as_ref().is_some_and(Topology::is_redis) && source.is_redis() {
        new.scenario.servers.persistence = old.scenario.servers.persistence;
    }
    let was_only_server = !matches!(source, Topology::Independent { .. });
    let map = ServerMap { primary: primary_node(old), was_only_server, target };

    let clocks = old.scenario.servers.clocks.iter();
    let clocks = clocks.filter_map(|(machine, offset, drift)| Some((map.machine(*machine)?, *offset, *drift)));
    new.scenario.servers.clocks = clocks.collect();
    let links = old.scenario.network.links.iter();
    let links = links.filter_map(|(from, to, link)| Some((map.machine(*from)?, map.machine(*to)?, *link)));
    new.scenario.network.links = links.collect();

    new.scenario.faults.clear();
    for (index, fault) in old.scenario.faults.iter().enumerate() {
        match map.fault(fault) {
            Some(faults) => new.scenario.faults.extend(faults),
            None => new.dropped_faults.push(index),
        }
    }
}

/// Returns the lock for a client that had none. If the scenario has one key for each value (cell) of the resource, it
/// is the key of the client's value. Otherwise it is the first key.
pub(super) fn lock_of(client: &ClientSettings, scenario: &Scenario) -> Vec<(LockId, Mode)> {
    let has_lock_per_cell = scenario.lock.keys.len() == scenario.cells().count();
    vec![(LockId(if has_lock_per_cell { client.cell.0 } else { 0 }), Mode::Exclusive)]
}

/// Returns whether the old `topology` suits the system's new lock. With no lock, it is kept only to store the data.
fn can_keep_servers(topology: &Topology, system: &System) -> bool {
    match system.lock.requires {
        _ if system.lock.is_no_op() => system.scenario.stores_in(ResourceStore::Redis),
        ServerRequirement::Redis => topology.is_one_redis(),
        ServerRequirement::IndependentRedis { .. } => matches!(topology, Topology::Independent { nodes: 2.. }),
        _ => topology.can_host(&system.lock),
    }
}

/// Returns the master of the lock's key or, among independent nodes, the first one that a fault names.
fn primary_node(system: &System) -> NodeId {
    let topology = system.topology();
    if !matches!(topology, Topology::Independent { .. }) {
        return topology.slot_master(hash_slot(system.scenario.lock.keys[0].as_bytes()));
    }
    let mut named = system.scenario.faults.iter().flat_map(|fault| fault.kind.machines());
    let first = named.find_map(|machine| if let Machine::Node(node) = machine { Some(node) } else { None });
    first.unwrap_or(NodeId(0))
}

impl ServerMap {
    /// Maps `primary` to the first new server. No other old server has an equivalent.
    fn node(&self, node: NodeId) -> Option<NodeId> {
        (node == self.primary && self.target.is_some()).then_some(NodeId(0))
    }

    fn machine(&self, machine: Machine) -> Option<Machine> {
        match machine {
            Machine::Node(node) => self.node(node).map(Machine::Node),
            Machine::Client(_) | Machine::Resource | Machine::ThirdParty => Some(machine),
        }
    }

    /// Translates one end of a partition. A single lock server becomes all the nodes of a quorum.
    fn partition_ends(&self, machine: Machine) -> Option<Vec<Machine>> {
        let peer = self.machine(machine)?;
        Some(match (&self.target, peer) {
            (Some(Topology::Independent { nodes }), Machine::Node(_)) if self.was_only_server => {
                (0..*nodes).map(|node| Machine::Node(NodeId(node))).collect()
            }
            _ => vec![peer],
        })
    }

    fn fault(&self, fault: &Fault) -> Option<Vec<Fault>> {
        let mut at = fault.at.clone();
        if let Trigger::Executed { node, .. } = &mut at.trigger {
            *node = self.node(*node)?;
        }
        Some(self.kinds(&fault.kind)?.into_iter().map(|kind| Fault { kind, at: at.clone() }).collect())
    }

    /// Translates a fault by the table in the module documentation. Only a partition can become several faults.
    fn kinds(&self, kind: &FaultKind) -> Option<Vec<FaultKind>> {
        let mut kind = kind.clone();
        let is_redis = self.target.as_ref().is_some_and(Topology::is_redis);
        match &mut kind {
            FaultKind::Pause { .. }
            | FaultKind::Crash { .. }
            | FaultKind::StarveRenewal { .. }
            | FaultKind::Message { .. }
            | FaultKind::Reset { node: None, .. } => {}
            FaultKind::Promote { .. } => return None,
            FaultKind::Failover { .. } => {
                return self.kinds(&FaultKind::Down { node: self.primary, restart: None, data_kept: None });
            }
            FaultKind::Down { node, restart, data_kept } => {
                *node = self.node(*node)?;
                if self.target.as_ref().is_some_and(Topology::is_consensus) {
                    *restart = Some(ELECTION);
                }
                if !is_redis {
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
            FaultKind::ClockJump { machine, .. } | FaultKind::ClockDrift { machine, .. } => {
                *machine = self.machine(*machine)?;
            }
            FaultKind::Reset { node: Some(node), .. } | FaultKind::Slow { node, .. } => *node = self.node(*node)?,
            // These faults exist only on Redis.
            FaultKind::RefuseWrites { node, .. }
            | FaultKind::Evict { node, .. }
            | FaultKind::FlushScripts { node }
            | FaultKind::Operator { node, .. } => *node = if is_redis { self.node(*node)? } else { return None },
        }
        Some(vec![kind])
    }

    fn links(&self, from: Machine, to: Machine) -> Option<Vec<(Machine, Machine)>> {
        let (sources, targets) = (self.partition_ends(from)?, self.partition_ends(to)?);
        Some(sources.iter().flat_map(|source| targets.iter().map(|target| (*source, *target))).collect())
    }
}
