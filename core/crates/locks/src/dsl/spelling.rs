//! Gives the language's own words their standard letter case, so that nothing else has to ignore it.
//!
//! `Set {KEY} Owner NX -> ok: NEXT` becomes `SET {key} Owner NX -> OK: next`. A word changes only in a position where
//! it is syntax. Arguments, strings, comments, Lua and the user's own names stay as they are, and so does every offset.

use super::cases::split_unquoted;
use super::line::{SECTION_KEYWORDS, command_names, find_unquoted, strip_comment};
use super::{CaseAction, FENCE, Part};

const HEADER_OPTIONS: &str = "reentrant if acquired on a quorum every request unconditionally retrying until expiry";
const HOLDER_WORDS: &str = "permits lease expiry field member value score in";
const PATTERN_WORDS: &str = "OK QUEUED BEGIN COMMIT ROLLBACK nil error timeout disconnected";

/// Returns the text of a definition in the standard letter case.
pub(super) fn standard(text: &str) -> String {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let lines = text.lines().map(strip_comment).filter(|line| !line.trim().is_empty() && !line.trim().starts_with('#'));
    let margin = lines.clone().map(indent).min().unwrap_or(0);
    let mut speller = Speller { typed: text, standard: text.to_owned() };
    let mut section = None;
    for line in lines {
        match section {
            _ if indent(line) == margin => section = speller.header(line),
            Some("script" | "parameters") => continue,
            Some("holder") => speller.holder(line),
            _ => speller.statement(line),
        }
        speller.placeholders(line);
    }
    speller.standard
}

/// The text that its methods take must be a slice of `typed`.
struct Speller<'a> {
    typed: &'a str,
    standard: String,
}

impl Speller<'_> {
    /// If `word` is one of `known` in any letter case, writes and returns that one.
    fn word<'k>(&mut self, word: &str, known: impl IntoIterator<Item = &'k str>) -> Option<&'k str> {
        let own = known.into_iter().find(|own| own.eq_ignore_ascii_case(word))?;
        let start = word.as_ptr() as usize - self.typed.as_ptr() as usize;
        self.standard.replace_range(start..start + word.len(), own);
        Some(own)
    }

    /// Returns the section that the header starts.
    fn header(&mut self, line: &str) -> Option<&'static str> {
        let mut section = None;
        for word in line.split(|char: char| char.is_whitespace() || ",:".contains(char)) {
            match section {
                None | Some("shared") => section = self.word(word, SECTION_KEYWORDS).or(section),
                Some("script") => break,
                Some(_) => _ = self.word(word, HEADER_OPTIONS.split(' ')),
            }
        }
        section
    }

    fn holder(&mut self, line: &str) {
        let Some((name, entry)) = line.split_once('=') else { return };
        self.word(name.trim(), HOLDER_WORDS.split(' '));
        for option in pieces(entry, &[" ", "\t"]).get(1..).unwrap_or_default().chunks_exact(2) {
            if self.word(option[0], HOLDER_WORDS.split(' ')) == Some("in") {
                self.word(option[1], ["seconds", "microseconds"]);
            }
        }
    }

    fn statement(&mut self, line: &str) {
        let arrow = find_unquoted(line, "->");
        let (command, cases) = arrow.map_or((line, ""), |arrow| (&line[..arrow], &line[arrow + 2..]));
        let verb = match pieces(command, &[" ", "\t"])[..] {
            [name, "=", verb, ..] => {
                self.word(name, [FENCE]);
                verb
            }
            [once, name, "=", verb, ..] if self.word(once, ["once"]).is_some() => {
                self.word(name, [FENCE]);
                verb
            }
            [verb, ..] => verb,
            [] => return,
        };
        match self.word(verb, command_names().chain(["if", "await", "split"])) {
            Some("if") => self.outcome(line.rsplit(':').next().unwrap_or(line)),
            None if arrow.is_none() && !line.contains('=') => self.outcome(line),
            _ => {}
        }
        for case in split_unquoted(cases, ",") {
            let Some(colon) = find_unquoted(case, ":") else { continue };
            pieces(&case[..colon], &["[", "]", ",", "|"]).into_iter().for_each(|pattern| self.pattern(pattern));
            self.outcome(&case[colon + 1..]);
        }
    }

    fn pattern(&mut self, pattern: &str) {
        let (first, code) = pattern.split_once(' ').unwrap_or((pattern, ""));
        if self.word(first, PATTERN_WORDS.split(' ')) == Some("error") && !code.is_empty() {
            self.word(code, [code.to_ascii_uppercase().as_str()]);
        }
    }

    fn outcome(&mut self, outcome: &str) {
        for word in outcome.split_whitespace() {
            let known = CaseAction::ALL.into_iter().flat_map(|(name, _)| name.split(' '));
            if self.word(word, known.chain(["goto"])) == Some("goto") {
                break;
            }
        }
    }

    fn placeholders(&mut self, line: &str) {
        let mut rest = line;
        while let Some(at) = rest.find(['{', '\\']) {
            let after = &rest[at + 1..];
            // `{{` and `\{` are literal braces.
            if let Some(after) = after.strip_prefix('{') {
                rest = after;
                continue;
            }
            let inner = if rest[at..].starts_with('{') { after.split('}').next().unwrap_or(after) } else { "" };
            for name in inner.split(|char: char| !char.is_ascii_alphanumeric() && char != '_') {
                self.word(name, Part::BUILT_IN.map(|(name, _)| name).into_iter().chain(["ttl", FENCE]));
            }
            rest = &after[inner.len()..];
        }
    }
}

/// Splits at each of the `separators` in turn, and drops the blank pieces.
fn pieces<'a>(text: &'a str, separators: &[&str]) -> Vec<&'a str> {
    let split = |pieces: Vec<&'a str>, separator: &&str| {
        pieces.into_iter().flat_map(|piece| split_unquoted(piece, separator)).collect()
    };
    separators.iter().fold(vec![text], split).into_iter().map(str::trim).filter(|piece| !piece.is_empty()).collect()
}
