//! Learns which parts of keys and paths are random, by comparing two runs of the same request.
//!
//! If one run reads `session:kqzw:cart` and the next `session:abxy:cart`, both keys get the name `session:*:cart`. A
//! trial can then find the step again, whatever its session is.

use std::collections::BTreeSet;
use std::fmt;

use crate::step::{Label, Step};
use crate::touch::Touch;

/// Gives an object (a key, table or path) the same name in every run. The default leaves every name as it is.
#[derive(Clone, Debug, Default)]
pub struct Names {
    /// The objects that occurred in both runs of a request, and so have no random part.
    stable: BTreeSet<String>,
    /// The patterns of the other objects, the most specific first.
    patterns: Vec<Pattern>,
}

/// A pattern such as `session:*:cart`, which matches any text between its prefix and its suffix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Pattern {
    prefix: String,
    suffix: String,
}

impl Names {
    /// Compares the steps of two runs of one request.
    pub(crate) fn learn(&mut self, first: &[&Step], second: &[&Step]) {
        let first_objects: BTreeSet<String> = first.iter().flat_map(|step| objects(step)).collect();
        let second_objects: BTreeSet<String> = second.iter().flat_map(|step| objects(step)).collect();
        self.stable.extend(first_objects.intersection(&second_objects).cloned());

        // Pair each object that only the first run has with the most similar one that only the second has.
        let mut counterparts: Vec<Label> = second.iter().flat_map(|step| operations(step)).collect();
        counterparts.retain(|other| !first_objects.contains(&other.object));
        for label in
            first.iter().flat_map(|step| operations(step)).filter(|label| !second_objects.contains(&label.object))
        {
            let candidates = counterparts.iter().filter(|other| is_same_operation(&label, other));
            let patterns = candidates.map(|other| Pattern::common(&label.object, &other.object));
            if let Some(pattern) = patterns.max_by_key(Pattern::length).filter(|new| !self.patterns.contains(new)) {
                self.patterns.push(pattern);
            }
        }
        self.patterns.sort_by_key(|pattern| std::cmp::Reverse(pattern.length()));
    }

    /// Returns the name of a key or path, with `*` for its random part.
    pub fn mask(&self, object: &str) -> String {
        if object.is_empty() || self.stable.contains(object) {
            return object.to_owned();
        }
        if let Some(pattern) = self.patterns.iter().find(|pattern| pattern.matches(object)) {
            return pattern.to_string();
        }
        // A key with the current minute, such as `rate:2905`, looks stable in two runs in a row. So an unknown key that
        // differs from a stable key only in numbers, such as `rate:2906`, gets the name of that stable key.
        let object_shape = shape(object);
        self.stable.iter().find(|stable| shape(stable) == object_shape).map_or(object, String::as_str).to_owned()
    }

    /// Gives `touch`, which is a step's use of one table or key, the masked name of that table or key.
    pub fn mask_touch(&self, touch: Touch) -> Touch {
        Touch { name: self.mask(&touch.object), ..touch }
    }
}

impl Pattern {
    /// Returns the pattern of two different texts: the whole words that both start with, and that both end with.
    pub fn common(first: &str, second: &str) -> Pattern {
        let first: Vec<&str> = words(first).collect();
        let second: Vec<&str> = words(second).collect();
        // Two ids that contain the time can start with the same long number, so such a number never counts as fixed.
        let is_fixed = |(left, right): &(&&str, &&str)| left == right && !is_long_number(left);
        let start = first.iter().zip(&second).take_while(is_fixed).count();
        let end = first[start..].iter().rev().zip(second[start..].iter().rev()).take_while(is_fixed).count();
        Pattern { prefix: first[..start].concat(), suffix: first[first.len() - end..].concat() }
    }

    /// Returns the length of the fixed parts.
    pub fn length(&self) -> usize {
        self.prefix.len() + self.suffix.len()
    }

    pub fn matches(&self, text: &str) -> bool {
        text.strip_prefix(&self.prefix).is_some_and(|rest| rest.ends_with(&self.suffix))
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}*{}", self.prefix, self.suffix)
    }
}

/// Returns `text` with `#` in place of every word that contains a digit: `order:17` has the shape `order:#`.
pub(crate) fn shape(text: &str) -> String {
    words(text).map(|word| if has_digit(word) { "#" } else { word }).collect()
}

/// Returns `label` with the [`shape`] of its object.
pub(crate) fn without_numbers(label: &Label) -> Label {
    Label { object: shape(&label.object), ..label.clone() }
}

/// Splits a text into runs of letters and digits, and the runs between them.
fn words(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let is_word = text.chars().next()?.is_alphanumeric();
        let end = text.find(|char: char| char.is_alphanumeric() != is_word).unwrap_or(text.len());
        let (word, rest) = text.split_at(end);
        text = rest;
        Some(word)
    })
}

pub(crate) fn has_long_number(text: &str) -> bool {
    words(text).any(is_long_number)
}

pub(crate) fn has_digit(word: &str) -> bool {
    word.contains(|char: char| char.is_ascii_digit())
}

/// Returns whether a word has a digit, and is long enough to be a timestamp or the start of one.
fn is_long_number(word: &str) -> bool {
    word.len() >= 6 && has_digit(word)
}

fn objects(step: &Step) -> impl Iterator<Item = String> {
    operations(step).map(|label| label.object)
}

/// Returns the label of a step, and one for each table or key that it touches.
fn operations(step: &Step) -> impl Iterator<Item = Label> {
    let touches = step.touches.iter();
    let parts =
        touches.map(|touch| Label { verb: touch.verb.clone(), object: touch.object.clone(), ..step.label.clone() });
    [step.label.clone()].into_iter().chain(parts)
}

fn is_same_operation(first: &Label, second: &Label) -> bool {
    first.service == second.service && first.verb == second.verb && first.variant == second.variant
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::trace;

    fn learn(first: &str, second: &str) -> Names {
        let mut names = Names::default();
        names.learn(&Vec::from_iter(&trace(first).steps), &Vec::from_iter(&trace(second).steps));
        names
    }

    #[test]
    fn a_part_is_random_if_it_differs_between_two_runs() {
        let names = learn("A GET session:kqzw:cart, A GET order:1", "A GET session:abxy:cart, A GET order:1");
        assert_eq!(names.mask("session:other:cart"), "session:*:cart");
        assert_eq!(names.mask("order:1"), "order:1");
        assert_eq!(names.mask("waitlist"), "waitlist");
    }

    #[test]
    fn ids_that_start_with_the_time_keep_their_name_later() {
        let names = learn("A GET job:0191aa-1f", "A GET job:0191aa-c3");
        assert_eq!(names.mask("job:0191ab-77"), "job:*");
    }

    #[test]
    fn a_key_with_the_current_minute_keeps_its_name_in_the_next() {
        assert_eq!(learn("A GET rate:2905", "A GET rate:2905").mask("rate:2906"), "rate:2905");
    }
}
