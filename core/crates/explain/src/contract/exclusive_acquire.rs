//! Rule 1: an acquire creates a lease only if no conflicting lease is valid.
//!
//! A *takeover* is an acquire that removes or overwrites another client's lease. A [`Hold`] is a critical section. A
//! *permit* is one of the places in a semaphore.

use locklab_checker::{Property, Report, Violation};
use locklab_history::time::{Span, Time};
use locklab_history::wire::{Record, RecordValue};
use locklab_history::{GrantEnd, Lease, Machine, Mode, Phase};
use locklab_i18n::tr;

use super::flow;
use super::lease_end::{end_reason, has_lost_expiry, was_removed_by_holder};
use super::rule::Rule;
use crate::CauseKind;
use crate::finding::TracedCause;
use crate::tolerance::{CLIENT_ROUNDING, JITTER_PERCENT, SERVER_ROUNDING};
use crate::trace::{Call, CommandChange, Hold, Influence, Trace};

/// Finds the acquires that removed a valid lease, got one beside it, or overwrote it with the same token.
pub fn check<'a>(trace: &Trace<'a>, report: &Report) -> Vec<TracedCause<'a>> {
    if trace.header.untracked().is_some() {
        let overlaps = report.verdict(Property::MutualExclusion).violations().iter();
        return overlaps.filter_map(|overlap| judge_without_leases(trace, overlap)).collect();
    }
    let mut breaches = Vec::new();
    let mut open: Vec<&Lease> = Vec::new();
    for lease in trace.leases.iter() {
        breaches.extend(takeovers(trace, report, lease).into_iter().filter_map(|call| judge_call(trace, lease, call)));

        // Leases come by lock and then by age, so this keeps those of the same lock that exist when `lease` starts.
        open.retain(|other| other.lock == lease.lock && other.end > lease.start);
        if let Some(creator) = trace.creator(lease)
            && creator.phase == Phase::Acquire
            && let Some(other) = conflicting_lease(trace, lease, &open)
            && let Some(finding) = judge_call(trace, other, creator)
        {
            breaches.push(extra_permit(trace, creator).unwrap_or(finding).affecting(lease));
        }
        open.push(lease);
    }
    breaches
}

/// Finds that `acquire` took a surplus permit: one that a client had released although its lease had already ended.
///
/// The acquire then did nothing wrong: the release has broken [`Rule::OwnerOnly`].
fn extra_permit<'a>(trace: &Trace<'a>, acquire: Call<'a>) -> Option<TracedCause<'a>> {
    // The permits are in the keys from which the acquire took something. Find a release that added to those keys.
    let takings = trace.changes(acquire).filter(|change| takes_from(trace.record_before(&acquire, change.key), change));
    let taken: Vec<&str> = takings.map(|change| change.key).collect();
    let mut releases =
        trace.calls.iter().filter(|call| call.phase == Phase::Release && call.executed < acquire.executed);
    let release = *releases.rfind(|call| {
        trace.changes(**call).any(|change| change.record.is_some() && taken.contains(&change.key))
            && !had_own_lease(trace, call)
    })?;
    let claim = tr!(
        "{name}'s release returned a permit that it no longer held: `{command}` ran although its lease had ended, and made room for {other} beside the holder.",
        name = trace.name(release.client),
        command = trace.command(&release),
        other = trace.name(acquire.client)
    );
    let finding = TracedCause { rule: Some(Rule::OwnerOnly), ..CauseKind::NoOwnerCheck.at_call(release, claim) };
    let fix = tr!("Return the permit only if this client's lease still existed, in the same script that removes it.");
    Some(finding.citing(flow::preceding_calls(trace, release)).with_fix(fix))
}

/// Returns whether `change` deletes the record `before`, replaces its string or removes one of its entries.
fn takes_from(before: Option<&Record>, change: &CommandChange) -> bool {
    let Some(before) = before else { return false };
    match (&before.value, change.record.map(|after| &after.value)) {
        (RecordValue::Fields(before), Some(RecordValue::Fields(after))) => after.len() < before.len(),
        (RecordValue::List(before), Some(RecordValue::List(after))) => after.len() < before.len(),
        (RecordValue::Scores(before), Some(RecordValue::Scores(after))) => after.len() < before.len(),
        (before, after) => Some(before) != after,
    }
}

/// Returns whether the client of `call` still had its lease, or had just removed it in the same operation.
fn had_own_lease(trace: &Trace, call: &Call) -> bool {
    let Some(release) = trace.operation_at(call.client, call.sent) else { return false };
    let mut leases = trace.leases.during(release.lock, release.start..release.end);
    let is_valid = |lease: &Lease| (lease.start..lease.end).contains(&call.executed);
    leases.any(|lease| lease.holder == call.client && (is_valid(lease) || was_removed_by_holder(lease)))
}

/// Returns the acquire commands of other clients that removed `lease`, or overwrote it with the holder's token.
fn takeovers<'a>(trace: &Trace<'a>, report: &Report, lease: &Lease) -> Vec<Call<'a>> {
    let changed_terms = &lease.terms[1..];
    let mut calls: Vec<Call> = changed_terms
        .iter()
        .filter_map(|term| rival_acquire_at(trace, lease, term.position))
        .filter(|call| is_false_success(trace, report, call) && flow::sends_token_of(trace, lease, *call))
        .collect();
    if end_reason(lease) == Some(GrantEnd::Removed)
        && let Some(removal) = rival_acquire_at(trace, lease, lease.end)
    {
        calls.push(removal);
    }
    calls
}

/// Returns the command behind the event at `position`, if it belongs to an acquire by a rival of the lease's holder.
fn rival_acquire_at<'a>(trace: &Trace<'a>, lease: &Lease, position: usize) -> Option<Call<'a>> {
    trace.call_behind(position).filter(|call| call.client != lease.holder && call.phase == Phase::Acquire)
}

/// Returns whether the acquire that sent `call` violated `no-false-success`.
fn is_false_success(trace: &Trace, report: &Report, call: &Call) -> bool {
    let violations = report.verdict(Property::NoFalseSuccess).violations();
    let acquire = trace.operation_at(call.client, call.sent);
    acquire.is_some_and(|acquire| violations.iter().any(|violation| violation.event == acquire.end))
}

/// Returns the newest of the `open` leases that leaves no room for `lease`.
fn conflicting_lease<'l>(trace: &Trace, lease: &Lease, open: &[&'l Lease]) -> Option<&'l Lease> {
    let permits = trace.header.locks.get(usize::from(lease.lock.0))?.permits.unwrap_or(1) as usize;
    let others: Vec<&Lease> = open.iter().copied().filter(|other| other.holder != lease.holder).collect();
    let is_full = lease.mode == Mode::Exclusive && others.len() >= permits;
    // If all permits are taken, any lease conflicts. Otherwise only a reader and a writer do.
    others.into_iter().rfind(|other| is_full || other.mode != lease.mode)
}

/// Judges a `call` that disregarded `lease`. A takeover within the rounding of the expiry is allowed.
fn judge_call<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>) -> Option<TracedCause<'a>> {
    let term = lease.terms.iter().rfind(|term| term.position < call.executed)?;
    let remaining = term.expires_at.unwrap_or(Time::NEVER).since(trace.time(call.executed));
    if trace.minus_margin(remaining) <= SERVER_ROUNDING {
        return None;
    }
    // An acquire that checks the lock, and sees that a fault has left it without an expiry, is right to clear it.
    let may_have_checked = call.is_script() || !flow::preceding_calls(trace, call).is_empty();
    if may_have_checked && has_lost_expiry(trace, lease) {
        return None;
    }
    // Clearing the lease of a crashed client harms nobody, so it is negligible.
    let has_holder_crashed = trace.has_crashed(lease.holder, lease.start..call.executed);
    Some(diagnose(trace, lease, call, remaining).affecting(lease).negligible_if(has_holder_crashed))
}

/// Says why `call` disregarded `lease`, which was valid for another `remaining`.
fn diagnose<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>, remaining: Span) -> TracedCause<'a> {
    let name = trace.name(call.client);
    let holder = trace.name(lease.holder);
    // How far the sender's clock was ahead of the holder's. Zero if it was behind, or the attempt used no timestamp.
    let skew = Span(flow::clock_skew(trace, call, Machine::Client(lease.holder)).max(0).unsigned_abs());
    let race = flow::race(trace, lease, call);
    // A script or an SQL statement may check the expiry again itself, so an earlier read does not prove a race.
    let is_certain_race = race.is_some() && !call.is_script() && !call.command.is_sql();
    // If the skew covers the rest of the lease, the lease looked expired to the sender.
    if skew + SERVER_ROUNDING >= remaining && !is_certain_race {
        let claim = tr!(
            "{name}'s clock was {skew} ahead of {holder}'s, so {name} treated {holder}'s valid lease as expired and \
             took the lock.",
            name,
            holder,
            skew
        );
        return CauseKind::ClientClock.at_call(call, claim);
    }
    if let Some(finding) = race.or_else(|| flow::shared_token(trace, lease, call)) {
        return finding;
    }
    let command = trace.command(&call);
    let claim = if trace.has_stored(call) {
        tr!("{name}'s `{command}` took the lock although {holder}'s lease was still valid.", name, command, holder)
    } else {
        tr!("{name}'s `{command}` removed the lock although {holder}'s lease was still valid.", name, command, holder)
    };
    // A client that counts in whole seconds may take a lease slightly early, which is only a warning.
    let rounding = CLIENT_ROUNDING.min(trace.percent_of_ttl(JITTER_PERCENT));
    let finding = CauseKind::Overwrite.at_call(call, claim).defect_if(remaining > rounding);
    if trace.has_stored(call) {
        finding
    } else {
        finding.with_fix(tr!("Leave another client's lock in place until it has expired."))
    }
}

/// Judges the acquire of the last client to enter an `overlap` of critical sections, when the leases are unknown.
///
/// An earlier client is assumed to have a valid lease if it asked for the lock less than one TTL ago.
fn judge_without_leases<'a>(trace: &Trace<'a>, overlap: &Violation) -> Option<TracedCause<'a>> {
    let mut holds: Vec<&Hold> = trace.open_holds(overlap).collect();
    let newest = holds.pop()?;
    let call = last_write(trace, newest)?;
    let are_younger_than_ttl =
        trace.header.ttl.is_none_or(|ttl| holds.iter().all(|hold| trace.span(hold.requested..overlap.event) < ttl));
    if !are_younger_than_ttl || trace.data_loss(0..overlap.event).is_some() {
        return None;
    }
    let creators: Vec<Call> = holds
        .iter()
        .filter_map(|hold| last_write(trace, hold))
        .filter(|other| other.executed < call.executed)
        .collect();
    if let Some(race) = creators.iter().find_map(|creator| flow::race_with(trace, &[*creator], call)) {
        return Some(race);
    }
    let [creator] = creators[..] else { return None };
    flow::shared_token_with(trace, creator, call).or_else(|| judge_overwrite(trace, creator, call))
}

/// Returns the last write of the acquire that led to `hold`.
fn last_write<'a>(trace: &Trace<'a>, hold: &Hold) -> Option<Call<'a>> {
    trace.calls(hold.client, Phase::Acquire, hold.requested..hold.entered).rfind(|call| call.wrote)
}

/// Finds that `call` overwrote what `creator` had stored, if no other write, clock or fault can account for it.
fn judge_overwrite<'a>(trace: &Trace<'a>, creator: Call<'a>, call: Call<'a>) -> Option<TracedCause<'a>> {
    let mut between = trace.calls.iter().filter(|other| (creator.executed..call.executed).contains(&other.executed));
    let has_other_write = between.any(|other| other.wrote && other.client != creator.client);
    let is_skewed = flow::clock_skew(trace, call, Machine::Client(creator.client)) != 0;
    let mut influences = trace.influences(creator.client, creator.sent..call.executed);
    if has_other_write || is_skewed || influences.any(|influence| influence != Influence::Interleaving) {
        return None;
    }
    let claim = tr!(
        "{name}'s acquire took the lock although {holder} had held it for less than the TTL.",
        name = trace.name(call.client),
        holder = trace.name(creator.client)
    );
    Some(CauseKind::Overwrite.at_call(call, claim))
}
