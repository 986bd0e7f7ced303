//! Parses the `[lock]` table.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use toml::de::{DeTable, DeValue};

use super::kind;
use crate::config::{Fields, Problems, Value as TomlValue, Word, YEAR, number, short, span, word, wrong_type};
use crate::i18n::Text;
use crate::locks::{Kind, TokenForm, Value};
use crate::scenario::LockSetting;
use crate::time::Span;
use crate::tr;

/// The keys common to all locks.
pub(super) const KEYS: [&str; 11] =
    ["kind", "listing", "key", "keys", "ttl", "retry", "backoff", "jitter", "timeout", "wait", "token"];

/// The minimum TTL, retry delay and timeout.
const SHORTEST: Span = Span::from_millis(1);

const LONGEST: Span = Span::from_secs(100 * 24 * 3_600);

/// The maximum retry delay and timeout.
const SLOWEST: Span = Span::from_secs(3_600);

const TOKENS: [(&str, TokenForm); 3] =
    [("unique", TokenForm::Unique), ("per-client", TokenForm::PerClient), ("fixed", TokenForm::Fixed)];

const MOST_KEYS: usize = 15;

/// The parsed `[lock]` table, with the context needed to parse the rest of the file.
pub(super) struct Lock {
    pub(super) setting: LockSetting,
    pub(super) kind: Kind,
    pub(super) keys: Keys,
    /// The default for a client's `wait`.
    pub(super) wait: Option<Span>,
    /// The byte range of each key in the table.
    pub(super) places: BTreeMap<String, Range<usize>>,
}

/// The way in which lock keys are declared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Keys {
    /// One key for all clients.
    One,
    /// `key = "order:{cell}"`: one key per resource cell.
    PerCell,
    /// `keys = ["a", "b"]`: each step names its key.
    Named,
}

/// Parses the table. `cells` are the names of the resource's cells.
pub(super) fn lock(table: &DeTable, fields: &Fields, cells: &[Arc<str>], problems: &mut Problems) -> Option<Lock> {
    let kind = match fields.value("kind") {
        Some(value) => word(value, problems),
        None => {
            fields.missing("kind", "kind = \"token-lua\"", problems);
            None
        }
    };
    let listing = fields.word("listing", problems);
    let kind = kind.and_then(|kind| kind::resolve(&kind, listing.as_ref(), problems));
    let (keys, form) = keys(fields, cells, problems);
    let defaults = kind.as_ref().map(|kind| kind.defaults).unwrap_or_default();
    let ttl = fields.span("ttl", SHORTEST..=LONGEST, problems).unwrap_or(defaults.ttl);
    let retry = fields.span("retry", SHORTEST..=SLOWEST, problems).unwrap_or(defaults.retry);
    let backoff = fields.span("backoff", retry..=SLOWEST, problems).unwrap_or(Span::ZERO);
    let jitter = fields.span("jitter", Span::ZERO..=SLOWEST, problems).unwrap_or(defaults.jitter);
    let timeout = fields.span("timeout", SHORTEST..=SLOWEST, problems).or(defaults.timeout);
    let token = fields.one_of("token", &TOKENS, problems).unwrap_or(defaults.token);
    let wait = wait(fields, problems);
    let mut extra = BTreeMap::new();
    for (key, value) in table.iter().filter(|(key, _)| !KEYS.contains(&key.get_ref().as_ref())) {
        extra.extend(extra_value(value, problems).map(|value| (key.get_ref().to_string(), value)));
    }
    let kind = kind?;
    let setting = LockSetting {
        kind: kind.name.clone(),
        listing: listing.map(|listing| Arc::from(listing.text)),
        keys,
        ttl,
        retry,
        backoff,
        jitter,
        timeout,
        token,
        extra,
    };
    let places = table.keys().map(|key| (key.get_ref().to_string(), key.span())).collect();
    Some(Lock { setting, kind, keys: form, wait, places })
}

/// Parses `wait`, the acquisition timeout. `"for-ever"` yields `None`.
pub(super) fn wait(fields: &Fields, problems: &mut Problems) -> Option<Span> {
    let word = fields.word("wait", problems).filter(|word| word.text != "for-ever")?;
    span(&word, Span::ZERO..=YEAR, problems)
}

fn keys(fields: &Fields, cells: &[Arc<str>], problems: &mut Problems) -> (Vec<Arc<str>>, Keys) {
    if let Some(words) = fields.words("keys", problems) {
        if fields.value("key").is_some() {
            problems.add(
                fields.key_at("keys"),
                Text::new("`key` and `keys` cannot be used together", "`key` 与 `keys` 不能同时写"),
            );
        }
        if words.is_empty() || words.len() > MOST_KEYS {
            problems.add(fields.key_at("keys"), tr!("invalid number of keys", "键的数量无效")).allowed(tr!(
                "1 to {most}",
                "1 到 {most} 个",
                most = MOST_KEYS.to_string()
            ));
        }
        let mut keys: Vec<Arc<str>> = Vec::new();
        for word in words.iter().take(MOST_KEYS) {
            if is_key(word, problems) && keys.iter().any(|key| **key == *word.text) {
                let given = short(word.text);
                problems.add(word.at.clone(), tr!("duplicate key \"{given}\"", "键 \"{given}\" 重复", given));
            }
            keys.push(Arc::from(word.text));
        }
        return (keys, Keys::Named);
    }
    let Some(word) = fields.word("key", problems).filter(|word| is_key(word, problems)) else {
        return (vec![Arc::from("lock")], Keys::One);
    };
    if word.text.contains("{cell}") {
        return (cells.iter().map(|cell| Arc::from(word.text.replace("{cell}", cell))).collect(), Keys::PerCell);
    }
    (vec![Arc::from(word.text)], Keys::One)
}

fn is_key(word: &Word, problems: &mut Problems) -> bool {
    let plain = word.text.replace("{cell}", "");
    let good = !word.text.is_empty()
        && word.text.chars().count() <= 64
        && !plain.contains(|letter: char| letter.is_whitespace() || letter.is_control() || "{}\"'".contains(letter));
    if !good {
        let given = short(word.text);
        problems.add(word.at.clone(), tr!("invalid key \"{given}\"", "键 \"{given}\" 无效", given)).allowed(tr!(
            "1 to 64 characters without spaces, quotes or braces; `{{cell}}` expands to the client's cell",
            "1 到 64 个字符，不含空格、引号和花括号；`{{cell}}` 代表客户端的单元"
        ));
    }
    good
}

/// Parses a lock-specific parameter. It is validated later, once the set of locks is known.
fn extra_value(value: &TomlValue, problems: &mut Problems) -> Option<Value> {
    match value.get_ref() {
        DeValue::Boolean(switch) => Some(Value::Switch(*switch)),
        DeValue::Integer(_) => number(value, i64::MIN..=i64::MAX, problems).map(Value::Number),
        DeValue::String(text) => Some(match text.parse::<Span>() {
            Ok(span) => Value::Span(span),
            Err(_) => Value::Word(text.to_string()),
        }),
        other => {
            wrong_type(value.span(), ("a boolean, an integer or a string", "布尔值、整数或字符串"), other, problems);
            None
        }
    }
}
//@ SHORTEST MIN_DURATION, LONGEST MAX_TTL, SLOWEST MAX_DELAY, Lock ParsedLock, Keys KeyScheme, places ranges, listing definition, form scheme, is_key validate_key, good is_valid, switch flag
//@ problems diagnostics, word input, words items, most max, letter char, MOST_KEYS MAX_KEYS
