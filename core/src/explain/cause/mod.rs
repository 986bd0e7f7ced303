//! Derives root causes by following a [`Trace`] backwards from each violation.
//!
//! Damaged data leads to a critical section without a lease (`safety`), and that to whatever ended the lease: a command
//! (`command`), time (`expiry`) or a server (`loss`). A blocked client leads to the lease in its way (`liveness`) and
//! to the reason that it remained (`leftover`). If no lease ended, the lock let in one client too many (`admission`).
//! Nothing here knows a lock or a scenario by name.

mod admission;
mod command;
mod expiry;

mod kind;
pub use kind::{CauseClass, CauseKind};

mod leftover;
mod liveness;
mod loss;
mod routing;
mod safety;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::trace::{Call, Trace};
use crate::check::{Property, Report, Violation};
use crate::history::{Guard, NEVER};
use crate::i18n::Text;
use crate::time::Time;
use crate::tr;

/// How many violations of each property are traced. Later ones nearly always repeat a cause.
const MAX_TRACED: usize = 8;

/// The origin of one or more violations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RootCause {
    /// The mechanism.
    pub kind: CauseKind,
    /// The class of `kind`.
    pub class: CauseClass,
    /// The properties whose violations lead back to this cause.
    pub properties: Vec<Property>,
    /// One sentence that states the cause and, if commands are involved, one that cites them.
    pub summary: Text,
    /// The remedy.
    pub fix: Text,
    /// The time of `event`.
    pub at: Time,
    /// The index of the history event at which the cause took effect.
    pub event: usize,
    /// The indices of the history events of the cited commands.
    pub commands: Vec<usize>,
    /// The cited lines of the lock definition, starting at 1.
    pub lines: Vec<u16>,
    /// The faults and settings that re-runs showed to be necessary, if the run could be repeated.
    pub trigger: Option<Text>,
}

impl RootCause {
    /// Returns the summary, the trigger and the fix, each after its label.
    pub fn labelled(&self) -> Vec<(Text, Text)> {
        let label = if self.properties.is_empty() { tr!("Warning") } else { tr!("Root cause") };
        let mut parts = vec![(label, self.summary.clone())];
        parts.extend(self.trigger.clone().map(|trigger| (tr!("Trigger"), trigger)));
        parts.push((tr!("Fix"), self.fix.clone()));
        parts
    }
}

/// The end of one backward walk.
struct Finding<'a> {
    kind: CauseKind,
    event: usize,
    claim: Text,
    calls: Vec<Call<'a>>,
    fix: Text,
}

impl CauseKind {
    fn at<'a>(self, event: usize, claim: Text) -> Finding<'a> {
        Finding { kind: self, event, claim, calls: Vec::new(), fix: self.fix() }
    }
}

impl<'a> Finding<'a> {
    fn citing(mut self, calls: impl IntoIterator<Item = Call<'a>>) -> Finding<'a> {
        self.calls.extend(calls);
        self.calls.sort_by_key(Call::position);
        self.calls.dedup_by_key(|call| call.position());
        self
    }

    /// Replaces the usual remedy for the kind.
    fn with_fix(self, fix: Text) -> Finding<'a> {
        Finding { fix, ..self }
    }

    fn into_cause(self, trace: &Trace, report: &Report, properties: Vec<Property>) -> RootCause {
        let Finding { kind, event, claim, calls, fix } = self;
        let scripts = calls.iter().filter_map(|call| trace.script_lines(call)).flatten();
        let lines: BTreeSet<u16> = calls.iter().filter_map(|call| Some(call.location?.line)).chain(scripts).collect();
        let join = |first: Text, second: Text| tr!("{first} {second}", first, second);
        RootCause {
            kind,
            class: kind.class(),
            properties,
            summary: evidence(trace, &calls).into_iter().fold(claim, join),
            fix: fencing_advice(trace, report, kind).into_iter().fold(fix, join),
            at: trace.time(event),
            event: event.min(trace.history.events.len().saturating_sub(1)),
            commands: calls.iter().map(Call::position).collect(),
            lines: lines.into_iter().collect(),
            trigger: None,
        }
    }
}

/// See [`root_causes`](super::root_causes).
pub(super) fn find(trace: &Trace, report: &Report) -> Vec<RootCause> {
    let mut found: Vec<(Property, Finding)> = Vec::new();
    for (property, verdict) in &report.verdicts {
        let known = found.len();
        let violations = verdict.violations().iter().take(MAX_TRACED);
        found
            .extend(violations.filter_map(|violation| {
                Some((*property, routing::refine(trace, diagnose(trace, report, violation)?)))
            }));
        if let Some(first) = verdict.violations().first().filter(|_| found.len() == known) {
            found.push((*property, undetermined(first)));
        }
    }
    found.sort_by_key(|(_, Finding { kind, event, .. })| {
        (*kind == CauseKind::Undetermined, kind.class() != CauseClass::Defect, *event)
    });
    let effects: BTreeSet<_> = found.iter().map(|(property, finding)| (finding.kind, *property)).collect();
    let harmless =
        trace.leases.iter().find_map(|lease| expiry::wrong_unit(trace, lease).or_else(|| expiry::grown(trace, lease)));
    let mut seen = BTreeSet::new();
    let findings = found.into_iter().map(|(_, finding)| finding).chain(harmless).chain(leftover::hung_holder(trace));
    let causes = findings.filter(|finding| seen.insert(finding.kind)).map(|finding| {
        let properties = effects.iter().filter(|(kind, _)| *kind == finding.kind).map(|(_, property)| *property);
        let properties = properties.collect();
        finding.into_cause(trace, report, properties)
    });
    causes.collect()
}

fn diagnose<'a>(trace: &Trace<'a>, report: &Report, violation: &Violation) -> Option<Finding<'a>> {
    let lease = violation.lock.zip(violation.grant).and_then(|(lock, grant)| trace.leases.find(lock, grant));
    match violation.property {
        Property::MutualExclusion | Property::NoOverrun => safety::overlap(trace, report, violation),
        Property::NoFalseSuccess => safety::false_success(trace, violation),
        Property::Continuity => safety::gap(trace, lease?, violation),
        Property::FencingMonotonic => safety::token_order(trace, violation),
        Property::NoForeignRelease => command::interference(trace, lease?, violation.event),
        Property::ExactlyOnce if violation.clients.is_empty() => liveness::missed_job(trace, report),
        Property::NoStaleWrite | Property::NoLostUpdate | Property::NoOversell | Property::ExactlyOnce => {
            safety::damage(trace, report, violation)
        }
        Property::NoLeak => leftover::leak(trace, lease?, violation),
        Property::NoDeadlock => match lease {
            Some(lease) => leftover::abandoned(trace, report, lease),
            None => liveness::cycle(trace, report, violation),
        },
        Property::Progress | Property::Available => liveness::stall(trace, report, violation),
        Property::Fairness => liveness::overtaking(trace, violation),
    }
}

fn undetermined<'a>(violation: &Violation) -> Finding<'a> {
    let claim = tr!(
        "The history does not show what caused the violation at {at} ({name}).",
        at = violation.from,
        name = violation.property.violation()
    );
    CauseKind::Undetermined.at(violation.event, claim)
}

/// Cites commands in one sentence.
fn evidence(trace: &Trace, calls: &[Call]) -> Option<Text> {
    let clauses = calls.iter().map(|call| {
        let (name, cite, at) = (trace.name(call.client), trace.cite(call), trace.time(call.position()));
        match call.executed {
            NEVER => tr!("{name} sent {cite} at {at}", name, cite, at),
            _ => tr!("{name} ran {cite} at {at}", name, cite, at),
        }
    });
    let list = clauses.reduce(|left, right| tr!("{left}; {right}", left, right))?;
    Some(tr!("{list}.", list))
}

/// Says what the resource must do about a holder that cannot know that its lease has ended.
fn fencing_advice(trace: &Trace, report: &Report, kind: CauseKind) -> Option<Text> {
    use CauseKind::{CutOff, Delay, LongWork, Pause, ServerClock};
    let is_guarded = matches!(trace.header.resource.guard, Guard::Fencing | Guard::Version);
    matches!(kind, CutOff | Delay | LongWork | Pause | ServerClock).then(|| {
        if is_guarded && report.corrupting_properties(trace.history).is_empty() {
            tr!("Keep the resource's check on every write.")
        } else {
            tr!("To protect the data, have the resource check a fencing token or a version on every request.")
        }
    })
}
