//! Terminal width, word wrapping and styles.
//!
//! Text is always rendered with ANSI styles. `anstream` strips them if the output is not a terminal, or if `NO_COLOR`
//! or `CLICOLOR=0` is set.

use anstyle::{AnsiColor, Style};
use locklab_core::view;
use textwrap::{Options, WordSplitter};

const WIDTH: usize = 100;

const NARROWEST: usize = 40;

/// Violations and errors.
pub const ALARM: Style = AnsiColor::Red.on_default().bold();
/// Results that need attention but do not show data corruption.
pub const WARNING: Style = AnsiColor::Yellow.on_default().bold();
/// Successful results.
pub const FINE: Style = AnsiColor::Green.on_default().bold();
/// Hints and notes.
pub const HINT: Style = AnsiColor::Cyan.on_default().bold();
/// Headings and emphasis.
pub const STRONG: Style = Style::new().bold();
/// Secondary details.
pub const FAINT: Style = Style::new().dimmed();

/// Client colors, assigned in rotation. They remain distinguishable with red-green color blindness.
const CLIENTS: [AnsiColor; 4] = [AnsiColor::Blue, AnsiColor::Yellow, AnsiColor::Magenta, AnsiColor::Cyan];

/// Returns the terminal width in columns (at least 40), or 100 if there is no terminal.
pub fn width() -> usize {
    terminal_size::terminal_size().map_or(WIDTH, |(width, _)| usize::from(width.0).max(NARROWEST))
}

/// Wraps text to the terminal width. Hyphenated ids such as `no-stale-write` are never split, so they can be copied.
pub fn wrapped(first: &str, rest: &str, words: &str) -> String {
    let options = Options::new(width()).initial_indent(first).subsequent_indent(rest);
    textwrap::fill(words, options.word_splitter(WordSplitter::NoHyphenation).break_words(false))
}

/// Returns the terminal style for a timeline fragment.
pub fn style(style: view::Style) -> Style {
    match style {
        view::Style::Plain => Style::new(),
        view::Style::Faint => FAINT,
        view::Style::Heading => STRONG,
        view::Style::Client(client) => CLIENTS[usize::from(client.0) % CLIENTS.len()].on_default(),
        view::Style::Fault => AnsiColor::Yellow.on_default().bold(),
        view::Style::Broken => ALARM,
        view::Style::Refused => FINE,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_not_broken_at_its_hyphens() {
        let names = "mutual-exclusion, no-foreign-release, ".repeat(20);
        let lines = wrapped("- ", "  ", &names);
        assert!(lines.lines().count() > 1);
        assert!(lines.split([',', ' ', '\n']).all(|name| !name.ends_with('-') || name == "-"), "{lines}");
    }
}
//@ WIDTH DEFAULT_WIDTH, NARROWEST MIN_WIDTH, ALARM ERROR, FINE SUCCESS, STRONG BOLD, FAINT DIM, CLIENTS CLIENT_COLORS, wrapped wrap, first prefix, rest indent, words text, a_name_is_not_broken_at_its_hyphens wrapping_does_not_split_at_hyphens
