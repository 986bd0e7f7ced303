//! The faults that the user can ask for: by a "What if?" button, or at a chosen place on a lane.

use locklab_core::history::{Machine, MessageFault};
use locklab_core::i18n::Text;
use locklab_core::locks::ServerRequirement;
use locklab_core::scenario::{FaultKind, FaultTime, MessageDirection, Persistence, ResourceStore, Scenario, main_work};
use locklab_core::sweep::FailureMode;
use locklab_core::time::{Span, Time};
use locklab_core::tr;
use locklab_core::wire::{ClientId, NodeId};
use serde::{Deserialize, Serialize};

use super::fault::topology;
use crate::state::LoadedRun;

/// A kind of fault that the user can add.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NewFault {
    /// A client's process is paused.
    Pause,
    /// A client's work outlasts the lease.
    SlowWork,
    /// A client or a server crashes for good.
    Crash,
    /// A server or a client crashes, and comes back.
    Restart,
    /// A client's request arrives late.
    Delay,
    /// A client's unlock arrives late.
    LateRelease,
    /// A client cannot reach a server.
    Partition,
    /// A clock jumps forward by one lease.
    ClockJump,
    /// The master crashes, and a replica takes over.
    Failover,
}

impl NewFault {
    /// All kinds in the order of their buttons, each with its identifier in the markup.
    pub const ALL: [(NewFault, &'static str); 9] = [
        (NewFault::Pause, "pause"),
        (NewFault::SlowWork, "work"),
        (NewFault::Crash, "crash"),
        (NewFault::Delay, "delay"),
        (NewFault::LateRelease, "release"),
        (NewFault::Partition, "partition"),
        (NewFault::Failover, "failover"),
        (NewFault::Restart, "restart"),
        (NewFault::ClockJump, "jump"),
    ];

    /// Returns the label of its button.
    pub fn name(self) -> Text {
        match self {
            NewFault::Pause => tr!("Pause"),
            NewFault::SlowWork => tr!("Slow work"),
            NewFault::Crash => tr!("Crash"),
            NewFault::Restart => tr!("Restart"),
            NewFault::Delay => tr!("Late message"),
            NewFault::LateRelease => tr!("Late release"),
            NewFault::Partition => tr!("Partition"),
            NewFault::ClockJump => tr!("Clock jump"),
            NewFault::Failover => tr!("Failover"),
        }
    }

    /// Returns the failure modes of `locklab compare` that its button tries.
    pub fn modes(self) -> &'static [FailureMode] {
        match self {
            NewFault::Pause => &[FailureMode::Pause],
            NewFault::SlowWork => &[FailureMode::LongWork],
            NewFault::Crash => &[FailureMode::CrashHolding, FailureMode::CrashMidCall],
            NewFault::Restart => &[FailureMode::CrashDataLoss],
            NewFault::Delay => &[FailureMode::DelayRequest],
            NewFault::LateRelease => &[FailureMode::DelayRelease],
            NewFault::Partition => &[FailureMode::PartitionSilent],
            // One jump breaks a quorum only if two clients ask in the same instant, which no picture can show.
            NewFault::ClockJump => &[FailureMode::ClockServer, FailureMode::ClockMajority],
            NewFault::Failover => &[FailureMode::Failover],
        }
    }

    /// Says why its button cannot apply to a scenario, if so.
    pub fn obstacle(self, scenario: &Scenario) -> Option<Text> {
        let (lock, servers) = (scenario.lock.spec()?, topology(scenario));
        let has_servers = !lock.is_no_op() || scenario.stores_in(ResourceStore::Redis);
        let strikes_server = [NewFault::Partition, NewFault::Failover, NewFault::Restart, NewFault::ClockJump];
        Some(match self {
            _ if strikes_server.contains(&self) && !has_servers => tr!("no lock server is used"),
            NewFault::LateRelease if !lock.guarantees.exclusion => tr!("no lock is used"),
            NewFault::SlowWork if main_work(&scenario.clients.first()?.steps).is_none() => {
                tr!("the first client does no work")
            }
            NewFault::Restart if !servers.is_redis() || scenario.servers.persistence != Persistence::None => {
                tr!("the servers keep their data in a restart")
            }
            NewFault::Failover if lock.requires == ServerRequirement::Database => {
                tr!("Locklab does not model the replicas of a database")
            }
            _ => return None,
        })
    }

    /// Returns the kind of button that adds such a fault, if any.
    pub fn of(kind: &FaultKind) -> Option<NewFault> {
        Some(match kind {
            FaultKind::Pause { worker_only: false, .. } => NewFault::Pause,
            FaultKind::Crash { restart: None, .. } | FaultKind::Down { restart: None, .. } => NewFault::Crash,
            FaultKind::Crash { .. } | FaultKind::Down { .. } => NewFault::Restart,
            FaultKind::Message { fault: MessageFault::Delayed(_), direction: MessageDirection::Request, .. } => {
                NewFault::Delay
            }
            FaultKind::Partition { .. } | FaultKind::SilentPartition { .. } => NewFault::Partition,
            FaultKind::ClockJump { .. } => NewFault::ClockJump,
            FaultKind::Failover { .. } => NewFault::Failover,
            _ => return None,
        })
    }

    /// Returns the machines on whose lanes it can be placed.
    pub fn victims(self, scenario: &Scenario) -> Vec<Machine> {
        let servers = topology(scenario);
        let clients = (0..scenario.clients.len() as u16).map(ClientId).map(Machine::Client);
        let nodes = (0..servers.names().len() as u8).map(NodeId).map(Machine::Node);
        match self {
            NewFault::Pause | NewFault::Delay | NewFault::Partition => clients.collect(),
            NewFault::Crash => clients.chain(nodes).collect(),
            NewFault::Restart | NewFault::ClockJump => nodes.chain(clients).collect(),
            NewFault::Failover => {
                nodes.take(usize::from(servers.is_one_redis() && servers.names().len() > 1)).collect()
            }
            NewFault::SlowWork | NewFault::LateRelease => Vec::new(),
        }
    }

    /// Returns the fault on one of its [victims](NewFault::victims).
    pub(super) fn on(self, victim: Machine, scenario: &Scenario) -> Option<FaultKind> {
        let ttl = scenario.lock.ttl;
        let (outlasts_lease, downtime) = (Span(ttl.0 * 3 / 2), Span(ttl.0 / 10));
        let restart = (self == NewFault::Restart).then_some(downtime);
        Some(match (self, victim) {
            (NewFault::Pause, Machine::Client(client)) => {
                FaultKind::Pause { client, worker_only: false, duration: Some(outlasts_lease) }
            }
            (NewFault::Crash | NewFault::Restart, Machine::Client(client)) => FaultKind::Crash { client, restart },
            (NewFault::Crash | NewFault::Restart, Machine::Node(node)) => {
                FaultKind::Down { node, restart, data_kept: None }
            }
            (NewFault::Delay, Machine::Client(client)) => {
                let fault = MessageFault::Delayed(outlasts_lease);
                FaultKind::Message { client, direction: MessageDirection::Request, fault }
            }
            (NewFault::Partition, Machine::Client(_)) => {
                let nodes = (0..topology(scenario).names().len() as u8).map(NodeId).map(Machine::Node);
                let cuts = nodes.map(|to| FaultKind::Partition { from: victim, to, duration: Some(outlasts_lease) });
                first_new(cuts, scenario)?
            }
            (NewFault::ClockJump, machine) => FaultKind::ClockJump { machine, by: ttl.0.cast_signed() },
            // Sentinel and Cluster promote a replica themselves.
            (NewFault::Failover, Machine::Node(node)) if topology(scenario).replication().is_automatic() => {
                FaultKind::Down { node, restart: None, data_kept: None }
            }
            (NewFault::Failover, Machine::Node(_)) => FaultKind::Failover { to: NodeId(1), after: Span::ZERO },
            _ => return None,
        })
    }
}

impl LoadedRun {
    /// Adds a fault to `scenario`, which is this run's. Returns `None` if the fault cannot hit `victim`.
    pub(super) fn add_fault(&self, scenario: &mut Scenario, new: NewFault, victim: Machine, at: Time) -> Option<()> {
        let kind = new.on(victim, scenario).filter(|_| new.victims(scenario).contains(&victim))?;
        let time = match victim.client() {
            Some(client) if new == NewFault::Delay => self.request_near(client, at)?.1,
            _ => FaultTime::at(at.since(Time::START)),
        };
        scenario.add_fault(kind, time);
        Some(())
    }
}

/// Returns the first fault whose machines have none of its type yet, or else the first.
fn first_new(candidates: impl Iterator<Item = FaultKind>, scenario: &Scenario) -> Option<FaultKind> {
    let sorted = |mut machines: Vec<Machine>| {
        machines.sort_unstable();
        machines
    };
    let is_there = |new: &FaultKind| {
        let mut kinds = scenario.faults.iter().map(|fault| &fault.kind);
        kinds.any(|old| old.fault_type() == new.fault_type() && sorted(old.machines()) == sorted(new.machines()))
    };
    candidates.min_by_key(is_there)
}
