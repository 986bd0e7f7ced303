//! Search results, and merging the results of a split search.

use crate::check::Property;
use crate::explore::{Answer, Attack, Cost};
use serde::{Deserialize, Serialize};

/// The number of parts of a split search. It is fixed so that results do not depend on the number of threads or
/// machines.
pub const PARTS: u32 = 16;

/// The result of a search or of one part. `C` is the representation of a counterexample.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary<C = Attack> {
    /// The answers, in the order in which the properties were given.
    pub answers: Vec<(Property, Answer<C>)>,
    /// The number of states visited, including those before the split.
    pub states: u64,
    /// The number of unexplored frontier entries.
    pub waiting: u64,
    /// The last cost layer. All cheaper layers have been explored.
    pub reached: Cost,
    /// Whether a client acquired the lock in any run.
    pub is_ever_got: bool,
}

impl<C: Clone + AsRef<Cost>> Summary<C> {
    /// Combines the results of all `parts`, in order. `self` is the summary at the time of the split.
    ///
    /// The cheapest counterexample wins, and ties go to the earlier part. A property without a counterexample is
    /// unknown if it is unknown in any part.
    pub fn joined(self, parts: &[Self]) -> Self {
        let before = self.states;
        let whole = parts.iter().cloned().reduce(|one, other| Summary {
            answers: one
                .answers
                .into_iter()
                .zip(other.answers)
                .map(|((of, one), (_, other))| (of, one.or(other)))
                .collect(),
            states: one.states.saturating_add(other.states.saturating_sub(before)),
            waiting: one.waiting.saturating_add(other.waiting),
            reached: one.reached.min(other.reached),
            is_ever_got: one.is_ever_got || other.is_ever_got,
        });
        whole.unwrap_or(self)
    }

    /// Converts each counterexample to another representation.
    pub fn map<D>(self, convert: impl Fn(C) -> D) -> Summary<D> {
        let Summary { answers, states, waiting, reached, is_ever_got } = self;
        let map_answer = |answer: Answer<C>| match answer {
            Answer::Broken(counterexample) => Answer::Broken(Box::new(convert(*counterexample))),
            Answer::Holds => Answer::Holds,
            Answer::NotApplicable => Answer::NotApplicable,
            Answer::Unknown => Answer::Unknown,
        };
        let answers = answers.into_iter().map(|(property, answer)| (property, map_answer(answer))).collect();
        Summary { answers, states, waiting, reached, is_ever_got }
    }
}

impl<C: AsRef<Cost>> Answer<C> {
    fn or(self, other: Self) -> Self {
        match (self, other) {
            (Answer::Broken(one), Answer::Broken(other)) if C::as_ref(&other) < C::as_ref(&one) => {
                Answer::Broken(other)
            }
            (broken @ Answer::Broken(_), _) | (_, broken @ Answer::Broken(_)) => broken,
            (Answer::Unknown, _) | (_, Answer::Unknown) => Answer::Unknown,
            (Answer::Holds, _) | (_, Answer::Holds) => Answer::Holds,
            (Answer::NotApplicable, Answer::NotApplicable) => Answer::NotApplicable,
        }
    }
}
//@ waiting frontier_len, is_ever_got lock_acquired, joined merge, or merge, before shared_states, whole merged, one left, other right, of property, broken violated
