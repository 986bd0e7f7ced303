//! Live runs on local PostgreSQL and PgBouncer.

use std::fs;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Stdio;

use locklab_core::history::{Access, EventKind, History};
use locklab_core::time::{Span, Time};

use crate::cleanup::wait_until;
use crate::support::{command, locklab_with, run_each_lock};

/// Asserts that a live run meets its expectation and uses PostgreSQL.
fn assert_runs(arguments: &[&str]) {
    let output = &run_each_lock(arguments, &[])[0];
    assert!(output.stdout.contains("Ran on PostgreSQL "), "{arguments:?}: {}", output.stdout);
}

#[test]
fn single_statement_techniques_run_on_postgresql() {
    assert_runs(&["scenarios/database/unique-key.toml"]);
    assert_runs(&["scenarios/database/version-column.toml"]);
}

#[test]
fn row_locks_and_client_crashes_run_on_postgresql() {
    assert_runs(&["scenarios/database/for-update.toml", "--lock", "for-update"]);
    assert_runs(&["scenarios/database/crash-in-transaction.toml"]);
}

#[test]
fn advisory_lock_is_lost_on_disconnect_or_restart() {
    assert_runs(&["scenarios/database/connection-lost.toml", "--lock", "advisory-lock"]);
    assert_runs(&["scenarios/database/server-restart.toml", "--lock", "advisory-lock"]);
}

#[test]
fn advisory_locks_obey_the_wait_on_postgresql() {
    for lock in ["advisory-lock", "advisory-xact"] {
        let scenario = format!(
            "title = 't'\nlock.kind = '{lock}'\nresource.stored_in = 'postgresql'\n\
             client = [{{ name = 'A', work = '1s' }}, {{ name = 'B', starts = '100ms', work = '1s', wait = '250ms' }}, \
             {{ name = 'C', starts = '550ms', work = '100ms', wait = '5s' }}]\n\
             expect = {{ events = ['B.acquire-failed', 'C.wrote'], violated = ['no-failed-request'] }}"
        );
        let output = locklab_with(&["run", "-", "--live"], &[], scenario.as_bytes());
        assert_eq!(output.code, Some(0), "{}{}", output.stdout, output.stderr);
    }
}

#[test]
fn postgresql_supports_clock_jumps() {
    assert_runs(&["scenarios/database/lease-clock-jump.toml"]);
}

#[test]
fn client_clock_lease_runs_on_postgresql() {
    assert_runs(&["scenarios/database/app-clock-skew.toml", "--lock", "shedlock-app-clock"]);
}

#[test]
fn pooler_shares_session_locks_but_not_transaction_locks() {
    for scenario in ["scenarios/database/pooler-shares-lock.toml", "scenarios/database/pooler-leaks-lock.toml"] {
        let text = run_each_lock(&[scenario], &[])[0].unwrapped();
        assert!(
            text.contains(" behind PgBouncer ") && !text.contains("expects a different result"),
            "{scenario}: {text}"
        );
    }
}

#[test]
fn waiter_acquires_a_leaked_lock_when_its_session_is_retired() {
    let scenario = include_str!("../../../scenarios/database/pooler-leaks-lock.toml");
    let add_waiter = "[[client]]\nname = \"B\"\nstarts = \"1s\"\nwork = \"100ms\"\n\n[[fault]]\ncommand = \"BEGIN\"";
    // B gets the session that ran the failed unlock, and waits for the session that still holds A's lock.
    let scenario = scenario
        .replace("work = \"1s\"", "work = \"700ms\"")
        .replace("900ms", "500ms")
        .replace("1100ms", "1300ms")
        .replacen("[[fault]]\ncommand = \"BEGIN\"", add_waiter, 1)
        .replace("\"transaction\"\n", "\"transaction\"\npool_lifetime = \"3s\"\n");
    let (scenario, _) = scenario.split_once("[expect.").expect("the scenario has expectations");
    let time_limit = "time_limit = \"20s\"\n";
    let scenario = format!(
        "{time_limit}{scenario}[expect.advisory-lock]\nviolated = [\"no-leak\"]\n\
         events = [\"A.release-failed\", \"B.acquired\"]\n"
    );
    let simulated = locklab_with(&["run", "-"], &[], scenario.as_bytes());
    assert_eq!(simulated.code, Some(0), "{}{}", simulated.stdout, simulated.stderr);
    let output = locklab_with(&["run", "-", "--live"], &[], scenario.as_bytes());
    assert_eq!(output.code, Some(0), "{}{}", output.stdout, output.stderr);
}

#[test]
fn a_run_does_not_wait_an_hour_for_the_pooler_to_retire_a_session() {
    let run = ["run", "cli/tests/it/command/inputs/lock-left-in-pool.toml"];
    let [simulated, live] = [&[][..], &["--live", "--time-scale", "10", "--timeout", "1m"]].map(|flags| {
        let output = locklab_with(&[&run, flags].concat(), &[], b"");
        assert!(output.unwrapped().contains("which the pooler kept open"), "{}", output.stdout);
        (output.code, output.stdout.split(':').next().map(str::to_owned))
    });
    assert_eq!(live, simulated);
}

#[test]
fn missing_pgbouncer_exits_with_3_and_an_install_hint() {
    let arguments = ["run", "scenarios/database/pooler-shares-lock.toml", "--live"];
    let output = locklab_with(&arguments, &[("LOCKLAB_PGBOUNCER", "/nowhere")], b"");
    assert_eq!((output.code, output.stdout.as_str()), (Some(3), ""), "{}", output.stderr);
    assert!(output.stderr.contains("PgBouncer is not installed"), "{}", output.stderr);
    assert!(output.stderr.contains("apt-get install pgbouncer"), "{}", output.stderr);
}

#[test]
fn missing_postgresql_exits_with_3_and_an_install_hint() {
    let arguments = ["run", "scenarios/database/crash-in-transaction.toml", "--live"];
    let output = locklab_with(&arguments, &[("LOCKLAB_POSTGRESQL", "/nowhere")], b"");
    assert_eq!((output.code, output.stdout.as_str()), (Some(3), ""), "{}", output.stderr);
    assert!(output.stderr.contains("PostgreSQL is not installed"), "{}", output.stderr);
    assert!(output.stderr.contains("apt-get install postgresql"), "{}", output.stderr);
}

#[test]
fn killed_run_cleans_up_postgresql() {
    let dir = tempfile::tempdir().unwrap();
    let mut command = command(&["run", "scenarios/database/for-update.toml", "--lock", "for-update", "--live"]);
    command.env("TMPDIR", dir.path()).process_group(0).stdout(Stdio::null()).stderr(Stdio::null());
    let mut run = command.spawn().unwrap();
    // The server's own processes, plus the backends of the driver and the clients.
    wait_until("PostgreSQL has sessions", || processes_in(dir.path()) > 6);
    run.kill().unwrap();
    run.wait().unwrap();
    wait_until("PostgreSQL is gone", || processes_in(dir.path()) == 0);
    wait_until("the run's folder is gone", || fs::read_dir(dir.path()).unwrap().next().is_none());
}

/// Counts the processes whose working directory is under the given one, as a PostgreSQL backend's is.
fn processes_in(dir: &Path) -> usize {
    let all = glob::glob("/proc/[0-9]*/cwd").unwrap().flatten();
    all.filter(|cwd| fs::read_link(cwd).is_ok_and(|cwd| cwd.starts_with(dir))).count()
}

#[test]
fn the_row_of_a_client_that_is_cut_off_stays_locked_on_postgresql() {
    let scenario = include_str!("../../../core/tests/it/data/verdicts/row-lock-partition.toml");
    let history = |options: &[&str]| {
        let command = ["run", "-", "--set", "servers.keep_alive=2h", "--format", "history"];
        let output = locklab_with(&[&command, options].concat(), &[], scenario.as_bytes());
        History::from_jsonl(&output.stdout).expect(&output.stderr)
    };
    let (simulated, live) = (history(&[]), history(&["--live"]));
    let is_read = |kind: &EventKind| matches!(kind, EventKind::Effect(effect) if effect.access == Access::Read);
    let reads = Vec::from_iter(live.events.iter().filter(|it| is_read(&it.kind)).map(|it| it.at.since(Time::START)));
    assert_eq!(reads, [Span::ZERO, Span::from_secs(7_200)]);
    assert_eq!(live.events, simulated.events);
    assert!(locklab_with(&["run", "-", "--live"], &[], scenario.as_bytes()).stdout.contains("PostgreSQL "));
}
