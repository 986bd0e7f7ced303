//! Formats timestamps as PostgreSQL does.

use std::fmt;

/// A UTC date and time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DateTime {
    year: i64,
    month: i64,
    day: i64,
    micros: i64,
}

const DAY: i64 = 86_400_000_000;

impl DateTime {
    /// Converts a Unix time in microseconds to a proleptic Gregorian date, using 400-year eras.
    pub(super) fn from_micros(micros: i64) -> DateTime {
        let days = micros.div_euclid(DAY) + 719_468;
        let era = days.div_euclid(146_097);
        let day_of_era = days.rem_euclid(146_097);
        let year_of_era = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
        let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
        let shifted = (5 * day_of_year + 2) / 153;
        let month = if shifted < 10 { shifted + 3 } else { shifted - 9 };
        DateTime {
            year: year_of_era + era * 400 + i64::from(month <= 2),
            month,
            day: day_of_year - (153 * shifted + 2) / 5 + 1,
            micros: micros.rem_euclid(DAY),
        }
    }
}

/// `2026-01-01 00:00:10.5+00`
impl fmt::Display for DateTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let DateTime { year, month, day, micros } = self;
        let seconds = micros / 1_000_000;
        let (hour, minute, second) = (seconds / 3_600, seconds / 60 % 60, seconds % 60);
        write!(f, "{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}")?;
        match micros % 1_000_000 {
            0 => {}
            fraction => f.write_str(format!(".{fraction:06}").trim_end_matches('0'))?,
        }
        f.write_str("+00")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_use_the_postgresql_format() {
        let at = |micros| DateTime::from_micros(20_454 * DAY + micros).to_string();
        assert_eq!(at(0), "2026-01-01 00:00:00+00");
        assert_eq!(at(10_500_000), "2026-01-01 00:00:10.5+00");
        assert_eq!(at(-1), "2025-12-31 23:59:59.999999+00");
        assert_eq!(at(59 * DAY), "2026-03-01 00:00:00+00");
        // 2028 is a leap year.
        assert_eq!(at((365 * 2 + 59) * DAY), "2028-02-29 00:00:00+00");
    }
}
