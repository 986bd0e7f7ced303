//! Decides by experiment whether a failure is a race.
//!
//! The trial is repeated, and then run with one possible cause taken away at a time (see [`Control`]):
//!
//! | Fails again | Fails without overlap | Fails with nothing reordered | Conclusion |
//! | --- | --- | --- | --- |
//! | no | | | Not a confirmed race |
//! | yes | no | | The two requests race |
//! | yes | yes | no | One request races with its own background work |
//! | yes | yes | yes | The delay alone does the harm, as when a client times out |
//!
//! Each difference is judged by itself. If a pause changes a recorded duration and also loses an update, the duration
//! is excused, and the lost update is still a race.

use crate::comparison::Reason;
use crate::plan::Kind;
use crate::problem::Problem;
use crate::search::{Control, Lab, RaceSearch};
use crate::trial::{Trial, TrialOutcome};

/// A failure that does not come again in this many repetitions is not reported as a race.
const MAX_REPETITIONS: usize = 3;

impl RaceSearch<'_> {
    /// Returns whether the last trial failed and experiments confirm that. Corrects its outcome by what they show.
    pub(crate) fn confirm<L: Lab>(&mut self, lab: &mut L) -> Result<bool, L::Error> {
        let index = self.trials.len() - 1;
        let mut trial = self.trials[index].clone();
        let (Some(class), Some(problem)) = (self.class(&trial), trial.outcome.problem().cloned()) else {
            return Ok(false);
        };
        // This outcome stays if the search is interrupted now.
        self.trials[index].outcome = TrialOutcome::Unconfirmed(problem.clone());
        trial.outcome = self.repeat(&trial, class, problem, lab)?;
        // An error trial is its own experiment: it removes the lock and tries again.
        if let Some(problem) = trial.outcome.problem().cloned().filter(|_| trial.plan.kind != Kind::Error) {
            trial = self.run_controls(trial, problem, lab)?;
        }
        let is_confirmed = trial.outcome.problem().is_some();
        if is_confirmed && class == Kind::LongPause && trial.trace.has_overlap() {
            self.test_deadline(&trial, lab)?;
        }
        self.trials[index] = trial;
        Ok(is_confirmed)
    }

    /// Returns the outcome of `trial` with only what comes again.
    fn repeat<L: Lab>(
        &mut self,
        trial: &Trial,
        class: Kind,
        problem: Problem,
        lab: &mut L,
    ) -> Result<TrialOutcome, L::Error> {
        let mut last = TrialOutcome::NotRepeated(problem.clone());
        for _ in 0..MAX_REPETITIONS {
            let again = lab.run(&trial.plan)?;
            let repeated = again.outcome.problem().filter(|_| self.class(&again) == Some(class));
            if let Some(shared) = problem.split_by(repeated).shared {
                return Ok(TrialOutcome::Failed(shared));
            }
            last = again.outcome;
        }
        // Now and then, an application cleans up or fetches a new block of ids, whatever the schedule is.
        let differences = problem.differences();
        if last.has_passed() && !differences.is_empty() && differences.iter().all(|one| !one.is_in_usual_place) {
            self.excuse(&problem, Reason::Sporadic);
            return Ok(last);
        }
        Ok(TrialOutcome::NotRepeated(problem))
    }

    /// Runs the controls for a failure that has come again, and returns the trial to report with its corrected outcome.
    /// That is the control without overlap if the request races with its own work.
    fn run_controls<L: Lab>(&mut self, trial: Trial, problem: Problem, lab: &mut L) -> Result<Trial, L::Error> {
        let has_result = |control: &Trial| control.outcome.is_conclusive();
        let alone = lab.run_control(&trial, Control::Alone)?;
        if !has_result(&alone) {
            return Ok(Trial { outcome: TrialOutcome::Unconfirmed(problem), ..trial });
        }
        if problem.split_by(alone.outcome.problem()).shared.is_none() {
            return Ok(trial);
        }
        let in_order = lab.run_control(&trial, Control::InOrder)?;
        let by_delay = problem.split_by(in_order.outcome.problem());
        // An expiry trial also deletes the lease, so it cannot show that a delay alone makes a difference.
        let excused = by_delay.shared.iter().filter(|_| trial.plan.kind != Kind::Expiry);
        excused.for_each(|excused| self.excuse(excused, Reason::Delay));
        let Some(rest) = by_delay.rest else {
            let outcome = if self.is_only_slower(&in_order, &problem) {
                TrialOutcome::Passed
            } else {
                TrialOutcome::FailsByDelay(problem)
            };
            return Ok(Trial { outcome, ..trial });
        };
        Ok(match rest.split_by(alone.outcome.problem()).rest {
            Some(needs_rival) if !has_result(&in_order) => {
                Trial { outcome: TrialOutcome::Failed(needs_rival), ..trial }
            }
            Some(_) => Trial { outcome: TrialOutcome::Failed(rest), ..trial },
            None if !has_result(&in_order) => Trial { outcome: TrialOutcome::Unconfirmed(rest), ..trial },
            None => {
                let own = alone.outcome.problem().and_then(|own| own.split_by(Some(&rest)).shared);
                Trial { outcome: TrialOutcome::Failed(own.unwrap_or(rest)), ..alone }
            }
        })
    }

    /// Returns whether the requests did their usual work in `control`, and the delay changed only values that they
    /// record, such as a duration, or what a timer writes. Those cannot hide a race.
    fn is_only_slower(&self, control: &Trial, problem: &Problem) -> bool {
        let profile = &self.baseline.profiles[control.plan.first().actor];
        let differences = problem.differences();
        !differences.is_empty()
            && differences.iter().all(|difference| difference.is_only_recorded || !difference.is_in_usual_place)
            && !profile.has_missing_write(&control.trace)
    }

    fn excuse(&mut self, problem: &Problem, reason: Reason) {
        let differences = problem.differences().iter().filter(|difference| !difference.is_state());
        self.excused.extend(differences.map(|difference| (reason, difference.name.clone())));
    }
}
