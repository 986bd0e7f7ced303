//! Tests of `locklab shrink` and `locklab explore --random-runs`.

use super::{GC_PAUSE, locklab, locklab_with, replay_code};

/// Returns whether the printed scenario has the shortest violating pause and no second client.
fn is_minimal(output: &super::CommandOutput) -> bool {
    output.stdout.contains("\"8.002s\"") && !output.stdout.contains("name   = \"B\"")
}

#[test]
fn shrinking_reaches_the_threshold_and_is_idempotent() {
    let output = locklab(&["shrink", GC_PAUSE, "--property", "no-overrun"]);
    assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""));
    assert!(is_minimal(&output), "{}", output.stdout);
    let code =
        output.stdout.lines().find_map(|line| line.trim().strip_prefix("locklab replay ")).expect("a replay code");
    let replayed = locklab(&["replay", code]);
    assert!(replayed.stdout.contains("lease overrun [no-overrun]"), "{}", replayed.stdout);
    let again = locklab(&["shrink", code, "--property", "no-overrun"]);
    assert!(again.stdout.contains(code), "{}", again.stdout);
}

#[test]
fn shrinks_a_history_only_if_its_scenario_is_built_in() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let file = dir.path().join("run.jsonl").display().to_string();
    let written = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--format", "history", "-o", &file]);
    assert_eq!(written.code, Some(0), "{}", written.stderr);
    let output = locklab(&["shrink", &file, "--property", "no-overrun"]);
    assert!(output.code == Some(0) && is_minimal(&output), "{}{}", output.stdout, output.stderr);
    let fenced = locklab(&["shrink", &file, "--lock", "fenced", "--property", "no-stale-write"]);
    assert!(fenced.stderr.contains("lock fenced does not violate"), "{}", fenced.stderr);
    let text = std::fs::read_to_string(&file).expect("readable file");
    let renamed = dir.path().join("run.txt").display().to_string();
    std::fs::write(&renamed, &text).expect("writable file");
    assert_eq!(
        locklab(&["shrink", &renamed, "--property", "no-overrun"]).stdout,
        output.stdout,
        "the extension should not matter"
    );
    let piped = locklab_with(&["shrink", "-", "--property", "no-overrun"], &[], text.as_bytes());
    assert_eq!(piped.stdout, output.stdout, "{}", piped.stderr);
    let as_scenario = locklab(&["run", &renamed]);
    assert!(as_scenario.stderr.contains("locklab check-history FILE"), "{}", as_scenario.stderr);
    std::fs::write(&file, text.replace("expiry/gc-pause", "mine/own")).expect("writable file");
    let output = locklab(&["shrink", &file]);
    assert_eq!(output.code, Some(2));
    assert!(output.stderr.contains("locklab shrink FILE --lock token-lua"), "{}", output.stderr);
}

#[test]
fn writes_a_scenario_that_passes() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let file = dir.path().join("small.toml").display().to_string();
    let output = locklab(&["shrink", GC_PAUSE, "--property", "no-stale-write", "-o", &file]);
    assert_eq!((output.code, output.stdout.as_str()), (Some(0), ""), "{}", output.stderr);
    // The generated expectation lists all of the run's violations, so the run passes.
    let run = locklab(&["run", &file]);
    assert_eq!(run.code, Some(0), "{}{}", run.stdout, run.stderr);
    let text = std::fs::read_to_string(&file).expect("readable file");
    assert!(text.contains("\"no-overrun\", \"no-stale-write\""), "{text}");
}

#[test]
fn order_dependent_violations_are_left_out_of_the_expectation() {
    let found =
        locklab(&["explore", "redlock/small-clock-jump", "--faults", "clock-step=1", "--property", "no-overrun"]);
    let dir = tempfile::tempdir().expect("temporary directory");
    let file = dir.path().join("small.toml").display().to_string();
    let code = replay_code(&found);
    let output = locklab(&["shrink", &code, "--property", "no-overrun", "-o", &file]);
    assert!(output.code == Some(0) && output.stderr.contains("cannot express the event order"), "{}", output.stderr);
    let run = locklab(&["run", &file]);
    assert_eq!(run.code, Some(0), "{}{}", run.stdout, run.stderr);
    let printed = locklab(&["shrink", &code, "--property", "no-overrun"]);
    assert!(printed.stdout.contains("Only the replay code reproduces"), "{}", printed.stdout);
}

#[test]
fn rejects_a_run_without_violations() {
    let output = locklab(&["shrink", GC_PAUSE, "--lock", "fenced", "--property", "no-stale-write"]);
    assert_eq!(output.code, Some(2));
    assert!(output.stderr.contains("does not violate no-stale-write"), "{}", output.stderr);
    let output = locklab_with(&["shrink", "basics/uncontended"], &[("LOCKLAB_LANG", "zh")], b"");
    assert_eq!(output.code, Some(2));
    assert!(output.stderr.contains("没有违例"), "{}", output.stderr);
}

#[test]
fn swarm_is_deterministic_and_shrinks_its_counterexamples() {
    let arguments = [
        "explore",
        GC_PAUSE,
        "--lock",
        "token-lua",
        "--property",
        "no-overrun",
        "--random-runs",
        "2000",
        "--seed",
        "3",
    ];
    let output = locklab(&arguments);
    assert_eq!(output.code, Some(1), "{}", output.stderr);
    assert!(output.stdout.starts_with("Violations in"), "{}", output.stdout);
    assert_eq!(output.stdout.matches("[[fault]]").count(), 1, "{}", output.stdout);
    assert_eq!(output.stdout, locklab(&arguments).stdout);
    let json = locklab(&[&arguments[..], &["--format", "json"]].concat());
    let document: serde_json::Value = serde_json::from_str(&json.stdout).expect("valid JSON");
    assert_eq!(document["searches"][0]["counterexamples"][0]["property"], "no-overrun");
    let inconclusive =
        locklab(&["explore", GC_PAUSE, "--lock", "fenced", "--property", "no-stale-write", "--random-runs", "50"]);
    assert!(
        inconclusive.code == Some(1) && inconclusive.stdout.starts_with("Unknown: no violations in 50 random runs"),
        "{}",
        inconclusive.stdout
    );
}

#[test]
fn rejects_options_that_a_replay_code_already_specifies() {
    let code = replay_code(&locklab(&["run", GC_PAUSE, "--lock", "token-lua"]));
    for option in ["--lock=fenced", "--set=ttl=5s", "--seed=1"] {
        let output = locklab(&["shrink", &code, option]);
        assert_eq!(output.code, Some(2), "{option}");
        assert!(output.stderr.contains("cannot be used with a replay code"), "{}", output.stderr);
    }
}

#[test]
fn explains_why_an_incompatible_lock_cannot_be_shrunk() {
    for extra in [&[][..], &["--property", "no-overrun"]] {
        let output = locklab(&[&["shrink", "database/disconnect-rollback", "--lock", "token-lua"], extra].concat());
        assert_eq!(output.code, Some(2));
        assert!(output.stderr.contains("a service that this lock does not use"), "{}", output.stderr);
    }
}

#[test]
fn the_result_is_valid_for_a_long_group_name_and_a_lock_named_like_a_key() {
    let scenario = r#"
title = "t"
client = [{ name = "A", work = "5s" }, { name = "inventory-reconcile-job", count = 2, starts = "1s", work = "1s" }]
[lock]
kind = "events"
ttl = "4s"
definition = """
acquire:
    SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry
release:
    DEL {key}
"""
"#;
    let output = locklab_with(&["shrink", "-", "--property", "mutual-exclusion"], &[], scenario.as_bytes());
    assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""));
    assert!(output.stdout.contains("inventory-reconcile-job-"), "{}", output.stdout);
}
