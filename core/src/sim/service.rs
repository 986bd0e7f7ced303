//! Dispatches to the server model of each supported service.
//!
//! To add a service, implement [`servers::Service`](crate::servers::Service) for its model, add a [`Service`] variant
//! and map its [`Topology`] in [`Service::new`].

use std::hash::Hasher;

use super::Instant;
use super::backend::{Answer, Change, Delivery, Executed};
use super::plan::Plan;
use crate::history::KeyChange;
use crate::scenario::Topology;
use crate::servers::consul::Consul;
use crate::servers::database::Database;
use crate::servers::etcd::Etcd;
use crate::servers::kubernetes::Kubernetes;
use crate::servers::redis::Redis;
use crate::servers::zookeeper::ZooKeeper;
use crate::servers::{Execution, Outcome, Service as _};
use crate::time::Time;
use crate::wire::{ClientId, Command, Records, Reply};

/// The model of one server. Redis is a special case: [`Model`](super::Model) drives it directly.
#[derive(Clone, Debug)]
pub(super) enum Service {
    Redis(Redis),
    ZooKeeper(ZooKeeper),
    Etcd(Etcd),
    Database(Database),
    Kubernetes(Kubernetes),
    Consul(Consul),
}

impl Service {
    /// Creates an empty server for the plan's topology.
    pub(super) fn new(plan: &Plan) -> Service {
        match plan.topology {
            Topology::ZooKeeper => Service::ZooKeeper(ZooKeeper::default()),
            Topology::Etcd => Service::Etcd(Etcd::default()),
            Topology::Consul => Service::Consul(Consul::default()),
            Topology::Database => Service::Database(Database::new(plan.database_settings)),
            Topology::Kubernetes => Service::Kubernetes(Kubernetes::default()),
            _ => Service::Redis(Redis::new(plan.redis_settings.clone(), plan.scripting.clone())),
        }
    }

    /// Returns the replication offset, which is 0 for services other than Redis.
    pub(super) fn offset(&self) -> u64 {
        match self {
            Service::Redis(redis) => redis.offset(),
            _ => 0,
        }
    }

    pub(super) fn redis(&mut self) -> Option<&mut Redis> {
        match self {
            Service::Redis(redis) => Some(redis),
            _ => None,
        }
    }

    /// Applies `action` to a service other than Redis and detects changes by comparing its records.
    pub(super) fn act(&mut self, at: Instant<'_>, act: Act<'_>) -> Executed {
        let gone = if matches!(act, Act::Expire) { KeyChange::Expired } else { KeyChange::Deleted };
        let before = self.records(at);
        let Execution { outcome, deliveries } = self.run(at, act);
        let answer = match outcome {
            Outcome::Reply(reply) => Answer::Reply(reply),
            Outcome::Blocked { timeout } => Answer::Blocked { timeout },
        };
        Executed { answer, changes: changes(&before, self.records(at), gone), deliveries, offset: 0 }
    }

    pub(super) fn records(&self, at: Instant<'_>) -> Records {
        match self {
            Service::Redis(service) => service.records(at.clock, at.now),
            Service::ZooKeeper(service) => service.records(at.clock, at.now),
            Service::Etcd(service) => service.records(at.clock, at.now),
            Service::Database(service) => service.records(at.clock, at.now),
            Service::Kubernetes(service) => service.records(at.clock, at.now),
            Service::Consul(service) => service.records(at.clock, at.now),
        }
    }

    pub(super) fn remember<H: Hasher>(&self, at: Instant<'_>, hasher: &mut H) {
        match self {
            Service::Redis(service) => service.remember(at.local(), hasher),
            Service::ZooKeeper(service) => service.remember(at.local(), hasher),
            Service::Etcd(service) => service.remember(at.local(), hasher),
            Service::Database(service) => service.remember(at.local(), hasher),
            Service::Kubernetes(service) => service.remember(at.local(), hasher),
            Service::Consul(service) => service.remember(at.local(), hasher),
        }
    }

    pub(super) fn due(&self, at: Instant<'_>) -> Option<Time> {
        match self {
            Service::Redis(_) => None,
            Service::ZooKeeper(service) => service.due(at.clock, at.now),
            Service::Etcd(service) => service.due(at.clock, at.now),
            Service::Database(service) => service.due(at.clock, at.now),
            Service::Kubernetes(service) => service.due(at.clock, at.now),
            Service::Consul(service) => service.due(at.clock, at.now),
        }
    }

    pub(super) fn lapses(&self, at: Instant<'_>) -> Vec<Time> {
        match self {
            Service::Redis(_) => Vec::new(),
            Service::ZooKeeper(service) => service.lapses(at.clock, at.now),
            Service::Etcd(service) => service.lapses(at.clock, at.now),
            Service::Database(service) => service.lapses(at.clock, at.now),
            Service::Kubernetes(service) => service.lapses(at.clock, at.now),
            Service::Consul(service) => service.lapses(at.clock, at.now),
        }
    }

    fn run(&mut self, at: Instant<'_>, act: Act<'_>) -> Execution {
        match self {
            Service::Redis(_) => unreachable!("the model drives Redis directly"),
            Service::ZooKeeper(service) => act.on(service, at),
            Service::Etcd(service) => act.on(service, at),
            Service::Database(service) => act.on(service, at),
            Service::Kubernetes(service) => act.on(service, at),
            Service::Consul(service) => act.on(service, at),
        }
    }
}

/// A call to one of the mutating methods of [`servers::Service`](crate::servers::Service).
#[derive(Clone, Copy, Debug)]
pub(super) enum Act<'a> {
    Execute(Option<ClientId>, &'a Command),
    TimeOut(ClientId),
    Disconnect(ClientId),
    CutOff(ClientId),
    Expire,
    Down,
    /// Restarts the service. The flag is set if it keeps its data.
    Up(bool),
}

impl Act<'_> {
    fn on(self, service: &mut impl crate::servers::Service, at: Instant<'_>) -> Execution {
        let now = at.local();
        let silent = |deliveries: Vec<Delivery>| Execution { outcome: Outcome::Reply(Reply::ok()), deliveries };
        match self {
            Act::Execute(client, command) => service.execute(now, client, command),
            Act::TimeOut(client) => service.time_out(now, client).into(),
            Act::Disconnect(client) => silent(service.disconnect(now, client)),
            Act::CutOff(client) => silent(service.cut_off(now, client)),
            Act::Expire => silent(service.expire(now)),
            Act::Down => {
                service.down(now);
                silent(Vec::new())
            }
            Act::Up(data_kept) => {
                service.up(now, data_kept);
                silent(Vec::new())
            }
        }
    }
}

fn changes(before: &Records, after: Records, gone: KeyChange) -> Vec<Change> {
    let lost = before.keys().filter(|key| !after.contains_key(*key));
    let mut changes: Vec<Change> =
        lost.map(|key| Change { key: key.as_str().into(), change: gone, record: None }).collect();
    let touched = after.into_iter().filter(|(key, record)| before.get(key) != Some(record));
    changes.extend(touched.map(|(key, record)| Change {
        key: key.into(),
        change: KeyChange::Changed,
        record: Some(record),
    }));
    changes
}
//@ Act Action, Service.act apply, act action, on apply_to, CutOff Partition, silent without_reply, gone removal, lost removed, touched modified, answer response
//@ remember hash_state, due next_deadline, lapses hidden_expiries
