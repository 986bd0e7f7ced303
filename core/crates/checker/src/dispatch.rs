//! Selects the monitor for a property.

use std::hash::Hasher;

use locklab_history::time::Time;
use locklab_history::{Event, Header};

use super::monitor::{PropertyMonitor, Status};
use super::properties::{
    available, continuity, exactly_once, fairness, false_success, fencing_monotonic, foreign_release, leak,
    lost_update, missed_run, mutual_exclusion, no_deadlock, overrun, oversell, progress, stale_write,
};
use super::state::RunState;
use super::{Property, Violation};

macro_rules! monitors {
    ($($property:ident => $module:ident),* $(,)?) => {
        /// Static dispatch over all monitors.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum Monitor {
            /// Stands in for a property that depends on unknown holders.
            Untracked,
            $($property($module::Monitor)),*
        }

        impl PropertyMonitor for Monitor {
            fn elapse(&mut self, state: &RunState, until: Time) {
                match self {
                    Monitor::Untracked => {}
                    $(Monitor::$property(monitor) => monitor.elapse(state, until)),*
                }
            }

            fn step(&mut self, before: &RunState, event: &Event) {
                match self {
                    Monitor::Untracked => {}
                    $(Monitor::$property(monitor) => monitor.step(before, event)),*
                }
            }

            fn status(&self) -> Status {
                match self {
                    Monitor::Untracked => Status::Undecided,
                    $(Monitor::$property(monitor) => monitor.status()),*
                }
            }

            fn violations(&self) -> Vec<Violation> {
                match self {
                    Monitor::Untracked => Vec::new(),
                    $(Monitor::$property(monitor) => monitor.violations()),*
                }
            }

            fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
                match self {
                    Monitor::Untracked => {}
                    $(Monitor::$property(monitor) => monitor.hash_state(state, hasher)),*
                }
            }
        }
    };
}

monitors! {
    MutualExclusion => mutual_exclusion,
    NoOverrun => overrun,
    NoStaleWrite => stale_write,
    NoLostUpdate => lost_update,
    NoForeignRelease => foreign_release,
    NoFalseSuccess => false_success,
    Continuity => continuity,
    NoDeadlock => no_deadlock,
    NoLeak => leak,
    Progress => progress,
    Available => available,
    FencingMonotonic => fencing_monotonic,
    NoOversell => oversell,
    ExactlyOnce => exactly_once,
    NoMissedRun => missed_run,
    Fairness => fairness,
}

impl Monitor {
    /// Creates the monitor for `property`.
    pub fn new(property: Property, header: &Header) -> Monitor {
        match property {
            _ if property.is_untracked(header) => Monitor::Untracked,
            Property::MutualExclusion => Monitor::MutualExclusion(mutual_exclusion::Monitor::default()),
            Property::NoOverrun => Monitor::NoOverrun(overrun::Monitor::default()),
            Property::NoStaleWrite => Monitor::NoStaleWrite(stale_write::Monitor::default()),
            Property::NoLostUpdate => Monitor::NoLostUpdate(lost_update::Monitor::default()),
            Property::NoForeignRelease => Monitor::NoForeignRelease(foreign_release::Monitor::default()),
            Property::NoFalseSuccess => Monitor::NoFalseSuccess(false_success::Monitor::default()),
            Property::Continuity => Monitor::Continuity(continuity::Monitor::default()),
            Property::NoDeadlock => Monitor::NoDeadlock(no_deadlock::Monitor::default()),
            Property::NoLeak => Monitor::NoLeak(leak::Monitor::new(header)),
            Property::Progress => Monitor::Progress(progress::Monitor::new(header)),
            Property::Available => Monitor::Available(available::Monitor::new(header)),
            Property::FencingMonotonic => Monitor::FencingMonotonic(fencing_monotonic::Monitor::new(header)),
            Property::NoOversell => Monitor::NoOversell(oversell::Monitor::new(header)),
            Property::ExactlyOnce => Monitor::ExactlyOnce(exactly_once::Monitor::new(header)),
            Property::NoMissedRun => Monitor::NoMissedRun(missed_run::Monitor::new(header)),
            Property::Fairness => Monitor::Fairness(fairness::Monitor::new(header)),
        }
    }
}
