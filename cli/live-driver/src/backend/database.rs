//! The database that stores the data of a run whose lock is on another server.

use locklab_core::servers::Service as _;
use locklab_core::servers::database::{Database, DatabaseConfig, Engine};
use locklab_core::simulator::{DatabaseAction, Executed};
use locklab_core::time::{LocalClock, Span, Time};

use crate::clock::source::Clock;
use crate::error::LiveError;
use crate::postgres::separate::SeparatePostgres;
use crate::supervisor::Supervisor;

/// The shortest `deadlock_timeout` that PostgreSQL accepts.
const MIN_DEADLOCK_TIMEOUT: Span = Span::from_millis(1);

/// A database beside the lock's servers.
#[derive(Debug)]
pub enum SeparateDatabase {
    Postgres(Box<SeparatePostgres>),
    /// PostgreSQL has another isolation level, so it cannot stand in for MySQL. The simulator's model does.
    SimulatedMysql(Box<Database>),
}

impl SeparateDatabase {
    pub fn start(
        mut config: DatabaseConfig,
        clock: Clock,
        client_count: usize,
        supervisor: &mut Supervisor,
    ) -> Result<SeparateDatabase, LiveError> {
        if let Clock::Wall { scale } = clock {
            config.deadlock_timeout =
                Span(config.deadlock_timeout.0 / u64::from(scale.max(1))).max(MIN_DEADLOCK_TIMEOUT);
        }
        Ok(match config.engine {
            Engine::Postgres => {
                SeparateDatabase::Postgres(Box::new(SeparatePostgres::start(config, clock, client_count, supervisor)?))
            }
            Engine::Mysql => SeparateDatabase::SimulatedMysql(Box::new(Database::new(config))),
        })
    }

    /// Applies an action, and collects the replies to the statements that are no longer blocked.
    pub fn drive(&mut self, now: Time, action: DatabaseAction<'_>) -> Result<Executed, LiveError> {
        match self {
            SeparateDatabase::Postgres(server) => server.drive(now, action),
            SeparateDatabase::SimulatedMysql(model) => Ok(action.simulate(model, now)),
        }
    }

    /// Returns when the database next needs a [`DatabaseAction::FireTimers`].
    pub fn deadline(&self, now: Time) -> Option<Time> {
        match self {
            SeparateDatabase::Postgres(server) => server.deadline(now),
            SeparateDatabase::SimulatedMysql(model) => model.next_deadline(&LocalClock::default(), now),
        }
    }
}
