//! The database that stores the data of a run whose lock is on another server.

use locklab_core::servers::Service as _;
use locklab_core::servers::database::{Database, DatabaseConfig, Engine};
use locklab_core::simulator::{DatabaseAction, Executed};
use locklab_core::time::{LocalClock, Span, Time};

use crate::clock::source::Clock;
use crate::error::LiveError;
use crate::postgres::install::find_bin_dir;
use crate::postgres::separate::SeparatePostgres;
use crate::supervisor::Supervisor;

/// The shortest `deadlock_timeout` that PostgreSQL accepts.
const MIN_DEADLOCK_TIMEOUT: Span = Span::from_millis(1);

/// A database beside the lock's servers.
#[derive(Debug)]
pub enum SeparateDatabase {
    Postgres(Box<SeparatePostgres>),
    /// The simulator's model. MySQL always gets it, because PostgreSQL has another isolation level.
    Simulated(Box<Database>),
}

impl SeparateDatabase {
    /// Starts the database. One that `is_optional` is simulated if it is not installed.
    pub fn start(
        mut config: DatabaseConfig,
        clock: Clock,
        client_count: usize,
        is_optional: bool,
        supervisor: &mut Supervisor,
    ) -> Result<SeparateDatabase, LiveError> {
        if let Clock::Wall { scale } = clock {
            config.deadlock_timeout =
                Span(config.deadlock_timeout.0 / u64::from(scale.max(1))).max(MIN_DEADLOCK_TIMEOUT);
        }
        Ok(match config.engine {
            Engine::Postgres if !is_optional || find_bin_dir().is_ok() => {
                SeparateDatabase::Postgres(Box::new(SeparatePostgres::start(config, clock, client_count, supervisor)?))
            }
            Engine::Postgres | Engine::Mysql => SeparateDatabase::Simulated(Box::new(Database::new(config))),
        })
    }

    /// Applies an action, and collects the replies to the statements that are no longer blocked.
    pub fn drive(&mut self, now: Time, action: DatabaseAction<'_>) -> Result<Executed, LiveError> {
        match self {
            SeparateDatabase::Postgres(server) => server.drive(now, action),
            SeparateDatabase::Simulated(model) => Ok(action.simulate(model, now)),
        }
    }

    /// Returns when the database next needs a [`DatabaseAction::FireTimers`].
    pub fn deadline(&self, now: Time) -> Option<Time> {
        match self {
            SeparateDatabase::Postgres(server) => server.deadline(now),
            SeparateDatabase::Simulated(model) => model.next_deadline(&LocalClock::default(), now),
        }
    }
}
