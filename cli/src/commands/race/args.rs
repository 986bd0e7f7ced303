//! Arguments of `locklab race`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use locklab_core::race::{PartialSpec, TrialId};
use locklab_core::time::Span;
use locklab_core::tr;

use crate::input::options::InvalidOptionValue;

/// Options for a search for races.
#[derive(Debug, Args)]
pub struct RaceArgs {
    /// A TOML file that describes the application, as locklab init race writes it. Flags override it.
    #[arg(required_unless_present = "action")]
    pub file: Option<PathBuf>,
    #[command(flatten)]
    pub application: ApplicationArgs,
    /// The time for trials, not counting start-up [default: 2m].
    #[arg(long, allow_hyphen_values = true, value_name = "DURATION")]
    pub budget: Option<Span>,
    /// How long to hold a request while the other waits for a lock [default: 12s].
    #[arg(long, allow_hyphen_values = true, value_name = "DURATION")]
    pub long_pause: Option<Span>,
    /// Also exit with 1 for this kind of failure.
    #[arg(long, value_enum, value_name = "KIND")]
    pub deny: Option<DeniedFailure>,
    /// Allow a proxied service on another machine. Trials corrupt its data on purpose.
    #[arg(long)]
    pub allow_remote: bool,
    /// Run only this trial from a report.
    #[arg(long, value_name = "ID", value_parser = parse_trial)]
    pub trial: Option<TrialId>,
    /// Wait for Enter during the pause of that trial, to look at the data or attach a debugger.
    #[arg(long, requires = "trial")]
    pub stop: bool,
    /// The redis-server or valkey-server to start [default: from PATH].
    #[arg(long, value_name = "FILE")]
    pub server_binary: Option<PathBuf>,
    /// Output format [default: from the extension of -o, or text].
    #[arg(long, value_enum)]
    pub format: Option<RaceFormat>,
    /// Write to this file instead of stdout (repeatable, for several formats).
    #[arg(short, long, value_name = "FILE")]
    pub output: Vec<PathBuf>,
    /// Also list every step and trial, and show the whole timelines and the text values that differ.
    #[arg(short, long)]
    pub verbose: bool,
}

/// The keys of the file, as flags.
#[derive(Debug, Args)]
pub struct ApplicationArgs {
    /// Start a server or worker, which gets a free port in PORT, PORT2 and so on (repeatable).
    #[arg(long, value_name = "COMMAND")]
    server: Vec<String>,
    /// Run once. Before each trial, Redis returns to its state after this.
    #[arg(long, value_name = "COMMAND")]
    setup: Option<String>,
    /// Save the proxied SQL databases after the setup, and restore them before each trial and at the end.
    #[arg(long)]
    snapshot: bool,
    /// Restore other data before each trial.
    #[arg(long, value_name = "COMMAND")]
    reset: Option<String>,
    /// Send one request. Give it twice for two different requests.
    #[arg(long, value_name = "COMMAND")]
    action: Vec<String>,
    /// Exit with 0 once the work that follows the response has finished.
    #[arg(long, value_name = "COMMAND")]
    done: Option<String>,
    /// Do not compare this table, table.column, key pattern or API path, or the answers (repeatable).
    #[arg(long, value_name = "NAME")]
    ignore: Vec<String>,
    /// Exit with 0 if the data is right. This replaces the comparison with the serial orders.
    #[arg(long, value_name = "COMMAND")]
    check: Option<String>,
    /// Print the data, which must be as after one request and then the other.
    #[arg(long, value_name = "COMMAND", conflicts_with = "check")]
    state: Option<String>,
    /// Replace the address in this environment variable by that of a proxy (repeatable).
    #[arg(long, value_name = "VARIABLE")]
    proxy: Vec<String>,
    /// Give the proxy for a variable a fixed local port (repeatable).
    #[arg(long, value_name = "VARIABLE=PORT", value_parser = parse_port)]
    listen: Vec<(String, u16)>,
    /// Set an environment variable for all commands (repeatable).
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_variable)]
    env: Vec<(String, String)>,
}

/// A failure that is not a race by default.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum DeniedFailure {
    Expiry,
}

/// The output format of a search for races.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum RaceFormat {
    #[default]
    Text,
    #[value(alias = "markdown")]
    Md,
    Html,
    Json,
    Junit,
}

impl ApplicationArgs {
    pub fn settings(&self) -> PartialSpec {
        PartialSpec {
            servers: self.server.clone(),
            setup: self.setup.clone(),
            has_snapshot: self.snapshot,
            reset: self.reset.clone(),
            actions: self.action.clone(),
            done: self.done.clone(),
            ignore: self.ignore.clone(),
            check: self.check.clone(),
            state: self.state.clone(),
            proxy: self.proxy.clone(),
            listen: self.listen.clone(),
            env: self.env.clone(),
        }
    }
}

impl RaceArgs {
    /// Returns the words of a command that tests the same application in the same way, without the options for output.
    pub fn command(&self) -> Vec<String> {
        let mut words = vec!["locklab".to_owned(), "race".to_owned()];
        words.extend(self.file.iter().map(|file| file.display().to_string()));
        let flags = &self.application;
        let options: [(&str, Vec<String>); 15] = [
            ("--server", flags.server.clone()),
            ("--setup", Vec::from_iter(flags.setup.clone())),
            ("--reset", Vec::from_iter(flags.reset.clone())),
            ("--action", flags.action.clone()),
            ("--done", Vec::from_iter(flags.done.clone())),
            ("--ignore", flags.ignore.clone()),
            ("--check", Vec::from_iter(flags.check.clone())),
            ("--state", Vec::from_iter(flags.state.clone())),
            ("--proxy", flags.proxy.clone()),
            ("--listen", flags.listen.iter().map(|(name, port)| format!("{name}={port}")).collect()),
            ("--env", flags.env.iter().map(|(name, value)| format!("{name}={value}")).collect()),
            ("--budget", Vec::from_iter(self.budget.map(|budget| budget.to_string()))),
            ("--long-pause", Vec::from_iter(self.long_pause.map(|pause| pause.to_string()))),
            ("--deny", Vec::from_iter(self.deny.map(|DeniedFailure::Expiry| "expiry".to_owned()))),
            ("--server-binary", self.server_binary.iter().map(|file| file.display().to_string()).collect()),
        ];
        for (flag, values) in options {
            words.extend(values.into_iter().flat_map(|value| [flag.to_owned(), value]));
        }
        words.extend(flags.snapshot.then(|| "--snapshot".to_owned()));
        words.extend(self.allow_remote.then(|| "--allow-remote".to_owned()));
        words
    }
}

fn parse_trial(text: &str) -> Result<TrialId, InvalidOptionValue> {
    text.parse().map_err(InvalidOptionValue)
}

/// Never fails, because `clap` would quote the text, which may be a password. Without a `=`, the name is empty, and
/// `PartialSpec` rejects it.
fn parse_variable(text: &str) -> Result<(String, String), InvalidOptionValue> {
    let (name, value) = text.split_once('=').unwrap_or_default();
    Ok((name.to_owned(), value.to_owned()))
}

fn parse_port(text: &str) -> Result<(String, u16), InvalidOptionValue> {
    let parsed = text.split_once('=').and_then(|(name, port)| Some((name.to_owned(), port.parse().ok()?)));
    parsed.ok_or_else(|| InvalidOptionValue(tr!("expected a variable and a port, such as REDIS_URL=6379")))
}
