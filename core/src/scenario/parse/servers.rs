//! Parses the `[servers]` table.

use crate::config::{Fields, Problems, YEAR, short, span, unknown_name};
use crate::i18n::Text;
use crate::scenario::{DatabaseSetting, Memory, Persistence, ServerSetting, Topology};
use crate::time::Span;
use crate::tr;

pub(super) const KEYS: [&str; 11] = [
    "redis",
    "service",
    "replicas",
    "lag",
    "nodes",
    "persistence",
    "memory",
    "delayed_restart",
    "pooler",
    "pool_lifetime",
    "keep_alive",
];

const REDIS: [&str; 3] = ["single", "replicated", "independent"];

const SERVICES: [(&str, Topology); 5] = [
    ("zookeeper", Topology::ZooKeeper),
    ("etcd", Topology::Etcd),
    ("kubernetes", Topology::Kubernetes),
    ("consul", Topology::Consul),
    ("database", Topology::Database),
];

const REPLICAS: usize = 5;

/// Parses the table. By default, the lock determines the topology.
pub(super) fn servers(fields: Option<Fields>, problems: &mut Problems) -> ServerSetting {
    let mut setting = ServerSetting {
        topology: None,
        persistence: Persistence::None,
        memory: Memory::Enough,
        database: DatabaseSetting::default(),
        clocks: Vec::new(),
        delayed_restart: Span::ZERO,
    };
    let Some(fields) = fields else { return setting };
    setting.topology = topology(&fields, problems);
    let persistence = [("none", Persistence::None), ("always", Persistence::Always)];
    setting.persistence = fields.one_of("persistence", &persistence, problems).unwrap_or_default();
    let memory = [("enough", Memory::Enough), ("full", Memory::Full)];
    setting.memory = fields.one_of("memory", &memory, problems).unwrap_or_default();
    setting.delayed_restart = fields.span("delayed_restart", Span::ZERO..=YEAR, problems).unwrap_or_default();
    setting.database = database(&fields, setting.topology.as_ref(), problems);
    setting
}

/// Parses the database options. `pool_lifetime` defaults to one hour, like PgBouncer's `server_lifetime`.
fn database(fields: &Fields, topology: Option<&Topology>, problems: &mut Problems) -> DatabaseSetting {
    if topology != Some(&Topology::Database) {
        only_for(fields, &["pooler", "pool_lifetime", "keep_alive"], "service = \"database\"", problems);
        return DatabaseSetting::default();
    }
    let poolers = [("none", false), ("transaction", true)];
    let pooled = fields.one_of("pooler", &poolers, problems).unwrap_or(false);
    if !pooled {
        only_for(fields, &["pool_lifetime"], "pooler = \"transaction\"", problems);
    }
    let lifetime = fields.span("pool_lifetime", Span(1)..=YEAR, problems).unwrap_or(Span::from_secs(3_600));
    let keep_alive = fields.span("keep_alive", Span::ZERO..=YEAR, problems).unwrap_or_default();
    DatabaseSetting { pool_lifetime: pooled.then_some(lifetime), keep_alive }
}

fn topology(fields: &Fields, problems: &mut Problems) -> Option<Topology> {
    let redis = fields.word("redis", problems);
    let is = |way| redis.as_ref().is_some_and(|redis| redis.text == way);
    if !is("replicated") {
        only_for(fields, &["replicas", "lag"], "redis = \"replicated\"", problems);
    }
    if !is("independent") {
        only_for(fields, &["nodes"], "redis = \"independent\"", problems);
    }
    if let Some(service) = fields.word("service", problems) {
        if redis.is_some() {
            problems
                .add(
                    fields.key_at("service"),
                    Text::new("`redis` and `service` cannot be used together", "`redis` 与 `service` 不能同时写"),
                )
                .hint(tr!("keep the one that the lock uses", "只保留锁所在的那一个"));
        }
        let found = SERVICES.iter().find(|(name, _)| *name == service.text);
        if found.is_none() {
            unknown_name(&service, ("service", "服务"), SERVICES.iter().map(|(name, _)| *name), problems);
        }
        return found.map(|(_, topology)| topology.clone());
    }
    let redis = redis?;
    match redis.text {
        "single" => Some(Topology::Single),
        "replicated" => Some(Topology::Replicated { lags: lags(fields, problems)? }),
        "independent" => {
            let nodes = match fields.value("nodes") {
                Some(_) => fields.number("nodes", 1..=15, problems)?,
                None => 5,
            };
            Some(Topology::Independent { nodes: nodes as u8 })
        }
        _ => {
            unknown_name(&redis, ("Redis topology", " Redis 部署方式"), REDIS, problems);
            None
        }
    }
}

/// Nonzero, because Redis replicates asynchronously.
const LAG: Span = Span::from_millis(1);

/// Returns the lag of each replica. `lag` is either one value for all replicas or an array.
fn lags(fields: &Fields, problems: &mut Problems) -> Option<Vec<Span>> {
    let replicas = match fields.value("replicas") {
        Some(_) => Some(fields.number("replicas", 1..=REPLICAS as i64, problems)? as usize),
        None => None,
    };
    let Some(words) = fields.words("lag", problems) else {
        return Some(vec![LAG; replicas.unwrap_or(1)]);
    };
    let lags: Vec<Span> = words.iter().filter_map(|word| span(word, Span::ZERO..=YEAR, problems)).collect();
    if lags.len() < words.len() {
        return None;
    }
    let replicas = replicas.unwrap_or(lags.len());
    if let [lag] = lags[..] {
        return Some(vec![lag; replicas]);
    }
    if lags.len() != replicas || lags.len() > REPLICAS || lags.is_empty() {
        let given = lags.len();
        problems
            .add(
                fields.key_at("lag"),
                tr!(
                    "found {given} lag values for {replicas} replicas",
                    "{replicas} 个副本，却写了 {given} 个延迟",
                    given = given.to_string(),
                    replicas = replicas.to_string()
                ),
            )
            .allowed(tr!(
                "a single value, or one per replica (at most {most})",
                "一个（对所有副本）或每个副本一个，副本最多 {most} 个",
                most = REPLICAS.to_string()
            ));
        return None;
    }
    Some(lags)
}

/// Reports any of `keys` that is present, because they all depend on the absent setting `required`.
fn only_for(fields: &Fields, keys: &[&str], needs: &str, problems: &mut Problems) {
    for key in keys.iter().filter(|key| fields.value(key).is_some()) {
        problems
            .add(
                fields.key_at(key),
                tr!("`{key}` does not apply to this server configuration", "`{key}` 不适用于当前的服务器配置", key),
            )
            .hint(tr!("it requires `{needs}`", "需要设置 `{needs}`", needs = short(needs)));
    }
}
//@ REPLICAS MAX_REPLICAS, LAG DEFAULT_LAG, REDIS REDIS_TOPOLOGIES, way name, only_for reject_keys, needs required
//@ problems diagnostics, word input, words items, most max
