//! Explains why an operation stopped between its effects.

use std::ops::Range;

use locklab_checker::{ExcessCalls, Violation, effect_name, refusal};
use locklab_history::wire::ClientId;
use locklab_history::{
    Access, CellId, ClientEvent, Effect, EffectId, EventKind, FaultEvent, LockEvent, NEVER, OperationId, Outcome,
};
use locklab_i18n::{Text, tr};

use crate::finding::TracedCause;
use crate::statement::Statement;
use crate::trace::{Request, Trace};
use crate::{Cause, CauseKind};

/// Finds what kept an operation from its missing effect.
pub fn explain<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<TracedCause<'a>> {
    let (last, missing) = (trace.request_at(violation.event)?, violation.effect?);
    let client = last.effect.client;
    let (position, reason) = find_obstacle(trace, last, missing)?;
    let at = trace.time(position);
    let (done, lacking) = (effect_name(trace.header, last.effect.id?), effect_name(trace.header, missing));
    let claim = if outcomes(trace, missing).any(|(_, outcome)| matches!(outcome, Outcome::Accepted(_))) {
        Statement::new(
            tr!(
                "At {at}, {reason}. {done} took effect, and so did {missing}, but the store no longer has it.",
                at,
                reason,
                done,
                missing = lacking
            ),
            tr!(
                "The operation stopped because {reason}, and the store no longer has {missing}.",
                reason,
                missing = lacking
            ),
        )
    } else {
        Statement::new(
            tr!(
                "At {at}, {reason}. As a result, {done} took effect, but {missing} is missing.",
                at,
                reason,
                done,
                missing = lacking
            ),
            tr!("The operation stopped halfway, because {reason}.", reason),
        )
    };
    let mut cause =
        CauseKind::HalfDone.at(position, claim).naming(trace.crash_or_error(client, position..position + 1));
    if last.effect.access == Access::Claim {
        cause = cause.because(Cause::AbandonedClaim);
    } else if last_redelivery(trace, client, missing.operation, position).is_some_and(|last| is_locked_out(trace, last))
    {
        cause = cause.because(Cause::AbandonedLease);
    }
    Some(later_deliveries(trace, client, missing.operation, position).into_iter().fold(cause, TracedCause::adding))
}

/// Returns whether the delivery that a worker began at `start` failed at a lease whose holder had crashed, or had
/// got an error.
fn is_locked_out(trace: &Trace, (worker, start): (ClientId, usize)) -> bool {
    trace.operations.iter().filter(|it| it.client == worker && it.start > start && it.end != NEVER).any(|acquire| {
        let mut leases = trace.leases.during(acquire.lock, acquire.end..acquire.end + 1);
        matches!(acquire.result, Some(LockEvent::AcquireFailed { .. }))
            && leases.any(|lease| trace.crash_or_error(lease.holder, lease.start..acquire.end).is_some())
    })
}

/// Says why nobody completed an operation after its `client` had stopped at `position`, if anybody tried.
fn later_deliveries(trace: &Trace, client: ClientId, operation: OperationId, position: usize) -> Option<Text> {
    if let Some(other) = skipping_client(trace, operation, position) {
        return Some(tr!("{name} found the job recorded as done, and skipped it.", name = trace.name(other)));
    }
    let (worker, start) = last_redelivery(trace, client, operation, position)?;
    let refusal = rest_of_attempt(trace, worker, start).and_then(|rest| {
        trace.events(rest).rev().find_map(|(_, kind)| match kind {
            EventKind::Effect(effect) if (effect.client, effect.access) == (worker, Access::Claim) => {
                (effect.outcome == Outcome::Refused).then(|| tr!("the job was already claimed"))
            }
            _ => describe_obstacle(trace, worker, kind),
        })
    });
    Some(match refusal {
        Some(reason) => tr!("The redelivery stopped too, because {reason}.", reason),
        None => tr!("No other delivery completed the operation."),
    })
}

/// Finds the refusal of an operation that has made its call.
pub fn explain_refused_call<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<TracedCause<'a>> {
    let (operation, name) = (violation.effect?.operation, trace.name(*violation.clients.first()?));
    let (position, reason) = trace.events(0..NEVER).rev().find_map(|(position, kind)| {
        let client = match kind {
            EventKind::Client { client, event: ClientEvent::Refused { .. } } => *client,
            EventKind::Effect(effect) if matches!(effect.outcome, Outcome::Refused | Outcome::Rejected { .. }) => {
                effect.client
            }
            _ => return None,
        };
        let is_own = starts(trace, client, 0..position).next_back() == Some(operation);
        Some((position, describe_obstacle(trace, client, kind).filter(|_| is_own)?))
    })?;
    if position < violation.event {
        return Some(CauseKind::EarlyCall.at(position, tr!("The call took effect although {reason}.", reason)));
    }
    let call = trace.request_at(violation.event)?;
    let rest = rest_of_attempt(trace, call.effect.client, trace.sent(call)?);
    let client = call.effect.client;
    let interruption = rest.filter(|rest| rest.end <= position).and_then(|rest| {
        trace.events(rest).rev().find_map(|(at, it)| Some((at, describe_obstacle(trace, client, it)?)))
    });
    Some(match interruption {
        Some((at, stop)) => {
            let claim = tr!("{name} made the call first, and got no further, because {reason}.", name, reason = stop);
            let cause = CauseKind::EarlyCall.at(position, claim).naming(trace.crash_or_error(client, at..at + 1));
            cause.adding(tr!("When the request came again, {reason}.", reason))
        }
        None => {
            CauseKind::EarlyCall.at(position, tr!("{name} made the call first, and only then {reason}.", name, reason))
        }
    })
}

/// Finds why a limit did not count one of the calls that exceed it.
pub fn explain_excess_calls<'a>(trace: &Trace<'a>, excess: &ExcessCalls) -> Option<TracedCause<'a>> {
    let accepted = |id: &EffectId| {
        let (position, _) = outcomes(trace, *id).find(|(_, outcome)| matches!(outcome, Outcome::Accepted(_)))?;
        trace.request_at(position)
    };
    let call = accepted(excess.calls.iter().find(|id| id.operation == excess.missing.operation)?)?;
    let (name, cell) = (trace.name(call.effect.client), trace.header.cell_name(excess.cell));
    let obstacle = find_obstacle(trace, call, excess.missing);
    let crash = obstacle.as_ref().and_then(|(at, _)| trace.crash_or_error(call.effect.client, *at..at + 1));
    let claim = match (outcomes(trace, excess.missing).last(), obstacle) {
        (Some((_, Outcome::Accepted(_))), _) => {
            let claim = tr!("{name} made the call, but its update of {cell} was lost.", name, cell);
            return Some(CauseKind::EarlyCall.at(call.position, claim));
        }
        (Some((_, Outcome::RolledBack)), Some((_, reason))) => {
            tr!("{name} made the call, but its update of {cell} was rolled back, because {reason}.", name, cell, reason)
        }
        (_, Some((_, reason))) => {
            tr!("{name} made the call, but never updated {cell}, because {reason}.", name, cell, reason)
        }
        (_, None) => return None,
    };
    Some(CauseKind::EarlyCall.at(call.position, claim).naming(crash))
}

/// Explains the `repeat` of a job by a client that did look for its record, which the `first` client never wrote.
pub fn unrecorded<'a>(trace: &Trace<'a>, first: Request, repeat: Request) -> Option<TracedCause<'a>> {
    let (client, operation) = (first.effect.client, first.effect.id?.operation);
    let job = operation.job()?;
    let look = trace.accepted_before(repeat.position).find(|Request { effect, .. }| {
        (effect.client, effect.cell, effect.access) == (repeat.effect.client, job, Access::Read)
    })?;
    let is_record = |id: EffectId| id.operation == operation && id.step.cell == Some(job);
    if trace.accepted_before(look.position).any(|request| request.effect.id.is_some_and(is_record)) {
        return None;
    }
    let rest = rest_of_attempt(trace, client, trace.sent(first)?)?;
    let mut before_look = trace.events(rest).rev().filter(|(position, _)| *position < look.position);
    let (position, reason) =
        before_look.find_map(|(position, kind)| Some((position, describe_obstacle(trace, client, kind)?)))?;
    let claim =
        tr!("{name} did the job, but it was not recorded, because {reason}.", name = trace.name(client), reason);
    Some(
        CauseKind::RepeatedRequest
            .at(repeat.position, claim)
            .naming(trace.crash_or_error(client, position..position + 1)),
    )
}

/// Finds what ended the delivery with the operation's `last` effect.
fn find_obstacle(trace: &Trace, last: Request, missing: EffectId) -> Option<(usize, Text)> {
    let client = last.effect.client;
    let rest = rest_of_attempt(trace, client, trace.sent(last)?)?;
    let obstacle = |(position, kind)| Some((position, describe_obstacle(trace, client, kind)?));
    // A client that ignores a failure goes on, so the missing effect can also precede the last one.
    let ignored_failure = || {
        let (sent, _) = trace
            .client_events(client, 0..rest.start)
            .rfind(|(_, event)| matches!(event, ClientEvent::ResourceRequest { id, .. } if *id == Some(missing)))?;
        trace.events(sent..rest.start).find_map(obstacle)
    };
    trace.events(rest.clone()).rev().find_map(obstacle).or_else(ignored_failure).or_else(|| {
        Some((rollback(trace, missing)?, tr!("{name}'s transaction was rolled back", name = trace.name(client))))
    })
}

/// Iterates over the results of the requests for an effect, with their positions.
fn outcomes<'a>(trace: &Trace<'a>, id: EffectId) -> impl Iterator<Item = (usize, &'a Outcome)> {
    let requests = trace.requests(0..NEVER).filter(move |request| request.effect.id == Some(id));
    requests.map(|request| (request.position, &request.effect.outcome))
}

fn rollback(trace: &Trace, id: EffectId) -> Option<usize> {
    outcomes(trace, id).find(|(_, outcome)| **outcome == Outcome::RolledBack).map(|(position, _)| position)
}

/// Returns the events from `start` up to and including the client's next finish or crash.
fn rest_of_attempt(trace: &Trace, owner: ClientId, start: usize) -> Option<Range<usize>> {
    let (end, _) = trace.events(start..NEVER).find(|(_, kind)| match **kind {
        EventKind::Client { client, event: ClientEvent::Finished { .. } }
        | EventKind::Fault(FaultEvent::Crashed { client }) => client == owner,
        _ => false,
    })?;
    Some(start..end + 1)
}

/// Describes an event that can keep a client from making its next effect.
pub fn describe_obstacle(trace: &Trace, owner: ClientId, kind: &EventKind) -> Option<Text> {
    let name = trace.name(owner);
    match kind {
        EventKind::Fault(FaultEvent::Crashed { client }) if *client == owner => Some(tr!("{name} crashed", name)),
        EventKind::Fault(FaultEvent::StepFailed { client }) if *client == owner => {
            Some(tr!("{name} got an error", name))
        }
        EventKind::Effect(effect) if effect.client == owner => describe_refusal(trace, effect),
        EventKind::Client { client, event } if *client == owner => match event {
            ClientEvent::Refused { cell } => Some(was_refused(trace, owner, *cell)),
            ClientEvent::ResourceTimeout { .. } => {
                Some(tr!("{name} stopped waiting for the answer to its request", name))
            }
            ClientEvent::Lock { event: LockEvent::AcquireFailed { .. }, .. } => {
                Some(tr!("{name} did not get the lock", name))
            }
            ClientEvent::Lock { event: LockEvent::Lost | LockEvent::OwnershipChecked { is_owner: false }, .. } => {
                Some(tr!("{name} was told that it had lost the lock", name))
            }
            _ => None,
        },
        _ => None,
    }
}

fn describe_refusal(trace: &Trace, effect: &Effect) -> Option<Text> {
    let name = trace.name(effect.client);
    match &effect.outcome {
        // A claim that the operation itself has left says nothing about why it stopped.
        Outcome::Refused if effect.access != Access::Claim => Some(was_refused(trace, effect.client, effect.cell)),
        Outcome::Rejected { .. } => {
            let guard = trace.header.resource_of(effect.cell).guard.wording().title;
            Some(tr!("{guard} rejected {name}'s request", guard, name))
        }
        Outcome::Failed { error } => Some(tr!("{name}'s request failed ({error})", name, error = &**error)),
        _ => None,
    }
}

fn was_refused(trace: &Trace, client: ClientId, cell: CellId) -> Text {
    tr!(
        "{name}'s update was refused ({reason})",
        name = trace.name(client),
        reason = refusal(trace.header.resource_of(cell))
    )
}

/// Returns the first client that skipped this run of a job after `position`.
fn skipping_client(trace: &Trace, operation: OperationId, position: usize) -> Option<ClientId> {
    let run = operation.number();
    trace.events(position..NEVER).find_map(|(position, kind)| match kind {
        EventKind::Client { client, event } if *event == (ClientEvent::AlreadyDone { run }) => {
            (starts(trace, *client, 0..position).next_back() == Some(operation)).then_some(*client)
        }
        _ => None,
    })
}

/// Finds the last start of `operation` by `client` after `position`, or by one of its standbys.
fn last_redelivery(
    trace: &Trace,
    client: ClientId,
    operation: OperationId,
    position: usize,
) -> Option<(ClientId, usize)> {
    trace.events(0..NEVER).rev().find_map(|(start, kind)| match *kind {
        EventKind::Client { client: worker, event: ClientEvent::Started { operation: started, .. } } => {
            let is_again = (worker == client && position < start) || trace.header.standby_for(worker) == Some(client);
            (is_again && started == Some(operation)).then_some((worker, start))
        }
        _ => None,
    })
}

/// Returns the operations that a client started within `range`, once for each delivery.
fn starts(trace: &Trace, client: ClientId, range: Range<usize>) -> impl DoubleEndedIterator<Item = OperationId> {
    trace.client_events(client, range).filter_map(|(_, event)| match event {
        ClientEvent::Started { operation, .. } => *operation,
        _ => None,
    })
}
