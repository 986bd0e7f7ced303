//! Recognizes a crash in what an action printed. That can only prevent a pass, and never reports a race.

use std::ops::Range;

use crate::trace::Answer;
use crate::words::words;

/// The exit codes with which a shell reports a signal.
const SIGNAL_CODES: Range<i32> = 128..160;
/// The reason phrase of status 500 (RFC 9110), and what HTTP clients say of a connection that ends without an answer.
const PHRASES: [&str; 5] =
    ["internal server error", "empty reply", "connection reset", "without response", "socket hang up"];
/// A number after one of these words is a status.
const STATUS_WORDS: [&str; 4] = ["status", "code", "error", "http"];

impl Answer {
    /// Returns whether the action ended with a signal, status 500, a lost connection or an uncaught exception.
    pub(crate) fn is_crash(&self) -> bool {
        SIGNAL_CODES.contains(&self.status) || self.crash_line().is_some()
    }

    /// Returns the last line of the output that shows a crash.
    pub(crate) fn crash_line(&self) -> Option<&str> {
        // HTTP clients also raise an exception for a refusal.
        let is_refusal = self.output.lines().flat_map(statuses).any(|status| matches!(status, 400..500 | 503));
        self.output.lines().rfind(|line| {
            statuses(line).contains(&500)
                || PHRASES.iter().any(|phrase| line.to_ascii_lowercase().contains(phrase))
                || (self.is_failure() && !is_refusal && words(line).into_iter().any(names_exception))
        })
    }
}

/// Returns the numbers that may be an HTTP status: those that are called one, or that start or end the line.
fn statuses(line: &str) -> Vec<u16> {
    let line = line.to_ascii_lowercase();
    let words = words(&line);
    let named =
        words.windows(2).filter(|pair| STATUS_WORDS.iter().any(|word| pair[0].contains(word))).map(|pair| pair[1]);
    let last = line.rsplit([' ', '}', ']', '>']).next();
    named.chain(words.first().copied()).chain(last).flat_map(str::parse).collect()
}

fn names_exception(word: &str) -> bool {
    word.ends_with("Exception")
        || (word.ends_with("Error") && word != "Error")
        || ["Traceback", "panic", "panicked"].contains(&word)
}
