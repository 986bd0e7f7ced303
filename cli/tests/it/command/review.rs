//! `locklab review` of simulated locks, and `locklab init`.

use std::fs;

use locklab_core::api::review::{Fencing, FindingClass, ReviewJob, ReviewReport, ReviewRequest, Subject};
use locklab_core::locks;
use locklab_core::time::Span;

use super::{locklab, locklab_with};

fn review(args: &[&str]) -> (Option<i32>, ReviewReport) {
    let output = locklab(&[&["review", "--format", "json"], args].concat());
    (output.code, ReviewReport::from_json(&output.stdout).expect(&output.stderr))
}

/// Reviews a copy of a built-in definition with another key, so that nothing about it is known in advance.
fn review_copy(lock: &str) -> (Option<i32>, ReviewReport) {
    review_definition(&locks::find(lock).unwrap().source.replace(" {key}", " room:{key}"))
}

fn review_definition(definition: &str) -> (Option<i32>, ReviewReport) {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("ours.lock");
    fs::write(&file, definition).unwrap();
    review(&[file.to_str().unwrap()])
}

fn ids(report: &ReviewReport, class: FindingClass) -> Vec<&str> {
    report.findings_of(class).map(|finding| finding.id.as_str()).collect()
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn first_finding_of_a_classic_lock_is_its_textbook_defect() {
    let defects =
        [("v1", "no-expiry"), ("v2", "separate-expiry"), ("v3", "no-owner-check"), ("get-then-del", "check-then-act")];
    for (lock, defect) in defects {
        let (code, report) = review_copy(lock);
        assert_eq!((code, report.findings[0].id.as_str()), (Some(1), defect), "{lock}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn sound_locks_have_only_inherent_limits() {
    for (lock, fencing) in [("v4", Fencing::Needed), ("v5", Fencing::Needed), ("fenced", Fencing::Provided)] {
        let (code, report) = review_copy(lock);
        assert_eq!((ids(&report, FindingClass::Defect), code, report.fencing), (vec![], Some(0), fencing), "{lock}");
        let limits = ids(&report, FindingClass::Inherent);
        assert!(limits.contains(&"pause") && limits.contains(&"failover"), "{lock}: {limits:?}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn one_mistake_gives_one_defect() {
    let v4 = &locks::find("v4").unwrap().source;
    let renewing = |line| format!("renew every {{ttl}}/3:\n    {line}\n{v4}");
    for (definition, defect) in [
        (renewing("PEXPIRE {key} {ttl_ms} -> 1: next, 0: lost"), "no-owner-check"),
        (renewing("SET {key} {token} XX PX {ttl_ms} -> OK: next, nil: lost"), "no-owner-check"),
        (format!("renew on request:\n    PEXPIRE {{key}} {{ttl_ms}} -> 1: next, 0: lost\n{v4}"), "no-owner-check"),
        (v4.replace("PX {ttl_ms}", "PXAT {until_ms}"), "client-clock"),
        (v4.replace("nil: retry", "nil: retry, error: next"), "success-without-lease"),
    ] {
        assert_eq!(ids(&review_definition(&definition).1, FindingClass::Defect), [defect], "{definition}");
    }
}

#[test]
fn summary_does_not_credit_a_lock_with_what_is_broken() {
    let acquire = "acquire:\n SET {key} {token} NX PX {ttl_ms} -> OK: ";
    let review = |rest| review_definition(&format!("{acquire}{rest}\nrelease:\n DEL {{key}}\n")).1;
    assert!(!review("done, nil: next\n PEXPIRE {key} {ttl_ms} -> *: retry").thresholds.unwrap().renews);
    assert_eq!(review("next, nil: retry\n fence = EXISTS {key}").fencing, Fencing::Unreliable);
}

#[test]
fn what_a_fault_does_to_any_lock_is_not_a_defect() {
    for (lock, trial) in [
        ("redisson", "release-1/failover"),
        ("redisson-fair", "acquire-1/reset-reply"),
        ("redisson-multi", "acquire-1/pause"),
        ("redisson-red-lock", "wait-2@node-1/crash-data-loss"),
        ("zookeeper", "release-1"),
    ] {
        let (code, report) = review(&[lock, "--only", trial]);
        assert_eq!((code, ids(&report, FindingClass::Defect)), (Some(0), vec![]), "{lock}");
    }
}

#[test]
fn waiter_must_not_wait_for_a_silent_node() {
    for (lock, code) in [("redlock", 0), ("redsync", 1)] {
        assert_eq!(review(&[lock, "--ttl", "2s", "--only", "partition-silent-waiter"]).0, Some(code), "{lock}");
    }
}

#[test]
fn pause_after_a_script_cache_miss_is_still_a_pause() {
    let (_, report) = review(&["python-redis-lock-auto", "--only", "renew-1/pause"]);
    assert_eq!(ids(&report, FindingClass::Inherent), ["pause"]);
}

#[test]
fn longest_pause_is_the_threshold_of_an_ordinary_run() {
    for (lock, worst_moment, work) in [("v4", "A.before-write", "3s"), ("v5", "3332ms", "15s")] {
        let pause = review(&[lock, "--work", work, "--only", "alone"]).1.thresholds.unwrap().longest_pause.unwrap();
        let overruns = |pause: Span| {
            let scenario = format!(
                "title = 't'\nlock.kind = '{lock}'\nclient = [{{ name = 'A', work = '{work}' }}]\n\
                 fault = [{{ pause = 'A', at = '{worst_moment}', for = '{pause}' }}]"
            );
            locklab_with(&["run", "-"], &[], scenario.as_bytes()).stdout.contains("[no-overrun]")
        };
        assert_eq!((overruns(pause), overruns(pause + Span::from_millis(5))), (false, true), "{lock}");
    }
}

#[test]
fn own_work_that_outlasts_the_lease_is_a_defect() {
    let (code, report) = review(&["v4", "--work", "12s", "--only", "alone"]);
    assert_eq!((code, ids(&report, FindingClass::Defect)), (Some(1), vec!["work-outlasts-lease"]));
}

#[test]
fn waiter_that_sleeps_through_an_expiry_is_a_defect() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("sleepy.lock");
    let definition = "acquire:\n SET {key} {token} NX PX {ttl_ms} -> OK: done, nil: next\n BLPOP {key}:wake 0 -> *: retry\n\
        release:\n DEL {key}\n LPUSH {key}:wake 1\n";
    fs::write(&file, definition).unwrap();
    let (_, report) = review(&[file.to_str().unwrap(), "--only", "holding/crash"]);
    assert_eq!(ids(&report, FindingClass::Defect), ["missed-wakeup"]);
}

#[test]
fn quorum_lock_must_tolerate_one_failed_node() {
    let is_blocked = |lock| {
        ids(&review(&[lock, "--nodes", "3", "--only", "crash-server"]).1, FindingClass::Defect)
            .contains(&"failed-node-blocks-quorum")
    };
    assert_eq!((is_blocked("redlock"), is_blocked("redlock-py")), (false, true));
}

#[test]
fn finding_can_be_reproduced_and_accepted() {
    let (_, report) = review(&["get-then-del", "--ttl", "4s", "--only", "pause"]);
    let finding = &report.findings[0];
    let args: Vec<&str> = finding.reproduce.split(' ').skip(2).collect();
    assert_eq!(review(&args).1.findings[0], *finding);
    let accepting = |id| review(&[&args[..], &["--accept", id]].concat()).0;
    assert_eq!((accepting(&finding.id), accepting("no-expiry")), (Some(0), Some(1)));
}

#[test]
fn every_format_has_the_fix_in_the_selected_language() {
    let dir = tempfile::tempdir().unwrap();
    let files = ["txt", "md", "html", "xml", "json"].map(|extension| format!("{}/r.{extension}", dir.path().display()));
    let outputs = files.iter().flat_map(|file| ["-o", file]);
    let args: Vec<&str> = ["review", "v3", "--only", "long-work", "--lang", "zh"].into_iter().chain(outputs).collect();
    assert_eq!(locklab(&args).code, Some(1));
    let reports = files.map(|file| fs::read_to_string(file).unwrap());
    assert!(reports.iter().all(|report| report.contains("no-owner-check") && report.contains("唯一令牌")));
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
        (&["v4", "--set", "lock.ttl=3s"], "use --ttl"),
        (&["v4", "--nodes", "3"], "only one node"),
        (&["etcd", "--replicas", "1"], "only to Redis"),
        (&["v4", "--only", "pauze"], "delay-reply"),
        (&["v4", "--exec", "true"], "--exec"),
    ] {
        let output = locklab(&[&["review"], args].concat());
        assert!(output.code == Some(2) && output.stderr.contains(expected), "{args:?}: {}", output.stderr);
    }
}

#[test]
fn request_alone_cannot_start_a_program() {
    assert!(ReviewJob::new(&ReviewRequest::new(Subject::Program("true".into()))).is_err());
}

#[test]
fn starter_definition_works_and_is_never_overwritten() {
    let dir = tempfile::tempdir().unwrap();
    let init = || locklab(&["init", "definition", "--dir", dir.path().to_str().unwrap()]);
    let instructions = init().stdout;
    let file = instructions.split_whitespace().last().unwrap();
    assert_eq!(review(&[file, "--only", "holding"]).0, Some(0));
    assert_eq!(init().code, Some(2));
}
