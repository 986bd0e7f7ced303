//! The edits to the lock keys of a system.

use locklab_history::wire::LockId;
use locklab_history::{CellId, ClientStep};
use locklab_scenario::{ClientSettings, KeyTemplate, LockSettings, Placeholder, Scenario};

use super::program::{has_lock_cycle, held_before, is_plain_write, order_locks};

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
        let cells = scenario.cells().map(|(name, _)| Placeholder::Cell(name.clone())).chain([Placeholder::OwnCell]);
        let key = cells.map(KeyTemplate::named_after).find(protects_all);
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

/// Makes all requests take their locks in one order.
///
/// No order of steps does that for `lock:{payer}` and `lock:{payee}`, because a transfer back swaps the two keys. The
/// client then takes them together, and sorts them.
pub(super) fn take_in_one_order(scenario: &mut Scenario) {
    if has_lock_cycle(&scenario.with_expanded_keys()) {
        scenario.clients.iter_mut().for_each(order_locks);
    }
    let old = scenario.clone();
    for client in &mut scenario.clients {
        for index in 0..client.steps.len() {
            let ClientStep::Lock { slot, .. } = client.steps[index] else { continue };
            let inner = client.locks[usize::from(slot)].0;
            let mut held = held_before(client, index).into_iter();
            let Some((outer, _)) = held.rfind(|(_, outer)| can_be_swapped([*outer, inner], client, &old)) else {
                continue;
            };
            scenario.lock.sorts_keys = true;
            if client.steps[outer..index].iter().any(|step| step.is_request()) {
                client.steps[outer + 1..=index].rotate_right(1);
            }
        }
    }
}

/// Returns whether a client shares `key` with every request that shares data for which it relies on the lock.
fn protects(key: &KeyTemplate, client: &ClientSettings, scenario: &Scenario) -> bool {
    let writes = (0..client.steps.len()).filter(|index| is_plain_write(client, *index));
    let written = writes.filter_map(|index| client.steps[index].cell(client.cell));
    let job = scenario.job_of(client);
    let mut relying = written.chain(client.does_work(&scenario.resources).then_some(client.cell)).chain(job);
    relying.all(|cell| {
        let shared = scenario.with_parents(cell);
        // Requests for one job are one operation, with the same cells.
        let is_one_operation = job.is_some_and(|job| shared.contains(&job));
        let names_shared_cells = scenario.cells_in_key(key, client).all(|named| shared.contains(&named));
        !key.has(&Placeholder::Client)
            && (is_one_operation || (names_shared_cells && !key.has(&Placeholder::Operation)))
    })
}

/// Returns whether two different keys of a client are the same but for the choice among the cells of one resource.
fn can_be_swapped(keys: [LockId; 2], client: &ClientSettings, scenario: &Scenario) -> bool {
    let first_of_resource = |cell: CellId| scenario.resources[scenario.resource_index(cell)].cells[0].clone();
    let [one, other] = keys.map(|key| {
        scenario.lock.keys[usize::from(key.0)].replace(|placeholder| {
            let cell = scenario.cells_in_key(&placeholder.clone().into(), client).next()?;
            Some(Placeholder::Cell(first_of_resource(cell)).into())
        })
    });
    keys[0] != keys[1] && one == other
}
