//! Live runs against a local or external PostgreSQL server.
//!
//! Each client has its own connection, and the driver has another for observing rows and locks. The driver detects
//! blocked statements through `pg_locks`. This is free of races, because a backend grants a released lock to the next
//! waiter before it sends its own reply.

pub mod allow_list;
pub mod connection;
pub mod endpoint;
pub mod install;
mod observer;
pub mod pooler;
pub mod schema;
pub mod server;
mod session;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::servers::database::sql::{Advisory, AdvisoryKey, Statement};
use locklab_core::servers::database::{Access, Settings};
use locklab_core::servers::{Delivery, Outcome};
use locklab_core::time::{Span, Time};
use locklab_core::wire::{ClientId, Command, Records, Reply};

use self::allow_list::Admission;
use self::connection::Connection;
use self::endpoint::Login;
use self::observer::{Looker, Sessions};
use self::pooler::Pooler;
use self::schema::Schema;
use self::server::OwnServer;
use self::session::Session;
use crate::clock::shim::ServerClock;
use crate::deadline::PATIENCE;
use crate::driver::service::RealService;
use crate::error::LiveError;
use crate::sql::text_of;

/// The time to wait for a reply before checking whether the statement is blocked.
const SOON: Duration = Duration::from_millis(2);
/// The polling interval while a server-side timer is due.
const AGAIN: Span = Span(3_000);

#[derive(Debug)]
enum Home {
    Own(OwnServer),
    Named(Schema, Admission),
}

/// A partitioned connection, kept open until the server's keepalive would detect the failure.
#[derive(Debug)]
struct Cut {
    until: Instant,
    _connection: Connection,
    /// The pid of its backend, if it has one.
    process: Option<u32>,
}

/// A PostgreSQL server with its clients' sessions.
#[derive(Debug)]
pub struct PostgreSql {
    home: Home,
    pooler: Option<Pooler>,
    settings: Settings,
    /// In microseconds.
    clock_error: i64,
    version: String,
    /// `None` while the server is down.
    observer: Option<Connection>,
    sessions: BTreeMap<Option<ClientId>, Session>,
    /// Opened in advance, so that connecting does not delay the run.
    spare: BTreeMap<Option<ClientId>, Connection>,
    clients: usize,
    cut: Vec<Cut>,
    /// Blocked backends whose client has disconnected. They exit once they are granted the lock.
    forsaken: BTreeSet<u32>,
    opened: u32,
    looker: Looker,
    deliveries: Vec<Delivery>,
}

impl PostgreSql {
    /// Starts a local server, and a pooler if the settings require one.
    pub fn start(
        dir: &Path,
        settings: Settings,
        clock: Option<ServerClock>,
        clients: usize,
    ) -> Result<PostgreSql, LiveError> {
        let server = OwnServer::start(dir, settings, clock)?;
        let pooler = match settings.access {
            Access::Direct => None,
            Access::Pooled { lifetime } => Some(Pooler::start(dir, server.login(), lifetime, clients)?),
        };
        PostgreSql::open(Home::Own(server), pooler, settings, clients)
    }

    /// Creates the run's schema on an external server. Advisory lock names must start with `prefix`.
    pub fn within(schema: Schema, prefix: &str, settings: Settings, clients: usize) -> Result<PostgreSql, LiveError> {
        schema.create()?;
        PostgreSql::open(Home::Named(schema, Admission::new(prefix)), None, settings, clients)
    }

    fn open(home: Home, pooler: Option<Pooler>, settings: Settings, clients: usize) -> Result<PostgreSql, LiveError> {
        let mut server = PostgreSql {
            home,
            pooler,
            settings,
            clock_error: 0,
            version: String::new(),
            observer: None,
            sessions: BTreeMap::new(),
            spare: BTreeMap::new(),
            clients,
            cut: Vec::new(),
            forsaken: BTreeSet::new(),
            opened: 0,
            looker: Looker::default(),
            deliveries: Vec::new(),
        };
        server.connect()?;
        Ok(server)
    }

    /// Opens the driver's and the clients' connections, and reads the server's settings.
    fn connect(&mut self) -> Result<(), LiveError> {
        self.observer = Some(self.fresh(self.login())?);
        let clients = (0..self.clients).filter_map(|id| u16::try_from(id).ok()).map(|id| Some(ClientId(id)));
        let spare = clients.chain([None]).map(|client| Ok((client, self.of_client(client)?)));
        self.spare = spare.collect::<Result<_, LiveError>>()?;
        let mut shown = |setting: &str| -> Result<String, LiveError> {
            let rows = self.ask(&format!("SELECT setting FROM pg_settings WHERE name = '{setting}'"))?;
            Ok(rows.first().and_then(|row| row.first()).and_then(Reply::text).unwrap_or_default())
        };
        let (version, deadlock) = (shown("server_version")?, shown("deadlock_timeout")?);
        self.version = version.split(' ').next().unwrap_or_default().to_owned();
        // An external server may use a different value.
        self.settings.deadlock_timeout = deadlock.parse().map_or(self.settings.deadlock_timeout, Span::from_millis);
        // Warm the catalog caches before the clock starts.
        self.ask("SELECT hashtext('')")?;
        self.records(Time::START).map(drop)
    }

    /// Returns the endpoint of the server itself, bypassing any pooler.
    fn login(&self) -> &Login {
        match &self.home {
            Home::Own(server) => server.login(),
            Home::Named(schema, _) => schema.login(),
        }
    }

    /// Opens a connection for a client or operator, through the pooler if there is one.
    fn of_client(&self, client: Option<ClientId>) -> Result<Connection, LiveError> {
        match &self.pooler {
            Some(pooler) => self.fresh(&pooler.login(client)),
            None => self.fresh(self.login()),
        }
    }

    /// Opens a connection and runs a warm-up query, because a backend's first statement is slow.
    fn fresh(&self, login: &Login) -> Result<Connection, LiveError> {
        let greeting = match &self.home {
            Home::Own(_) => None,
            Home::Named(schema, _) => Some(schema.greeting()),
        };
        let mut connection = Connection::open(login)?;
        for first in greeting.as_deref().into_iter().chain(["SELECT count(*) FROM pg_locks"]) {
            connection.query(first, PATIENCE).map_err(unreachable())?;
        }
        Ok(connection)
    }

    /// Runs a query on the driver's connection.
    fn ask(&mut self, question: &str) -> Result<Vec<Vec<Reply>>, LiveError> {
        let observer = self.observer.as_mut().ok_or_else(|| LiveError::Internal("PostgreSQL is down".into()))?;
        observer.query(question, PATIENCE).map_err(unreachable())
    }

    /// Returns the backends that are waiting for a lock.
    fn waiting(&mut self) -> Result<BTreeSet<u32>, LiveError> {
        let rows = self.ask("SELECT pid FROM pg_locks WHERE NOT granted")?;
        Ok(rows.iter().filter_map(|row| row.first()?.integer()).filter_map(|pid| u32::try_from(pid).ok()).collect())
    }

    /// Maps backends to clients.
    fn owners(&mut self) -> Result<Sessions, LiveError> {
        if self.pooler.is_some() {
            let rows = self.ask(pooler::SESSIONS)?;
            return Ok(self.pooler.as_mut().map(|pooler| pooler.sessions(&rows)).unwrap_or_default());
        }
        let sessions = self.sessions.iter();
        Ok(sessions.map(|(client, session)| (session.connection.backend_pid(), (*client, session.number))).collect())
    }

    /// Returns the clients that are waiting for a lock. `None` is the operator.
    fn waiting_clients(&mut self) -> Result<BTreeSet<Option<ClientId>>, LiveError> {
        let waiting = self.waiting()?;
        let owners = self.owners()?;
        Ok(waiting.iter().filter_map(|process| owners.get(process)).map(|(client, _)| *client).collect())
    }

    /// Returns a client's backend. With a pooler, it has none outside a transaction.
    fn process_of(&mut self, client: ClientId) -> Result<Option<u32>, LiveError> {
        let Some(session) = self.sessions.get(&Some(client)) else { return Ok(None) };
        if self.pooler.is_none() {
            return Ok(Some(session.connection.backend_pid()));
        }
        let rows = self.ask(&pooler::busy(client))?;
        let process = rows.first().and_then(|row| row.first()).and_then(Reply::integer);
        Ok(process.and_then(|process| u32::try_from(process).ok()))
    }

    /// Returns a client's session, opening one if necessary.
    fn session(&mut self, client: Option<ClientId>) -> Result<&mut Session, LiveError> {
        if !self.sessions.contains_key(&client) {
            self.opened += 1;
            let connection = self.spare.remove(&client).map_or_else(|| self.of_client(client), Ok)?;
            self.sessions.insert(client, Session::new(connection, self.opened));
        }
        self.sessions.get_mut(&client).ok_or_else(|| LiveError::Internal("missing session".into()))
    }

    /// Runs a statement. Returns `None` if it blocks on a lock.
    fn run(&mut self, client: Option<ClientId>, text: &str) -> Result<Option<Reply>, LiveError> {
        let session = self.session(client)?;
        if session.ended.is_none() && session.connection.is_readable() {
            session.ended = Some(last_words(&mut session.connection));
        }
        if let Some(reply) = session.ended.take() {
            self.sessions.remove(&client);
            return Ok(Some(reply));
        }
        session.connection.send(text).map_err(unreachable())?;
        let deadline = Instant::now() + PATIENCE;
        while Instant::now() < deadline {
            let session = self.session(client)?;
            if let Some(reply) = session.connection.receive(SOON).map_err(unreachable())? {
                session.answered();
                return Ok(Some(reply));
            }
            if self.waiting_clients()?.contains(&client) {
                self.session(client)?.waiting = Some(Instant::now());
                return Ok(None);
            }
        }
        Err(LiveError::Internal(format!("PostgreSQL did not respond to: {text}")))
    }

    /// Collects the replies of statements that are no longer blocked, and detects terminated sessions.
    fn settle(&mut self) -> Result<(), LiveError> {
        self.cut.retain(|cut| cut.until > Instant::now());
        let deadline = Instant::now() + PATIENCE;
        let mut is_quiet = false;
        while !is_quiet && Instant::now() < deadline {
            is_quiet = true;
            if self.sessions.values().all(|session| session.waiting.is_none()) {
                break;
            }
            let waiting = self.waiting_clients()?;
            for (client, session) in &mut self.sessions {
                if session.waiting.is_none() || waiting.contains(client) {
                    continue;
                }
                is_quiet = false;
                let Some(reply) = session.connection.receive(SOON).map_err(unreachable())? else { continue };
                session.answered();
                if let Some(client) = *client {
                    self.deliveries.push(Delivery { client, message: reply, answers: true });
                }
            }
        }
        for session in self.sessions.values_mut().filter(|session| session.waiting.is_none()) {
            if session.ended.is_none() && session.connection.is_readable() {
                session.ended = Some(last_words(&mut session.connection));
            }
        }
        std::mem::take(&mut self.forsaken).into_iter().try_for_each(|process| self.await_end(process))
    }

    /// Waits for a disconnected backend to exit. If it is blocked on a lock, marks it as orphaned instead.
    fn await_end(&mut self, process: u32) -> Result<(), LiveError> {
        let deadline = Instant::now() + PATIENCE;
        let lives = format!("SELECT pid FROM pg_stat_activity WHERE pid = {process}");
        while Instant::now() < deadline && !self.ask(&lives)?.is_empty() {
            if self.waiting()?.contains(&process) {
                self.forsaken.insert(process);
                break;
            }
            thread::sleep(Duration::from_millis(1));
        }
        Ok(())
    }
}

impl RealService for PostgreSql {
    fn name(&self) -> String {
        let server = format!("PostgreSQL {}", self.version);
        match &self.pooler {
            Some(pooler) => format!("{server} behind {}", pooler.version()),
            None => server,
        }
    }

    fn process_ids(&self) -> Vec<u32> {
        let server = match &self.home {
            Home::Own(server) => server.process_id(),
            Home::Named(..) => None,
        };
        server.into_iter().chain(self.pooler.as_ref().and_then(Pooler::process_id)).collect()
    }

    fn execute(&mut self, _now: Time, client: Option<ClientId>, command: &Command) -> Result<Outcome, LiveError> {
        let text = text_of(command);
        if let Home::Named(_, admission) = &mut self.home {
            admission.admit(&text)?;
        }
        if let Ok(statement) = Statement::parse(&text) {
            self.session(client)?.notice(&statement);
            self.looker.notice(&statement);
            match &statement {
                Statement::Advisory(Advisory::Call(_, AdvisoryKey::Text(name))) => {
                    let question = format!("SELECT hashtext('{}')", name.replace('\'', "''"));
                    let number = self.ask(&question)?.first().and_then(|row| row.first()).and_then(Reply::integer);
                    self.looker.name(number.unwrap_or_default(), name);
                }
                Statement::Advisory(Advisory::Call(_, AdvisoryKey::Number(number))) => {
                    self.looker.name(*number, &number.to_string().into());
                }
                _ => {}
            }
        }
        let reply = self.run(client, &text)?;
        self.settle()?;
        Ok(reply.map_or(Outcome::Blocked { timeout: None }, Outcome::Reply))
    }

    fn set_clock(&mut self, error: i64) {
        if let Home::Own(server) = &self.home
            && error != self.clock_error
        {
            self.clock_error = error;
            server.set_clock(error);
            self.looker.doubt_ends();
        }
    }

    /// Any statement can release locks, but only a write or its commit removes a row.
    fn may_remove(&self, command: &Command, key: &str) -> bool {
        key.ends_with(" FOR UPDATE")
            || key.starts_with("advisory/")
            || matches!(command.name().as_str(), "UPDATE" | "DELETE" | "COMMIT")
    }

    fn deliveries(&mut self) -> Result<Vec<Delivery>, LiveError> {
        Ok(std::mem::take(&mut self.deliveries))
    }

    /// Statements block without a timeout, because the server's own timers cancel them.
    fn time_out(&mut self, _client: ClientId) -> Result<Reply, LiveError> {
        Err(LiveError::Internal("the driver cannot time out a PostgreSQL statement".into()))
    }

    fn disconnect(&mut self, client: ClientId) -> Result<(), LiveError> {
        let process = self.process_of(client)?;
        drop(self.sessions.remove(&Some(client)));
        process.map_or(Ok(()), |process| self.await_end(process))?;
        self.settle()
    }

    /// Emulates a partition by keeping the connection open and idle until the keepalive timeout.
    fn cut_off(&mut self, client: ClientId) -> Result<(), LiveError> {
        let keep_alive = Duration::from_micros(self.settings.keep_alive.micros());
        if keep_alive.is_zero() {
            return self.disconnect(client);
        }
        let process = self.process_of(client)?;
        if let Some(session) = self.sessions.remove(&Some(client)) {
            self.cut.push(Cut { until: Instant::now() + keep_alive, _connection: session.connection, process });
        }
        self.settle()
    }

    fn records(&mut self, now: Time) -> Result<Records, LiveError> {
        let found_out = self.cut.iter().filter(|cut| cut.until <= Instant::now());
        let found_out: Vec<u32> = found_out.filter_map(|cut| cut.process).collect();
        self.settle()?;
        for process in found_out {
            self.await_end(process)?;
        }
        self.settle()?;
        if self.observer.is_none() {
            return Ok(Records::new());
        }
        let owners = self.owners()?;
        let Some(observer) = &mut self.observer else { return Ok(Records::new()) };
        self.looker.look(observer, &owners, now).map_err(unreachable())
    }

    fn due(&self, now: Time) -> Option<Time> {
        let deadlock = Duration::from_micros(self.settings.deadlock_timeout.micros());
        let of_sessions = self.sessions.values().filter_map(|session| session.due(deadlock));
        // When the pooler retires a session, its leaked advisory locks are released.
        let closes = self.pooler.as_ref().filter(|_| self.looker.sees_advisory()).and_then(Pooler::closes);
        let next = of_sessions.chain(self.cut.iter().map(|cut| cut.until)).chain(closes).min();
        let next = next.map(|at| {
            let left = at.saturating_duration_since(Instant::now()).as_micros();
            now + Span(u64::try_from(left).unwrap_or(u64::MAX)).max(AGAIN)
        });
        next.into_iter().chain(self.looker.next_end().map(|end| end.max(now + AGAIN))).min()
    }

    fn crash(&mut self) {
        self.observer = None;
        self.sessions.clear();
        self.spare.clear();
        self.cut.clear();
        self.forsaken.clear();
        self.deliveries.clear();
        self.pooler.iter_mut().for_each(Pooler::crash);
        if let Home::Own(server) = &mut self.home {
            server.crash();
        }
    }

    /// As in the model, data loss empties the tables but keeps them.
    fn restart(&mut self, data_kept: bool) -> Result<(), LiveError> {
        let Home::Own(server) = &mut self.home else {
            return Err(LiveError::Internal("cannot restart an external server".into()));
        };
        server.launch()?;
        self.pooler.iter_mut().try_for_each(Pooler::launch)?;
        self.connect()?;
        if !data_kept {
            for table in self.looker.tables() {
                self.ask(&format!("DELETE FROM {table}"))?;
            }
        }
        Ok(())
    }
}

impl Drop for PostgreSql {
    fn drop(&mut self) {
        self.crash();
    }
}

/// Reads the error with which the server terminated a connection.
fn last_words(connection: &mut Connection) -> Reply {
    let words = connection.receive(PATIENCE).ok().flatten();
    words.unwrap_or_else(|| Reply::Error("57P01 terminating connection".into()))
}

fn unreachable() -> impl FnOnce(std::io::Error) -> LiveError {
    LiveError::connection("PostgreSQL")
}
//@ SOON REPLY_WAIT, AGAIN POLL_INTERVAL, Home Deployment, home deployment, Own Local, Named External, Cut PartitionedConnection, cut partitioned, process pid, PostgreSql Postgres, clock_error clock_offset, error offset, observer control, looker observer, forsaken orphaned, opened sessions_opened, within external, fresh open_connection, of_client connect_client, shown read_setting, ask query, question sql, login endpoint, greeting setup, first sql, PostgreSql.waiting blocked_backends, waiting blocked, waiting_clients blocked_clients, process_of backend_pid, last_words termination_error, words reply, settle poll_sessions, is_quiet is_stable, await_end await_exit, lives is_alive_query, admission allow_list, found_out timed_out, of_sessions session_deadlines, closes retirement, left remaining, unreachable connection_error
