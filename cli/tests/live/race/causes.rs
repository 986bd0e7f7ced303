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
fn a_lock_that_an_error_leaves_behind_is_found() {
    let case = Case::new(&[
        "action = '[ $(r EXISTS l) = 0 ] && lock l && r SET report 1 && unlock l'",
        "check = 'test $(r EXISTS report) = 1'",
    ]);
    assert_eq!(case.race(), "error: SET l .. SET report (lock-left-behind)");
}

#[test]
fn locks_in_opposite_orders_are_a_deadlock() {
    let case = Case::new(&[
        "action = 'set -- x y; [ $ACTOR = A ] || set -- y x; lock $1 9999; lock $2 9999; r INCR n; unlock $2; unlock $1'",
        COUNTER,
    ]);
    let race = &case.report(1, &["--only", "pause:A2"])["races"][0];
    assert_eq!(describe(race), "pause: SET x .. SET y (lock-order)");
}

#[test]
fn an_expired_lease_in_any_database_is_a_limit_unless_it_is_denied() {
    let case = Case::new(&[
        "action = 'REDIS_URL=$REDIS_URL/300 lock l || exit; increment; REDIS_URL=$REDIS_URL/300 unlock l'",
        COUNTER,
    ]);
    assert_eq!(describe(&case.report(0, &[])["limits"][0]), "expiry: GET n .. SET n (lease-expired)");
    assert_eq!(case.report(1, &["--deny", "expiry", "--only", "expiry:A3"])["races"][0]["kind"], "expiry");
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
fn a_cache_entry_is_not_a_lock_and_a_flag_without_nx_is_a_broken_one() {
    let cached = Case::new(&["action = 'r SET cache 1 NX EX 60; increment; r DEL cache'", COUNTER]).report(1, &[]);
    assert_eq!(describe(&cached["races"][0]), "pause: GET n .. SET n (no-lock)");
    assert_eq!(cached["coverage"]["locks"], serde_json::json!([]));

    let flagged = Case::new(&[
        "action = 'n=$(r GET n); [ -z \"$(r GET busy)\" ] || exit 1; r SET busy 1; r SET n $((n + 1)); r DEL busy'",
        COUNTER,
    ]);
    assert_eq!(flagged.race(), "pause: GET n .. SET busy (read-before-lock, two-holders)");
}

#[test]
fn a_lease_that_runs_out_without_a_pause_is_a_race() {
    let action = "action = 'lock l 50 || exit; n=$(r GET n); sleep 0.6; r SET n $((n + 1)); unlock l'";
    let race = &Case::new(&[action, COUNTER, "env.TTL = 400"]).report(1, &["--only", "pause:A3"])["races"][0];
    assert_eq!(describe(race), "pause: GET n .. SET n (lease-too-short)");
}

#[test]
fn a_conditional_write_that_fails_and_then_succeeds_is_no_expiry() {
    let case = Case::new(&["action = '[ $(r HSETNX seats 1 x) = 1 ] || r HSETNX seats 2 x; increment'", COUNTER]);
    assert_eq!(case.race(), "pause: GET n .. SET n (no-lock)");
}

#[test]
fn a_deadline_in_a_value_is_a_limit_but_a_waiter_that_loses_patience_is_a_race() {
    for (condition, code, list) in [("$(date +%s) -gt $(r GET l)", 0, "limits"), ("$((tries += 1)) -gt 25", 1, "races")]
    {
        let deadline = "$(($(date +%s) + 3))";
        let acquire = format!(
            "until [ $(r SETNX l {deadline}) = 1 ]; do [ {condition} ] && r SET l {deadline} && break; sleep 0.05; done"
        );
        let case = Case::new(&[
            &format!("action = '{acquire}; increment; r DEL l >/dev/null'"),
            "check = 'test $(r GET n) = 2'",
        ]);
        assert_eq!(case.report(code, &["--only", "long-pause:A3"])[list].as_array().unwrap().len(), 1);
    }
}

#[test]
fn a_waiter_that_deletes_the_lock_is_a_race_and_not_an_expiry() {
    let case =
        Case::new(&["action = 'until lock l >/dev/null; do r DEL l >/dev/null; done; increment; unlock l'", COUNTER]);
    let race = &case.report(1, &["--only", "long-pause:A3"])["races"][0];
    assert_eq!(describe(race), "long-pause: GET n .. SET n (foreign-release)");
}
