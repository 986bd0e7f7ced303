//! The workloads of the comparison: built-in scenarios plus overrides.

use super::{FailureMode, Mechanism, Protection};
use crate::locks::ServerRequirement;
use crate::scenario::{Scenario, library, set};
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

/// Client A's default work time: longer than a renewal interval, but shorter than the lease.
pub const WORK: Span = Span::from_millis(1_500);

/// The lease for services whose minimum TTL exceeds the default lease.
pub const LONGER_LEASE: Span = Span::from_secs(10);

/// The work times for the `long-work` failure mode.
const LONG_WORK: [Span; 6] = [
    Span::from_secs(2),
    Span::from_millis(3_200),
    Span::from_millis(3_800),
    Span::from_secs(5),
    Span::from_secs(8),
    Span::from_secs(12),
];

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

    /// Parses the scenario with overrides.
    pub(super) fn scenario(self, overrides: &Overrides) -> Scenario {
        let text = library::find(self.name()).expect("workloads are built-in scenarios").text.to_owned();
        let text = overrides.iter().fold(text, |text, (key, value)| {
            set(&text, &format!("{key}={value}")).expect("the override keys are valid")
        });
        Scenario::parse(self.name(), &text).expect("the override values are valid")
    }

    /// Returns the default lease duration.
    pub fn lease(self) -> Span {
        self.scenario(&Overrides::new()).lock.ttl
    }

    /// Formats client A's steps as a TOML array.
    fn steps(self, lock: &str, work: Span, before_write: &str, unlock: &str) -> String {
        match self {
            Workload::Update | Workload::Queue | Workload::Once => {
                format!("[{lock}, \"read\", \"{work}\", {before_write}\"write\", {unlock}]")
            }
            Workload::Stock => format!("[{lock}, \"{work}\", {before_write}\"atomic\", {unlock}]"),
        }
    }
}

/// Returns the workload for a cell, and the overrides for each of its variants.
pub(super) fn variants(mechanism: &Mechanism, failure_mode: FailureMode) -> (Workload, Vec<Overrides>) {
    let default = mechanism.protection.workload();
    let workload = match failure_mode {
        FailureMode::Duplicate => Workload::Once,
        FailureMode::LateRelease => Workload::Queue,
        _ => default,
    };
    let overrides = protection_overrides(mechanism.protection);
    let with_steps = |steps: String| {
        let mut overrides = overrides.clone();
        overrides.push(("A.steps".into(), steps));
        overrides
    };
    let variants = match failure_mode {
        FailureMode::LongWork => {
            LONG_WORK.map(|work| with_steps(default.steps("\"lock\"", work, "", "\"unlock\""))).to_vec()
        }
        FailureMode::PauseAfterCheck => vec![with_steps(default.steps("\"lock\"", WORK, "\"check\", ", "\"unlock\""))],
        FailureMode::ReEntry => {
            vec![with_steps(default.steps("\"lock\", \"lock\"", WORK, "", "\"unlock\", \"unlock\""))]
        }
        FailureMode::Duplicate => {
            // Keep B out of the run, so that only the duplicated message can cause a second effect.
            let mut overrides = with_steps(default.steps("\"lock\"", WORK, "", "\"unlock\""));
            overrides.push(("B.starts".into(), "30s".into()));
            vec![overrides]
        }
        FailureMode::Failover if mechanism.lock.requires == ServerRequirement::Redis => {
            vec![overrides.into_iter().chain(replicated()).collect()]
        }
        _ => vec![overrides],
    };
    (workload, variants)
}

/// Returns the workload with the given work time for client A.
pub(super) fn with_work_time(mechanism: &Mechanism, work: Span) -> (Workload, Overrides) {
    let workload = mechanism.protection.workload();
    let mut overrides = protection_overrides(mechanism.protection);
    overrides.push(("A.steps".into(), workload.steps("\"lock\"", work, "", "\"unlock\"")));
    (workload, overrides)
}

/// Returns the workload for measuring overhead, with uncontended and contended overrides. B's start time varies in the
/// latter, because a polling client's wait depends on its phase.
pub(super) fn for_overhead(mechanism: &Mechanism) -> (Workload, Overrides, Vec<Overrides>) {
    let with_start = |start: Span| {
        let mut overrides = protection_overrides(mechanism.protection);
        overrides.push(("B.starts".into(), start.to_string()));
        overrides
    };
    let contended = (0..8).map(|step| with_start(Span::from_millis(3_100 + 25 * step)));
    (mechanism.protection.workload(), with_start(Span::from_secs(12)), contended.collect())
}

/// Configures a master with one fast and one slow replica.
pub(super) fn replicated() -> Overrides {
    let setting = |key: &str, value: &str| (key.to_owned(), value.to_owned());
    vec![
        setting("servers.redis", "replicated"),
        setting("servers.replicas", "2"),
        setting("servers.lag", "[\"50ms\", \"2s\"]"),
    ]
}

/// Configures a lease that every service accepts, and extends the time limits to match.
pub(super) fn long_lease() -> Overrides {
    let lease = LONGER_LEASE.to_string();
    [("ttl", &*lease), ("until", "80s"), ("within", "40s")]
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .to_vec()
}

/// Configures the resource's protection.
fn protection_overrides(protection: Protection) -> Overrides {
    let setting = |key: &str, value: &str| (key.to_owned(), value.to_owned());
    match protection {
        Protection::Nothing | Protection::Atomic => vec![setting("resource.guard", "none")],
        Protection::Fencing => vec![setting("resource.guard", "fencing")],
        // A rejected writer rereads and retries.
        Protection::Version => vec![
            setting("resource.guard", "version"),
            setting("A.when_rejected", "retry"),
            setting("B.when_rejected", "retry"),
        ],
        Protection::UniqueKey => vec![setting("resource.guard", "unique-key")],
        Protection::Transaction => vec![setting("servers.service", "database"), setting("resource.home", "database")],
        Protection::Script => vec![setting("resource.home", "redis")],
    }
}
