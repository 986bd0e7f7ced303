//! The edits to the lock keys of a design.

use locklab_history::ClientStep;
use locklab_history::time::Span;
use locklab_history::wire::LockId;
use locklab_scenario::{ClientSettings, KeyTemplate, LockSettings, Placeholder, Scenario};

use super::deadlock::{Nesting, cycles, gates, is_named_after};
use super::steps::{acquired_key, held_before, is_plain_write, order_locks};

/// Renames each key that fails to keep apart two requests for the data that relies on it.
///
/// `user:{client}` around a stock becomes `lock:{stock}`. Around two resources that have no common parent, it becomes
/// the one key `lock`.
pub(super) fn name_after_data(scenario: &mut Scenario) {
    for index in 0..scenario.lock.keys.len() {
        let id = LockId(index as u8);
        let users =
            Vec::from_iter(scenario.clients.iter().filter(|it| matches!(it.locks[..], [(key, _)] if key == id)));
        let protects_all = |key: &KeyTemplate| users.iter().all(|client| protects(key, client, scenario));
        if protects_all(&scenario.lock.keys[index]) {
            continue;
        }
        let key = keys_of_data(scenario).find(protects_all);
        let key = key.unwrap_or_else(|| KeyTemplate::literal(LockSettings::DEFAULT_KEY));
        match scenario.lock.keys.iter().position(|known| *known == key) {
            None => scenario.lock.keys[index] = key,
            Some(known) => {
                let slots = scenario.clients.iter_mut().filter(|it| it.locks.len() == 1).flat_map(|it| &mut it.locks);
                slots.filter(|(key, _)| *key == id).for_each(|(key, _)| *key = LockId(known as u8));
            }
        }
    }
}

/// Names the one key of a new lock after the data, if that keeps the requests apart.
pub(super) fn narrow(scenario: &mut Scenario) {
    let protects_all = |key: &KeyTemplate| scenario.clients.iter().all(|client| protects(key, client, scenario));
    let key = keys_of_data(scenario).find(protects_all);
    if let (Some(key), [only]) = (key, &mut scenario.lock.keys[..]) {
        *only = key;
    }
}

fn keys_of_data(scenario: &Scenario) -> impl Iterator<Item = KeyTemplate> {
    let cells = scenario.cells().map(|(name, _)| Placeholder::Cell(name.clone())).chain([Placeholder::OwnCell]);
    cells.map(KeyTemplate::named_after)
}

/// Makes all requests take their locks in one order.
///
/// No order of steps does that for `lock:{payer}` and `lock:{payee}`, because a transfer back swaps the two keys. The
/// client then takes them together, and sorts them.
pub(super) fn take_in_one_order(scenario: &mut Scenario) {
    if has_lock_cycle(scenario) {
        scenario.clients.iter_mut().for_each(order_locks);
    }
    let old = scenario.clone();
    for client in scenario.clients.iter_mut().filter(|client| waits(client)) {
        for index in 0..client.steps.len() {
            let ClientStep::Lock { slot, .. } = client.steps[index] else { continue };
            let inner = client.locks[usize::from(slot)].0;
            let mut held = held_before(client, index).into_iter();
            let Some((outer, _)) =
                held.rfind(|(at, outer)| can_be_swapped([*outer, inner], [*at, index], client, &old))
            else {
                continue;
            };
            scenario.lock.sorts_keys = true;
            if client.steps[outer..index].iter().any(|step| step.is_request()) {
                client.steps[outer + 1..=index].rotate_right(1);
            }
        }
    }
}

/// A client that gives up on a busy lock is never part of a deadlock.
fn waits(client: &ClientSettings) -> bool {
    client.wait != Some(Span::ZERO) || client.on_acquire_failure.is_retry()
}

/// Returns whether the clients that wait for locks can each hold a key that the next one wants.
pub fn has_lock_cycle(scenario: &Scenario) -> bool {
    let mut nestings = Vec::new();
    let expanded = scenario.with_expanded_keys();
    for (written, sorted) in scenario.clients.iter().zip(&expanded.clients).filter(|(client, _)| waits(client)) {
        let client = &written.clone().with_steps(sorted.steps.iter().copied());
        for index in 0..client.steps.len() {
            let held = held_before(client, index);
            let Some(inner) = acquired_key(client, index).filter(|key| held.iter().all(|(_, it)| it != key)) else {
                continue;
            };
            nestings.extend(held.into_iter().map(|(at, outer)| Nesting {
                outer: scenario.key_of(outer, client),
                inner: scenario.key_of(inner, client),
                gates: gates(client, [at, index], scenario),
            }));
        }
    }
    // Nobody else has a client's own key.
    nestings.retain(|nesting| !nesting.inner.has(&Placeholder::Client));
    !cycles(nestings, scenario, |key| scenario.cells_named_in(key).collect()).is_empty()
}

/// Returns whether a client shares `key` with every request that shares data for which it relies on the lock.
fn protects(key: &KeyTemplate, client: &ClientSettings, scenario: &Scenario) -> bool {
    let key = key.with_own_cell(scenario.cell(client.cell).map_or("", |(name, _)| name));
    let writes = (0..client.steps.len()).filter(|index| is_plain_write(client, *index));
    let written = writes.filter_map(|index| client.steps[index].cell(client.cell));
    let job = scenario.job_of(client);
    // A store's own check comes too late for a call that precedes it.
    let after_call = client.steps.iter().skip_while(|step| !step.is_call()).filter(|step| step.is_update());
    let written = written.chain(after_call.filter_map(|step| step.cell(client.cell)));
    let mut relying = written.chain(client.does_work(&scenario.resources).then_some(client.cell)).chain(job);
    relying.all(|cell| match scenario.with_parents(cell) {
        // Requests for one job are one operation, with the same cells.
        shared if job.is_some_and(|job| shared.contains(&job)) => !key.has(&Placeholder::Client),
        shared => is_named_after(&key, &shared, scenario),
    })
}

/// Returns whether another request can take two keys of a client in the opposite order. They must be the same but for
/// the choice among the cells of one resource, and no key that the client holds around those `steps` is common to
/// both.
fn can_be_swapped(keys: [LockId; 2], steps: [usize; 2], client: &ClientSettings, scenario: &Scenario) -> bool {
    let [outer, inner] = keys.map(|key| scenario.key_of(key, client));
    let with_first_cells = |key: &KeyTemplate| {
        key.replace(|placeholder| {
            let cell = scenario.cells_named_in(&placeholder.clone().into()).next()?;
            Some(Placeholder::Cell(scenario.resources[scenario.resource_index(cell)].cells[0].clone()).into())
        })
    };
    let shared =
        |key: &KeyTemplate| Vec::from_iter(scenario.cells_named_in(key).flat_map(|cell| scenario.with_parents(cell)));
    let is_common =
        |gate: &KeyTemplate| [&outer, &inner].iter().all(|key| is_named_after(gate, &shared(key), scenario));
    outer != inner
        && with_first_cells(&outer) == with_first_cells(&inner)
        && !gates(client, steps, scenario).iter().any(is_common)
}
