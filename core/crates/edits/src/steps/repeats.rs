//! Keeps a client from doing what another has already done.

use locklab_history::{CellId, ClientStep, UpdateOptions};
use locklab_scenario::{ClientSettings, Scenario};

use super::queries::{base_read, filled_cache, is_claim, is_lock, stores_result, transaction_around};

/// Makes the client read its job under the lock and skip it if it is done. Records the job if no step does.
///
/// `lock, call, unlock` becomes `lock, read, call, write, unlock`.
pub(crate) fn look_again(client: &mut ClientSettings, scenario: &Scenario) {
    let Some(job) = scenario.job_of(client) else { return };
    let own = client.cell;
    let cell = (job != own || scenario.resources.len() > 1).then_some(job);
    let steps = &mut client.steps;
    let Some(first_effect) = steps.iter().position(|step| step.is_effect()) else { return };
    if !steps.iter().any(|step| stores_result(step) && step.cell(own) == Some(job)) {
        let Some(last_effect) = steps.iter().rposition(|step| step.is_effect()) else { return };
        let further_work = steps[last_effect + 1..].iter().take_while(|it| matches!(it, ClientStep::Work(_))).count();
        steps.insert(last_effect + further_work + 1, ClientStep::Write { cell, options: UpdateOptions::NONE });
    }
    let entry = steps[..first_effect].iter().rposition(is_lock).map_or(0, |lock| lock + 1);
    if !steps[entry..first_effect].iter().any(|step| step.is_read() && step.cell(own) == Some(job)) {
        steps.insert(entry, ClientStep::Read { cell, for_update: false });
    }
    client.skip_if_done = true;
}

/// Makes a client that fills a cache read it again under the lock.
///
/// `read, 1s, lock, write, unlock` becomes `read, lock, read, 1s, write, unlock`.
pub(crate) fn read_cache_again(client: &mut ClientSettings, scenario: &Scenario) {
    let Some(cache) = filled_cache(client, scenario) else { return };
    let Some(fill) = client.steps.iter().position(|step| step.is_update() && step.cell(client.cell) == Some(cache))
    else {
        return;
    };
    let Some(look) = base_read(client, fill) else { return };
    let Some(lock) = client.steps[..fill].iter().rposition(is_lock) else { return };
    if look < lock {
        // The lock saves only the work that follows it.
        client.steps[look + 1..=lock].rotate_right(1);
        client.steps.insert(look + 2, client.steps[look]);
    }
}

/// Makes a client commit a claim of its job before it starts on a call, or on work that is itself the job.
///
/// `read, 1s, call, write` becomes `read, claim, 1s, call, write`, and `1s` becomes `claim, 1s, write`.
///
/// A rollback would undo the claim, so it comes before any transaction. `is_lock_transaction` says if the lock is one.
pub(crate) fn claim_first(client: &mut ClientSettings, job: CellId, scenario: &Scenario, is_lock_transaction: bool) {
    let cell = (job != client.cell || scenario.resources.len() > 1).then_some(job);
    let is_timed = client.does_work(&scenario.resources);
    let steps = &mut client.steps;
    if let Some(last_work) = steps.iter().rposition(|step| is_timed && matches!(step, ClientStep::Work(_))) {
        steps.insert(last_work + 1, ClientStep::Write { cell, options: UpdateOptions::NONE });
    } else if !steps.iter().any(|step| step.is_call()) || steps.iter().any(is_claim) {
        return;
    }
    let before_effects = steps.iter().take_while(|step| !step.is_effect()).count();
    let entry =
        steps[..before_effects].iter().rposition(|step| is_lock(step) || step.is_read()).map_or(0, |last| last + 1);
    let entry = steps[..entry].iter().position(|step| is_lock_transaction && is_lock(step)).unwrap_or(entry);
    let entry = transaction_around(steps, entry).map_or(entry, |(begin, _)| begin);
    steps.insert(entry, ClientStep::Claim { cell });
}

/// Removes the client's claim. Among several resources some step must name the job, so a read may take its place.
pub(crate) fn remove_claim(client: &mut ClientSettings, scenario: &Scenario) {
    let Some(claim) = client.steps.iter().position(is_claim) else { return };
    let cell = client.steps.remove(claim).named_cell();
    if scenario.resources.len() > 1 && client.steps.iter().all(|step| step.named_cell() != cell) {
        client.steps.insert(claim, ClientStep::Read { cell, for_update: false });
    }
}
