//! Differences in timelines and verdicts between runs shown side by side.

use std::rc::Rc;

use locklab_core::check::{Property, Verdict};
use locklab_core::time::Time;
use locklab_core::view::svg::Signs;
use locklab_core::view::{Difference, differences};

use super::LoadedRun;

/// A comparison of the primary run with the other runs.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Comparison {
    /// One entry per run, in display order. The primary run is first.
    pub runs: Vec<RunDiff>,
    /// The symbols used by any of the timelines, for their shared legend.
    pub signs: Signs,
}

/// The differences between a run and the primary run. The primary run is compared with all the others.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RunDiff {
    /// Timeline elements to mark as different.
    pub differing: Rc<[Difference]>,
    /// The distinct times at which the runs differ, ascending. Empty for the primary run.
    pub instants: Vec<Time>,
    /// Properties violated in this run but not in the primary run.
    pub broken_here: Vec<Property>,
    /// Properties that hold in this run but are violated in the primary run.
    pub kept_here: Vec<Property>,
}

impl Comparison {
    /// Compares the first run with each of the others.
    pub fn new(runs: &[Rc<LoadedRun>]) -> Comparison {
        let [first, others @ ..] = runs else { return Comparison::default() };
        let mut signs = Signs::default();
        for run in runs.iter().filter_map(|loaded| loaded.run().ok()) {
            signs = signs.and(Signs::of(&run.scene));
        }
        let mut of_first = Vec::new();
        let mut diff = vec![RunDiff::default()];
        for other in others {
            let mut missing = between(first, other);
            diff.push(apart_from(first, other, &missing));
            of_first.append(&mut missing);
        }
        // Keep the earliest difference for each element.
        of_first.sort_unstable_by_key(|difference: &Difference| (difference.element, difference.at));
        of_first.dedup_by_key(|difference| difference.element);
        let differs = diff.iter().any(|diff| !diff.instants.is_empty());
        diff[0].differing = of_first.into();
        Comparison { runs: diff, signs: if differs { signs.and(Signs::DIFFERS) } else { signs } }
    }
}

/// Returns the elements of `one` that differ in `other`. Empty if either lock is not applicable.
fn between(one: &LoadedRun, other: &LoadedRun) -> Vec<Difference> {
    match (one.run(), other.run()) {
        (Ok(one), Ok(other)) => differences(&one.scene, &other.scene),
        _ => Vec::new(),
    }
}

/// Compares `other` with the primary run. `missing` lists the elements that only the primary run has.
fn apart_from(first: &LoadedRun, other: &LoadedRun, missing: &[Difference]) -> RunDiff {
    let differing = between(other, first);
    let mut instants: Vec<Time> = differing.iter().chain(missing).map(|difference| difference.at).collect();
    instants.sort_unstable();
    instants.dedup();
    let (Ok(there), Ok(here)) = (first.run(), other.run()) else { return RunDiff::default() };
    let holds = |property: &Property| *here.report.verdict(*property) == Verdict::Holds;
    let was_broken: Vec<Property> = there.report.broken().collect();
    RunDiff {
        differing: differing.into(),
        instants,
        broken_here: here.report.broken().filter(|property| !was_broken.contains(property)).collect(),
        kept_here: was_broken.iter().copied().filter(holds).collect(),
    }
}
//@ signs symbols, broken_here newly_violated, kept_here fixed, of_first primary_differences, between scene_differences, apart_from diff_against_primary, there primary_run, here other_run, was_broken primary_violations, first primary, instants times
