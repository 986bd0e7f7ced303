//! Rule 2: an operation changes or ends only its caller's lease.

use std::collections::BTreeSet;

use locklab_checker::{Property, Report};
use locklab_history::{Lease, Phase, Term};
use locklab_i18n::tr;

use super::flow;
use crate::finding::Finding;
use crate::trace::{Call, Trace};
use crate::{CauseKind, names};

/// A grant event by which a client changed or ended a lease that it had no right to.
struct ForeignChange<'t> {
    lease: &'t Lease,
    position: usize,
}

/// Finds the commands that violate `no-foreign-release`, and the refused acquires that shorten the holder's lease.
pub fn check<'a>(trace: &Trace<'a>, report: &Report, earlier: &[Finding]) -> Vec<Finding<'a>> {
    let takeovers: BTreeSet<usize> = earlier.iter().map(|breach| breach.event).collect();
    let mut breaches = Vec::new();
    for ForeignChange { lease, position } in foreign_changes(trace, report) {
        if let Some(call) = trace.origin(position)
            && !takeovers.contains(&call.executed)
        {
            breaches.push(variant(trace, lease, call, position).affecting(lease));
        }
    }
    breaches
}

fn foreign_changes<'t>(trace: &'t Trace, report: &Report) -> Vec<ForeignChange<'t>> {
    let mut changes = Vec::new();
    for violation in report.verdict(Property::NoForeignRelease).violations() {
        if let Some(lease) = trace.lease_of(violation) {
            changes.push(ForeignChange { lease, position: violation.event });
        }
    }
    for lease in trace.leases.iter() {
        let changed_terms = &lease.terms[1..];
        for (old, new) in lease.terms.iter().zip(changed_terms) {
            if is_shortening(old, new) && is_by_refused_acquire(trace, lease, new) {
                changes.push(ForeignChange { lease, position: new.position });
            }
        }
    }
    changes
}

/// Returns whether `new` ends before `old`. To give an end to a lease that had none is a repair, and does not count.
fn is_shortening(old: &Term, new: &Term) -> bool {
    matches!((old.expires_at, new.expires_at), (Some(old), Some(new)) if new < old)
}

/// Returns whether `term` was set by an acquire command that left its own client without a lease.
fn is_by_refused_acquire(trace: &Trace, lease: &Lease, term: &Term) -> bool {
    let Some(call) = trace.origin(term.position) else { return false };
    let mut leases = trace.leases.during(lease.lock, call.executed..trace.last_effect(call));
    call.phase == Phase::Acquire && !leases.any(|other| other.holder == call.client)
}

/// Says why nothing stopped `call`, which caused the grant event at `position`.
fn variant<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>, position: usize) -> Finding<'a> {
    late_expiry(trace, lease, call, position)
        .or_else(|| flow::race(trace, lease, call))
        .or_else(|| flow::shared_token(trace, lease, call))
        .unwrap_or_else(|| no_owner_check(trace, lease, call, position))
}

/// Finds that `call` was meant to give an end to the lease that its own attempt had created without one.
fn late_expiry<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>, position: usize) -> Option<Finding<'a>> {
    let is_removal = position == lease.end;
    if is_removal {
        return None;
    }
    let creator = flow::attempt(trace, call).into_iter().find(|earlier| has_created_endless_lease(trace, earlier))?;
    let claim = tr!(
        "{name} set the TTL with a separate command, which arrived when the lock belonged to {holder}.",
        name = trace.name(call.client),
        holder = trace.name(lease.holder)
    );
    Some(CauseKind::SeparateExpiry.at_call(call, claim).citing([creator]).warning())
}

fn has_created_endless_lease(trace: &Trace, call: &Call) -> bool {
    let endless = trace.leases.iter().filter(|lease| lease.terms[0].expires_at.is_none());
    endless.filter_map(|lease| trace.creator(lease)).any(|creator| creator.sent == call.sent)
}

fn no_owner_check<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>, position: usize) -> Finding<'a> {
    let claim = tr!(
        "{name}'s {operation} {changed} {holder}'s lock, because no owner check stopped it.",
        name = trace.name(call.client),
        operation = names::phase(call.phase),
        changed = names::change(lease, position),
        holder = trace.name(lease.holder)
    );
    let finding = CauseKind::NoOwnerCheck.at_call(call, claim);
    match call.phase {
        Phase::Acquire => finding.with_fix(tr!("Write the value and the TTL only if the attempt wins the lock.")),
        _ if flow::has_distinct_tokens(trace, lease, call) => finding
            .with_fix(tr!("Compare the stored token with this client's own, in the same script as this command.")),
        _ => finding,
    }
}
