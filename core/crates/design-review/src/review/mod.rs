//! Drives a design review: which work comes next, and what the results add up to.
//!
//! Start reading at `stages`. It asks for `due_tests`, and stops while any are `pending`. Their results come back
//! through `recording`. They lead to the `verdict`, and to the `remedies`.

mod attempt;
mod due_tests;
mod pending;
mod progress;
pub(crate) use progress::{ProgressMeter, TOTAL_WORK};
mod recording;
mod remedies;
pub(crate) use remedies::{Advice, Remedy};
mod stages;
mod task;
pub(crate) use task::Depth;
pub use task::{Task, TaskResult};
mod verdict;
pub(crate) use verdict::Doubt;
pub use verdict::Verdict;

use std::ops::ControlFlow::{self, Break, Continue};

use self::pending::Pending;
use super::assessments::{Assessments, DesignId};
use super::budget::{Budget, Effort};
use super::{Assessment, Condition, TestBed};

/// What a review covers.
#[derive(Clone, Debug, Default)]
pub struct Scope {
    /// The conditions beside those that the file expects. Empty selects all.
    pub only: Vec<Condition>,
    /// Whether each reported design gets a result under every condition. That changes neither the verdict nor the fix.
    pub is_detailed: bool,
    /// Whether to test if a move to another lock would help, which only a full report says.
    pub has_other_locks: bool,
    /// The most work to do.
    pub budget: Budget,
}

/// What a review is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// It tests the user's design, until its verdict is certain.
    Diagnosis,
    /// It tests the remedies for the worst failure.
    Remedies,
    /// It makes the tests that only the report needs.
    Comparison,
    /// Nothing is left to do.
    Done,
}

/// A review in progress. Evaluate its [tasks](Review::next_tasks) and record the results until there are no more.
#[derive(Debug)]
pub struct Review {
    /// The rows of the review.
    pub conditions: Vec<Condition>,
    /// How far it has come.
    pub stage: Stage,
    /// The work so far.
    pub effort: Effort,
    pub(crate) scope: Scope,
    pub(crate) assessments: Assessments,
    /// The worst failure with its remedies, once the current design is known to fail.
    pub(crate) advice: Option<Advice>,
    /// The designs with other locks, which show whether a move to them would help.
    pub(crate) alternatives: Vec<DesignId>,
}

impl Review {
    /// Plans a review.
    pub fn new(current: TestBed, scope: Scope) -> Review {
        let mut conditions = Condition::all(&current.design);
        conditions.retain(|it| it.is_expected() || scope.only.is_empty() || scope.only.contains(it));
        let mut assessment = Assessment::new(current.design.clone());
        assessment.test_bed = Ok(current).into();
        Review {
            conditions,
            stage: Stage::Diagnosis,
            effort: Effort::default(),
            scope,
            assessments: Assessments::new(assessment),
            advice: None,
            alternatives: Vec::new(),
        }
    }

    /// Plans the tests without a fault and under `conditions`, for [`Review::next_full_tests`]. Unless the
    /// `scope` is detailed, the runs of a condition end with the first that does damage.
    pub fn of_conditions(current: TestBed, conditions: impl IntoIterator<Item = Condition>, scope: Scope) -> Review {
        let others = conditions.into_iter().filter(|condition| *condition != Condition::NoFault);
        let conditions = [Condition::NoFault].into_iter().chain(others).collect();
        Review { conditions, ..Review::new(current, scope) }
    }

    /// Returns the next tasks, which are independent of each other. There are none once the review is complete, or its
    /// budget is used up.
    pub fn next_tasks(&mut self) -> Vec<Task> {
        match self.advance() {
            Break(Pending(tasks)) if self.scope.budget.allows(self.effort) => tasks,
            Break(_) | Continue(()) => Vec::new(),
        }
    }

    /// Like [`Review::next_tasks`], for a result of the current design under each condition, and no advice. Each
    /// condition gets its runs and its search, whatever has failed under the others.
    pub fn next_full_tests(&self) -> Vec<Task> {
        self.next_tests(|conditions| {
            self.run(DesignId::Current, self.depth(), conditions)?;
            self.attack(DesignId::Current, conditions)
        })
    }

    /// Like [`Review::next_full_tests`], but a design that fails without a fault gets no faults, and the model checker
    /// at most attacks it without one.
    pub fn next_quick_tests(&self) -> Vec<Task> {
        let has_model_checker = self.current().runnable().is_some_and(|it| it.purpose.has_model_checker());
        self.next_tests(|conditions| {
            if conditions.len() == 1 || !self.current().is_flawed() {
                self.run(DesignId::Current, self.depth(), conditions)?;
            }
            if has_model_checker && !self.current().is_flawed() {
                self.attack(DesignId::Current, &conditions[..1])?;
            }
            Continue(())
        })
    }

    /// Asks for the `tests` without a fault, then for those under all conditions, and then for longer searches.
    fn next_tests(&self, tests: impl FnMut(&[Condition]) -> ControlFlow<Pending>) -> Vec<Task> {
        let tests = [&self.conditions[..1], &self.conditions].into_iter().try_for_each(tests);
        let pending = tests.break_value().or_else(|| self.deepen(DesignId::Current, &self.conditions).break_value());
        pending.map(|Pending(tasks)| tasks).unwrap_or_default()
    }

    fn depth(&self) -> Depth {
        if self.scope.is_detailed { Depth::All } else { Depth::Verdict }
    }

    /// Returns what is known about the design in the user's file.
    pub fn current(&self) -> &Assessment {
        &self.assessments[DesignId::Current]
    }

    /// Returns what is known about the design that a task tests.
    pub fn subject_of(&self, task: Task) -> &Assessment {
        &self.assessments[task.design]
    }

    /// Returns the design with the first remedy or, as long as there is none, the current one.
    pub fn first_advised(&self) -> &Assessment {
        self.remedies().first().map_or(self.current(), |remedy| &self.assessments[remedy.design])
    }

    /// Returns the design that `--fix` writes, which may be the current one.
    pub fn advised(&self) -> &Assessment {
        self.written_remedy().map_or(self.current(), |index| &self.assessments[self.remedies()[index].design])
    }

    /// Returns whether the user has selected some of the failure modes.
    pub(crate) fn has_selected_faults(&self) -> bool {
        self.conditions != Condition::all(&self.current().design)
    }

    /// Returns the designs to report: the user's, and then that of each remedy.
    pub(crate) fn reported(&self) -> Vec<DesignId> {
        [DesignId::Current].into_iter().chain(self.remedies().iter().map(|remedy| remedy.design)).collect()
    }
}
