//! `run`, `review` and `compare` have one source of advice, and a verdict says what it rests on.

use expect_test::{expect, expect_file};
use locklab_core::api::{self, RunSpec, ScenarioSource};
use locklab_core::catalog::MAIN_SCENARIOS;
use locklab_core::checker::UnusedReason;
use locklab_core::design_review::{
    Budget, Condition, DesignCode, DesignReport, DesignRequest, Stage, StepKind, TestBed, Verdict, review_design,
};
use locklab_core::edits::Edit;
use locklab_core::scenario::{Scenario, Starter, library, set};
use locklab_core::sweep::FailureMode;

use crate::design_review::search::{self, answer, design, edits, file, review_through, system, text};
use crate::support::{assert_golden_has, is_full_tier};

/// Returns the edits that a run advises.
fn fix_of_run(scenario: &Scenario) -> Vec<String> {
    let result = api::run(&RunSpec::from(scenario)).unwrap();
    result.checked().and_then(|run| run.fix.get()).map(|fix| fix.edits.clone()).unwrap_or_default()
}

fn review(name: &str, settings: &[&str]) -> DesignReport {
    let text = settings.iter().fold(file(name), |text, setting| set(&text, setting).unwrap());
    let mut request = DesignRequest::new(RunSpec::new(ScenarioSource::new(name, &text)));
    (request.only, request.budget) = (vec![FailureMode::CrashHolding.into()], Budget::per_search(3_000));
    review_design(&request).unwrap()
}

/// Returns the main scenarios, both halves of each starter, and designs that are easy to advise wrongly.
#[expect(clippy::disallowed_methods, reason = "the test reads its inputs")]
fn advised_scenarios() -> Vec<(String, Scenario)> {
    let is_starter = |name: &str| Starter::all().any(|starter| name.starts_with(starter.harmful.name));
    let built_in = library::all().iter().filter(|it| MAIN_SCENARIOS.contains(&it.name) || is_starter(it.name));
    let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/data/advice")).unwrap();
    let mut inputs = Vec::from_iter(folder.map(|entry| {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_str().unwrap();
        (name.to_owned(), Scenario::parse(name, &std::fs::read_to_string(&path).unwrap()).unwrap())
    }));
    inputs.sort_by(|(one, _), (other, _)| one.cmp(other));
    built_in.map(|it| (it.name.to_owned(), it.scenario())).chain(inputs).collect()
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn run_and_review_agree_on_the_main_scenarios_and_the_starters() {
    let mut table = format!("{:42}{:32}{:11}{:11}remedies of the review\n", "scenario", "run", "verdict", "written");
    for (name, scenario) in advised_scenarios().into_iter().step_by(if is_full_tier() { 1 } else { 8 }) {
        let of_run = fix_of_run(&scenario);
        table += &format!("{name:42}{:32}", if of_run.is_empty() { "-".to_owned() } else { of_run.join(" ") });
        if system(&scenario).writers().next().is_none() {
            table += "(no data)\n";
            continue;
        }
        let report = search::review(&scenario.to_toml());
        let [verdict, written] = [report.diagnosis.verdict, report.advised_verdict].map(|it| format!("{it:?}"));
        table += format!("{verdict:11}{written:11}{}", search::remedies(&report)).trim_end();
        table += "\n";

        let first = report.steps.first().filter(|step| step.kind == StepKind::Fix && !of_run.is_empty());
        if first.is_some_and(|step| of_run != step.edits) {
            table += "  (the review writes another remedy)\n";
        }
    }
    let lines = Vec::from_iter(table.split_inclusive('\n').map(str::to_owned));
    assert_golden_has(&expect_file!["one_advice.golden"], &lines);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_pasted_definition_gets_the_fix_of_its_built_in_lock() {
    let (mut compared, mut differences) = (0, Vec::new());
    for built_in in library::all() {
        let mut scenario = built_in.scenario();
        let lock = scenario.lock.spec().unwrap();
        let is_plain =
            lock.is_built_in() && !lock.is_no_op() && lock.library.is_none() && scenario.lock.extra.is_empty();
        if !is_plain || locklab_core::locks::LockSpec::from_definition("ours", &lock.source).is_err() {
            continue;
        }
        let expected = fix_of_run(&scenario);
        (scenario.lock.kind, scenario.lock.definition) = ("ours".into(), Some(lock.source.clone()));
        scenario.expectations.clear();
        // A built-in lock may include a guard, which its commands do not.
        scenario.resources.iter_mut().for_each(|resource| resource.guard = Some(resource.guard_for(&lock)));
        if !expected.is_empty() {
            compared += 1;
            differences.extend((fix_of_run(&scenario) != expected).then_some(built_in.name));
        }
    }
    assert!(compared >= 40 && differences.is_empty(), "of {compared}: {differences:?}");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_fix_for_a_cell_of_a_comparison_leaves_no_damage_under_its_fault() {
    let mut unsafe_cells = Vec::new();
    for lock in ["v2", "v3", "v4", "v5", "redlock", "etcd+none"] {
        for mode in [FailureMode::Pause, FailureMode::DelayRelease, FailureMode::ClockServer, FailureMode::Failover] {
            let cell = crate::compare::table::timed(lock, mode, None, None).rows.remove(0).cells.remove(0);
            let Some(run) = crate::compare::table::replay(&cell).filter(|_| cell.result.corrupted > 0) else {
                continue;
            };
            let fix = run.fix.get().unwrap().clone();
            let fixed = system(&Scenario::parse("fixed", &fix.scenario.unwrap()).unwrap());
            if TestBed::new(fixed).unwrap().evaluate(Condition::Mode(mode)).has_damage() {
                unsafe_cells.push((lock, mode, fix.edits));
            }
        }
    }
    assert!(unsafe_cells.is_empty(), "{unsafe_cells:?}");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_first_line_says_what_its_verdict_rests_on() {
    let mut answers = String::new();
    for (name, settings) in [
        ("keyed-refund-false-alarm", &[][..]),
        ("keyed-refund-false-alarm", &["operation=refund:{payment}"]),
        ("paid-before-charge", &[]),
        ("paid-before-charge", &["operation='{invoice}'"]),
        ("ordered-rows-alarm", &[]),
        ("ordered-rows-alarm", &["lock.sort_keys=true"]),
        ("double-submit", &[]),
        ("invented-repeat", &[]),
        ("limit-never-reached", &[]),
        ("limit-never-reached", &["resource.wallet.initial=1000"]),
        ("invoice-number", &[]),
        ("transfer-loses-money", &[]),
        ("call-inside-transaction", &[]),
        ("cron-skew-not-named", &[]),
        ("one-bug-four-edits", &[]),
        ("review-removes-the-lock", &[]),
        ("fix-shortens-the-fault", &[]),
        ("assumes-the-fault-away", &[]),
    ] {
        let report = review(name, settings);
        answers += &format!("{name} {settings:?}\n  {}\n  {:?}\n", report.diagnosis.summary.english(), edits(&report));
        assert!(report.hints.iter().all(|hint| !text(&report).contains(hint.english())), "{name}");
        assert!(report.diagnosis.verdict != Verdict::Safe || !report.diagnosis.why_it_works.is_empty(), "{name}");
    }
    expect_file!["first_lines.golden"].assert_eq(&answers);
}

#[test]
fn an_edit_keeps_the_meaning_of_the_code() {
    let (two_rows, status) =
        ("cells=['a','b'] ; resource.kind=ledger", "resource.kind=status ; resource.states=['open','paid']");
    for (steps, settings, edit, is_allowed) in [
        ("atomic a, atomic b, call", two_rows, Edit::Transaction, true),
        ("atomic a, call, atomic b", two_rows, Edit::Transaction, false),
        ("lock, read, call, write, unlock", "", Edit::switch_to("advisory-lock"), true),
        ("lock, read, call, write, unlock", "", Edit::switch_to("for-update"), false),
        ("read, call, write", "resource.kind=stock ; initial=1", Edit::CallLast, true),
        ("read, call, write to=paid", status, Edit::CallLast, false),
    ] {
        let current = system(&design(steps, &["stored_in=postgresql", settings]));
        let edited = current.with([&edit]);
        assert_eq!((edited.edits.len(), current.may_become(&edited)), (1, is_allowed), "{steps}");
    }
}

#[test]
fn a_mysql_listing_locks_no_missing_key() {
    let sale = |steps| system(&design(steps, &["lock.kind=none ; stored_in=mysql ; resource.kind=stock ; initial=5"]));
    let current = sale("begin, read for-update, write, commit");
    let code = DesignCode::new(&current, &current.with([&Edit::WriteKey])).unwrap();
    let reads = code.programs[0].diff.english().split_inclusive('\n').filter(|line| line.contains("SELECT"));
    expect![[r#"
          SELECT value FROM stock WHERE id = :id FOR UPDATE
        + SELECT id FROM stock_keys WHERE id = :operation_id
    "#]]
    .assert_eq(&String::from_iter(reads));
    // After a snapshot, only a locking read would see the key.
    let current = sale("begin, read, read for-update, write, commit");
    let keyed = current.with([&Edit::WriteKey]);
    assert!(!current.may_become(&keyed));
    assert!(format!("{:?}", DesignCode::new(&current, &keyed).unwrap()).contains("locks a gap"));
}

#[test]
fn a_job_without_a_record_keeps_its_key_whatever_its_lock() {
    for lock in ["token-lua", "redlock", "redisson"] {
        let cron = design("lock, 2s, unlock", &["resource.kind=job ; every=1m ; runs=2", &format!("lock.kind={lock}")]);
        assert_eq!(fix_of_run(&cron), ["minimum-hold"], "{lock}");
    }
}

#[test]
fn a_job_that_no_step_uses_is_an_error_and_not_a_pass() {
    let text = "title = 'T'\nlock.kind = 'none'\nresource = [{ kind = 'job' }, { name = 'list' }]
        client = [{ name = 'host', count = 2, steps = ['read list', 'call'] }]";
    assert!(Scenario::parse("job", text).unwrap_err().to_string().contains("add \"read job\""));
    let named = Scenario::parse("job", &text.replace("'call'", "'read job', 'call'")).unwrap();
    assert_eq!(api::run(&RunSpec::from(&named)).unwrap().passed(), Some(false));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn stated_pauses_add_up() {
    let text = "title = 'T'\nlock = { kind = 'token-lua', ttl = '10s' }
        client = [{ name = 'A', steps = ['lock', 'read', '8s', 'write', 'unlock'] }]
        fault = [{ pause = 'A', at = 'A.started', for = '1500ms' }, { pause = 'A', at = 'A.released', for = '1500ms' }]";
    let mut scenario = Scenario::parse("pauses", text).unwrap();
    let is_broken =
        |scenario: &Scenario| answer(&review_through(Stage::Diagnosis, scenario, &[])).starts_with("Broken");
    assert!(is_broken(&scenario));
    scenario.faults.pop();
    assert!(!is_broken(&scenario));
}

#[test]
fn a_stated_key_survives_a_restart() {
    let text = "title = 'T'\nlock.kind = 'none'\nthird_party.idempotency_key = true
        resource = [{ name = 'order', kind = 'status', states = ['new', 'paid'] }]
        client = [{ name = 'A', steps = ['read', 'call', '2s', 'atomic to=paid'], operation = 'pay:{order}' }]
        fault = [{ crash = 'A', at = '1s', restart_after = '1s' }]";
    let passes = |text: &str| api::run(&RunSpec::from(&Scenario::parse("pay", text).unwrap())).unwrap().passed();
    assert_eq!([passes(text), passes(&text.replace("{order}", "{client}"))], [Some(true), Some(false)]);
    let deposit = "title = 'T'\nlock.kind = 'none'\nresource.kind = 'ledger'
        client = [{ name = 'A', steps = ['atomic', '1s'], operation = 'pay' }]
        fault = [{ crash = 'A', at = '500ms', restart_after = '1s' }]";
    assert_eq!(passes(deposit), Some(false));
}

#[test]
fn a_lease_that_is_granted_after_its_holders_crash_was_not_forgotten() {
    let text = "title = 'T'\nlock.kind = 'setnx'
        client = [{ name = 'A', work = '1s' }, { name = 'B', starts = '1s', work = '1s' }]
        fault = [{ crash = 'A', at = 'A.sent SETNX' }]";
    let result = api::run(&RunSpec::from(&Scenario::parse("crash", text).unwrap())).unwrap();
    assert_eq!(result.checked().unwrap().report.abandoned_leases[0].unused_reason, UnusedReason::Died);
}

#[test]
fn a_kept_key_outlasts_the_skew_between_the_hosts() {
    let text = "title = 'T'\nlock = { kind = 'token-lua', ttl = '10s', wait = '0s' }\nresource.kind = 'job'
        clocks.host-2 = '-30s'
        client = [{ name = 'host', count = 2, steps = ['lock', '5s', 'unlock'], runs = 2, every = '1m' }]";
    assert_eq!(fix_of_run(&Scenario::parse("cron", text).unwrap()), ["minimum-hold"]);
}
