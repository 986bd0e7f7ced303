//! The workloads of the comparison: built-in scenarios plus overrides.

use super::Protection;
use crate::i18n::Text;
use crate::locks::{self, LockSpec};
use crate::scenario::{Scenario, library, set, with_custom_lock};
use crate::time::Span;

/// A base scenario of the comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Workload {
    /// Two clients perform a read-modify-write on one value.
    Update,
    /// Three clients do so in turn.
    Queue,
    /// Two clients try to run the same job.
    Once,
    /// Two clients atomically decrement a stock of one.
    Stock,
}

/// Overrides, as `--set` keys and values.
pub(super) type Overrides = Vec<(String, String)>;

impl Workload {
    /// Returns the name of the built-in scenario.
    pub const fn name(self) -> &'static str {
        match self {
            Workload::Update => "compare/update",
            Workload::Queue => "compare/queue",
            Workload::Once => "compare/once",
            Workload::Stock => "compare/stock",
        }
    }

    /// Parses the scenario for a lock, with overrides. Fails if the lock rejects a value, such as the TTL.
    pub(super) fn scenario(self, overrides: &Overrides, lock: &LockSpec) -> Result<Scenario, Text> {
        let text = library::find(self.name()).expect("workloads are built-in scenarios").text;
        let text = match locks::find(&lock.name) {
            Ok(_) => text.to_owned(),
            Err(_) => with_custom_lock(text, lock).expect("workloads are valid TOML"),
        };
        let text = overrides.iter().fold(text, |text, (key, value)| {
            set(&text, &format!("{key}={value}")).expect("the override keys are valid")
        });
        Scenario::parse_for(self.name(), &text, &[&lock.name])
            .map_err(|errors| Text::join_clauses(errors.diagnostics.into_iter().map(|diagnostic| diagnostic.message)))
    }

    /// Formats a client's steps as a TOML array.
    pub(super) fn steps(self, lock: &str, work: Span, before_write: &str, unlock: &str) -> String {
        match self {
            Workload::Update | Workload::Queue | Workload::Once => {
                format!("[{lock}, \"read\", \"{work}\", {before_write}\"write\", {unlock}]")
            }
            Workload::Stock => format!("[{lock}, \"{work}\", {before_write}\"atomic\", {unlock}]"),
        }
    }
}

pub(super) fn setting(key: &str, value: impl ToString) -> (String, String) {
    (key.to_owned(), value.to_string())
}

/// Configures a master with one fast and one slow replica.
pub(super) fn replicated() -> Overrides {
    vec![
        setting("servers.redis", "replicated"),
        setting("servers.replicas", "2"),
        setting("servers.lag", "[\"50ms\", \"2s\"]"),
    ]
}

/// Puts client A 1 ms further from a minority of the nodes, so that it wins a simultaneous start by a bare majority.
pub(super) fn split_vote(nodes: u8) -> Overrides {
    let link = |node| format!("{{ between = [\"A\", \"node-{node}\"], latency = \"2ms\" }}");
    let links: Vec<String> = (nodes / 2 + 2..=nodes).map(link).collect();
    vec![
        setting("servers.redis", "independent"),
        setting("servers.nodes", nodes),
        setting("network.link", format!("[{}]", links.join(", "))),
    ]
}

/// Configures the resource's protection.
pub(super) fn protection_overrides(protection: Protection) -> Overrides {
    match protection {
        Protection::Nothing | Protection::Atomic => vec![setting("resource.guard", "none")],
        Protection::Fencing => vec![setting("resource.guard", "fencing")],
        // A rejected writer rereads and retries.
        Protection::Version => vec![
            setting("resource.guard", "version"),
            setting("A.on_write_rejected", "retry"),
            setting("B.on_write_rejected", "retry"),
        ],
        Protection::UniqueKey => vec![setting("resource.guard", "unique-key")],
        Protection::Transaction => {
            vec![setting("servers.service", "database"), setting("resource.stored_in", "database")]
        }
        Protection::Script => vec![setting("resource.stored_in", "redis")],
    }
}
