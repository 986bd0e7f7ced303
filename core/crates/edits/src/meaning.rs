//! What no edit may do to the reader's code. No run would show that it is wrong, because the simulation has no declined
//! call, no connection pool and no gap lock.

use locklab_history::{ClientStep, UpdateRule};
use locklab_scenario::{ClientSettings, KeyTemplate, ResourceSettings, Scenario};
use locklab_servers::database::Engine;

use crate::Design;
use crate::steps::{has_snapshot, held_before, transaction_around};

/// Says whether the step of a client that has this index is a hazard.
type Hazard = fn(&Design, &ClientSettings, usize) -> bool;

const HAZARDS: [Hazard; 3] = [is_call_in_transaction, is_status_before_call, locks_missing_key];

impl Design {
    /// Returns whether a design is a valid file with no further hazard, in which requests for different data do not
    /// begin to wait for each other.
    pub fn may_become(&self, edited: &Design) -> bool {
        let count = |design: &Design, is_hazard: Hazard| {
            let steps = design.scenario.clients.iter().flat_map(|it| (0..it.steps.len()).map(move |index| (it, index)));
            steps.filter(|(client, index)| is_hazard(design, client, *index)).count()
        };
        let has_global_key = |it: &Design| it.scenario.lock.keys.iter().any(KeyTemplate::is_literal);
        HAZARDS.into_iter().all(|hazard| count(edited, hazard) <= count(self, hazard))
            && !(self.takes_lock() && has_global_key(edited) && !has_global_key(self))
            && !edited.has_left_redis(self)
            && Scenario { faults: Vec::new(), ..edited.scenario.clone() }.validate().is_ok()
    }
}

/// A rollback does not undo the call, and a slow third party would hold rows and a connection.
fn is_call_in_transaction(design: &Design, client: &ClientSettings, index: usize) -> bool {
    let is_under_lock = design.lock.is_transaction_scoped() && !held_before(client, index).is_empty();
    client.steps[index].is_call() && (is_under_lock || transaction_around(&client.steps, index).is_some())
}

/// A declined card would leave its invoice paid.
fn is_status_before_call(design: &Design, client: &ClientSettings, index: usize) -> bool {
    client.steps[index].is_update()
        && resource(design, client, index).is_some_and(|it| it.kind.update_rule() == UpdateRule::SetState)
        && client.steps[index..].iter().any(|step| step.is_call())
}

/// Returns whether the step with this index looks up an idempotency key after the snapshot of a MySQL transaction. It
/// then sees another's key only with `FOR UPDATE`, which locks a gap.
pub fn locks_missing_key(design: &Design, client: &ClientSettings, index: usize) -> bool {
    matches!(client.steps[index], ClientStep::Read { for_update: true, .. })
        && design.scenario.has_snapshots()
        && has_snapshot(&client.steps, index)
        && resource(design, client, index).is_some_and(|it| it.engine == Engine::Mysql && it.idempotency_key)
}

fn resource<'a>(design: &'a Design, client: &ClientSettings, index: usize) -> Option<&'a ResourceSettings> {
    Some(design.scenario.cell(client.steps[index].cell(client.cell)?)?.1)
}
