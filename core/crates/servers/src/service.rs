//! The common interface of the etcd, ZooKeeper, Kubernetes and database models.
//!
//! Redis has a separate interface, because the simulator also controls its replication, script cache and eviction.

use std::hash::Hasher;

use locklab_history::time::{LocalClock, LocalTime, Span, Time};
use locklab_history::wire::{ClientId, Command, Records, Reply};

/// A service that appears to its clients as a single server.
///
/// Implementations are pure state machines. A [record](Service::records) is a snapshot of one key, row or lock. The
/// simulator detects changes by comparing the records before and after each call. It calls [`expire`](Service::expire)
/// when a record expires or the [next deadline](Service::next_deadline) is reached.
pub trait Service {
    /// Executes a command. `client` is `None` for an operator, such as an administrator who deletes a key by hand.
    fn execute(&mut self, now: LocalTime, client: Option<ClientId>, command: &Command) -> Execution;

    /// Times out a client's blocked command and returns its reply.
    fn time_out(&mut self, now: LocalTime, client: ClientId) -> Reply;

    /// Closes a client's connection and releases the state tied to it. Returns the messages for other clients.
    fn disconnect(&mut self, now: LocalTime, client: ClientId) -> Vec<Delivery>;

    /// Drops a client's connection without notice. By default, the service detects this immediately.
    fn partition(&mut self, now: LocalTime, client: ClientId) -> Vec<Delivery> {
        self.disconnect(now, client)
    }

    /// Returns the next deadline that is not a record expiry, such as a lock wait timeout.
    fn next_deadline(&self, _clock: &LocalClock, _now: Time) -> Option<Time> {
        None
    }

    /// Returns the expiries that may not appear in any record yet, such as that of a lease with no keys attached.
    fn hidden_expiries(&self, _clock: &LocalClock, _now: Time) -> Vec<Time> {
        Vec::new()
    }

    /// Processes all expiries and deadlines up to `now`. Returns the messages for waiting clients.
    fn expire(&mut self, now: LocalTime) -> Vec<Delivery>;

    /// Makes the service unavailable after a crash or the loss of its leader. All connections are reset.
    fn stop(&mut self, now: LocalTime);

    /// Makes the service available again after a restart or leader election, with or without its data.
    fn restart(&mut self, now: LocalTime, data_kept: bool);

    /// Returns the service's records at global time `now`, given its `clock`.
    fn records(&self, clock: &LocalClock, now: Time) -> Records;

    /// Hashes all state that can affect future replies. Times must be relative to `now`; ids and revisions that clients
    /// can see must be hashed unchanged.
    fn hash_state<H: Hasher>(&self, now: LocalTime, hasher: &mut H);
}

/// The result of one command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Execution {
    /// The result for the caller.
    pub outcome: CommandOutcome,
    /// The resulting messages for other clients, in order.
    pub deliveries: Vec<Delivery>,
}

/// The result of a command for its caller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommandOutcome {
    /// A reply.
    Reply(Reply),
    /// The command blocks until a [`Delivery`] completes it or it times out.
    Blocked {
        /// The timeout, or `None` to wait forever.
        timeout: Option<Span>,
    },
}

/// An asynchronous message from a server to a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delivery {
    /// The recipient.
    pub client: ClientId,
    /// The message.
    pub message: Reply,
    /// Whether this is the reply to a blocked command, such as a watch, rather than a pub/sub message.
    pub is_reply: bool,
}

impl Execution {
    /// Returns the reply, or `None` if the command is blocked.
    pub fn reply(&self) -> Option<&Reply> {
        match &self.outcome {
            CommandOutcome::Reply(reply) => Some(reply),
            CommandOutcome::Blocked { .. } => None,
        }
    }
}

impl From<Reply> for Execution {
    fn from(reply: Reply) -> Execution {
        Execution { outcome: CommandOutcome::Reply(reply), deliveries: Vec::new() }
    }
}
