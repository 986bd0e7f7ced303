//! Chooses the servers of a scenario's new lock, and moves its faults, clocks, links and data accordingly.
//!
//! These functions run while the scenario still has its old lock.

use std::collections::BTreeSet;

use locklab_history::wire::NodeId;
use locklab_locks::{LockSpec, ServerRequirement};

use super::adaptation::Adaptation;
use super::server_map::{Matching, ServerMap, nodes};
use crate::{Fault, ResourceStore, Scenario, ServerSettings, Topology, Trigger};

/// Replaces the servers only if `lock` cannot run on them, and keeps every setting that the new ones have too.
pub(super) fn keep_stated(scenario: &mut Scenario, lock: &LockSpec) -> Vec<Adaptation> {
    let is_own_lock = scenario.lock.kind == lock.name;
    let (source, matching) = match &scenario.servers.topology {
        // A fault on a node that the file's own lock does not use is a mistake, which planning the run reports.
        Some(stated @ Topology::Independent { .. }) if is_own_lock && stated.can_host(lock) => return Vec::new(),
        Some(stated) => (stated.clone(), Matching::by_role(scenario, stated)),
        None if is_own_lock => return Vec::new(),
        None => (Topology::default_for(scenario.lock.spec().as_ref().unwrap_or(lock)), Matching::ByPosition),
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
    replace(scenario, servers, &ServerMap { source, target: Some(target), matching })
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
    let map = ServerMap { matching: Matching::by_role(scenario, &source), source, target };
    let mut servers = ServerSettings::default();
    if map.source.is_redis() && map.is_target_redis() {
        servers.persistence = scenario.servers.persistence;
    }
    replace(scenario, servers, &map)
}

fn replace(scenario: &mut Scenario, servers: ServerSettings, map: &ServerMap) -> Vec<Adaptation> {
    let (from, to) = (names(Some(&map.source)), names(map.target.as_ref()));
    let mut adaptations = vec![Adaptation::ServersReplaced { from, to }];
    scenario.servers = ServerSettings { clocks: std::mem::take(&mut scenario.servers.clocks), ..servers };
    if leaves_data_behind(scenario, map) {
        adaptations.push(separate_data(scenario));
    }
    adaptations.extend(move_faults(scenario, map));
    adaptations.extend(move_clocks_and_links(scenario, map));
    adaptations
}

/// Returns whether the old servers store data that the new ones cannot.
fn leaves_data_behind(scenario: &Scenario, map: &ServerMap) -> bool {
    let has_redis_for_data = match map.matching {
        Matching::ByRole { .. } => map.target.as_ref().is_some_and(Topology::is_one_redis),
        Matching::ByPosition => map.is_target_redis(),
    };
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
        let Some(moved) = map.fault(&fault) else {
            adaptations.push(Adaptation::FaultDropped { fault: number });
            continue;
        };
        let servers: BTreeSet<NodeId> = moved.iter().flat_map(named_servers).collect();
        if !servers.is_empty() {
            adaptations.push(Adaptation::FaultMoved {
                fault: number,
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
    *links = links.iter().filter_map(|&(from, to, link)| Some((map.machine(from)?, map.machine(to)?, link))).collect();

    let new_names = names(map.target.as_ref());
    let mut adaptations = Vec::new();
    for (node, name) in (0..).map(NodeId).zip(names(Some(&map.source))).filter(|(node, _)| configured.contains(node)) {
        adaptations.push(match map.node(node) {
            Some(new) => Adaptation::ClockAndLinksMoved { from: name, to: new_names[usize::from(new.0)].clone() },
            None => Adaptation::ClockAndLinksDropped { server: name },
        });
    }
    adaptations
}

fn names(topology: Option<&Topology>) -> Vec<String> {
    topology.into_iter().flat_map(Topology::names).map(|name| name.to_string()).collect()
}
