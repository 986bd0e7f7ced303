//! Compares risk estimates with exact values and checks that sampling is deterministic.

use locklab_core::check::Property;
use locklab_core::explore::risk::{Estimate, RiskModel, SECONDS_PER_YEAR, Sampler, Tally};
use locklab_core::locks;
use locklab_core::scenario::Scenario;

/// One client works for 3 s under a 10 s lease.
const SINGLE_CLIENT: &str = r#"
title = "alone"
[lock]
kind = "token-lua"
ttl = "10s"
[[client]]
name = "A"
steps = ["lock", "3s", "unlock"]
[expect.token-lua]
violated = []
events = ["A.acquired"]
"#;

const LOAD: &str = "[load]\nacquisitions_per_second = 10\n";

fn sampler(model: &str, seed: u64) -> Sampler {
    let scenario = Scenario::parse("alone", SINGLE_CLIENT).expect("valid input");
    let model = RiskModel::parse("model", &format!("{model}\n{LOAD}"), |_| unreachable!("the model has no log"))
        .expect("valid input");
    let lock = locks::find("token-lua").expect("built-in lock");
    Sampler::new(&scenario, lock, model, &[Property::NoOverrun], seed).expect("compatible lock")
}

fn assert_near(estimate: Estimate, exact: f64) {
    let probability = estimate.probability.expect("a point estimate");
    assert!((probability - exact).abs() < exact * 0.08, "{estimate:?} {exact}");
    assert!(estimate.low < exact && exact < estimate.high, "{estimate:?} {exact}");
}

#[test]
fn estimates_an_extremely_rare_overrun() {
    // Very rare pauses, uniform from 5 s to 9 s. A pause that starts during the 3 s of work causes an overrun if it
    // ends after 10.001 s.
    let rate = 6e-9;
    let sampler = sampler(&format!("[pause]\nper_minute = {rate}\npercentiles = {{ min = \"5s\", max = \"9s\" }}"), 1);
    let tally = sampler.sample(0..6_000).expect("supported commands");
    let exact = rate / 60.0 * 3.0 * (1.999 * 1.999 / 2.0) / (3.0 * 4.0);
    assert_near(sampler.per_acquisition(&tally, 0), exact);
    assert_near(sampler.per_year(&tally, 0), exact * 10.0 * SECONDS_PER_YEAR);
    // The fault-free stratum is ruled out, so only runs with several pauses could hide risk.
    assert!(sampler.per_run(&tally, 0).unobserved < 1e-20);
}

#[test]
fn handles_many_pauses_per_run() {
    // Two 1 s pauses per second. An overrun needs more than 7.001 s of pauses in total.
    let sampler = sampler("[pause]\nper_minute = 120\npercentiles = { min = \"1s\", max = \"1s\" }", 1);
    let estimate = sampler.per_run(&sampler.sample(0..3_000).expect("supported commands"), 0);
    assert!(estimate.high < 0.2 && estimate.unobserved < 0.01, "{estimate:?}");
    assert!((sampler.strata().iter().map(|stratum| stratum.weight).sum::<f64>() - 1.0).abs() < 1e-9);
}

#[test]
fn unobserved_violations_have_only_an_upper_bound() {
    let pauses = "[pause]\nper_minute = 0.001\npercentiles = { min = \"1s\", max = \"4s\" }";
    let pauses_only = sampler(pauses, 1);
    let estimate = pauses_only.per_run(&pauses_only.sample(0..3_000).expect("supported commands"), 0);
    assert_eq!((estimate.probability, estimate.low, estimate.high), (None, 0.0, 0.0));
    // The search rules out a single pause of up to 4 s, but does not cover several pauses.
    assert!(estimate.unobserved > 0.0 && estimate.unobserved < 1e-11, "{estimate:?}");
    // With random latency nothing is ruled out. The rule of three applies to the fault-free stratum, which gets 1/6 +
    // 1/2 of the runs.
    let network = "[network]\npercentiles = { min = \"1ms\", max = \"3ms\" }";
    let with_latency = sampler(&format!("{pauses}\n{network}"), 1);
    let estimate = with_latency.per_run(&with_latency.sample(0..3_000).expect("supported commands"), 0);
    assert!(estimate.probability.is_none() && (estimate.unobserved - 3.0 / 2_000.0).abs() < 1e-5, "{estimate:?}");
}

#[test]
fn sample_depends_on_the_seed_but_not_on_the_split() {
    let model = "[pause]\nper_minute = 3\npercentiles = { p50 = \"100ms\", p99 = \"5s\", max = \"20s\" }\n\
                 [network]\npercentiles = { min = \"1ms\", p99 = \"30ms\", max = \"2s\" }";
    let sampler = sampler(model, 7);
    let whole = sampler.sample(0..600).expect("supported commands");
    let split = [400..600, 0..1, 1..400].map(|runs| sampler.sample(runs).expect("supported commands")).iter().fold(
        sampler.empty_tally(),
        |mut sum, tally: &Tally| {
            sum.add(tally);
            sum
        },
    );
    assert_eq!(whole, split);
    assert!(whole.first_violation[0].is_some() && whole.unfinished == 0);
    assert_ne!(whole, self::sampler(model, 8).sample(0..600).expect("supported commands"));
}
