use expect_test::expect;

use super::config::PSEUDOCODE;
use super::*;
use crate::locks::test_support::{Harness, assert_source_line, error};

fn new_harness() -> Harness {
    Harness::new("consul", |_| {})
}

/// Builds a `kv get` reply.
fn entry_reply(session: &str, lock_index: i64, modify_index: i64) -> Reply {
    let indexes = [Reply::Integer(lock_index), Reply::Integer(modify_index)];
    Reply::Array([Reply::bulk("x"), Reply::bulk(session)].into_iter().chain(indexes).collect())
}

/// Returns a harness whose client acquired the lock at time 0.
fn holding() -> Harness {
    let mut harness = new_harness();
    harness.acquire(None).reply_to("session create", Reply::bulk("7"));
    harness.reply_to("kv put", Reply::Integer(1)).reply_to("kv get", entry_reply("7", 3, 9)).clear_log();
    harness
}

#[test]
fn a_session_acquires_the_key_and_the_lock_index_is_the_token() {
    let mut harness = new_harness();
    harness.acquire(None).reply_to("session create", Reply::bulk("7"));
    harness.reply_to("kv put", Reply::Integer(1)).reply_to("kv get", entry_reply("7", 3, 9));
    harness.release().reply_to("kv put -release", Reply::Integer(1)).reply_to("session destroy", Reply::ok());
    harness.assert_log(expect![[r#"
        0s Acquiring
        0s session create -ttl=15s -lock-delay=15s
        0s kv put -acquire=7 lock A-1
        0s kv get lock
        0s Acquired { token: Some(Fencing(3)), valid_for: Some(Span(15000000)) }
        0s Releasing
        0s kv put -release=7 lock
        0s session destroy 7
        0s Released
    "#]]);
}

#[test]
fn waiter_watches_the_key_and_polls_during_the_lock_delay() {
    let mut harness = new_harness();
    harness.acquire(None).reply_to("session create", Reply::bulk("7"));
    harness.reply_to("kv put", Reply::Integer(0)).reply_to("kv get lock", entry_reply("1", 1, 2)).clear_log();
    harness.advance_to(1_000).reply_to("kv get -index=2", entry_reply("", 1, 3)).reply_to("kv put", Reply::Integer(0));
    harness.reply_to("kv get lock", entry_reply("", 1, 3)).advance_to(6_000).reply_to("kv put", Reply::Integer(1));
    harness.assert_log(expect![[r#"
        1s kv put -acquire=7 lock A-1
        1s kv get lock
        6s kv put -acquire=7 lock A-1
        6s kv get lock
    "#]]);
}

#[test]
fn blocking_query_is_repeated_if_nothing_changed() {
    let mut harness = new_harness();
    harness.acquire(None).reply_to("session create", Reply::bulk("7"));
    harness.reply_to("kv put", Reply::Integer(0)).reply_to("kv get lock", entry_reply("1", 1, 2)).clear_log();
    harness.reply_to("kv get -index=2", entry_reply("1", 1, 2));
    assert_eq!(harness.log, "0s kv get -index=2 -wait=15s lock\n");
}

#[test]
fn session_is_renewed_at_half_ttl_and_expires_if_renewals_fail() {
    let mut harness = holding();
    harness
        .advance_to(8_000)
        .reply_to("session renew", Reply::ok())
        .advance_to(16_000)
        .disconnect_request("session renew")
        .advance_to(60_000);
    harness.assert_log(expect![[r#"
        7.5s session renew 7
        8s Renewed { valid_for: Some(Span(15000000)) }
        15s session renew 7
        16s RenewFailed { reason: Disconnected }
        22.5s session renew 7
        23s Lost
    "#]]);
}

#[test]
fn session_expiry_loses_the_lock_and_fails_the_release() {
    let mut harness = holding();
    harness.advance_to(8_000).reply_to("session renew", error("404")).release();
    harness.reply_to("kv put -release", Reply::Integer(0));
    harness.assert_log(expect![[r#"
        7.5s session renew 7
        8s Lost
        8s Releasing
        8s kv put -release=7 lock
        8s session destroy 7
        8s ReleaseFailed { reason: NotHolder }
    "#]]);
}

#[test]
fn waiter_replaces_an_expired_session() {
    let mut harness = new_harness();
    harness.acquire(None).reply_to("session create", Reply::bulk("7"));
    harness.reply_to("kv put", Reply::Integer(0)).reply_to("kv get lock", entry_reply("1", 1, 2)).clear_log();
    harness.advance_to(8_000).reply_to("session renew", error("404"));
    harness.assert_log(expect![[r#"
        7.5s session renew 7
        8s cancels kv get -index=2 -wait=15s lock
        8s session create -ttl=15s -lock-delay=15s
    "#]]);
}

#[test]
fn nested_acquire_fails_locally() {
    let mut harness = holding();
    harness.acquire(None);
    assert_eq!(harness.log, "0s Acquiring\n0s AcquireFailed { reason: Held }\n");
}

#[test]
fn rejected_ttl_fails_without_retrying() {
    let mut harness = Harness::new("consul", |params| params.ttl = Span::from_secs(5));
    harness.acquire(None).reply_to("session create", error("500"));
    assert!(harness.log.ends_with("AcquireFailed { reason: Error(\"500\") }\n"), "{}", harness.log);
}

#[test]
fn operations_match_their_pseudocode_lines() {
    let operations = [
        (Operation::Create, "session create"),
        (Operation::Acquire, "kv put -acquire"),
        (Operation::ReadIndex, "kv get {key}"),
        (Operation::ReadHolder, "kv get {key}"),
        (Operation::Watch, "kv get -index"),
        (Operation::Renew, "session renew"),
        (Operation::Release, "kv put -release"),
        (Operation::Destroy, "session destroy"),
        (Operation::Check, "kv get {key}"),
    ];
    for (operation, prefix) in operations {
        assert_source_line(PSEUDOCODE, operation, prefix);
    }
}
