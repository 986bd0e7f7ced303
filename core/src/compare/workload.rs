//! The workloads of the comparison: built-in scenarios plus overrides.

use super::{Means, Mechanism, Threat};
use crate::locks::Needs;
use crate::scenario::{Scenario, library, set};
use crate::time::Span;

/// A base scenario of the comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Scene {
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
pub(super) type Settings = Vec<(String, String)>;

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

impl Scene {
    /// Returns the name of the built-in scenario.
    pub const fn name(self) -> &'static str {
        match self {
            Scene::Update => "compare/update",
            Scene::Queue => "compare/queue",
            Scene::Once => "compare/once",
            Scene::Stock => "compare/stock",
        }
    }

    /// Parses the scenario with overrides.
    pub(super) fn scenario(self, settings: &Settings) -> Scenario {
        let text = library::find(self.name()).expect("workloads are built-in scenarios").text.to_owned();
        let text = settings.iter().fold(text, |text, (key, value)| {
            set(&text, &format!("{key}={value}")).expect("the override keys are valid")
        });
        Scenario::parse(self.name(), &text).expect("the override values are valid")
    }

    /// Returns the default lease duration.
    pub fn lease(self) -> Span {
        self.scenario(&Settings::new()).lock.ttl
    }

    /// Formats client A's steps as a TOML array.
    fn steps(self, lock: &str, work: Span, before_write: &str, unlock: &str) -> String {
        match self {
            Scene::Update | Scene::Queue | Scene::Once => {
                format!("[{lock}, \"read\", \"{work}\", {before_write}\"write\", {unlock}]")
            }
            Scene::Stock => format!("[{lock}, \"{work}\", {before_write}\"atomic\", {unlock}]"),
        }
    }
}

/// Returns the workload for a cell, and the overrides for each of its variants.
pub(super) fn variants(mechanism: &Mechanism, threat: Threat) -> (Scene, Vec<Settings>) {
    let usual = mechanism.means.scene();
    let scene = match threat {
        Threat::Duplicate => Scene::Once,
        Threat::LateRelease => Scene::Queue,
        _ => usual,
    };
    let settings = resource(mechanism.means);
    let with = |steps: String| {
        let mut settings = settings.clone();
        settings.push(("A.steps".into(), steps));
        settings
    };
    let variants = match threat {
        Threat::LongWork => LONG_WORK.map(|work| with(usual.steps("\"lock\"", work, "", "\"unlock\""))).to_vec(),
        Threat::PauseAfterCheck => vec![with(usual.steps("\"lock\"", WORK, "\"check\", ", "\"unlock\""))],
        Threat::ReEntry => vec![with(usual.steps("\"lock\", \"lock\"", WORK, "", "\"unlock\", \"unlock\""))],
        Threat::Duplicate => {
            // Keep B out of the run, so that only the duplicated message can cause a second effect.
            let mut settings = with(usual.steps("\"lock\"", WORK, "", "\"unlock\""));
            settings.push(("B.starts".into(), "30s".into()));
            vec![settings]
        }
        Threat::Failover if mechanism.lock.needs == Needs::Redis => {
            vec![settings.into_iter().chain(replicated()).collect()]
        }
        _ => vec![settings],
    };
    (scene, variants)
}

/// Returns the workload with the given work time for client A.
pub(super) fn working(mechanism: &Mechanism, work: Span) -> (Scene, Settings) {
    let scene = mechanism.means.scene();
    let mut settings = resource(mechanism.means);
    settings.push(("A.steps".into(), scene.steps("\"lock\"", work, "", "\"unlock\"")));
    (scene, settings)
}

/// Returns the workload for measuring overhead, with uncontended and contended overrides. B's start time varies in the
/// latter, because a polling client's wait depends on its phase.
pub(super) fn for_cost(mechanism: &Mechanism) -> (Scene, Settings, Vec<Settings>) {
    let starting = |starts: Span| {
        let mut settings = resource(mechanism.means);
        settings.push(("B.starts".into(), starts.to_string()));
        settings
    };
    let contended = (0..8).map(|step| starting(Span::from_millis(3_100 + 25 * step)));
    (mechanism.means.scene(), starting(Span::from_secs(12)), contended.collect())
}

/// Configures a master with one fast and one slow replica.
pub(super) fn replicated() -> Settings {
    let setting = |key: &str, value: &str| (key.to_owned(), value.to_owned());
    vec![
        setting("servers.redis", "replicated"),
        setting("servers.replicas", "2"),
        setting("servers.lag", "[\"50ms\", \"2s\"]"),
    ]
}

/// Configures a lease that every service accepts, and extends the time limits to match.
pub(super) fn longer() -> Settings {
    let lease = LONGER_LEASE.to_string();
    [("ttl", &*lease), ("until", "80s"), ("within", "40s")]
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .to_vec()
}

/// Configures the resource's protection.
fn resource(means: Means) -> Settings {
    let setting = |key: &str, value: &str| (key.to_owned(), value.to_owned());
    match means {
        Means::Nothing | Means::Atomic => vec![setting("resource.guard", "none")],
        Means::Fencing => vec![setting("resource.guard", "fencing")],
        // A rejected writer rereads and retries.
        Means::Version => vec![
            setting("resource.guard", "version"),
            setting("A.when_rejected", "retry"),
            setting("B.when_rejected", "retry"),
        ],
        Means::UniqueKey => vec![setting("resource.guard", "unique-key")],
        Means::Transaction => vec![setting("servers.service", "database"), setting("resource.home", "database")],
        Means::Script => vec![setting("resource.home", "redis")],
    }
}
//@ Scene Workload, Settings Overrides, working with_work_time, for_cost for_overhead, longer long_lease, usual default, with with_steps
//@ threat failure_mode, scene workload, means protection, settings overrides
