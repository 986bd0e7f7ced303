//! The rules of a client's `steps`.

use locklab_history::{CellId, ClientStep, UnlockOn};
use locklab_i18n::{Text, tr};

use super::limits::{MAX_LOCKS, MAX_STEPS};
use super::update::DataStep;
use crate::config::{Place, Problem};
use crate::resources::cells;
use crate::{ResourceSettings, ResourceStore};

/// Checks the number of steps.
pub(crate) fn count(steps: usize) -> Option<Problem> {
    if (1..=MAX_STEPS).contains(&steps) {
        return None;
    }
    let allowed = tr!("steps" => "1 to {max}", max = MAX_STEPS.to_string());
    Some(Problem::at_key("steps", tr!("invalid number of steps")).allowed(allowed))
}

/// Checks the number of slots, each of which is a lock with a mode.
pub(crate) fn lock_count(slots: usize) -> Option<Problem> {
    (slots > MAX_LOCKS).then(|| {
        Problem::at_key("steps", tr!("too many different locks")).allowed(tr!(
            "at most {max}; a lock used in both shared and exclusive mode counts twice",
            max = MAX_LOCKS.to_string()
        ))
    })
}

/// Checks that `step` can follow the `earlier` steps, and suits its resource. `own` is the client's cell.
pub(crate) fn step(
    earlier: &[ClientStep],
    step: ClientStep,
    own: CellId,
    resources: &[ResourceSettings],
) -> Option<Problem> {
    let problem = match step {
        ClientStep::Lock { .. } | ClientStep::Work(_) | ClientStep::Call(_) => None,
        ClientStep::Extend { slot, .. } | ClientStep::Unlock { slot, .. } | ClientStep::Check { slot }
            if is_held(earlier, slot) =>
        {
            None
        }
        ClientStep::Extend { .. } => Some(missing_lock(tr!("\"extend\" without a matching \"lock\""))),
        ClientStep::Unlock { on, .. } if on != UnlockOn::Always && earlier.iter().any(is_conditional_unlock) => {
            let problem = Problem::new(tr!("\"unlock\" without a matching \"lock\""));
            Some(problem.hint(tr!("a plain \"unlock\" runs both after success and after an error")))
        }
        ClientStep::Unlock { .. } => Some(missing_lock(tr!("\"unlock\" without a matching \"lock\""))),
        ClientStep::Check { .. } => Some(missing_lock(tr!("\"check\" without a matching \"lock\""))),
        ClientStep::Read { .. }
        | ClientStep::Write { .. }
        | ClientStep::Atomic { .. }
        | ClientStep::Insert { .. }
        | ClientStep::Claim { .. } => data_step(earlier, step, own, resources),
        ClientStep::Begin => database_for_transaction(resources).or_else(|| begin(earlier)),
        ClientStep::Commit => commit(earlier),
    };
    problem.map(|problem| problem.at(Place::Item("steps", earlier.len())))
}

/// Checks that there is a database in which to run a transaction.
pub(crate) fn database_for_transaction(resources: &[ResourceSettings]) -> Option<Problem> {
    let has_database = resources.iter().any(|resource| resource.stored_in == ResourceStore::Database);
    (!has_database).then(|| missing_database(tr!("a transaction requires a resource in a database")))
}

/// Checks that the last `begin` has its `commit`.
pub(super) fn ends_outside_transaction(steps: &[ClientStep]) -> Option<Problem> {
    let place = Place::Item("steps", open_transaction(steps)?);
    Some(Problem::new(tr!("\"begin\" without a matching \"commit\"")).at(place).hint(tr!("put \"commit\" after it")))
}

pub(super) fn amount_without_ledger() -> Problem {
    Problem::at_key("amount", tr!("`amount` requires a ledger resource"))
        .hint(tr!("set `kind = \"ledger\"` in [resource]"))
}

fn is_held(earlier: &[ClientStep], slot: u8) -> bool {
    let of_slot = earlier.iter().filter(|step| step.slot() == Some(slot));
    let locks = of_slot.clone().filter(|step| matches!(step, ClientStep::Lock { .. })).count();
    let unlocks = of_slot.filter(|step| matches!(step, ClientStep::Unlock { .. })).count();
    locks > unlocks
}

fn is_conditional_unlock(step: &ClientStep) -> bool {
    matches!(step, ClientStep::Unlock { on: UnlockOn::Success | UnlockOn::Error, .. })
}

fn missing_lock(message: Text) -> Problem {
    Problem::new(message).hint(tr!("put \"lock\" before it"))
}

fn data_step(earlier: &[ClientStep], step: ClientStep, own: CellId, resources: &[ResourceSettings]) -> Option<Problem> {
    let cell = step.cell(own)?;
    let (_, resource) = cells(resources).nth(cell.0.into())?;
    if step.amount().is_some() && !resource.kind.takes_amount() {
        return Some(amount_without_ledger());
    }
    if matches!(step, ClientStep::Read { for_update: true, .. }) && resource.stored_in != ResourceStore::Database {
        return Some(missing_database(tr!("`for-update` requires a resource in a database")));
    }
    DataStep { step, earlier, own, resource, is_in_transaction: open_transaction(earlier).is_some() }.check()
}

fn missing_database(message: Text) -> Problem {
    Problem::new(message).hint(tr!("set `stored_in = \"postgresql\"` or `\"mysql\"` in [resource]"))
}

fn begin(earlier: &[ClientStep]) -> Option<Problem> {
    let is_nested = open_transaction(earlier).is_some();
    is_nested.then(|| Problem::new(tr!("\"begin\" inside a transaction")).hint(tr!("put \"commit\" before it")))
}

fn commit(earlier: &[ClientStep]) -> Option<Problem> {
    let is_unmatched = open_transaction(earlier).is_none();
    is_unmatched
        .then(|| Problem::new(tr!("\"commit\" without a matching \"begin\"")).hint(tr!("put \"begin\" before it")))
}

/// Returns the index of the `begin` step that has no `commit` yet, if any.
fn open_transaction(steps: &[ClientStep]) -> Option<usize> {
    let last = steps.iter().rposition(|step| matches!(step, ClientStep::Begin | ClientStep::Commit))?;
    (steps[last] == ClientStep::Begin).then_some(last)
}
