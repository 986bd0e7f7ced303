//! Recognizes Unix times among the numbers in a log, and formats times for a report.

use chrono::DateTime;
use locklab_history::time::{LocalTime, Span, Time};

use super::durations::{MICROS_PER_MILLI, MICROS_PER_SECOND};

/// A number is taken for a time only if it is within this distance of the log's current time.
const MAX_DISTANCE: Span = Span::from_secs(31 * 24 * 60 * 60);

/// Seconds, milliseconds, microseconds and nanoseconds, each in microseconds.
const UNITS: [f64; 4] = [MICROS_PER_SECOND as f64, MICROS_PER_MILLI as f64, 1.0, 0.001];

/// Returns the Unix time that a number stands for, if it is near `now` in some unit.
pub(super) fn as_time(number: &[u8], now: Time) -> Option<Time> {
    let number: f64 = str::from_utf8(number).ok()?.parse().ok()?;
    let mut readings = UNITS.into_iter().map(|unit| Time((number * unit) as u64));
    readings.find(|time| time.0.abs_diff(now.0) <= MAX_DISTANCE.0)
}

/// Returns the latest time among the numbers in a value such as `worker-1:1700000030`.
pub(super) fn time_within(value: &[u8], now: Time) -> Option<Time> {
    value.split(|byte| !byte.is_ascii_digit()).filter_map(|number| as_time(number, now)).max()
}

/// Converts a Unix time to the clock reading that the model of Redis takes.
pub(super) fn local(at: Time) -> LocalTime {
    LocalTime { wall: at.0.cast_signed(), monotonic: at.0.cast_signed() }
}

/// Formats a Unix time as `2023-11-14 22:13:20.250 UTC`.
pub(super) fn date_and_time(at: Time) -> String {
    format!("{} {} UTC", whole_second(at).date(), time_of_day(at))
}

/// Formats a Unix time as `22:13:20.250`, in UTC.
pub(super) fn time_of_day(at: Time) -> String {
    format!("{}.{:03}", whole_second(at).time(), at.0 % MICROS_PER_SECOND / MICROS_PER_MILLI)
}

fn whole_second(at: Time) -> chrono::NaiveDateTime {
    DateTime::from_timestamp((at.0 / MICROS_PER_SECOND).cast_signed(), 0).unwrap_or_default().naive_utc()
}
