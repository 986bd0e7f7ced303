//! Compares the search with brute force, which simulates one scripted fault at every tick and shares no search code.

use std::sync::Arc;

use locklab_checker::{Checker, Property};
use locklab_history::choices::Choices;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{EndReason, EventKind, Machine, MessageFault};
use locklab_locks::LockSpec;
use locklab_scenario::{Fault, FaultKind, FaultTime, MessageDirection, Scenario, Trigger};
use locklab_search::{Arrivals, Search, SearchAnswer, SearchOptions, SearchProgress};
use locklab_simulator::{FaultClass, FaultDurations, Model, Plan, Recorder, World, parse_budget};

/// A 6 ms lease and 1 ms latency. B is offset by half a millisecond to avoid simultaneous events.
const TICKS: &str = r#"
title = "ticks"
[lock]
kind = "token-lua"
ttl = "6ms"
retry = "3ms"
[resource]
kind = "register"
[network]
latency = "1ms"
[[client]]
name = "A"
work = "1ms"
[[client]]
name = "B"
starts = "2500us"
work = "1ms"
[expect.token-lua]
violated = []
events = ["A.acquired"]
"#;

/// The brute-force time step, equal to the offset between the clients.
const TICK: Span = Span(500);

const RUN_TICKS: u64 = 70;
const MAX_FAULT_TICKS: u64 = 30;

const PROPERTIES: [Property; 6] = [
    Property::MutualExclusion,
    Property::NoOverrun,
    Property::NoStaleWrite,
    Property::NoLostUpdate,
    Property::NoForeignRelease,
    Property::NoDeadlock,
];

/// Returns the earliest start of a violation of each property over all runs.
fn naive(scenario: &Scenario, lock: &LockSpec, faults: &[FaultKind]) -> Vec<Option<Time>> {
    let base = Plan::new(scenario, lock).expect("compatible lock");
    let mut earliest = vec![None; PROPERTIES.len()];
    // A fault at a tick precedes that tick's events, so also try 1 µs later.
    let instants = (0..RUN_TICKS / 2).flat_map(|tick| [TICK.0 * tick, TICK.0 * tick + 1]);
    for at in instants {
        for kind in faults {
            let at = FaultTime { trigger: Trigger::Start, occurrence: 1, delay: Span(at) };
            let faults = vec![Fault { kind: kind.clone(), at }];
            let until = Some(Time(TICK.0 * RUN_TICKS));
            let plan = Arc::new(Plan { faults, time_limit: until, ..base.clone() });
            let backend = Model::new(plan.clone());
            let Ok(mut world) = World::new(plan, backend, Recorder::default(), Choices::defaults());
            let end = world.run_to_end(100_000).expect("supported commands");
            assert_ne!(end, EndReason::EventLimit);
            let mut checker = Checker::new(&base.header, PROPERTIES);
            for event in world.into_sink().events {
                checker.step(&event);
                let is_finished = matches!(event.kind, EventKind::End(_));
                for violated in checker.violated().filter(|property| is_finished || *property != Property::NoLostUpdate)
                {
                    let index =
                        PROPERTIES.iter().position(|property| *property == violated).expect("a checked property");
                    let known: &mut Option<Time> = &mut earliest[index];
                    let start = checker.violations(violated).into_iter().map(|violation| violation.from).min();
                    *known = known.iter().copied().chain(start).min();
                }
            }
        }
    }
    earliest
}

fn exhaustive(scenario: &Scenario, lock: &LockSpec, faults: &str, durations: FaultDurations) -> Vec<Option<Time>> {
    let budget = parse_budget(faults).expect("valid budget");
    let options = SearchOptions { durations, ..SearchOptions::with_budget(budget, Arrivals::Scripted) };
    let mut search = Search::with_options(scenario, lock, options, &PROPERTIES).expect("compatible lock");
    while search.advance(10_000) == SearchProgress::Running {}
    let answers = search.answers().map(|(_, answer)| match answer {
        SearchAnswer::Violated(counterexample) => Some(counterexample.cost.time()),
        SearchAnswer::Holds | SearchAnswer::NotTested => None,
        SearchAnswer::Unknown => panic!("the search should be conclusive"),
    });
    answers.collect()
}

fn compare(lock: &str, faults: &str, kinds: &[FaultKind]) {
    let scenario = Scenario::parse("ticks", TICKS).expect("valid input");
    let lock = locklab_locks::find(lock).expect("built-in lock");
    let (naive, exhaustive) =
        (naive(&scenario, lock, kinds), exhaustive(&scenario, lock, faults, FaultDurations::default()));
    for ((property, naive), exhaustive) in PROPERTIES.iter().zip(naive).zip(exhaustive) {
        let context = format!("{} {property}: naive {naive:?}, searched {exhaustive:?}", lock.name);
        assert_eq!(naive.is_some(), exhaustive.is_some(), "{context}");
        if let (Some(naive), Some(exhaustive)) = (naive, exhaustive) {
            let ticks = |time: Time| time.0.div_ceil(TICK.0);
            assert_eq!(ticks(naive), ticks(exhaustive), "{context}");
        }
    }
}

fn pauses() -> Vec<FaultKind> {
    let cases = (0..2).flat_map(|client| (1..MAX_FAULT_TICKS).map(move |ticks| (ClientId(client), ticks)));
    let pause = |(client, ticks): (ClientId, u64)| FaultKind::Pause {
        client,
        worker_only: false,
        duration: Some(Span(TICK.0 * ticks)),
    };
    cases.map(pause).collect()
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn brute_force_agrees_on_pauses() {
    for lock in ["token-lua", "fenced"] {
        compare(lock, "pause=1", &pauses());
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn brute_force_agrees_on_crashes() {
    let crashes = [0, 1].map(|client| FaultKind::Crash { client: ClientId(client), restart: None });
    for lock in ["token-lua", "fenced", "setnx-del", "setnx-unchecked"] {
        compare(lock, "crash=1", &crashes);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn brute_force_agrees_on_message_delays() {
    let targets = [
        (0, MessageDirection::Request),
        (0, MessageDirection::Reply),
        (1, MessageDirection::Request),
        (1, MessageDirection::Reply),
    ];
    let delays = (1..MAX_FAULT_TICKS)
        .flat_map(|ticks| targets.map(|(client, direction)| (ClientId(client), direction, Span(TICK.0 * ticks))));
    let delays = delays.map(|(client, direction, by)| FaultKind::Message {
        client,
        direction,
        fault: MessageFault::Delayed(by),
    });
    let delays: Vec<FaultKind> = delays.collect();
    for lock in ["token-lua", "setnx-del", "fenced"] {
        compare(lock, "delay=1", &delays);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn brute_force_agrees_on_clock_jumps() {
    let machines = [Machine::Node(NodeId(0)), Machine::Client(ClientId(0))];
    let jumps = (1..=12).flat_map(|ticks| [ticks * 1_000, ticks * -1_000]);
    let jumps = jumps.flat_map(|by| machines.map(|machine| FaultKind::ClockJump { machine, by }));
    for lock in ["token-lua", "fenced"] {
        compare(lock, "clock-step=1", &jumps.clone().collect::<Vec<_>>());
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn brute_force_agrees_on_fixed_duration_pauses() {
    let scenario = Scenario::parse("ticks", TICKS).expect("valid input");
    let mut violated = 0;
    for lock in ["token-lua", "fenced"].map(|name| locklab_locks::find(name).expect("built-in lock")) {
        for ticks in [3, 8, 9, 10, 12, 19] {
            let duration = Span(TICK.0 * ticks);
            let violations = |duration| {
                let kinds = [0, 1].map(|client| FaultKind::Pause {
                    client: ClientId(client),
                    worker_only: false,
                    duration: Some(duration),
                });
                naive(&scenario, lock, &kinds).into_iter().map(|violated| violated.is_some())
            };
            let durations = FaultDurations::default().with(FaultClass::Pause, duration);
            let exhaustive = exhaustive(&scenario, lock, "pause=1", durations);
            // A scripted pause ends before simultaneous events. Adding 1 µs gives the other order.
            let naive = violations(duration).zip(violations(duration + Span(1)));
            for ((property, (first, second)), exhaustive) in PROPERTIES.iter().zip(naive).zip(exhaustive) {
                let context = format!("{} for {duration}: {property} {first} {second} {exhaustive:?}", lock.name);
                assert!(!first || exhaustive.is_some(), "{context}");
                assert!(exhaustive.is_none() || first || second, "{context}");
                violated += usize::from(first);
            }
        }
    }
    assert!(violated > 20, "{violated}");
}
