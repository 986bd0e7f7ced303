//! The server settings that can affect a lock.

use std::sync::Arc;

use super::ClusterView;
use super::data::Bytes;
use super::version::Version;

/// A server's configuration and the condition of its memory and disk.
///
/// The default matches a new redis-server: free memory, a working disk and no password.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct RedisConfig {
    /// The version, which determines the available commands.
    pub version: Version,
    /// Whether `maxmemory` is reached.
    pub memory: MemoryUsage,
    /// Whether the last background save succeeded.
    pub snapshots: SnapshotHealth,
    /// `min-replicas-to-write`: writes are rejected while fewer replicas are connected.
    pub min_replicas_to_write: u8,
    /// The state of the cluster, with `cluster-enabled yes`.
    pub cluster: Option<Arc<ClusterView>>,
    /// `replica-serve-stale-data`.
    pub stale_reads: StaleReads,
    /// `requirepass`.
    pub password: Option<Bytes>,
    /// Whether a client's subscriptions share the connection of its commands.
    pub subscriptions: Subscriptions,
}

/// Memory usage relative to `maxmemory`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum MemoryUsage {
    /// Below the limit.
    #[default]
    Available,
    /// At the limit with the `noeviction` policy. Commands that allocate fail with OOM; deletes and expiry still work.
    Full,
}

/// Whether snapshots can be written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SnapshotHealth {
    /// Snapshots succeed or are disabled.
    #[default]
    Working,
    /// The last snapshot failed and `stop-writes-on-bgsave-error` is set, so writes fail with MISCONF.
    Failing,
}

/// A replica's behavior while its master link is down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum StaleReads {
    /// Serve possibly stale data (`yes`, the default).
    #[default]
    Served,
    /// Fail with MASTERDOWN (`no`).
    Rejected,
}

/// The connection that a client uses for subscriptions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Subscriptions {
    /// A dedicated connection, as in most client libraries.
    #[default]
    DedicatedConnection,
    /// The command connection. In RESP2, this rules out most other commands while subscribed.
    SameConnection,
}
