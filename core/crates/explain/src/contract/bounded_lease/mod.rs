//! Rule 3: after every command, a lease has an end, close to the one requested.
//!
//! A [`Term`](locklab_history::Term) is one expiry that a lease was given, by its grant or a later change. With a TTL
//! of 10 s, these are the ways to get it wrong:
//!
//! | Commands | The expiry is | Module |
//! | --- | --- | --- |
//! | `SETNX`, with or without an `EXPIRE` after it | missing | [`missing_expiry`] |
//! | `SET … PX 10`, or `SET … EX 10000` | too early or too late | [`wrong_length`] |
//! | A retry that keeps the expiry of its first attempt | counted from too long ago | [`outdated_expiry`] |
//!
//! A *deadline* is an absolute time that a client computes and sends, as with `PEXPIREAT`. A [`Call`] is a command.
//! Values such as `lease.end` and `call.sent` are positions in the history, or [`NEVER`](locklab_history::NEVER).

mod missing_expiry;
mod outdated_expiry;
mod shortfall;
mod wrong_length;

use std::collections::BTreeSet;

use locklab_checker::{Property, Report};
use locklab_history::{Lease, Phase};

use crate::finding::TracedCause;
use crate::trace::{Call, Trace};

/// Finds the expiries that are missing, too early or too late: the first of each kind, for each lease and operation.
pub fn check<'a>(trace: &Trace<'a>, report: &Report) -> Vec<TracedCause<'a>> {
    let deadlocks = report.verdict(Property::NoDeadlock).violations().iter();
    let abandoned: Vec<&Lease> = deadlocks.filter_map(|deadlock| trace.lease_of(deadlock)).collect();
    let acquires = trace.operations.iter().filter(|operation| operation.has_succeeded());
    let mut breaches: Vec<TracedCause> =
        acquires.filter_map(|acquire| outdated_expiry::check(trace, acquire)).collect();
    for lease in trace.leases.iter() {
        let is_abandoned = abandoned.iter().any(|other| other.start == lease.start);
        let needs_expiry = missing_expiry::needs_expiry(trace, lease, is_abandoned);
        let in_terms = (0..lease.terms.len()).filter_map(|index| check_term(trace, lease, index, needs_expiry));
        let at_end = holders_call(trace, lease, lease.end).and_then(|call| wrong_length::expired_at_once(trace, call));
        // A watchdog makes the same mistake in every renewal.
        let mut seen = BTreeSet::new();
        for breach in in_terms.chain(at_end) {
            if seen.insert((breach.kind, breach.operation)) {
                breaches.push(breach.affecting(lease));
            }
        }
    }
    breaches
}

/// Checks the term with this index, if it was the holder that gave it to `lease`.
fn check_term<'a>(trace: &Trace<'a>, lease: &Lease, index: usize, needs_expiry: bool) -> Option<TracedCause<'a>> {
    let term = &lease.terms[index];
    let call = holders_call(trace, lease, term.position)?;
    let is_initial = index == 0;
    if !is_initial && creates_another_lease(trace, lease, call) {
        return None;
    }
    let later_terms = &lease.terms[index + 1..];
    match term.expires_at {
        None if needs_expiry => missing_expiry::check(trace, lease, later_terms, call),
        None => None,
        // A renewal that creates a lease breaks `reported-loss` instead, so its expiry is not judged.
        Some(_) if call.phase == Phase::Renew && is_initial => None,
        Some(_) => wrong_length::check(trace, lease, term, call),
    }
}

/// Returns the command behind the event at `position`, if it belongs to the holder's acquire or renewal.
fn holders_call<'a>(trace: &Trace<'a>, lease: &Lease, position: usize) -> Option<Call<'a>> {
    trace
        .call_behind(position)
        .filter(|call| call.client == lease.holder && matches!(call.phase, Phase::Acquire | Phase::Renew))
}

/// Returns whether `call` gave its client a second lease. The requested TTL then applies to that lease, not to `lease`.
fn creates_another_lease(trace: &Trace, lease: &Lease, call: Call) -> bool {
    trace.leases_of_sender(lease.lock, call).any(|other| other.start > call.executed)
}
