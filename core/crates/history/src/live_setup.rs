//! What was real in a live run, and what was simulated.

use std::collections::BTreeSet;

use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

/// The servers and the other parts of a live run. A part that the run did not use is in neither set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveSetup {
    /// The lock's servers, and then any separate database.
    pub servers: Vec<RealServers>,
    /// The parts that were real.
    pub real: BTreeSet<RunPart>,
    /// The parts that Locklab stood in for.
    pub simulated: BTreeSet<RunPart>,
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
    /// A killed client or server.
    Crash,
    /// The promotion of a replica.
    Failover,
    /// A partition, a reset or a fault of one message.
    NetworkFault,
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
    pub(crate) fn description(&self, scale: u32) -> Text {
        let servers: Vec<Text> = self.servers.iter().map(RealServers::description).collect();
        let place = match scale {
            1 => tr!("Ran on {servers}.", servers),
            _ => tr!("Ran on {servers} at {scale}x speed.", servers, scale),
        };
        let [real, simulated] =
            [&self.real, &self.simulated].map(|parts| Vec::from_iter(parts.iter().map(|part| part.name())));
        if simulated.is_empty() {
            return tr!("{place} The {real} were real.", place, real);
        }
        tr!("{place} The {real} were real. Locklab simulated the {simulated}.", place, real, simulated)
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
            RunPart::Crash => tr!("part" => "crash"),
            RunPart::Failover => tr!("part" => "failover"),
            RunPart::NetworkFault => tr!("part" => "network fault"),
            RunPart::ClockError => tr!("part" => "clock error"),
            RunPart::Slowdown => tr!("part" => "slowdown"),
            RunPart::Eviction => tr!("part" => "eviction"),
            RunPart::RefusedWrites => tr!("part" => "refused writes"),
            RunPart::OperatorCommand => tr!("part" => "operator's command"),
        }
    }
}
