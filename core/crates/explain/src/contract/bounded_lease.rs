//! Rule 3: after every command, a lease has an end, close to the one requested.
//!
//! A [`Term`] is one expiry that a lease was given, by its grant or by a later change. A *deadline* is an absolute time
//! that a client computes and sends, as with `PEXPIREAT`. A [`Hold`] is a client's critical section, and a
//! [`Call`] is a command. Values such as `lease.end` and `call.sent` are positions in the history, or [`NEVER`].

use std::collections::BTreeSet;

use locklab_checker::{Property, Report};
use locklab_history::time::Span;
use locklab_history::{Lease, NEVER, Phase, ServiceKind, Term};
use locklab_i18n::tr;

use super::flow;
use crate::finding::TracedCause;
use crate::tolerance::{CLIENT_ROUNDING, JITTER_PERCENT, LONG_BLOCK_PERCENT, MIN_LEASE_PERCENT, SERVER_ROUNDING};
use crate::trace::{Call, Hold, Influence, LockOperation, Trace};
use crate::{CauseKind, names};

/// How many later terms are searched for the `EXPIRE` that belongs to a write without a TTL. It need not be the next
/// term, because a waiter may have set an expiry first.
const MAX_FOLLOW_UPS: usize = 2;

/// Finds the expiries that are missing, too early or too late: the first of each kind, for each lease and operation.
pub fn check<'a>(trace: &Trace<'a>, report: &Report) -> Vec<TracedCause<'a>> {
    let deadlocks = report.verdict(Property::NoDeadlock).violations().iter();
    let abandoned: Vec<&Lease> = deadlocks.filter_map(|deadlock| trace.lease_of(deadlock)).collect();
    let acquires = trace.operations.iter().filter(|operation| operation.has_succeeded());
    let mut breaches: Vec<TracedCause> = acquires
        .filter_map(|acquire| inherited_expiry(trace, acquire).or_else(|| stale_deadline(trace, acquire)))
        .collect();
    for lease in trace.leases.iter() {
        let is_abandoned = abandoned.iter().any(|other| other.start == lease.start);
        let needs_end = trace.header.ttl.is_some() || is_stuck_without_ttl(trace, lease, is_abandoned);
        let mut seen = BTreeSet::new();
        let all = wrong_terms(trace, lease, needs_end).chain(expired_at_once(trace, lease));
        let first = all.filter(|breach| seen.insert((breach.kind, breach.operation)));
        breaches.extend(first.map(|breach| breach.affecting(lease)));
    }
    breaches
}

/// Returns whether the run shows that nothing ends `lease` once its holder is gone, for a lock that asks for no TTL.
///
/// `is_abandoned` says that the lease violated `no-deadlock`.
fn is_stuck_without_ttl(trace: &Trace, lease: &Lease, is_abandoned: bool) -> bool {
    if trace.has_crashed(lease.holder, lease.start..lease.end) {
        let ending = trace.call_behind(lease.end);
        let is_released_by_other =
            ending.is_some_and(|call| call.phase == Phase::Release && call.client != lease.holder);
        return is_abandoned || lease.end == NEVER || is_released_by_other;
    }
    // A database lock may end with its session, so only a crash shows that it has no end.
    is_abandoned && trace.creator(lease).is_none_or(|creator| !creator.command.is_sql())
}

/// Finds that an acquire took over a lease that its client had left behind, and kept the old expiry.
fn inherited_expiry<'a>(trace: &Trace<'a>, acquire: &LockOperation) -> Option<TracedCause<'a>> {
    let LockOperation { client, lock, start, end, .. } = *acquire;
    let is_nested = trace.hold_at(client, Some(lock), start).is_some_and(|hold| hold.contains(start));
    // The expiry of a session does not depend on the acquire.
    if is_nested || trace.header.service() == ServiceKind::Coordinator {
        return None;
    }
    let lease = trace.last_lease(client, lock, start..end).filter(|lease| lease.end > end)?;
    // The expiry that was in force when the acquire returned must have been set before the acquire began.
    let term = lease.terms.iter().rfind(|term| term.position < end).filter(|term| term.position < start)?;
    let left = term.expires_at?.since(trace.time(start));
    let ttl = trace.requested_ttl(client, end)?;
    if left >= trace.minus_margin(percent_of(ttl, MIN_LEASE_PERCENT)) {
        return None;
    }
    let mut calls = trace.calls(client, Phase::Acquire, start..end);
    let owner_check = calls.clone().filter(Call::is_answered).rfind(|call| {
        flow::reads_own_token(trace, call) || (call.is_script() && flow::sends_token_of(trace, lease, *call))
    });
    // An acquire that reports success after a fault, without looking at the owner, breaks `success-needs-lease`.
    if owner_check.is_none() && trace.is_influenced(client, term.position..end) {
        return None;
    }
    let call = owner_check.or(calls.next_back())?;
    let claim = tr!(
        "{name} asked for a TTL of {ttl}, but its acquire accepted the lease of an earlier one, which had only {left} left.",
        name = trace.name(client),
        ttl,
        left
    );
    let fix = tr!("Set the TTL again when the acquire finds the caller's own token.");
    let finding = CauseKind::WrongTtl.at_call(call, claim).defect_if(ends_too_soon(trace, lease, start, ttl));
    Some(finding.citing(trace.call_behind(term.position)).affecting(lease).with_fix(fix))
}

/// Finds that an acquire got a short lease or none, because it stored the deadline of an attempt that was refused.
fn stale_deadline<'a>(trace: &Trace<'a>, acquire: &LockOperation) -> Option<TracedCause<'a>> {
    let LockOperation { client, lock, start, end, .. } = *acquire;
    let ttl = trace.requested_ttl(client, end)?;
    let min = trace.minus_margin(percent_of(ttl, MIN_LEASE_PERCENT));
    let lease = trace.last_lease(client, lock, start..end);
    let term = lease.and_then(|lease| lease.terms.iter().rfind(|term| term.position < end));
    let is_long_enough = term.is_some_and(|term| trace.term_length(term).is_none_or(|length| length >= min));
    if is_long_enough || trace.header.uses_quorum() {
        return None;
    }
    let mut calls = trace.calls(client, Phase::Acquire, start..end);
    // Storing the value that is already there does not count as a write, so fall back on the last command.
    let write = calls.clone().rfind(|call| call.wrote).or(calls.clone().next_back())?;
    let arguments = write.command.str_args()?;
    // Find the first answered command that had already carried the same deadline.
    let deadline = arguments.iter().filter(|argument| flow::has_timestamp(trace, &write, argument)).max()?;
    let first = calls
        .find(|call| call.is_answered() && call.command.args().iter().any(|sent| **sent == *deadline.as_bytes()))?;
    let age = trace.span(first.sent..write.sent);
    let age_without_faults = age - trace.lost_time(client, first.sent..write.sent);
    if age_without_faults <= (ttl - min).max(CLIENT_ROUNDING) {
        return None;
    }
    let claim = tr!(
        "{name}'s `{command}` stored a deadline from {age} earlier, before its retries, so its lease had only {left} left.",
        name = trace.name(client),
        command = trace.command(&write),
        age,
        left = term.and_then(|term| trace.term_length(term)).unwrap_or(Span::ZERO)
    );
    let does_harm = lease.is_none_or(|lease| ends_too_soon(trace, lease, write.executed, ttl));
    let finding = CauseKind::WrongTtl.at_call(write, claim).citing([first]).defect_if(does_harm);
    Some(
        TracedCause { lease: lease.map(|lease| lease.start), ..finding }
            .with_fix(tr!("Compute the deadline again for each attempt.")),
    )
}

/// Finds that the holder deleted `lease` with a command that was to set its expiry.
fn expired_at_once<'a>(trace: &Trace<'a>, lease: &Lease) -> Option<TracedCause<'a>> {
    let call = holders_call(trace, lease, lease.end).filter(Call::only_sets_expiry)?;
    let too_short_by_whole_ttl = -trace.ttl().0.cast_signed();
    if let Some(finding) = flow::expiry_by_client_clock(trace, call, too_short_by_whole_ttl) {
        return Some(finding);
    }
    // A correct deadline can pass while a fault holds up the command. That is not the lock's mistake.
    let start = trace.operation_at(call.client, call.sent)?.start;
    let has_deadline = call.command.str_args()?.iter().any(|argument| flow::has_timestamp(trace, &call, argument));
    let may_be_outdated = has_deadline || trace.lost_time(call.client, start..call.sent) > Span::ZERO;
    let mut influences = trace.influences(call.client, start..call.executed);
    if may_be_outdated && influences.any(|influence| influence == Influence::Time) {
        return None;
    }
    let claim = tr!(
        "{name}'s `{command}` deleted the lock at once, as a TTL of 0 or an expiry in the past does, so anyone could take it.",
        name = trace.name(call.client),
        command = trace.command(&call)
    );
    Some(CauseKind::WrongTtl.at_call(call, claim).with_fix(tr!("Make this command set an expiry one TTL from now.")))
}

/// Returns the command behind the event at `position`, if it belongs to the holder's acquire or renewal.
fn holders_call<'a>(trace: &Trace<'a>, lease: &Lease, position: usize) -> Option<Call<'a>> {
    trace
        .call_behind(position)
        .filter(|call| call.client == lease.holder && matches!(call.phase, Phase::Acquire | Phase::Renew))
}

/// Finds the wrong terms that the holder gave to `lease`. One without an expiry is wrong only if the lease `needs_end`.
fn wrong_terms<'a>(trace: &Trace<'a>, lease: &Lease, needs_end: bool) -> impl Iterator<Item = TracedCause<'a>> {
    lease.terms.iter().enumerate().filter_map(move |(index, term)| {
        let call = holders_call(trace, lease, term.position)?;
        let is_initial = index == 0;
        if !is_initial && creates_another_lease(trace, lease, call) {
            return None;
        }
        let later_terms = &lease.terms[index + 1..];
        match term.expires_at {
            None if needs_end => judge_no_ttl(trace, lease, later_terms, call),
            None => None,
            // A renewal that creates a lease breaks `reported-loss` instead, so its expiry is not judged.
            Some(_) if call.phase == Phase::Renew && is_initial => None,
            Some(_) => wrong_length(trace, lease, term, call),
        }
    })
}

/// Returns whether `call` gave its client a second lease. The requested TTL then applies to that lease, not to `lease`.
fn creates_another_lease(trace: &Trace, lease: &Lease, call: Call) -> bool {
    trace.leases_of_sender(lease.lock, call).any(|other| other.start > call.executed)
}

/// Judges a `call` that left `lease` without a TTL. Either a later command set one, or the operation finished without
/// setting one, or it was interrupted first.
fn judge_no_ttl<'a>(trace: &Trace<'a>, lease: &Lease, later: &[Term], call: Call<'a>) -> Option<TracedCause<'a>> {
    let name = trace.name(call.client);
    let operation = names::phase(call.phase);
    if let Some(follow_up) = find_follow_up(trace, lease, later, call) {
        let claim =
            tr!("{name}'s {operation} left the lock without a TTL until a later command set one.", name, operation);
        return Some(CauseKind::SeparateExpiry.at_call(call, claim).citing([follow_up]).warning());
    }
    let repair = later.iter().find(|term| term.expires_at.is_some());
    let endless_until = repair.map_or(lease.end, |term| term.position);
    let acquire = if call.phase == Phase::Acquire { trace.operation_at(call.client, call.sent) } else { None };
    // `acquire` is `None` for a renewal. If the operation ran to its end, the lock never meant to set a TTL.
    let has_returned = acquire.is_none_or(|acquire| acquire.has_succeeded() && acquire.end < endless_until);
    let end = acquire.map_or(lease.end, |acquire| acquire.end);
    let is_answered = trace.calls(call.client, call.phase, call.sent..end).all(|sent| sent.is_answered());
    if (has_returned && is_answered) || trace.header.ttl.is_none() {
        let claim = tr!(
            "{name}'s {operation} left the lock without a TTL, so nothing frees it if {name} fails.",
            name,
            operation
        );
        let finding = CauseKind::NoExpiry.at_call(call, claim);
        let had_ttl = lease.terms.iter().any(|term| term.position < call.executed && term.expires_at.is_some());
        let keep = tr!("Keep the TTL in this write, or set it again in the same command.");
        return Some(if had_ttl { finding.with_fix(keep) } else { finding });
    }
    let rest = call.sent..acquire.map_or(lease.end, |acquire| acquire.end.saturating_add(1));
    if is_answered && !trace.has_crashed(call.client, rest.clone()) && !trace.is_influenced(call.client, rest) {
        // No fault interrupted the acquire: a rival came first, or the client did not know that it had the lock.
        // Neither shows a missing TTL.
        return None;
    }
    let claim = tr!(
        "{name}'s {operation} wrote the lock without a TTL, and was interrupted before it had set one.",
        name,
        operation
    );
    Some(CauseKind::SeparateExpiry.at_call(call, claim).defect_if(blocks_waiter(trace, call, acquire, endless_until)))
}

/// Returns the later command of the same attempt that set the expiry which `call` had left out.
fn find_follow_up<'a>(trace: &Trace<'a>, lease: &Lease, later_terms: &[Term], call: Call<'a>) -> Option<Call<'a>> {
    later_terms
        .iter()
        .filter(|term| term.expires_at.is_some())
        .take(MAX_FOLLOW_UPS)
        .filter_map(|term| trace.call_behind(term.position))
        .chain(trace.call_behind(lease.end).filter(Call::only_sets_expiry))
        .find(|later| flow::preceding_calls(trace, *later).iter().any(|earlier| earlier.sent == call.sent))
}

/// Returns whether another acquire had to wait for long on a lease that had no TTL from `call` to `until`.
///
/// `own` is the acquire that sent `call`. A waiter that crashed does not count.
fn blocks_waiter(trace: &Trace, call: Call, own: Option<&LockOperation>, until: usize) -> bool {
    let own_start = own.map_or(NEVER, |own| own.start);
    let mut others = trace.operations.iter().filter(|other| other.phase == Phase::Acquire && other.start != own_start);
    let is_blocked = |other: &&LockOperation| {
        other.end > call.executed && other.start < until && !trace.has_crashed(other.client, other.start..until)
    };
    let Some(waiter) = others.find(is_blocked) else { return false };
    until == NEVER || trace.is_long_block(trace.span(waiter.start.max(call.executed)..until))
}

/// Finds that a term is too long or too short for the requested TTL.
fn wrong_length<'a>(trace: &Trace<'a>, lease: &Lease, term: &Term, call: Call<'a>) -> Option<TracedCause<'a>> {
    let ttl = trace.requested_ttl(call.client, term.position)?;
    let length = trace.term_length(term)?;
    let min = trace.minus_margin(percent_of(ttl, MIN_LEASE_PERCENT));
    let is_too_short = length < min && requested_length(trace, lease, term, call).is_some_and(|length| length < min);
    // The application may extend a lease beyond the TTL on purpose, but not so far that it blocks others for long.
    let is_too_long =
        length > ttl + percent_of(ttl, JITTER_PERCENT) + CLIENT_ROUNDING && !is_manual_extension(trace, &call);
    let is_far_too_long = length > percent_of(ttl, LONG_BLOCK_PERCENT) + CLIENT_ROUNDING;
    if !is_too_short && !is_too_long && !is_far_too_long {
        return None;
    }
    let error = length.0.cast_signed() - ttl.0.cast_signed();
    if let Some(finding) = flow::expiry_by_client_clock(trace, call, error) {
        return Some(finding);
    }
    let claim = tr!(
        "{name} asked for a TTL of {ttl}, but `{command}` set a lease of {length}.",
        name = trace.name(call.client),
        command = trace.command(&call),
        ttl,
        length
    );
    let does_harm = is_too_short && ends_too_soon(trace, lease, term.position, ttl);
    let finding = CauseKind::WrongTtl.at_call(call, claim).defect_if(is_far_too_long || does_harm);
    let previous = lease.terms[..lease.terms.partition_point(|other| other.position < term.position)].last();
    let added = previous.and_then(|previous| Some(term.expires_at?.since(previous.expires_at?)));
    if added.is_some_and(|added| added.0.abs_diff(ttl.0) <= SERVER_ROUNDING.0) {
        return Some(finding.with_fix(tr!("Set the requested TTL, without adding to what is left.")));
    }
    if is_too_short && previous.is_none() && has_kept_expiry(trace, call, term) {
        return Some(finding.with_fix(tr!("Set the key's TTL on every acquire, not only when the key is created.")));
    }
    Some(finding)
}

/// Returns whether a short lease did harm: it ran out while its holder relied on it, and a whole `ttl` would have
/// lasted until the release or the next renewal. That `ttl` counts from `since` or the last term, whichever is later.
fn ends_too_soon(trace: &Trace, lease: &Lease, since: usize, ttl: Span) -> bool {
    let holds = trace.holds.iter().filter(|hold| hold.client == lease.holder && hold.lock == lease.lock);
    // A hold relied on `lease` if the lease ended during the hold, or if the hold's acquire had returned that lease.
    let relies_on_it = |hold: &&Hold| {
        let acquired = trace.last_lease(hold.client, hold.lock, hold.requested..hold.entered);
        lease.end < hold.left && (hold.entered < lease.end || acquired.is_some_and(|last| last.start == lease.start))
    };
    holds.filter(relies_on_it).any(|hold| {
        let renewal = trace.calls(hold.client, Phase::Renew, lease.end..hold.left).find(Call::is_answered);
        let needed_until = renewal.map_or(hold.left, |renewal| renewal.position());
        // Compare times, because a rival's removal after a stored deadline also counts as running out.
        let has_run_out =
            lease.last_term().expires_at.is_some_and(|end| end <= trace.time(lease.end) + SERVER_ROUNDING);
        has_run_out && trace.span(since.max(lease.last_term().position)..needed_until) <= ttl
    })
}

/// Returns whether `term` ends with the expiry that a key already had before `call` changed it.
fn has_kept_expiry(trace: &Trace, call: Call, term: &Term) -> bool {
    let mut records = trace.changes(call).filter_map(|change| trace.record_before(&call, change.key));
    records.any(|record| record.expires_at == term.expires_at)
}

fn percent_of(ttl: Span, percent: u64) -> Span {
    Span(ttl.0.saturating_mul(percent) / 100)
}

fn is_manual_extension(trace: &Trace, call: &Call) -> bool {
    call.phase == Phase::Renew && trace.is_manual(call)
}

/// Returns the time from the start of the attempt to the term's expiry. Unlike the term's own length, this is not
/// shortened by a delay, so it shows what the client asked for.
///
/// Returns `None` if the expiry can stem from an earlier request: a session's, or one on another node or key.
fn requested_length(trace: &Trace, lease: &Lease, term: &Term, call: Call) -> Option<Span> {
    if trace.header.service() == ServiceKind::Coordinator {
        return None;
    }
    let start = if call.phase == Phase::Acquire {
        if trace.header.uses_quorum() && stores_later_expiry(trace, term, call) {
            return None;
        }
        trace.operation_at(call.client, call.sent)?.start
    } else if may_stem_from_earlier_renewal(trace, lease, term, call) {
        return None;
    } else {
        let latest_first = flow::preceding_calls(trace, call);
        latest_first.last().unwrap_or(&call).sent
    };
    Some(term.expires_at?.since(trace.time(start)))
}

/// Returns whether the expiry of `term` can be that of another node or key, which `call` did not renew.
fn may_stem_from_earlier_renewal(trace: &Trace, lease: &Lease, term: &Term, call: Call) -> bool {
    let has_shortened =
        lease.terms.iter().any(|other| other.position <= term.position && other.expires_at > term.expires_at);
    !has_shortened && (trace.header.uses_quorum() || stores_later_expiry(trace, term, call))
}

/// Returns whether `call` stored a record that outlasts `term`, in which case another key or node limits the lease.
fn stores_later_expiry(trace: &Trace, term: &Term, call: Call) -> bool {
    let term_end = term.expires_at.map(|end| end + SERVER_ROUNDING);
    trace.changes(call).filter_map(|change| change.record).any(|record| record.expires_at > term_end)
}
