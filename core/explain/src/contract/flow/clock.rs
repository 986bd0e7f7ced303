//! The influence of a client's clock on a lease.

use locklab_history::Machine;
use locklab_history::time::Span;
use locklab_i18n::tr;

use super::preceding::attempt;
use crate::CauseKind;
use crate::finding::Finding;
use crate::trace::{Call, Trace};

/// A Unix time has had at least this many digits since 2001.
const MIN_UNIX_TIME_DIGITS: usize = 10;

/// Returns how far the clock of `call`'s sender was ahead of `other`'s, in microseconds, if its attempt sent or read a
/// timestamp. Otherwise that clock cannot have mattered, and the result is zero.
pub fn clock_skew(trace: &Trace, call: Call, other: Machine) -> i64 {
    if !attempt(trace, call).iter().chain([&call]).any(carries_timestamp) {
        return 0;
    }
    let own_offset = trace.clock_offset(Machine::Client(call.client), call.sent);
    own_offset.saturating_sub(trace.clock_offset(other, call.sent))
}

/// Finds that the sender's clock accounts for at least half of `error`, the microseconds by which a lease was too long.
///
/// `error` is negative if the lease was too short.
pub fn expiry_by_client_clock<'a>(trace: &Trace<'a>, call: Call<'a>, error: i64) -> Option<Finding<'a>> {
    let skew = clock_skew(trace, call, Machine::Node(call.node));
    let half_of_error = error.unsigned_abs() / 2;
    if skew == 0 || skew.unsigned_abs() < half_of_error {
        return None;
    }
    let name = trace.name(call.client);
    let distance = Span(skew.unsigned_abs());
    let claim = if skew.signum() == error.signum() {
        tr!(
            "{name} computed the expiry from its own clock, which was {skew} {direction} the server's, \
             so its lease was too {length}.",
            name,
            skew = distance,
            direction = if skew < 0 { tr!("behind") } else { tr!("ahead of") },
            length = if skew < 0 { tr!("short") } else { tr!("long") }
        )
    } else {
        tr!(
            "{name}'s lease was dated by the server's clock but is judged by the clients' clocks, \
             which were {distance} apart.",
            name,
            distance
        )
    };
    Some(CauseKind::ClientClock.at_call(call, claim))
}

fn carries_timestamp(call: &Call) -> bool {
    has_timestamp(&call.command.to_string()) || call.reply.is_some_and(|reply| has_timestamp(&reply.to_string()))
}

/// Returns whether a text contains a date or a Unix time.
pub fn has_timestamp(text: &str) -> bool {
    let mut words = text.split(|char: char| !char.is_ascii_alphanumeric() && char != '-');
    words.any(|word| is_date(word) || has_unix_time(word))
}

/// Returns whether a word has eight digits and two hyphens, like `2024-01-31`.
fn is_date(word: &str) -> bool {
    let digits = word.bytes().filter(u8::is_ascii_digit).count();
    digits == 8 && word.len() == 10 && word.matches('-').count() == 2
}

/// Returns whether a part of a hyphenated word is a Unix time. The word may end with the unit `s`.
fn has_unix_time(word: &str) -> bool {
    let mut parts = word.trim_end_matches('s').split('-');
    parts.any(|part| part.len() >= MIN_UNIX_TIME_DIGITS && part.bytes().all(|byte| byte.is_ascii_digit()))
}
