//! Typed access to TOML values.
//!
//! On an invalid value, these functions add a diagnostic and return `None`. A missing key also yields `None`, but is
//! only an error with [`Fields::required`].

use std::ops::{Range, RangeInclusive};

use locklab_history::time::{Span, SpanError};
use locklab_i18n::{Localize, Message, Text, msg, tr};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::mistaken_keys::meant_event;
use super::problem::{Place, Problem};
use super::{Diagnostic, Diagnostics, MistakenKey, flag, keyword, spelling};

/// The maximum duration in a configuration file.
pub const YEAR: Span = Span::from_secs(365 * 24 * 3_600);

/// A TOML value with its byte range in the source.
pub type TomlValue<'t> = Spanned<DeValue<'t>>;

/// A table that has been checked for unknown keys.
pub struct Fields<'t> {
    table: &'t DeTable<'t>,
    /// The byte range of the table header.
    pub(crate) at: Range<usize>,
}

/// A string value with its source location.
#[derive(Clone, Debug)]
pub struct SpannedStr<'t> {
    /// The unescaped contents.
    pub text: &'t str,
    /// The byte range in the source, including the quotes.
    pub(crate) at: Range<usize>,
}

impl<'t> Fields<'t> {
    /// Wraps a table and reports each key that is not in `keys`. `name` appears in messages, such as `[lock]`; it is
    /// empty for the root table.
    pub fn new(
        table: &'t DeTable<'t>,
        at: Range<usize>,
        name: &str,
        keys: &[&str],
        diagnostics: &mut Diagnostics,
    ) -> Fields<'t> {
        for key in table.keys() {
            let given = key.get_ref();
            if !keys.contains(&given.as_ref()) {
                unknown_key(key.span(), given, name, keys, diagnostics);
            }
        }
        Fields { table, at }
    }

    /// Returns the sub-table under `key`.
    pub(crate) fn section(&self, key: &str, keys: &[&str], diagnostics: &mut Diagnostics) -> Option<Fields<'t>> {
        let value = self.value(key)?;
        Some(Fields::new(table(value, diagnostics)?, value.span(), &format!("[{key}]"), keys, diagnostics))
    }

    /// Returns the value of `key`, or reports that it is missing.
    pub(crate) fn required(
        &self,
        key: &str,
        example: &str,
        diagnostics: &mut Diagnostics,
    ) -> Option<&'t TomlValue<'t>> {
        let value = self.value(key);
        if value.is_none() {
            self.report_missing(key, example, diagnostics);
        }
        value
    }

    /// Returns the value of `key`.
    pub fn value(&self, key: &str) -> Option<&'t TomlValue<'t>> {
        self.table.iter().find(|(name, _)| name.get_ref() == key).map(|(_, value)| value)
    }

    /// Returns the byte range of `key`, or of the table header if the key is absent.
    pub fn key_range(&self, key: &str) -> Range<usize> {
        self.table.keys().find(|name| name.get_ref() == key).map_or_else(|| self.at.clone(), Spanned::span)
    }

    /// Returns the keys that the table has.
    pub(crate) fn keys(&self) -> Vec<&'t str> {
        self.table.keys().map(|key| key.get_ref().as_ref()).collect()
    }

    /// Reports each problem at its place in this table. Returns whether there was any.
    pub(crate) fn report(&self, problems: impl IntoIterator<Item = Problem>, diagnostics: &mut Diagnostics) -> bool {
        let mut found = false;
        for problem in problems {
            let at = self.locate(&problem.place).unwrap_or_else(|| self.at.clone());
            found |= diagnostics.report(&at, [problem]);
        }
        found
    }

    /// Returns the byte range of a place. Items are counted as [`Fields::strings`] returns them.
    fn locate(&self, place: &Place) -> Option<Range<usize>> {
        Some(match place {
            Place::Whole => self.at.clone(),
            Place::Key(key) => self.key_range(key),
            Place::Value(key) => self.value(key)?.span(),
            Place::Item(key, index) => match self.value(key)?.get_ref() {
                DeValue::Array(list) => list.iter().filter(|item| item.get_ref().is_str()).nth(*index)?.span(),
                _ => self.value(key)?.span(),
            },
        })
    }

    /// Reports a missing key.
    pub(crate) fn report_missing(&self, key: &str, example: &str, diagnostics: &mut Diagnostics) {
        diagnostics.add_missing(self.at.clone(), key).hint(tr!("for example: `{example}`", example));
    }

    /// Reads a string.
    pub fn string(&self, key: &str, diagnostics: &mut Diagnostics) -> Option<SpannedStr<'t>> {
        string(self.value(key)?, diagnostics)
    }

    /// Reads a duration within `bounds`. A [`Span`] is a duration, unlike the `span` of a TOML value, its byte range.
    pub(crate) fn span(&self, key: &str, bounds: RangeInclusive<Span>, diagnostics: &mut Diagnostics) -> Option<Span> {
        span_value(self.value(key)?, bounds, diagnostics)
    }

    /// Reads an integer within `bounds`.
    pub(crate) fn integer(&self, key: &str, bounds: RangeInclusive<i64>, diagnostics: &mut Diagnostics) -> Option<i64> {
        integer(self.value(key)?, bounds, diagnostics)
    }

    /// Reads `true` or `false`.
    pub fn boolean(&self, key: &str, diagnostics: &mut Diagnostics) -> Option<bool> {
        let value = self.value(key)?;
        let found = value.get_ref().as_bool().or_else(|| flag(value.get_ref().as_str()?));
        if found.is_none() {
            wrong_type(value.span(), msg!("a boolean"), value.get_ref(), diagnostics);
        }
        found
    }

    /// Reads a string and looks it up in `names`.
    pub(crate) fn one_of<T: Copy>(&self, key: &str, names: &[(&str, T)], diagnostics: &mut Diagnostics) -> Option<T> {
        let string = self.string(key, diagnostics)?;
        let found = keyword(string.text, names).copied();
        if found.is_none() {
            let noun = tr!("`{key}` value", key);
            unknown_name(&string, noun, names.iter().map(|(name, _)| *name), diagnostics);
        }
        found
    }

    /// Reads an array of strings, or a single string.
    pub fn strings(&self, key: &str, diagnostics: &mut Diagnostics) -> Option<Vec<SpannedStr<'t>>> {
        let value = self.value(key)?;
        match value.get_ref() {
            DeValue::Array(list) => Some(list.iter().filter_map(|value| string(value, diagnostics)).collect()),
            _ => Some(vec![string(value, diagnostics)?]),
        }
    }

    /// Reads a [`time_string`].
    pub(crate) fn time_string(&self, key: &str, diagnostics: &mut Diagnostics) -> Option<SpannedStr<'t>> {
        time_string(self.value(key)?, diagnostics)
    }

    /// Reads one [`time_string`], or an array of them.
    pub(crate) fn time_strings(&self, key: &str, diagnostics: &mut Diagnostics) -> Option<Vec<SpannedStr<'t>>> {
        let value = self.value(key)?;
        match value.get_ref() {
            DeValue::Array(list) => Some(list.iter().filter_map(|value| time_string(value, diagnostics)).collect()),
            _ => Some(vec![time_string(value, diagnostics)?]),
        }
    }

    /// Reads `{ en = "...", zh = "..." }`, or a single string for both languages.
    pub(crate) fn text(&self, key: &str, diagnostics: &mut Diagnostics) -> Option<Text> {
        let value = self.value(key)?;
        let DeValue::Table(table) = value.get_ref() else {
            return string(value, diagnostics).map(|string| Text::same(string.text));
        };
        let fields = Fields::new(table, value.span(), &format!("`{key}`"), &["en", "zh"], diagnostics);
        let mut in_language = |tag| {
            let value = fields.required(tag, &format!("{tag} = \"...\""), diagnostics)?;
            string(value, diagnostics)
        };
        let (en, zh) = (in_language("en"), in_language("zh"));
        Some(Text::new(en?.text, zh?.text))
    }
}

impl<'t> SpannedStr<'t> {
    /// Returns whether this is Locklab's own `word`, in any letter case.
    pub(crate) fn is(&self, word: &str) -> bool {
        spelling(self.text, [word]) == word
    }

    /// Maps a byte range of the contents to a range in the source. Falls back to the whole string if it has escapes.
    pub(crate) fn subrange(&self, part: Range<usize>, diagnostics: &Diagnostics) -> Range<usize> {
        let raw = diagnostics.text().get(self.at.clone()).unwrap_or("");
        // Try each TOML string syntax. A multi-line string drops a newline that directly follows its opening quotes.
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
pub fn table<'t>(value: &'t TomlValue<'t>, diagnostics: &mut Diagnostics) -> Option<&'t DeTable<'t>> {
    match value.get_ref() {
        DeValue::Table(table) => Some(table),
        other => {
            wrong_type(value.span(), msg!("a table"), other, diagnostics);
            None
        }
    }
}

/// Reads an array of tables, `[[name]]`.
pub(crate) fn tables<'t>(
    value: &'t TomlValue<'t>,
    name: &str,
    diagnostics: &mut Diagnostics,
) -> Vec<(&'t DeTable<'t>, Range<usize>)> {
    match value.get_ref() {
        DeValue::Array(list) => list.iter().filter_map(|item| Some((table(item, diagnostics)?, item.span()))).collect(),
        DeValue::Table(_) => {
            diagnostics
                .add(value.span(), tr!("`{name}` must be an array of tables", name))
                .hint(tr!("write `[[{name}]]`", name));
            Vec::new()
        }
        other => {
            wrong_type(value.span(), msg!("an array of tables"), other, diagnostics);
            Vec::new()
        }
    }
}

/// Reads a string.
pub(crate) fn string<'t>(value: &'t TomlValue<'t>, diagnostics: &mut Diagnostics) -> Option<SpannedStr<'t>> {
    match value.get_ref() {
        DeValue::String(text) => Some(SpannedStr { text: text.as_ref(), at: value.span() }),
        other => {
            wrong_type(value.span(), msg!("a string"), other, diagnostics);
            None
        }
    }
}

/// Reads a duration within `bounds`.
pub(crate) fn span_value(
    value: &TomlValue,
    bounds: RangeInclusive<Span>,
    diagnostics: &mut Diagnostics,
) -> Option<Span> {
    reject_bare_number(value, diagnostics)?;
    let DeValue::String(text) = value.get_ref() else {
        let expected = msg!("a duration string such as \"10s\"");
        wrong_type(value.span(), expected, value.get_ref(), diagnostics);
        return None;
    };
    span(&SpannedStr { text, at: value.span() }, bounds, diagnostics)
}

/// Reports a TOML number in the place of a duration, as in `ttl = 3600`, and then returns `None`.
fn reject_bare_number(value: &TomlValue, diagnostics: &mut Diagnostics) -> Option<()> {
    let text = match value.get_ref() {
        DeValue::Integer(number) => number.as_str(),
        DeValue::Float(number) => number.as_str(),
        _ => return Some(()),
    };
    invalid_duration(&SpannedStr { text, at: value.span() }, SpanError::NoUnit, diagnostics);
    None
}

/// Reads a string that can be a duration or something else, such as `"forever"` or `"A.acquired + 2s"`.
pub(crate) fn time_string<'t>(value: &'t TomlValue<'t>, diagnostics: &mut Diagnostics) -> Option<SpannedStr<'t>> {
    reject_bare_number(value, diagnostics)?;
    string(value, diagnostics)
}

/// Parses a string as a duration within `bounds`.
pub(crate) fn span(string: &SpannedStr, bounds: RangeInclusive<Span>, diagnostics: &mut Diagnostics) -> Option<Span> {
    let given = excerpt(string.text);
    match string.text.parse::<Span>() {
        Ok(span) if bounds.contains(&span) => Some(span),
        Ok(_) | Err(SpanError::TooPrecise | SpanError::TooLong) => {
            let (low, high) = (bounds.start(), bounds.end());
            diagnostics.add(string.at.clone(), tr!("\"{given}\" is out of range", given)).allowed(tr!(
                "{low} to {high}, in whole microseconds",
                low = low.to_string(),
                high = high.to_string()
            ));
            None
        }
        Err(error) => {
            invalid_duration(string, error, diagnostics);
            None
        }
    }
}

/// Splits `text` at whitespace, except within a duration: `ttl=1 min 30 s` and `-2 s` are one word each.
pub(crate) fn words(text: &str) -> Vec<&str> {
    /// The longest duration has two words, a number and a unit, for each of the six units.
    const MAX_DURATION_WORDS: usize = 12;
    // The duration may follow a name or a sign, as in `ttl=5s` and `-2s`.
    let is_duration = |word: &&str| word.rsplit(['=', '+', '-']).next().is_some_and(|end| end.parse::<Span>().is_ok());
    let mut words = Vec::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        // Take the longest run of words that forms one duration, or else a single word.
        let ends = rest.match_indices(char::is_whitespace).map(|(end, _)| end).chain([rest.len()]);
        let prefixes: Vec<&str> = ends.take(MAX_DURATION_WORDS).map(|end| rest[..end].trim_end()).collect();
        // A name or sign after the first word starts another value, as in `ttl=5s cancel=1s`.
        let is_one_value = |prefix: &&str| !prefix[prefixes[0].len()..].contains(['=', '+', '-']);
        let word = prefixes.iter().copied().filter(is_one_value).rfind(is_duration).unwrap_or(prefixes[0]);
        words.push(word);
        rest = rest[word.len()..].trim_start();
    }
    words
}

/// Reports a malformed duration.
pub(crate) fn invalid_duration(string: &SpannedStr, error: SpanError, diagnostics: &mut Diagnostics) {
    let given = excerpt(string.text);
    let diagnostic = diagnostics.add(string.at.clone(), tr!("invalid duration \"{given}\"", given));
    diagnostic.allowed(tr!("a number with a unit: us, ms, s, m, h or d, such as \"250ms\""));
    if error == SpanError::NoUnit && string.text.bytes().all(|byte| byte.is_ascii_digit()) {
        diagnostic.hint(tr!("add a unit, as in \"{given}s\" or \"{given}ms\"", given));
    }
}

/// Reads an integer within `bounds`.
pub fn integer(value: &TomlValue, bounds: RangeInclusive<i64>, diagnostics: &mut Diagnostics) -> Option<i64> {
    let DeValue::Integer(literal) = value.get_ref() else {
        wrong_type(value.span(), msg!("an integer"), value.get_ref(), diagnostics);
        return None;
    };
    let integer =
        i64::from_str_radix(literal.as_str(), literal.radix()).ok().filter(|integer| bounds.contains(integer));
    if integer.is_none() {
        let given = excerpt(literal.as_str());
        let (low, high) = bounds.into_inner();
        diagnostics.add(value.span(), tr!("{given} is out of range", given)).allowed(tr!(
            "{low} to {high}",
            low = low.to_string(),
            high = high.to_string()
        ));
    }
    integer
}

/// Reports an unknown key. `table` is empty for the root table.
pub(crate) fn unknown_key(at: Range<usize>, given: &str, table: &str, keys: &[&str], diagnostics: &mut Diagnostics) {
    let given = excerpt(given);
    let message = match table {
        "" => tr!("unknown key `{given}`", given),
        table => {
            tr!("unknown key `{given}` in {table}", given, table)
        }
    };
    let diagnostic = diagnostics.add(at, message);
    match MistakenKey::find(&given).filter(|mistake| mistake.tables.contains(&table)) {
        Some(mistake) => diagnostic.hint(mistake.advice.text()),
        None => diagnostic.names(&given, keys.iter().copied()),
    };
}

/// Reports a name that is not in `names`. `noun` is the kind of name, such as "lock".
pub(crate) fn unknown_name<'n, 'p>(
    string: &SpannedStr,
    noun: impl Localize,
    names: impl IntoIterator<Item = &'n str>,
    diagnostics: &'p mut Diagnostics,
) -> &'p mut Diagnostic {
    let given = excerpt(string.text);
    let message = tr!("unknown {noun} \"{given}\"", noun, given);
    diagnostics.add(string.at.clone(), message).names(&given, names)
}

/// Reports an event that is not in `names`.
pub(crate) fn unknown_event(string: &SpannedStr, noun: Message, names: &[&str], diagnostics: &mut Diagnostics) {
    let diagnostic = unknown_name(string, noun, names.iter().copied(), diagnostics);
    if let Some(meant) = meant_event(string.text).filter(|meant| names.contains(meant)) {
        diagnostic.suggest(meant);
    }
}

/// Reports a type mismatch. `expected` describes the correct type.
pub fn wrong_type(at: Range<usize>, expected: Message, given: &DeValue, diagnostics: &mut Diagnostics) {
    let found = match given {
        DeValue::String(_) => msg!("a string"),
        DeValue::Integer(_) => msg!("an integer"),
        DeValue::Float(_) => msg!("a float"),
        DeValue::Boolean(_) => msg!("a boolean"),
        DeValue::Datetime(_) => msg!("a date"),
        DeValue::Array(_) => msg!("an array"),
        DeValue::Table(_) => msg!("found type" => "a table"),
    };
    diagnostics.add(at, tr!("expected {expected}, found {found}", expected, found));
}

/// Truncates user input to 40 characters and replaces control characters, for quoting in a message.
pub(crate) fn excerpt(text: &str) -> String {
    let mut excerpt: String = text.chars().take(40).map(|c| if c.is_control() { '\u{fffd}' } else { c }).collect();
    if text.chars().nth(40).is_some() {
        excerpt.push('…');
    }
    excerpt
}
