//! Tests fault end times between events, which decide whether a client's next timer fires before its lease expires.

use std::collections::BTreeSet;

use locklab_checker::{Property, Verdict};
use locklab_history::MessageFault;
use locklab_history::choices::Choices;
use locklab_history::time::Span;
use locklab_history::wire::ClientId;
use locklab_i18n::Language;
use locklab_scenario::{Fault, FaultKind, FaultTime, MessageDirection, Milestone, Scenario, Trigger};
use locklab_search::{Search, SearchAnswer, SearchProgress};
use locklab_simulator::parse_budget;

/// B starts just after A's first lease would expire.
const STAGGERED: &str = r#"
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
violated = []
events = ["A.acquired"]
"#;

/// Returns the properties violated by delaying A's acquire reply, in steps of 20 ms up to twice the TTL.
fn brute_force_violations(scenario: &Scenario, lock: &locklab_locks::LockSpec) -> BTreeSet<Property> {
    let milestones = [Milestone::AcquireSent, Milestone::AcquireExecuted];
    let delays = (1..100).flat_map(|step| milestones.map(|milestone| (Span::from_millis(20 * step), milestone)));
    let mut found = BTreeSet::new();
    for (by, milestone) in delays {
        let client = ClientId(0);
        let kind = FaultKind::Message { client, direction: MessageDirection::Reply, fault: MessageFault::Delayed(by) };
        let at = FaultTime { trigger: Trigger::Client { client, milestone }, occurrence: 1, delay: Span::ZERO };
        let scenario = Scenario { faults: vec![Fault { kind, at }], ..scenario.clone() };
        let run = locklab_simulator::run(&scenario, lock, Choices::defaults()).expect("compatible lock");
        let verdicts = locklab_checker::check_trial(&run.history).verdicts.into_iter();
        found.extend(
            verdicts.filter(|(_, verdict)| matches!(verdict, Verdict::Violated { .. })).map(|(property, _)| property),
        );
    }
    found
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn search_misses_no_violation_caused_by_a_delayed_reply() {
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
        let text = STAGGERED.replace("LOCK", lock).replace("SERVERS", servers);
        let scenario = Scenario::parse("apart", &text).map_err(|errors| errors.render(Language::English));
        let scenario = scenario.unwrap_or_else(|error| panic!("{error}"));
        let lock = locklab_locks::find(lock).expect("built-in lock");
        let violated: Vec<Property> = brute_force_violations(&scenario, lock).into_iter().collect();
        let budget = parse_budget("delay=1").expect("valid budget");
        let mut search = Search::new(&scenario, lock, budget, &violated).expect("compatible lock");
        let _: SearchProgress = search.advance(60_000);
        for (property, answer) in search.answers() {
            let is_missed = matches!(answer, SearchAnswer::Holds | SearchAnswer::NotTested);
            assert!(!is_missed, "{}: {property} can be violated, but the answer is {answer:?}", lock.name);
        }
        searched += usize::from(!violated.is_empty());
    }
    assert!(searched > 4, "only {searched} locks had a violation");
}
