//! Each kind of trial finds its mistake, with the right window and cause.

use super::{COUNTER, Case, describe};

#[test]
fn a_write_after_the_unlock_is_found() {
    let case = Case::new(&["action = 'lock l && n=$(r GET n) && unlock l && r SET n $((n + 1))'", COUNTER]);
    assert_eq!(case.race(), "pause: EVAL l .. SET n (released-before-write)");
}

#[test]
fn two_code_paths_with_different_keys_each_take_a_turn() {
    let case = Case::new(&[
        "action = ['. ./lib.sh; lock one; increment; unlock one', '. ./lib.sh; lock two; increment; unlock two']",
        COUNTER,
    ]);
    let report = case.report(1, &[]);
    let races: Vec<String> = report["races"].as_array().unwrap().iter().map(describe).collect();
    assert_eq!(races, ["pause: GET n .. SET n (different-keys)"; 2]);
    assert_ne!(report["races"][0]["actor"], report["races"][1]["actor"]);
}

#[test]
fn a_lock_time_out_that_is_ignored_needs_a_long_pause() {
    let case = Case::new(&["action = 'lock l 20 >/dev/null; increment; unlock l'", COUNTER]);
    assert_eq!(case.race(), "long-pause: GET n .. SET n (lock-not-obtained)");
}

#[test]
fn two_requests_that_both_back_off_need_two_pauses() {
    let case = Case::new(&[
        "action = 'exec >/dev/null; r RPUSH seats $ACTOR; [ $(r LLEN seats) = 1 ] || { r LREM seats 1 $ACTOR; exit 1; }'",
        "check = 'test $(r LLEN seats) = 1'",
    ]);
    assert_eq!(case.race(), "two-pauses: RPUSH seats .. LLEN seats (no-lock)");
}

#[test]
fn a_lock_that_an_error_leaves_behind_is_found() {
    let case = Case::new(&["action = 'lock l && r SET report 1 && unlock l'", "check = 'test $(r EXISTS report) = 1'"]);
    assert_eq!(case.race(), "error: SET l .. SET report (lock-left-behind)");
}

#[test]
fn locks_in_opposite_orders_are_a_deadlock() {
    let case = Case::new(&[
        "action = 'set -- x y; [ $ACTOR = A ] || set -- y x; lock $1 9999; lock $2 9999; r INCR n; unlock $2; unlock $1'",
        COUNTER,
    ]);
    let race = &case.report(1, &["--trial", "pause:A2"])["races"][0];
    assert_eq!(describe(race), "pause: SET x .. SET y (lock-order)");
}

#[test]
fn an_expired_lease_in_any_database_is_a_limit_unless_it_is_denied() {
    let case = Case::new(&[
        "action = 'REDIS_URL=$REDIS_URL/300 lock l || exit; increment; REDIS_URL=$REDIS_URL/300 unlock l'",
        COUNTER,
    ]);
    assert_eq!(describe(&case.report(0, &[])["limits"][0]), "expiry: GET n .. SET n (lease-expired)");
    assert_eq!(case.report(1, &["--deny", "expiry", "--trial", "expiry:A3"])["races"][0]["kind"], "expiry");
}

#[test]
fn damage_that_shows_only_in_the_responses_is_found() {
    let case = Case::new(&[
        "action = 'if [ -z \"$(r GET seat)\" ]; then r SET seat $ACTOR; echo reserved; else echo taken; fi'",
        "check = 'test $(cat $OUTPUT_A $OUTPUT_B | grep -c reserved) = 1 -a $STATUS_A$STATUS_B = 00'",
    ]);
    assert_eq!(case.race(), "pause: GET seat .. SET seat (no-lock)");
}

#[test]
fn a_marker_with_a_ttl_is_not_a_lock() {
    let case = Case::new(&[
        r#"action = 'printf "MULTI\nHSET job:$ACTOR a 1\nEXPIRE job:$ACTOR 60\nEXEC\n" | r; increment; r DEL job:$ACTOR'"#,
        COUNTER,
    ]);
    assert_eq!(case.race(), "pause: GET n .. SET n (no-lock)");
}

#[test]
fn a_waiter_that_deletes_the_lock_is_a_race_and_not_an_expiry() {
    let case =
        Case::new(&["action = 'until lock l >/dev/null; do r DEL l >/dev/null; done; increment; unlock l'", COUNTER]);
    let race = &case.report(1, &["--trial", "long-pause:A3"])["races"][0];
    assert_eq!(describe(race), "long-pause: GET n .. SET n (foreign-release)");
}
