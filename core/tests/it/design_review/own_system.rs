//! A review tests the system in the file: it overlooks no lost work, and invents no behavior.

use super::search::cells;
use locklab_core::api::{self, RunSpec, ScenarioSource};
use locklab_core::checker::{Harm, RunVerdict, Target};
use locklab_core::design_review::{
    Budget, Condition, DesignReport, DesignRequest, FaultRow, TestBed, Verdict, review_design,
};
use locklab_core::edits::Design;
use locklab_core::history::{EventKind, FaultEvent};
use locklab_core::sweep::{CellVerdict, FailureMode};
use locklab_core::view::RowDetail;
use locklab_core::view::document::Document;
use locklab_core::{Language, simulator};

use super::one_verdict::{headline, input, review_under, scope, with};
use crate::compare::file::compare;

/// The settings with which `try-lock-consumer` has no data.
const WORK: [&str; 4] =
    ["resource.kind=work", "stored_in=", "resource.idempotency_key=", "steps=['lock', '1s', 'unlock']"];

fn verdict(source: ScenarioSource, settings: &[&str]) -> RunVerdict {
    api::run(&with(source, settings)).unwrap().verdict().unwrap()
}

fn summary(review: &DesignReport) -> &str {
    review.diagnosis.summary.english()
}

fn test_bed(spec: &RunSpec) -> TestBed {
    let (loaded, lock) = spec.load().unwrap();
    TestBed::new(Design::new(loaded.scenario, lock)).unwrap()
}

#[test]
fn a_message_is_lost_unless_something_else_accounts_for_it() {
    assert_eq!(headline(&with(input!("try-lock-consumer"), &[])).0, "Work not done: A-2's message was lost");
    let stock = |initial| ["resource.kind=stock", initial, "steps=['lock', '1s', 'atomic', 'unlock']"];
    assert_eq!(verdict(input!("try-lock-consumer"), &stock("initial=2")), RunVerdict::WorkNotDone);
    for settings in [
        &stock("initial=1")[..],
        &["operation=deposit-1"],
        &["resource.skipped_run=acceptable"],
        &["wait=1ms"],
        &["redeliver_after="],
        &WORK,
        &[
            "resource.kind=cache",
            "stored_in=",
            "resource.idempotency_key=",
            "steps=['lock', 'read', '1s', 'write', 'unlock']",
        ],
    ] {
        assert_eq!(verdict(input!("try-lock-consumer"), settings), RunVerdict::NoDamage, "{settings:?}");
    }
}

#[test]
fn work_that_no_delivery_could_start_is_lost() {
    let outage = "fault=[{ crash = 'redis', at = '0s', restart_after = '2m' }]";
    assert_eq!(verdict(input!("try-lock-consumer"), &[&WORK[..], &[outage]].concat()), RunVerdict::WorkNotDone);
}

#[test]
fn a_dead_holders_lease_is_no_excuse_for_a_lost_message() {
    let crash = "fault=[{ crash = 'worker-1', at = 'worker-1.acquired' }]";
    assert_eq!(verdict(input!("queued-deposits"), &[crash]), RunVerdict::WorkNotDone);
    assert_eq!(verdict(input!("queued-deposits"), &[crash, "redeliver_after="]), RunVerdict::NoDamage);
    for source in [input!("queued-deposits"), input!("kept-marker")] {
        let finding = test_bed(&RunSpec::new(source)).evaluate(FailureMode::CrashHolding.into());
        assert!(finding.has(Harm::MissedRun));
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_error_that_loses_a_message_comes_before_rarer_damage() {
    let review = review_design(&DesignRequest::new(RunSpec::new(input!("kept-marker")))).unwrap();
    assert!(summary(&review).ends_with("an exception can lose a message from the queue"), "{}", summary(&review));
}

#[test]
fn a_message_that_another_worker_does_later_is_no_repeat() {
    let settings = ["on_acquire_failure=requeue", "redeliver_after=", "visibility_timeout=30s"];
    let (line, _) = headline(&with(input!("try-lock-consumer"), &settings));
    assert!(line.starts_with("No damage") && !line.contains("repeat"), "{line}");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_message_that_is_lost_to_a_rejection_or_to_an_endless_wait_gets_that_cause() {
    let rejected = ["on_write_rejected=stop", "redeliver_after=30s", "resource.idempotency_key=true"];
    let review = review_under(FailureMode::Pause, with(input!("ignored-row-count"), &rejected));
    assert_eq!(review.remedies[0].edits, ["retry"]);
    let unanswered = ["wait=forever", "fault=[{ drop = 'request', at = 'A-1.write-sent' }]"];
    let review = review_under(FailureMode::Evict, with(input!("try-lock-consumer"), &unanswered));
    assert!(review.diagnosis.example.unwrap().story.english().contains("has no timeout"));
    assert_eq!(review.remedies[0].edits, ["timeout"]);
}

#[test]
fn a_queue_survives_faults_up_to_the_stated_time() {
    for (wait, seconds, time) in [("wait=3s", 60, "1 min"), ("wait=1ms", 30, "30 s")] {
        let review = review_under(FailureMode::CrashServer, with(input!("queued-deposits"), &["ttl=5s", wait]));
        let expected = format!("Safe if no fault outlasts the queue's deliveries ({time})");
        assert!(summary(&review).starts_with(&expected), "{}", summary(&review));
        let after_outage = |millis: u64| {
            let outage = format!("fault=[{{ crash = 'redis', at = '0s', restart_after = '{millis}ms' }}]");
            verdict(input!("queued-deposits"), &["ttl=5s", wait, &outage])
        };
        assert_eq!(after_outage(seconds * 1_000 - 1), RunVerdict::NoDamage);
        assert_eq!(after_outage(seconds * 1_000 + 1_000), RunVerdict::WorkNotDone);
    }
}

#[test]
fn a_request_that_ignores_a_rejection_has_lost_its_update() {
    let pause = "fault=[{ pause = 'app-1', at = 'app-1.read', for = '15s' }]";
    assert_eq!(
        headline(&with(input!("ignored-row-count"), &[pause])).0,
        "Work not done: app-1's deposit was rejected, but app-1 reported success"
    );
    for setting in ["on_write_rejected=stop", "operation=deposit-1"] {
        assert_eq!(verdict(input!("ignored-row-count"), &[pause, setting]), RunVerdict::NoDamage, "{setting}");
    }
    let review = review_under(FailureMode::Pause, RunSpec::new(input!("ignored-row-count")));
    assert_eq!((review.diagnosis.verdict, &review.remedies[0].edits[..]), (Verdict::AtRisk, &["retry".to_owned()][..]));
}

#[test]
fn a_copy_that_ends_older_than_its_source_is_an_outdated_read() {
    let pause = |length| format!("fault=[{{ pause = 'app-1', at = 'app-1.wrote', for = '{length}' }}]");
    assert_eq!(verdict(input!("stale-copy"), &[&pause("15s")]), RunVerdict::NotJudged);
    assert_eq!(verdict(input!("stale-copy"), &[&pause("5s")]), RunVerdict::NoDamage);
    let review = review_under(FailureMode::Pause, RunSpec::new(input!("stale-copy")));
    assert!(summary(&review).starts_with("Safe if an outdated value of `copy` does no harm"), "{}", summary(&review));
}

#[test]
fn a_lock_has_not_failed_a_run_that_updated_its_data() {
    let outage = |at| format!("fault=[{{ crash = 'redis', at = '{at}', restart_after = '35s' }}]");
    let (line, _) = headline(&with(input!("unique-sign-up"), &[&outage("1s")]));
    assert!(line.starts_with("No damage: ") && line.contains("during the outage"), "{line}");
    assert_eq!(verdict(input!("unique-sign-up"), &[&outage("0s")]), RunVerdict::LockFailed);
}

#[test]
fn a_fault_that_only_breaks_the_lock_fails_no_review_of_data() {
    for (source, fault) in
        [(input!("transaction-lock"), FailureMode::CrashServer), (input!("best-effort-lock"), FailureMode::DropReply)]
    {
        assert_eq!(review_under(fault, RunSpec::new(source)).diagnosis.verdict, Verdict::Safe);
    }
    let outage = "fault=[{ crash = 'redis', at = '0s', restart_after = '35s' }]";
    let review = review_under(FailureMode::Evict, with(input!("unique-sign-up"), &[outage]));
    assert_eq!(review.diagnosis.verdict, Verdict::Safe);
    assert_eq!(cells(&review, FaultRow::YourFaults), ["no damage, but lock unavailable"]);
}

#[test]
fn the_run_that_crashed_is_not_one_that_its_lease_blocked() {
    let crash = "fault=[{ crash = 'host-1', at = 'host-1.acquired', restart_after = '1m' }]";
    assert_eq!(verdict(input!("long-backup-lease"), &[crash]), RunVerdict::NoDamage);
    assert_eq!(verdict(input!("long-backup-lease"), &[crash, "ttl=49h"]), RunVerdict::LockStuck);
}

#[test]
fn a_host_asks_for_the_lock_only_at_its_ticks() {
    let paused = |settings: &[&str]| review_under(FailureMode::Pause, with(input!("nightly-work"), settings));
    let review = paused(&["fault=[{ pause = 'host-1', at = 'host-1.acquired', for = '1m' }]"]);
    assert_eq!(cells(&review, FaultRow::YourFaults)[0], "ok");
    assert!(summary(&review).starts_with("At risk: a long pause"), "{}", summary(&review));
    // A host that waits for the lock does get it when the lease ends.
    assert!(summary(&paused(&["wait=5m"])).contains("a pause of over 5"), "{}", summary(&paused(&["wait=5m"])));
}

#[test]
fn a_host_that_restarts_runs_no_old_tick() {
    let crashes = test_bed(&RunSpec::new(input!("cron-without-hold"))).evaluate(FailureMode::CrashMidCall.into());
    assert!(crashes.result.runs > 0 && !crashes.has(Harm::Repeat(Target::Call)));
    let restart = "fault=[{ crash = 'host-1', at = 'host-1.released', restart_after = '1m' }]";
    assert_eq!(verdict(input!("cron-without-hold"), &["runs=1", restart]), RunVerdict::NoDamage);
}

#[test]
fn a_call_that_is_in_flight_during_a_crash_has_one_row() {
    let crash = "fault=[{ crash = 'worker-1', at = 'worker-1.call-sent' }]";
    let result = api::run(&with(input!("done-mark"), &[crash])).unwrap();
    let table = Document::build(|doc| doc.timeline(result.checked().unwrap().shown(RowDetail::Meaning)));
    let table = table.terminal(Language::English, 200);
    let positions = ["CRASHES", "call the third party; sent before the crash"].map(|row| table.find(row));
    assert!(positions[0].is_some() && positions.is_sorted(), "{table}");
    assert_eq!(table.matches("call the third party").count(), 1 + table.matches("already").count(), "{table}");
}

#[test]
fn a_fault_strikes_each_step_in_the_middle_of_long_work() {
    let spec = RunSpec::new(input!("update-in-long-hold"));
    assert!(test_bed(&spec).evaluate(FailureMode::DelayRequest.into()).has_damage());
    let comparison = compare(spec, &["watchdog"], &[FailureMode::Pause, FailureMode::DelayRequest]);
    assert_eq!(comparison.rows[0].cells[1].result.verdict, CellVerdict::Corrupted);
}

#[test]
fn a_message_fault_strikes_a_read_too() {
    let steps = "steps=['lock', 'read', '200ms', 'atomic', 'unlock']";
    let spec = with(input!("queued-deposits"), &["lock.kind=none", "deliveries=1", "timeout=1s", steps]);
    let finding = test_bed(&spec).evaluate(Condition::Mode(FailureMode::DropReply));
    let test_run = &finding.harms[&Harm::MissedRun];
    let history =
        simulator::run(&test_run.scenario, &test_run.scenario.lock.spec().unwrap(), test_run.choices.choices());
    let fault =
        history.unwrap().history.events.into_iter().find(|event| {
            matches!(event.kind, EventKind::Fault(FaultEvent::Request { .. } | FaultEvent::Reply { .. }))
        });
    assert!(fault.unwrap().at.since(test_run.scenario.clients[0].starts).as_millis() < 200);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn one_stated_fault_without_an_effect_leaves_a_design_unjudged() {
    let review = |settings| review_under(FailureMode::Pause, with(input!("ineffective-fault"), settings));
    assert!(summary(&review(&[])).starts_with("Not judged: a fault in your file never took effect (an operator"));
    assert_eq!(review(&["fault.2.command=DEL lock"]).diagnosis.verdict, Verdict::Safe);
    assert_eq!(review(&["guard=none"]).diagnosis.verdict, Verdict::AtRisk);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_search_for_lost_work_that_is_cut_short_is_named() {
    let spec = with(input!("queued-deposits"), &["lock.kind=redlock", "ttl=5s"]);
    let budget = Budget::per_search(5_000);
    let only = vec![FailureMode::CrashHolding.into()];
    let review = review_design(&DesignRequest { only, budget, ..DesignRequest::new(spec) }).unwrap();
    assert_eq!(review.diagnosis.verdict, Verdict::Safe);
    assert!(scope(&review).contains("was cut short for a process crash"), "{}", scope(&review));
}

#[test]
fn verdicts_follow_the_order_of_harms() {
    let (call, data) = (Target::Call, Target::Resource(0));
    let mut harms = vec![Harm::Stuck, Harm::LeftBehind, Harm::Waste, Harm::MissedRun, Harm::FailedRequest];
    harms.extend([Harm::Unavailable, Harm::LockFailure]);
    harms.extend([Harm::Damage, Harm::Repeat, Harm::HalfDone].into_iter().flat_map(|harm| [harm(call), harm(data)]));
    harms.sort();
    assert!(harms.iter().map(|harm| harm.verdict()).is_sorted());
}
