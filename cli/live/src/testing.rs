//! Temporary servers for this crate's tests and the CLI's end-to-end tests. All functions panic on failure.

use std::path::Path;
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
        TestRedis::with_binary(None)
    }

    /// Like [`TestRedis::start`], optionally with another `redis-server` or `valkey-server`.
    pub fn with_binary(binary: Option<&Path>) -> TestRedis {
        let dir = tempfile::tempdir().unwrap();
        let program = RedisProgram::select(binary).expect("redis-server is installed: apt-get install redis-server");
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

/// A SplitMix64 generator.
pub struct Random(pub u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number in `0..bound`.
    pub fn below(&mut self, bound: usize) -> usize {
        (self.next() % bound as u64) as usize
    }

    /// Returns one of `options`.
    pub fn pick<'a>(&mut self, options: &[&'a str]) -> &'a str {
        options[self.below(options.len())]
    }
}

