//! Attacks the cells of the default comparison with faults at random times and of random durations.
//!
//! The scenarios and their judgement are written here, and use nothing of the comparison but its lists and verdicts.

use locklab_core::checker::check;
use locklab_core::choices::Choices;
use locklab_core::history::{ClientEvent, EventKind, History, Outcome};
use locklab_core::locks::ServerRequirement;
use locklab_core::sweep::{CellVerdict, FailureMode, Mechanism, Protection, main_mechanisms};
use locklab_core::time::Span;
use locklab_core::{ClientId, simulator};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use crate::support;

use crate::support::random_inputs;

/// The attacks on each cell, at each work time.
const ATTACKS: usize = 40;

/// The comparison's TTL, in microseconds, as all times here are.
const TTL: u64 = 3_000_000;

/// A's start. By then, replicas have the initial data.
const START: u64 = 3_000_000;

/// The random parts of one scenario.
#[derive(Clone, Copy, Debug)]
struct Attack {
    /// The time of the fault, from A's start.
    at: u64,
    duration: u64,
    /// B's start, from A's.
    stagger: u64,
    /// Selects a server, and the direction of a clock jump.
    pick: usize,
}

/// The commands of an acquire or a release take only milliseconds, so those moments get more than their share.
fn attacks(work: u64) -> impl Strategy<Value = Attack> {
    let at = prop_oneof![0..12_000_u64, 0..work, work..work + 20_000];
    let stagger = prop_oneof![0..4_000_u64, 0..work + TTL];
    (at, 1..2 * TTL / 1_000, stagger, 0..10_usize).prop_map(|(at, millis, stagger, pick)| Attack {
        at,
        duration: millis * 1_000,
        stagger,
        pick,
    })
}

fn scenario_text(mechanism: Mechanism, mode: FailureMode, work: u64, attack: Attack) -> String {
    let has_replicas = mode == FailureMode::Failover && mechanism.lock.requires == ServerRequirement::Redis;
    let servers = if has_replicas { "servers = { redis = 'replicated', lag = '1s' }" } else { "" };
    let resource = match mechanism.protection {
        Protection::Guard(guard) => format!("guard = '{}'", guard.name()),
        Protection::Transaction | Protection::SameDatabase => "stored_in = 'database'".to_owned(),
        Protection::Atomic | Protection::Script => "guard = 'none'".to_owned(),
    };
    let client = |name: &str, starts: u64, work: u64| {
        let steps = match mechanism.protection {
            Protection::Atomic => format!("'{work}us', 'atomic'"),
            _ => format!("'read', '{work}us', 'write'"),
        };
        let rejected = if mechanism.protection.guard().detects_conflicts() { "retry" } else { "stop" };
        format!(
            "{{ name = '{name}', starts = '{}us', steps = ['lock', {steps}, 'unlock'], on_acquire_failure = 'retry', \
             on_write_rejected = '{rejected}' }}",
            START + starts
        )
    };
    let first_work = if mode == FailureMode::LongWork { work + TTL + attack.duration } else { work };
    let mut clients = vec![client("A", 0, first_work), client("B", attack.stagger, TTL / 6)];
    clients.extend((mode == FailureMode::DelayRelease).then(|| client("C", attack.stagger + 100_000, TTL / 2)));
    format!(
        "title = 'attack'\ntime_limit = '60s'\nnetwork.latency = '1ms'\n{servers}\n\
         lock = {{ kind = '{}', ttl = '{TTL}us', retry = '200ms', timeout = '6s' }}\n\
         resource = {{ kind = 'ledger', {resource} }}\nclient = [{}]\nfault = [{}]",
        mechanism.lock.name,
        clients.join(", "),
        faults(mechanism, mode, attack).join(", ")
    )
}

fn faults(mechanism: Mechanism, mode: FailureMode, Attack { at, duration, pick, .. }: Attack) -> Vec<String> {
    let servers: &[&str] = match mechanism.lock.requires {
        ServerRequirement::Redis => &["redis"],
        ServerRequirement::IndependentRedis { .. } => &["node-1", "node-2", "node-3", "node-4", "node-5"],
        ServerRequirement::ZooKeeper => &["zookeeper"],
        ServerRequirement::Etcd => &["etcd"],
        ServerRequirement::Kubernetes => &["kubernetes"],
        ServerRequirement::Database => &["database"],
    };
    let server = servers[pick % servers.len()];
    let fault = |fields: String| format!("{{ {fields}, at = '{}us' }}", START + at);
    let restart = |after: u64| fault(format!("crash = '{server}', data = 'kept', restart_after = '{after}us'"));
    // A consensus cluster is modelled as one server, which is down only for an election.
    let is_cluster = matches!(server, "zookeeper" | "etcd");
    match mode {
        FailureMode::LongWork => Vec::new(),
        FailureMode::CrashHolding | FailureMode::CrashMidCall => vec![fault("crash = 'A'".to_owned())],
        FailureMode::DelayRelease => {
            vec![format!("{{ delay = 'request', at = 'A.before-unlock', by = '{duration}us' }}")]
        }
        FailureMode::Pause => vec![fault(format!("pause = 'A', for = '{duration}us'"))],
        FailureMode::DelayRequest => {
            vec![format!("{{ delay = 'request', at = 'A.before-write', by = '{duration}us' }}")]
        }
        FailureMode::ClockServer => {
            vec![fault(format!("clock = '{server}', step = '{}{duration}us'", if pick < 5 { '+' } else { '-' }))]
        }
        FailureMode::Failover if server == "redis" => {
            vec![fault(format!("failover = 'replica-1', after = '{duration}us'"))]
        }
        FailureMode::Failover | FailureMode::CrashServer => {
            vec![restart(if is_cluster { duration / 2 } else { duration })]
        }
        other => panic!("{other} is not in the default comparison"),
    }
}

/// Returns whether B's work was not done, or a client gave up after the store had rejected it.
fn loses_work(history: &History) -> bool {
    let has_finished = |who: ClientId, how: bool| {
        let finish = EventKind::Client { client: who, event: ClientEvent::Finished { done: how } };
        history.events.iter().any(|event| event.kind == finish)
    };
    let mut effects = history.events.iter().filter_map(|event| match &event.kind {
        EventKind::Effect(effect) => Some(effect),
        _ => None,
    });
    !has_finished(ClientId(1), true)
        || effects.any(|it| matches!(it.outcome, Outcome::Rejected { .. }) && has_finished(it.client, false))
}

/// Returns the attacks that contradict a cell, and the number of attacks that did any harm.
fn contradictions(
    mechanism: Mechanism,
    modes: &[FailureMode],
    work: u64,
    runner: &mut TestRunner,
) -> (Vec<String>, usize) {
    let (mut damaging, mut hindering, mut harmful) = (None, None, 0);
    for _ in 0..random_inputs(ATTACKS) {
        let text = scenario_text(mechanism, modes[0], work, attacks(work).new_tree(runner).unwrap().current());
        let run = simulator::run(&support::scenario("attack", &text), mechanism.lock, Choices::defaults());
        let history = run.expect("the lock suits its servers").history;
        let is_damaged = !check(&history).corrupting_properties.is_empty();
        if is_damaged || loses_work(&history) {
            harmful += 1;
            if is_damaged { &mut damaging } else { &mut hindering }.get_or_insert(text);
        }
    }
    if harmful == 0 {
        return (Vec::new(), 0);
    }
    let decide =
        |mode: &FailureMode| crate::compare::matrix::decide(mechanism, *mode, Some((Span(TTL), Span(work)))).verdict;
    let verdicts = Vec::from_iter(modes.iter().map(decide));
    let damaging = damaging.filter(|_| !verdicts.contains(&CellVerdict::Corrupted));
    let hindering = hindering.filter(|_| verdicts.iter().all(|verdict| *verdict == CellVerdict::Safe));
    let describe = |text| format!("{mechanism} under {modes:?} is {verdicts:?}, but fails in:\n{text}\n");
    (damaging.into_iter().chain(hindering).map(describe).collect(), harmful)
}

fn assert_no_contradiction(work: u64) {
    // A crash at a random time can fall under either of the first two columns.
    let columns = [&FailureMode::MAIN[..2]].into_iter().chain(FailureMode::MAIN[2..].chunks(1));
    let (mut runner, mut found, mut harmful) = (TestRunner::deterministic(), Vec::new(), 0);
    for modes in columns {
        for mechanism in main_mechanisms() {
            let needs_lock = matches!(modes[0], FailureMode::DelayRelease);
            if needs_lock && mechanism.lock.is_no_op() {
                continue;
            }
            let (contradictions, count) = contradictions(mechanism, modes, work, &mut runner);
            found.extend(contradictions);
            harmful += count;
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
    assert!(harmful > random_inputs(300), "only {harmful} attacks did harm, so they are too weak to test anything");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn no_random_fault_contradicts_a_cell_with_short_work() {
    assert_no_contradiction(400_000);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn no_random_fault_contradicts_a_cell_with_the_default_work() {
    assert_no_contradiction(TTL / 2);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn no_random_fault_contradicts_a_cell_with_work_that_nearly_fills_the_lease() {
    assert_no_contradiction(2_600_000);
}
