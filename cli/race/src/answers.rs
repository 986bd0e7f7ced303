//! Tells whether two answers mean the same. An answer is the exit code and output of the command that sends a request.
//!
//! If identical serial runs print `200 order=7f3a` and `200 order=91c0`, the last word is an id, and is ignored from
//! then on. So `200 order=55d1` is a usual answer, and `409 order=55d1` is not.

use std::collections::BTreeSet;

use crate::actor::Actor;
use crate::trace::{Answer, SerialRun};
use crate::words;

/// A varying word of at least this length may be a secret token, so reports hide it.
const MIN_TOKEN_LENGTH: usize = 8;

/// An equivalence relation on answers: equality, apart from the words that differ between identical serial runs.
///
/// Every other word must match. That includes numbers, because a number such as an HTTP status often is the meaning.
#[derive(Clone, Debug, Default)]
pub(crate) struct Likeness {
    /// The words that vary, as `(word count of the answer, word index)`. `(3, 2)` is the last word of three.
    varying: BTreeSet<(usize, usize)>,
    /// Whether identical runs printed different numbers of words, which leaves only the exit code to compare.
    ignores_output: bool,
}

impl Likeness {
    /// Learns which words vary, from the pairs of runs that have the same order and the same exit code.
    pub fn learn(runs: &[SerialRun]) -> Likeness {
        let mut likeness = Likeness::default();
        for (index, run) in runs.iter().enumerate() {
            for earlier in runs[..index].iter().filter(|earlier| earlier.first == run.first) {
                let pairs = Actor::BOTH.map(|actor| run.trace.answer(actor).zip(earlier.trace.answer(actor)));
                for (first, second) in
                    pairs.into_iter().flatten().filter(|(first, second)| first.status == second.status)
                {
                    likeness.learn_pair(first, second);
                }
            }
        }
        likeness
    }

    /// Returns the words of `answer` that are long and differ from run to run.
    pub fn tokens<'a>(&self, answer: &'a Answer) -> Vec<&'a str> {
        let words = words(answer);
        let varying = (0..words.len()).filter(|index| self.varying.contains(&(words.len(), *index)));
        varying.map(|index| words[index]).filter(|word| word.len() >= MIN_TOKEN_LENGTH).collect()
    }

    /// Returns whether two answers have the same exit code, and outputs that differ only in words known to vary.
    pub fn are_equivalent(&self, first: &Answer, second: &Answer) -> bool {
        let [left, right] = [first, second].map(words);
        let is_same_word = |index: usize| left[index] == right[index] || self.varying.contains(&(left.len(), index));
        let is_same_output = left.len() == right.len() && (0..left.len()).all(is_same_word);
        first.status == second.status && (self.ignores_output || is_same_output)
    }

    /// Notes what differs between the answers of two identical runs.
    fn learn_pair(&mut self, first: &Answer, second: &Answer) {
        let [left, right] = [first, second].map(words);
        if left.len() != right.len() {
            self.ignores_output = true;
            return;
        }
        let differing = (0..left.len()).filter(|index| left[*index] != right[*index]);
        self.varying.extend(differing.map(|index| (left.len(), index)));
    }
}

fn words(answer: &Answer) -> Vec<&str> {
    words::words(&answer.output)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(output: &str) -> Answer {
        Answer { status: 0, output: output.to_owned() }
    }

    #[test]
    fn a_status_counts_beside_a_random_id() {
        let usual = answer(r#"{"code":200,"id":"kq-zw-aa-bb"}"#);
        let mut likeness = Likeness::default();
        likeness.learn_pair(&usual, &answer(r#"{"code":200,"id":"abcd"}"#));
        assert!(likeness.are_equivalent(&usual, &answer(r#"{"code":200,"id":"x"}"#)));
        assert!(!likeness.are_equivalent(&usual, &answer(r#"{"code":409,"id":"x"}"#)));
        assert_eq!(likeness.tokens(&usual), ["kq-zw-aa-bb"]);
    }

    #[test]
    fn the_next_minute_is_no_new_answer() {
        let at = |time: &str| answer(&format!("2026-12-29T{time}.5 or {time}"));
        let mut likeness = Likeness::default();
        likeness.learn_pair(&at("22:24:50"), &at("22:24:52"));
        assert!(likeness.are_equivalent(&at("22:24:50"), &at("22:25:01")));
    }
}
