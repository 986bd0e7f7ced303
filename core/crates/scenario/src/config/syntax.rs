//! Names the causes of TOML syntax errors, or else translates the English messages of the `toml` crate.

use std::ops::Range;

use locklab_i18n::{Language, Message, Text, msg, tr};
use locklab_locks::LookAlike;

use super::{Diagnostics, Problem, flag};

/// The common errors. Others are shown in English.
const REASONS: &[Message] = &[
    msg!("`_` may only go between digits"),
    msg!("duplicate key"),
    msg!("extra `=`"),
    msg!("extra comma in array"),
    msg!("extra comma in inline table"),
    msg!("floating-point number overflowed"),
    msg!("integer number overflowed"),
    msg!("invalid unquoted key"),
    msg!("invalid value"),
    msg!("key with no value"),
    msg!("missing assignment between key-value pairs"),
    msg!("missing comma between array elements"),
    msg!("missing comma between key-value pairs"),
    msg!("missing escaped value"),
    msg!("missing opening quote"),
    msg!("missing value"),
    msg!("missing value for key"),
    msg!("string values must be quoted"),
    msg!("unclosed array"),
    msg!("unclosed array table"),
    msg!("unclosed inline table"),
    msg!("unclosed table"),
    msg!("unexpected `=` in array"),
    msg!("unexpected content"),
    msg!("unexpected key or value"),
    msg!("unexpected leading zero"),
    msg!("unquoted keys cannot be empty"),
];

/// The items after "expected".
const EXPECTED: &[Message] = &[
    msg!("basic string"),
    msg!("characters"),
    msg!("digits"),
    msg!("key"),
    msg!("letters"),
    msg!("literal string"),
    msg!("newline"),
    msg!("numbers"),
    msg!("value"),
];

/// The tables of which a scenario can have several.
const LISTS: [&str; 4] = ["client", "fault", "resource", "network.link"];

/// Adds a diagnostic for each syntax error, with its cause if that is known.
///
/// One such mistake can give many errors, also in later lines, so only further known causes are reported after it.
pub fn report_syntax_errors(errors: &[toml::de::Error], diagnostics: &mut Diagnostics) {
    let text = diagnostics.text();
    if let Some(at) = text.find('\0') {
        diagnostics.add(at..at + 1, LookAlike::Nul.message());
        return;
    }
    let is_single =
        |name: &&str| text.matches(&format!("[{name}]")).count() > text.matches(&format!("[[{name}]]")).count();
    let single = Vec::from_iter(LISTS.into_iter().filter(is_single));
    let mut errors = Vec::from_iter(errors.iter().map(|error| (error.span().unwrap_or(0..0), error.message())));
    errors.sort_by_key(|(at, _)| at.start);
    let (mut next_line, mut has_cause) = (0, false);
    for (at, message) in errors {
        if at.start >= next_line
            && let Some((before, after)) = text.split_at_checked(at.start)
        {
            let start = before.rfind('\n').map_or(0, |newline| newline + 1);
            next_line = at.start + after.find('\n').unwrap_or(after.len()) + 1;
            let line = text[start..next_line - 1].trim_end_matches('\r');
            let repeated = || repeated_table(line, &single).filter(|_| message == "duplicate key");
            if let Some((part, problem)) = fence(line)
                .or_else(|| stray(line, at.start - start))
                .or_else(repeated)
                .or_else(|| unquoted_text(line, at.start - start))
            {
                has_cause = diagnostics.report(&(start + part.start..start + part.end), [problem]);
            }
        }
        if !has_cause {
            let is_escape = message.contains("escape") || message.contains("unicode value");
            diagnostics.add(at, tr!("invalid TOML: {detail}", detail = translate(message))).hint =
                is_escape.then(backslash_hint);
        }
    }
}

/// Says how to write a text such as a PHP class name, whose backslashes TOML has read as escapes.
pub(crate) fn backslash_hint() -> Text {
    tr!(
        "in double quotes, a backslash starts an escape; use single quotes, as in {example}",
        example = r"'App\Jobs\Sync'"
    )
}

/// A problem with its byte range in a line.
type Cause = (Range<usize>, Problem);

fn fence(line: &str) -> Option<Cause> {
    Some((0..line.len(), Problem::new(LookAlike::fence(line)?.message())))
}

/// Recognizes a second header of a table that the file writes with `single` brackets.
fn repeated_table(line: &str, single: &[&str]) -> Option<Cause> {
    let name = line.trim_start().strip_prefix('[')?.trim_start_matches('[').split(']').next()?;
    single.contains(&name).then(|| {
        let problem = Problem::new(tr!("`[{name}]` can appear only once", name));
        (0..line.len(), problem.hint(tr!("for several, write `[[{name}]]` above each one", name)))
    })
}

/// Finds a look-alike or another language's punctuation outside strings and comments, or a curly quote that should
/// close a string. The parser has accepted the line up to `column`.
fn stray(line: &str, column: usize) -> Option<Cause> {
    let (mut quote, mut is_escaped, mut in_string) = (None, false, None);
    let (mut depth, mut has_key) = (0, false);
    for (at, char) in line.char_indices() {
        let (range, found) = (at..at + char.len_utf8(), LookAlike::of_char(char));
        match (quote, char) {
            (None, '#') => break,
            (None, '"' | '\'') => quote = Some(char),
            (None, '[' | '{') => depth += 1,
            (None, ']' | '}') => depth -= 1,
            (None, '=') => has_key |= depth == 0,
            (None, ',') if at > column => {}
            (None, _) => {
                let foreign = foreign_syntax(&line[..at], char, &line[range.end..], has_key && depth == 0);
                if let Some(message) = foreign.or_else(|| Some(found?.message())) {
                    return Some((range, Problem::new(message)));
                }
            }
            (Some(open), _) if open == char && !is_escaped => quote = None,
            _ if found == Some(LookAlike::CurlyQuote) => in_string = Some(range),
            _ => {}
        }
        is_escaped = quote == Some('"') && char == '\\' && !is_escaped;
    }
    quote.and(in_string).map(|range| (range, Problem::new(LookAlike::CurlyQuote.message())))
}

/// Recognizes the punctuation of code, JSON and YAML. `is_value` says that `char` is after a key and outside brackets.
fn foreign_syntax(before: &str, char: char, after: &str, is_value: bool) -> Option<Text> {
    let is_last = after.trim().is_empty() || after.trim_start().starts_with(['#', '/']);
    let follows_key = || {
        let key = before.rsplit(['{', ',']).next().unwrap_or(before).trim().trim_matches('"');
        !key.is_empty() && key.chars().all(|char| char.is_ascii_alphanumeric() || "_-.".contains(char))
    };
    match char {
        '/' if after.starts_with(['/', '*']) && !before.ends_with(':') => {
            Some(tr!("`{found}` does not start a comment; use `#`", found = format!("/{}", &after[..1])))
        }
        ';' | '；' | ',' | '，' if is_value && (is_last || before.ends_with(['"', '\''])) => Some(tr!(
            "delete this `{found}`; each key has a line of its own, which ends with its value",
            found = char.to_string()
        )),
        ':' | '：' if !is_last && follows_key() => Some(tr!("write `=` between a key and its value")),
        _ => None,
    }
}

/// Recognizes a value without quotes, which the `toml` crate takes for a misspelled boolean or number.
fn unquoted_text(line: &str, column: usize) -> Option<Cause> {
    let (before, after) = line.split_at_checked(column).filter(|_| !line.trim_start().starts_with('['))?;
    let start = before.rfind(['=', ',', '['])? + 1;
    let value = line[start..column + after.find([',', ']', '}', '#']).unwrap_or(after.len())].trim_end();
    let (at, value) = (start + value.len() - value.trim_start().len()..start + value.len(), value.trim_start());
    let first_word = value.split_whitespace().next()?;
    let is_text = first_word.contains(|char: char| char.is_alphabetic() || char == '%')
        && !value.contains(['"', '\'', '=', '{'])
        && !matches!(first_word, "true" | "false");
    let problem = match flag(value) {
        Some(flag) => Problem::new(tr!("TOML needs `{flag}` in lowercase", flag = flag.to_string())),
        None => Problem::new(tr!("text needs quotes")).hint(tr!("write \"{value}\"", value = super::excerpt(value))),
    };
    is_text.then_some((at, problem))
}

fn translate(english: &str) -> Text {
    let Some((reason, expected)) = english.split_once(", expected ") else { return lookup(REASONS, english) };
    let items: Vec<Text> = expected.split(", ").map(|item| lookup(EXPECTED, item)).collect();
    let items = Text::from_fn(|language| {
        Text::list(items.iter().map(|item| item.in_language(language))).in_language(language).to_owned()
    });
    tr!("{reason}, expected {items}", reason = lookup(REASONS, reason), items)
}

fn lookup(known: &[Message], english: &str) -> Text {
    let message = known.iter().find(|message| message.in_language(Language::English) == english);
    message.map_or_else(|| Text::same(english), |message| message.text())
}
