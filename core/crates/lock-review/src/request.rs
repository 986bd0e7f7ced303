//! The inputs of a review.

use locklab_api::Error;
use locklab_api::replay::Override;
use locklab_history::time::Span;
use locklab_locks::{Implementation, LockSpec, ServerRequirement};
use locklab_scenario::{FaultType, ServerLimits, parse_custom_lock};
use locklab_sweep::FailureMode;
use serde::{Deserialize, Serialize};

use super::acceptance::check_accepted;
use super::errors;
use super::settings::{Deployment, ReviewSettings};

/// The default TTL of a real program. Some libraries take whole seconds, and 1 s leaves little room for jitter.
const PROGRAM_TTL: Span = Span::from_secs(2);
/// The default work time is the TTL divided by this.
const DEFAULT_WORK_DIVISOR: u64 = 4;
/// The shortest TTL of a real program. Trials space their events by fractions of the TTL, and those gaps must exceed
/// the scheduling jitter.
const MIN_PROGRAM_TTL: Span = Span::from_millis(500);
/// The shortest TTL of a simulated lock, at which the smallest of those fractions (1%) is one millisecond.
const MIN_TTL: Span = Span::from_millis(100);
/// The shortest work time.
const MIN_WORK: Span = Span::from_millis(1);
/// The longest TTL and the longest work time.
const MAX_DURATION: Span = Span::from_secs(86_400);

/// The settings that have their own options. The trials are planned from them, so `--set` cannot change them.
const PLANNED_KEYS: [&str; 4] = ["ttl", "work", "nodes", "replicas"];

/// The lock to review.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReviewedLock {
    /// The built-in lock with this name or alias.
    BuiltIn(String),
    /// A lock definition.
    Definition {
        /// The path of its file, for errors and reproduction commands.
        name: String,
        /// The definition.
        text: String,
    },
    /// A real program, with the command to show in the report. The job never starts it: the caller must supply a
    /// [`Program`](super::Program).
    Program(String),
}

/// A request to review one lock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReviewRequest {
    /// The lock.
    pub subject: ReviewedLock,
    /// The lease duration, at most one day. Defaults to the lock's own, or to 2 s for a program.
    pub ttl: Option<Span>,
    /// The duration of the critical section, at most one day. Defaults to a quarter of the TTL.
    pub work: Option<Span>,
    /// The number of independent Redis nodes. Defaults to what the lock requires.
    pub nodes: Option<u8>,
    /// The number of replicas in every trial. Failover trials always have at least one.
    pub replicas: Option<u8>,
    /// The deployment in every trial. Defaults to standalone servers.
    pub topology: Option<Deployment>,
    /// Whether a program gets all trials, however long they take.
    pub is_thorough: bool,
    /// Overrides that apply to every trial, such as lock parameters.
    pub overrides: Vec<Override>,
    /// If not empty, selects trials by their id (`acquire-1/pause`) or by one of its parts.
    pub only: Vec<String>,
    /// The known findings that do not fail the review, as `id:operation`. The id alone suffices if it is unique.
    pub accepted: Vec<String>,
    /// Whether warnings fail the review, as defects do.
    pub denies_warnings: bool,
    /// Whether to compute [`ReviewReport::patched`](super::ReviewReport::patched) instead of one fix per finding.
    pub patches: bool,
}

impl ReviewedLock {
    /// Returns the lock's name, the path of its definition, or the program's command.
    pub(super) fn display_name(&self) -> &str {
        match self {
            ReviewedLock::BuiltIn(name) | ReviewedLock::Definition { name, .. } => name,
            ReviewedLock::Program(command) => command,
        }
    }
}

impl ReviewRequest {
    /// Creates a request with the default options.
    pub fn new(subject: ReviewedLock) -> ReviewRequest {
        ReviewRequest {
            subject,
            ttl: None,
            work: None,
            nodes: None,
            replicas: None,
            topology: None,
            is_thorough: false,
            overrides: Vec::new(),
            only: Vec::new(),
            accepted: Vec::new(),
            denies_warnings: false,
            patches: false,
        }
    }

    /// Returns the lock to simulate, or `None` for a program.
    pub(super) fn lock(&self) -> Result<Option<LockSpec>, Error> {
        Ok(match &self.subject {
            ReviewedLock::BuiltIn(name) => match locklab_locks::find(name) {
                Ok(lock) => Some(lock.clone()),
                Err(unknown) => return Err(Error::Invalid { message: unknown.message(), hint: Some(unknown.hint()) }),
            },
            ReviewedLock::Definition { name, text } => {
                let file = name.rsplit('/').next().unwrap_or(name);
                Some(parse_custom_lock(name, file.trim_end_matches(".lock"), text)?)
            }
            ReviewedLock::Program(_) => None,
        })
    }

    /// Applies the defaults and validates the result.
    pub(super) fn settings(&self, lock: Option<&LockSpec>) -> Result<ReviewSettings, Error> {
        // A key can name its table, as `lock.ttl` does, so only its last part counts.
        let mut keys = self.overrides.iter().filter_map(|setting| setting.key.rsplit('.').next());
        if let Some(key) = keys.find(|key| PLANNED_KEYS.contains(key)) {
            return Err(errors::has_own_option(key));
        }
        check_accepted(&self.accepted)?;
        let usual_ttl = |lock: &LockSpec| ServerLimits::default().granted_ttl(lock, lock.defaults.ttl);
        let shortest_ttl = |lock: &LockSpec| ServerLimits::granting(lock, MIN_TTL).granted_ttl(lock, MIN_TTL);
        let ttl = self.ttl.unwrap_or(lock.map_or(PROGRAM_TTL, usual_ttl));
        let work = self.work.unwrap_or(Span(ttl.0 / DEFAULT_WORK_DIVISOR));
        check_range("--ttl", ttl, lock.map_or(MIN_PROGRAM_TTL, shortest_ttl))?;
        check_range("--work", work, MIN_WORK)?;
        let nodes = self.node_count(lock)?;
        let replicas = self.replica_count(lock, nodes);
        if nodes > 1 && self.topology.is_some() {
            return Err(errors::nodes_with_topology());
        }
        if nodes > 1 && replicas > 0 {
            return Err(errors::nodes_with_replicas());
        }
        Ok(ReviewSettings { ttl, work, nodes, replicas, topology: self.topology })
    }

    fn node_count(&self, lock: Option<&LockSpec>) -> Result<u8, Error> {
        let has_redis_options = self.nodes.is_some() || self.replicas.is_some() || self.topology.is_some();
        match lock.map(|lock| lock.requires) {
            Some(ServerRequirement::IndependentRedis { nodes }) => Ok(self.nodes.unwrap_or(nodes)),
            Some(ServerRequirement::Redis) | None => Ok(self.nodes.unwrap_or(1)),
            Some(_) if has_redis_options => Err(errors::topology_requires_redis()),
            Some(_) => Ok(1),
        }
    }

    fn replica_count(&self, lock: Option<&LockSpec>, nodes: u8) -> u8 {
        // A lock that waits for a replica cannot be acquired without one.
        let default = if nodes == 1 && lock.is_some_and(waits_for_replica) { 1 } else { 0 };
        let replicas = self.replicas.unwrap_or(default);
        // Sentinel and Cluster need a replica to promote.
        if self.topology.is_some() { replicas.max(1) } else { replicas }
    }

    /// Returns whether the review is limited to some of its trials.
    pub(super) fn is_filtered(&self) -> bool {
        !self.only.is_empty()
    }

    /// Returns whether the trial with this id is part of the review.
    pub(super) fn selects(&self, id: &str) -> bool {
        !self.is_filtered() || self.only.iter().any(|filter| matches_filter(id, filter))
    }

    /// Returns whether a filter names a variation of the trial with this id.
    pub(super) fn selects_variation_of(&self, id: &str) -> bool {
        self.only.iter().any(|filter| names_variation(id, filter))
    }

    /// Returns the shell command that repeats one trial.
    pub(super) fn command(&self, trial: &str) -> String {
        let mut words = vec![match &self.subject {
            ReviewedLock::BuiltIn(name) | ReviewedLock::Definition { name, .. } => quote(name),
            ReviewedLock::Program(command) => format!("--exec {}", quote(command)),
        }];
        if let Some(ttl) = self.ttl {
            words.push(format!("--ttl {ttl}"));
        }
        if let Some(work) = self.work {
            words.push(format!("--work {work}"));
        }
        if let Some(nodes) = self.nodes {
            words.push(format!("--nodes {nodes}"));
        }
        if let Some(replicas) = self.replicas {
            words.push(format!("--replicas {replicas}"));
        }
        if let Some(topology) = self.topology {
            words.push(format!("--topology {}", topology.name().to_lowercase()));
        }
        for Override { key, value } in &self.overrides {
            words.push(format!("--set {}", quote(&format!("{key}={value}"))));
        }
        format!("locklab review {} --faults {trial}", words.join(" "))
    }
}

fn check_range(option: &str, value: Span, min: Span) -> Result<(), Error> {
    if (min..=MAX_DURATION).contains(&value) {
        Ok(())
    } else {
        Err(errors::out_of_range(option, value, min, MAX_DURATION))
    }
}

fn waits_for_replica(lock: &LockSpec) -> bool {
    matches!(lock.implementation, Implementation::Interpreted(_)) && lock.may_send("WAIT")
}

/// Returns whether `filter` names a variation of the trial `id`, as `renew-1/pause/again` does of `renew-1/pause`.
pub(super) fn names_variation(id: &str, filter: &str) -> bool {
    filter.strip_prefix(id).is_some_and(|rest| rest.starts_with('/'))
}

/// Returns whether `filter` is a trial's id, one of its parts, or a name for its fault.
pub(super) fn matches_filter(id: &str, filter: &str) -> bool {
    let filter = FaultType::normalize(filter);
    id == filter || id.split('/').any(|part| part == filter) || names_fault(id, &filter) || names_mode(id, &filter)
}

/// Returns whether `filter` is a failure mode of the comparison that the trial tests under other words.
fn names_mode(id: &str, filter: &str) -> bool {
    let mut parts = id.split('/');
    let (place, case) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
    let is_in_call = place.starts_with("acquire-") || place.starts_with("release-");
    match case {
        "crash" if is_in_call => filter == FailureMode::CrashMidCall.name(),
        "reenter" => filter == FailureMode::Reentry.name(),
        _ => false,
    }
}

/// Returns whether `filter` has the type of the trial's fault, and only qualifiers that are words of its id. So both
/// `delay` and `delay-release` name `release-1/delay-request`.
fn names_fault(id: &str, filter: &str) -> bool {
    let case = id.split('/').nth(1).unwrap_or_default();
    let fault = FaultType::of_case(case);
    // The qualifier of a crash says who crashes, so `crash-holding` does not name `holding/crash-server`.
    let is_other_case = fault == Some(FaultType::Crash) && case.contains('-') && filter.contains('-');
    fault.is_some()
        && !is_other_case
        && fault == FaultType::of_case(filter)
        && filter.split('-').all(|word| id.split(['/', '-']).any(|known| known == word))
}

/// Quotes a word for the shell, if necessary.
pub fn quote(word: &str) -> String {
    shlex::try_quote(word).map_or_else(|_| word.to_owned(), String::from)
}
