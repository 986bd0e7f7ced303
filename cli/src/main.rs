//! `locklab`: see what a distributed lock really promises.

/// A simulation makes many small things and soon drops them: with this allocator it takes a tenth less time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

mod args;
mod catalog;
mod commands;
mod error;
mod input;
mod jobs;
mod live;
mod output;
mod runner;

use std::env;
use std::process::ExitCode;

use crate::args::{Arguments, Command};

fn main() -> ExitCode {
    if let Some(code) = live::helper_process(env::args().skip(1)) {
        return code;
    }
    let Arguments { command, lang } = match output::help::parse(input::language::language_at_first()) {
        Ok(arguments) => arguments,
        Err(code) => return code,
    };
    let language = input::language::language(lang);
    let ending = match &command {
        Command::Run(arguments) => commands::run::run(arguments, language),
        Command::Replay(arguments) => commands::replay::replay(arguments, language),
        Command::Advise(arguments) => commands::advise::advise(arguments, language),
        Command::Compare(arguments) => commands::compare::compare(arguments, language),
        Command::Explore(arguments) => commands::explore::explore(arguments, language),
        Command::Merge(arguments) => commands::merge::merge(arguments, language),
        Command::Envelope(arguments) => commands::envelope::envelope(arguments, language),
        Command::Risk(arguments) => commands::risk::risk(arguments, language),
        Command::Shrink(arguments) => commands::shrink::shrink(arguments, language),
        Command::CheckHistory(arguments) => commands::check_history::check_history(arguments, language),
        Command::List { what, format } => commands::list::list(*what, *format, language),
        Command::Explain { name } => commands::explain::explain(name, language),
        Command::Serve { port } => output::page::serve(*port),
        Command::Doctor => commands::doctor::doctor(language),
        Command::Completions { shell } => commands::completions::completions(*shell),
    };
    match ending {
        Ok(ending) => ending.into(),
        Err(failure) => failure.tell(language),
    }
}
