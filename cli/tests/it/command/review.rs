//! `locklab review` of simulated locks, and `locklab init`.

use std::fs;

use locklab_core::lock_review::{Fencing, FindingClass, ReviewJob, ReviewReport, ReviewRequest, ReviewedLock};

use super::locklab;

fn review(args: &[&str]) -> (Option<i32>, ReviewReport) {
    let output = locklab(&[&["review", "--format", "json"], args].concat());
    (output.code, ReviewReport::from_json(&output.stdout).expect(&output.stderr))
}

fn review_definition(definition: &str, args: &[&str]) -> (Option<i32>, ReviewReport) {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("ours.lock");
    fs::write(&file, definition).unwrap();
    review(&[&[file.to_str().unwrap()], args].concat())
}

fn ids(report: &ReviewReport, class: FindingClass) -> Vec<&str> {
    report.findings_of(class).map(|finding| finding.id.id()).collect()
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn sound_locks_pass_unless_warnings_are_denied() {
    for (lock, fencing) in [("v5", Fencing::Needed), ("fenced", Fencing::Unreliable)] {
        let (code, report) = review(&[lock]);
        assert_eq!((ids(&report, FindingClass::Defect), code, report.fencing), (vec![], Some(0), fencing), "{lock}");
        let limits = ids(&report, FindingClass::Inherent);
        assert!(limits.contains(&"pause") && limits.contains(&"failover"), "{lock}: {limits:?}");
    }
    assert_eq!(review(&["v4", "--faults", "long-work", "--deny", "warnings"]).0, Some(1));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn fix_writes_a_definition_without_defects_and_keeps_the_original() {
    let dir = tempfile::tempdir().unwrap();
    let [original, fixed] = ["ours", "fixed"].map(|name| format!("{}/{name}.lock", dir.path().display()));
    let text = "acquire:\n  SETNX {key} 1 -> 1: next, 0: retry\n  EXPIRE {key} {ttl_s}\nrelease:\n  DEL {key}\n";
    let text = text.replace('\n', "\r\n");
    fs::write(&original, &text).unwrap();
    assert_eq!(locklab(&["review", &original, "--fix", &original]).code, Some(2));
    let output = locklab(&["review", &original, "--fix", &fixed]);
    assert_eq!((output.code, review(&[&fixed]).0), (Some(0), Some(0)), "{}", output.stderr);
    assert_eq!(fs::read_to_string(&original).unwrap(), text);
    assert!(fs::read_to_string(&fixed).unwrap().split_inclusive('\n').all(|line| line.ends_with("\r\n")));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn accepting_one_operation_does_not_hide_another() {
    let text = "acquire:\n SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry\n\
        renew every {ttl}/3:\n PEXPIRE {key} {ttl_ms}\nrelease:\n DEL {key}\n";
    let code = |names| review_definition(text, &["--faults", "holding/pause", "--accept", names]).0;
    let both = "no-owner-check:renew,no-owner-check:release";
    assert_eq!(["no-owner-check", "no-owner-check:renew", both].map(code), [Some(1), Some(1), Some(0)]);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn summary_does_not_credit_a_lock_with_what_is_broken() {
    let acquire = "acquire:\n SET {key} {token} NX PX {ttl_ms} -> OK: ";
    let review =
        |rest| review_definition(&format!("{acquire}{rest}\nrelease:\n DEL {{key}}\n"), &["--faults", "contended"]).1;
    assert_eq!(review("done, nil: next\n PEXPIRE {key} {ttl_ms} -> *: retry").thresholds, None);
    assert_eq!(review("next, nil: retry\n fence = EXISTS {key}").fencing, Fencing::Unreliable);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn what_a_fault_does_to_any_lock_is_not_a_defect() {
    for (lock, trial) in [
        ("redisson", "release-1/failover"),
        ("redisson-fair", "acquire-1/reset-reply"),
        ("redisson-multi", "acquire-1/pause"),
        ("redisson-multi", "release-2/pause/again"),
        ("redisson-red-lock", "wait-2@node-1/crash-data-loss"),
        ("zookeeper", "release-1"),
    ] {
        let (code, report) = review(&[lock, "--faults", trial]);
        assert_eq!((code, ids(&report, FindingClass::Defect)), (Some(0), vec![]), "{lock}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn waiter_must_not_wait_for_a_silent_node() {
    for (lock, code) in [("redlock", 0), ("redsync", 1)] {
        assert_eq!(review(&[lock, "--ttl", "2s", "--faults", "partition-silent-waiter"]).0, Some(code), "{lock}");
    }
}

#[test]
fn pause_after_a_script_cache_miss_is_still_a_pause() {
    let (_, report) = review(&["python-redis-lock-auto", "--faults", "renew-1/pause"]);
    assert_eq!(ids(&report, FindingClass::Inherent), ["pause"]);
}

#[test]
fn own_work_that_outlasts_the_lease_is_a_defect() {
    let (code, report) = review(&["v4", "--work", "12s", "--faults", "alone"]);
    assert_eq!((code, ids(&report, FindingClass::Defect)), (Some(1), vec!["work-outlasts-lease"]));
}

#[test]
fn waiter_that_sleeps_through_an_expiry_is_a_defect() {
    let definition = "acquire:\n SET {key} {token} NX PX {ttl_ms} -> OK: done, nil: next\n BLPOP {key}:wake 0 -> *: retry\n\
        release:\n DEL {key}\n LPUSH {key}:wake 1\n";
    let (_, report) = review_definition(definition, &["--faults", "holding/crash"]);
    assert_eq!(ids(&report, FindingClass::Defect), ["missed-wakeup"]);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn quorum_lock_must_tolerate_one_failed_node() {
    let is_blocked = |lock| {
        ids(&review(&[lock, "--nodes", "3", "--faults", "crash-server"]).1, FindingClass::Defect)
            .contains(&"failed-node-blocks-quorum")
    };
    assert_eq!((is_blocked("redlock"), is_blocked("redlock-py")), (false, true));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn finding_can_be_reproduced_and_accepted() {
    let (_, report) = review(&["get-then-del", "--ttl", "4s", "--faults", "pause"]);
    let finding = &report.findings[0];
    let args: Vec<&str> = finding.reproduce.split(' ').skip(2).collect();
    assert_eq!(review(&args).1.findings[0], *finding);
    let accepting = |id| review(&[&args[..], &["--accept", id]].concat()).0;
    assert_eq!((accepting(finding.id.id()), accepting("no-expiry")), (Some(0), Some(1)));
}

#[test]
fn every_format_has_the_fix_in_the_selected_language() {
    let dir = tempfile::tempdir().unwrap();
    let files = ["txt", "md", "html", "xml", "json"].map(|extension| format!("{}/r.{extension}", dir.path().display()));
    let outputs = files.iter().flat_map(|file| ["-o", file]);
    let args: Vec<&str> =
        ["review", "v3", "--faults", "long-work", "--lang", "zh"].into_iter().chain(outputs).collect();
    assert_eq!(locklab(&args).code, Some(1));
    let reports = files.map(|file| fs::read_to_string(file).unwrap());
    assert!(reports.iter().all(|report| report.contains("no-owner-check") && report.contains("先确认锁是自己的")));
    let [_, _, html, junit, json] = reports;
    assert!(html.contains("<svg") && !html.contains("<script") && !html.contains("src="));
    assert!(junit.contains("failures=\"1\""), "{junit}");
    assert!(ReviewReport::from_json(&json.replace("\"client\": 1", "\"client\": 9")).is_err());
}

#[test]
fn invalid_options_are_rejected() {
    for (args, expected) in [
        (&["redlok"][..], "redlock"),
        (&["v3", "--ttl", "1500ms"], "seconds"),
        (&["v4", "--ttl", "1ms"], "--ttl is out of range"),
        (&["v4", "--set", "lock.ttl=1ms"], "--ttl is out of range"),
        (&["v4", "--nodes", "3"], "only one node"),
        (&["etcd", "--replicas", "1"], "only to Redis"),
        (&["v4", "--faults", "pauze"], "delay-reply"),
        (&["v4", "--exec", "true"], "--exec"),
    ] {
        let output = locklab(&[&["review"], args].concat());
        assert!(output.code == Some(2) && output.stderr.contains(expected), "{args:?}: {}", output.stderr);
    }
}

#[test]
fn request_alone_cannot_start_a_program() {
    assert!(ReviewJob::new(&ReviewRequest::new(ReviewedLock::Program("true".into()))).is_err());
}

#[test]
fn starter_definition_works_and_is_never_overwritten() {
    let dir = tempfile::tempdir().unwrap();
    let init = || locklab(&["init", "lock", dir.path().to_str().unwrap()]);
    let instructions = init().stdout;
    let file = instructions.split_whitespace().last().unwrap();
    assert_eq!(review(&[file, "--faults", "holding"]).0, Some(0));
    assert_eq!(init().code, Some(2));
}

#[test]
fn a_budget_of_states_is_refused_for_a_lock() {
    let output = locklab(&["review", "v4", "--max-states", "1000"]);
    assert_eq!((output.code, &*output.stdout), (Some(2), ""));
    assert!(output.stderr.contains("--max-states is for the review of a design"), "{}", output.stderr);
}
