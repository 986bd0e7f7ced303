//! The line that identifies a report's scenario and lock.

use locklab_core::i18n::{Language, Text};
use locklab_core::tr;

use crate::output::terminal::STRONG;

/// Formats the line, without a trailing newline.
pub fn subject(title: &Text, scenario: &str, lock: &str, language: Language) -> String {
    let strong = |words: &str| format!("{STRONG}{words}{STRONG:#}");
    let line = tr!(
        "Scenario: {title} ({scenario}), lock: {lock}",
        "场景：{title}（{scenario}），锁：{lock}",
        title = strong(title.in_language(language)),
        scenario,
        lock = strong(lock)
    );
    line.in_language(language).to_owned()
}
//@ strong bold, words text
