//! Compares the database model with PostgreSQL: replies, blocking and wake-up order.

mod cases;

use std::collections::BTreeMap;
use std::time::Duration;

use locklab_core::servers::database::{Database, DatabaseConfig};
use locklab_core::servers::{CommandOutcome, Delivery, Service};
use locklab_core::time::{LocalClock, LocalTime, Span, Time};
use locklab_core::wire::{ClientId, Command, Reply};
use tempfile::TempDir;

use self::cases::{CASES, SETUP, random_case, sorted};
use crate::postgres::connection::PostgresConnection;
use crate::postgres::server::PostgresServer;

/// Shorter than the default, to keep the tests fast.
const DEADLOCK_TIMEOUT: Duration = Duration::from_millis(150);
/// A statement counts as blocked if it has no reply for this long.
const BLOCKED_THRESHOLD: Duration = Duration::from_millis(15);
const REPLY_TIMEOUT: Duration = Duration::from_secs(10);
/// The number of seeds to try, unless `LOCKLAB_DATABASE_CASES` is set. Seed 249 is the first that fails: it depends on
/// physical row order, which is not modelled (see `docs/model.md`).
const RANDOM_CASES: u64 = 64;
const STATEMENTS_PER_CASE: usize = 40;
/// The number of clients in a random case. If all are blocked, only a timer can make progress.
const RANDOM_CASE_CLIENTS: usize = 3;

#[test]
#[ignore = "needs PostgreSQL; run by cargo xtask test --all"]
fn locking_cases_match_postgresql() {
    let server = TestPostgres::start();
    for case in CASES {
        Harness::new(&server).run(case).unwrap_or_else(|difference| panic!("{case}\n\n{difference}"));
    }
}

#[test]
#[ignore = "needs PostgreSQL; run by cargo xtask test --all"]
fn random_statements_match_postgresql() {
    let server = TestPostgres::start();
    let count = std::env::var("LOCKLAB_DATABASE_CASES").ok().and_then(|text| text.parse().ok());
    for seed in 0..count.unwrap_or(RANDOM_CASES) {
        let case = random_case(seed, STATEMENTS_PER_CASE);
        Harness::new(&server).run(&case).unwrap_or_else(|difference| panic!("seed {seed}: {difference}"));
    }
}

/// A PostgreSQL server with an empty database. Stopped on drop.
struct TestPostgres {
    server: PostgresServer,
    _dir: TempDir,
}

impl TestPostgres {
    /// Starts a server that trusts all loopback connections.
    fn start() -> TestPostgres {
        let dir = tempfile::tempdir().unwrap();
        let settings =
            DatabaseConfig { deadlock_timeout: Span(DEADLOCK_TIMEOUT.as_micros() as u64), ..DatabaseConfig::default() };
        TestPostgres { server: PostgresServer::start(dir.path(), settings, None).unwrap(), _dir: dir }
    }

    /// Connects as the superuser.
    fn connect(&self) -> PostgresConnection {
        PostgresConnection::open(self.server.endpoint()).unwrap()
    }
}

impl Drop for TestPostgres {
    fn drop(&mut self) {
        self.server.crash();
    }
}

/// Runs each statement on both the model and the server.
struct Harness<'a> {
    server: &'a TestPostgres,
    model: Database,
    connections: BTreeMap<ClientId, PostgresConnection>,
    /// The statement of each blocked client.
    blocked: BTreeMap<ClientId, String>,
    /// Whether the server's next step is nondeterministic, which ends the comparison.
    is_racy: bool,
    /// The model's time in microseconds.
    now: i64,
    transcript: Vec<String>,
}

impl<'a> Harness<'a> {
    fn new(server: &'a TestPostgres) -> Harness<'a> {
        let mut harness = Harness {
            server,
            model: Database::new(DatabaseConfig {
                deadlock_timeout: Span(DEADLOCK_TIMEOUT.as_micros() as u64),
                ..DatabaseConfig::default()
            }),
            connections: BTreeMap::new(),
            blocked: BTreeMap::new(),
            is_racy: false,
            now: 0,
            transcript: Vec::new(),
        };
        let mut operator = server.connect();
        let drop_tables = ["DROP TABLE IF EXISTS stock", "DROP TABLE IF EXISTS locks"];
        for statement in drop_tables.into_iter().chain(SETUP) {
            operator.send(statement).unwrap();
            let reply = operator.receive(REPLY_TIMEOUT).unwrap().expect("no timeout");
            assert!(reply.error_code().is_none(), "{statement}: {reply}");
        }
        for statement in SETUP {
            let reply = harness.model.execute(harness.clock(), None, &Command::sql(statement)).reply().cloned();
            assert!(reply.is_some_and(|reply| reply.error_code().is_none()), "{statement}");
        }
        harness
    }

    fn clock(&self) -> LocalTime {
        LocalClock::default().read(Time(self.now as u64))
    }

    /// Runs a script whose lines are `A: statement`, `A!` (client A disconnects) or `...` (wait for all timers).
    fn run(&mut self, case: &str) -> Result<(), String> {
        for line in case.lines().map(str::trim).filter(|line| !line.is_empty()) {
            let client = ClientId(u16::from(line.as_bytes()[0].wrapping_sub(b'A')));
            if line == "..." {
                self.fire_timers()?;
            } else if line.ends_with('!') {
                self.disconnect(client)?;
            } else if !self.blocked.contains_key(&client) {
                // A blocked session cannot send statements.
                self.execute(client, line)?;
            }
            if self.is_racy {
                return Ok(());
            }
        }
        Ok(())
    }

    fn execute(&mut self, client: ClientId, line: &str) -> Result<(), String> {
        self.transcript.push(line.to_owned());
        // Advance the clock so that deadlock checks run in arrival order.
        self.now += 1;
        let statement = &line["A: ".len()..];
        let execution = self.model.execute(self.clock(), Some(client), &Command::sql(statement));
        let server = self.server;
        let connection = self.connections.entry(client).or_insert_with(|| server.connect());
        connection.send(statement).map_err(|error| error.to_string())?;
        match execution.outcome {
            CommandOutcome::Reply(reply) => self.expect_reply(client, &reply)?,
            CommandOutcome::Blocked { .. } => {
                if let Some(reply) = connection.receive(BLOCKED_THRESHOLD).map_err(|error| error.to_string())? {
                    return Err(self.mismatch(&format!("the model blocks, but PostgreSQL replies {reply}")));
                }
                self.blocked.insert(client, statement.to_owned());
            }
        }
        self.deliver(execution.deliveries)?;
        if self.blocked.len() == RANDOM_CASE_CLIENTS { self.fire_timers() } else { Ok(()) }
    }

    /// Advances time until all timers have fired.
    fn fire_timers(&mut self) -> Result<(), String> {
        while let Some(due) = self.model.next_deadline(&LocalClock::default(), Time(self.now as u64)) {
            self.now = self.now.max(due.0 as i64);
            let deliveries = self.model.expire(self.clock());
            self.deliver(deliveries)?;
        }
        // Wait for the server's timers that produce no reply.
        std::thread::sleep(2 * DEADLOCK_TIMEOUT);
        Ok(())
    }

    fn disconnect(&mut self, client: ClientId) -> Result<(), String> {
        self.transcript.push(format!("{client:?} disconnects"));
        let deliveries = self.model.disconnect(self.clock(), client);
        drop(self.connections.remove(&client));
        self.blocked.remove(&client);
        // The server needs a moment to notice.
        std::thread::sleep(BLOCKED_THRESHOLD);
        self.deliver(deliveries)
    }

    /// Checks that the server sends the replies that the model has sent to unblocked clients. Ends the comparison
    /// instead if several clients are blocked and PostgreSQL could resume them in any order.
    fn deliver(&mut self, deliveries: Vec<Delivery>) -> Result<(), String> {
        let may_race = self.blocked.len() > 1 && self.blocked.values().any(|statement| can_race(statement));
        if may_race && !deliveries.is_empty() {
            self.is_racy = true;
            return Ok(());
        }
        for Delivery { client, message, .. } in deliveries {
            self.blocked.remove(&client);
            self.expect_reply(client, &message)?;
        }
        Ok(())
    }

    fn expect_reply(&mut self, client: ClientId, modelled: &Reply) -> Result<(), String> {
        let connection = self.connections.get_mut(&client).expect("the client is connected");
        let real = connection.receive(REPLY_TIMEOUT).map_err(|error| error.to_string())?;
        match real {
            // Compare only error codes, because messages can contain pids.
            Some(real) if real.error_code() == modelled.error_code() && real.error_code().is_some() => Ok(()),
            Some(real) if sorted(&real) == sorted(modelled) => Ok(()),
            Some(real) => Err(self.mismatch(&format!("PostgreSQL {real}\n  model      {modelled}"))),
            None => Err(self.mismatch(&format!("PostgreSQL blocks, but the model replies {modelled}"))),
        }
    }

    fn mismatch(&self, detail: &str) -> String {
        format!("{}\n  {detail}", self.transcript.join("\n"))
    }
}

/// Returns whether a statement can race with another once it is unblocked: it scans rows, or is an `INSERT`, for which
/// PostgreSQL wakes all waiters at once (see `docs/model.md`).
fn can_race(statement: &str) -> bool {
    statement.starts_with("INSERT") || !statement.contains("WHERE id = ")
}
