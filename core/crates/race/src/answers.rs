//! Tells whether two answers of an action mean the same.
//!
//! If identical serial runs print `200 order=7f3a` and `200 order=91c0`, the last word is an id, and is ignored from
//! then on. So `200 order=55d1` is a usual answer, and `409 order=55d1` is not.

use std::collections::BTreeSet;

use crate::actor::Actor;
use crate::trace::{Answer, SerialRun};
use crate::words;

/// A shorter word that varies is a number to show, not a token to hide.
const MIN_TOKEN_LENGTH: usize = 8;

/// Compares answers, ignoring the words that differ between identical serial runs.
///
/// Any other word counts, also a number: that is often the meaning, as an HTTP status is.
#[derive(Clone, Debug, Default)]
pub(crate) struct Likeness {
    /// Each word that varies, as the number of words in its answer and its position among them.
    varying: BTreeSet<(usize, usize)>,
    /// Whether identical runs printed different numbers of words, which leaves only the exit code to compare.
    ignores_output: bool,
}

impl Likeness {
    pub fn learn(runs: &[SerialRun]) -> Likeness {
        let mut likeness = Likeness::default();
        for (index, run) in runs.iter().enumerate() {
            for earlier in runs[..index].iter().filter(|earlier| earlier.first == run.first) {
                let pairs = Actor::BOTH.map(|actor| run.trace.answer(actor).zip(earlier.trace.answer(actor)));
                for (first, second) in
                    pairs.into_iter().flatten().filter(|(first, second)| first.status == second.status)
                {
                    likeness.compare(first, second);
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

    /// Returns whether two answers mean the same.
    pub fn holds(&self, first: &Answer, second: &Answer) -> bool {
        let [left, right] = [first, second].map(words);
        let is_same_word = |index: usize| left[index] == right[index] || self.varying.contains(&(left.len(), index));
        let is_same_output = left.len() == right.len() && (0..left.len()).all(is_same_word);
        first.status == second.status && (self.ignores_output || is_same_output)
    }

    /// Notes what differs between the answers of two identical runs.
    fn compare(&mut self, first: &Answer, second: &Answer) {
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
        likeness.compare(&usual, &answer(r#"{"code":200,"id":"abcd"}"#));
        assert!(likeness.holds(&usual, &answer(r#"{"code":200,"id":"x"}"#)));
        assert!(!likeness.holds(&usual, &answer(r#"{"code":409,"id":"x"}"#)));
        assert_eq!(likeness.tokens(&usual), ["kq-zw-aa-bb"]);
    }

    #[test]
    fn the_next_minute_is_no_new_answer() {
        let at = |time: &str| answer(&format!("2026-12-29T{time}.5 or {time}"));
        let mut likeness = Likeness::default();
        likeness.compare(&at("22:24:50"), &at("22:24:52"));
        assert!(likeness.holds(&at("22:24:50"), &at("22:25:01")));
    }
}
