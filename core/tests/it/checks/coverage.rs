//! What runs and searches say that they reached.

use locklab_core::jobs::explore::ExploreRequest;
use locklab_core::jobs::{self, CoverageReport, RunSpec, ScenarioSource};

fn spec(scenario: &str, lock: &str, settings: &[&str]) -> RunSpec {
    let overrides = jobs::parse_overrides(&settings.iter().map(ToString::to_string).collect::<Vec<_>>()).unwrap();
    RunSpec { lock: Some(lock.into()), overrides, ..RunSpec::new(ScenarioSource::built_in(scenario).unwrap()) }
}

fn describe(coverage: &CoverageReport) -> String {
    let lists = coverage.labelled().into_iter().map(|(label, list)| format!("{}: {}", label.english(), list.english()));
    lists.collect::<Vec<_>>().join(". ")
}

#[test]
fn a_run_lists_what_it_did_and_did_not_reach() {
    let runs = [
        spec("expiry/gc-pause", "token-lua", &[]),
        spec("expiry/gc-pause", "token-lua", &["B.starts=60s"]),
        spec("expiry/gc-pause", "watchdog", &["fault=[]"]),
        spec("expiry/gc-pause", "watchdog", &["fault=[]", "A.work=4s"]),
        spec("expiry/gc-pause", "none", &[]),
        spec("crash/holder-crash", "token-lua", &[]),
        spec("redlock/pause-after-validity-check", "redlock", &[]),
        spec("redlock/clock-jump-on-one-node", "redlock", &[]),
    ];
    let lines = runs.map(|spec| describe(&jobs::run(&spec).unwrap().checked().unwrap().coverage()));
    expect_test::expect![[r#"
        Reached: contention, lease takeover, data at risk, fault pause. Not reached: definition line 6
        Reached: lease takeover, fault pause. Not reached: contention, data at risk, definition line 6
        Reached: contention. Not reached: lease takeover, lease renewal, data at risk, definition lines 6, 8
        Reached: contention, lease renewal. Not reached: lease takeover, data at risk, definition line 8
        Reached: contention, data at risk, fault pause. Ignored: servers.redis (not used by this lock)
        Reached: contention, lease takeover, fault crash. Not reached: data at risk, definition line 6
        Reached: contention, lease takeover, fault pause. Not reached: bare quorum, data at risk
        Reached: contention, lease takeover, bare quorum, faults partition, clock. Not reached: data at risk"#]]
    .assert_eq(&lines.join("\n"));
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn a_search_reaches_the_union_of_its_runs() {
    let search = |faults: &str| {
        let faults = Some(locklab_core::simulator::parse_budget(faults).unwrap());
        let spec = spec("expiry/gc-pause", "token-lua", &["retry=4s"]);
        describe(&jobs::explore(&ExploreRequest { faults, ..ExploreRequest::new(spec) }).unwrap().coverage)
    };
    expect_test::expect![[r#"
        Reached: contention. Not reached: lease takeover, data at risk, definition line 6
        Reached: contention, lease takeover, fault crash. Not reached: data at risk, definition line 6
        Reached: contention, lease takeover, data at risk, fault pause. Not reached: definition line 6"#]]
    .assert_eq(&["none", "crash=1", "pause=1"].map(search).join("\n"));
}
