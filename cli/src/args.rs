//! What can be typed after `locklab`.

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use locklab_core::i18n::Language;
use locklab_core::tr;

use crate::commands::advise::AdviseArguments;
use crate::commands::compare::CompareArguments;
use crate::commands::envelope::EnvelopeArguments;
use crate::commands::explore::ExploreArguments;
use crate::commands::merge::MergeArguments;
use crate::commands::risk::RiskArguments;
use crate::commands::run::RunArguments;
use crate::commands::shrink::ShrinkArguments;
use crate::input::options::{ListFormat, LiveArguments, OutputArguments, Rule};
use crate::output::page::server;

/// What a newcomer may type first.
const FIRST_STEPS: &str = "First steps:
  locklab run expiry/gc-pause                   a lock that looks right, and breaks
  locklab list scenarios                        what else can go wrong
  locklab explain token-lua                     how a lock works, and what breaks it
  locklab explore expiry/gc-pause --lock FILE   is our lock right? (docs/lock-definitions.md)";

/// See what a distributed lock really promises.
#[derive(Debug, Parser)]
#[command(version, disable_help_subcommand = true, after_help = FIRST_STEPS)]
pub struct Arguments {
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
    /// The language: en or zh; else LOCKLAB_LANG, LC_ALL, LC_MESSAGES or LANG decides.
    #[arg(long, global = true, value_name = "LANG", value_parser = language)]
    pub lang: Option<Language>,
}

/// What `locklab` can do.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Play scenarios with a lock, judge what happens, draw it and tell why.
    Run(RunArguments),
    /// Play a run again, exactly, from its address.
    Replay(crate::commands::replay::ReplayArgs),
    /// Compare locks and their alternatives: what does each keep, against which fault? Every verdict opens its run.
    Compare(CompareArguments),
    /// Recommend a lock, or none, after a few questions; the reasons are runs.
    Advise(AdviseArguments),
    /// Is this lock right? Search every order of events and every moment of the faults for what breaks it.
    Explore(ExploreArguments),
    /// Join what the shards of a search, a risk or a comparison have found.
    Merge(MergeArguments),
    /// Find the edge between held and broken: how long a pause does it survive?
    Envelope(EnvelopeArguments),
    /// Estimate how likely a lock breaks, from your own figures.
    Risk(RiskArguments),
    /// Make a broken run as small as possible.
    Shrink(ShrinkArguments),
    /// Judge and draw a recorded history.
    CheckHistory(crate::commands::check_history::CheckHistoryArgs),
    /// List the names of all locks, scenarios, faults, properties and more.
    List {
        /// Only these.
        what: Option<Topic>,
        /// How to list: text or json.
        #[arg(long, value_enum, default_value_t)]
        format: ListFormat,
    },
    /// Explain a lock, a property, a fault, a milestone, a figure or a scenario; a listing of your own, too.
    Explain {
        /// Its name, as `locklab list` shows it; or the file of a listing (.lock) or a scenario (.toml) of your own.
        name: String,
    },
    /// Serve the page to this machine's browsers.
    Serve {
        /// The port on 127.0.0.1; 0 takes any that is free.
        #[arg(long, allow_hyphen_values = true, default_value_t = server::DEFAULT_PORT)]
        port: u16,
    },
    /// Say what this machine can do live, and what to install.
    Doctor,
    /// Print the completions of a shell.
    Completions {
        /// Which shell.
        shell: Shell,
    },
}

/// What `locklab list` can list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Topic {
    /// The locks.
    Locks,
    /// What the resource itself can check.
    Guards,
    /// The built-in scenarios.
    Scenarios,
    /// What a fault in a scenario can be.
    Faults,
    /// What a comparison is made against: its columns.
    Threats,
    /// What is judged.
    Properties,
    /// What a fault can wait for.
    Milestones,
    /// What an expectation can say that happens.
    Happenings,
    /// The figures of a report.
    Totals,
}

/// A language by its tag.
fn language(tag: &str) -> Result<Language, Rule> {
    Language::from_tag(tag).ok_or_else(|| Rule(tr!("there are en and zh", "可用的有 en 和 zh")))
}
