//! Moves a scenario to the servers of another lock. A fault on a server follows that server's role.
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

/// The correspondence between two sets of servers.
struct Roles {
    /// The old server that becomes the first of the new ones.
    primary: NodeId,
    /// Whether it was the only server that granted the lock.
    was_alone: bool,
    /// The new servers, or `None` if there are none.
    target: Option<Topology>,
}

/// Gives `new`, which is `old` with another lock, the servers that this lock needs and the faults that apply to them.
pub(super) fn servers(old: &System, new: &mut System) {
    let source = old.topology();
    if old.uses_servers() && suits(&source, new) {
        new.scenario.servers.topology = Some(source);
        return;
    }
    new.scenario.servers = ServerSettings::default();
    let target = (!new.lock.is_no_op()).then(|| new.topology());
    if target.as_ref().is_some_and(Topology::is_redis) && source.is_redis() {
        new.scenario.servers.persistence = old.scenario.servers.persistence;
    }
    let roles = Roles { primary: primary(old), was_alone: !matches!(source, Topology::Independent { .. }), target };

    let clocks = old.scenario.servers.clocks.iter();
    let clocks = clocks.filter_map(|(machine, offset, drift)| Some((roles.machine(*machine)?, *offset, *drift)));
    new.scenario.servers.clocks = clocks.collect();
    let links = old.scenario.network.links.iter();
    let links = links.filter_map(|(from, to, link)| Some((roles.machine(*from)?, roles.machine(*to)?, *link)));
    new.scenario.network.links = links.collect();

    new.scenario.faults.clear();
    for (index, fault) in old.scenario.faults.iter().enumerate() {
        match roles.fault(fault) {
            Some(faults) => new.scenario.faults.extend(faults),
            None => new.dropped_faults.push(index),
        }
    }
}

/// Returns the lock that a client without lock steps gets: that of its cell if each cell has one, or else the first.
pub(super) fn lock_of(client: &ClientSettings, scenario: &Scenario) -> Vec<(LockId, Mode)> {
    let has_lock_per_cell = scenario.lock.keys.len() == scenario.resource.cells.len();
    vec![(LockId(if has_lock_per_cell { client.cell.0 } else { 0 }), Mode::Exclusive)]
}

/// Returns whether a system's lock is meant for these servers.
fn suits(topology: &Topology, system: &System) -> bool {
    match system.lock.requires {
        _ if system.lock.is_no_op() => system.scenario.resource.stored_in == ResourceStore::Redis,
        ServerRequirement::Redis => topology.is_one_redis(),
        ServerRequirement::IndependentRedis { .. } => matches!(topology, Topology::Independent { nodes: 2.. }),
        _ => topology.can_host(&system.lock),
    }
}

/// Returns the server that stands for "the lock server".
fn primary(system: &System) -> NodeId {
    let topology = system.topology();
    if !matches!(topology, Topology::Independent { .. }) {
        return topology.slot_master(hash_slot(system.scenario.lock.keys[0].as_bytes()));
    }
    let mut named = system.scenario.faults.iter().flat_map(|fault| fault.kind.machines());
    let first = named.find_map(|machine| if let Machine::Node(node) = machine { Some(node) } else { None });
    first.unwrap_or(NodeId(0))
}

impl Roles {
    fn node(&self, node: NodeId) -> Option<NodeId> {
        (node == self.primary && self.target.is_some()).then_some(NodeId(0))
    }

    fn machine(&self, machine: Machine) -> Option<Machine> {
        match machine {
            Machine::Node(node) => self.node(node).map(Machine::Node),
            Machine::Client(_) | Machine::Resource => Some(machine),
        }
    }

    /// Returns the new machines for one that a client is cut off from.
    fn peers(&self, machine: Machine) -> Option<Vec<Machine>> {
        let peer = self.machine(machine)?;
        Some(match (&self.target, peer) {
            (Some(Topology::Independent { nodes }), Machine::Node(_)) if self.was_alone => {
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
                *data_kept = data_kept.filter(|_| is_redis);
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
            FaultKind::RefuseWrites { node, .. }
            | FaultKind::Evict { node, .. }
            | FaultKind::FlushScripts { node }
            | FaultKind::Operator { node, .. } => *node = self.node(*node).filter(|_| is_redis)?,
        }
        Some(vec![kind])
    }

    fn links(&self, from: Machine, to: Machine) -> Option<Vec<(Machine, Machine)>> {
        let (sources, targets) = (self.peers(from)?, self.peers(to)?);
        Some(sources.iter().flat_map(|source| targets.iter().map(|target| (*source, *target))).collect())
    }
}
