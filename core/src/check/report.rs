//! The result of checking a complete history.

use serde::{Deserialize, Serialize};

use super::metrics::Figures;
use super::run_verdict::corrupts_data;
use super::{Judge, Property, RunVerdict, Totals, Unstruck, Verdict, Violation};
use crate::history::{Event, History};

/// The verdicts, violations and metrics of one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The overall verdict.
    pub run_verdict: RunVerdict,
    /// The verdict for each property, in the order of [`Property::ALL`].
    pub verdicts: Vec<(Property, Verdict)>,
    /// The run's metrics.
    pub totals: Totals,
    /// All violations, ordered by start time.
    pub violations: Vec<Violation>,
    /// The scenario's faults that had no effect.
    pub unstruck: Vec<Unstruck>,
}

impl Report {
    /// Returns the verdict for `property`.
    pub fn verdict(&self, property: Property) -> &Verdict {
        let found = self.verdicts.iter().find(|(candidate, _)| *candidate == property);
        &found.expect("a report covers every property").1
    }

    /// Returns the properties whose violations corrupted data in this run.
    ///
    /// Stale writes that passed a version check or were atomic updates do not count.
    pub fn harm(&self, history: &History) -> Vec<Property> {
        let is_corrupting = |property: &Property| {
            self.verdict(*property).violations().iter().any(|violation| corrupts_data(history, violation))
        };
        Property::OF_DATA.into_iter().filter(is_corrupting).collect()
    }

    /// Returns the violated properties, in the order of [`Property::ALL`].
    pub fn broken(&self) -> impl Iterator<Item = Property> + '_ {
        self.verdicts.iter().filter(|(_, verdict)| verdict.is_broken()).map(|(property, _)| *property)
    }
}

/// Checks every property against `history` and computes its metrics.
pub fn check(history: &History) -> Report {
    let mut judge = Judge::start(&history.header, Property::ALL);
    let mut figures = Figures::new(&history.header);
    for event in &history.events {
        step(&mut judge, &mut figures, event);
    }
    let verdicts = judge.verdicts();
    let mut violations: Vec<Violation> =
        verdicts.iter().flat_map(|(_, verdict)| verdict.violations()).cloned().collect();
    violations.sort_by_key(|violation| (violation.from, violation.event, violation.property));
    let totals = figures.totals(&judge);
    let unstruck = Unstruck::of(history);
    let run_verdict = RunVerdict::new(history, &verdicts, &totals);
    Report { run_verdict, verdicts, totals, violations, unstruck }
}

fn step(judge: &mut Judge, figures: &mut Figures, event: &Event) {
    if event.at > judge.state().now {
        figures.elapse(judge.state(), event.at);
        judge.advance(event.at);
    }
    figures.step(judge.state(), event);
    judge.step(event);
}
//@ unstruck ineffective_faults, harm corrupting_properties, broken violated, judge checker, figures metrics
