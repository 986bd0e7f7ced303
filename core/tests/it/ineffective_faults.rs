//! Faults that have no effect must be reported, since the run does not show that the lock tolerates them.

use locklab_core::check::{Report, check};
use locklab_core::scenario::Scenario;

use crate::support;

/// Builds a two-client scenario with the given faults and extra expectations.
fn scenario(faults: &str, expected: &str) -> Scenario {
    let text = format!(
        r#"
        title = {{ en = "A fault", zh = "故障" }}
        fault = [{faults}]

        [lock]
        kind = "token-lua"
        ttl = "10s"

        [[client]]
        name = "A"
        work = "3s"

        [[client]]
        name = "B"
        starts = "1s"
        work = "2s"

        [expect]
        happens = ["B.finished"]
        {expected}
        "#
    );
    support::scenario("fault", &text)
}

/// Returns the run's report and its differences from the expectations.
fn played(faults: &str, expected: &str) -> (Report, Vec<String>) {
    let scenario = scenario(faults, expected);
    let run = support::run(&scenario, "token-lua");
    let report = check(&run.history);
    let differences = scenario.expectations[0].compare(&report, &run.history).differences;
    (report, differences.into_iter().map(|difference| difference.en).collect())
}

fn reasons(faults: &str) -> Vec<String> {
    played(faults, "").0.unstruck.into_iter().map(|unstruck| unstruck.why.en).collect()
}

#[test]
fn a_fault_whose_moment_never_comes_is_named() {
    let pause = |at: &str| format!(r#"{{ pause = "A", at = "{at}", for = "15s" }}"#);
    assert_eq!(reasons(&pause("A.renewed")), [r#"fault 1 was not injected: "A.renewed" was never reached"#]);
    assert_eq!(
        reasons(&pause("A.acquired #2 + 1s")),
        [r#"fault 1 was not injected: "A.acquired #2 + 1s" was never reached"#]
    );
    assert_eq!(reasons(&pause("A.acquired")), [""; 0]);
}

#[test]
fn who_begins_another_run_can_be_stopped_again() {
    let again = r#"
        title = "A job runs twice"
        fault = [{ pause = "A", at = "A.started #2", for = "1s" }]
        [lock]
        kind = "token-lua"
        [[client]]
        name = "A"
        work = "1s"
        runs = 2
        [expect]
        happens = ["A.acquired"]
    "#;
    let run = support::run(&support::scenario("again", again), "token-lua");
    assert_eq!(check(&run.history).unstruck, []);
}

#[test]
fn a_fault_that_finds_nothing_to_strike_is_named() {
    let twice = r#"{ crash = "A", at = "2s" }, { pause = "A", at = "B.acquired", for = "1s" }"#;
    assert_eq!(reasons(twice), [r#"fault 2 had no effect: it had no target at "B.acquired""#]);
    let no_message = r#"{ lose = "request", of = "A", at = "A.finished" }"#;
    assert_eq!(reasons(no_message), [r#"fault 1 had no effect: it had no target at "A.finished""#]);
}

#[test]
fn a_run_without_its_fault_is_as_expected_only_where_the_scenario_says_so() {
    let pause = r#"{ pause = "A", at = "A.renewed", for = "15s" }"#;
    let (report, differences) = played(pause, "");
    assert!(report.broken().next().is_none());
    assert_eq!(report.headline().en, "No violations (fault 1 had no effect)");
    let explanation = locklab_core::explain::explain(&support::run(&scenario(pause, ""), "token-lua").history, &report);
    assert!(explanation.iter().any(|said| said.en.contains("fault 1 was not injected")), "{explanation:?}");
    assert_eq!(differences.len(), 1, "{differences:?}");
    assert!(differences[0].starts_with("fault 1 had no effect; if this is intended"), "{differences:?}");
    assert_eq!(played(pause, "unstruck = [1]").1, [""; 0]);

    let strikes = r#"{ pause = "A", at = "A.acquired", for = "1s" }"#;
    assert_eq!(played(strikes, "unstruck = [1]").1, ["expected fault 1 to have no effect, but it was injected"]);
}
//@ played run_with_faults, unstruck fault, said sentence, again text, twice pause_after_crash, strikes effective, a_fault_whose_moment_never_comes_is_named untriggered_fault_is_reported, who_begins_another_run_can_be_stopped_again client_can_be_paused_in_its_second_run, a_fault_that_finds_nothing_to_strike_is_named fault_without_a_target_is_reported, a_run_without_its_fault_is_as_expected_only_where_the_scenario_says_so ineffective_fault_fails_the_run_unless_expected
