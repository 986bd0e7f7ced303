//! Checks the state hash from outside: a traversal that merges no states must find the same violations as the search.
//!
//! The traversal follows every run up to a time limit, and hashes nothing. It therefore notices an omission whose
//! effect comes many steps later, which `state_hash` cannot.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_checker::Property;
use locklab_history::time::Time;
use locklab_history::{Event, EventKind};
use locklab_i18n::Language;
use locklab_scenario::Scenario;
use locklab_search::{Search, SearchAnswer, SearchProgress};
use locklab_simulator::{Plan, StepStatus, parse_budget, resolve_lock};

use crate::successors::{initial_world, successors};

/// Every violation in these scenarios can happen before this time.
const TIME_LIMIT: Time = Time(10_000_000);

/// The properties that a run within the time limit can decide.
const PROPERTIES: [Property; 6] = [
    Property::MutualExclusion,
    Property::NoOverrun,
    Property::NoStaleWrite,
    Property::NoLostUpdate,
    Property::NoForeignRelease,
    Property::NoLeak,
];

/// Returns the properties that some run violates within the time limit.
fn violated_without_merging(plan: &Plan, faults: &str) -> BTreeSet<Property> {
    let mut violated = BTreeSet::new();
    let mut stack = vec![(initial_world(&Arc::new(plan.clone()), faults), StepStatus::Running)];
    while let Some((mut world, status)) = stack.pop() {
        let at = world.now();
        if let StepStatus::Finished(reason) = status {
            world.sink_mut().0.step(&Event { at, kind: EventKind::End(reason) });
        } else if at < TIME_LIMIT {
            stack.extend(successors(&world));
            continue;
        }
        violated.extend(world.sink().0.violated().filter(|property| PROPERTIES.contains(property)));
    }
    violated
}

/// Asserts that both find the same violations, and that `expected` is among them.
fn assert_same_violations(text: &str, lock: &str, faults: &str, expected: Property) {
    let scenario =
        Scenario::parse("unmerged", text).unwrap_or_else(|errors| panic!("{}", errors.render(Language::English)));
    let lock = resolve_lock(&scenario, lock).expect("known lock");
    let budget = parse_budget(faults).expect("valid fault budget");
    let mut search = Search::new(&scenario, &lock, budget, &PROPERTIES).expect("compatible lock");
    let unmerged = violated_without_merging(search.plan(), faults);
    assert!(unmerged.contains(&expected), "{unmerged:?} with {faults} in\n{text}");
    while search.advance(10_000) == SearchProgress::Running {}
    let violated = search.answers().filter(|(_, answer)| matches!(answer, SearchAnswer::Violated(_)));
    let merged: BTreeSet<_> = violated.map(|(property, _)| property).collect();
    assert_eq!(merged, unmerged, "with {faults} in\n{text}");
}

/// Checks a lock that B and C both break if A crashes, after several retries that differ only in their time.
fn assert_finds_late_takeover(definition: &str) {
    let text = format!(
        "title = 'T'
        client = [
            {{ name = 'A', work = '300ms' }},
            {{ name = 'B', work = '300ms', starts = '400ms' }},
            {{ name = 'C', work = '300ms', starts = '500ms' }},
        ]
        [lock]
        kind = 'custom'
        retry = '1s'
        definition = '''\n{definition}\n'''"
    );
    assert_same_violations(&text, "custom", "crash=1", Property::NoLostUpdate);
}

/// Returns a lock without a TTL that a waiter breaks once the Lua script `is_late` returns true.
fn broken_when(is_late: &str) -> String {
    format!(
        "acquire:
    HSETNX {{key}} owner {{token}} -> 1: done, 0: next
    EVAL @late 1 {{key}} -> 1: next, *: retry
    HSET {{key}} owner {{token}}
release:
    DEL {{key}}
script late:
    {is_late}"
    )
}

#[test]
fn a_script_may_store_the_time_under_a_computed_command_name() {
    assert_finds_late_takeover(&broken_when(
        "local now = redis.call('TI' .. 'ME')[1]
        redis.call('HSETNX', KEYS[1], 'since', now)
        return now - redis.call('HGET', KEYS[1], 'since') >= 4",
    ));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_script_may_learn_the_time_from_an_expiry() {
    for (set_expiry, is_late) in [
        ("'PEXPIRE', 'probe', 1", "redis.call('PEXPIRETIME', 'probe') > 1700000004000"),
        ("'EXPIREAT', 'probe', 1700001000", "redis.call('PTTL', 'probe') < 996000"),
        ("'GETEX', 'probe', 'EXAT', 1700001000", "redis.call('PTTL', 'probe') < 996000"),
    ] {
        // The probe is created once and keeps no expiry, so that it does not tell the retries apart.
        assert_finds_late_takeover(&broken_when(&format!(
            "redis.call('SETNX', 'probe', 1)
            redis.call({set_expiry})
            local is_late = {is_late}
            redis.call('PERSIST', 'probe')
            return is_late"
        )));
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_statement_may_compare_the_time_with_a_date() {
    assert_finds_late_takeover(
        "acquire:
    INSERT INTO claims (name, claimed_by) VALUES ('{key}', '{token}') ON CONFLICT DO NOTHING -> 1: done, 0: next
    UPDATE locks SET lock_until = now() WHERE name = '{key}' -> *: ignore
    SELECT count(*) FROM locks WHERE lock_until > to_timestamp(1700000004) -> 0: retry, *: next
release:
    DELETE FROM claims WHERE name = '{key}'",
    );
}

/// The release does nothing between 5 s and 6 s. B releases then only if A crashes after one particular renewal. Until
/// that release, nothing in the run has read the time, and it looks like a run with a crash after another renewal.
const FAILS_FOR_ONE_SECOND: &str = "
title = 'T'
client = [{ name = 'A', work = '4100ms' }, { name = 'B', work = '200ms', starts = '500ms' }]
[lock]
kind = 'custom'
ttl = '2s'
retry = '1s'
definition = '''
acquire:
    SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry
renew every 1s:
    PEXPIRE {key} {ttl_ms} -> 1: next, 0: lost
release:
    EVAL @release 1 {key}
script release:
    if tonumber(redis.call('TIME')[1]) ~= 1700000005 then redis.call('DEL', KEYS[1]) end
'''
";

#[test]
fn the_time_matters_before_it_is_first_read() {
    assert_same_violations(FAILS_FOR_ONE_SECOND, "custom", "crash=1", Property::NoLeak);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn merging_hides_no_violation_of_a_built_in_lock() {
    for (lock, faults) in [
        ("token-lua", "pause=1"),
        ("fenced", "clock-step=1"),
        ("watchdog", "crash-data-loss=1"),
        ("setnx-timestamp", "clock-step=1"),
        ("lease-row", "clock-step=1"),
        ("lease-row-app-clock", "clock-step=1"),
    ] {
        let text = format!(
            "title = 'T'
            lock = {{ kind = '{lock}', ttl = '2s', retry = '1100ms' }}
            client = [{{ name = 'A', work = '600ms' }}, {{ name = 'B', work = '300ms', starts = '400ms' }}]"
        );
        assert_same_violations(&text, lock, faults, Property::MutualExclusion);
    }
}
