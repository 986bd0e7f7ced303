//! What each argument of a lock's request means: in `SET order:7 9f86d081 NX PX 30000`, the key, the token and the TTL.
//!
//! Output is built from these meanings, so it never reveals a token or a stored value. The request's [`Hold`], which
//! is its sender's use of the lock, supplies the key, token and TTL to compare with.

use locklab_history::time::Span;
use locklab_history::wire::{Bytes, Command};

use super::durations::{MICROS_PER_MILLI, MICROS_PER_SECOND};
use super::hold::Hold;
use super::names::without_ids;
use super::request::{FIRST_SCRIPT_KEY_INDEX, KEY_COUNT_INDEX, NAME_INDEX, Request, SCRIPT_INDEX};
use super::syntax::{is_among, is_known};

/// The options of the commands that locks use.
const OPTIONS: [&str; 13] =
    ["NX", "XX", "EX", "PX", "EXAT", "PXAT", "GET", "KEEPTTL", "GT", "LT", "IFEQ", "IFNE", "PERSIST"];

/// Arguments that switch a part of a script on or off. Like its numbers, they are constants of the lock.
const BOOLEANS: [&str; 2] = ["true", "false"];

/// Stands for one or more arguments that a report does not show.
const HIDDEN: &str = "...";

/// How far a client's timestamp can be from the log's, and still be recognized.
const MAX_CLOCK_ERROR: Span = Span::from_secs(1);

/// The number of characters that a report shows of a script's digest or a function's name.
const SHOWN_SCRIPT_CHARS: usize = 8;

/// The meaning of an argument.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Argument {
    /// A command name, an option, a boolean or a number of keys.
    Word(String),
    /// The source or digest of a script, or the name of a function.
    Script,
    /// The lock's key.
    Key,
    /// The field or member that is the lock, as `job` in `HSETNX locks job token`.
    Member(Bytes),
    OtherKey(Bytes),
    /// The owner token.
    Token,
    /// The TTL or a time, with the placeholder that stands for it in a definition.
    Time {
        placeholder: &'static str,
        value: u64,
    },
    /// Any other integer.
    Number(i64),
    Unknown,
}

/// A placeholder of a lock definition, such as `{ttl_ms}`. A number matches it if `number * unit` is within `tolerance`
/// of `expected`. All three are in microseconds.
struct TimePlaceholder {
    name: &'static str,
    unit: u64,
    expected: u64,
    tolerance: u64,
}

/// Returns the meaning of each argument of one of the holder's requests.
pub(super) fn arguments(hold: &Hold, request: &Request) -> Vec<Argument> {
    (0..request.command.args().len()).map(|index| meaning(hold, request, index)).collect()
}

fn meaning(hold: &Hold, request: &Request, index: usize) -> Argument {
    let argument = &request.command.args()[index];
    let text = argument.to_string_lossy();
    let as_number = text.parse().map_or(Argument::Unknown, |number| number_meaning(number, hold, request));
    // Whether this argument is the TTL, even if it equals the token or the key.
    let is_expiry = match request.syntax() {
        Some(syntax) => syntax.expiry_index == Some(index),
        // A script has no known syntax. If its token and its TTL are equal, take the second of the two for the TTL.
        None => {
            let mut earlier_values = request.command.args()[..index].iter().skip(request.first_value_index());
            matches!(as_number, Argument::Time { .. }) && earlier_values.any(|value| value == argument)
        }
    };
    match index {
        NAME_INDEX => Argument::Word(text.to_ascii_uppercase()),
        SCRIPT_INDEX if request.is_script => Argument::Script,
        KEY_COUNT_INDEX if request.is_script => {
            let key_count = request.first_value_index().saturating_sub(FIRST_SCRIPT_KEY_INDEX);
            Argument::Word(key_count.to_string())
        }
        _ if is_expiry => as_number,
        _ if *argument == hold.entry().key => Argument::Key,
        _ if index < request.first_value_index() => Argument::OtherKey(argument.clone()),
        _ if hold.entry().member.as_ref() == Some(argument) => Argument::Member(argument.clone()),
        _ if *argument == hold.token => Argument::Token,
        _ if is_among(argument, &OPTIONS) || is_known(&text.to_ascii_uppercase()) => {
            Argument::Word(text.to_ascii_uppercase())
        }
        _ if request.is_script && is_among(argument, &BOOLEANS) => Argument::Word(text),
        _ => as_number,
    }
}

/// Recognizes the TTL, the end of the lease and the current time, in milliseconds or seconds.
fn number_meaning(number: i64, hold: &Hold, request: &Request) -> Argument {
    let Some(Span(ttl)) = hold.ttl else { return Argument::Number(number) };
    let now = request.at.0;
    let until = now.saturating_add(ttl);
    let error = MAX_CLOCK_ERROR.0;
    let placeholders = [
        TimePlaceholder { name: "ttl_ms", unit: MICROS_PER_MILLI, expected: ttl, tolerance: 0 },
        TimePlaceholder { name: "ttl_s", unit: MICROS_PER_SECOND, expected: ttl, tolerance: 0 },
        // The tolerance is at most half the TTL. Otherwise the current time could be taken for the end of the lease.
        TimePlaceholder { name: "until_ms", unit: MICROS_PER_MILLI, expected: until, tolerance: error.min(ttl / 2) },
        TimePlaceholder { name: "until_s", unit: MICROS_PER_SECOND, expected: until, tolerance: error },
        TimePlaceholder { name: "now_ms", unit: MICROS_PER_MILLI, expected: now, tolerance: error },
        TimePlaceholder { name: "now_s", unit: MICROS_PER_SECOND, expected: now, tolerance: error },
    ];
    let value = number.unsigned_abs();
    for TimePlaceholder { name, unit, expected, tolerance } in placeholders {
        if value.saturating_mul(unit).abs_diff(expected) <= tolerance {
            return Argument::Time { placeholder: name, value };
        }
    }
    Argument::Number(number)
}

/// Returns the arguments as a report may show them, with `token` in the place of the owner token.
pub(super) fn redacted(hold: &Hold, request: &Request, key: &str, token: &str) -> Vec<String> {
    let mut words = Vec::new();
    for argument in arguments(hold, request) {
        words.push(match argument {
            Argument::Word(word) => word,
            Argument::Member(member) => without_ids(&member.to_string_lossy()),
            Argument::Script if request.lacks_eval_line() => HIDDEN.to_owned(),
            Argument::Script => request.shape().chars().take(SHOWN_SCRIPT_CHARS).collect(),
            Argument::Key => key.to_owned(),
            Argument::Token => token.to_owned(),
            Argument::Time { value, .. } => value.to_string(),
            Argument::OtherKey(_) | Argument::Number(_) | Argument::Unknown => HIDDEN.to_owned(),
        });
    }
    words.dedup_by(|word, previous| word == HIDDEN && previous == HIDDEN);
    words
}

/// Returns a redacted request on one line, with the commands that its script ran.
pub(super) fn describe(hold: &Hold, request: &Request, key: &str, token: &str) -> String {
    let command = Command::new(redacted(hold, request, key, token));
    let inner = script_commands(hold, request);
    if inner.is_empty() { command.to_string() } else { format!("{command} ({inner})") }
}

/// Returns the names of the commands that a script ran on the lock's key, such as `GET, DEL`, or else nothing.
pub(super) fn script_commands(hold: &Hold, request: &Request) -> String {
    if !request.is_script {
        return String::new();
    }
    request.names_on(hold.entry()).join(", ")
}
