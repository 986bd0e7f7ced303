//! What used up the time of a lease: a pause, slow replies, or the work itself.
//!
//! Throughout, `since` is the position in the history at which the holder last set the lease's expiry, and `section` is
//! the range of positions of the critical section that relied on the lease.

use std::ops::Range;

use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{
    Access, ActiveFault, ClientEvent, EventKind, FaultChange, FaultEvent, Lease, Machine, NEVER, Pause, Phase,
    ServiceKind,
};
use locklab_i18n::{Text, tr};

use crate::finding::TracedCause;
use crate::statement::Statement;
use crate::tolerance::{SERVER_ROUNDING, is_most_of};
use crate::trace::{Trace, TracedFault};
use crate::{Action, Cause, CauseKind, names};

/// What took the time of a lease.
enum Consumer {
    Pause,
    /// The total wait for replies.
    Delay(Span),
    /// The wait for a data store or a third party that was slow or cut off.
    Dependency(Machine, Span),
    Work,
}

/// Blames whatever used up the lease.
pub fn explain_overrun<'a>(trace: &Trace<'a>, lease: &Lease, since: usize, section: Range<usize>) -> TracedCause<'a> {
    let holder = lease.holder;
    let name = trace.name(holder);
    let consumer = main_consumer(trace, lease, since, &section);
    let mut faults = Vec::new();
    let (kind, reason) = match consumer {
        Consumer::Pause => {
            let pause = describe_pause(trace, holder, lease.end);
            faults = pause.faults;
            (CauseKind::Pause, pause.plain)
        }
        Consumer::Delay(delayed) => {
            (CauseKind::Delay, tr!("{name} spent {delayed} waiting for replies", name, delayed))
        }
        Consumer::Dependency(machine, waited) => {
            let dependency = names::machine(trace.header, machine);
            (CauseKind::Delay, tr!("{name} spent {waited} waiting for {dependency}", name, waited, dependency))
        }
        Consumer::Work if section.start > lease.end => {
            (CauseKind::LongWork, tr!("{name}'s lease did not outlast its acquire", name))
        }
        Consumer::Work => {
            (CauseKind::LongWork, tr!("{name}'s work took longer than its lease and no renewal came in time", name))
        }
    };
    let moment = if section.start > lease.end {
        tr!("before it entered the critical section")
    } else {
        tr!("while it was still in the critical section")
    };
    let was_renewed = trace.call_behind(since).is_some_and(|call| call.phase == Phase::Renew);
    let renewed = if was_renewed { tr!(", last renewed at {at},", at = trace.time(since)) } else { Text::default() };
    let claim = tr!(
        "{reason}, so its {length} lease{renewed} expired at {at}, {moment}.",
        reason,
        length = last_length(trace, lease),
        at = trace.time(lease.end),
        moment,
        renewed
    );
    let length = last_length(trace, lease);
    let no_renewal = Action::Command(Phase::Renew).not_by(holder, lease.start..lease.end);
    let is_unrenewed =
        matches!(consumer, Consumer::Work) && section.start <= lease.end && no_renewal.holds_in(trace.history);
    let plain = match consumer {
        Consumer::Pause if has_paused_renewals(trace, lease, since) => match trace.header.service() {
            ServiceKind::Redis | ServiceKind::Database => {
                tr!("{reason}, and so was its watchdog, so its {length} lease expired.", reason, length)
            }
            ServiceKind::Coordinator => {
                tr!("{reason}, so it sent no heartbeats, and its {length} lease expired.", reason, length)
            }
        },
        Consumer::Work if is_unrenewed => {
            tr!("{name}'s work took longer than its {length} lease, and nothing renewed the lease.", name, length)
        }
        Consumer::Work if section.start <= lease.end => {
            tr!("{name}'s work took longer than its {length} lease.", name, length)
        }
        _ => tr!("{reason}, and its {length} lease expired.", reason, length),
    };
    // Long work needs a renewal, so that is the operation to change.
    let operation = if kind == CauseKind::LongWork { Phase::Renew } else { Phase::Acquire };
    let claim = Statement::new(claim, plain).naming(faults).lacking(is_unrenewed.then_some(no_renewal));
    let finding = kind.at(lease.end, claim).by(holder, operation);
    // To wait for a slow service is part of the work, which a watchdog covers.
    if matches!(consumer, Consumer::Dependency(..)) { finding.because(Cause::LongWork) } else { finding }
}

/// Returns whether the lock renews by itself, and the last thing to stop that was a pause of the whole process.
fn has_paused_renewals(trace: &Trace, lease: &Lease, since: usize) -> bool {
    let is_whole_process = trace.faults(0..lease.end).rev().find_map(|fault| match *fault.event {
        FaultEvent::Paused { client, worker_only, .. } if client == lease.holder => Some(!worker_only),
        FaultEvent::RenewalStarved { client, active: true } if client == lease.holder => Some(false),
        _ => None,
    });
    // Some locks do not renew a lease whose length the caller has chosen.
    let has_usual_length = trace.requested_ttl(lease.holder, since) == trace.header.ttl;
    trace.header.has_watchdog && has_usual_length && is_whole_process == Some(true)
}

/// Chooses a pause or a delay if the lease would otherwise have been enough, or else the work.
fn main_consumer(trace: &Trace, lease: &Lease, since: usize, section: &Range<usize>) -> Consumer {
    let holder = lease.holder;
    let paused = trace.stopped_time(holder, since..section.end);
    let relevant = relevant_part(trace, lease, since, section);
    let delayed = waiting_time(trace, lease, since, &relevant);
    let lost = paused + delayed;
    let renews = trace.header.has_watchdog
        || trace.calls(holder, Phase::Renew, lease.end..section.end).any(|call| !trace.is_manual(&call));
    // The work is to blame if the lock does not renew, and the lost time explains neither the overrun (the time
    // in the critical section after the expiry) nor most of the lease.
    let covers_overrun = lost + SERVER_ROUNDING >= trace.span(lease.end..section.end);
    let took_most_of_lease = is_most_of(lost, last_length(trace, lease));
    if !renews && !covers_overrun && !took_most_of_lease {
        return Consumer::Work;
    }
    let was_paused_during_lease = trace.stopped_time(holder, since..lease.end) > Span::ZERO;
    if paused >= delayed && was_paused_during_lease {
        Consumer::Pause
    } else if delayed > SERVER_ROUNDING {
        slow_dependency(trace, holder, section.start.max(since)..relevant.end, delayed)
            .unwrap_or(Consumer::Delay(delayed))
    } else {
        Consumer::Work
    }
}

/// Returns the part of `section` whose waits can explain the expiry. That ends with the lease, if the work alone would
/// have outlasted it before the holder next had to wait.
///
/// For example, a holder with a 10 s lease works for 15 s, and then waits 20 s for a reply. That wait is the longer,
/// but the lease was gone before it began, so it does not count.
fn relevant_part(trace: &Trace, lease: &Lease, since: usize, section: &Range<usize>) -> Range<usize> {
    if !section.contains(&lease.end) {
        return section.clone();
    }
    let waited_until = |end: usize| waiting_time(trace, lease, since, &(section.start..end));
    let waited = waited_until(lease.end);
    let without_waits = trace.time(lease.end) + waited;
    let next_event = trace.history.events.partition_point(|event| event.at <= without_waits);
    if waited_until(next_event.min(section.end)) > waited { section.clone() } else { section.start..lease.end }
}

/// Finds a third party, or a store with a fault in `range`, that accounts for most of the holder's `total` wait.
fn slow_dependency(trace: &Trace, holder: ClientId, range: Range<usize>, total: Span) -> Option<Consumer> {
    [Machine::Resource, Machine::ThirdParty].into_iter().find_map(|machine| {
        let had_fault =
            trace.was_ever(range.clone(), |faults| faults.iter().any(|fault| fault.dependency() == Some(machine)));
        let waited = resource_time(trace, holder, range.clone(), |access| access.dependency() == machine);
        ((had_fault || machine == Machine::ThirdParty) && is_most_of(waited, total))
            .then_some(Consumer::Dependency(machine, waited))
    })
}

fn last_length(trace: &Trace, lease: &Lease) -> Span {
    trace.term_length(lease.last_term()).unwrap_or(Span::ZERO)
}

/// Returns how long the holder waited for the lock service and the resource, from `since` to the end of `section`.
fn waiting_time(trace: &Trace, lease: &Lease, since: usize, section: &Range<usize>) -> Span {
    let holder = lease.holder;
    // With a session, a quorum or an absolute expiry, the TTL starts to run before the grant, so the lease is shorter
    // than requested.
    let missing = trace.requested_ttl(holder, since).map_or(Span::ZERO, |ttl| ttl - last_length(trace, lease));
    // That missing time counts as waiting, up to how long the operation had been running.
    let start = trace.operation_at(holder, since).map_or(0, |operation| operation.start);
    let head_start = missing.min(trace.span(start..since));
    let acquiring = trace.span(since..section.start) - trace.stopped_time(holder, since..section.start);
    let working = section.start.max(since)..section.end;
    head_start
        + acquiring
        + resource_time(trace, holder, working.clone(), |access| access != Access::Work)
        + trace.delayed_time(holder, working.clone()).max(lock_command_time(trace, holder, working))
}

/// Returns how long a running client waited within `range` for replies to its acquires and unlocks. A command that is
/// blocked behind another holder does not count.
fn lock_command_time(trace: &Trace, holder: ClientId, range: Range<usize>) -> Span {
    let calls =
        trace.calls_of(holder, 0..range.end).filter(|call| matches!(call.phase, Phase::Acquire | Phase::Release));
    let (mut total, mut counted_until) = (Span::ZERO, range.start);
    // A duplicate has no reply of its own, and the commands to a quorum overlap.
    for call in calls.filter(|call| call.sent != call.executed && !trace.is_blocked(call)) {
        let operation_end = trace.operation_at(holder, call.sent).map_or(call.sent, |operation| operation.end);
        let wait = call.sent.max(counted_until)..call.end().min(operation_end).min(range.end);
        if !wait.is_empty() {
            counted_until = wait.end;
            total += trace.span(wait.clone()) - trace.stopped_time(holder, wait);
        }
    }
    total
}

/// Returns how long a running client waited within `range` for the requests whose kind `counts`.
fn resource_time(trace: &Trace, holder: ClientId, range: Range<usize>, counts: impl Fn(Access) -> bool) -> Span {
    let mut total = Span::ZERO;
    let mut asked = None;
    for (position, kind) in trace.events(range.clone()) {
        match *kind {
            EventKind::Client { client, event: ClientEvent::ResourceRequest { access, .. } } if client == holder => {
                asked = counts(access).then_some(position)
            }
            EventKind::Client {
                client,
                event: ClientEvent::ResourceReply { .. } | ClientEvent::ResourceTimeout { .. },
            }
            | EventKind::Received { client, phase: Phase::Resource, .. }
            | EventKind::Fault(FaultEvent::Paused { client, .. })
                if client == holder =>
            {
                total += asked.take().map_or(Span::ZERO, |asked| trace.span(asked..position));
            }
            _ => {}
        }
    }
    total + asked.map_or(Span::ZERO, |asked| trace.span(asked..range.end))
}

/// Describes the last pause of a client or its watchdog that began before `end`.
fn describe_pause(trace: &Trace, holder: ClientId, end: usize) -> Statement {
    let name = trace.name(holder);
    for TracedFault { position, event } in trace.faults(0..end).rev() {
        match *event {
            FaultEvent::Paused { client, worker_only, .. } if client == holder => {
                let subject = if worker_only { tr!("{name}'s work", name) } else { Text::same(&name) };
                let start = Pause::at(&trace.history.events, position).map_or(position, |pause| pause.start);
                return pause_clause(trace, &subject, ActiveFault::Paused(holder), start);
            }
            FaultEvent::RenewalStarved { client, active: true } if client == holder => {
                let subject = tr!("{name}'s renewal timer", name);
                return pause_clause(trace, &subject, ActiveFault::RenewalStarved(holder), position);
            }
            _ => {}
        }
    }
    pause_clause(trace, &Text::same(&name), ActiveFault::Paused(holder), 0)
}

/// Says for how long `pause`, which began at `position`, stopped `subject`.
fn pause_clause(trace: &Trace, subject: &Text, pause: ActiveFault, position: usize) -> Statement {
    // When a process resumes, its work may stay paused. That is another pause.
    let end = trace.faults(position..NEVER).find(|fault| fault.event.change() == Some(FaultChange::End(pause)));
    let until = end.map_or(Time::NEVER, |end| trace.time(end.position));
    let periods = trace.periods(trace.time(position)..until, |faults| faults.contains(pause));
    let clause = match periods.first().filter(|period| period.end != Time::NEVER) {
        Some(period) => tr!("{subject} was paused for {span}", subject, span = period.end.since(period.start)),
        None => tr!("{subject} was paused from {at} on", subject, at = trace.time(position)),
    };
    let parts = trace.faults(position..end.map_or(NEVER, |end| end.position));
    let parts = parts.filter(|fault| fault.event.change() == Some(FaultChange::Begin(pause)));
    Statement::from(clause).naming(parts.map(|fault| fault.position))
}
