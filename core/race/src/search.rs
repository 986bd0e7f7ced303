//! Runs the planned trials, repeats those that fail, and finds the edges of each window.

use std::collections::{BTreeMap, BTreeSet};

use locklab_api::Error;
use locklab_i18n::tr;

use crate::baseline::Baseline;
use crate::overtaking::overtaking_step;
use crate::planner::{Promise, applies, pending, promise, steps_during_pause};
use crate::takeover::takeover;
use crate::trial::{Kind, Outcome, Plan, SecondPause, Trial, TrialId};

/// A failure is given up as a coincidence if it has not been confirmed after this many repetitions.
const MAX_REPETITIONS: usize = 4;

/// Runs trials on the real application.
pub trait Lab {
    /// The reason that no more trials can run.
    type Error: From<Error>;

    /// Resets the data, runs the trial and judges it.
    fn run(&mut self, plan: &Plan) -> Result<Trial, Self::Error>;

    /// Pauses the same step for as long as `trial` did, but starts the other request only after the first has finished.
    fn run_without_overlap(&mut self, trial: &Trial) -> Result<Trial, Self::Error>;

    /// Returns whether the time budget allows another trial.
    fn has_time(&self) -> bool;

    /// Is told about the progress before each trial.
    fn show(&mut self, progress: Progress);
}

/// How far a search has come.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// The trial that starts now.
    pub trial: TrialId,
    /// The number of trials that have run.
    pub done: usize,
    /// The number that are planned so far, including those.
    pub planned: usize,
    /// Whether a race has been confirmed.
    pub has_found_race: bool,
}

/// Neighboring steps at which a trial fails.
#[derive(Clone, Debug)]
pub(crate) struct Window {
    /// The trial that was found first.
    pub plan: Plan,
    /// The kind of failure, which is [`Kind::Expiry`] for any trial in which a lease ran out.
    pub class: Kind,
    /// The indexes of the first and the last step that failed.
    pub first: usize,
    pub last: usize,
    /// Whether the steps on both sides were tried.
    pub has_exact_edges: bool,
}

impl Window {
    pub fn contains(&self, plan: &Plan) -> bool {
        plan.kind == self.plan.kind && plan.actor == self.plan.actor && (self.first..=self.last).contains(&plan.step)
    }
}

/// The state of a search. It stays valid after an error, so that a report can show how far the search came.
#[derive(Debug)]
pub struct Search<'a> {
    pub(crate) baseline: &'a Baseline,
    pub(crate) trials: BTreeMap<Plan, Trial>,
    /// The plans of `trials`, in the order in which they ran.
    pub(crate) order: Vec<Plan>,
    pub(crate) windows: Vec<Window>,
    /// Whether a single trial was asked for.
    pub(crate) is_replay: bool,
    /// The trials whose failure has been repeated.
    confirmed: BTreeSet<Plan>,
    planned: usize,
}

impl<'a> Search<'a> {
    /// Creates a search that has run nothing yet.
    pub fn new(baseline: &'a Baseline) -> Search<'a> {
        Search {
            baseline,
            trials: BTreeMap::new(),
            order: Vec::new(),
            windows: Vec::new(),
            is_replay: false,
            confirmed: BTreeSet::new(),
            planned: 0,
        }
    }

    /// Runs trials until none is left or the time is up.
    ///
    /// # Errors
    /// Returns the first error of the lab.
    pub fn run<L: Lab>(&mut self, lab: &mut L) -> Result<(), L::Error> {
        loop {
            let remaining = self.remaining();
            self.planned = self.trials.len() + remaining.len();
            let Some(plan) = remaining.first().filter(|_| lab.has_time()) else { return Ok(()) };
            self.try_once(plan, lab)?;
            if let Some(class) = self.confirm(plan, lab)? {
                self.open_window(plan, class);
                self.find_edges(lab)?;
            }
        }
    }

    /// Runs one trial, and confirms it if it fails. `prepare` gets the lab just before that trial.
    ///
    /// # Errors
    /// Fails if the request has no such step, and returns any error of the lab.
    pub fn replay<L: Lab>(&mut self, id: TrialId, lab: &mut L, prepare: impl FnOnce(&mut L)) -> Result<(), L::Error> {
        self.is_replay = true;
        let count = self.baseline.profiles[id.actor].steps().len();
        if id.step >= count {
            return Err(no_such_step(id, count).into());
        }
        let mut plan = Plan::new(id.kind, id.actor, id.step);
        if !applies(self.baseline, &plan) {
            let trial = id.to_string();
            return Err(Error::new(tr!(
                "the trial {trial} needs a step that is sent while a Redis lock is held",
                trial
            ))
            .into());
        }
        if let Some(step) = id.second {
            let single = lab.run(&Plan::new(Kind::Pause, id.actor, id.step))?;
            let steps = steps_during_pause(self.baseline, &single);
            let second = steps.get(step).ok_or_else(|| no_such_step(id, steps.len()))?;
            plan.second = Some(SecondPause { step, name: second.name.clone() });
        }
        prepare(lab);
        self.try_once(&plan, lab)?;
        if let Some(class) = self.confirm(&plan, lab)? {
            self.open_window(&plan, class);
        }
        Ok(())
    }

    /// Returns whether a race has been confirmed. A lease that expires is not one.
    pub fn has_found_race(&self) -> bool {
        self.windows.iter().any(|window| window.class != Kind::Expiry)
    }

    /// Returns the trials that the search would still run.
    ///
    /// After a race, it only looks for further windows of the same kind, and only at the likelier steps.
    pub(crate) fn remaining(&self) -> Vec<Plan> {
        let mut plans = if self.is_replay { Vec::new() } else { pending(self.baseline, &self.trials) };
        for window in &self.windows {
            let ends_search = window.class != Kind::Expiry;
            plans.retain(|plan| {
                if plan.kind != window.plan.kind {
                    return !ends_search;
                }
                let is_likely = promise(&self.baseline.profiles[plan.actor], plan.step) != Promise::Low;
                let is_other_request = plan.actor != window.plan.actor;
                // The windows of the slow and the numerous kinds are not worth a search for more.
                let is_cheap = !matches!(plan.kind, Kind::LongPause | Kind::TwoPauses);
                is_cheap && (is_likely || is_other_request) && !window.contains(plan)
            });
        }
        plans
    }

    /// Returns the class of the failure of `trial`, if it failed.
    fn class(&self, trial: &Trial) -> Option<Kind> {
        trial.outcome.problem()?;
        let is_expiry = trial.plan.kind != Kind::Error && takeover(self.baseline, trial).is_some();
        Some(if is_expiry { Kind::Expiry } else { trial.plan.kind })
    }

    fn try_once<L: Lab>(&mut self, plan: &Plan, lab: &mut L) -> Result<(), L::Error> {
        let done = self.trials.len();
        let planned = self.planned.max(done + 1);
        lab.show(Progress { trial: plan.id(), done, planned, has_found_race: self.has_found_race() });
        let trial = lab.run(plan)?;
        self.order.push(plan.clone());
        self.trials.insert(plan.clone(), trial);
        Ok(())
    }

    /// Repeats a trial that failed, and returns the class of the failure if it is real. Otherwise corrects its outcome.
    ///
    /// After a pause both requests run freely, so a trial can fail by chance. A failure is real if the repetitions fail
    /// more often than they pass, and if the same pause does no harm without the other request. The exception is a
    /// request that races with work that it has started itself.
    fn confirm<L: Lab>(&mut self, plan: &Plan, lab: &mut L) -> Result<Option<Kind>, L::Error> {
        let trial = self.trials[plan].clone();
        let (Some(class), Some(problem)) = (self.class(&trial), trial.outcome.problem()) else { return Ok(None) };
        // This outcome stays if the search is interrupted now.
        self.set_outcome(plan, Outcome::Unconfirmed(problem.clone()));
        let mut lead = 0;
        for _ in 0..MAX_REPETITIONS {
            lead += if self.class(&lab.run(plan)?) == Some(class) { 1 } else { -1 };
            if lead == 1 || lead == -2 {
                break;
            }
        }
        if lead < 1 {
            self.set_outcome(plan, Outcome::NotRepeated(problem.clone()));
            return Ok(None);
        }
        // An error trial is its own experiment: it removes the lock and tries again.
        let needs_control = plan.kind != Kind::Error && self.windows.iter().all(|window| window.plan.kind != plan.kind);
        let control = if needs_control { Some(lab.run_without_overlap(&trial)?) } else { None };
        match control {
            Some(control) if control.outcome.problem().is_some() => {
                if overtaking_step(self.baseline, &control).is_none() {
                    self.set_outcome(plan, Outcome::FailsAlone(problem.clone()));
                    return Ok(None);
                }
                self.trials.insert(plan.clone(), control);
            }
            Some(control) if !control.outcome.is_conclusive() => {
                self.set_outcome(plan, control.outcome);
                return Ok(None);
            }
            _ => self.set_outcome(plan, trial.outcome),
        }
        self.confirmed.insert(plan.clone());
        Ok(Some(class))
    }

    fn set_outcome(&mut self, plan: &Plan, outcome: Outcome) {
        self.trials.get_mut(plan).expect("the trial has run").outcome = outcome;
    }

    fn open_window(&mut self, plan: &Plan, class: Kind) {
        self.windows.push(Window {
            plan: plan.clone(),
            class,
            first: plan.step,
            last: plan.step,
            has_exact_edges: false,
        });
    }

    /// Widens the newest window in both directions.
    fn find_edges<L: Lab>(&mut self, lab: &mut L) -> Result<(), L::Error> {
        let index = self.windows.len() - 1;
        let Window { plan, class, .. } = self.windows[index].clone();
        let count = self.baseline.profiles[plan.actor].steps().len();
        let earlier = (0..plan.step).rev().map(|step| plan.at(step)).collect();
        let later = (plan.step + 1..count).map(|step| plan.at(step)).collect();
        let first = self.find_edge(earlier, class, lab)?;
        self.windows[index].first = plan.step - first.distance;
        let last = self.find_edge(later, class, lab)?;
        self.windows[index].last = plan.step + last.distance;
        self.windows[index].has_exact_edges = first.is_exact && last.is_exact;
        Ok(())
    }

    /// Bisects `line`, the trials that lead away from a failure, for the last one that fails in the same way.
    fn find_edge<L: Lab>(&mut self, line: Vec<Plan>, class: Kind, lab: &mut L) -> Result<Edge, L::Error> {
        loop {
            let bound = line.iter().position(|plan| self.is_outside(plan, class)).unwrap_or(line.len());
            let failing = line[..bound].iter().rposition(|plan| self.trials.contains_key(plan));
            let distance = failing.map_or(0, |index| index + 1);
            if distance < bound && lab.has_time() {
                self.try_once(&line[distance.midpoint(bound)], lab)?;
                continue;
            }
            match failing.map(|index| &line[index]).filter(|plan| !self.confirmed.contains(plan)) {
                Some(edge) => _ = self.confirm(edge, lab)?,
                None => return Ok(Edge { distance, is_exact: distance == bound }),
            }
        }
    }

    /// Returns whether a trial is known not to belong to the newest window.
    fn is_outside(&self, plan: &Plan, class: Kind) -> bool {
        !applies(self.baseline, plan)
            || self.windows.iter().any(|window| window.contains(plan))
            || self.trials.get(plan).is_some_and(|trial| self.class(trial) != Some(class))
    }
}

/// How far a window extends from the step at which it was found.
struct Edge {
    distance: usize,
    is_exact: bool,
}

fn no_such_step(id: TrialId, count: usize) -> Error {
    let trial = id.to_string();
    Error::new(tr!(
        "the trial {trial} names a step beyond the {count} that the request sent",
        trial,
        count = count as u64
    ))
    .hint(tr!("if the application has changed, run the whole search again"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::{ScriptedLab, baseline};

    /// A request of 40 reads, a write, 8 more reads and a commit.
    fn large_request() -> Baseline {
        let reads = |range: std::ops::Range<u8>| range.map(|n| format!("A SELECT t{n}")).collect::<Vec<_>>().join(", ");
        baseline(&format!("{}, A UPDATE stock, {}, A COMMIT", reads(0..40), reads(41..49)))
    }

    fn windows(search: &Search) -> Vec<(usize, usize)> {
        search.windows.iter().map(|window| (window.first, window.last)).collect()
    }

    #[test]
    fn every_window_around_a_write_is_found_with_few_trials() {
        let baseline = large_request();
        for first in 0..=40 {
            for last in 40..50 {
                let mut search = Search::new(&baseline);
                search.run(&mut ScriptedLab::new(|plan| (first..=last).contains(&plan.step))).unwrap();
                assert_eq!((windows(&search), search.order[0].step), (vec![(first, last)], 40));
                assert!(search.trials.len() <= 12, "{first} to {last}: {} trials", search.trials.len());
            }
        }
    }

    #[test]
    fn a_failure_that_does_not_repeat_is_no_race() {
        let baseline = large_request();
        let mut search = Search::new(&baseline);
        let mut is_first = true;
        search.run(&mut ScriptedLab::new(|_| std::mem::take(&mut is_first))).unwrap();
        assert!(search.windows.is_empty() && search.remaining().is_empty());
        assert_eq!(search.trials[&search.order[0]].outcome.id(), "not-repeated");
    }

    #[test]
    fn a_chance_failure_does_not_widen_a_window() {
        let baseline = large_request();
        let mut search = Search::new(&baseline);
        let mut seen = BTreeSet::new();
        search.run(&mut ScriptedLab::new(|plan| plan.step == 40 || (plan.step == 20 && seen.insert(20)))).unwrap();
        assert_eq!(windows(&search), [(40, 40)]);
    }

    #[test]
    fn a_failure_that_needs_no_second_request_is_no_race() {
        let baseline = large_request();
        let mut search = Search::new(&baseline);
        search.run(&mut ScriptedLab { fails_alone: true, ..ScriptedLab::new(|plan| plan.step == 40) }).unwrap();
        assert!(search.windows.is_empty());
    }

    #[test]
    fn the_budget_leaves_the_other_trials_pending() {
        let baseline = large_request();
        let mut search = Search::new(&baseline);
        search.run(&mut ScriptedLab { budget: 5, ..ScriptedLab::new(|_| false) }).unwrap();
        assert_eq!((search.trials.len(), search.remaining().len()), (5, 45));
    }
}
