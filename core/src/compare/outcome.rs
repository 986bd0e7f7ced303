//! Classifies a single run by its effect on the data and on the healthy client.

use super::{Scene, Threat};
use crate::check::{Judge, Property, Violation};
use crate::history::{ClientEvent, Effect, Event, Guard, Header, LockEvent, Operation, Outcome, What};
use crate::time::{Span, Time};
use crate::wire::ClientId;

/// Client A, the target of client faults.
pub(super) const STRUCK: ClientId = ClientId(0);
/// Client B, which should be able to finish regardless.
pub(super) const BYSTANDER: ClientId = ClientId(1);

const OF_SERVICE: [Property; 3] = [Property::NoDeadlock, Property::Progress, Property::Available];

/// Derives a [`Judgement`] from a run's events.
#[derive(Clone, Debug)]
struct Onlooker {
    scene: Scene,
    rules: &'static [Property],
    judge: Judge,
    /// Whether the resource accepted an update from client A and from client B.
    changed: [bool; 2],
    waiting_since: Option<Time>,
    longest_wait: Span,
    unstruck: usize,
}

/// The classification of one run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Judgement {
    pub severity: Severity,
    /// Whether mutual exclusion was violated.
    pub overlapped: bool,
    /// Whether the healthy client's work was completed.
    pub served: bool,
    /// The healthy client's longest wait for the lock.
    pub longest_wait: Span,
    pub breaks: Vec<Property>,
    pub unstruck: usize,
}

/// The severity of a run, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Severity {
    /// The data is safe and the healthy client finished.
    Held,
    /// The data is safe, but the healthy client was blocked.
    Unavailable,
    /// The data was corrupted.
    Broken,
}

impl Judgement {
    pub fn of(events: &[Event], header: &Header, scene: Scene, threat: Threat) -> Judgement {
        let mut onlooker = Onlooker::new(header, scene);
        events.iter().for_each(|event| onlooker.take(event));
        onlooker.judgement(threat)
    }
}

impl Onlooker {
    fn new(header: &Header, scene: Scene) -> Onlooker {
        let rules = of_resource(scene, header.resource.guard);
        let properties = rules.iter().chain(&OF_SERVICE).copied().chain([Property::MutualExclusion]);
        Onlooker {
            scene,
            rules,
            judge: Judge::start(header, properties),
            changed: [false; 2],
            waiting_since: None,
            longest_wait: Span::ZERO,
            unstruck: 0,
        }
    }

    fn judgement(&self, threat: Threat) -> Judgement {
        let broken: Vec<Property> = self.judge.broken().filter(|property| self.counts(*property)).collect();
        let any = |of: &[Property]| broken.iter().any(|property| of.contains(property));
        let served = match self.scene {
            Scene::Update | Scene::Queue => self.changed[1],
            // These tasks need to be done only once, by either client.
            Scene::Once | Scene::Stock => self.changed[0] || self.changed[1],
        };
        let served = served || (threat == Threat::Duplicate && self.changed[0]);
        let severity = match (any(self.rules), any(&OF_SERVICE) || !served) {
            (true, _) => Severity::Broken,
            (false, true) => Severity::Unavailable,
            (false, false) => Severity::Held,
        };
        Judgement {
            severity,
            overlapped: broken.contains(&Property::MutualExclusion),
            served,
            longest_wait: self.longest_wait,
            breaks: broken,
            unstruck: self.unstruck,
        }
    }

    /// Returns whether a violation of `property` counts against the mechanism.
    fn counts(&self, property: Property) -> bool {
        let by = |is: fn(&Violation) -> bool| self.judge.violations(property).iter().any(is);
        match property {
            // A job that never ran is an availability problem. Only a duplicate effect corrupts data.
            Property::ExactlyOnce => by(|violation| !violation.clients.is_empty()),
            // The faulty client is not expected to make progress.
            Property::Progress | Property::Available => by(|violation| violation.clients.contains(&BYSTANDER)),
            _ => true,
        }
    }

    fn take(&mut self, event: &Event) {
        match &event.what {
            What::Effect(effect) => self.effect(effect),
            What::Client { client: BYSTANDER, event: told } => match told {
                ClientEvent::Lock { event: LockEvent::Acquiring, .. } => {
                    self.waiting_since.get_or_insert(event.at);
                }
                ClientEvent::Entered { .. } | ClientEvent::Finished { .. } => self.waited(event.at),
                _ => {}
            },
            What::Unstruck { .. } => self.unstruck += 1,
            What::End(_) => self.waited(event.at),
            _ => {}
        }
        self.judge.step(event);
    }

    fn effect(&mut self, effect: &Effect) {
        let changes = effect.operation != Operation::Read && matches!(effect.outcome, Outcome::Accepted(_));
        if let Some(changed) = self.changed.get_mut(usize::from(effect.client.0)) {
            *changed |= changes;
        }
    }

    fn waited(&mut self, until: Time) {
        if let Some(since) = self.waiting_since.take() {
            self.longest_wait = self.longest_wait.max(until.since(since));
        }
    }
}

/// Returns the properties that define data safety for a workload.
fn of_resource(scene: Scene, guard: Guard) -> &'static [Property] {
    match (scene, guard) {
        // A stale write based on the latest version is harmless: the next writer is rejected and retries.
        (Scene::Update | Scene::Queue, Guard::Version) => &[Property::NoLostUpdate],
        (Scene::Update | Scene::Queue, _) => &[Property::NoStaleWrite, Property::NoLostUpdate],
        (Scene::Once, _) => &[Property::ExactlyOnce],
        (Scene::Stock, _) => &[Property::NoOversell],
    }
}
//@ STRUCK FAULTY_CLIENT, BYSTANDER HEALTHY_CLIENT, OF_SERVICE LIVENESS_PROPERTIES, Onlooker Classifier, onlooker classifier, rules data_properties, judge checker, unstruck ineffective_faults, Judgement RunOutcome, served completed, breaks violated, broken violated, Severity.Held Safe, Severity.Broken Corrupted, Judgement.of from_events, of properties, judgement finish, counts is_relevant, by any_violation, is predicate, take observe, told client_event, Onlooker.effect on_effect, waited end_wait, of_resource safety_properties, changes is_update
//@ threat failure_mode, scene workload
