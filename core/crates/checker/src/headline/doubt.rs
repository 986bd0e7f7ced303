//! Why a run shows less than it seems to.

use locklab_i18n::{Text, tr};

use crate::{Completion, CoveragePoint, Property, Report, Verdict};

impl Report {
    /// Returns each reason for which a run without a failure is not judged, apart from an outdated read.
    pub fn doubts(&self) -> Vec<Text> {
        let undecided = (self.is_undecided() && self.hung_holder.is_none()).then(|| why_undecided(self));
        let untested = self.is_untested().then(|| why_untested(self));
        let faults = self.ineffective_faults.iter().map(|fault| fault.reason.clone());
        let pending =
            self.pending_effect.then(|| tr!("the run ended while an update or a call could still take effect"));
        self.caveat.iter().cloned().chain(undecided).chain(untested).chain(faults).chain(pending).collect()
    }
}

fn why_untested(report: &Report) -> Text {
    let is_exclusion_untested = *report.verdict(Property::MutualExclusion) == Verdict::NotTested;
    if is_exclusion_untested && !report.coverage.has_reached(CoveragePoint::Acquisition) {
        tr!("no client acquired the lock")
    } else {
        tr!("nothing in this run could have gone wrong")
    }
}

fn why_undecided(report: &Report) -> Text {
    let accounting = &report.accounting;
    if report.untracked.is_some() {
        tr!("Locklab cannot tell who holds the lock")
    } else if accounting.cells.iter().any(|cell| cell.stored.is_none()) {
        tr!("the data could not be read at the end")
    } else if accounting.operations.iter().any(|operation| operation.completion == Completion::Unfinished) {
        tr!("an operation was still unfinished at the end")
    } else if accounting.deferred_runs > 0 {
        tr!("work was skipped, and no later run did it before the end")
    } else if accounting.has_open_run {
        tr!("the run was cut off before the work was done")
    } else {
        tr!("the run ended too early for a verdict")
    }
}
