//! Compares the database model with PostgreSQL: replies, blocking and wake-up order.

use std::collections::BTreeMap;
use std::time::Duration;

use locklab_core::servers::database::{Database, Settings};
use locklab_core::servers::{Delivery, Outcome, Service};
use locklab_core::time::{LocalClock, LocalTime, Span, Time};
use locklab_core::wire::{ClientId, Command, Reply};

use super::sql_cases::{STORIES, TABLES, random_story, sorted};
use crate::postgres::connection::Connection;
use crate::testing::TestPostgres;

/// Shorter than the default, to keep the tests fast.
const DEADLOCK: Duration = Duration::from_millis(150);
/// A statement counts as blocked if it has no reply for this long.
const SILENCE: Duration = Duration::from_millis(15);
const PATIENCE: Duration = Duration::from_secs(10);
/// Override with `LOCKLAB_DATABASE_CASES`. Seeds 0 to 248 pass. Seed 249 depends on physical row order, which is not
/// modeled (see `docs/model.md`).
const STORIES_AT_RANDOM: u64 = 64;
const STATEMENTS: usize = 40;

#[test]
#[ignore = "needs PostgreSQL; run by cargo xtask test --all"]
fn locking_cases_match_postgresql() {
    let server = TestPostgres::start(DEADLOCK);
    for story in STORIES {
        Stage::new(&server).play(story).unwrap_or_else(|difference| panic!("{story}\n\n{difference}"));
    }
}

#[test]
#[ignore = "needs PostgreSQL; run by cargo xtask test --all"]
fn random_statements_match_postgresql() {
    let server = TestPostgres::start(DEADLOCK);
    let wanted = std::env::var("LOCKLAB_DATABASE_CASES").ok().and_then(|text| text.parse().ok());
    for seed in 0..wanted.unwrap_or(STORIES_AT_RANDOM) {
        let story = random_story(seed, STATEMENTS);
        Stage::new(&server).play(&story).unwrap_or_else(|difference| panic!("seed {seed}: {difference}"));
    }
}

/// Runs each statement on both the model and the server.
struct Stage<'a> {
    server: &'a TestPostgres,
    model: Database,
    connections: BTreeMap<ClientId, Connection>,
    /// The statement of each blocked client.
    waiting: BTreeMap<ClientId, String>,
    /// Whether the server's next step is nondeterministic, which ends the comparison.
    is_open: bool,
    now: i64,
    said: Vec<String>,
}

impl<'a> Stage<'a> {
    fn new(server: &'a TestPostgres) -> Stage<'a> {
        let mut stage = Stage {
            server,
            model: Database::new(Settings {
                deadlock_timeout: Span(DEADLOCK.as_micros() as u64),
                ..Settings::default()
            }),
            connections: BTreeMap::new(),
            waiting: BTreeMap::new(),
            is_open: false,
            now: 0,
            said: Vec::new(),
        };
        let mut operator = server.connect("postgres");
        let clean = ["DROP TABLE IF EXISTS stock", "DROP TABLE IF EXISTS locks"];
        for statement in clean.into_iter().chain(TABLES) {
            operator.send(statement).unwrap();
            let reply = operator.receive(PATIENCE).unwrap().expect("no timeout");
            assert!(reply.error_code().is_none(), "{statement}: {reply}");
        }
        for statement in TABLES {
            let reply = stage.model.execute(stage.clock(), None, &Command::sql(statement)).reply().cloned();
            assert!(reply.is_some_and(|reply| reply.error_code().is_none()), "{statement}");
        }
        stage
    }

    fn clock(&self) -> LocalTime {
        LocalTime { wall: self.now, monotonic: self.now }
    }

    fn play(&mut self, story: &str) -> Result<(), String> {
        for line in story.lines().map(str::trim).filter(|line| !line.is_empty()) {
            let client = ClientId(u16::from(line.as_bytes()[0].wrapping_sub(b'A')));
            if line == "..." {
                self.pass()?;
            } else if line.ends_with('!') {
                self.hang_up(client)?;
            } else if !self.waiting.contains_key(&client) {
                // A blocked session cannot send statements.
                self.localize(client, line)?;
            }
            if self.is_open {
                return Ok(());
            }
        }
        Ok(())
    }

    fn localize(&mut self, client: ClientId, line: &str) -> Result<(), String> {
        self.said.push(line.to_owned());
        // Advance the clock so that deadlock checks run in arrival order.
        self.now += 1;
        let statement = &line[3..];
        let execution = self.model.execute(self.clock(), Some(client), &Command::sql(statement));
        let server = self.server;
        let connection = self.connections.entry(client).or_insert_with(|| server.connect("postgres"));
        connection.send(statement).map_err(|error| error.to_string())?;
        match execution.outcome {
            Outcome::Reply(reply) => self.expect(client, &reply)?,
            Outcome::Blocked { .. } => {
                if let Some(reply) = connection.receive(SILENCE).map_err(|error| error.to_string())? {
                    return Err(self.differ(&format!("the model blocks, but PostgreSQL replies {reply}")));
                }
                self.waiting.insert(client, statement.to_owned());
            }
        }
        self.deliver(execution.deliveries)?;
        if self.waiting.len() == 3 { self.pass() } else { Ok(()) }
    }

    /// Advances time until all timers have fired.
    fn pass(&mut self) -> Result<(), String> {
        while let Some(due) = self.model.due(&LocalClock::default(), Time(self.now as u64)) {
            self.now = self.now.max(due.0 as i64);
            let deliveries = self.model.expire(self.clock());
            self.deliver(deliveries)?;
        }
        // Wait for the server's timers that produce no reply.
        std::thread::sleep(2 * DEADLOCK);
        Ok(())
    }

    fn hang_up(&mut self, client: ClientId) -> Result<(), String> {
        self.said.push(format!("{client:?} disconnects"));
        let deliveries = self.model.disconnect(self.clock(), client);
        drop(self.connections.remove(&client));
        self.waiting.remove(&client);
        // The server needs a moment to notice.
        std::thread::sleep(SILENCE);
        self.deliver(deliveries)
    }

    fn deliver(&mut self, deliveries: Vec<Delivery>) -> Result<(), String> {
        let races = self.waiting.len() > 1 && self.waiting.values().any(|statement| wants_more_than_a_row(statement));
        if races && !deliveries.is_empty() {
            self.is_open = true;
            return Ok(());
        }
        for Delivery { client, message, .. } in deliveries {
            self.waiting.remove(&client);
            self.expect(client, &message)?;
        }
        Ok(())
    }

    fn expect(&mut self, client: ClientId, modelled: &Reply) -> Result<(), String> {
        let connection = self.connections.get_mut(&client).expect("the client is connected");
        let real = connection.receive(PATIENCE).map_err(|error| error.to_string())?;
        match real {
            // Compare only error codes, because messages can contain pids.
            Some(real) if real.error_code() == modelled.error_code() && real.error_code().is_some() => Ok(()),
            Some(real) if sorted(&real) == sorted(modelled) => Ok(()),
            Some(real) => Err(self.differ(&format!("PostgreSQL {real}\n  model      {modelled}"))),
            None => Err(self.differ(&format!("PostgreSQL blocks, but the model replies {modelled}"))),
        }
    }

    fn differ(&self, how: &str) -> String {
        format!("{}\n  {how}", self.said.join("\n"))
    }
}

/// Returns whether a woken statement can race with another: it scans several rows, or it is an `INSERT`, for which
/// PostgreSQL wakes all waiters at once (see `docs/model.md`).
fn wants_more_than_a_row(statement: &str) -> bool {
    statement.starts_with("INSERT") || !statement.contains("WHERE id = ")
}
//@ DEADLOCK DEADLOCK_TIMEOUT, SILENCE BLOCKED_THRESHOLD, PATIENCE REPLY_TIMEOUT, STORIES_AT_RANDOM RANDOM_CASES, story case, Stage Harness, stage harness, play run, wanted count, is_open is_racy, said transcript, pass fire_timers, hang_up disconnect, localize execute, differ mismatch, how detail, wants_more_than_a_row can_race, expect expect_reply
