//! Explains why a lease expired before its holder was done: it was too short, was not renewed, or was used up waiting.

use std::ops::Range;

use super::{CauseKind, Finding, command, liveness, loss};
use crate::check::state::RunState;
use crate::explain::names;
use crate::explain::trace::{Call, Hold, Trace};
use crate::history::{ClientEvent, EventKind, FaultEvent, Lease, LockEvent, Machine, MessageFault, NEVER, Phase, Step};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::ClientId;

/// The allowance for rounding by servers when durations are compared.
pub const TOLERANCE: Span = Span::from_millis(3);

/// Explains the expiry of a lease that its holder still relied on.
pub fn expired<'a>(trace: &Trace<'a>, lease: &Lease) -> Option<Finding<'a>> {
    let mut holds = trace.holds.iter().filter(|hold| (hold.client, hold.lock) == (lease.holder, lease.lock));
    let hold = holds.find(|hold| hold.requested < lease.end && hold.left >= lease.end);
    let section = hold.map_or(NEVER..NEVER, |hold| hold.entered..hold.left);
    let own_term = lease.terms.iter().rfind(|term| term.by == Some(lease.holder))?;
    let is_short = trace
        .requested_ttl(lease.holder, own_term.position)
        .is_some_and(|ttl| trace.span(own_term.position..lease.end) < ttl);
    let finding = wrong_unit(trace, lease)
        .filter(|_| is_short)
        .or_else(|| cut_short(trace, lease))
        .or_else(|| blocked_inside(trace, lease, section.start))
        .or_else(|| shortened(trace, lease, section.end))
        .or_else(|| renewal_starved(trace, lease))
        .or_else(|| renewal_stopped(trace, lease, section.end))
        .or_else(|| renewal_failed(trace, lease, own_term.position))
        .unwrap_or_else(|| used_up(trace, lease, own_term.position, section));
    let set_by = trace.origin(own_term.position).filter(|call| call.client == lease.holder && finding.calls.is_empty());
    Some(finding.citing(set_by))
}

/// Explains, without knowing the leases, a critical section that was older than the TTL when another began at `end`.
pub fn outlasted_ttl<'a>(trace: &Trace<'a>, hold: &Hold, end: usize) -> Option<Finding<'a>> {
    let (ttl, range) = (trace.header.ttl?, hold.requested..end);
    let paused = paused_time(trace, hold.client, range.clone());
    let renews = trace.calls(hold.client, Phase::Renew, range.clone()).next().is_some();
    let kind = match trace.faults(range.clone()).next() {
        Some(_) if paused.0 > ttl.0 / 2 => CauseKind::Pause,
        None if !renews => CauseKind::LongWork,
        _ => return None,
    };
    let claim = tr!(
        "{title}: {name} had asked for a TTL of {ttl}, and was still in the critical section {age} later, when the next client entered.",
        title = kind.title(),
        name = trace.name(hold.client),
        age = trace.span(range),
        ttl
    );
    Some(kind.at(end, claim).citing(trace.last_attempt(hold.client, Phase::Acquire, hold.requested..hold.entered)))
}

/// Detects an acquire that a pause or delay held up for a whole TTL between sending `write` and returning at `end`.
pub fn slow_acquire<'a>(trace: &Trace<'a>, write: Call<'a>, end: usize) -> Option<Finding<'a>> {
    let (ttl, range) = (trace.header.ttl?, write.sent..end);
    let paused = (CauseKind::Pause, paused_time(trace, write.client, range.clone()));
    let delayed = (CauseKind::Delay, delay_time(trace, write.client, range));
    let (kind, lost) = [paused, delayed].into_iter().find(|(_, lost)| *lost >= ttl)?;
    let claim = tr!(
        "{name}'s acquire was held up for {lost}, which used up its TTL of {ttl}, and then reported success.",
        name = trace.name(write.client),
        lost,
        ttl
    );
    Some(kind.at(end, claim).citing([write]))
}

/// Detects a lease whose length is the requested TTL in another unit.
pub fn wrong_unit<'a>(trace: &Trace<'a>, lease: &Lease) -> Option<Finding<'a>> {
    let intended = trace.requested_ttl(lease.holder, lease.start)?;
    let (longer, seconds) = (Span(intended.0.saturating_mul(1_000)), intended.0.div_ceil(1_000_000));
    lease.terms.iter().find_map(|term| {
        let (length, call) = (trace.length(term)?, trace.origin(term.position));
        let has_seconds = |call: Call| call.command.args().iter().any(|arg| **arg == *seconds.to_string().as_bytes());
        let shorter = Span::from_millis(seconds);
        let is_shorter = length.0.abs_diff(shorter.0) <= TOLERANCE.0 && length.0 < intended.0 / 10;
        let (actual, mistake) = if length.0.abs_diff(longer.0) <= longer.0 / 1_000 {
            (longer, tr!("milliseconds were passed to a command that expects seconds"))
        } else if let Some(actual) = [1_000, 1_000_000]
            .map(|factor| longer.0.saturating_mul(factor))
            .into_iter()
            .find(|actual| length.0.abs_diff(*actual) <= actual / 1_000)
        {
            (Span(actual), tr!("it was passed in microseconds or nanoseconds"))
        } else if is_shorter && call.is_some_and(has_seconds) {
            (shorter, tr!("seconds were passed to a command that expects milliseconds"))
        } else {
            return None;
        };
        let claim = tr!(
            "The intended TTL is {intended}, but the server received {actual}: {mistake}.",
            intended,
            actual,
            mistake
        );
        let sets_own_ttl = |(_, kind): (usize, &EventKind)| {
            let EventKind::Client { event: ClientEvent::Step { step }, .. } = kind else { return false };
            step.ttl() == Some(actual)
        };
        let is_intended = trace.events(0..term.position).any(sets_own_ttl);
        (!is_intended).then(|| CauseKind::WrongTtl.at(term.position, claim).citing(call))
    })
}

/// Detects a watchdog whose successive renewals made a lease more than three times as long as it first was.
pub fn grown<'a>(trace: &Trace<'a>, lease: &Lease) -> Option<Finding<'a>> {
    let [first, .., previous, last] = &lease.terms[..] else { return None };
    let (initial, before, length) = (trace.length(first)?, trace.length(previous)?, trace.length(last)?);
    let has_grown = length.0 / 3 > initial.0 && length.0.saturating_sub(before.0) > initial.0 / 10;
    let is_watchdog =
        |call: &Call| (call.client, call.phase) == (lease.holder, Phase::Renew) && !is_manual(trace, call);
    let renewal = trace.origin(last.position).filter(|call| has_grown && is_watchdog(call))?;
    let claim = tr!(
        "{name}'s renewals grew its lease from {initial} to {length}, so a crash blocks the lock for that long.",
        name = trace.name(lease.holder),
        initial,
        length
    );
    Some(CauseKind::GrowingLease.at(last.position, claim).citing([renewal]))
}

/// Returns how far a machine's wall clock was ahead before `position`, in microseconds.
pub fn clock_offset(trace: &Trace, of: Machine, position: usize) -> i64 {
    trace.events(0..position).fold(0, |current, (_, kind)| match *kind {
        EventKind::Clock { machine, offset } if machine == of => offset,
        EventKind::Fault(FaultEvent::ClockJumped { machine, by }) if machine == of => current.saturating_add(by),
        _ => current,
    })
}

/// Detects a lease that ended earlier than its holder had asked for.
fn cut_short<'a>(trace: &Trace<'a>, lease: &Lease) -> Option<Finding<'a>> {
    let (own, last) = (lease.terms.iter().rfind(|term| term.by == Some(lease.holder))?, lease.last_term());
    let (name, at) = (trace.name(lease.holder), trace.time(lease.end));
    let was_moved = at + TOLERANCE < own.expires_at.unwrap_or(Time::NEVER);
    let shortfall =
        trace.requested_ttl(lease.holder, own.position).unwrap_or(Span::ZERO) - trace.span(own.position..lease.end);
    if was_moved && last.by.is_some_and(|by| by != lease.holder) {
        return command::interference(trace, lease, last.position);
    }
    let server_clock = trace.faults(0..lease.end).rev().find_map(|(position, fault)| match *fault {
        FaultEvent::ClockJumped { machine: Machine::Node(node), by: by @ 1.. }
            if was_moved && position > own.position =>
        {
            Some((node, tr!("jumped forward by {by}", by = Span(by.unsigned_abs()))))
        }
        FaultEvent::ClockDrifted { machine: Machine::Node(node), ppm: 1.. } if shortfall > TOLERANCE => {
            Some((node, tr!("ran fast")))
        }
        _ => None,
    });
    if let Some((node, error)) = server_clock {
        let claim = tr!(
            "{node}'s clock {error}, so {name}'s lease expired early, at {at}.",
            node = names::node(trace.header, node),
            error,
            name,
            at
        );
        return Some(CauseKind::ServerClock.at(lease.end, claim));
    }
    if was_moved {
        let kind = loss::server_fault(trace, lease.holder, own.position..lease.end).map(|finding| finding.kind);
        let claim = tr!(
            "After a server failure, the remaining copy of {name}'s lock had an earlier expiry, so the lease ended at {at}.",
            name,
            at
        );
        // On the wall clock, an expiry gets the time at which the command that revealed it was sent. So a lease can
        // seem to end early although nothing changed it.
        let change = Some(last.position).filter(|position| *position != own.position);
        return kind.map(|kind| kind.at(lease.end, claim)).or_else(|| command::interference(trace, lease, change?));
    }
    slow_clock(trace, trace.origin(own.position)?, shortfall, lease.end)
}

/// Detects that the sender's slow clock accounts for a lease that ended `shortfall` too early, at `end`.
pub fn slow_clock<'a>(trace: &Trace<'a>, call: Call<'a>, shortfall: Span, end: usize) -> Option<Finding<'a>> {
    let (name, at) = (trace.name(call.client), trace.time(end));
    let server = clock_offset(trace, Machine::Node(call.node), call.executed);
    let lag = server.saturating_sub(clock_offset(trace, Machine::Client(call.client), call.sent));
    let lag = Span(u64::try_from(lag).ok()?);
    let claim = tr!(
        "{name} computed the expiry from its own clock, which was {lag} behind the server's, so its lease ended early, at {at}.",
        name,
        lag,
        at
    );
    let expected = lag.min(trace.header.ttl?);
    (lag > TOLERANCE && shortfall.0.abs_diff(expected.0) <= TOLERANCE.0 + expected.0 / 2)
        .then(|| CauseKind::ClientClock.at(end, claim).citing([call]))
}

/// Detects a holder that was waiting for a lock when its lease expired.
fn blocked_inside<'a>(trace: &Trace<'a>, lease: &Lease, entered: usize) -> Option<Finding<'a>> {
    let state = state_before(trace, lease.end);
    let client = state.client(lease.holder).filter(|_| !state.is_paused(lease.holder) && entered < lease.end)?;
    let wanted = client.waiting?.lock;
    let (rival, _) = state.waiters(lease.lock).find(|(rival, _)| state.section(*rival, wanted).is_some())?;
    let clients = if wanted == lease.lock { vec![lease.holder] } else { vec![lease.holder, rival] };
    Some(liveness::circular_wait(trace, &clients, lease.end))
}

/// Returns the state of the run before the event at `position`.
pub fn state_before(trace: &Trace, position: usize) -> RunState {
    let mut state = RunState::new(trace.header);
    trace.history.events.iter().take(position).for_each(|event| state.step(event));
    state
}

/// Detects a step that requested a shorter TTL, replacing an expiry that would have covered the critical section.
fn shortened<'a>(trace: &Trace<'a>, lease: &Lease, left: usize) -> Option<Finding<'a>> {
    let index = lease.terms.iter().rposition(|term| term.expires_at.is_some_and(|at| at > trace.time(left)))?;
    let (before, term) = (&lease.terms[index], lease.terms.get(index + 1)?);
    let ttl = trace.requested_ttl(lease.holder, term.position)?;
    let is_shorter = term.by == Some(lease.holder) && ttl < trace.requested_ttl(lease.holder, before.position)?;
    let claim = tr!(
        "{name} replaced its own lease with a shorter one of {ttl}, so the lock expired at {at}.",
        name = trace.name(lease.holder),
        ttl,
        at = trace.time(lease.end)
    );
    is_shorter.then(|| CauseKind::ShortenedLease.at(term.position, claim).citing(trace.origin(term.position)))
}

/// Detects a lease that expired while its holder's renewal timer was stopped.
fn renewal_starved<'a>(trace: &Trace<'a>, lease: &Lease) -> Option<Finding<'a>> {
    let (position, active) = trace.faults(0..lease.end).rev().find_map(|(position, fault)| match *fault {
        FaultEvent::RenewalStarved { client, active } if client == lease.holder => Some((position, active)),
        FaultEvent::Crashed { client } if client == lease.holder => Some((position, false)),
        _ => None,
    })?;
    let claim = tr!(
        "{name}'s renewal timer did not run after {since}, so its lease expired at {at}.",
        name = trace.name(lease.holder),
        since = trace.time(position),
        at = trace.time(lease.end)
    );
    active.then(|| CauseKind::RenewalStarved.at(lease.end, claim))
}

/// Detects a holder that saw a renewal fail, and then neither tried again nor reported the loss although it could have.
fn renewal_stopped<'a>(trace: &Trace<'a>, lease: &Lease, left: usize) -> Option<Finding<'a>> {
    let holder = lease.holder;
    let last = trace.calls(holder, Phase::Renew, 0..left).next_back()?;
    let failed = Some(if last.is_error() { last.received } else { last.failed }).filter(|at| *at < lease.end)?;
    let previous = trace
        .calls
        .iter()
        .rfind(|call| call.client == holder && call.node == last.node && call.wrote && call.executed < last.sent);
    let ttl = trace.header.ttl?;
    let interval = previous.map_or(ttl, |call| trace.span(call.executed..last.sent).min(ttl));
    let calm_since = trace.faults(failed..left).next_back().map_or(failed, |(position, _)| position);
    let had_time = trace.span(calm_since..left).0 > interval.0.saturating_add(interval.0 / 8);
    let was_told = trace.lock_events(holder, failed..left).any(|(_, event)| *event == LockEvent::Lost);
    let claim = tr!(
        "{name} never renewed again after one renewal failed, so its lease expired at {at} while it was still working.",
        name = trace.name(holder),
        at = trace.time(lease.end)
    );
    (had_time && !was_told && state_before(trace, left).faults.obstacles().next().is_none())
        .then(|| CauseKind::RenewalStopped.at(failed, claim).citing([last]))
}

/// Detects renewals that were attempted since the expiry was last set, at `since`, and did not extend the lease.
fn renewal_failed<'a>(trace: &Trace<'a>, lease: &Lease, since: usize) -> Option<Finding<'a>> {
    let (name, at, window) = (trace.name(lease.holder), trace.time(lease.end), since..lease.end);
    let paused = paused_time(trace, lease.holder, window.clone());
    let was_only_paused =
        paused > Span::ZERO && trace.faults(0..lease.end).all(|(_, fault)| pause_change(fault).is_some());
    if paused.0 > trace.span(window.clone()).0 / 2 {
        return None;
    }
    let first = trace.origin(since).filter(|call| call.phase == Phase::Renew).map_or(since, |call| call.sent);
    let renewals = || trace.calls(lease.holder, Phase::Renew, first..lease.end);
    let is_unanswered =
        |call: &Call| call.received > lease.end || call.reply.is_some_and(|reply| reply.is_transient_error());
    let unanswered = renewals().rfind(is_unanswered);
    if was_only_paused && unanswered.is_some_and(|call| call.executed < lease.end && call.received != NEVER) {
        return None;
    }
    let has_failed = trace
        .lock_events(lease.holder, window.clone())
        .any(|(_, event)| matches!(event, LockEvent::RenewFailed { .. }));
    if unanswered.is_some() || (has_failed && renewals().next().is_none()) {
        let claim = tr!(
            "{name} could not get a renewal through, so its lease expired at {at} while it was still working.",
            name,
            at
        );
        return Some(CauseKind::CutOff.at(lease.end, claim).citing(unanswered));
    }
    let idle = renewals().next_back().filter(|call| !call.wrote && call.sent > since)?;
    let claim = tr!("{name}'s renewal did not extend its valid lease, which expired at {at}.", name, at);
    let fix = tr!(
        "Renew with the key and token of the acquire, without a condition such as NX that leaves the TTL unchanged, and check the reply."
    );
    (trace.faults(window).next().is_none() || idle.is_error()).then(|| {
        CauseKind::IneffectiveRenewal
            .at(idle.position(), claim)
            .with_fix(fix)
            .citing([idle])
            .citing(trace.creator(lease))
    })
}

/// Blames whatever consumed the lease since `since`: a pause or a delay if that covers the overrun, or else the work.
fn used_up<'a>(trace: &Trace<'a>, lease: &Lease, since: usize, section: Range<usize>) -> Finding<'a> {
    let (holder, name, at) = (lease.holder, trace.name(lease.holder), trace.time(lease.end));
    let (length, overrun) = (trace.length(lease.last_term()).unwrap_or(Span::ZERO), trace.span(lease.end..section.end));
    let late_renewal = trace.calls(holder, Phase::Renew, lease.end..section.end).find(|call| !is_manual(trace, call));
    let paused = paused_time(trace, holder, since..section.end);
    let paused_before = paused_time(trace, holder, since..lease.end);
    // The lease of a session or a quorum starts before the grant.
    let has_head_start = since == lease.start && (trace.header.uses_quorum() || trace.creator(lease).is_none());
    let head_start =
        trace.requested_ttl(holder, since).filter(|_| has_head_start).map_or(Span::ZERO, |ttl| ttl - length);
    let acquiring = trace.span(since..section.start) - paused_time(trace, holder, since..section.start);
    let delayed = head_start + acquiring + delay_time(trace, holder, section.start.max(since)..section.end);
    let is_enough = |lost: Span| lost + TOLERANCE >= overrun || lost.0 > length.0 / 2;
    let (kind, reason) =
        if paused_before > Span::ZERO && paused >= delayed && (is_enough(paused + delayed) || late_renewal.is_some()) {
            (CauseKind::Pause, describe_pause(trace, holder, lease.end))
        } else if delayed > TOLERANCE && is_enough(paused + delayed) {
            (CauseKind::Delay, tr!("{name} spent {delayed} waiting for replies", name, delayed))
        } else if late_renewal.is_some() && trace.faults(0..lease.end).next().is_none() {
            (CauseKind::IneffectiveRenewal, tr!("{name} renewed too late", name))
        } else {
            (CauseKind::LongWork, tr!("{name}'s work took longer than its lease and no renewal came in time", name))
        };
    let moment = match section.start > lease.end {
        true => tr!("before it entered the critical section"),
        false => tr!("while it was still in the critical section"),
    };
    let renewed = match trace.origin(since).map(|call| call.phase) {
        Some(Phase::Renew) => tr!(", last renewed at {at},", at = trace.time(since)),
        _ => Text::default(),
    };
    let claim =
        tr!("{reason}, so its {length} lease{renewed} expired at {at}, {moment}.", reason, length, at, moment, renewed);
    kind.at(lease.end, claim).citing(late_renewal.filter(|_| kind == CauseKind::IneffectiveRenewal))
}

/// Returns whether the application asked for a renewal, rather than the lock's timer.
fn is_manual(trace: &Trace, call: &Call) -> bool {
    let step = trace.events(0..call.sent).rev().find_map(|(_, kind)| match kind {
        EventKind::Client { client, event: ClientEvent::Step { step } } if *client == call.client => Some(step),
        _ => None,
    });
    matches!(step, Some(Step::Extend { .. }))
}

/// Describes the last pause of a client that began before `end`.
fn describe_pause(trace: &Trace, of: ClientId, end: usize) -> Text {
    let is_start = |(_, fault): &(usize, &FaultEvent)| pause_change(fault) == Some((of, true));
    let start = trace.faults(0..end).rfind(is_start);
    let (name, position) = (trace.name(of), start.map_or(0, |(position, _)| position));
    let subject = match start {
        Some((_, FaultEvent::Paused { worker_only: true, .. })) => tr!("{name}'s work", name),
        _ => tr!("{name}", name),
    };
    match trace.faults(position..NEVER).find(|(_, fault)| pause_change(fault) == Some((of, false))) {
        Some((resumed, _)) => tr!("{subject} was paused for {span}", subject, span = trace.span(position..resumed)),
        None => {
            tr!("{subject} was paused from {at} on", subject, at = trace.time(position))
        }
    }
}

/// Returns the client that a fault event stops (`true`) or no longer stops (`false`).
fn pause_change(fault: &FaultEvent) -> Option<(ClientId, bool)> {
    match *fault {
        FaultEvent::Paused { client, .. } => Some((client, true)),
        FaultEvent::Resumed { client } | FaultEvent::Crashed { client } => Some((client, false)),
        _ => None,
    }
}

/// Returns how long a client was paused within `range`.
fn paused_time(trace: &Trace, of: ClientId, range: Range<usize>) -> Span {
    let (mut total, mut since) = (Span::ZERO, None);
    for (position, fault) in trace.faults(0..range.end) {
        match pause_change(fault) {
            Some((client, true)) if client == of => since = since.or(Some(position.max(range.start))),
            Some((client, false)) if client == of => {
                total += since.take().map_or(Span::ZERO, |since| trace.span(since..position));
            }
            _ => {}
        }
    }
    total + since.map_or(Span::ZERO, |since| trace.span(since..range.end))
}

/// Returns how long a running client waited for the resource or for delayed messages within `range`.
fn delay_time(trace: &Trace, of: ClientId, range: Range<usize>) -> Span {
    let (mut total, mut asked) = (Span::ZERO, None);
    for (position, kind) in trace.events(range.clone()) {
        match *kind {
            EventKind::Client { client, event: ClientEvent::ResourceRequest { .. } } if client == of => {
                asked = Some(position)
            }
            EventKind::Client {
                client,
                event: ClientEvent::ResourceReply { .. } | ClientEvent::ResourceTimeout { .. },
            }
            | EventKind::Received { client, phase: Phase::Resource, .. }
            | EventKind::Fault(FaultEvent::Paused { client, .. })
                if client == of =>
            {
                total += asked.take().map_or(Span::ZERO, |asked| trace.span(asked..position));
            }
            EventKind::Fault(
                FaultEvent::Request { client, fault: MessageFault::Delayed(by), .. }
                | FaultEvent::Reply { client, fault: MessageFault::Delayed(by), .. },
            ) if client == of && asked.is_none() => total += by,
            _ => {}
        }
    }
    total + asked.map_or(Span::ZERO, |asked| trace.span(asked..range.end))
}
