//! Redis-compatible number parsing and formatting.

use super::version::{Feature, Version};

/// Parses an integer as strictly as Redis: no leading zeros, whitespace or plus sign.
pub(super) fn parse_integer(arg: &[u8]) -> Option<i64> {
    let (negative, digits) = match arg {
        [b'-', digits @ ..] => (true, digits),
        digits => (false, digits),
    };
    match digits {
        [b'0'] if !negative => return Some(0),
        [b'1'..=b'9', ..] if digits.len() <= 19 => {}
        _ => return None,
    }
    let mut value: i64 = 0;
    for &digit in digits {
        if !digit.is_ascii_digit() {
            return None;
        }
        // Accumulate negatively, because `i64::MIN` has no positive counterpart.
        value = value.checked_mul(10)?.checked_sub(i64::from(digit - b'0'))?;
    }
    if negative { Some(value) } else { value.checked_neg() }
}

/// Parses a double like `strtod`, but rejects NaN, whitespace and trailing characters.
pub(super) fn parse_double(arg: &[u8]) -> Option<f64> {
    let text = std::str::from_utf8(arg).ok()?;
    let value: f64 = text.parse().ok()?;
    (!value.is_nan()).then_some(value)
}

/// Formats a double as Redis 7.0 formats scores (C's `%.17g`).
pub(super) fn format_double(value: f64) -> String {
    if value.is_infinite() {
        return if value > 0.0 { "inf" } else { "-inf" }.into();
    }
    format_general(value, 17)
}

/// Formats a score or a script's numeric argument as a server of this version does.
pub(super) fn format_for(version: Version, value: f64) -> String {
    if value.is_nan() {
        if value.is_sign_negative() { "-nan" } else { "nan" }.into()
    } else if version.has(Feature::ShortestFloats) && value.is_finite() {
        format_shortest(value)
    } else {
        format_double(value)
    }
}

/// Formats a finite double with the fewest digits, choosing the notation as the fpconv library does.
fn format_shortest(value: f64) -> String {
    // Redis prints whole numbers as integers. Zero is excluded because the cast would lose the sign of -0.
    if value.fract() == 0.0 && value != 0.0 && value.abs() <= (i64::MAX / 2) as f64 {
        return (value as i64).to_string();
    }
    let scientific = format!("{value:e}");
    let (mantissa, exponent) = split_exponent(&scientific);
    // The zeros between the digits and the decimal point in plain notation. Negative if there is a fraction.
    let trailing_zeros = exponent + 1 - mantissa.bytes().filter(u8::is_ascii_digit).count() as i32;
    // These are fpconv's thresholds for omitting the exponent.
    let is_plain = (-6..=7).contains(&trailing_zeros) || exponent.abs() < 4;
    if is_plain { value.to_string() } else { format!("{mantissa}e{exponent:+}") }
}

fn split_exponent(scientific: &str) -> (&str, i32) {
    let (mantissa, exponent) = scientific.split_once('e').expect("scientific form has an exponent");
    (mantissa, exponent.parse().expect("the exponent is a number"))
}

/// Formats a double like C's `%.{digits}g`.
pub(super) fn format_general(value: f64, digits: usize) -> String {
    if value == 0.0 {
        return if value.is_sign_negative() { "-0" } else { "0" }.into();
    }
    let scientific = format!("{value:.*e}", digits - 1);
    let (mantissa, exponent) = split_exponent(&scientific);
    if exponent < -4 || exponent >= digits as i32 {
        let sign = if exponent < 0 { '-' } else { '+' };
        return format!("{}e{sign}{:02}", trim_zeros(mantissa), exponent.abs());
    }
    let places = (digits as i32 - 1 - exponent).max(0) as usize;
    trim_zeros(&format!("{value:.places$}")).to_string()
}

fn trim_zeros(text: &str) -> &str {
    if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.') } else { text }
}

/// Returns whether the argument parses as an infinite float.
pub(super) fn is_infinite(arg: &[u8]) -> bool {
    parse_double(arg).is_some_and(f64::is_infinite)
}

/// A fixed-point number with 17 decimal places, for INCRBYFLOAT.
///
/// Redis adds 80-bit x86 floats and prints 17 places. That matches decimal addition for up to 18 significant digits;
/// longer numbers differ in the last digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Decimal(i128);

impl Decimal {
    const PLACES: u32 = 17;
    const ONE: i128 = 10_i128.pow(Self::PLACES);

    /// Parses a number with an optional fraction and exponent. Returns `None` if it is invalid or above about 10^20.
    pub(super) fn parse(arg: &[u8]) -> Option<Decimal> {
        let text = std::str::from_utf8(arg).ok()?;
        let (number, exponent) = match text.split_once(['e', 'E']) {
            Some((number, exponent)) => (number, i32::from(exponent.parse::<i16>().ok()?)),
            None => (text, 0),
        };
        let (negative, number) = match number.strip_prefix('-') {
            Some(rest) => (true, rest),
            None => (false, number.strip_prefix('+').unwrap_or(number)),
        };
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        if whole.len() + fraction.len() == 0 {
            return None;
        }
        let mut value: i128 = 0;
        // The power of ten that turns the digits, read as an integer, into units of 10^-17.
        let mut shift = Self::PLACES as i32 + exponent;
        for digit in whole.bytes().chain(fraction.bytes()) {
            if !digit.is_ascii_digit() {
                return None;
            }
            value = value.checked_mul(10)?.checked_add(i128::from(digit - b'0'))?;
        }
        shift -= fraction.len() as i32;
        let scale = 10_i128.checked_pow(shift.unsigned_abs());
        value = match (shift >= 0, scale) {
            _ if value == 0 => 0,
            (true, Some(scale)) => value.checked_mul(scale)?,
            (false, Some(scale)) => value / scale,
            // The power of ten overflows, so the number is too large, or so small that it becomes 0.
            (true, None) => return None,
            (false, None) => 0,
        };
        Some(Decimal(if negative { -value } else { value }))
    }

    /// Returns the sum, or `None` on overflow.
    pub(super) fn checked_add(self, other: Decimal) -> Option<Decimal> {
        self.0.checked_add(other.0).map(Decimal)
    }
}

impl std::fmt::Display for Decimal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let sign = if self.0 < 0 { "-" } else { "" };
        let value = self.0.unsigned_abs();
        let (whole, fraction) = (value / Self::ONE as u128, value % Self::ONE as u128);
        if fraction == 0 {
            return write!(f, "{sign}{whole}");
        }
        let fraction = format!("{fraction:0places$}", places = Self::PLACES as usize);
        write!(f, "{sign}{whole}.{}", fraction.trim_end_matches('0'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn integer_parsing_is_as_strict_as_redis() {
        for (arg, value) in [
            ("0", Some(0)),
            ("-1", Some(-1)),
            ("9223372036854775807", Some(i64::MAX)),
            ("-9223372036854775808", Some(i64::MIN)),
            ("9223372036854775808", None),
            ("-0", None),
            ("01", None),
            ("+1", None),
            (" 1", None),
            ("1.5", None),
            ("", None),
            ("-", None),
        ] {
            assert_eq!(parse_integer(arg.as_bytes()), value, "{arg}");
        }
    }

    #[test]
    fn a_decimal_with_a_huge_exponent_is_invalid() {
        assert!(Decimal::parse(b"1e2147483647").is_none());
        assert!(Decimal::parse(b"0.1e-2147483648").is_none());
    }

    #[test]
    fn scores_print_with_seventeen_digits() {
        for (value, text) in [
            (0.1, "0.10000000000000001"),
            (8.5, "8.5"),
            (f64::MAX, "1.7976931348623157e+308"),
            (1_700_000_000_123.0, "1700000000123"),
            (-0.0, "-0"),
            (1e-7, "9.9999999999999995e-08"),
            (f64::NEG_INFINITY, "-inf"),
        ] {
            assert_eq!(format_double(value), text);
        }
    }

    #[test]
    fn decimals_add_without_rounding() {
        let sum = |a: &str, b: &str| {
            Decimal::parse(a.as_bytes())
                .unwrap()
                .checked_add(Decimal::parse(b.as_bytes()).unwrap())
                .unwrap()
                .to_string()
        };
        assert_eq!(sum("0.1", "0.2"), "0.3");
        assert_eq!(sum("8", "0.5"), "8.5");
        assert_eq!(sum("-1.5", "1"), "-0.5");
        assert_eq!(sum("5.0e3", "2.0e2"), "5200");
        assert_eq!(Decimal::parse(b"1.x"), None);
    }
}
