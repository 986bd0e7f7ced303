//! A trial: one ordinary scenario with at most one fault.

use super::Settings;
use super::timing::{SHORT_WORK, TIME_AFTER_WORK, WAIT, WAITER_START, WAITER_WORK};
use crate::history::{Machine, Step};
use crate::i18n::Text;
use crate::locks::{LockSpec, ServerRequirement, Value};
use crate::planner::Fraction;
use crate::scenario::{ClientSettings, FailoverMode, Fault, Replication, Scenario, Topology};
use crate::sim::FaultClass;
use crate::time::{Span, Time};
use crate::wire::ClientId;
use crate::worker::Reaction;

/// Client A, which gets the lock first.
pub(super) const HOLDER: ClientId = ClientId(0);
/// Client B, which waits for A.
pub(super) const WAITER: ClientId = ClientId(1);

/// One test case of a review. Simulated locks and real programs get the same trials, with the same ids.
#[derive(Clone, Debug)]
pub(super) struct Trial {
    /// The id, as `place/name`. For example, `release-1/pause` is a pause at the first command of the release.
    pub id: String,
    /// The workload or fault, in words.
    pub title: Text,
    pub kind: TrialKind,
    /// What the review reads from the trial's history, besides its findings.
    pub measurement: Option<Measurement>,
    pub settings: Settings,
    pub holder: Client,
    pub waiter: Option<Client>,
    pub fault: Option<Fault>,
    /// The replication lag, if there are replicas.
    pub lag: Span,
    /// The one-way latency of every link.
    pub latency: Span,
    /// A client whose clock is wrong, and its error in microseconds.
    pub clock_offset: Option<(ClientId, i64)>,
    /// Whether the baseline showed that the acquire creates the lock first and sets its TTL afterwards.
    pub sets_ttl_later: bool,
}

/// What a trial tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TrialKind {
    /// The user's own TTL and work time, without a fault. Nothing may go wrong.
    OwnWorkload,
    /// Another workload without a fault.
    FaultFree,
    /// One fault.
    Fault,
    /// One node of a quorum refuses or resets connections, which a lone client must tolerate.
    FailedNode,
    /// One node of a quorum goes down while A holds the lock and B waits.
    NodeCrashWhileHeld,
    /// One node of a quorum answers late or never, which the client that starts last must tolerate.
    SilentNode,
    /// A model-checking search with one fault of this class.
    Search(FaultClass),
}

/// Identifies a trial whose history the review uses to plan other trials or to measure the thresholds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Measurement {
    /// One client acquires and releases the lock.
    Alone,
    /// A second client waits for the lock.
    Contended,
    /// The work outlasts the lease.
    LongWork,
    /// The holder crashes, and the waiter takes over.
    HolderCrash,
}

/// The workload of one client.
#[derive(Clone, Copy, Debug)]
pub(super) struct Client {
    pub starts: Span,
    pub work: Span,
    /// The work that follows an `extend` step, if there is one.
    pub extended_work: Option<Span>,
    /// The time for which an acquire waits for the lock.
    pub wait: Span,
    /// The number of times that the client acquires the lock and works.
    pub runs: u32,
    /// Whether the client calls acquire again after a failure. Not every lock keeps trying for `wait` by itself.
    pub retries: bool,
}

impl Trial {
    /// Creates the fault-free trial `place/name`, in which A works briefly while B waits.
    pub fn new(place: &str, name: &str, title: Text, settings: Settings) -> Trial {
        Trial {
            id: format!("{place}/{name}"),
            title,
            kind: TrialKind::FaultFree,
            measurement: None,
            settings,
            holder: Client::holder(settings.ttl),
            waiter: Some(Client::waiter(settings.ttl)),
            fault: None,
            lag: Replication::DEFAULT_LAG,
            latency: Span::ZERO,
            clock_offset: None,
            sets_ttl_later: false,
        }
    }

    /// Sets A's work to a fraction of the TTL.
    pub fn working(self, work: Fraction) -> Trial {
        let work = work.of(self.settings.ttl);
        self.working_for(work)
    }

    pub fn working_for(mut self, work: Span) -> Trial {
        self.holder.work = work;
        self
    }

    pub fn without_waiter(self) -> Trial {
        Trial { waiter: None, ..self }
    }

    pub fn measuring(self, measurement: Measurement) -> Trial {
        Trial { measurement: Some(measurement), ..self }
    }

    /// Adds a replica if there is none, and sets the lag to a fraction of the TTL.
    pub fn with_replica(mut self, lag: Fraction) -> Trial {
        self.settings.replicas = self.settings.replicas.max(1);
        Trial { lag: lag.of(self.settings.ttl), ..self }
    }

    /// Starts all clients later by a fraction of the TTL.
    pub fn postponed(mut self, delay: Fraction) -> Trial {
        for client in [&mut self.holder].into_iter().chain(&mut self.waiter) {
            client.starts += delay.of(self.settings.ttl);
        }
        self
    }

    /// Returns the client that starts last.
    pub fn last_client(&self) -> ClientId {
        if self.waiter.is_some() { WAITER } else { HOLDER }
    }

    /// Returns the trial as a scenario for `lock`.
    pub fn scenario(&self, lock: &LockSpec) -> Scenario {
        let mut scenario = Scenario::new(&self.id, lock);
        scenario.title = self.title.clone();
        scenario.lock.ttl = self.settings.ttl;
        self.add_servers(&mut scenario, lock);
        (scenario.network.default.latency, scenario.network.default.latency_max) = (self.latency, self.latency);
        let drift_ppm = 0;
        let clock = self.clock_offset.map(|(client, offset)| (Machine::Client(client), offset, drift_ppm));
        scenario.servers.clocks.extend(clock);
        scenario.faults.extend(self.fault.clone());
        // A deadline would make every polling round a new state of a search.
        let has_deadlines = !matches!(self.kind, TrialKind::Search(_));
        scenario.add_client(self.holder.settings("A", has_deadlines));
        scenario.clients.extend(self.waiter.map(|waiter| waiter.settings("B", has_deadlines)));
        let end = Time::START + self.holder.starts + self.holder.work + TIME_AFTER_WORK.of(self.settings.ttl);
        scenario.time_limit = has_deadlines.then_some(end);
        scenario
    }

    /// Sets the topology, unless the lock's default is the right one.
    fn add_servers(&self, scenario: &mut Scenario, lock: &LockSpec) {
        let Settings { nodes, replicas, .. } = self.settings;
        let is_quorum = matches!(lock.requires, ServerRequirement::IndependentRedis { .. });
        if replicas > 0 {
            let (lags, replication) = (vec![self.lag; replicas.into()], Replication::new(FailoverMode::Manual));
            scenario.servers.topology = Some(Topology::Replicated { lags, replication });
            if is_quorum {
                scenario.lock.extra.insert("locks_on".to_owned(), Value::Keyword("masters".to_owned()));
            }
        } else if is_quorum {
            scenario.servers.topology = Some(Topology::Independent { nodes });
        }
    }
}

impl Client {
    /// Returns A's usual workload.
    pub fn holder(ttl: Span) -> Client {
        let (work, wait) = (SHORT_WORK.of(ttl), WAIT.of(ttl));
        Client { starts: Span::ZERO, work, extended_work: None, wait, runs: 1, retries: false }
    }

    /// Returns B's usual workload.
    pub fn waiter(ttl: Span) -> Client {
        Client { starts: WAITER_START.of(ttl), work: WAITER_WORK.of(ttl), retries: true, ..Client::holder(ttl) }
    }

    fn settings(self, name: &str, has_deadline: bool) -> ClientSettings {
        let mut client = ClientSettings::new(name, self.work).starting_at(self.starts);
        client.runs = self.runs;
        if let Some(more) = self.extended_work {
            let (work, extend) = (Step::Work(self.work), Step::Extend { slot: 0, ttl: None });
            client.steps =
                vec![Step::lock(0), Step::Read, work, extend, Step::Work(more), Step::Write, Step::unlock(0)];
        }
        if has_deadline {
            client.wait = Some(self.wait);
            client.on_acquire_failure = if self.retries { Reaction::Retry } else { Reaction::Stop };
        }
        client
    }
}
