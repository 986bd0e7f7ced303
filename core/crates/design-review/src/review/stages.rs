//! The stages of a review, from the diagnosis of the current design to the tests that only the report needs.

use std::ops::ControlFlow::Continue;

use locklab_edits::{Design, Edit};

use super::pending::Resumable;
use super::task::Depth;
use super::{Advice, Review, Stage};
use crate::Condition;
use crate::assessments::DesignId;
use crate::failure::Failure;

/// The locks to which people think of moving when a Redis lease has been lost.
const SHOWN_LOCKS: [&str; 2] = ["redlock", "etcd"];

impl Review {
    /// Goes through the stages of the review.
    pub(super) fn advance(&mut self) -> Resumable {
        loop {
            self.stage = match self.stage {
                Stage::Diagnosis => self.diagnose().map_continue(|()| Stage::Remedies)?,
                Stage::Remedies => self.list_remedies().map_continue(|()| Stage::Comparison)?,
                Stage::Comparison => self.compare().map_continue(|()| Stage::Done)?,
                Stage::Done => return Continue(()),
            };
        }
    }

    /// Tests a design until no further test could change its verdict.
    pub(super) fn judge(&self, id: DesignId) -> Resumable {
        let failures = self.assessments[id].failures();
        self.run(id, Depth::All, self.expected())?;
        // A fault must not be blamed for what other timing does without one.
        if !self.assessments[id].is_flawed() {
            self.attack(id, &[Condition::NoFault])?;
        }
        if failures.iter().any(Failure::is_expected) {
            return Continue(());
        }
        self.attack(id, self.expected())?;
        self.run(id, Depth::Verdict, &self.conditions)?;
        let decisive = if failures.is_empty() { &self.conditions } else { self.expected() };
        self.attack(id, decisive)?;
        self.deepen(id, decisive)
    }

    fn diagnose(&mut self) -> Resumable {
        self.judge(DesignId::Current)?;
        self.begin_advice();
        Continue(())
    }

    fn compare(&mut self) -> Resumable {
        if self.scope.has_other_locks && self.alternatives.is_empty() {
            self.alternatives = self.other_designs().into_iter().map(|design| self.assessments.add(design)).collect();
        }
        // One harmful run settles that another lock would not help.
        if let Some(Advice { risk, .. }) = &self.advice {
            for &id in &self.alternatives {
                let other = &self.assessments[id];
                if other.design.takes_lock() && !other.has_harm_like(risk.worst().harm) {
                    risk.conditions().chunks(1).try_for_each(|condition| self.run(id, Depth::Verdict, condition))?;
                }
            }
        }
        self.reported().into_iter().filter(|_| self.scope.is_detailed).try_for_each(|id| self.test_in_full(id))
    }

    /// Tests a design under every condition, unless it fails without a fault.
    fn test_in_full(&self, id: DesignId) -> Resumable {
        self.run(id, Depth::Verdict, &[Condition::NoFault])?;
        if !self.assessments[id].is_flawed() {
            self.attack(id, &[Condition::NoFault])?;
        }
        if !self.assessments[id].is_flawed() {
            self.run(id, Depth::Verdict, &self.conditions)?;
            self.judge(id)?;
            // A verdict needs no search once a run has failed, but a pass in the table does.
            self.attack(id, &self.conditions)?;
            self.deepen(id, &self.conditions)?;
        }
        Continue(())
    }

    /// Returns the design with other locks, if it has lost a Redis lease.
    fn other_designs(&self) -> Vec<Design> {
        let current = &self.current().design;
        let mut failures = self.advice.iter().flat_map(|advice| &advice.risk.0);
        let loses_lease = current.takes_lock()
            && current.topology().is_redis()
            && !self.current().is_flawed()
            && failures.any(|failure| failure.test_run.outcome.overlapped);
        let others = SHOWN_LOCKS.iter().filter(|_| loses_lease).map(|name| current.with([&Edit::switch_to(name)]));
        others.collect()
    }
}
