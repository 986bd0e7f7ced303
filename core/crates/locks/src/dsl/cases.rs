//! Parses the cases after a line's `->` in a lock definition, such as `OK: next, nil | timeout: retry`.

use locklab_history::Section;
use locklab_i18n::nearest;

use super::error::{DefinitionError, ErrorKind};
use super::line::{LineParser, Token, find_outside, find_unquoted};
use super::source::SourceLine;
use super::{Case, ComparisonOperator, Pattern};

/// Parsing and matching recurse into arrays, so their number in one pattern is limited.
const MAX_ARRAYS: usize = 16;

impl LineParser {
    /// Parses the comma-separated cases in `text`, a part of the line `raw`.
    pub(super) fn cases(&self, section: Section, raw: SourceLine, text: &str) -> Result<Vec<Case>, DefinitionError> {
        let mut cases: Vec<Case> = Vec::new();
        for piece in split_unquoted(text, ",") {
            let piece = piece.trim();
            let Some(colon) = find_unquoted(piece, ":") else {
                return Err(raw.error(piece, ErrorKind::MalformedCase { found: piece.to_owned() }));
            };
            let outcome = self.outcome(section, raw, piece[colon + 1..].trim())?;
            let mut patterns: Vec<Pattern> = Vec::new();
            for found in split_unquoted(&piece[..colon], "|") {
                let found = found.trim();
                let pattern = self.pattern(raw, found)?;
                let mut earlier = cases.iter().flat_map(|case| &case.patterns).chain(&patterns);
                if earlier.any(|earlier| covers(earlier, &pattern)) {
                    return Err(raw.error(found, ErrorKind::UnreachablePattern { pattern: found.to_owned() }));
                }
                patterns.push(pattern);
            }
            cases.push(Case { patterns, outcome });
        }
        Ok(cases)
    }

    fn pattern(&self, raw: SourceLine, found: &str) -> Result<Pattern, DefinitionError> {
        let unknown = || {
            let nearest = nearest(found, ["OK", "nil", "error", "timeout", "disconnected", "{token}", "*"]);
            raw.error(found, ErrorKind::UnknownPattern { found: found.to_owned(), nearest })
        };
        if let Ok(number) = found.parse() {
            return Ok(Pattern::Integer(number));
        }
        if let Some((symbol, comparison)) =
            ComparisonOperator::ALL.into_iter().find(|(symbol, _)| found.starts_with(symbol))
        {
            let operand = self.operand(raw, &found[symbol.len()..], comparison)?.ok_or_else(unknown)?;
            return Ok(Pattern::Compare(comparison, operand));
        }
        if let Some(rest) = found.strip_prefix('[') {
            let inner = rest.strip_suffix(']').ok_or_else(unknown)?;
            if found.matches('[').count() > MAX_ARRAYS || find_unquoted(inner, "|").is_some() {
                return Err(unknown());
            }
            let elements = self.elements(raw, inner)?;
            let is_reply = |element: &Pattern| !matches!(element, Pattern::Timeout | Pattern::Disconnected);
            return if elements.iter().all(is_reply) { Ok(Pattern::Array(elements)) } else { Err(unknown()) };
        }
        if found.starts_with('"') {
            let inner = found.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).ok_or_else(unknown)?;
            return self.argument(raw, &Token { text: inner, quoted: true }).map(Pattern::Text);
        }
        if found.starts_with('{') {
            return self.argument(raw, &Token { text: found, quoted: false }).map(Pattern::Text);
        }
        match found.split_whitespace().collect::<Vec<_>>()[..] {
            ["nil"] => Ok(Pattern::Nil),
            ["*"] => Ok(Pattern::Any),
            ["OK"] => Ok(Pattern::Status("OK".into())),
            [status @ ("QUEUED" | "BEGIN" | "COMMIT" | "ROLLBACK")] => Ok(Pattern::Status(status.into())),
            ["timeout"] => Ok(Pattern::Timeout),
            ["disconnected"] => Ok(Pattern::Disconnected),
            ["error"] => Ok(Pattern::Error(None)),
            ["error", code] if code.chars().all(|char| char.is_ascii_uppercase() || char.is_ascii_digit()) => {
                Ok(Pattern::Error(Some(code.into())))
            }
            _ => Err(unknown()),
        }
    }

    /// Parses the text between the brackets of an array pattern.
    fn elements(&self, raw: SourceLine, text: &str) -> Result<Vec<Pattern>, DefinitionError> {
        if text.trim().is_empty() {
            return Ok(Vec::new());
        }
        split_unquoted(text, ",").into_iter().map(|element| self.pattern(raw, element.trim())).collect()
    }
}

/// Returns whether `earlier` matches every response that `later` matches.
fn covers(earlier: &Pattern, later: &Pattern) -> bool {
    match (earlier, later) {
        (Pattern::Any, Pattern::Error(_) | Pattern::Timeout | Pattern::Disconnected) => false,
        (Pattern::Any, _) | (Pattern::Error(None), Pattern::Error(_)) => true,
        (Pattern::Array(earlier), Pattern::Array(later)) if earlier.len() == later.len() => {
            earlier.iter().zip(later).all(|(earlier, later)| covers(earlier, later))
        }
        _ => earlier == later,
    }
}

/// Splits at each `separator` outside double quotes, braces and brackets.
pub(super) fn split_unquoted<'a>(text: &'a str, separator: &str) -> Vec<&'a str> {
    let mut pieces = Vec::new();
    let mut rest = text;
    while let Some(end) = find_outside(rest, separator, &['{', '['], &['}', ']']) {
        pieces.push(&rest[..end]);
        rest = &rest[end + separator.len()..];
    }
    pieces.push(rest);
    pieces
}
