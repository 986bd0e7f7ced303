//! Rounds the measurements in a message, without making different ones look equal.
//!
//! Beside a lease of 10 s, a pause of 15.00231 s reads "15 s", but one of 10.00231 s reads "10.002 s". The two may come
//! from different clauses, so a message keeps its [`Draft`], and is rounded again when it becomes part of another.

use super::Language;

/// A number that a message may round.
#[derive(Clone, Copy, Debug)]
pub struct Measurement {
    /// What is measured, such as `"duration"`. A reader compares only measurements of the same dimension.
    pub dimension: &'static str,
    /// The exact value.
    pub value: u64,
    /// The power of ten to round to, unless another measurement is that close.
    pub step: u64,
    /// Prints a value with its unit.
    pub print: fn(u64, Language) -> String,
}

impl Measurement {
    fn rounded(&self, extra_digits: u32) -> u64 {
        let step = (self.step / 10_u64.pow(extra_digits)).max(1);
        self.value.saturating_add(step / 2) / step * step
    }

    fn is_confused_with(&self, other: &Measurement, extra_digits: u32) -> bool {
        self.dimension == other.dimension
            && self.value != other.value
            && self.rounded(extra_digits) == other.rounded(extra_digits)
    }
}

/// A message in one language, whose measurements have yet to be rounded.
#[derive(Clone, Debug, Default)]
pub struct Draft {
    words: String,
    /// Each with the offset in `words` at which it belongs.
    measurements: Vec<(usize, Measurement)>,
}

impl Draft {
    /// Appends a number to be rounded.
    pub fn push_measurement(&mut self, measurement: Measurement) {
        self.measurements.push((self.words.len(), measurement));
    }

    pub(crate) fn push_str(&mut self, words: &str) {
        self.separate_from(words);
        self.words.push_str(words);
    }

    pub(crate) fn append(&mut self, other: &Draft) {
        if other.measurements.first().is_none_or(|(offset, _)| *offset > 0) {
            self.separate_from(&other.words);
        }
        let start = self.words.len();
        self.measurements.extend(other.measurements.iter().map(|(offset, each)| (start + offset, *each)));
        self.words.push_str(&other.words);
    }

    pub(crate) fn has_measurements(&self) -> bool {
        !self.measurements.is_empty()
    }

    /// Returns the message as it is shown.
    pub(crate) fn finish(&self, language: Language) -> String {
        let mut text = self.words.clone();
        for (offset, measurement) in self.measurements.iter().rev() {
            text.insert_str(*offset, &(measurement.print)(self.shown_value(measurement), language));
        }
        text
    }

    /// Adds the space between a Han character and a Latin word. A translation cannot know which an argument will have.
    fn separate_from(&mut self, next: &str) {
        let (Some(left), Some(right)) = (self.words.chars().next_back(), next.chars().next()) else { return };
        if (is_han(left) && is_latin(right)) || (is_latin(left) && is_han(right)) {
            let is_in_code = self.words.matches('`').count() % 2 == 1;
            let follows_number = self.measurements.last().is_some_and(|(offset, _)| *offset == self.words.len());
            if !is_in_code && !follows_number {
                self.words.push(' ');
            }
        }
    }

    /// Returns the value with the fewest digits that tell it from zero and from the other measurements.
    fn shown_value(&self, measurement: &Measurement) -> u64 {
        for extra_digits in 0..measurement.step.ilog10() {
            let rounded = measurement.rounded(extra_digits);
            let mut others = self.measurements.iter();
            if rounded > 0 && !others.any(|(_, other)| measurement.is_confused_with(other, extra_digits)) {
                return rounded;
            }
        }
        measurement.value
    }
}

fn is_han(char: char) -> bool {
    ('\u{4e00}'..='\u{9fff}').contains(&char)
}

/// Returns whether a character can end or begin a Latin word, a number or code in backticks.
pub(crate) fn is_latin(char: char) -> bool {
    char.is_ascii_alphanumeric() || char == '`'
}
