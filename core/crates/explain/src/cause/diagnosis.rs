//! Where the search for a cause starts, for each property.

use locklab_checker::{Property, Violation};
use locklab_history::Phase;
use locklab_i18n::tr;

use super::analysis::Analysis;
use super::{circumstance, liveness};
use crate::finding::TracedCause;
use crate::trace::Trace;
use crate::{CauseKind, Rule};

impl<'a> Analysis<'_, 'a> {
    /// Returns the root cause of a violation.
    pub fn diagnose(&self, violation: &Violation) -> TracedCause<'a> {
        self.trace_back(violation).unwrap_or_else(|| unexplained(self.trace, violation))
    }

    fn trace_back(&self, violation: &Violation) -> Option<TracedCause<'a>> {
        let lease = self.trace.lease_of(violation);
        match violation.property {
            Property::MutualExclusion | Property::NoOverrun => self.overlap(violation),
            Property::NoFalseSuccess => self.false_success(violation),
            Property::Continuity => self.at_event(violation.event).or_else(|| self.lease_end(lease?)),
            Property::FencingMonotonic => self.at_event(violation.event).or_else(|| self.token_order(violation)),
            Property::NoForeignRelease => {
                self.at_event(violation.event).or_else(|| circumstance::operator(self.trace, violation.event))
            }
            Property::NoMissedRun => self.missed_job(),
            Property::NoStaleWrite | Property::NoLostUpdate | Property::NoOversell | Property::ExactlyOnce => {
                self.damage(violation)
            }
            Property::NoLeak => self.on_lease(lease?, &[Rule::NoLeftovers]).or_else(|| Some(self.abandoned(lease?))),
            Property::NoDeadlock => match lease {
                Some(lease) => Some(self.abandoned(lease)),
                None => self.cycle(violation),
            },
            Property::Progress | Property::Available => self.stall(violation),
            Property::Fairness => liveness::overtaking(self.trace, violation),
        }
    }
}

/// Cites how the clients of `violation` got the lock and what else their acquires wrote, and names no cause.
fn unexplained<'a>(trace: &Trace<'a>, violation: &Violation) -> TracedCause<'a> {
    let claim = tr!(
        "The history does not show what caused the violation at {at} ({name}).",
        at = violation.from,
        name = violation.property.violation()
    );
    let mut finding = CauseKind::Unexplained.at(violation.event, claim);
    for &client in &violation.clients {
        let Some(hold) = trace.hold_at(client, violation.lock, violation.event) else { continue };
        let acquire = hold.requested..hold.entered;
        let mut writes = trace.calls(client, Phase::Acquire, acquire.clone()).filter(|call| call.wrote).rev();
        if let Some(second_to_last) = writes.nth(1) {
            let up_to_that_write = acquire.start..second_to_last.sent + 1;
            finding = finding.citing(trace.last_attempt(client, Phase::Acquire, up_to_that_write));
        }
        finding = finding.citing(trace.last_attempt(client, Phase::Acquire, acquire));
    }
    finding
}
