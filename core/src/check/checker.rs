//! Incremental property checking.

use std::hash::Hasher;

use educe::Educe;

use super::monitor::{Monitor, PropertyMonitor, Status};
use super::state::{ClientState, RunState};
use super::{Property, Verdict, Violation};
use crate::history::{EndReason, Event, EventKind, Header};
use crate::time::Time;

/// Checks a set of properties one event at a time.
///
/// A search clones the checker with each state, and includes it in the fingerprint via [`Checker::hash_state`].
#[derive(Educe, Debug, PartialEq, Eq)]
#[educe(Clone)]
pub struct Checker {
    state: RunState,
    monitors: Vec<(Property, Monitor)>,
}

impl Checker {
    /// Creates a checker for `properties`.
    pub fn new(header: &Header, properties: impl IntoIterator<Item = Property>) -> Checker {
        let monitors = properties.into_iter().map(|property| (property, Monitor::new(property, header)));
        Checker { state: RunState::new(header), monitors: monitors.collect() }
    }

    /// Processes the next event. A timestamp in the past is treated as the current time.
    pub fn step(&mut self, event: &Event) {
        self.advance(event.at);
        for (_, monitor) in &mut self.monitors {
            monitor.step(&self.state, event);
        }
        self.state.step(event);
    }

    /// Advances the clock without an event.
    pub fn advance(&mut self, to: Time) {
        if to > self.state.now {
            for (_, monitor) in &mut self.monitors {
                monitor.elapse(&self.state, to);
            }
            self.state.now = to;
        }
    }

    /// Returns the verdict for `property`: `Unknown` if it is not being checked, or if the run is still in progress and
    /// has not violated it.
    pub fn verdict(&self, property: Property) -> Verdict {
        let Some(monitor) = self.monitor(property) else { return Verdict::Unknown };
        match (self.monitor_status(property, monitor), self.state.end_reason) {
            (Status::Violated, _) => Verdict::Violated { evidence: monitor.violations() },
            (Status::NotExercised, Some(EndReason::Idle | EndReason::TimeLimit)) => Verdict::NotApplicable,
            (Status::Holds, Some(EndReason::Idle | EndReason::TimeLimit)) => Verdict::Holds,
            (Status::NotExercised | Status::Holds | Status::Undecided, _) => Verdict::Unknown,
        }
    }

    /// Returns all verdicts, in the order given to [`Checker::new`].
    pub fn verdicts(&self) -> Vec<(Property, Verdict)> {
        self.monitors.iter().map(|(property, _)| (*property, self.verdict(*property))).collect()
    }

    /// Returns the properties violated so far.
    ///
    /// Violations are permanent, except that a lost update is restored if a later write is based on a value that
    /// included it.
    pub fn violated(&self) -> impl Iterator<Item = Property> + '_ {
        let violated = self
            .monitors
            .iter()
            .filter(|(property, monitor)| self.monitor_status(*property, monitor) == Status::Violated);
        violated.map(|(property, _)| *property)
    }

    /// Returns `(exercised, violated)` for `property`, based on the events so far.
    pub fn status(&self, property: Property) -> (bool, bool) {
        let status =
            self.monitor(property).map_or(Status::NotExercised, |monitor| self.monitor_status(property, monitor));
        (status != Status::NotExercised, status == Status::Violated)
    }

    /// Returns the start time of the first violation of `property`, including one that would be detected if the run
    /// ended now with reason `end`.
    ///
    /// Stalls and lost updates can be detected long after they start.
    pub fn first_violation_time(&self, property: Property, end: EndReason) -> Option<Time> {
        let monitor = self.monitor(property)?;
        let first = |monitor: &Monitor| monitor.violations().first().map(|violation| violation.from);
        if self.monitor_status(property, monitor) == Status::Violated {
            return first(monitor);
        }
        if self.state.end_reason.is_some() {
            return None;
        }
        let mut monitor = monitor.clone();
        monitor.step(&self.state, &Event { at: self.state.now, kind: EventKind::End(end) });
        (self.monitor_status(property, &monitor) == Status::Violated).then(|| first(&monitor)).flatten()
    }

    /// Returns whether any client has entered a critical section.
    pub fn was_ever_acquired(&self) -> bool {
        self.state.clients.iter().any(ClientState::has_entered)
    }

    /// Stops checking `property`, so that its monitor no longer distinguishes search states.
    pub fn remove_property(&mut self, property: Property) {
        self.monitors.retain(|(entry, _)| *entry != property);
    }

    /// Returns the violations of `property` so far.
    pub fn violations(&self, property: Property) -> Vec<Violation> {
        self.monitor(property).map_or(Vec::new(), Monitor::violations)
    }

    /// Hashes all state that can affect a future verdict. Times are relative to now, and evidence is excluded.
    pub fn hash_state<H: Hasher>(&self, hasher: &mut H) {
        self.state.hash_state(self.state.now, hasher);
        for (_, monitor) in &self.monitors {
            monitor.hash_state(&self.state, hasher);
        }
    }

    /// Returns the reason that the run ended, or `None` if it is still in progress.
    pub fn end_reason(&self) -> Option<EndReason> {
        self.state.end_reason
    }

    pub(super) fn state(&self) -> &RunState {
        &self.state
    }

    pub(super) fn monitors(&self) -> impl Iterator<Item = &Monitor> {
        self.monitors.iter().map(|(_, monitor)| monitor)
    }

    fn monitor(&self, property: Property) -> Option<&Monitor> {
        self.monitors.iter().find(|(entry, _)| *entry == property).map(|(_, monitor)| monitor)
    }

    /// Without a lock, the monitors of lock properties only supply metrics.
    fn monitor_status(&self, property: Property, monitor: &Monitor) -> Status {
        let applies = self.state.exclusion || !property.requires_exclusion() || matches!(monitor, Monitor::Untracked);
        if applies { monitor.status() } else { Status::NotExercised }
    }
}
