//! The advice of a design review for the common tasks, and for designs that are easy to advise wrongly.

use expect_test::{Expect, expect};
use locklab_core::api::{Job, RunSpec, ScenarioSource, run_job};
use locklab_core::design_review::{Budget, Condition, DesignRequest, TestBed, Verdict, review_design};
use locklab_core::edits::{Edit, LockRepair, MisplacedStep};
use locklab_core::lock_review::{ReviewJob, ReviewRequest, ReviewedLock};
use locklab_core::scenario::{Scenario, Starter};
use locklab_core::sweep::FailureMode;

use crate::design_review::designs::{ORDERS, scenario};
use crate::design_review::search::{assert_answers, best_under, design, edits, file, review, system, text, with_crash};
use crate::support::sample;

fn assert_files<const N: usize>(cases: [(&str, Expect); N]) {
    assert_answers(cases.map(|(name, answer)| (Scenario::parse(name, &file(name)).unwrap(), answer)));
}

fn request(scenario: &Scenario, only: FailureMode) -> DesignRequest {
    DesignRequest { only: vec![only.into()], ..DesignRequest::new(RunSpec::from(scenario)) }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn no_search_of_a_starter_itself_is_cut_short() {
    for starter in sample(Starter::all()) {
        let report = review_design(&DesignRequest::new(RunSpec::from(&starter.harmful.scenario()))).unwrap();
        assert!(report.current().cells.iter().all(|cell| !cell.is_search_cut_short), "{}", text(&report));
    }
}

/// The counts are the same on every machine, so a slowdown shows here. They have about a tenth to spare.
#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_review_in_the_readme_stays_within_its_steps() {
    let report = review_design(&DesignRequest::new(RunSpec::new(ScenarioSource::new("orders", ORDERS)))).unwrap();
    assert!(report.effort.steps <= 355_000 && report.effort.runs <= 9_700, "{:?}", report.effort);
}

/// A third of this lease is no whole number of milliseconds, and the locks round it differently.
#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_search_with_endless_polls_and_renewals_is_complete() {
    for (lock, fault) in [
        ("lock.kind=zookeeper ; ttl=20s", FailureMode::Partition),
        ("lock.kind=watchdog", FailureMode::DropReply),
        ("lock.kind=watchdog ; lock.renew_every=2900ms", FailureMode::DropReply),
    ] {
        complete_review(&request(&design("lock, 2s, unlock", &["resource.kind=work", lock]), fault));
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_report_blames_only_a_budget_that_ran_out() {
    let settings =
        ["lock.kind=set-nx-ex ; lock.wait=3s ; servers.redis=sentinel ; resource.kind=stock ; resource.initial=5"];
    complete_review(&DesignRequest::new(RunSpec::from(&design("lock, read, 100ms, write, unlock", &settings))));
}

/// Reviews a design with a larger budget, which must suffice.
fn complete_review(request: &DesignRequest) {
    let budget = Budget::per_search(1_000_000);
    let report = review_design(&DesignRequest { budget, ..request.clone() }).unwrap();
    assert!(report.is_complete && !text(&report).contains("cut short"), "{}", text(&report));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_design_meets_other_rivals_than_its_own_copy() {
    assert_files([
        ("lone-payment", expect!["AtRisk redelivery"]),
        ("lost-callback", expect!["Broken redelivery"]),
        ("webhook", expect!["Broken atomic"]),
        ("remove-the-lock", expect!["AtRisk"]),
        ("slow-and-fast-writer", expect!["AtRisk"]),
        ("unlocked-callback", expect!["Broken for-update"]),
    ]);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_lock_and_its_use_are_repaired_first() {
    assert_files([
        ("long-lease", expect!["Broken renew"]),
        ("loser-unlocks", expect!["Broken unlock-if-held"]),
        ("row-deadlock", expect!["Broken row-order"]),
        ("slow-provider", expect!["Broken renew claim"]),
    ]);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn tasks_without_a_lock_get_their_usual_cures() {
    assert_files([
        ("absent-row", expect!["Broken lock-parent"]),
        ("cache-miss", expect!["Broken lock=token-lua look-again"]),
        ("nightly-job", expect!["Broken lock=shedlock-jdbc minimum-hold"]),
        ("overdraft", expect!["Broken atomic"]),
    ]);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_call_without_a_key_keeps_its_servers_and_gets_a_claim() {
    let report = review(&with_crash(Scenario::parse("job", &file("etcd-by-count")).unwrap()).to_toml());
    assert_eq!(edits(&report), ["claim"]);
    assert!(text(&report).contains("until somebody deletes its record"), "{}", text(&report));
}

#[test]
fn a_locked_job_gets_a_check_before_its_work_and_not_only_a_guard_after_it() {
    let job = design("lock, 1s, write, unlock", &["resource.kind=job ; wait=0s ; stored_in=postgresql"]);
    assert_eq!(best_under(&job, &[FailureMode::CommandDelete]).0.edit_ids(), ["look-again", "unique-key"]);
}

#[test]
fn the_model_checker_refutes_what_the_ordinary_runs_pass() {
    // Only a client that comes after the unlock repeats this job.
    let job = design(
        "lock, 1s, write, unlock",
        &["resource.kind=job ; resource.duplicate=wastes-work ; skipped_run=acceptable ; lock.wait=0s ; B.starts=0s"],
    );
    assert!(TestBed::new(system(&job)).unwrap().evaluate(Condition::NoFault).harms.is_empty());
    assert_eq!(best_under(&job, &[FailureMode::CrashHolding]).0.edit_ids(), ["look-again"]);
}

#[test]
fn a_search_that_is_cut_short_leaves_the_pass_standing_and_says_so() {
    let mut request =
        request(&design("read, 1s, atomic", &["lock.kind=none ; resource.kind=ledger"]), FailureMode::CrashHolding);
    for (states, coverage) in [
        (0, "was cut short even without a fault"),
        (300, "was cut short for a process crash."),
        (10_000, "is complete for two requests and one of the selected faults"),
    ] {
        request.budget = Budget::per_search(states);
        let report = review_design(&request).unwrap();
        assert!(report.passed());
        let said = report.coverage[0].english();
        assert!(said.contains(coverage), "{said}");
        let says_limit = report.scope.iter().any(|it| it.english().contains("its limit on states"));
        assert!(says_limit == (states < 10_000), "{}", text(&report));
    }
}

#[test]
fn a_fault_that_no_search_can_inject_is_not_said_to_be_searched() {
    let report = review_design(&request(&scenario("guard=version"), FailureMode::CommandDelete)).unwrap();
    assert!(format!("{:?}", report.coverage).contains("two requests without a fault"));
}

#[test]
fn a_review_ends_with_its_budget() {
    let budget = Budget { runs: 1, ..Budget::default() };
    let report =
        review_design(&DesignRequest { budget, ..request(&scenario("guard=version"), FailureMode::Pause) }).unwrap();
    assert!(!report.passed() && !report.is_complete && report.diagnosis.verdict == Verdict::Undecided);
}

#[test]
fn a_guard_does_not_hide_the_defect_of_a_users_own_lock() {
    let mut own = scenario("guard=version ; work=10ms");
    (own.lock.kind, own.lock.definition) = ("ours".into(), Some(locklab_core::find_lock("v3").unwrap().source.clone()));
    let report = review_design(&request(&own, FailureMode::CommandDelete)).unwrap();
    assert!(report.passed() && report.remaining[0].english().contains("has a defect"), "{}", text(&report));
    assert!(report.remaining[0].english().contains("checks the owner"));
}

#[test]
fn the_printed_debit_has_its_condition() {
    let overdraft = Scenario::parse("overdraft", &file("overdraft")).unwrap();
    let report = review_design(&request(&overdraft, FailureMode::CommandDelete)).unwrap();
    let update = report.remedies[0].code.programs[0].diff.english();
    assert!(update.contains("value - :amount WHERE id = :id AND value >= :amount"), "{update}");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn passes_that_an_outside_search_refuted_are_gone() {
    for name in ["goes-on-after-timeout", "debit-and-fee", "jobs-share-try-lock", "short-redelivery", "few-attempts"] {
        let (design, passes) = best_under(&Scenario::parse(name, &file(name)).unwrap(), &[FailureMode::DropReply]);
        assert!(!passes || !design.edits.is_empty(), "{name}");
    }
}

#[test]
fn a_misuse_of_the_lock_has_its_own_repair() {
    for (steps, settings, repair) in [
        ("lock, read, 1s, write", "lock.kind=watchdog", "unlock"),
        ("lock, 1s, write", "resource.kind=job ; wait=0s", ""),
        ("lock ttl=50s, 1s, write", "resource.kind=job ; wait=0s ; lock.kind=redisson", ""),
        ("lock, atomic", "wait=0s ; operation=order", ""),
        ("lock, atomic", "wait=0s ; runs=2 ; every=5s", "unlock"),
        ("lock, claim, unlock, call, write", "resource.kind=job", ""),
        (
            "lock, atomic, unlock",
            "lock.kind=advisory-lock ; service=database ; servers.pooler=transaction",
            "lock-in-transaction",
        ),
        ("lock, atomic", "wait=0s ; A.operation=one ; B.operation=two", "unlock"),
        ("lock, unlock, 1s", "resource.kind=work", "work-inside"),
        ("lock shared, read, write, unlock shared", "lock.kind=redisson-read-write", "exclusive"),
        (
            "lock, atomic, unlock",
            "stored_in=postgresql ; B.steps=['begin','atomic','lock','commit','unlock']",
            "begin-inside",
        ),
    ] {
        let design = system(&design(steps, &[settings]));
        let moves = [MisplacedStep::Begin, MisplacedStep::Work].map(Edit::MoveInside);
        let repairs = [Edit::Unlock, Edit::LockInTransaction, Edit::Exclusive].into_iter().chain(moves);
        assert_eq!(String::from_iter(repairs.flat_map(|edit| design.with([&edit]).edit_ids())), repair, "{steps}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_timestamp_that_comes_back_is_found() {
    let settings =
        "lock.kind=none ; stored_in=mysql ; guard=timestamp ; resource.resolution=1ms ; on_write_rejected=retry";
    let report = review_design(&request(&design("read, 1s, write", &[settings]), FailureMode::ClockClient)).unwrap();
    assert_eq!(edits(&report)[0], "version");
}

#[test]
fn a_job_that_may_be_repeated_must_still_not_give_way_to_another() {
    let jobs = "resource.kind=job ; resource.duplicate=wastes-work ; cells=['a','b'] ; B.cell=b ; B.starts=1m ; wait=0s ; skip_if_done=true";
    assert_eq!(best_under(&scenario(jobs), &[FailureMode::CommandDelete]).0.edit_ids(), ["no-wait"]);
}

#[test]
fn an_abandoned_claim_is_harm_even_if_the_work_may_be_repeated() {
    let job = design(
        "claim, 1s, write",
        &["lock.kind=none ; resource.kind=job ; resource.duplicate=wastes-work ; ruled_out=['lock']"],
    );
    assert!(!best_under(&job, &[FailureMode::CrashHolding]).1);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_review_of_a_repaired_lock_finds_no_defect() {
    for name in sample([
        "setnx-unchecked",
        "setnx-del",
        "setnx-expire",
        "setnx-timestamp",
        "set-nx-ex",
        "get-then-del",
        "constant-token",
        "watchdog-naive",
    ]) {
        let text =
            LockRepair::of(&system(&scenario(&format!("lock.kind={name}")))).expect(name).lock.source.to_string();
        let request =
            ReviewRequest::new(ReviewedLock::Definition { name: "repaired.lock".to_owned(), text: text.clone() });
        let mut job = ReviewJob::new(&request).unwrap();
        run_job(&mut job, &mut |_| None);
        let report = job.report().unwrap();
        assert!(!report.findings.iter().any(|finding| report.fails(finding)), "{name}:\n{text}");
    }
}

#[test]
fn a_limit_for_each_user_does_not_hide_a_race_between_users() {
    let racy = file("coupon-per-user");
    let wallet = racy.replace("\"rows\", limit = 1, unique_index = true", "'ledger'").replace("insert", "atomic");
    let seats = wallet.replace("\"stock\", initial = 50", "'rows', limit = 1").replace("write", "insert");
    let items = seats.replace("'ledger'", "'stock', initial = 5");
    for (text, has_damage) in [
        (racy.replace("write coupons", "atomic coupons"), false),
        (racy, true),
        (wallet, true),
        (seats, true),
        (items, true),
    ] {
        let measured = TestBed::new(system(&Scenario::parse("coupon", &text).unwrap())).unwrap();
        assert_eq!(measured.evaluate(Condition::NoFault).has_damage(), has_damage, "{text}");
    }
}

#[test]
fn a_renewed_lease_is_one_that_the_library_accepts() {
    let renewed = system(&scenario("lock.kind=shedlock")).with([&Edit::Watchdog]);
    assert_eq!(renewed.ttl().as_millis(), 30_000);
}
