//! Stores the runs of each trial, groups them by root cause, and picks the trials to repeat on a real program.

use std::collections::{BTreeMap, BTreeSet};

use super::observation::{Observation, observe};
use super::trial::Trial;
use super::{FindingClass, Repeats, ReviewRequest, TrialError};
use crate::api::CheckedRun;
use crate::history::History;
use crate::i18n::Text;

/// The total number of runs of a trial that shows a cause in a real program. Real timing varies, so a majority of
/// them must show the cause.
const CONFIRMATION_RUNS: usize = 3;

/// The number of trials that are repeated for one cause before it is dismissed.
const MAX_CANDIDATES: usize = 3;

/// A trial with its runs so far.
pub(super) struct Entry {
    pub trial: Trial,
    /// Whether [`ReviewRequest::only`] selects the trial. Baseline trials run regardless, because the other trials are
    /// planned from them.
    pub is_selected: bool,
    pub runs: Vec<Result<TrialRun, TrialError>>,
}

/// One run of a trial.
pub(super) struct TrialRun {
    /// The history of a scripted trial, or the counterexamples of a search.
    pub witnesses: Vec<Witness>,
    /// For a search, how many states it explored and whether it finished.
    pub note: Option<Text>,
}

/// A checked history and the causes in it.
pub(super) struct Witness {
    pub run: CheckedRun,
    pub observations: Vec<Observation>,
    /// The scenario of the run, as TOML.
    pub scenario: String,
    /// The end of a real program's output. Empty for a simulated run.
    pub log: String,
}

/// An occurrence of a cause in the first run of a trial. One candidate per cause becomes the example in its finding.
#[derive(Clone, Copy)]
pub(super) struct Candidate<'a> {
    /// The index of `entry` among the review's entries.
    index: usize,
    pub entry: &'a Entry,
    pub witness: &'a Witness,
    pub observation: &'a Observation,
}

impl Entry {
    pub fn new(trial: Trial, request: &ReviewRequest) -> Entry {
        Entry { is_selected: request.selects(&trial.id), trial, runs: Vec::new() }
    }

    /// Returns the witnesses of the first run.
    pub fn witnesses(&self) -> impl Iterator<Item = &Witness> {
        self.runs.iter().take(1).flatten().flat_map(|run| &run.witnesses)
    }

    pub fn history(&self) -> Option<&History> {
        self.witnesses().next().map(|witness| &witness.run.history)
    }
}

impl Witness {
    pub fn new(trial: &Trial, run: CheckedRun, scenario: &str, is_redis: bool) -> Witness {
        Witness { observations: observe(trial, &run, is_redis), run, scenario: scenario.to_owned(), log: String::new() }
    }
}

impl Candidate<'_> {
    /// Counts the runs of the trial that gave a verdict, and those that showed the cause.
    pub fn repeats(&self) -> Repeats {
        let is_same = |other: &Observation| (other.id, other.class) == (self.observation.id, self.observation.class);
        let runs = || self.entry.runs.iter().flatten();
        let seen = runs().filter(|run| run.witnesses.iter().flat_map(|witness| &witness.observations).any(is_same));
        Repeats { seen: seen.count() as u32, runs: runs().count() as u32 }
    }

    pub fn corrupts_data(&self) -> bool {
        let corrupting = self.witness.run.report.corrupting_properties(&self.witness.run.history);
        self.observation.properties.iter().any(|property| corrupting.contains(property))
    }

    /// Returns whether most runs of a repeated trial showed the cause.
    pub fn is_confirmed(&self) -> bool {
        self.repeats().seen as usize * 2 > CONFIRMATION_RUNS
    }
}

/// Groups the candidates by class and cause, each group in the order of the trials.
///
/// In the group of a defect, runs with fewer defects come first, because they show it most clearly.
pub(super) fn candidates(entries: &[Entry]) -> Vec<Vec<Candidate<'_>>> {
    let mut groups: BTreeMap<_, Vec<Candidate<'_>>> = BTreeMap::new();
    for (index, entry) in entries.iter().enumerate().filter(|(_, entry)| entry.is_selected) {
        for witness in entry.witnesses() {
            for observation in &witness.observations {
                let candidate = Candidate { index, entry, witness, observation };
                groups.entry((observation.class, observation.id)).or_default().push(candidate);
            }
        }
    }
    let defects = |candidate: &Candidate<'_>| {
        candidate.witness.observations.iter().filter(|other| other.class == FindingClass::Defect).count()
    };
    groups
        .iter_mut()
        .filter(|((class, _), _)| *class == FindingClass::Defect)
        .for_each(|(_, group)| group.sort_by_key(defects));
    groups.into_values().collect()
}

/// Returns the index of a trial once for each further run that it needs to confirm or dismiss a cause.
pub(super) fn trials_to_rerun(entries: &[Entry]) -> Vec<usize> {
    let next = |group: Vec<Candidate<'_>>| {
        let is_not_yet_repeated = |candidate: &&Candidate<'_>| candidate.entry.runs.len() < CONFIRMATION_RUNS;
        let candidate = group.iter().take(MAX_CANDIDATES).find(is_not_yet_repeated)?;
        (!group.iter().any(Candidate::is_confirmed)).then_some(candidate.index)
    };
    let indices: BTreeSet<usize> = candidates(entries).into_iter().filter_map(next).collect();
    indices.into_iter().flat_map(|index| [index; CONFIRMATION_RUNS - 1]).collect()
}
