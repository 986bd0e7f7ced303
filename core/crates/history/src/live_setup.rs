//! What was real in a live run, and what was simulated.

use std::collections::BTreeSet;

use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

use crate::time::Span;

/// The servers and the other parts of a live run. A part that the run did not use is in neither set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveSetup {
    /// The lock's servers, and then any separate database.
    pub servers: Vec<RealServers>,
    /// The parts that were real.
    pub real: BTreeSet<RunPart>,
    /// The parts that Locklab stood in for.
    pub simulated: BTreeSet<RunPart>,
    /// Present if the run was in real time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wall_clock: Option<WallClockRun>,
}

/// What a reader needs to check a run in real time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WallClockRun {
    /// Time zero by the server's clock, such as `2027-01-02 09:30:00.125 UTC`.
    pub started_at: String,
    /// The shortest round trip to the farthest of the user's servers, measured before the run.
    pub round_trip: Option<Span>,
    /// A warning for each thing on the user's servers that could have lost the lock in this run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub server_notes: Vec<Text>,
    /// How many keys, of any application, those servers evicted during the run, if they tell.
    pub evicted_keys: Option<u64>,
    /// What the run's keys began with on the user's servers.
    pub key_prefix: Option<String>,
    /// The longest time by which Locklab was late for an event.
    pub lag: Span,
    /// The comparison with a simulation that has that round trip.
    pub simulation: Agreement,
}

/// How a live run compares with its simulation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum Agreement {
    /// The verdicts are the same, and the same faults took effect. A `note` qualifies that.
    Agrees { note: Option<Text> },
    /// They differ, and the lag does not explain it. The `details` say where the runs part.
    Differs { details: Text },
    /// A server did not do what Redis does, which fails the run. The `cause` is a clause that says which and how.
    ServerMisbehaved { cause: Text },
    /// The run has no verdict. The `cause` is a clause, and the `details` say what to change.
    Inconclusive { cause: Text, details: Text },
    /// The clients ran the user's program, or sent commands that are not modelled.
    NotSimulated,
}

/// The real servers of one service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RealServers {
    /// The name and version, such as `redis 7.0.15`.
    pub software: String,
    /// How they are deployed.
    pub topology: ServerTopology,
    /// The user's URLs, without user names and passwords. Empty if Locklab started the servers.
    pub addresses: Vec<String>,
}

/// A kind of deployment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ServerTopology {
    /// One server.
    Standalone,
    /// One server that does not tell whether it has replicas.
    Undisclosed,
    /// A master with replicas.
    Replicated,
    /// A master that Sentinels monitor.
    Sentinel,
    /// A Redis Cluster.
    Cluster,
    /// One address, which says that it is a single server but has shards behind it.
    Sharded,
    /// This many independent nodes, as in Redlock.
    Independent(u32),
}

/// A component or a kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RunPart {
    /// The processes of the clients.
    ClientProcesses,
    /// The code that sends the lock's commands. Only the user's program is real.
    ClientLibrary,
    /// Data in the lock's Redis.
    RedisData,
    /// Data in PostgreSQL.
    PostgresqlData,
    /// Data in MySQL.
    MysqlData,
    /// The separate store.
    DataStore,
    /// The service that a `call` step reaches.
    ThirdParty,
    /// The passing of time.
    Clock,
    /// A stopped process.
    Pause,
    /// Work or renewal that stops while its process runs.
    StalledThread,
    /// An error in a client's step.
    StepError,
    /// A killed client or server.
    Crash,
    /// The promotion of a replica.
    Failover,
    /// A partition, a reset or a fault of one message.
    NetworkFault,
    /// A connection that the server closed by itself, as after its idle timeout.
    ServerReset,
    /// A clock that is off, jumps or drifts.
    ClockError,
    /// A slow server or dependency.
    Slowdown,
    /// An evicted key.
    Eviction,
    /// A server that rejects writes.
    RefusedWrites,
    /// A command from outside the clients.
    OperatorCommand,
}

impl LiveSetup {
    /// Says where the run took place and what was real. The scenario's durations were divided by `scale`.
    ///
    /// If `is_brief`, a run on the user's servers gets two lines, without the real parts and the measurements.
    pub(crate) fn description(&self, scale: u32, is_brief: bool) -> Text {
        let is_brief = is_brief && self.servers.iter().any(|servers| !servers.addresses.is_empty());
        let servers: Vec<Text> = self.servers.iter().map(RealServers::description).collect();
        let place = match scale {
            1 => tr!("Ran on {servers}.", servers),
            _ => tr!("Ran on {servers} at {scale}x speed.", servers, scale),
        };
        let [real, simulated] =
            [&self.real, &self.simulated].map(|parts| Vec::from_iter(parts.iter().map(|part| part.name())));
        let lacks_database = self.simulated.contains(&RunPart::PostgresqlData);
        let parts = [
            (!is_brief).then(|| tr!("The {real} were real.", real)),
            (!simulated.is_empty()).then(|| tr!("Locklab simulated the {simulated}.", simulated)),
            lacks_database.then(|| tr!("PostgreSQL is not installed.")),
        ];
        let measurements = self.wall_clock.iter().flat_map(|run| run.sentences(is_brief));
        parts.into_iter().flatten().chain(measurements).fold(place, |left, right| tr!("{left} {right}", left, right))
    }
}

impl WallClockRun {
    fn sentences(&self, is_brief: bool) -> impl Iterator<Item = Text> {
        let WallClockRun { started_at, lag, .. } = self;
        let start = match self.key_prefix.as_ref().zip(self.round_trip) {
            Some((prefix, round_trip)) => tr!(
                "It began at {started_at}, with the key prefix `{prefix}` and a round trip of {round_trip}.",
                started_at,
                prefix,
                round_trip
            ),
            None => tr!("It began at {started_at}.", started_at),
        };
        let (comparison, details) = match &self.simulation {
            Agreement::Agrees { note } if is_brief => (tr!("The simulation agrees."), note.as_ref()),
            Agreement::Agrees { note } => {
                (tr!("The simulation agrees on the verdict, and Locklab lagged by at most {lag}.", lag), note.as_ref())
            }
            Agreement::Differs { details } => (
                tr!("The simulation disagrees, and Locklab's lag of at most {lag} does not explain that.", lag),
                Some(details),
            ),
            Agreement::ServerMisbehaved { .. } => (
                tr!("Locklab repeated the commands on its model of Redis, in the server's order, with another result."),
                None,
            ),
            Agreement::Inconclusive { details, .. } => (details.clone(), None),
            Agreement::NotSimulated => {
                (tr!("It has no simulation to compare with. Locklab lagged by at most {lag}.", lag), None)
            }
        };
        [(!is_brief).then_some(start), Some(comparison), details.cloned()].into_iter().flatten()
    }
}

impl RealServers {
    fn description(&self) -> Text {
        let (software, topology) = (&self.software, self.topology.description());
        if self.addresses.is_empty() {
            return tr!("{software} ({topology}, started for this run)", software, topology);
        }
        tr!("{software} ({topology} at {addresses})", software, topology, addresses = self.addresses)
    }
}

impl ServerTopology {
    /// Returns a noun phrase, such as "a Redis Cluster".
    pub fn description(self) -> Text {
        match self {
            ServerTopology::Standalone => tr!("a standalone server"),
            ServerTopology::Undisclosed => tr!("a server of unknown topology"),
            ServerTopology::Replicated => tr!("a master with replicas"),
            ServerTopology::Sentinel => tr!("a Sentinel deployment"),
            ServerTopology::Cluster => tr!("a Redis Cluster"),
            ServerTopology::Sharded => tr!("a sharded endpoint"),
            ServerTopology::Independent(nodes) => tr!("{nodes} independent nodes", nodes),
        }
    }
}

impl RunPart {
    fn name(self) -> Text {
        match self {
            RunPart::ClientProcesses => tr!("part" => "client processes"),
            RunPart::ClientLibrary => tr!("part" => "client library"),
            RunPart::RedisData => tr!("part" => "data in Redis"),
            RunPart::PostgresqlData => tr!("part" => "data in PostgreSQL"),
            RunPart::MysqlData => tr!("part" => "data in MySQL"),
            RunPart::DataStore => tr!("part" => "data store"),
            RunPart::ThirdParty => tr!("part" => "third party"),
            RunPart::Clock => tr!("part" => "clock"),
            RunPart::Pause => tr!("part" => "pause"),
            RunPart::StalledThread => tr!("part" => "stalled thread"),
            RunPart::StepError => tr!("part" => "error in a step"),
            RunPart::Crash => tr!("part" => "crash"),
            RunPart::Failover => tr!("part" => "failover"),
            RunPart::NetworkFault => tr!("part" => "network fault"),
            RunPart::ServerReset => tr!("part" => "server's closing of a connection"),
            RunPart::ClockError => tr!("part" => "clock error"),
            RunPart::Slowdown => tr!("part" => "slowdown"),
            RunPart::Eviction => tr!("part" => "eviction"),
            RunPart::RefusedWrites => tr!("part" => "refused writes"),
            RunPart::OperatorCommand => tr!("part" => "operator's command"),
        }
    }
}
