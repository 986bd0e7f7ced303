//! The remedies for damaged data, which depend on the effects of the operations.

use locklab_checker::{Property, Report, Violation};
use locklab_history::wire::ClientId;
use locklab_history::{
    Access, Guard, Header, Limit, NEVER, OperationId, Outcome, PlannedEffect, ResourceInfo, ResourceKind,
};
use locklab_i18n::{Text, tr};

use super::CauseKind;
use super::trace::Trace;

/// Names the idempotency keys that stop all duplicates of a run.
pub fn deduplication(report: &Report) -> Text {
    let duplicates = report.verdict(Property::ExactlyOnce).violations();
    let has_call = duplicates.iter().any(|duplicate| duplicate.cell.is_none());
    let has_update = duplicates.iter().any(|duplicate| duplicate.cell.is_some());
    tr!(
        "Send an idempotency key, which the receiver records together with the effect ({keys}).",
        keys = keys(has_update, has_call)
    )
}

/// Says how an operation of `client` gets all of its effects or none.
pub fn completion(header: &Header, client: ClientId, operation: OperationId) -> Text {
    let effects = &header.clients[usize::from(client.0)].effects;
    let has_call = effects.iter().any(|effect| effect.access == Access::Call);
    let updates = effects.iter().filter(|effect| effect.access.is_update()).count();
    let is_job = operation.job().is_some();
    // A job's record is its own key.
    let keys = keys(updates > usize::from(is_job), has_call);
    let redelivery = if header.standbys(client).next().is_some() {
        tr!("keep the redelivery, and make repeats harmless ({keys})", keys)
    } else {
        tr!("redeliver unfinished work (`redeliver_after`), and make repeats harmless ({keys})", keys)
    };
    if !has_call {
        tr!(
            "Keep the data in one SQL database (`stored_in`), and put all updates between `begin` and `commit`. Across stores, start with the update that can be refused, {redelivery}.",
            redelivery
        )
    } else if updates == 0 || (!is_job && !has_update_after_call(effects)) {
        tr!("A call cannot be rolled back, so {redelivery}.", redelivery)
    } else if is_job {
        tr!("Record the job last (`call` before `write`), {redelivery}.", redelivery)
    } else {
        tr!("A call cannot be rolled back, so update first (`atomic` before `call`), {redelivery}.", redelivery)
    }
}

/// Returns whether a write or an atomic update follows a call, and so could be moved before it.
fn has_update_after_call(effects: &[PlannedEffect]) -> bool {
    let mut later = effects.iter().skip_while(|effect| effect.access != Access::Call);
    later.any(|effect| effect.access.is_update() && !effect.access.is_insert())
}

/// Says what a claim that was left behind asks of the user.
pub fn abandoned_claim() -> Text {
    tr!(
        "A claim trades a repeat for a loss, so have somebody look at old claims and clear them. Exactly once needs an idempotency key and redelivery in place of the claim."
    )
}

/// Says how the store itself can keep a resource within its limit.
pub fn limit(resource: &ResourceInfo) -> Text {
    match resource.limit() {
        Some(Limit::Rows(1)) => tr!(
            "Add a unique index (`unique_index = true` in [resource]) and insert before any call, or lock the parent row first (`tasks/booking-cured`)."
        ),
        Some(Limit::Rows(_)) => {
            tr!("Lock the parent row, then count and insert in that transaction (`tasks/booking-cured`).")
        }
        Some(Limit::Minimum(_) | Limit::From(_)) | None => tr!(
            "Make the check part of the update in every writer (`atomic`, without `unchecked`), and go on only if it succeeds."
        ),
    }
}

/// Replaces the usual remedies that rely on a row that exists, such as a version check or `read for-update`, if the
/// cause has violated `properties` at [rows](ResourceKind::Rows).
pub fn for_absent_rows(header: &Header, report: &Report, kind: CauseKind, properties: &[Property]) -> Option<Text> {
    let violations = report.violations.iter().filter(|violation| properties.contains(&violation.property));
    let mut resources = violations.filter_map(|violation| Some(header.resource_of(violation.cell?)));
    let rows = resources.find(|resource| resource.kind == ResourceKind::Rows && resource.bound.is_some())?;
    match kind {
        CauseKind::EarlySnapshot => {
            Some(tr!("Take the lock, or lock the parent row, before the transaction reads anything else."))
        }
        CauseKind::UnlockBeforeCommit | CauseKind::Unprotected | CauseKind::Failover if rows.has_unique_index => {
            Some(tr!("Keep the resource's check on every write."))
        }
        CauseKind::UnlockBeforeCommit | CauseKind::Unprotected | CauseKind::Failover => Some(limit(rows)),
        _ => None,
    }
}

fn keys(for_updates: bool, for_calls: bool) -> Text {
    let tables = [(for_updates, "[resource]"), (for_calls, "[third_party]")];
    let tables: Vec<String> =
        tables.into_iter().filter(|(is_needed, _)| *is_needed).map(|(_, table)| table.into()).collect();
    tr!("`idempotency_key = true` in {tables}", tables)
}

/// Says what protects the data from a holder that cannot know that its lease has ended. The cause of that end is of
/// this `kind`, and has violated `properties`.
pub fn protection(trace: &Trace, report: &Report, kind: CauseKind, properties: &[Property]) -> Vec<Text> {
    let is_unnoticed_end = matches!(
        kind,
        CauseKind::CutOff | CauseKind::Delay | CauseKind::LongWork | CauseKind::Pause | CauseKind::ServerClock
    );
    let only_fills_caches = trace.header.has_kind(ResourceKind::Cache)
        && trace.header.clients.iter().all(|client| client.effects.is_empty());
    if !is_unnoticed_end || only_fills_caches || trace.header.is_all_repeatable() || trace.header.has_only_work() {
        return Vec::new();
    }
    let violations = || report.violations.iter().filter(|violation| properties.contains(&violation.property));
    // No guard of the resource stops a call.
    let is_repeated_call =
        |violation: &Violation| violation.property == Property::ExactlyOnce && violation.cell.is_none();
    let damage: Vec<&Violation> = violations()
        .filter(|violation| violation.property != Property::NoOverlap)
        .filter(|violation| Property::INTEGRITY.contains(&violation.property) && !is_repeated_call(violation))
        .collect();
    let key = violations().any(is_repeated_call).then(|| deduplication(report));
    let caveat = damage.first().and_then(|violation| late_rejection(trace, violation));
    [guard(trace, &damage), caveat, key].into_iter().flatten().collect()
}

/// Warns if a guard would reject the damaging write only after another effect of its operation.
fn late_rejection(trace: &Trace, violation: &Violation) -> Option<Text> {
    let write = trace.request_at(violation.event)?;
    // Another client completes a job.
    let id = write.effect.id.filter(|id| id.operation.job().is_none())?;
    let mut earlier = trace.accepted_before(trace.executed(write)).filter_map(|request| request.effect.id);
    earlier.any(|other| other.operation == id.operation && other.step.cell != id.step.cell).then(|| {
        let cure = completion(trace.header, write.effect.client, id.operation);
        tr!("That alone would leave this operation half done. {cure}", cure)
    })
}

/// Names the guard that prevents this `damage` to the resources.
fn guard(trace: &Trace, damage: &[&Violation]) -> Option<Text> {
    if damage.is_empty() && trace.requests(0..NEVER).any(|request| request.effect.outcome == Outcome::Refused) {
        return Some(tr!("Keep the resource's check on every write."));
    }
    if trace.header.resources.iter().any(|resource| resource.kind == ResourceKind::Rows) && damage.is_empty() {
        // Neither a token nor a version protects rows that do not exist yet.
        return None;
    }
    if damage.is_empty() && trace.header.resources.iter().any(|resource| resource.guard != Guard::None) {
        // A guard that rejected nothing has shown neither that it works nor that it is missing.
        let has_rejected =
            trace.requests(0..NEVER).any(|request| matches!(request.effect.outcome, Outcome::Rejected { .. }));
        return has_rejected.then(|| tr!("Keep the resource's check on every write."));
    }
    if let Some(cell) = damage.iter().find(|it| it.property.is_limit()).and_then(|it| it.cell) {
        return Some(limit(trace.header.resource_of(cell)));
    }
    // All requests of one holder carry the same token.
    let is_own = |violation: &&Violation| matches!(violation.clients[..], [writer, rival] if writer == rival);
    let mut writes = damage.iter().filter_map(|violation| trace.request_at(violation.event));
    let has_replacement = writes.any(|write| write.effect.access == Access::Replace);
    Some(if has_replacement && damage.iter().all(is_own) {
        tr!(
            "A fencing token does not order one holder's writes. Read before writing, and set `guard = \"version\"` in [resource]."
        )
    } else if has_replacement {
        tr!(
            "A write without a read has no version to check, so use a lock with fencing tokens, such as `fenced` or `etcd`, and set `guard = \"fencing\"` in [resource]."
        )
    } else {
        tr!("To protect the data, have the resource check a fencing token or a version on every request.")
    })
}
