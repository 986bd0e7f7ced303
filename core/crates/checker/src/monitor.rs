//! The interface shared by the per-property monitors.

use std::hash::Hasher;

use locklab_history::Event;
use locklab_history::time::Time;

use super::Violation;
use super::state::RunState;

/// A monitor's result so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MonitorStatus {
    /// The lock or the resource makes no such promise.
    NotApplicable,
    /// Nothing has happened that could violate the property. Once something has, the property is *exercised*.
    NotExercised,
    /// The property was exercised and not violated.
    Holds,
    /// The result depends on events after the end of the history.
    Undecided,
    /// The property was violated.
    Violated,
}

/// A state machine that checks one property.
///
/// Its checking state should be bounded, because searches hash it. Details for reports belong in `ViolationLog`.
///
/// If a grant event for client A and a non-grant event of client B happen at the same instant, the result must not
/// depend on their order, because a search that treats nodes as interchangeable does not try both orders.
pub trait PropertyMonitor {
    /// Advances time from `state.now` to the later time `until`, with no events in between.
    fn elapse(&mut self, _state: &RunState, _until: Time) {}

    /// Processes `event`. `before` is the run state immediately before it.
    fn step(&mut self, before: &RunState, event: &Event);

    /// Returns the result so far.
    fn status(&self) -> MonitorStatus;

    /// Returns the violations so far, ordered by start time.
    fn violations(&self) -> Vec<Violation>;

    /// Hashes the checking state, with times relative to `state.now`.
    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H);
}

/// Returns the status of a monitor that is never undecided.
pub fn status(violated: bool, exercised: bool) -> MonitorStatus {
    match (violated, exercised) {
        (true, _) => MonitorStatus::Violated,
        (false, true) => MonitorStatus::Holds,
        (false, false) => MonitorStatus::NotExercised,
    }
}
