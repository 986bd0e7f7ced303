//! The top-level command line. Doc comments are the English help; the Chinese help is in [`crate::output::help`].

use clap::{CommandFactory, Parser, Subcommand};
use locklab_core::i18n::Language;
use locklab_core::tr;

use crate::commands::{
    audit, compare, completions, explain, explore, init, list, merge, replay, review, run, schema, serve,
};
use crate::error::{CliError, Exit};
use crate::input::external::ExternalArgs;
use crate::input::options::InvalidOptionValue;
use crate::platform;

const EXAMPLES: &str = "Start here:
  locklab run gc-pause                  Watch a GC pause lose an update
  locklab run gc-pause --lock v3,v4,v5  The same fault with several locks
  locklab compare                       Which lock survives which fault
  locklab init                          Describe your system in scenario.toml
  locklab review scenario.toml          Is it right, and what should change?

More about a command: locklab help run";

/// Simulate and model-check distributed locks.
#[derive(Debug, Parser)]
#[command(version, disable_help_subcommand = true, after_help = EXAMPLES)]
pub struct Cli {
    #[command(subcommand)]
    pub command: CliCommand,
    /// Output language: en or zh [default: your locale].
    #[arg(long, global = true, value_name = "LANG", value_parser = parse_language)]
    pub lang: Option<Language>,
}

/// A subcommand and its arguments. The help lists them in the groups of `output::help::groups`.
#[derive(Debug, Subcommand)]
pub enum CliCommand {
    /// Run a scenario, simulated or on a real Redis.
    Run(run::RunArgs),
    /// Print a table of which lock survives which fault.
    Compare(compare::CompareArgs),
    /// Serve the web page, with its timelines and lessons.
    Serve(serve::ServeArgs),
    /// Describe a lock, scenario, fault or term.
    Explain(explain::ExplainArgs),
    /// List the built-in locks, scenarios and faults.
    List(list::ListArgs),
    /// Write a starter: a scenario, a lock or an adapter.
    Init(init::InitArgs),
    /// Is ours right? Review a design, a lock or real lock code.
    Review(review::ReviewArgs),
    /// Find and check the locks in real Redis traffic.
    Audit(audit::AuditArgs),
    /// Search all fault timings for a failure (model checking).
    ///
    /// The verdict applies only within the printed bounds: the clients, the fault budget, and a finite set of fault
    /// start and end times.
    Explore(explore::ExploreArgs),
    /// Reproduce a run from its replay code.
    Replay(replay::ReplayArgs),
    /// Check the installed servers, or inspect your Redis (read-only).
    Doctor(ExternalArgs),
    /// Combine the shards of an explore or compare job.
    Merge(merge::MergeArgs),
    /// Print the JSON Schema of scenario files, for editors.
    Schema,
    /// Generate a shell completion script.
    Completions(completions::CompletionsArgs),
}

impl CliCommand {
    /// Runs the subcommand.
    pub fn execute(&self, language: Language) -> Result<Exit, CliError> {
        match self {
            CliCommand::Run(args) => run::run(args, language),
            CliCommand::Review(args) => review::review(args, language),
            CliCommand::Audit(args) => audit::audit(args, language),
            CliCommand::Init(args) => init::init(args, language),
            CliCommand::Replay(args) => replay::replay(args, language),
            CliCommand::Compare(args) => compare::compare(args, language),
            CliCommand::Explore(args) => explore::explore(args, language),
            CliCommand::Merge(args) => merge::merge(args, language),
            CliCommand::List(args) => list::list(args, language),
            CliCommand::Explain(args) => explain::explain(args, language),
            CliCommand::Serve(args) => serve::serve(args),
            CliCommand::Doctor(args) => platform::doctor(args, language),
            CliCommand::Schema => schema::schema(language),
            CliCommand::Completions(args) => completions::completions(args, Cli::command()),
        }
    }
}

fn parse_language(tag: &str) -> Result<Language, InvalidOptionValue> {
    Language::from_tag(tag).ok_or_else(|| InvalidOptionValue(tr!("expected en or zh")))
}
