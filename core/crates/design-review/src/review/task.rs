//! The pieces of work in a review. They only read the review, so that many can run at once.

use super::attempt::{Attempt, Lookup};
use crate::assessments::DesignId;
use crate::attack::Attack;
use crate::budget::Effort;
use crate::model_check::{Checked, Meter, ModelCheck};
use crate::{Assessment, Condition, ConditionResult, Review, TestBed};

/// One piece of work on one design.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Task {
    pub(crate) design: DesignId,
    pub(crate) work: Work,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Work {
    Runs(Condition, Depth),
    /// See [`TestBed::withstands_failure_of_lock`]. Like a model check, it has a limit on its states.
    FailureOfLock(usize),
    ModelCheck(Attack, usize),
    /// The remedies for the worst failure.
    Lookup,
    /// A second remedy for the design that one has left broken.
    Join,
}

/// How many of a condition's runs are needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Depth {
    /// Up to the first that damages the data.
    Verdict,
    All,
}

/// The result of a [`Task`].
#[derive(Debug)]
pub struct TaskResult {
    pub(crate) outcome: Outcome,
    pub(crate) effort: Effort,
}

#[derive(Debug)]
pub(crate) enum Outcome {
    Runs(Box<ConditionResult>),
    WithstandsFailureOfLock(bool),
    ModelCheck(Attack, Checked, usize),
    Lookup(Lookup),
    Join(Option<Box<Attempt>>),
    /// The design cannot run.
    Unsupported,
}

impl Review {
    /// Evaluates a task. `is_stopped` is told of each piece of work. If it says yes, the result must not be recorded.
    pub fn evaluate(&self, Task { design, work }: Task, is_stopped: &mut dyn FnMut(Effort) -> bool) -> TaskResult {
        let (assessment, mut effort) = (&self.assessments[design], Effort::default());
        let is_stopped = &mut |more| {
            effort += more;
            is_stopped(more)
        };
        let outcome = match (assessment.test_bed.get_or_init(|| TestBed::new(assessment.design.clone())), work) {
            (Err(_), _) => Outcome::Unsupported,
            (Ok(test_bed), Work::Runs(condition, depth)) => {
                let is_enough = &mut |so_far: &ConditionResult| {
                    is_stopped(Effort::ONE_RUN) || (depth == Depth::Verdict && so_far.has_damage())
                };
                Outcome::Runs(test_bed.evaluate_until(condition, is_enough).into())
            }
            (Ok(test_bed), Work::FailureOfLock(limit)) => {
                let meter = &mut Meter::new(limit, is_stopped);
                Outcome::WithstandsFailureOfLock(
                    test_bed.search_with_failing_lock(&assessment.failed_premises(), meter),
                )
            }
            (Ok(test_bed), Work::ModelCheck(attack, limit)) => {
                let checked = model_check(assessment, test_bed, attack, &mut Meter::new(limit, is_stopped));
                Outcome::ModelCheck(attack, checked, limit)
            }
            (Ok(_), Work::Lookup) => Outcome::Lookup(self.look_up()),
            (Ok(_), Work::Join) => Outcome::Join(self.join(assessment).map(Box::new)),
        };
        TaskResult { outcome, effort }
    }
}

impl TaskResult {
    /// Returns after how many states the model checker found a run that the ordinary ones had missed, if it did.
    pub fn states_to_counterexample(&self) -> Option<usize> {
        matches!(self.outcome, Outcome::ModelCheck(_, Checked::Refuted(_), _)).then(|| self.effort.used_states())
    }
}

fn model_check(assessment: &Assessment, test_bed: &TestBed, attack: Attack, meter: &mut Meter) -> Checked {
    let (properties, failed_premises) = (&assessment.open_properties(attack), &assessment.failed_premises());
    let check = ModelCheck { test_bed, lock: &test_bed.design.lock, attack, properties, failed_premises };
    if assessment.can_use_stand_in() { check.run_with_stand_in(meter) } else { check.run(meter) }
}
