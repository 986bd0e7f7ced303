//! Reads durations, in every form in which they are printed.

use std::str::FromStr;

use super::Span;
use super::unit::{DAY, Unit};

const MAX_MICROS: u64 = 100_000 * DAY.micros;

/// An error from parsing a [`Span`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SpanError {
    /// The input does not start with a number such as `10` or `1.5`.
    #[error("a duration must start with a number, as in 10s")]
    NoNumber,
    /// A unit is missing, unknown, or not smaller than the one before it.
    #[error("a duration must end with a unit: us, ms, s, m, h or d")]
    NoUnit,
    /// The value is not a whole number of microseconds.
    #[error("a duration must be a whole number of microseconds")]
    TooPrecise,
    /// The value exceeds 100,000 days.
    #[error("a duration must be at most 100000d")]
    TooLong,
}

/// Parses one or more numbers, each with a smaller unit than the last: `1.5s`, `1m30s`, `2 h 30 min`, `10 秒`.
impl FromStr for Span {
    type Err = SpanError;

    fn from_str(text: &str) -> Result<Span, SpanError> {
        let is_numeric = |letter: char| letter.is_ascii_digit() || letter == '.';
        let mut rest = text;
        let mut total = Span::ZERO;
        let mut previous_unit = u64::MAX;
        loop {
            let (number, after) = rest.split_at(rest.find(|letter| !is_numeric(letter)).unwrap_or(rest.len()));
            let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
            if whole.is_empty() || fraction.is_empty() || fraction.contains('.') {
                return Err(SpanError::NoNumber);
            }
            let (name, after) = after.split_at(after.find(is_numeric).unwrap_or(after.len()));
            let unit = Unit::find(name.trim()).filter(|unit| unit.micros < previous_unit).ok_or(SpanError::NoUnit)?;
            total += multiply(whole, fraction, unit)?;
            if total.0 > MAX_MICROS {
                return Err(SpanError::TooLong);
            }
            if after.is_empty() {
                return Ok(total);
            }
            (rest, previous_unit) = (after, unit.micros);
        }
    }
}

/// Returns `whole.fraction` times `unit`. Both parts are digits.
fn multiply(whole: &str, fraction: &str, unit: Unit) -> Result<Span, SpanError> {
    let fraction = fraction.trim_end_matches('0');
    // With fewer than 20 digits, `scaled` cannot overflow a `u128`.
    if fraction.len() >= 20 {
        return Err(SpanError::TooPrecise);
    }
    let scale = 10_u128.pow(fraction.len() as u32);
    let scaled = fraction.parse::<u128>().unwrap_or(0) * u128::from(unit.micros);
    if !scaled.is_multiple_of(scale) {
        return Err(SpanError::TooPrecise);
    }
    let whole = whole.parse::<u64>().ok().and_then(|whole| whole.checked_mul(unit.micros));
    Ok(Span(whole.ok_or(SpanError::TooLong)?) + Span((scaled / scale) as u64))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_can_be_spelled_out_spaced_and_combined() {
        for text in ["90s", "90 s", "1.5min", "1m30s", "1 min 30 s", "1 minute 30 seconds", "1 分钟 30 秒", "1分钟30秒"]
        {
            assert_eq!(text.parse(), Ok(Span::from_secs(90)), "{text}");
        }
    }

    #[test]
    fn invalid_input_is_rejected() {
        for (text, error) in [
            ("", SpanError::NoNumber),
            ("s", SpanError::NoNumber),
            ("-1s", SpanError::NoNumber),
            (".5s", SpanError::NoNumber),
            ("1.s", SpanError::NoNumber),
            ("1.2.3s", SpanError::NoNumber),
            ("10", SpanError::NoUnit),
            ("1m30", SpanError::NoUnit),
            ("1 000s", SpanError::NoUnit),
            ("1s 1s", SpanError::NoUnit),
            ("30s1m", SpanError::NoUnit),
            ("10 months", SpanError::NoUnit),
            ("0.5us", SpanError::TooPrecise),
            ("0.00000000000000000000000000000000000000001s", SpanError::TooPrecise),
            ("100001d", SpanError::TooLong),
            ("100000d1s", SpanError::TooLong),
            ("1000000000000000000000000000000000000000000000s", SpanError::TooLong),
        ] {
            assert_eq!(text.parse::<Span>(), Err(error), "{text}");
        }
    }
}
