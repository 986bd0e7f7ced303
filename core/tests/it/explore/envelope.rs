//! Compares envelope thresholds with values derived from each lock's timing rules.

use locklab_core::check::Property;
use locklab_core::explore::envelope::{Envelope, Outcome, Stretch, critical, outcomes};
use locklab_core::explore::{Adversity, Progress, Search};
use locklab_core::locks;
use locklab_core::scenario::Scenario;
use locklab_core::sim::{Allowance, FaultClass, Lengths, Plan};
use locklab_core::time::Span;

const MS: u64 = 1_000;

/// Builds a single-client scenario, which is enough to check for lease overruns.
fn scenario(lock: &str, ttl_ms: u64, latency_ms: u64, steps: &str, more: &str) -> Scenario {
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
{more}
[expect.{lock}]
broken = []
happens = ["A.acquired"]
"#
    );
    Scenario::parse("alone", &text).unwrap_or_else(|errors| panic!("{text}\n{errors:?}"))
}

/// Sweeps a range and returns the intervals of `no-overrun`.
fn stretches(
    (from, to, unit): (u64, u64, u64),
    lock: &str,
    point: impl Fn(u64) -> (Scenario, Adversity),
) -> Vec<Stretch> {
    let plan = Plan::new(&point(from).0, locks::find(lock).expect("built-in lock")).expect("compatible lock");
    let mut envelope = Envelope::new(from, to, (to - from) / 8, unit, &critical(&plan, Lengths::default()));
    loop {
        let pending = envelope.pending();
        if pending.is_empty() {
            return envelope.stretches(0);
        }
        for value in pending {
            let (scenario, adversity) = point(value);
            let lock = locks::find(lock).expect("built-in lock");
            let mut search =
                Search::against(&scenario, lock, adversity, &[Property::NoOverrun]).expect("compatible lock");
            while search.advance(10_000) == Progress::Going {}
            envelope.settle(value, outcomes(&search));
        }
    }
}

fn pause_of(value: u64) -> Adversity {
    let lengths = Lengths::default().with(FaultClass::Pause, Span(value));
    Adversity::Placed(Allowance::default().with(FaultClass::Pause, 1), lengths)
}

fn edges(stretches: &[Stretch]) -> Vec<(Outcome, u64)> {
    stretches.iter().map(|stretch| (stretch.outcome, stretch.to)).collect()
}

#[test]
fn a_token_lock_survives_a_pause_of_its_ttl_less_what_has_elapsed() {
    // The lease starts one latency before the reply arrives, and Redis keeps a key through its last millisecond.
    for (latency, work) in [(0, 100), (5, 100), (5, 250)] {
        let scenario = scenario("token-lua", 400, latency, &format!(r#"["lock", "{work}ms", "unlock"]"#), "");
        let found = stretches((MS, 800 * MS, MS), "token-lua", |value| (scenario.clone(), pause_of(value)));
        let edge = (400 + 1 - latency - work) * MS;
        assert_eq!(
            edges(&found),
            [(Outcome::Held, edge), (Outcome::Broken, 800 * MS)],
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

fn pause_at(moment: &str, value: u64) -> String {
    format!("[[fault]]\npause = \"A\"\nat = \"{moment}\"\nfor = \"{}\"\n", Span(value))
}

#[test]
fn redlock_is_valid_for_its_ttl_less_what_has_elapsed_and_its_allowance_for_drift() {
    for (ttl, latency) in [(1_000, 0), (1_000, 3), (2_000, 10)] {
        let drift = ttl / 100 + 2;
        let lease_ends = latency + ttl + 1;
        // The work exceeds the margin by 8 ms, so an acquisition with almost no validity left overruns. A failed one
        // does not.
        let work = drift + latency + 1 + 8;
        let found = stretches((MS, 2 * ttl * MS, MS), "redlock", |value| {
            (redlock(ttl, latency, work, &pause_at("A.acquire-sent #3", value)), Adversity::Own)
        });
        // The validity check follows the pause and passes while ttl - elapsed - drift > 0.
        let last_valid = ttl - drift - 1;
        let expected = [
            (Outcome::Held, (lease_ends - work) * MS),
            (Outcome::Broken, last_valid * MS),
            (Outcome::Held, 2 * ttl * MS),
        ];
        assert_eq!(edges(&found), expected, "ttl {ttl}, latency {latency}");
    }
}

#[test]
fn after_its_last_look_redlock_survives_what_its_validity_and_its_allowance_leave() {
    for (ttl, latency, work) in [(1_000, 0, 1), (1_000, 3, 1), (2_000, 10, 300)] {
        let found = stretches((MS, 2 * ttl * MS, MS), "redlock", |value| {
            (redlock(ttl, latency, work, &pause_at("A.checked", value)), Adversity::Own)
        });
        let elapsed = 2 * latency;
        let drift = ttl / 100 + 2;
        let validity = ttl - elapsed - drift;
        // The lease starts one latency after the client reads its clock, and includes its last millisecond.
        let edge = validity + drift + latency + 1 - work;
        assert_eq!(
            edges(&found),
            [(Outcome::Held, edge * MS), (Outcome::Broken, 2 * ttl * MS)],
            "ttl {ttl}, latency {latency}"
        );
    }
}

#[test]
fn redlock_that_works_for_its_whole_validity_survives_drift_of_its_allowance_and_no_more() {
    for (ttl, latency) in [(10_000, 3), (2_000, 1)] {
        let validity = ttl - 2 * latency - (ttl / 100 + 2);
        let found = stretches((0, 40_000, 1), "redlock", |ppm| {
            let clocks: String = (1..=3).map(|node| format!("node-{node} = \"{ppm}ppm\"\n")).collect();
            (redlock(ttl, latency, validity, &format!("[clocks]\n{clocks}")), Adversity::Own)
        });
        let [Stretch { to: edge, outcome: Outcome::Held, .. }, Stretch { outcome: Outcome::Broken, .. }] = found[..]
        else {
            panic!("{found:?}")
        };
        // The lease expires by the fast server clock, in whole milliseconds. The work lasts for the full validity.
        let (lease, work) = (latency + ttl + 1, 2 * latency + validity);
        let exact = (lease - work) * 1_000_000 / work;
        assert!(edge >= 10_000, "a drift of 1% should be tolerated: {edge}");
        assert!(edge.abs_diff(exact) <= 1_000_000 / ttl, "{edge} {exact}");
    }
}
//@ stretches intervals, stretch interval, unit resolution, adversity fault_model, pause_of fixed_pause, lengths durations, edges interval_ends, edge threshold, more extra, moment trigger, a_token_lock_survives_a_pause_of_its_ttl_less_what_has_elapsed token_lock_tolerates_a_pause_up_to_the_remaining_ttl, redlock_is_valid_for_its_ttl_less_what_has_elapsed_and_its_allowance_for_drift redlock_validity_is_ttl_minus_elapsed_time_and_drift, after_its_last_look_redlock_survives_what_its_validity_and_its_allowance_leave redlock_tolerates_a_pause_after_its_check_up_to_validity_plus_margin, redlock_that_works_for_its_whole_validity_survives_drift_of_its_allowance_and_no_more redlock_tolerates_drift_up_to_its_margin
