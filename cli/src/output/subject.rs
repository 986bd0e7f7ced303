//! The line that identifies a report's scenario and lock.

use locklab_core::i18n::{Language, Text};
use locklab_core::tr;

use crate::output::terminal::BOLD;

/// Formats the line, without a trailing newline.
pub fn subject(title: &Text, scenario: &str, lock: &str, language: Language) -> String {
    let bold = |text: &str| format!("{BOLD}{text}{BOLD:#}");
    let line = tr!(
        "Scenario: {title} ({scenario}), lock: {lock}",
        "场景：{title}（{scenario}），锁：{lock}",
        title = bold(title.in_language(language)),
        scenario,
        lock = bold(lock)
    );
    line.in_language(language).to_owned()
}
