//! Finds and classifies the causes in one trial.
//!
//! Most are the root causes of the checker's violations. The others are expectations that hold only for a particular
//! kind of trial, such as "with one node of three down, a lone client gets the lock".

use super::FindingClass;
use super::thresholds::{duration, entering_client, first_lease, whole_millis};
use super::trial::{HOLDER, Trial, TrialKind};
use crate::api::CheckedRun;
use crate::check::Property;
use crate::explain::{CauseClass, CauseKind, RootCause};
use crate::history::{
    ClientEvent, Event, EventKind, FaultEvent, History, LeaseIndex, LockEvent, LockFailure, LossReason,
};
use crate::i18n::Text;
use crate::planner::Fraction;
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::ClientId;

/// The shortest and the longest granted lease, relative to the requested TTL, that is not reported as a wrong TTL.
const MIN_GRANTED: Fraction = Fraction::percent(80);
const MAX_GRANTED: Fraction = Fraction::percent(110);
/// The time that a library may add to [`MAX_GRANTED`], as when it rounds up to whole seconds.
const ROUNDING_ALLOWANCE: Span = Span::from_secs(1);

/// A client may give up its lease early as a safety margin, but not while more than this part of the TTL is left.
const MAX_SAFETY_MARGIN: Fraction = Fraction::percent(50);

/// A cause that one trial shows.
#[derive(Clone, Debug)]
pub(super) struct Observation {
    pub id: &'static str,
    pub class: FindingClass,
    pub title: Text,
    pub cause: Text,
    pub fix: Text,
    pub properties: Vec<Property>,
}

/// Returns the causes in a run of `trial`.
pub(super) fn observe(trial: &Trial, run: &CheckedRun, is_redis: bool) -> Vec<Observation> {
    let history = &run.history;
    let unmet_expectations = match trial.kind {
        TrialKind::OwnWorkload => vec![wrong_lease(trial, history).filter(|_| is_redis)],
        TrialKind::FaultFree => vec![wait_timeout(history), false_loss(trial, history)],
        TrialKind::FailedNode | TrialKind::SilentNode => vec![blocked_by_one_node(trial, history)],
        TrialKind::NodeCrashWhileHeld | TrialKind::Fault | TrialKind::Search(_) => Vec::new(),
    };
    let unmet_expectations: Vec<Observation> = unmet_expectations.into_iter().flatten().collect();
    // An unmet expectation says more precisely why an acquire stalled.
    let is_stall = |cause: &RootCause| {
        matches!(cause.kind, CauseKind::Stalled | CauseKind::NoTimeout | CauseKind::Outage)
            || cause.properties == [Property::Available]
    };
    let causes = run.explanation.causes.iter().filter(|cause| unmet_expectations.is_empty() || !is_stall(cause));
    let causes: Vec<Observation> = causes.map(|cause| classify(trial, history, cause)).collect();
    [causes, unmet_expectations].concat()
}

/// Decides whether a root cause is a defect of the lock or a limit of any lease.
fn classify(trial: &Trial, history: &History, cause: &RootCause) -> Observation {
    if (trial.kind, cause.kind) == (TrialKind::NodeCrashWhileHeld, CauseKind::Stalled) {
        return failed_node(cause.summary.clone());
    }
    let withholds_messages = |event: &Event| {
        matches!(
            event.kind,
            EventKind::Fault(FaultEvent::Request { .. } | FaultEvent::Reply { .. } | FaultEvent::Partitioned { .. })
        )
    };
    let is_inherent = match cause.kind {
        // Nothing may go wrong with the user's own settings and no fault.
        _ if trial.kind == TrialKind::OwnWorkload => false,
        // The review itself chose this work time.
        CauseKind::LongWork => true,
        // On a healthy network, only the lock itself can keep a request waiting.
        CauseKind::NoTimeout => history.events.iter().any(withholds_messages),
        // The reply was lost or raced the client's own timeout, so the client could not know that it had the lock.
        CauseKind::NoRollback => {
            trial.settings.nodes == 1
                && (history.events.iter().any(withholds_messages) || !is_grant_received(history, cause))
                && history.events.iter().any(is_acquire_error)
        }
        _ => cause.class == CauseClass::Inherent,
    };
    // An acquire that fails between its two commands leaves the same key without a TTL as a crash does.
    let never_expires = cause.kind == CauseKind::NoExpiry
        || (cause.kind == CauseKind::NoRollback && !is_inherent && cause.properties.contains(&Property::NoDeadlock));
    let class = if is_inherent { FindingClass::Inherent } else { FindingClass::Defect };
    let RootCause { mut kind, mut summary, mut fix, properties, .. } = cause.clone();
    if never_expires && trial.sets_ttl_later {
        // This history lacks the command that sets the TTL, because it was never sent. Only the baseline shows it.
        (kind, fix) = (CauseKind::SeparateExpiry, CauseKind::SeparateExpiry.fix());
        summary = tr!("The acquire sets the TTL only after it has created the lock. {summary}", summary);
    }
    Observation { id: kind.id(), class, title: kind.title(), cause: summary, fix, properties }
}

fn defect(id: &'static str, title: Text, cause: Text, fix: Text) -> Observation {
    Observation { id, class: FindingClass::Defect, title, cause, fix, properties: Vec::new() }
}

/// The server must grant about the requested lease. Some libraries round it up or add a second.
fn wrong_lease(trial: &Trial, history: &History) -> Option<Observation> {
    let (requested, granted) = (trial.settings.ttl, duration(&first_lease(history)?)?);
    if (MIN_GRANTED.of(requested)..=MAX_GRANTED.of(requested) + ROUNDING_ALLOWANCE).contains(&granted) {
        return None;
    }
    Some(defect(
        CauseKind::WrongTtl.id(),
        tr!("The lease differs from the requested TTL"),
        tr!("A asked for a lease of {requested}, but the server granted {granted}.", requested, granted),
        tr!("Check the unit and the rounding of the TTL. If the lease is fixed on purpose, pass its length to --ttl."),
    ))
}

/// Without a fault, a waiter must not fail because its own connection timed out.
fn wait_timeout(history: &History) -> Option<Observation> {
    let (position, waiter, timed_out) =
        history.events.iter().enumerate().find_map(|(position, event)| match event.kind {
            EventKind::RequestFailed { client, request, reason: LossReason::TimedOut, .. } => {
                Some((position, client, request))
            }
            _ => None,
        })?;
    let (before, after) = history.events.split_at(position);
    let LockEvent::AcquireFailed { reason: LockFailure::Error(_) | LockFailure::TimedOut } =
        after.iter().find_map(|event| lock_event(event, waiter))?
    else {
        return None;
    };
    let (sent_at, command) = before.iter().rev().find_map(|event| match &event.kind {
        EventKind::Sent { client, request, command, .. } if (*client, *request) == (waiter, timed_out) => {
            Some((event.at, command.name()))
        }
        _ => None,
    })?;
    // A blocking command, such as BLPOP, is executed without a reply.
    let is_blocked = |event: &Event| match event.kind {
        EventKind::Executed { client, request, reply: None, .. } => {
            (client, request) == (Some(waiter), Some(timed_out))
        }
        _ => false,
    };
    before.iter().find(|event| is_blocked(event))?;
    Some(defect(
        "wait-exceeds-socket-timeout",
        tr!("Waiting for the lock fails with a timeout error"),
        tr!(
            "{client}'s {command} was still blocked after {waited}. The client closed the connection and its acquire failed with an error, although the server was healthy.",
            client = client_name(history, waiter),
            command,
            waited = whole_millis(after[0].at.since(sent_at))
        ),
        tr!(
            "Block for less than the client's socket timeout and then try again, or raise that timeout above the longest wait."
        ),
    ))
}

/// Without a fault, a holder must not be told that it lost a lease of which more than half is left.
fn false_loss(trial: &Trial, history: &History) -> Option<Observation> {
    let leases = LeaseIndex::new(history);
    let (client, at, remaining) = (0..history.header.clients.len() as u16).map(ClientId).find_map(|client| {
        let lost = history.events.iter().position(|event| lock_event(event, client) == Some(&LockEvent::Lost))?;
        let at = history.events[lost].at;
        let remaining = leases.term_before(client, lost)?.expires_at?.since(at);
        (remaining > MAX_SAFETY_MARGIN.of(trial.settings.ttl)).then_some((client, at, whole_millis(remaining)))
    })?;
    Some(defect(
        "valid-lock-reported-lost",
        tr!("A valid lock is reported as lost"),
        tr!(
            "At {at}, {client} was told that it had lost the lock, but its lease on the server was valid for another {remaining}.",
            at,
            client = client_name(history, client),
            remaining
        ),
        tr!(
            "Check how the client computes the end of its lease. It must count from the attempt that succeeded, not from the first attempt."
        ),
    ))
}

/// With a healthy majority, the client that starts last must get the free lock within one TTL ("Distributed Locks
/// with Redis", liveness property B and step 2 of the algorithm).
fn blocked_by_one_node(trial: &Trial, history: &History) -> Option<Observation> {
    let client = trial.last_client();
    let free_since = match client {
        HOLDER => Time::START,
        _ => history.events.iter().find(|event| lock_event(event, HOLDER) == Some(&LockEvent::Released))?.at,
    };
    let while_free = || history.events.iter().filter(|event| event.at >= free_since);
    let time = |event: &Event| event.at;
    let has_failed = |event: &&Event| matches!(lock_event(event, client), Some(LockEvent::AcquireFailed { .. }));
    let has_entered = |event: &&Event| entering_client(event) == Some(client);
    // The expectation does not apply if the client's acquire returned before the lock was free.
    if history.events.iter().any(|event| event.at < free_since && (has_failed(&event) || has_entered(&event))) {
        return None;
    }
    let result = match (while_free().find(has_entered).map(time), while_free().find(has_failed).map(time)) {
        (Some(time), _) if time.since(free_since) <= trial.settings.ttl => return None,
        (Some(time), _) => {
            tr!("succeeded only at {time}, more than one TTL later", time)
        }
        (None, Some(time)) => tr!("failed at {time}", time),
        (None, None) => tr!("had not returned when the run ended"),
    };
    let cause = tr!(
        "The lock was free from {free_since} and {healthy} of {nodes} nodes were healthy, but {name}'s acquire {result}.",
        free_since,
        name = client_name(history, client),
        healthy = u32::from(trial.settings.nodes - 1),
        nodes = u32::from(trial.settings.nodes),
        result
    );
    if trial.kind == TrialKind::FailedNode {
        return Some(failed_node(cause));
    }
    let fix = tr!("Give each node a timeout far below the TTL, and check that the Redis client applies it to reads.");
    Some(defect("silent-node-blocks-quorum", tr!("One unresponsive node blocks the acquire"), cause, fix))
}

fn failed_node(cause: Text) -> Observation {
    let title = tr!("One failed node blocks the acquire");
    let fix =
        tr!("Count a connection error as one missing vote and go on to the other nodes, without waiting to reconnect.");
    defect("failed-node-blocks-quorum", title, cause, fix)
}

/// Returns whether the client got the reply to the first command that `cause` cites.
fn is_grant_received(history: &History, cause: &RootCause) -> bool {
    let first = cause.commands.first().map(|position| &history.events[*position].kind);
    let Some(&EventKind::Executed { client: Some(sender), request: Some(sent), .. }) = first else { return true };
    history.events.iter().any(|event| match event.kind {
        EventKind::Received { client, request, .. } => (client, request) == (sender, sent),
        _ => false,
    })
}

fn is_acquire_error(event: &Event) -> bool {
    let EventKind::Client { event: ClientEvent::Lock { event, .. }, .. } = &event.kind else { return false };
    matches!(event, LockEvent::AcquireFailed { reason: LockFailure::Error(_) | LockFailure::TimedOut })
}

fn lock_event(event: &Event, target: ClientId) -> Option<&LockEvent> {
    match &event.kind {
        EventKind::Client { client, event: ClientEvent::Lock { event, .. } } if *client == target => Some(event),
        _ => None,
    }
}

fn client_name(history: &History, client: ClientId) -> &str {
    &history.header.clients[usize::from(client.0)].name
}
