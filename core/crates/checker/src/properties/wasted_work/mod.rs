//! `no-wasted-work`: work that may be repeated is still done only once.

mod repeats;

use std::hash::{Hash, Hasher};

use locklab_history::time::Time;
use locklab_history::{Event, Header};

use self::repeats::Repeats;
use super::overlap::OverlapMonitor;
use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if the work of a [repeatable](locklab_history::ResourceInfo::is_repeatable) resource is done more often
/// than necessary. Each violation names the client that wasted its work, and then the one that did it first. Its
/// [`Manner`](crate::Manner) says what kind of work that was.
///
/// Tested once such work is done, and clients contend.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WastedWorkMonitor {
    /// `None` if the property does not apply, so that other runs and searches pay nothing for it.
    repeats: Option<Box<Repeats>>,
    overlaps: OverlapMonitor,
    is_violated: bool,
    evidence: ViolationLog,
}

impl WastedWorkMonitor {
    pub fn new(header: &Header) -> WastedWorkMonitor {
        let repeats = Property::NoWastedWork.applies_to(header).then(|| Box::new(Repeats::new(header)));
        WastedWorkMonitor {
            repeats,
            overlaps: OverlapMonitor::new(Property::NoWastedWork, header),
            is_violated: false,
            evidence: ViolationLog::default(),
        }
    }
}

impl PropertyMonitor for WastedWorkMonitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        self.overlaps.elapse(state, until);
    }

    fn step(&mut self, before: &RunState, event: &Event) {
        self.overlaps.step(before, event);
        if let Some(repeats) = &mut self.repeats
            && let Some(violation) = repeats.step(before, event)
        {
            self.is_violated = true;
            self.evidence.add(violation);
        }
    }

    fn status(&self) -> MonitorStatus {
        let overlaps = self.overlaps.status();
        status(
            self.is_violated || overlaps == MonitorStatus::Violated,
            overlaps == MonitorStatus::Holds || self.repeats.as_ref().is_some_and(|repeats| repeats.has_seen_work()),
        )
    }

    fn violations(&self) -> Vec<Violation> {
        let mut violations = [self.evidence.sorted(), self.overlaps.violations()].concat();
        violations.sort_by_key(|violation| (violation.from, violation.event));
        violations
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        self.overlaps.hash_state(state, hasher);
        if let Some(repeats) = &self.repeats {
            self.is_violated.hash(hasher);
            repeats.hash_state(hasher);
        }
    }
}
