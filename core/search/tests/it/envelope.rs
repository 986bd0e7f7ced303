//! Compares envelope thresholds with values derived from each lock's timing rules.
//!
//! An envelope is the range of a parameter, such as the pause duration, in which a property holds.

use locklab_checker::Property;
use locklab_history::time::Span;
use locklab_scenario::Scenario;
use locklab_search::envelope::{Envelope, Interval, Outcome, candidate_thresholds, outcomes};
use locklab_search::{Arrivals, FaultModel, Progress, Search, SearchOptions};
use locklab_simulator::{FaultBudget, FaultClass, FaultDurations, Plan};

const MS: u64 = 1_000;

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

/// Sweeps a range and returns the intervals of `no-overrun`.
fn intervals(
    (from, to, resolution): (u64, u64, u64),
    lock: &str,
    point: impl Fn(u64) -> (Scenario, FaultModel),
) -> Vec<Interval> {
    let plan = Plan::new(&point(from).0, locklab_locks::find(lock).expect("built-in lock")).expect("compatible lock");
    let mut envelope =
        Envelope::new(from, to, (to - from) / 8, resolution, &candidate_thresholds(&plan, FaultDurations::default()));
    loop {
        let pending = envelope.pending();
        if pending.is_empty() {
            return envelope.intervals(0);
        }
        for value in pending {
            let (scenario, fault_model) = point(value);
            let lock = locklab_locks::find(lock).expect("built-in lock");
            let mut search = Search::with_options(
                &scenario,
                lock,
                SearchOptions::new(fault_model, Arrivals::Scripted),
                &[Property::NoOverrun],
            )
            .expect("compatible lock");
            while search.advance(10_000) == Progress::Running {}
            envelope.record(value, outcomes(&search));
        }
    }
}

fn fixed_pause(value: u64) -> FaultModel {
    let durations = FaultDurations::default().with(FaultClass::Pause, Span(value));
    FaultModel::Searched(FaultBudget::default().with(FaultClass::Pause, 1), durations)
}

fn interval_ends(intervals: &[Interval]) -> Vec<(Outcome, u64)> {
    intervals.iter().map(|interval| (interval.outcome, interval.to)).collect()
}

#[test]
fn token_lock_tolerates_a_pause_up_to_the_remaining_ttl() {
    // The lease starts one latency before the reply arrives, and Redis keeps a key through its last millisecond.
    for (latency, work) in [(0, 100), (5, 100), (5, 250)] {
        let scenario = scenario("token-lua", 400, latency, &format!(r#"["lock", "{work}ms", "unlock"]"#), "");
        let found = intervals((MS, 800 * MS, MS), "token-lua", |value| (scenario.clone(), fixed_pause(value)));
        let threshold = (400 + 1 - latency - work) * MS;
        assert_eq!(
            interval_ends(&found),
            [(Outcome::Holds, threshold), (Outcome::Violated, 800 * MS)],
            "latency {latency}, work {work}"
        );
    }
}

/// Builds a three-node Redlock scenario with the default drift margin of 1% of the TTL plus 2 ms.
fn redlock(ttl: u64, latency: u64, work: u64, fault: &str) -> Scenario {
    let servers = "[servers]\nredis = \"independent\"\nnodes = 3\n";
    let steps = format!(r#"["lock", "{work}ms", "unlock"]"#);
    scenario("redlock", ttl, latency, &steps, &format!("{servers}{fault}"))
}

fn pause_at(trigger: &str, value: u64) -> String {
    format!("[[fault]]\npause = \"A\"\nat = \"{trigger}\"\nfor = \"{}\"\n", Span(value))
}

#[test]
fn redlock_validity_is_ttl_minus_elapsed_time_and_drift() {
    for (ttl, latency) in [(1_000, 0), (1_000, 3), (2_000, 10)] {
        let drift = ttl / 100 + 2;
        let lease_ends = latency + ttl + 1;
        // The work exceeds the margin by 8 ms, so an acquisition with almost no validity left overruns. A failed one
        // does not,
        // and tests nothing.
        let work = drift + latency + 1 + 8;
        let found = intervals((MS, 2 * ttl * MS, MS), "redlock", |value| {
            (redlock(ttl, latency, work, &pause_at("A.acquire-sent #3", value)), FaultModel::Scripted)
        });
        // The validity check follows the pause and passes while ttl - elapsed - drift > 0.
        let last_valid = ttl - drift - 1;
        let expected = [
            (Outcome::Holds, (lease_ends - work) * MS),
            (Outcome::Violated, last_valid * MS),
            (Outcome::NotTested, 2 * ttl * MS),
        ];
        assert_eq!(interval_ends(&found), expected, "ttl {ttl}, latency {latency}");
    }
}

#[test]
fn redlock_tolerates_a_pause_after_its_check_up_to_validity_plus_margin() {
    for (ttl, latency, work) in [(1_000, 0, 1), (1_000, 3, 1), (2_000, 10, 300)] {
        let found = intervals((MS, 2 * ttl * MS, MS), "redlock", |value| {
            (redlock(ttl, latency, work, &pause_at("A.validity-checked", value)), FaultModel::Scripted)
        });
        let elapsed = 2 * latency;
        let drift = ttl / 100 + 2;
        let validity = ttl - elapsed - drift;
        // The lease starts one latency after the client reads its clock, and includes its last millisecond.
        let threshold = validity + drift + latency + 1 - work;
        assert_eq!(
            interval_ends(&found),
            [(Outcome::Holds, threshold * MS), (Outcome::Violated, 2 * ttl * MS)],
            "ttl {ttl}, latency {latency}"
        );
    }
}

#[test]
fn redlock_tolerates_drift_up_to_its_margin() {
    for (ttl, latency) in [(10_000, 3), (2_000, 1)] {
        let validity = ttl - 2 * latency - (ttl / 100 + 2);
        let found = intervals((0, 40_000, 1), "redlock", |ppm| {
            let clocks: String = (1..=3).map(|node| format!("node-{node} = \"{ppm}ppm\"\n")).collect();
            (redlock(ttl, latency, validity, &format!("[clocks]\n{clocks}")), FaultModel::Scripted)
        });
        let [Interval { to: threshold, outcome: Outcome::Holds, .. }, Interval { outcome: Outcome::Violated, .. }] =
            found[..]
        else {
            panic!("{found:?}")
        };
        // The lease expires by the fast server clock, in whole milliseconds. The work lasts for the full validity.
        let (lease, work) = (latency + ttl + 1, 2 * latency + validity);
        let exact = (lease - work) * 1_000_000 / work;
        assert!(threshold >= 10_000, "a drift of 1% should be tolerated: {threshold}");
        assert!(threshold.abs_diff(exact) <= 1_000_000 / ttl, "{threshold} {exact}");
    }
}
