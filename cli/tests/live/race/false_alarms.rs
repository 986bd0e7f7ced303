//! Correct programs pass, in trials that really disturb them.

use super::{COUNTER, Case, count};

#[test]
fn a_request_that_is_turned_away_is_sent_again() {
    let check = "check = 'test $(r GET n) = 2'";
    for (refusal, success, judge) in
        [("exit 1", "true", check), ("echo 503", "echo 20$n", check), ("true", "true", COUNTER)]
    {
        let action =
            format!("action = 'if lock l >/dev/null; then increment; unlock l; {success}; else {refusal}; fi'");
        let case = Case::new(&[&action, judge]);
        assert_eq!(case.report(0, &["--only", "pause:A3"])["trials"][0]["outcome"], "turned-away", "{refusal}");
    }
}

#[test]
fn a_short_lease_does_not_expire_during_a_long_pause() {
    let case = Case::new(&["action = 'lock l 40 || exit; increment; unlock l'", COUNTER, "env.TTL = 1000"]);
    let report = case.report(0, &["--deny", "expiry", "--only", "long-pause:A3"]);
    assert_eq!(report["trials"][0]["outcome"], "turned-away");
}

#[test]
fn a_long_pause_is_shortened_for_a_client_that_times_out_and_sends_again() {
    let report = Case::new(&["action = 'python3 app.py impatient'", COUNTER]).report(0, &["--only", "long-pause:A2"]);
    assert!(report["observations"].to_string().contains("makes a client time out"), "{report}");
}

#[test]
fn nested_locks_that_are_released_on_every_path_pass() {
    let case = Case::new(&[
        "action = 'lock x || exit; lock y && { r INCR n; status=$?; unlock y; }; unlock x; exit ${status:-1}'",
        COUNTER,
    ]);
    let report = case.report(0, &[]);
    assert_eq!(report["tallies"][2]["kind"], "error");
    assert_eq!((&report["tallies"][2]["run"], count(&report, "failed")), (&2.into(), 0));
}

#[test]
fn a_key_with_a_random_name_is_the_same_step_in_every_run() {
    let case = Case::new(&["action = 'r SET log:$(mktemp -u XXXXXXXX):entry 1; r INCR n'", COUNTER]);
    let report = case.report(0, &[]);
    assert_eq!((&report["requests"][0]["steps"][0], count(&report, "missed")), (&"SET log:*:entry".into(), 0));
}

#[test]
fn a_heartbeat_is_no_step_and_a_login_from_the_setup_survives() {
    let case = Case::new(&[
        "server = 'python3 app.py with_heartbeat'",
        "setup = 'python3 app.py post http://127.0.0.1:$PORT/login'",
        "action = 'python3 app.py post http://127.0.0.1:$PORT/count'",
        "check = 'test $(r GET n) = 2'",
        "env.ATOMIC = 1",
    ]);
    let report = case.report(0, &[]);
    assert_eq!(report["requests"][0]["steps"], serde_json::json!(["GET session", "INCR n"]));
    assert!(report["observations"].to_string().contains("SET alive:#"), "{report}");
    assert!(report["blind_spots"].to_string().contains("synchronized"), "{report}");
}

#[test]
fn no_error_is_injected_into_a_release_that_takes_several_steps() {
    let release = r#"printf "WATCH l\nGET l\nMULTI\nDEL l\nEXEC\n" | r"#;
    let report = Case::new(&[&format!("action = 'lock l || exit; r INCR n; {release}'"), COUNTER]).report(0, &[]);
    assert_eq!((&report["tallies"][2]["kind"], &report["tallies"][2]["run"]), (&"error".into(), &1.into()));
}
