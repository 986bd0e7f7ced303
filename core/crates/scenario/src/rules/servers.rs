//! The rules of the `[servers]` table. `stated` is always the list of keys that the table has.

use locklab_history::time::Span;
use locklab_i18n::tr;

use crate::config::{Problem, excerpt};
use crate::{FailoverMode, ServerLimits, Topology};

/// Checks the keys that only some kinds of replication have. `failover` is `None` without replication.
pub(crate) fn replication_keys(failover: Option<FailoverMode>, stated: &[&str]) -> Vec<Problem> {
    let mut problems = Vec::new();
    if failover.is_none() {
        problems.extend(reject_keys(stated, &["replicas", "lag", "read_from"], "redis = \"replicated\""));
    }
    if !matches!(failover, Some(FailoverMode::Sentinel | FailoverMode::Cluster)) {
        let keys = ["down_after", "min_replicas_to_write", "min_replicas_max_lag"];
        problems.extend(reject_keys(stated, &keys, "redis = \"sentinel\""));
    }
    if failover != Some(FailoverMode::Cluster) {
        problems.extend(reject_keys(stated, &["shards"], "redis = \"cluster\""));
    }
    problems
}

/// Checks the keys that only the database of a lock has.
pub(crate) fn database_keys(topology: Option<&Topology>, stated: &[&str]) -> Vec<Problem> {
    if topology == Some(&Topology::Database) {
        return Vec::new();
    }
    let mut problems = reject_keys(stated, &["pooler"], "service = \"database\"");
    // The hint adds the outer backticks, so this reads as two quoted settings.
    problems.extend(reject_keys(stated, &["pool_lifetime"], "service = \"database\"`, `pooler = \"transaction\""));
    problems
}

/// Rejects any of `keys` that is stated, because they all depend on the absent setting `required`.
pub(crate) fn reject_keys(stated: &[&str], keys: &[&str], required: &str) -> Vec<Problem> {
    let problems = keys.iter().filter(|key| stated.contains(key)).map(|key| {
        Problem::at_key(key, tr!("`{key}` does not apply to this server configuration", key))
            .hint(tr!("remove it, or set `{required}` and use a lock that runs on such servers", required))
    });
    problems.collect()
}

/// Checks `min_replicas_max_lag`, which Redis takes in seconds.
pub(crate) fn max_lag(lag: Span) -> Option<Problem> {
    whole_seconds("min_replicas_max_lag", lag)
}

fn whole_seconds(key: &str, value: Span) -> Option<Problem> {
    let is_whole = value.0.is_multiple_of(Span::from_secs(1).0);
    (!is_whole).then(|| Problem::at_key(key, tr!("`{key}` must be a whole number of seconds", key)))
}

/// Checks that ZooKeeper and MySQL would accept their limits.
pub(crate) fn accepted_limits(limits: ServerLimits) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (key, bound, _) in limits.changed_session_bounds() {
        if !bound.0.is_multiple_of(Span::from_millis(1).0) {
            problems.push(Problem::at_key(key, tr!("`{key}` must be a whole number of milliseconds", key)));
        }
    }
    let (min, max) = (limits.session.min, limits.session.max);
    if let Some((key, ..)) = limits.changed_session_bounds().next().filter(|_| min > max) {
        let message = tr!("`min_session_timeout` ({min}) is longer than `max_session_timeout` ({max})", min, max);
        problems.push(Problem::at_key(key, message).hint(tr!("set both keys, as in your zoo.cfg")));
    }
    problems.extend(whole_seconds("innodb_lock_wait_timeout", limits.innodb_lock_wait_timeout));
    problems
}

pub(crate) fn unsupported_version(version: &str) -> Problem {
    Problem::at_value("version", tr!("unsupported server version \"{given}\"", given = excerpt(version)))
        .allowed(tr!("\"redis 7.0\" or later, \"valkey 7.2\" or later"))
}
