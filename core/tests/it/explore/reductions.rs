//! Checks that state-space reductions preserve verdicts and counterexample costs.

use locklab_core::check::Property;
use locklab_core::explore::{Adversity, Answer, Cost, Progress, Reductions, Search, parse_allowance};
use locklab_core::i18n::Language;
use locklab_core::locks;
use locklab_core::scenario::Scenario;
use locklab_core::sim::Lengths;

/// A scenario template with two clients and one Redis node. Placeholders start with `@`.
const SINGLE: &str = r#"
title = "one node"
[lock]
kind = "@lock"
ttl = "@ttl"
retry = "@retry"
[resource]
kind = "register"
[network]
latency = "@latency"
[[client]]
name = "A"
work = "4ms"
[[client]]
name = "B"
starts = "@starts"
work = "2ms"
[expect.@lock]
broken = []
happens = ["A.acquired"]
"#;

/// A scenario template with two clients and three Redis nodes.
const THREE: &str = r#"
title = "three nodes"
[servers]
redis = "independent"
nodes = 3
[lock]
kind = "redlock"
ttl = "6ms"
retry = "3ms"
drift = "1ms"
timeout = "2ms"
@sends
@clocks
[[client]]
name = "A"
work = "4ms"
[[client]]
name = "B"
starts = "@starts"
work = "2ms"
[expect.redlock]
broken = []
happens = ["A.acquired"]
"#;

const MOST: usize = 60_000;

/// Returns the state count and the verdict for each property.
fn searched(text: &str, lock: &str, faults: &str, reductions: Reductions) -> (usize, Vec<(Property, Found)>) {
    let scenario = Scenario::parse("small", text).map_err(|errors| errors.render(Language::English));
    let scenario = scenario.expect("valid input");
    let lock = locks::find(lock).expect("built-in lock");
    let adversity = Adversity::Placed(parse_allowance(faults).expect("valid budget"), Lengths::default());
    let mut search = Search::with(&scenario, lock, adversity, &Property::ALL, reductions).expect("compatible lock");
    while search.advance(1_000) == Progress::Going {
        assert!(search.states() < MOST, "too large for a test: {faults} in {text}");
    }
    let found = search.answers().map(|(property, answer)| match answer {
        Answer::Broken(attack) => (property, Found::Broken(attack.cost)),
        Answer::Holds => (property, Found::Holds),
        Answer::NotApplicable => (property, Found::NotApplicable),
        Answer::Unknown => (property, Found::Unknown),
    });
    (search.states(), found.collect())
}

#[derive(Debug, PartialEq, Eq)]
enum Found {
    Broken(Cost),
    Holds,
    NotApplicable,
    Unknown,
}

/// Asserts that both searches agree. Returns the unreduced and reduced state counts and the number of violations.
fn compare(text: &str, lock: &str, faults: &str) -> [usize; 3] {
    let (all, plain) = searched(text, lock, faults, Reductions::Off);
    let (few, reduced) = searched(text, lock, faults, Reductions::On);
    assert_eq!(plain, reduced, "{faults} in {text}");
    assert!(few <= all, "{few} of {all} with {faults} in {text}");
    [all, few, plain.iter().filter(|(_, found)| matches!(found, Found::Broken(_))).count()]
}

#[test]
fn reductions_change_no_answer_on_one_node() {
    const FAULTS: [&str; 8] =
        ["none", "pause=1", "crash=1", "clock-step=1", "lost-reply=1", "duplicate=1", "partition=1", "restart-empty=1"];
    let (mut all, mut few, mut broken) = (0, 0, 0);
    // Redisson publishes its release, so one client's step can wake another.
    for (lock, latency, faults) in [
        ("token-lua", "0ms", &FAULTS[..]),
        ("token-lua", "1ms", &FAULTS),
        ("fenced", "1ms", &FAULTS),
        ("redisson", "1ms", &FAULTS[..2]),
    ] {
        for starts in ["0ms", "2500us"] {
            for faults in faults {
                let text = SINGLE.replace("@lock", lock).replace("@latency", latency).replace("@starts", starts);
                let text = text.replace("@ttl", "6ms").replace("@retry", "3ms");
                let [unreduced, reduced, violations] = compare(&text, lock, faults);
                (all, few, broken) = (all + unreduced, few + reduced, broken + violations);
            }
        }
    }
    assert!(few < all && broken > 0, "{few} of {all} states, {broken} violations");
}

#[test]
fn reductions_change_no_answer_where_a_lock_is_asked_for_a_dozen_times_before_a_lease_ends() {
    let (mut all, mut few) = (0, 0);
    for (lock, faults) in [
        ("get-then-del", "pause=1"),
        ("get-then-del", "partition=1"),
        ("fenced", "pause=1"),
        ("redisson", "delay=1"),
        ("watchdog", "restart=1"),
    ] {
        let text = SINGLE.replace("@lock", lock).replace("@latency", "300us").replace("@starts", "2500us");
        let [unreduced, reduced, violations] =
            compare(&text.replace("@ttl", "15ms").replace("@retry", "1ms"), lock, faults);
        assert!(violations > 0, "{lock} with {faults}");
        (all, few) = (all + unreduced, few + reduced);
    }
    assert!(few * 3 < all * 2, "{few} of {all} states");
}

/// With one client paused and one polling, the next step of a third client affects both.
#[test]
fn reductions_change_no_answer_where_one_works_while_another_asks() {
    let third = "[[client]]\nname = \"C\"\nstarts = \"3100us\"\nwork = \"1ms\"\n[expect";
    let text = SINGLE.replace("[expect", third).replace("@lock", "get-then-del").replace("@latency", "300us");
    let text = text.replace("@starts", "2500us").replace("@ttl", "8ms").replace("@retry", "1ms");
    let [all, few, violations] = compare(&text, "get-then-del", "pause=1");
    assert!(few < all && violations > 0, "{few} of {all} states, {violations} violations");
}

#[test]
fn reductions_change_no_answer_on_three_nodes() {
    let sequential = "sends = \"sequential\"";
    let (mut all, mut few, mut broken) = (0, 0, 0);
    let wrong_clock = "[clocks]\nnode-2 = \"+1s\"";
    for (sends, clocks) in [("", ""), (sequential, ""), ("", wrong_clock)] {
        for faults in ["none", "clock-step=1", "crash=1", "lost-request=1"] {
            let text = THREE.replace("@sends", sends).replace("@clocks", clocks).replace("@starts", "0ms");
            let [unreduced, reduced, violations] = compare(&text, "redlock", faults);
            (all, few, broken) = (all + unreduced, few + reduced, broken + violations);
        }
    }
    assert!(few < all && broken > 0, "{few} of {all} states, {broken} violations");
}
//@ MOST MAX_STATES, searched run_search, adversity fault_model, attack counterexample, Found Verdict, found verdict, Broken Violated, all full_states, few reduced_states, plain unreduced, broken violated, wrong_clock skewed_clock, reductions_change_no_answer_where_a_lock_is_asked_for_a_dozen_times_before_a_lease_ends reductions_change_no_answer_with_frequent_polling, reductions_change_no_answer_where_one_works_while_another_asks reductions_change_no_answer_with_three_clients
