//! The fix that a run prints: what it is, and that it works when a user applies it.

use expect_test::{expect, expect_file};
use locklab_core::api::{self, CheckedRun, RunSpec, ScenarioSource};
use locklab_core::history::time::Span;
use locklab_core::scenario::{Scenario, library, set};

use crate::support;

macro_rules! input {
    ($name:literal) => {
        include_str!(concat!("../data/design/", $name, ".toml"))
    };
}

fn run(text: &str) -> CheckedRun {
    let result = api::run(&RunSpec::new(ScenarioSource::new("test", text)));
    result.unwrap_or_else(|error| panic!("{error:?}\n{text}")).checked().expect("an applicable lock").clone()
}

fn built_in(name: &str) -> &'static str {
    library::find(name).expect("a built-in scenario").text
}

/// Returns the ids of the edits that `before`, the run of `text`, advises. It first writes them into the file, and
/// requires that to run under the same faults, without any harm or new value that the advice does not state.
pub fn verified_edits(text: &str, before: &CheckedRun) -> String {
    let Some(fix) = before.fix.get() else { return "no harm".to_owned() };
    let Some(fixed) = &fix.scenario else {
        assert!(fix.edits.is_empty());
        return "none found".to_owned();
    };
    let fixed = support::scenario("test", fixed).rewrite(text);
    let after = run(&fixed);
    let harms = after.report.harms(&after.history.header);
    if fix.text.english().contains("What remains") {
        let mut had = before.report.harms(&before.history.header);
        let [missed, still_missed] = [before, &after].map(|run| run.report.metrics.missed_runs);
        had.retain(|harm| !harms.contains(harm));
        let violates_less = after.report.violated().count() < before.report.violated().count();
        assert!(still_missed < missed || (still_missed == missed && (!had.is_empty() || violates_less)), "{fixed}");
    } else {
        assert_eq!(harms, [].into(), "{fixed}");
    }
    let old_values = values(&support::scenario("test", text));
    for value in values(&support::scenario("test", &fixed)).iter().filter(|value| !old_values.contains(value)) {
        assert!(fix.text.english().replace(' ', "").contains(value), "{:?} omits {value}", fix.text);
    }
    assert!(!after.report.is_undecided(), "{fixed}");
    assert!(after.report.ineffective_faults.len() <= before.report.ineffective_faults.len(), "{fixed}");
    assert!(support::scenario("test", &fixed).faults.len() >= support::scenario("test", text).faults.len(), "{fixed}");
    fix.edits.join(" ")
}

/// Returns the lease, the waits and the bounds of a scenario, as a sentence has them but without spaces.
fn values(scenario: &Scenario) -> Vec<String> {
    let time = |span: Span| span.to_string().replace(' ', "");
    let has_lease = scenario.lock.spec().is_some_and(|lock| lock.has_lease);
    let mut values = Vec::from_iter(has_lease.then(|| time(scenario.lock.ttl)));
    for client in &scenario.clients {
        values.extend(client.wait.map(time));
        values.extend(client.write_attempts.map(|attempts| format!("{attempts}attempts")));
        values.extend(client.redelivery.iter().flat_map(|it| [time(it.after), format!("upto{}", it.deliveries)]));
    }
    values
}

fn edits(text: &str) -> String {
    verified_edits(text, &run(text))
}

#[test]
fn each_starter_gets_a_cure() {
    let starters = library::all().iter().filter(|it| it.name.starts_with("tasks/") && !it.name.ends_with("-cured"));
    expect![[r#"
        tasks/run-alone: renew
        tasks/pending-item: call-key
        tasks/booking: lock-parent
        tasks/sign-up: commit-inside
        tasks/order-status: same-lock
        tasks/edit-value: version
        tasks/spend: atomic
        tasks/cache: look-again
        tasks/token-refresh: renew
    "#]]
    .assert_eq(&String::from_iter(starters.map(|it| format!("{}: {}\n", it.name, edits(it.text)))));
}

#[test]
fn runs_that_once_got_wrong_advice_get_a_cure() {
    expect!["unlock-if-held"].assert_eq(&edits(input!("loser-unlocks")));
    expect!["redelivery"].assert_eq(&edits(input!("lost-callback")));
    expect!["renew"].assert_eq(&edits(input!("slow-provider")));
    expect!["atomic"].assert_eq(&edits(input!("two-webhooks")));
    expect!["for-update"].assert_eq(&edits(input!("unlocked-callback")));
}

#[test]
fn tasks_in_a_users_words_get_a_cure() {
    expect!["lock=token-lua look-again"].assert_eq(&edits(input!("cache-miss")));
    expect!["renew"].assert_eq(&edits(input!("opaque-work")));
    expect!["atomic"].assert_eq(&edits(input!("overdraft")));
    expect!["claim"].assert_eq(&edits(input!("nightly-job")));
    expect!["write-key"].assert_eq(&edits(input!("visibility-timeout")));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_longer_lease_is_the_last_resort_for_a_pause() {
    let without = |kinds: &str| set(built_in("expiry/gc-pause"), &format!("ruled_out=[{kinds}]")).unwrap();
    assert_eq!(edits(&without("'atomic'")), "version");
    assert_eq!(edits(&without("'atomic', 'version'")), "fencing");
    assert_eq!(edits(&without("'atomic', 'version', 'lock'")), "owner");
    assert_eq!(edits(&without("'atomic', 'version', 'lock', 'owner'")), "ttl=40s");
    assert_eq!(edits(&without("'atomic', 'guard', 'lease'")), "none found");
    let run = run(&without("'atomic', 'guard'"));
    expect!["Raise the lease to 40 s. The same run then ends with a balance of 2. A longer fault or other timing brings the harm back."].assert_eq(run.fix.get().expect("the run has harm").text.english());
}

#[test]
fn moving_a_call_does_not_move_its_pause_past_the_write() {
    let text = "title = 'T'\nlock = { kind = 'token-lua', ttl = '10s' }\nresource = { kind = 'stock', initial = 1 }\n\
        client = [{ name = 'A', steps = ['lock', 'read', '1s', 'call', 'write', 'unlock'] }, \
        { name = 'B', starts = '1s', steps = ['lock', 'read', '1s', 'call', 'write', 'unlock'] }]\n\
        fault = [{ pause = 'A', at = 'A.called', for = '15s' }]";
    expect!["atomic call-last"].assert_eq(&edits(text));
}

#[test]
fn an_edit_that_works_only_with_this_timing_is_not_advised() {
    // A lease that outlasts this work would hide the partition.
    assert_eq!(edits(built_in("renewal/partition")), "version");
    // To remove the claim would complete this job, but alone it would repeat the call after a later crash.
    assert_eq!(edits(built_in("jobs/claim-first")), "no-claim redelivery call-key");
}

#[test]
fn a_lock_that_gains_tokens_keeps_its_renewal() {
    for (lock, is_renewed) in [("token-lua", false), ("watchdog", true), ("redisson", true)] {
        let before = run(&set(built_in("expiry/gc-pause"), &format!("lock.kind={lock}")).unwrap());
        let fix = before.fix.get().expect("the run has harm");
        assert_eq!(fix.edits, ["fencing"], "{lock}");
        let after = run(fix.scenario.as_ref().unwrap());
        assert_eq!((after.report.passes(), after.history.header.has_watchdog), (true, is_renewed), "{lock}");
    }
}

#[test]
fn a_lock_left_behind_gets_the_fix_for_its_cause() {
    assert_eq!(edits(input!("missing-unlock")), "unlock");
    assert_eq!(edits(input!("killed-behind-pooler")), "lock-in-transaction");
    for kind in ["job", "work"] {
        let cron = input!("one-day-lease").replace("job", kind);
        assert_eq!(edits(&cron), "short-lease=30s");
        let frequent = cron.replace("10m", "4s").replace("2m", "1s").replace("1m", "1s").replace("30s", "1ms");
        assert_eq!(edits(&frequent), "short-lease=2s");
    }
}

#[test]
fn a_run_that_the_crash_killed_needs_no_queue() {
    let text = "
        title = 'Two hosts'
        lock = { kind = 'lease-row', ttl = '24h', retry = '1h', wait = '0s' }
        resource.kind = 'job'
        client = [{ name = 'host', count = 2, every = '10m', runs = 4, work = '20s' }]
        fault = [{ crash = 'host-1', at = '5s' }]";
    assert_eq!(edits(text), "short-lease=30s");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn waiting_for_a_long_lease_is_no_fix() {
    let cron = input!("one-day-lease");
    assert_eq!(edits(&format!("ruled_out = ['lease', 'guard', 'idempotency-key']\n{cron}")), "none found");
}

#[test]
fn a_short_lease_is_renewed_whatever_the_lock() {
    for lock in ["lease-row", "fenced", "redis-py", "redlock", "redsync", "node-redlock"] {
        assert_eq!(edits(&input!("long-import").replace("lease-row", lock)), "renew", "{lock}");
    }
}

#[test]
fn a_holder_that_hears_of_its_loss_stops() {
    assert_eq!(edits(input!("unwatched-session")), "stop-if-lost");
}

#[test]
fn a_holder_that_waits_for_itself_gets_a_reentrant_lock() {
    assert_eq!(edits(built_in("pitfalls/self-deadlock")), "reentrant");
}

#[test]
fn waits_and_retries_suffice_for_the_clients_in_the_file() {
    assert_eq!(edits(input!("impatient-readers")), "no-on_acquire_failure wait=3s");
    assert_eq!(edits(&input!("no-retry").replace("= 2", "= 6")), "retry");
    let buyers = "
        title = 'Five buyers'
        lock = { kind = 'token-lua', wait = '1s' }
        client = [{ name = 'buyer', count = 5, work = '1s' }]";
    assert_eq!(edits(buyers), "wait=8s");
}

#[test]
fn a_run_without_harm_has_no_fix() {
    assert_eq!(edits(built_in("tasks/edit-value-cured")), "no harm");
}

#[test]
fn a_saved_history_gets_no_fix() {
    let saved = CheckedRun::new((*run(built_in("release/cascading-foreign-releases")).history).clone());
    assert_eq!(saved.fix.get(), None);
    assert!(saved.explanation.causes.len() > 1);
    assert!(saved.explanation.causes.iter().all(|cause| cause.fix.is_some() == cause.rule.is_some()));
}

#[test]
fn the_cause_names_a_missing_lock_and_mismatched_keys() {
    for (text, phrase) in [
        (input!("unlocked-callback"), "No lock kept them apart"),
        (built_in("tasks/order-status"), "without holding the lock"),
        (built_in("tour/different-keys"), "different locks ("),
    ] {
        let cause = &run(text).explanation.causes[0];
        assert!(cause.summary.english().contains(phrase), "{cause:?}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_fix_of_every_built_in_scenario_works() {
    let fixes = library::all().iter().map(|it| format!("{}: {}\n", it.name, edits(it.text)));
    expect_file!["run_fix.golden"].assert_eq(&String::from_iter(fixes.filter(|line| !line.ends_with("no harm\n"))));
}

#[test]
fn an_exchange_of_steps_is_no_fix_for_a_crash_between_them() {
    let text = "
        title = 'Payment'
        lock.kind = 'none'
        resource.kind = 'ledger'
        client = [{ name = 'A', steps = ['atomic', 'call'] }]
        fault = [{ crash = 'A', at = 'A.write-sent' }]";
    assert!(edits(text).contains("redelivery"));
}

#[test]
fn a_crashed_cron_gets_a_lease_that_ends_before_its_next_run() {
    let cron = "
        title = 'Cron'
        resource = { kind = 'job', duplicate = 'wastes-work' }
        client = [{ name = 'A', count = 2, work = '20s', skip_if_done = true, every = '1m', runs = 2 }]
        fault = [{ crash = 'A-1', at = '1s' }]";
    for (lock, edit) in [("kind = 'redis-py-no-ttl'", "ttl=40s"), ("kind = 'redisson', lease = '2h'", "short-lease")] {
        assert!(edits(&format!("lock = {{ {lock}, wait = '0s' }}{cron}")).contains(edit), "{lock}");
    }
}

#[test]
fn a_queue_must_finish_an_operation_that_crashed_after_either_effect() {
    let text = "
        title = 'Payout'
        lock.kind = 'none'
        resource = { kind = 'ledger', initial = 100, minimum = 0 }
        client = [{ name = 'A', amount = -80, steps = ['call', 'atomic'] }]
        fault = [{ crash = 'A', at = 'A.write-sent' }]";
    assert!(edits(text).contains("call-key"));
}

#[test]
fn a_queue_is_advised_only_with_what_makes_a_repeated_write_harmless() {
    let text = "title = 'T'\nlock.kind = 'token-lua'\nresource.kind = 'job'\nclient = [{ name = 'A', work = '2s' }]\n\
                fault = [{ crash = 'A', at = 'A.read' }]";
    let before = run(text);
    let fixed = before.fix.get().and_then(|fix| fix.scenario.as_ref()).expect("a queue completes the job");
    let after = run(&set(fixed, "fault.1.at=A.wrote").unwrap());
    assert!(after.report.harms(&after.history.header).is_empty(), "{fixed}");
}
