//! Live runs against a local PostgreSQL server.
//!
//! Each client has its own connection, and the driver has another for observing rows and locks. The driver detects
//! blocked statements through `pg_locks`. This is free of races, because a backend (the server process of a connection)
//! grants a released lock to the next waiter before it sends its own reply.
//!
//! If the scenario pools connections, the clients connect through a *pooler*, PgBouncer.

#[cfg(test)]
mod conformance;
mod connection;
mod deadlock;
mod endpoint;
pub mod install;
mod observer;
pub mod pooler;
mod record_ids;
pub mod separate;
mod server;
mod session;
mod sleep;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::locks::is_session_lock;
use locklab_core::servers::database::sql::{Advisory, AdvisoryKey, SqlStatement};
use locklab_core::servers::database::{ConnectionMode, DatabaseConfig};
use locklab_core::servers::{CommandOutcome, Delivery};
use locklab_core::time::{Span, Time};
use locklab_core::tr;
use locklab_core::wire::{ClientId, Command, Records, Reply};

use self::connection::PostgresConnection;
use self::endpoint::PostgresEndpoint;
use self::observer::{PostgresObserver, SessionId, SessionsByPid};
use self::pooler::Pooler;
use self::server::PostgresServer;
use self::session::PostgresSession;
use self::sleep::Sleep;
use crate::clock::shim::ServerClock;
use crate::deadline::{IO_TIMEOUT, POLL_INTERVAL};
use crate::error::{LiveError, no_reply};
use crate::service::LiveService;

/// The time to wait for a reply before checking whether the statement is blocked.
const REPLY_WAIT: Duration = Duration::from_millis(2);
/// The polling interval while a server-side timer is due.
const TIMER_POLL_INTERVAL: Span = Span::from_millis(3);
/// The SQLSTATE of a statement that the role may not run.
const INSUFFICIENT_PRIVILEGE: &str = "42501";

/// A partitioned connection, kept open until the server's keepalive would detect the failure.
#[derive(Debug)]
struct PartitionedConnection {
    _connection: PostgresConnection,
    /// The pid of its backend, if it has one.
    pid: Option<u32>,
}

/// A PostgreSQL server with its clients' sessions.
#[derive(Debug)]
pub struct LivePostgres {
    server: PostgresServer,
    pooler: Option<Pooler>,
    settings: DatabaseConfig,
    /// The injected offset of the server's clock, in microseconds.
    clock_offset: i64,
    version: String,
    /// The driver's own connection. `None` while the server is down.
    control: Option<PostgresConnection>,
    /// Here and in the methods, the client `None` is the operator, who runs setup and manual statements.
    sessions: BTreeMap<Option<ClientId>, PostgresSession>,
    /// Opened in advance, so that connecting does not delay the run.
    spare_connections: BTreeMap<Option<ClientId>, PostgresConnection>,
    client_count: usize,
    partitioned: Vec<(Instant, PartitionedConnection)>,
    /// The pids of blocked backends whose client has disconnected. They exit once they are granted the lock.
    orphaned: BTreeSet<u32>,
    sessions_opened: u32,
    sleeps: Vec<Sleep>,
    gates_used: i64,
    /// When a client last sent a statement or disconnected.
    last_activity: Instant,
    /// Reads the rows and locks, and turns them into the simulator's records.
    observer: PostgresObserver,
    /// The replies to formerly blocked statements that the simulator has not collected yet.
    deliveries: Vec<Delivery>,
}

impl LivePostgres {
    /// Starts a server, and a pooler if the settings require one.
    pub fn start(
        dir: &Path,
        settings: DatabaseConfig,
        clock: Option<ServerClock>,
        client_count: usize,
    ) -> Result<LivePostgres, LiveError> {
        let server = PostgresServer::start(dir, settings, clock)?;
        let pooler = match settings.connection_mode {
            ConnectionMode::Direct => None,
            ConnectionMode::Pooled { lifetime } => Some(Pooler::start(dir, server.endpoint(), lifetime, client_count)?),
        };
        let mut postgres = LivePostgres {
            server,
            pooler,
            settings,
            clock_offset: 0,
            version: String::new(),
            control: None,
            sessions: BTreeMap::new(),
            spare_connections: BTreeMap::new(),
            client_count,
            partitioned: Vec::new(),
            orphaned: BTreeSet::new(),
            sessions_opened: 0,
            sleeps: Vec::new(),
            gates_used: 0,
            last_activity: Instant::now(),
            observer: PostgresObserver::default(),
            deliveries: Vec::new(),
        };
        postgres.connect()?;
        Ok(postgres)
    }

    /// Opens the driver's and the clients' connections, and reads the server's version.
    fn connect(&mut self) -> Result<(), LiveError> {
        self.control = Some(open_connection(self.server.endpoint())?);
        let clients = (0..self.client_count).filter_map(|id| u16::try_from(id).ok()).map(|id| Some(ClientId(id)));
        let spare = clients.chain([None]).map(|client| Ok((client, self.connect_client(client)?)));
        self.spare_connections = spare.collect::<Result<_, LiveError>>()?;
        let rows = self.query("SELECT setting FROM pg_settings WHERE name = 'server_version'")?;
        let version = rows.first().and_then(|row| row.first()).and_then(Reply::text).unwrap_or_default();
        self.version = version.split(' ').next().unwrap_or_default().to_owned();
        // Warm the catalog caches before the clock starts.
        self.query("SELECT hashtext('')")?;
        self.records(Time::START).map(drop)
    }

    /// Opens a connection for a client or operator, through the pooler if there is one.
    fn connect_client(&self, client: Option<ClientId>) -> Result<PostgresConnection, LiveError> {
        match &self.pooler {
            Some(pooler) => open_connection(&pooler.endpoint(client)),
            None => open_connection(self.server.endpoint()),
        }
    }

    /// Runs a query on the driver's connection.
    fn query(&mut self, sql: &str) -> Result<Vec<Vec<Reply>>, LiveError> {
        let control = self.control.as_mut().ok_or_else(|| LiveError::internal("PostgreSQL is down"))?;
        control.rows(sql)
    }

    /// Returns the backends that are waiting for a lock.
    fn blocked_backends(&mut self) -> Result<BTreeSet<u32>, LiveError> {
        let rows = self.query("SELECT pid FROM pg_locks WHERE NOT granted")?;
        Ok(rows.iter().filter_map(|row| row.first()?.integer()).filter_map(|pid| u32::try_from(pid).ok()).collect())
    }

    /// Returns the client and session number of each backend.
    fn backend_sessions(&mut self) -> Result<SessionsByPid, LiveError> {
        if self.pooler.is_some() {
            let rows = self.query(pooler::SESSIONS_QUERY)?;
            return Ok(self.pooler.as_mut().map(|pooler| pooler.sessions(&rows)).unwrap_or_default());
        }
        let sessions = self.sessions.iter().map(|(&client, session)| (client, session.number, &session.connection));
        Ok(sessions
            .map(|(client, number, connection)| (connection.backend_pid(), SessionId { client, number }))
            .collect())
    }

    /// Returns the clients that are waiting for a lock.
    fn blocked_clients(&mut self) -> Result<BTreeSet<Option<ClientId>>, LiveError> {
        let blocked = self.blocked_backends()?;
        let sessions = self.backend_sessions()?;
        Ok(blocked.iter().filter_map(|pid| sessions.get(pid)).map(|session| session.client).collect())
    }

    /// Returns the pid of a client's backend. Behind a pooler, a client has a backend only during a transaction.
    fn backend_pid(&mut self, client: ClientId) -> Result<Option<u32>, LiveError> {
        let Some(session) = self.sessions.get(&Some(client)) else { return Ok(None) };
        if self.pooler.is_none() {
            return Ok(Some(session.connection.backend_pid()));
        }
        let rows = self.query(&pooler::active_backend_query(client))?;
        let pid = rows.first().and_then(|row| row.first()).and_then(Reply::integer);
        Ok(pid.and_then(|pid| u32::try_from(pid).ok()))
    }

    /// Returns a client's session, opening one if necessary.
    fn session(&mut self, client: Option<ClientId>) -> Result<&mut PostgresSession, LiveError> {
        if !self.sessions.contains_key(&client) {
            self.sessions_opened += 1;
            let connection = self.spare_connections.remove(&client).map_or_else(|| self.connect_client(client), Ok)?;
            self.sessions.insert(client, PostgresSession::new(connection, self.sessions_opened));
        }
        self.sessions.get_mut(&client).ok_or_else(|| LiveError::internal("missing session"))
    }

    /// Runs a statement. Returns `None` if it blocks on a lock.
    fn run(&mut self, client: Option<ClientId>, text: &str) -> Result<Option<Reply>, LiveError> {
        let session = self.session(client)?;
        session.detect_termination();
        // If the server has terminated the session, its error becomes the reply. The next statement reconnects.
        if let Some(reply) = session.termination.take() {
            self.sessions.remove(&client);
            return Ok(Some(reply));
        }
        session.connection.send(text)?;
        self.last_activity = Instant::now();
        let deadline = Instant::now() + IO_TIMEOUT;
        while Instant::now() < deadline {
            let session = self.session(client)?;
            if let Some(reply) = session.connection.receive(REPLY_WAIT)? {
                session.mark_idle();
                return Ok(Some(reply));
            }
            if self.blocked_clients()?.contains(&client) {
                self.session(client)?.blocked_since = Some(Instant::now());
                return Ok(None);
            }
        }
        Err(LiveError::connection(self.server.endpoint())(no_reply(text, IO_TIMEOUT)))
    }

    /// Takes a client's connection, whose session lasts until that is dropped. Its next statement opens another.
    fn abandon(&mut self, client: ClientId) -> Result<Option<PartitionedConnection>, LiveError> {
        let pid = self.backend_pid(client)?;
        let session = self.sessions.remove(&Some(client));
        Ok(session.map(|session| PartitionedConnection { _connection: session.connection, pid }))
    }

    /// Collects the replies of statements that are no longer blocked, and detects terminated sessions.
    fn poll_sessions(&mut self) -> Result<(), LiveError> {
        self.partitioned.retain(|(until, _)| *until > Instant::now());
        let deadline = Instant::now() + IO_TIMEOUT;
        let mut finished = Vec::new();
        // An unblocked statement can unblock others, so repeat until all sessions without a reply are really blocked.
        let mut is_stable = false;
        while !is_stable && Instant::now() < deadline {
            is_stable = true;
            // A backend that exits releases its locks.
            std::mem::take(&mut self.orphaned).into_iter().try_for_each(|pid| self.await_exit(pid))?;
            if self.sessions.values().all(|session| session.blocked_since.is_none()) {
                break;
            }
            let blocked = self.blocked_clients()?;
            for (client, session) in &mut self.sessions {
                if session.blocked_since.is_none() || blocked.contains(client) {
                    continue;
                }
                is_stable = false;
                let Some(reply) = session.connection.receive(REPLY_WAIT)? else { continue };
                if let Some(client) = *client {
                    finished.push((session.blocked_since, Delivery { client, message: reply, is_reply: true }));
                }
                session.mark_idle();
            }
        }
        // Restore the server's order: a statement that fails releases its locks, and then the waiters take turns.
        finished.sort_by_key(|(since, delivery)| (!matches!(delivery.message, Reply::Error(_)), *since));
        self.deliveries.extend(finished.into_iter().map(|(_, delivery)| delivery));
        self.sessions
            .values_mut()
            .filter(|session| session.blocked_since.is_none())
            .for_each(PostgresSession::detect_termination);
        Ok(())
    }

    /// Waits for a disconnected backend to exit. If it is blocked on a lock, marks it as orphaned instead.
    fn await_exit(&mut self, pid: u32) -> Result<(), LiveError> {
        let deadline = Instant::now() + IO_TIMEOUT;
        let is_alive_query = format!("SELECT pid FROM pg_stat_activity WHERE pid = {pid}");
        while Instant::now() < deadline && !self.query(&is_alive_query)?.is_empty() {
            if self.blocked_backends()?.contains(&pid) {
                self.orphaned.insert(pid);
                break;
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }
}

impl LiveService for LivePostgres {
    fn name(&self) -> String {
        let server = format!("PostgreSQL {}", self.version);
        match &self.pooler {
            Some(pooler) => format!("{server} behind {}", pooler.version()),
            None => server,
        }
    }

    fn process_ids(&self) -> Vec<u32> {
        self.server.process_id().into_iter().chain(self.pooler.as_ref().and_then(Pooler::process_id)).collect()
    }

    fn execute(&mut self, now: Time, client: Option<ClientId>, command: &Command) -> Result<CommandOutcome, LiveError> {
        let mut text = sql_text(command);
        // The file's SQL was parsed when it was loaded, but the value of a placeholder can add more.
        let statement = SqlStatement::parse(&text).map_err(|error| not_allowed(&text, &error.to_string()))?;
        // Note the timeouts, tables and advisory locks that the statement names, in order to observe them later.
        self.session(client)?.track_timeout(&statement);
        self.observer.track_table(&statement);
        match &statement {
            SqlStatement::Advisory(Advisory::Call(_, AdvisoryKey::Text(name))) => {
                let sql = format!("SELECT hashtext('{}')", name.replace('\'', "''"));
                let number = self.query(&sql)?.first().and_then(|row| row.first()).and_then(Reply::integer);
                self.observer.track_advisory_lock(number.unwrap_or_default(), name);
            }
            SqlStatement::Advisory(Advisory::Call(_, AdvisoryKey::Number(number))) => {
                self.observer.track_advisory_lock(*number, &number.to_string().into());
            }
            SqlStatement::Sleep(duration) => text = self.start_sleep(now + *duration)?,
            _ => {}
        }
        let reply = self.run(client, &text)?;
        if let Some(Reply::Error(error)) = &reply
            && error.starts_with(INSUFFICIENT_PRIVILEGE)
        {
            return Err(not_allowed(&text, error));
        }
        self.poll_sessions()?;
        Ok(reply.map_or(CommandOutcome::Blocked { timeout: None }, CommandOutcome::Reply))
    }

    fn set_clock_offset(&mut self, offset: i64) {
        if offset != self.clock_offset {
            self.clock_offset = offset;
            self.server.set_clock_offset(offset);
            self.observer.invalidate_expiries();
        }
    }

    /// Any statement can release locks, but only a write or its commit removes a row.
    fn may_remove(&self, command: &Command, key: &str) -> bool {
        is_session_lock(key) || matches!(command.name().as_str(), "UPDATE" | "DELETE" | "COMMIT")
    }

    fn deliveries(&mut self) -> Result<Vec<Delivery>, LiveError> {
        Ok(std::mem::take(&mut self.deliveries))
    }

    fn removes_records_on_disconnect(&self) -> bool {
        true
    }

    fn disconnect(&mut self, client: ClientId) -> Result<(), LiveError> {
        let pid = self.backend_pid(client)?;
        drop(self.sessions.remove(&Some(client)));
        self.last_activity = Instant::now();
        pid.map_or(Ok(()), |pid| self.await_exit(pid))?;
        self.poll_sessions()
    }

    /// Emulates a partition by keeping the connection open and idle until the keepalive timeout.
    fn partition(&mut self, client: ClientId) -> Result<(), LiveError> {
        let keep_alive = Duration::from_micros(self.settings.keep_alive.micros());
        if keep_alive.is_zero() {
            return self.disconnect(client);
        }
        let until = Instant::now() + keep_alive;
        let connection = self.abandon(client)?;
        self.partitioned.extend(connection.map(|connection| (until, connection)));
        self.poll_sessions()
    }

    fn records(&mut self, now: Time) -> Result<Records, LiveError> {
        self.end_sleeps(now)?;
        let timed_out = self.partitioned.iter().filter(|(until, _)| *until <= Instant::now());
        let timed_out: Vec<u32> = timed_out.filter_map(|(_, connection)| connection.pid).collect();
        // This poll closes the timed-out connections, so that their backends exit.
        self.poll_sessions()?;
        for pid in timed_out {
            self.await_exit(pid)?;
        }
        // The exits may have unblocked other statements.
        self.poll_sessions()?;
        if self.control.is_none() {
            return Ok(Records::new());
        }
        let mut sessions: SessionsByPid = self.sleeps.iter().flat_map(|sleep| sleep.sessions.clone()).collect();
        sessions.extend(self.backend_sessions()?);
        let Some(control) = &mut self.control else { return Ok(Records::new()) };
        self.observer.snapshot(control, &sessions, now)
    }

    fn next_poll(&self, now: Time) -> Option<Time> {
        let deadlock_timeout = Duration::from_micros(self.settings.deadlock_timeout.micros());
        let session_deadlines =
            self.sessions.values().filter_map(|session| session.next_deadline(deadlock_timeout, self.last_activity));
        // When the pooler closes a server session, any advisory locks left in it are released.
        let connection_expiry = match &self.pooler {
            Some(pooler) if self.observer.has_advisory_locks() => pooler.next_connection_expiry(),
            _ => None,
        };
        let next_timer =
            session_deadlines.chain(self.partitioned.iter().map(|(until, _)| *until)).chain(connection_expiry).min();
        // Convert to simulation time. A timer or expiry that is already due is polled after a short interval.
        let next_timer = next_timer.map(|at| {
            let remaining = at.saturating_duration_since(Instant::now()).as_micros();
            now + Span(u64::try_from(remaining).unwrap_or(u64::MAX)).max(TIMER_POLL_INTERVAL)
        });
        let next_expiry = self.observer.next_expiry().map(|expiry| expiry.max(now + TIMER_POLL_INTERVAL));
        next_timer.into_iter().chain(next_expiry).chain(self.next_end_of_sleep()).min()
    }

    fn crash(&mut self) {
        self.control = None;
        self.sessions.clear();
        self.spare_connections.clear();
        self.partitioned.clear();
        self.orphaned.clear();
        self.sleeps.clear();
        self.deliveries.clear();
        self.pooler.iter_mut().for_each(Pooler::crash);
        self.server.crash();
    }

    /// As in the simulator, a restart with data loss deletes all rows but keeps the tables.
    fn restart(&mut self, data_kept: bool) -> Result<(), LiveError> {
        self.server.launch()?;
        self.pooler.iter_mut().try_for_each(Pooler::launch)?;
        self.connect()?;
        if !data_kept {
            for table in self.observer.tables() {
                self.query(&format!("DELETE FROM {table}"))?;
            }
        }
        Ok(())
    }
}

impl Drop for LivePostgres {
    fn drop(&mut self) {
        self.crash();
    }
}

/// Opens a connection and runs a warm-up query, because a backend's first statement is slow.
fn open_connection(endpoint: &PostgresEndpoint) -> Result<PostgresConnection, LiveError> {
    let mut connection = PostgresConnection::open(endpoint)?;
    connection.rows("SELECT count(*) FROM pg_locks")?;
    Ok(connection)
}

fn not_allowed(statement: &str, reason: &str) -> LiveError {
    LiveError::not_applicable(tr!(
        "{statement} is not allowed in a live run: {reason}; a scenario can use only the supported SQL on its own tables",
        statement,
        reason
    ))
}

/// Joins a command's arguments back into SQL text.
fn sql_text(command: &Command) -> String {
    let args: Vec<_> = command.args().iter().map(|arg| String::from_utf8_lossy(arg)).collect();
    args.join(" ")
}
