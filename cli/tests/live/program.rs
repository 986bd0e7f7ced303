//! What a review asks of a real program beyond the sweep: any protocol feature, optional calls, and deployments.

use std::fs;

use locklab_core::explain::CauseKind;
use locklab_core::lock_review::{Finding, FindingClass, ReviewReport, ReviewVerdict, TrialStatus};
use locklab_live_driver::testing::TestRedis;

use crate::review::{patched, review};
use crate::support::locklab;

pub const PROGRAMS: &str = "python3 -B cli/tests/live/programs";

pub fn deployed(arguments: &str) -> String {
    format!("{PROGRAMS}/deployed.py {arguments}")
}

/// Returns the findings of a class, after checking that every selected trial gave a verdict.
fn keys(report: &ReviewReport, class: FindingClass) -> Vec<String> {
    let untried: Vec<_> = report.trials.iter().filter(|trial| trial.status != TrialStatus::Checked).collect();
    assert!(untried.is_empty(), "{untried:?}");
    let mut keys: Vec<String> = report.findings_of(class).map(Finding::key).collect();
    keys.sort();
    keys
}

#[test]
fn generated_traffic_gives_the_same_bytes_through_the_proxy() {
    let (server, results) = (TestRedis::start(), tempfile::NamedTempFile::new().unwrap());
    let adapter = format!("{PROGRAMS}/traffic.py {} {}", server.port(), results.path().display());
    let output = locklab(&["review", "--exec", &adapter, "--faults", "no-fault/alone", "--threads", "1"]);
    let results = fs::read_to_string(results.path()).unwrap();
    assert_eq!(results.lines().find(|line| *line != "same"), None);
    assert!(results.lines().count() >= 20 && output.code != Some(2), "{}", output.stderr);
}

#[test]
fn failure_that_needs_the_proxy_is_not_blamed_on_the_program() {
    // The server has only database 0, to which the proxy redirects every `SELECT`.
    let is_proxied = r#"((s := socket.create_connection(("127.0.0.1", client.URL.port))).sendall(b"*2\r\n$6\r\nSELECT\r\n$1\r\n1\r\n") or s.recv(1) == b"+")"#;
    let patch = format!(
        "import client; old = locks.V4.release; locks.V4.release = lambda lock: old(lock) and not {is_proxied}"
    );
    let (_, report) = review(&["--exec", &patched("v4", &patch), "--faults", "no-fault/alone"]);
    assert_eq!((report.verdict, report.findings.len()), (ReviewVerdict::Incomplete, 0));
    assert!(report.incomplete[0].english().contains("Locklab's proxy"), "{:?}", report.incomplete);
}

#[test]
fn renewal_that_recreates_the_key_meets_a_passing_rival() {
    let renew = r#"locks.RENEW = locks.RENEW.replace("return 0", "return redis.call(\"SET\", KEYS[1], ARGV[1], \"NX\", \"PX\", ARGV[2]) and 1 or 0")"#;
    let (_, report) = review(&["--exec", &patched("v5", renew), "--faults", "holding/pause/passing-rival"]);
    assert_eq!(keys(&report, FindingClass::Defect), ["renewal-recreates:renew"]);
    assert!(report.findings[0].evidence.as_ref().unwrap().english().contains("EVAL @renew"));
    let names: Vec<&str> = report.scripts.iter().map(|script| script.name.as_str()).collect();
    assert_eq!(names, ["@release", "@renew"]);
    assert!(report.scripts[1].source.as_ref().unwrap().contains("PEXPIRE"));
}

#[test]
fn watchdog_that_starts_only_after_a_release_is_found_without_one() {
    let patch = "old = locks.V5.try_acquire, locks.V5.release; busy = []; \
        locks.V5.try_acquire = lambda lock: (locks.V4.try_acquire(lock) and not setattr(lock, \"released\", busy[0])) \
        if busy else old[0](lock) and not busy.append(lock.released); \
        locks.V5.release = lambda lock: (busy.clear(), old[1](lock))[1]";
    let (_, report) = review(&["--exec", &patched("v5", patch), "--faults", "holding/partition/unreleased"]);
    assert_eq!(keys(&report, FindingClass::Defect), ["ineffective-renewal:renew"]);
}

#[test]
fn waiter_starts_after_the_holder_however_slow_its_acquire() {
    // After the warm-up, the first attempt of the run takes longer than the planned time between the two starts.
    let patch = "import time; old, calls = locks.V4.try_acquire, []; locks.V4.try_acquire = lambda lock: \
        (calls and locks.redis(\"INCR\", \"attempts\") == 1 and time.sleep(0.4), calls.append(1), old(lock))[2]";
    let (_, report) = review(&["--exec", &patched("v4", patch), "--faults", "no-fault/contended"]);
    assert_eq!(report.trials[0].calls, ["A.acquired", "A.released", "B.acquired", "B.released"]);
}

#[test]
fn optional_calls_are_tried_if_declared() {
    let mistakes = [CauseKind::SelfRemoval, CauseKind::NoOwnerCheck, CauseKind::SharedToken];
    for mode in ["sound", "faulty"] {
        let adapter = format!("{PROGRAMS}/calls.py {mode}");
        let (_, report) = review(&["--exec", &adapter, "--faults", "reenter,extend/too-late,threads/evict"]);
        assert_eq!(keys(&report, FindingClass::Defect).is_empty(), mode == "sound");
        for (id, mistake) in ["no-fault/reenter", "extend/too-late", "threads/evict"].into_iter().zip(mistakes) {
            let trial = report.trials.iter().find(|trial| trial.id == id).expect(id);
            assert_eq!(trial.findings.contains(&mistake), mode == "faulty", "{id}");
        }
    }
}

#[test]
fn commands_of_a_manual_extension_get_faults() {
    let (_, report) = review(&["--exec", &format!("{PROGRAMS}/calls.py racy"), "--faults", "renew-1/pause"]);
    assert_eq!(keys(&report, FindingClass::Defect), ["check-then-act:renew"]);
}

#[test]
fn trial_of_an_undeclared_call_is_rejected_with_the_remedy() {
    let output = locklab(&["review", "--exec", &patched("v4", "pass"), "--faults", "extend"]);
    assert!(output.code == Some(2) && output.stderr.contains("`supports`"), "{}", output.stderr);
}

#[test]
fn sentinel_client_loses_its_lock_in_a_real_failover() {
    let only = "failover,failover-replicated,split-brain";
    let (code, report) = review(&["--exec", &deployed("sentinel"), "--topology", "sentinel", "--faults", only]);
    assert_eq!((code, keys(&report, FindingClass::Inherent)), (Some(0), vec!["failover:acquire".to_owned()]));
    let is_harmed: Vec<bool> = report.trials.iter().map(|trial| !trial.violated.is_empty()).collect();
    assert_eq!(is_harmed, [true, false, true]);
}

#[test]
fn cluster_client_must_follow_redirections_and_keep_its_keys_in_one_slot() {
    for (arguments, only, advice) in [
        ("MOVED,ASK", "slot,split-brain", None),
        ("MOVED", "slot/ask", Some("MOVED and ASK")),
        ("MOVED,ASK fenced", "no-fault/alone", Some("hash tag")),
    ] {
        let (_, report) = review(&["--exec", &deployed(arguments), "--topology", "cluster", "--faults", only]);
        let expected = Vec::from_iter(advice.map(|_| "acquire-error:acquire"));
        assert_eq!(keys(&report, FindingClass::Defect), expected, "{arguments}");
        assert!(advice.is_none_or(|advice| report.findings[0].fix.english().contains(advice)), "{arguments}");
    }
}

#[test]
fn client_of_a_deployment_is_told_to_use_the_option() {
    for (arguments, option) in [("sentinel", "--topology sentinel"), ("MOVED", "--topology cluster")] {
        let output = locklab(&["review", "--exec", &deployed(arguments)]);
        assert!(output.code == Some(2) && output.stderr.contains(option), "{}", output.stderr);
    }
    let probe = r#"locks.V4.try_acquire = lambda lock: locks.redis("GET", "lock") or locks.redis("CLUSTER", "SLOTS")"#;
    let output = locklab(&["review", "--exec", &patched("v4", probe)]);
    assert!(output.code == Some(2) && !output.stderr.contains("--topology"), "{}", output.stderr);
}
