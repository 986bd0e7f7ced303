//! A run on an external PostgreSQL server must stay in its own schema and drop it afterwards.

use std::io::{Read, Write};
use std::process::Stdio;
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::wire::Reply;
use rustix::process::{Pid, Signal, kill_process};

use super::failures::await_failure;
use super::tls::Certificates;
use crate::support::{command, locklab};
use locklab_live::testing::{PostgresConnection, TestPostgres, fake_server};

const TIMEOUT: Duration = Duration::from_secs(20);

/// A server with a database `orders`, its owner `app` and an unprivileged user `guest`.
struct Fixture {
    server: TestPostgres,
    owner: PostgresConnection,
}

impl Fixture {
    fn start() -> Fixture {
        let server = TestPostgres::start(Duration::from_secs(1));
        let mut administrator = server.connect("postgres");
        for statement in [
            "CREATE ROLE app LOGIN PASSWORD 'p@ss: word'",
            "CREATE ROLE guest LOGIN PASSWORD 'guest'",
            "CREATE DATABASE orders OWNER app",
            // The run must override these defaults.
            "ALTER ROLE app SET default_transaction_isolation TO 'serializable'",
            "ALTER ROLE app SET statement_timeout TO '50ms'",
        ] {
            administrator.query(statement, TIMEOUT).unwrap();
        }
        server.set_hba("host all locklab 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n");
        let owner = server.connect("orders");
        Fixture { server, owner }
    }

    fn url(&self, user: &str, database: &str) -> String {
        format!("postgres://{user}@127.0.0.1:{}/{database}", self.server.port())
    }

    fn app_url(&self) -> String {
        self.url("app:p%40ss%3A%20word", "orders")
    }

    fn query(&mut self, sql: &str) -> Vec<Vec<Reply>> {
        self.owner.query(sql, TIMEOUT).unwrap()
    }

    /// Counts the schemas and sessions that belong to runs.
    fn leftovers(&mut self) -> i64 {
        let sql = "SELECT (SELECT count(*) FROM pg_namespace WHERE nspname LIKE 'locklab%') \
                        + (SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'locklab\\_%')";
        self.query(sql)[0][0].integer().unwrap()
    }

    fn wait_for_leftovers(&mut self, condition: impl Fn(i64) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        while !condition(self.leftovers()) {
            assert!(Instant::now() < deadline, "timed out waiting: {} schemas and sessions", self.leftovers());
            thread::sleep(Duration::from_millis(10));
        }
    }
}

#[test]
fn run_drops_its_schema_and_preserves_other_data() {
    let mut orders = Fixture::start();
    orders.query("CREATE TABLE locks (name text PRIMARY KEY); INSERT INTO locks VALUES ('lock')");
    orders.query("SELECT pg_advisory_lock(hashtext('lock'))");
    let url = orders.app_url();
    for (scenario, lock, scale) in [
        ("database/for-update", "for-update", "1"),
        ("database/holder-crash", "advisory-lock", "2"),
        ("database/holder-crash", "lease-row", "5"),
        ("database/unique-key", "none", "1"),
    ] {
        let output = locklab(&["run", scenario, "--lock", lock, "--postgres", &url, "--time-scale", scale, "-v"]);
        assert_eq!(output.code, Some(0), "{scenario} {lock}: {}{}", output.stdout, output.stderr);
        assert!(output.stdout.contains("Ran on PostgreSQL "), "{}", output.stdout);
        assert!(!output.stderr.contains("DROP SCHEMA"), "{}", output.stderr);
        assert_eq!(orders.leftovers(), 0, "{scenario} {lock}");
    }
    assert_eq!(orders.query("SELECT name FROM public.locks"), [[Reply::bulk("lock")]]);
}

#[test]
fn sslmode_encrypts_and_verifies() {
    let (mut orders, files) = (Fixture::start(), Certificates::generate());
    let (by_address, ca) = (orders.app_url(), files.path("ca"));
    let by_name = by_address.replace("127.0.0.1", "localhost");
    let check = |url: String, options: &[&str], code, message: &str| {
        let output =
            locklab(&[&["run", "database/for-update", "--lock", "for-update", "--postgres", &url], options].concat());
        assert!(
            output.code == Some(code) && output.stderr.contains(message),
            "{url}: {}{}",
            output.stdout,
            output.stderr
        );
    };
    check(format!("{by_name}?sslmode=require"), &[], 3, "does not accept TLS");
    orders.server.enable_tls(&files.path("valid"), &files.path("key"));
    orders.server.set_hba("host all locklab 127.0.0.1/32 trust\nhostssl all all 127.0.0.1/32 scram-sha-256\n");
    check(by_name.clone(), &[], 3, "needs sslmode=require");
    check(format!("{by_name}?sslmode=verify-full"), &[], 3, "not signed by a trusted CA");
    check(format!("{by_name}?sslmode=verify-ca"), &[], 3, "not signed by a trusted CA");
    check(format!("{by_address}?sslmode=verify-full&sslrootcert={ca}"), &[], 3, "not valid for this host name");
    check(format!("{by_address}?sslmode=require"), &[], 0, "");
    check(format!("{by_name}?sslmode=verify-full"), &["--cacert", &ca], 0, "");
    assert_eq!(orders.leftovers(), 0);
}

#[test]
fn killed_run_leaves_no_schema_or_session() {
    let mut orders = Fixture::start();
    let url = orders.app_url();
    // Kill the run while its clients are blocked on row locks.
    let mut command = command(&["run", "database/for-update", "--lock", "for-update", "--postgres", &url]);
    let mut run = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    orders.wait_for_leftovers(|leftovers| leftovers >= 4);
    thread::sleep(Duration::from_millis(500));
    kill_process(Pid::from_child(&run), Signal::KILL).unwrap();
    run.wait().unwrap();
    orders.wait_for_leftovers(|leftovers| leftovers == 0);
}

#[test]
fn server_that_hangs_ends_the_run() {
    let mut orders = Fixture::start();
    let url = orders.app_url();
    let idle = ["--set", "A.starts=30s", "--set", "B.starts=40s", "--runs", "3"];
    let mut command = command(&["run", "expiry/gc-pause", "--lock", "advisory-lock", "--postgres", &url]);
    let run = command.args(idle).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    orders.wait_for_leftovers(|leftovers| leftovers >= 6);
    thread::sleep(Duration::from_secs(1));
    let processes = orders.query(
        "SELECT pid FROM pg_stat_activity WHERE usename = 'app' \
         UNION SELECT split_part(pg_read_file('postmaster.pid'), chr(10), 1)::int",
    );
    let signal_all = |signal| {
        for row in &processes {
            kill_process(Pid::from_raw(row[0].integer().unwrap().try_into().unwrap()).unwrap(), signal).unwrap();
        }
    };
    signal_all(Signal::STOP);
    // Resume the server even if an assertion fails.
    let cleanup = thread::spawn(move || await_failure(run, "cannot reach the server")).join();
    signal_all(Signal::CONT);
    assert!(cleanup.unwrap().unwrap().contains("DROP SCHEMA"));
}

#[test]
fn unusable_server_exits_with_3_and_a_hint() {
    let orders = Fixture::start();
    for (url, expected, hint) in [
        (orders.url("app:wrong", "orders"), "28P01 password authentication failed", "check the password"),
        (orders.url("app", "orders"), "a password is required", "postgres://USER[:PASSWORD]@HOST"),
        (
            orders.url("guest:guest", "orders"),
            "guest lacks permission to create a schema",
            "GRANT CREATE ON DATABASE orders TO guest",
        ),
        (orders.url("app:p%40ss%3A%20word", "nowhere"), "3D000", "specify an existing database"),
        ("postgres://me@127.0.0.1:1".into(), "cannot reach the server", "check that it is running"),
        (fake_postgres("9.6.24", 7), "PostgreSQL 9.6.24 is too old", "10 or newer"),
        (fake_postgres("15.2", 8), "belongs to a connection pooler", "connect to the server directly"),
        (expensive_scram_server(), "2147483647 SCRAM iterations", "SET scram_iterations TO 4096"),
    ] {
        let output = locklab(&["run", "database/for-update", "--lock", "for-update", "--postgres", &url]);
        assert_eq!(output.code, Some(3), "{url}: {}{}", output.stdout, output.stderr);
        assert!(output.stderr.contains(expected) && output.stderr.contains(hint), "{url}: {}", output.stderr);
        assert!(
            !output.stderr.contains("wrong@") && !output.stderr.contains(":guest@"),
            "a password is never shown: {}",
            output.stderr
        );
    }
}

#[test]
fn unsupported_scenarios_are_not_applicable() {
    let mut orders = Fixture::start();
    let url = orders.app_url();
    for (arguments, reason) in [
        (&["database/server-restart", "--lock", "advisory-lock"][..], "injects server faults"),
        (&["database/pooler-shares-lock"], "needs a connection pooler"),
        (&["database/lease-clock-jump", "--lock", "lease-row"], "clock faults require"),
        (&["expiry/gc-pause", "--lock", "token-lua"], "this lock does not use a database"),
    ] {
        let output = locklab(&[&["run", "--postgres", &url], arguments].concat());
        assert_eq!(output.code, Some(2), "{arguments:?}: {}{}", output.stdout, output.stderr);
        assert!(output.stdout.contains(reason), "{arguments:?}: {}{}", output.stdout, output.stderr);
    }
    assert_eq!(orders.leftovers(), 0);
}

/// Returns the URL of a fake server that requests a huge SCRAM iteration count.
fn expensive_scram_server() -> String {
    let port = fake_server(|stream| {
        let mut bytes = [0; 1024];
        let mut exchange = |kind: u32, request: &[u8]| {
            let length = (request.len() as u32 + 8).to_be_bytes();
            stream.write_all(&[b"R", &length[..], &kind.to_be_bytes(), request].concat()).unwrap();
            let length = stream.read(&mut bytes).unwrap_or(0);
            String::from_utf8_lossy(&bytes[..length]).into_owned()
        };
        let response = exchange(10, b"SCRAM-SHA-256\0\0");
        let nonce = response.split_once(",r=").unwrap().1;
        exchange(11, format!("r={nonce}+,s=c2FsdA==,i=2147483647").as_bytes());
        Ok(())
    });
    format!("postgres://me:secret@127.0.0.1:{port}")
}

/// Returns the URL of a fake server that reports pid 7 at login, then `version` and `pid` to the preflight query.
fn fake_postgres(version: &'static str, pid: i64) -> String {
    let port = fake_server(move |stream| {
        let mut send = |kind: u8, body: &[u8]| {
            let length = (body.len() as u32 + 4).to_be_bytes();
            stream.write_all(&[&[kind], &length[..], body].concat()).unwrap();
        };
        send(b'R', &0_u32.to_be_bytes());
        send(b'K', &[7_u32.to_be_bytes(), 0_u32.to_be_bytes()].concat());
        send(b'Z', b"I");
        let columns: Vec<Vec<u8>> = [23_u32, 25, 16, 16]
            .iter()
            .map(|kind| [&b"c\0"[..], &[0; 6], &kind.to_be_bytes(), &[0; 8]].concat())
            .collect();
        let values: Vec<Vec<u8>> = [pid.to_string().as_str(), version, "f", "t"]
            .iter()
            .map(|value| [&(value.len() as u32).to_be_bytes()[..], value.as_bytes()].concat())
            .collect();
        send(b'T', &[&4_u16.to_be_bytes()[..], &columns.concat()].concat());
        send(b'D', &[&4_u16.to_be_bytes()[..], &values.concat()].concat());
        send(b'Z', b"I");
        Ok(())
    });
    format!("postgres://me@127.0.0.1:{port}")
}
