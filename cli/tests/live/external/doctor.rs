//! `locklab doctor --redis`.

use locklab_live_driver::testing::TestRedis;

use super::{call, url};
use crate::support::locklab;

/// Returns the report, after checking that it suggests exactly these scenarios and that they run.
pub fn assert_risks(port: u16, scenarios: &[&str]) -> String {
    let output = locklab(&["doctor", "--redis", &url(port)]);
    assert_eq!(output.code, Some(0), "{}", output.stderr);
    let suggested: Vec<&str> =
        output.stdout.lines().filter_map(|line| line.trim().strip_prefix("locklab run ")).collect();
    assert_eq!(suggested, scenarios, "{}", output.stdout);
    let demonstration = locklab(&[&["run"], scenarios].concat());
    assert_eq!(demonstration.code, Some(0), "{}{}", demonstration.stdout, demonstration.stderr);
    output.stdout
}

#[test]
fn risks_follow_the_configuration_and_nothing_is_written() {
    let server = TestRedis::with_args(&["--maxmemory", "100mb", "--maxmemory-policy", "volatile-lru"]);
    let (restart, down, pause) =
        ("redlock/restart-without-persistence", "pitfalls/single-instance-down", "expiry/gc-pause");
    let report = assert_risks(server.port(), &["pitfalls/key-evicted", restart, down, pause]);
    assert!(
        ["standalone", "volatile-lru", "100.0 MiB", "AOF off"].iter().all(|fact| report.contains(fact)),
        "{report}"
    );
    let statistics: String = call(server.port(), "INFO commandstats");
    for (command, _) in statistics.lines().filter_map(|line| line.strip_prefix("cmdstat_")?.split_once(':')) {
        // `CONFIG RESETSTAT` ends the start of the test server.
        assert!(
            ["ping", "info", "config|get", "config|resetstat", "command|info", "client|setinfo"].contains(&command),
            "{command}"
        );
    }

    call::<()>(server.port(), "CONFIG SET maxmemory-policy noeviction appendonly yes appendfsync always");
    assert_risks(server.port(), &[down, "pitfalls/out-of-memory", pause]);
}

#[test]
fn hidden_settings_are_reported_as_unchecked() {
    let server = TestRedis::with_args(&["--appendonly", "yes", "--rename-command", "CONFIG", ""]);
    let scenarios = [
        "pitfalls/single-instance-down",
        "expiry/gc-pause",
        "redlock/restart-without-persistence",
        "sentinel/min-replicas",
    ];
    let report = assert_risks(server.port(), &scenarios);
    let (facts, unchecked) = report.split_once("Could not be checked").unwrap();
    assert!(facts.contains("noeviction") && facts.contains("AOF on (appendfsync not visible)"), "{report}");
    assert!(unchecked.contains("CONFIG GET") && unchecked.contains("redlock/restart-without-persistence"), "{report}");
}
