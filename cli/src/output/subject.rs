//! What a report is about, in one line: a scenario, and the lock that it is played with.

use locklab_core::i18n::{Language, Text};
use locklab_core::tr;

use crate::output::terminal::STRONG;

/// The line, without its end.
pub fn subject(title: &Text, scenario: &str, lock: &str, language: Language) -> String {
    let strong = |words: &str| format!("{STRONG}{words}{STRONG:#}");
    let line = tr!(
        "{title} ({scenario}) with the lock {lock}",
        "{title}（{scenario}），使用锁 {lock}",
        title = strong(title.in_language(language)),
        scenario,
        lock = strong(lock)
    );
    line.in_language(language).to_owned()
}
