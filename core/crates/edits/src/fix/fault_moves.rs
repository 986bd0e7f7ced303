//! Moves a fault to the nearest step, if an edit has removed the command at which it struck.
//!
//! A script in place of `GET` and `DEL` has no `A.received GET`. The pause then comes at `A.release-executed`.

use locklab_history::wire::ClientId;
use locklab_history::{EventKind, History, Phase};
use locklab_scenario::{FaultTime, Milestone, Trigger};

use super::CheckedSimulation;
use crate::Design;

/// Moves the faults of `design` that no longer strike as they did `before` its edits, and returns its run.
pub(super) fn follow_removed_commands(design: &mut Design, before: &CheckedSimulation) -> Option<CheckedSimulation> {
    loop {
        let run = CheckedSimulation::new(design, &design.scenario)?;
        let missed = &run.ineffective_faults() - &before.ineffective_faults();
        let nearer = |index: usize| Some((index, nearest(&design.scenario.faults[index].at, &before.history)?));
        let Some((index, at)) = missed.into_iter().find_map(nearer) else { return Some(run) };
        design.scenario.faults[index].at = at;
    }
}

/// Returns the operation that had the command in the run `before`, or else the previous occurrence.
fn nearest(at: &FaultTime, before: &History) -> Option<FaultTime> {
    let (client, command, is_sending) = match &at.trigger {
        Trigger::Sent { client, command } => (Some(*client), command, true),
        Trigger::Received { client, command } => (Some(*client), command, false),
        Trigger::Executed { client, command, .. } => (*client, command, false),
        Trigger::Start | Trigger::Client { .. } => {
            return (at.occurrence > 1).then(|| FaultTime { occurrence: at.occurrence - 1, ..at.clone() });
        }
    };
    let (client, phase) = senders(before, client, command).nth(at.occurrence as usize - 1)?;
    let [sent, executed] = match phase {
        Phase::Acquire => [Milestone::AcquireSent, Milestone::AcquireExecuted],
        Phase::Renew => [Milestone::RenewSent, Milestone::RenewExecuted],
        Phase::Release => [Milestone::ReleaseSent, Milestone::ReleaseExecuted],
        _ => return None,
    };
    Some(FaultTime::milestone(client, if is_sending { sent } else { executed }).plus(at.delay))
}

fn senders(run: &History, sender: Option<ClientId>, name: &str) -> impl Iterator<Item = (ClientId, Phase)> {
    run.events.iter().filter_map(move |event| match &event.kind {
        EventKind::Sent { client, phase, command, .. } => (sender.is_none_or(|it| it == *client)
            && command.name().eq_ignore_ascii_case(name))
        .then_some((*client, *phase)),
        _ => None,
    })
}
