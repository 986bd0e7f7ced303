//! The SQL tokenizer.

use super::super::SqlError;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Token {
    /// An identifier or keyword, folded to lowercase.
    Word(String),
    Number(String),
    /// The unescaped contents of a string literal.
    Quoted(String),
    /// An operator or delimiter. `!=` is normalized to `<>`.
    Punct(&'static str),
}

/// Longest first, so that `<=` is not read as `<`.
const PUNCTUATION: [&str; 15] = ["<>", "!=", "<=", ">=", "||", "(", ")", ",", "*", "=", "<", ">", "+", "-", "/"];

impl Token {
    /// Returns the token's text for error messages.
    pub fn text(&self) -> &str {
        match self {
            Token::Word(text) | Token::Number(text) | Token::Quoted(text) => text,
            Token::Punct(punct) => punct,
        }
    }
}

/// Splits a statement into tokens, ignoring trailing semicolons. Fails with 42601 on an unexpected character or an
/// unterminated string.
pub(super) fn tokenize(text: &str) -> Result<Vec<Token>, SqlError> {
    let mut tokens = Vec::new();
    let text = text.trim().trim_end_matches(';');
    let mut rest = text.trim();
    while let Some(first) = rest.chars().next() {
        let length = |accepts: fn(char) -> bool| rest.find(|char| !accepts(char)).unwrap_or(rest.len());
        let (token, length) = if first.is_ascii_alphabetic() || first == '_' {
            let length = length(|char| char.is_ascii_alphanumeric() || char == '_');
            (Token::Word(rest[..length].to_ascii_lowercase()), length)
        } else if first.is_ascii_digit() {
            let length = length(|char| char.is_ascii_digit() || char == '.');
            (Token::Number(rest[..length].to_owned()), length)
        } else if first == '\'' {
            string_literal(rest)?
        } else if rest.starts_with("--") || rest.starts_with("/*") {
            // PostgreSQL reads a comment here, so the rest would not mean to it what it means to this parser.
            return Err(SqlError::unsupported("a comment"));
        } else {
            let punct = PUNCTUATION.into_iter().find(|punct| rest.starts_with(punct));
            let punct = punct.ok_or_else(|| SqlError::syntax(first.encode_utf8(&mut [0; 4])))?;
            (Token::Punct(if punct == "!=" { "<>" } else { punct }), punct.len())
        };
        tokens.push(token);
        rest = rest[length..].trim_start();
    }
    Ok(tokens)
}

/// Reads a string literal, in which `''` is an escaped quote. Returns the token and its source length in bytes.
fn string_literal(source: &str) -> Result<(Token, usize), SqlError> {
    let mut text = String::new();
    let mut chars = source.char_indices().skip(1).peekable();
    while let Some((index, char)) = chars.next() {
        match char {
            '\'' if chars.peek().is_some_and(|(_, next)| *next == '\'') => {
                chars.next();
                text.push('\'');
            }
            '\'' => return Ok((Token::Quoted(text), index + 1)),
            char => text.push(char),
        }
    }
    Err(SqlError::new("42601", format!("unterminated quoted string at or near \"{source}\"")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comment_cannot_turn_a_string_into_statements() {
        assert!(tokenize("UPDATE t SET c = 1 --1 || '\n; SELECT version(); --'").is_err());
        assert!(tokenize("SELECT 1 /* '*/ ; SELECT version() --'").is_err());
        assert!(tokenize("UPDATE t SET c = 1 - -1 || '-- /*'").is_ok());
    }
}
