//! Arguments of `locklab advise`.

use clap::Args;
use locklab_core::compare::advice::{Check, Impact, Server, Task};
use locklab_core::time::Span;
use locklab_core::tr;

use crate::input::options::{ExtentArg, InvalidValue, PlainFormat};

/// Options for a recommendation. The command prompts for missing ones.
#[derive(Debug, Args)]
pub struct AdviseArgs {
    /// The operation: update (read-modify-write), once, counter, multi-resource (multiple resources) or job.
    #[arg(long, value_name = "TASK")]
    pub task: Option<Task>,
    /// The cost of a duplicate execution: wasted-work, data-corruption or financial-loss.
    #[arg(long, value_name = "IMPACT")]
    pub impact: Option<Impact>,
    /// The check that the resource supports: none, conditional-write or fencing-token.
    #[arg(long, value_name = "CHECK")]
    pub check: Option<Check>,
    /// Maximum duration of the critical section, such as 200ms, or unknown.
    #[arg(long, allow_hyphen_values = true, value_name = "TIME", value_parser = parse_work)]
    pub work: Option<WorkDuration>,
    /// The lock's TTL, from 100ms to 1h [default: 3s].
    #[arg(long, allow_hyphen_values = true, value_name = "TIME")]
    pub ttl: Option<Span>,
    /// Available servers: redis, redlock (independent nodes), zookeeper, etcd, kubernetes, database.
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    pub servers: Vec<Server>,
    /// Output format.
    #[arg(long, value_enum, default_value_t)]
    pub format: PlainFormat,
    #[command(flatten)]
    pub verbose: ExtentArg,
}

impl AdviseArgs {
    /// Returns whether a required option is missing.
    pub fn is_incomplete(&self) -> bool {
        self.task.is_none() || self.impact.is_none() || self.check.is_none() || self.servers.is_empty()
    }
}

/// The maximum duration of the critical section.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorkDuration {
    AtMost(Span),
    Unknown,
}

impl WorkDuration {
    /// Returns the duration, if it is known.
    pub fn bound(self) -> Option<Span> {
        match self {
            WorkDuration::AtMost(span) => Some(span),
            WorkDuration::Unknown => None,
        }
    }
}

/// Parses a duration or `unknown`.
pub fn parse_work(text: &str) -> Result<WorkDuration, InvalidValue> {
    if text == "unknown" {
        return Ok(WorkDuration::Unknown);
    }
    text.parse()
        .map(WorkDuration::AtMost)
        .map_err(|_| InvalidValue(tr!("expected a duration such as 200ms, or unknown")))
}
