//! The lines of a lock definition as they are written, for tools that quote or edit it.

use std::fmt;

use super::cases::split_unquoted;
use super::line::{find_unquoted, is_command_name, strip_comment};
use super::parse::{blocks, is_script, keyword};

/// One line of a definition. It is displayed exactly as it was written, unless its `code` has been edited.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    /// The 1-based line number, or 0 for a new line.
    pub number: u16,
    /// The section without its options, such as `renew`, `shared acquire` or `script drop`. Empty for a comment.
    pub section: String,
    /// Whether the line starts its section.
    pub is_header: bool,
    /// The parts of the line. They have no meaning in a script.
    pub code: Code,
    text: String,
}

/// The parts of `[name =] WORDS [-> pattern: outcome, ...]`, with their quotes and braces.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Code {
    /// Whether the line starts with `once`.
    pub is_once: bool,
    /// The variable that the line assigns.
    pub binding: Option<String>,
    /// The command and its arguments, or all words of another line.
    pub words: Vec<String>,
    /// The cases after the arrow.
    pub clauses: Vec<Clause>,
}

/// A [`Case`](super::Case) as it is written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clause {
    /// The alternative patterns. A clause without any is not displayed.
    pub patterns: Vec<String>,
    /// The action to take.
    pub outcome: String,
}

impl Statement {
    /// Splits a text into its lines, in the standard letter case. It need not be a valid definition.
    pub fn all(text: &str) -> Vec<Statement> {
        let text = &*super::spelling::standard(text);
        let numbered = text.lines().zip(1..=u16::MAX);
        let mut all: Vec<_> = numbered.map(|(line, number)| Statement { number, ..Statement::new("", line) }).collect();
        for block in blocks(text, &mut Vec::new()) {
            let section = if is_script(block.title) {
                block.title.split_whitespace().collect::<Vec<_>>().join(" ")
            } else if block.is_shared {
                format!("shared {}", keyword(block.title))
            } else {
                keyword(block.title).to_owned()
            };
            for raw in block.body.iter().chain([&block.header]) {
                let Some(statement) = all.get_mut(raw.number as usize - 1) else { continue };
                statement.section.clone_from(&section);
                statement.is_header = raw.number == block.header.number;
            }
        }
        all
    }

    /// Creates a line for the body of a section.
    pub fn new(section: &str, text: &str) -> Statement {
        let section = section.to_owned();
        Statement { number: 0, section, is_header: false, code: Code::new(text), text: text.to_owned() }
    }

    /// Returns the name of the script that the line belongs to.
    pub fn script(&self) -> Option<&str> {
        self.section.strip_prefix("script ")
    }

    /// Returns the leading white space.
    pub fn indent(&self) -> &str {
        &self.text[..self.text.len() - self.text.trim_start().len()]
    }

    /// Returns the line as it is written, without its cases and its comment.
    pub fn command_text(&self) -> &str {
        let code = strip_comment(&self.text);
        code[..find_unquoted(code, "->").unwrap_or(code.len())].trim_end()
    }

    /// Returns the comment after the code, with the space before it.
    pub fn comment(&self) -> &str {
        &self.text[strip_comment(&self.text).len()..]
    }
}

impl Code {
    /// Splits a line, without its comment.
    pub fn new(line: &str) -> Code {
        let line = strip_comment(line);
        let (command, cases) = split_once(line, "->").unwrap_or((line, ""));
        let mut words: Vec<String> = pieces(command, " ").iter().flat_map(|word| pieces(word, "\t")).collect();
        let is_once = words.first().is_some_and(|word| word == "once");
        words.drain(..usize::from(is_once));
        let has_binding = words.get(1).is_some_and(|word| word == "=");
        let binding = if has_binding { words.drain(..2).next() } else { None };
        let cases = split_unquoted(cases, ",").into_iter().filter_map(|case| split_once(case, ":"));
        Code {
            is_once,
            binding,
            words,
            clauses: cases.map(|(patterns, outcome)| Clause::new(patterns, outcome)).collect(),
        }
    }

    /// Returns a word, or an empty string if there are fewer.
    pub fn word(&self, index: usize) -> &str {
        self.words.get(index).map_or("", String::as_str)
    }

    /// Returns whether the line sends a command.
    pub fn is_command(&self) -> bool {
        is_command_name(self.word(0))
    }
}

impl Clause {
    /// Creates a clause from patterns that are separated by `|`.
    pub fn new(patterns: &str, outcome: &str) -> Clause {
        Clause { patterns: pieces(patterns, "|"), outcome: pieces(outcome, " ").join(" ") }
    }
}

impl fmt::Display for Statement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.code == Code::new(&self.text) {
            return f.write_str(&self.text);
        }
        let once = if self.code.is_once { "once " } else { "" };
        let binding = self.code.binding.as_ref().map(|name| format!("{once}{name} = ")).unwrap_or_default();
        let command = format!("{}{binding}{}", self.indent(), self.code.words.join(" "));
        let clauses = self.code.clauses.iter().filter(|clause| !clause.patterns.is_empty());
        let cases: Vec<_> = clauses.map(|case| format!("{}: {}", case.patterns.join(" | "), case.outcome)).collect();
        if cases.is_empty() {
            return write!(f, "{command}{}", self.comment());
        }
        // An arrow that was aligned with others stays in its column.
        let width = find_unquoted(&self.text, "  ->").map_or(0, |padding| padding + 1);
        write!(f, "{command:width$} -> {}{}", cases.join(", "), self.comment())
    }
}

fn split_once<'a>(text: &'a str, separator: &str) -> Option<(&'a str, &'a str)> {
    find_unquoted(text, separator).map(|at| (&text[..at], &text[at + separator.len()..]))
}

fn pieces(text: &str, separator: &str) -> Vec<String> {
    let trimmed = split_unquoted(text, separator).into_iter().map(str::trim);
    trimmed.filter(|piece| !piece.is_empty()).map(str::to_owned).collect()
}
