//! Locks whose holders are not simply the writer of one key. Their definitions are in `tests/layouts`.

use locklab_core::checker::{Property, RunVerdict, Verdict, check};
use locklab_core::choices::Choices;
use locklab_core::history::EventKind;
use locklab_core::locks::{self, Acquisition, HolderRule, InferenceTrial, LockSpec};
use locklab_core::simulator::{self, Plan};
use locklab_core::time::EPOCH;

use super::{grants, load, run, search};

const CRASH: &str = "[[fault]]\ncrash = 'A'\nat = '2500ms'";

fn definition(name: &str) -> &'static str {
    macro_rules! by_name {
        ($($name:literal),*) => {
            match name {
                $($name => include_str!(concat!("../../../layouts/", $name, ".lock")),)*
                _ => panic!("no layout is called {name}"),
            }
        };
    }
    by_name!("counter", "handover", "queue", "read-write", "returned-key", "semaphore", "two-deadlines")
}

/// A, B and C start one second apart and work for three. The TTL is ten seconds.
fn scenario(definition: &str, extra: &str) -> String {
    let client =
        |(name, start)| format!("[[client]]\nname = '{name}'\nstarts = '{start}s'\nsteps = ['lock', '3s', 'unlock']\n");
    let clients = [("A", 0), ("B", 1), ("C", 2)].map(client).concat();
    format!(
        "title = 'layout'\n[lock]\nkind = 'ours'\nttl = '10s'\nretry = '1s'\ndefinition = '''\n{definition}'''\n{clients}{extra}"
    )
}

fn with_readers(text: &str) -> String {
    text.replace("name = 'A'", "name = 'A'\nmode = 'shared'").replace("name = 'B'", "name = 'B'\nmode = 'shared'")
}

#[track_caller]
fn assert_sound(text: &str, expected: &str) {
    let history = run(text);
    assert_eq!((history.header.untracked(), &*grants(&history)), (None, expected));
    assert_eq!(check(&history).violated().collect::<Vec<_>>(), []);
}

#[test]
fn each_permit_is_a_lease() {
    for name in ["semaphore", "returned-key"] {
        let text = scenario(definition(name), "");
        assert_sound(&text, "A 0-3000 Removed, B 1000-4000 Removed, C 3000-6000 Removed");
        assert_eq!(check(&run(&text)).metrics.peak_holders, 2);
        assert_eq!(search(&text, "none", &[Property::MutualExclusion]), ["holds"]);
    }
}

#[test]
fn more_holders_than_permits_violate_mutual_exclusion() {
    let report = check(&run(&scenario(&definition("semaphore").replace(">= tonumber", "> tonumber"), "")));
    assert_eq!(
        (report.violated().collect::<Vec<_>>(), report.metrics.peak_holders),
        (vec![Property::MutualExclusion], 3)
    );
}

#[test]
fn waiters_in_a_queue_have_no_lease() {
    assert_sound(&scenario(definition("queue"), ""), "A 0-3000 Removed, B 3000-6000 Removed, C 6000-9000 Removed");
}

#[test]
fn a_release_can_hand_the_lock_to_a_waiter() {
    assert_sound(&scenario(definition("handover"), ""), "A 0-3000 Removed, B 3000-6000 Removed, C 6000-9000 Removed");
}

#[test]
fn readers_share_the_lock_and_exclude_a_writer() {
    let text = with_readers(&scenario(definition("read-write"), ""));
    assert_sound(&text, "A shared 0-3000 Removed, B shared 1000-4000 Removed, C 4000-7000 Removed");
    let ignores_readers = text.replace("redis.call('EXISTS', KEYS[2]) == 1", "false");
    assert!(check(&run(&ignores_readers)).verdict(Property::MutualExclusion).is_violated());
}

#[test]
fn shared_mode_requires_a_lock_that_has_one() {
    let (scenario, lock) = load(&with_readers(&scenario(definition("queue"), "")));
    for lock in [&lock, locks::find("zookeeper").expect("built-in lock")] {
        let error = Plan::new(&scenario, lock).expect_err("the lock has no shared mode");
        assert!(error.reason.english().contains("is always exclusive"), "{error:?}");
    }
}

#[test]
fn a_timestamp_that_nobody_reads_does_not_end_the_lease() {
    let lock = "acquire:\n  SET {key} {token}:{until_ms} NX -> OK: next, nil: retry\nrelease:\n  DEL {key}\n";
    let history = run(&format!("time_limit = '20s'\n{}", scenario(lock, CRASH)));
    assert!(check(&history).verdict(Property::NoDeadlock).is_violated());
}

#[test]
fn a_stored_deadline_ends_the_lease_in_any_unit() {
    for (deadline, now, end) in [
        ("{until_ms}", "{now_ms}", 10_001),
        ("{now_ms + ttl_ms + 1}", "{now_ms}", 10_002),
        ("{until_s}", "{now_s}", 11_000),
        ("{now_s + ttl_s + 1}", "{now_s}", 12_000),
    ] {
        let lock = format!(
            "acquire:\n  SETNX {{key}} {deadline} -> 1: done, 0: next\n  old = GET {{key}} -> <{now}: next, *: retry\n  \
             GETSET {{key}} {deadline} -> {{old}}: done, *: retry\nrelease:\n  DEL {{key}}\n"
        );
        for holder in [String::new(), format!("holder:\n  lease = {{key}} value {deadline}\n")] {
            let grants = grants(&run(&scenario(&format!("{lock}{holder}"), CRASH)));
            assert!(grants.starts_with(&format!("A 0-{end} Expired, B")), "{deadline} {holder}: {grants}");
        }
    }
}

#[test]
fn a_ttl_in_place_of_a_unix_time_excludes_nobody() {
    let lock = "acquire:\n  SET {key} {token} NX PXAT {ttl_ms} -> OK: next, nil: retry\nrelease:\n";
    assert!(check(&run(&scenario(lock, ""))).verdict(Property::MutualExclusion).is_violated());
}

#[test]
fn a_declaration_supplies_what_inference_misses() {
    let declared = definition("two-deadlines");
    assert_sound(&scenario(declared, CRASH), "A 0-10000 Expired, B 10000-13000 Removed, C 13000-16000 Removed");
    let (undeclared, _) = declared.split_once("holder:").expect("the lock has a holder section");
    let history = run(&scenario(undeclared, CRASH));
    assert!(history.header.untracked().is_some_and(|reason| reason.english().contains("`expiry = ")));
}

#[test]
fn properties_that_depend_on_untracked_holders_are_unknown() {
    let counter = definition("counter");
    let wrong_key = definition("semaphore").replace("holder:", "holder:\n    lease = other:{key} member {token}");
    for lock in [counter, &wrong_key] {
        let text = scenario(lock, "");
        let report = check(&run(&text));
        assert_eq!(report.run_verdict, RunVerdict::NotJudged);
        let properties = [Property::MutualExclusion, Property::NoOverrun, Property::NoForeignRelease];
        assert_eq!(properties.map(|property| report.verdict(property).name()), ["holds", "unknown", "unknown"]);
        assert_eq!(search(&text, "none", &properties), ["holds", "unknown", "unknown"]);
    }
    let report = check(&run(&scenario(&counter.replace("permits = 2", ""), "")));
    assert_eq!(report.violated().collect::<Vec<_>>(), [Property::MutualExclusion]);
    assert_eq!(*report.verdict(Property::NoForeignRelease), Verdict::Unknown);
}

#[test]
fn invalid_declarations_are_rejected_at_their_line() {
    for line in
        ["permits = 0", "permits = 101", "permits", "owner = x", "lease =", "lease = {key} field", "lease = *a*b*c*"]
    {
        let errors =
            LockSpec::from_definition("ours", &format!("acquire:\nrelease:\nholder:\n  {line}\n")).expect_err(line);
        assert_eq!((errors.len(), errors[0].line, errors[0].hint().is_some()), (1, 4, true), "{line}");
    }
}

#[test]
fn a_recorded_run_is_enough_if_the_tokens_are_opaque() {
    let text = scenario(
        &definition("queue")
            .replace("INCR {key}:tickets", "EVAL @now 0 {now_ms}")
            .replace("release:", "script now:\n    return ARGV[1]\nrelease:"),
        "",
    );
    let expected = run(&text);
    let mut history = expected.clone();
    history.events.retain(|event| !matches!(event.kind, EventKind::Grant { .. }));
    history.header.clients.iter_mut().for_each(|client| client.name.insert_str(0, "process-"));
    let trial = InferenceTrial { history, epoch: EPOCH };
    let acquisition = Acquisition::if_obvious(&trial).expect("the acquire stores one entry");
    let rule =
        locks::infer_holder_rule(&acquisition, &[trial]).map(HolderRule::Entries).expect("the run shows contention");
    let (scenario, lock) = load(&text);
    let plan = Plan { holder_rules: vec![rule], ..Plan::new(&scenario, &lock).expect("compatible lock") };
    let history =
        simulator::simulate(plan.into(), Choices::defaults(), simulator::MAX_STEPS).expect("modelled commands").history;
    assert_eq!(history.events, expected.events);
}

#[test]
fn a_counter_is_not_mistaken_for_the_lease_of_a_lock_that_excludes_nobody() {
    let lock = "acquire:\n  SETNX a:{key} {token} -> *: ignore\n  fence = INCR {key}\nrelease:\n  DEL a:{key}\n";
    let history = run(&scenario(lock, ""));
    assert_eq!((&*grants(&history), check(&history).metrics.false_success), ("A 0-3000 Removed", 2));
}

#[test]
fn holders_of_a_semaphore_may_renew_the_ttl_that_they_share() {
    let lock = format!("{}renew every 2s:\n    PEXPIRE {{key}} {{ttl_ms}}\n", definition("semaphore"));
    assert_sound(&scenario(&lock, ""), "A 0-3000 Removed, B 1000-4000 Removed, C 3000-6000 Removed");
}

#[test]
fn a_token_that_names_a_process_belongs_to_the_thread_that_wrote_it() {
    let text = scenario(definition("semaphore"), "").replace("retry = '1s'", "retry = '1s'\ntoken = 'per-client'");
    let text =
        text.replace("name = 'A'", "name = 'A'\nprocess = 'P'").replace("name = 'C'", "name = 'C'\nprocess = 'P'");
    assert_sound(&text, "A 0-3000 Removed, B 1000-4000 Removed, C 3000-6000 Removed");
}

#[test]
fn a_script_may_transform_the_token() {
    let lock = definition("semaphore").replace("KEYS[1], ARGV[1]", "KEYS[1], ARGV[1]:upper()");
    assert_sound(&scenario(&lock, ""), "A 0-3000 Removed, B 1000-4000 Removed, C 3000-6000 Removed");
}

#[test]
fn a_lease_that_no_experiment_settles_is_unknown_until_it_is_declared() {
    let lock = "acquire:\n  SET a:{key} {token}\n  SET b:{key} {token}\nrelease:\n  DEL a:{key} b:{key}\n";
    let history = run(&scenario(lock, ""));
    let reason = history.header.untracked().expect("neither key keeps a rival out").english();
    assert!(reason.contains("`lease = a:{key} value *`, `lease = b:{key} value *`"), "{reason}");
    assert_eq!(check(&history).violated().collect::<Vec<_>>(), [Property::MutualExclusion]);
    let declared = run(&scenario(&format!("{lock}holder:\n  lease = b:{{key}} value *\n"), ""));
    assert_eq!(declared.header.locks[0].lease_keys, ["b:lock"]);
}

#[test]
fn a_rule_does_not_depend_on_what_was_planned_before() {
    let rules = |text: &String| {
        let (scenario, lock) = load(text);
        Plan::new(&scenario, &lock).map(|plan| (plan.holder_rules, plan.header.locks))
    };
    let texts = ["read-write", "semaphore", "two-deadlines"].map(|name| scenario(definition(name), "")).map(|text| {
        let (other_key, other_ttl) = (text.replace("ttl = ", "key = 'other'\nttl = "), text.replace("'10s'", "'7s'"));
        [with_readers(&text), other_key, other_ttl, text]
    });
    let in_sequence = Vec::from_iter(texts.as_flattened().iter().map(rules));
    // More locks than the planner remembers.
    let simple = scenario("acquire:\n  SETNX {key} {token} -> *: ignore\nrelease:\n  DEL {key}\n", "");
    let others = Vec::from_iter((100..140).map(|ttl| simple.replace("'10s'", &format!("'{ttl}s'"))));
    for (text, expected) in texts.as_flattened().iter().zip(in_sequence) {
        assert!(others.iter().all(|other| rules(other).is_ok()));
        assert_eq!(rules(text), expected, "{text}");
    }
}
