//! A lock key as a scenario writes it, such as `lock:{wallet}`. Its placeholders say which requests share it.

use std::fmt;
use std::sync::Arc;

use locklab_locks::LookAlike;

/// A lock key with placeholders. Two requests share the key if all its placeholders have the same values for them, so
/// a key without any is the same for everybody.
///
/// ```
/// use locklab_scenario::{KeyTemplate, Placeholder};
///
/// let key = KeyTemplate::parse("{{shop}}:{client}").expect("the braces match");
/// assert_eq!(key.placeholders().collect::<Vec<_>>(), [&Placeholder::Client]);
/// assert_eq!(key.expand(|_| "ann"), "{shop}:ann");
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyTemplate(Vec<Part>);

/// What a part of a lock key is named after.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Placeholder {
    /// `{cell}`: the client's own cell.
    OwnCell,
    /// `{wallet}`: the cell of that name.
    Cell(Arc<str>),
    /// `{client}`: the client. The workers that get its redeliveries have its key.
    Client,
    /// `{operation}`: the client's `operation`, or else its job or what it does on a schedule, or else the
    /// client. With several runs, the number of the run follows.
    Operation,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    /// Never empty, and never next to another text. It keeps the backslash that makes a symbol literal.
    Text(Arc<str>),
    Placeholder(Placeholder),
}

impl KeyTemplate {
    /// Returns the key that is exactly `text` for everybody.
    pub fn literal(text: &str) -> KeyTemplate {
        let (mut key, mut text) = (KeyTemplate(Vec::new()), text.to_owned());
        while let Some(marked) = LookAlike::marked_word(&text) {
            text.insert(marked.start, '\\');
        }
        key.push_text(&text);
        key
    }

    /// Returns `lock:{PLACEHOLDER}`.
    pub fn named_after(placeholder: Placeholder) -> KeyTemplate {
        KeyTemplate(vec![Part::Text("lock:".into()), Part::Placeholder(placeholder)])
    }

    /// Parses a key, in which `{{` and `}}` stand for the braces of a hash tag. Returns `None` if a brace has no
    /// partner. Any unknown name in braces is taken for a cell.
    pub fn parse(text: &str) -> Option<KeyTemplate> {
        let (mut key, mut rest) = (KeyTemplate(Vec::new()), text);
        while let Some(brace) = rest.find(['{', '}']) {
            key.push_text(&rest[..brace]);
            rest = &rest[brace..];
            if rest.starts_with("{{") || rest.starts_with("}}") {
                key.push_text(&rest[..1]);
                rest = &rest[2..];
            } else {
                let (name, after) = rest.strip_prefix('{')?.split_once('}')?;
                key.0.push(Part::Placeholder(Placeholder::named(name)));
                rest = after;
            }
        }
        key.push_text(rest);
        Some(key)
    }

    /// Iterates over the placeholders.
    pub fn placeholders(&self) -> impl Iterator<Item = &Placeholder> {
        self.0
            .iter()
            .filter_map(|part| if let Part::Placeholder(placeholder) = part { Some(placeholder) } else { None })
    }

    /// Returns whether the key is the same for everybody.
    pub fn is_literal(&self) -> bool {
        self.placeholders().next().is_none()
    }

    /// Returns whether the key has this placeholder.
    pub fn has(&self, placeholder: &Placeholder) -> bool {
        self.placeholders().any(|own| own == placeholder)
    }

    /// Returns the text that is sent to the server, with the `value` of each placeholder.
    pub fn expand<'a>(&'a self, value: impl Fn(&'a Placeholder) -> &'a str) -> String {
        let texts = self.0.iter().map(|part| match part {
            Part::Text(text) => {
                let is_escape =
                    |at: usize| text[at..].strip_prefix('\\').is_some_and(|it| it.starts_with(LookAlike::is_symbol));
                text.char_indices().filter(|(at, _)| !is_escape(*at)).map(|(_, char)| char).collect()
            }
            Part::Placeholder(placeholder) => value(placeholder).to_owned(),
        });
        texts.collect()
    }

    /// Returns the text with its backslashes, and with a space for each placeholder.
    pub(crate) fn constant_text(&self) -> String {
        self.0.iter().map(|part| if let Part::Text(text) = part { &**text } else { " " }).collect()
    }

    /// Returns the key with each placeholder for which `replacement` has another key replaced by that.
    pub fn replace(&self, replacement: impl Fn(&Placeholder) -> Option<KeyTemplate>) -> KeyTemplate {
        let parts = self.0.iter().flat_map(|part| match part {
            Part::Placeholder(placeholder) => replacement(placeholder).map_or_else(|| vec![part.clone()], |key| key.0),
            Part::Text(_) => vec![part.clone()],
        });
        let mut key = KeyTemplate(Vec::new());
        for part in parts {
            match part {
                Part::Text(text) => key.push_text(&text),
                Part::Placeholder(_) => key.0.push(part),
            }
        }
        key
    }

    /// Returns the key with the cell of this name in the place of `{cell}`.
    pub fn with_own_cell(&self, name: &str) -> KeyTemplate {
        self.replace(|it| (*it == Placeholder::OwnCell).then(|| Placeholder::Cell(name.into()).into()))
    }

    fn push_text(&mut self, text: &str) {
        match self.0.last_mut() {
            Some(Part::Text(last)) => *last = format!("{last}{text}").into(),
            _ if text.is_empty() => {}
            _ => self.0.push(Part::Text(text.into())),
        }
    }
}

impl Placeholder {
    /// The placeholders that every scenario has.
    pub const RESERVED: [Placeholder; 3] = [Placeholder::OwnCell, Placeholder::Client, Placeholder::Operation];

    /// Returns the text between the braces.
    pub fn name(&self) -> &str {
        match self {
            Placeholder::OwnCell => "cell",
            Placeholder::Cell(name) => name,
            Placeholder::Client => "client",
            Placeholder::Operation => "operation",
        }
    }

    pub(crate) fn named(name: &str) -> Placeholder {
        Placeholder::RESERVED.into_iter().find(|it| it.name() == name).unwrap_or_else(|| Placeholder::Cell(name.into()))
    }
}

/// The key that is nothing but the placeholder.
impl From<Placeholder> for KeyTemplate {
    fn from(placeholder: Placeholder) -> KeyTemplate {
        KeyTemplate(vec![Part::Placeholder(placeholder)])
    }
}

/// Writes the key as a file has it.
impl fmt::Display for KeyTemplate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|part| match part {
            Part::Text(text) => f.write_str(&text.replace('{', "{{").replace('}', "}}")),
            Part::Placeholder(placeholder) => write!(f, "{placeholder}"),
        })
    }
}

impl fmt::Display for Placeholder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{{{}}}", self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_written_as_it_was_read() {
        for (text, expanded) in
            [("lock", "lock"), ("a:{wallet}:{cell}", "a:x:x"), ("{{tag}}:{client}", "{tag}:x"), ("{{{wallet}}}", "{x}")]
        {
            let key = KeyTemplate::parse(text).unwrap();
            assert_eq!((key.to_string().as_str(), key.expand(|_| "x").as_str()), (text, expanded));
        }
    }

    #[test]
    fn a_brace_needs_a_partner() {
        for text in ["a{b", "a}b", "{{a}", "{a}}"] {
            assert_eq!(KeyTemplate::parse(text), None, "{text}");
        }
    }
}
