//! One step of the advice: the first remedy for a design's worst failure that withstands a review of its own.

use std::ops::ControlFlow::Continue;

use locklab_checker::RunVerdict;
use locklab_edits::Design;
use locklab_edits::fix::{self, Advice, Fix, Problem, Request, Vary};
use locklab_scenario::EditKind;

use super::pending::{Resumable, wait_for};
use super::{Review, Verdict};
use crate::assessments::DesignId;
use crate::budget::Effort;
use crate::failure::{Failure, Risk};
use crate::model_check::IsStopped;
use crate::task::{Depth, Task, Work};
use crate::trial::Origin;
use crate::{Condition, TestBed};

/// The lookup for one failure, and how far it has come.
#[derive(Debug)]
pub(crate) struct Step {
    /// The design that fails.
    pub base: DesignId,
    /// Its worst failure, with the run that a report shows, and the others like it.
    pub risk: Risk,
    pub problem: Problem,
    /// See [`Advice::excluded`].
    pub excluded: Vec<EditKind>,
    pub state: State,
    refuted: Vec<Vec<String>>,
}

#[derive(Debug)]
pub(crate) enum State {
    /// The next remedy is due.
    Asking,
    /// It has passed the variations of the failure, and its design is being reviewed.
    Testing(DesignId, Fix),
    Found(DesignId, Fix),
    NoRemedy,
}

impl Step {
    /// Returns whether the design is broken without this step.
    pub fn is_needed(&self) -> bool {
        self.risk.worst().is_expected()
    }

    pub fn result(&self) -> Option<(DesignId, &Fix)> {
        if let State::Found(design, fix) = &self.state { Some((*design, fix)) } else { None }
    }

    /// Returns its design, unless the remedy has a price that only the reader can accept.
    pub fn written(&self) -> Option<DesignId> {
        self.result().filter(|(_, fix)| self.is_needed() || !fix.has_price()).map(|(design, _)| design)
    }
}

impl Review {
    /// Begins the step for a design, if it fails.
    pub(super) fn add_step(&mut self, base: DesignId) {
        let assessment = &self.assessments[base];
        let Some((mut risk, test_bed)) = self.main_risk(assessment).zip(assessment.runnable()) else { return };
        let worst = &mut risk.0[0];
        worst.trial = test_bed.example_of(worst).into();
        let Some(run) = worst.trial.replay(&assessment.design) else { return };
        let problem = Problem::of_harm(&run, worst.harm);
        self.steps.push(Step { base, risk, problem, excluded: Vec::new(), state: State::Asking, refuted: Vec::new() });
    }

    /// Goes on with a step, if the design needs it.
    pub(super) fn finish_step(&mut self, index: usize) -> Resumable {
        let Some(step) = self.steps.get(index) else { return Continue(()) };
        if let State::Testing(design, fix) = &step.state {
            let withstands = self.withstands_review(step, *design, fix)?;
            let (design, fix, step) = (*design, fix.clone(), &mut self.steps[index]);
            step.refuted.push(fix.design.edit_ids());
            step.state = if withstands { State::Found(design, fix) } else { State::Asking };
        }
        let asking = Some(&self.steps[index]).filter(|step| matches!(step.state, State::Asking));
        wait_for(Vec::from_iter(asking.map(|step| Task { design: step.base, work: Work::Lookup(index) })))
    }

    /// Finds a step's next remedy that passes the variations of its failure.
    pub(crate) fn look_up(&self, index: usize, is_stopped: IsStopped) -> Advice {
        let step = &self.steps[index];
        let (design, trial) = (&self.assessments[step.base].design.adopted(), &step.risk.worst().trial);
        let run = &trial.replay(design).expect("the step began with this run");
        let first_step = self.steps[..index].first().and_then(Step::result).map(|(_, fix)| fix);
        let request = Request {
            design,
            run,
            problem: step.problem,
            first_step,
            refuted: &step.refuted,
            works: !step.is_needed(),
        };
        let is_used = |wanted| matches!(trial.origin, Origin::Workload { id, .. } if id == wanted);
        let mut test_beds: Vec<(Vec<String>, Option<TestBed>)> = Vec::new();
        fix::find(request, &mut |design: &Design, vary: Vary| {
            let edits = design.edit_ids();
            if test_beds.iter().all(|(known, _)| *known != edits) {
                test_beds.push((edits.clone(), TestBed::with_only(design.clone(), &is_used).ok()));
            }
            let (_, test_bed) = test_beds.iter().find(|(known, _)| *known == edits)?;
            let test_bed = test_bed.as_ref().filter(|_| !is_stopped(Effort::ONE_RUN))?;
            Some(test_bed.repeat_varied(trial, vary)?.1)
        })
    }

    pub(super) fn record_lookup(&mut self, index: usize, Advice { fix, excluded }: Advice) {
        self.steps[index].excluded = excluded;
        self.steps[index].state =
            fix.map_or(State::NoRemedy, |fix| State::Testing(self.assessments.add(fix.design.clone()), fix));
    }

    /// Applies the rule for a cure to all tests of a design, and the model checker's, up to the first objection.
    fn withstands_review(&self, step: &Step, design: DesignId, fix: &Fix) -> Resumable<bool> {
        let (base, edited) = (&self.assessments[step.base], &self.assessments[design]);
        for failure in edited.failures() {
            if self.refutes(&failure, step, fix)? {
                return Continue(false);
            }
        }
        self.judge(design)?;
        if !edited.is_flawed() {
            self.attack(design, &[step.risk.worst().condition])?;
        }
        let is_judged = self.verdict(edited) != Verdict::NotJudged || self.doubt_as_described(base).is_some();
        Continue(edited.unsupported().is_none() && is_judged)
    }

    /// Returns whether a failure of the fixed design still has the step's problem, or is graver than its test was.
    fn refutes(&self, failure: &Failure, step: &Step, fix: &Fix) -> Resumable<bool> {
        // A lock that stays taken keeps the rival out, and so hides damage. Its test may be as grave as any.
        let harm = step.risk.worst().harm;
        let before = self.assessments[step.base].finding(failure.condition);
        let was_hidden = harm.verdict() == RunVerdict::LockStuck
            && before.is_some_and(|finding| finding.harms.keys().any(|it| it.is_like(harm)));
        // An edit changes the timing, and so which of several like tests shows a harm.
        let is_comparable = |it: &Condition| was_hidden || it.is_like(failure.condition);
        let tests = &Vec::from_iter(self.conditions.iter().copied().filter(is_comparable));
        let findings =
            tests.iter().chain([&Condition::NoFault]).filter_map(|it| self.assessments[step.base].finding(*it));
        let verdicts = findings.flat_map(|it| it.harms.values()).map(|trial| trial.outcome.run_verdict);
        let had = verdicts.min().unwrap_or(RunVerdict::NoDamage);
        let is_shown_test =
            failure.condition == step.risk.worst().condition || (failure.is_expected() && step.is_needed());
        let must_be_cured = is_shown_test && !fix.is_mitigation;
        if !must_be_cured && failure.trial.outcome.run_verdict >= had {
            return Continue(false);
        }
        let mut blames = failure.trial.replay(&fix.design).map(|run| run.blames()).unwrap_or_default();
        blames.retain(|blame| failure.condition == Condition::NoFault || !fix.states(*blame));
        if must_be_cured && blames.iter().any(|blame| step.problem.is(*blame)) {
            return Continue(true);
        }
        // Faults are sized for the lease, so the base may not have had this very test.
        let repeated = self.assessments[step.base].runnable().and_then(|base| base.repeat(&failure.trial));
        let had = repeated.map_or(had, |trial| had.min(trial.outcome.run_verdict));
        let is_graver = blames.iter().any(|blame| blame.verdict < had);
        if is_graver {
            self.run(step.base, Depth::All, tests)?;
            self.attack(step.base, tests)?;
        }
        Continue(is_graver)
    }
}
