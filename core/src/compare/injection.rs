//! Expands a failure mode into the concrete faults of each run.

use std::collections::BTreeSet;
use std::slice;
use std::sync::Arc;

use super::baseline::Baseline;
use super::injection_point::{Activity, ClientPhase, InjectionPoint};
use super::outcome::{FAULTY_CLIENT, HEALTHY_CLIENT};
use super::setup::Setup;
use super::{FailureMode, Inapplicable};
use crate::history::{EventKind, Machine, MessageFault};
use crate::locks::ServerRequirement;
use crate::scenario::{Fault, FaultKind, MessageDirection};
use crate::time::Span;
use crate::wire::{Command, NodeId};

/// The fault sets to try at each injection point, one per run.
type FaultSets = Vec<Vec<FaultKind>>;

/// Returns the faults of each run, with the default fault durations.
pub(super) fn injections(baseline: &Baseline) -> Result<Vec<Vec<Fault>>, Inapplicable> {
    expand(baseline, &durations(&baseline.setup), clock_jump(&baseline.setup))
}

/// Returns the runs for a single fault duration or clock jump. Empty if the failure mode does not apply.
pub(super) fn with_duration(baseline: &Baseline, duration: Span) -> Vec<Vec<Fault>> {
    expand(baseline, &[duration], duration).unwrap_or_default()
}

fn expand(baseline: &Baseline, durations: &[Span], clock_jump: Span) -> Result<Vec<Vec<Fault>>, Inapplicable> {
    let (setup, failure_mode) = (&baseline.setup, baseline.setup.cell.failure_mode);
    check_applicable(failure_mode, baseline)?;
    let nodes = baseline.plan.params.first().map_or(Vec::new(), |params| params.nodes.clone());
    let all_points = baseline.injection_points();
    let points_where = |predicate: fn(&InjectionPoint) -> bool| {
        all_points.iter().filter(|point| predicate(point)).cloned().collect::<Vec<_>>()
    };
    let everywhere = points_where(|_| true);
    let jumps = [signed(clock_jump), -signed(clock_jump)];
    let (points, fault_sets): (Vec<InjectionPoint>, FaultSets) = match failure_mode {
        FailureMode::LongWork | FailureMode::Reentry => return Ok(vec![Vec::new()]),
        FailureMode::CrashHolding => (points_where(|point| point.phase == ClientPhase::Holding), crashes(setup)),
        FailureMode::CrashMidCall => (points_where(|point| point.phase != ClientPhase::Holding), crashes(setup)),
        FailureMode::Pause => (everywhere, pauses(durations)),
        FailureMode::PauseAfterCheck => (points_where(|point| point.phase == ClientPhase::Checked), pauses(durations)),
        FailureMode::DelayRequest => (
            points_where(|point| matches!(point.activity, Activity::Sent | Activity::SentToResource)),
            durations.iter().map(|by| vec![message(MessageDirection::Request, MessageFault::Delayed(*by))]).collect(),
        ),
        FailureMode::DelayRelease => (
            points_where(|point| point.phase == ClientPhase::Releasing && point.activity == Activity::Sent),
            durations.iter().map(|by| vec![message(MessageDirection::Request, MessageFault::Delayed(*by))]).collect(),
        ),
        FailureMode::DropReply => (
            points_where(|point| matches!(point.activity, Activity::Executed | Activity::SentToResource)),
            vec![vec![message(MessageDirection::Reply, MessageFault::Lost)]],
        ),
        FailureMode::Duplicate => (
            points_where(|point| matches!(point.activity, Activity::Sent | Activity::SentToResource)),
            vec![vec![message(MessageDirection::Request, MessageFault::Duplicated)]],
        ),
        FailureMode::Partition | FailureMode::PartitionSilent => {
            let partition = |duration| nodes.iter().map(|node| partition(failure_mode, *node, duration)).collect();
            (everywhere, durations.iter().copied().map(Some).chain([None]).map(partition).collect())
        }
        FailureMode::Reset => (everywhere, vec![vec![FaultKind::Reset { client: FAULTY_CLIENT, node: None }]]),
        FailureMode::Failover => {
            let replicas = (0..baseline.plan.nodes.len()).filter(|index| baseline.plan.nodes[*index].is_replica);
            let promoted = replicas.map(|index| NodeId(index as u8));
            (everywhere, promoted.map(|to| vec![FaultKind::Failover { to, after: downtime(setup) }]).collect())
        }
        FailureMode::CrashDataLoss => (everywhere, restarts(&nodes, setup)),
        FailureMode::ClockServer => {
            let each = nodes.iter().flat_map(|node| jumps.map(|by| vec![jump(Machine::Node(*node), by)]));
            (everywhere, each.collect())
        }
        FailureMode::ClockMajority => {
            let together = |by| majority(&nodes).iter().map(|node| jump(Machine::Node(*node), by)).collect();
            (everywhere, jumps.map(together).to_vec())
        }
        FailureMode::ClockClient => {
            // A waiter whose clock is ahead can take a valid lease for expired.
            let jumps = [(FAULTY_CLIENT, jumps[0]), (FAULTY_CLIENT, jumps[1]), (HEALTHY_CLIENT, jumps[0])];
            (everywhere, jumps.map(|(client, by)| vec![jump(Machine::Client(client), by)]).to_vec())
        }
        FailureMode::CrashServer => {
            (everywhere, nodes.iter().flat_map(|node| outages(slice::from_ref(node), setup)).collect())
        }
        FailureMode::CrashMajority => (everywhere, outages(majority(&nodes), setup)),
        FailureMode::Evict => {
            let evict = |key: &Arc<str>, node: NodeId| vec![FaultKind::Evict { node, key: key.clone() }];
            let keys = keys(baseline);
            let each = keys.iter().flat_map(|key| nodes.iter().map(|node| evict(key, *node)));
            (everywhere, each.collect())
        }
        FailureMode::CommandDelete => {
            let delete = |key: &Arc<str>, node: NodeId| FaultKind::Operator {
                node,
                command: Arc::new(Command::new(["DEL", key])),
            };
            let delete_on_all_nodes = |key| nodes.iter().map(|node| delete(key, *node)).collect();
            (everywhere, keys(baseline).iter().map(delete_on_all_nodes).collect())
        }
    };
    if points.is_empty() || fault_sets.is_empty() {
        return Err(match failure_mode {
            FailureMode::PauseAfterCheck => Inapplicable::NoOwnershipCheck,
            FailureMode::Evict | FailureMode::CommandDelete => Inapplicable::NoRedisKeys,
            _ => Inapplicable::NoInjectionPoint,
        });
    }
    let run = |point: &InjectionPoint, kinds: &Vec<FaultKind>| -> Vec<Fault> {
        kinds.iter().map(|kind| Fault { kind: kind.clone(), at: point.at.clone() }).collect()
    };
    Ok(points.iter().flat_map(|point| fault_sets.iter().map(|kinds| run(point, kinds))).collect())
}

fn check_applicable(failure_mode: FailureMode, baseline: &Baseline) -> Result<(), Inapplicable> {
    let plan = &baseline.plan;
    let uses_servers = baseline.history.events.iter().any(|event| matches!(event.kind, EventKind::Sent { .. }));
    let is_redis = matches!(plan.lock.requires, ServerRequirement::Redis | ServerRequirement::IndependentRedis { .. });
    let is_cluster = matches!(
        plan.lock.requires,
        ServerRequirement::ZooKeeper | ServerRequirement::Etcd | ServerRequirement::Kubernetes
    );
    let is_single_server = matches!(plan.lock.requires, ServerRequirement::Redis | ServerRequirement::Database);
    let has_lock = plan.lock.guarantees.exclusion;
    let is_server_fault = matches!(
        failure_mode,
        FailureMode::Partition
            | FailureMode::PartitionSilent
            | FailureMode::Reset
            | FailureMode::Failover
            | FailureMode::CrashDataLoss
            | FailureMode::ClockServer
            | FailureMode::ClockMajority
            | FailureMode::CrashServer
            | FailureMode::CrashMajority
            | FailureMode::Evict
            | FailureMode::CommandDelete
    );
    if is_server_fault && !uses_servers {
        return Err(Inapplicable::NoServer);
    }
    match failure_mode {
        FailureMode::Reentry | FailureMode::PauseAfterCheck | FailureMode::DelayRelease if !has_lock => {
            Err(Inapplicable::NoLock)
        }
        FailureMode::Failover if matches!(plan.lock.requires, ServerRequirement::IndependentRedis { .. }) => {
            Err(Inapplicable::NoReplicas)
        }
        FailureMode::Failover | FailureMode::CrashDataLoss if !is_redis => Err(Inapplicable::Durable),
        FailureMode::Evict | FailureMode::CommandDelete if !is_redis => Err(Inapplicable::NoRedisKeys),
        FailureMode::CrashServer if is_cluster => Err(Inapplicable::Cluster),
        FailureMode::CrashMajority if is_single_server => Err(Inapplicable::SingleServer),
        _ => Ok(()),
    }
}

/// Returns fault durations that end during the next holder's work, counted from the end and from the start of A's
/// work, and one that ends after it.
pub(super) fn durations(setup: &Setup) -> [Span; 3] {
    let past_expiry = setup.ttl + setup.timing.scale(500);
    [past_expiry - setup.timing.short_work(), past_expiry, setup.long_time()]
}

/// Returns a clock jump that is large enough to expire a fresh lease.
pub(super) fn clock_jump(setup: &Setup) -> Span {
    Span::from_millis(setup.ttl.as_millis() * 4 / 3)
}

/// Returns the durations of temporary outages: one that only breaks connections, and one that outlasts the lease.
pub(super) fn outage_durations(setup: &Setup) -> [Span; 2] {
    [downtime(setup), durations(setup)[1]]
}

/// Returns the duration of a restart or a failover. The worst case is one that ends while A is still working.
pub(super) fn downtime(setup: &Setup) -> Span {
    Span::from_millis(setup.timing.short_work().as_millis() / 15)
}

fn crashes(setup: &Setup) -> FaultSets {
    let crash = |restart| vec![FaultKind::Crash { client: FAULTY_CLIENT, restart }];
    vec![crash(None), crash(Some(setup.timing.scale(1_000)))]
}

fn pauses(durations: &[Span]) -> FaultSets {
    let pause = |duration: &Span| {
        vec![FaultKind::Pause { client: FAULTY_CLIENT, worker_only: false, duration: Some(*duration) }]
    };
    durations.iter().map(pause).collect()
}

fn message(direction: MessageDirection, fault: MessageFault) -> FaultKind {
    FaultKind::Message { client: FAULTY_CLIENT, direction, fault }
}

fn partition(failure_mode: FailureMode, node: NodeId, duration: Option<Span>) -> FaultKind {
    let (from, to) = (Machine::Client(FAULTY_CLIENT), Machine::Node(node));
    match failure_mode {
        FailureMode::PartitionSilent => FaultKind::SilentPartition { from, to, duration },
        _ => FaultKind::Partition { from, to, duration },
    }
}

fn jump(machine: Machine, by: i64) -> FaultKind {
    FaultKind::ClockJump { machine, by }
}

/// Restarts each node separately, and then all nodes together as in a power failure.
fn restarts(nodes: &[NodeId], setup: &Setup) -> FaultSets {
    let down = |node: &NodeId| FaultKind::Down { node: *node, restart: Some(downtime(setup)), data_kept: Some(false) };
    let separately = nodes.iter().map(|node| vec![down(node)]);
    let together = nodes.iter().map(down).collect();
    separately.chain((nodes.len() > 1).then_some(together)).collect()
}

/// Takes all of `nodes` down together, temporarily and permanently.
fn outages(nodes: &[NodeId], setup: &Setup) -> FaultSets {
    let down = |node: &NodeId, restart| FaultKind::Down { node: *node, restart, data_kept: Some(true) };
    let [short, long] = outage_durations(setup);
    [None, Some(short), Some(long)].map(|restart| nodes.iter().map(|node| down(node, restart)).collect()).to_vec()
}

fn majority(nodes: &[NodeId]) -> &[NodeId] {
    &nodes[..(nodes.len() / 2 + 1).min(nodes.len())]
}

/// Returns the keys that the baseline run writes.
fn keys(baseline: &Baseline) -> BTreeSet<Arc<str>> {
    let key = |kind: &EventKind| match kind {
        EventKind::Key { key, .. } => Some(key.clone()),
        _ => None,
    };
    baseline.history.events.iter().filter_map(|event| key(&event.kind)).collect()
}

fn signed(span: Span) -> i64 {
    span.0 as i64
}
