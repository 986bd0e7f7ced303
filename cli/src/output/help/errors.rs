//! Localizes usage errors. English output uses `clap`'s messages, except for invalid values.

use std::error::Error as _;

use clap::Error;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use locklab_core::check::UnknownName;
use locklab_core::i18n::{Language, Text, did_you_mean};
use locklab_core::time::SpanError;
use locklab_core::tr;

use crate::error::CliError;
use crate::input::options::InvalidValue;

/// Returns a localized error, or `None` if `clap`'s output should be printed unchanged.
pub fn localize(error: &Error, language: Language) -> Option<CliError> {
    if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        return None;
    }
    match language {
        Language::English => constraint(error).map(|constraint| {
            let (argument, value) =
                (context(error, ContextKind::InvalidArg), context(error, ContextKind::InvalidValue));
            CliError::input(Text::same(format!("invalid value \"{value}\" for {argument}"))).hint(constraint)
        }),
        Language::Chinese => Some(CliError::input(Text::same(chinese_message(error))).hint(chinese_hint(error))),
    }
}

fn chinese_message(error: &Error) -> String {
    let argument = context(error, ContextKind::InvalidArg);
    let value = context(error, ContextKind::InvalidValue);
    match error.kind() {
        ErrorKind::InvalidValue if value.is_empty() => format!("{argument} 需要一个值"),
        ErrorKind::InvalidValue | ErrorKind::ValueValidation => format!("{argument} 的值 \"{value}\" 无效"),
        ErrorKind::UnknownArgument => format!("未知参数 {argument}"),
        ErrorKind::InvalidSubcommand => format!("未知命令 {}", context(error, ContextKind::InvalidSubcommand)),
        ErrorKind::MissingRequiredArgument => format!("缺少参数 {argument}"),
        ErrorKind::MissingSubcommand => "缺少子命令".to_owned(),
        ErrorKind::ArgumentConflict => format!("{argument} 不能与 {} 同时使用", context(error, ContextKind::PriorArg)),
        ErrorKind::TooManyValues => format!("{argument} 不接受值，但收到了 \"{value}\""),
        ErrorKind::InvalidUtf8 => "参数不是 UTF-8 文本".to_owned(),
        _ => error.to_string().trim_start_matches("error: ").trim_end().to_owned(),
    }
}

fn chinese_hint(error: &Error) -> Text {
    let suggestion = [ContextKind::SuggestedArg, ContextKind::SuggestedSubcommand, ContextKind::SuggestedValue];
    let suggestion = suggestion.into_iter().map(|kind| context(error, kind)).find(|suggestion| !suggestion.is_empty());
    let valid = context(error, ContextKind::ValidValue);
    match suggestion {
        Some(suggestion) => did_you_mean(&suggestion),
        None if !valid.is_empty() => Text::same(format!("可选值：{valid}")),
        None => constraint(error).unwrap_or_else(|| Text::same("查看用法：locklab --help")),
    }
}

/// Returns the value parser's description of valid input, if it has one.
fn constraint(error: &Error) -> Option<Text> {
    let source = error.source()?;
    if let Some(InvalidValue(constraint)) = source.downcast_ref() {
        return Some(constraint.clone());
    }
    if let Some(unknown) = source.downcast_ref::<UnknownName>() {
        return Some(unknown.hint());
    }
    if let Some(error) = source.downcast_ref::<SpanError>() {
        let zh = match error {
            SpanError::NoNumber => "时长必须以数字开头，如 10s",
            SpanError::NoUnit => "时长必须以单位结尾：us、ms、s、m、h 或 d",
            SpanError::TooPrecise => "时长的最小单位是微秒",
            SpanError::TooLong => "时长不能超过 100000d",
        };
        return Some(Text::new(error.to_string(), zh));
    }
    source.is::<std::num::ParseIntError>().then(|| tr!("expected an unsigned 64-bit integer", "应为 64 位无符号整数"))
}

/// Returns a field of the error's context, or an empty string if it is absent.
fn context(error: &Error, kind: ContextKind) -> String {
    match error.get(kind) {
        Some(ContextValue::String(text)) => text.clone(),
        Some(ContextValue::Strings(texts)) => texts.join("、"),
        Some(other) => other.to_string(),
        None => String::new(),
    }
}
