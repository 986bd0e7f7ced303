//! Finds the injection points of a run: the events of a client that a fault trigger can refer to.

use crate::history::{ClientEvent, Event, EventKind, History, LockEvent, Operation};
use crate::scenario::{FaultTime, Trigger};
use crate::sim;
use crate::time::Span;
use crate::wire::ClientId;

/// An event at which a fault can be injected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct InjectionPoint {
    pub at: FaultTime,
    pub phase: ClientPhase,
    pub activity: Activity,
}

/// The client's progress at an injection point.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClientPhase {
    /// Before the critical section.
    Acquiring,
    /// In the critical section.
    Holding,
    /// In the critical section, between an ownership check and the write.
    Checked,
    /// After the start of the release.
    Releasing,
}

/// The message activity at an injection point, which determines the message faults that apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    /// The client sent a request to a server.
    Sent,
    /// The client sent an update to the resource.
    SentToResource,
    /// A server executed the client's command and has not yet replied.
    Executed,
    /// Any other event.
    Other,
}

/// Returns the distinct injection points of a client, in order.
pub(super) fn injection_points(history: &History, target: ClientId) -> Vec<InjectionPoint> {
    let mut points: Vec<InjectionPoint> = Vec::new();
    let mut phase = ClientPhase::Acquiring;
    for (position, event) in history.events.iter().enumerate() {
        let Some(activity) = classify(event, target) else { continue };
        phase = next_phase(phase, &event.kind);
        let Some((trigger, occurrence)) = sim::last_trigger(&history.events[..=position]) else { continue };
        let at = FaultTime { trigger, occurrence, delay: Span::ZERO };
        if involves(&at.trigger, target) && !points.iter().any(|point| point.at == at) {
            points.push(InjectionPoint { at, phase, activity });
        }
    }
    points
}

/// Classifies an event, or returns `None` if it does not involve the client.
fn classify(event: &Event, target: ClientId) -> Option<Activity> {
    match &event.kind {
        EventKind::Sent { client, .. } if *client == target => Some(Activity::Sent),
        EventKind::Executed { client: Some(client), .. } if *client == target => Some(Activity::Executed),
        EventKind::Received { client, .. } if *client == target => Some(Activity::Other),
        EventKind::Client { client, event } if *client == target => Some(match event {
            ClientEvent::ResourceRequest { operation, .. } if *operation != Operation::Read => Activity::SentToResource,
            _ => Activity::Other,
        }),
        _ => None,
    }
}

fn next_phase(phase: ClientPhase, kind: &EventKind) -> ClientPhase {
    let EventKind::Client { event, .. } = kind else { return phase };
    match event {
        ClientEvent::Entered { .. } => ClientPhase::Holding,
        ClientEvent::Lock { event: LockEvent::OwnershipChecked { .. }, .. } => ClientPhase::Checked,
        // Once the write is sent, a pause no longer separates it from the check.
        ClientEvent::ResourceRequest { operation, .. } if *operation != Operation::Read => ClientPhase::Holding,
        ClientEvent::Left { .. } => ClientPhase::Releasing,
        _ => phase,
    }
}

fn involves(trigger: &Trigger, target: ClientId) -> bool {
    match trigger {
        Trigger::Client { client, .. } | Trigger::Sent { client, .. } | Trigger::Received { client, .. } => {
            *client == target
        }
        Trigger::Executed { client, .. } => *client == Some(target),
        Trigger::Start => false,
    }
}
