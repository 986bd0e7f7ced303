//! Formats timestamps as PostgreSQL does.

use chrono::{DateTime, Datelike, Utc};

/// Formats a Unix time in microseconds, as in `2026-01-01 00:00:10.5+00`. Saturates at about 262,000 years.
pub(super) fn format_timestamp(micros: i64) -> String {
    let limit = if micros < 0 { DateTime::<Utc>::MIN_UTC } else { DateTime::<Utc>::MAX_UTC };
    let at = DateTime::from_timestamp_micros(micros).unwrap_or(limit);
    // chrono pads a fraction to milliseconds or microseconds, and PostgreSQL does not.
    let time = at.time().to_string();
    let time = if time.contains('.') { time.trim_end_matches('0') } else { &time };
    format!("{:04}-{:02}-{:02} {time}+00", at.year(), at.month(), at.day())
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: i64 = 86_400_000_000;

    #[test]
    fn timestamps_use_the_postgresql_format() {
        let at = |micros| format_timestamp(20_454 * DAY + micros);
        assert_eq!(at(0), "2026-01-01 00:00:00+00");
        assert_eq!(at(10_500_000), "2026-01-01 00:00:10.5+00");
        assert_eq!(at(-1), "2025-12-31 23:59:59.999999+00");
        assert_eq!(at(59 * DAY), "2026-03-01 00:00:00+00");
        // 2028 is a leap year.
        assert_eq!(at((365 * 2 + 59) * DAY), "2028-02-29 00:00:00+00");
    }
}
