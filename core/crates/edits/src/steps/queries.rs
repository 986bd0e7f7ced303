//! Questions about a client's steps.

use locklab_history::wire::LockId;
use locklab_history::{CellId, ClientStep, Ending};
use locklab_scenario::{ClientSettings, ResourceStore, Scenario};

/// Returns whether this is an `unlock` step that runs if nothing fails.
pub fn is_unlock(step: &ClientStep) -> bool {
    step.unlocks_after(Ending::Normal)
}

pub(crate) fn is_lock(step: &ClientStep) -> bool {
    matches!(step, ClientStep::Lock { .. })
}

pub(crate) fn is_claim(step: &ClientStep) -> bool {
    matches!(step, ClientStep::Claim { .. })
}

/// Returns whether the step is an update other than a claim.
pub(super) fn stores_result(step: &ClientStep) -> bool {
    step.is_update() && !is_claim(step)
}

/// Returns the row that the step with this index locks.
pub(crate) fn locked_row(client: &ClientSettings, index: usize, scenario: &Scenario) -> Option<CellId> {
    let step = client.steps[index];
    let locks = matches!(
        step,
        ClientStep::Write { .. } | ClientStep::Atomic { .. } | ClientStep::Read { for_update: true, .. }
    );
    step.cell(client.cell).filter(|_| locks && is_in_database(client, step, scenario))
}

pub(super) fn filled_cache(client: &ClientSettings, scenario: &Scenario) -> Option<CellId> {
    let mut updated = client.steps.iter().filter(|step| step.is_update()).filter_map(|step| step.cell(client.cell));
    updated.find(|cell| scenario.cell(*cell).is_some_and(|(_, resource)| resource.kind.is_filled_on_miss()))
}

pub(super) fn is_in_database(client: &ClientSettings, step: ClientStep, scenario: &Scenario) -> bool {
    let cell = step.cell(client.cell).and_then(|cell| scenario.cell(cell));
    cell.is_some_and(|(_, resource)| resource.stored_in == ResourceStore::Database)
}

/// Returns whether the step is an update that relies on the lock: a write that no row lock protects, or an update
/// whose limit only the client has checked.
pub(crate) fn is_plain_write(client: &ClientSettings, index: usize) -> bool {
    let locks_row = |read: usize| {
        matches!(client.steps[read], ClientStep::Read { for_update: true, .. })
            && transaction_around(&client.steps, read).is_some()
    };
    match client.steps[index] {
        // The claim keeps the others away from the record of a job.
        write
            if client.steps[..index]
                .iter()
                .any(|it| is_claim(it) && it.cell(client.cell) == write.cell(client.cell)) =>
        {
            false
        }
        ClientStep::Write { .. } => !base_read(client, index).is_some_and(locks_row),
        ClientStep::Atomic { is_checked: false, .. } => base_read(client, index).is_some_and(|read| !locks_row(read)),
        ClientStep::Insert { is_checked, .. } => is_checked || base_read(client, index).is_some(),
        _ => false,
    }
}

/// Returns the index of the read from which a write is computed.
pub(crate) fn base_read(client: &ClientSettings, write: usize) -> Option<usize> {
    let cell = client.steps[write].cell(client.cell);
    client.steps[..write].iter().rposition(|step| step.is_read() && step.cell(client.cell) == cell)
}

/// Returns the indices of the `begin` and the `commit` that enclose a step.
pub(crate) fn transaction_around(steps: &[ClientStep], index: usize) -> Option<(usize, usize)> {
    let begin = steps[..index].iter().rposition(|step| *step == ClientStep::Begin)?;
    let commit = begin + steps[begin..].iter().position(|step| *step == ClientStep::Commit)?;
    (commit > index).then_some((begin, commit))
}

pub(crate) fn acquired_key(client: &ClientSettings, index: usize) -> Option<LockId> {
    let ClientStep::Lock { slot, .. } = client.steps[index] else { return None };
    Some(client.locks[usize::from(slot)].0)
}

/// Returns the locks that the client holds before a step, as pairs of the `lock` step's index and its key.
pub(crate) fn held_before(client: &ClientSettings, end: usize) -> Vec<(usize, LockId)> {
    let mut held: Vec<(usize, LockId)> = Vec::new();
    for (index, step) in client.steps[..end].iter().enumerate() {
        held.extend(acquired_key(client, index).map(|key| (index, key)));
        if is_unlock(step)
            && let Some(released) = held.iter().rposition(|(lock, _)| client.steps[*lock].slot() == step.slot())
        {
            held.remove(released);
        }
    }
    held
}

/// Returns whether a step follows a plain read in its transaction. In MySQL, that read has fixed the snapshot.
pub fn has_snapshot(steps: &[ClientStep], index: usize) -> bool {
    let earlier = transaction_around(steps, index).map_or(&[][..], |(begin, _)| &steps[begin..index]);
    earlier.iter().any(|step| matches!(step, ClientStep::Read { for_update: false, .. }))
}
