//! The adapter interface for servers other than Redis.
//!
//! These servers run on the wall clock. Clients send the model's commands (`lease grant 10`, `BEGIN`) through the
//! proxy, and an adapter translates them to the server's protocol and translates the replies back. The driver handles
//! clients, faults, the resource and time.
//!
//! # Adding a service
//!
//! 1. Implement [`LiveService`] in a new module. Return [`LiveError::NotInstalled`] if the binary is missing. Run it as
//!    a [`ServerProcess`](crate::process::server::ServerProcess) in the run's directory, on a
//!    [`free_port`](crate::process::ports::free_port). The driver cleans up both the process and the directory.
//! 2. Add it to [`ServiceKind`] and to [`probe`](crate::probe()).

use std::fmt;
use std::path::Path;

use locklab_core::scenario::Topology;
use locklab_core::servers::{Delivery, Outcome};
use locklab_core::sim::Plan;
use locklab_core::time::Time;
use locklab_core::tr;
use locklab_core::wire::{ClientId, Command, Records, Reply};

use crate::clock::{adjustable_clock, has_clock_faults};
use crate::error::LiveError;
use crate::heartbeat::Heartbeat;
use crate::{etcd, postgres, zookeeper};

/// An adapter for a real server.
///
/// Replies must have the same structure and error codes as the model in `locklab_core::servers`. Each client needs its
/// own connections. Methods must not wait longer than necessary, and every wait needs a timeout.
///
/// After each command, the driver calls `records` and then `deliveries`. It attributes new records to the command's
/// client. A missing record counts as deleted if `may_remove` allows that, and as expired otherwise.
pub trait LiveService: fmt::Debug {
    /// Returns the name and version, such as `etcd 3.4.23`.
    fn name(&self) -> String;

    /// Returns the ids of the running server processes.
    fn process_ids(&self) -> Vec<u32>;

    /// Returns the heartbeat of an external server.
    fn heartbeat(&self) -> Option<&Heartbeat> {
        None
    }

    /// Runs a command that arrives at `now`. Returns once the server has replied or the command is known to be blocked.
    /// `client` is `None` for operator and setup commands.
    fn execute(&mut self, now: Time, client: Option<ClientId>, command: &Command) -> Result<Outcome, LiveError>;

    /// Sets the server's clock offset in microseconds, if supported.
    fn set_clock_offset(&mut self, _offset: i64) {}

    /// Returns whether the command that just ran could have removed the record.
    fn may_remove(&self, _command: &Command, _key: &str) -> bool {
        true
    }

    /// Returns whether a disconnect can remove the record.
    fn is_removed_on_disconnect(&self, _key: &str) -> bool {
        true
    }

    /// Returns the notifications and the replies to unblocked commands since the last call. Must wait for any that are
    /// known to be in flight.
    fn deliveries(&mut self) -> Result<Vec<Delivery>, LiveError>;

    /// Cancels a blocked command whose timeout has elapsed, and returns its reply.
    fn time_out(&mut self, client: ClientId) -> Result<Reply, LiveError>;

    /// Closes a client's connections, as the kernel does when its process dies.
    fn disconnect(&mut self, client: ClientId) -> Result<(), LiveError>;

    /// Partitions a client without notifying the server. Defaults to a disconnect.
    fn partition(&mut self, client: ClientId) -> Result<(), LiveError> {
        self.disconnect(client)
    }

    /// Returns all records in the model's format. The caller fills in missing creators.
    ///
    /// Real servers expire records late, so each expiry time must be an upper bound and later than `now`.
    fn records(&mut self, now: Time) -> Result<Records, LiveError>;

    /// Returns the time of the next poll. While an expiry is overdue, this must be a few milliseconds after `now`.
    fn next_poll(&self, now: Time) -> Option<Time>;

    /// Kills the server and drops all its connections.
    fn crash(&mut self);

    /// Restarts the server, with or without its data, and waits until it is ready. This takes no simulation time.
    fn restart(&mut self, data_kept: bool) -> Result<(), LiveError>;
}

/// The services that have a [`LiveService`] adapter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceKind {
    Etcd,
    ZooKeeper,
    Postgres,
}

impl ServiceKind {
    /// Returns the service that a plan needs, or `None` for Redis. Fails if the service can only be simulated.
    pub fn for_plan(plan: &Plan) -> Result<Option<ServiceKind>, LiveError> {
        match plan.topology {
            Topology::Single | Topology::Replicated { .. } | Topology::Independent { .. } => Ok(None),
            Topology::Kubernetes => {
                Err(LiveError::NotApplicable(tr!("Kubernetes is simulated only", "Kubernetes 只能模拟")))
            }
            Topology::Etcd => Ok(Some(ServiceKind::Etcd)),
            Topology::ZooKeeper => Ok(Some(ServiceKind::ZooKeeper)),
            Topology::Database => Ok(Some(ServiceKind::Postgres)),
        }
    }

    pub fn supports_clock_faults(self) -> bool {
        self == ServiceKind::Postgres
    }

    /// Starts a local server in the run's directory.
    pub fn start(self, dir: &Path, plan: &Plan) -> Result<Box<dyn LiveService>, LiveError> {
        Ok(match self {
            ServiceKind::Etcd => Box::new(etcd::Etcd::start(dir)?),
            ServiceKind::ZooKeeper => Box::new(zookeeper::ZooKeeper::start(dir)?),
            ServiceKind::Postgres => {
                let clock = has_clock_faults(plan).then(|| adjustable_clock(dir)).transpose()?;
                Box::new(postgres::Postgres::start(dir, plan.database_settings, clock, plan.clients.len())?)
            }
        })
    }
}
