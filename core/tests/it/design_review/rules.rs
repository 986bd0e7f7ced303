//! The rules that keep a review's advice small, and the reasons that it gives.

use expect_test::expect;
use locklab_core::api::{RunSpec, ScenarioSource};
use locklab_core::checker::{Property, check};
use locklab_core::design_review::{Budget, DesignReport, DesignRequest, review_design};
use locklab_core::scenario::Scenario;
use locklab_core::sweep::FailureMode::{self, CommandDelete, CrashHolding, Pause};
use locklab_core::time::Span;

use crate::design_review::search::{design, file, remedies, system};

fn review(text: &str, mode: FailureMode) -> DesignReport {
    let spec = RunSpec::new(ScenarioSource::new("design", text));
    let mut request = DesignRequest { only: vec![mode.into()], ..DesignRequest::new(spec) };
    request.budget = Budget::per_search(0);
    review_design(&request).unwrap()
}

fn edits(report: &DesignReport) -> String {
    crate::design_review::search::edits(report).join(" ")
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn each_design_gets_only_its_fix_and_is_told_its_cause() {
    for (name, mode, fix, cause) in [
        ("two-keys", Pause, expect!["same-lock read-inside"], "they held different locks"),
        ("for-update-without-row", CrashHolding, expect!["lock-parent"], "the row did not exist yet"),
        ("behind-pooler", CrashHolding, expect!["lock-in-transaction"], "transaction pooling"),
        ("pay-before-debit", Pause, expect!["atomic"], "lease expired"),
        ("impatient-readers", Pause, expect!["no-on_acquire_failure wait=3s"], "its acquire had failed"),
        ("no-retry", CrashHolding, expect!["retry"], "only attempt"),
        ("long-import", CrashHolding, expect!["renew"], "longer than its 5 min lease"),
    ] {
        let report = review(&file(name), mode);
        let reasons = format!("{:?}", report.diagnosis.reasons);
        fix.assert_eq(&edits(&report));
        assert!(reasons.contains(cause), "{name}: {reasons}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn work_that_an_added_fault_leaves_unfinished_is_a_risk() {
    let report = review(&file("signup-mail"), CrashHolding);
    let summary = report.diagnosis.summary.english();
    assert!(summary.starts_with("At risk") && summary.contains("can lose the third-party call"), "{summary}");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn one_bug_gets_one_edit_and_the_rest_is_the_second_step() {
    let report = review(&design("read, lock, 1s, write, unlock", &["lock.kind=set-nx-ex"]).to_toml(), Pause);
    assert!(remedies(&report).starts_with("read-inside, version"), "{}", remedies(&report));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn waits_and_attempts_are_judged_with_the_files_own_clients() {
    let waits = "steps = ['lock', '1s', 'atomic', 'unlock'], wait = '3s'";
    let retries = "steps = ['read', '1s', 'write'], on_write_rejected = 'retry', write_attempts = 3";
    for (client, guard) in [(waits, "none"), (retries, "version")] {
        for (count, suffices) in [(2, true), (6, false)] {
            // As written, the clients are too far apart to meet.
            let clients = (0..count).map(|index| format!("{{ name = 'c{index}', starts = '{index}m', {client} }}"));
            let text = format!(
                "title = 'T'\nlock.kind = 'token-lua'\nresource.guard = '{guard}'\nclient = [{}]",
                Vec::from_iter(clients).join(", ")
            );
            let report = review(&text, CrashHolding);
            assert_eq!(report.passed(), suffices, "{text}");

            let mut fixed = Scenario::parse("fixed", &report.fixed_scenario).unwrap();
            fixed.clients.iter_mut().for_each(|client| client.starts = Default::default());
            let run = system(&fixed).simulate(&fixed).unwrap();
            assert!(check(&run).harms(&run.header).is_empty(), "{}", report.fixed_scenario);
        }
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_lease_that_outlasts_the_schedule_is_shortened_although_the_file_has_no_crash() {
    for (ttl, fix) in [("1d", "short-lease=30s"), ("5m", "")] {
        let settings = format!("resource.kind=work ; wait=0s ; runs=2 ; every=10m ; ttl={ttl}");
        assert_eq!(edits(&review(&design("lock, 1m, unlock", &[&settings]).to_toml(), CrashHolding)), fix);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn an_example_comes_from_the_middle_of_the_failing_range() {
    let job = "resource.kind=job ; skip_if_done=true ; wait=0s ; ttl=5m ; B.starts=1h";
    let report = review(&design("lock, read, call, 10m, write, unlock", &[job]).to_toml(), CommandDelete);
    let example = report.diagnosis.example.unwrap().before;
    let overlap = &example.report.verdict(Property::MutualExclusion).violations()[0];
    assert!(overlap.until.since(overlap.from) > Span::from_secs(120), "{overlap:?}");
}

#[test]
fn a_row_lock_that_ends_before_the_write_is_named() {
    for (steps, reason) in [
        ("begin, read item for-update, commit, 2s, write", "ended with the commit"),
        ("read item for-update, 2s, write", "outside a transaction"),
    ] {
        let scenario = design(steps, &["lock.kind=none ; stored_in=postgresql ; resource.name=item"]);
        let result = locklab_core::api::run(&RunSpec::from(&scenario)).unwrap();
        let why = format!("{:?}", result.checked().unwrap().explanation.why);
        assert!(why.contains(reason), "{why}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn advice_that_outside_testers_refuted_stays_corrected() {
    let job = "resource.kind=job ; skip_if_done=true ; stored_in=postgresql ; third_party.idempotency_key=true";
    let cron = "wait=0s ; runs=4 ; every=5m ; ttl=1h ; fault=[{crash='A',at='A.acquired + 1s'}]";
    let sign_up = "resource.kind=rows ; resource.limit=1 ; resource.unique_index=true ; stored_in=mysql ; wait=1s";
    for (scenario, fix) in [
        (design("lock, lock, atomic, unlock, unlock", &["wait=3s"]), "reentrant"),
        (design("lock, lock, atomic, unlock, unlock", &["wait=0s"]), "reentrant"),
        (design("lock, read, 20s, call, write, unlock", &[job, cron]), "short-lease=30s"),
        (design("lock, read, 5s, insert, unlock", &[sign_up]), ""),
    ] {
        assert_eq!(edits(&review(&scenario.to_toml(), CrashHolding)), fix, "{}", scenario.to_toml());
    }
}

#[test]
fn a_lease_in_a_step_is_not_taken_for_a_renewed_one() {
    for (acquire, is_renewed) in [("lock", true), ("lock ttl=3s", false)] {
        let scenario = design(&format!("{acquire}, atomic, unlock"), &["lock.kind=redisson ; resource.kind=ledger"]);
        let assumed = review(&scenario.to_toml(), CommandDelete).relies_on;
        assert_eq!(assumed.iter().any(|clause| clause.english().contains("watchdog runs")), is_renewed, "{acquire}");
    }
}

#[test]
fn a_review_whose_faults_never_took_effect_is_no_pass() {
    for (faults, mode, passes) in [
        ("[]", CommandDelete, true),
        ("[]", FailureMode::Failover, false),
        ("[{command='DEL lock',at='A.acquired'}]", CommandDelete, true),
        ("[{command='DEL lokc',at='A.acquired'}]", CommandDelete, false),
    ] {
        let scenario = design("lock, 2s, atomic, unlock", &["resource.kind=ledger", &format!("fault={faults}")]);
        let report = review(&scenario.to_toml(), mode);
        let remaining = format!("{:?}", report.scope);
        assert_eq!(remaining.contains("do not apply to your design"), mode == FailureMode::Failover, "{remaining}");
        let summary = report.diagnosis.summary.english();
        assert_eq!((report.passed(), summary.starts_with("Not judged")), (passes, !passes), "{faults}: {summary}");
    }
}

#[test]
fn a_time_limit_that_cuts_off_the_job_does_not_change_the_advice() {
    let job =
        "title = 'job'\nlock = { kind = 'token-lua', wait = '0s' }\nresource = { kind = 'job', guard = 'unique-key' }
        client = [{ name = 'A', work = '5s', every = '1m', runs = 4, skip_if_done = true }]
        fault = [{ pause = 'A', at = '1s', for = '2s' }]";
    let [whole, cut_off] = ["", "time_limit = '4s'"].map(|limit| review(&format!("{limit}\n{job}"), CrashHolding));
    assert_eq!(cut_off.diagnosis.summary, whole.diagnosis.summary);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_fix_is_for_the_harm_in_the_file() {
    let job = "title = 'job'\nlock = { kind = 'setnx-del', wait = '0s' }\nresource.kind = 'job'
        client = [{ name = 'A', steps = ['lock', '15s', 'call', 'unlock'], every = '1m', runs = 3 }]
        fault = [{ crash = 'A', at = '1s', restart_after = '2s' }]";
    let summary = review(job, CrashHolding).remedies.remove(0).summary;
    assert!(summary.english().contains("the key and its TTL"), "{}", summary.english());
}

#[test]
fn a_scheduler_that_skips_every_other_run_is_told_to_unlock() {
    let scheduler = "lock = { kind = 'token-lua', ttl = '70s', wait = '0s' }\nresource.kind = 'work'
        client = [{ name = 'A', steps = ['lock', '1s'], every = '1m', runs = 6 }]";
    assert!(crate::explain::headlines::answer(scheduler).contains("A finished without unlocking, and "));
    let remaining = review(&format!("title = 'test'\n{scheduler}"), CrashHolding).remaining;
    assert!(remaining.iter().any(|line| line.english().contains("Unlock")), "{remaining:?}");
}
