//! Tests of `locklab explore`.

use super::{GC_PAUSE, command, locklab, locklab_with};

/// A short lease, which keeps the state space small.
const SMALL: [&str; 6] = ["--set", "ttl=1s", "--set", "A.work=300ms", "--set", "B.work=200ms"];

fn explore(more: &[&str]) -> super::Said {
    locklab(&[&["explore", GC_PAUSE][..], &SMALL, more].concat())
}

#[test]
fn an_attack_is_told_and_its_address_plays_it_again() {
    let said = explore(&["--lock", "token-lua", "--property", "mutual-exclusion"]);
    assert_eq!(said.code, Some(1), "{}", said.err);
    assert!(said.out.starts_with("Lock property violated: concurrent holders\n"), "{}", said.out);
    let address =
        said.out.lines().rev().find_map(|line| line.trim().strip_prefix("locklab replay ")).expect("a replay code");
    let replayed = locklab(&["replay", address]);
    assert_eq!((replayed.code, replayed.err.as_str()), (Some(0), ""));
    assert!(replayed.out.contains("concurrent holders [mutual-exclusion]"), "{}", replayed.out);
    let found = said.out.lines().find_map(|line| line.trim().strip_prefix("fault = ")).expect("the faults");
    let again =
        locklab(&[&["run", GC_PAUSE, "--lock", "token-lua", "--set", &format!("fault={found}")][..], &SMALL].concat());
    assert!(again.out.contains("concurrent holders [mutual-exclusion]"), "{}", again.out);
}

#[test]
fn what_holds_ends_with_zero_and_lists_its_bounds() {
    let said = explore(&["--lock", "fenced", "--property", "no-stale-write", "--property", "no-lost-update"]);
    assert_eq!(said.code, Some(0), "{}{}", said.out, said.err);
    assert!(said.out.starts_with("No violations within the search bounds"), "{}", said.out);
    assert!(said.out.contains("at most pause=1"), "{}", said.out);
    let chinese = locklab_with(
        &[&["explore", GC_PAUSE, "--lock", "fenced", "--property", "no-stale-write"][..], &SMALL].concat(),
        &[("LOCKLAB_LANG", "zh")],
        b"",
    );
    assert!(chinese.out.starts_with("搜索范围内未发现违例"), "{}", chinese.out);
}

#[test]
fn a_search_without_time_or_memory_knows_nothing() {
    for limit in [["--budget", "1us"], ["--memory", "1KB"]] {
        let said = explore(&[&["--lock", "fenced", "--property", "no-stale-write"][..], &limit].concat());
        assert_eq!(said.code, Some(1));
        assert!(said.out.starts_with("Unknown"), "{}", said.out);
    }
}

#[test]
fn a_search_for_programs_is_one_document() {
    let said = explore(&["--lock", "token-lua", "--format", "json"]);
    let document: serde_json::Value = serde_json::from_str(&said.out).expect("valid JSON");
    let search = &document["searches"][0];
    assert_eq!((&search["verdict"], &search["lock"]), (&"broken".into(), &"token-lua".into()));
    let attack = &search["properties"][0]["counterexample"];
    assert_eq!(attack["cost"]["faults"], 1);
    assert!(attack["replay_code"].as_str().is_some_and(|address| address.starts_with("L1-")));
}

#[test]
fn wrong_faults_and_properties_are_told_with_a_hint() {
    let said = explore(&["--faults", "pauze=1"]);
    assert_eq!(said.code, Some(2));
    assert!(said.err.contains("did you mean \"pause\"?"), "{}", said.err);
    let said = explore(&["--property", "mutual-exlusion"]);
    assert_eq!(said.code, Some(2));
    assert!(said.err.contains("did you mean \"mutual-exclusion\"?"), "{}", said.err);
    let said = explore(&["--set", "fault.1.for=5s"]);
    assert_eq!(said.code, Some(2));
    assert!(said.err.contains("locklab envelope --vary pause"), "{}", said.err);
}

#[test]
fn a_property_that_is_named_twice_is_answered_once() {
    let property = ["--property", "mutual-exclusion"];
    let said = explore(&[&["--lock", "token-lua"][..], &property, &property].concat());
    assert_eq!(said.code, Some(1), "{}", said.err);
    assert_eq!(said.out.matches("\n  concurrent holders: 1 fault").count(), 1, "{}", said.out);
    assert!(!said.out.contains("\nHolds"), "{}", said.out);
    let said = explore(&["--faults", "pause=1,pause=2"]);
    assert_eq!(said.code, Some(2));
    assert!(said.err.contains("duplicate fault kind \"pause\""), "{}", said.err);
}

#[test]
fn what_breaks_only_with_ones_own_lock_is_told_beside_another() {
    let beside = "\nViolations by lock\n";
    let said = explore(&["--lock", "get-then-del", "--lock", "token-lua"]);
    let (_, end) = said.out.split_once(beside).expect("a comparison of the locks");
    assert!(end.contains("  all locks: ") && !end.contains("only token-lua"), "{end}");
    assert!(end.contains("  only get-then-del: foreign release"), "{end}");
    assert!(!explore(&["--lock", "token-lua"]).out.contains(beside));
}

#[test]
fn other_faults_make_what_was_said_of_the_old_ones_void() {
    // The scenario expects its second fault to have no effect.
    let said = locklab(&["run", "release/get-then-del", "--set", "fault=[]"]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""));
}

#[test]
fn what_was_never_put_to_the_test_does_not_count_as_holding() {
    let said = locklab(&["explore", "basics/uncontended", "--faults", "none", "--property", "mutual-exclusion"]);
    assert_eq!(said.code, Some(1), "{}", said.out);
    assert!(said.out.starts_with("Not tested"), "{}", said.out);
}

#[cfg(unix)]
#[test]
fn an_interrupted_search_tells_what_is_known_so_far() {
    use rustix::process::{Pid, Signal, kill_process};
    let large = ["explore", GC_PAUSE, "--lock", "fenced", "--faults", "pause=2,crash=1,clock-step=2"];
    let child = command(&[&large[..], &["--property", "no-stale-write"]].concat())
        .stdout(std::process::Stdio::piped())
        .spawn()
        .expect("locklab starts");
    std::thread::sleep(std::time::Duration::from_secs(2));
    kill_process(Pid::from_child(&child), Signal::INT).expect("a running process");
    let output = child.wait_with_output().expect("locklab ends");
    let out = String::from_utf8(output.stdout).expect("UTF-8 output");
    assert_eq!(output.status.code(), Some(1), "{out}");
    assert!(out.starts_with("Unknown: interrupted"), "{out}");
    assert!(out.contains("Unknown:   no-stale-write"), "{out}");
}

/// A custom lock that releases with a non-atomic GET and DEL.
const OWN: &str = r#"
title = "ours"
[lock]
kind = "ours"
ttl = "1s"
retry = "200ms"
listing = """
acquire:
    SET {key} {token} NX PX {ttl_ms}     -> OK: next, nil: retry
release:
    GET {key}                            -> {token}: next, *: lost
    DEL {key}
"""
[[client]]
name = "A"
work = "300ms"
[[client]]
name = "B"
starts = "100ms"
work = "200ms"
[expect.ours]
broken = []
happens = ["B.released"]
"#;

#[test]
fn a_lock_of_ones_own_is_searched_by_its_listing() {
    let search = |text: &str| {
        let question = ["explore", "-", "--faults", "pause=1", "--property", "no-foreign-release"];
        locklab_with(&question, &[], text.as_bytes())
    };
    let broken = search(OWN);
    assert_eq!(broken.code, Some(1), "{}", broken.err);
    assert!(
        broken.out.starts_with("Lock property violated") && broken.out.contains("A deletes B's lease"),
        "{}",
        broken.out
    );
    let script = "EVAL @release 1 {key} {token}        -> 1: next, 0: lost\n\nscript release:\n    \
                  if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end\n    return 0";
    let release =
        OWN.split_once("release:\n    ").and_then(|(_, rest)| rest.split_once("\n\"\"\"")).expect("a release").0;
    let mended = search(&OWN.replace(release, script));
    assert_eq!(mended.code, Some(0), "{}{}", mended.out, mended.err);
    assert!(mended.out.starts_with("No violations"), "{}", mended.out);
}
//@ said output, more extra, address code, found faults, attack counterexample, beside heading, OWN CUSTOM_LOCK, question args, broken racy, mended fixed, an_attack_is_told_and_its_address_plays_it_again counterexample_is_reproduced_by_its_replay_code_and_its_faults, what_holds_ends_with_zero_and_lists_its_bounds success_exits_with_zero_and_lists_the_bounds, a_search_without_time_or_memory_knows_nothing time_and_memory_limits_give_unknown, a_search_for_programs_is_one_document json_output_includes_the_counterexample, wrong_faults_and_properties_are_told_with_a_hint rejects_invalid_faults_and_properties_with_a_hint, a_property_that_is_named_twice_is_answered_once duplicate_properties_are_merged_and_duplicate_faults_rejected, what_breaks_only_with_ones_own_lock_is_told_beside_another compares_the_violations_of_several_locks, other_faults_make_what_was_said_of_the_old_ones_void overriding_faults_discards_their_expectations, what_was_never_put_to_the_test_does_not_count_as_holding untested_property_is_not_a_success, an_interrupted_search_tells_what_is_known_so_far interrupted_search_reports_partial_results, a_lock_of_ones_own_is_searched_by_its_listing searches_a_custom_lock_definition
