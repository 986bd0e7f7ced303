//! The interface between the world and its clients and servers.
//!
//! The world owns time, the network, faults and event order. The backend implements client and server behavior, with
//! models in a simulation and with real processes in a live run. Both use the same world, so a live run on the virtual
//! clock can be compared with its simulation to the microsecond.
//!
//! The world sees a server's data as [`Record`]s, whatever the service: a snapshot of each key's value and expiry.
//! An *operator* runs commands from outside the clients, such as the setup commands or an injected `DEL`.

use std::sync::Arc;

use locklab_history::KeyChange;

use super::FailoverStep;
use super::{ProgramView, Submission, Wakeup};
use locklab_application::{Delay, WorkerInput, WorkerOutput};
use locklab_history::time::{EPOCH, LocalClock, LocalTime, Span, Time};
use locklab_history::wire::{ClientId, Command, NodeId, Record, Records, Reply};
pub use locklab_servers::Delivery;

/// The clients, servers and resource that a [`World`](super::World) drives.
pub trait Backend {
    /// An infrastructure failure, as opposed to an injected fault. The simulated backend cannot fail.
    type Error;

    /// Whether real Sentinels or cluster nodes decide on failovers. Otherwise the world models their decisions.
    const DECIDES_FAILOVER: bool = false;

    /// Whether the servers are a network away. The world then [submits](Backend::submit) its commands.
    const IS_REMOTE: bool = false;

    /// Says that the world now handles an event that was due at this time, so that a real clock can measure its lag.
    fn note_due(&mut self, _due: Time) {}

    /// Advances to `now` and returns the time reached. A real-time backend sleeps and may overshoot.
    fn advance_to(&mut self, now: Time) -> Result<Time, Self::Error> {
        Ok(now)
    }

    /// Returns whether the Redis servers' clocks run in real time, rather than moving only in [`Backend::advance_to`].
    fn has_running_clocks(&self) -> bool {
        false
    }

    /// Returns the Unix time that the servers read at the start of the run, in microseconds.
    fn epoch(&self) -> i64 {
        EPOCH
    }

    /// Creates a client process that waits for [`WorkerInput::Start`]. `incarnation` is 1 at first and grows with each
    /// restart. `holds` is the number of critical sections that earlier incarnations entered.
    fn spawn(&mut self, client: ClientId, incarnation: u32, holds: u32) -> Result<(), Self::Error>;
    /// Kills a client process.
    fn kill(&mut self, client: ClientId) -> Result<(), Self::Error>;
    /// Pauses or resumes a client process. The world buffers its inputs while it is paused.
    fn set_paused(&mut self, client: ClientId, paused: bool) -> Result<(), Self::Error>;
    /// Passes an optional input to a client and returns its next output.
    fn drive(
        &mut self,
        client: ClientId,
        now: LocalTime,
        input: Option<WorkerInput>,
    ) -> Result<WorkerOutput, Self::Error>;

    /// Returns when a client finishes its current work or sleep, in microseconds on its monotonic clock. Returns `None`
    /// if it is not busy or the backend cannot determine this.
    fn busy_until(&self, _client: ClientId) -> Option<i64> {
        None
    }

    /// See [`Worker::delay_of_answer`](locklab_application::Worker::delay_of_answer).
    fn delay_of_answer(&self, _client: ClientId) -> Delay {
        Delay::Significant
    }

    /// Returns whether the clients are the user's own programs, which have timers and so also act without an input.
    fn runs_programs(&self) -> bool {
        false
    }

    /// Waits until a running client's program has an output, and returns that client and the time. Returns `None` at
    /// `until`. `views` tells, for each client, whether it is running and which servers it can reach.
    fn wait_for_programs(
        &mut self,
        _until: Time,
        _views: &[ProgramView],
    ) -> Result<Option<(ClientId, Time)>, Self::Error> {
        Ok(None)
    }

    /// Sends a command to a remote server, without waiting for it.
    fn submit(&mut self, _submission: Submission) -> Result<(), Self::Error> {
        unreachable!("only a remote backend gets submissions")
    }

    /// Waits for a server's event, for `until` or for `expiry`. The expiry comes only after every command that ran
    /// before it has been reported, since one of them may be a renewal. Until then, the returned time stays before it.
    fn wait_for_servers(&mut self, _until: Option<Time>, _expiry: Time) -> Result<Wakeup, Self::Error> {
        unreachable!("the world waits only for a remote backend")
    }

    /// Executes a command on a server.
    fn execute(&mut self, call: ServerCall<'_>) -> Result<Executed, Self::Error>;
    /// Completes a blocked command and returns its reply. For WAIT, `acknowledged` is the number of replicas that have
    /// the write. For other commands it is `None`, and the command has timed out.
    fn unblock(
        &mut self,
        at: NodeContext<'_>,
        client: ClientId,
        acknowledged: Option<u64>,
    ) -> Result<Reply, Self::Error>;
    /// Closes a client's connection and releases all server state tied to it.
    fn disconnect(&mut self, at: NodeContext<'_>, client: ClientId) -> Result<Executed, Self::Error>;
    /// Drops a client's connection without notifying the server. Defaults to [`Backend::disconnect`].
    fn partition(&mut self, at: NodeContext<'_>, client: ClientId) -> Result<Executed, Self::Error> {
        self.disconnect(at, client)
    }
    /// Returns the server's next deadline that is not a record expiry, such as a lock wait timeout.
    fn next_deadline(&mut self, _at: NodeContext<'_>) -> Result<Option<Time>, Self::Error> {
        Ok(None)
    }
    /// Returns the expiries that may not appear in any record yet, such as that of an etcd lease without keys.
    fn hidden_expiries(&self, _at: NodeContext<'_>) -> Vec<Time> {
        Vec::new()
    }
    /// Returns a hash of everything that a server's later replies depend on, if the backend can tell.
    fn server_digest(&self, _at: NodeContext<'_>) -> Option<u64> {
        None
    }
    /// Executes commands on a copy of a server, if the backend can. Returns the copy's digest and the replies.
    fn dry_run(&self, _at: NodeContext<'_>, _calls: &[(ClientId, &Arc<Command>)]) -> Option<(u64, Vec<Reply>)> {
        None
    }
    /// Removes everything that has expired according to the server's clock.
    fn expire(&mut self, at: NodeContext<'_>) -> Result<Executed, Self::Error>;
    /// Returns all records of a server. Called after a change that may affect every key, such as a clock step.
    fn records(&mut self, at: NodeContext<'_>) -> Result<Records, Self::Error>;

    /// Applies the master's replication stream to a replica, up to the given offset.
    fn replicate(&mut self, at: NodeContext<'_>, master: NodeId, up_to: u64) -> Result<Vec<RecordChange>, Self::Error>;
    /// Performs a full synchronization of a replica from its master.
    fn full_sync(&mut self, at: NodeContext<'_>, master: NodeId) -> Result<(), Self::Error>;
    /// Promotes a replica to master.
    fn promote(&mut self, at: NodeContext<'_>) -> Result<(), Self::Error>;
    /// Records that `node` now replicates `master`. A full synchronization follows once the two can communicate.
    fn follow(&mut self, _node: NodeId, _master: NodeId) {}
    /// Partitions or reconnects two servers.
    fn set_server_link(&mut self, _from: NodeId, _to: NodeId, _is_up: bool) -> Result<(), Self::Error> {
        Ok(())
    }
    /// Makes a modelled cluster node reject or accept commands.
    fn set_cluster_down(&mut self, _node: NodeId, _is_down: bool) {}
    /// Sets whether a modelled master counts a replica towards `min-replicas-to-write`.
    fn set_good_replica(&mut self, _master: NodeId, _replica: NodeId, _is_good: bool) {}
    /// Returns what real Sentinels or cluster nodes have decided so far, such as a promotion, including decisions that
    /// an earlier call reported. Returns `None` if nothing more will change before the next fault or recovery.
    fn poll_failover(&mut self) -> Result<Option<Vec<FailoverStep>>, Self::Error> {
        Ok(None)
    }
    /// Kills a server and returns the resulting record changes. For example, etcd leases stop expiring.
    fn stop_server(&mut self, at: NodeContext<'_>) -> Result<Vec<RecordChange>, Self::Error>;
    /// Restarts a server with or without its data.
    fn start_server(&mut self, at: NodeContext<'_>, data_kept: bool) -> Result<(), Self::Error>;
    /// Evicts a key.
    fn evict(&mut self, at: NodeContext<'_>, key: &str) -> Result<Vec<RecordChange>, Self::Error>;
    /// Empties a server's script cache.
    fn flush_scripts(&mut self, at: NodeContext<'_>) -> Result<(), Self::Error>;

    /// Drives the [separate database](crate::DataPlan::separate_database). The result needs no record changes.
    fn drive_database(&mut self, now: Time, action: DatabaseAction<'_>) -> Result<Executed, Self::Error>;
    /// Returns when that database next needs a [`DatabaseAction::FireTimers`].
    fn database_deadline(&mut self, now: Time) -> Option<Time>;
}

/// An event at the database that stores the data, if that is not the lock's server.
#[derive(Clone, Copy, Debug)]
pub enum DatabaseAction<'a> {
    /// A statement arrives from a client or, for `None`, from Locklab itself.
    Execute(Option<ClientId>, &'a Command),
    /// A client's connection closes.
    Disconnect(ClientId),
    /// A client's connection is cut unnoticed. Its session stays until `keep_alive` has passed.
    Partition(ClientId),
    /// A timer is due, such as the check for a deadlock.
    FireTimers,
}

/// The server that a backend call addresses, with its clock and the current time.
#[derive(Clone, Copy, Debug)]
pub struct NodeContext<'a> {
    /// The server.
    pub node: NodeId,
    /// The global time.
    pub now: Time,
    /// The server's clock.
    pub clock: &'a LocalClock,
}

impl NodeContext<'_> {
    /// Reads the server's clock.
    pub fn local(&self) -> LocalTime {
        self.clock.read(self.now)
    }
}

/// The arguments of [`Backend::execute`].
#[derive(Clone, Copy, Debug)]
pub struct ServerCall<'a> {
    /// The server and the time.
    pub at: NodeContext<'a>,
    /// The sender, or `None` for an operator.
    pub client: Option<ClientId>,
    /// The command.
    pub command: &'a Arc<Command>,
}

/// The result of a server operation.
#[derive(Clone, Debug, Default)]
pub struct Executed {
    /// The response to the caller.
    pub response: ServerResponse,
    /// The records that changed on this server, in order.
    pub changes: Vec<RecordChange>,
    /// Pub/sub messages and replies to commands that this operation unblocked.
    pub deliveries: Vec<Delivery>,
    /// The server's replication offset after the command.
    pub offset: u64,
}

/// A server's immediate response to a command.
#[derive(Clone, Debug)]
pub enum ServerResponse {
    /// A reply.
    Reply(Reply),
    /// WAIT blocks until enough replicas have reached an offset.
    Replicas {
        /// The required number of replicas.
        count: u64,
        /// The replication offset that they must reach.
        offset: u64,
        /// The timeout, or `None` to wait forever.
        timeout: Option<Span>,
    },
    /// Any other command blocks until a [`Delivery`] completes it.
    Blocked {
        /// The timeout, or `None` to wait forever.
        timeout: Option<Span>,
    },
}

impl Default for ServerResponse {
    fn default() -> ServerResponse {
        ServerResponse::Reply(Reply::ok())
    }
}

/// A record that changed.
#[derive(Clone, Debug)]
pub struct RecordChange {
    /// The key.
    pub key: Arc<str>,
    /// The kind of change.
    pub change: KeyChange,
    /// The new record, or `None` if it was removed.
    pub record: Option<Record>,
}
