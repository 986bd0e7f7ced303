//! Finds the messages: the `tr!` and `msg!` calls in Rust source, and the prose in the code of built-in locks.

use std::collections::BTreeSet;

use litrs::StringLit;
use proc_macro2::{Delimiter, LexError, TokenStream, TokenTree};

/// The identity of a message in a gettext catalog.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    pub context: Option<String>,
    pub english: String,
    pub plural: Option<String>,
}

/// One use of a message.
#[derive(Debug)]
pub struct Call {
    pub key: Key,
    pub line: usize,
    /// The names of the arguments of `tr!`. `None` for `msg!`, which has no placeholders.
    pub arguments: Option<BTreeSet<String>>,
}

/// What a source file contains before its unit tests.
#[derive(Debug, Default)]
pub struct Source {
    pub calls: Vec<Call>,
    /// The lines that have a string literal with Chinese characters.
    pub chinese_lines: Vec<usize>,
}

impl Source {
    pub fn parse(text: &str) -> Result<Source, LexError> {
        let code = text.split_once("\n#[cfg(test)]\nmod tests {").map_or(text, |(code, _)| code);
        let mut source = Source::default();
        source.scan(code.parse()?);
        Ok(source)
    }

    /// Extracts the translatable lines of a built-in lock's code: its comments and, in pseudocode, also every line of
    /// several words that is not part of a script.
    pub fn of_lock_code(text: &str, is_pseudocode: bool) -> Source {
        let mut source = Source::default();
        let mut is_script = false;
        for (line, text) in (1..).zip(text.lines()) {
            if !text.starts_with(' ') {
                is_script = text.starts_with("script ");
            }
            let english = text.split_whitespace().collect::<Vec<_>>().join(" ");
            if english.starts_with('#') || (is_pseudocode && !is_script && english.contains(' ')) {
                let key = Key { context: Some("lock code".to_owned()), english, plural: None };
                source.calls.push(Call { key, line, arguments: None });
            }
        }
        source
    }

    /// Lists the lines of a starter that have a comment, except for settings that are commented out.
    pub fn of_starter(text: &str) -> Source {
        let mut source = Source::default();
        for (line, text) in (1..).zip(text.lines()) {
            let english = text.split_whitespace().collect::<Vec<_>>().join(" ");
            let is_comment = ["# ", "// ", "/** ", "* ", "\"\"\""].iter().any(|marker| english.starts_with(marker));
            if (is_comment && !english.contains(" = ")) || english.contains("; // ") {
                let key = Key { context: Some("starter".to_owned()), english, plural: None };
                source.calls.push(Call { key, line, arguments: None });
            }
        }
        source
    }

    /// Lists the comments in the starter of a task, whether they fill a line or follow a setting.
    pub fn of_task(text: &str) -> Source {
        let mut source = Source::default();
        for (line, text) in (1..).zip(text.lines()) {
            if let Some((_, comment)) = text.split_once("# ") {
                let key = Key { context: Some("task".to_owned()), english: comment.to_owned(), plural: None };
                source.calls.push(Call { key, line, arguments: None });
            }
        }
        source
    }

    fn scan(&mut self, stream: TokenStream) {
        let tokens: Vec<TokenTree> = stream.into_iter().collect();
        for (index, token) in tokens.iter().enumerate() {
            match (&tokens[..index], token) {
                (_, TokenTree::Group(group)) if is_doc_comment(group) => {}
                (before, TokenTree::Group(group)) => {
                    if let [.., TokenTree::Ident(name), bang] = before
                        && is_punctuation(bang, '!')
                        && (name == "tr" || name == "msg")
                    {
                        let tokens: Vec<TokenTree> = group.stream().into_iter().collect();
                        let arguments = (name == "tr").then(|| argument_names(&tokens));
                        self.calls.extend(key(&tokens).map(|key| Call {
                            key,
                            line: name.span().start().line,
                            arguments,
                        }));
                    }
                    self.scan(group.stream());
                }
                _ if string(token).is_some_and(|text| text.contains(is_chinese)) => {
                    self.chinese_lines.push(token.span().start().line);
                }
                _ => {}
            }
        }
    }
}

/// Reads `"english"`, `"context" => "english"` or `"singular" | "plural"`. A call inside a macro definition has none.
fn key(tokens: &[TokenTree]) -> Option<Key> {
    let first = string(tokens.first()?)?;
    Some(match &tokens[1..] {
        [bar, plural, ..] if is_punctuation(bar, '|') => Key { context: None, english: first, plural: string(plural) },
        [equals, _, english, ..] if is_punctuation(equals, '=') => {
            Key { context: Some(first), english: string(english)?, plural: None }
        }
        _ => Key { context: None, english: first, plural: None },
    })
}

/// Returns the names in `, name` and `, name = value`.
fn argument_names(tokens: &[TokenTree]) -> BTreeSet<String> {
    let name = |argument: &[TokenTree]| match argument {
        [TokenTree::Ident(name)] => Some(name.to_string()),
        [TokenTree::Ident(name), equals, ..] if is_punctuation(equals, '=') => Some(name.to_string()),
        _ => None,
    };
    tokens.split(|token| is_punctuation(token, ',')).filter_map(name).collect()
}

fn string(token: &TokenTree) -> Option<String> {
    let TokenTree::Literal(literal) = token else { return None };
    Some(StringLit::parse(literal.to_string()).ok()?.value().to_owned())
}

fn is_punctuation(token: &TokenTree, character: char) -> bool {
    matches!(token, TokenTree::Punct(punctuation) if punctuation.as_char() == character)
}

fn is_doc_comment(group: &proc_macro2::Group) -> bool {
    let first = group.stream().into_iter().next();
    group.delimiter() == Delimiter::Bracket && matches!(first, Some(TokenTree::Ident(name)) if name == "doc")
}

/// Returns whether a character is in the block CJK Unified Ideographs.
fn is_chinese(character: char) -> bool {
    ('\u{4e00}'..='\u{9fff}').contains(&character)
}
