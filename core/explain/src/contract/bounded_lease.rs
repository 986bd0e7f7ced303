//! Rule 3: after every command, a lease has an end, close to the one requested.

use locklab_checker::{Property, Report};
use locklab_history::time::Span;
use locklab_history::{Lease, NEVER, Phase, Service, Term};
use locklab_i18n::tr;

use super::flow;
use super::limits::{TOLERANCE, is_long_block};
use crate::finding::Finding;
use crate::trace::{Call, Operation, Trace};
use crate::{CauseKind, names};

/// The time that a library may add to a lease beyond a tenth of the TTL, as when it rounds up to whole seconds.
const ROUNDING: Span = Span::from_secs(1);

/// How many later expiries are searched for the one that completes a write. A waiter may have set one first.
const MAX_FOLLOW_UPS: usize = 2;

/// Finds the first expiry of each operation of each lease that is missing, too early or too late.
pub fn check<'a>(trace: &Trace<'a>, report: &Report) -> Vec<Finding<'a>> {
    let deadlocks = report.verdict(Property::NoDeadlock).violations().iter();
    let abandoned: Vec<&Lease> = deadlocks.filter_map(|deadlock| trace.lease_of(deadlock)).collect();
    let mut breaches = Vec::new();
    for lease in trace.leases.iter() {
        // A lock that asks for no TTL may end with its session, so only an abandoned lease shows that it has no end.
        let needs_end = trace.header.ttl.is_some() || abandoned.iter().any(|other| other.start == lease.start);
        for phase in [Phase::Acquire, Phase::Renew] {
            if let Some(breach) = first_breach(trace, lease, phase, needs_end) {
                breaches.push(breach.affecting(lease));
            }
        }
    }
    breaches
}

/// Finds the first wrong term that the holder's commands of one `phase` gave to `lease`.
///
/// A term without an expiry is wrong only if the lease `needs_end`.
fn first_breach<'a>(trace: &Trace<'a>, lease: &Lease, phase: Phase, needs_end: bool) -> Option<Finding<'a>> {
    lease.terms.iter().enumerate().find_map(|(index, term)| {
        let call = trace.origin(term.position).filter(|call| call.client == lease.holder && call.phase == phase)?;
        let is_initial = index == 0;
        let later_terms = &lease.terms[index + 1..];
        match term.expires_at {
            None if needs_end => Some(endless(trace, lease, later_terms, call)),
            None => None,
            // A renewal that creates a lease breaks another rule, and may have found an entry with any end.
            Some(_) if phase == Phase::Renew && is_initial => None,
            Some(_) => wrong_length(trace, lease, term, call),
        }
    })
}

/// Describes a `call` that left `lease` without an end.
fn endless<'a>(trace: &Trace<'a>, lease: &Lease, later_terms: &[Term], call: Call<'a>) -> Finding<'a> {
    let name = trace.name(call.client);
    let operation = names::phase(call.phase);
    if let Some(follow_up) = follow_up(trace, later_terms, call) {
        let claim =
            tr!("{name}'s {operation} left the lock without a TTL until a later command set one.", name, operation);
        return CauseKind::SeparateExpiry.at_call(call, claim).citing([follow_up]).warning();
    }
    let repair = later_terms.iter().find(|term| term.expires_at.is_some());
    let endless_until = repair.map_or(lease.end, |term| term.position);
    let acquire = if call.phase == Phase::Acquire { trace.operation_at(call.client, call.sent) } else { None };
    let has_returned = acquire.is_none_or(|acquire| acquire.has_succeeded() && acquire.end < endless_until);
    let mut rest = trace.calls(call.client, call.phase, call.sent..acquire.map_or(lease.end, |acquire| acquire.end));
    let is_complete = has_returned && rest.all(|later| later.is_answered());
    if is_complete || trace.header.ttl.is_none() {
        let claim = tr!(
            "{name}'s {operation} left the lock without a TTL, so nothing frees it if {name} fails.",
            name,
            operation
        );
        return CauseKind::NoExpiry.at_call(call, claim);
    }
    let claim = tr!(
        "{name}'s {operation} wrote the lock without a TTL, and was interrupted before it had set one.",
        name,
        operation
    );
    CauseKind::SeparateExpiry.at_call(call, claim).defect_if(blocks_waiter(trace, call, acquire, endless_until))
}

/// Returns the later command of the same attempt that set the expiry which `call` had left out.
fn follow_up<'a>(trace: &Trace<'a>, later_terms: &[Term], call: Call<'a>) -> Option<Call<'a>> {
    later_terms
        .iter()
        .filter(|term| term.expires_at.is_some())
        .take(MAX_FOLLOW_UPS)
        .filter_map(|term| trace.origin(term.position))
        .find(|later| flow::attempt(trace, *later).iter().any(|earlier| earlier.sent == call.sent))
}

/// Returns whether an acquire other than `own` waited for long on a lease that had no end from `call` to `until`.
fn blocks_waiter(trace: &Trace, call: Call, own: Option<&Operation>, until: usize) -> bool {
    let own_start = own.map_or(NEVER, |own| own.start);
    let mut others = trace.operations.iter().filter(|other| other.phase == Phase::Acquire && other.start != own_start);
    let Some(waiter) = others.find(|other| other.end > call.executed && other.start < until) else { return false };
    until == NEVER || is_long_block(trace, trace.span(waiter.start.max(call.executed)..until))
}

/// Finds that a term is too long or too short for the requested TTL.
fn wrong_length<'a>(trace: &Trace<'a>, lease: &Lease, term: &Term, call: Call<'a>) -> Option<Finding<'a>> {
    let ttl = trace.requested_ttl(call.client, term.position)?;
    let length = trace.length(term)?;
    let min = trace.at_least(min_length(ttl));
    let is_too_short = length < min && requested_length(trace, lease, term, call).is_some_and(|length| length < min);
    let is_too_long = length > max_length(ttl) && !is_manual_extension(trace, &call);
    let is_far_too_long = length > max_extended_length(ttl);
    if !is_too_short && !is_too_long && !is_far_too_long {
        return None;
    }
    let error = length.0.cast_signed() - ttl.0.cast_signed();
    if let Some(finding) = flow::expiry_by_client_clock(trace, call, error) {
        return Some(finding);
    }
    let claim = tr!(
        "{name} asked for a TTL of {ttl}, but its {operation} set a lease of {length}.",
        name = trace.name(call.client),
        operation = names::phase(call.phase),
        ttl,
        length
    );
    Some(CauseKind::WrongTtl.at_call(call, claim).defect_if(is_too_short || is_far_too_long))
}

/// Returns the shortest acceptable term: 80% of the TTL.
fn min_length(ttl: Span) -> Span {
    Span(ttl.0 / 5 * 4)
}

/// Returns the longest acceptable term: 110% of the TTL, plus [`ROUNDING`].
fn max_length(ttl: Span) -> Span {
    ttl + Span(ttl.0 / 10) + ROUNDING
}

/// Returns the longest acceptable term after an extension by the application, which may add to the remaining time.
fn max_extended_length(ttl: Span) -> Span {
    ttl + ttl + ROUNDING
}

fn is_manual_extension(trace: &Trace, call: &Call) -> bool {
    call.phase == Phase::Renew && trace.is_manual(call)
}

/// Returns the time from the start of the attempt to the term's expiry, which no delay can shorten.
///
/// Returns `None` if the expiry can stem from an earlier request: a session's, or a renewal's on another node or key.
fn requested_length(trace: &Trace, lease: &Lease, term: &Term, call: Call) -> Option<Span> {
    if trace.header.service() == Service::Coordinator {
        return None;
    }
    let start = if call.phase == Phase::Acquire {
        trace.operation_at(call.client, call.sent)?.start
    } else if may_stem_from_earlier_renewal(trace, lease, term, call) {
        return None;
    } else {
        let latest_first = flow::attempt(trace, call);
        latest_first.last().unwrap_or(&call).sent
    };
    Some(term.expires_at?.since(trace.time(start)))
}

/// Returns whether the expiry of `term` can be that of another node or key, which `call` did not renew.
fn may_stem_from_earlier_renewal(trace: &Trace, lease: &Lease, term: &Term, call: Call) -> bool {
    let has_shortened =
        lease.terms.iter().any(|other| other.position <= term.position && other.expires_at > term.expires_at);
    if has_shortened {
        return false;
    }
    let term_end = term.expires_at.map(|end| end + TOLERANCE);
    let mut records = trace.changes(call).filter_map(|change| change.record);
    trace.header.uses_quorum() || records.any(|record| record.expires_at > term_end)
}
