//! Translates TOML syntax errors, which the `toml` crate provides only as English strings.

use super::Diagnostics;
use crate::i18n::Text;
use crate::tr;

/// Translations of common errors. Others are shown in English.
const REASONS: [(&str, &str); 27] = [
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

/// Translations of the items after "expected".
const EXPECTED: [(&str, &str); 9] = [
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
    let (reason, expected) = english.split_once(", expected ").unwrap_or((english, ""));
    let mut chinese = lookup(&REASONS, reason).to_owned();
    if !expected.is_empty() {
        let items: Vec<&str> = expected.split(", ").map(|expected| lookup(&EXPECTED, expected)).collect();
        chinese += &format!("，应为：{}", items.join("、"));
    }
    Text::new(english, chinese)
}

fn lookup<'a>(translations: &[(&str, &'static str)], english: &'a str) -> &'a str {
    translations.iter().find(|(known, _)| *known == english).map_or(english, |(_, chinese)| chinese)
}
