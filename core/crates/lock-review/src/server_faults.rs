//! The trials in which a server fails, at a time that does not depend on the lock's commands.
//!
//! Client A gets the lock first, and client B waits for it. A *bare majority* of a quorum has no node to spare.

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{Header, Machine, WriteError};
use locklab_i18n::{Text, tr};
use locklab_scenario::{Fault, FaultKind, FaultTime};
use locklab_simulator::planner::faults;

use super::client::{Client, HOLDER, WAITER};
use super::fault_free_runs::FaultFreeRuns;
use super::model_only::ModelOnly;
use super::point::{Operation, Point};
use super::profile::LockProfile;
use super::settings::Deployment;
use super::timing::{
    CLOCK_SKEW, CONTENDED_WORK, DOWNTIME, FAULTY_NODE_WAIT, FULL_LEASE_WORK, LONG_LAG, LONG_WORK, MAX_FAULTY_NODE_WAIT,
    REFUSED_WRITES, SLOW_COMMAND, WAITER_START, WAITER_START_AFTER_FAILOVER,
};
use super::trial::Trial;
use super::{deployment, workloads};

/// The smallest number of nodes that still has a majority when one of them fails.
const FAULT_TOLERANT_NODES: u8 = 3;

/// Returns the trials in which a single Redis master fails over, gives its slot away, or refuses writes.
pub(super) fn replication(profile: &LockProfile, fault_free: &FaultFreeRuns<'_>) -> Vec<Trial> {
    let header = &fault_free.alone.header;
    let mut trials = Vec::new();
    if profile.settings.topology.is_some() {
        trials.extend(deployment::failovers(profile.settings, header, profile.server));
    } else {
        let title = tr!("The master fails before it has replicated the lock");
        trials.push(lost_lease(profile, profile.failover(), "", title).with_replica(LONG_LAG));
    }
    // The simulator cannot move slots, so only a real program gets these trials.
    let slots_can_move = profile.settings.topology == Some(Deployment::Cluster) && !profile.is_simulated;
    if slots_can_move && let Some(key) = fault_free.lease_key() {
        trials.extend(deployment::migrations(profile, header, &key));
    }
    let title = tr!("The server answers writes with an error");
    let duration = Some(profile.of_ttl(REFUSED_WRITES));
    let refuse_writes = FaultKind::RefuseWrites { node: profile.server, error: WriteError::NoReplicas, duration };
    trials.push(profile.trial("server", refuse_writes, "", &FaultTime::at(Span::ZERO), title));
    trials
}

/// Returns the trials in which a server loses the lease early. On a quorum, the holder has a bare majority.
pub(super) fn lost_leases(profile: &LockProfile, key: Option<Arc<str>>) -> Vec<Trial> {
    let LockProfile { settings, server, .. } = *profile;
    let jump = FaultKind::ClockJump { machine: Machine::Node(server), by: profile.of_ttl(CLOCK_SKEW).0.cast_signed() };
    let jumped = lost_lease(profile, jump, "server", tr!("The server's clock jumps forward"));
    let mut trials = vec![jumped.for_models(ModelOnly::ServerClock)];
    if profile.is_redis {
        // Sentinel and Cluster get failovers instead.
        if settings.topology.is_none() {
            let restart = faults::crash_data_loss(server, profile.of_ttl(DOWNTIME));
            trials.push(lost_lease(profile, restart, "data-loss", tr!("The server restarts without its data")));
        }
        if let Some(key) = key {
            let evict = FaultKind::Evict { node: server, key };
            trials.push(lost_lease(profile, evict, "", tr!("The server evicts the lock")));
        }
    }
    if settings.nodes >= FAULT_TOLERANT_NODES {
        // The added trial has no server fault. Like the others, it gets its bare majority on the next line.
        trials.push(Trial { id: "holding/bare-majority".to_owned(), ..workloads::give_up(settings) });
        trials = trials.into_iter().map(with_bare_majority).collect();
    }
    trials
}

/// Returns a trial in which A works for most of its lease, and B arrives once the servers have recovered from `fault`.
fn lost_lease(profile: &LockProfile, fault: FaultKind, qualifier: &str, title: Text) -> Trial {
    let waiter = Client { starts: profile.of_ttl(WAITER_START_AFTER_FAILOVER), ..Client::waiter(profile.settings.ttl) };
    profile.trial_while_holding(fault, qualifier, title).working(FULL_LEASE_WORK).with_waiter(waiter)
}

/// Cuts A off, from the start, from as many nodes as its quorum can do without.
fn with_bare_majority(mut trial: Trial) -> Trial {
    let partitions = cut_off_from_minority(HOLDER, trial.settings.nodes);
    let from_start = partitions.map(|kind| Fault { kind, at: FaultTime::at(Span::ZERO) });
    // Variations take a trial's last fault to be the one under test, so the partitions go first.
    trial.faults = from_start.chain(trial.faults).collect();
    trial.title = tr!("{title}, while A has only a bare majority", title = trial.title);
    trial
}

fn cut_off_from_minority(client: ClientId, nodes: u8) -> impl Iterator<Item = FaultKind> {
    let majority = nodes / 2 + 1;
    (majority..nodes).map(move |node| faults::partition(client, NodeId(node), None))
}

/// Returns the trial in which the nodes' fencing counters diverge, if the lock has such counters.
///
/// While A has a bare majority, B's attempts succeed only on the other nodes, whose counters run ahead. After B, C gets
/// the same majority as A, and so may get a lower fencing token than B.
pub(super) fn diverging_counters(profile: &LockProfile, fault_free: &FaultFreeRuns<'_>) -> Option<Trial> {
    let settings = profile.settings;
    if settings.nodes < FAULT_TOLERANT_NODES || !fault_free.has_fencing_token() {
        return None;
    }
    let title = tr!("Three clients get the lock from different majorities");
    let mut trial = Trial::new("holding", "changing-majority", title, settings).working(CONTENDED_WORK);
    let client_c = ClientId(trial.clients.len() as u16);
    trial.clients.push(Client { starts: profile.of_ttl(LONG_WORK), ..Client::waiter(settings.ttl) });
    // The partitions may keep A from getting the lock, so the other clients' starts must not wait for that.
    trial.anchors.clear();
    let partitions = [HOLDER, client_c].into_iter().flat_map(|client| cut_off_from_minority(client, settings.nodes));
    Some(trial.with_faults(partitions, &FaultTime::at(Span::ZERO)))
}

/// Returns the trials in which the first or the last node of a quorum fails, if the quorum can do without it.
pub(super) fn faulty_nodes(profile: &LockProfile, header: &Header, points: &[Point]) -> Vec<Trial> {
    if profile.settings.nodes < FAULT_TOLERANT_NODES {
        return Vec::new();
    }
    let mut trials = Vec::new();
    let last_node = NodeId(profile.settings.nodes - 1);
    for node in [profile.server, last_node] {
        let name = &header.nodes[usize::from(node.0)].name;
        if let Some(first) = points.iter().find(|point| point.operation == Operation::Acquire && point.node == node) {
            trials.extend(faulty_node(profile, name, first));
        }
    }
    trials
}

/// Returns the trials in which the node with this name fails. `first` is the first command that A sends to it.
fn faulty_node(profile: &LockProfile, node: &str, first: &Point) -> [Trial; 6] {
    let start = FaultTime::at(Span::ZERO);
    let client = Client { wait: profile.of_ttl(FAULTY_NODE_WAIT), ..Client::holder(profile.settings.ttl) };
    let lone_client = Client { wait: client.wait.min(MAX_FAULTY_NODE_WAIT), ..client };
    let waiter = Client { starts: profile.of_ttl(WAITER_START), ..client };
    let crash = FaultKind::Down { node: first.node, restart: None, data_kept: None };
    let reset = FaultKind::Reset { client: HOLDER, node: Some(first.node) };
    let slow = FaultKind::Slow { machine: Machine::Node(first.node), by: profile.of_ttl(SLOW_COMMAND), duration: None };
    let silent_to_holder = faults::partition_silent(HOLDER, first.node, None);
    let silent_to_waiter = faults::partition_silent(WAITER, first.node, None);
    let while_holding = profile.while_holding();
    [
        profile.trial(node, crash.clone(), "server", &start, tr!("{node} is down", node)).with_only(lone_client),
        profile
            .trial(node, reset, "", &first.executed, tr!("{node} resets one connection", node))
            .with_only(lone_client),
        profile
            .trial(node, silent_to_holder, "silent", &start, tr!("{node} does not answer", node))
            .with_only(lone_client),
        profile
            .trial(node, silent_to_waiter, "silent-waiter", &start, tr!("{node} does not answer a waiter", node))
            .with_waiter(waiter),
        profile.trial(node, slow, "", &start, tr!("{node} is slow", node)).with_only(lone_client),
        profile
            .trial(node, crash, "server-holding", &while_holding, tr!("{node} goes down while A holds the lock", node))
            .working(profile.work_if_renewed(LONG_WORK)),
    ]
}
