//! Parses the `[servers]` table.

use std::ops::RangeInclusive;

use locklab_history::time::Span;
use locklab_i18n::{msg, tr};
use locklab_servers::redis::Version;

use super::key::{Key, ValueType, keywords};
use crate::config::{Diagnostics, Fields, YEAR, excerpt, span, unknown_name};
use crate::{DatabaseSettings, FailoverMode, MAX_SHARDS, Memory, Persistence, Replication, ServerSettings, Topology};

pub(super) const KEYS: &[Key] = &[
    Key::optional("redis", ValueType::Keyword(|| REDIS_TOPOLOGIES.to_vec()), || tr!("The Redis topology.")),
    Key::optional("service", ValueType::Keyword(|| keywords(&SERVICES)), || tr!("A lock service other than Redis.")),
    Key::optional("replicas", ValueType::Integer(REPLICA_COUNTS), || tr!("The number of replicas of each master.")),
    Key::optional("lag", ValueType::OneOrMore(&ValueType::Duration), || {
        tr!("The replication lag of all replicas, or of each one.")
    }),
    Key::optional("read_from", ValueType::Keyword(|| keywords(&READ_SOURCES)), || {
        tr!("Where clients send the lock's read-only commands.")
    }),
    Key::optional("down_after", ValueType::Duration, || {
        tr!("Sentinel's down-after-milliseconds or Cluster's cluster-node-timeout.")
    }),
    Key::optional("min_replicas_to_write", ValueType::Integer(REPLICA_COUNTS), || {
        tr!("The number of replicas that a master needs to accept writes.")
    }),
    Key::optional("min_replicas_max_lag", ValueType::Duration, || {
        tr!("The maximum lag of a replica that counts for min_replicas_to_write.")
    }),
    Key::optional("shards", ValueType::Integer(SHARD_COUNTS), || tr!("The number of masters in a cluster.")),
    Key::optional("nodes", ValueType::Integer(NODE_COUNTS), || tr!("The number of independent masters.")),
    Key::optional("persistence", ValueType::Keyword(|| keywords(&PERSISTENCE_MODES)), || {
        tr!("Whether Redis keeps its data across a restart.")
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
        tr!("How long the database keeps the session of a partitioned client.")
    }),
];

const REDIS_TOPOLOGIES: [&str; 5] = ["single", "replicated", "sentinel", "cluster", "independent"];

pub(crate) const SERVICES: [(&str, Topology); 4] = [
    ("zookeeper", Topology::ZooKeeper),
    ("etcd", Topology::Etcd),
    ("kubernetes", Topology::Kubernetes),
    ("database", Topology::Database),
];

pub(crate) const PERSISTENCE_MODES: [(&str, Persistence); 2] =
    [("none", Persistence::None), ("always", Persistence::Always)];

pub(crate) const MEMORY_STATES: [(&str, Memory); 2] = [("available", Memory::Available), ("full", Memory::Full)];

/// Whether clients connect through a pooler.
const POOLERS: [(&str, bool); 2] = [("none", false), ("transaction", true)];

/// Whether clients read from a replica.
const READ_SOURCES: [(&str, bool); 2] = [("master", false), ("replica", true)];

const MAX_REPLICAS: usize = 5;
/// The maximum number of replicas of each shard. The largest cluster then has 15 nodes.
const MAX_CLUSTER_REPLICAS: usize = 2;

const REPLICA_COUNTS: RangeInclusive<i64> = 0..=MAX_REPLICAS as i64;

const SHARD_COUNTS: RangeInclusive<i64> = 3..=MAX_SHARDS as i64;

const NODE_COUNTS: RangeInclusive<i64> = 1..=15;

const DEFAULT_NODE_COUNT: i64 = 5;

/// Parses the table. By default, the lock determines the topology.
pub(super) fn servers(fields: Option<&Fields>, diagnostics: &mut Diagnostics) -> ServerSettings {
    let mut settings = ServerSettings::default();
    let Some(fields) = fields else { return settings };
    settings.topology = topology(fields, diagnostics);
    settings.persistence = fields.one_of("persistence", &PERSISTENCE_MODES, diagnostics).unwrap_or_default();
    settings.memory = fields.one_of("memory", &MEMORY_STATES, diagnostics).unwrap_or_default();
    settings.delayed_restart = fields.span("delayed_restart", Span::ZERO..=YEAR, diagnostics).unwrap_or_default();
    settings.version = version(fields, diagnostics).unwrap_or_default();
    settings.database = database(fields, settings.topology.as_ref(), diagnostics);
    settings
}

fn version(fields: &Fields, diagnostics: &mut Diagnostics) -> Option<Version> {
    let input = fields.string("version", diagnostics)?;
    let version = Version::parse(input.text);
    if version.is_none() {
        let given = excerpt(input.text);
        diagnostics
            .add(input.at, tr!("unsupported server version \"{given}\"", given))
            .allowed(tr!("\"redis 7.0\" or later, \"valkey 7.2\" or later"));
    }
    version
}

/// Parses the database options.
fn database(fields: &Fields, topology: Option<&Topology>, diagnostics: &mut Diagnostics) -> DatabaseSettings {
    if topology != Some(&Topology::Database) {
        reject_keys(fields, &["pooler", "keep_alive"], "service = \"database\"", diagnostics);
        // The hint adds the outer backticks, so this reads as two quoted settings.
        reject_keys(fields, &["pool_lifetime"], "service = \"database\"`, `pooler = \"transaction\"", diagnostics);
        return DatabaseSettings::default();
    }
    let pooled = fields.one_of("pooler", &POOLERS, diagnostics).unwrap_or(false);
    if !pooled {
        reject_keys(fields, &["pool_lifetime"], "pooler = \"transaction\"", diagnostics);
    }
    let lifetime =
        fields.span("pool_lifetime", Span(1)..=YEAR, diagnostics).unwrap_or(DatabaseSettings::DEFAULT_POOL_LIFETIME);
    let keep_alive = fields.span("keep_alive", Span::ZERO..=YEAR, diagnostics).unwrap_or_default();
    DatabaseSettings { pool_lifetime: pooled.then_some(lifetime), keep_alive }
}

fn topology(fields: &Fields, diagnostics: &mut Diagnostics) -> Option<Topology> {
    let redis = fields.string("redis", diagnostics);
    let redis_is = |way| redis.as_ref().is_some_and(|redis| redis.text == way);
    let has_automatic_failover = redis_is("sentinel") || redis_is("cluster");
    if !redis_is("replicated") && !has_automatic_failover {
        reject_keys(fields, &["replicas", "lag", "read_from"], "redis = \"replicated\"", diagnostics);
    }
    if !has_automatic_failover {
        let keys = ["down_after", "min_replicas_to_write", "min_replicas_max_lag"];
        reject_keys(fields, &keys, "redis = \"sentinel\"", diagnostics);
    }
    if !redis_is("cluster") {
        reject_keys(fields, &["shards"], "redis = \"cluster\"", diagnostics);
    }
    if !redis_is("independent") {
        reject_keys(fields, &["nodes"], "redis = \"independent\"", diagnostics);
    }
    if let Some(service) = fields.string("service", diagnostics) {
        if redis.is_some() {
            diagnostics
                .add(fields.key_range("service"), tr!("`redis` and `service` cannot be used together"))
                .hint(tr!("keep the one that the lock uses"));
        }
        let found = SERVICES.iter().find(|(name, _)| *name == service.text);
        if found.is_none() {
            unknown_name(&service, msg!("service"), SERVICES.iter().map(|(name, _)| *name), diagnostics);
        }
        return found.map(|(_, topology)| topology.clone());
    }
    let redis = redis?;
    match redis.text {
        "single" => Some(Topology::Single),
        "replicated" => replicated(FailoverMode::Manual, fields, diagnostics),
        "sentinel" => replicated(FailoverMode::Sentinel, fields, diagnostics),
        "cluster" => replicated(FailoverMode::Cluster, fields, diagnostics),
        "independent" => {
            let nodes = match fields.value("nodes") {
                Some(_) => fields.integer("nodes", NODE_COUNTS, diagnostics)?,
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
    let timeouts = Span::from_secs(1)..=Span::from_secs(600);
    let max_lag = fields.span("min_replicas_max_lag", timeouts.clone(), diagnostics);
    if max_lag.is_some_and(|lag| !lag.0.is_multiple_of(Span::from_secs(1).0)) {
        diagnostics.add(
            fields.key_range("min_replicas_max_lag"),
            tr!("`min_replicas_max_lag` must be a whole number of seconds"),
        );
    }
    let shards = fields.integer("shards", SHARD_COUNTS, diagnostics);
    let min_replicas = fields.integer("min_replicas_to_write", REPLICA_COUNTS, diagnostics);
    let read_from = fields.one_of("read_from", &READ_SOURCES, diagnostics);
    let replication = Replication {
        failover,
        shards: match shards {
            Some(shards) if default.is_cluster() => shards as usize,
            _ => default.shards,
        },
        down_after: fields.span("down_after", timeouts, diagnostics).unwrap_or(default.down_after),
        min_replicas_to_write: min_replicas.unwrap_or(0) as u8,
        min_replicas_max_lag: max_lag.unwrap_or(default.min_replicas_max_lag),
        reads_from_replica: read_from.unwrap_or(false),
    };
    let counts = if default.is_cluster() { 0..=MAX_CLUSTER_REPLICAS } else { 1..=MAX_REPLICAS };
    Some(Topology::Replicated { lags: lags(fields, counts, diagnostics)?, replication })
}

/// Returns the lag of each replica. `lag` is either one value for all replicas or an array. `counts` are the valid
/// numbers of replicas.
fn lags(fields: &Fields, counts: RangeInclusive<usize>, diagnostics: &mut Diagnostics) -> Option<Vec<Span>> {
    let (min, max) = counts.into_inner();
    let replicas = match fields.value("replicas") {
        Some(_) => Some(fields.integer("replicas", min as i64..=max as i64, diagnostics)? as usize),
        None => None,
    };
    let Some(items) = fields.strings("lag", diagnostics) else {
        return Some(vec![Replication::DEFAULT_LAG; replicas.unwrap_or(1)]);
    };
    let lags: Vec<Span> = items.iter().filter_map(|input| span(input, Span::ZERO..=YEAR, diagnostics)).collect();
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

/// Reports any of `keys` that is present, because they all depend on the absent setting `required`.
fn reject_keys(fields: &Fields, keys: &[&str], required: &str, diagnostics: &mut Diagnostics) {
    for key in keys.iter().filter(|key| fields.value(key).is_some()) {
        diagnostics
            .add(fields.key_range(key), tr!("`{key}` does not apply to this server configuration", key))
            .hint(tr!("remove it, or set `{required}` and use a lock that runs on such servers", required));
    }
}
