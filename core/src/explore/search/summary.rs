//! What a search has found, or all the parts of one.

use crate::check::Property;
use crate::explore::{Answer, Attack, Cost};
use serde::{Deserialize, Serialize};

/// How many parts a search is divided into, however many threads or machines there are: what is found must not depend on them.
pub const PARTS: u32 = 16;

/// What a search has found, or a part of one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary<C = Attack> {
    /// The answers, in the order of the questions.
    pub answers: Vec<(Property, Answer<C>)>,
    /// How many different states were met, those before the division included.
    pub states: u64,
    /// How many of them were not looked at.
    pub waiting: u64,
    /// Everything simpler was looked at.
    pub reached: Cost,
    /// Whether anybody has got the lock in any run.
    pub is_ever_got: bool,
}

impl<C: Clone + AsRef<Cost>> Summary<C> {
    /// What a search has found that was at `self` when it was divided, and whose parts, all of them and in their order, have found this.
    ///
    /// Broken: by the simplest run of all parts, the first of several as simple. Holds: in all parts. Unknown: in any.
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
    /// The answer of two parts together.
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
