//! The SQL tokenizer.

use super::super::SqlError;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Symbol {
    /// An identifier or keyword, folded to lowercase.
    Word(String),
    Number(String),
    /// The unescaped contents of a string literal.
    Quoted(String),
    /// An operator or delimiter. `!=` is normalized to `<>`.
    Mark(&'static str),
}

/// Longest first, so that `<=` is not read as `<`.
const MARKS: [&str; 14] = ["<>", "!=", "<=", ">=", "||", "(", ")", ",", "*", "=", "<", ">", "+", "-"];

impl Symbol {
    /// Returns the token's text for error messages.
    pub fn text(&self) -> &str {
        match self {
            Symbol::Word(text) | Symbol::Number(text) | Symbol::Quoted(text) => text,
            Symbol::Mark(mark) => mark,
        }
    }
}

/// Splits a statement into tokens, ignoring trailing semicolons. Fails with 42601 on an unexpected character or an
/// unterminated string.
pub(super) fn symbols(text: &str) -> Result<Vec<Symbol>, SqlError> {
    let mut symbols = Vec::new();
    let text = text.trim().trim_end_matches(';');
    let mut rest = text.trim();
    while let Some(first) = rest.chars().next() {
        let length = |fits: fn(char) -> bool| rest.find(|char| !fits(char)).unwrap_or(rest.len());
        let (symbol, length) = if first.is_ascii_alphabetic() || first == '_' {
            let length = length(|char| char.is_ascii_alphanumeric() || char == '_');
            (Symbol::Word(rest[..length].to_ascii_lowercase()), length)
        } else if first.is_ascii_digit() {
            let length = length(|char| char.is_ascii_digit() || char == '.');
            (Symbol::Number(rest[..length].to_owned()), length)
        } else if first == '\'' {
            quoted(rest)?
        } else {
            let mark = MARKS.into_iter().find(|mark| rest.starts_with(mark));
            let mark = mark.ok_or_else(|| SqlError::syntax(first.encode_utf8(&mut [0; 4])))?;
            (Symbol::Mark(if mark == "!=" { "<>" } else { mark }), mark.len())
        };
        symbols.push(symbol);
        rest = rest[length..].trim_start();
    }
    Ok(symbols)
}

/// Reads a string literal, in which `''` is an escaped quote. Returns the token and its source length in bytes.
fn quoted(source: &str) -> Result<(Symbol, usize), SqlError> {
    let mut text = String::new();
    let mut chars = source.char_indices().skip(1).peekable();
    while let Some((index, char)) = chars.next() {
        match char {
            '\'' if chars.peek().is_some_and(|(_, next)| *next == '\'') => {
                chars.next();
                text.push('\'');
            }
            '\'' => return Ok((Symbol::Quoted(text), index + 1)),
            char => text.push(char),
        }
    }
    Err(SqlError::new("42601", format!("unterminated quoted string at or near \"{source}\"")))
}
//@ Symbol Token, symbol token, symbols.symbols tokens, symbols tokenize, Mark Punct, mark punct, MARKS PUNCTUATION, quoted string_literal, fits accepts
