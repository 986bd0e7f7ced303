//! Localizes usage errors. English output uses `clap`'s messages, except for invalid values.

use std::error::Error as _;

use clap::Error;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use locklab_core::check::UnknownName;
use locklab_core::i18n::{Language, Text};
use locklab_core::time::SpanError;
use locklab_core::tr;

use crate::error::CliError;
use crate::input::options::InvalidValue;

/// Returns a localized error, or `None` if `clap`'s output should be printed unchanged.
pub fn localize(error: &Error, language: Language) -> Option<CliError> {
    if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        return None;
    }
    let hint = match language {
        Language::English => constraint(error)?,
        Language::Chinese => hint(error),
    };
    Some(CliError::input(message(error)).hint(hint))
}

fn message(error: &Error) -> Text {
    let argument = context(error, ContextKind::InvalidArg);
    let value = context(error, ContextKind::InvalidValue);
    match error.kind() {
        ErrorKind::InvalidValue if value == Text::default() => tr!("{argument} needs a value", "{argument} 需要一个值", argument),
        ErrorKind::InvalidValue | ErrorKind::ValueValidation => tr!("invalid value \"{value}\" for {argument}", "{argument} 的值 \"{value}\" 无效", value, argument),
        ErrorKind::UnknownArgument => tr!("unknown argument {argument}", "未知参数 {argument}", argument),
        ErrorKind::InvalidSubcommand => tr!("unknown command {name}", "未知命令 {name}", name = context(error, ContextKind::InvalidSubcommand)),
        ErrorKind::MissingRequiredArgument => tr!("missing argument {argument}", "缺少参数 {argument}", argument),
        ErrorKind::MissingSubcommand => tr!("missing subcommand", "缺少子命令"),
        ErrorKind::ArgumentConflict => tr!("{argument} cannot be used with {other}", "{argument} 不能与 {other} 同时使用", argument, other = context(error, ContextKind::PriorArg)),
        ErrorKind::TooManyValues => tr!("{argument} takes no value, but got \"{value}\"", "{argument} 不接受值，但收到了 \"{value}\"", argument, value),
        ErrorKind::InvalidUtf8 => tr!("an argument is not valid UTF-8", "参数不是 UTF-8 文本"),
        _ => Text::same(error.to_string().trim_start_matches("error: ").trim_end()),
    }
}

fn hint(error: &Error) -> Text {
    let suggestions = [ContextKind::SuggestedArg, ContextKind::SuggestedSubcommand, ContextKind::SuggestedValue];
    let mut suggestions = suggestions.into_iter().map(|kind| context(error, kind));
    let all = context(error, ContextKind::ValidValue);
    match suggestions.find(|suggestion| *suggestion != Text::default()) {
        Some(name) => tr!("did you mean \"{name}\"?", "是不是想写 \"{name}\"？", name),
        None if all != Text::default() => tr!("expected one of: {all}", "可选值：{all}", all),
        None => constraint(error).unwrap_or_else(|| tr!("for usage, see locklab --help", "查看用法：locklab --help")),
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
        return Some(match error {
            SpanError::NoNumber => tr!("a duration must start with a number, as in 10s", "时长必须以数字开头，如 10s"),
            SpanError::NoUnit => tr!("a duration must end with a unit: us, ms, s, m, h or d", "时长必须以单位结尾：us、ms、s、m、h 或 d"),
            SpanError::TooPrecise => tr!("a duration must be a whole number of microseconds", "时长的最小单位是微秒"),
            SpanError::TooLong => tr!("a duration must be at most 100000d", "时长不能超过 100000d"),
        });
    }
    source.is::<std::num::ParseIntError>().then(|| tr!("expected an unsigned 64-bit integer", "应为 64 位无符号整数"))
}

/// Returns a field of the error's context, or an empty text if it is absent.
fn context(error: &Error, kind: ContextKind) -> Text {
    match error.get(kind) {
        Some(ContextValue::Strings(texts)) => Text::list(texts),
        Some(other) => Text::same(other.to_string()),
        None => Text::default(),
    }
}
