//! The answers that an action gives in serial runs, and what in them is only an id, a time or data.

use std::collections::BTreeSet;

use crate::actor::Actor;
use crate::names::has_digit;
use crate::trace::{Answer, SerialRun};

/// Compares answers, ignoring the words that vary in serial runs.
///
/// Any other word counts, also a number: that is often the meaning, as an HTTP status is.
#[derive(Clone, Debug, Default)]
pub(crate) struct Likeness {
    /// The position of each varying word, after the number of words in its answer.
    varying: BTreeSet<(usize, usize)>,
    /// Whether identical runs printed different numbers of words, which leaves only the exit code to compare.
    ignores_output: bool,
}

impl Likeness {
    pub fn learn(runs: &[SerialRun]) -> Likeness {
        let mut answers = Vec::new();
        for run in runs {
            for actor in Actor::BOTH {
                answers.extend(run.trace.answer(actor).map(|answer| ((run.first, actor), answer)));
            }
        }
        let mut likeness = Likeness::default();
        for (index, (situation, answer)) in answers.iter().enumerate() {
            for (other_situation, other) in answers[..index].iter().filter(|(_, other)| other.status == answer.status) {
                likeness.compare(answer, other, situation == other_situation);
            }
        }
        likeness
    }

    /// Returns whether two answers mean the same.
    pub fn holds(&self, first: &Answer, second: &Answer) -> bool {
        let [left, right] = [first, second].map(words);
        let is_same_word = |index: usize| left[index] == right[index] || self.varying.contains(&(left.len(), index));
        let is_same_output = left.len() == right.len() && (0..left.len()).all(is_same_word);
        first.status == second.status && (self.ignores_output || is_same_output)
    }

    /// Notes what differs. Between different situations, only a number is data; other words tell the outcomes apart.
    fn compare(&mut self, first: &Answer, second: &Answer, is_repetition: bool) {
        let [left, right] = [first, second].map(words);
        if left.len() != right.len() {
            self.ignores_output |= is_repetition;
            return;
        }
        for (index, (word, other)) in left.iter().zip(&right).enumerate() {
            if word != other && (is_repetition || has_digit(word)) {
                self.varying.insert((left.len(), index));
            }
        }
    }
}

fn words(answer: &Answer) -> Vec<&str> {
    let is_separator = |char: char| char.is_whitespace() || "{}[]\",:<>".contains(char);
    answer.output.split(is_separator).filter(|word| !word.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(output: &str) -> Answer {
        Answer { status: 0, output: output.to_owned() }
    }

    #[test]
    fn a_status_counts_beside_a_random_id_and_a_balance_does_not() {
        let usual = answer(r#"{"code":200,"id":"kq-zw","balance":10}"#);
        let mut likeness = Likeness::default();
        likeness.compare(&usual, &answer(r#"{"code":200,"id":"abcd","balance":10}"#), true);
        likeness.compare(&usual, &answer(r#"{"code":200,"id":"efgh","balance":30}"#), false);
        assert!(likeness.holds(&usual, &answer(r#"{"code":200,"id":"x","balance":20}"#)));
        assert!(!likeness.holds(&usual, &answer(r#"{"code":409,"id":"x","balance":10}"#)));
    }
}
