//! Typed access to TOML values.
//!
//! On an invalid value, these functions add a diagnostic and return `None`. A missing key also yields `None`, but is
//! only an error with [`Fields::needed`].

use std::ops::{Range, RangeInclusive};

use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::{Problem, Problems};
use crate::i18n::Text;
use crate::time::{Span, SpanError};
use crate::tr;

/// The maximum duration in a configuration file.
pub(crate) const YEAR: Span = Span::from_secs(365 * 24 * 3_600);

/// A TOML value with its byte range in the source.
pub(crate) type Value<'t> = Spanned<DeValue<'t>>;

/// A table that has been checked for unknown keys.
pub(crate) struct Fields<'t> {
    table: &'t DeTable<'t>,
    /// The byte range of the table header.
    pub(crate) at: Range<usize>,
}

/// A string value with its source location.
#[derive(Clone, Debug)]
pub(crate) struct Word<'t> {
    /// The unescaped contents.
    pub(crate) text: &'t str,
    /// The byte range in the source, including the quotes.
    pub(crate) at: Range<usize>,
}

impl<'t> Fields<'t> {
    /// Wraps a table and reports each key that is not in `keys`. `name` appears in messages, such as `[lock]`; it is
    /// empty for the root table.
    pub(crate) fn open(
        table: &'t DeTable<'t>,
        at: Range<usize>,
        name: &str,
        keys: &[&str],
        problems: &mut Problems,
    ) -> Fields<'t> {
        for key in table.keys() {
            let given = key.get_ref();
            if !keys.contains(&given.as_ref()) {
                unknown_key(key.span(), given, name, keys, problems);
            }
        }
        Fields { table, at }
    }

    /// Returns the sub-table under `key`.
    pub(crate) fn section(&self, key: &str, keys: &[&str], problems: &mut Problems) -> Option<Fields<'t>> {
        let value = self.value(key)?;
        Some(Fields::open(table(value, problems)?, value.span(), &format!("[{key}]"), keys, problems))
    }

    /// Returns the value of `key`, or reports that it is missing.
    pub(crate) fn needed(&self, key: &str, example: &str, problems: &mut Problems) -> Option<&'t Value<'t>> {
        let value = self.value(key);
        if value.is_none() {
            self.missing(key, example, problems);
        }
        value
    }

    /// Returns the value of `key`.
    pub(crate) fn value(&self, key: &str) -> Option<&'t Value<'t>> {
        self.table.iter().find(|(name, _)| name.get_ref() == key).map(|(_, value)| value)
    }

    /// Returns the byte range of `key`, or of the table header if the key is absent.
    pub(crate) fn key_at(&self, key: &str) -> Range<usize> {
        self.table.keys().find(|name| name.get_ref() == key).map_or_else(|| self.at.clone(), Spanned::span)
    }

    /// Reports a missing key.
    pub(crate) fn missing(&self, key: &str, example: &str, problems: &mut Problems) {
        problems.add(self.at.clone(), tr!("missing `{key}`", "缺少 `{key}`", key)).hint(tr!(
            "for example: `{example}`",
            "例如写成 `{example}`",
            example
        ));
    }

    /// Reads a string.
    pub(crate) fn word(&self, key: &str, problems: &mut Problems) -> Option<Word<'t>> {
        word(self.value(key)?, problems)
    }

    /// Reads a duration within `bounds`.
    pub(crate) fn span(&self, key: &str, bounds: RangeInclusive<Span>, problems: &mut Problems) -> Option<Span> {
        span_value(self.value(key)?, bounds, problems)
    }

    /// Reads an integer within `bounds`.
    pub(crate) fn number(&self, key: &str, bounds: RangeInclusive<i64>, problems: &mut Problems) -> Option<i64> {
        number(self.value(key)?, bounds, problems)
    }

    /// Reads a string and looks it up in `names`.
    pub(crate) fn one_of<T: Copy>(&self, key: &str, names: &[(&str, T)], problems: &mut Problems) -> Option<T> {
        let word = self.word(key, problems)?;
        let found = names.iter().find(|(name, _)| *name == word.text).map(|(_, value)| *value);
        if found.is_none() {
            let what = (format!("`{key}` value"), format!(" `{key}` 取值"));
            unknown_name(&word, (&what.0, &what.1), names.iter().map(|(name, _)| *name), problems);
        }
        found
    }

    /// Reads an array of strings, or a single string.
    pub(crate) fn words(&self, key: &str, problems: &mut Problems) -> Option<Vec<Word<'t>>> {
        let value = self.value(key)?;
        match value.get_ref() {
            DeValue::Array(list) => Some(list.iter().filter_map(|value| word(value, problems)).collect()),
            _ => Some(vec![word(value, problems)?]),
        }
    }

    /// Reads `{ en = "...", zh = "..." }`, or a single string for both languages.
    pub(crate) fn text(&self, key: &str, problems: &mut Problems) -> Option<Text> {
        let value = self.value(key)?;
        let DeValue::Table(table) = value.get_ref() else {
            return word(value, problems).map(|word| Text::same(word.text));
        };
        let fields = Fields::open(table, value.span(), &format!("`{key}`"), &["en", "zh"], problems);
        let mut in_language = |tag| {
            let value = fields.needed(tag, &format!("{tag} = \"...\""), problems)?;
            word(value, problems)
        };
        let (en, zh) = (in_language("en"), in_language("zh"));
        Some(Text::new(en?.text, zh?.text))
    }
}

impl<'t> Word<'t> {
    /// Maps a byte range of the contents to a range in the source. Falls back to the whole string if it has escapes.
    pub(crate) fn part(&self, part: Range<usize>, problems: &Problems) -> Range<usize> {
        let raw = problems.text().get(self.at.clone()).unwrap_or("");
        for (quote, newline) in [("\"\"\"", "\n"), ("'''", "\n"), ("\"\"\"", ""), ("'''", ""), ("\"", ""), ("'", "")] {
            let inner = raw.strip_prefix(quote).and_then(|raw| raw.strip_prefix(newline));
            if inner.and_then(|raw| raw.strip_suffix(quote)) == Some(self.text) {
                let start = self.at.start + quote.len() + newline.len();
                return start + part.start..start + part.end.max(part.start);
            }
        }
        self.at.clone()
    }
}

/// Reads a table.
pub(crate) fn table<'t>(value: &'t Value<'t>, problems: &mut Problems) -> Option<&'t DeTable<'t>> {
    match value.get_ref() {
        DeValue::Table(table) => Some(table),
        other => {
            wrong_type(value.span(), ("a table", "一个表"), other, problems);
            None
        }
    }
}

/// Reads an array of tables, `[[name]]`.
pub(crate) fn tables<'t>(
    value: &'t Value<'t>,
    name: &str,
    problems: &mut Problems,
) -> Vec<(&'t DeTable<'t>, Range<usize>)> {
    match value.get_ref() {
        DeValue::Array(list) => list.iter().filter_map(|item| Some((table(item, problems)?, item.span()))).collect(),
        DeValue::Table(_) => {
            problems
                .add(value.span(), tr!("`{name}` must be an array of tables", "`{name}` 必须是表数组", name))
                .hint(tr!("write `[[{name}]]`", "写成 `[[{name}]]`", name));
            Vec::new()
        }
        other => {
            wrong_type(value.span(), ("an array of tables", "表数组"), other, problems);
            Vec::new()
        }
    }
}

/// Reads a string.
pub(crate) fn word<'t>(value: &'t Value<'t>, problems: &mut Problems) -> Option<Word<'t>> {
    match value.get_ref() {
        DeValue::String(text) => Some(Word { text: text.as_ref(), at: value.span() }),
        other => {
            wrong_type(value.span(), ("a string", "字符串"), other, problems);
            None
        }
    }
}

/// Reads a duration within `bounds`.
pub(crate) fn span_value(value: &Value, bounds: RangeInclusive<Span>, problems: &mut Problems) -> Option<Span> {
    let DeValue::String(text) = value.get_ref() else {
        let wanted = ("a duration string such as \"10s\"", "时长字符串（如 \"10s\"）");
        wrong_type(value.span(), wanted, value.get_ref(), problems);
        return None;
    };
    span(&Word { text, at: value.span() }, bounds, problems)
}

/// Parses a string as a duration within `bounds`.
pub(crate) fn span(word: &Word, bounds: RangeInclusive<Span>, problems: &mut Problems) -> Option<Span> {
    let given = short(word.text);
    match word.text.parse::<Span>() {
        Ok(span) if bounds.contains(&span) => Some(span),
        Ok(_) | Err(SpanError::TooFine | SpanError::TooLong) => {
            let (low, high) = (bounds.start(), bounds.end());
            let high = if *high == YEAR { "365d".to_owned() } else { high.to_string() };
            problems.add(word.at.clone(), tr!("\"{given}\" is out of range", "\"{given}\" 超出范围", given)).allowed(
                tr!(
                    "{low} to {high}, in whole microseconds",
                    "{low} 到 {high}，最小单位为微秒",
                    low = low.to_string(),
                    high = high.to_string()
                ),
            );
            None
        }
        Err(error) => {
            not_a_span(word, error, problems);
            None
        }
    }
}

/// Reports a malformed duration.
pub(crate) fn not_a_span(word: &Word, error: SpanError, problems: &mut Problems) {
    let given = short(word.text);
    let problem = problems.add(word.at.clone(), tr!("invalid duration \"{given}\"", "时长 \"{given}\" 无效", given));
    problem.allowed(tr!(
        "a number with a unit: us, ms, s, m, h or d, such as \"250ms\"",
        "数字加单位：us、ms、s、m、h 或 d，例如 \"250ms\""
    ));
    if error == SpanError::NoUnit && word.text.bytes().all(|byte| byte.is_ascii_digit()) {
        problem.hint(tr!(
            "add a unit, as in \"{given}s\" or \"{given}ms\"",
            "请加上单位，如 \"{given}s\" 或 \"{given}ms\"",
            given
        ));
    }
}

/// Reads an integer within `bounds`.
pub(crate) fn number(value: &Value, bounds: RangeInclusive<i64>, problems: &mut Problems) -> Option<i64> {
    let DeValue::Integer(integer) = value.get_ref() else {
        wrong_type(value.span(), ("an integer", "整数"), value.get_ref(), problems);
        return None;
    };
    let number = i64::from_str_radix(integer.as_str(), integer.radix()).ok().filter(|number| bounds.contains(number));
    if number.is_none() {
        let given = short(integer.as_str());
        let (low, high) = bounds.into_inner();
        problems.add(value.span(), tr!("{given} is out of range", "{given} 超出范围", given)).allowed(tr!(
            "{low} to {high}",
            "{low} 到 {high}",
            low = low.to_string(),
            high = high.to_string()
        ));
    }
    number
}

/// Reports an unknown key. `table` is empty for the root table.
pub(crate) fn unknown_key(at: Range<usize>, given: &str, table: &str, keys: &[&str], problems: &mut Problems) {
    let given = short(given);
    let message = match table {
        "" => tr!("unknown key `{given}`", "未知的键 `{given}`", given),
        table => {
            tr!("unknown key `{given}` in {table}", "{table} 中有未知的键 `{given}`", given, table)
        }
    };
    problems.add(at, message).names(&given, keys.iter().copied());
}

/// Reports a name that is not in `names`. `noun` is the kind of name in English and Chinese, such as "lock".
pub(crate) fn unknown_name<'n, 'p>(
    word: &Word,
    noun: (&str, &str),
    names: impl IntoIterator<Item = &'n str>,
    problems: &'p mut Problems,
) -> &'p mut Problem {
    let given = short(word.text);
    let message =
        tr!("unknown {noun} \"{given}\"", "未知的{noun} \"{given}\"", noun = Text::new(noun.0, noun.1), given);
    problems.add(word.at.clone(), message).names(&given, names)
}

/// Reports a type mismatch. `expected` describes the correct type in English and Chinese.
pub(crate) fn wrong_type(at: Range<usize>, wanted: (&str, &str), given: &DeValue, problems: &mut Problems) {
    let (en, zh) = match given {
        DeValue::String(_) => ("a string", "字符串"),
        DeValue::Integer(_) => ("an integer", "整数"),
        DeValue::Float(_) => ("a float", "小数"),
        DeValue::Boolean(_) => ("a boolean", "布尔值"),
        DeValue::Datetime(_) => ("a date", "日期"),
        DeValue::Array(_) => ("an array", "数组"),
        DeValue::Table(_) => ("a table", "表"),
    };
    let (wanted, found) = (Text::new(wanted.0, wanted.1), Text::new(en, zh));
    problems.add(at, tr!("expected {wanted}, found {found}", "应为{wanted}，实际为{found}", wanted, found));
}

/// Truncates user input to 40 characters and replaces control characters, for quoting in a message.
pub(crate) fn short(text: &str) -> String {
    let mut short: String = text.chars().take(40).map(|c| if c.is_control() { '\u{fffd}' } else { c }).collect();
    if text.chars().nth(40).is_some() {
        short.push('…');
    }
    short
}
//@ Word SpannedStr, word string, words strings, needed required, Fields.open new, key_at key_range, missing report_missing, Word.part subrange, not_a_span invalid_duration, short excerpt, wanted expected, what noun, number integer, number.integer literal
//@ problems diagnostics, problem diagnostic
