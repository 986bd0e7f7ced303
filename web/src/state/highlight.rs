//! Syntax highlighting for scenario TOML. Accepts any input; validation is left to the parser.

use super::highlight_lock::tokenize_lock;

/// The highlighting category of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenKind {
    /// A `#` comment.
    Comment,
    /// A table header.
    Header,
    /// A key.
    Key,
    /// A string.
    Quoted,
    /// A number, `true` or `false`.
    Value,
    /// Punctuation and whitespace.
    Plain,
}

/// Splits TOML into tokens whose concatenation is the input.
pub fn tokenize(text: &str) -> Vec<(TokenKind, &str)> {
    let mut tokens = Vec::new();
    let mut rest = text;
    let mut at_line_start = true;
    let mut is_lock_definition = false;
    while !rest.is_empty() {
        let (kind, length) = next_token(rest, at_line_start);
        let (token, after) = rest.split_at(length);
        at_line_start = match kind {
            TokenKind::Plain if token.contains('\n') => true,
            TokenKind::Plain => at_line_start && token.trim().is_empty(),
            _ => false,
        };
        match kind {
            TokenKind::Quoted if is_lock_definition && token.contains('\n') => tokens.extend(tokenize_lock(token)),
            _ => tokens.push((kind, token)),
        }
        is_lock_definition = if kind == TokenKind::Key { token == "definition" } else { is_lock_definition };
        rest = after;
    }
    tokens
}

/// Returns the kind and byte length of the first token. `at_line_start` means that only indentation precedes it.
fn next_token(text: &str, at_line_start: bool) -> (TokenKind, usize) {
    let first = text.chars().next().unwrap_or_default();
    let prefix_len = |predicate: fn(char) -> bool| text.find(|char| !predicate(char)).unwrap_or(text.len());
    match first {
        '#' => (TokenKind::Comment, text.find('\n').unwrap_or(text.len())),
        '[' if at_line_start => (TokenKind::Header, text.find(['\n', '#']).unwrap_or(text.len())),
        '"' | '\'' => (TokenKind::Quoted, string_len(text, first)),
        char if is_bare(char) => {
            let length = prefix_len(is_bare);
            let is_key = text[length..].trim_start_matches([' ', '\t']).starts_with(['=', '.']);
            (if is_key { TokenKind::Key } else { TokenKind::Value }, length)
        }
        '\n' => (TokenKind::Plain, 1),
        _ => (TokenKind::Plain, prefix_len(|char| !is_bare(char) && !"#\"'\n[".contains(char)).max(first.len_utf8())),
    }
}

fn is_bare(char: char) -> bool {
    char.is_ascii_alphanumeric() || char == '_' || char == '-'
}

/// Returns the byte length of a string. An unterminated string extends to the end of the line, or of the input if it is
/// a multi-line string.
fn string_len(text: &str, quote: char) -> usize {
    let triple: String = [quote; 3].iter().collect();
    if let Some(body) = text.strip_prefix(&*triple) {
        return body.find(&*triple).map_or(text.len(), |end| end + 6);
    }
    let mut is_escaped = false;
    for (index, char) in text.char_indices().skip(1) {
        match char {
            '\n' => return index,
            '\\' if quote == '"' && !is_escaped => is_escaped = true,
            char if char == quote && !is_escaped => return index + 1,
            _ => is_escaped = false,
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use locklab_core::scenario::library;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn classifies_keys_headers_values_and_comments() {
        let text = "[[fault]] # why\npause = \"A # not\" \nfor.x = 15\ndefinition = '''\n[no header]\n'''\n";
        let actual: Vec<(TokenKind, &str)> =
            tokenize(text).into_iter().filter(|(kind, _)| *kind != TokenKind::Plain).collect();
        assert_eq!(
            actual,
            [
                (TokenKind::Header, "[[fault]] "),
                (TokenKind::Comment, "# why"),
                (TokenKind::Key, "pause"),
                (TokenKind::Quoted, "\"A # not\""),
                (TokenKind::Key, "for"),
                (TokenKind::Key, "x"),
                (TokenKind::Value, "15"),
                (TokenKind::Key, "definition"),
                (TokenKind::Quoted, "'''\n"),
                (TokenKind::Quoted, "[no header]\n"),
                (TokenKind::Quoted, "'''"),
            ]
        );
    }

    #[test]
    fn tokens_reproduce_every_built_in_scenario() {
        for scenario in library::all() {
            let tokens = tokenize(scenario.text);
            assert_eq!(tokens.iter().map(|(_, token)| *token).collect::<String>(), scenario.text);
            assert!(tokens.iter().any(|(kind, _)| *kind == TokenKind::Key), "{}", scenario.name);
        }
    }

    proptest! {
        #[test]
        fn tokens_reproduce_any_input(text in "[a-z\\[\\]\"'#=.\\\\ \n锁]{0,80}") {
            let tokens = tokenize(&text);
            prop_assert!(tokens.iter().all(|(_, token)| !token.is_empty()));
            prop_assert_eq!(tokens.iter().map(|(_, token)| *token).collect::<String>(), text);
        }
    }
}
