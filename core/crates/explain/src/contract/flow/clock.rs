//! The influence of a client's clock on a lease.

use locklab_history::Machine;
use locklab_history::time::{EPOCH, Span};
use locklab_i18n::tr;

use super::preceding::preceding_calls;
use crate::CauseKind;
use crate::finding::TracedCause;
use crate::tolerance::{TIMESTAMP_SLACK, TIMESTAMP_TTLS, is_most_of};
use crate::trace::{Call, Trace};

/// The units that a Unix time can have, in nanoseconds: seconds, milliseconds, microseconds, 100 ns ticks, nanoseconds.
const UNITS: [i128; 5] = [1_000_000_000, 1_000_000, 1_000, 100, 1];

/// The average length of a month, in seconds.
const MONTH: i128 = 2_629_746;

/// Returns how far the clock of `call`'s sender was ahead of `other`'s, in microseconds, if its attempt sent or read a
/// timestamp. Otherwise that clock cannot have mattered, and the result is zero.
pub fn clock_skew(trace: &Trace, call: Call, other: Machine) -> i64 {
    let own_offset = trace.clock_offset(Machine::Client(call.client), call.sent);
    let skew = own_offset.saturating_sub(trace.clock_offset(other, call.sent));
    let uses_clock = || preceding_calls(trace, call).iter().chain([&call]).any(|call| carries_timestamp(trace, call));
    if skew != 0 && uses_clock() { skew } else { 0 }
}

/// Finds that the sender's clock accounts for most of `error`, the microseconds by which a lease was too long.
///
/// `error` is negative if the lease was too short.
pub fn expiry_by_client_clock<'a>(trace: &Trace<'a>, call: Call<'a>, error: i64) -> Option<TracedCause<'a>> {
    let skew = clock_skew(trace, call, Machine::Node(call.node));
    let distance = Span(skew.unsigned_abs());
    if !is_most_of(distance, Span(error.unsigned_abs())) {
        return None;
    }
    let name = trace.name(call.client);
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

fn carries_timestamp(trace: &Trace, call: &Call) -> bool {
    let reply = call.reply.map(ToString::to_string).unwrap_or_default();
    !trace.is_on_side_key(call) && has_timestamp(trace, call, &format!("{} {reply}", call.command))
}

/// Returns whether a text has a Unix time or a date that is close to the clock of the client that sent `call`.
pub fn has_timestamp(trace: &Trace, call: &Call, text: &str) -> bool {
    let offset = trace.clock_offset(Machine::Client(call.client), call.sent).unsigned_abs();
    let elapsed = trace.time(call.sent).0;
    // How far from the start of the run a timestamp can be, in microseconds.
    let max_distance =
        [elapsed, offset, trace.ttl().0.saturating_mul(TIMESTAMP_TTLS), TIMESTAMP_SLACK.0].map(u128::from).iter().sum();
    let numbers: Vec<i128> = text
        .split(|char: char| !char.is_ascii_digit())
        .filter_map(|digits| digits.parse::<u64>().ok())
        .map(i128::from)
        .collect();
    let as_unix_times = numbers.iter().flat_map(|number| UNITS.map(|unit| number * unit / 1_000));
    let as_dates = numbers.windows(3).filter_map(date_to_unix_micros);
    // Even in a run on the wall clock, a modelled client can count from the simulator's `EPOCH`.
    let epochs = [EPOCH, trace.header.epoch.unwrap_or(EPOCH)];
    let mut times = as_unix_times.chain(as_dates);
    times.any(|time| epochs.iter().any(|epoch| time.abs_diff(i128::from(*epoch)) <= max_distance))
}

/// Converts a year, a month and a day to a Unix time in microseconds, to within three days.
fn date_to_unix_micros(numbers: &[i128]) -> Option<i128> {
    let [year, month @ 1..=12, day @ 1..=31] = *numbers else { return None };
    let months = (year - 1970) * 12 + month - 1;
    let seconds = months * MONTH + (day - 1) * 86_400;
    Some(seconds * 1_000_000)
}
