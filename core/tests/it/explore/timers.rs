//! Tests fault end times between events, which decide whether a client's next timer fires before its lease expires.

use std::collections::BTreeSet;

use locklab_core::check::{self, Property, Verdict};
use locklab_core::choices::Choices;
use locklab_core::explore::{Answer, Progress, Search, parse_allowance};
use locklab_core::history::Trouble;
use locklab_core::i18n::Language;
use locklab_core::locks;
use locklab_core::scenario::{Fault, FaultKind, Leg, Milestone, Moment, Scenario, Trigger};
use locklab_core::sim;
use locklab_core::time::Span;
use locklab_core::wire::ClientId;

/// B starts just after A's first lease would expire.
const APART: &str = r#"
title = "apart"
[servers]
SERVERS
[lock]
kind = "LOCK"
ttl = "1s"
timeout = "2s"
[resource]
kind = "register"
guard = "none"
[network]
latency = "1ms"
[[client]]
name = "A"
work = "300ms"
[[client]]
name = "B"
starts = "1010ms"
work = "500ms"
[expect]
broken = []
happens = ["A.acquired"]
"#;

/// Returns the properties violated by delaying A's acquire reply, in steps of 20 ms up to twice the TTL.
fn broken_by_hand(scenario: &Scenario, lock: &locks::Kind) -> BTreeSet<Property> {
    let moments = [Milestone::AcquireSent, Milestone::AcquireExecuted];
    let late = (1..100).flat_map(|place| moments.map(|milestone| (Span::from_millis(20 * place), milestone)));
    let mut found = BTreeSet::new();
    for (by, milestone) in late {
        let client = ClientId(0);
        let kind = FaultKind::Message { client, leg: Leg::Reply, trouble: Trouble::Delayed(by) };
        let at = Moment { trigger: Trigger::Client { client, milestone }, occurrence: 1, plus: Span::ZERO };
        let scenario = Scenario { faults: vec![Fault { kind, at }], ..scenario.clone() };
        let run = sim::run(&scenario, lock, Choices::scripted()).expect("compatible lock");
        let verdicts = check::check(&run.history).verdicts.into_iter();
        found.extend(
            verdicts.filter(|(_, verdict)| matches!(verdict, Verdict::Broken { .. })).map(|(broken, _)| broken),
        );
    }
    found
}

#[test]
fn what_a_late_answer_breaks_is_never_said_to_hold() {
    let (single, nodes) = ("redis = \"single\"", "redis = \"independent\"\nnodes = 1");
    let mut searched = 0;
    for (lock, servers) in [
        ("etcd", "service = \"etcd\""),
        ("redlock-net", nodes),
        ("redlock", nodes),
        ("node-redlock", nodes),
        ("token-lua", single),
        ("watchdog", single),
        ("redisson", single),
    ] {
        let text = APART.replace("LOCK", lock).replace("SERVERS", servers);
        let scenario = Scenario::parse("apart", &text).map_err(|errors| errors.render(Language::English));
        let scenario = scenario.unwrap_or_else(|error| panic!("{error}"));
        let lock = locks::find(lock).expect("built-in lock");
        let broken: Vec<Property> = broken_by_hand(&scenario, lock).into_iter().collect();
        let allowance = parse_allowance("delay=1").expect("valid budget");
        let mut search = Search::new(&scenario, lock, allowance, &broken).expect("compatible lock");
        let _: Progress = search.advance(60_000);
        for (property, answer) in search.answers() {
            let is_denied = matches!(answer, Answer::Holds | Answer::NotApplicable);
            assert!(!is_denied, "{}: {property} can be violated, but the answer is {answer:?}", lock.name);
        }
        searched += usize::from(!broken.is_empty());
    }
    assert!(searched > 4, "only {searched} locks had a violation");
}
//@ APART STAGGERED, broken_by_hand brute_force_violations, moments milestones, late delays, place step, broken violated, allowance budget, is_denied is_missed, what_a_late_answer_breaks_is_never_said_to_hold search_misses_no_violation_caused_by_a_delayed_reply
