//! Finds the paths in Rust source, so that lints match only code, and not comments or literals.

use proc_macro2::{Ident, LexError, TokenStream, TokenTree};

/// A path such as `crate::net::Stream`. Each entry of `use a::{b, c}` is a path of its own.
pub struct CodePath {
    /// Never empty.
    pub segments: Vec<Ident>,
    /// Whether the path is outside all function bodies, inline modules and other brackets.
    pub is_top_level: bool,
}

impl CodePath {
    /// Returns whether the path begins with all segments of `prefix`.
    pub fn starts_with(&self, prefix: &str) -> bool {
        prefix.split("::").enumerate().all(|(index, name)| self.segments.get(index).is_some_and(|own| own == name))
    }
}

/// Returns the paths in source order. A lone identifier or keyword counts as a path.
pub fn paths(source: &str) -> Result<Vec<CodePath>, LexError> {
    let mut paths = Vec::new();
    collect(source.parse()?, &[], true, &mut paths);
    Ok(paths)
}

/// Returns the 1-based line number of a segment.
pub fn line_number(segment: &Ident) -> usize {
    segment.span().start().line
}

/// Collects the paths in `stream`. Inside the braces of `use a::{b, c}`, `prefix` is `a`.
fn collect(stream: TokenStream, prefix: &[Ident], is_top_level: bool, paths: &mut Vec<CodePath>) {
    let tokens: Vec<TokenTree> = stream.into_iter().collect();
    let mut segments = Vec::new();
    for (index, token) in tokens.iter().enumerate() {
        let is_continuation = index >= 2 && continues_path(&tokens[index - 2..]);
        match token {
            TokenTree::Ident(name) => {
                if !is_continuation {
                    // The `as c` of `use a::{b as c}` does not start an entry.
                    let starts_entry = index == 0 || is_punctuation(&tokens[index - 1], ',');
                    segments = if starts_entry { prefix.to_vec() } else { Vec::new() };
                }
                segments.push(name.clone());
                if !continues_path(&tokens[index + 1..]) {
                    paths.push(CodePath { segments: std::mem::take(&mut segments), is_top_level });
                }
            }
            TokenTree::Group(group) if is_continuation => collect(group.stream(), &segments, is_top_level, paths),
            TokenTree::Group(group) => collect(group.stream(), &[], false, paths),
            TokenTree::Punct(_) | TokenTree::Literal(_) => {}
        }
    }
}

/// Returns whether the tokens start with `::` and a segment or a group.
fn continues_path(tokens: &[TokenTree]) -> bool {
    let [first, second, TokenTree::Ident(_) | TokenTree::Group(_), ..] = tokens else { return false };
    is_punctuation(first, ':') && is_punctuation(second, ':')
}

fn is_punctuation(token: &TokenTree, character: char) -> bool {
    matches!(token, TokenTree::Punct(punctuation) if punctuation.as_char() == character)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn qualified_paths(source: &str) -> Vec<String> {
        let paths = paths(source).unwrap().into_iter().filter(|path| path.segments.len() > 1);
        paths.map(|path| path.segments.iter().map(Ident::to_string).collect::<Vec<_>>().join("::")).collect()
    }

    #[test]
    fn comments_and_literals_have_no_paths() {
        let source = "use a::z; // crate::b\n/* crate::c /* d */ e */ f(\"crate::\\\"g\", r#\"h::\"i\"#, '\\'', '锁')";
        assert_eq!(qualified_paths(source), ["a::z"]);
    }

    #[test]
    fn groups_are_expanded() {
        assert_eq!(qualified_paths("use a::{b::{c, d as e}, f::*};"), ["a::b::c", "a::b::d", "a::f"]);
    }

    #[test]
    fn lines_are_counted_from_one() {
        let lines: Vec<usize> = paths("a\n\nb").unwrap().iter().map(|path| line_number(&path.segments[0])).collect();
        assert_eq!(lines, [1, 3]);
    }
}
