//! Races that need more than one pause, a held reply, or no second request.

use super::{COUNTER, Case, describe};

#[test]
fn two_requests_that_both_back_off_need_two_pauses() {
    let case = Case::new(&[
        "action = 'exec >/dev/null; r RPUSH seats $ACTOR; [ $(r LLEN seats) = 1 ] || { r LREM seats 1 $ACTOR; exit 1; }'",
        "check = 'test $(r LLEN seats) = 1'",
    ]);
    let race = &case.report(1, &[])["races"][0];
    assert!(race["replay"].as_str().unwrap().ends_with("--only pause:A2:B3"), "{race}");

    let bounded = case.run(&["--max-pauses", "1", "-o", &case.path("report.json")]);
    assert!(bounded.code == Some(0) && bounded.stdout.contains("with at most 1 pause ("), "{}", bounded.stdout);
    let json = std::fs::read_to_string(case.path("report.json")).unwrap();
    assert_eq!(serde_json::from_str::<serde_json::Value>(&json).unwrap()["coverage"]["max_pauses"], 1);
}

#[test]
fn a_race_in_the_branch_that_handles_a_conflict_needs_three_pauses() {
    let merge = "r SET cart 1; [ $(r SETNX n 10) = 1 ] || { n=$(r GET n); r SET n $((n + 10)); }";
    let case = Case::new(&[
        &format!(
            "action = ['. ./lib.sh; [ $(r EXISTS n) = 1 ] && r INCRBY n 10 || {{ {merge}; }}', '. ./lib.sh; r SETNX n 0; r INCR n']"
        ),
        COUNTER,
    ]);
    let race = &case.report(1, &[])["races"][0];
    assert_eq!(describe(race), "pause: GET n .. SET n (no-lock)");
    let trial = race["replay"].as_str().unwrap().rsplit(' ').next().unwrap();
    assert_eq!(describe(&case.report(1, &["--only", trial])["races"][0]), describe(race));
}

#[test]
fn on_a_shared_connection_a_reply_is_held() {
    let case = Case::new(&[
        "server = 'python3 app.py shared_connection'",
        "action = 'python3 app.py post http://127.0.0.1:$PORT/'",
        COUNTER,
    ]);
    let race = &case.report(1, &[])["races"][0];
    assert_eq!(describe(race), "pause: GET n .. SET n (no-lock)");
    assert!(race["replay"].as_str().unwrap().ends_with("--only pause:A1r"), "{race}");
}

#[test]
fn a_write_with_a_short_time_out_is_reached_through_the_previous_reply() {
    // Locklab takes a closed connection for a time-out only if the client has waited for 100 ms. The sleep is between
    // the steps, because that gap also sets how slow a reply may be before a request looks blocked.
    let action = "action = 'n=$(r GET n); sleep 0.2; time_out_other; r_with_time_out SET n $((n + 1))'";
    let race = &Case::new(&[action, COUNTER]).report(1, &[])["races"][0];
    assert!(race["replay"].as_str().unwrap().ends_with("--only pause:A1r"), "{race}");
}

#[test]
fn a_step_is_paused_although_a_timer_of_its_own_server_sends_the_same_command() {
    let case = Case::new(&[
        "server = 'python3 app.py with_gauge'",
        "action = 'python3 app.py post http://127.0.0.1:$PORT/'",
        COUNTER,
    ]);
    assert_eq!(case.report(1, &[])["requests"][0]["steps"], serde_json::json!(["GET n", "SET n"]));
}

#[test]
fn each_request_is_paused_if_their_values_differ() {
    let case = Case::new(&["action = 'bid'", "check = 'test $(r GET top) = 20'"]);
    assert_eq!(case.report(1, &[])["races"][0]["actor"], "B");
}

#[test]
fn two_workers_that_take_the_same_job_in_a_serial_run_are_a_race() {
    let lines = [
        "server = ['python3 app.py subscriber', 'python3 app.py subscriber']",
        "action = 'r PUBLISH jobs 1'",
        "check = 'test $(r GET n) = 2'",
    ];
    assert_eq!(Case::new(&lines).race(), "-: - .. - (work-done-twice)");
    let unchecked = Case::new(&lines[..2]).run(&[]);
    assert!(unchecked.code == Some(3) && unchecked.stderr.contains("two workers both sent"), "{}", unchecked.stderr);
}
