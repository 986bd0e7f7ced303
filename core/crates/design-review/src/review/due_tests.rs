//! Asks for the tests that a design has not had yet. Each step goes on once their results are recorded.

use std::ops::ControlFlow::Continue;

use super::Review;
use super::pending::{Resumable, wait_for};
use super::task::{Depth, Task, Work};
use crate::assessments::DesignId;
use crate::attack::Attack;
use crate::failure::Failure;
use crate::lock_need::FAULTS_OF_THE_LOCK;
use crate::{Assessment, Condition};

/// The tests that run at once. A counterexample then saves the work of the others.
const TESTS_PER_BATCH: usize = 4;

impl Review {
    /// Makes the ordinary runs under some conditions, in that order.
    pub(super) fn run(&self, design: DesignId, depth: Depth, conditions: &[Condition]) -> Resumable {
        let (assessment, mut tasks) = (&self.assessments[design], Vec::new());
        for condition in
            conditions.iter().filter(|it| assessment.unsupported().is_none() && !assessment.has_run(**it, depth))
        {
            let task = Task { design, work: Work::Runs(*condition, depth) };
            tasks.extend((tasks.len() < TESTS_PER_BATCH && !tasks.contains(&task)).then_some(task));
        }
        wait_for(tasks)
    }

    /// Has the model checker attack what the runs under some conditions have passed.
    ///
    /// The search without a fault comes alone, because every other would find its counterexample too. Whether the data
    /// needs the lock is asked next, because the answer decides how the faults are searched. That question gets the
    /// states of the searches that it can save.
    pub(super) fn attack(&self, design: DesignId, conditions: &[Condition]) -> Resumable {
        let assessment = &self.assessments[design];
        let limit = self.scope.budget.first_search;
        let work = match &self.open_attacks(assessment, conditions)[..] {
            [Attack::NoFault, ..] => vec![Work::ModelCheck(Attack::NoFault, limit)],
            [_, ..] if assessment.withstands_failure_of_lock.is_none() && assessment.design.takes_lock() => {
                vec![Work::FailureOfLock(limit * FAULTS_OF_THE_LOCK.len())]
            }
            attacks => attacks.iter().take(TESTS_PER_BATCH).map(|it| Work::ModelCheck(*it, limit)).collect(),
        };
        wait_for(work.into_iter().map(|work| Task { design, work }).collect())
    }

    /// Shares what is left of the budget among the attacks under some conditions that have had the fewest states.
    pub(super) fn deepen(&self, design: DesignId, conditions: &[Condition]) -> Resumable {
        let (mut due, budget) = (unfinished(&self.assessments[design], conditions), self.scope.budget);
        let Some(had) = due.iter().filter_map(|(_, limit)| *limit).min() else { return Continue(()) };
        due.retain(|(_, limit)| *limit == Some(had));
        let Some(limit) = budget.deeper(self.effort, due.len(), had) else { return Continue(()) };
        let tasks = due.iter().map(|(attack, _)| Task { design, work: Work::ModelCheck(*attack, limit) });
        wait_for(tasks.take(TESTS_PER_BATCH).collect())
    }

    /// Returns the unfinished searches of a design that could change its verdict, or a cell of a detailed report. Only
    /// those are deepened.
    pub(crate) fn needed_searches(&self, assessment: &Assessment) -> Vec<(Attack, Option<usize>)> {
        let failures = assessment.failures();
        if failures.is_empty() || (self.scope.is_detailed && !assessment.is_flawed()) {
            unfinished(assessment, &self.conditions)
        } else if failures.iter().any(Failure::is_expected) {
            Vec::new()
        } else {
            unfinished(assessment, self.expected())
        }
    }

    /// Returns whether a design has had its runs and its attacks under some conditions.
    pub(crate) fn is_tested(&self, assessment: &Assessment, conditions: &[Condition]) -> bool {
        conditions.iter().all(|it| assessment.has_run(*it, Depth::Verdict))
            && self.open_attacks(assessment, conditions).is_empty()
    }

    /// Returns the conditions that have no other faults than the file's.
    pub(crate) fn expected(&self) -> &[Condition] {
        &self.conditions[..self.conditions.partition_point(|condition| condition.is_expected())]
    }

    fn open_attacks(&self, assessment: &Assessment, conditions: &[Condition]) -> Vec<Attack> {
        let mut attacks = Attack::all(&assessment.design.scenario);
        attacks.retain(|it| conditions.contains(&it.condition()) && !assessment.withstood.contains(it));
        attacks.retain(|it| !assessment.open_properties(*it).is_empty());
        attacks
    }
}

impl Assessment {
    pub(crate) fn has_run(&self, condition: Condition, depth: Depth) -> bool {
        self.finding(condition).is_some_and(|it| !it.is_partial || (depth == Depth::Verdict && it.has_damage()))
    }
}

/// Returns the unfinished searches under some conditions that still have a property to check.
fn unfinished(assessment: &Assessment, conditions: &[Condition]) -> Vec<(Attack, Option<usize>)> {
    let mut searches = assessment.unfinished.clone();
    searches.retain(|(it, _)| conditions.contains(&it.condition()) && !assessment.open_properties(*it).is_empty());
    searches
}
