//! Chooses the servers of a scenario's new lock, and moves its faults, clocks, links and data accordingly.
//!
//! These functions run while the scenario still has its old lock.

use std::collections::BTreeSet;

use locklab_history::Machine;
use locklab_history::wire::NodeId;
use locklab_locks::{LockSpec, ServerRequirement};

use super::adaptation::Adaptation;
use super::server_map::{ServerMap, nodes};
use crate::{Fault, ResourceStore, Scenario, ServerSettings, Topology, Trigger};

/// Replaces the servers only if `lock` cannot run on them, and keeps every setting that the new ones have too.
pub(super) fn keep_stated(scenario: &mut Scenario, lock: &LockSpec) -> Vec<Adaptation> {
    let is_own_lock = scenario.lock.kind == lock.name;
    let source = match &scenario.servers.topology {
        // Planning the run reports a definition from `--lock` that lacks the header for a quorum.
        Some(stated @ Topology::Independent { .. }) if is_own_lock && stated.can_host(lock) => return Vec::new(),
        Some(stated) => stated.clone(),
        None if is_own_lock => return Vec::new(),
        None => Topology::default_for(scenario.lock.spec().as_ref().unwrap_or(lock)),
    };
    let target = scenario.topology_for(lock);
    if target == source {
        return Vec::new();
    }
    let old = &scenario.servers;
    let mut servers = ServerSettings {
        topology: (target != Topology::default_for(lock)).then(|| target.clone()),
        delayed_restart: old.delayed_restart,
        ..ServerSettings::default()
    };
    if target.is_redis() {
        (servers.persistence, servers.version, servers.memory) = (old.persistence, old.version, old.memory);
    }
    // One node of a quorum can stand in for a single Redis with data, but not for one with replicas.
    let has_redis_for_data = target.is_one_redis() || (target.is_redis() && source == Topology::Single);
    let map = ServerMap::new(scenario, source, Some(target));
    replace(scenario, servers, &map, has_redis_for_data)
}

/// Gives `lock` its default servers, unless those in use are a usual deployment for it.
pub(super) fn use_usual(scenario: &mut Scenario, lock: &LockSpec) -> Vec<Adaptation> {
    let old_lock = scenario.lock.spec().unwrap_or_else(|| lock.clone());
    let source = scenario.topology_for(&old_lock);
    let stores_data = scenario.stores_in(ResourceStore::Redis);
    let is_in_use = stores_data || !old_lock.is_no_op();
    let is_usual = match lock.requires {
        _ if lock.is_no_op() => stores_data,
        ServerRequirement::Redis => source.is_one_redis(),
        ServerRequirement::IndependentRedis { .. } => matches!(source, Topology::Independent { nodes: 2.. }),
        _ => source.can_host(lock),
    };
    if is_in_use && is_usual {
        let must_move_data = stores_data && !source.is_one_redis();
        scenario.servers.topology = Some(source);
        return Vec::from_iter(must_move_data.then(|| separate_data(scenario)));
    }
    let target = (!lock.is_no_op()).then(|| Topology::default_for(lock));
    let has_redis_for_data = target.as_ref().is_some_and(Topology::is_one_redis);
    let map = ServerMap::new(scenario, source, target);
    let mut servers = ServerSettings::default();
    if map.source.is_redis() && map.is_target_redis() {
        servers.persistence = scenario.servers.persistence;
    }
    replace(scenario, servers, &map, has_redis_for_data)
}

fn replace(
    scenario: &mut Scenario,
    servers: ServerSettings,
    map: &ServerMap,
    has_redis_for_data: bool,
) -> Vec<Adaptation> {
    let (from, to) = (names(Some(&map.source)), names(map.target.as_ref()));
    let mut adaptations = vec![Adaptation::ServersReplaced { from, to }];
    let mut limits = scenario.servers.limits;
    if map.target != Some(Topology::ZooKeeper) {
        limits.session = servers.limits.session;
    }
    let (clocks, isolation) = (std::mem::take(&mut scenario.servers.clocks), scenario.servers.isolation);
    let mut database = servers.database;
    if scenario.stores_in(ResourceStore::Database) {
        database.keep_alive = scenario.servers.database.keep_alive;
    }
    scenario.servers = ServerSettings { clocks, isolation, limits, database, ..servers };
    if leaves_data_behind(scenario, map, has_redis_for_data) {
        adaptations.push(separate_data(scenario));
    }
    adaptations.extend(move_faults(scenario, map));
    adaptations.extend(move_clocks_and_links(scenario, map));
    adaptations
}

/// Returns whether the old servers store data that the new ones cannot.
fn leaves_data_behind(scenario: &Scenario, map: &ServerMap, has_redis_for_data: bool) -> bool {
    let leaves_database = map.source == Topology::Database && map.target != Some(Topology::Database);
    (scenario.stores_in(ResourceStore::Redis) && !has_redis_for_data)
        || (scenario.stores_in(ResourceStore::Database) && leaves_database)
}

/// Makes the Redis that stores data a separate server. A database is one as soon as the lock has left it.
fn separate_data(scenario: &mut Scenario) -> Adaptation {
    for resource in scenario.resources.iter_mut().filter(|resource| resource.stored_in == ResourceStore::Redis) {
        resource.stored_in = ResourceStore::Separate;
    }
    let on_servers = (1..).zip(&scenario.faults).filter(|(_, fault)| nodes(fault.kind.machines()).next().is_some());
    Adaptation::DataMoved { escaped_faults: on_servers.map(|(number, _)| number).collect() }
}

fn move_faults(scenario: &mut Scenario, map: &ServerMap) -> Vec<Adaptation> {
    let new_names = names(map.target.as_ref());
    let mut adaptations = Vec::new();
    for (number, fault) in (1..).zip(std::mem::take(&mut scenario.faults)) {
        let noun = fault.kind.fault_type().noun();
        let Some(moved) = map.fault(&fault) else {
            adaptations.push(Adaptation::FaultDropped { fault: number, noun });
            continue;
        };
        let servers: BTreeSet<NodeId> = moved.iter().flat_map(named_servers).collect();
        if !servers.is_empty() {
            adaptations.push(Adaptation::FaultMoved {
                fault: number,
                noun,
                servers: servers.iter().map(|node| new_names[usize::from(node.0)].clone()).collect(),
                change: map.change(&fault.kind),
                count: moved.len() as u32,
            });
        }
        scenario.faults.extend(moved);
    }
    adaptations
}

/// Iterates over the servers in a fault and in its trigger.
fn named_servers(fault: &Fault) -> impl Iterator<Item = NodeId> {
    let trigger = if let Trigger::Executed { node, .. } = fault.at.trigger { Some(node) } else { None };
    nodes(fault.kind.machines()).chain(trigger)
}

fn move_clocks_and_links(scenario: &mut Scenario, map: &ServerMap) -> Vec<Adaptation> {
    let (clocks, links) = (&mut scenario.servers.clocks, &mut scenario.network.links);
    let mut configured: BTreeSet<NodeId> = nodes(clocks.iter().map(|(machine, ..)| *machine)).collect();
    configured.extend(nodes(links.iter().flat_map(|(from, to, _)| [*from, *to])));
    *clocks = clocks.iter().filter_map(|&(owner, offset, drift)| Some((map.machine(owner)?, offset, drift))).collect();
    for (from, to, settings) in std::mem::take(links) {
        links.extend(map.links(from, to).into_iter().flatten().map(|(from, to)| (from, to, settings)));
    }

    let new_names = names(map.target.as_ref());
    let mut adaptations = Vec::new();
    for (node, name) in (0..).map(NodeId).zip(names(Some(&map.source))).filter(|(node, _)| configured.contains(node)) {
        let link_ends = nodes(map.link_ends(Machine::Node(node)).unwrap_or_default());
        let links_to = link_ends.map(|new| new_names[usize::from(new.0)].clone()).collect();
        adaptations.push(match map.node(node) {
            Some(new) => {
                Adaptation::ClockAndLinksMoved { from: name, clock_to: new_names[usize::from(new.0)].clone(), links_to }
            }
            None => Adaptation::ClockAndLinksDropped { server: name },
        });
    }
    adaptations
}

fn names(topology: Option<&Topology>) -> Vec<String> {
    topology.into_iter().flat_map(Topology::names).map(|name| name.to_string()).collect()
}
