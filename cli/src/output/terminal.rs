//! Terminal width, word wrapping and styles.
//!
//! Text is always rendered with ANSI styles. `anstream` strips them if the output is not a terminal, or if `NO_COLOR`
//! or `CLICOLOR=0` is set.

use anstyle::{AnsiColor, Style};
use locklab_core::view;
use textwrap::{Options, WordSplitter};

const DEFAULT_WIDTH: usize = 100;

const MIN_WIDTH: usize = 40;

/// Violations and errors.
pub const ERROR: Style = AnsiColor::Red.on_default().bold();
/// Results that need attention but do not show data corruption.
pub const WARNING: Style = AnsiColor::Yellow.on_default().bold();
/// Successful results.
pub const SUCCESS: Style = AnsiColor::Green.on_default().bold();
/// Hints and notes.
pub const HINT: Style = AnsiColor::Cyan.on_default().bold();
/// Headings and emphasis.
pub const BOLD: Style = Style::new().bold();
/// Secondary details.
pub const DIM: Style = Style::new().dimmed();

/// Client colors, assigned in rotation. They remain distinguishable with red-green color blindness.
const CLIENT_COLORS: [AnsiColor; 4] = [AnsiColor::Blue, AnsiColor::Yellow, AnsiColor::Magenta, AnsiColor::Cyan];

/// Returns the terminal width in columns (at least 40), or 100 if there is no terminal.
pub fn width() -> usize {
    terminal_size::terminal_size().map_or(DEFAULT_WIDTH, |(width, _)| usize::from(width.0).max(MIN_WIDTH))
}

/// Wraps text to the terminal width. Hyphenated ids such as `no-stale-write` are never split, so they can be copied.
pub fn wrap(prefix: &str, indent: &str, text: &str) -> String {
    let options = Options::new(width()).initial_indent(prefix).subsequent_indent(indent);
    textwrap::fill(text, options.word_splitter(WordSplitter::NoHyphenation).break_words(false))
}

/// Returns the terminal style for a timeline fragment.
pub fn style(style: view::Style) -> Style {
    match style {
        view::Style::Plain => Style::new(),
        view::Style::Faint => DIM,
        view::Style::Heading => BOLD,
        view::Style::Client(client) => CLIENT_COLORS[usize::from(client.0) % CLIENT_COLORS.len()].on_default(),
        view::Style::Fault => AnsiColor::Yellow.on_default().bold(),
        view::Style::Violation => ERROR,
        view::Style::Rejected => SUCCESS,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrapping_does_not_split_at_hyphens() {
        let names = "mutual-exclusion, no-foreign-release, ".repeat(20);
        let lines = wrap("- ", "  ", &names);
        assert!(lines.lines().count() > 1);
        assert!(lines.split([',', ' ', '\n']).all(|name| !name.ends_with('-') || name == "-"), "{lines}");
    }
}
