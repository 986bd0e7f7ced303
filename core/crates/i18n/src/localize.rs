//! Formats the arguments of messages: numbers and lists.

use std::sync::Arc;

use super::{Language, Text};
use crate::msg;
use crate::spacing::is_latin;

/// A value that can be interpolated into a localized message.
pub trait Localize {
    /// Formats the value in `language`.
    fn localize(&self, language: Language) -> String;

    /// Formats the value as the argument of a message. Unlike [`localize`](Self::localize), this may round it.
    fn in_message(&self, language: Language) -> String {
        self.localize(language)
    }
}

impl<T: Localize + ?Sized> Localize for &T {
    fn localize(&self, language: Language) -> String {
        (**self).localize(language)
    }

    fn in_message(&self, language: Language) -> String {
        (**self).in_message(language)
    }
}

impl<T: Localize + ?Sized> Localize for Arc<T> {
    fn localize(&self, language: Language) -> String {
        (**self).localize(language)
    }

    fn in_message(&self, language: Language) -> String {
        (**self).in_message(language)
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

/// Trims the spaces around `和` unless it is next to a Latin letter, a digit or code in backticks.
fn trim_conjunction<'a>(and: &'a str, leading: &[String], last: &str) -> &'a str {
    let before = leading.last().and_then(|word| word.chars().next_back());
    let and = if before.is_some_and(is_latin) { and } else { and.trim_start() };
    if last.starts_with(is_latin) { and } else { and.trim_end() }
}

#[cfg(test)]
mod tests {
    use super::*;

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
