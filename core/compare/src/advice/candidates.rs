//! Derives the candidate mechanisms and their requirements from a [`Situation`].

use locklab_locks::{LockCategory, LockSpec, ServerRequirement};

use super::{Check, Impact, Server, Situation, Task};
use crate::{FailureMode, Mechanism, Protection};

/// The candidate locks for a single Redis, simplest first.
const REDIS_LOCKS: [&str; 3] = ["token-lua", "watchdog", "fenced"];

/// A failure mode that the recommended mechanism must tolerate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Requirement {
    pub failure_mode: FailureMode,
    /// Whether mutual exclusion must hold too, and not only data safety.
    pub is_strict: bool,
}

pub(super) fn requirements(situation: &Situation) -> Vec<Requirement> {
    // A deadlock is unacceptable even if duplicate work is cheap.
    let mut failure_modes = vec![FailureMode::CrashHolding, FailureMode::CrashMidCall, FailureMode::LongWork];
    if situation.impact >= Impact::DataCorruption {
        failure_modes.extend([
            FailureMode::Pause,
            FailureMode::PauseAfterCheck,
            FailureMode::DelayRequest,
            FailureMode::DropReply,
        ]);
    }
    // Each required failure mode is also required in combination with long work, where that combination exists.
    let with_long_work = situation.failure_modes().filter(|mode| matches!(mode, FailureMode::LongWorkAnd(_)));
    failure_modes.extend(with_long_work.filter(|mode| failure_modes.contains(&mode.base())).collect::<Vec<_>>());
    if situation.task == Task::Once {
        failure_modes.push(FailureMode::Duplicate);
    }
    let requirements = failure_modes.into_iter().map(|failure_mode| Requirement { failure_mode, is_strict: false });
    // A pause defeats mutual exclusion with any lease, so mutual exclusion is required only under server failures.
    let server_failures =
        [FailureMode::Failover, FailureMode::CrashDataLoss, FailureMode::ClockServer, FailureMode::ClockMajority];
    let server_failures = server_failures.into_iter().filter(|_| situation.impact == Impact::FinancialLoss);
    requirements.chain(server_failures.map(|failure_mode| Requirement { failure_mode, is_strict: true })).collect()
}

/// Returns the candidates in order of preference: lock-free mechanisms, then locks on the available servers.
pub(super) fn candidates(situation: &Situation) -> Vec<Mechanism<'static>> {
    let mut candidates = lock_free(situation);
    let locks = available_locks(situation);
    // If correctness is at stake, prefer a lock together with a guard (a check at the resource).
    if situation.impact > Impact::WastedWork {
        candidates.extend(locks.iter().filter_map(|lock| with_guard(lock, situation.check)));
    }
    candidates.extend(locks.into_iter().map(|lock| Mechanism { lock, protection: Protection::Nothing }));
    if candidates.is_empty() {
        candidates.extend(mechanism("none", Protection::Nothing));
    }
    candidates
}

fn lock_free(situation: &Situation) -> Vec<Mechanism<'static>> {
    let supports_conditions = situation.check >= Check::ConditionalWrite;
    let has = |server| situation.servers.contains(&server);
    let script = has(Server::Redis).then_some(Protection::Script);
    let condition = supports_conditions.then_some(Protection::Atomic);
    let version = supports_conditions.then_some(Protection::Version);
    let protections: Vec<Protection> = match situation.task {
        // Prefer updating the counter in place: a copy in Redis can be rolled back by a failover.
        Task::Counter => condition.into_iter().chain(version).chain(script).collect(),
        Task::Once => supports_conditions.then_some(Protection::UniqueKey).into_iter().collect(),
        // Fencing needs a lock to issue tokens, but a version check does not.
        Task::Update if situation.impact > Impact::WastedWork => version.into_iter().collect(),
        Task::Update | Task::MultiResource | Task::Job => Vec::new(),
    };
    protections.into_iter().filter_map(|protection| mechanism("none", protection)).collect()
}

/// Returns the locks that run on the available servers, in order of preference.
fn available_locks(situation: &Situation) -> Vec<&'static LockSpec> {
    let is_available = |lock: &&LockSpec| situation.servers.iter().any(|server| server.satisfies(lock.requires));
    let redis_locks = REDIS_LOCKS.iter().filter_map(|name| locklab_locks::lookup(name));
    let other_locks = locklab_locks::all_specs().iter().filter(|lock| {
        lock.category == LockCategory::Algorithm
            && lock.guarantees.exclusion
            && lock.requires != ServerRequirement::Redis
    });
    let all: Vec<&LockSpec> = match situation.task {
        // For a scheduled job, a Kubernetes Lease needs no additional infrastructure.
        Task::Job => other_locks
            .clone()
            .filter(|lock| lock.requires == ServerRequirement::Kubernetes)
            .chain(redis_locks)
            .chain(other_locks.filter(|lock| lock.requires != ServerRequirement::Kubernetes))
            .collect(),
        _ => redis_locks.chain(other_locks).collect(),
    };
    all.into_iter().filter(is_available).collect()
}

/// Combines a lock with the strongest guard that both the lock and the resource support.
fn with_guard(lock: &'static LockSpec, check: Check) -> Option<Mechanism<'static>> {
    let protection = match check {
        Check::None => return None,
        Check::FencingToken if lock.guarantees.fencing => Protection::Fencing,
        Check::FencingToken | Check::ConditionalWrite => Protection::Version,
    };
    Some(Mechanism { lock, protection })
}

fn mechanism(lock: &str, protection: Protection) -> Option<Mechanism<'static>> {
    locklab_locks::lookup(lock).map(|lock| Mechanism { lock, protection })
}
