//! Selects the servers of a run, and rejects a run that they cannot execute.

use std::path::Path;
use std::sync::Arc;

use locklab_core::scenario::Topology;
use locklab_core::simulator::Plan;
use locklab_core::tr;

use super::{External, LiveOptions, unsupported};
use crate::clock::has_clock_faults;
use crate::clock::source::Clock;
use crate::error::LiveError;
use crate::transform::Transform;

/// The servers of a run. Locklab starts all but the external ones.
pub enum Servers<'a> {
    Redis {
        /// `None` searches `PATH`.
        binary: Option<&'a Path>,
    },
    Postgres,
    Etcd,
    ZooKeeper,
    ExternalRedis {
        server: &'a External,
        /// The plan before [`Servers::transform`] merged its masters and replicas into one server.
        original: Arc<Plan>,
    },
}

impl<'a> Servers<'a> {
    /// Fails if the plan needs a kind of server that is not available, or could harm an external one.
    pub fn select(plan: &Plan, options: &'a LiveOptions) -> Result<Servers<'a>, LiveError> {
        unsupported::check_engine(plan)?;
        let local = match plan.topology {
            Topology::Single | Topology::Replicated { .. } | Topology::Independent { .. } => {
                Servers::Redis { binary: options.server_binary.as_deref() }
            }
            Topology::Database => Servers::Postgres,
            Topology::Etcd => Servers::Etcd,
            Topology::ZooKeeper => Servers::ZooKeeper,
            Topology::Kubernetes => {
                return Err(LiveError::not_applicable(tr!("Kubernetes is simulated only")));
            }
        };
        match (local, &options.external) {
            (local, None) => Ok(local),
            (Servers::Redis { .. }, Some(server)) => {
                server.endpoint.check_plan(plan)?;
                Ok(Servers::ExternalRedis { server, original: Arc::new(plan.clone()) })
            }
            (local, Some(_)) => {
                // Do not recommend local servers for a run that they would reject too.
                local.check_clock(plan, options.clock(plan))?;
                Err(LiveError::needs_local_servers(tr!("--redis was given, but this lock does not use Redis")))
            }
        }
    }

    /// Rejects a clock or a clock fault that the servers do not support.
    pub fn check_clock(&self, plan: &Plan, clock: Clock) -> Result<(), LiveError> {
        let is_local_redis = matches!(self, Servers::Redis { .. });
        let reason = if clock == Clock::Virtual && !is_local_redis {
            tr!("only Redis supports the virtual clock; omit --clock or use --clock wall")
        } else if has_clock_faults(plan) && !matches!(self, Servers::Redis { .. } | Servers::Postgres) {
            tr!("clock faults require a Redis or PostgreSQL server that Locklab starts")
        } else if clock != Clock::Virtual && is_local_redis && plan.replication.is_automatic() {
            tr!("Sentinel and Cluster run on the virtual clock, which follows real time during a failover; \
                 omit --clock and --time-scale")
        } else if clock != Clock::Virtual && plan.reorders_events {
            tr!("this run specifies the order of simultaneous events, which requires the virtual clock")
        } else {
            return Ok(());
        };
        let is_external = matches!(self, Servers::ExternalRedis { .. });
        Err(if is_external { LiveError::needs_local_servers(reason) } else { LiveError::not_applicable(reason) })
    }

    /// Returns the changes that fit a scenario to these servers.
    pub fn transform(&self) -> Transform {
        match self {
            Servers::Redis { .. } | Servers::Postgres | Servers::Etcd | Servers::ZooKeeper => Transform::NONE,
            Servers::ExternalRedis { original, .. } => {
                Transform { merges_nodes: original.is_replicated, ..Transform::NONE }
            }
        }
    }
}
