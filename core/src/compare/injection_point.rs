//! Finds the injection points of a run: the events of a client that a fault trigger can refer to.

use crate::history::{ClientEvent, Event, History, LockEvent, Operation, What};
use crate::scenario::{Moment, Trigger};
use crate::sim;
use crate::time::Span;
use crate::wire::ClientId;

/// An event at which a fault can be injected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Place {
    pub at: Moment,
    pub stage: ClientPhase,
    pub just: Just,
}

/// The client's progress at an injection point.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClientPhase {
    /// Before the critical section.
    Acquiring,
    /// In the critical section.
    Inside,
    /// In the critical section, between an ownership check and the write.
    Checked,
    /// After the start of the release.
    Releasing,
}

/// The message activity at an injection point, which determines the message faults that apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Just {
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
pub(super) fn moments(history: &History, of: ClientId) -> Vec<Place> {
    let mut places: Vec<Place> = Vec::new();
    let mut stage = ClientPhase::Acquiring;
    for (position, event) in history.events.iter().enumerate() {
        let Some(just) = concerns(event, of) else { continue };
        stage = next(stage, &event.what);
        let Some((trigger, occurrence)) = sim::moment(&history.events[..=position]) else { continue };
        let at = Moment { trigger, occurrence, plus: Span::ZERO };
        if is_of(&at.trigger, of) && !places.iter().any(|place| place.at == at) {
            places.push(Place { at, stage, just });
        }
    }
    places
}

/// Classifies an event, or returns `None` if it does not involve the client.
fn concerns(event: &Event, of: ClientId) -> Option<Just> {
    match &event.what {
        What::Sent { client, .. } if *client == of => Some(Just::Sent),
        What::Executed { client: Some(client), .. } if *client == of => Some(Just::Executed),
        What::Got { client, .. } if *client == of => Some(Just::Other),
        What::Client { client, event } if *client == of => Some(match event {
            ClientEvent::Asked { operation, .. } if *operation != Operation::Read => Just::SentToResource,
            _ => Just::Other,
        }),
        _ => None,
    }
}

fn next(stage: ClientPhase, what: &What) -> ClientPhase {
    let What::Client { event, .. } = what else { return stage };
    match event {
        ClientEvent::Entered { .. } => ClientPhase::Inside,
        ClientEvent::Lock { event: LockEvent::Looked { .. }, .. } => ClientPhase::Checked,
        // Once the write is sent, a pause no longer separates it from the check.
        ClientEvent::Asked { operation, .. } if *operation != Operation::Read => ClientPhase::Inside,
        ClientEvent::Left { .. } => ClientPhase::Releasing,
        _ => stage,
    }
}

fn is_of(trigger: &Trigger, of: ClientId) -> bool {
    match trigger {
        Trigger::Client { client, .. } | Trigger::Sent { client, .. } | Trigger::Got { client, .. } => *client == of,
        Trigger::Executed { client, .. } => *client == Some(of),
        Trigger::Start => false,
    }
}
//@ Place InjectionPoint, place point, places points, stage phase, Inside Holding, Just Activity, just activity, moments injection_points, of target, concerns classify, next next_phase, is_of involves
//@ what kind
