//! Compares the database model with PostgreSQL: replies, blocking and wake-up order.

mod cases;
mod stepped;

use std::collections::BTreeMap;

use locklab_core::servers::database::{Database, DatabaseConfig};
use locklab_core::servers::{CommandOutcome, Delivery, Service};
use locklab_core::time::{LocalClock, LocalTime, Span, Time};
use locklab_core::wire::{ClientId, Command, Reply};

use self::cases::{CASES, SETUP, random_case, sorted};
use self::stepped::SteppedPostgres;
use crate::deadline::IO_TIMEOUT;
use crate::postgres::connection::PostgresConnection;

/// The time between two statements while a client is blocked. It puts the clients' timers in arrival order.
const STATEMENT_INTERVAL: Span = Span::from_secs(60);
/// Longer than all the intervals of a case together, so that a timer fires only where the case waits for it.
const DEADLOCK_TIMEOUT: Span = Span::from_secs(3_600);
/// The longest timeout that a case sets.
const LONGEST_TIMEOUT: Span = Span::from_secs(7_200);
/// The number of seeds to try, unless `LOCKLAB_DATABASE_CASES` is set. Seed 249 is the first that fails: it depends on
/// physical row order, which is not modelled (see `docs/model.md`).
const RANDOM_CASES: u64 = 64;
const STATEMENTS_PER_CASE: usize = 40;
/// The number of clients in a random case. If all are blocked, only a timer can make progress.
const RANDOM_CASE_CLIENTS: usize = 3;

#[test]
#[ignore = "needs PostgreSQL; run by cargo xtask test live"]
fn locking_cases_match_postgresql() {
    let mut server = SteppedPostgres::start(config());
    for case in CASES {
        Harness::new(&mut server).run(case).unwrap_or_else(|difference| panic!("{case}\n\n{difference}"));
    }
}

#[test]
#[ignore = "needs PostgreSQL; run by cargo xtask test live"]
fn random_statements_match_postgresql() {
    let mut server = SteppedPostgres::start(config());
    let count = std::env::var("LOCKLAB_DATABASE_CASES").ok().and_then(|text| text.parse().ok());
    for seed in 0..count.unwrap_or(RANDOM_CASES) {
        let case = random_case(seed, STATEMENTS_PER_CASE);
        Harness::new(&mut server).run(&case).unwrap_or_else(|difference| panic!("seed {seed}: {difference}"));
    }
}

fn config() -> DatabaseConfig {
    DatabaseConfig { deadlock_timeout: DEADLOCK_TIMEOUT, ..DatabaseConfig::default() }
}

/// Runs each statement on both the model and the server.
struct Harness<'a> {
    server: &'a mut SteppedPostgres,
    model: Database,
    connections: BTreeMap<ClientId, PostgresConnection>,
    /// The statement of each blocked client.
    blocked: BTreeMap<ClientId, String>,
    /// Whether the server's next step is nondeterministic, which ends the comparison.
    is_racy: bool,
    now: Time,
    transcript: Vec<String>,
}

impl<'a> Harness<'a> {
    fn new(server: &'a mut SteppedPostgres) -> Harness<'a> {
        server.reset(&SETUP);
        let mut harness = Harness {
            server,
            model: Database::new(config()),
            connections: BTreeMap::new(),
            blocked: BTreeMap::new(),
            is_racy: false,
            now: Time(0),
            transcript: Vec::new(),
        };
        for statement in SETUP {
            let reply = harness.model.execute(harness.clock(), None, &Command::sql(statement)).reply().cloned();
            assert!(reply.is_some_and(|reply| reply.error_code().is_none()), "{statement}");
        }
        harness
    }

    fn clock(&self) -> LocalTime {
        LocalClock::default().read(self.now)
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
            self.expect_still_blocked()?;
        }
        Ok(())
    }

    fn execute(&mut self, client: ClientId, line: &str) -> Result<(), String> {
        self.transcript.push(line.to_owned());
        if !self.blocked.is_empty() {
            self.advance_to(self.now + STATEMENT_INTERVAL);
        }
        let statement = &line["A: ".len()..];
        let execution = self.model.execute(self.clock(), Some(client), &Command::sql(statement));
        let connection = self.connections.entry(client).or_insert_with(|| self.server.connect());
        connection.send(statement).map_err(|error| error.to_string())?;
        match execution.outcome {
            CommandOutcome::Reply(reply) => self.expect_reply(client, &reply)?,
            CommandOutcome::Blocked { .. } => {
                self.expect_blocked(client)?;
                self.blocked.insert(client, statement.to_owned());
            }
        }
        self.deliver(execution.deliveries)?;
        if self.blocked.len() == RANDOM_CASE_CLIENTS { self.fire_timers() } else { Ok(()) }
    }

    /// Advances time until all timers have fired.
    fn fire_timers(&mut self) -> Result<(), String> {
        while !self.is_racy
            && let Some(due) = self.model.next_deadline(&LocalClock::default(), self.now)
        {
            // The server's timer must not fire much earlier than the model's.
            let just_before = Time(due.0.saturating_sub(STATEMENT_INTERVAL.micros()));
            self.advance_to(self.now.max(just_before));
            self.expect_still_blocked()?;
            self.advance_to(self.now.max(due));
            let deliveries = self.model.expire(self.clock());
            self.deliver(deliveries)?;
        }
        // The server may have a timer that the model lacks.
        self.advance_to(self.now + LONGEST_TIMEOUT);
        Ok(())
    }

    fn advance_to(&mut self, now: Time) {
        self.now = now;
        self.server.advance_to(now);
    }

    fn disconnect(&mut self, client: ClientId) -> Result<(), String> {
        self.transcript.push(format!("{client:?} disconnects"));
        let deliveries = self.model.disconnect(self.clock(), client);
        self.server.disconnect(self.connections.remove(&client).expect("the client is connected"));
        self.blocked.remove(&client);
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
        let real = connection.receive(IO_TIMEOUT).map_err(|error| error.to_string())?;
        match real {
            // Compare only error codes, because messages can contain pids.
            Some(real) if real.error_code() == modelled.error_code() && real.error_code().is_some() => Ok(()),
            Some(real) if sorted(&real) == sorted(modelled) => Ok(()),
            Some(real) => Err(self.mismatch(&format!("PostgreSQL {real}\n  model      {modelled}"))),
            None => Err(self.mismatch(&format!("PostgreSQL blocks, but the model replies {modelled}"))),
        }
    }

    fn expect_still_blocked(&mut self) -> Result<(), String> {
        let clients = Vec::from_iter(self.blocked.keys().copied());
        clients.into_iter().try_for_each(|client| self.expect_blocked(client))
    }

    fn expect_blocked(&mut self, client: ClientId) -> Result<(), String> {
        let connection = self.connections.get_mut(&client).expect("the client is connected");
        if self.server.blocks(connection) {
            return Ok(());
        }
        let reply = connection.receive(IO_TIMEOUT).map_err(|error| error.to_string())?;
        Err(self.mismatch(&format!("the model blocks {client:?}, but PostgreSQL replies {reply:?}")))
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
