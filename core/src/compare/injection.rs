//! Expands a failure mode into the concrete faults of each run.

use std::collections::BTreeSet;
use std::slice;
use std::sync::Arc;

use super::cell::Stage;
use super::injection_point::{ClientPhase, Just, Place};
use super::outcome::STRUCK;
use super::{Inapplicable, Threat, messages};
use crate::history::{Machine, Trouble, What};
use crate::i18n::Text;
use crate::locks::Needs;
use crate::scenario::{Fault, FaultKind, Leg};
use crate::time::Span;
use crate::wire::{Command, NodeId};

/// The runs that test one failure mode.
#[derive(Clone, Debug)]
pub(super) struct Placements {
    /// The faults of each run.
    pub all: Vec<Vec<Fault>>,
    /// A description of these runs for the report.
    pub tried: Text,
}

/// The duration of a temporary outage. It exceeds the workloads' liveness bound.
pub(super) const OUTAGE: Span = Span::from_secs(7);
/// The downtime of a restart.
const RESTART: Span = Span::from_millis(100);
/// The time from a master's crash to the promotion of a replica.
const PROMOTION: Span = Span::from_millis(100);

/// The fault sets to try at each injection point, one per run.
type Kinds = Vec<Vec<FaultKind>>;

/// Returns the runs for a failure mode, with the default fault durations.
pub(super) fn placements(threat: Threat, stage: &Stage) -> Result<Placements, Inapplicable> {
    placed(threat, stage, &lengths(stage.shield()), leap(stage.ttl()))
}

/// Returns the runs for a single fault duration or clock jump. Empty if the failure mode does not apply.
pub(super) fn lasting(threat: Threat, stage: &Stage, length: Span) -> Vec<Vec<Fault>> {
    placed(threat, stage, &[length], length).map_or(Vec::new(), |placements| placements.all)
}

fn placed(threat: Threat, stage: &Stage, lengths: &[Span], leap: Span) -> Result<Placements, Inapplicable> {
    concerns(threat, stage)?;
    let nodes = stage.plan.params.first().map_or(Vec::new(), |params| params.nodes.clone());
    let moments = stage.moments();
    let at = |wanted: fn(&Place) -> bool| moments.iter().filter(|place| wanted(place)).cloned().collect::<Vec<_>>();
    let everywhere = at(|_| true);
    let steps = [signed(leap), -signed(leap)];
    let (places, kinds): (Vec<Place>, Kinds) = match threat {
        Threat::LongWork | Threat::ReEntry => {
            return Ok(Placements { all: vec![Vec::new()], tried: messages::coverage(threat, 0, stage) });
        }
        Threat::CrashHolding => (at(|place| place.stage == ClientPhase::Inside), crashes()),
        Threat::CrashBetween => (at(|place| place.stage != ClientPhase::Inside), crashes()),
        Threat::Pause => (everywhere, pauses(lengths)),
        Threat::PauseAfterCheck => (at(|place| place.stage == ClientPhase::Checked), pauses(lengths)),
        Threat::LateRequest => (
            at(|place| matches!(place.just, Just::Sent | Just::SentToResource)),
            lengths.iter().map(|by| vec![message(Leg::Request, Trouble::Delayed(*by))]).collect(),
        ),
        Threat::LateRelease => (
            at(|place| place.stage == ClientPhase::Releasing && place.just == Just::Sent),
            lengths.iter().map(|by| vec![message(Leg::Request, Trouble::Delayed(*by))]).collect(),
        ),
        Threat::LostReply => (
            at(|place| matches!(place.just, Just::Executed | Just::SentToResource)),
            vec![vec![message(Leg::Reply, Trouble::Lost)]],
        ),
        Threat::Duplicate => (
            at(|place| matches!(place.just, Just::Sent | Just::SentToResource)),
            vec![vec![message(Leg::Request, Trouble::Doubled)]],
        ),
        Threat::CutOff => {
            let cut = |length| nodes.iter().map(|node| cut(*node, length)).collect();
            (everywhere, lengths.iter().copied().map(Some).chain([None]).map(cut).collect())
        }
        Threat::Failover => {
            let replicas = (0..stage.plan.nodes.len()).filter(|index| stage.plan.nodes[*index].is_replica);
            let promoted = replicas.map(|index| NodeId(index as u8));
            (everywhere, promoted.map(|to| vec![FaultKind::Failover { to, after: PROMOTION }]).collect())
        }
        Threat::RestartEmpty => (everywhere, restarts(&nodes)),
        Threat::ClockOne => {
            let each = nodes.iter().flat_map(|node| steps.map(|by| vec![step(Machine::Node(*node), by)]));
            (everywhere, each.collect())
        }
        Threat::ClockMajority => {
            let together = |by| majority(&nodes).iter().map(|node| step(Machine::Node(*node), by)).collect();
            (everywhere, steps.map(together).to_vec())
        }
        Threat::ClockClient => (everywhere, steps.map(|by| vec![step(Machine::Client(STRUCK), by)]).to_vec()),
        Threat::OneDown => (everywhere, nodes.iter().flat_map(|node| outages(slice::from_ref(node))).collect()),
        Threat::MajorityDown => (everywhere, outages(majority(&nodes))),
        Threat::Eviction => {
            let evict = |key: &Arc<str>, node: NodeId| vec![FaultKind::Evict { node, key: key.clone() }];
            let keys = keys(stage);
            let each = keys.iter().flat_map(|key| nodes.iter().map(|node| evict(key, *node)));
            (everywhere, each.collect())
        }
        Threat::ForeignDelete => {
            let delete = |key: &Arc<str>, node: NodeId| FaultKind::Operator {
                node,
                command: Arc::new(Command::new(["DEL", key])),
            };
            let everywhere_deleted = |key| nodes.iter().map(|node| delete(key, *node)).collect();
            (everywhere, keys(stage).iter().map(everywhere_deleted).collect())
        }
    };
    if places.is_empty() || kinds.is_empty() {
        return Err(match threat {
            Threat::PauseAfterCheck => Inapplicable::NoOwnershipCheck,
            Threat::Eviction | Threat::ForeignDelete => Inapplicable::NoRedisKeys,
            _ => Inapplicable::NoInjectionPoint,
        });
    }
    let run = |place: &Place, kinds: &Vec<FaultKind>| -> Vec<Fault> {
        kinds.iter().map(|kind| Fault { kind: kind.clone(), at: place.at.clone() }).collect()
    };
    let all = places.iter().flat_map(|place| kinds.iter().map(|kinds| run(place, kinds))).collect();
    Ok(Placements { all, tried: messages::coverage(threat, places.len() as u64, stage) })
}

fn concerns(threat: Threat, stage: &Stage) -> Result<(), Inapplicable> {
    let plan = &stage.plan;
    let asks_servers = stage.calm.events.iter().any(|event| matches!(event.what, What::Sent { .. }));
    let is_redis = matches!(plan.kind.needs, Needs::Redis | Needs::IndependentRedis { .. });
    let is_cluster = matches!(plan.kind.needs, Needs::ZooKeeper | Needs::Etcd | Needs::Kubernetes | Needs::Consul);
    let is_alone = matches!(plan.kind.needs, Needs::Redis | Needs::Database);
    let has_lock = plan.kind.promises.exclusion;
    let of_servers = matches!(
        threat,
        Threat::CutOff
            | Threat::Failover
            | Threat::RestartEmpty
            | Threat::ClockOne
            | Threat::ClockMajority
            | Threat::OneDown
            | Threat::MajorityDown
            | Threat::Eviction
            | Threat::ForeignDelete
    );
    if of_servers && !asks_servers {
        return Err(Inapplicable::NoServer);
    }
    match threat {
        Threat::ReEntry | Threat::PauseAfterCheck | Threat::LateRelease if !has_lock => Err(Inapplicable::NoLock),
        Threat::Failover if matches!(plan.kind.needs, Needs::IndependentRedis { .. }) => Err(Inapplicable::NoReplicas),
        Threat::Failover | Threat::RestartEmpty if !is_redis => Err(Inapplicable::Durable),
        Threat::Eviction | Threat::ForeignDelete if !is_redis => Err(Inapplicable::NoRedisKeys),
        Threat::OneDown if is_cluster => Err(Inapplicable::Cluster),
        Threat::MajorityDown if is_alone => Err(Inapplicable::SingleServer),
        _ => Ok(()),
    }
}

/// Returns fault durations that end before the lease expires, during the next holder's work, and after it.
pub(super) fn lengths(shield: Span) -> [Span; 3] {
    let two_thirds = Span(shield.0 / 3 * 2);
    [two_thirds, shield + Span::from_millis(500), shield + two_thirds]
}

/// Returns a clock jump that is large enough to expire a fresh lease.
pub(super) fn leap(ttl: Span) -> Span {
    ttl + Span(ttl.0 / 3)
}

fn crashes() -> Kinds {
    let crash = |restart| vec![FaultKind::Crash { client: STRUCK, restart }];
    vec![crash(None), crash(Some(Span::from_secs(1)))]
}

fn pauses(lengths: &[Span]) -> Kinds {
    let pause = |length: &Span| vec![FaultKind::Pause { client: STRUCK, task: false, length: Some(*length) }];
    lengths.iter().map(pause).collect()
}

fn message(leg: Leg, trouble: Trouble) -> FaultKind {
    FaultKind::Message { client: STRUCK, leg, trouble }
}

fn cut(node: NodeId, length: Option<Span>) -> FaultKind {
    FaultKind::Cut { from: Machine::Client(STRUCK), to: Machine::Node(node), length }
}

fn step(machine: Machine, by: i64) -> FaultKind {
    FaultKind::Step { machine, by }
}

/// Restarts each node separately, and then all nodes together as in a power failure.
fn restarts(nodes: &[NodeId]) -> Kinds {
    let down = |node: &NodeId| FaultKind::Down { node: *node, restart: Some(RESTART), data_kept: Some(false) };
    let each = nodes.iter().map(|node| vec![down(node)]);
    let all = nodes.iter().map(down).collect();
    each.chain((nodes.len() > 1).then_some(all)).collect()
}

/// Takes all of `nodes` down together, once temporarily and once permanently.
fn outages(nodes: &[NodeId]) -> Kinds {
    let down = |node: &NodeId, restart| FaultKind::Down { node: *node, restart, data_kept: Some(true) };
    [Some(OUTAGE), None].map(|restart| nodes.iter().map(|node| down(node, restart)).collect()).to_vec()
}

fn majority(nodes: &[NodeId]) -> &[NodeId] {
    &nodes[..(nodes.len() / 2 + 1).min(nodes.len())]
}

/// Returns the keys that the baseline run writes.
fn keys(stage: &Stage) -> BTreeSet<Arc<str>> {
    let key = |what: &What| match what {
        What::Key { key, .. } => Some(key.clone()),
        _ => None,
    };
    stage.calm.events.iter().filter_map(|event| key(&event.what)).collect()
}

fn signed(span: Span) -> i64 {
    span.0 as i64
}
//@ Placements Injections, placements injections, tried coverage, Kinds FaultSets, lasting with_duration, placed expand, lengths durations, leap clock_jump, concerns check_applicable, placed.moments all_points, place point, places points, wanted predicate, asks_servers uses_servers, is_alone is_single_server, of_servers is_server_fault, shield blocking_time, cut partition, everywhere_deleted delete_on_all_nodes, leg direction, trouble fault, step jump, steps jumps
//@ threat failure_mode, stage baseline, length duration, what kind
