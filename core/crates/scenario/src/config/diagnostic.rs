//! Collects and renders diagnostics for configuration files.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;

use annotate_snippets::{AnnotationKind, Level, Origin, Renderer, Snippet};
use locklab_i18n::{Language, Text, did_you_mean, msg, nearest, sort_by_similarity, tr};
use locklab_locks::LookAlike;
use serde::{Deserialize, Serialize};
use unicode_width::UnicodeWidthChar;

use super::problem::Problem;

/// An error at one location in a file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diagnostic {
    /// The line number, starting at 1.
    pub line: usize,
    /// The column in characters, starting at 1.
    pub column: usize,
    /// The length of the erroneous text in characters, at least 1.
    pub length: usize,
    /// The source line, truncated to 1,000 characters.
    pub excerpt: String,
    /// The byte range of the erroneous text in `excerpt`.
    pub highlight: Range<usize>,
    /// The error message.
    pub message: Text,
    /// A description of the valid values.
    pub allowed: Option<Text>,
    /// A suggested fix.
    pub hint: Option<Text>,
    /// The names that are valid at this location, for editor completion.
    pub names: Vec<String>,
    /// Whether it reports a missing key, which may only be misspelled.
    #[serde(skip)]
    pub(crate) is_omission: bool,
}

/// The errors in a file, in source order. Never empty.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileErrors {
    /// The file name, as given by the user.
    pub name: String,
    /// The first 50 errors.
    pub diagnostics: Vec<Diagnostic>,
    /// The number of further errors.
    pub omitted: usize,
}

impl FileErrors {
    /// Returns the error to show where there is room for only one: `wrok` is unknown, and not `work` is missing.
    pub fn main(&self) -> &Diagnostic {
        self.diagnostics.iter().min_by_key(|diagnostic| diagnostic.is_omission).expect("there is an error")
    }

    /// Renders the errors in the style of rustc, without color or a trailing newline.
    pub fn render(&self, language: Language) -> String {
        self.render_with(&Renderer::plain(), language)
    }

    /// Renders the errors with ANSI colors.
    pub fn render_styled(&self, language: Language) -> String {
        self.render_with(&Renderer::styled(), language)
    }

    fn render_with(&self, renderer: &Renderer, language: Language) -> String {
        let mut blocks: Vec<String> =
            self.diagnostics.iter().map(|diagnostic| diagnostic.render(renderer, &self.name, language)).collect();
        if self.omitted > 0 {
            let note = tr!("... and {count} more", count = self.omitted.to_string());
            blocks.push(note.in_language(language).to_owned());
        }
        blocks.join("\n\n")
    }
}

impl fmt::Display for FileErrors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.render(Language::English))
    }
}

impl std::error::Error for FileErrors {}

impl Diagnostic {
    fn render(&self, renderer: &Renderer, path: &str, language: Language) -> String {
        let [error, allowed, hint] =
            [msg!("error"), msg!("allowed"), msg!("hint")].map(|label| label.in_language(language));
        let notes = [(hint, &self.hint), (allowed, &self.allowed)].into_iter().filter_map(|(label, text)| {
            Some(Level::HELP.with_name(label).message(text.as_ref()?.in_language(language)))
        });
        let snippet = Snippet::source(&self.excerpt)
            .path(path)
            .line_start(self.line)
            .annotation(AnnotationKind::Primary.span(self.highlight.clone()));
        let title = Level::ERROR.with_name(error).primary_title(self.message.in_language(language));
        // If the error lies beyond the end of the truncated excerpt, show only its position.
        let report = if self.column <= MAX_EXCERPT_CHARS {
            title.element(snippet)
        } else {
            title.element(Origin::path(path).line(self.line).char_column(self.column))
        };
        renderer.render(&[report.elements(notes)])
    }
}

/// Collects the diagnostics for one file.
#[derive(Debug)]
pub struct Diagnostics<'t> {
    text: &'t str,
    entries: Vec<(Range<usize>, Diagnostic)>,
    omitted: usize,
    /// A scratch value that `add` returns for duplicate and excess diagnostics.
    discarded: Diagnostic,
}

const MAX_DIAGNOSTICS: usize = 50;

/// The maximum length of an excerpt in characters. Without it, hostile input could print a megabyte-long line.
const MAX_EXCERPT_CHARS: usize = 1_000;

impl<'t> Diagnostics<'t> {
    /// Creates an empty collector for the source `text`.
    pub fn new(text: &'t str) -> Diagnostics<'t> {
        Diagnostics { text, entries: Vec::new(), omitted: 0, discarded: Diagnostic::default() }
    }

    /// Returns the source text.
    pub fn text(&self) -> &'t str {
        self.text
    }

    /// Adds an error at a byte range, and returns it so that the caller can attach notes.
    pub fn add(&mut self, at: Range<usize>, message: Text) -> &mut Diagnostic {
        if self.entries.len() == MAX_DIAGNOSTICS {
            self.omitted += 1;
            return &mut self.discarded;
        }
        let diagnostic = self.locate(&at, message);
        // The TOML parser repeats errors while it recovers, so drop duplicates.
        if self.entries.iter().any(|(range, existing)| *range == at && existing.message == diagnostic.message) {
            return &mut self.discarded;
        }
        self.entries.push((at, diagnostic));
        &mut self.entries.last_mut().expect("just pushed").1
    }

    /// Adds the error that the table at a byte range lacks `key`.
    pub(crate) fn add_missing(&mut self, at: Range<usize>, key: &str) -> &mut Diagnostic {
        let diagnostic = self.add(at, tr!("missing `{key}`", key));
        diagnostic.is_omission = true;
        diagnostic
    }

    /// Adds each problem at a byte range. Returns whether there was any.
    pub(crate) fn report(&mut self, at: &Range<usize>, problems: impl IntoIterator<Item = Problem>) -> bool {
        let mut found = false;
        for Problem { place: _, message, allowed, hint } in problems {
            let diagnostic = self.add(at.clone(), message);
            (diagnostic.allowed, diagnostic.hint) = (allowed, hint);
            found = true;
        }
        found
    }

    /// Returns whether no error has been reported.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Returns whether further errors will only be counted.
    pub(crate) fn is_full(&self) -> bool {
        self.entries.len() >= MAX_DIAGNOSTICS
    }

    /// Returns the number of errors, including omitted ones.
    pub(crate) fn count(&self) -> usize {
        self.entries.len() + self.omitted
    }

    /// Sorts the errors by position and attributes them to the file `name`.
    pub fn into_errors(mut self, name: &str) -> FileErrors {
        self.entries.sort_by_key(|(at, _)| at.start);
        let mut diagnostics = Vec::from_iter(self.entries.into_iter().map(|(_, diagnostic)| diagnostic));
        for diagnostic in &mut diagnostics {
            // A message quotes what is invalid. If that has a curly quote, for example, no other hint is as likely.
            if let Some(cause) = diagnostic.message.english().chars().find_map(LookAlike::of_char) {
                diagnostic.hint = Some(cause.message());
            }
        }
        FileErrors { name: name.to_owned(), diagnostics, omitted: self.omitted }
    }

    /// Creates a diagnostic with the line, column and excerpt of a byte range. Only its first line is highlighted.
    fn locate(&self, at: &Range<usize>, message: Text) -> Diagnostic {
        let start = floor_boundary(self.text, at.start);
        let line_start = self.text[..start].rfind('\n').map_or(0, |newline| newline + 1);
        let line_end = self.text[start..].find('\n').map_or(self.text.len(), |newline| start + newline);
        let end = floor_boundary(self.text, at.end).clamp(start, line_end);
        let before = &self.text[line_start..start];
        let column = before.chars().count() + 1;
        let length = self.text[start..end].chars().count().max(1);
        let printable = |char: char| if char.width().unwrap_or(0) == 0 { ' ' } else { char };
        let excerpt: String = self.text[line_start..line_end].chars().take(MAX_EXCERPT_CHARS).map(printable).collect();
        let offset = |column: usize| excerpt.chars().take(column - 1).map(char::len_utf8).sum();
        Diagnostic {
            line: self.text[..line_start].matches('\n').count() + 1,
            column,
            length,
            highlight: offset(column)..offset(column + length),
            excerpt,
            message,
            allowed: None,
            hint: None,
            names: Vec::new(),
            is_omission: false,
        }
    }
}

impl Diagnostic {
    /// Describes the valid values.
    pub(crate) fn allowed(&mut self, text: Text) -> &mut Diagnostic {
        self.allowed = Some(text);
        self
    }

    /// Lists the valid names and suggests the one closest to `given`.
    pub(crate) fn names<'n>(&mut self, given: &str, names: impl IntoIterator<Item = &'n str>) -> &mut Diagnostic {
        // Skip the expensive edit distances for a discarded diagnostic, which has line 0.
        if self.line == 0 {
            return self;
        }
        let mut names: Vec<&str> = names.into_iter().collect();
        let mut seen = BTreeSet::new();
        names.retain(|name| seen.insert(*name));
        self.names = names.iter().map(|name| (*name).to_owned()).collect();
        if let Some(closest) = nearest(given, names.iter().copied()) {
            self.suggest(closest);
        }
        match names.len() {
            0 => self,
            1..=MAX_LISTED_NAMES => self.allowed(Text::list(names)),
            count => {
                let similar = &sort_by_similarity(given, names)[..CLOSEST_NAMES];
                let shown = Text::list(similar);
                let omitted = count - similar.len();
                self.allowed(tr!(
                    "{shown} and {omitted} other" | "{shown} and {omitted} others",
                    omitted = omitted as u64,
                    shown
                ))
            }
        }
    }

    /// Adds a "did you mean" hint.
    pub(crate) fn suggest(&mut self, name: &str) -> &mut Diagnostic {
        self.hint = Some(did_you_mean(name));
        self
    }

    /// Adds a suggested fix.
    pub fn hint(&mut self, text: Text) -> &mut Diagnostic {
        self.hint = Some(text);
        self
    }
}

/// The maximum number of names that are listed in full.
const MAX_LISTED_NAMES: usize = 25;

/// The number of closest matches that are shown from a longer list.
const CLOSEST_NAMES: usize = 6;

fn floor_boundary(text: &str, mut at: usize) -> usize {
    at = at.min(text.len());
    while !text.is_char_boundary(at) {
        at -= 1;
    }
    at
}
