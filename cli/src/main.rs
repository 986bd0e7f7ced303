//! The `locklab` command: simulates and model-checks distributed locks.

mod args;
mod commands;
mod error;
mod input;
mod jobs;
mod live;
mod output;
mod runner;

use std::env;
use std::process::ExitCode;

/// Simulations make many small, short-lived allocations. mimalloc reduces their run time by about 10%.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    if let Some(code) = live::helper_process(env::args().skip(1)) {
        return code;
    }
    let cli = match output::help::parse(input::language::language_at_first()) {
        Ok(cli) => cli,
        Err(code) => return code,
    };
    let language = input::language::language(cli.lang);
    match cli.command.execute(language) {
        Ok(exit) => exit.into(),
        Err(error) => error.tell(language),
    }
}
