//! What the tests of a design add up to.

use locklab_scenario::{FaultKind, ResourceSettings};
use locklab_sweep::FAULTY_CLIENT;
use serde::Serialize;

use super::Review;

use crate::failure::{Failure, Risk};
use crate::test_case::unreached_limit;
use crate::{Assessment, ConditionResult};

/// The answer to "is this design right?".
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// A run fails without a fault, or with the file's faults at their stated lengths and any moment.
    Broken,
    /// A run fails with a fault that the review has added.
    AtRisk,
    /// No run fails.
    Safe,
    /// No run fails, but one has no verdict.
    NotJudged,
    /// The review was stopped before it knew.
    Undecided,
}

/// Why a design is [not judged](Verdict::NotJudged).
pub(crate) enum Doubt<'a> {
    /// A request acts on an outdated read, without any other fault than the file's.
    OutdatedRead,
    /// This fault of the file took effect in no test.
    IneffectiveFault(&'a FaultKind),
    /// None of the selected faults took effect. This is the first of them.
    MissedFault(&'a ConditionResult),
    /// A run under this condition had no verdict.
    NoVerdict(&'a ConditionResult),
    /// The operations use up the limit of this resource, but no test got there.
    UnreachedLimit(&'a ResourceSettings),
}

impl Review {
    /// Returns the verdict on a design.
    pub fn verdict(&self, assessment: &Assessment) -> Verdict {
        match assessment.failures().first().map(Failure::is_expected) {
            Some(true) => Verdict::Broken,
            _ if !self.is_tested(assessment, self.expected()) => Verdict::Undecided,
            Some(false) => Verdict::AtRisk,
            None if !self.is_tested(assessment, &self.conditions) => Verdict::Undecided,
            None if self.doubt(assessment).is_some() => Verdict::NotJudged,
            None => Verdict::Safe,
        }
    }

    /// Returns the failures that make a design broken or at risk, if it is.
    pub(crate) fn main_risk(&self, assessment: &Assessment) -> Option<Risk> {
        let has_failed = matches!(self.verdict(assessment), Verdict::Broken | Verdict::AtRisk);
        assessment.risks().into_iter().next().filter(|_| has_failed)
    }

    /// Returns what stands in the way of calling a design without failures safe.
    pub(crate) fn doubt<'a>(&self, assessment: &'a Assessment) -> Option<Doubt<'a>> {
        let tests = assessment.runnable()?.workloads.iter().map(|workload| &workload.scenario);
        self.doubt_as_described(assessment)
            .or_else(|| missed_fault(assessment))
            .or_else(|| assessment.findings.iter().find(|finding| finding.is_open()).map(Doubt::NoVerdict))
            .or_else(|| unreached_limit(&assessment.design.scenario, tests).map(Doubt::UnreachedLimit))
    }

    /// Returns what stands in the way of saying that a design works as its file describes it.
    pub(crate) fn doubt_as_described<'a>(&self, assessment: &'a Assessment) -> Option<Doubt<'a>> {
        let mut expected = assessment.findings.iter().filter(|finding| finding.condition.is_expected());
        (assessment.unjudged().map(|_| Doubt::OutdatedRead))
            .or_else(|| ineffective_fault(assessment).map(Doubt::IneffectiveFault))
            .or_else(|| expected.find(|finding| finding.is_open()).map(Doubt::NoVerdict))
    }
}

/// Edits may put a design out of a fault's reach, so this is asked only of the current design.
fn ineffective_fault(assessment: &Assessment) -> Option<&FaultKind> {
    let effective = Vec::from_iter(assessment.findings.iter().flat_map(|finding| &finding.effective_faults));
    let mut stated = assessment.design.scenario.faults.iter().map(|fault| &fault.kind);
    stated.find(|kind| assessment.design.edits.is_empty() && !effective.contains(&&kind.with_client(FAULTY_CLIENT)))
}

/// The same for the faults that the review adds.
fn missed_fault(assessment: &Assessment) -> Option<Doubt<'_>> {
    let mut findings = assessment.findings.iter().filter(|finding| finding.condition.mode().is_some());
    let is_empty = assessment.design.edits.is_empty() && findings.clone().all(|finding| finding.result.runs == 0);
    findings.next().filter(|_| is_empty).map(Doubt::MissedFault)
}
