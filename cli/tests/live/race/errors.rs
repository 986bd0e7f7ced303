//! A search that cannot give an answer says why, and leaves no process behind.

use std::fs;
use std::path::Path;
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};

use super::{COUNTER, Case};
use crate::cleanup::wait_until;

/// Starts a process that leaves its session, and writes its id to the file `daemon`.
const DAEMON: &str = "setsid sleep 600 & echo $! > daemon.new; mv daemon.new daemon";

fn assert_fails(lines: &[&str], code: i32, expected: &[&str]) -> Case {
    let case = Case::new(lines);
    let output = case.run(&["--timeout", "40s"]);
    assert_eq!(output.code, Some(code), "{}{}", output.stdout, output.stderr);
    assert!(expected.iter().all(|text| output.stderr.contains(text)), "{}", output.stderr);
    case
}

fn assert_daemon_ends(case: &Case) {
    let process = Path::new("/proc").join(fs::read_to_string(case.path("daemon")).unwrap().trim());
    wait_until("the daemon has gone", || !process.exists());
}

#[test]
fn what_would_be_an_empty_or_wrong_verdict_is_bad_input() {
    let counts = "action = 'r INCR n'";
    assert_fails(&[counts, "check = 'echo too many; false'"], 2, &["without any concurrency", "too many"]);
    assert_fails(&["action = 'true'", COUNTER], 2, &["sent nothing through a proxy", "REDIS_URL"]);
    assert_fails(&["action = 'r GET n; echo log in; false'", COUNTER], 2, &["both actions fail", "log in"]);
    assert_fails(&[counts, "state = 'r GET typo'"], 2, &["`state` is empty"]);
    assert_fails(&[counts, "state = 'date +%N'"], 2, &["differs between two identical serial runs"]);
    assert_fails(
        &["action = 'r INCR n; echo >> log'", "state = 'cat log | wc -l'"],
        2,
        &["after a reset, `state` still"],
    );
    assert_fails(&[counts, "snapshot = true"], 2, &["no proxied variable names a running"]);
}

#[test]
fn an_address_must_be_set_and_on_this_machine() {
    let lines = |value| ["action = 'r INCR n'", COUNTER, "proxy = ['DB']", value];
    assert_fails(&lines(""), 2, &["DB, which is not set"]);
    assert_fails(&lines("env.DB = 'sqlite:///shop.db'"), 2, &["SQLite"]);
    assert_fails(&lines("env.DB = 'postgresql://ann@/shop?host=/run/postgresql'"), 2, &["Unix socket", "127.0.0.1"]);
    assert_fails(&lines("env.DB = 'shop'"), 2, &["no TCP address"]);
    assert_fails(&lines("env.DB = 'postgresql://ann:secret@192.0.2.1/shop'"), 2, &["192.0.2.1", "--allow-remote"]);
}

#[test]
fn a_server_that_exits_is_reported_with_its_output() {
    let server = format!("server = '{DAEMON}; echo no port for me: $DB_PASSWORD; exit 7'");
    let lines = [&server, "action = 'echo $PORT'", COUNTER, "env.DB_PASSWORD = 'open-sesame'"];
    assert_daemon_ends(&assert_fails(&lines, 3, &["exited with code 7", "no port for me: ***"]));
}

#[test]
fn an_action_that_hangs_is_reported_with_its_output() {
    let action = format!("action = '{DAEMON}; echo waiting; sleep 600'");
    assert_daemon_ends(&assert_fails(&[&action, COUNTER], 3, &["`action A` did not finish within 10 s", "waiting"]));
}

#[test]
fn an_interrupt_says_what_was_left_and_no_signal_leaves_a_process() {
    for signal in [Signal::INT, Signal::KILL] {
        // Only a trial can make an action find the lock taken.
        let action = format!("action = 'lock l || {{ {DAEMON}; sleep 600; }}; increment; unlock l'");
        let case = Case::new(&[&action, COUNTER]);
        let search = case.command(&[]).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        wait_until("a trial is running", || Path::new(&case.path("daemon")).exists());
        kill_process(Pid::from_child(&search), signal).unwrap();
        let output = search.wait_with_output().unwrap();
        assert_daemon_ends(&case);
        if signal == Signal::INT {
            let report = String::from_utf8_lossy(&output.stdout);
            assert!(output.status.code() == Some(3) && report.contains("of the planned trials left"), "{report}");
        }
    }
}

#[test]
fn an_action_that_fails_at_once_is_quoted_without_waiting_for_done() {
    let lines = [
        "server = 'echo no such module; r BLPOP jobs 0'",
        "action = 'echo cannot import; false'",
        "done = 'false'",
        COUNTER,
    ];
    assert_fails(&lines, 2, &["sent nothing through a proxy", "cannot import", "no such module", "not listening"]);
}
