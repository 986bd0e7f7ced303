//! Runs of a job that nobody starts, and runs that a time limit cuts off.

use expect_test::expect;
use locklab_core::checker::{Property, Report, Verdict, check};
use locklab_core::history::{ClientEvent, EventKind};

use crate::explain::headlines::answer;
use crate::support;

const JOB: &str = "lock = { kind = 'token-lua', ttl = '10s' }\nresource.kind = 'job'";
const EVERY_MINUTE: &str = "work = '5s', every = '1m', runs = 4, wait = '0s'";

fn report(text: &str) -> Report {
    let scenario = support::scenario("test", &format!("title = 'test'\n{text}"));
    check(&support::run(&scenario, &scenario.lock.kind).history)
}

fn lone_scheduler(fault: &str) -> String {
    format!("{JOB}\nclient = [{{ name = 'A', {EVERY_MINUTE} }}]\nfault = [{{ {fault} }}]")
}

#[test]
fn runs_that_are_due_while_the_scheduler_is_away_are_reported() {
    let crash = lone_scheduler("crash = 'A', at = '30s', restart_after = '1h'");
    expect![[r#"
        Work not done: 3 of 4 runs were never done
        3 runs never started: A was down when the first of them was due."#]]
    .assert_eq(&answer(&crash));
    expect![[r#"
        No damage: 3 of 4 runs never started
        No two clients competed for the lock.
        3 runs never started: A was down when the first of them was due."#]]
    .assert_eq(&answer(&crash.replace("'job'", "'work'")));
    expect![[r#"
        Work not done: 1 of 4 runs was never done
        Run 4 never started: A was paused when it was due."#]]
    .assert_eq(&answer(&lone_scheduler("pause = 'A', at = '130s'")));
    let long_lease = lone_scheduler("crash = 'A', at = '2s', restart_after = '70s'").replace("'10s'", "'24h'");
    expect![[r#"
        Lock stuck: A crashed while holding the lock, and the lock blocked 2 runs in a row
        Also, 4 of 4 runs were never done.
        A crashed, and the lock stayed taken: its lease was for 1 d, and a run was due every 1 min. Run 2 never started: A was down when it was due.
        Use a lease of 30 s, and renew it with a watchdog. What remains is that 2 of 4 runs were never done. A long pause can now outlast the lease."#]].assert_eq(&answer(&long_lease));
}

#[test]
fn a_run_is_missed_exactly_if_both_hosts_are_down_when_it_is_due() {
    let outages = [20..40, 20..70, 20..130, 70..130, 70..900, 130..190, 190..900];
    for (a, b) in outages.iter().flat_map(|a| outages.iter().map(move |b| (a, b))) {
        let [crash_a, crash_b] = [("A", a), ("B", b)].map(|(name, down)| {
            format!("{{ crash = '{name}', at = '{}s', restart_after = '{}s' }}", down.start, down.len())
        });
        let text = format!(
            "{JOB}\nclient = [{{ name = 'A', {EVERY_MINUTE} }}, {{ name = 'B', {EVERY_MINUTE} }}]
            fault = [{crash_a}, {crash_b}]"
        );
        let unattended = [0, 60, 120, 180].into_iter().filter(|due| a.contains(due) && b.contains(due)).count();
        let report = report(&text);
        assert_eq!((report.metrics.missed_runs, report.accounting.job_runs()), (unattended as u64, 4), "{text}");
    }
}

#[test]
fn a_job_at_the_time_limit_is_unknown_unless_it_is_stuck() {
    let job = format!("{JOB}\nclient = [{{ name = 'A', starts = '1s', work = '5m' }}]");
    expect![[r#"
        Not judged: the run was cut off before the work was done
        No two clients competed for the lock."#]]
    .assert_eq(&answer(&format!("time_limit = '2m'\n{job}").replace("token-lua", "watchdog")));
    let stuck = format!("{job}\nfault = [{{ command = 'SET lock other', at = '0s' }}]");
    assert_eq!(*report(&format!("time_limit = '20s'\n{stuck}")).verdict(Property::NoMissedRun), Verdict::Unknown);
    assert_eq!(report(&format!("time_limit = '2m'\n{stuck}")).metrics.missed_runs, 1);
    assert_eq!(report(&stuck).metrics.missed_runs, 1);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_time_limit_adds_no_missed_run_and_turns_no_miss_into_a_pass() {
    let clients = [
        "{ name = 'A', work = '5s' }",
        "{ name = 'A', work = '5s', redeliver_after = '50s' }",
        "{ name = 'A', work = '5s', visibility_timeout = '20s' }",
        "{ name = 'A', work = '5s' }, { name = 'B', work = '5s', starts = '70s' }",
        "{ name = 'A', work = '5s', every = '20s', runs = 4, wait = '0s' }",
        "{ name = 'A', work = '50s', every = '20s', runs = 3 }",
        "{ name = 'A', work = '5s', every = '20s', runs = 4, redeliver_after = '50s' }",
        "{ name = 'A', work = '5s', every = '20s', runs = 4 }, { name = 'B', work = '5s', every = '40s', runs = 2 }",
    ];
    let faults = [
        "crash = 'A'",
        "crash = 'A', restart_after = '25s'",
        "pause = 'A', for = '50s'",
        "slow = 'resource', by = '50s'",
    ];
    for (clients, fault) in clients.iter().flat_map(|clients| faults.map(|fault| (clients, fault))) {
        let text = format!("{JOB}\nclient = [{clients}]\nfault = [{{ {fault}, at = '2s' }}]");
        let missed = report(&text).metrics.missed_runs;
        for limit in (3..200).step_by(4) {
            let cut_off = report(&format!("time_limit = '{limit}s'\n{text}"));
            assert!(cut_off.metrics.missed_runs <= missed, "at {limit} s:\n{text}");
            assert!(missed == 0 || !cut_off.passes(), "at {limit} s:\n{text}");
        }
    }
}

#[test]
fn a_queue_does_not_shift_the_schedule_of_a_restarted_client() {
    for queue in ["redeliver_after = '15s'", "visibility_timeout = '15s'"] {
        let crash = lone_scheduler("crash = 'A', at = '2s', restart_after = '20s'");
        let text = format!("title = 'test'\n{}", crash.replace("runs = 4", &format!("runs = 4, {queue}")));
        let history = support::run(&support::scenario("test", &text), "token-lua").history;
        let later_runs = history.events.iter().filter(|event| {
            matches!(event.kind, EventKind::Client { event: ClientEvent::Started { run: 2.., .. }, .. })
        });
        assert_eq!(Vec::from_iter(later_runs.map(|event| event.at.0 / 1_000_000)), [60, 120, 180], "{queue}");
    }
}

#[test]
fn neither_retries_nor_another_job_hide_a_job_that_is_stuck() {
    let jobs = "time_limit = '5m'\nlock = { kind = 'token-lua', key = '{cell}' }
        resource = { kind = 'job', cells = ['x', 'y'] }
        client = [
            { name = 'A', cell = 'x', starts = '1s', work = '5s', wait = '2s', on_acquire_failure = 'retry' },
            { name = 'B', cell = 'y', work = '5s', every = '20s', runs = 100 },
            { name = 'C', cell = 'y', work = '5s', starts = '1h' },
        ]";
    for fault in ["crash = 'A', at = '2s'", "pause = 'A', at = '2s'", "command = 'SET x other', at = '0s'"] {
        let text = format!("{jobs}\nfault = [{{ {fault} }}, {{ pause = 'B', at = '290s', for = '1s' }}]");
        assert_eq!(report(&text).metrics.missed_runs, 1, "{fault}");
    }
}

#[test]
fn a_run_is_due_by_the_clock_of_its_client() {
    let with_clock = |offset| {
        let crash = lone_scheduler("crash = 'A', at = '30s', restart_after = '20s'");
        format!("time_limit = '65s'\nclocks.A = '{offset}'\n{crash}")
    };
    assert!(answer(&with_clock("+20s")).contains("Run 2 never started: A was down"));
    assert!(report(&with_clock("-20s")).passes());
}

#[test]
fn a_queue_brings_back_only_the_run_that_had_started() {
    let crash = lone_scheduler("crash = 'A', at = '2s', restart_after = '130s'")
        .replace("runs = 4", "runs = 4, redeliver_after = '130s'");
    let report = report(&crash);
    assert_eq!((report.metrics.runs, report.metrics.missed_runs), (2, 2));
}

#[test]
fn an_edit_gets_no_credit_for_a_later_time_limit() {
    let answer = answer(&format!(
        "time_limit = '100s'\n{JOB}\nclient = [{{ name = 'A', work = '5s' }}, {{ name = 'B', starts = '98s', work = '5s' }}]
        fault = [{{ crash = 'A', at = '2s' }}]"
    ));
    assert!(!answer.starts_with("No damage") && !answer.contains("queue"), "{answer}");
}

#[test]
fn a_crash_between_two_runs_is_not_blamed_for_a_run_that_was_given_up() {
    let [a, b] = ["A", "B"].map(|name| format!("{{ name = '{name}', operation = 'job-{name}', {EVERY_MINUTE} }}"));
    let answer = answer(&format!("{JOB}\nclient = [{a}, {b}]\nfault = [{{ crash = 'A', at = '30s' }}]"));
    assert!(answer.contains("B stopped before"), "{answer}");
}

#[test]
fn a_client_that_is_back_may_start_a_run_late() {
    let faults = "crash = 'A', at = '10s', restart_after = '1s' }, { pause = 'A', at = '59s', for = '3s'";
    let report = report(&format!("time_limit = '61s'\n{}", lone_scheduler(faults)));
    assert_eq!(*report.verdict(Property::NoMissedRun), Verdict::Unknown);
}

#[test]
fn a_hung_client_is_blamed_and_not_the_client_of_another_job() {
    let answer = answer(
        "time_limit = '100s'
        lock = { kind = 'token-lua', key = '{cell}' }\nresource = { kind = 'job', cells = ['x', 'y'] }
        client = [
            { name = 'A', cell = 'x', work = '5s' },
            { name = 'B', cell = 'y', work = '5s', starts = '95s' },
            { name = 'C', cell = 'y', work = '5s', starts = '96s' },
        ]
        fault = [{ pause = 'A', at = '2s' }, { crash = 'B', at = '97s', restart_after = '20s' }]",
    );
    assert!(answer.contains("A hung before") && !answer.contains("B crashed"), "{answer}");
}

#[test]
fn only_a_later_client_of_the_same_job_keeps_it_open() {
    let missed_with_later_client_of = |job| {
        let text = format!(
            "time_limit = '100s'\nlock.kind = 'token-lua'\nresource = {{ kind = 'job', cells = ['x', 'y'] }}
            fault = [{{ crash = 'A', at = '1s' }}]
            client = [
                {{ name = 'A', steps = ['lock', 'read y', '5s', 'call', 'unlock'] }},
                {{ name = 'B', steps = ['lock', 'read {job}', '5s', 'call', 'unlock'], starts = '200s' }},
            ]"
        );
        report(&text).metrics.missed_runs
    };
    assert_eq!(["x", "y"].map(missed_with_later_client_of), [1, 0]);
}

#[test]
fn a_job_is_not_stalled_while_a_row_is_handed_over() {
    let clients = "lock.kind = 'none'\nnetwork.latency = '100ms'
        resource = [{ name = 'row', stored_in = 'postgresql' }, { name = 'j', kind = 'job', stored_in = 'postgresql' }]
        client = [
            { name = 'A', steps = ['begin', 'read row for-update', '200s', 'commit'] },
            { name = 'B', steps = ['begin', 'read row for-update', 'write j', 'commit'], starts = '1s' },
        ]";
    for limit in (200_000..201_500).step_by(50) {
        assert_eq!(report(&format!("time_limit = '{limit}ms'\n{clients}")).metrics.missed_runs, 0, "at {limit} ms");
    }
}

#[test]
fn a_waiter_behind_a_stuck_holder_and_a_later_reader_keep_no_job_open() {
    let text = "time_limit = '200s'\nlock = { kind = 'watchdog', ttl = '10s' }\nresource.kind = 'job'
        fault = [{ partition = 'A', from = 'resource', at = '2s' }]
        client = [
            { name = 'A', work = '5s', on_resource_timeout = 'retry' },
            { name = 'B', work = '1s', starts = '1s' },
            { name = 'C', steps = ['read'], starts = '1h' },
        ]";
    assert_eq!(report(text).metrics.missed_runs, 1);
}

#[test]
fn a_queue_does_not_end_the_outage_of_a_scheduler() {
    for (restart, missed) in [("", 3), (", restart_after = '130s'", 2)] {
        for queue in ["redeliver_after = '20s'", "visibility_timeout = '20s'"] {
            let crash = lone_scheduler(&format!("crash = 'A', at = '2s'{restart}"));
            let text = crash.replace("runs = 4", &format!("runs = 4, {queue}"));
            assert_eq!(report(&text).metrics.missed_runs, missed, "{text}");
        }
    }
}
