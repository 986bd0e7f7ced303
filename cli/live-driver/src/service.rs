//! The interface to servers other than Redis.
//!
//! These servers run on the wall clock. Clients send the commands of the simulator's model of the server, such as
//! `lease grant 10` or `BEGIN`, through the proxy. A *service* translates them to the server's protocol and translates
//! the replies back. It reports the server's keys, znodes or rows as *records*. The driver handles clients, faults, the
//! resource and time.
//!
//! # Adding a service
//!
//! 1. Implement [`LiveService`] in a new module. Return `LiveError::not_installed` if the binary is missing. Run it as
//!    a [`ServerProcess`](crate::process::server::ServerProcess) in the run's directory, on a
//!    [`free_port`](crate::process::ports::free_port). The driver cleans up both the process and the directory.
//! 2. Add it to `Servers` in `driver/servers.rs`, and to [`probe`](crate::probe()).

use std::fmt;

use locklab_core::servers::{CommandOutcome, Delivery};
use locklab_core::simulator::ServerResponse;
use locklab_core::time::{Span, Time};
use locklab_core::wire::{ClientId, Command, Records};

use crate::error::LiveError;

/// The polling interval while a lease or session still exists after its expiry time.
const EXPIRY_POLL_INTERVAL: Span = Span::from_millis(10);

/// A real server that behaves like one of the models.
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

    /// Runs a command that arrives at `now`. Returns once the server has replied or the command is known to be blocked.
    /// A blocked command has no timeout, because the server's own timers end it. `client` is `None` for a command
    /// that the scenario itself sends, during setup or on behalf of an operator.
    fn execute(&mut self, now: Time, client: Option<ClientId>, command: &Command) -> Result<CommandOutcome, LiveError>;

    /// Sets the server's clock offset in microseconds, if supported.
    fn set_clock_offset(&mut self, _offset: i64) {}

    /// Returns whether the command that just ran could have removed the record.
    fn may_remove(&self, command: &Command, key: &str) -> bool;

    /// Returns whether a disconnect can remove records.
    fn removes_records_on_disconnect(&self) -> bool {
        false
    }

    /// Returns the notifications and the replies to unblocked commands since the last call. Must wait for any that are
    /// known to be in flight.
    fn deliveries(&mut self) -> Result<Vec<Delivery>, LiveError>;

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

    /// Returns when to check for expired records next. While a record is overdue, that is shortly after `now`.
    fn next_poll(&self, now: Time) -> Option<Time>;

    /// Kills the server and drops all its connections.
    fn crash(&mut self);

    /// Restarts the server, with or without its data, and waits until it is ready. This takes no simulation time.
    fn restart(&mut self, data_kept: bool) -> Result<(), LiveError>;
}

/// Converts the result of [`LiveService::execute`] for the simulator.
pub fn server_response(outcome: CommandOutcome) -> ServerResponse {
    match outcome {
        CommandOutcome::Reply(reply) => ServerResponse::Reply(reply),
        CommandOutcome::Blocked { timeout } => ServerResponse::Blocked { timeout },
    }
}

/// Returns when to check for expired leases next, given the earliest time at which each can expire.
pub fn next_expiry_poll(expiries: impl Iterator<Item = Time>, now: Time) -> Option<Time> {
    expiries.map(|expiry| if expiry > now { expiry } else { now + EXPIRY_POLL_INTERVAL }).min()
}

/// Returns the expiry to report for a record that should be gone by `latest`. For an overdue record, it is two polling
/// intervals away, so that the next poll comes before the record counts as expired.
pub fn reported_expiry(latest: Time, now: Time) -> Time {
    latest.max(now + EXPIRY_POLL_INTERVAL + EXPIRY_POLL_INTERVAL)
}
