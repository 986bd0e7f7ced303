//! The "Still to do" and "Not modelled" parts of a design review.
//!
//! An `entry` is one reviewed system: the user's lock and guard, or an alternative. A `finding` is its result under one
//! [`Condition`]: no fault, the faults in the user's file, or a standard failure mode such as a failover.
//! A system `is_job` if its resource is a job that must run once.

use locklab_compare::design::{Condition, DesignChange, ReviewedSystem, can_repeat};
use locklab_compare::{CellVerdict, FailureMode, Protection};
use locklab_history::ClientStep;
use locklab_i18n::{Text, tr};
use locklab_scenario::DuplicateCost;
use locklab_worker::Reaction;

use super::wording::{any_run, guard_title, list, title};

/// Returns what the team must do for the recommended system to work as tested, most important first.
pub(super) fn duties(entry: &ReviewedSystem) -> Vec<Text> {
    let system = &entry.system;
    let duplicate_corrupts = system.duplicate_cost() == DuplicateCost::CorruptsData;
    let mut duties = Vec::new();
    let resources = system.updated_resources();
    if any_run(entry, |result| result.half_done) {
        duties.push(tr!(
            "Make an operation's updates in one transaction, or redeliver it with idempotency keys, and review that \
             design: this review adds no steps or keys."
        ));
    }
    if any_run(entry, |result| result.corrupted) && duplicate_corrupts {
        let repeats_updates = system.writers().any(|client| can_repeat(client) && client.cells().next().is_some());
        if repeats_updates && resources.iter().any(|resource| !resource.idempotency_key) {
            duties.push(tr!("Give each update an idempotency key: a write that is repeated may have been applied."));
        }
        if system.scenario.has_step(ClientStep::Call) && !system.scenario.third_party.idempotency_key {
            duties.push(tr!("No guard covers a `call`: send an idempotency key if the other system accepts one."));
        }
        duties.push(tr!("Detect and repair lost and duplicate updates, which this design does not rule out."));
    }
    if any_run(entry, |result| result.rejected) {
        duties.extend(rejected_write_duty(entry));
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
    if system.protections().contains(&Protection::Fencing) {
        duties
            .push(tr!("Have the resource record the token on reads too: a check on writes alone can lose an update."));
    }
    if system.protection() != Protection::Nothing {
        duties.push(tr!("Use {guard} in every writer of this data.", guard = guard_title(system)));
    }
    // If a holder whose work hangs blocks the others for longer than the TTL, the lease does not free the lock.
    let hang = entry.finding(Condition::Mode(FailureMode::PauseWork));
    if hang.is_some_and(|finding| finding.result.unavailable > 0 && finding.result.longest_wait > system.ttl()) {
        duties.push(tr!("Put a time limit on the work, because a task that hangs keeps the lock."));
    }
    if system.is_job() && any_run(entry, |result| result.unavailable) && duplicate_corrupts {
        duties.push(tr!("Alert on a job that did not run."));
    }
    duties
}

/// Says how to handle a write that the guard rejects, unless the clients already do.
fn rejected_write_duty(entry: &ReviewedSystem) -> Option<Text> {
    let system = &entry.system;
    let is_retried = system.writers().all(|client| client.on_write_rejected == Reaction::Retry);
    match system.protection() {
        _ if system.is_job() && system.scenario.third_party.idempotency_key => None,
        _ if system.is_job() => Some(tr!(
            "Commit the job's effects together with its guarded write: the work before it can still run twice."
        )),
        Protection::Fencing => Some(tr!("Retry a rejected write with a new lock, or that update is never made.")),
        _ if is_retried => None,
        _ if system.scenario.has_step(ClientStep::Begin) => Some(tr!("Retry a rejected write in a new transaction.")),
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
    if scenario.resources.iter().any(|resource| !scenario.is_colocated(resource.stored_in, &entry.system.lock)) {
        limits.push(tr!("failures of the data store itself"));
    }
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
