//! Finds where a [`Window`] begins and ends, by pausing at the steps on both sides of a failure.
//!
//! A window is the range of consecutive steps of one request at which a pause causes the same failure. A *position* is
//! the index of the step before which the request is paused.

use locklab_history::time::Span;

use crate::agenda::faulty_holds;
use crate::plan::{Kind, Preemption, TrialPlan};
use crate::preemptions::with_held_reply;
use crate::search::{Lab, RaceSearch};
use crate::window::Window;

/// The end of a window on one side of the failure that was found first.
struct Edge {
    /// How many of the candidate positions on that side belong to the window.
    distance: usize,
    /// False if the time ran out, so that the window may be wider.
    is_exact: bool,
}

impl RaceSearch<'_> {
    /// Widens the newest window in both directions.
    ///
    /// A pause at a step that cannot conflict has the same result as one at the next step that can, so it is not tried.
    pub(crate) fn find_edges<L: Lab>(&mut self, lab: &mut L) -> Result<(), L::Error> {
        let index = self.windows.len() - 1;
        let window = self.windows[index].clone();
        // The two differ if a lease ran out by itself. Each further step would then need its own control experiments.
        if window.plan.kind != window.class {
            return Ok(());
        }
        let Some(origin) = window.steps.as_ref().map(|steps| *steps.start()) else { return Ok(()) };
        let baseline = self.baseline;
        let steps = baseline.profiles[window.plan.first().actor].steps();
        let is_candidate =
            |position: &usize| window.plan.kind == Kind::Error || baseline.can_conflict(&steps[*position]);
        let earlier: Vec<usize> = (0..origin).rev().filter(is_candidate).collect();
        let later: Vec<usize> = (origin + 1..steps.len()).filter(is_candidate).collect();
        let start = self.find_edge(&window, &earlier, lab)?;
        let first = earlier.get(start.distance).map_or(0, |outside| outside + 1);
        self.windows[index].steps = Some(first..=origin);
        let end = self.find_edge(&window, &later, lab)?;
        let last = later[..end.distance].last().copied().unwrap_or(origin);
        self.windows[index].steps = Some(first..=last);
        self.windows[index].has_exact_edges = start.is_exact && end.is_exact;
        Ok(())
    }

    /// Bisects `positions`, which lead away from a failure, for the last one that fails in the same way.
    fn find_edge<L: Lab>(&mut self, window: &Window, positions: &[usize], lab: &mut L) -> Result<Edge, L::Error> {
        loop {
            let known: Vec<Option<bool>> = positions.iter().map(|position| self.fails_at(window, *position)).collect();
            // `..distance` is inside the window, `distance..bound` is untried, and `bound` is known to be outside.
            let bound = known.iter().position(|fails| *fails == Some(false)).unwrap_or(positions.len());
            let distance = known[..bound].iter().rposition(Option::is_some).map_or(0, |index| index + 1);
            if distance == bound || lab.time_left() == Span::ZERO {
                return Ok(Edge { distance, is_exact: distance == bound });
            }
            // Most windows are narrow, so the neighbor is tried before the bisection starts.
            let next = if distance == 0 { 0 } else { distance.midpoint(bound) };
            let plan = self.plan_at(window, positions[next]);
            self.try_once(&plan, lab)?;
            // A failure of another class, or with a new difference, stays on the agenda to be confirmed by itself.
            let trial = self.last();
            if self.class(trial).is_none_or(|class| class == window.class)
                && self.new_differences(trial).next().is_none()
            {
                self.update_agenda();
            }
        }
    }

    /// Returns whether the trial of `window` fails at another position, if that is known.
    fn fails_at(&self, window: &Window, position: usize) -> Option<bool> {
        let plan = self.plan_at(window, position);
        let profile = &self.baseline.profiles[plan.first().actor];
        let is_fault = matches!(plan.kind, Kind::Error | Kind::Expiry);
        let has_no_lock_to_test = is_fault && faulty_holds(profile, plan.kind, position).next().is_none();
        let mut other_windows = self.windows.iter().filter(|other| other.plan != window.plan);
        let is_already_reported =
            other_windows.any(|other| other.difference == window.difference && other.contains(&plan));
        if has_no_lock_to_test || is_already_reported {
            return Some(false);
        }
        self.result(&plan).map(|trial| self.fails_like(trial, window) && !trial.has_held_both())
    }

    /// Returns the trial that decides whether a position belongs to `window`. That is a pause before the step, or, if
    /// that has blocked both requests or caused a time-out, a pause before the reply to the previous step.
    fn plan_at(&self, window: &Window, position: usize) -> TrialPlan {
        let step = &self.baseline.profiles[window.plan.first().actor].steps()[position];
        let plan = TrialPlan::new(window.plan.kind, Preemption::before(step, position));
        let unsuitable = self.result(&plan).filter(|trial| plan.kind != Kind::Error && trial.calls_for_held_reply());
        unsuitable.and_then(|trial| with_held_reply(self.baseline, trial)).unwrap_or(plan)
    }
}
