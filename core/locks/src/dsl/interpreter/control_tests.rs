//! Tests of jumps, tests and arithmetic.

use expect_test::expect;
use locklab_history::wire::Reply;

use super::tests::{harness_for_client, int, ok, params};
use crate::test_support::Harness;
use crate::{Identity, LockSpec};

fn harness(definition: &str) -> Harness {
    let spec = LockSpec::from_definition("test", definition).expect("well formed");
    harness_for_client(spec.build(&params(&spec), Identity::new("A")))
}

#[test]
fn branches_take_over_an_expired_lock_or_clean_up() {
    let definition = "acquire:
    SETNX {key} {now_s + ttl_s + 1} -> 1: done, 0: goto takeover, disconnected: goto cleanup
    cleanup:
    DEL {key}
    retry
    takeover:
    old = GET {key}
    if {old} >= {now_s}: retry
    GETSET {key} {until_s + 1} -> <={old}: done, *: retry\nrelease:";
    let mut harness = harness(definition);
    harness.acquire(None).disconnect().reply(int(0)).advance_to(100).reply(int(0)).reply(Reply::bulk("0"));
    harness.pause_until(2_000).reply(int(0)).reply(Reply::bulk("1")).reply(Reply::bulk("1"));
    harness.assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SETNX lock 11
        0s #1 Acquire line 4: DEL lock
        100ms #2 Acquire line 2: SETNX lock 11
        100ms #3 Acquire line 7: GET lock
        2s #4 Acquire line 2: SETNX lock 13
        2s #5 Acquire line 7: GET lock
        2s #6 Acquire line 9: GETSET lock 13
        2s Acquired { token: None, valid_for: Some(Span(10000000)) }
    "#]]);
}

#[test]
fn elapsed_time_counts_from_the_attempt_or_the_last_successful_renewal() {
    let definition = "acquire:
    SET {key} {token} PX {ttl_ms}
    if {elapsed_ms} >= {ttl_ms}: release then retry\nrelease:\nrenew every 4s:
    if {elapsed_ms} >= {ttl_ms}: lost
    SET {key} {elapsed_ms}";
    let mut harness = harness(definition);
    harness.acquire(None).pause_until(10_000).reply(ok()).advance_to(11_000).reply(ok());
    harness.advance_to(15_000).reply(ok()).advance_to(19_000).disconnect().advance_to(23_000).disconnect();
    harness.advance_to(60_000).assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: SET lock A-1 PX 10000
        10.1s #1 Acquire line 2: SET lock A-1 PX 10000
        11s Acquired { token: Some(Opaque("A-1")), valid_for: Some(Span(9100000)) }
        15s #2 Renew line 7: SET lock 4900
        15s Renewed { valid_for: Some(Span(10000000)) }
        19s #3 Renew line 7: SET lock 4000
        19s RenewFailed { reason: Disconnected }
        23s #4 Renew line 7: SET lock 8000
        23s RenewFailed { reason: Disconnected }
        27s Lost
    "#]]);
}

#[test]
fn arithmetic_without_a_result_is_empty() {
    let definition = "acquire:
    n = GET {key}
    MSET {1 + n * 2 - 3} {(1+n) * (9 - 2 - 3) / 3} <{n / 0}> <{n * 9223372036854775807}>\nrelease:";
    let mut harness = harness(definition);
    harness.acquire(None).reply(int(4)).reply(ok()).acquire(None).reply(Reply::bulk("text"));
    harness.assert_log(expect![[r#"
        0s Acquiring
        0s #0 Acquire line 2: GET lock
        0s #1 Acquire line 3: MSET 6 6 <> <>
        0s Acquired { token: None, valid_for: None }
        0s Acquiring
        0s #2 Acquire line 2: GET lock
        0s #3 Acquire line 3: MSET   <> <>
    "#]]);
}
