//! The settings of Redis with replicas: a plain master, Sentinel or Cluster.

use std::sync::Arc;

use locklab_history::time::Span;

/// The maximum number of shards in a cluster.
pub const MAX_SHARDS: usize = 5;

/// The component that decides when a replica is promoted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum FailoverMode {
    /// The scenario's `failover` and `promote` faults.
    Manual,
    /// Three Sentinels with a quorum of two, modelled as one machine.
    Sentinel,
    /// A majority of the masters of a Redis Cluster.
    Cluster,
}

/// The way in which masters and replicas are managed and used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Replication {
    /// The component that promotes replicas.
    pub failover: FailoverMode,
    /// The number of masters, which is 1 except in a cluster.
    pub shards: usize,
    /// The time until an unreachable master counts as failed: `down-after-milliseconds` or `cluster-node-timeout`.
    pub down_after: Span,
    /// `min-replicas-to-write`. Zero disables the check.
    pub min_replicas_to_write: u8,
    /// `min-replicas-max-lag`, in whole seconds.
    pub min_replicas_max_lag: Span,
    /// Whether clients send a lock's read-only commands to a replica.
    pub reads_from_replica: bool,
}

impl Replication {
    /// The default lag of a replica. It is not zero, because Redis replicates asynchronously.
    pub const DEFAULT_LAG: Span = Span::from_millis(1);

    /// Returns the defaults of `redis.conf` and `sentinel.conf`, with the smallest cluster that can fail over.
    pub fn new(failover: FailoverMode) -> Replication {
        let is_cluster = failover == FailoverMode::Cluster;
        Replication {
            failover,
            shards: if is_cluster { 3 } else { 1 },
            down_after: Span::from_secs(if is_cluster { 15 } else { 30 }),
            min_replicas_to_write: 0,
            min_replicas_max_lag: Span::from_secs(10),
            reads_from_replica: false,
        }
    }

    /// Returns whether the servers decide on a failover themselves.
    pub fn is_automatic(&self) -> bool {
        self.failover != FailoverMode::Manual
    }

    /// Returns whether the servers form a Redis Cluster.
    pub fn is_cluster(&self) -> bool {
        self.failover == FailoverMode::Cluster
    }

    /// Returns the server names: each master followed by its `replicas`, and the Sentinels last.
    pub(super) fn names(&self, replicas: usize) -> Vec<Arc<str>> {
        // Member 0 of a shard is its master.
        let name = |shard: usize, member: usize| match (self.is_cluster(), member) {
            (false, 0) => "redis".to_owned(),
            (false, _) => format!("replica-{member}"),
            (true, 0) => format!("master-{shard}"),
            (true, 1) => format!("replica-{shard}"),
            (true, _) => format!("replica-{shard}-{member}"),
        };
        let servers = (1..=self.shards).flat_map(|shard| (0..=replicas).map(move |member| name(shard, member)));
        let sentinels = (self.failover == FailoverMode::Sentinel).then(|| "sentinels".to_owned());
        servers.chain(sentinels).map(Arc::from).collect()
    }
}
