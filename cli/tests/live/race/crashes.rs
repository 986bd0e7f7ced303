//! A server error is a race only if the order of the requests causes it.

use super::{COUNTER, Case, count, describe};

const TICKET: &str = "setup = 'r SET ticket 1'";

/// Returns an action that takes the ticket. It runs `if_gone` if there is none, and `if_lost` if that vanishes later.
fn take_ticket(if_gone: &str, if_lost: &str) -> String {
    format!(
        "action = 'if [ $(r EXISTS ticket) = 0 ]; then {if_gone}; \
         elif [ $(r DEL ticket) = 1 ]; then echo 200; else {if_lost}; fi'"
    )
}

#[test]
fn an_error_that_repeats_is_a_race_and_so_is_its_replay() {
    let case = Case::new(&[TICKET, &take_ticket("echo 400", "echo 500")]);
    let race = &case.report(1, &[])["races"][0];
    assert_eq!(describe(race), "pause: EXISTS ticket .. DEL ticket (no-lock)");
    let trial = race["replay"].as_str().unwrap().rsplit(' ').next().unwrap();
    assert_eq!(case.report(1, &["--only", trial, "--check", "true"])["races"][0]["is_crash"], true);
}

#[test]
fn an_error_that_does_not_always_repeat_gives_no_result() {
    let twice = "echo >> errors; [ $(wc -l < errors) -le 2 ] && echo 500 || echo 400";
    let report = Case::new(&[TICKET, &take_ticket("echo 400", twice)]).report(3, &["--only", "pause:A2"]);
    assert_eq!(count(&report, "not-repeated"), 1, "{report}");
}

#[test]
fn an_error_that_a_serial_order_has_too_is_no_race() {
    Case::new(&[TICKET, &take_ticket("echo 500", "echo 500")]).report(0, &["--only", "pause:A2"]);
}

#[test]
fn an_error_that_the_pause_alone_causes_is_no_race() {
    // A's pause includes B's sleep, so it outlasts the deadline. It is at the first step, because a slow reply to an
    // earlier one would let B run before the pause.
    let action = "action = 'sleep 0.15; with_deadline 150 r INCR n >/dev/null && echo 200 || echo 500'";
    let report = Case::new(&[action, "check = 'true'"]).report(3, &["--only", "pause:A1"]);
    assert_eq!(count(&report, "fails-by-delay"), 1, "{report}");
}

#[test]
fn an_error_after_a_long_wait_for_the_paused_holder_is_no_race() {
    let action = "action = 'lock l 8 || { echo 500; exit; }; increment; unlock l; echo 200'";
    Case::new(&[action]).report(0, &["--only", "long-pause:A3"]);
}

#[test]
fn an_application_that_begins_to_fail_gives_no_result() {
    let action =
        "action = 'r INCR n >/dev/null; echo >> calls; [ $(wc -l < calls) -le $QUOTA ] && echo 200 || echo 500'";
    for (quota, reason) in [("QUOTA=8", "do not overlap"), ("QUOTA=10", "both requests were failing")] {
        let output = Case::new(&[action, COUNTER]).run(&["--env", quota]);
        let report = output.stdout;
        assert_eq!(output.code, Some(3), "{report}");
        assert!(report.contains(reason) && !report.contains("timed out"), "{report}");
    }
}

#[test]
fn an_error_for_a_busy_lock_is_explained_and_both_remedies_work() {
    let case = Case::new(&["action = 'lock l 1 || { echo ${BUSY:-500}; exit; }; increment; unlock l; echo 200'"]);
    let race = &case.report(1, &["--only", "pause:A3"])["races"][0];
    assert_eq!(race["cause"]["kinds"][0], "error-when-busy");
    assert_eq!(race["accept"], r#"ignore = ["answers"]"#);
    for remedy in ["--ignore=answers", "--env=BUSY=409"] {
        case.report(0, &["--only", "pause:A3", remedy]);
    }
}

#[test]
fn a_number_that_may_be_data_is_left_to_the_user() {
    let case = Case::new(&["action = 'r INCRBY n 250; r DECRBY n 250 >/dev/null'", "check = 'true'"]);
    let report = case.report(3, &["--only", "pause:A2"]).to_string();
    assert!(report.contains("may be data") && report.contains("add `answers` to `ignore`"), "{report}");
    let report = case.report(0, &["--only", "pause:A2", "--ignore", "answers"]).to_string();
    assert!(!report.contains("has no effect"), "{report}");
}
