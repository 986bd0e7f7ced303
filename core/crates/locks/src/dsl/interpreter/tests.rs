//! Tests of the interpreter with scripted replies.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use expect_test::expect;
use locklab_history::time::{LocalTime, Span};
use locklab_history::wire::{NodeId, Reply};

use crate::test_support::{Harness, client};
use crate::{AnyLockClient, Identity, Input, LockClient, LockParameter, LockSpec, MAX_RENEWALS, Output, Params, find};

pub(super) fn new_harness(lock: &str) -> Harness {
    harness_with(lock, |_| {})
}

pub(super) fn harness_with(lock: &str, configure: impl FnOnce(&mut Params)) -> Harness {
    harness_for_client(client(lock, 1, configure))
}

pub(super) fn harness_for_client(client: AnyLockClient) -> Harness {
    let mut harness = Harness::with_client(client, format_request);
    harness.choose = |count| count / 2;
    harness
}

fn format_request(output: &Output) -> String {
    let Output::Send { request, phase, code, command, .. } = output else {
        unreachable!("{output:?} is not a request")
    };
    let line = code.map_or(0, |code| code.line);
    let args = command.args().iter().map(|arg| String::from_utf8_lossy(arg));
    let abbreviated = args.map(|arg| if arg.contains('\n') { "<script>".into() } else { arg.into_owned() });
    format!("#{} {phase:?} line {line}: {}", request.0, abbreviated.collect::<Vec<_>>().join(" "))
}

pub(super) fn params(spec: &LockSpec) -> Params {
    spec.default_params("lock".into(), vec![NodeId(0)])
}

pub(super) fn ok() -> Reply {
    Reply::ok()
}

pub(super) fn int(number: i64) -> Reply {
    Reply::Integer(number)
}

#[test]
fn none_lock_sends_no_commands() {
    let mut harness = new_harness("none");
    harness.acquire(None).release().assert_log(expect![[r#"
        0s Acquiring
        0s Acquired { token: None, valid_for: None }
        0s Releasing
        0s Released
    "#]]);
}

#[test]
fn setnx_del_retries_until_setnx_succeeds() {
    let mut harness = new_harness("setnx-del");
    harness
        .acquire(None)
        .reply(int(0))
        .advance_to(100)
        .reply(int(1))
        .advance_to(3_000)
        .release()
        .reply(int(1))
        .assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SETNX lock A-1
        100ms #1 Acquire line 2: SETNX lock A-1
        100ms Acquired { token: Some(Opaque("A-1")), valid_for: None }
        3s Releasing
        3s #2 Release line 4: DEL lock
        3s Released
    "#]]);
}

#[test]
fn setnx_expire_sets_the_ttl_in_seconds() {
    let mut harness = new_harness("setnx-expire");
    harness.acquire(None).reply(int(1)).reply(int(1)).release().reply(int(0)).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SETNX lock A-1
        0s #1 Acquire line 3: EXPIRE lock 10
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        0s Releasing
        0s #2 Release line 5: DEL lock
        0s Released
    "#]]);
}

#[test]
fn token_lua_detects_a_lost_lock_on_release() {
    let mut harness = new_harness("token-lua");
    harness.acquire(None).reply(ok()).advance_to(11_000).release().reply(int(0)).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        11s Releasing
        11s #1 Release line 4: EVAL <script> 1 lock A-1
        11s ReleaseFailed { reason: NotHolder }
    "#]]);
}

#[test]
fn get_then_del_skips_del_if_the_token_differs() {
    let mut harness = new_harness("get-then-del");
    harness.acquire(None).reply(ok()).release().reply(Reply::bulk("B-1")).acquire(None).reply(ok());
    harness.release().reply(Reply::bulk("A-2")).reply(int(1)).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        0s Releasing
        0s #1 Release line 4: GET lock
        0s ReleaseFailed { reason: NotHolder }
        0s Acquiring
        0s #2 Acquire line 2: SET lock A-2 NX PX 10000
        0s Acquired { token: Some(Opaque("A-2")), valid_for: Some(Span(10000000)) }
        0s Releasing
        0s #3 Release line 4: GET lock
        0s #4 Release line 5: DEL lock
        0s Released
    "#]]);
}

#[test]
fn script_result_becomes_the_fencing_token() {
    let mut harness = new_harness("fenced");
    harness.acquire(None).reply(Reply::Nil).advance_to(100).reply(int(34)).release().reply(int(1)).assert_log(expect![
        [r#"
        0s Acquiring
        0s #0 Acquire line 2: EVAL <script> 2 lock {lock}:fence A-1 10000
        100ms #1 Acquire line 2: EVAL <script> 2 lock {lock}:fence A-1 10000
        100ms Acquired { token: Some(Fencing(34)), valid_for: Some(Span(10000000)) }
        100ms Releasing
        100ms #2 Release line 4: EVAL <script> 1 lock A-1
        100ms Released
    "#]
    ]);
}

#[test]
fn non_integer_fencing_token_fails_the_acquire() {
    let mut harness = harness_for_client(
        LockSpec::from_definition("custom", "acquire:\n  fence = GET {key}\nrelease:\n  DEL {key}\n")
            .expect("the definition is valid")
            .build(&params(find("fenced").expect("the lock is built in")), Identity::new("A")),
    );
    harness.acquire(None).reply(Reply::bulk("f81d4fae")).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: GET lock
        0s AcquireFailed { reason: Error("UNEXPECTED") }
    "#]]);
}

#[test]
fn watchdog_renews_every_third_of_the_ttl_until_release() {
    let mut harness = new_harness("watchdog");
    harness.acquire(None).reply(ok()).advance_to(3_333).reply(int(1)).advance_to(6_666).reply(int(1)).advance_to(8_000);
    harness.release().reply(int(1)).advance_to(60_000).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        3.333s #1 Renew line 6: EVAL <script> 1 lock A-1 10000
        3.333s Renewed { valid_for: Some(Span(10000000)) }
        6.666s #2 Renew line 6: EVAL <script> 1 lock A-1 10000
        6.666s Renewed { valid_for: Some(Span(10000000)) }
        8s Releasing
        8s #3 Release line 4: EVAL <script> 1 lock A-1
        8s Released
    "#]]);
}

#[test]
fn watchdog_reports_a_lost_lock_once() {
    let mut harness = new_harness("watchdog");
    harness.acquire(None).reply(ok()).pause_until(15_000).reply(int(0)).advance_to(60_000).release().reply(int(0));
    harness.assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        15s #1 Renew line 6: EVAL <script> 1 lock A-1 10000
        15s Lost
        1m Releasing
        1m #2 Release line 4: EVAL <script> 1 lock A-1
        1m ReleaseFailed { reason: NotHolder }
    "#]]);
}

#[test]
fn only_the_corrected_watchdog_retries_after_an_error() {
    for (name, expected) in [
        (
            "watchdog",
            expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        3.333s #1 Renew line 6: EVAL <script> 1 lock A-1 10000
        3.333s RenewFailed { reason: Error("LOADING") }
        6.666s #2 Renew line 6: EVAL <script> 1 lock A-1 10000
    "#]],
        ),
        (
            "watchdog-naive",
            expect![[r#"
        0s Acquiring
        0s #0 Acquire line 3: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        3.333s #1 Renew line 7: EVAL <script> 1 lock A-1 10000
        3.333s RenewFailed { reason: Error("LOADING") }
    "#]],
        ),
    ] {
        let mut harness = new_harness(name);
        harness
            .acquire(None)
            .reply(ok())
            .advance_to(3_333)
            .reply(Reply::Error("LOADING wait".into()))
            .advance_to(9_000);
        harness.assert_log(expected);
    }
}

#[test]
fn release_ignores_an_in_flight_renewal() {
    let mut harness = new_harness("watchdog");
    harness.acquire(None).reply(ok()).advance_to(3_333).release().reply(int(0)).reply(int(1)).advance_to(60_000);
    harness.assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        3.333s #1 Renew line 6: EVAL <script> 1 lock A-1 10000
        3.333s Releasing
        3.333s #2 Release line 4: EVAL <script> 1 lock A-1
        3.333s Released
    "#]]);
}

#[test]
fn timed_out_acquire_fails_without_a_release() {
    let mut harness = harness_with("token-lua", |params| params.timeout = Some(Span::from_millis(50)));
    harness.acquire(None).advance_to(60).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        50ms cancels #0 Acquire line 2: SET lock A-1 NX PX 10000
        50ms AcquireFailed { reason: TimedOut }
    "#]]);
}

#[test]
fn disconnected_acquire_fails_without_a_release() {
    let mut harness = new_harness("token-lua");
    harness.acquire(None).disconnect().assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s AcquireFailed { reason: Disconnected }
    "#]]);
}

#[test]
fn wait_releases_and_retries_if_too_few_replicas_acknowledge() {
    let mut harness = new_harness("wait-replicas");
    harness.acquire(None).reply(ok()).reply(int(0)).reply(int(1)).advance_to(100).reply(ok()).reply(int(2)).assert_log(
        expect![[r#"
        0s Acquiring
        0s #0 Acquire line 5: SET lock A-1 NX PX 10000
        0s #1 Acquire line 6: WAIT 1 100
        0s #2 Release line 8: EVAL <script> 1 lock A-1
        100ms #3 Acquire line 5: SET lock A-1 NX PX 10000
        100ms #4 Acquire line 6: WAIT 1 100
        100ms Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
    "#]],
    );
}

#[test]
fn acquire_fails_if_the_next_retry_would_miss_the_deadline() {
    let mut harness = new_harness("token-lua");
    harness.handle(Input::Acquire { wait: Some(Span::from_millis(150)), ttl: None });
    harness.reply(Reply::Nil).advance_to(100).reply(Reply::Nil).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        100ms #1 Acquire line 2: SET lock A-1 NX PX 10000
        100ms AcquireFailed { reason: Held }
    "#]]);
}

#[test]
fn jitter_is_added_to_the_retry_delay() {
    let mut harness = harness_with("token-lua", |params| params.jitter = Span(100));
    harness.acquire(None).reply(Reply::Nil).advance_to(200).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s chooses Jitter of 101
        100.05ms #1 Acquire line 2: SET lock A-1 NX PX 10000
    "#]]);
}

#[test]
fn backoff_doubles_the_delay_up_to_the_cap() {
    let mut harness = harness_with("setnx-del", |params| {
        (params.retry, params.backoff) = (Span::from_millis(10), Span::from_millis(30));
    });
    harness
        .acquire(None)
        .reply(int(0))
        .advance_to(10)
        .reply(int(0))
        .advance_to(30)
        .reply(int(0))
        .advance_to(60)
        .reply(int(0))
        .advance_to(90);
    harness.assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SETNX lock A-1
        10ms #1 Acquire line 2: SETNX lock A-1
        30ms #2 Acquire line 2: SETNX lock A-1
        60ms #3 Acquire line 2: SETNX lock A-1
        90ms #4 Acquire line 2: SETNX lock A-1
    "#]]);
}

#[test]
fn watchdog_stops_silently_after_max_renewals() {
    let mut harness =
        harness_with("watchdog", |params| params.extra = [(MAX_RENEWALS.to_owned(), LockParameter::Integer(1))].into());
    harness.acquire(None).reply(ok()).advance_to(3_333).reply(int(1)).advance_to(20_000).release().reply(int(0));
    harness.assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        3.333s #1 Renew line 6: EVAL <script> 1 lock A-1 10000
        3.333s Renewed { valid_for: Some(Span(10000000)) }
        20s Releasing
        20s #2 Release line 4: EVAL <script> 1 lock A-1
        20s ReleaseFailed { reason: NotHolder }
    "#]]);
}

#[test]
fn nested_acquire_competes_with_the_outer_hold() {
    let mut harness = new_harness("watchdog");
    harness.acquire(None).reply(ok()).handle(Input::Acquire { wait: Some(Span::ZERO), ttl: None }).reply(Reply::Nil);
    harness.advance_to(3_333).reply(int(1)).release().reply(int(1)).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        0s Acquiring
        0s #1 Acquire line 2: SET lock A-2 NX PX 10000
        0s AcquireFailed { reason: Held }
        3.333s #2 Renew line 6: EVAL <script> 1 lock A-1 10000
        3.333s Renewed { valid_for: Some(Span(10000000)) }
        3.333s Releasing
        3.333s #3 Release line 4: EVAL <script> 1 lock A-1
        3.333s Released
    "#]]);
}

#[test]
fn check_queries_the_server() {
    let mut harness = new_harness("token-lua");
    harness
        .acquire(None)
        .reply(ok())
        .handle(Input::Check)
        .reply(Reply::bulk("A-1"))
        .handle(Input::Check)
        .reply(Reply::Nil);
    harness.handle(Input::Check).release().assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        0s #1 Check line 6: GET lock
        0s OwnershipChecked { is_owner: true }
        0s #2 Check line 6: GET lock
        0s OwnershipChecked { is_owner: false }
        0s #3 Check line 6: GET lock
        0s cancels #3 Check line 6: GET lock
        0s Releasing
        0s #4 Release line 4: EVAL <script> 1 lock A-1
    "#]]);
}

#[test]
fn failed_check_stops_renewal() {
    let text = "\
acquire:
    SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry
renew every {ttl}/3:
    SET {key} {token} PX {ttl_ms}
release:
    DEL {key}
check:
    GET {key}                        -> {token}: next, *: lost
";
    let spec = LockSpec::from_definition("custom", text).expect("the definition is valid");
    let mut harness = harness_for_client(spec.build(&params(&spec), Identity::new("A")));
    harness.acquire(None).reply(ok()).handle(Input::Check).reply(Reply::Nil);
    assert_eq!(harness.until, None);
}

#[test]
fn evalsha_falls_back_to_eval_on_noscript() {
    let text = "\
acquire:
    SET {key} {token} NX PX {ttl_ms} -> OK: next, nil: retry
release:
    EVALSHA @ping 1 {key}            -> 1: done, error NOSCRIPT: next
    EVAL @ping 1 {key}               -> 1: next
script ping:
    return 1
";
    let spec = LockSpec::from_definition("custom", text).expect("the definition is valid");
    let mut harness = harness_for_client(spec.build(&params(&spec), Identity::new("A")));
    harness.acquire(None).reply(ok()).release().reply(int(1));
    harness.acquire(None).reply(ok()).release().reply(Reply::Error("NOSCRIPT gone".into())).reply(int(1));
    harness.assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 NX PX 10000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(10000000)) }
        0s Releasing
        0s #1 Release line 4: EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 lock
        0s Released
        0s Acquiring
        0s #2 Acquire line 2: SET lock A-2 NX PX 10000
        0s Acquired { token: Some(Opaque("A-2")), valid_for: Some(Span(10000000)) }
        0s Releasing
        0s #3 Release line 4: EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 lock
        0s #4 Release line 5: EVAL return 1 1 lock
        0s Released
    "#]]);
}

#[test]
fn a_restarted_client_never_uses_a_token_twice() {
    let mut harness = new_harness("token-lua");
    harness.acquire(None).reply(ok());
    let mut second = harness_for_client(harness.client.restarted());
    second.acquire(None).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-2 NX PX 10000
    "#]]);
}

#[test]
fn state_hash_is_independent_of_absolute_time() {
    let absolute_hash = |harness: &Harness| {
        let mut hasher = DefaultHasher::new();
        harness.client.hash(&mut hasher);
        hasher.finish()
    };
    let mut early = new_harness("watchdog");
    early.acquire(None).reply(Reply::Nil).advance_to(50);
    let mut late = new_harness("watchdog");
    late.advance_to(7_000).acquire(None).reply(Reply::Nil).advance_to(7_100).reply(Reply::Nil).advance_to(7_150);
    assert_eq!(early.fingerprint(), late.fingerprint(), "both clients retry in 50 ms");
    assert_ne!(absolute_hash(&early), absolute_hash(&late));
    late.advance_to(7_151);
    assert_ne!(early.fingerprint(), late.fingerprint(), "the remaining delays differ");
}

#[test]
fn retries_reuse_the_cached_command() {
    let mut client = new_harness("token-lua").client;
    let at = |micros| LocalTime { wall: micros, monotonic: micros };
    let mut sent = Vec::new();
    client.handle(at(0), Input::Acquire { wait: None, ttl: None });
    for step in 1..4 {
        while let output = client.poll()
            && !matches!(output, Output::Wait { .. })
        {
            if let Output::Send { request, command, .. } = output {
                sent.push(command);
                client.handle(at(step * 200_000), Input::Reply { request, reply: Reply::Nil });
            }
        }
        client.handle(at(step * 200_000 + 100_000), Input::Timer);
    }
    assert!(sent.len() >= 3);
    assert!(sent.windows(2).all(|pair| Arc::ptr_eq(&pair[0], &pair[1])));
}

#[test]
fn until_ms_is_fixed_per_attempt_while_now_ms_advances() {
    let mut harness = new_harness("setnx-timestamp");
    harness.acquire(None).reply(int(0)).reply(Reply::bulk("4000"));
    harness.advance_to(4_101).reply(int(0)).reply(Reply::bulk("4000")).reply(Reply::bulk("4000"));
    harness.release().reply(int(1)).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 3: SETNX lock 10000
        0s #1 Acquire line 4: GET lock
        100ms #2 Acquire line 3: SETNX lock 10100
        4.101s #3 Acquire line 4: GET lock
        4.101s #4 Acquire line 5: GETSET lock 10100
        4.101s Acquired { token: None, valid_for: Some(Span(5999000)) }
        4.101s Releasing
        4.101s #5 Release line 7: DEL lock
        4.101s Released
    "#]]);
}

#[test]
fn client_retries_after_losing_the_getset_race() {
    let mut harness = new_harness("setnx-timestamp");
    harness.acquire(None).advance_to(50).reply(int(0)).reply(Reply::bulk("49")).reply(Reply::bulk("10040"));
    assert!(harness.log.ends_with("50ms #2 Acquire line 5: GETSET lock 10000\n"), "{}", harness.log);
    assert_eq!(harness.until, Some(150_000));
}

#[test]
fn re_arming_timer_survives_a_release_during_renewal() {
    let mut harness = new_harness("distlock-naive");
    harness.acquire(None).reply(ok()).advance_to(10_000).release().reply(int(1));
    // The renewal completes after the release has started, so the timer keeps running without emitting events.
    harness.reply(int(1)).advance_to(20_000).disconnect().advance_to(30_000).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 3: SET lock A-1 NX PX 30000
        0s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(30000000)) }
        10s #1 Renew line 7: EVAL <script> 1 lock A-1 30000
        10s Releasing
        10s #2 Release line 5: EVAL <script> 1 lock A-1
        10s Released
        20s #3 Renew line 7: EVAL <script> 1 lock A-1 30000
        30s #4 Renew line 7: EVAL <script> 1 lock A-1 30000
    "#]]);
}

#[test]
fn re_arming_timer_stops_on_a_release_between_renewals() {
    let mut harness = new_harness("distlock-naive");
    harness.acquire(None).reply(ok()).advance_to(10_000).reply(int(0)).advance_to(11_000).release().reply(int(1));
    assert_eq!(harness.until, None);
    assert!(!harness.log.contains("Lost"), "{}", harness.log);
}
