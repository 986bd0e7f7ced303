//! Derives the candidate mechanisms and their requirements from a [`Situation`].

use super::{Check, Server, Situation, Stakes, Task};
use crate::compare::{Means, Mechanism, Threat};
use crate::locks::{self, Kind, Needs, Standing};
use crate::time::Span;

/// The candidate locks for a single Redis, simplest first.
const ON_REDIS: [&str; 3] = ["token-lua", "watchdog", "fenced"];

/// Work up to this duration is assumed to fit in any reasonable lease.
const SHORT: Span = Span::from_secs(1);

/// A failure mode that the recommended mechanism must tolerate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Demand {
    pub threat: Threat,
    /// Whether mutual exclusion must hold too, and not only data safety.
    pub is_strict: bool,
}

pub(super) fn demands(situation: &Situation) -> Vec<Demand> {
    // A deadlock is unacceptable even if duplicate work is cheap.
    let mut threats = vec![Threat::CrashHolding, Threat::CrashBetween];
    if may_outlast_a_lease(situation) {
        threats.push(Threat::LongWork);
    }
    if situation.stakes >= Stakes::Harm {
        threats.extend([Threat::Pause, Threat::PauseAfterCheck, Threat::LateRequest, Threat::LostReply]);
    }
    if situation.task == Task::Once {
        threats.push(Threat::Duplicate);
    }
    let demands = threats.into_iter().map(|threat| Demand { threat, is_strict: false });
    // A pause defeats mutual exclusion with any lease, so only server failures are held to the strict standard.
    let of_servers = [Threat::Failover, Threat::RestartEmpty, Threat::ClockOne, Threat::ClockMajority];
    let of_servers = of_servers.into_iter().filter(|_| situation.stakes == Stakes::Money);
    demands.chain(of_servers.map(|threat| Demand { threat, is_strict: true })).collect()
}

pub(super) fn may_outlast_a_lease(situation: &Situation) -> bool {
    situation.work.is_none_or(|work| work > SHORT)
}

/// Returns the candidates in order of preference: lock-free mechanisms, then locks on the available servers.
pub(super) fn candidates(situation: &Situation) -> Vec<Mechanism> {
    let mut candidates = without_lock(situation);
    let locks = hosted(situation);
    // If correctness is at stake, prefer a lock that is backed by a guard.
    if situation.stakes > Stakes::Waste {
        candidates.extend(locks.iter().filter_map(|lock| checked(lock, situation.check)));
    }
    candidates.extend(locks.into_iter().map(|lock| Mechanism { lock, means: Means::Nothing }));
    if candidates.is_empty() {
        candidates.extend(named("none", Means::Nothing));
    }
    candidates
}

fn without_lock(situation: &Situation) -> Vec<Mechanism> {
    let checks = situation.check >= Check::Condition;
    let has = |server| situation.servers.contains(&server);
    let script = (has(Server::Redis)).then_some(Means::Script);
    let condition = checks.then_some(Means::Atomic);
    let version = checks.then_some(Means::Version);
    let means: Vec<Means> = match situation.task {
        // Prefer updating the counter in place: a copy in Redis can be rolled back by a failover.
        Task::Counter => condition.into_iter().chain(version).chain(script).collect(),
        Task::Once => checks.then_some(Means::UniqueKey).into_iter().collect(),
        // Fencing needs a lock to issue tokens, but a version check does not.
        Task::Update if situation.stakes > Stakes::Waste => version.into_iter().collect(),
        Task::Update | Task::Several | Task::Job => Vec::new(),
    };
    means.into_iter().filter_map(|means| named("none", means)).collect()
}

/// Returns the locks that run on the available servers, in order of preference.
fn hosted(situation: &Situation) -> Vec<&'static Kind> {
    let there = |kind: &&Kind| situation.servers.iter().any(|server| server.hosts(kind.needs));
    let on_redis = ON_REDIS.iter().filter_map(|name| locks::find(name).ok());
    let elsewhere = locks::kinds()
        .iter()
        .filter(|kind| kind.standing == Standing::Mechanism && kind.promises.exclusion && kind.needs != Needs::Redis);
    let all: Vec<&Kind> = match situation.task {
        // For a scheduled job, a Kubernetes Lease needs no additional infrastructure.
        Task::Job => elsewhere
            .clone()
            .filter(|kind| kind.needs == Needs::Kubernetes)
            .chain(on_redis)
            .chain(elsewhere.filter(|kind| kind.needs != Needs::Kubernetes))
            .collect(),
        _ => on_redis.chain(elsewhere).collect(),
    };
    all.into_iter().filter(there).collect()
}

/// Combines a lock with the strongest guard that both the lock and the resource support.
fn checked(lock: &'static Kind, check: Check) -> Option<Mechanism> {
    let means = match check {
        Check::Nothing => return None,
        Check::Token if lock.promises.fencing => Means::Fencing,
        Check::Token | Check::Condition => Means::Version,
    };
    Some(Mechanism { lock, means })
}

fn named(lock: &str, means: Means) -> Option<Mechanism> {
    locks::find(lock).ok().map(|lock| Mechanism { lock, means })
}
//@ ON_REDIS REDIS_LOCKS, SHORT SHORT_WORK, Demand Requirement, demands requirements, of_servers server_failures, without_lock lock_free, hosted available_locks, there is_available, elsewhere other_locks, checked with_guard, named mechanism, checks supports_conditions
//@ threat failure_mode, threats failure_modes, means protection
