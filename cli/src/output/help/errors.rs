//! Localizes usage errors. English output uses `clap`'s messages, except for invalid values and removed commands.

use std::error::Error as _;
use std::ffi::OsString;

use clap::Error;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use locklab_core::i18n::{Language, Text};
use locklab_core::time::SpanError;
use locklab_core::tr;

use crate::error::CliError;
use crate::input::options::InvalidOptionValue;

/// Former subcommands, whose questions `compare` now answers.
const REPLACED_BY_COMPARE: [&str; 2] = ["advise", "envelope"];

/// Returns an error that points to `compare` if `error` is about a subcommand that it replaced.
///
/// There is no `help` subcommand, so `help NAME` fails at `help`, and the name comes from `arguments`.
pub fn removed_command(error: &Error, arguments: impl Iterator<Item = OsString>) -> Option<CliError> {
    let unknown = error.get(ContextKind::InvalidSubcommand)?.to_string();
    let name = match unknown.as_str() {
        "help" => arguments.skip_while(|argument| argument != "help").nth(1)?.into_string().ok()?,
        _ => unknown,
    };
    REPLACED_BY_COMPARE.contains(&name.as_str()).then(|| {
        CliError::input(tr!("locklab {name} has been removed", name)).hint(tr!(
            "use locklab compare FILE: it recommends a lock for the system in a scenario file, and prints its safe \
             margins"
        ))
    })
}

/// Returns a localized error, or `None` if `clap`'s output should be printed unchanged.
pub fn localize(error: &Error, language: Language) -> Option<CliError> {
    if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        return None;
    }
    let hint = match language {
        // In English, only an error from a value parser is reworded. Any other error returns `None` here.
        Language::English => describe_valid_input(error)?,
        Language::Chinese => hint(error),
    };
    Some(CliError::input(message(error)).hint(hint))
}

fn message(error: &Error) -> Text {
    let argument = context(error, ContextKind::InvalidArg);
    let value = context(error, ContextKind::InvalidValue);
    match error.kind() {
        ErrorKind::InvalidValue if value == Text::default() => tr!("{argument} needs a value", argument),
        ErrorKind::InvalidValue | ErrorKind::ValueValidation => {
            tr!("invalid value \"{value}\" for {argument}", value, argument)
        }
        ErrorKind::UnknownArgument => tr!("unknown argument {argument}", argument),
        ErrorKind::InvalidSubcommand => {
            tr!("unknown command {name}", name = context(error, ContextKind::InvalidSubcommand))
        }
        ErrorKind::MissingRequiredArgument => tr!("missing argument {argument}", argument),
        ErrorKind::MissingSubcommand => tr!("missing subcommand"),
        ErrorKind::ArgumentConflict => {
            tr!("{argument} cannot be used with {other}", argument, other = context(error, ContextKind::PriorArg))
        }
        ErrorKind::TooManyValues => tr!("{argument} takes no value, but got \"{value}\"", argument, value),
        ErrorKind::InvalidUtf8 => tr!("an argument is not valid UTF-8"),
        _ => Text::same(error.to_string().trim_start_matches("error: ").trim_end()),
    }
}

fn hint(error: &Error) -> Text {
    let suggestions = [ContextKind::SuggestedArg, ContextKind::SuggestedSubcommand, ContextKind::SuggestedValue];
    let mut suggestions = suggestions.into_iter().map(|kind| context(error, kind));
    let all = context(error, ContextKind::ValidValue);
    match suggestions.find(|suggestion| *suggestion != Text::default()) {
        Some(name) => tr!("did you mean \"{name}\"?", name),
        None if all != Text::default() => tr!("expected one of: {all}", all),
        None => describe_valid_input(error).unwrap_or_else(|| tr!("for usage, see locklab --help")),
    }
}

/// Returns the value parser's description of valid input, if it has one.
fn describe_valid_input(error: &Error) -> Option<Text> {
    let source = error.source()?;
    if let Some(InvalidOptionValue(constraint)) = source.downcast_ref() {
        return Some(constraint.clone());
    }
    if let Some(error) = source.downcast_ref::<SpanError>() {
        return Some(match error {
            SpanError::NoNumber => tr!("a duration must start with a number, as in 10s"),
            SpanError::NoUnit => tr!("a duration must end with a unit: us, ms, s, m, h or d"),
            SpanError::TooPrecise => tr!("a duration must be a whole number of microseconds"),
            SpanError::TooLong => tr!("a duration must be at most 100000d"),
        });
    }
    source.is::<std::num::ParseIntError>().then(|| tr!("expected an unsigned 64-bit integer"))
}

/// Returns a field of the error's context, or an empty text if it is absent.
fn context(error: &Error, kind: ContextKind) -> Text {
    match error.get(kind) {
        Some(ContextValue::Strings(texts)) => Text::list(texts),
        Some(other) => Text::same(other.to_string()),
        None => Text::default(),
    }
}
