//! Splits a value into words, and recognizes the numbers and times among them.

use std::ops::Range;

use chrono::{NaiveDateTime, NaiveTime};

/// The characters between words, besides white space. None of them is common in a token.
const SEPARATORS: &str = "{}[]()\"',:;<>&|=";

/// The numbers of digits of a Unix time in seconds, milliseconds, microseconds and nanoseconds, from 2001 to 2286.
const UNIX_TIME_DIGITS: [usize; 4] = [10, 13, 16, 19];

/// Times are compared to this many seconds. Every time zone is a multiple of it.
const TIME_STEP: i64 = 300;

/// How many seconds before a step a time still belongs to it. The rest of the step is for the length of the run.
const TIME_LEAD: i64 = 60;

/// How a time during the run is written.
pub const NOW: &str = "now";

/// Returns where the words of `text` are. A time of day is one word, together with any date before it.
pub fn spans(text: &str) -> Vec<Range<usize>> {
    let is_separator = |char: char| char.is_whitespace() || SEPARATORS.contains(char);
    let mut spans = Vec::new();
    let mut end = 0;
    while let Some(gap) = text[end..].find(|char| !is_separator(char)) {
        let start = end + gap;
        let time = date_time(&text[start..]).map(|(_, rest)| rest).or_else(|| after_time_of_day(&text[start..]));
        let rest = time.unwrap_or(&text[start..]);
        end = text.len() - rest.len() + rest.find(is_separator).unwrap_or(rest.len());
        spans.push(start..end);
    }
    spans
}

/// Returns the words of `text`.
pub fn words(text: &str) -> Vec<&str> {
    spans(text).into_iter().map(|span| &text[span]).collect()
}

/// Returns whether `word` is a number in decimal notation.
pub fn is_number(word: &str) -> bool {
    word.contains(|char: char| char.is_ascii_digit()) && word.parse::<f64>().is_ok()
}

/// Returns the seconds of Unix time that `word` stands for, if it looks like a time. A time zone is not applied.
pub fn unix_time(word: &str) -> Option<i64> {
    if let Some((time, _)) = date_time(word) {
        return Some(time.and_utc().timestamp());
    }
    let whole = word.split('.').next()?;
    (is_number(word) && UNIX_TIME_DIGITS.contains(&whole.len())).then(|| whole[..10].parse().ok()).flatten()
}

/// Writes a time roughly, and relative to `start`: `now`, `now+15m`, `now-30d`.
pub fn relative_time(time: i64, start: i64) -> String {
    let minutes = (time - start + TIME_LEAD).div_euclid(TIME_STEP) * (TIME_STEP / 60);
    match minutes {
        0 => NOW.to_owned(),
        _ if minutes % (24 * 60) == 0 => format!("{NOW}{:+}d", minutes / (24 * 60)),
        _ if minutes % 60 == 0 => format!("{NOW}{:+}h", minutes / 60),
        _ => format!("{NOW}{minutes:+}m"),
    }
}

/// Returns whether `word` is one that [`relative_time`] writes.
pub fn is_relative_time(word: &str) -> bool {
    word.strip_prefix(NOW).is_some_and(|rest| rest.is_empty() || is_number(rest.trim_end_matches(['d', 'h', 'm'])))
}

/// Reads the ISO 8601 date and time that `text` starts with, and returns the rest.
fn date_time(text: &str) -> Option<(NaiveDateTime, &str)> {
    let format = match text.as_bytes() {
        [_, _, _, _, b'-', _, _, b'-', _, _, b'T', ..] => "%Y-%m-%dT%H:%M:%S%.f",
        [_, _, _, _, b'-', _, _, b'-', _, _, b' ', ..] => "%Y-%m-%d %H:%M:%S%.f",
        _ => return None,
    };
    NaiveDateTime::parse_and_remainder(text, format).ok()
}

fn after_time_of_day(text: &str) -> Option<&str> {
    let is_possible = text.as_bytes().get(2) == Some(&b':');
    Some(is_possible.then(|| NaiveTime::parse_and_remainder(text, "%H:%M:%S"))?.ok()?.1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_one_word_in_any_notation() {
        let text = "at=2026-12-29 21:40:15.5+00, (2026-12-29T21:40:15Z) 1798580415123; 1798580415.25";
        let times: Vec<Option<i64>> = words(text).into_iter().map(unix_time).collect();
        assert_eq!(times, [[None].as_slice(), &[Some(1_798_580_415); 4]].concat());
    }

    #[test]
    fn a_relative_time_allows_for_the_length_of_the_run() {
        let written = [-1, 200, 900 + 30, 8 * 3_600, -30 * 86_400 + 5].map(|time| relative_time(time, 0));
        assert_eq!(written, ["now", "now", "now+15m", "now+8h", "now-30d"]);
    }
}
