//! Writes the `[servers]`, `[clocks]` and `[network]` tables.

use locklab_history::time::Span;

use super::names::Names;
use super::table::{Table, keyword};
use crate::parse::servers::{ISOLATION_LEVELS, MEMORY_STATES, PERSISTENCE_MODES, SERVICES};
use crate::{DatabaseSettings, FailoverMode, LinkSettings, NetworkSettings, Replication, ServerSettings, Topology};

const PPM_PER_PERCENT: u32 = 10_000;

pub(super) fn servers(servers: &ServerSettings) -> Table {
    let (mut table, default) = (Table::default(), ServerSettings::default());
    match &servers.topology {
        None => {}
        Some(Topology::Single) => table.add("redis", "single"),
        Some(Topology::Replicated { lags, replication }) => add_replication(&mut table, lags, replication),
        Some(Topology::Independent { nodes }) => {
            table.add("redis", "independent");
            table.add("nodes", nodes);
        }
        Some(service) => table.add("service", keyword(&SERVICES, service)),
    }
    table.add_keyword("persistence", &PERSISTENCE_MODES, servers.persistence, default.persistence);
    table.add_keyword("memory", &MEMORY_STATES, servers.memory, default.memory);
    let version = Some(servers.version).filter(|version| *version != default.version);
    table.add_some("version", version.map(|version| version.to_string().to_lowercase()));
    table.add_with_default("delayed_restart", servers.delayed_restart, default.delayed_restart);
    if let Some(lifetime) = servers.database.pool_lifetime {
        table.add("pooler", "transaction");
        table.add_with_default("pool_lifetime", lifetime, DatabaseSettings::DEFAULT_POOL_LIFETIME);
    }
    table.add_with_default("keep_alive", servers.database.keep_alive, default.database.keep_alive);
    servers.limits.changed_session_bounds().for_each(|(key, bound, _)| table.add(key, bound));
    table.add_some("isolation", servers.isolation.map(|level| keyword(&ISOLATION_LEVELS, &level)));
    let row_wait = servers.limits.innodb_lock_wait_timeout;
    table.add_with_default("innodb_lock_wait_timeout", row_wait, default.limits.innodb_lock_wait_timeout);
    table
}

fn add_replication(table: &mut Table, lags: &[Span], replication: &Replication) {
    let default = Replication::new(replication.failover);
    let mode = match replication.failover {
        FailoverMode::Manual => "replicated",
        FailoverMode::Sentinel => "sentinel",
        FailoverMode::Cluster => "cluster",
    };
    table.add("redis", mode);
    table.add_with_default("shards", replication.shards, default.shards);
    table.add_with_default("replicas", lags.len(), 1);
    match lags {
        [] => {}
        [lag, others @ ..] if others.iter().all(|other| other == lag) => {
            table.add_with_default("lag", *lag, Replication::DEFAULT_LAG);
        }
        _ => table.add("lag", lags.to_vec()),
    }
    table.add_with_default("read_from", if replication.reads_from_replica { "replica" } else { "master" }, "master");
    table.add_with_default("down_after", replication.down_after, default.down_after);
    table.add_with_default("min_replicas_to_write", replication.min_replicas_to_write, default.min_replicas_to_write);
    table.add_with_default("min_replicas_max_lag", replication.min_replicas_max_lag, default.min_replicas_max_lag);
}

pub(super) fn clocks(servers: &ServerSettings, names: &Names) -> Table {
    let mut table = Table::default();
    for (machine, offset, ppm) in &servers.clocks {
        let error = match (offset, ppm) {
            (0, _) => format!("{ppm}ppm"),
            (_, 0) => signed_span(*offset),
            _ => format!("{} {ppm}ppm", signed_span(*offset)),
        };
        table.add(&names.machine(*machine), error);
    }
    table
}

/// Formats microseconds with their sign, such as `-30s`.
pub(super) fn signed_span(micros: i64) -> String {
    format!("{}{}", if micros < 0 { '-' } else { '+' }, Span(micros.unsigned_abs()))
}

pub(super) fn network(network: &NetworkSettings) -> Table {
    let mut table = Table::default();
    add_link(&mut table, network.default, LinkSettings::default());
    table
}

pub(super) fn links(network: &NetworkSettings, names: &Names) -> Vec<Table> {
    let tables = network.links.iter().map(|(from, to, link)| {
        let mut table = Table::default();
        table.add("between", vec![names.machine(*from), names.machine(*to)]);
        add_link(&mut table, *link, network.default);
        table
    });
    tables.collect()
}

fn add_link(table: &mut Table, link: LinkSettings, default: LinkSettings) {
    table.add_with_default("latency", latency(link), latency(default));
    table.add_with_default("loss", probability(link.loss_ppm), probability(default.loss_ppm));
    table.add_with_default("duplication", probability(link.duplicate_ppm), probability(default.duplicate_ppm));
}

fn latency(LinkSettings { latency, latency_max, .. }: LinkSettings) -> String {
    if latency_max > latency { format!("{latency}..{latency_max}") } else { latency.to_string() }
}

fn probability(ppm: u32) -> String {
    if ppm.is_multiple_of(PPM_PER_PERCENT) { format!("{}%", ppm / PPM_PER_PERCENT) } else { format!("{ppm}ppm") }
}
