//! Finds the injection points of a run: the events of a client that a fault trigger can refer to.

use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{Access, ClientEvent, ClientStep, EventKind, History, LockEvent, Phase};
use locklab_scenario::{FaultKind, FaultTime, MessageDirection};

/// An event at which a fault can be injected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InjectionPoint {
    /// The trigger that selects the event.
    pub at: FaultTime,
    /// The time of the event in the fault-free run.
    pub time: Time,
    /// The client's progress.
    pub phase: ClientPhase,
    /// The message that is in flight, if any.
    pub activity: Activity,
    /// Whether the event is part of a lease's renewal.
    pub is_renewal: bool,
}

/// The client's progress at an injection point.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClientPhase {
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
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Activity {
    /// The client sent a command to a server.
    Sent,
    /// The client sent a request to the resource, or is about to.
    SentToResource,
    /// A server executed the client's command and has not yet replied.
    Executed,
    /// Any other event.
    Other,
}

impl InjectionPoint {
    /// Returns whether `fault` can be injected here. A message fault needs a request or reply that it can affect.
    pub fn admits(&self, fault: &FaultKind) -> bool {
        let FaultKind::Message { direction, .. } = fault else { return true };
        match self.activity {
            Activity::Sent => *direction == MessageDirection::Request,
            Activity::Executed => *direction == MessageDirection::Reply,
            Activity::SentToResource => true,
            Activity::Other => false,
        }
    }
}

/// Returns the injection points of a client, in order.
pub fn injection_points(history: &History, client: ClientId) -> Vec<InjectionPoint> {
    let mut points = Vec::new();
    let mut phase = ClientPhase::Acquiring;
    for (event, trigger) in history.events.iter().zip(crate::triggers(&history.events)) {
        let Some(activity) = activity(&event.kind, client) else { continue };
        phase = next_phase(phase, &event.kind);
        if let Some((trigger, occurrence)) = trigger {
            let at = FaultTime { trigger, occurrence, delay: Span::ZERO };
            points.push(InjectionPoint { at, time: event.at, phase, activity, is_renewal: is_renewal(&event.kind) });
        }
    }
    points
}

/// Returns the time of an error for each step that a client begins, other than `lock` and `unlock`.
pub fn error_times(history: &History, client: ClientId) -> Vec<FaultTime> {
    let steps = history.events.iter().enumerate().filter(|(_, event)| match event.kind {
        EventKind::Client { client: own, event: ClientEvent::Step { step } } => {
            own == client && !step.is_lock_or_unlock()
        }
        _ => false,
    });
    steps.filter_map(|(index, _)| crate::time_before_step(&history.events[..=index], client)).collect()
}

/// Classifies an event, or returns `None` if it does not involve `target`.
fn activity(kind: &EventKind, target: ClientId) -> Option<Activity> {
    match kind {
        EventKind::Sent { client, .. } if *client == target => Some(Activity::Sent),
        EventKind::Executed { client: Some(client), .. } if *client == target => Some(Activity::Executed),
        EventKind::Received { client, .. } if *client == target => Some(Activity::Other),
        EventKind::Client { client, event } if *client == target => Some(match event {
            ClientEvent::ResourceRequest { access, .. } if access.is_effect() || *access == Access::Commit => {
                Activity::SentToResource
            }
            // No trigger names the sending of these.
            ClientEvent::Step { step: ClientStep::Read { .. } | ClientStep::Begin } => Activity::SentToResource,
            _ => Activity::Other,
        }),
        _ => None,
    }
}

fn is_renewal(kind: &EventKind) -> bool {
    match kind {
        EventKind::Sent { phase, .. } | EventKind::Executed { phase, .. } | EventKind::Received { phase, .. } => {
            *phase == Phase::Renew
        }
        EventKind::Client { event: ClientEvent::Lock { event, .. }, .. } => {
            matches!(event, LockEvent::Renewed { .. } | LockEvent::RenewFailed { .. })
        }
        _ => false,
    }
}

fn next_phase(phase: ClientPhase, kind: &EventKind) -> ClientPhase {
    let EventKind::Client { event, .. } = kind else { return phase };
    match event {
        ClientEvent::Entered { .. } => ClientPhase::Holding,
        ClientEvent::Lock { event: LockEvent::OwnershipChecked { .. }, .. } => ClientPhase::Checked,
        // Once the write is sent, a pause no longer separates it from the check.
        ClientEvent::ResourceRequest { access, .. } if access.is_effect() => ClientPhase::Holding,
        ClientEvent::Left { .. } => ClientPhase::Releasing,
        _ => phase,
    }
}
