//! Finds the settings that have no effect on a job, so that its report can name them.
//!
//! A job is a run or a search. A setting is ignored if it cannot affect the job, such as `backoff` with a lock that
//! never polls. A setting that just was not needed, such as `on_lock_lost` in a run that loses no lock, does not count.

use locklab_application::Reaction;
use locklab_history::time::Span;
use locklab_history::{ClientStep, Guard, Machine};
use locklab_i18n::{Text, tr};
use locklab_locks::{LockSpec, ServerRequirement};
use serde::{Deserialize, Serialize};

use super::waiting::Waiting;
use super::{ClientSettings, ResourceStore, Scenario, Setting, Topology};

/// A setting that has no effect on a job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IgnoredSetting {
    /// The key, as `--set` takes it: `lock.backoff`.
    pub setting: String,
    /// Why it has no effect.
    pub reason: IgnoreReason,
}

/// Why a setting has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum IgnoreReason {
    /// The lock cannot run on the scenario's servers.
    ServersReplaced,
    /// The lock has no such parameter, or does not use that server.
    NotUsedByLock,
    /// If the key is taken, the lock blocks or fails instead of retrying, so the setting applies only after an error.
    NoPolling,
    /// No step of the clients involves the setting.
    NotUsedBySteps,
    /// The setting configures a feature that is off.
    FeatureOff,
    /// The setting is random, and the run has no seed.
    NoSeed,
    /// The run has a seed, but nothing in it is random.
    NothingRandom,
    /// A search makes this choice itself.
    ReplacedByJob,
}

/// The way in which a job executes a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExecutionMode {
    /// One run with the default choices.
    Unseeded,
    /// One run with random choices.
    Seeded,
    /// One run with the choices that a search recorded.
    Recorded,
    /// A search. It chooses its own faults and start times, but its report says so, and they are not listed here.
    Search,
}

impl IgnoredSetting {
    /// Returns the label and the text of the note about `settings`. The text is empty if there are none.
    pub fn labelled(settings: &[IgnoredSetting]) -> (Text, Text) {
        let groups = settings.chunk_by(|left, right| left.reason == right.reason).map(|group| {
            let names = Text::list(group.iter().map(|ignored| &ignored.setting));
            tr!("{names} ({reason})", names, reason = group[0].reason.description())
        });
        (tr!("Ignored"), groups.reduce(|left, right| tr!("{left}; {right}", left, right)).unwrap_or_default())
    }
}

impl IgnoreReason {
    fn description(self) -> Text {
        match self {
            IgnoreReason::ServersReplaced => tr!("this lock runs on its default servers"),
            IgnoreReason::NotUsedByLock => tr!("not used by this lock"),
            IgnoreReason::NoPolling => tr!("this lock does not poll: it blocks in the server or fails at once"),
            IgnoreReason::NotUsedBySteps => tr!("not used by any step"),
            IgnoreReason::FeatureOff => tr!("part of a feature that is off"),
            IgnoreReason::NoSeed => tr!("nothing is random without a seed"),
            IgnoreReason::NothingRandom => tr!("nothing in this run is random"),
            IgnoreReason::ReplacedByJob => tr!("this analysis chooses its own"),
        }
    }
}

impl Scenario {
    /// Returns the settings that have no effect if the scenario is executed with `lock`.
    pub fn ignored_settings(&self, lock: &LockSpec, execution: ExecutionMode) -> Vec<IgnoredSetting> {
        let rules = IgnoreRules { scenario: self, lock, topology: self.topology_for(lock), execution };
        let ignored =
            |setting: Setting| Some(IgnoredSetting { reason: rules.reason(&setting)?, setting: setting.name() });
        // `--seed` is not in the scenario. A placeholder value gets `seed` into the list of settings to check.
        let seed = if execution == ExecutionMode::Seeded { self.seed.or(Some(0)) } else { self.seed };
        let settings = Scenario { seed, ..self.clone() }.settings(lock);
        let mut found: Vec<IgnoredSetting> = settings.into_iter().filter_map(ignored).collect();
        found.sort_by_key(|ignored| ignored.reason);
        found.dedup();
        found
    }

    /// Returns the name of the guard that is in force only because `lock` includes it.
    pub fn implied_guard(&self, lock: &LockSpec) -> Option<&'static str> {
        let implied = self.resources.iter().filter(|resource| resource.guard.is_none());
        let guard = implied.map(|resource| resource.guard_for(lock)).find(|guard| *guard != Guard::None)?;
        self.clients.iter().any(uses_resource).then(|| guard.name())
    }
}

/// Returns whether `lock` cannot use a key of `[lock]` or `[servers]`.
pub(super) fn is_unsupported(lock: &LockSpec, topology: Option<&Topology>, section: &str, key: &str) -> bool {
    let cannot_host = |topology: &Topology| !lock.is_no_op() && !topology.can_host(lock);
    match (section, key) {
        ("lock", _) => lock.ignored_params().contains(&key),
        ("servers", "redis" | "service") => topology.is_some_and(|it| cannot_host(it) || has_unused_nodes(it, lock)),
        ("servers", "persistence" | "memory" | "version") => cannot_host(&Topology::Single),
        ("servers", "min_session_timeout" | "max_session_timeout") => cannot_host(&Topology::ZooKeeper),
        _ => false,
    }
}

/// Returns whether `lock` uses one Redis, and `topology` has several independent ones.
pub(super) fn has_unused_nodes(topology: &Topology, lock: &LockSpec) -> bool {
    matches!(topology, Topology::Independent { nodes: 2.. })
        && lock.requires == ServerRequirement::Redis
        && !lock.is_no_op()
}

/// Decides for each setting why it is ignored. The methods return `None` for a setting that has an effect.
struct IgnoreRules<'a> {
    scenario: &'a Scenario,
    lock: &'a LockSpec,
    /// The servers on which the lock runs.
    topology: Topology,
    execution: ExecutionMode,
}

impl IgnoreRules<'_> {
    fn reason(&self, setting: &Setting) -> Option<IgnoreReason> {
        let (scenario, key) = (self.scenario, setting.key.as_str());
        let is_search = self.execution == ExecutionMode::Search;
        // The section is the name of a table or of a client, and is empty for a top-level key.
        match (setting.section.as_str(), key) {
            _ if setting.machines.iter().any(|machine| self.is_absent(*machine)) => Some(IgnoreReason::NotUsedByLock),
            ("", "seed") if is_search => Some(IgnoreReason::ReplacedByJob),
            ("", "seed") => (!self.has_randomness()).then_some(IgnoreReason::NothingRandom),
            ("", "time_limit") => is_search.then_some(IgnoreReason::ReplacedByJob),
            ("", "fault") => None,
            ("network", _) => self.no_seed_reason(self.is_random_network_key(key)),
            // Nothing reads the resource's clock. Even the timestamp guard uses the clients' clocks.
            ("clocks", _) => matches!(setting.machines[..], [Machine::Resource | Machine::ThirdParty])
                .then_some(IgnoreReason::NotUsedByLock),
            ("servers", _) => self.server_key_reason(key),
            ("lock", _) => self.lock_key_reason(key),
            ("third_party", _) => (!scenario.has_call()).then_some(IgnoreReason::NotUsedBySteps),
            (section, _) if section.split('.').next() == Some("resource") => self.resource_key_reason(key),
            (name, _) => {
                let (_, members) = scenario.client_groups().into_iter().find(|(group, _)| *group == name)?;
                self.client_key_reason(&scenario.clients[members.start], key)
            }
        }
    }

    fn server_key_reason(&self, key: &str) -> Option<IgnoreReason> {
        let is_replaced = self.scenario.servers.topology.as_ref().is_some_and(|stated| *stated != self.topology);
        match key {
            // These belong to the data, whichever lock runs.
            "isolation" | "keep_alive" if self.scenario.stores_in(ResourceStore::Database) => None,
            "isolation" | "keep_alive" if self.topology != Topology::Database => Some(IgnoreReason::FeatureOff),
            "innodb_lock_wait_timeout" => (!self.scenario.uses_mysql()).then_some(IgnoreReason::FeatureOff),
            _ if self.uses_no_server() => Some(IgnoreReason::NotUsedByLock),
            // These also apply to replaced servers.
            "delayed_restart" | "isolation" | "keep_alive" => None,
            "persistence" | "memory" | "version" => (!self.topology.is_redis()).then_some(IgnoreReason::NotUsedByLock),
            "min_session_timeout" | "max_session_timeout" => {
                (self.topology != Topology::ZooKeeper).then_some(IgnoreReason::NotUsedByLock)
            }
            _ if is_replaced => Some(IgnoreReason::ServersReplaced),
            "min_replicas_max_lag" => {
                (self.topology.replication().min_replicas_to_write == 0).then_some(IgnoreReason::FeatureOff)
            }
            _ => None,
        }
    }

    fn lock_key_reason(&self, key: &str) -> Option<IgnoreReason> {
        let (lock, settings) = (self.lock, &self.scenario.lock);
        let is_unused = match key {
            // These also apply to requests to the resource, so they matter with any lock.
            "retry" | "timeout" => return None,
            "read_timeout" | "reconnects" | "resends" | "reconnect_delay" => {
                return self.uses_no_server().then_some(IgnoreReason::NotUsedByLock);
            }
            "kind" | "definition" | "sort_keys" => false,
            // The list of settings includes a default TTL, which the user may not have set, so do not report it.
            "ttl" if settings.spec().is_some_and(|own| own.defaults.ttl == settings.ttl) => return None,
            // Even the no-op lock `none` uses the TTL, as the time scale of the liveness timeout and of faults.
            "ttl" => !lock.has_lease && !lock.is_no_op(),
            _ if lock.is_no_op() => true,
            "token" if !lock.sends_token() => true,
            _ if settings.extra.contains_key(key) => lock.parameter(key).is_err(),
            _ => is_unsupported(lock, None, "lock", key),
        };
        if is_unused {
            return Some(IgnoreReason::NotUsedByLock);
        }
        if !lock.is_no_op() && !self.scenario.clients.iter().any(uses_lock) {
            return Some(IgnoreReason::NotUsedBySteps);
        }
        let polls = |client: &ClientSettings| Waiting::of(lock).polls(client.wait);
        if matches!(key, "backoff" | "jitter") && !self.scenario.clients.iter().any(polls) {
            return Some(IgnoreReason::NoPolling);
        }
        // A library that counts its retries uses the mean of the jitter without a seed.
        let counts_retries = lock.defaults.retries.is_some_and(|retries| retries > 0);
        self.no_seed_reason(key == "jitter" && self.has_jitter() && !counts_retries)
    }

    fn resource_key_reason(&self, key: &str) -> Option<IgnoreReason> {
        let mut guards = self.scenario.resources.iter().map(|resource| resource.guard_for(self.lock));
        match key {
            // These matter even if no step accesses the resource: to the lock keys, or to a design review.
            "name" | "cells" | "belongs_to" | "duplicate" => None,
            "stored_in" | "guard" | "idempotency_key"
                if self.scenario.resources.iter().all(|it| it.kind.is_timed_job()) =>
            {
                Some(IgnoreReason::NotUsedBySteps)
            }
            _ if !self
                .scenario
                .clients
                .iter()
                .any(|client| uses_resource(client) || client.does_work(&self.scenario.resources)) =>
            {
                Some(IgnoreReason::NotUsedBySteps)
            }
            "fence_reads" => guards.all(|guard| !guard.checks_tokens()).then_some(IgnoreReason::FeatureOff),
            _ => None,
        }
    }

    fn client_key_reason(&self, client: &ClientSettings, key: &str) -> Option<IgnoreReason> {
        let extends = client.steps.iter().any(|step| matches!(step, ClientStep::Extend { .. }));
        // Without a guard, a write can fail only on the lock's server, or in a transaction.
        let never_rejects = !self.scenario.is_resource_colocated(self.lock)
            && !client.steps.contains(&ClientStep::Begin)
            && self.scenario.resources.iter().all(|resource| resource.guard_for(self.lock) == Guard::None);
        match key {
            "wait" | "on_acquire_failure" | "on_acquire_error" | "on_lock_lost" | "shares_token"
                if !uses_lock(client) =>
            {
                Some(IgnoreReason::NotUsedBySteps)
            }
            "wait" | "on_acquire_failure" | "on_acquire_error" | "on_lock_lost" | "shares_token"
                if self.lock.is_no_op() =>
            {
                Some(IgnoreReason::NotUsedByLock)
            }
            "wait" if !Waiting::of(self.lock).obeys(client.wait) => Some(IgnoreReason::NoPolling),
            "shares_token" if !self.lock.sends_token() => Some(IgnoreReason::NotUsedByLock),
            // A client learns of a loss only from an `extend` step, or from a lock that reports failed renewals.
            "on_lock_lost" if !extends && !self.lock.reports_loss(&self.scenario.lock.extra) => {
                Some(IgnoreReason::NotUsedByLock)
            }
            "on_write_rejected" | "write_attempts" | "on_resource_timeout"
                if self.scenario.has_work_in_database() && client.does_work(&self.scenario.resources) =>
            {
                None
            }
            "amount" | "on_write_rejected" | "write_attempts" | "on_resource_timeout" if !uses_resource(client) => {
                Some(IgnoreReason::NotUsedBySteps)
            }
            "on_write_rejected" if client.on_write_rejected == Reaction::Continue && self.may_be_refused(client) => {
                None
            }
            "on_write_rejected" | "write_attempts" if never_rejects => Some(IgnoreReason::FeatureOff),
            _ => None,
        }
    }

    /// Returns whether a store may refuse one of the client's steps.
    fn may_be_refused(&self, client: &ClientSettings) -> bool {
        client.steps.iter().any(|step| {
            let Some((_, resource)) = step.cell(client.cell).and_then(|cell| self.scenario.cell(cell)) else {
                return false;
            };
            match *step {
                ClientStep::Claim { .. } => true,
                ClientStep::Insert { is_checked, .. } => is_checked || resource.unique_index,
                ClientStep::Atomic { is_checked, .. } => {
                    is_checked && (resource.kind.is_always_limited() || resource.bound_value().is_some())
                }
                _ => false,
            }
        })
    }

    fn uses_no_server(&self) -> bool {
        self.lock.is_no_op() && !self.scenario.is_resource_colocated(self.lock)
    }

    /// Returns whether `machine` does not exist in a run with this lock.
    fn is_absent(&self, machine: Machine) -> bool {
        match machine {
            Machine::Client(_) => false,
            Machine::Node(node) => usize::from(node.0) >= self.topology.names().len(),
            Machine::Resource => {
                self.scenario.resources.iter().all(|resource| self.scenario.is_colocated(resource.stored_in, self.lock))
            }
            Machine::ThirdParty => !self.scenario.has_call(),
        }
    }

    fn no_seed_reason(&self, is_random: bool) -> Option<IgnoreReason> {
        (is_random && self.execution == ExecutionMode::Unseeded).then_some(IgnoreReason::NoSeed)
    }

    fn has_randomness(&self) -> bool {
        let uses_jitter = self.has_jitter() && !is_unsupported(self.lock, None, "lock", "jitter");
        uses_jitter || self.scenario.network.is_random()
    }

    fn is_random_network_key(&self, key: &str) -> bool {
        let network = &self.scenario.network;
        match key {
            "latency" => network.default.latency_max > network.default.latency,
            "link" => network.links.iter().any(|(.., link)| link.is_random()),
            // The other keys are the probabilities `loss` and `duplication`.
            _ => true,
        }
    }

    fn has_jitter(&self) -> bool {
        self.scenario.lock.jitter > Span::ZERO
    }
}

fn uses_lock(client: &ClientSettings) -> bool {
    client.steps.iter().any(|step| step.slot().is_some())
}

fn uses_resource(client: &ClientSettings) -> bool {
    client.steps.iter().any(|step| step.is_request())
}
