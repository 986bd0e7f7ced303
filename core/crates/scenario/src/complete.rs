//! Editor completion for scenario files.
//!
//! Completion inserts an invalid name at the cursor, parses the result, and takes the valid names from the diagnostic.
//! It therefore always agrees with the parser. For example, `kind = "red|"` is parsed as `kind = "zzzz"`, whose
//! diagnostic lists every lock; those that contain `red` are the candidates.

use std::ops::Range;

use super::Scenario;

/// A name that is invalid everywhere.
const PROBE: &str = "zzzz";

/// The completion candidates at a cursor position.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Completion {
    /// The byte range that a candidate replaces.
    pub replaces: Range<usize>,
    /// The candidates, prefix matches first. An exact match is omitted.
    pub names: Vec<String>,
    /// Whether the candidates are keys, which the editor should follow with `=`.
    pub are_keys: bool,
}

/// The syntactic context of the cursor.
enum Context {
    /// A table header.
    Header,
    /// A key.
    Key,
    /// A string with this byte range, including the quotes.
    Quoted(Range<usize>),
}

/// Returns the completions at byte offset `at`. There are none if the rest of the text is invalid TOML, or if no name
/// is expected there.
pub fn complete(text: &str, at: usize) -> Completion {
    let none = Completion::default();
    let Some(before) = text.get(..at) else { return none };
    let line =
        before.rfind('\n').map_or(0, |newline| newline + 1)..text[at..].find('\n').map_or(text.len(), |end| at + end);
    let word_range = word_at(text, at, &line);
    let Some(context) = context_at(text, &word_range, &line) else { return none };
    // Replace the word at the cursor with the probe, and keep just enough of its line to be valid TOML.
    let probed_line = match &context {
        Context::Header => format!("[{PROBE}]"),
        Context::Key => format!("{PROBE} = 0"),
        Context::Quoted(quotes) => {
            format!(
                "{}{PROBE}{}",
                &text[line.start..word_range.start],
                &text[word_range.end..quotes.end.max(word_range.end)]
            )
        }
    };
    let line_number = text[..line.start].matches('\n').count() + 1;
    let probed = format!("{}{probed_line}{}", &text[..line.start], &text[line.end..]);
    let Err(errors) = Scenario::parse("", &probed) else { return none };
    let diagnostic = errors
        .diagnostics
        .into_iter()
        .find(|diagnostic| diagnostic.line == line_number && !diagnostic.names.is_empty());
    let Some(diagnostic) = diagnostic else { return none };
    let (given, are_keys) = (&text[word_range.clone()], matches!(context, Context::Key));
    let existing = if are_keys { sibling_keys(text, &line) } else { Vec::new() };
    let mut names = diagnostic.names;
    names.retain(|name| name != given && name.contains(given) && !existing.contains(&name.as_str()));
    names.sort_by_key(|name| !name.starts_with(given));
    Completion { replaces: word_range, names, are_keys }
}

/// Returns the range of the word at the cursor.
fn word_at(text: &str, at: usize, line: &Range<usize>) -> Range<usize> {
    let is_word_char = |char: char| char.is_ascii_alphanumeric() || char == '_' || char == '-';
    let start = text[line.start..at].rfind(|char| !is_word_char(char)).map_or(line.start, |separator| {
        // The word starts after the separator, which may be longer than one byte.
        line.start + separator + text[line.start + separator..].chars().next().map_or(0, char::len_utf8)
    });
    let end = text[at..line.end].find(|char| !is_word_char(char)).map_or(line.end, |after| at + after);
    start..end
}

fn context_at(text: &str, word_range: &Range<usize>, line: &Range<usize>) -> Option<Context> {
    let before = &text[line.start..word_range.start];
    if before.trim().is_empty() {
        return Some(Context::Key);
    }
    if ["[", "[["].contains(&before.trim()) {
        return Some(Context::Header);
    }
    // After an even number of quotes, the cursor is not in a string.
    if before.matches('"').count().is_multiple_of(2) {
        return None;
    }
    let opened = before.rfind('"')?;
    let closed = text[word_range.end..line.end].find('"').map_or(line.end, |quote| word_range.end + quote + 1);
    Some(Context::Quoted(line.start + opened..closed))
}

/// Returns the other keys of the table that contains `line`.
fn sibling_keys<'t>(text: &'t str, line: &Range<usize>) -> Vec<&'t str> {
    let is_header = |line: &&str| line.trim_start().starts_with('[');
    let key = |line: &'t str| line.split_once('=').map(|(key, _)| key.trim());
    let before = text[..line.start].lines().rev().take_while(|line| !is_header(line));
    let after = text[line.end..].lines().skip(1).take_while(|line| !is_header(line));
    before.chain(after).filter_map(key).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::library;

    const TEXT: &str = "title = \"t\"\n[servers]\nredis = \"single\"\n[lock]\nkind = \"token-lua\"\nttl = \"10s\"\n[[client]]\nname = \"A\"\n[expect]\nviolated = []\n";

    /// Completes at the position marked with `|`.
    fn at(text: &str) -> Completion {
        complete(&text.replace('|', ""), text.find('|').expect("the cursor is marked"))
    }

    #[test]
    fn completes_unused_keys() {
        let completion = at(&TEXT.replace("ttl = ", "ret|\nttl = "));
        assert!(completion.are_keys);
        assert_eq!(completion.names, ["retry"]);
        let all = at(&TEXT.replace("ttl = ", "|\nttl = ")).names;
        assert!(all.contains(&"backoff".to_owned()) && !all.contains(&"ttl".to_owned()), "{all:?}");
        assert!(at(&format!("{TEXT}[[fault]]\npa|")).names.contains(&"pause".to_owned()));
        assert_eq!(at(&format!("{TEXT}[[fault]]\npause = \"A\"\nfo|")).names, ["for"]);
        assert_eq!(at(&format!("{TEXT}[re|")).names, ["resource"]);
    }

    #[test]
    fn completes_values() {
        let locks = at(&TEXT.replace("token-lua", "red|"));
        assert!(!locks.are_keys && locks.names.contains(&"redlock".to_owned()), "{locks:?}");
        assert!(at(&TEXT.replace("single", "|")).names.contains(&"replicated".to_owned()));
        let fault = format!("{TEXT}[[fault]]\npause = \"A\"\nat = \"A.acq| + 2s\"\n");
        let milestones = at(&fault);
        assert!(milestones.names.contains(&"acquired".to_owned()), "{milestones:?}");
        assert!(milestones.names.iter().all(|name| name.contains("acq")));
        assert_eq!(&fault.replace('|', "")[milestones.replaces], "acq");
    }

    #[test]
    fn offers_nothing_in_durations_or_invalid_toml() {
        assert_eq!(at(&TEXT.replace("10s", "1|0s")).names, [""; 0]);
        assert_eq!(at(&format!("x = = 1\n{TEXT}[lo|")).names, [""; 0]);
        assert_eq!(complete("锁", 1), Completion::default());
    }

    #[test]
    fn replacement_range_is_always_valid() {
        let scenario = library::find("expiry/gc-pause").expect("built-in scenario").text;
        for at in (0..=scenario.len()).step_by(7) {
            let Completion { replaces, .. } = complete(scenario, at);
            assert!(scenario.get(replaces).is_some(), "{at}");
        }
    }
}
