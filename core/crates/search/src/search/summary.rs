//! Search results. A search can be split into *shards* that run independently, and whose results are then merged.

use std::collections::BTreeSet;

use locklab_checker::{Coverage, Property};
use locklab_i18n::Text;
use locklab_simulator::FaultClass;
use serde::{Deserialize, Serialize};

use crate::{Bound, Cost, Counterexample, SearchAnswer};

/// The result of a search or of one shard. `C` is the representation of a counterexample.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary<C = Counterexample> {
    /// The answers, in the order in which the properties were given.
    pub answers: Vec<(Property, SearchAnswer<C>)>,
    /// The number of states visited, including those before the split.
    pub states: u64,
    /// The number of unexplored frontier entries.
    pub frontier_len: u64,
    /// The cost that the search has reached. All cheaper runs have been explored.
    pub reached: Cost,
    /// What the explored runs reached.
    pub coverage: SearchCoverage,
    /// The limits that the search hit while it ran.
    pub caps: Vec<Bound>,
    /// The error message if the search ended at a command that is not modelled.
    pub unsupported: Option<Text>,
}

/// What the runs of a search reached.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SearchCoverage {
    /// The union of the runs' coverage.
    pub runs: Coverage,
    /// The classes of the faults that the search injected.
    pub faults: BTreeSet<FaultClass>,
}

impl SearchCoverage {
    /// Adds what another lane, shard or search reached.
    pub fn union(mut self, other: &SearchCoverage) -> SearchCoverage {
        self.runs.add(&other.runs);
        self.faults.extend(&other.faults);
        self
    }
}

impl<C: Clone + AsRef<Cost>> Summary<C> {
    /// Combines the results of all `shards`, in order. `self` is the summary at the time of the split.
    ///
    /// The cheapest counterexample wins, and ties go to the earlier shard. A property without a counterexample is
    /// unknown if it is unknown in any shard.
    pub fn merge(self, shards: &[Self]) -> Self {
        let shared_states = self.states;
        let merged = shards.iter().cloned().reduce(|left, right| Summary {
            answers: left
                .answers
                .into_iter()
                .zip(right.answers)
                .map(|((property, left), (_, right))| (property, left.merge(right)))
                .collect(),
            states: left.states.saturating_add(right.states.saturating_sub(shared_states)),
            frontier_len: left.frontier_len.saturating_add(right.frontier_len),
            reached: left.reached.min(right.reached),
            coverage: left.coverage.union(&right.coverage),
            caps: Bound::union(left.caps, right.caps),
            unsupported: left.unsupported.or(right.unsupported),
        });
        let mut merged = merged.unwrap_or(self);
        // The shards together may have tested a property that none of them tested alone.
        for (property, answer) in &mut merged.answers {
            if matches!(answer, SearchAnswer::NotTested) && merged.coverage.runs.has_tested(*property) {
                *answer = SearchAnswer::Holds;
            }
        }
        merged
    }

    /// Converts each counterexample to another representation.
    pub fn map<D>(self, convert: impl Fn(C) -> D) -> Summary<D> {
        let Summary { answers, states, frontier_len, reached, coverage, caps, unsupported } = self;
        let map_answer = |answer: SearchAnswer<C>| match answer {
            SearchAnswer::Violated(counterexample) => SearchAnswer::Violated(Box::new(convert(*counterexample))),
            SearchAnswer::Holds => SearchAnswer::Holds,
            SearchAnswer::NotTested => SearchAnswer::NotTested,
            SearchAnswer::Unknown => SearchAnswer::Unknown,
        };
        let answers = answers.into_iter().map(|(property, answer)| (property, map_answer(answer))).collect();
        Summary { answers, states, frontier_len, reached, coverage, caps, unsupported }
    }
}

impl<C: AsRef<Cost>> SearchAnswer<C> {
    fn merge(self, right: Self) -> Self {
        match (self, right) {
            (SearchAnswer::Violated(left), SearchAnswer::Violated(right)) if C::as_ref(&right) < C::as_ref(&left) => {
                SearchAnswer::Violated(right)
            }
            (violated @ SearchAnswer::Violated(_), _) | (_, violated @ SearchAnswer::Violated(_)) => violated,
            (SearchAnswer::Unknown, _) | (_, SearchAnswer::Unknown) => SearchAnswer::Unknown,
            (SearchAnswer::Holds, _) | (_, SearchAnswer::Holds) => SearchAnswer::Holds,
            (SearchAnswer::NotTested, SearchAnswer::NotTested) => SearchAnswer::NotTested,
        }
    }
}
