//! Widens a critical section. It moves or removes only `lock` and `unlock`, and the other steps keep their order.

use locklab_history::ClientStep;
use locklab_scenario::{ClientSettings, Scenario};

use super::queries::{
    base_read, held_before, is_in_database, is_lock, is_plain_write, is_unlock, locked_row, transaction_around,
};

/// A step that belongs inside the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MisplacedStep {
    /// The `begin` of a transaction that takes its snapshot before the lock, or a row that others lock after it.
    Begin,
    /// A read before the lock, on which a write depends.
    Read,
    /// A write after the unlock.
    Write,
    /// The commit of a write, after the unlock.
    Commit,
    /// Work that must not overlap, after the unlock.
    Work,
}

/// Widens the critical section so that it has the step.
pub(crate) fn move_inside(client: &mut ClientSettings, misplaced: MisplacedStep, scenario: &Scenario) {
    if misplaced == MisplacedStep::Read {
        join_sections(client);
        lock_before_read(client);
    }
    let Some(lock) = client.steps.iter().position(is_lock) else { return };
    match find(misplaced, client, lock, scenario) {
        Some(step) if step < lock => lock_earlier(&mut client.steps, lock, step),
        Some(step) => unlock_later(&mut client.steps, step),
        None => {}
    }
}

/// Returns whether the client updates any data after its last unlock.
pub(crate) fn updates_after_unlock(client: &ClientSettings) -> bool {
    let mut last_steps = client.steps.iter().rev().take_while(|step| !is_unlock(step));
    last_steps.any(|step| step.is_effect() && step.cell(client.cell).is_some())
}

/// Returns the index of the step that belongs inside the lock. `lock` is the index of the client's first `lock`.
fn find(misplaced: MisplacedStep, client: &ClientSettings, lock: usize, scenario: &Scenario) -> Option<usize> {
    let steps = &client.steps;
    let mut writes = (lock..steps.len()).filter(|index| is_plain_write(client, *index));
    match misplaced {
        MisplacedStep::Read => writes.filter_map(|write| base_read(client, write)).min().filter(|read| *read < lock),
        MisplacedStep::Write => writes.next_back(),
        MisplacedStep::Work => {
            let last_work = steps.iter().rposition(|step| matches!(step, ClientStep::Work(_)));
            last_work.filter(|_| client.does_work(&scenario.resources))
        }
        MisplacedStep::Commit => {
            // Another client may rely on the lock to see an update that needs no lock itself.
            let is_relied_on = |update: &usize| {
                let cell = steps[*update].cell(client.cell);
                let relies = |other: &ClientSettings| {
                    (0..other.steps.len())
                        .any(|it| is_plain_write(other, it) && other.steps[it].cell(other.cell) == cell)
                };
                steps[*update].is_update() && scenario.clients.iter().any(relies)
            };
            let updates = (lock..steps.len()).filter(is_relied_on);
            let in_database = updates.filter(|update| is_in_database(client, steps[*update], scenario));
            let (_, commit) = in_database.filter_map(|write| transaction_around(steps, write)).next_back()?;
            Some(commit)
        }
        MisplacedStep::Begin => {
            let (begin, _) = transaction_around(steps, lock)?;
            let has_snapshots = scenario.has_snapshots();
            let has_read =
                steps[begin..lock].iter().any(|step| step.is_read() && is_in_database(client, *step, scenario));
            // In PostgreSQL, the statement that waits for a lock takes the snapshot too.
            let may_wait_in_snapshot = has_snapshots && !scenario.uses_mysql();
            let writes_from_old_snapshot =
                may_wait_in_snapshot || (has_snapshots && has_read && writes.next().is_some());
            let mut lockers = scenario.clients.iter().filter(|other| other.steps.iter().any(is_lock));
            let can_deadlock =
                locks_row_first(client, scenario) && lockers.any(|other| !locks_row_first(other, scenario));
            (writes_from_old_snapshot || can_deadlock).then_some(begin)
        }
    }
}

/// Moves the first locks before a step: `read, lock a, lock b` becomes `lock a, lock b, read`.
fn lock_earlier(steps: &mut [ClientStep], first_lock: usize, step: usize) {
    let locks = steps[first_lock..].iter().take_while(|step| is_lock(step)).count();
    steps[step..first_lock + locks].rotate_right(locks);
}

/// Moves the last unlocks after a step: `unlock b, unlock a, write` becomes `write, unlock b, unlock a`.
fn unlock_later(steps: &mut [ClientStep], step: usize) {
    let Some(last_unlock) = steps.iter().rposition(is_unlock).filter(|unlock| *unlock < step) else { return };
    let unlocks = steps[..=last_unlock].iter().rev().take_while(|step| is_unlock(step)).count();
    steps[last_unlock + 1 - unlocks..=step].rotate_left(unlocks);
}

/// Keeps each lock that is released and taken again between a read and its write.
///
/// `lock, read, unlock, 1s, lock, write, unlock` becomes `lock, read, 1s, write, unlock`.
fn join_sections(client: &mut ClientSettings) {
    while let Some((unlock, lock)) = first_gap(client) {
        client.steps.remove(lock);
        client.steps.remove(unlock);
    }
}

/// Returns the indices of an `unlock` and of the next `lock` of its key, between a read and its write.
fn first_gap(client: &ClientSettings) -> Option<(usize, usize)> {
    let steps = &client.steps;
    (0..steps.len()).filter(|index| is_plain_write(client, *index)).find_map(|write| {
        let unlock = (base_read(client, write)?..write).find(|index| is_unlock(&steps[*index]))?;
        let lock =
            (unlock..write).find(|index| is_lock(&steps[*index]) && steps[*index].slot() == steps[unlock].slot())?;
        Some((unlock, lock))
    })
}

/// Takes the lock of a write before its read, if the read is under another lock that is released in between.
///
/// `lock a, read, unlock a, lock b, write` becomes `lock a, lock b, read, unlock a, write`.
fn lock_before_read(client: &mut ClientSettings) {
    let mut writes = (0..client.steps.len()).filter(|index| is_plain_write(client, *index));
    let late_lock = writes.find_map(|write| {
        let read = base_read(client, write)?;
        let (lock, _) = *held_before(client, write).first()?;
        (read < lock && !held_before(client, read).is_empty()).then_some((read, lock))
    });
    if let Some((read, lock)) = late_lock {
        client.steps[read..=lock].rotate_right(1);
    }
}

/// Returns whether the client holds a row while it waits for its first lock.
fn locks_row_first(client: &ClientSettings, scenario: &Scenario) -> bool {
    let Some(lock) = client.steps.iter().position(is_lock) else { return false };
    transaction_around(&client.steps, lock)
        .is_some_and(|(begin, _)| (begin..lock).any(|index| locked_row(client, index, scenario).is_some()))
}
