//! Traces damaged data and overlapping critical sections back to a missing lease.

use std::ops::Range;

use super::{CauseKind, Finding, admission, command, expiry, loss};
use crate::check::{Property, Report, Violation};
use crate::explain::trace::{Call, Hold, Trace};
use crate::history::{
    Effect, EventKind, GrantEnd, Guard, Lease, LockEvent, Mode, NEVER, Operation, Outcome, Phase, Token,
};
use crate::tr;
use crate::wire::{ClientId, LockId, Reply};

/// Explains why clients were in the critical section together, or one without a lease.
pub fn overlap<'a>(trace: &Trace<'a>, report: &Report, violation: &Violation) -> Option<Finding<'a>> {
    let holds = violation.clients.iter().filter_map(|client| trace.hold_at(*client, violation.lock, violation.event));
    let mut holds: Vec<&Hold> = holds.collect();
    if violation.property == Property::MutualExclusion && admission::permits(trace, violation.lock?).is_some() {
        // A violation names two clients, but any holder of a semaphore can be the one too many.
        holds.extend(trace.holds.iter().filter(|hold| {
            Some(hold.lock) == violation.lock
                && !violation.clients.contains(&hold.client)
                && (hold.entered..hold.left).contains(&violation.event)
        }));
    }
    if let Some(finding) = holds.iter().find_map(|hold| unprotected(trace, report, hold, violation.event)) {
        return Some(finding);
    }
    let (first, last) =
        (*holds.iter().min_by_key(|hold| hold.entered)?, *holds.iter().max_by_key(|hold| hold.entered)?);
    let lease = last_lease(trace, first.client, first.lock, first.requested..violation.event);
    if violation.property == Property::NoOverrun {
        // On the wall clock, the end of a lease is recorded a little after its expiry.
        return lease_end(trace, lease?);
    }
    holds.retain(|hold| hold.client != last.client);
    holds.sort_by_key(|hold| hold.entered);
    admission::explain(trace, &holds, last, lease)
}

/// Explains why a critical section had no lease at `position`. Returns `None` if it had one, or if that is unknown.
fn unprotected<'a>(trace: &Trace<'a>, report: &Report, hold: &Hold, position: usize) -> Option<Finding<'a>> {
    if !hold.acquired {
        let claim =
            tr!("{name} entered the critical section although its acquire had failed.", name = trace.name(hold.client));
        let attempt = trace.last_attempt(hold.client, Phase::Acquire, hold.requested..hold.entered);
        return Some(CauseKind::FailOpen.at(hold.entered, claim).citing(attempt));
    }
    let position = position.min(hold.left);
    match last_lease(trace, hold.client, hold.lock, hold.requested..position) {
        Some(lease) if lease.end > position => None,
        // A nested acquire succeeded only because the outer lease had ended, and then released its own.
        Some(lease) if lease.start > hold.entered && lease.ended_by == Some((GrantEnd::Removed, Some(hold.client))) => {
            lease_end(trace, last_lease(trace, hold.client, hold.lock, hold.requested..hold.entered).unwrap_or(lease))
        }
        Some(lease) => lease_end(trace, lease),
        None => (report.verdict(Property::NoFalseSuccess).is_violated())
            .then(|| never_granted(trace, hold.client, hold.lock, hold.requested..hold.entered)),
    }
}

fn last_lease<'t>(trace: &'t Trace, client: ClientId, lock: LockId, range: Range<usize>) -> Option<&'t Lease> {
    trace.leases.during(lock, range).filter(|lease| lease.holder == client).max_by_key(|lease| lease.end)
}

/// Explains why a lease ended before its holder was done.
fn lease_end<'a>(trace: &Trace<'a>, lease: &Lease) -> Option<Finding<'a>> {
    match lease.ended_by {
        Some((GrantEnd::Removed, _)) => command::interference(trace, lease, lease.end),
        Some((GrantEnd::Lost, _)) => Some(loss::lost(trace, lease)),
        Some((GrantEnd::Expired, _)) | None => expiry::expired(trace, lease),
    }
}

/// Explains an acquire that reported success without ever having a lease.
fn never_granted<'a>(trace: &Trace<'a>, client: ClientId, lock: LockId, acquire: Range<usize>) -> Finding<'a> {
    let (name, end) = (trace.name(client), acquire.end);
    let attempt = trace.last_attempt(client, Phase::Acquire, acquire.clone());
    let vote =
        trace.calls(client, Phase::Acquire, acquire.clone()).rfind(|call| call.wrote && trace.header.uses_quorum());
    let rival = trace.leases.during(lock, attempt.last().map_or(end, |call| call.position())..end).next();
    // A write with a past expiry emits no key event. If the run has other leases, count a success reply as a write.
    let stored = |call: &Call| call.wrote || (is_accepted(call) && !trace.leases.is_empty());
    let first_write =
        trace.calls(client, Phase::Acquire, acquire.clone()).find(|call| stored(call) && !call.is_housekeeping());
    let outlasted =
        || expiry::slow_acquire(trace, first_write.filter(|_| rival.is_none() && !trace.header.uses_quorum())?, end);
    let born_expired = || {
        let call = *attempt.iter().find(|call| stored(call) && rival.is_none())?;
        expiry::slow_clock(trace, call, trace.header.ttl?, call.executed)
    };
    // Writing the value that the holder also stored does not change who owns the entry.
    let overwrite = || {
        let (rival, creator) = (rival?, trace.creator(rival?)?);
        let is_write = |call: &&Call| !call.is_script() && call.command == creator.command && is_accepted(call);
        let call =
            *attempt.iter().find(is_write).filter(|call| call.executed > rival.start && !trace.header.uses_quorum())?;
        Some(
            command::race(trace, rival.holder, rival.start, call)
                .unwrap_or_else(|| command::takeover(trace, rival, call, call.executed)),
        )
    };
    let shared = rival.and_then(|rival| attempt.iter().find_map(|call| command::shared_token(trace, rival, *call)));
    if let Some(finding) =
        loss::lost_vote(trace, client, acquire).or_else(overwrite).or(shared).or_else(born_expired).or_else(outlasted)
    {
        return finding;
    }
    let claim = match rival.map(|rival| trace.name(rival.holder)) {
        _ if trace.header.uses_quorum() => {
            tr!("{name}'s acquire reported success without holding a majority of the nodes.", name)
        }
        Some(rival) => {
            tr!("{name}'s acquire reported success although the lock still belonged to {rival}.", name, rival)
        }
        None => tr!("{name}'s acquire reported success although it left no lease on the server.", name),
    };
    let was_accepted = rival.is_none() && !trace.header.uses_quorum() && attempt.last().is_some_and(is_accepted);
    let finding = CauseKind::FalseSuccess.at(end, claim).citing(attempt).citing(vote);
    if !was_accepted {
        return finding;
    }
    finding.with_fix(tr!(
        "Check that the acquire stores the lock, and which expiry it sets: a TTL of zero or less, or a time in the past, deletes the key."
    ))
}

/// Returns whether a script or a command that sets a value or an expiry reported success.
fn is_accepted(call: &Call) -> bool {
    let name = call.command.name();
    let may_write = ["SET", "EXPIRE", "EVAL", "FCALL", "INSERT", "UPDATE"].iter().any(|verb| name.contains(verb));
    may_write && call.reply.is_some_and(|reply| [Reply::Integer(1), Reply::ok()].contains(reply))
}

/// Explains a success that was either never true or no longer true when it was reported.
pub fn false_success<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<Finding<'a>> {
    let (client, lock, end) = (*violation.clients.first()?, violation.lock?, violation.event);
    if !matches!(trace.lock_events(client, end..end + 1).next()?.1, LockEvent::Renewed { .. }) {
        let start = trace.lock_events(client, 0..end).rfind(|(_, event)| **event == LockEvent::Acquiring);
        let acquire = start.map_or(0, |(position, _)| position)..end;
        return match last_lease(trace, client, lock, acquire.clone()) {
            Some(lease) => lease_end(trace, lease),
            None => Some(never_granted(trace, client, lock, acquire)),
        };
    }
    let call = trace.calls(client, Phase::Renew, 0..end).rfind(|call| call.executed < end)?;
    let changed = trace.leases.during(lock, call.executed..end).find_map(|lease| {
        let term =
            lease.terms.iter().find(|term| term.by == Some(client) && (call.executed..end).contains(&term.position))?;
        command::interference(trace, lease, term.position).filter(|_| lease.holder != client)
    });
    // The holder may have set the same expiry in the same millisecond, so that nothing changed.
    let unchanged = || {
        let rival = trace.leases.during(lock, call.executed..call.executed).find(|lease| lease.holder != client)?;
        let claim = tr!(
            "The server accepted {name}'s renewal of {holder}'s lock, because no owner check stopped it.",
            name = trace.name(client),
            holder = trace.name(rival.holder)
        );
        let is_blind = trace.calls(client, Phase::Renew, 0..end).all(|other| other.command.is_like(call.command));
        (is_blind && !call.is_script() && is_accepted(&call))
            .then(|| CauseKind::NoOwnerCheck.at(call.executed, claim).citing([call]))
    };
    let own = last_lease(trace, client, lock, 0..end).filter(|lease| call.wrote || lease.end > call.executed);
    let claim = tr!("{name}'s renewal reported success although {name} had no lease.", name = trace.name(client));
    changed
        .or_else(|| lease_end(trace, own?))
        .or_else(unchanged)
        .or(Some(CauseKind::FalseSuccess.at(end, claim).citing([call])))
}

/// Explains a lease that ended and came back.
pub fn gap<'a>(trace: &Trace<'a>, lease: &Lease, violation: &Violation) -> Option<Finding<'a>> {
    let Some(call) = trace.origin(violation.event).filter(|call| call.phase == Phase::Renew) else {
        return lease_end(trace, lease);
    };
    let was_displaced =
        |rival: &&Lease| rival.holder != call.client && rival.ended_by == Some((GrantEnd::Removed, Some(call.client)));
    if let Some(rival) = trace.leases.during(lease.lock, call.executed..violation.event).find(was_displaced) {
        return lease_end(trace, rival);
    }
    let claim = tr!(
        "{name}'s renewal gave it the lock again, which hid that its lease had ended at {at}.",
        name = trace.name(lease.holder),
        at = violation.from
    );
    Some(CauseKind::Resurrection.at(violation.event, claim).citing([call]))
}

/// Explains a fencing token that is not higher than an earlier one.
pub fn token_order<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<Finding<'a>> {
    let tokens = |client, end| {
        trace.lock_events(client, 0..end).rev().find_map(|(position, event)| match event {
            LockEvent::Acquired { token, .. } => Some((position, token.as_ref())),
            _ => None,
        })
    };
    let [later, earlier] = violation.clients[..] else { return None };
    let (to, new) = tokens(later, violation.event + 1)?;
    let (from, old) = tokens(earlier, if later == earlier { to } else { violation.event + 1 })?;
    let (Some(Token::Fencing(new)), Some(Token::Fencing(old))) = (new, old) else {
        let claim = match new {
            Some(_) => tr!("The resource compares tokens, but this lock's tokens are identifiers that have no order."),
            None => tr!("The resource compares tokens, but this lock issues none."),
        };
        return Some(CauseKind::OpaqueToken.at(to, claim));
    };
    let attempt = trace.last_attempt(later, Phase::Acquire, 0..to);
    let from = trace.calls(earlier, Phase::Acquire, 0..from).next_back().map_or(from, |call| call.sent);
    let kind = loss::server_fault(trace, earlier, from..to).map_or(CauseKind::TokenOrder, |finding| finding.kind);
    let claim = tr!(
        "{title}: {later} received fencing token {new}, although the earlier holder, {earlier}, had {old}.",
        title = kind.title(),
        later = trace.name(later),
        earlier = trace.name(earlier),
        new,
        old
    );
    Some(kind.at(to, claim).citing(attempt))
}

/// Explains a write that damaged the data, from how it and the request that it conflicts with were protected.
pub fn damage<'a>(trace: &Trace<'a>, report: &Report, violation: &Violation) -> Option<Finding<'a>> {
    if violation.property == Property::NoOversell
        && let Some(lost) = report.verdict(Property::NoLostUpdate).violations().first()
    {
        return damage(trace, report, lost);
    }
    let mut earlier = accepted(trace, violation.event + 1).filter(|(_, effect)| Some(effect.cell) == violation.cell);
    let write = earlier.next()?;
    let rival = earlier.find(|(_, effect)| {
        (effect.operation != Operation::Read || violation.property == Property::NoStaleWrite)
            && violation.clients.get(1).is_none_or(|victim| effect.client == *victim)
    })?;
    let involves_both = |overlap: &&Violation| {
        overlap.event <= violation.event && [write, rival].iter().all(|(_, by)| overlap.clients.contains(&by.client))
    };
    if trace.header.guarantees.exclusion {
        if let Some(finding) = [write, rival].into_iter().find_map(|(at, effect)| uncovered(trace, report, at, effect))
        {
            return Some(finding);
        }
        if let Some(together) = report.verdict(Property::MutualExclusion).violations().iter().rfind(involves_both) {
            return overlap(trace, report, together);
        }
    }
    unserialized(trace, violation, write.1, rival)
}

/// Explains damage that no failure of the lock accounts for.
fn unserialized<'a>(
    trace: &Trace<'a>,
    violation: &Violation,
    write: &Effect,
    (position, rival): (usize, &Effect),
) -> Option<Finding<'a>> {
    let (name, other, at) = (trace.name(write.client), trace.name(rival.client), trace.time(position));
    if violation.property == Property::ExactlyOnce {
        let claim = tr!(
            "{other} had already done the job at {at}, and nothing stopped {name}'s request from doing it again.",
            name,
            other,
            at
        );
        return Some(CauseKind::RepeatedJob.at(violation.event, claim));
    }
    let reason = match (hold_of(trace, write), hold_of(trace, rival)) {
        _ if trace.header.resource.guard == Guard::Timestamp => {
            tr!("the timestamps did not reveal the conflict")
        }
        _ if !trace.header.guarantees.exclusion => tr!("no lock kept them apart"),
        (Some(one), Some(two)) if one.lock != two.lock => tr!("they held different locks"),
        (Some(one), Some(two)) if one.mode == Mode::Shared || (one.entered < two.left && two.entered < one.left) => {
            tr!("the lock admits both at once")
        }
        _ => return None,
    };
    let claim = tr!("{name}'s write conflicted with {other}'s request at {at}, and {reason}.", name, other, at, reason);
    Some(CauseKind::Unprotected.at(violation.event, claim))
}

/// Explains why no single lease covered a request and the read that it was based on, if none did.
fn uncovered<'a>(trace: &Trace<'a>, report: &Report, position: usize, effect: &Effect) -> Option<Finding<'a>> {
    let (name, at) = (trace.name(effect.client), trace.time(position));
    let Some(hold) = hold_of(trace, effect) else {
        let claim = tr!("{name} used the resource at {at} without holding the lock.", name, at);
        return Some(CauseKind::Unprotected.at(position, claim));
    };
    let mut own = trace.leases.during(hold.lock, hold.entered..position).filter(|lease| lease.holder == hold.client);
    let first_end = own.next().map_or(NEVER, |lease| lease.end);
    if let Some(finding) = unprotected(trace, report, hold, position.min(first_end)) {
        return Some(finding);
    }
    if hold.left < position {
        let claim = tr!(
            "A request from {name} reached the resource at {at}, after {name} had left the critical section.",
            name,
            at
        );
        return Some(CauseKind::Delay.at(position, claim));
    }
    let (read, _) = accepted(trace, position)
        .find(|(_, read)| read.client == effect.client && read.operation == Operation::Read)?;
    let claim = tr!(
        "{name} wrote a value based on its read at {at}, which was before it acquired the lock.",
        name,
        at = trace.time(read)
    );
    (effect.operation == Operation::Write && read < hold.entered).then(|| CauseKind::Unprotected.at(read, claim))
}

fn hold_of<'t, 'a>(trace: &'t Trace<'a>, effect: &Effect) -> Option<&'t Hold<'a>> {
    trace.holds.iter().find(|hold| (hold.client, hold.number) == (effect.client, effect.hold))
}

/// Returns the requests that the resource accepted before `end`, latest first.
fn accepted<'a>(trace: &Trace<'a>, end: usize) -> impl Iterator<Item = (usize, &'a Effect)> {
    trace.events(0..end).rev().filter_map(|(position, kind)| match kind {
        EventKind::Effect(effect) if matches!(effect.outcome, Outcome::Accepted(_)) => Some((position, &**effect)),
        _ => None,
    })
}
