//! The real server of a test, with one SQL session for each client.

use locklab_live_driver::testing::{TestRedis, free_port};

use crate::test_database::{Session, TestDatabase};

/// The session that sets up and inspects the data.
pub const OBSERVER: usize = 0;

/// The only error of Redis that a test expects.
pub const NOT_AN_INTEGER: &str = "not an integer";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Store {
    Postgres,
    Mysql,
    Redis,
}

impl Store {
    /// Returns the value of `stored_in`.
    pub fn name(self) -> &'static str {
        match self {
            Store::Postgres => "postgresql",
            Store::Mysql => "mysql",
            Store::Redis => "redis",
        }
    }
}

/// The result of a statement.
#[derive(Debug)]
pub enum SqlReply {
    /// The columns of its first row, and the number of rows that it returned or changed.
    Done {
        row: Vec<String>,
        count: usize,
    },
    Duplicate,
    NoSuchTable,
    /// It would have to wait for a lock. It has had no effect, and can be sent again.
    Blocked,
}

/// A Redis and, unless that is the store, a database.
pub struct Server {
    pub store: Store,
    sessions: Vec<Session>,
    /// The command that opens a session.
    client: String,
    redis: redis::Connection,
    _processes: (TestRedis, Option<TestDatabase>),
}

impl Server {
    pub fn start(store: Store) -> Server {
        let port = free_port().unwrap();
        let (client, database) = match store {
            Store::Postgres => {
                let client = format!("psql -XqAt -F'\t' -vON_ERROR_ROLLBACK=on -h127.0.0.1 -p{port} -Ushop postgres");
                let setup =
                    "ALTER ROLE shop SET lock_timeout = '50ms'; ALTER ROLE shop SET client_min_messages = error";
                (client.clone(), Some(TestDatabase::start("postgres", port, client + " -c", setup)))
            }
            Store::Mysql => {
                let options =
                    "--skip-column-names --unbuffered --force --init-command='SET innodb_lock_wait_timeout = 0'";
                let client = format!("mariadb --no-defaults -h127.0.0.1 -P{port} -uann shop {options}");
                (client.clone(), Some(TestDatabase::start("mariadb", port, client + " -e", "DO 0")))
            }
            Store::Redis => (String::new(), None),
        };
        let process = TestRedis::start();
        let redis = redis::Client::open(("127.0.0.1", process.port())).unwrap().get_connection().unwrap();
        Server { store, sessions: Vec::new(), client, redis, _processes: (process, database) }
    }

    /// Removes all tables and keys.
    pub fn clear(&mut self) {
        (0..self.sessions.len()).for_each(|session| self.disconnect(session));
        self.redis(&["FLUSHALL"]);
        match self.store {
            Store::Postgres => _ = self.observe("DROP SCHEMA public CASCADE; CREATE SCHEMA public"),
            Store::Mysql => _ = self.observe("DROP DATABASE shop; CREATE DATABASE shop; USE shop"),
            Store::Redis => {}
        }
    }

    /// Does to a session what the end of its connection would.
    pub fn disconnect(&mut self, session: usize) {
        match self.store {
            Store::Postgres => _ = self.sql(session, "ROLLBACK; SELECT pg_advisory_unlock_all(); ROLLBACK"),
            Store::Mysql => _ = self.sql(session, "ROLLBACK; DO RELEASE_ALL_LOCKS()"),
            Store::Redis => {}
        }
    }

    /// With autocommit off, a session's first statement begins a transaction, as with PyMySQL and psycopg.
    pub fn set_autocommit(&mut self, session: usize, is_on: bool) {
        match self.store {
            Store::Postgres => _ = self.sql(session, &format!("\\set AUTOCOMMIT {is_on}\nROLLBACK")),
            Store::Mysql => _ = self.sql(session, &format!("SET autocommit = {is_on}")),
            Store::Redis => {}
        }
    }

    /// Runs a statement that must succeed, and returns its first value.
    pub fn observe(&mut self, statement: &str) -> Option<String> {
        match self.sql(OBSERVER, statement) {
            SqlReply::Done { row, .. } => row.into_iter().next(),
            reply => panic!("{statement}: {reply:?}"),
        }
    }

    /// Runs a statement. The sessions of clients are numbered from 1.
    pub fn sql(&mut self, session: usize, statement: &str) -> SqlReply {
        // This function has a timeout of its own, so ask first.
        if let Some((name, _)) = statement.strip_prefix("SELECT GET_LOCK(").and_then(|rest| rest.split_once(','))
            && self.observe(&format!("SELECT IS_FREE_LOCK({name})")).unwrap() == "0"
        {
            return SqlReply::Blocked;
        }
        while self.sessions.len() <= session {
            self.sessions.push(Session::open(&self.client));
        }
        let end = if self.store == Store::Mysql { "SELECT 'END', ROW_COUNT();" } else { "\\echo END :ROW_COUNT" };
        self.sessions[session].send(&format!("{statement};\n{end}"));
        let (lines, count) = self.sessions[session].receive();
        match lines.iter().find(|line| line.contains("ERROR")) {
            Some(error) if error.starts_with("ERROR 1062") => SqlReply::Duplicate,
            Some(error) if error.starts_with("ERROR 1205") || error.contains("lock timeout") => SqlReply::Blocked,
            Some(error) if error.starts_with("ERROR 1146") || error.ends_with("\" does not exist") => {
                SqlReply::NoSuchTable
            }
            Some(error) => panic!("{statement}: {error}"),
            None => SqlReply::Done {
                row: lines.iter().take(1).flat_map(|line| line.split('\t')).map(String::from).collect(),
                // After a SELECT, MySQL's count is -1.
                count: count.parse().unwrap_or(lines.len()),
            },
        }
    }

    /// Runs a command, and returns the elements of its reply.
    pub fn redis(&mut self, words: &[impl AsRef<str>]) -> Vec<Option<String>> {
        let words = Vec::from_iter(words.iter().map(AsRef::as_ref));
        let values = match redis::cmd(words[0]).arg(&words[1..]).query(&mut self.redis) {
            Ok(redis::Value::Array(values)) => values,
            Err(error) if error.to_string().contains(NOT_AN_INTEGER) => return vec![Some(NOT_AN_INTEGER.into())],
            value => vec![value.unwrap()],
        };
        values.into_iter().map(|value| redis::from_redis_value(value).unwrap()).collect()
    }
}
