//! Drives a design review: which system to test next, and which one to recommend.
//!
//! An *entry* is the user's current system or an alternative to it. A *finding* is the result of one entry under one
//! [`Condition`]. The entries that the report shows are tested in full. The other *candidates* are tested one by one,
//! smallest change first, until one meets the [`Standard`].

use locklab_i18n::Text;
use locklab_scenario::ResourceStore;

use super::candidates::Options;
use super::{Alternative, Condition, ConditionResult, MeasuredSystem, Standard, System};
use crate::FailureMode;

/// The index of the user's own system among the entries.
const CURRENT: usize = 0;

/// A review in progress. Evaluate its [tasks](Review::next_tasks) and record the findings until there are no more.
#[derive(Debug)]
pub struct Review {
    /// The rows of the review.
    pub conditions: Vec<Condition>,
    /// The current system first, then the alternatives to show, and then the other candidates.
    pub entries: Vec<ReviewedSystem>,
    /// The number of leading entries that the report shows, which are tested in full whatever their results.
    shown: usize,
    /// The indexes of the entries that may be recommended, smallest change first.
    candidates: Vec<usize>,
}

/// A system, and what is known about it so far.
#[derive(Debug)]
pub struct ReviewedSystem {
    /// The system.
    pub system: System,
    /// The prepared system, or the reason that it cannot run. `None` until the system is first tested.
    pub measured: Option<Result<MeasuredSystem, Text>>,
    /// The findings, in the order of [`Review::conditions`].
    pub findings: Vec<ConditionResult>,
}

/// One system under one condition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Task {
    entry: usize,
    condition: Condition,
}

/// The outcome of a review.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// The entry with this index is the smallest change that meets the strictest standard that any candidate meets.
    Recommend(usize, Standard),
    /// No candidate meets even the weakest standard.
    NothingPasses,
    /// The current system was not shown to fail, but some of its runs have no verdict.
    Undecided,
}

/// The state of the search for a recommendation.
enum Search {
    /// The entry with this index needs more findings.
    Needs(usize),
    Done(Decision),
}

impl Review {
    /// Plans the review of a system. If the user `listed` no alternatives, it shows the default ones.
    pub fn new(current: MeasuredSystem, listed: &[Alternative]) -> Review {
        let options = Options::new(&current, listed);
        let (shown, all) = (options.shown(), options.all());
        let conditions = Condition::all(&current.system.scenario);
        let system = current.system.clone();
        let first = ReviewedSystem { system, measured: Some(Ok(current)), findings: Vec::new() };
        let mut review = Review { conditions, entries: vec![first], shown: 0, candidates: Vec::new() };
        for system in shown {
            review.add(system);
        }
        review.shown = review.entries.len();
        review.candidates = all.into_iter().map(|system| review.add(system)).collect();
        review
    }

    /// Returns the next tasks, which are independent of each other. There are none once the review is complete.
    pub fn next_tasks(&mut self) -> Vec<Task> {
        let shown: Vec<Task> = (0..self.shown).flat_map(|entry| self.pending_tasks(entry)).collect();
        if !shown.is_empty() {
            return shown;
        }
        while let Search::Needs(entry) = self.search() {
            let mut tasks = self.pending_tasks(entry);
            // Test one stage at a time. Most candidates fail in an early stage, and then skip the later ones.
            let system = &self.entries[entry].system;
            let first_stage = tasks.iter().map(|task| stage(task.condition, system)).min();
            tasks.retain(|task| Some(stage(task.condition, system)) == first_stage);
            // There are no tasks if the entry turned out not to run. The next search then skips it.
            if !tasks.is_empty() {
                return tasks;
            }
        }
        Vec::new()
    }

    /// Evaluates a task of this review.
    pub fn evaluate(&self, Task { entry, condition }: Task) -> ConditionResult {
        self.entries[entry].runnable().expect("tasks are only for systems that can run").evaluate(condition)
    }

    /// Records the finding of a task.
    pub fn record(&mut self, task: Task, finding: ConditionResult) {
        let findings = &mut self.entries[task.entry].findings;
        findings.push(finding);
        findings.sort_by_key(|finding| self.conditions.iter().position(|condition| *condition == finding.condition));
    }

    /// Returns the decision, or `None` until the review is complete.
    pub fn decision(&self) -> Option<Decision> {
        let is_complete = |entry: &ReviewedSystem| entry.cannot_run() || entry.findings.len() == self.conditions.len();
        match self.search() {
            Search::Done(decision) if self.entries[..self.shown].iter().all(is_complete) => Some(decision),
            Search::Done(_) | Search::Needs(_) => None,
        }
    }

    /// Returns the indexes of the entries to report: the current system, the recommended one and the alternatives.
    pub fn reported(&self) -> Vec<usize> {
        let recommended = match self.decision() {
            Some(Decision::Recommend(entry, _)) => entry,
            _ => CURRENT,
        };
        let mut reported = vec![CURRENT];
        if recommended != CURRENT {
            reported.push(recommended);
        }
        reported.extend((1..self.shown).filter(|entry| *entry != recommended));
        reported
    }

    /// Returns the standards that apply, strictest first.
    pub fn standards(&self) -> &'static [Standard] {
        Standard::for_system(&self.entries[CURRENT].system)
    }

    /// Adds a system unless it is known, and returns its index.
    fn add(&mut self, system: System) -> usize {
        self.entries.iter().position(|entry| entry.system.scenario == system.scenario).unwrap_or_else(|| {
            self.entries.push(ReviewedSystem { system, measured: None, findings: Vec::new() });
            self.entries.len() - 1
        })
    }

    /// Prepares an entry, and returns a task for each condition without a finding. Empty if the entry cannot run.
    fn pending_tasks(&mut self, index: usize) -> Vec<Task> {
        let entry = &mut self.entries[index];
        if entry.measured.get_or_insert_with(|| MeasuredSystem::new(entry.system.clone())).is_err() {
            return Vec::new();
        }
        let untested = self.conditions.iter().filter(|condition| entry.finding(**condition).is_none());
        untested.map(|condition| Task { entry: index, condition: *condition }).collect()
    }

    /// Looks for the first candidate that meets the strictest standard, and then tries the weaker standards.
    fn search(&self) -> Search {
        for &standard in self.standards() {
            for &index in &self.candidates {
                let entry = &self.entries[index];
                if !standard.can_use(&entry.system) || entry.cannot_run() || entry.breaks(standard) {
                    continue;
                }
                if entry.findings.len() < self.conditions.len() {
                    return Search::Needs(index);
                }
                if entry.meets(standard) {
                    return Search::Done(Decision::Recommend(index, standard));
                }
                // The entry neither meets nor breaks the standard. If it is the current system, recommend no change.
                if index == CURRENT {
                    return Search::Done(Decision::Undecided);
                }
            }
        }
        Search::Done(Decision::NothingPasses)
    }
}

impl ReviewedSystem {
    /// Returns the prepared system, if it can run.
    pub fn runnable(&self) -> Option<&MeasuredSystem> {
        self.measured.as_ref()?.as_ref().ok()
    }

    /// Returns the finding under a condition, if there is one yet.
    pub fn finding(&self, condition: Condition) -> Option<&ConditionResult> {
        self.findings.iter().find(|finding| finding.condition == condition)
    }

    /// Returns whether the system has findings, and they all meet the standard.
    pub fn meets(&self, standard: Standard) -> bool {
        let is_open = self.findings.iter().any(|finding| standard.is_left_open_by(finding, &self.system));
        !self.findings.is_empty() && !self.breaks(standard) && !is_open
    }

    fn breaks(&self, standard: Standard) -> bool {
        self.findings.iter().any(|finding| standard.is_broken_by(finding))
    }

    fn cannot_run(&self) -> bool {
        matches!(self.measured, Some(Err(_)))
    }
}

/// Orders the conditions for testing a candidate. Those that are cheap or likely to fail have the lowest numbers.
fn stage(condition: Condition, system: &System) -> u8 {
    let is_in_redis = system.scenario.stores_in(ResourceStore::Redis);
    match condition {
        Condition::NoFault | Condition::AsWritten => 0,
        Condition::Mode(FailureMode::CrashDataLoss) if is_in_redis => 1,
        Condition::Mode(FailureMode::Evict) if is_in_redis => 2,
        Condition::WorstMoment | Condition::Mode(FailureMode::CrashHolding) => 3,
        Condition::Mode(FailureMode::Pause | FailureMode::CrashMidCall) => 4,
        Condition::Mode(_) => 5,
    }
}
