//! Tests of `locklab shrink` and `locklab explore --swarm`.

use super::{GC_PAUSE, address, locklab, locklab_with};

/// Returns whether the printed scenario has the shortest violating pause and no second client.
fn edge(said: &super::Said) -> bool {
    said.out.contains("\"8.002s\"") && !said.out.contains("name   = \"B\"")
}

#[test]
fn a_scenario_is_shrunk_to_the_edge_and_its_address_shrinks_to_itself() {
    let said = locklab(&["shrink", GC_PAUSE, "--property", "no-overrun"]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""));
    assert!(edge(&said), "{}", said.out);
    let address = said.out.lines().find_map(|line| line.trim().strip_prefix("locklab replay ")).expect("a replay code");
    let replayed = locklab(&["replay", address]);
    assert!(replayed.out.contains("lease overrun [no-overrun]"), "{}", replayed.out);
    let again = locklab(&["shrink", address, "--property", "no-overrun"]);
    assert!(again.out.contains(address), "{}", again.out);
}

#[test]
fn a_recorded_history_is_shrunk_by_its_scenario_or_what_is_missing_is_told() {
    let folder = tempfile::tempdir().expect("temporary directory");
    let file = folder.path().join("run.jsonl").display().to_string();
    let written = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--format", "history", "-o", &file]);
    assert_eq!(written.code, Some(0), "{}", written.err);
    let said = locklab(&["shrink", &file, "--property", "no-overrun"]);
    assert!(said.code == Some(0) && edge(&said), "{}{}", said.out, said.err);
    let text = std::fs::read_to_string(&file).expect("readable file");
    let unnamed = folder.path().join("run.txt").display().to_string();
    std::fs::write(&unnamed, &text).expect("writable file");
    assert_eq!(
        locklab(&["shrink", &unnamed, "--property", "no-overrun"]).out,
        said.out,
        "the extension should not matter"
    );
    let piped = locklab_with(&["shrink", "-", "--property", "no-overrun"], &[], text.as_bytes());
    assert_eq!(piped.out, said.out, "{}", piped.err);
    let played = locklab(&["run", &unnamed]);
    assert!(played.err.contains("locklab check-history FILE"), "{}", played.err);
    std::fs::write(&file, text.replace("expiry/gc-pause", "mine/own")).expect("writable file");
    let said = locklab(&["shrink", &file]);
    assert_eq!(said.code, Some(2));
    assert!(said.err.contains("locklab shrink FILE --lock token-lua"), "{}", said.err);
}

#[test]
fn the_smallest_scenario_is_written_to_a_file_and_runs() {
    let folder = tempfile::tempdir().expect("temporary directory");
    let file = folder.path().join("small.toml").display().to_string();
    let said = locklab(&["shrink", GC_PAUSE, "--property", "no-stale-write", "-o", &file]);
    assert_eq!((said.code, said.out.as_str()), (Some(0), ""), "{}", said.err);
    // The generated expectation lists all of the run's violations, so the run passes.
    let run = locklab(&["run", &file]);
    assert_eq!(run.code, Some(0), "{}{}", run.out, run.err);
    let text = std::fs::read_to_string(&file).expect("readable file");
    assert!(text.contains("\"no-overrun\", \"no-stale-write\""), "{text}");
}

#[test]
fn what_breaks_only_in_another_order_of_events_is_not_expected_of_the_scenario_alone() {
    let found =
        locklab(&["explore", "redlock/small-clock-jump", "--faults", "clock-step=1", "--property", "no-overrun"]);
    let folder = tempfile::tempdir().expect("temporary directory");
    let file = folder.path().join("small.toml").display().to_string();
    let address = address(&found);
    let said = locklab(&["shrink", &address, "--property", "no-overrun", "-o", &file]);
    assert!(said.code == Some(0) && said.err.contains("cannot express the event order"), "{}", said.err);
    let run = locklab(&["run", &file]);
    assert_eq!(run.code, Some(0), "{}{}", run.out, run.err);
    let told = locklab(&["shrink", &address, "--property", "no-overrun"]);
    assert!(told.out.contains("Only the replay code reproduces"), "{}", told.out);
}

#[test]
fn what_breaks_nothing_is_told() {
    let said = locklab(&["shrink", GC_PAUSE, "--lock", "fenced", "--property", "no-stale-write"]);
    assert_eq!(said.code, Some(2));
    assert!(said.err.contains("does not violate no-stale-write"), "{}", said.err);
    let said = locklab_with(&["shrink", "basics/uncontended"], &[("LOCKLAB_LANG", "zh")], b"");
    assert_eq!(said.code, Some(2));
    assert!(said.err.contains("没有违例"), "{}", said.err);
}

#[test]
fn random_runs_find_the_same_again_and_what_they_find_is_small() {
    let arguments =
        ["explore", GC_PAUSE, "--lock", "token-lua", "--property", "no-overrun", "--swarm", "2000", "--seed", "3"];
    let said = locklab(&arguments);
    assert_eq!(said.code, Some(1), "{}", said.err);
    assert!(said.out.starts_with("Violations in"), "{}", said.out);
    assert_eq!(said.out.matches("[[fault]]").count(), 1, "{}", said.out);
    assert_eq!(said.out, locklab(&arguments).out);
    let json = locklab(&[&arguments[..], &["--format", "json"]].concat());
    let document: serde_json::Value = serde_json::from_str(&json.out).expect("valid JSON");
    assert_eq!(document["swarms"][0]["counterexamples"][0]["property"], "no-overrun");
    let nothing = locklab(&["explore", GC_PAUSE, "--lock", "fenced", "--property", "no-stale-write", "--swarm", "50"]);
    assert!(
        nothing.code == Some(1) && nothing.out.starts_with("Unknown: no violations in 50 random runs"),
        "{}",
        nothing.out
    );
}
//@ edge is_minimal, said output, address code, played as_scenario, unnamed renamed, told printed, nothing inconclusive, a_scenario_is_shrunk_to_the_edge_and_its_address_shrinks_to_itself shrinking_reaches_the_threshold_and_is_idempotent, a_recorded_history_is_shrunk_by_its_scenario_or_what_is_missing_is_told shrinks_a_history_only_if_its_scenario_is_built_in, the_smallest_scenario_is_written_to_a_file_and_runs writes_a_scenario_that_passes, what_breaks_only_in_another_order_of_events_is_not_expected_of_the_scenario_alone order_dependent_violations_are_left_out_of_the_expectation, what_breaks_nothing_is_told rejects_a_run_without_violations, random_runs_find_the_same_again_and_what_they_find_is_small swarm_is_deterministic_and_shrinks_its_counterexamples
