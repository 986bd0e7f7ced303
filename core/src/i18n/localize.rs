//! Formats the arguments of messages: numbers, durations and lists.

use std::sync::Arc;

use super::{Language, Text};
use crate::time::{Span, Time};
use crate::{msg, tr};

/// A value that can be interpolated into a localized message.
pub trait Localize {
    /// Formats the value in `language`.
    fn localize(&self, language: Language) -> String;
}

impl<T: Localize + ?Sized> Localize for &T {
    fn localize(&self, language: Language) -> String {
        (**self).localize(language)
    }
}

impl<T: Localize + ?Sized> Localize for Arc<T> {
    fn localize(&self, language: Language) -> String {
        (**self).localize(language)
    }
}

impl Localize for str {
    fn localize(&self, _: Language) -> String {
        self.to_owned()
    }
}

impl Localize for String {
    fn localize(&self, _: Language) -> String {
        self.clone()
    }
}

impl Localize for Text {
    fn localize(&self, language: Language) -> String {
        self.in_language(language).to_owned()
    }
}

/// Formats with thousands separators: `1,234,567`.
impl Localize for u64 {
    fn localize(&self, _: Language) -> String {
        let digits = self.to_string();
        let mut grouped = String::new();
        for (index, digit) in digits.chars().enumerate() {
            if index > 0 && (digits.len() - index).is_multiple_of(3) {
                grouped.push(',');
            }
            grouped.push(digit);
        }
        grouped
    }
}

impl Localize for u32 {
    fn localize(&self, language: Language) -> String {
        u64::from(*self).localize(language)
    }
}

/// Formats for use in prose: `10 s`, `1.5 秒`.
impl Localize for Span {
    fn localize(&self, language: Language) -> String {
        let short = self.to_string();
        let split = short.find(|char: char| char.is_ascii_alphabetic()).unwrap_or(short.len());
        let (number, unit) = short.split_at(split);
        let unit = match unit {
            "h" => msg!("unit" => "h"),
            "m" => msg!("unit" => "min"),
            "s" => msg!("unit" => "s"),
            "ms" => msg!("unit" => "ms"),
            _ => msg!("unit" => "µs"),
        };
        format!("{number} {}", unit.in_language(language))
    }
}

/// A duration in compact form, for timelines and labels: `10s`, `10 秒`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Short(pub Span);

impl Localize for Short {
    fn localize(&self, language: Language) -> String {
        match language {
            Language::English => self.0.to_string(),
            Language::Chinese => self.0.localize(language),
        }
    }
}

/// Like [`Short`], but rounded to three significant digits, for a label that is read at a glance: `7s` for 6.999 s.
#[derive(Clone, Copy, Debug)]
pub struct Rounded(pub Span);

impl Rounded {
    /// Returns the duration that is shown.
    pub fn span(self) -> Span {
        let micros = self.0.micros();
        let unit = 10_u64.pow(micros.checked_ilog10().unwrap_or(0).saturating_sub(2));
        Span(micros.saturating_add(unit / 2) / unit * unit)
    }
}

impl Localize for Rounded {
    fn localize(&self, language: Language) -> String {
        Short(self.span()).localize(language)
    }
}

/// Formats as seconds since the start of the run: `10.001s`, `10.001 秒`.
impl Localize for Time {
    fn localize(&self, language: Language) -> String {
        tr!("{seconds}s", seconds = self.to_string().trim_end_matches('s')).localize(language)
    }
}

/// Formats as a list: `A, B and C`, `A、B 和 C`.
impl<T: Localize> Localize for [T] {
    fn localize(&self, language: Language) -> String {
        let comma = msg!("list" => ", ").in_language(language);
        let and = msg!("list" => " and ").in_language(language);
        match self {
            [] => String::new(),
            [one] => one.localize(language),
            [leading @ .., last] => {
                let leading: Vec<String> = leading.iter().map(|item| item.localize(language)).collect();
                let and = if language == Language::Chinese {
                    trim_conjunction(and, &leading, &last.localize(language))
                } else {
                    and
                };
                format!("{}{and}{}", leading.join(comma), last.localize(language))
            }
        }
    }
}

impl<T: Localize> Localize for Vec<T> {
    fn localize(&self, language: Language) -> String {
        self.as_slice().localize(language)
    }
}

/// Trims the spaces around `和` unless it is next to a Latin letter or a digit.
fn trim_conjunction<'a>(and: &'a str, leading: &[String], last: &str) -> &'a str {
    let is_latin = |char: Option<char>| char.is_some_and(|char| char.is_ascii_alphanumeric());
    let before = leading.last().and_then(|word| word.chars().next_back());
    if is_latin(before) || is_latin(last.chars().next()) { and } else { and.trim() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_are_localized() {
        assert_eq!(Span(1_500_000).localize(Language::Chinese), "1.5 秒");
        assert_eq!(Span::from_secs(120).localize(Language::English), "2 min");
        assert_eq!(Time(10_001_000).localize(Language::Chinese), "10.001 秒");
    }

    #[test]
    fn list_separators_are_localized() {
        let names = ["A", "B", "C"];
        assert_eq!(names[..2].localize(Language::English), "A and B");
        assert_eq!(names[..].localize(Language::English), "A, B and C");
        assert_eq!(names[..].localize(Language::Chinese), "A、B 和 C");
        assert_eq!(["读", "写"][..].localize(Language::Chinese), "读和写");
    }

    #[test]
    fn large_numbers_are_grouped() {
        assert_eq!(1_234_567_u64.localize(Language::English), "1,234,567");
        assert_eq!(12_u32.localize(Language::Chinese), "12");
    }
}
