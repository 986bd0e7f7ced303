//! Parses the `[servers]` table.

use locklab_history::time::Span;
use locklab_i18n::{msg, tr};
use locklab_servers::database::Isolation;
use locklab_servers::redis::Version;
use locklab_servers::zookeeper::SessionBounds;

use super::key::{Key, ValueType, keywords};
use crate::config::{Diagnostics, Fields, Limit, span, spelling, unknown_name};
use crate::rules::{self, limits};
use crate::{DatabaseSettings, FailoverMode, Memory, Persistence, Replication, ServerLimits, ServerSettings, Topology};

pub(super) const KEYS: &[Key] = &[
    Key::optional("redis", ValueType::Keyword(|| REDIS_TOPOLOGIES.to_vec()), || tr!("The Redis topology.")),
    Key::optional("service", ValueType::Keyword(|| keywords(&SERVICES)), || tr!("A lock service other than Redis.")),
    Key::optional("replicas", ValueType::Integer(0..=limits::MAX_REPLICAS), || {
        tr!("The number of replicas of each master.")
    }),
    Key::optional("lag", ValueType::OneOrMore(&ValueType::Duration), || {
        tr!("The replication lag of all replicas, or of each one.")
    }),
    Key::optional("read_from", ValueType::Keyword(|| keywords(&READ_SOURCES)), || {
        tr!("Where clients send the lock's read-only commands.")
    }),
    Key::optional("down_after", ValueType::Duration, || {
        tr!("Sentinel's down-after-milliseconds or Cluster's cluster-node-timeout.")
    }),
    Key::optional("min_replicas_to_write", ValueType::Integer(limits::MIN_REPLICAS_TO_WRITE.range), || {
        tr!("The number of replicas that a master needs to accept writes.")
    }),
    Key::optional("min_replicas_max_lag", ValueType::Duration, || {
        tr!("The maximum lag of a replica that counts for min_replicas_to_write.")
    }),
    Key::optional("shards", ValueType::Integer(limits::SHARDS.range), || tr!("The number of masters in a cluster.")),
    Key::optional("nodes", ValueType::Integer(limits::NODES.range), || tr!("The number of independent masters.")),
    Key::optional("persistence", ValueType::Keyword(|| keywords(&PERSISTENCE_MODES)), || {
        tr!("Whether Redis keeps its data across a restart (\"always\"), and across a failover too (\"durable\").")
    }),
    Key::optional("memory", ValueType::Keyword(|| keywords(&MEMORY_STATES)), || {
        tr!("With \"full\", Redis rejects writes that need memory.")
    }),
    Key::optional("version", ValueType::String, || tr!("The server version, such as \"redis 8.4\" or \"valkey 9\".")),
    Key::optional("delayed_restart", ValueType::Duration, || tr!("How long a restarted node remains unavailable.")),
    Key::optional("pooler", ValueType::Keyword(|| keywords(&POOLERS)), || {
        tr!("The mode of a connection pooler in front of the database.")
    }),
    Key::optional("pool_lifetime", ValueType::Duration, || tr!("The maximum age of a pooled session.")),
    Key::optional("keep_alive", ValueType::Duration, || {
        tr!("How long a database keeps the session of a partitioned client, with its locks and locked rows.")
    }),
    Key::optional("min_session_timeout", ValueType::Duration, || {
        tr!("ZooKeeper's minSessionTimeout: the shortest session that it grants.")
    }),
    Key::optional("max_session_timeout", ValueType::Duration, || {
        tr!("ZooKeeper's maxSessionTimeout: the longest session that it grants.")
    }),
    Key::optional("isolation", ValueType::Keyword(|| keywords(&ISOLATION_LEVELS)), || {
        tr!("The isolation level of the database. \"snapshot\" is the default of MariaDB 11.6.2 and later.")
    }),
    Key::optional("innodb_lock_wait_timeout", ValueType::Duration, || {
        tr!("How long a statement waits for a row in MySQL before it fails.")
    }),
];

const REDIS_TOPOLOGIES: [&str; 5] = ["single", "replicated", "sentinel", "cluster", "independent"];

pub(crate) const SERVICES: [(&str, Topology); 4] = [
    ("zookeeper", Topology::ZooKeeper),
    ("etcd", Topology::Etcd),
    ("kubernetes", Topology::Kubernetes),
    ("database", Topology::Database),
];

pub(crate) const PERSISTENCE_MODES: [(&str, Persistence); 3] =
    [("none", Persistence::None), ("always", Persistence::Always), ("durable", Persistence::Durable)];

pub(crate) const MEMORY_STATES: [(&str, Memory); 2] = [("available", Memory::Available), ("full", Memory::Full)];

pub(crate) const ISOLATION_LEVELS: [(&str, Isolation); 3] = [
    ("read-committed", Isolation::ReadCommitted),
    ("repeatable-read", Isolation::RepeatableRead),
    ("snapshot", Isolation::Snapshot),
];

/// Whether clients connect through a pooler.
const POOLERS: [(&str, bool); 2] = [("none", false), ("transaction", true)];

/// Whether clients read from a replica.
const READ_SOURCES: [(&str, bool); 2] = [("master", false), ("replica", true)];

const DEFAULT_NODE_COUNT: i64 = 5;

/// Parses the table. By default, the lock determines the topology.
pub(super) fn servers(fields: Option<&Fields>, diagnostics: &mut Diagnostics) -> ServerSettings {
    let mut settings = ServerSettings::default();
    let Some(fields) = fields else { return settings };
    settings.topology = topology(fields, diagnostics);
    settings.persistence = fields.one_of("persistence", &PERSISTENCE_MODES, diagnostics).unwrap_or_default();
    settings.memory = fields.one_of("memory", &MEMORY_STATES, diagnostics).unwrap_or_default();
    settings.delayed_restart = limits::DELAYED_RESTART.read(fields, diagnostics).unwrap_or_default();
    settings.version = version(fields, diagnostics).unwrap_or_default();
    settings.database = database(fields, settings.topology.as_ref(), diagnostics);
    settings.isolation = fields.one_of("isolation", &ISOLATION_LEVELS, diagnostics);
    settings.limits = server_limits(fields, diagnostics);
    settings
}

fn server_limits(fields: &Fields, diagnostics: &mut Diagnostics) -> ServerLimits {
    let stock = ServerLimits::default();
    let mut read = |limit: Limit<Span>, default| limit.read(fields, diagnostics).unwrap_or(default);
    let stated = ServerLimits {
        session: SessionBounds {
            min: read(limits::MIN_SESSION_TIMEOUT, stock.session.min),
            max: read(limits::MAX_SESSION_TIMEOUT, stock.session.max),
        },
        innodb_lock_wait_timeout: read(limits::INNODB_LOCK_WAIT_TIMEOUT, stock.innodb_lock_wait_timeout),
    };
    fields.report(rules::servers::accepted_limits(stated), diagnostics);
    stated
}

fn version(fields: &Fields, diagnostics: &mut Diagnostics) -> Option<Version> {
    let input = fields.string("version", diagnostics)?;
    let version = Version::parse(input.text);
    if version.is_none() {
        fields.report([rules::servers::unsupported_version(input.text)], diagnostics);
    }
    version
}

/// Parses the database options.
fn database(fields: &Fields, topology: Option<&Topology>, diagnostics: &mut Diagnostics) -> DatabaseSettings {
    if fields.report(rules::servers::database_keys(topology, &fields.keys()), diagnostics) {
        return DatabaseSettings::default();
    }
    let pooled = fields.one_of("pooler", &POOLERS, diagnostics).unwrap_or(false);
    if !pooled {
        fields.report(
            rules::servers::reject_keys(&fields.keys(), &["pool_lifetime"], "pooler = \"transaction\""),
            diagnostics,
        );
    }
    let lifetime = limits::POOL_LIFETIME.read(fields, diagnostics).unwrap_or(DatabaseSettings::DEFAULT_POOL_LIFETIME);
    let keep_alive = limits::KEEP_ALIVE.read(fields, diagnostics).unwrap_or_default();
    DatabaseSettings { pool_lifetime: pooled.then_some(lifetime), keep_alive }
}

fn topology(fields: &Fields, diagnostics: &mut Diagnostics) -> Option<Topology> {
    let redis = fields.string("redis", diagnostics);
    let keyword = redis.as_ref().map(|redis| spelling(redis.text, REDIS_TOPOLOGIES));
    let failover = match keyword {
        Some("replicated") => Some(FailoverMode::Manual),
        Some("sentinel") => Some(FailoverMode::Sentinel),
        Some("cluster") => Some(FailoverMode::Cluster),
        _ => None,
    };
    fields.report(rules::servers::replication_keys(failover, &fields.keys()), diagnostics);
    if keyword != Some("independent") {
        fields.report(rules::servers::reject_keys(&fields.keys(), &["nodes"], "redis = \"independent\""), diagnostics);
    }
    if let Some(service) = fields.string("service", diagnostics) {
        if redis.is_some() {
            diagnostics
                .add(fields.key_range("service"), tr!("`redis` and `service` cannot be used together"))
                .hint(tr!("keep the one that the lock uses"));
        }
        let found = SERVICES.iter().find(|(name, _)| service.is(name));
        if found.is_none() {
            unknown_name(&service, msg!("service"), SERVICES.iter().map(|(name, _)| *name), diagnostics);
        }
        return found.map(|(_, topology)| topology.clone());
    }
    if let Some(failover) = failover {
        return replicated(failover, fields, diagnostics);
    }
    let redis = redis?;
    match keyword? {
        "single" => Some(Topology::Single),
        "independent" => {
            let nodes = match fields.value("nodes") {
                Some(_) => limits::NODES.read(fields, diagnostics)?,
                None => DEFAULT_NODE_COUNT,
            };
            Some(Topology::Independent { nodes: nodes as u8 })
        }
        _ => {
            unknown_name(&redis, msg!("Redis topology"), REDIS_TOPOLOGIES, diagnostics);
            None
        }
    }
}

fn replicated(failover: FailoverMode, fields: &Fields, diagnostics: &mut Diagnostics) -> Option<Topology> {
    let default = Replication::new(failover);
    let max_lag = limits::MIN_REPLICAS_MAX_LAG.read(fields, diagnostics);
    fields.report(max_lag.and_then(rules::servers::max_lag), diagnostics);
    let shards = limits::SHARDS.read(fields, diagnostics);
    let min_replicas = limits::MIN_REPLICAS_TO_WRITE.read(fields, diagnostics);
    let read_from = fields.one_of("read_from", &READ_SOURCES, diagnostics);
    let replication = Replication {
        failover,
        shards: match shards {
            Some(shards) if default.is_cluster() => shards as usize,
            _ => default.shards,
        },
        down_after: limits::DOWN_AFTER.read(fields, diagnostics).unwrap_or(default.down_after),
        min_replicas_to_write: min_replicas.unwrap_or(0) as u8,
        min_replicas_max_lag: max_lag.unwrap_or(default.min_replicas_max_lag),
        reads_from_replica: read_from.unwrap_or(false),
    };
    Some(Topology::Replicated { lags: lags(fields, &limits::replicas(&replication), diagnostics)?, replication })
}

/// Returns the lag of each replica. `lag` is either one value for all replicas or an array. `counts` are the valid
/// numbers of replicas.
fn lags(fields: &Fields, counts: &Limit<i64>, diagnostics: &mut Diagnostics) -> Option<Vec<Span>> {
    let max = *counts.range.end() as usize;
    let replicas = match fields.value("replicas") {
        Some(_) => Some(counts.read(fields, diagnostics)? as usize),
        None => None,
    };
    let Some(items) = fields.time_strings("lag", diagnostics) else {
        return Some(vec![Replication::DEFAULT_LAG; replicas.unwrap_or(1)]);
    };
    let lags: Vec<Span> = items.iter().filter_map(|input| span(input, limits::LAG.range, diagnostics)).collect();
    if lags.len() < items.len() {
        return None;
    }
    let replicas = replicas.unwrap_or(lags.len());
    if let [lag] = lags[..] {
        return Some(vec![lag; replicas]);
    }
    if lags.len() != replicas || lags.len() > max || lags.is_empty() {
        let given = lags.len();
        diagnostics
            .add(
                fields.key_range("lag"),
                tr!(
                    "found {given} lag value for {replicas} replicas"
                        | "found {given} lag values for {replicas} replicas",
                    given = given as u64,
                    replicas = replicas.to_string()
                ),
            )
            .allowed(tr!("a single value, or one per replica (at most {max})", max = max.to_string()));
        return None;
    }
    Some(lags)
}
