//! Translates TOML syntax errors, which the `toml` crate provides only as English strings.

use locklab_i18n::{Language, Message, Text, msg, tr};

use super::Diagnostics;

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

/// Adds a diagnostic for each syntax error.
pub fn report_syntax_errors(errors: &[toml::de::Error], diagnostics: &mut Diagnostics) {
    for error in errors {
        let detail = translate(error.message());
        let at = error.span().unwrap_or(0..0);
        diagnostics.add(at, tr!("invalid TOML: {detail}", detail));
    }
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
