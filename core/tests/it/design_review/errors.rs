//! Errors in a review, and what a file says about them: its unlocks, its reactions and its isolation level.

use locklab_core::api::{self, RunSpec, ScenarioSource};
use locklab_core::checker::{Harm, RunVerdict};
use locklab_core::design_review::{DesignReport, DesignRequest, TestBed, Verdict, review_design};
use locklab_core::edits::Edit;
use locklab_core::edits::fix::{CheckedSimulation, Problem, find_for_run};
use locklab_core::scenario::library;
use locklab_core::sweep::FailureMode;

use super::one_verdict::{input, review_under, scope, with};
use super::search::{design, edits, offered_edits, system};

fn verdict(source: ScenarioSource, settings: &[&str]) -> RunVerdict {
    api::run(&with(source, settings)).unwrap().verdict().unwrap()
}

fn advice(review: &DesignReport) -> (Verdict, Vec<&str>) {
    (review.diagnosis.verdict, edits(review).iter().map(String::as_str).collect())
}

#[test]
fn only_an_error_lets_a_client_go_on_without_the_lock() {
    let settings = ["steps=['lock', 'read', '1s', 'write', 'unlock']", "redeliver_after=", "on_acquire_error=continue"];
    assert_eq!(verdict(input!("try-lock-consumer"), &settings), RunVerdict::NoDamage);
    let review = review_under(FailureMode::CrashServer, with(input!("try-lock-consumer"), &settings));
    assert_eq!((advice(&review).0, advice(&review).1[0]), (Verdict::AtRisk, "no-on_acquire_error"));
}

#[test]
fn an_error_is_tested_in_work_that_begins_in_the_instant_of_a_nested_lock() {
    for lock in ["redisson", "zookeeper"] {
        let file = format!(
            "title = 'Nested'\nlock.kind = '{lock}'\nresource.kind = 'ledger'\n[[client]]\nname = 'A'\ncount = 2\n\
             steps = ['lock', 'lock', '1s', 'unlock on=success', 'atomic', 'unlock']"
        );
        let review = review_under(FailureMode::Error, RunSpec::new(ScenarioSource::new("nested", &file)));
        assert_eq!(review.diagnosis.verdict, Verdict::AtRisk, "{lock}");
        assert!(lock != "redisson" || review.diagnosis.reasons[0].english().contains("skipped one of its unlocks"));
    }
}

#[test]
fn a_consumer_that_puts_its_message_back_loses_it_only_with_its_last_delivery() {
    let requeue = "on_acquire_failure=requeue";
    for queue in [&["deliveries=2"][..], &["redeliver_after=", "visibility_timeout=30s"]] {
        assert_eq!(verdict(input!("try-lock-consumer"), &[queue, &[requeue]].concat()), RunVerdict::NoDamage);
    }
    assert_eq!(verdict(input!("try-lock-consumer"), &[requeue, "deliveries=1"]), RunVerdict::WorkNotDone);
    let without_queue = with(input!("try-lock-consumer"), &[requeue, "redeliver_after="]).load().err().unwrap();
    assert!(without_queue.to_string().contains("needs a queue"), "{without_queue}");
    let review = review_under(FailureMode::Evict, RunSpec::new(input!("try-lock-consumer")));
    assert_eq!(advice(&review), (Verdict::Broken, vec!["requeue"]));
}

#[test]
fn only_a_lock_with_an_owner_check_is_released_after_a_timeout() {
    let review = review_under(FailureMode::Evict, RunSpec::new(input!("timed-out-acquire")));
    assert_eq!(advice(&review).1[0], "release-after-error");
    assert_eq!(verdict(input!("timed-out-acquire"), &["on_acquire_error=unlock"]), RunVerdict::NoDamage);
    let (plain_del, _) = with(input!("timed-out-acquire"), &["lock.kind=set-nx-ex"]).load().unwrap();
    assert!(!offered_edits(&system(&plain_del.scenario)).iter().any(|edit| matches!(edit, Edit::ReleaseAfterError)));
}

#[test]
fn a_review_follows_the_isolation_level_and_names_it() {
    for (source, settings, expected, level) in [
        (input!("room-in-mysql"), &[][..], Verdict::Broken, "REPEATABLE READ ("),
        (input!("room-in-mysql"), &["isolation=read-committed"], Verdict::Safe, "READ COMMITTED"),
        (input!("read-then-sell"), &[], Verdict::Safe, "REPEATABLE READ ("),
        (input!("read-then-sell"), &["isolation=snapshot"], Verdict::Broken, "with snapshot isolation"),
        (input!("read-then-sell"), &["stored_in=postgresql"], Verdict::Safe, "READ COMMITTED"),
    ] {
        let review = review_under(FailureMode::Pause, with(source, settings));
        assert_eq!(review.diagnosis.verdict, expected, "{settings:?}");
        assert!(scope(&review).contains(level), "{}", scope(&review));
    }
}

#[test]
fn a_serialization_failure_is_retried() {
    for settings in [&["isolation=snapshot"][..], &["isolation=repeatable-read", "stored_in=postgresql"]] {
        let review = review_under(FailureMode::Pause, with(input!("read-then-sell"), settings));
        assert_eq!((advice(&review), review.advised_verdict), ((Verdict::Broken, vec!["retry"]), Verdict::Safe));
    }
}

/// PostgreSQL takes the snapshot before the wait for the room, so the count misses the booking that it has waited for.
#[test]
fn a_snapshot_is_older_than_the_lock_that_its_first_statement_waited_for() {
    let steps = "steps=['begin', 'read room for-update', 'read bookings', '50ms', 'insert bookings', 'commit']";
    let in_postgres = ["resource.room.stored_in=postgresql", "resource.bookings.stored_in=postgresql"];
    let repeatable =
        |stores: &[&str]| verdict(input!("room-in-mysql"), &[stores, &[steps, "isolation=repeatable-read"]].concat());
    assert_eq!((repeatable(&in_postgres), repeatable(&[])), (RunVerdict::DataCorrupted, RunVerdict::NoDamage));
}

#[test]
fn a_lock_in_the_database_is_taken_before_a_transaction_that_has_a_snapshot() {
    let settings = [
        "resource.kind=rows",
        "resource.initial=",
        "resource.limit=1",
        "stored_in=postgresql",
        "isolation=repeatable-read",
        "lock.kind=advisory-lock",
        "steps=['begin', 'lock', 'read', '50ms', 'insert', 'commit', 'unlock']",
    ];
    let review = review_under(FailureMode::Pause, with(input!("read-then-sell"), &settings));
    assert_eq!((advice(&review).0, advice(&review).1[0]), (Verdict::Broken, "begin-inside"));
    assert!(review.diagnosis.example.unwrap().story.english().contains("snapshot before it waited for the lock"));
}

#[test]
fn clients_that_all_went_on_during_an_outage_are_told_to_stop() {
    let design = system(&library::find("application/go-on-when-redis-is-down").unwrap().scenario());
    let run = CheckedSimulation::new(&design, &design.scenario).unwrap();
    let advice = find_for_run(&design, &run, Problem::of_run(&run).unwrap());
    assert_eq!(advice.tested.unwrap().fix.design.edit_ids(), ["no-on_acquire_error"]);
}

#[test]
fn an_unlock_that_an_error_skips_moves_into_finally() {
    let spec = RunSpec::from(&design("lock, read, 1s, write, unlock on=success", &["lock.kind=watchdog"]));
    let review = review_under(FailureMode::Error, spec);
    assert_eq!((advice(&review), review.advised_verdict), ((Verdict::AtRisk, vec!["unlock"]), Verdict::Safe));
    let diff = review.remedies[0].code.programs[0].diff.english();
    assert!(diff.contains("+ try:") && diff.contains("+ finally: unlock"), "{diff}");
}

#[test]
fn a_marker_is_deleted_after_an_error() {
    let review = review_under(FailureMode::Error, RunSpec::new(input!("kept-marker")));
    assert_eq!(advice(&review), (Verdict::AtRisk, vec!["unlock-on-error"]));
}

#[test]
fn an_outage_leaves_a_payout_undone_unless_a_queue_outlasts_it() {
    let wallet =
        "resource.kind=ledger ; resource.idempotency_key=true ; third_party.idempotency_key=true ; lock.kind=none";
    for (steps, mode) in [("atomic, call", FailureMode::ThirdPartyOutage), ("call, atomic", FailureMode::StoreOutage)] {
        let harms = |queue: &[&str]| {
            let result =
                TestBed::new(system(&design(steps, &[&[wallet], queue].concat()))).unwrap().evaluate(mode.into());
            assert!(result.result.runs > 0, "{mode}");
            Vec::from_iter(result.harms.into_keys())
        };
        assert!(matches!(harms(&[])[..], [Harm::HalfDone(_)]), "{mode}");
        assert_eq!(harms(&["redeliver_after=30s"]), [], "{mode}");
    }
}

#[test]
fn no_assumed_timeout_cuts_a_slow_call_short() {
    let job = "resource.kind=job ; skip_if_done=true ; redeliver_after=5m ; third_party.idempotency_key=true";
    for lock in ["lock.kind=watchdog", "lock.kind=redlock ; ttl=100s"] {
        let scenario = design("lock, read, call 80s, write, unlock", &[job, lock]);
        let test_bed = TestBed::new(system(&scenario)).unwrap();
        assert!(!test_bed.evaluate(FailureMode::DropReply.into()).has(Harm::MissedRun), "{lock}");
    }
}

fn built_in(name: &str) -> ScenarioSource {
    ScenarioSource::new(name, library::find(name).unwrap().text)
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn damage_that_a_stuck_lock_hides_does_not_refute_the_remedy() {
    let file = "title = 't'\nlock = { kind = 'redisson', wait = '5s' }\nresource = { kind = 'stock', initial = 5, stored_in = 'mysql' }\n\
                client = [{ name = 'buyer', count = 2, steps = ['lock', 'read', '100ms', 'write', 'unlock on=success'] }]";
    let review = review_design(&DesignRequest::new(RunSpec::new(ScenarioSource::new("t", file)))).unwrap();
    assert!(advice(&review).1.contains(&"unlock"), "{:?}", advice(&review));
}

#[test]
fn the_rollback_after_an_error_ends_the_lock_of_a_transaction() {
    for (lock, expected) in [("advisory-xact", false), ("for-update", false), ("advisory", true)] {
        let spec =
            RunSpec { lock: Some(lock.to_owned()), ..RunSpec::new(built_in("application/unlock-outside-finally")) };
        assert_eq!(api::run(&spec).unwrap().verdict() == Some(RunVerdict::LockStuck), expected, "{lock}");
    }
}

#[test]
fn hosts_on_one_schedule_share_the_key_of_each_run() {
    let file = "title = 't'\nlock = { kind = 'token-lua', key = 'cron:{operation}', ttl = '10m', wait = '0s' }\n\
                resource.kind = 'work'\n\
                client = [{ name = 'host', count = 2, every = '1h', runs = 3, steps = ['lock', '5s', 'unlock'] }]";
    assert_eq!(verdict(ScenarioSource::new("t", file), &[]), RunVerdict::NoDamage);
}
