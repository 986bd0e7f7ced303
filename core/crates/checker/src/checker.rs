//! Incremental property checking. Each property has a *monitor*: a state machine that receives every event.

use std::hash::Hasher;

use educe::Educe;
use locklab_history::time::Time;
use locklab_history::{ActiveFaults, EndReason, Event, EventKind, Header, OperationId};

use super::accounting::Accountant;
use super::coverage_tracker::CoverageTracker;
use super::dispatch::Monitor;
use super::monitor::{MonitorStatus, PropertyMonitor};
use super::state::RunState;
use super::{Coverage, CoveragePoint, FailedRequest, Property, Verdict, Violation};

/// Checks a set of properties one event at a time.
///
/// A search clones the checker with each state, and includes it in that state's hash via [`Checker::hash_state`].
#[derive(Educe, Debug, PartialEq, Eq)]
#[educe(Clone)]
pub struct Checker {
    state: RunState,
    monitors: Vec<(Property, Monitor)>,
    /// The index in `monitors` of each of [`Property::ALL`]. A search looks up every property at every state.
    indices: MonitorIndices,
    /// `None` unless a property that is being checked needs it.
    accountant: Option<Accountant>,
    /// Whether each of [`Property::ALL`] applies to the run.
    applies: [bool; Property::ALL.len()],
    tracker: CoverageTracker,
}

type MonitorIndices = [Option<u8>; Property::ALL.len()];

impl Checker {
    /// Creates a checker for `properties`.
    pub fn new(header: &Header, properties: impl IntoIterator<Item = Property>) -> Checker {
        let monitors = properties.into_iter().map(|property| (property, Monitor::new(property, header)));
        let monitors: Vec<_> = monitors.collect();
        Checker {
            state: RunState::new(header),
            accountant: needs_accountant(&monitors).then(|| Accountant::new(header)),
            indices: monitor_indices(&monitors),
            monitors,
            applies: Property::ALL.map(|property| property.applies_to(header)),
            tracker: CoverageTracker::new(header),
        }
    }

    /// Processes the next event. A timestamp in the past is treated as the current time.
    pub fn step(&mut self, event: &Event) {
        self.advance(event.at);
        for (_, monitor) in &mut self.monitors {
            monitor.step(&self.state, event);
        }
        if let Some(accountant) = &mut self.accountant {
            accountant.step(&self.state, event);
        }
        self.tracker.step(&self.state, &event.kind);
        self.state.step(event);
    }

    /// States that the run would only repeat itself after its end, so that a job which is not done by then is missed.
    ///
    /// A search knows that from a cycle of states. Otherwise it takes the liveness timeout to show.
    pub fn mark_endless(&mut self) {
        self.accountant.iter_mut().for_each(Accountant::mark_endless);
    }

    /// Advances the clock without an event.
    pub fn advance(&mut self, to: Time) {
        if to > self.state.now {
            for (_, monitor) in &mut self.monitors {
                monitor.elapse(&self.state, to);
            }
            self.tracker.elapse(&self.state);
            self.state.now = to;
        }
    }

    /// Returns the verdict for `property`: `Unknown` if it is not being checked, or if it applies, and the run is still
    /// in progress and has not violated it.
    pub fn verdict(&self, property: Property) -> Verdict {
        let Some(monitor) = self.monitor(property) else { return Verdict::Unknown };
        let has_ended = matches!(self.state.end_reason, Some(EndReason::Idle | EndReason::TimeLimit));
        match self.monitor_status(property, monitor) {
            MonitorStatus::Violated => Verdict::Violated { evidence: self.violations(property) },
            MonitorStatus::Undecided => Verdict::Unknown,
            _ if !has_ended && self.applies[property as usize] => Verdict::Unknown,
            MonitorStatus::NotApplicable => Verdict::NotApplicable,
            MonitorStatus::Holds if self.coverage().has_tested(property) => Verdict::Holds,
            MonitorStatus::Holds | MonitorStatus::NotExercised => Verdict::NotTested,
        }
    }

    /// Returns all verdicts, in the order given to [`Checker::new`].
    pub fn verdicts(&self) -> Vec<(Property, Verdict)> {
        self.monitors.iter().map(|(property, _)| (*property, self.verdict(*property))).collect()
    }

    /// Returns the properties violated so far.
    ///
    /// A violation is permanent, unless the property is [decided at the end](Property::is_accounted).
    pub fn violated(&self) -> impl Iterator<Item = Property> + '_ {
        let violated = self
            .monitors
            .iter()
            .filter(|(property, monitor)| self.monitor_status(*property, monitor) == MonitorStatus::Violated);
        violated.map(|(property, _)| *property)
    }

    /// Returns the properties that have corrupted the data so far: a lost update, overselling or a duplicate effect.
    ///
    /// The checker must have been created with [`Property::INTEGRITY`].
    pub fn corrupting_properties(&self) -> Vec<Property> {
        Property::INTEGRITY.into_iter().filter(|property| self.is_violated(*property)).collect()
    }

    /// Returns whether the events so far violate `property`.
    pub fn is_violated(&self, property: Property) -> bool {
        self.monitor(property).is_some_and(|monitor| self.monitor_status(property, monitor) == MonitorStatus::Violated)
    }

    /// Returns the start time of the first violation of `property`, including one that would be detected if the run
    /// ended now with reason `end`.
    ///
    /// The start can be long before now, because a stalled waiter, for example, is detected only at a time limit.
    pub fn first_violation_time(&self, property: Property, end: EndReason) -> Option<Time> {
        let monitor = self.monitor(property)?;
        if let Some(accountant) = self.accountant_for(property) {
            return accountant.settlement().violations_of(property).next().map(|violation| violation.from);
        }
        let first = |monitor: &Monitor| monitor.violations().first().map(|violation| violation.from);
        if self.monitor_status(property, monitor) == MonitorStatus::Violated {
            return first(monitor);
        }
        if self.state.end_reason.is_some() {
            return None;
        }
        let mut monitor = monitor.clone();
        monitor.step(&self.state, &Event { at: self.state.now, kind: EventKind::End(end) });
        if self.monitor_status(property, &monitor) == MonitorStatus::Violated { first(&monitor) } else { None }
    }

    /// Returns whether a run of a job or a message is known to have had an effect. Nothing that follows can make it a
    /// missed run.
    pub fn has_taken_effect(&self, run: OperationId) -> bool {
        self.accountant().is_some_and(|accountant| accountant.has_taken_effect(run))
    }

    /// Returns the run's coverage so far.
    pub fn coverage(&self) -> Coverage {
        let mut coverage = Coverage::default();
        self.add_coverage_to(&mut coverage);
        coverage
    }

    /// Adds the run's coverage so far to `total`, the coverage of other runs.
    pub fn add_coverage_to(&self, total: &mut Coverage) {
        total.add(&self.tracker.coverage);
        // If no client acquired the lock, no property counts as exercised (having had something to check). Otherwise
        // a lock that nobody can acquire would pass.
        if self.state.guarantees_exclusion && !self.tracker.coverage.has_reached(CoveragePoint::Acquisition) {
            return;
        }
        for (property, monitor) in &self.monitors {
            if !total.has_exercised(*property) && self.is_exercised(*property, monitor) {
                total.mark_exercised(*property);
            }
        }
    }

    /// Stops checking `property`, so that its monitor no longer distinguishes search states.
    pub fn remove_property(&mut self, property: Property) {
        if self.monitor(property).is_none() {
            return;
        }
        self.monitors.retain(|(entry, _)| *entry != property);
        self.indices = monitor_indices(&self.monitors);
        self.accountant.take_if(|_| !needs_accountant(&self.monitors));
    }

    /// Returns the violations of `property` so far.
    pub fn violations(&self, property: Property) -> Vec<Violation> {
        match self.accountant_for(property) {
            Some(accountant) => accountant.violations(property).cloned().collect(),
            None => self.monitor(property).map_or(Vec::new(), Monitor::violations),
        }
    }

    /// Hashes all state that can affect a future verdict. Times are relative to now. Evidence and coverage are
    /// excluded.
    pub fn hash_state<H: Hasher>(&self, hasher: &mut H) {
        self.state.hash_state(self.state.now, hasher);
        if let Some(accountant) = &self.accountant {
            accountant.hash_state(&self.state, hasher);
        }
        for (_, monitor) in &self.monitors {
            monitor.hash_state(&self.state, hasher);
        }
    }

    /// Returns the reason that the run ended, or `None` if it is still in progress.
    pub fn end_reason(&self) -> Option<EndReason> {
        self.state.end_reason
    }

    /// Returns the faults that are active now.
    pub fn active_faults(&self) -> &ActiveFaults {
        &self.state.faults
    }

    /// Returns the valid requests that failed, if the run has ended and [`Property::NoFailedRequest`] is checked.
    pub fn failed_requests(&self) -> &[FailedRequest] {
        match self.monitor(Property::NoFailedRequest) {
            Some(Monitor::NoFailedRequest(monitor)) => monitor.failures(),
            _ => &[],
        }
    }

    pub(super) fn state(&self) -> &RunState {
        &self.state
    }

    pub(super) fn monitors(&self) -> impl Iterator<Item = &Monitor> {
        self.monitors.iter().map(|(_, monitor)| monitor)
    }

    fn monitor(&self, property: Property) -> Option<&Monitor> {
        self.indices[property as usize].map(|index| &self.monitors[usize::from(index)].1)
    }

    /// Returns the monitor's status, or `NotApplicable` if the property does not apply. It then only feeds metrics.
    fn monitor_status(&self, property: Property, monitor: &Monitor) -> MonitorStatus {
        match self.accountant_for(property) {
            _ if !self.applies[property as usize] => MonitorStatus::NotApplicable,
            Some(accountant) => accountant.status(property),
            None => monitor.status(),
        }
    }

    fn is_exercised(&self, property: Property, monitor: &Monitor) -> bool {
        match self.accountant_for(property) {
            _ if !self.applies[property as usize] => false,
            // Unlike the status, this needs no settlement, and a search asks at every step.
            Some(accountant) => accountant.is_exercised(property),
            None => !matches!(monitor.status(), MonitorStatus::NotApplicable | MonitorStatus::NotExercised),
        }
    }

    pub(super) fn accountant(&self) -> Option<&Accountant> {
        self.accountant.as_ref()
    }

    fn accountant_for(&self, property: Property) -> Option<&Accountant> {
        self.accountant().filter(|_| property.is_accounted())
    }
}

fn monitor_indices(monitors: &[(Property, Monitor)]) -> MonitorIndices {
    let mut indices = MonitorIndices::default();
    for (index, (property, _)) in (0..=u8::MAX).zip(monitors) {
        indices[*property as usize] = Some(index);
    }
    indices
}

fn needs_accountant(monitors: &[(Property, Monitor)]) -> bool {
    monitors.iter().any(|(property, _)| property.is_accounted())
}
