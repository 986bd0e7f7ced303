//! Tests of custom locks loaded from `.lock` files.

use std::fs;

use super::{CommandOutput, GC_PAUSE, locklab, replay_code, workspace};

/// A lock with a common bug: it releases with a non-atomic GET and DEL.
const CUSTOM_LOCK: &str = "docs/examples/our-lock.lock";

fn first_line(result: &CommandOutput) -> &str {
    result.stdout.lines().next().unwrap_or_default()
}

#[test]
fn lock_file_runs_in_a_built_in_scenario() {
    let result = locklab(&["run", "expiry/gc-pause", "--lock", CUSTOM_LOCK]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(1), ""), "{}", result.stdout);
    assert_eq!(first_line(&result), "Data corrupted: B's deposit was lost");
    assert!(result.stdout.contains("with our-lock"), "{}", result.stdout);
    assert!(result.stdout.contains("SET lock A-1 NX EX 10 → OK"), "{}", result.stdout);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn replay_does_not_need_the_lock_file() {
    let result = locklab(&["run", "expiry/gc-pause", "--lock", CUSTOM_LOCK, "-v"]);
    let replayed = locklab(&["replay", &replay_code(&result), "-v"]);
    assert_eq!((replayed.code, replayed.stderr.as_str()), (Some(1), ""), "{}", replayed.stdout);
    // Only the run knows the file, and so can offer to review it.
    assert_eq!(replayed.stdout, result.stdout.split_once("\nNext: ").unwrap().0);
}

#[test]
fn explore_finds_a_counterexample() {
    let result = locklab(&["explore", GC_PAUSE, "--lock", CUSTOM_LOCK, "--property", "no-foreign-release", "-v"]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(1), ""), "{}", result.stdout);
    assert!(result.stdout.contains("DEL lock → 1; removes B's lock"), "{}", result.stdout);
}

#[test]
fn explain_shows_code_timeline_and_next_steps() {
    let result = locklab(&["explain", CUSTOM_LOCK]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""));
    for part in ["    SET {key} {token} NX EX {ttl_s}", "GET lock → \"A-1\"", "locklab explore expiry/gc-pause --lock"]
    {
        assert!(result.stdout.contains(part), "{part}: {}", result.stdout);
    }
    let result = locklab(&["explain", "docs/examples/our-lock.toml", "--lang", "zh"]);
    for part in ["两个工作进程，一笔订单", "锁定义：our-lock", "locklab explore docs/examples/our-lock.toml"]
    {
        assert!(result.stdout.contains(part), "{part}: {}{}", result.stdout, result.stderr);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn comparison_cell_has_a_replay_code() {
    let result = locklab(&["compare", "--lock", CUSTOM_LOCK, "--faults", "pause"]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""));
    assert!(result.stdout.starts_with("our-lock: client pauses (GC): data corrupted in "), "{}", result.stdout);
    let replayed = locklab(&["replay", &replay_code(&result)]);
    assert_eq!((replayed.code, replayed.stderr.as_str()), (Some(1), ""));
    assert!(replayed.stdout.contains("with our-lock\n"), "{}", replayed.stdout);
}

#[test]
fn errors_point_into_the_lock_file() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("typo.lock");
    fs::write(&path, "acquire:\n    STE {key} x NX -> OK: next, nil: retry\nrelease:\n    DEL {key}\n").unwrap();
    let path = path.to_str().unwrap();
    for args in [&["run", GC_PAUSE, "--lock", path][..], &["explore", GC_PAUSE, "--lock", path], &["explain", path]] {
        let result = locklab(args);
        assert_eq!((result.code, result.stdout.as_str()), (Some(2), ""), "{args:?}");
        assert!(result.stderr.contains(&format!("--> {path}:2:5")), "{}", result.stderr);
        assert!(result.stderr.contains("did you mean \"SET\"?"), "{}", result.stderr);
    }
    let result = locklab(&["run", GC_PAUSE, "--lock", "nope.lock"]);
    assert!(result.stderr.starts_with("error: cannot read nope.lock"), "{}", result.stderr);
    let result = locklab(&["run", GC_PAUSE, "--lock", CUSTOM_LOCK, "--lock", path]);
    assert!(result.stderr.contains(&format!("--> {path}:2:5")), "{}", result.stderr);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_command_accepts_multiple_lock_files() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("theirs.lock");
    fs::copy(workspace().join(CUSTOM_LOCK), &path).unwrap();
    let path = path.to_str().unwrap();
    let result = locklab(&[
        "compare",
        GC_PAUSE,
        "--lock",
        &format!("{CUSTOM_LOCK},fenced,{path}+version"),
        "--faults",
        "pause",
        "--format",
        "csv",
    ]);
    assert_eq!(result.code, Some(0), "{}{}", result.stdout, result.stderr);
    let rows = ["\nour-lock,", "\nfenced+", "\ntheirs+version,"];
    assert!(rows.iter().all(|row| result.stdout.contains(row)), "{}", result.stdout);
    let result = locklab(&["run", GC_PAUSE, "--lock", CUSTOM_LOCK, "--lock", path]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(1), ""), "{}", result.stdout);
    assert!(result.stdout.starts_with("Data corrupted with 2 of 2 locks\n"), "{}", result.stdout);
    let result = locklab(&["explore", GC_PAUSE, "--lock", CUSTOM_LOCK, "--lock", path, "--faults", "none"]);
    assert!(result.stdout.contains("with our-lock") && result.stdout.contains("theirs  "), "{}", result.stdout);
}

#[test]
fn unconditional_renewal_steals_the_lock() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("overwrites.lock");
    let definition = "acquire:\n    SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry\nrelease:\n    DEL {key}\n\
                   renew every {ttl}/3:\n    SET {key} {token} PX {ttl_ms} -> OK: next\n";
    fs::write(&path, definition).unwrap();
    let result = locklab(&["run", GC_PAUSE, "--lock", path.to_str().unwrap(), "--set", "fault.1.for=9s", "-v"]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(1), ""), "{}", result.stdout);
    for part in ["A-1 PX 10000 → OK; takes the lock anew; expires at 21.001s; removes B's", "renewal removed B's"] {
        assert!(result.stdout.contains(part), "{part}: {}", result.stdout);
    }
    assert!(!result.stdout.contains("B's lease now"), "{}", result.stdout);
}

#[test]
fn explain_warns_about_a_ttl_unit_mismatch() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("unit.lock");
    for (expiry, unit) in [("EX {ttl_ms}", "2 h 47 min"), ("PX {ttl_s}", "10 ms")] {
        let definition = format!(
            "acquire:\n    SET {{key}} {{token}} NX {expiry} -> OK: next, nil: retry\nrelease:\n    DEL {{key}}\n"
        );
        fs::write(&path, definition).unwrap();
        let result = locklab(&["explain", path.to_str().unwrap()]);
        assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""));
        assert!(result.stdout.contains("Possible unit mismatch") && result.stdout.contains(unit), "{}", result.stdout);
    }
}

#[test]
fn overrides_are_validated_against_the_selected_lock() {
    // The scenario lists two locks that require a TTL in whole seconds.
    let set = |lock: &str, setting: &str| {
        locklab(&["run", "crash/between-setnx-and-expire", "--lock", lock, "--set", setting])
    };
    assert_eq!(set("none", "ttl=1500ms").stderr, "");
    assert_eq!(set("watchdog", "renew_every=1s").stderr, "");
    let result = set("set-nx-ex", "ttl=1500ms");
    assert_eq!((result.code, result.stderr.matches("whole seconds").count()), (Some(2), 1), "{}", result.stderr);
    let result = set("token-lua", "renew_every=1s");
    assert!(result.code == Some(2) && result.stderr.contains("token-lua"), "{}", result.stderr);
    let result = locklab(&["run", "renewal/long-work", "--lock", "token-lua", "--set", "renew_every=1s"]);
    assert!(result.code == Some(2) && result.stderr.contains("token-lua"), "{}", result.stderr);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn lock_that_is_never_acquired_does_not_pass() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("never.lock");
    fs::write(&path, "acquire:\n    GET {key} -> \"free\": next, nil: retry\nrelease:\n    DEL {key}\n").unwrap();
    let path = path.to_str().unwrap();
    let args = ["explore", GC_PAUSE, "--lock", path, "--faults", "none", "--property", "no-foreign-release"];
    for (language, expected) in [("en", "no client ever acquired the lock"), ("zh", "没有客户端获得锁")] {
        let result = locklab(&[&args[..], &["--lang", language]].concat());
        assert_eq!((result.code, result.stderr.as_str()), (Some(3), ""), "{}", result.stdout);
        assert!(first_line(&result).contains(expected), "{}", result.stdout);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_command_rejects_a_nonterminating_script() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("endless.lock");
    let definition = "acquire:\n    SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry\nrelease:\n    EVAL @free 1 {key}\n\n\
                   script free:\n    while true do end\n";
    fs::write(&path, definition).unwrap();
    let path = path.to_str().unwrap();
    for args in [
        &["run", GC_PAUSE, "--lock", path][..],
        &["explore", GC_PAUSE, "--lock", path],
        &["compare", "--lock", path],
        &["explain", path],
    ] {
        let result = locklab(args);
        assert_eq!((result.code, result.stdout.as_str()), (Some(2), ""), "{args:?}");
        assert!(result.stderr.contains("on line 7 of the definition: it exceeds the limit"), "{}", result.stderr);
    }
}

#[test]
fn a_lock_file_gets_the_faults_of_other_servers_as_a_built_in_lock_does() {
    let folder = tempfile::tempdir().unwrap();
    for (own, server, other) in
        [("token-lua", "redis", "advisory-lock"), ("etcd", "etcd", "token-lua"), ("redlock", "node-1", "token-lua")]
    {
        let scenario = format!(
            "title = 't'\nlock.kind = '{own}'\nfault = [{{ crash = '{server}', restart_after = '1s', at = 'A.read' }}]\n\
             client = [{{ name = 'A', work = '3s' }}, {{ name = 'B', starts = '1s', work = '3s' }}]"
        );
        std::fs::write(folder.path().join("ours.toml"), scenario).unwrap();
        std::fs::write(folder.path().join("copy.lock"), &*locklab_core::find_lock(other).unwrap().source).unwrap();
        let [built_in, copy] = [other, "copy.lock"].map(|lock| {
            let output = super::command(&["run", "ours.toml", "--lock", lock]).current_dir(&folder).output().unwrap();
            assert_eq!(output.status.code(), Some(1), "{own} with {lock}: {output:?}");
            String::from_utf8(output.stdout).unwrap()
        });
        assert_eq!(copy.lines().next(), built_in.lines().next(), "{own}");
    }
}
