//! Two clients of a system as the workload of the failure modes.
//!
//! A scenario shows one arrival time for each client, and a verdict must not depend on that. So each kind of writer is
//! paired with each kind that it competes with, including its own. One is the *holder*, which suffers the faults. The
//! other is the *rival*, which stands for every other request: it tries again after a refusal, and arrives early, at
//! the same instant, and just before the holder's update lands. A *stagger* is the time from the holder's start to
//! the rival's, and each [`Variant`] of the workload has its own.

use locklab_history::time::{Span, Time};
use locklab_history::{ClientStep, EventKind, Guard, History, Operation, ResourceKind};
use locklab_locks::LockSpec;
use locklab_scenario::{ClientSettings, ResourceStore, Scenario, Topology};
use locklab_simulator::planner::Fraction;
use locklab_worker::Reaction;

use super::System;
use super::role::{Role, free_name, scenario_with};
use super::system::work;
use crate::baseline::Baseline;
use crate::outcome::{FAULTY_CLIENT, Goal, HEALTHY_CLIENT, RunOutcome, Severity};
use crate::setup::{Load, MAX_TIMEOUT, Setup, Variant};
use crate::standard_scenario::{LIVENESS_TIMEOUT, split_vote};
use crate::timing::RETRY_DELAY;
use crate::workload::FIRST_START;
use crate::{FailureMode, Timing};

/// The time by which the rival's read precedes the holder's update or release.
const HEAD_START: Span = Span::from_millis(1);

/// The time, in TTLs, that a run allows for the longest fault and for the lease that it may leave behind.
const TIME_FOR_FAULTS: Fraction = Fraction::times(8);

/// The request timeout, in TTLs, of clients that have none. It outlasts the lease, which is the worse case.
const ASSUMED_TIMEOUT: Fraction = Fraction::times(2);

/// The minimum of that timeout, which keeps it well above normal latency.
const LEAST_ASSUMED_TIMEOUT: Span = Span::from_secs(1);

/// The time from the moment that a master counts as failed until its replica surely serves clients.
const PROMOTION: Span = Span::from_secs(5);

/// The index of a copy of the rival, which some runs have.
const THIRD_CLIENT: usize = 2;

/// The most attempts that a waiting rival makes in one run.
const MAX_ATTEMPTS: u64 = 300;

/// A holder and a rival, with the system's servers, lock and resource.
#[derive(Clone, Debug)]
pub(crate) struct Pairing {
    /// The scenario of the two clients, without faults. They are not scheduled yet.
    scenario: Scenario,
    pub timing: Timing,
    pub goal: Goal,
    /// The time from the holder's start to its last update.
    holder_update: Span,
    /// The time from the rival's start to the read on which it bases its update, if the lock is free.
    rival_read: Span,
    /// Time added to a run for the scenario's own faults, whose durations do not depend on the TTL.
    extra_time: Span,
}

impl Pairing {
    /// Pairs two roles. `alone` has the history of each without the other, and `ttl` is the scale of the faults.
    pub(super) fn new(system: &System, roles: [&Role; 2], alone: [&History; 2], ttl: Span) -> Pairing {
        let [holder_effects, rival_effects] = alone.map(effects);
        // The rival's read is the request before its first update, or the update itself if nothing precedes it.
        let first_update = rival_effects.iter().position(|(_, operation)| *operation != Operation::Read);
        let rival_read = rival_effects.get(first_update.unwrap_or(0).saturating_sub(1));
        let holder_update = holder_effects.iter().rfind(|(_, operation)| *operation != Operation::Read);
        Pairing {
            scenario: scenario_with(system, &roles),
            timing: Timing::of_system(ttl, work(&roles[0].client)),
            goal: Goal::AnyUpdate,
            extra_time: Span::ZERO,
            holder_update: holder_update.map_or(Span::ZERO, |(time, _)| *time),
            rival_read: rival_read.map_or(Span::ZERO, |(time, _)| *time),
        }
    }

    /// Returns the pairing with runs that are long enough for faults that take this time.
    pub(super) fn with_time_for(&self, extra_time: Span) -> Pairing {
        Pairing { extra_time, ..self.clone() }
    }

    /// Returns the pairing with a rival that tries again where the scenario's client would give up.
    pub(super) fn with_persistent_rival(&self) -> Pairing {
        let mut pairing = self.clone();
        let resource = &self.scenario.resource;
        let is_needed_once = matches!(resource.kind, ResourceKind::Job | ResourceKind::Stock)
            || resource.guard == Some(Guard::StateMachine);
        let rival = &mut pairing.scenario.clients[usize::from(HEALTHY_CLIENT.0)];
        if rival.on_acquire_failure != Reaction::Stop {
            return pairing;
        }
        rival.on_acquire_failure = Reaction::Retry;
        // If only one update can or should succeed, the goal stays `AnyUpdate`.
        if !is_needed_once {
            pairing.goal = Goal::RivalUpdate;
            if matches!(resource.guard, Some(Guard::Version | Guard::Timestamp)) {
                rival.on_write_rejected = Reaction::Retry;
            }
        }
        pairing
    }

    /// Returns the stagger at which the rival reads just before `event`, a time since the holder's start.
    fn stagger_before(&self, event: Span) -> Span {
        event - self.rival_read - HEAD_START
    }

    /// Returns the stagger at which the rival reads just before the holder's update.
    fn late_stagger(&self) -> Span {
        self.stagger_before(self.holder_update)
    }

    /// Returns the variants for a failure mode. `soon` is the one in which the rival starts just after the holder.
    pub fn variants(&self, setup: &Setup, soon: Variant) -> Vec<Variant> {
        use FailureMode::{DelayRelease, DelayRequest, DropReply, Duplicate, LongWork, PartitionSilent};
        let failure_mode = setup.cell.failure_mode;
        // No real request waits forever. Without a timeout, a lost reply would leave every renewed lock stuck.
        let can_hang = matches!(failure_mode, DropReply | DelayRequest | DelayRelease | PartitionSilent);
        let timeout = (can_hang && self.scenario.lock.timeout.is_none()).then(|| self.assumed_timeout());
        // Starting together matters if the clients can split a quorum's vote, and the fault then takes a vote away.
        let is_quorum = matches!(self.scenario.topology_for(setup.lock()), Topology::Independent { nodes: 2.. });
        let mut staggers = match failure_mode {
            // The rival never starts, so only the duplicate can cause a second update.
            Duplicate => vec![self.time_limit()],
            DelayRelease => vec![soon.stagger],
            LongWork => vec![soon.stagger, self.late_stagger(), Span::ZERO],
            _ if is_quorum && failure_mode.changes_server() => vec![soon.stagger, self.late_stagger(), Span::ZERO],
            _ => vec![soon.stagger, self.late_stagger()],
        };
        // Only a client that comes after the servers have recovered finds out that they forgot an update.
        if self.scenario.resource.stored_in == ResourceStore::Redis
            && matches!(failure_mode, FailureMode::Failover | FailureMode::CrashDataLoss)
        {
            staggers.push(self.holder_update + self.failover_time() + setup.timing.ttl());
        }
        staggers.into_iter().map(|stagger| Variant { stagger, timeout, ..soon }).collect()
    }

    fn assumed_timeout(&self) -> Span {
        ASSUMED_TIMEOUT.of(self.timing.ttl()).max(LEAST_ASSUMED_TIMEOUT).min(MAX_TIMEOUT)
    }

    /// Returns the time that the servers need to replace a failed master by themselves, or zero if they do not.
    pub fn failover_time(&self) -> Span {
        let replication = self.scenario.servers.topology.as_ref().map(Topology::replication);
        replication.filter(|replication| replication.is_automatic()).map_or(Span::ZERO, |it| it.down_after + PROMOTION)
    }

    /// Returns the time limit of a run, which lets every client work twice.
    fn time_limit(&self) -> Span {
        let once = self.scenario.clients.iter().map(work).fold(self.failover_time(), |total, work| total + work);
        let timeout = self.scenario.lock.timeout.unwrap_or(self.assumed_timeout());
        FIRST_START + once + once + timeout + self.extra_time + TIME_FOR_FAULTS.of(self.timing.ttl())
    }

    /// Returns the fault-free scenario of a variant.
    pub fn scenario(&self, setup: &Setup, Variant { stagger, timeout, .. }: Variant) -> Scenario {
        let mut scenario = self.scenario.clone();
        let ttl = self.timing.ttl();
        let start = Time::START + setup.first_start();
        // Before a failover, the holder connects at the usual time and then idles.
        if setup.first_start() > FIRST_START {
            let holder = &mut scenario.clients[usize::from(FAULTY_CLIENT.0)];
            holder.steps.insert(0, ClientStep::Work(setup.first_start() - FIRST_START));
        }
        scenario.clients[usize::from(HEALTHY_CLIENT.0)].starts = start + stagger;
        // The third client takes a lock that a late release has freed, or a quorum after the rival has split the vote.
        if stagger == Span::ZERO || setup.cell.failure_mode == FailureMode::DelayRelease {
            let (name, starts) = (free_name(&scenario, [], "third"), start + self.late_stagger());
            scenario.add_client(ClientSettings {
                name,
                starts,
                ..scenario.clients[usize::from(HEALTHY_CLIENT.0)].clone()
            });
        }
        if let (Topology::Independent { nodes }, Span::ZERO) = (scenario.topology_for(setup.lock()), stagger) {
            split_vote(&mut scenario, nodes);
        }
        if let Some(timeout) = timeout {
            add_timeout(&mut scenario, setup.lock(), timeout);
        }
        // Limit how often the rival polls, so that a long run stays within the step limit.
        let least_retry = RETRY_DELAY.of(ttl).max(Span::from_millis(self.time_limit().as_millis() / MAX_ATTEMPTS));
        scenario.lock.retry = scenario.lock.retry.max(least_retry).min(MAX_TIMEOUT);
        scenario.lock.backoff = Span::ZERO;
        scenario.time_limit = Some(Time::START + self.time_limit());
        let longest_stall = self.failover_time() + scenario.lock.timeout.unwrap_or_default();
        scenario.liveness_timeout = Some(LIVENESS_TIMEOUT.of(ttl) + longest_stall + scenario.lock.retry);
        scenario
    }
}

impl Baseline<'_> {
    /// If the fault in `run` delayed the holder's update, returns the scenario with a rival that starts late enough to
    /// read just before that update. For `DelayRelease`, the holder's release takes the place of its update.
    pub(super) fn with_later_rival(&self, run: &RunOutcome) -> Option<Scenario> {
        let Load::System(pairing) = self.setup.load else { return None };
        let is_release = self.setup.cell.failure_mode == FailureMode::DelayRelease;
        let moment = if is_release { run.last_release } else { run.last_update }?;
        let start = Time::START + self.setup.first_start();
        let stagger = pairing.stagger_before(moment.since(start));
        let is_first_variant = self.variant == self.setup.variants()[0];
        // Rerunning one variant is enough, and only if no damage was done yet and no variant starts this late.
        if !is_first_variant || run.severity == Severity::Corrupted || stagger <= pairing.late_stagger() {
            return None;
        }
        let mut scenario = self.scenario.clone();
        scenario.clients[usize::from(HEALTHY_CLIENT.0)].starts = start + stagger;
        if is_release {
            scenario.clients[THIRD_CLIENT].starts = moment + HEAD_START;
        }
        Some(scenario)
    }
}

/// Gives the clients a request timeout, but keeps a Redis client's own read timeout, which it would otherwise replace.
fn add_timeout(scenario: &mut Scenario, lock: &LockSpec, timeout: Span) {
    let read_timeout = scenario.lock.connection_policy(lock).read_timeout;
    scenario.lock.timeout = Some(timeout);
    scenario.lock.connection.has_explicit_timeout = true;
    if read_timeout.is_some() {
        scenario.lock.connection.read_timeout = Some(read_timeout);
    }
}

/// Returns the requests that the resource processed, with their times since the client's start.
fn effects(history: &History) -> Vec<(Span, Operation)> {
    let effects = history.events.iter().filter_map(|event| match &event.kind {
        EventKind::Effect(effect) => Some((event.at.since(Time::START + FIRST_START), effect.operation)),
        _ => None,
    });
    effects.collect()
}
