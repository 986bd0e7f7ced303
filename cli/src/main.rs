//! The `locklab` command: simulates and model-checks distributed locks.

mod args;
mod commands;
mod error;
mod execution;
mod input;
mod output;
mod platform;
mod runner;
#[cfg(test)]
mod surface;

use std::env;
use std::process::ExitCode;

use locklab_allocator as _;

locklab_core::translations!();

fn main() -> ExitCode {
    let arguments = env::args_os().skip(1).map(|argument| argument.to_string_lossy().into_owned());
    // A live run starts copies of this binary as its client and cleanup processes.
    if let Some(code) = platform::run_helper_process(arguments) {
        return code;
    }
    let cli = match output::help::parse(input::language::detect()) {
        Ok(cli) => cli,
        Err(code) => return code,
    };
    let language = input::language::resolve(cli.lang);
    output::idle_timer::start(language);
    let result = cli.command.execute(language);
    output::idle_timer::stop();
    let code = match result {
        Ok(exit) => exit.into(),
        Err(error) => output::help::with_typed_flags(error).print(language),
    };
    platform::cleanup_error().map_or(code, |error| error.print(language))
}
