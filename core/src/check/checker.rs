//! Incremental property checking.

use std::hash::Hasher;

use educe::Educe;

use super::monitor::{Monitor, PropertyMonitor, Status};
use super::state::{ClientFacts, RunState};
use super::{Property, Verdict, Violation};
use crate::history::{EndReason, Event, Header, What};
use crate::time::Time;

/// Checks a set of properties one event at a time.
///
/// A search clones the checker with each state, and includes it in the fingerprint via [`Checker::hash_state`].
#[derive(Educe, Debug, PartialEq, Eq)]
#[educe(Clone)]
pub struct Judge {
    state: RunState,
    monitors: Vec<(Property, Monitor)>,
}

impl Judge {
    /// Creates a checker for `properties`.
    pub fn start(header: &Header, properties: impl IntoIterator<Item = Property>) -> Judge {
        let monitors = properties.into_iter().map(|property| (property, Monitor::new(property, header)));
        Judge { state: RunState::new(header), monitors: monitors.collect() }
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
        let found = self.monitors.iter().find(|(of, _)| *of == property);
        found.map_or(Verdict::Unknown, |(_, monitor)| self.judged(monitor))
    }

    /// Returns all verdicts, in the order given to [`Checker::new`].
    pub fn verdicts(&self) -> Vec<(Property, Verdict)> {
        self.monitors.iter().map(|(property, monitor)| (*property, self.judged(monitor))).collect()
    }

    /// Returns the properties violated so far.
    ///
    /// Violations are permanent, except that a lost update is restored if a later write is based on a value that
    /// included it.
    pub fn broken(&self) -> impl Iterator<Item = Property> + '_ {
        let broken =
            |(property, monitor): &(Property, Monitor)| (monitor.status() == Status::Broken).then_some(*property);
        self.monitors.iter().filter_map(broken)
    }

    /// Returns `(exercised, violated)` for `property`, based on the events so far.
    pub fn found(&self, property: Property) -> (bool, bool) {
        let of = self.monitors.iter().find(|(of, _)| *of == property);
        let status = of.map_or(Status::Untested, |(_, monitor)| monitor.status());
        (status != Status::Untested, status == Status::Broken)
    }

    /// Returns the start time of the first violation of `property`, including one that would be detected if the run
    /// ended now with reason `end`.
    ///
    /// Stalls and lost updates can be detected long after they start.
    pub fn began(&self, property: Property, end: EndReason) -> Option<Time> {
        let (_, monitor) = self.monitors.iter().find(|(of, _)| *of == property)?;
        let first = |monitor: &Monitor| monitor.violations().first().map(|violation| violation.from);
        if monitor.status() == Status::Broken {
            return first(monitor);
        }
        if self.state.ended.is_some() {
            return None;
        }
        let mut monitor = monitor.clone();
        monitor.step(&self.state, &Event { at: self.state.now, what: What::End(end) });
        (monitor.status() == Status::Broken).then(|| first(&monitor)).flatten()
    }

    /// Returns whether any client has entered a critical section.
    pub fn has_been_got(&self) -> bool {
        self.state.clients.iter().any(ClientFacts::has_been_inside)
    }

    /// Stops checking `property`, so that its monitor no longer distinguishes search states.
    pub fn forget(&mut self, property: Property) {
        self.monitors.retain(|(of, _)| *of != property);
    }

    /// Returns the violations of `property` so far.
    pub fn violations(&self, property: Property) -> Vec<Violation> {
        let found = self.monitors.iter().find(|(of, _)| *of == property);
        found.map_or(Vec::new(), |(_, monitor)| monitor.violations())
    }

    /// Hashes all state that can affect a future verdict. Times are relative to now, and evidence is excluded.
    pub fn remember<H: Hasher>(&self, hasher: &mut H) {
        self.state.hash_state(self.state.now, hasher);
        for (_, monitor) in &self.monitors {
            monitor.hash_state(&self.state, hasher);
        }
    }

    /// Returns the reason that the run ended, or `None` if it is still in progress.
    pub fn ended(&self) -> Option<EndReason> {
        self.state.ended
    }

    pub(super) fn state(&self) -> &RunState {
        &self.state
    }

    pub(super) fn monitors(&self) -> impl Iterator<Item = &Monitor> {
        self.monitors.iter().map(|(_, monitor)| monitor)
    }

    fn judged(&self, monitor: &Monitor) -> Verdict {
        match (monitor.status(), self.state.ended) {
            (Status::Broken, _) => Verdict::Broken { evidence: monitor.violations() },
            (Status::Untested, Some(EndReason::Quiet | EndReason::Until)) => Verdict::NotApplicable,
            (Status::Kept, Some(EndReason::Quiet | EndReason::Until)) => Verdict::Holds,
            (Status::Untested | Status::Kept | Status::Open, _) => Verdict::Unknown,
        }
    }
}
//@ Judge Checker, Judge.start new, Judge.broken violated, broken if_violated, Judge.found status, began first_violation_time, has_been_got was_ever_acquired, forget remove_property, remember hash_state, ended end_reason, judged monitor_verdict, of entry
