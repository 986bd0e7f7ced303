//! Checks the values at which a lease is first overrun against those derived from each lock's timing rules.

use std::sync::Arc;

use locklab_checker::{Property, Verdict, check};
use locklab_history::choices::Choices;
use locklab_history::time::Span;
use locklab_scenario::Scenario;
use locklab_search::{Arrivals, Search, SearchAnswer, SearchOptions, SearchProgress};
use locklab_simulator::{FaultBudget, FaultClass, FaultDurations, Plan, simulate};

/// Builds a single-client scenario, which is enough to check for lease overruns.
fn scenario(lock: &str, ttl_ms: u64, latency_ms: u64, steps: &str, extra: &str) -> Scenario {
    let text = format!(
        r#"
title = "alone"
[lock]
kind = "{lock}"
ttl = "{ttl_ms}ms"
[network]
latency = "{latency_ms}ms"
[[client]]
name = "A"
wait = "0s"
steps = {steps}
{extra}
[expect.{lock}]
violated = []
events = ["A.acquired"]
"#
    );
    Scenario::parse("alone", &text).unwrap_or_else(|errors| panic!("{text}\n{errors:?}"))
}

/// Searches for a lease overrun of `token-lua` with one pause of this length, at any time.
fn search_with_pause(scenario: &Scenario, pause_ms: u64) -> SearchAnswer {
    let durations = FaultDurations::default().with(FaultClass::Pause, Span::from_millis(pause_ms));
    let budget = FaultBudget::default().with(FaultClass::Pause, 1);
    let options = SearchOptions { durations, ..SearchOptions::with_budget(budget, Arrivals::Scripted) };
    let lock = locklab_locks::find("token-lua").expect("built-in lock");
    let mut search = Search::with_options(scenario, lock, options, &[Property::NoOverrun]).expect("compatible lock");
    while search.advance(10_000) == SearchProgress::Running {}
    search.answers().next().expect("one property").1
}

#[test]
fn token_lock_tolerates_a_pause_up_to_the_remaining_ttl() {
    // The lease starts one latency before the reply arrives, and Redis keeps a key through its last millisecond.
    for (latency, work) in [(0, 100), (5, 100), (5, 250)] {
        let scenario = scenario("token-lua", 400, latency, &format!(r#"["lock", "{work}ms", "unlock"]"#), "");
        let threshold = 400 + 1 - latency - work;
        let context = format!("latency {latency}, work {work}");
        assert_eq!(search_with_pause(&scenario, threshold), SearchAnswer::Holds, "{context}");
        assert!(matches!(search_with_pause(&scenario, threshold + 1), SearchAnswer::Violated(_)), "{context}");
    }
}

/// Runs Redlock on three nodes with the default drift margin of 1% of the TTL plus 2 ms, and judges `no-overrun`.
fn redlock(ttl: u64, latency: u64, work: u64, fault: &str) -> Verdict {
    let servers = "[servers]\nredis = \"independent\"\nnodes = 3\n";
    let steps = format!(r#"["lock", "{work}ms", "unlock"]"#);
    let scenario = scenario("redlock", ttl, latency, &steps, &format!("{servers}{fault}"));
    let plan = Plan::new(&scenario, locklab_locks::find("redlock").expect("built-in lock")).expect("compatible lock");
    let history = simulate(Arc::new(plan), Choices::defaults(), 10_000).expect("supported commands").history;
    check(&history).verdict(Property::NoOverrun).clone()
}

fn pause_at(trigger: &str, pause_ms: u64) -> String {
    format!("[[fault]]\npause = \"A\"\nat = \"{trigger}\"\nfor = \"{pause_ms}ms\"\n")
}

#[test]
fn redlock_validity_is_ttl_minus_elapsed_time_and_drift() {
    for (ttl, latency) in [(1_000, 0), (1_000, 3), (2_000, 10)] {
        let drift = ttl / 100 + 2;
        let lease_ends = latency + ttl + 1;
        // The work exceeds the margin by 8 ms, so an acquisition with almost no validity left overruns. A failed one
        // does not, and tests nothing.
        let work = drift + latency + 1 + 8;
        let verdict = |pause| redlock(ttl, latency, work, &pause_at("A.acquire-sent #3", pause));
        // The validity check follows the pause and passes while ttl - elapsed - drift > 0.
        let last_valid = ttl - drift - 1;
        let context = format!("ttl {ttl}, latency {latency}");
        assert_eq!(verdict(lease_ends - work), Verdict::Holds, "{context}");
        assert!(verdict(lease_ends - work + 1).is_violated(), "{context}");
        assert!(verdict(last_valid).is_violated(), "{context}");
        assert_eq!(verdict(last_valid + 1), Verdict::NotTested, "{context}");
    }
}

#[test]
fn redlock_tolerates_a_pause_after_its_check_up_to_validity_plus_margin() {
    for (ttl, latency, work) in [(1_000, 0, 1), (1_000, 3, 1), (2_000, 10, 300)] {
        let verdict = |pause| redlock(ttl, latency, work, &pause_at("A.validity-checked", pause));
        let elapsed = 2 * latency;
        let drift = ttl / 100 + 2;
        let validity = ttl - elapsed - drift;
        // The lease starts one latency after the client reads its clock, and includes its last millisecond.
        let threshold = validity + drift + latency + 1 - work;
        assert_eq!(verdict(threshold), Verdict::Holds, "ttl {ttl}, latency {latency}");
        assert!(verdict(threshold + 1).is_violated(), "ttl {ttl}, latency {latency}");
    }
}

#[test]
fn redlock_tolerates_drift_up_to_its_margin() {
    for (ttl, latency) in [(10_000, 3), (2_000, 1)] {
        let validity = ttl - 2 * latency - (ttl / 100 + 2);
        let verdict = |ppm: u64| {
            let clocks: String = (1..=3).map(|node| format!("node-{node} = \"{ppm}ppm\"\n")).collect();
            redlock(ttl, latency, validity, &format!("[clocks]\n{clocks}"))
        };
        // The lease expires by the fast server clock, in whole milliseconds. The work lasts for the full validity.
        let (lease, work) = (latency + ttl + 1, 2 * latency + validity);
        let exact = (lease - work) * 1_000_000 / work;
        let one_millisecond = 1_000_000 / ttl;
        assert_eq!(verdict(10_000), Verdict::Holds, "a drift of 1% should be tolerated");
        assert_eq!(verdict(exact - one_millisecond), Verdict::Holds, "ttl {ttl}");
        assert!(verdict(exact + one_millisecond + 1).is_violated(), "ttl {ttl}");
    }
}
