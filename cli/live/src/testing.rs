//! Temporary servers for this crate's tests and the CLI's end-to-end tests. All functions panic on failure.

use std::time::Duration;
use std::{fs, thread};

use locklab_core::servers::database::Settings;
use locklab_core::time::Span;
use tempfile::TempDir;

use crate::deadline::IO_TIMEOUT;
pub use crate::postgres::connection::Connection as PostgresConnection;
use crate::postgres::endpoint::PostgresEndpoint;
use crate::postgres::server::PostgresServer;
pub use crate::proxy::connection::Connection as RedisConnection;
use crate::redis::server::{Persistence, RedisProgram, RedisServer};

/// A `redis-server` without persistence. Killed on drop.
pub struct TestRedis {
    server: RedisServer,
    _dir: TempDir,
}

impl TestRedis {
    /// Starts a server with a single database, like the model.
    pub fn start() -> TestRedis {
        let dir = tempfile::tempdir().unwrap();
        let program = RedisProgram::find().expect("redis-server is installed: apt-get install redis-server");
        let args = ["--databases", "1", "--hz", "10"].map(String::from).to_vec();
        let server = RedisServer::start(&program, dir.path().into(), Persistence::Disabled, args, None).unwrap();
        TestRedis { server, _dir: dir }
    }

    /// Returns the loopback port.
    pub fn port(&self) -> u16 {
        self.server.address().port()
    }

    /// Opens a connection that reports replies exactly as the proxy sees them.
    pub fn connect(&self) -> RedisConnection {
        RedisConnection::connect(self.server.address(), IO_TIMEOUT).unwrap()
    }
}

/// A PostgreSQL server with an empty database. Stopped on drop.
pub struct TestPostgres {
    server: PostgresServer,
    dir: TempDir,
}

impl TestPostgres {
    /// Starts a server that trusts all loopback connections.
    pub fn start(deadlock_timeout: Duration) -> TestPostgres {
        let dir = tempfile::tempdir().unwrap();
        let settings = Settings { deadlock_timeout: Span(deadlock_timeout.as_micros() as u64), ..Settings::default() };
        TestPostgres { server: PostgresServer::start(dir.path(), settings, None).unwrap(), dir }
    }

    /// Returns the loopback port.
    pub fn port(&self) -> u16 {
        self.server.endpoint().port()
    }

    /// Replaces `pg_hba.conf` and reloads it.
    pub fn set_hba(&self, rules: &str) {
        fs::write(self.dir.path().join("data/pg_hba.conf"), rules).unwrap();
        self.connect("postgres").query("SELECT pg_reload_conf()", IO_TIMEOUT).unwrap();
        // The reload is asynchronous.
        thread::sleep(Duration::from_millis(300));
    }

    /// Connects to `database` as the superuser.
    pub fn connect(&self, database: &str) -> PostgresConnection {
        PostgresConnection::open(&PostgresEndpoint { database: database.into(), ..self.server.endpoint().clone() })
            .unwrap()
    }
}

impl Drop for TestPostgres {
    fn drop(&mut self) {
        self.server.crash();
    }
}
