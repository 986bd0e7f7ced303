//! Splits a stored value or a command's output into words, and recognizes the numbers and times among them.

use std::ops::Range;

use chrono::{NaiveDateTime, NaiveTime};

/// The characters between words, besides white space. None of them is common in a token.
const SEPARATORS: &str = "{}[]()\"',:;<>&|=";

/// The numbers of digits of a Unix time in seconds, milliseconds, microseconds and nanoseconds, from 2001 to 2286.
const UNIX_TIME_DIGITS: [usize; 4] = [10, 13, 16, 19];

/// Times are rounded to buckets of five minutes. The offset of every time zone is a multiple of that.
const BUCKET_SECS: i64 = 300;

/// A bucket starts this much early, so `now` covers the minute before the start of a run and the four minutes after it.
const BUCKET_LEAD_SECS: i64 = 60;

/// The word that stands for a time during the run.
pub const NOW: &str = "now";

/// Returns where the words of `text` are. A time of day is one word, together with any date before it.
pub fn spans(text: &str) -> Vec<Range<usize>> {
    let is_separator = |char: char| char.is_whitespace() || SEPARATORS.contains(char);
    let mut spans = Vec::new();
    let mut end = 0;
    while let Some(gap) = text[end..].find(|char| !is_separator(char)) {
        let start = end + gap;
        // A time contains separators, so the search for the end of the word starts after it.
        let after_time = date_time(&text[start..]).map(|(_, rest)| rest).or_else(|| after_time_of_day(&text[start..]));
        let rest = after_time.unwrap_or(&text[start..]);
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
    let is_unix_time = is_number(word) && UNIX_TIME_DIGITS.contains(&whole.len());
    // In every unit, the first ten digits are the seconds.
    if is_unix_time { whole[..10].parse().ok() } else { None }
}

/// Writes a time roughly, and relative to `start`: `now`, `now+15m`, `now-30d`.
pub fn relative_time(time: i64, start: i64) -> String {
    let minutes = (time - start + BUCKET_LEAD_SECS).div_euclid(BUCKET_SECS) * (BUCKET_SECS / 60);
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

/// Reads the ISO 8601 date and time that `text` starts with, and returns it with the rest of the text.
fn date_time(text: &str) -> Option<(NaiveDateTime, &str)> {
    let format = match text.as_bytes() {
        [_, _, _, _, b'-', _, _, b'-', _, _, b'T', ..] => "%Y-%m-%dT%H:%M:%S%.f",
        [_, _, _, _, b'-', _, _, b'-', _, _, b' ', ..] => "%Y-%m-%d %H:%M:%S%.f",
        _ => return None,
    };
    NaiveDateTime::parse_and_remainder(text, format).ok()
}

/// Returns the rest of `text` if it starts with a time of day, such as `21:40:15`.
fn after_time_of_day(text: &str) -> Option<&str> {
    let [_, _, b':', ..] = text.as_bytes() else { return None };
    NaiveTime::parse_and_remainder(text, "%H:%M:%S").ok().map(|(_, rest)| rest)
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
