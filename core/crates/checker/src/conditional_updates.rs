//! Recognizes a run whose data does not depend on the lock.

use locklab_history::{Access, Guard, Header};

use super::Accounting;

/// Returns whether all that the clients do is a conditional update of one value, each for an operation of its own.
///
/// The store checks and changes the value in one step, so any order of such updates is correct. The lock can still be
/// needed for a second update, value or resource, for a guard, or to keep a shared operation from being repeated. This
/// goes by the clients' steps, because a client that crashes never gets to the later ones.
pub(super) fn has_only_conditional_updates(header: &Header, accounting: &Accounting) -> bool {
    let mut updates = header.clients.iter().flat_map(|client| &client.effects);
    let Some(first) = updates.clone().next() else { return false };
    matches!(&header.resources[..], [resource] if resource.cells.len() <= 1 && resource.guard == Guard::None)
        && updates.all(|update| update.access == Access::Atomic && update.step == first.step)
        && accounting.operations.iter().all(|operation| operation.clients.len() <= 1)
}
