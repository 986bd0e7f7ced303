//! PostgreSQL and MariaDB: their steps, their rows, and `snapshot`.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::CommandExt;
use std::process::Stdio;

use locklab_live_driver::testing::free_port;
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::{Value, json};

use super::{Case, describe};
use crate::cleanup::wait_until;
use crate::test_database::{TestDatabase, shell};

/// Stops a search in a trial that has changed rows, first with Ctrl-C and then with a kill. `dump` must select the
/// same after Ctrl-C, and after the command that the next run prints.
fn assert_survives_signals(database: &TestDatabase, case: &Case, dump: &str) {
    let saved = database.query(dump);
    for signal in [Signal::INT, Signal::KILL] {
        let mut command = case.command(&["--env", "HANG=1"]);
        let search = command.process_group(0).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        wait_until("a request has written", || fs::remove_file(case.path("hanging")).is_ok());
        assert_ne!(database.query(dump), saved);
        // As a terminal does, this also signals the temporary Redis.
        kill_process_group(Pid::from_child(&search), signal).unwrap();
        let errors = String::from_utf8(search.wait_with_output().unwrap().stderr).unwrap();
        assert_eq!(errors.contains("interrupted"), signal == Signal::INT, "{errors}");
        assert_eq!(database.query(dump) == saved, signal == Signal::INT);
    }
    let next = case.run(&[]);
    assert!(next.code == Some(2) && !next.stderr.contains("sesame"), "{}", next.stderr);
    shell(next.stderr.lines().find(|line| line.contains("restore_sql")).expect(&next.stderr));
    assert_eq!(database.query(dump), saved);
}

/// Returns the report of a replay that must find a race, and keeps A paused until `may_resume`. By itself, Locklab
/// would resume A as soon as a slow reply makes B look blocked.
fn replay_race(case: &Case, options: &[&str], may_resume: impl Fn() -> bool) -> Value {
    let mut command = case.command(&[&["--stop", "--format", "json"], options].concat());
    let mut replay = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut keyboard = replay.stdin.take().unwrap();
    let mut prompts = BufReader::new(replay.stderr.take().unwrap()).lines().map(Result::unwrap);
    writeln!(keyboard).unwrap();
    assert!(prompts.by_ref().inspect(|line| eprintln!("{line}")).any(|line| line.contains("B has run")));
    wait_until("A may resume", may_resume);
    writeln!(keyboard).unwrap();
    let output = replay.wait_with_output().unwrap();
    let report = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(1), "{report}");
    serde_json::from_str(&report).unwrap()
}

fn assert_refused(case: &Case, options: &[&str], expected: &str) {
    let output = case.run(options);
    assert!(output.code == Some(2) && output.stderr.contains(expected), "{}{}", output.stdout, output.stderr);
}

#[test]
fn postgresql_is_labelled_compared_and_restored() {
    let port = free_port().unwrap();
    let url = format!("postgresql://shop@localhost:{port}/postgres");
    let schema = "CREATE ROLE ann LOGIN; ALTER DATABASE postgres OWNER TO ann; SET ROLE ann;
        CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, buyer text, at timestamptz DEFAULT now());
        CREATE TABLE lines (id int REFERENCES orders ON DELETE CASCADE, twice int GENERATED ALWAYS AS (id * 2) STORED);
        INSERT INTO orders (buyer) VALUES ('first'); INSERT INTO lines VALUES (1);
        RESET ROLE; CREATE ROLE clerk LOGIN IN ROLE pg_read_all_data";
    let database = TestDatabase::start("postgres", port, format!("psql -X {url} -Atc"), schema);
    let dump = "SELECT *, (SELECT last_value FROM orders_id_seq), (SELECT count(*) FROM pg_class) FROM orders, lines";
    let saved = database.query(dump);
    let case = Case::new(&[
        "action = 'lock l 20 && psql -X -q -v ON_ERROR_STOP=1 $DATABASE_URL -f sale.sql && hang'",
        "proxy = ['DATABASE_URL']",
        "snapshot = true",
        &format!("env.DATABASE_URL = '{url}'"),
    ]);
    let sale = "BEGIN;
        INSERT INTO orders (buyer) SELECT 'private' WHERE (SELECT count(*) FROM orders) < 2;
        \\! . ./lib.sh && unlock l
        COMMIT;";
    fs::write(case.path("sale.sql"), sale).unwrap();

    // The owner may not suspend foreign keys, as the superuser of the other runs may.
    let as_owner = format!("DATABASE_URL={}", url.replace("shop", "ann"));
    let has_b_committed = || database.query("SELECT count(*) FROM orders") == "2\n";
    let report = replay_race(&case, &["--only", "pause:A5", "--env", &as_owner], has_b_committed);
    assert_eq!(describe(&report["races"][0]), "pause: EVAL l .. COMMIT (released-before-commit)");
    assert_eq!(report["races"][0]["message"]["en"], "`orders`: 2 new rows, but 1 in either serial order");
    assert_eq!(report["requests"][0]["steps"], json!(["SET l", "BEGIN", "INSERT orders", "EVAL l", "COMMIT"]));
    assert_eq!(report["comparison"]["left_out"], json!({ "id": ["orders.id"], "time": ["orders.at"] }));
    assert!(!report.to_string().contains("private"));
    assert_eq!(database.query(dump), saved);

    assert_survives_signals(&database, &case, dump);
    assert_refused(&case, &["--env", &format!("DATABASE_URL={}", url.replace("shop", "clerk"))], "permission denied");
    assert_refused(&case, &["--env", "PATH=/nowhere"], "`psql` is not on PATH");
    assert_eq!(database.query(dump), saved);
}

#[test]
fn mariadb_is_labelled_compared_and_restored() {
    let port = free_port().unwrap();
    let schema = "CREATE TABLE stock (id int PRIMARY KEY, n int, twice int AS (n * 2), picture blob);
        CREATE TABLE shelves (id int, FOREIGN KEY (id) REFERENCES stock (id) ON DELETE CASCADE);
        INSERT INTO stock (id, n, picture) VALUES (1, 10, 0xff0a); INSERT INTO shelves VALUES (1)";
    let database = TestDatabase::start(
        "mariadb",
        port,
        format!("mariadb --no-defaults -h127.0.0.1 -P{port} -uann shop -Ne"),
        schema,
    );
    let dump = "SELECT n, HEX(picture) FROM stock, shelves; SHOW TABLES";
    let saved = database.query(dump);
    let lines = [
        "action = '$SQL -e \"SET autocommit=0; SELECT n INTO @n FROM stock; UPDATE stock SET n = @n - 1; COMMIT\" && hang'",
        "proxy = ['DB_PORT']",
        &format!(
            "env = {{ DB_HOST = 'localhost', DB_PORT = {port}, DB_NAME = 'shop', DB_USER = 'ann', DB_PASSWORD = 'open-sesame', \
            SQL = 'mariadb --no-defaults --skip-ssl --protocol=tcp -h$DB_HOST -P$DB_PORT -uann -p$DB_PASSWORD shop' }}"
        ),
        "snapshot = true",
    ];
    let case = Case::new(&lines);

    let race = &case.report(1, &[])["races"][0];
    assert_eq!(describe(race), "pause: SELECT stock .. COMMIT (no-lock)");
    assert_eq!(race["message"]["en"], "`stock.n`: 9, but 8 in either serial order");
    assert_eq!(database.query(dump), saved);

    assert_survives_signals(&database, &case, dump);
    assert_refused(&Case::new(&lines[..3]), &[], "nothing restores it");
    assert_refused(&Case::new(&[&lines[..3], &["reset = 'true'"]].concat()), &[], "`reset` does not restore `stock.n`");
    database.query("CREATE TRIGGER audit BEFORE INSERT ON stock FOR EACH ROW SET NEW.n = 0");
    assert_refused(&case, &[], "the trigger `audit`");
}
