//! The design review's search: its verdicts and fixes, and attacks on them.

use expect_test::{Expect, expect};
use locklab_core::Language;
use locklab_core::api::{Job, RunSpec, ScenarioSource, StopReason, run_job};
use locklab_core::design_review::{
    Budget, DesignJob, DesignReport, DesignRequest, FaultRow, Review, Scope, Stage, TestBed, Verdict, review_design,
};
use locklab_core::edits::fix::{Remedy, TABLE};
use locklab_core::edits::{Design, Edit};
use locklab_core::history::wire::ClientId;
use locklab_core::scenario::{Fault, FaultKind, FaultTime, Milestone, Scenario};
use locklab_core::sweep::FailureMode;
use locklab_core::view::document::{Document, Extent};

use crate::design_review::designs::scenario;
use crate::support::sample;

const DEPOSIT: &str = "resource.kind=ledger ; stored_in=postgresql ; resource.minimum=none";
const SALE: &str = "resource.kind=stock ; initial=1 ; stored_in=postgresql";
const JOB: &str = "resource.kind=job ; stored_in=postgresql ; skip_if_done=true";
const REDELIVERY: &str = "redeliver_after=30s";
const WRITE_KEY: &str = "resource.idempotency_key=true";
const CALL_KEY: &str = "third_party.idempotency_key=true";
const VERSION: &str = "guard=version ; on_write_rejected=retry";
const UNIQUE: &str = "guard=unique-key";

/// Returns a scenario in which both clients have these steps, which are separated by commas.
pub fn design(steps: &str, settings: &[&str]) -> Scenario {
    scenario(&format!("steps=['{}'] ; {}", steps.replace(", ", "','"), settings.join(" ; ")))
}

#[expect(clippy::disallowed_methods, reason = "the test reads its inputs")]
pub fn file(name: &str) -> String {
    std::fs::read_to_string(format!("{}/tests/it/data/design/{name}.toml", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

pub fn system(scenario: &Scenario) -> Design {
    Design::new(scenario.clone(), scenario.lock.spec().unwrap())
}

/// Returns each edit that the table of remedies has for a design, whatever its failure.
pub fn offered_edits(design: &Design) -> Vec<Edit> {
    let Ok(run) = design.simulate(&design.scenario) else { return Vec::new() };
    let changes = TABLE.iter().flat_map(|row| row.remedies).flat_map(|remedy| match remedy {
        Remedy::Make(changes) => *changes,
        Remedy::AsFor(_) => &[],
    });
    let mut edits = Vec::from_iter(changes.flat_map(|change| change.edits(design, &run)));
    edits.sort_by_key(Edit::id);
    edits.dedup_by_key(|edit| edit.id());
    edits
}

/// Adds a crash of the first client, which is a reason for a queue or a claim.
pub fn with_crash(mut scenario: Scenario) -> Scenario {
    let at = FaultTime::milestone(ClientId(0), Milestone::Acquired);
    scenario.faults.push(Fault { kind: FaultKind::Crash { client: ClientId(0), restart: None }, at });
    scenario
}

/// Short searches keep the tests fast.
fn budget() -> Budget {
    Budget::per_search(600)
}

/// Runs a review until its verdict is certain.
pub fn verdict(scenario: &Scenario) -> Verdict {
    let review = review_until(scenario, &[], |review| review.stage > Stage::Diagnosis);
    review.current().verdict()
}

/// The lease of etcd begins with the wait, so a partition can end it during work that is far shorter than the TTL.
#[test]
fn a_partition_harms_an_etcd_holder_that_has_waited() {
    for work in ["50ms", "700ms", "2500ms", "50s"] {
        let scenario = design(&format!("lock, read, {work}, write, unlock"), &["lock.kind=etcd ; ttl=60s"]);
        let review = review_until(&scenario, &[FailureMode::Partition], |review| review.stage > Stage::Diagnosis);
        assert_eq!(review.current().verdict(), Verdict::AtRisk, "{work}");
    }
}

/// Reviews a design to the end of a stage.
pub fn review_through(stage: Stage, scenario: &Scenario, only: &[FailureMode]) -> Review {
    review_until(scenario, only, |review| review.stage > stage)
}

/// Runs a review until its first remedy is certain.
fn review_to_first_remedy(scenario: &Scenario, only: &[FailureMode]) -> Review {
    review_until(scenario, only, |review| {
        let first = review.first_advised();
        review.stage > Stage::Remedies || (!first.design.edits.is_empty() && first.verdict() != Verdict::Broken)
    })
}

fn review_until(scenario: &Scenario, only: &[FailureMode], is_done: impl Fn(&Review) -> bool) -> Review {
    let scope = Scope { only: only.iter().copied().map(Into::into).collect(), budget: budget(), ..Scope::default() };
    run_until(Review::new(TestBed::new(system(scenario)).unwrap(), scope), is_done)
}

/// Runs a review to the end of a stage.
pub fn finish_stage(review: Review, stage: Stage) -> Review {
    run_until(review, |review| review.stage > stage)
}

fn run_until(mut review: Review, is_done: impl Fn(&Review) -> bool) -> Review {
    loop {
        let tasks = review.next_tasks();
        if is_done(&review) {
            return review;
        }
        assert!(!tasks.is_empty(), "the budget is used up by\n{}", review.current().design.scenario.to_toml());
        for task in tasks {
            review.record(review.evaluate(task, &mut |_| false).unwrap());
        }
    }
}

/// Applies the review's fix, and reviews the result, until there is no further fix. Returns the design with all those
/// edits, and whether it is safe.
pub fn best_under(scenario: &Scenario, only: &[FailureMode]) -> (Design, bool) {
    let (mut scenario, mut edits) = (scenario.clone(), Vec::new());
    loop {
        let review = review_to_first_remedy(&scenario, only);
        let fixed = review.first_advised();
        let is_safe = fixed.verdict() == Verdict::Safe;
        edits.extend(fixed.design.edits.clone());
        assert!(edits.len() < 10, "the fixes form a cycle: {edits:?}");
        if is_safe || fixed.design.edits.is_empty() {
            return (Design { edits, ..fixed.design.clone() }, is_safe);
        }
        scenario = fixed.design.scenario.clone();
    }
}

/// Returns the verdict and the edits of the fix, such as `AtRisk version`.
pub fn answer(review: &Review) -> String {
    [vec![format!("{:?}", review.current().verdict())], review.first_advised().design.edit_ids()].concat().join(" ")
}

/// Returns the edits of each remedy, such as `renew, atomic`.
pub fn remedies(report: &DesignReport) -> String {
    Vec::from_iter(report.remedies.iter().map(|remedy| remedy.edits.join(" "))).join(", ")
}

/// Returns the edits of the first remedy.
pub fn edits(report: &DesignReport) -> &[String] {
    report.remedies.first().map_or(&[], |remedy| &remedy.edits)
}

/// Checks the [`answer`] for each design.
pub fn assert_answers(cases: impl IntoIterator<Item = (Scenario, Expect)>) {
    for (scenario, expected) in cases {
        expected.assert_eq(&answer(&review_to_first_remedy(&scenario, &[])));
    }
}

/// Returns the short report, without line breaks in its paragraphs.
pub fn text(report: &DesignReport) -> String {
    let mut doc = Document::new(Extent::Screen);
    report.write(&mut doc);
    doc.terminal(Language::English, 1_000)
}

/// Returns the cells of one row of a report's table, as a reader sees them.
pub fn cells(report: &DesignReport, fault: FaultRow) -> Vec<String> {
    let row = report.table.rows.iter().find(|row| row.fault == fault).unwrap();
    row.cells.iter().map(|cell| cell.described().english().to_owned()).collect()
}

pub fn review(text: &str) -> DesignReport {
    let request = DesignRequest::new(RunSpec::new(ScenarioSource::new("design", text)));
    review_design(&DesignRequest { budget: budget(), has_other_locks: false, ..request }).unwrap()
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn designs_that_once_got_wrong_advice_get_their_fix() {
    let cases = [
        ("lease-on-cluster", expect!["Safe"]),
        ("crash-between-call-and-write", expect!["Broken call-key"]),
        ("deposit-twice", expect!["Broken write-key"]),
        ("late-rival", expect!["Broken look-again"]),
        ("opposite-lock-order", expect!["Broken lock-order"]),
        ("read-before-lock", expect!["Broken read-inside"]),
        ("truncated-timestamp", expect!["Broken version"]),
        ("stock-on-sentinel", expect!["AtRisk atomic"]),
        ("charge-then-stock", expect!["Broken atomic call-last"]),
        ("recorded-never-sent", expect!["Broken call-first redelivery call-key"]),
        ("stock-wiped", expect!["Broken durable-store"]),
    ];
    assert_answers(cases.map(|(name, edits)| (Scenario::parse(name, &file(name)).unwrap(), edits)));
}

/// These are the failing designs of an exhaustive, untimed model of two clients.
#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_design_that_is_not_exactly_once_is_repaired() {
    let locked = |steps: &str, settings: &[&str]| design(&format!("lock, {steps}, unlock"), settings);
    assert_answers(sample([
        (locked("read, 1s, write", &[DEPOSIT]), expect!["AtRisk atomic"]),
        (locked("read, 1s, write", &[DEPOSIT, VERSION, REDELIVERY]), expect!["Broken write-key"]),
        (locked("1s, atomic", &[DEPOSIT, REDELIVERY]), expect!["Broken write-key"]),
        (locked("read, 1s, write", &[DEPOSIT, WRITE_KEY, REDELIVERY]), expect!["AtRisk atomic"]),
        (with_crash(locked("read, 1s, call, write", &[JOB, UNIQUE])), expect!["Broken call-key"]),
        (with_crash(locked("read, 1s, write, call", &[JOB, UNIQUE])), expect!["Broken call-first redelivery call-key"]),
        (locked("read, 1s, write, call", &[JOB, UNIQUE, CALL_KEY, REDELIVERY]), expect!["AtRisk call-first"]),
        (
            with_crash(locked("read, 1s, call, write", &[SALE, VERSION])),
            expect!["Broken call-last redelivery write-key call-key"],
        ),
        (
            locked("read, 1s, call, write", &[SALE, VERSION, WRITE_KEY, CALL_KEY, REDELIVERY]),
            expect!["AtRisk call-last"],
        ),
        (with_crash(locked("1s, atomic, call", &[SALE])), expect!["Broken redelivery write-key call-key"]),
        (locked("1s, atomic, call", &[SALE, CALL_KEY, REDELIVERY]), expect!["AtRisk write-key"]),
    ]));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_transaction_beside_the_lock_is_repaired() {
    let late_commit = "begin, lock, read, 1s, write, unlock, 50ms, commit";
    let early_snapshot = "begin, read a, lock, read b, 1s, write b, commit, unlock";
    let transfer = "lock, atomic a amount=-5, 1s, atomic b amount=5, unlock";
    assert_answers([
        (design(late_commit, &[DEPOSIT]), expect!["Broken commit-inside"]),
        (design(late_commit, &["stored_in=mysql", VERSION]), expect!["Broken commit-inside"]),
        (design(early_snapshot, &["stored_in=mysql ; cells=['a','b']"]), expect!["Broken begin-inside"]),
        (design(transfer, &[DEPOSIT, "cells=['a','b']"]), expect!["AtRisk transaction"]),
        (
            scenario("lock.kind=etcd ; stored_in=postgresql ; guard=fencing ; fence_reads=false"),
            expect!["AtRisk fencing"],
        ),
    ]);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_file_limits_the_edits() {
    let waste = "resource.kind=job ; resource.duplicate=wastes-work";
    assert_answers([
        (
            scenario(
                "ruled_out=['version','idempotency-key'] ; fault=[{crash='redis',at='A.read',restart_after='100ms',data='lost'}]",
            ),
            expect!["Broken owner"],
        ),
        (scenario("ruled_out=['guard','lock'] ; fault=[{pause='A',at='A.read',for='20s'}]"), expect!["Broken ttl=50s"]),
        (scenario(&format!("{waste} ; lock.wait=0s ; ruled_out=['look-again']")), expect!["Broken minimum-hold"]),
        (
            scenario(&format!("{waste} ; skip_if_done=true ; lock.kind=redisson ; lock.lease=1s")),
            expect!["Broken renew-without-lease"],
        ),
        (scenario("lock.kind=setnx-del ; guard=version"), expect!["AtRisk repair-lock"]),
        (design("read, 1s, write", &[SALE, "lock.kind=none ; service=database"]), expect!["Broken atomic"]),
        (
            with_crash(design("lock, read, 1s, call, write, unlock", &[JOB, "ruled_out=['call-key']"])),
            expect!["Broken claim"],
        ),
    ]);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_fixed_file_keeps_its_comments() {
    let first = review(&file("read-before-lock").replace("[lock]", "# Ours\n[lock]"));
    assert!(remedies(&first).starts_with("read-inside, atomic"), "{}", remedies(&first));
    let update = first.remedies[1].code.programs[0].diff.english();
    assert!(update.contains("+ UPDATE stock SET value = value - 1 WHERE id = :id AND value >= 1\n"), "{update}");
    assert_eq!(first.fixed_scenario, first.remedies[0].scenario);
    assert!(first.remedies.iter().all(|remedy| remedy.scenario.contains("# Ours\n[lock]")));
}

#[test]
fn a_stopped_review_does_not_pass_and_says_what_it_did_not_try() {
    let mut job = DesignJob::new(&DesignRequest::new(RunSpec::from(&scenario("guard=version")))).unwrap();
    let mut finished_tasks = 0;
    run_job(&mut job, &mut |progress| {
        finished_tasks += u32::from(progress.work > 0);
        (finished_tasks > 2).then_some(StopReason::Time)
    });
    let report = job.report().unwrap();
    assert!(!report.passed() && report.diagnosis.verdict == Verdict::Undecided);
    assert!(report.tested.english().starts_with("The review was stopped"));
}

#[test]
fn a_fault_stays_at_its_step_when_the_steps_change_places() {
    let before = system(&design("call, atomic", &[DEPOSIT, "fault=[{crash='A',at='A.before-write #2'}]"]));
    let after = before.with([&Edit::CallLast]);
    assert_eq!([&before, &after].map(|system| system.scenario.faults[0].at.occurrence), [2, 1]);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_misused_lock_is_repaired_and_not_removed() {
    let fixed_store = "ruled_out=['guard','lock']";
    let reader = "guard=version ; lock.kind=setnx-del ; A.steps=['lock','read','1s','unlock']";
    assert_answers([
        (design("lock, read, unlock, 1s, lock, write, unlock", &[fixed_store]), expect!["Broken read-inside"]),
        (scenario(&format!("{fixed_store} ; B.steps=['read','1s','write']")), expect!["Broken same-lock"]),
        (scenario("ruled_out=['guard','move-inside'] ; B.steps=['read','1s','write']"), expect!["Broken"]),
        (
            scenario(&format!(
                "{fixed_store} ; keys=['x','y'] ; A.steps=['lock x','read','unlock x','lock y','1s','write','unlock y'] ; \
                 B.steps=['lock y','read','1s','write','unlock y']"
            )),
            expect!["Broken read-inside"],
        ),
        (scenario(reader), expect!["AtRisk repair-lock"]),
    ]);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn safe_is_not_said_of_designs_that_other_runs_have_refuted() {
    for name in ["reader-with-opposite-order", "unequal-stocks", "rival-skips-half-done-job"] {
        let (design, passes) = best_under(&Scenario::parse(name, &file(name)).unwrap(), &[FailureMode::CrashHolding]);
        assert!(!passes || !design.edits.is_empty(), "{name}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn mistakes_that_no_edit_repairs_are_named() {
    let unlocked = "B.steps=['read','1s','write']";
    for (scenario, expected) in [
        (scenario(&format!("{VERSION} ; {unlocked}")), "Not all writers take the same lock"),
        (scenario(&format!("ruled_out=['guard','move-inside'] ; {unlocked}")), "No tested remedy"),
        (design("begin, read, 1s, write, commit", &["lock.kind=none ; stored_in=mysql", VERSION]), "Roll back before"),
    ] {
        let report = review(&scenario.to_toml());
        let said = format!("{}{:?}", text(&report), report.remaining);
        assert!(said.contains(expected), "{said}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_printed_retry_is_the_simulated_one() {
    let text = file("retry-in-transaction");
    let restarts = text.replace("steps ", "on_write_rejected = 'restart'\nsteps ");
    for (text, expected) in [
        (text, "if no row matched: go back to the SELECT"),
        (restarts, "if no row matched: ROLLBACK, go back to the BEGIN"),
    ] {
        let said = format!("{:?}", review(&text));
        assert!(said.contains(expected), "{said}");
    }
}
