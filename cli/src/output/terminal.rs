//! Where the words go: how wide it is, and in which colours.
//!
//! Text is always written with its colours; `anstream` takes them out again where nobody would see them (no terminal, `NO_COLOR`, `CLICOLOR=0`).

use anstyle::{AnsiColor, Style};
use locklab_core::view;
use textwrap::{Options, WordSplitter};

/// The width of a report that no terminal shows.
const WIDTH: usize = 100;

/// The narrowest report.
const NARROWEST: usize = 40;

/// Something broke, or is wrong.
pub const ALARM: Style = AnsiColor::Red.on_default().bold();
/// Something is fine.
pub const FINE: Style = AnsiColor::Green.on_default().bold();
/// What to do.
pub const HINT: Style = AnsiColor::Cyan.on_default().bold();
/// A heading.
pub const STRONG: Style = Style::new().bold();
/// What is there for orientation.
pub const FAINT: Style = Style::new().dimmed();

/// The clients' colours, in turn: all told apart by people who do not see red and green apart.
const CLIENTS: [AnsiColor; 4] = [AnsiColor::Blue, AnsiColor::Yellow, AnsiColor::Magenta, AnsiColor::Cyan];

/// The width of the terminal on the standard output, else 100 columns.
pub fn width() -> usize {
    terminal_size::terminal_size().map_or(WIDTH, |(width, _)| usize::from(width.0).max(NARROWEST))
}

/// Words in lines that fit, the first behind `first`, the others behind `rest`. A name such as `no-stale-write` is looked for and copied: it stays whole.
pub fn wrapped(first: &str, rest: &str, words: &str) -> String {
    let options = Options::new(width()).initial_indent(first).subsequent_indent(rest);
    textwrap::fill(words, options.word_splitter(WordSplitter::NoHyphenation).break_words(false))
}

/// The colours of a piece of a timeline.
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
