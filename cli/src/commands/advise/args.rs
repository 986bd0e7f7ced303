//! Arguments of `locklab advise`.

use clap::Args;
use locklab_core::compare::advice::{Check, Server, Stakes, Task};
use locklab_core::time::Span;
use locklab_core::tr;

use crate::input::options::{ListFormat, Rule};

/// Options for a recommendation. The command prompts for missing ones.
#[derive(Debug, Args)]
pub struct AdviseArguments {
    /// The operation: update (read-modify-write), once, counter, several (multiple resources) or job.
    #[arg(long, value_name = "TASK")]
    pub task: Option<Task>,
    /// The cost of a duplicate execution: waste (wasted work), harm (corrupted data) or money.
    #[arg(long, value_name = "COST")]
    pub stakes: Option<Stakes>,
    /// The check that the resource supports: nothing, condition (conditional write) or token (fencing).
    #[arg(long, value_name = "CHECK")]
    pub check: Option<Check>,
    /// Maximum duration of the critical section, such as 200ms, or unknown.
    #[arg(long, allow_hyphen_values = true, value_name = "TIME", value_parser = work)]
    pub work: Option<Work>,
    /// Available servers: redis, redlock (independent nodes), zookeeper, etcd, consul, kubernetes, database.
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    pub servers: Vec<Server>,
    /// Output format.
    #[arg(long, value_enum, default_value_t)]
    pub format: ListFormat,
}

impl AdviseArguments {
    /// Returns whether a required option is missing.
    pub fn leaves_questions(&self) -> bool {
        self.task.is_none() || self.stakes.is_none() || self.check.is_none() || self.servers.is_empty()
    }
}

/// The maximum duration of the critical section.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    AtMost(Span),
    Unknown,
}

impl Work {
    /// Returns the duration, if it is known.
    pub fn bound(self) -> Option<Span> {
        match self {
            Work::AtMost(span) => Some(span),
            Work::Unknown => None,
        }
    }
}

/// Parses a duration or `unknown`.
pub fn work(text: &str) -> Result<Work, Rule> {
    if text == "unknown" {
        return Ok(Work::Unknown);
    }
    text.parse()
        .map(Work::AtMost)
        .map_err(|_| Rule(tr!("expected a duration such as 200ms, or unknown", "应为时长（如 200ms）或 unknown")))
}
//@ AdviseArguments AdviseArgs, leaves_questions is_incomplete, Work WorkDuration, AdviseArguments.work work, work parse_work
