//! Compares the search with brute force, which simulates one scripted fault at every tick and shares no search code.

use std::sync::Arc;

use locklab_core::check::{Judge, Property};
use locklab_core::choices::Choices;
use locklab_core::explore::{Adversity, Answer, Progress, Search, parse_allowance};
use locklab_core::history::{EndReason, Machine, Trouble, What};
use locklab_core::locks::{self, Kind};
use locklab_core::scenario::{Fault, FaultKind, Leg, Moment, Scenario, Trigger};
use locklab_core::sim::{FaultClass, Lengths, Model, Plan, Recorder, World};
use locklab_core::time::{Span, Time};
use locklab_core::wire::{ClientId, NodeId};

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
broken = []
happens = ["A.acquired"]
"#;

/// The brute-force time step, equal to the offset between the clients.
const TICK: Span = Span(500);

const RUN: u64 = 70;
const PAUSE: u64 = 30;

const PROPERTIES: [Property; 6] = [
    Property::MutualExclusion,
    Property::NoOverrun,
    Property::NoStaleWrite,
    Property::NoLostUpdate,
    Property::NoForeignRelease,
    Property::NoDeadlock,
];

/// Returns the earliest start of a violation of each property over all runs.
fn naive(scenario: &Scenario, lock: &Kind, faults: &[FaultKind]) -> Vec<Option<Time>> {
    let base = Plan::new(scenario, lock).expect("compatible lock");
    let mut earliest = vec![None; PROPERTIES.len()];
    // A fault at a tick precedes that tick's events, so also try 1 µs later.
    let instants = (0..RUN / 2).flat_map(|tick| [TICK.0 * tick, TICK.0 * tick + 1]);
    for at in instants {
        for kind in faults {
            let at = Moment { trigger: Trigger::Start, occurrence: 1, plus: Span(at) };
            let faults = vec![Fault { kind: kind.clone(), at }];
            let until = Some(Time(TICK.0 * RUN));
            let plan = Arc::new(Plan { faults, until, ..base.clone() });
            let parts = Model::new(plan.clone());
            let Ok(mut world) = World::new(plan, parts, Recorder::default(), Choices::scripted());
            let Ok(end) = world.play(100_000);
            assert_ne!(end, EndReason::Bound);
            let mut judge = Judge::start(&base.header, PROPERTIES);
            for event in world.into_sink().events {
                judge.step(&event);
                let is_over = matches!(event.what, What::End(_));
                for broken in judge.broken().filter(|property| is_over || *property != Property::NoLostUpdate) {
                    let place = PROPERTIES.iter().position(|property| *property == broken).expect("a checked property");
                    let known: &mut Option<Time> = &mut earliest[place];
                    let began = judge.violations(broken).into_iter().map(|violation| violation.from).min();
                    *known = known.iter().copied().chain(began).min();
                }
            }
        }
    }
    earliest
}

fn searched(scenario: &Scenario, lock: &Kind, faults: &str, lengths: Lengths) -> Vec<Option<Time>> {
    let allowance = parse_allowance(faults).expect("valid budget");
    let adversity = Adversity::Placed(allowance, lengths);
    let mut search = Search::against(scenario, lock, adversity, &PROPERTIES).expect("compatible lock");
    while search.advance(10_000) == Progress::Going {}
    let answers = search.answers().map(|(_, answer)| match answer {
        Answer::Broken(attack) => Some(attack.cost.length()),
        Answer::Holds | Answer::NotApplicable => None,
        Answer::Unknown => panic!("the search should be conclusive"),
    });
    answers.collect()
}

fn compare(lock: &str, faults: &str, kinds: &[FaultKind]) {
    let scenario = Scenario::parse("ticks", TICKS).expect("valid input");
    let lock = locks::find(lock).expect("built-in lock");
    let (naive, searched) = (naive(&scenario, lock, kinds), searched(&scenario, lock, faults, Lengths::default()));
    for ((property, naive), searched) in PROPERTIES.iter().zip(naive).zip(searched) {
        let both = format!("{} {property}: naive {naive:?}, searched {searched:?}", lock.name);
        assert_eq!(naive.is_some(), searched.is_some(), "{both}");
        if let (Some(naive), Some(searched)) = (naive, searched) {
            let ticks = |time: Time| time.0.div_ceil(TICK.0);
            assert_eq!(ticks(naive), ticks(searched), "{both}");
        }
    }
}

fn pauses() -> Vec<FaultKind> {
    let each = (0..2).flat_map(|client| (1..PAUSE).map(move |ticks| (ClientId(client), ticks)));
    let pause =
        |(client, ticks): (ClientId, u64)| FaultKind::Pause { client, task: false, length: Some(Span(TICK.0 * ticks)) };
    each.map(pause).collect()
}

#[test]
fn a_naive_search_finds_the_same_pauses_and_the_same_shortest_lengths() {
    for lock in ["token-lua", "fenced"] {
        compare(lock, "pause=1", &pauses());
    }
}

#[test]
fn a_naive_search_finds_the_same_crashes() {
    let crashes = [0, 1].map(|client| FaultKind::Crash { client: ClientId(client), restart: None });
    for lock in ["token-lua", "fenced", "setnx-del", "setnx-unchecked"] {
        compare(lock, "crash=1", &crashes);
    }
}

#[test]
fn a_naive_search_finds_the_same_late_messages() {
    let legs = [(0, Leg::Request), (0, Leg::Reply), (1, Leg::Request), (1, Leg::Reply)];
    let late = (1..PAUSE).flat_map(|ticks| legs.map(|(client, leg)| (ClientId(client), leg, Span(TICK.0 * ticks))));
    let late = late.map(|(client, leg, by)| FaultKind::Message { client, leg, trouble: Trouble::Delayed(by) });
    let late: Vec<FaultKind> = late.collect();
    for lock in ["token-lua", "setnx-del", "fenced"] {
        compare(lock, "delay=1", &late);
    }
}

#[test]
fn a_naive_search_finds_the_same_steps_of_a_clock_that_nobody_reads() {
    let machines = [Machine::Node(NodeId(0)), Machine::Client(ClientId(0))];
    let steps = (1..=12).flat_map(|ticks| [ticks * 1_000, ticks * -1_000]);
    let steps = steps.flat_map(|by| machines.map(|machine| FaultKind::Step { machine, by }));
    for lock in ["token-lua", "fenced"] {
        compare(lock, "clock-step=1", &steps.clone().collect::<Vec<_>>());
    }
}

#[test]
fn a_naive_search_agrees_on_which_pauses_of_one_length_break_what() {
    let scenario = Scenario::parse("ticks", TICKS).expect("valid input");
    let mut broken = 0;
    for lock in ["token-lua", "fenced"].map(|name| locks::find(name).expect("built-in lock")) {
        for ticks in [3, 8, 9, 10, 12, 19] {
            let length = Span(TICK.0 * ticks);
            let breaks = |length| {
                let kinds = [0, 1].map(|client| FaultKind::Pause {
                    client: ClientId(client),
                    task: false,
                    length: Some(length),
                });
                naive(&scenario, lock, &kinds).into_iter().map(|broken| broken.is_some())
            };
            let lengths = Lengths::default().with(FaultClass::Pause, length);
            let searched = searched(&scenario, lock, "pause=1", lengths);
            // A scripted pause ends before simultaneous events. Adding 1 µs gives the other order.
            let naive = breaks(length).zip(breaks(length + Span(1)));
            for ((property, (first, second)), searched) in PROPERTIES.iter().zip(naive).zip(searched) {
                let both = format!("{} for {length}: {property} {first} {second} {searched:?}", lock.name);
                assert!(!first || searched.is_some(), "{both}");
                assert!(searched.is_none() || first || second, "{both}");
                broken += usize::from(first);
            }
        }
    }
    assert!(broken > 20, "{broken}");
}
//@ RUN RUN_TICKS, PAUSE MAX_FAULT_TICKS, parts backend, judge checker, is_over is_finished, broken violated, place index, began start, searched exhaustive, lengths durations, length duration, allowance budget, adversity fault_model, attack counterexample, both context, late delays, breaks violations, a_naive_search_finds_the_same_pauses_and_the_same_shortest_lengths brute_force_agrees_on_pauses, a_naive_search_finds_the_same_crashes brute_force_agrees_on_crashes, a_naive_search_finds_the_same_late_messages brute_force_agrees_on_message_delays, a_naive_search_finds_the_same_steps_of_a_clock_that_nobody_reads brute_force_agrees_on_clock_jumps, a_naive_search_agrees_on_which_pauses_of_one_length_break_what brute_force_agrees_on_fixed_duration_pauses
