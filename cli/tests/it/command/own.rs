//! A lock of one's own, in a file of its own.

use std::fs;

use super::{GC_PAUSE, Said, address, locklab, workspace};

/// A lock that compares in the client, as many do.
const OURS: &str = "docs/examples/our-lock.lock";

fn first_line(said: &Said) -> &str {
    said.out.lines().next().unwrap_or_default()
}

#[test]
fn a_listing_in_a_file_is_played_in_any_scenario() {
    let said = locklab(&["run", "expiry/gc-pause", "--lock", OURS]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""), "{}", said.out);
    assert_eq!(first_line(&said), "BROKEN");
    assert!(said.out.contains("with the lock our-lock"), "{}", said.out);
    assert!(said.out.contains("A: SET lock A-1 NX EX 10 → OK"), "{}", said.out);
}

#[test]
fn its_run_can_be_replayed_without_the_file() {
    let said = locklab(&["run", "expiry/gc-pause", "--lock", OURS]);
    let again = locklab(&["replay", &address(&said)]);
    assert_eq!((again.code, again.err.as_str()), (Some(0), ""), "{}", again.out);
    assert_eq!(again.out, said.out);
}

#[test]
fn it_stands_beside_shipped_locks() {
    let said = locklab(&["compare", GC_PAUSE, "--locks", &format!("{OURS},fenced")]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""), "{}", said.out);
    let heads: Vec<&str> = said.out.lines().nth(2).unwrap_or_default().split_whitespace().collect();
    assert_eq!(heads, ["our-lock", "fenced"]);
}

#[test]
fn it_is_searched_and_what_breaks_it_is_found() {
    let said = locklab(&["explore", GC_PAUSE, "--lock", OURS, "--property", "no-foreign-release"]);
    assert_eq!((said.code, said.err.as_str()), (Some(1), ""), "{}", said.out);
    assert!(said.out.contains("A deletes B's lease"), "{}", said.out);
}

#[test]
fn explain_shows_its_code_and_what_it_sends_and_how_to_ask_whether_it_is_right() {
    let said = locklab(&["explain", OURS]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""));
    for part in
        ["    SET {key} {token} NX EX {ttl_s}", "A: GET lock → \"A-1\"", "locklab explore expiry/gc-pause --lock"]
    {
        assert!(said.out.contains(part), "{part}: {}", said.out);
    }
    let said = locklab(&["explain", "docs/examples/our-lock.toml", "--lang", "zh"]);
    for part in ["两个工作进程，一笔订单", "它的锁：our-lock", "locklab explore docs/examples/our-lock.toml"]
    {
        assert!(said.out.contains(part), "{part}: {}{}", said.out, said.err);
    }
}

#[test]
fn it_is_a_row_of_the_comparison_whose_cells_open() {
    let said = locklab(&["compare", "--locks", OURS, "--against", "pause"]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""));
    assert!(said.out.starts_with("our-lock against client pauses: broken in "), "{}", said.out);
    let again = locklab(&["replay", &address(&said)]);
    assert_eq!((again.code, again.err.as_str()), (Some(0), ""));
    assert!(again.out.contains("with the lock our-lock\n"), "{}", again.out);
}

#[test]
fn what_is_wrong_with_it_is_shown_at_its_own_line() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("slip.lock");
    fs::write(&path, "acquire:\n    STE {key} x NX -> OK: next, nil: retry\nrelease:\n    DEL {key}\n").unwrap();
    let path = path.to_str().unwrap();
    for arguments in
        [&["run", GC_PAUSE, "--lock", path][..], &["explore", GC_PAUSE, "--lock", path], &["explain", path]]
    {
        let said = locklab(arguments);
        assert_eq!((said.code, said.out.as_str()), (Some(2), ""), "{arguments:?}");
        assert!(said.err.contains(&format!("--> {path}:2:5")), "{}", said.err);
        assert!(said.err.contains("did you mean \"SET\"?"), "{}", said.err);
    }
    let said = locklab(&["run", GC_PAUSE, "--lock", "nope.lock"]);
    assert!(said.err.starts_with("error: nope.lock cannot be read"), "{}", said.err);
    let said = locklab(&["run", GC_PAUSE, "--lock", OURS, "--lock", path]);
    assert!(said.err.contains(&format!("--> {path}:2:5")), "{}", said.err);
}

#[test]
fn several_stand_side_by_side() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("theirs.lock");
    fs::copy(workspace().join(OURS), &path).unwrap();
    let path = path.to_str().unwrap();
    let said = locklab(&["compare", GC_PAUSE, "--locks", &format!("{OURS},fenced,{path}")]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""), "{}", said.out);
    let heads: Vec<&str> = said.out.lines().nth(2).unwrap_or_default().split_whitespace().collect();
    assert_eq!(heads, ["our-lock", "fenced", "theirs"]);
    let said = locklab(&["run", GC_PAUSE, "--lock", OURS, "--lock", path]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""), "{}", said.out);
    assert!(said.out.contains("2 runs of 1 scenario"), "{}", said.out);
    let said = locklab(&["explore", GC_PAUSE, "--lock", OURS, "--lock", path]);
    assert!(said.err.starts_with("error: a search takes only one file"), "{}", said.err);
}

#[test]
fn a_renewal_that_writes_over_the_record_takes_the_lock() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("overwrites.lock");
    let listing = "acquire:\n    SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry\nrelease:\n    DEL {key}\n\
                   renew every {ttl}/3:\n    SET {key} {token} PX {ttl_ms} -> OK: next\n";
    fs::write(&path, listing).unwrap();
    let said = locklab(&["run", GC_PAUSE, "--lock", path.to_str().unwrap(), "--set", "fault.1.for=9s"]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""), "{}", said.out);
    for part in ["A takes over B's lease", "A's lease expires at 21.001s", "renewal overwrote B's"] {
        assert!(said.out.contains(part), "{part}: {}", said.out);
    }
    assert!(!said.out.contains("B's lease now runs"), "{}", said.out);
}

#[test]
fn a_lease_in_another_unit_is_shown_by_explain() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("unit.lock");
    for (life, unit) in [("EX {ttl_ms}", ": milliseconds were passed"), ("PX {ttl_s}", ": seconds were passed")] {
        let listing = format!(
            "acquire:\n    SET {{key}} {{token}} NX {life} -> OK: next, nil: retry\nrelease:\n    DEL {{key}}\n"
        );
        fs::write(&path, listing).unwrap();
        let said = locklab(&["explain", path.to_str().unwrap()]);
        assert_eq!((said.code, said.err.as_str()), (Some(0), ""));
        assert!(said.out.contains("Is this what you mean?") && said.out.contains(unit), "{}", said.out);
    }
}

#[test]
fn a_changed_value_has_to_suit_the_lock_that_plays() {
    // The scenario names two locks that take whole seconds.
    let set = |lock: &str, setting: &str| {
        locklab(&["run", "crash/between-setnx-and-expire", "--lock", lock, "--set", setting])
    };
    assert_eq!(set("none", "ttl=1500ms").err, "");
    assert_eq!(set("watchdog", "renew_every=1s").err, "");
    let said = set("set-nx-ex", "ttl=1500ms");
    assert_eq!((said.code, said.err.matches("whole seconds").count()), (Some(2), 1), "{}", said.err);
    let said = set("token-lua", "renew_every=1s");
    assert!(said.code == Some(2) && said.err.contains("token-lua"), "{}", said.err);
    let said = locklab(&["run", "renewal/long-work", "--lock", "token-lua", "--set", "renew_every=1s"]);
    assert!(said.code == Some(2) && said.err.contains("token-lua"), "{}", said.err);
}

#[test]
fn a_lock_that_nobody_ever_gets_is_not_said_to_hold() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("never.lock");
    fs::write(&path, "acquire:\n    GET {key} -> \"free\": next, nil: retry\nrelease:\n    DEL {key}\n").unwrap();
    let path = path.to_str().unwrap();
    let question = ["explore", GC_PAUSE, "--lock", path, "--faults", "none", "--property", "no-foreign-release"];
    for (language, words) in [("en", "nobody ever got the lock"), ("zh", "从来没有人拿到过锁")] {
        let said = locklab(&[&question[..], &["--lang", language]].concat());
        assert_eq!((said.code, said.err.as_str()), (Some(1), ""), "{}", said.out);
        assert!(first_line(&said).contains(words), "{}", said.out);
    }
}

#[test]
fn no_command_takes_a_lock_whose_script_never_ends() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("endless.lock");
    let listing = "acquire:\n    SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry\nrelease:\n    EVAL @free 1 {key}\n\n\
                   script free:\n    while true do end\n";
    fs::write(&path, listing).unwrap();
    let path = path.to_str().unwrap();
    for arguments in [
        &["run", GC_PAUSE, "--lock", path][..],
        &["explore", GC_PAUSE, "--lock", path],
        &["compare", "--locks", path],
        &["explain", path],
    ] {
        let said = locklab(arguments);
        assert_eq!((said.code, said.out.as_str()), (Some(2), ""), "{arguments:?}");
        assert!(said.err.contains("the script called on line 4 does not terminate"), "{}", said.err);
    }
}
