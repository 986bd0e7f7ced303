//! Finds the punctuation of other languages and keyboards in a line.
//!
//! Redis takes any text as an argument, so `DEL {key};` would otherwise delete the key `lock;`.

use locklab_history::wire::{Bytes, key_positions};

use super::cases::split_unquoted;
use super::error::{DefinitionError, ErrorKind};
use super::line::find_unquoted;
use super::source::SourceLine;
use super::{Code, Part, SQL_KEYWORDS, Statement};
use crate::LookAlike;

/// Returns an error if a word would not mean what it seems to mean. The line may otherwise be valid.
pub(super) fn misleading_word(raw: SourceLine) -> Option<DefinitionError> {
    foreign_syntax(raw).or_else(|| unusual_key(raw)).or_else(|| bare_placeholder(raw))
}

fn foreign_syntax(raw: SourceLine) -> Option<DefinitionError> {
    let mut code = Code::new(raw.text);
    // SQL and Lua have punctuation of their own, and parsers that check it.
    let is_sql = SQL_KEYWORDS.contains(&code.word(0));
    if code.word(0).starts_with("EVAL") && code.word(1).starts_with('"') {
        code.words.remove(1);
    }
    let patterns = code.clauses.iter().flat_map(|clause| &clause.patterns).map(String::as_str);
    let outcomes = code.clauses.iter().flat_map(|clause| clause.outcome.split(' '));
    let words = code.words.iter().map(|word| (word.as_str(), is_sql));
    words.chain(patterns.chain(outcomes).map(|word| (word, false))).find_map(|(word, is_sql)| {
        let placeholder = placeholder(word).map(|(at, found)| (at, ErrorKind::LookAlike(found)));
        let (at, kind) = placeholder.or_else(|| punctuation(word).filter(|_| !is_sql))?;
        Some(raw.error(&raw.text[raw.text.find(word)? + at..], kind))
    })
}

/// Returns the cause of the error in an invalid line, if that is a stray character.
pub(super) fn cause_of_error(raw: SourceLine) -> Option<DefinitionError> {
    let is_unquoted = |at: usize, char: char| find_unquoted(raw.text, char.encode_utf8(&mut [0; 4])) == Some(at);
    // A curly quote in a string may be meant to close it.
    let is_unclosed = !raw.text.matches('"').count().is_multiple_of(2);
    let mut chars = raw.text.char_indices().filter(|(_, char)| !char.is_whitespace());
    let first = chars.find_map(|(at, char)| {
        let found = LookAlike::of_char(char).filter(|_| is_unclosed || is_unquoted(at, char))?;
        Some(raw.error(&raw.text[at..], ErrorKind::LookAlike(found)))
    });
    // After a mistyped `->`, the comma between two cases looks like a stray one.
    let is_comma = |kind: &ErrorKind| matches!(kind, ErrorKind::TrailingPunctuation { found } if found == ",");
    first.or_else(|| foreign_syntax(raw).filter(|error| !is_comma(&error.kind)))
}

/// Requires a key without quotes to be words and placeholders, with separators only between them.
fn unusual_key(raw: SourceLine) -> Option<DefinitionError> {
    let code = Some(Code::new(raw.text)).filter(Code::is_command)?;
    let args = Vec::from_iter(code.words.iter().map(|word| Bytes::from(word.as_str())));
    key_positions(&args)?.find_map(|index| {
        let key = code.word(index);
        let is_usual = |at: usize, char: char| match char {
            '_' | '/' | '{' | '}' | '"' => true,
            ':' | '：' | '.' | '-' | '#' | '@' | '|' | '=' | '+' => at > 0 && at + char.len_utf8() < key.len(),
            _ => char.is_alphanumeric() || char.is_whitespace(),
        };
        // The rest of the key is found at its own offset only outside quotes and placeholders.
        let is_bare = |at: usize| find_unquoted(key, &key[at..]).is_some();
        let (at, found) = key.char_indices().find(|(at, char)| !is_usual(*at, *char) && is_bare(*at))?;
        Some(raw.error(&raw.text[raw.text.find(key)? + at..], ErrorKind::StrayInKey { found: found.to_string() }))
    })
}

fn bare_placeholder(raw: SourceLine) -> Option<DefinitionError> {
    let code = Code::new(raw.text);
    let (index, meant) = bare_placeholders(&code).next()?;
    let found = code.word(index);
    let mut earlier = code.words[..index].iter().filter(|word| *word == found);
    let mut same = raw.text.split_whitespace().filter(|word| *word == found);
    let word = same.find(|_| earlier.next().is_none()).unwrap_or(raw.text.trim_start());
    Some(raw.error(word, ErrorKind::BarePlaceholder { found: found.to_owned(), meant }))
}

/// Finds the arguments of a Redis command that are a placeholder without its braces, or a script's `KEYS[1]` or
/// `ARGV[1]`. Returns the index of each, and the placeholder that it probably means.
fn bare_placeholders(code: &Code) -> impl Iterator<Item = (usize, &'static str)> {
    let verb = code.word(0);
    let is_redis = code.is_command() && !SQL_KEYWORDS.contains(&verb);
    // A field of a hash may well be called `token`.
    let is_field = move |index: usize| match verb {
        "HSET" | "HMSET" | "HSETNX" => index.is_multiple_of(2),
        _ => verb.starts_with('H') && index >= 2,
    };
    code.words.iter().enumerate().skip(1).filter(move |_| is_redis).filter_map(move |(index, word)| {
        let meant = match word.split_once('[').filter(|_| word.ends_with(']')) {
            Some((list, _)) if list.eq_ignore_ascii_case("KEYS") => "key",
            Some((list, _)) if list.eq_ignore_ascii_case("ARGV") => "token",
            _ if is_field(index) => return None,
            _ => Part::BUILT_IN.into_iter().map(|(name, _)| name).find(|name| name.eq_ignore_ascii_case(word))?,
        };
        Some((index, meant))
    })
}

/// Quotes the arguments of a definition that look like placeholders, which makes them valid as the text that they are.
pub fn quote_bare_placeholders(definition: &str) -> String {
    let lines =
        Statement::all(definition).into_iter().zip(definition.split_inclusive('\n')).map(|(mut line, typed)| {
            let bare = Vec::from_iter(bare_placeholders(&line.code).filter(|_| line.script().is_none()));
            bare.iter().for_each(|(index, _)| line.code.words[*index] = format!("\"{}\"", line.code.words[*index]));
            if bare.is_empty() { typed.to_owned() } else { format!("{line}\n") }
        });
    lines.collect()
}

fn placeholder(word: &str) -> Option<(usize, LookAlike)> {
    // `{{key}}` is a placeholder in many template languages. `{{{key}}}` is the key as a hash tag.
    let doubled = word.match_indices("{{").find_map(|(at, _)| {
        let (name, _) = word[at + 2..].split_once("}}")?;
        let is_built_in = Part::BUILT_IN.iter().any(|(known, _)| known.eq_ignore_ascii_case(name));
        is_built_in.then(|| (at, LookAlike::Placeholder(format!("{{{{{name}}}}}"))))
    });
    doubled.or_else(|| LookAlike::placeholder(word))
}

/// Checks for a comment, and otherwise only the ends of a word, so that `订单：{key}` is valid.
fn punctuation(word: &str) -> Option<(usize, ErrorKind)> {
    let slashes = find_unquoted(word, "//").filter(|at| !word[..*at].ends_with(':'));
    if let Some(at) = slashes.or((word == "--" || word.starts_with("/*")).then_some(0)) {
        return Some((at, ErrorKind::ForeignComment { found: word[at..at + 2].to_owned() }));
    }
    // `order#1` and `{token}#{now_ms}` are names. Any other text after a `#` may be a comment.
    let is_comment = |text: &&str| !text.starts_with(|char: char| char.is_ascii_digit() || char == '{');
    if let Some(comment) = split_unquoted(word, "#").into_iter().skip(1).find(is_comment) {
        return Some((word.find(&format!("#{comment}"))?, ErrorKind::AttachedComment));
    }
    let (first, (end, last)) = (word.char_indices().next()?, word.char_indices().next_back()?);
    if matches!(last, ';' | ',' | '；' | '，' | '、' | '。') {
        return Some((end, ErrorKind::TrailingPunctuation { found: last.to_string() }));
    }
    [first, (end, last)].into_iter().find_map(|(at, char)| Some((at, ErrorKind::LookAlike(LookAlike::of_char(char)?))))
}
