//! Connects a run to external (user-supplied) servers.

use std::cell::OnceCell;
use std::fmt::Display;

use locklab_core::i18n::Language;
use locklab_core::scenario::FailoverMode;
use locklab_core::sim::Plan;
use locklab_core::tr;

use super::service::{LiveService, ServiceKind};
use super::{AttemptSpec, LiveRequest, simulate};
use crate::error::LiveError;
use crate::heartbeat::Heartbeat;
use crate::postgres::endpoint::PostgresEndpoint;
use crate::postgres::schema::Schema;
use crate::postgres::{Postgres, allow_list};
use crate::process::supervisor::{CleanupItem, Supervisor};
use crate::redis::external::{self, ExternalRedis};
use crate::redis::node::Node;

/// User-supplied servers.
#[derive(Clone, Debug, Default)]
pub struct ExternalServers {
    /// Used for Redis locks.
    pub redis: Option<External<ExternalRedis>>,
    /// Used for database locks.
    pub postgres: Option<External<PostgresEndpoint>>,
}

impl ExternalServers {
    /// Returns whether any external server is configured.
    pub fn any(&self) -> bool {
        self.redis.is_some() || self.postgres.is_some()
    }

    /// Rejects a run that could harm an external server or that needs a different kind of server.
    pub(super) fn check(&self, service: Option<ServiceKind>, plan: &Plan) -> Result<(), LiveError> {
        match (service, &self.redis) {
            _ if !self.any() => return Ok(()),
            (None, Some(redis)) => return redis.endpoint.check_plan(plan),
            (Some(ServiceKind::Postgres), _) if self.postgres.is_some() => {
                return allow_list::check_plan(plan);
            }
            _ => {}
        }
        Err(LiveError::NotApplicable(match self {
            ExternalServers { redis: Some(_), postgres: None } => {
                tr!("--redis was given, but this lock does not use Redis", "指定了 --redis，但该锁不使用 Redis")
            }
            ExternalServers { redis: None, .. } => tr!(
                "--postgres was given, but this lock does not use a database",
                "指定了 --postgres，但该锁不使用数据库"
            ),
            ExternalServers { .. } => tr!(
                "--redis and --postgres were given, but this lock uses neither",
                "指定了 --redis 和 --postgres，但该锁不使用这两种服务"
            ),
        }))
    }
}

/// An external server. Remembers its failure, so that a batch of runs waits for a timeout only once.
#[derive(Clone, Debug)]
pub struct External<T> {
    /// The connection parameters.
    pub endpoint: T,
    failure: OnceCell<LiveError>,
}

impl<T> External<T> {
    /// Wraps an endpoint without connecting to it.
    pub fn new(endpoint: T) -> External<T> {
        External { endpoint, failure: OnceCell::new() }
    }

    /// Uses the server, unless it has failed before.
    pub(crate) fn check<U>(&self, check: impl FnOnce(&T) -> Result<U, LiveError>) -> Result<U, LiveError> {
        if let Some(error) = self.failure.get() {
            return Err(error.clone());
        }
        check(&self.endpoint).inspect_err(|error| {
            if !error.is_bad_input() {
                self.failure.get_or_init(|| error.clone());
            }
        })
    }
}

/// Checks the run's commands, then connects to the external Redis servers. Also returns their version.
pub(super) fn connect_external_redis(
    servers: &ExternalRedis,
    request: LiveRequest<'_>,
    spec: &AttemptSpec<'_>,
    language: Language,
    plan: &Plan,
    supervisor: &mut Supervisor,
) -> Result<(Vec<Node>, Heartbeat, String), LiveError> {
    let original = request.plan(request.scenario)?;
    let needs_cluster = original.replication.failover == FailoverMode::Cluster;
    let simulated = simulate(original, spec.choices.clone()).history;
    let (keyspaces, keys) = servers.open(plan, &simulated, needs_cluster)?;
    for (master, command) in keys.commands() {
        print_cleanup_command(master, &command, language);
    }
    let mut checks = Vec::new();
    for keyspace in &keyspaces {
        checks.extend(keyspace.deployment.health_checks()?);
    }
    let heartbeat = Heartbeat::start(checks);
    supervisor.register(&CleanupItem::Keys(keys))?;
    let version = external::versions(&keyspaces);
    Ok((keyspaces.into_iter().map(Node::external).collect(), heartbeat, version))
}

/// Checks the run's statements, then creates its schema on the external PostgreSQL server.
pub(super) fn connect_external_postgres(
    endpoint: &PostgresEndpoint,
    spec: &AttemptSpec<'_>,
    language: Language,
    plan: &Plan,
    supervisor: &mut Supervisor,
) -> Result<Box<dyn LiveService>, LiveError> {
    let prefix = spec.transform.prefix.as_deref().unwrap_or_default();
    allow_list::check_statements(plan, &spec.dry_run()?, prefix)?;
    let schema = Schema::new(endpoint, prefix);
    schema.preflight()?;
    print_cleanup_command(endpoint, &schema.cleanup_command(), language);
    supervisor.register(&CleanupItem::Schema(schema.clone()))?;
    let server = Postgres::external(schema, prefix, plan.database_settings, plan.clients.len())?;
    Ok(Box::new(server))
}

fn print_cleanup_command(server: impl Display, command: &str, language: Language) {
    let message = tr!(
        "if automatic cleanup of {server} fails, run: {command}",
        "如果 {server} 的自动清理失败，请执行：{command}",
        server = server.to_string(),
        command
    );
    eprintln!("{}", message.in_language(language));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_preflight_is_not_repeated() {
        let server = External::new("127.0.0.1:6379");
        let mut calls = 0;
        for outcome in [Ok("7.0.15"), Err(LiveError::Internal("down".into())), Ok("7.0.15")] {
            let result = server.check(|_| {
                calls += 1;
                outcome
            });
            assert_eq!(result.is_ok(), calls == 1);
        }
        assert_eq!(calls, 2);
    }
}
