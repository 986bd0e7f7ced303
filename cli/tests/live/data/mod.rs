//! Data in Redis, and in a PostgreSQL beside the lock's server. `exact` covers the built-in scenarios.

mod final_value;

use locklab_core::checker::check;
use locklab_core::history::History;

use crate::exact::events;
use crate::support::locklab;

pub const DEPOSITS: &str = "cli/tests/live/data/deposits.toml";
const DEADLOCK: &str = "cli/tests/live/data/deadlock.toml";

#[test]
fn guards_and_keys_in_redis_work_as_in_the_simulation() {
    let failover = "fault=[{ failover = 'replica-1', at = 'A.wrote' }]";
    for (settings, balance) in [
        (&[][..], "10001"),
        (&["resource.idempotency_key=false"], "10002"),
        (&["resource.guard=none"], "101"),
        (&["resource.guard=fencing"], "10001"),
        (&["resource.guard=fencing", "resource.fence_reads=false"], "10001"),
        (&["servers.redis=replicated", "servers.lag=500ms", failover], "10000"),
    ] {
        assert_same_events(DEPOSITS, settings, balance);
    }
}

#[test]
fn look_then_insert_ends_on_postgresql_as_in_the_simulation() {
    let programs = include_str!("../../../../core/tests/it/data/look_then_insert.txt");
    for line in programs.lines().filter(|line| !line.starts_with('#')) {
        let [steps, is_unique, rows, _] = Vec::from_iter(line.split(" | "))[..] else { panic!("{line}") };
        let [a, b] = ["A", "B"].map(|client| format!("{client}.steps=[{steps}]"));
        let index = format!("resource.bookings.unique_index={is_unique}");
        assert_same_events("core/tests/it/data/look_then_insert.toml", &[&a, &b, &index], rows);
    }
}

#[test]
fn limits_and_claims_in_redis_work_as_in_the_simulation() {
    let spend = "buyer.steps=['read', '1s', 'atomic amount=-80']";
    assert_same_events("tasks/spend", &["stored_in=redis", spend], "20");
    assert_same_events("tasks/order-status-cured", &["stored_in=redis"], "paid");
    assert_same_events("jobs/claim-first", &["stored_in=redis"], "0");
}

#[test]
fn owner_tokens_are_compared_as_in_the_simulation() {
    for store in ["stored_in=redis", "stored_in=postgresql"] {
        let run = ["run", "fencing/unordered-token", "--lock", "token-lua", "--set", store];
        assert_eq!(events(&[&run[..], &["--live"]].concat()), events(&run), "{store}");
    }
}

#[test]
fn the_victim_of_a_deadlock_is_the_first_to_check_after_the_cycle_closes() {
    let late_cycle = "B.steps=['begin', 'atomic right', '1600ms', 'atomic left', 'commit']";
    assert_same_events(DEADLOCK, &[], "100");
    assert_same_events(DEADLOCK, &[late_cycle], "1");
}

#[test]
fn postgresql_s_own_timer_ends_a_deadlock_beside_etcd() {
    let history = history(&["run", DEADLOCK, "--lock", "etcd", "--live"]);
    let environment = history.header.environment.to_string();
    assert!(environment.starts_with("etcd ") && environment.contains(" + PostgreSQL "), "{environment}");
    assert_eq!(balance(&history), "100");
}

#[test]
fn a_time_scale_divides_the_delay_of_a_redelivery() {
    let history = history(&["run", DEPOSITS, "--set", "resource.idempotency_key=false", "--live", "--time-scale", "5"]);
    assert_eq!(balance(&history), "10002");
    let end = history.events.last().unwrap().at;
    assert!(end.0 < 14_000_000, "the run ended at {end}, after the unscaled delay");
}

#[test]
fn a_report_says_that_mysql_was_simulated() {
    for (format, phrase) in [("text", "simulated the client library, data in MySQL"), ("json", " + simulated MySQL, ")]
    {
        let output = locklab(&["run", DEPOSITS, "--set", "stored_in=mysql", "--live", "--format", format]);
        assert!(output.unwrapped().contains(phrase), "{}{}", output.stdout, output.stderr);
    }
}

#[test]
fn mysql_is_refused_if_no_real_server_would_be_left() {
    for lock in ["for-update", "none"] {
        let output = locklab(&["run", DEPOSITS, "--set", "stored_in=mysql", "--live", "--lock", lock]);
        assert_eq!(output.code, Some(2), "{}{}", output.stdout, output.stderr);
        assert!(output.stdout.contains("MySQL is simulated only"), "{}{}", output.stdout, output.stderr);
    }
}

/// Checks that a live run has the events of its simulation, and that they leave this balance.
fn assert_same_events(file: &str, settings: &[&str], expected: &str) {
    let mut run = vec!["run", file];
    run.extend(settings.iter().flat_map(|setting| ["--set", setting]));
    assert_eq!(balance(&history(&run)), expected, "{settings:?}");
    assert_eq!(events(&[&run[..], &["--live"]].concat()), events(&run), "{settings:?}");
}

fn history(arguments: &[&str]) -> History {
    let output = locklab(&[arguments, &["--format", "history"]].concat());
    assert!(output.code.is_some_and(|code| code != 2), "{arguments:?}: {}{}", output.stdout, output.stderr);
    History::from_jsonl(&output.stdout).unwrap()
}

/// Returns the final value of the first cell.
fn balance(history: &History) -> String {
    check(history).accounting.cells[0].stored.as_deref().expect("the store can be read").to_owned()
}
