//! The PostgreSQL server that stores the data of a run whose lock is on another server.

use locklab_core::servers::database::DatabaseConfig;
use locklab_core::simulator::{DatabaseAction, Executed, ServerResponse};
use locklab_core::time::Time;

use super::deadlock::{DeadlockTimers, SERVER_TIMEOUT};
use super::{LivePostgres, PartitionedConnection};
use crate::clock::adjustable_clock;
use crate::clock::source::Clock;
use crate::error::LiveError;
use crate::service::{LiveService, server_response};
use crate::supervisor::Supervisor;

/// A database beside the lock's servers. Its timers are the check for a deadlock, the end of a sleep and keep-alive.
#[derive(Debug)]
pub struct SeparatePostgres {
    postgres: LivePostgres,
    /// `None` on the wall clock, where the server's own timers run.
    virtual_timers: Option<DeadlockTimers>,
    /// The connections that were cut, each with the time at which the server notices.
    partitioned: Vec<(Time, PartitionedConnection)>,
}

impl SeparatePostgres {
    pub fn start(
        config: DatabaseConfig,
        clock: Clock,
        client_count: usize,
        supervisor: &mut Supervisor,
    ) -> Result<SeparatePostgres, LiveError> {
        let dir = supervisor.create_temp_dir()?;
        let timeout = config.deadlock_timeout;
        let (deadlock_timeout, server_clock, virtual_timers) = match clock {
            Clock::Virtual => (SERVER_TIMEOUT, Some(adjustable_clock(&dir)?), Some(DeadlockTimers::new(timeout))),
            Clock::Wall { .. } => (timeout, None, None),
        };
        let config = DatabaseConfig { deadlock_timeout, ..config };
        let postgres = LivePostgres::start(&dir, config, server_clock, client_count)?;
        supervisor.register_processes(postgres.process_ids())?;
        Ok(SeparatePostgres { postgres, virtual_timers, partitioned: Vec::new() })
    }

    /// Returns the server's name and version.
    pub fn name(&self) -> String {
        self.postgres.name()
    }

    /// Applies an action, and collects the replies to the statements that are no longer blocked.
    pub fn drive(&mut self, now: Time, action: DatabaseAction<'_>) -> Result<Executed, LiveError> {
        let SeparatePostgres { postgres, virtual_timers, partitioned } = self;
        let mut response = ServerResponse::default();
        if let Some(timers) = virtual_timers {
            timers.fire(postgres, now)?;
        }
        match action {
            DatabaseAction::Execute(client, command) => {
                response = server_response(postgres.execute(now, client, command)?);
            }
            DatabaseAction::Disconnect(client) => postgres.disconnect(client)?,
            DatabaseAction::Partition(client) => {
                let noticed = now + postgres.settings.keep_alive;
                partitioned.extend(postgres.abandon(client)?.map(|connection| (noticed, connection)));
            }
            DatabaseAction::FireTimers => {
                let closed = partitioned.extract_if(.., |(noticed, _)| *noticed <= now).filter_map(|(_, it)| it.pid);
                Vec::from_iter(closed).into_iter().try_for_each(|pid| postgres.await_exit(pid))?;
                postgres.end_sleeps(now)?;
                postgres.poll_sessions()?;
            }
        }
        if let Some(timers) = virtual_timers {
            timers.track_waits(postgres, now)?;
        }
        Ok(Executed { response, deliveries: postgres.deliveries()?, ..Executed::default() })
    }

    /// Returns when the database next needs a [`DatabaseAction::FireTimers`].
    pub fn deadline(&self, now: Time) -> Option<Time> {
        let own = match &self.virtual_timers {
            Some(timers) => timers.next_check().into_iter().chain(self.postgres.next_end_of_sleep()).min(),
            None => self.postgres.next_poll(now),
        };
        self.partitioned.iter().map(|(noticed, _)| *noticed).chain(own).min()
    }
}
