//! A builder for styled, word-wrapped terminal text.

use locklab_core::api::CheckedRun;
use locklab_core::i18n::{Language, Text};
use locklab_core::view::{self, Highlight};
use unicode_width::UnicodeWidthStr;

use super::terminal::{self, BOLD};

/// Terminal text in one language.
pub struct Document {
    language: Language,
    text: String,
}

impl Document {
    /// Creates an empty document.
    pub fn new(language: Language) -> Document {
        Document { language, text: String::new() }
    }

    /// Returns `text` in the document's language.
    pub fn localize<'a>(&self, text: &'a Text) -> &'a str {
        text.in_language(self.language)
    }

    /// Appends a line without wrapping it.
    pub fn line(&mut self, line: &str) {
        self.text.push_str(line);
        self.text.push('\n');
    }

    /// Appends a heading, separated from any previous text by a blank line.
    pub fn heading(&mut self, heading: &Text) {
        if !self.text.is_empty() {
            self.line("");
        }
        self.line(&format!("{BOLD}{}{BOLD:#}", self.localize(heading)));
    }

    /// Appends a wrapped paragraph, unless it is empty.
    pub fn paragraph(&mut self, text: &Text) {
        self.item("", text);
    }

    /// Appends a paragraph with a hanging indent after `prefix`, which may be styled. Skips empty text.
    pub fn item(&mut self, prefix: &str, text: &Text) {
        let text = self.localize(text);
        if !text.is_empty() {
            let indent = " ".repeat(anstream::adapter::strip_str(prefix).to_string().width());
            self.line(&terminal::wrap(prefix, &indent, text));
        }
    }

    /// Appends an indented code block.
    pub fn code(&mut self, code: &str) {
        for line in code.trim_end().lines() {
            self.line(format!("    {line}").trim_end());
        }
    }

    /// Appends the timeline of a run.
    pub fn timeline(&mut self, run: &CheckedRun) {
        self.scene(&view::scene(&run.history, Highlight::from_report(&run.report, &run.history.header)));
    }

    /// Appends a scene as a timeline.
    pub fn scene(&mut self, scene: &view::Scene) {
        for line in view::timeline(scene, self.language, terminal::width()).lines {
            for fragment in line.fragments {
                let style = terminal::style(fragment.style);
                self.text.push_str(&format!("{style}{}{style:#}", fragment.text));
            }
            self.line("");
        }
    }

    /// Returns the text, including ANSI styles.
    pub fn finish(self) -> String {
        self.text
    }
}

/// Pads `text` to `width` terminal columns. Unlike `format!`, this accounts for double-width characters.
pub fn pad(text: &str, width: usize) -> String {
    format!("{text}{}", " ".repeat(width.saturating_sub(text.width())))
}
