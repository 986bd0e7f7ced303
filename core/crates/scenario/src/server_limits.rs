//! The limits with which a server overrules its clients: the length of a lease, and the wait for a row.
//!
//! A file's `ttl` is what the client asks for. Curator asks for 60 s, and a stock ZooKeeper grants 40 s. The libraries
//! then go by the granted time, and so do runs, reviews and advice.

use std::borrow::Cow;

use locklab_history::ClientStep;
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_locks::{LockSpec, ServerRequirement};
use locklab_servers::database::{DatabaseConfig, Engine};
use locklab_servers::etcd;
use locklab_servers::zookeeper::SessionBounds;

use crate::{ResourceStore, Scenario};

/// The limits that a scenario can set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServerLimits {
    /// The session timeouts that ZooKeeper grants.
    pub session: SessionBounds,
    /// How long MySQL lets a statement wait for a row.
    pub innodb_lock_wait_timeout: Span,
}

impl ServerLimits {
    /// Returns the lease that the servers of `lock` grant to a client that asks for `requested`.
    pub fn granted_ttl(self, lock: &LockSpec, requested: Span) -> Span {
        match lock.requires {
            ServerRequirement::ZooKeeper => self.session.grant(requested),
            ServerRequirement::Etcd => requested.max(etcd::MIN_TTL),
            ServerRequirement::Redis
            | ServerRequirement::IndependentRedis { .. }
            | ServerRequirement::Kubernetes
            | ServerRequirement::Database => requested,
        }
    }

    /// Returns the stock limits, widened to grant `ttl` where a setting can do that. This is for a test in which the
    /// TTL is only the unit of time. Its report must name the [changed settings](Self::changed_session_bounds).
    pub fn granting(lock: &LockSpec, ttl: Span) -> ServerLimits {
        let mut limits = ServerLimits::default();
        if lock.requires == ServerRequirement::ZooKeeper {
            limits.session = SessionBounds { min: limits.session.min.min(ttl), max: limits.session.max.max(ttl) };
        }
        limits
    }

    /// Iterates over the key, the value and the default of each bound on a session that is not the stock one.
    pub fn changed_session_bounds(self) -> impl Iterator<Item = (&'static str, Span, Span)> {
        let (own, stock) = (self.session, SessionBounds::default());
        let bounds = [("min_session_timeout", own.min, stock.min), ("max_session_timeout", own.max, stock.max)];
        bounds.into_iter().filter(|(_, own, stock)| own != stock)
    }
}

impl Default for ServerLimits {
    fn default() -> ServerLimits {
        ServerLimits {
            session: SessionBounds::default(),
            innodb_lock_wait_timeout: DatabaseConfig::DEFAULT_INNODB_LOCK_WAIT_TIMEOUT,
        }
    }
}

impl Scenario {
    /// Returns the lease that the servers of `lock` grant for the scenario's `ttl`.
    pub fn granted_ttl(&self, lock: &LockSpec) -> Span {
        self.servers.limits.granted_ttl(lock, self.lock.ttl)
    }

    /// Returns the scenario with the [granted lease](Self::granted_ttl) as its `ttl`.
    pub fn with_granted_ttl(&self, lock: &LockSpec) -> Cow<'_, Scenario> {
        let (mut scenario, granted) = (Cow::Borrowed(self), self.granted_ttl(lock));
        if granted != self.lock.ttl {
            scenario.to_mut().lock.ttl = granted;
        }
        scenario
    }

    /// Says, as a clause, that the server grants another lease than the scenario's `ttl`, if it does.
    pub fn describe_granted_ttl(&self, lock: &LockSpec) -> Option<Text> {
        let (requested, granted) = (self.lock.ttl, self.granted_ttl(lock));
        let takes_lock = self.clients.iter().flat_map(|client| &client.steps).any(|step| step.slot().is_some());
        let key = if granted < requested { "max_session_timeout" } else { "min_session_timeout" };
        (takes_lock && granted != requested).then(|| match lock.requires {
            ServerRequirement::ZooKeeper => {
                tr!("ZooKeeper grants a session of {granted}, not {requested} (`{key}`)", granted, requested, key)
            }
            _ => tr!("etcd grants a lease of {granted}, not {requested}", granted, requested),
        })
    }

    /// Returns whether any data is in MySQL.
    pub fn uses_mysql(&self) -> bool {
        self.resources.iter().any(|resource| resource.engine == Engine::Mysql)
    }

    /// Returns the limit on a wait for a row, if the database has one and a transaction can keep a row locked.
    pub fn row_wait_limit(&self, lock: &LockSpec) -> Option<Span> {
        let has_transactions = self.has_step(ClientStep::Begin) || lock.is_transaction_scoped();
        (self.uses_mysql() && has_transactions).then_some(self.servers.limits.innodb_lock_wait_timeout)
    }

    /// Returns whether a client can keep something locked in a database for as long as its session lasts.
    pub fn locks_in_session(&self, lock: &LockSpec) -> bool {
        let takes_lock = self.clients.iter().any(|client| self.keys_of(client).next().is_some());
        (takes_lock && (lock.is_session_scoped() || lock.is_transaction_scoped()))
            || (self.stores_in(ResourceStore::Database) && self.has_step(ClientStep::Begin))
    }

    /// States the limit on a wait for a row in MySQL, as a clause.
    pub fn describe_row_wait(&self) -> Text {
        let limit = self.servers.limits.innodb_lock_wait_timeout;
        tr!("MySQL ends a wait for a row after {limit} (`innodb_lock_wait_timeout`)", limit)
    }
}
