//! Parses the command line, with localized help and usage errors.

mod errors;
mod groups;
mod translation;
mod typed_line;

use std::env;
use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

use clap::{Command, CommandFactory, FromArgMatches, Subcommand};
use locklab_core::i18n::Language;
use locklab_core::view::document::escape_controls;

use self::typed_line::TypedLine;
use crate::args::{Cli, CliCommand};
use crate::error::{CliError, hide_password};
use crate::input::vocabulary::command_meant_by;

/// Parses the arguments. For `--help`, `--version` or a usage error, prints the text and returns the exit code.
pub fn parse(language: Language) -> Result<Cli, ExitCode> {
    let command = match language {
        Language::English => Cli::command(),
        Language::Chinese => translation::translate(Cli::command()),
    };
    let command = groups::apply(command, language);
    try_parse(command.clone(), arguments().into_iter()).map_err(|error| {
        let typed = typed_line(command.clone());
        let error = sanitize_error(command, error);
        if error.use_stderr()
            && let Some(localized) = errors::localize(&error, &typed, language)
        {
            return with_typed_flags(localized).print(language);
        }
        // There is nowhere to report a failure to print.
        let _ = error.print();
        ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2))
    })
}

/// If an argument belongs to another verb, keeps the rest of the command line in the hint.
pub fn with_typed_flags(mut error: CliError) -> CliError {
    if let CliError::WrongCommand { command, .. } = &mut error
        && command[0] != "init"
        && !command.iter().any(|word| word.starts_with('-'))
        && let Some(whole_line) = typed_line(Cli::command()).with_verb(&command[0])
        // The file may have been found in a folder, which the other verb does not take.
        && command.iter().all(|word| !Path::new(word).is_file() || whole_line.iter().any(|typed| typed.contains(word)))
    {
        *command = whole_line;
    }
    error
}

/// Returns the command line with `new` in place of the name `old`.
pub fn with_name(old: &str, new: &str) -> Vec<String> {
    typed_line(Cli::command()).with_name(old, new)
}

/// Returns the arguments of the process, with `help run` as `run --help` and `help lease` as `explain lease`.
fn arguments() -> Vec<OsString> {
    let mut arguments: Vec<OsString> = env::args_os().collect();
    let is_help = |word: &OsString| word == "help" || command_meant_by(&word.to_string_lossy()) == Some("help");
    let is_verb = |word: &OsString| is_help(word) || CliCommand::has_subcommand(&word.to_string_lossy());
    if let Some(index) = arguments.iter().position(is_verb).filter(|index| is_help(&arguments[*index])) {
        let topic = arguments.get(index + 1).map(|topic| topic.to_string_lossy().into_owned());
        let is_command =
            |word: &str| word.starts_with('-') || CliCommand::has_subcommand(word) || command_meant_by(word).is_some();
        if topic.is_some_and(|topic| !is_command(&topic)) {
            arguments[index] = "explain".into();
        } else {
            arguments.remove(index);
            arguments.push("--help".into());
        }
    }
    arguments
}

fn typed_line(root: Command) -> TypedLine {
    TypedLine::new(root, arguments().into_iter().skip(1).map(|argument| argument.to_string_lossy().into_owned()))
}

fn try_parse(command: Command, args: impl Iterator<Item = OsString>) -> Result<Cli, clap::Error> {
    command.try_get_matches_from(args).and_then(|matches| Cli::from_arg_matches(&matches))
}

/// Recreates the error from sanitized arguments, because `clap` echoes their control characters and passwords.
fn sanitize_error(command: Command, error: clap::Error) -> clap::Error {
    let args: Vec<String> = arguments().into_iter().map(|argument| argument.to_string_lossy().into_owned()).collect();
    let sanitize = |argument: &str| escape_controls(&hide_password(argument));
    if args.iter().all(|argument| sanitize(argument) == *argument) {
        return error;
    }
    try_parse(command, args.iter().map(|argument| sanitize(argument).into())).err().unwrap_or(error)
}
