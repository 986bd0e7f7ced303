//! Named event queries, such as `A.acquired` or `B.write-rejected`.
//!
//! A query is a client name (or `any`), a dot, and one of the [`event_names`]. Names have the same meaning for every
//! lock.

use locklab_history::wire::ClientId;
use locklab_history::{
    Access, ClientEvent, Effect, Event, EventKind, FaultEvent, GrantEnd, GrantEvent, History, KeyChange, LeaveReason,
    LockEvent, LossReason, Outcome, Phase,
};
use locklab_i18n::{Message, Text, msg};

use super::UnknownName;

/// A named kind of client event.
#[derive(Clone, Copy, Debug)]
struct NamedEvent {
    name: &'static str,
    description: Message,
    matching_client: fn(&EventKind) -> Option<ClientId>,
}

/// Returns each event name, without the client prefix, and its description.
pub fn event_names() -> impl Iterator<Item = (&'static str, Text)> {
    NAMED_EVENTS.iter().map(|named_event| (named_event.name, named_event.description.text()))
}

/// Returns whether `history` contains an event that matches `name`, such as `A.write-rejected` or `any.acquired`.
///
/// # Errors
///
/// Returns [`UnknownName`] if the client or the event name does not exist.
pub fn happened(history: &History, name: &str) -> Result<bool, UnknownName> {
    Ok(!matching_events(history, name)?.is_empty())
}

/// Returns the indices of the events that match `name`.
///
/// # Errors
///
/// As for [`happened`].
pub fn matching_events(history: &History, name: &str) -> Result<Vec<usize>, UnknownName> {
    let (client_name, event_name) = name.split_once('.').unwrap_or((name, ""));
    let clients = || (0..).map(ClientId).zip(history.header.clients.iter().map(|client| client.name.as_str()));
    let client = clients().find(|(_, name)| *name == client_name).map(|(id, _)| id);
    if client.is_none() && client_name != "any" {
        return Err(UnknownName::new("client", client_name, clients().map(|(_, name)| name).chain(["any"])));
    }
    let Some(named_event) = NAMED_EVENTS.iter().find(|named_event| named_event.name == event_name) else {
        let names = NAMED_EVENTS.iter().map(|named_event| format!("{client_name}.{}", named_event.name));
        return Err(UnknownName::new("event", name, names));
    };
    let is_match = |event: &Event| {
        (named_event.matching_client)(&event.kind).is_some_and(|id| client.is_none_or(|client| client == id))
    };
    Ok((0..history.events.len()).filter(|index| is_match(&history.events[*index])).collect())
}

/// Builds a function that returns the client of an event that matches the pattern, and `None` for other events.
macro_rules! on {
    ($($pattern:pat_param)|+ $(if $guard:expr)? => $client:expr) => {
        |kind: &EventKind| match kind {
            $($pattern)|+ $(if $guard)? => Some($client),
            _ => None,
        }
    };
}

fn is_read(effect: &Effect) -> bool {
    effect.access == Access::Read
}

fn is_accepted(effect: &Effect) -> bool {
    matches!(effect.outcome, Outcome::Accepted(_))
}

fn is_rejected(effect: &Effect) -> bool {
    matches!(effect.outcome, Outcome::Rejected { .. })
}

const NAMED_EVENTS: &[NamedEvent] = &[
    NamedEvent {
        name: "acquired",
        description: msg!("The client's acquire reported success."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Acquired { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "reentered",
        description: msg!("The client re-entered a lock that it already held."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Reentered { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "acquire-failed",
        description: msg!("The client failed to acquire the lock and gave up."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::AcquireFailed { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "renewed",
        description: msg!("A renewal reported success."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Renewed { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "renew-failed",
        description: msg!("A renewal failed."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::RenewFailed { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "lost",
        description: msg!("The client learned that it had lost the lock."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Lost, .. } } => *client),
    },
    NamedEvent {
        name: "aborted",
        description: msg!("The client left the critical section without releasing, for example after losing the lock."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Left { reason: LeaveReason::Aborted, .. } } => *client),
    },
    NamedEvent {
        name: "check-passed",
        description: msg!("An ownership check confirmed that the client held the lock."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::OwnershipChecked { is_owner: true }, .. } } => *client),
    },
    NamedEvent {
        name: "check-failed",
        description: msg!("An ownership check found that the client no longer held the lock."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::OwnershipChecked { is_owner: false }, .. } } => *client),
    },
    NamedEvent {
        name: "released",
        description: msg!("A release reported success."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Released, .. } } => *client),
    },
    NamedEvent {
        name: "release-failed",
        description: msg!("A release failed, or its result is unknown."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::ReleaseFailed { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "entered",
        description: msg!("The client entered the critical section."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Entered { .. } } => *client),
    },
    NamedEvent {
        name: "read",
        description: msg!("The resource accepted the client's read."),
        matching_client: on!(EventKind::Effect(effect) if is_read(effect) && is_accepted(effect) => effect.client),
    },
    NamedEvent {
        name: "read-rejected",
        description: msg!("The resource's guard rejected the client's read."),
        matching_client: on!(EventKind::Effect(effect) if is_read(effect) && is_rejected(effect) => effect.client),
    },
    NamedEvent {
        name: "wrote",
        description: msg!("The resource accepted the client's write."),
        matching_client: on!(EventKind::Effect(effect) if effect.access.is_effect() && is_accepted(effect) => effect.client),
    },
    NamedEvent {
        name: "write-rejected",
        description: msg!("The resource's guard rejected the client's write."),
        matching_client: on!(EventKind::Effect(effect) if effect.access.is_effect() && is_rejected(effect) => effect.client),
    },
    NamedEvent {
        name: "called",
        description: msg!("The third party accepted the client's call."),
        matching_client: on!(EventKind::Effect(effect) if effect.access == Access::Call && is_accepted(effect) => effect.client),
    },
    NamedEvent {
        name: "deduplicated",
        description: msg!("An update or a call changed nothing, because its idempotency key was already recorded."),
        matching_client: on!(EventKind::Effect(effect) if matches!(effect.outcome, Outcome::Repeated(_)) => effect.client),
    },
    NamedEvent {
        name: "committed",
        description: msg!("The database committed the client's transaction."),
        matching_client: on!(EventKind::Effect(effect) if effect.access == Access::Commit && is_accepted(effect) => effect.client),
    },
    NamedEvent {
        name: "rolled-back",
        description: msg!("The database rolled back an update of the client."),
        matching_client: on!(EventKind::Effect(effect) if effect.outcome == Outcome::RolledBack => effect.client),
    },
    NamedEvent {
        name: "requeued",
        description: msg!("The client's unfinished operation was queued for redelivery."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Requeued { .. } } => *client),
    },
    NamedEvent {
        name: "refused",
        description: msg!("A limit, a status or a claim refused the client's operation."),
        matching_client: |event| match event {
            EventKind::Effect(effect) if effect.outcome == Outcome::Refused => Some(effect.client),
            EventKind::Client { client, event: ClientEvent::Refused { .. } } => Some(*client),
            _ => None,
        },
    },
    NamedEvent {
        name: "sold-out",
        description: msg!("The client found the stock sold out."),
        matching_client: on!(EventKind::Effect(effect) if effect.outcome == Outcome::Refused => effect.client),
    },
    NamedEvent {
        name: "resource-timed-out",
        description: msg!("A request to the resource timed out."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::ResourceTimeout { .. } } => *client),
    },
    NamedEvent {
        name: "finished",
        description: msg!("The client completed all its steps."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Finished { done: true } } => *client),
    },
    NamedEvent {
        name: "gave-up",
        description: msg!("The client gave up before its last step."),
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Finished { done: false } } => *client),
    },
    NamedEvent {
        name: "paused",
        description: msg!("The client was paused."),
        matching_client: on!(EventKind::Fault(FaultEvent::Paused { client, .. }) => *client),
    },
    NamedEvent {
        name: "resumed",
        description: msg!("The client resumed after a pause."),
        matching_client: on!(EventKind::Fault(FaultEvent::Resumed { client }) => *client),
    },
    NamedEvent {
        name: "crashed",
        description: msg!("The client crashed."),
        matching_client: on!(EventKind::Fault(FaultEvent::Crashed { client }) => *client),
    },
    NamedEvent {
        name: "restarted",
        description: msg!("The client restarted after a crash."),
        matching_client: on!(EventKind::Fault(FaultEvent::Restarted { client }) => *client),
    },
    NamedEvent {
        name: "granted",
        description: msg!("The lock service granted the client a lease."),
        matching_client: on!(EventKind::Grant { event: GrantEvent::Granted { holder, .. }, .. } => *holder),
    },
    NamedEvent {
        name: "lease-removed",
        description: msg!("The client's command ended a lease (its own or another client's)."),
        matching_client: on!(EventKind::Grant { event: GrantEvent::Ended { reason: GrantEnd::Removed, by: Some(by), .. }, .. } => *by),
    },
    NamedEvent {
        name: "key-deleted",
        description: msg!("The client's command deleted a key."),
        matching_client: on!(EventKind::Key { change: KeyChange::Deleted, by: Some(by), .. } => *by),
    },
    NamedEvent {
        name: "timed-out",
        description: msg!("A request to a server timed out."),
        matching_client: on!(EventKind::RequestFailed { client, reason: LossReason::TimedOut, .. } => *client),
    },
    NamedEvent {
        name: "disconnected",
        description: msg!("A connection to a server was refused or reset."),
        matching_client: on!(EventKind::RequestFailed { client, reason: LossReason::Disconnected, .. } => *client),
    },
    NamedEvent {
        name: "acquire-executed",
        description: msg!("A server executed the client's acquire command."),
        matching_client: on!(EventKind::Executed { client: Some(client), phase: Phase::Acquire, .. } => *client),
    },
    NamedEvent {
        name: "renew-executed",
        description: msg!("A server executed the client's renew command."),
        matching_client: on!(EventKind::Executed { client: Some(client), phase: Phase::Renew, .. } => *client),
    },
    NamedEvent {
        name: "release-executed",
        description: msg!("A server executed the client's release command."),
        matching_client: on!(EventKind::Executed { client: Some(client), phase: Phase::Release, .. } => *client),
    },
];
