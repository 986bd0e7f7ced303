//! Groups, reorders and retries a client's updates and calls.

use std::collections::BTreeSet;

use locklab_application::Reaction;
use locklab_history::ClientStep;
use locklab_scenario::{ClientSettings, Scenario};

use super::queries::{base_read, is_in_database, is_plain_write, stores_result, transaction_around};

/// Puts the client's updates of the database into one transaction, if there are several. A transaction that has only
/// some of them grows. A claim stays outside, because a rollback must not undo it.
///
/// `begin, atomic a, commit, atomic b` becomes `begin, atomic a, atomic b, commit`.
pub(crate) fn add_transaction(client: &mut ClientSettings, scenario: &Scenario, attempts: u32) {
    let steps = &client.steps;
    let updates = (0..steps.len())
        .filter(|index| stores_result(&steps[*index]) && is_in_database(client, steps[*index], scenario));
    let spans: Vec<_> = updates.map(|index| transaction_around(steps, index).unwrap_or((index, index))).collect();
    // To take from one row and give it back later is a semaphore, which a transaction would turn into a mutex.
    let rows = BTreeSet::from_iter(steps.iter().filter(|step| stores_result(step)).map(|step| step.cell(client.cell)));
    if let [(first, end), .., (_, last)] = spans[..]
        && end < last
        && rows.len() > 1
    {
        let mut body = steps[first..=last].to_vec();
        body.retain(|step| !matches!(step, ClientStep::Begin | ClientStep::Commit));
        client.steps.splice(first..=last, [&[ClientStep::Begin], &body[..], &[ClientStep::Commit]].concat());
        // The database may now pick the client as the victim of a deadlock.
        retry_rejected_writes(client, scenario, attempts);
    }
}

/// Makes each read behind a plain write of a row lock that row, in a transaction with the write.
///
/// `read, 1s, write` becomes `begin, read for-update, 1s, write, commit`.
pub(crate) fn read_for_update(client: &mut ClientSettings, scenario: &Scenario) {
    let is_write = |index: &usize| {
        let step = client.steps[*index];
        is_plain_write(client, *index)
            && is_in_database(client, step, scenario)
            && !matches!(step, ClientStep::Insert { .. })
    };
    let writes = (0..client.steps.len()).filter(is_write);
    let pairs = Vec::from_iter(writes.filter_map(|write| Some((base_read(client, write)?, write))));
    let (Some(first), Some((_, last))) = (pairs.iter().map(|(read, _)| *read).min(), pairs.last()) else { return };
    let steps = &mut client.steps;
    for (read, _) in &pairs {
        steps[*read] = ClientStep::Read { cell: steps[*read].named_cell(), for_update: true };
    }
    if !steps.contains(&ClientStep::Begin) {
        steps.insert(last + 1, ClientStep::Commit);
        steps.insert(first, ClientStep::Begin);
    }
}

/// Gives the client at least this many attempts for a write. A retry that the file does not limit stays as it is.
pub(crate) fn retry_rejected_writes(client: &mut ClientSettings, scenario: &Scenario, attempts: u32) {
    // A retry would do a job again, unless the read tells the client to skip it.
    let can_retry = client.skip_if_done || scenario.job_of(client).is_none();
    if client.on_write_rejected.is_retry() {
        client.write_attempts = client.write_attempts.map(|own| own.max(attempts));
    } else if can_retry {
        (client.on_write_rejected, client.write_attempts) = (Reaction::Retry, Some(attempts));
    }
}

/// Moves the calls, with the work that leads to them, before the first update.
///
/// `read, write, 1s, call` becomes `read, 1s, call, write`.
pub(crate) fn call_first(steps: &mut [ClientStep]) {
    let Some(first) = steps.iter().position(stores_result) else { return };
    let Some(last) = steps.iter().rposition(|step| step.is_call()) else { return };
    if first < last {
        steps[first..=last].sort_by_key(|step| !matches!(step, ClientStep::Call(_) | ClientStep::Work(_)));
    }
}

/// Moves the calls after the last update that does not depend on them, and its commit. The record of a job says that
/// its calls were made, so they stay before that.
///
/// `call, begin, atomic, commit` becomes `begin, atomic, commit, call`.
pub(crate) fn call_last(client: &mut ClientSettings, scenario: &Scenario) {
    let (job, own) = (scenario.job_of(client), client.cell);
    let steps = &mut client.steps;
    let dependent = steps
        .iter()
        .position(|step| step.options().stores_call_result || (stores_result(step) && step.cell(own) == job));
    let Some(last) = steps[..dependent.unwrap_or(steps.len())]
        .iter()
        .rposition(|step| stores_result(step) || *step == ClientStep::Commit)
    else {
        return;
    };
    for index in (0..last).rev() {
        if steps[index].is_call() {
            steps[index..=last].rotate_left(1);
        }
    }
}
