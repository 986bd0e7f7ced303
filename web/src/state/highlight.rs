//! Syntax highlighting for scenario TOML. Accepts any input; validation is left to the parser.

use super::highlight_lock::listing_words;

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
pub fn words_of(text: &str) -> Vec<(TokenKind, &str)> {
    let mut tokens = Vec::new();
    let mut rest = text;
    let mut at_start = true;
    let mut is_listing = false;
    while !rest.is_empty() {
        let (word, length) = next(rest, at_start);
        let (token, after) = rest.split_at(length);
        at_start = match word {
            TokenKind::Plain if token.contains('\n') => true,
            TokenKind::Plain => at_start && token.trim().is_empty(),
            _ => false,
        };
        match word {
            TokenKind::Quoted if is_listing && token.contains('\n') => tokens.extend(listing_words(token)),
            _ => tokens.push((word, token)),
        }
        is_listing = if word == TokenKind::Key { token == "listing" } else { is_listing };
        rest = after;
    }
    tokens
}

/// Returns the kind and byte length of the first token. `at_line_start` means that only indentation precedes it.
fn next(text: &str, at_start: bool) -> (TokenKind, usize) {
    let first = text.chars().next().unwrap_or_default();
    let while_it = |holds: fn(char) -> bool| text.find(|char| !holds(char)).unwrap_or(text.len());
    match first {
        '#' => (TokenKind::Comment, text.find('\n').unwrap_or(text.len())),
        '[' if at_start => (TokenKind::Header, text.find(['\n', '#']).unwrap_or(text.len())),
        '"' | '\'' => (TokenKind::Quoted, quoted(text, first)),
        char if is_bare(char) => {
            let length = while_it(is_bare);
            let is_key = text[length..].trim_start_matches([' ', '\t']).starts_with(['=', '.']);
            (if is_key { TokenKind::Key } else { TokenKind::Value }, length)
        }
        '\n' => (TokenKind::Plain, 1),
        _ => (TokenKind::Plain, while_it(|char| !is_bare(char) && !"#\"'\n[".contains(char)).max(first.len_utf8())),
    }
}

fn is_bare(char: char) -> bool {
    char.is_ascii_alphanumeric() || char == '_' || char == '-'
}

/// Returns the byte length of a string. An unterminated string extends to the end of the line, or of the input if it is
/// a multi-line string.
fn quoted(text: &str, quote: char) -> usize {
    let triple: String = [quote; 3].iter().collect();
    if let Some(inside) = text.strip_prefix(&*triple) {
        return inside.find(&*triple).map_or(text.len(), |end| end + 6);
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
    fn keys_headers_values_and_comments_are_told_apart() {
        let text = "[[fault]] # why\npause = \"A # not\" \nfor.x = 15\nlisting = '''\n[no header]\n'''\n";
        let told: Vec<(TokenKind, &str)> =
            words_of(text).into_iter().filter(|(word, _)| *word != TokenKind::Plain).collect();
        assert_eq!(
            told,
            [
                (TokenKind::Header, "[[fault]] "),
                (TokenKind::Comment, "# why"),
                (TokenKind::Key, "pause"),
                (TokenKind::Quoted, "\"A # not\""),
                (TokenKind::Key, "for"),
                (TokenKind::Key, "x"),
                (TokenKind::Value, "15"),
                (TokenKind::Key, "listing"),
                (TokenKind::Quoted, "'''\n"),
                (TokenKind::Quoted, "[no header]\n"),
                (TokenKind::Quoted, "'''"),
            ]
        );
    }

    #[test]
    fn every_scenario_stays_the_same_text() {
        for scenario in library::all() {
            let tokens = words_of(scenario.text);
            assert_eq!(tokens.iter().map(|(_, token)| *token).collect::<String>(), scenario.text);
            assert!(tokens.iter().any(|(word, _)| *word == TokenKind::Key), "{}", scenario.name);
        }
    }

    proptest! {
        #[test]
        fn any_text_stays_the_same(text in "[a-z\\[\\]\"'#=.\\\\ \n锁]{0,80}") {
            let tokens = words_of(&text);
            prop_assert!(tokens.iter().all(|(_, token)| !token.is_empty()));
            prop_assert_eq!(tokens.iter().map(|(_, token)| *token).collect::<String>(), text);
        }
    }
}
//@ words_of tokenize, word kind, next next_token, at_start at_line_start, is_listing is_lock_definition, while_it prefix_len, holds predicate, quoted string_len, inside body, told actual, keys_headers_values_and_comments_are_told_apart classifies_keys_headers_values_and_comments, every_scenario_stays_the_same_text tokens_reproduce_every_built_in_scenario, any_text_stays_the_same tokens_reproduce_any_input
