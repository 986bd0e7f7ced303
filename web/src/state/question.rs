//! The questions of the design review's form, with the answers that a scenario gives.

use std::sync::LazyLock;

use locklab_core::history::{ClientStep, Guard, ResourceKind};
use locklab_core::i18n::Message;
use locklab_core::locks::{LockParameter, LockSpec};
use locklab_core::msg;
use locklab_core::scenario::{DuplicateCost, FailoverMode, Persistence, ResourceStore, Scenario, Topology};
use locklab_core::servers::database::Engine;
use locklab_core::time::Span;

use super::form::{longest_pause, longest_work};

type Choices = &'static [(&'static str, Message)];

const YES_OR_NO: Choices = &[("false", msg!("No")), ("true", msg!("Yes"))];
const SERVERS: Choices = &[
    ("single", msg!("One server")),
    ("replicated", msg!("Master and replica")),
    ("sentinel", msg!("Sentinel")),
    ("cluster", msg!("Cluster")),
];
const STORES: Choices = &[
    ("postgresql", msg!("PostgreSQL")),
    ("mysql", msg!("MySQL")),
    ("redis", msg!("The same Redis")),
    ("separate", msg!("Somewhere else")),
];
static GUARDS: LazyLock<Vec<(&str, Message)>> = LazyLock::new(|| {
    Guard::ALL.iter().filter_map(|guard| Some((guard.name(), guard.wording().form_answer?))).collect()
});
const WAITS: Choices = &[("", msg!("Wait for it")), ("0s", msg!("Give up"))];
const COSTS: Choices = &[("corrupts-data", msg!("Corrupts data")), ("wastes-work", msg!("Only wastes time"))];
const PERSISTENCE: Choices = &[("none", msg!("No")), ("always", msg!("Yes"))];
const COUNTS: Choices = &[("1", msg!("1")), ("2", msg!("2")), ("3", msg!("3")), ("5", msg!("5"))];

/// One question.
#[derive(Clone, Debug)]
pub struct Question {
    /// The key that it sets, as for `--set`.
    pub key: &'static str,
    /// The question in words.
    pub label: Message,
    /// The current answer, as a scenario has it. It may be none of `choices`.
    pub value: String,
    /// The usual answers with their labels. Empty for a duration.
    pub choices: Choices,
}

impl Question {
    /// Returns the questions that everybody must answer, after the one for the lock.
    pub fn main(scenario: &Scenario, lock: &LockSpec) -> Vec<Question> {
        let (client, topology) = (&scenario.clients[0], scenario.topology_for(lock));
        let mut questions = Vec::new();
        if topology.is_one_redis() {
            let servers = match topology.replication().failover {
                _ if topology == Topology::Single => "single",
                FailoverMode::Manual => "replicated",
                FailoverMode::Sentinel => "sentinel",
                FailoverMode::Cluster => "cluster",
            };
            questions.push(choice("servers.redis", msg!("How does Redis run?"), servers, SERVERS));
        }
        let (key, ttl) = match scenario.lock.extra.get(LockSpec::EXPLICIT_LEASE) {
            Some(LockParameter::Span(lease)) => (LockSpec::EXPLICIT_LEASE, *lease),
            _ => ("ttl", scenario.lock.ttl),
        };
        questions.extend(lock.has_lease.then(|| duration(key, msg!("When does the lock expire?"), Some(ttl))));
        questions
            .extend(longest_work(scenario).map(|work| duration("work", msg!("How long is the work?"), Some(work))));
        questions.push(duration("pause", msg!("Your longest GC pause?"), Some(longest_pause(scenario))));
        let wait = client.wait.map(|wait| wait.to_string()).unwrap_or_default();
        questions.extend((!lock.is_no_op()).then(|| choice("lock.wait", msg!("If the lock is taken?"), &wait, WAITS)));
        if let [resource] = &scenario.resources[..] {
            let store = match resource.stored_in {
                ResourceStore::Database if resource.engine == Engine::Mysql => "mysql",
                ResourceStore::Database => "postgresql",
                ResourceStore::Redis => "redis",
                ResourceStore::Separate => "separate",
            };
            let guard = resource.guard_for(lock).name();
            questions.push(choice("resource.stored_in", msg!("Where is the data?"), store, STORES));
            questions.push(choice("resource.guard", msg!("What does a write check?"), guard, &GUARDS));
        }
        questions
    }

    /// Returns the questions whose answers a review assumes unless they are given.
    pub fn assumed(scenario: &Scenario, lock: &LockSpec) -> Vec<Question> {
        let client = &scenario.clients[0];
        let mut questions = about_servers(scenario, &scenario.topology_for(lock));
        questions.extend([
            duration("network.latency", msg!("Latency"), Some(scenario.network.default.latency_max)),
            duration("lock.timeout", msg!("Request timeout"), scenario.lock.timeout),
            duration(
                "redeliver_after",
                msg!("Redeliver after"),
                client.redelivery.filter(|_| !client.has_visibility_timeout()).map(|it| it.after),
            ),
        ]);
        if let [resource] = &scenario.resources[..] {
            let (cost, _) = COSTS[usize::from(resource.duplicate == DuplicateCost::WastesWork)];
            questions.push(choice("resource.duplicate", msg!("Doing it twice"), cost, COSTS));
            questions.push(switch("resource.idempotency_key", msg!("Writes are idempotent"), resource.idempotency_key));
        }
        if scenario.resources.iter().any(|resource| resource.kind == ResourceKind::Job) {
            questions.push(switch("skip_if_done", msg!("Skips what is done"), client.skip_if_done));
        }
        if scenario.has_step(ClientStep::Call) {
            questions.push(switch(
                "third_party.idempotency_key",
                msg!("Calls are idempotent"),
                scenario.third_party.idempotency_key,
            ));
        }
        questions
    }
}

fn about_servers(scenario: &Scenario, topology: &Topology) -> Vec<Question> {
    let mut questions = Vec::new();
    if let Topology::Independent { nodes } = topology {
        questions.push(choice("servers.nodes", msg!("Nodes"), &nodes.to_string(), COUNTS));
    }
    if let Topology::Replicated { lags, replication } = topology {
        questions.push(choice("servers.replicas", msg!("Replicas"), &lags.len().to_string(), COUNTS));
        questions.push(duration("servers.lag", msg!("Replica lag"), lags.iter().max().copied()));
        let detection = duration("servers.down_after", msg!("Detection time"), Some(replication.down_after));
        questions.extend(replication.is_automatic().then_some(detection));
    }
    if topology.is_redis() {
        let (value, _) = PERSISTENCE[usize::from(scenario.servers.persistence == Persistence::Always)];
        questions.push(choice("servers.persistence", msg!("Redis persists every write"), value, PERSISTENCE));
    }
    questions
}

fn choice(key: &'static str, label: Message, value: &str, choices: Choices) -> Question {
    Question { key, label, value: value.to_owned(), choices }
}

fn switch(key: &'static str, label: Message, is_on: bool) -> Question {
    choice(key, label, &is_on.to_string(), YES_OR_NO)
}

fn duration(key: &'static str, label: Message, value: Option<Span>) -> Question {
    choice(key, label, &value.map(|span| span.to_string()).unwrap_or_default(), &[])
}
