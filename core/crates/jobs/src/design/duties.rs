//! The "Still to do" and "Not modelled" parts of a design review.
//!
//! An `entry` is one reviewed system: the user's lock and guard, or an alternative. A `finding` is its result under one
//! [`Condition`]: no fault, the faults in the user's file, or a standard failure mode such as a failover.
//! A system `is_job` if its resource is a job that must run once.

use locklab_compare::design::{Condition, DesignChange, ReviewedSystem};
use locklab_compare::{CellResult, CellVerdict, FailureMode, Protection};
use locklab_history::ClientStep;
use locklab_i18n::{Text, tr};
use locklab_scenario::{DuplicateCost, ResourceStore};
use locklab_worker::Reaction;

use super::wording::{duplicate_cost, list, title};

/// Returns what the team must do for the recommended system to work as tested, most important first.
pub(super) fn duties(entry: &ReviewedSystem) -> Vec<Text> {
    let system = &entry.system;
    // Whether any run is counted in a field of `CellResult`, such as `rejected` (the guard rejected a write).
    let any_run = |count: fn(&CellResult) -> u32| entry.findings.iter().any(|it| count(&it.result) > 0);
    let duplicate_corrupts = duplicate_cost(system) == DuplicateCost::CorruptsData;
    let mut duties = Vec::new();
    if !system.is_job() && system.writers().any(|client| client.on_resource_timeout == Reaction::Retry) {
        duties.push(tr!(
            "Give each update an idempotency key: a write that timed out may have been applied, and these runs do not \
             count applying it again as corruption."
        ));
    }
    if any_run(|result| result.corrupted) && duplicate_corrupts {
        duties
            .push(tr!("Ask for an idempotency key or a conditional write; until then, detect and repair duplicates."));
    }
    if any_run(|result| result.rejected) {
        duties.extend(rejected_write_duty(entry));
    }
    if system.has_step(ClientStep::Call) && duplicate_corrupts {
        duties.push(tr!("No guard covers a `call`: send an idempotency key if the other system accepts one."));
    }
    if entry.runnable().is_some_and(|measured| measured.is_lease_too_short()) {
        duties.push(tr!("Lengthen or renew the lease: until then, clients overlap without any fault."));
    }
    if system.changes.iter().any(|change| matches!(change, DesignChange::SkipIfDone)) {
        duties.push(tr!("Check under the lock whether the job is done, and record it before the unlock."));
    }
    if system.changes.iter().any(|change| matches!(change, DesignChange::Ttl(_))) {
        duties.push(tr!("Expect a crashed holder to block the others for up to {ttl}.", ttl = system.ttl()));
    }
    if system.is_job() && entry.finding(Condition::NoFault).is_some_and(|finding| finding.result.rejected > 0) {
        duties.push(tr!("Skip a job that is done (`skip_if_done`), or its work is repeated even without a fault."));
    }
    if system.protection() == Protection::Fencing {
        duties
            .push(tr!("Have the resource record the token on reads too: a check on writes alone can lose an update."));
    }
    if system.protection() != Protection::Nothing {
        duties.push(tr!("Use {guard} in every writer of this data.", guard = system.protection().title()));
    }
    // If a holder whose work hangs blocks the others for longer than the TTL, the lease does not free the lock.
    let hang = entry.finding(Condition::Mode(FailureMode::PauseWork));
    if hang.is_some_and(|finding| finding.result.unavailable > 0 && finding.result.longest_wait > system.ttl()) {
        duties.push(tr!("Put a time limit on the work, because a task that hangs keeps the lock."));
    }
    if system.is_job() && any_run(|result| result.unavailable) && duplicate_corrupts {
        duties.push(tr!("Alert on a job that did not run."));
    }
    duties
}

/// Says how to handle a write that the guard rejects, unless the clients already do.
fn rejected_write_duty(entry: &ReviewedSystem) -> Option<Text> {
    let system = &entry.system;
    let is_retried = system.writers().all(|client| client.on_write_rejected == Reaction::Retry);
    match system.protection() {
        _ if system.is_job() => Some(tr!(
            "Commit the job's effects together with its guarded write: the work before it can still run twice."
        )),
        Protection::Fencing => Some(tr!("Retry a rejected write with a new lock, or that update is never made.")),
        _ if is_retried => None,
        _ => {
            Some(tr!("Retry a rejected write from the read, but not one that timed out, which may have been applied."))
        }
    }
}

/// Returns the limits of the review of a system, as clauses, most important first.
pub(super) fn not_modelled(entry: &ReviewedSystem) -> Vec<Text> {
    let scenario = &entry.system.scenario;
    let untested = entry.findings.iter().filter_map(|finding| match &finding.result.verdict {
        verdict @ CellVerdict::NotTested { .. } => {
            Some(tr!("{mode} ({reason})", mode = title(finding.condition), reason = verdict.reason()?))
        }
        _ => None,
    });
    let untested = list(untested);
    let mut limits = if untested.english().is_empty() { Vec::new() } else { vec![untested] };
    limits.push(tr!("several faults at once (see `locklab explore`)"));
    limits.push(tr!("bugs in your code and libraries (see `locklab race`)"));
    limits.push(match scenario.resource.stored_in {
        ResourceStore::Redis => tr!("a loss of the data that no later update runs into"),
        ResourceStore::Separate | ResourceStore::Database => tr!("failures of the data store itself"),
    });
    if scenario.clients.iter().any(|client| client.process.is_some() || client.runs > 1) {
        limits.push(tr!("threads and repeated runs, except in your scenario as written"));
    }
    if let Some(measured) = entry.runnable() {
        limits.extend(
            measured.work_limit.map(|limit| tr!("faults in work beyond {limit}, which only repeats itself", limit)),
        );
        limits.extend(measured.assumed_timeout().map(|timeout| {
            tr!("a request that hangs forever: with a lost or late message, clients gave up after {timeout}", timeout)
        }));
    }
    limits
}
