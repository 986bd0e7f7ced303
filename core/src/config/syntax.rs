//! Translates TOML syntax errors, which the `toml` crate provides only as English strings.

use super::Diagnostics;
use crate::i18n::{Language, Message, Text};
use crate::{msg, tr};

/// The common errors. Others are shown in English.
const REASONS: &[Message] = &[
    ("`_` may only go between digits", "`_` 只能写在数字之间"),
    ("duplicate key", "键重复"),
    ("extra `=`", "多了一个 `=`"),
    ("extra comma in array", "数组里多了一个逗号"),
    ("extra comma in inline table", "内联表里多了一个逗号"),
    ("floating-point number overflowed", "浮点数超出范围"),
    ("integer number overflowed", "整数超出范围"),
    ("invalid unquoted key", "不加引号的键里有不允许的字符"),
    ("invalid value", "值无效"),
    ("key with no value", "键没有值"),
    ("missing assignment between key-value pairs", "键和值之间缺少 `=`"),
    ("missing comma between array elements", "数组元素之间缺少逗号"),
    ("missing comma between key-value pairs", "键值对之间缺少逗号"),
    ("missing escaped value", "反斜杠后面缺少字符"),
    ("missing opening quote", "缺少开头的引号"),
    ("missing value", "缺少值"),
    ("missing value for key", "键没有值"),
    ("string values must be quoted", "字符串要加引号"),
    ("unclosed array", "数组没有结束"),
    ("unclosed array table", "表数组的标题没有结束"),
    ("unclosed inline table", "内联表没有结束"),
    ("unclosed table", "表的标题没有结束"),
    ("unexpected `=` in array", "数组里不能有 `=`"),
    ("unexpected content", "有多余的内容"),
    ("unexpected key or value", "这里不该有键或值"),
    ("unexpected leading zero", "数字不能以 0 开头"),
    ("unquoted keys cannot be empty", "不加引号的键不能为空"),
];

/// The items after "expected".
const EXPECTED: &[Message] = &[
    ("basic string", "双引号字符串"),
    ("characters", "字符"),
    ("digits", "数字"),
    ("key", "键"),
    ("letters", "字母"),
    ("literal string", "单引号字符串"),
    ("newline", "换行"),
    ("numbers", "数字"),
    ("value", "值"),
];

/// Adds a diagnostic for each syntax error.
pub(crate) fn report_syntax_errors(errors: &[toml::de::Error], diagnostics: &mut Diagnostics) {
    for error in errors {
        let detail = translate(error.message());
        let at = error.span().unwrap_or(0..0);
        diagnostics.add(at, tr!("invalid TOML: {detail}", "TOML 语法错误：{detail}", detail));
    }
}

fn translate(english: &str) -> Text {
    let Some((reason, expected)) = english.split_once(", expected ") else { return lookup(REASONS, english) };
    let items: Vec<Text> = expected.split(", ").map(|item| lookup(EXPECTED, item)).collect();
    let items = Text::from_fn(|language| {
        Text::list(items.iter().map(|item| item.in_language(language))).in_language(language).to_owned()
    });
    tr!("{reason}, expected {items}", "{reason}，应为：{items}", reason = lookup(REASONS, reason), items)
}

fn lookup(known: &[Message], english: &str) -> Text {
    let message = known.iter().find(|message| message.in_language(Language::English) == english);
    message.map_or_else(|| Text::same(english), |message| message.text())
}
