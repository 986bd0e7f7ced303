//! Tests of custom locks loaded from `.lock` files.

use std::fs;

use super::{GC_PAUSE, Said, address, locklab, workspace};

/// A lock with a common bug: it releases with a non-atomic GET and DEL.
const OURS: &str = "docs/examples/our-lock.lock";

fn first_line(result: &Said) -> &str {
    result.out.lines().next().unwrap_or_default()
}

#[test]
fn lock_file_runs_in_a_built_in_scenario() {
    let result = locklab(&["run", "expiry/gc-pause", "--lock", OURS]);
    assert_eq!((result.code, result.err.as_str()), (Some(0), ""), "{}", result.out);
    assert_eq!(first_line(&result), "Data corrupted: 1 stale write accepted, 1 update lost");
    assert!(result.out.contains("lock: our-lock"), "{}", result.out);
    assert!(result.out.contains("A: SET lock A-1 NX EX 10 → OK"), "{}", result.out);
}

#[test]
fn replay_does_not_need_the_lock_file() {
    let result = locklab(&["run", "expiry/gc-pause", "--lock", OURS]);
    let again = locklab(&["replay", &address(&result)]);
    assert_eq!((again.code, again.err.as_str()), (Some(0), ""), "{}", again.out);
    assert_eq!(again.out, result.out);
}

#[test]
fn compare_mixes_custom_and_built_in_locks() {
    let result = locklab(&["compare", GC_PAUSE, "--locks", &format!("{OURS},fenced")]);
    assert_eq!((result.code, result.err.as_str()), (Some(0), ""), "{}", result.out);
    let heads: Vec<&str> = result.out.lines().nth(2).unwrap_or_default().split_whitespace().collect();
    assert_eq!(heads, ["our-lock", "fenced"]);
}

#[test]
fn explore_finds_a_counterexample() {
    let result = locklab(&["explore", GC_PAUSE, "--lock", OURS, "--property", "no-foreign-release"]);
    assert_eq!((result.code, result.err.as_str()), (Some(1), ""), "{}", result.out);
    assert!(result.out.contains("A deletes B's lease"), "{}", result.out);
}

#[test]
fn explain_shows_code_timeline_and_next_steps() {
    let result = locklab(&["explain", OURS]);
    assert_eq!((result.code, result.err.as_str()), (Some(0), ""));
    for part in
        ["    SET {key} {token} NX EX {ttl_s}", "A: GET lock → \"A-1\"", "locklab explore expiry/gc-pause --lock"]
    {
        assert!(result.out.contains(part), "{part}: {}", result.out);
    }
    let result = locklab(&["explain", "docs/examples/our-lock.toml", "--lang", "zh"]);
    for part in ["两个工作进程，一笔订单", "锁定义：our-lock", "locklab explore docs/examples/our-lock.toml"]
    {
        assert!(result.out.contains(part), "{part}: {}{}", result.out, result.err);
    }
}

#[test]
fn comparison_cell_has_a_replay_code() {
    let result = locklab(&["compare", "--locks", OURS, "--against", "pause"]);
    assert_eq!((result.code, result.err.as_str()), (Some(0), ""));
    assert!(result.out.starts_with("our-lock: client pauses (GC)\n  data corrupted in "), "{}", result.out);
    let again = locklab(&["replay", &address(&result)]);
    assert_eq!((again.code, again.err.as_str()), (Some(0), ""));
    assert!(again.out.contains("lock: our-lock\n"), "{}", again.out);
}

#[test]
fn errors_point_into_the_lock_file() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("typo.lock");
    fs::write(&path, "acquire:\n    STE {key} x NX -> OK: next, nil: retry\nrelease:\n    DEL {key}\n").unwrap();
    let path = path.to_str().unwrap();
    for args in [&["run", GC_PAUSE, "--lock", path][..], &["explore", GC_PAUSE, "--lock", path], &["explain", path]] {
        let result = locklab(args);
        assert_eq!((result.code, result.out.as_str()), (Some(2), ""), "{args:?}");
        assert!(result.err.contains(&format!("--> {path}:2:5")), "{}", result.err);
        assert!(result.err.contains("did you mean \"SET\"?"), "{}", result.err);
    }
    let result = locklab(&["run", GC_PAUSE, "--lock", "nope.lock"]);
    assert!(result.err.starts_with("error: cannot read nope.lock"), "{}", result.err);
    let result = locklab(&["run", GC_PAUSE, "--lock", OURS, "--lock", path]);
    assert!(result.err.contains(&format!("--> {path}:2:5")), "{}", result.err);
}

#[test]
fn only_run_and_compare_accept_multiple_lock_files() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("theirs.lock");
    fs::copy(workspace().join(OURS), &path).unwrap();
    let path = path.to_str().unwrap();
    let result = locklab(&["compare", GC_PAUSE, "--locks", &format!("{OURS},fenced,{path}")]);
    assert_eq!((result.code, result.err.as_str()), (Some(0), ""), "{}", result.out);
    let heads: Vec<&str> = result.out.lines().nth(2).unwrap_or_default().split_whitespace().collect();
    assert_eq!(heads, ["our-lock", "fenced", "theirs"]);
    let result = locklab(&["run", GC_PAUSE, "--lock", OURS, "--lock", path]);
    assert_eq!((result.code, result.err.as_str()), (Some(0), ""), "{}", result.out);
    assert!(result.out.contains("2 without an expectation (1 scenario"), "{}", result.out);
    let result = locklab(&["explore", GC_PAUSE, "--lock", OURS, "--lock", path]);
    assert!(result.err.starts_with("error: this command accepts only one lock file"), "{}", result.err);
}

#[test]
fn unconditional_renewal_steals_the_lock() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("overwrites.lock");
    let listing = "acquire:\n    SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry\nrelease:\n    DEL {key}\n\
                   renew every {ttl}/3:\n    SET {key} {token} PX {ttl_ms} -> OK: next\n";
    fs::write(&path, listing).unwrap();
    let result = locklab(&["run", GC_PAUSE, "--lock", path.to_str().unwrap(), "--set", "fault.1.for=9s"]);
    assert_eq!((result.code, result.err.as_str()), (Some(0), ""), "{}", result.out);
    for part in
        ["A takes over B's lease", "A-1 PX 10000 → OK; A's lease expires at", " 21.001s", "renewal overwrote B's"]
    {
        assert!(result.out.contains(part), "{part}: {}", result.out);
    }
    assert!(!result.out.contains("B's lease now"), "{}", result.out);
}

#[test]
fn explain_warns_about_a_ttl_unit_mismatch() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("unit.lock");
    for (life, unit) in [("EX {ttl_ms}", ": milliseconds were passed"), ("PX {ttl_s}", ": seconds were passed")] {
        let listing = format!(
            "acquire:\n    SET {{key}} {{token}} NX {life} -> OK: next, nil: retry\nrelease:\n    DEL {{key}}\n"
        );
        fs::write(&path, listing).unwrap();
        let result = locklab(&["explain", path.to_str().unwrap()]);
        assert_eq!((result.code, result.err.as_str()), (Some(0), ""));
        assert!(result.out.contains("Possible unit mismatch") && result.out.contains(unit), "{}", result.out);
    }
}

#[test]
fn overrides_are_validated_against_the_selected_lock() {
    // The scenario lists two locks that require a TTL in whole seconds.
    let set = |lock: &str, setting: &str| {
        locklab(&["run", "crash/between-setnx-and-expire", "--lock", lock, "--set", setting])
    };
    assert_eq!(set("none", "ttl=1500ms").err, "");
    assert_eq!(set("watchdog", "renew_every=1s").err, "");
    let result = set("set-nx-ex", "ttl=1500ms");
    assert_eq!((result.code, result.err.matches("whole seconds").count()), (Some(2), 1), "{}", result.err);
    let result = set("token-lua", "renew_every=1s");
    assert!(result.code == Some(2) && result.err.contains("token-lua"), "{}", result.err);
    let result = locklab(&["run", "renewal/long-work", "--lock", "token-lua", "--set", "renew_every=1s"]);
    assert!(result.code == Some(2) && result.err.contains("token-lua"), "{}", result.err);
}

#[test]
fn lock_that_is_never_acquired_does_not_pass() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("never.lock");
    fs::write(&path, "acquire:\n    GET {key} -> \"free\": next, nil: retry\nrelease:\n    DEL {key}\n").unwrap();
    let path = path.to_str().unwrap();
    let question = ["explore", GC_PAUSE, "--lock", path, "--faults", "none", "--property", "no-foreign-release"];
    for (language, words) in [("en", "no client ever acquired the lock"), ("zh", "没有客户端获取到锁")] {
        let result = locklab(&[&question[..], &["--lang", language]].concat());
        assert_eq!((result.code, result.err.as_str()), (Some(1), ""), "{}", result.out);
        assert!(first_line(&result).contains(words), "{}", result.out);
    }
}

#[test]
fn every_command_rejects_a_nonterminating_script() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("endless.lock");
    let listing = "acquire:\n    SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry\nrelease:\n    EVAL @free 1 {key}\n\n\
                   script free:\n    while true do end\n";
    fs::write(&path, listing).unwrap();
    let path = path.to_str().unwrap();
    for args in [
        &["run", GC_PAUSE, "--lock", path][..],
        &["explore", GC_PAUSE, "--lock", path],
        &["compare", "--locks", path],
        &["explain", path],
    ] {
        let result = locklab(args);
        assert_eq!((result.code, result.out.as_str()), (Some(2), ""), "{args:?}");
        assert!(result.err.contains("the script called on line 4 does not terminate"), "{}", result.err);
    }
}
//@ OURS CUSTOM_LOCK, again replayed, heads columns, listing definition, life expiry, question args, words expected
