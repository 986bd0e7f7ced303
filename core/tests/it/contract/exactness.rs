//! One planted mistake gives exactly its finding, and two give both.

use locklab_core::review::{Extent, Finding, FindingClass, ReviewRequest};

use super::generator::{ACQUIRES, Lock, RELEASES, RENEWALS, Spelling};
use super::{assert_none, definition, keys, review};

fn mismatch(lock: Lock) -> Option<String> {
    let report = review(&lock.request(Spelling::default()), Extent::Coverage);
    let found = keys(&report, FindingClass::Defect);
    let is_located = report.findings_of(FindingClass::Defect).all(|finding| !finding.lines.is_empty());
    (found != lock.defects() || !is_located).then(|| format!("{}gives {found:?}", lock.text(Spelling::default())))
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn one_mistake_gives_its_finding() {
    assert_none(Lock::singles().filter_map(mismatch));
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn two_mistakes_give_both_findings() {
    let with_release = |index: usize| RELEASES[1 + index % 2];
    let acquires = (2..ACQUIRES.len()).map(|index| Lock([ACQUIRES[index], RENEWALS[7], with_release(index)]));
    let renewals = (1..RENEWALS.len() - 1).map(|index| Lock([ACQUIRES[0], RENEWALS[index], with_release(index)]));
    assert_none(acquires.chain(renewals).filter_map(mismatch));
}

#[test]
fn a_blind_renewal_does_not_hide_a_blind_release() {
    assert_none(mismatch(Lock([ACQUIRES[0], RENEWALS[2], RELEASES[1]])));
}

/// Returns the defects that one trial shows.
fn defects_in(trial: &str, text: &str) -> Vec<String> {
    let report = review(&ReviewRequest { only: vec![trial.to_owned()], ..definition(text) }, Extent::Sweep);
    report.findings_of(FindingClass::Defect).map(Finding::key).collect()
}

#[test]
fn a_semaphore_may_admit_only_its_permits() {
    let semaphore = |limit| {
        format!(
            "holder:\n permits = 2\nacquire:\n EVAL @take 1 {{key}} {{token}} {{ttl_ms}} -> 1: next, 0: retry\n\
            release:\n SREM {{key}} {{token}} -> 1: next, 0: lost\n\
            script take:\n if redis.call('SCARD', KEYS[1]) >= {limit} then return 0 end\n \
            redis.call('SADD', KEYS[1], ARGV[1])\n return redis.call('PEXPIRE', KEYS[1], ARGV[2])\n"
        )
    };
    let admits_too_many =
        |limit| defects_in("full", &semaphore(limit)).contains(&"acquire-overwrites:acquire".to_owned());
    assert_eq!([2, 3].map(admits_too_many), [false, true]);
    assert_eq!(defects_in("alone", &semaphore(2)), [""; 0]);
}

#[test]
fn a_reader_must_wait_for_the_writer() {
    let lock = |test| {
        format!(
            "acquire:\n EVAL @write 2 {{key}} {{key}}:r {{token}} {{ttl_ms}} -> 1: next, 0: retry\nrelease:\n DEL {{key}}\n\
            shared acquire:\n EVAL @read 2 {{key}} {{key}}:r {{token}} {{ttl_ms}} -> 1: next, 0: retry\n\
            shared release:\n SREM {{key}}:r {{token}}\n\
            script write:\n return redis.call('EXISTS', KEYS[2]) == 0 and redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) and 1 or 0\n\
            script read:\n if {test} then return 0 end\n redis.call('SADD', KEYS[2], ARGV[1])\n \
            return redis.call('PEXPIRE', KEYS[2], ARGV[2])\n"
        )
    };
    assert_eq!(defects_in("readers", &lock("redis.call('EXISTS', KEYS[1]) == 1")), [""; 0]);
    assert_eq!(defects_in("readers", &lock("false")), ["acquire-overwrites:acquire"]);
}

#[test]
fn an_error_that_the_lock_handles_is_not_blamed_for_a_later_reset() {
    let text = "acquire:
    EVALSHA @take 1 {key} {token} {ttl_ms} -> OK: done, nil: retry, error NOSCRIPT: next
    EVAL @take 1 {key} {token} {ttl_ms}    -> OK: next, nil: retry
release, if acquired:
    DELEX {key} IFEQ {token}               -> 1: next, 0: lost
script take:
    return redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2])
";
    assert_eq!(defects_in("acquire-2/reset-request", text), [""; 0]);
}

#[test]
fn a_timeout_ends_a_transaction_with_its_connection() {
    let text = include_str!("../../corpus/remotelock-abort-fixed.lock");
    assert_eq!(defects_in("wait-3/delay-reply", text), [""; 0]);
}
