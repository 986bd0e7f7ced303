//! The price of a mechanism: its servers, and how it performs when nothing fails or its holder crashes.
//!
//! All figures come from one *load*: a scenario without faults whose clients start together. Servers have unlimited
//! CPU, and take no time for disks or consensus.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_history::choices::Choices;
use locklab_history::time::{Span, Time};
use locklab_history::{ClientEvent, ClientStep, EventKind, FaultEvent, History};
use locklab_locks::LockSpec;
use locklab_scenario::{ClientSettings, FaultTime, Milestone, Scenario, Topology};
use locklab_simulator::Plan;
use locklab_simulator::planner::{Fraction, faults};
use locklab_sweep::{FAULTY_CLIENT, FIRST_START, ROUND_TRIP, RunOutcome, Usage, rounded_quotient};
use serde::{Deserialize, Serialize};

/// The time, in TTLs, within which a waiting client gets the lock of a crashed holder, if it ever does.
const TIME_TO_TAKE_OVER: Fraction = Fraction::times(6);

/// The step limit of a run, which the load must stay within.
const MAX_STEPS: u64 = 1_000_000;

/// What a mechanism costs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Price {
    /// The servers that it needs beside the data store, if any.
    pub servers: Option<Servers>,
    /// The round trips of one operation without a rival, including its read and its write. Requests that are sent
    /// together count once. Opening a session counts too.
    pub round_trips: u64,
    /// The time from the crash of the holder's process until a waiting client has the lock, or `None` if it never does.
    #[serde(rename = "blocked_after_crash_micros")]
    pub blocked_after_crash: Option<Span>,
    /// The longest time that one operation spent on anything but its work: waiting, requests and retries.
    #[serde(rename = "longest_wait_micros")]
    pub longest_wait: Span,
    /// What the run of the load cost.
    #[serde(flatten)]
    pub usage: Usage,
}

/// A number of servers of one kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Servers {
    /// The product, such as `Redis`.
    pub service: String,
    /// The least number with which the mechanism has its results.
    pub count: u8,
}

impl Servers {
    /// The service of a lock in a SQL database of any make.
    pub const DATABASE: &str = "database";
}

impl Price {
    /// The clients of the standard load, which all use one key.
    pub const CLIENTS: u8 = 20;
    /// The work in each of its operations, unless the user gave another.
    pub const WORK: Span = Span::from_millis(10);
    /// The sleep of a lock that polls, which is the default of redis-py and of Spring Integration.
    const POLLING: Span = Span::from_millis(100);

    /// Returns the sleep of its polling clients. Long work is polled less often, so that the run stays short.
    pub fn polling(work: Span) -> Span {
        Price::POLLING.max(Span::from_millis(work.as_millis() / 20))
    }

    /// Measures a lock with the standard load: copies of a scenario's first client, each with several operations of
    /// this much `work`. It has no replicas, unless the lock needs them.
    pub fn of_standard_load(scenario: &Scenario, lock: &LockSpec, work: Span) -> Option<Price> {
        let mut load = copies_of_first(scenario, Price::CLIENTS);
        for client in &mut load.clients {
            client
                .steps
                .iter_mut()
                .filter(|it| matches!(it, ClientStep::Work(_)))
                .for_each(|it| *it = ClientStep::Work(work));
            (client.runs, client.write_attempts) = (if work <= Price::POLLING { 10 } else { 2 }, None);
            client.change_wait(None);
        }
        load.lock.retry = Price::polling(work);
        let mut plain = load.clone();
        plain.servers.topology.take_if(|topology| matches!(topology, Topology::Replicated { .. }));
        let needs_replicas = lock.parameter(LockSpec::WAIT_REPLICAS).is_ok() && lock.library.is_none();
        Price::of(if needs_replicas { &load } else { &plain }, lock)
    }

    /// Measures a lock with the clients of a scenario. Their schedules and the scenario's faults play no part.
    ///
    /// Returns `None` if the lock cannot run them, or if they corrupt the data even without a fault.
    pub fn of(scenario: &Scenario, lock: &LockSpec) -> Option<Price> {
        let mut load = Scenario { faults: Vec::new(), time_limit: None, ..scenario.clone() };
        for client in &mut load.clients {
            client.starts = Time::START + FIRST_START;
            if std::mem::take(&mut client.every) > Span::ZERO {
                client.runs = 1;
            }
        }
        let history = run(&load, lock)?;
        let outcome = RunOutcome::as_written(&history, &locklab_checker::check(&history));
        if outcome.verdict().has_wrong_data() || outcome.undecided.is_some() {
            return None;
        }
        Some(Price {
            servers: servers(&load, lock),
            round_trips: round_trips(&load, lock)?,
            blocked_after_crash: match lock.guarantees.exclusion {
                true => time_to_take_over(&run(&with_crashing_holder(&load), lock)?),
                false => Some(Span::ZERO),
            },
            longest_wait: longest_wait(&history, &load),
            usage: Usage::of(&history),
        })
    }
}

/// Returns the longest time that one operation took, without its client's own work.
fn longest_wait(history: &History, load: &Scenario) -> Span {
    let (mut starts, mut longest) = (BTreeMap::new(), Span::ZERO);
    for event in &history.events {
        match event.kind {
            EventKind::Client { client, event: ClientEvent::Started { .. } } => _ = starts.insert(client, event.at),
            EventKind::Client { client, event: ClientEvent::Finished { .. } } => {
                let duration = starts.get(&client).map_or(Span::ZERO, |start| event.at.since(*start));
                longest = longest.max(duration - work(load.settings_of(client)));
            }
            _ => {}
        }
    }
    longest
}

fn work(client: &ClientSettings) -> Span {
    Span(client.steps.iter().map(|step| step.duration().0).sum())
}

fn run(scenario: &Scenario, lock: &LockSpec) -> Option<History> {
    let plan = Arc::new(Plan::new(scenario, lock).ok()?);
    Some(locklab_simulator::simulate_once(plan, Choices::defaults(), MAX_STEPS).ok()?.0.history)
}

/// Returns the load with `count` copies of its first client, each with one operation, on a uniform network.
fn copies_of_first(load: &Scenario, count: u8) -> Scenario {
    let mut scenario = load.clone();
    let first = &load.clients[0];
    let copy = |index| ClientSettings { name: format!("C{index}").into(), runs: 1, ..first.clone() };
    scenario.clients = (0..count).map(copy).collect();
    scenario.network.links.clear();
    scenario.servers.clocks.clear();
    scenario
}

/// Counts the round trips of one operation, as the time by which it gets longer with the latency. Its work cancels
/// out. Replicas have no lag here, because that would hide the round trip of `WAIT`.
fn round_trips(load: &Scenario, lock: &LockSpec) -> Option<u64> {
    let time_with = |round_trip: Span| {
        let mut alone = copies_of_first(load, 1);
        if let Some(Topology::Replicated { lags, .. }) = &mut alone.servers.topology {
            *lags = lags.iter().map(|_| Span::ZERO).collect();
        }
        alone.network.set_latency(Span(round_trip.0 / 2));
        Some(Usage::of(&run(&alone, lock)?).total_time)
    };
    let extra = time_with(ROUND_TRIP + ROUND_TRIP)? - time_with(ROUND_TRIP)?;
    Some(rounded_quotient(extra.0, ROUND_TRIP.0))
}

/// Returns two clients, of which the first crashes as soon as it has the lock, while the second waits for it.
fn with_crashing_holder(load: &Scenario) -> Scenario {
    let mut scenario = copies_of_first(load, 2);
    let round_trip = Span(2 * scenario.network.default.latency_max.0).max(ROUND_TRIP);
    scenario.clients[1].starts += round_trip;
    scenario.clients[1].change_wait(None);
    let limit = FIRST_START + work(&scenario.clients[0]) + TIME_TO_TAKE_OVER.of(scenario.lock.ttl);
    scenario.time_limit = Some(Time::START + limit);
    scenario.add_fault(faults::crash(FAULTY_CLIENT, None), FaultTime::milestone(FAULTY_CLIENT, Milestone::Acquired));
    scenario
}

fn servers(scenario: &Scenario, lock: &LockSpec) -> Option<Servers> {
    /// The smallest cluster whose majority survives the loss of a server.
    const CONSENSUS: u8 = 3;
    if lock.is_no_op() || scenario.is_resource_colocated(lock) {
        return None;
    }
    let (service, count) = match scenario.topology_for(lock) {
        Topology::Single => ("Redis", 1),
        Topology::Replicated { lags, .. } => ("Redis", 1 + lags.len() as u8),
        Topology::Independent { nodes } => ("Redis", nodes),
        Topology::ZooKeeper => ("ZooKeeper", CONSENSUS),
        Topology::Etcd => ("etcd", CONSENSUS),
        Topology::Kubernetes => ("Kubernetes", 1),
        Topology::Database => (Servers::DATABASE, 1),
    };
    Some(Servers { service: service.to_owned(), count })
}

/// Returns the time from the crash in a run to the next entry into the critical section.
fn time_to_take_over(history: &History) -> Option<Span> {
    let mut events = history.events.iter();
    let crash = events.find(|event| matches!(event.kind, EventKind::Fault(FaultEvent::Crashed { .. })))?;
    let entry =
        events.find(|event| matches!(event.kind, EventKind::Client { event: ClientEvent::Entered { .. }, .. }))?;
    Some(entry.at.since(crash.at))
}
