//! Tests what is said of a lease that nobody uses, by experiment: the same design runs with and without a fault.

use locklab_core::api::{self, RunSpec, ScenarioSource};
use locklab_core::checker::{self, LockWait, WaitOutcome};
use locklab_core::history::{EventKind, GrantEvent, GrantId, History};
use locklab_core::time::{Span, Time};
use locklab_core::wire::{ClientId, LockId};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use crate::explain::headlines::answer;

/// A takes a 10 s lease, and B asks for it later. All times are in milliseconds.
#[derive(Clone, Debug)]
struct Design {
    lock: &'static str,
    /// Between A and the servers, one way.
    latency: u64,
    /// How slow the servers are for everybody, all the time.
    slowdown: u64,
    work: u64,
    rival_starts: u64,
    rival_wait: &'static str,
}

fn designs() -> impl Strategy<Value = Design> {
    let locks = select(&["token-lua", "get-then-del", "redis-py", "redlock"][..]);
    let distances = (select(&[0, 1, 40, 400, 1500][..]), select(&[0, 0, 30, 1200][..]));
    // The unlock begins shortly before the lease ends, or long before.
    let left = prop_oneof![1..5_u64, 1..2000_u64, 2000..6000_u64];
    let rivals = (prop_oneof![Just(None), (0..10_000_u64).prop_map(Some)], select(&["0s", "1m"][..]));
    (locks, distances, left, rivals).prop_map(|(lock, (latency, slowdown), left, (asks, rival_wait))| {
        // Redlock's timeout for one node allows no such distances.
        let (latency, slowdown) = if lock == "redlock" { (latency.min(1), 0) } else { (latency, slowdown) };
        let rival_starts = latency + 1 + asks.unwrap_or(9_999 - left / 2);
        Design { lock, latency, slowdown, work: 10_000 - left - latency, rival_starts, rival_wait }
    })
}

impl Design {
    fn run(&self, fault: &str) -> History {
        let Design { lock, latency, slowdown, work, rival_starts, rival_wait } = self;
        let network = match *lock {
            "redlock" => format!("network.latency = '{latency}ms'\nservers.redis = 'independent'"),
            _ => format!("network.link = [{{ between = ['A', 'redis'], latency = '{latency}ms' }}]"),
        };
        let slow = (*slowdown > 0).then(|| format!("{{ slow = 'redis', at = '0s', by = '{slowdown}ms' }},"));
        let text = format!(
            "title = 'test'
             lock = {{ kind = '{lock}', ttl = '10s' }}
             {network}
             fault = [{} {fault}]
             client = [
                 {{ name = 'A', steps = ['lock', '{work}ms', 'unlock'] }},
                 {{ name = 'B', steps = ['lock', '1ms', 'unlock'], starts = '{rival_starts}ms', wait = '{rival_wait}' }},
                 {{ name = 'C', steps = ['20s'] }},
             ]",
            slow.unwrap_or_default()
        );
        simulate(&text)
    }
}

/// A holds one or two locks for 3 s, far within their leases, and B asks for `y`.
#[derive(Clone, Debug)]
struct Program {
    lock: &'static str,
    server: &'static str,
    steps: &'static str,
    /// One way, in milliseconds.
    latency: u64,
    rival_starts: u64,
    rival_wait: &'static str,
}

fn programs() -> impl Strategy<Value = Program> {
    const SINGLE: &str = "'lock y', '3s', 'unlock y'";
    const NESTED: &str = "'lock y', 'lock x', '3s', 'unlock x', 'unlock y'";
    const REENTERED: &str = "'lock y', 'lock y', 'lock y', '3s', 'unlock y', 'unlock y', 'unlock y'";
    const OTHER_ROW: &str = "'lock x', '3s', 'unlock x'";
    let kinds = select(
        &[
            ("token-lua", "redis", NESTED),
            ("redisson", "redis", REENTERED),
            ("etcd", "etcd", SINGLE),
            ("etcd", "etcd", NESTED),
            ("zookeeper", "zookeeper", SINGLE),
            ("zookeeper", "zookeeper", NESTED),
            ("advisory-lock", "database", NESTED),
            ("advisory-lock", "database", REENTERED),
            ("lock-row", "database", SINGLE),
            ("for-update", "database", SINGLE),
            ("for-update-range", "database", OTHER_ROW),
        ][..],
    );
    (kinds, select(&[0, 1, 40, 700][..]), 0..8000_u64, select(&["0s", "1m"][..])).prop_map(
        |((lock, server, steps), latency, asks, rival_wait)| {
            // A has the lock by then.
            let rival_starts = 8 * latency + 1 + asks;
            Program { lock, server, steps, latency, rival_starts, rival_wait }
        },
    )
}

impl Program {
    fn run(&self, fault: &str) -> History {
        let Program { lock, server, steps, latency, rival_starts, rival_wait } = self;
        let fault = fault.replace("redis", server);
        // `FOR UPDATE` always blocks.
        let wait = if lock.starts_with("for-update") { String::new() } else { format!(", wait = '{rival_wait}'") };
        simulate(&format!(
            "title = 'test'
             lock = {{ kind = '{lock}', ttl = '1m', keys = ['x', 'y'] }}
             network.link = [{{ between = ['A', '{server}'], latency = '{latency}ms' }}]
             fault = [{fault}]
             client = [
                 {{ name = 'A', steps = [{steps}] }},
                 {{ name = 'B', steps = ['lock y', '1ms', 'unlock y'], starts = '{rival_starts}ms'{wait} }},
                 {{ name = 'C', steps = ['20s'] }},
             ]"
        ))
    }
}

fn simulate(text: &str) -> History {
    let result = api::run(&RunSpec::new(ScenarioSource::new("test", text))).unwrap();
    History::clone(&result.checked().unwrap().history)
}

/// Returns whether the headline says that a holder has abandoned its lease.
fn tells_of_abandoned_lease(history: &History) -> bool {
    let headline = checker::check(history).headline(history);
    let signs = ["crash", "'s unlock", "without unlocking", "left the lock taken", "without releasing"];
    headline.event.iter().chain(&headline.notes).any(|fact| signs.iter().any(|sign| fact.english().contains(sign)))
}

/// Returns whether the headline says that B waited or was turned away.
fn tells_of_rival(history: &History) -> bool {
    let headline = checker::check(history).headline(history);
    headline
        .event
        .iter()
        .chain(&headline.notes)
        .any(|fact| fact.english().starts_with('B') || fact.english().contains("skipped"))
}

/// Returns whether the first lease of B's lock has lasted longer than `without_fault`, at B's expense, and B's wait is
/// the longest, which is the one that a headline tells.
fn has_fault_kept_rival_out(history: &History, without_fault: &History) -> bool {
    let waits = LockWait::find_all(history);
    let wait = waits.iter().find(|wait| wait.client == ClientId(1)).unwrap();
    if waits.iter().any(|other| other.client != wait.client && other.waited >= wait.waited.max(Span(1))) {
        return false;
    }
    let extra = end_of_first_lease(without_fault, wait.lock)..end_of_first_lease(history, wait.lock);
    match wait.outcome {
        WaitOutcome::Granted => extra.end.since(extra.start.max(wait.since)) > Span::from_millis(100),
        _ => extra.contains(&wait.until()),
    }
}

fn end_of_first_lease(history: &History, of: LockId) -> Time {
    let is_end = |kind: &EventKind| matches!(*kind, EventKind::Grant { lock, event: GrantEvent::Ended { grant: GrantId(1), .. } } if lock == of);
    history.events.iter().find(|event| is_end(&event.kind)).map_or(Time::NEVER, |event| event.at)
}

/// These hold up no unlock by more than a moment.
const HARMLESS_FAULTS: &[&str] = &[
    "",
    "{ pause = 'C', at = 'A.release-sent', for = '5s' }",
    "{ delay = 'request', at = 'A.before-unlock', by = '1ms' }",
    "{ delay = 'request', at = 'A.before-unlock', by = '30ms' }",
];

/// These keep A's lease in place for at least 3 s longer, unless it expires.
const SERIOUS_FAULTS: &[&str] = &[
    "{ crash = 'A', at = 'A.acquired + 10ms' }",
    "{ drop = 'request', at = 'A.before-unlock' }",
    "{ delay = 'request', at = 'A.before-unlock', by = '3s' }",
    "{ delay = 'request', at = 'A.before-unlock', by = '1m' }",
    "{ partition = 'A', from = 'redis', at = 'A.before-unlock', for = '1m' }",
    "{ partition = 'A', from = 'redis', silent = true, at = 'A.before-unlock', for = '3s' }",
];

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(64) })]

    #[test]
    fn an_unlock_that_is_on_time_leaves_no_lock_behind_however_long_it_travels(
        design in designs(),
        program in programs(),
        fault in select(HARMLESS_FAULTS),
    ) {
        prop_assert!(!tells_of_abandoned_lease(&design.run(fault)));
        prop_assert!(!tells_of_abandoned_lease(&program.run(fault)));
    }

    #[test]
    #[ignore = "slow; run by cargo xtask test slow"]
    fn a_fault_that_keeps_the_lock_from_a_rival_is_told(
        design in designs().prop_filter("one message must matter", |design| design.lock != "redlock"),
        program in programs(),
        fault in select(SERIOUS_FAULTS),
    ) {
        let history = design.run(fault);
        prop_assert!(!has_fault_kept_rival_out(&history, &design.run("")) || tells_of_abandoned_lease(&history));

        let history = program.run(fault);
        prop_assert!(!has_fault_kept_rival_out(&history, &program.run("")) || tells_of_rival(&history));
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_key_that_arrives_after_a_restart_is_that_of_the_dead_process() {
    for lock in ["lock-row", "setnx-del", "token-lua"] {
        let answer = answer(&format!(
            "lock.kind = '{lock}'
             fault = [
                 {{ delay = 'request', client = 'A', at = '0s', by = '1500ms' }},
                 {{ crash = 'A', at = '100ms', restart_after = '100ms' }},
             ]
             client = [{{ name = 'A', work = '1s' }}, {{ name = 'H', work = '1400ms', starts = '50ms' }}]"
        ));
        assert!(answer.contains("A had crashed") || answer.contains("the lock went to A after its crash"), "{answer}");
        assert!(!answer.contains("own key") && !answer.contains("reply"), "{answer}");
    }
}

#[test]
fn an_unlock_that_waits_behind_a_delayed_statement_is_late() {
    let text = "
        lock = { kind = 'advisory-lock', timeout = '200ms' }
        resource = { kind = 'ledger', stored_in = 'postgresql' }
        fault = [{ delay = 'request', client = 'A', at = 'A.before-write', by = '20s' }]
        client = [{ name = 'A', work = '1s' }, { name = 'B', work = '1s', starts = '5s', wait = '0s' }]";
    assert!(answer(text).contains("A's unlock arrived late"), "{}", answer(text));
}

#[test]
fn an_unlock_that_the_time_limit_interrupts_is_not_called_late() {
    let text = "
        time_limit = '5s'
        lock = { kind = 'token-lua', ttl = '10s' }
        resource.kind = 'work'
        network.latency = '1s'
        client = [
            { name = 'A', steps = ['lock', '2500ms', 'unlock'] },
            { name = 'B', steps = ['lock', '1s', 'unlock'], starts = '500ms' },
        ]";
    for fault in ["", "{ delay = 'request', at = 'A.before-unlock', by = '200ms' }"] {
        let answer = answer(&format!("fault = [{fault}]{text}"));
        assert!(!answer.contains("unlock"), "{answer}");
    }
}

#[test]
fn an_unlock_that_is_the_last_event_of_a_run_can_leave_the_lock_taken() {
    let text = "
        lock.kind = 'advisory-lock'
        resource.kind = 'work'
        network.latency = '100ms'
        client = [
            { name = 'A', steps = ['lock', 'lock', '1s', 'unlock'] },
            { name = 'B', steps = ['lock', '1s', 'unlock'], starts = '500ms' },
        ]";
    let line = "Lock stuck: A finished without unlocking, and the lock never expires";
    assert_eq!(answer(text).lines().next(), Some(line));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_lock_without_a_ttl_is_not_stuck_wherever_the_time_limit_falls() {
    for lock in ["setnx-del", "advisory-lock"] {
        let first_line = |limit: u32, fault: &str| {
            let text = format!(
                "time_limit = '{limit}ms'
                 lock.kind = '{lock}'
                 resource.kind = 'work'
                 network.latency = '40ms'
                 fault = [{fault}]
                 client = [{{ name = 'A', count = 2, steps = ['lock', '100ms', 'unlock'] }}]"
            );
            answer(&text).lines().next().unwrap().to_owned()
        };
        for limit in (50..500).step_by(40) {
            let line = first_line(limit, "");
            assert!(!line.starts_with("Lock"), "{lock} {limit}: {line}");
        }
        for limit in [2_010, 2_050, 2_090, 2_130] {
            let lost = first_line(limit, "{ drop = 'request', at = 'A-1.before-unlock' }");
            let late = first_line(limit, "{ delay = 'request', at = 'A-1.before-unlock', by = '3s' }");
            assert!(lost.starts_with("Lock stuck") && !late.starts_with("Lock stuck"), "{lock}: {lost}\n{late}");
        }
    }
}

#[test]
fn a_time_limit_tells_an_unlock_that_may_yet_arrive_from_one_that_is_lost() {
    let first_line = |lock: &str, limit: &str, fault: &str| {
        let answer = answer(&format!(
            "time_limit = '{limit}'
             lock = {{ {lock} }}
             fault = [{{ {fault}, at = 'A.before-unlock' }}]
             client = [{{ name = 'A', work = '1s' }}, {{ name = 'B', work = '1s', starts = '500ms' }}]"
        ));
        answer.lines().next().unwrap().to_owned()
    };
    let silence = "partition = 'A', from = 'redis', silent = true, for = '700ms'";
    let held_up = first_line("kind = 'setnx-del'", "1500ms", silence);
    let renewed = first_line("kind = 'etcd'", "4s", "slow = 'etcd', by = '10s'");
    assert!(held_up.starts_with("No") && renewed.starts_with("No"), "{held_up}\n{renewed}");
    let given_up = first_line("kind = 'setnx-del', timeout = '100ms'", "10s", silence);
    assert!(given_up.starts_with("Lock stuck: A's unlock did not free the lock"), "{given_up}");
}

#[test]
fn an_unlock_that_is_late_at_the_time_limit_is_not_said_to_have_failed() {
    let text = "
        time_limit = '5s'
        lock = { kind = 'token-lua', ttl = '1m' }
        fault = [{ delay = 'request', at = 'A.before-unlock', by = '20s' }]
        client = [{ name = 'A', work = '1s' }, { name = 'B', work = '1s', starts = '500ms' }]";
    assert!(answer(text).contains("A's unlock had not arrived"), "{}", answer(text));
}

#[test]
fn a_client_that_is_cut_off_does_not_stand_for_everybody() {
    let text = "
        time_limit = '1m'
        lock = { kind = 'zookeeper', ttl = '10s' }
        fault = [{ partition = 'A', from = 'zookeeper', at = '1s', silent = true }]
        client = [{ name = 'H', work = '2s' }, { name = 'A', work = '1s' }, { name = 'B', work = '1s' }]";
    assert!(answer(text).starts_with("No damage: A could not get the lock during the outage"), "{}", answer(text));
}

/// A joins the queue behind H, and B behind A. H is done after 12 s.
fn queue(lock: &str, settings_of_a: &str, fault: &str) -> String {
    answer(&format!(
        "lock = {{ kind = '{lock}', ttl = '10s', timeout = '200ms' }}
         fault = [{fault}]
         client = [
             {{ name = 'H', work = '12s' }},
             {{ name = 'A', work = '1s', starts = '100ms', {settings_of_a} }},
             {{ name = 'B', work = '1s', starts = '200ms' }},
         ]"
    ))
}

#[test]
fn a_dead_entry_in_a_queue_is_told_although_its_client_is_back() {
    for lock in ["etcd", "zookeeper"] {
        for restart in ["", ", restart_after = '500ms'", ", restart_after = '5s'"] {
            let answer = queue(lock, "wait = '1m'", &format!("{{ crash = 'A', at = '11s'{restart} }}"));
            assert!(answer.contains("A had crashed"), "{answer}");
        }
        let retries = "wait = '11s', on_acquire_failure = 'retry'";
        let answer = queue(lock, retries, "{ drop = 'request', client = 'A', at = '11s' }");
        assert!(answer.contains("A's failed acquire left the lock taken"), "{answer}");
    }
}

#[test]
fn the_new_entry_of_a_client_that_is_back_is_not_dead() {
    for lock in ["etcd", "zookeeper"] {
        // The old entry has expired before its turn, or has been removed.
        let restarted = queue(lock, "wait = '1m'", "{ crash = 'A', at = '1s', restart_after = '500ms' }");
        let retried = queue(lock, "wait = '11s', on_acquire_failure = 'retry'", "");
        for answer in [restarted, retried] {
            assert!(answer.contains("H held the lock for 12 s, and then unlocked."), "{answer}");
        }
    }
}

#[test]
fn a_key_that_a_restarted_client_has_taken_over_is_in_use() {
    let crashes = [
        "{ crash = 'A', at = '500ms', restart_after = '2s' }",
        "{ delay = 'request', client = 'A', at = '0s', by = '2s' }, { crash = 'A', at = '500ms', restart_after = '2s' }",
    ];
    for crash in crashes {
        let answer = answer(&format!(
            "lock = {{ kind = 'spring-registry', token = 'per-client' }}
             fault = [{crash}]
             client = [{{ name = 'A', work = '3s' }}, {{ name = 'B', work = '1s', starts = '3s' }}]"
        ));
        assert!(answer.starts_with("No damage") && !answer.contains("had crashed"), "{answer}");
    }
}

#[test]
fn a_token_from_before_a_restart_is_no_prefix_of_the_next() {
    let text = "
        lock.kind = 'bsm-redislock'
        fault = [{ delay = 'request', client = 'A', at = '0s', by = '2s' }, { crash = 'A', at = '500ms', restart_after = '200ms' }]
        client = [{ name = 'A', work = '3s' }, { name = 'B', work = '1s', starts = '5s' }]";
    assert!(answer(text).starts_with("No "), "{}", answer(text));
}
