//! An unused lease in words. They depend on what its holder did, and only their end on the client that it kept out.

use locklab_history::time::{Rounded, Span};
use locklab_history::{EndReason, EventKind, Header, History, LeaveReason};
use locklab_i18n::{Text, tr};

use super::Finding;
use crate::setback_tracker::Tracker;
use crate::{Absence, Blockage, LockWait, Property, Report, Setback, UnusedLease, Violation, WaitOutcome};

/// Returns a line such as "Lock left behind: A finished without unlocking, and B waited 9 s".
pub(super) fn describe_blockage(report: &Report, history: &History, run: &Tracker, blockage: Blockage) -> Finding {
    let lease = blockage.lease;
    let label = match report.violation_by(&lease) {
        Some(violation) if violation.property == Property::NoDeadlock => tr!("Lock stuck"),
        _ if lease.absence == Absence::Hangs => tr!("Holder stalled"),
        _ => tr!("Lock left behind"),
    };
    let cost = count_runs(report, history, run, &blockage).unwrap_or_else(|| describe_wait(&blockage, history));
    Finding { label, clause: tr!("{cause}, and {cost}", cause = describe_holder(&lease, &history.header), cost) }
}

/// Returns the test for whether the line of `blockage` names or counts the request that failed at an obstacle.
pub(super) fn covers(
    report: &Report,
    history: &History,
    run: &Tracker,
    blockage: Blockage,
) -> impl Fn(&Violation) -> bool {
    let (wait, counts_runs) = (blockage.wait, count_runs(report, history, run, &blockage).is_some());
    move |obstacle| {
        // With a queue, the obstacle can be a later attempt of that client.
        let is_named = obstacle.clients == [wait.client] && wait.outcome != WaitOutcome::Granted;
        obstacle.lock.is_some() && (is_named || counts_runs)
    }
}

/// Says how many runs the lease has cost, if that says more than one client's wait.
fn count_runs(report: &Report, history: &History, run: &Tracker, blockage: &Blockage) -> Option<Text> {
    if blockage.lease.absence != Absence::Hangs && has_cost_runs(report, &blockage.wait) {
        return Some(report.missed_runs(history));
    }
    let Setback::Skipped { skipped, total, is_lock_unused: true, .. } = run.skipped()? else { return None };
    let skipped = skipped - run.count_skips_behind_others(&blockage.lease);
    (skipped >= 2).then(|| {
        tr!("{skipped} of {total} runs was skipped" | "{skipped} of {total} runs were skipped", skipped, total)
    })
}

/// Returns whether the client did not get the lock, and has missed a run of its job.
pub(super) fn has_cost_runs(report: &Report, wait: &LockWait) -> bool {
    let accounting = &report.accounting;
    let mut missed = accounting.operations.iter().filter(|run| accounting.missed.binary_search(&run.id).is_ok());
    wait.outcome != WaitOutcome::Granted && missed.any(|run| run.clients.contains(&wait.client))
}

/// Says what became of the holder.
pub(super) fn describe_holder(lease: &UnusedLease, header: &Header) -> Text {
    let name = header.client_name(lease.holder);
    let has_unlocked = lease.exit == Some(LeaveReason::Releasing);
    match lease.absence {
        Absence::Finished if has_unlocked && lease.is_ended_by_holder => {
            tr!("{name}'s unlock arrived late", name)
        }
        Absence::Finished if has_unlocked && lease.length().is_none() && lease.lateness.is_some() => {
            tr!("{name}'s unlock had not arrived", name)
        }
        Absence::Finished if has_unlocked => tr!("{name}'s unlock did not free the lock", name),
        Absence::Finished => tr!("{name} finished without unlocking", name),
        Absence::GaveUp if lease.exit.is_some() => tr!("{name} gave the lock up as lost without releasing it", name),
        Absence::GaveUp => tr!("{name}'s failed acquire left the lock taken", name),
        Absence::Died if lease.is_granted_after_crash => tr!("the lock went to {name} after its crash", name),
        Absence::Died => tr!("{name} crashed while holding the lock", name),
        Absence::Hangs if lease.is_in_inner_unlock => {
            tr!("{name} kept the lock while it waited for an inner unlock", name)
        }
        Absence::Hangs if lease.length().is_none() => tr!("{name} hung while holding the lock", name),
        Absence::Hangs => tr!("{name} was paused while holding the lock", name),
    }
}

fn describe_wait(Blockage { lease, wait }: &Blockage, history: &History) -> Text {
    let header = &history.header;
    let name = match wait.client == lease.holder {
        true => tr!("its own next request"),
        false => Text::same(header.client_name(wait.client)),
    };
    let time = Rounded(wait.waited).span();
    let is_try_lock = header.clients.get(usize::from(wait.client.0)).is_some_and(|it| it.wait == Some(Span::ZERO));
    match wait.outcome {
        WaitOutcome::Granted => tr!("{name} waited {time}", name, time),
        WaitOutcome::Refused if is_try_lock || time == Span::ZERO => tr!("{name} was turned away", name),
        WaitOutcome::Refused | WaitOutcome::Failed => tr!("{name} gave up waiting after {time}", name, time),
        WaitOutcome::Interrupted => tr!("{name} waited {time} in vain", name, time),
        WaitOutcome::Open if history.events[wait.end].kind == EventKind::End(EndReason::Idle) => {
            tr!("{name} will wait forever", name)
        }
        WaitOutcome::Open => tr!("{name} was still waiting after {time}", name, time),
    }
}
