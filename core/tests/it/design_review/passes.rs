//! Designs that block or lose work without damaging data. None of them may pass in silence.

use expect_test::expect;
use locklab_core::api::{self, RunSpec};
use locklab_core::design_review::{Budget, Condition, DesignReport, DesignRequest, FaultRow, review_design};
use locklab_core::scenario::{Scenario, set};
use locklab_core::sweep::FailureMode::{self, CrashHolding, DropReply, Error, Partition};

use super::remedies::files;
use super::search::{cells, design, remedies};

fn input(name: &str, settings: &[&str]) -> Scenario {
    let (_, text) = files("passes").into_iter().find(|(known, _)| known == name).unwrap();
    let text = settings.iter().fold(text, |text, setting| set(&text, setting).unwrap());
    Scenario::parse(name, &text).unwrap()
}

fn review(scenario: &Scenario, only: &[FailureMode]) -> DesignReport {
    let only = only.iter().copied().map(Condition::from).collect();
    let request = DesignRequest::new(RunSpec::from(scenario));
    review_design(&DesignRequest { only, has_other_locks: false, budget: Budget::per_search(100), ..request }).unwrap()
}

fn first_line_of_run(scenario: &Scenario) -> String {
    let result = api::run(&RunSpec::from(scenario)).unwrap();
    let run = result.checked().unwrap();
    run.report.headline(&run.history).text().english().to_owned()
}

#[test]
fn a_run_names_the_work_that_is_blocked_or_lost() {
    let error = |client: &str, at: &str| format!("fault=[{{ error = '{client}', at = '{client}.{at}' }}]");
    let crash =
        |client: &str| format!("fault=[{{ crash = '{client}', at = '{client}.acquired', restart_after = '1s' }}]");
    let cases = [
        ("unlock-outside-finally", vec![error("buyer-1", "acquired")]),
        ("error-on-a-schedule", vec![error("host-1", "acquired")]),
        ("error-on-the-unlock", vec![error("app-1", "write-sent")]),
        ("error-on-the-unlock", vec![error("app-1", "before-unlock")]),
        ("webhook-marker", vec![]),
        ("webhook-marker", vec![crash("webhook-1")]),
        ("webhook-marker", vec![crash("webhook-1"), "skipped_run=acceptable".to_owned()]),
        ("permanent-marker", vec![]),
        ("permanent-marker", vec!["lock.key=seen".to_owned()]),
        ("skipped-night", vec![crash("host-1")]),
        ("skipped-night", vec![crash("host-1"), "skipped_run=done-by-next".to_owned()]),
        ("queued-work", vec![crash("worker-1")]),
        ("redisson-lost-reply", vec![]),
        ("redisson-lost-reply", vec!["timeout=5s".to_owned()]),
    ];
    let lines = cases.map(|(name, settings)| {
        let settings = Vec::from_iter(settings.iter().map(String::as_str));
        format!("{name}: {}\n", first_line_of_run(&input(name, &settings)))
    });
    expect![[r#"
        unlock-outside-finally: Lock stuck: an error made buyer-1 skip its unlock, which left the lock taken for 1 h
        error-on-a-schedule: Lock stuck: host-1 finished without unlocking, and the lock blocked 2 runs in a row
        error-on-the-unlock: Not judged: app-1's error at "app-1.write-sent" had no effect
        error-on-the-unlock: Lock stuck: app-1 finished without unlocking, and the lock keeps being renewed
        webhook-marker: No damage: webhook-2 did not get the lock, and so did not repeat the work
        webhook-marker: Work not done: event-1 was never done, and its marker turned the repeat away
        webhook-marker: No damage: 1 run was never done, which the file accepts
        permanent-marker: No damage: hook-2 did not get the lock, and so did not repeat the work
        permanent-marker: Lock stuck: hook-1 finished without unlocking, and the lock never expires
        skipped-night: Work not done: 1 of 2 runs was never done
        skipped-night: No damage: host-2 did not get the lock, and so did not repeat the work
        queued-work: Work not done: worker-2's message was lost, and this happened once more
        redisson-lost-reply: Lock stuck: app-1 hung while holding the lock
        redisson-lost-reply: No damage: app-1's request timed out
    "#]]
    .assert_eq(&lines.concat());
}

#[test]
fn a_review_names_the_work_that_is_blocked_or_lost() {
    let cases: [(&str, &[&str], FailureMode); 14] = [
        ("unlock-outside-finally", &[], Error),
        ("error-on-a-schedule", &[], Error),
        ("error-on-the-unlock", &[], Error),
        ("webhook-marker", &[], CrashHolding),
        ("permanent-marker", &[], CrashHolding),
        ("skipped-night", &[], CrashHolding),
        ("two-hosts-one-schedule", &[], CrashHolding),
        ("done-by-next", &[], CrashHolding),
        ("queued-work", &[], CrashHolding),
        ("redisson-lost-reply", &["fault=[]"], DropReply),
        ("advisory-keep-alive", &[], Partition),
        ("advisory-keep-alive", &["servers.keep_alive=2h11m"], Partition),
        ("postgresql-foreign-key", &[], Error),
        ("key-older-than-a-day", &[], Error),
    ];
    let lines = cases.map(|(name, settings, mode)| {
        let report = review(&input(name, settings), &[mode]);
        format!("{name}: {} [{}]\n", report.diagnosis.summary.english(), remedies(&report))
    });
    expect![[r#"
        unlock-outside-finally: At risk: an exception can keep the lock taken when nobody uses it [unlock]
        error-on-a-schedule: At risk: an exception can keep the lock taken when nobody uses it [unlock]
        error-on-the-unlock: Safe: none of the selected faults oversells the stock []
        webhook-marker: At risk: a process crash can lose a request, whose repeat the marker turns away []
        permanent-marker: At risk: a process crash can lose a request, whose repeat the marker turns away [unlock write-key]
        skipped-night: At risk: a process crash can leave a scheduled run undone []
        two-hosts-one-schedule: Safe if each host's run is a different request: none of the selected faults damages the data []
        done-by-next: Safe: none of the selected faults makes two runs overlap []
        queued-work: At risk: a process crash can lose a message from the queue []
        redisson-lost-reply: Safe if requests time out: none of the selected faults oversells the stock []
        advisory-keep-alive: Safe: none of the selected faults damages the data, but a network fault can block other requests for 2 h 11 min []
        advisory-keep-alive: Safe: none of the selected faults damages the data, but a network fault can block other requests for 2 h 11 min []
        postgresql-foreign-key: Safe if `payments` has no foreign key to `invoice`, or `invoice` is read with `FOR NO KEY UPDATE`: none of the selected faults damages the data []
        key-older-than-a-day: Safe if no fault outlasts the queue's deliveries (4 d), and if the provider keeps an idempotency key for 4 d: none of the selected faults damages the data or makes the third party act twice []
    "#]].assert_eq(&lines.concat());
}

#[test]
fn a_job_whose_record_was_never_written_is_half_done() {
    let crash = "fault=[{ crash = 'A', at = 'A.before-write' }]";
    let job = design("lock, read, call, write, unlock", &["resource.kind=job ; wait=0s ; B.starts=0s", crash]);
    assert!(first_line_of_run(&job).starts_with("Work not done"), "{}", first_line_of_run(&job));
}

#[test]
fn a_long_lease_is_named_although_each_request_soon_gives_up() {
    let settings = "resource.kind=ledger ; wait=3s";
    for (ttl, cell, is_named) in [
        ("30s", "ok", false),
        ("2m", "ok (blocks others for 2 min)", false),
        ("1h", "ok (blocks others for 1 h)", true),
    ] {
        let scenario = design("lock, atomic, unlock", &[settings, &format!("ttl={ttl}")]);
        let report = review(&scenario, &[CrashHolding]);
        assert_eq!(cells(&report, FaultRow::Crash), [cell]);
        assert_eq!(report.diagnosis.summary.english().contains("can block other requests for"), is_named);
    }
}

#[test]
fn a_remedy_locks_the_parent_of_an_inserted_row_without_its_key() {
    let steps = "steps=['begin', 'insert payments', 'read invoice', '50ms', 'write invoice amount=10', 'commit']";
    let report = review(&input("postgresql-foreign-key", &[steps]), &[Error]);
    let remedy = report.remedies.iter().find(|remedy| remedy.edits == ["for-update"]).unwrap();
    assert!(remedy.code.programs[0].diff.english().contains("FOR NO KEY UPDATE"), "{remedy:?}");
}

/// Five buyers do all their work before they take the lock, and then count and insert at once.
fn without_work_under_the_lock(settings: &[&str]) -> Scenario {
    let steps = "read, 20ms, lock, begin, read, insert, commit, unlock";
    let rows = "resource.kind=rows ; resource.limit=3 ; stored_in=postgresql ; lock.kind=redis-py ; ttl=2m ; wait=5s";
    design(steps, &[&[rows], settings].concat())
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn work_before_the_lock_hides_no_harm() {
    let report = review(&without_work_under_the_lock(&[]), &[]);
    for row in [FaultRow::SlowWork, FaultRow::LostKey, FaultRow::Clock] {
        assert!(cells(&report, row)[0].starts_with("too many rows"), "{row:?}: {:?}", cells(&report, row));
    }
}

#[test]
fn the_test_of_a_stock_keep_alive_makes_no_client_give_up_sooner() {
    let report = review(&without_work_under_the_lock(&[]), &[FailureMode::StoreOutage]);
    assert!(cells(&report, FaultRow::Outage)[0].starts_with("ok"), "{:?}", cells(&report, FaultRow::Outage));
}

#[test]
fn a_pause_strikes_between_a_read_and_a_write_that_have_no_work_between_them() {
    // The error fails first, so no search is made for a pause.
    let report = review(&design("lock, 1s, read, write, unlock on=success", &[]), &[Error, FailureMode::Pause]);
    assert!(cells(&report, FaultRow::Pause)[0].starts_with("lost update"), "{:?}", cells(&report, FaultRow::Pause));
}
