//! Finds where a window begins and ends, by pausing at the steps on both sides of a failure.

use locklab_history::time::Span;

use crate::agenda::faulty_holds;
use crate::plan::{Kind, Preemption, TrialPlan};
use crate::preemptions::with_held_reply;
use crate::search::{Lab, RaceSearch};
use crate::window::Window;

/// How many of the positions on one side of a failure belong to its window.
struct Edge {
    distance: usize,
    is_exact: bool,
}

impl RaceSearch<'_> {
    /// Widens the newest window in both directions.
    ///
    /// A pause at a step that cannot conflict has the same result as one at the next step that can, so it is not tried.
    pub(crate) fn find_edges<L: Lab>(&mut self, lab: &mut L) -> Result<(), L::Error> {
        let index = self.windows.len() - 1;
        let window = self.windows[index].clone();
        // For a lease that ran out by itself, each further step would need the experiments again.
        let is_accident = window.plan.kind != window.class;
        let Some(found) = window.steps.as_ref().map(|steps| *steps.start()).filter(|_| !is_accident) else {
            return Ok(());
        };
        let baseline = self.baseline;
        let steps = baseline.profiles[window.plan.first().actor].steps();
        let is_distinct =
            |position: &usize| window.plan.kind == Kind::Error || baseline.can_conflict(&steps[*position]);
        let earlier: Vec<usize> = (0..found).rev().filter(is_distinct).collect();
        let later: Vec<usize> = (found + 1..steps.len()).filter(is_distinct).collect();
        let start = self.find_edge(&window, &earlier, lab)?;
        let first = earlier.get(start.distance).map_or(0, |outside| outside + 1);
        self.windows[index].steps = Some(first..=found);
        let end = self.find_edge(&window, &later, lab)?;
        let last = later[..end.distance].last().copied().unwrap_or(found);
        self.windows[index].steps = Some(first..=last);
        self.windows[index].has_exact_edges = start.is_exact && end.is_exact;
        Ok(())
    }

    /// Searches `line`, the positions that lead away from a failure, for the last one that fails in the same way.
    fn find_edge<L: Lab>(&mut self, window: &Window, line: &[usize], lab: &mut L) -> Result<Edge, L::Error> {
        loop {
            let known: Vec<Option<bool>> = line.iter().map(|position| self.fails_at(window, *position)).collect();
            let bound = known.iter().position(|fails| *fails == Some(false)).unwrap_or(line.len());
            let distance = known[..bound].iter().rposition(Option::is_some).map_or(0, |index| index + 1);
            if distance == bound || lab.time_left() == Span::ZERO {
                return Ok(Edge { distance, is_exact: distance == bound });
            }
            // Most windows are narrow, so the neighbor is tried before the bisection starts.
            let next = if distance == 0 { 0 } else { distance.midpoint(bound) };
            let plan = self.plan_at(window, line[next]);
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
        let is_rival = |other: &&Window| other.plan != window.plan && other.difference == window.difference;
        if (is_fault && faulty_holds(profile, plan.kind, position).next().is_none())
            || self.windows.iter().filter(is_rival).any(|other| other.contains(&plan))
        {
            return Some(false);
        }
        self.result(&plan).map(|trial| self.fails_like(trial, window) && !trial.has_held_both())
    }

    /// Returns the trial that decides whether a position belongs to `window`.
    fn plan_at(&self, window: &Window, position: usize) -> TrialPlan {
        let step = &self.baseline.profiles[window.plan.first().actor].steps()[position];
        let plan = TrialPlan::new(window.plan.kind, Preemption::before(step, position));
        let unsuitable = self.result(&plan).filter(|trial| plan.kind != Kind::Error && trial.calls_for_held_reply());
        unsuitable.and_then(|trial| with_held_reply(self.baseline, trial)).unwrap_or(plan)
    }
}
