//! The state and behavior that all live backends share.

use std::sync::Arc;
use std::time::Instant;

use locklab_core::application::{WorkerInput, WorkerOutput};
use locklab_core::simulator::{DatabaseAction, Executed, Plan};
use locklab_core::time::{EPOCH, LocalTime, Span, Time};
use locklab_core::wire::ClientId;
use rustix::process::Signal;

use super::database::SeparateDatabase;
use crate::adapter::AdapterGroup;
use crate::client::WorkerGroup;
use crate::clock::source::ClockSource;
use crate::error::LiveError;
use crate::proxy::Proxy;
use crate::supervisor::Supervisor;

/// The client processes of a run.
#[derive(Debug)]
pub enum Clients {
    /// Each runs one of Locklab's locks.
    Workers(WorkerGroup),
    /// Each runs the user's program.
    Adapters(AdapterGroup),
}

/// The clients, separate database, clock and cleanup supervisor of a run.
#[derive(Debug)]
pub struct LiveContext {
    plan: Arc<Plan>,
    pub clients: Clients,
    /// One proxy per client.
    pub proxies: Vec<Proxy>,
    /// Present if the data is in a database that is not the lock's server.
    pub database: Option<SeparateDatabase>,
    /// How far an external Redis's clock is ahead of this machine's, in microseconds.
    pub server_clock_offset: i64,
    /// How much later than it happens the world sees an event on an external Redis: half the longest round trip.
    pub server_delay: Span,
    pub clock: ClockSource,
    pub supervisor: Supervisor,
}

impl LiveContext {
    pub fn new(
        plan: Arc<Plan>,
        clients: Clients,
        proxies: Vec<Proxy>,
        database: Option<SeparateDatabase>,
        clock: ClockSource,
        supervisor: Supervisor,
    ) -> LiveContext {
        LiveContext {
            plan,
            clients,
            proxies,
            database,
            server_clock_offset: 0,
            server_delay: Span::ZERO,
            clock,
            supervisor,
        }
    }

    /// Returns the Unix time at time zero of the run by the servers' clock, in microseconds.
    pub fn epoch(&self) -> i64 {
        self.clock.epoch() + self.server_clock_offset
    }

    pub fn proxy(&mut self, client: ClientId) -> &mut Proxy {
        let index = self.proxy_index(client);
        &mut self.proxies[index]
    }

    /// The threads of a program share their connections, so they all use the proxy of the first thread.
    fn proxy_index(&self, client: ClientId) -> usize {
        match &self.clients {
            Clients::Workers(_) => usize::from(client.0),
            Clients::Adapters(adapters) => adapters.process_index(client),
        }
    }

    /// Starts or restarts a client's process, unless it was started in advance. `incarnation` counts the client's
    /// starts from 1, and `holds` is the number of critical sections that it entered before this start.
    pub fn spawn(&mut self, client: ClientId, incarnation: u32, holds: u32) -> Result<(), LiveError> {
        let index = self.proxy_index(client);
        let (proxy, supervisor) = (&self.proxies[index], &mut self.supervisor);
        match &mut self.clients {
            Clients::Workers(workers) => workers.start(client, incarnation, holds, proxy, supervisor),
            Clients::Adapters(adapters) => adapters.start(index, holds, proxy, supervisor),
        }
    }

    /// Kills a client process and closes its connections.
    pub fn kill(&mut self, client: ClientId) {
        match &mut self.clients {
            Clients::Workers(workers) => workers.kill(client),
            Clients::Adapters(adapters) => adapters.kill(client),
        }
        self.proxy(client).close_all_downstream();
    }

    /// Pauses or resumes a client process.
    pub fn set_paused(&mut self, client: ClientId, paused: bool) -> Result<(), LiveError> {
        let signal = if paused { Signal::STOP } else { Signal::CONT };
        match &mut self.clients {
            Clients::Workers(workers) => workers.client(client)?.signal(signal)?,
            Clients::Adapters(adapters) => adapters.client(client)?.process.signal(signal),
        }
        Ok(())
    }

    /// Passes an optional input to a client and returns its next output.
    pub fn drive(
        &mut self,
        client: ClientId,
        now: LocalTime,
        input: Option<WorkerInput>,
    ) -> Result<WorkerOutput, LiveError> {
        // If the lock sends timestamps to Redis, shift the client's clock so that it agrees with the server's.
        // A simulated clock starts at `EPOCH`, and the server's at `self.epoch()`.
        let sends_timestamps = self.plan.topology.is_redis() && self.plan.lock.reads_clock();
        let shift = if sends_timestamps { self.epoch() - EPOCH } else { 0 };
        let index = self.proxy_index(client);
        let proxy = &mut self.proxies[index];
        match &mut self.clients {
            Clients::Workers(workers) => {
                let start = Instant::now();
                let output = workers.client(client)?.drive(proxy, LocalTime { wall: now.wall + shift, ..now }, input);
                self.clock.record_stall(start.elapsed());
                output
            }
            Clients::Adapters(adapters) => Ok(adapters.client(client)?.drive(client, proxy, now, input)),
        }
    }

    /// Passes an event to the separate database.
    pub fn drive_database(&mut self, now: Time, action: DatabaseAction<'_>) -> Result<Executed, LiveError> {
        self.database.as_mut().expect("the plan has a separate database").drive(self.clock.now(now), action)
    }

    /// Returns when the next timer of the separate database is due.
    pub fn database_deadline(&self, now: Time) -> Option<Time> {
        self.database.as_ref()?.deadline(self.clock.now(now))
    }
}

/// Implements the backend methods for clients and the separate database by forwarding them to `self.context`.
macro_rules! delegate_to_context {
    () => {
        fn epoch(&self) -> i64 {
            self.context.epoch() - self.context.server_delay.0.cast_signed()
        }

        fn note_due(&mut self, due: Time) {
            self.context.clock.note_due(due)
        }

        fn spawn(&mut self, client: ClientId, incarnation: u32, holds: u32) -> Result<(), LiveError> {
            self.context.spawn(client, incarnation, holds)
        }

        fn kill(&mut self, client: ClientId) -> Result<(), LiveError> {
            self.context.kill(client);
            Ok(())
        }

        fn set_paused(&mut self, client: ClientId, paused: bool) -> Result<(), LiveError> {
            self.context.set_paused(client, paused)
        }

        fn drive(
            &mut self,
            client: ClientId,
            now: LocalTime,
            input: Option<WorkerInput>,
        ) -> Result<WorkerOutput, LiveError> {
            self.context.drive(client, now, input)
        }

        fn drive_database(&mut self, now: Time, action: DatabaseAction<'_>) -> Result<Executed, LiveError> {
            self.context.drive_database(now, action)
        }

        fn database_deadline(&mut self, now: Time) -> Option<Time> {
            self.context.database_deadline(now)
        }
    };
}
pub(super) use delegate_to_context;
