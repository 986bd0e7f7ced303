//! Differences in timelines and verdicts between runs shown side by side.
//!
//! The primary run is the one that the user opened. The others repeat its scenario with different locks.

use std::rc::Rc;

use locklab_core::checker::{Property, Verdict};
use locklab_core::time::Time;
use locklab_core::view::svg::Symbols;
use locklab_core::view::{TimelineDifference, differences};

use super::LoadedRun;

/// A comparison of the primary run with the other runs.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RunComparison {
    /// One entry per run, in display order. The primary run is first.
    pub runs: Vec<RunDiff>,
    /// The symbols used by any of the timelines, for their shared legend.
    pub symbols: Symbols,
}

/// How a run differs from the primary run. For the primary run itself, how it differs from any of the others.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RunDiff {
    /// Timeline elements to mark as different.
    pub differing: Rc<[TimelineDifference]>,
    /// The distinct times at which the runs differ, ascending. Empty for the primary run.
    pub times: Vec<Time>,
    /// Properties violated in this run but not in the primary run.
    pub newly_violated: Vec<Property>,
    /// Properties that hold in this run but are violated in the primary run.
    pub fixed: Vec<Property>,
}

impl RunComparison {
    /// Returns the earliest time at which any run differs from the primary run.
    pub fn first_difference(&self) -> Option<Time> {
        self.runs.iter().filter_map(|diff| diff.times.first().copied()).min()
    }

    /// Compares the first run with each of the others.
    pub fn new(runs: &[Rc<LoadedRun>]) -> RunComparison {
        let [primary, others @ ..] = runs else { return RunComparison::default() };
        let mut symbols = Symbols::default();
        for run in runs.iter().filter_map(|loaded| loaded.run().ok()) {
            symbols = symbols.union(Symbols::used_by(&run.scene));
        }
        let mut primary_differences = Vec::new();
        let mut diffs = vec![RunDiff::default()];
        for other in others {
            let mut missing = scene_differences(primary, other);
            diffs.push(diff_against_primary(primary, other, &missing));
            primary_differences.append(&mut missing);
        }
        // Keep the earliest difference for each element.
        primary_differences.sort_unstable_by_key(|difference: &TimelineDifference| (difference.element, difference.at));
        primary_differences.dedup_by_key(|difference| difference.element);
        let differs = diffs.iter().any(|diff| !diff.times.is_empty());
        diffs[0].differing = primary_differences.into();
        RunComparison { runs: diffs, symbols: if differs { symbols.union(Symbols::DIFFERENCE) } else { symbols } }
    }
}

/// Returns the timeline elements of `one` that differ in `other`. Empty if either lock is not applicable.
fn scene_differences(one: &LoadedRun, other: &LoadedRun) -> Vec<TimelineDifference> {
    match (one.run(), other.run()) {
        (Ok(one), Ok(other)) => differences(&one.scene, &other.scene),
        _ => Vec::new(),
    }
}

/// Compares `other` with the primary run. `missing` has the primary run's elements with no match in `other`.
fn diff_against_primary(primary: &LoadedRun, other: &LoadedRun, missing: &[TimelineDifference]) -> RunDiff {
    let differing = scene_differences(other, primary);
    let mut times: Vec<Time> = differing.iter().chain(missing).map(|difference| difference.at).collect();
    times.sort_unstable();
    times.dedup();
    let (Ok(primary_run), Ok(other_run)) = (primary.run(), other.run()) else { return RunDiff::default() };
    let holds = |property: &Property| *other_run.report.verdict(*property) == Verdict::Holds;
    let primary_violations: Vec<Property> = primary_run.report.violated().collect();
    RunDiff {
        differing: differing.into(),
        times,
        newly_violated: other_run.report.violated().filter(|property| !primary_violations.contains(property)).collect(),
        fixed: primary_violations.iter().copied().filter(holds).collect(),
    }
}
