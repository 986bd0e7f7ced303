//! The one rule that says whether a remedy cures.
//!
//! 1. The harm from the problem's cause is gone from the failure, and from its `variations`.
//! 2. The design's own run is judged, with all of its faults.
//! 3. No test has a graver verdict than it had, except for what the remedy [states](Fix::states).
//!
//! A mitigation needs only to shorten the harm in the failure itself, and a remedy for a degradation must halve that.

use locklab_checker::{Completion, Harm, RunVerdict};
use locklab_history::time::{Span, Time};
use locklab_scenario::{FaultKind, Scenario};

use super::fault_moves::follow_removed_commands;
use super::variations::Variation;
use super::{Degradation, Fix, Repeat, Request, Symptom, TrialRun};
use crate::Design;

/// The tests of one failure.
pub struct Trial<'a, 'r> {
    request: Request<'a>,
    repeat: Repeat<'r>,
    /// The unchanged design's own run.
    own_run: Option<TrialRun>,
}

impl<'a, 'r> Trial<'a, 'r> {
    pub fn new(request: Request<'a>, repeat: Repeat<'r>) -> Trial<'a, 'r> {
        Trial { request, repeat, own_run: TrialRun::new(request.design, &request.design.scenario) }
    }

    /// Tests a fix, after moving any fault whose command it has removed.
    pub fn passes(&mut self, fix: &mut Fix) -> bool {
        let Some(before) = &self.own_run else { return false };
        let Some(after) = follow_removed_commands(&mut fix.design, before) else { return false };
        if !is_judged(&fix.design, before, &after) || is_graver(fix, &after, || before.report.run_verdict) {
            return false;
        }
        let helps = match self.request.problem.symptom {
            Symptom::Degradation(degradation) => is_halved(degradation, before, &after),
            Symptom::Harm(harm) if fix.is_mitigation => self.shortens(fix, harm),
            Symptom::Harm(harm) => Variation::of_failure(&fix.design, harm).all(|it| self.is_cured_in(it, fix)),
        };
        let own_run = |design: &Design, it: Variation| TrialRun::new(design, &it.of(&design.scenario, design)?);
        helps
            && self.is_needed_within(fix.design.scenario.time_limit)
            && Variation::OF_ANY_DESIGN.into_iter().all(|variation| {
                let had = || verdict(own_run(self.request.design, variation).as_ref().or(self.own_run.as_ref()));
                own_run(&fix.design, variation).is_none_or(|run| !is_graver(fix, &run, had))
            })
    }

    /// An edit changes the timing, and so which variation shows a harm. Each may therefore be as grave as the failure.
    fn is_cured_in(&mut self, variation: Variation, fix: &Fix) -> bool {
        let Request { design, run: shown, problem, .. } = self.request;
        let Some(run) = self.run(&fix.design, variation) else { return true };
        let had = || verdict(self.run(design, variation).as_ref()).min(shown.report.run_verdict);
        !run.blames().into_iter().any(|blame| problem.is(blame)) && !is_graver(fix, &run, had)
    }

    /// A fix that needs a later time limit gets no credit for what the limit alone does.
    fn is_needed_within(&self, time_limit: Option<Time>) -> bool {
        let design = self.request.design;
        time_limit == design.scenario.time_limit
            || TrialRun::new(design, &Scenario { time_limit, ..design.scenario.clone() })
                .is_none_or(|run| !run.report.passes() || self.own_run.as_ref().is_some_and(|it| it.report.passes()))
    }

    fn shortens(&mut self, fix: &Fix, harm: Harm) -> bool {
        let shown = self.request.run;
        self.run(&fix.design, Variation::Same).is_some_and(|run| {
            duration(&run, harm) < duration(shown, harm) && !is_graver(fix, &run, || shown.report.run_verdict)
        })
    }

    fn run(&mut self, design: &Design, variation: Variation) -> Option<TrialRun> {
        (self.repeat)(design, &|scenario| variation.of(scenario, design))
    }
}

fn verdict(run: Option<&TrialRun>) -> RunVerdict {
    run.map_or(RunVerdict::NoDamage, |run| run.report.run_verdict)
}

/// Returns whether `run` fails with a graver verdict than its test `had`, for a reason that the fix does not state.
fn is_graver(fix: &Fix, run: &TrialRun, had: impl FnOnce() -> RunVerdict) -> bool {
    run.report.run_verdict.is_failure() && {
        let had = had();
        run.blames().into_iter().any(|blame| blame.verdict < had && !(run.has_fault() && fix.states(blame)))
    }
}

/// A fix for a stuck lock may leave nothing for the operator's `DEL` that has freed it. Any other fault must strike.
fn is_judged(design: &Design, before: &TrialRun, after: &TrialRun) -> bool {
    let missed = &after.ineffective_faults() - &before.ineffective_faults();
    let is_removal = |index: &usize| {
        matches!(design.scenario.faults[*index].kind, FaultKind::Operator { .. } | FaultKind::Evict { .. })
    };
    let has_doubt = |TrialRun { report, .. }: &TrialRun| {
        // A run in which nothing could go wrong is what a remedy may lead to, as long as the work is done, or the lock
        // was not to be had anyway.
        let has_done_nothing = report.accounting.operations.iter().all(|it| it.completion != Completion::Complete);
        report.is_undecided()
            || report.caveat.is_some()
            || report.pending_effect
            || (report.is_untested() && has_done_nothing && !before.has_only_acquire_errors())
    };
    missed.iter().all(is_removal)
        && design.dropped_faults().is_empty()
        && (after.report.run_verdict.is_failure() || !has_doubt(after) || has_doubt(before))
}

/// Returns how long a harm lasts in a run, or `None` if the run does not have it.
fn duration(run: &TrialRun, harm: Harm) -> Option<Span> {
    let violations = run.report.violations.iter().filter(|it| Harm::of(it, &run.history.header) == Some(harm));
    violations.map(|violation| violation.until.since(violation.from)).reduce(|total, more| total + more)
}

/// Returns whether at most half of `degradation` is left, and nothing worse has taken its place.
fn is_halved(degradation: Degradation, before: &TrialRun, after: &TrialRun) -> bool {
    let [old, new] = [before, after].map(|run| run.report.costs(&run.history));
    let allowed_failures = if degradation == Degradation::Failed { 0 } else { before.report.failed_requests.len() };
    2 * degradation.size(&after.report, &new) <= degradation.size(&before.report, &old)
        && after.report.violated().all(|property| before.report.verdict(property).is_violated())
        && after.report.failed_requests.len() <= allowed_failures
        && Degradation::of(&after.history, &after.report).is_none_or(|left| left >= degradation)
        && new.skipped <= old.skipped
}
