//! The top-level command line. Doc comments are the English help; the Chinese help is in [`crate::output::help`].

use clap::{CommandFactory, Parser, Subcommand};
use locklab_core::i18n::Language;
use locklab_core::tr;

use crate::commands::{
    audit, check_history, compare, completions, explain, explore, init, list, merge, race, replay, review, run, schema,
    serve,
};
use crate::error::{CliError, Exit};
use crate::input::external::ExternalArgs;
use crate::input::options::InvalidOptionValue;
use crate::platform;

const EXAMPLES: &str = "Start here:
  locklab run expiry/gc-pause                   See how a GC pause causes a lost update
  locklab compare                               See which lock survives which fault
  locklab init race                             Describe your application, to test it for races
  locklab init python                           Write an adapter to review your own lock code
  locklab audit --exec 'pytest tests/'          Check the locks that your application takes";

/// Simulate and model-check distributed locks.
#[derive(Debug, Parser)]
#[command(version, disable_help_subcommand = true, after_help = EXAMPLES)]
pub struct Cli {
    #[command(subcommand)]
    pub command: CliCommand,
    /// Output language: en or zh [default: from LOCKLAB_LANG, LC_ALL, LC_MESSAGES or LANG].
    #[arg(long, global = true, value_name = "LANG", value_parser = parse_language)]
    pub lang: Option<Language>,
}

/// A subcommand and its arguments. The help lists them in the groups of `output::help::groups`.
#[derive(Debug, Subcommand)]
pub enum CliCommand {
    /// Run scenarios and report safety violations.
    Run(run::RunArgs),
    /// Review a design, or compare how locks tolerate each fault.
    Compare(compare::CompareArgs),
    /// Serve the web UI on localhost.
    Serve(serve::ServeArgs),
    /// Describe a lock, scenario, fault, property or other name.
    Explain(explain::ExplainArgs),

    /// Find races in your application: pause one request while another runs, then compare the data.
    Race(race::RaceArgs),
    /// Find the defects of a lock: a built-in one, a lock definition or your own code.
    Review(review::ReviewArgs),
    /// Find, measure and check the locks in real Redis traffic, with nothing to write.
    Audit(audit::AuditArgs),
    /// Write a starter file for race, or an adapter or lock definition for review.
    Init(init::InitArgs),

    /// Search event orders and fault timings for a counterexample (bounded model checking).
    ///
    /// The verdict applies only within the printed bounds: the clients, the fault budget, and a finite set of fault
    /// start and end times.
    Explore(explore::ExploreArgs),
    /// Check a recorded history for violations.
    CheckHistory(check_history::CheckHistoryArgs),

    /// List the built-in locks, scenarios, faults, properties and other names.
    List(list::ListArgs),
    /// Reproduce a run from its replay code.
    Replay(replay::ReplayArgs),
    /// Check the servers installed for live runs, or inspect your Redis (read-only).
    Doctor(ExternalArgs),
    /// Combine the shards of an explore or compare job.
    Merge(merge::MergeArgs),
    /// Print the JSON Schema of scenario files, for completion and validation in editors.
    Schema,
    /// Generate a shell completion script.
    Completions(completions::CompletionsArgs),
}

impl CliCommand {
    /// Runs the subcommand.
    pub fn execute(&self, language: Language) -> Result<Exit, CliError> {
        match self {
            CliCommand::Run(args) => run::run(args, language),
            CliCommand::Race(args) => race::race(args, language),
            CliCommand::Review(args) => review::review(args, language),
            CliCommand::Audit(args) => audit::audit(args, language),
            CliCommand::Init(args) => init::init(args, language),
            CliCommand::Replay(args) => replay::replay(args, language),
            CliCommand::Compare(args) => compare::compare(args, language),
            CliCommand::Explore(args) => explore::explore(args, language),
            CliCommand::Merge(args) => merge::merge(args, language),
            CliCommand::CheckHistory(args) => check_history::check_history(args, language),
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
