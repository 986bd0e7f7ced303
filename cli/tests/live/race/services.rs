//! Queues, shared connections and other protocols, under the addresses that applications use.

use locklab_live_driver::testing::free_port;

use super::{COUNTER, Case, describe};

const WORKERS: [&str; 3] = [
    "server = ['python3 app.py worker', 'python3 app.py worker']",
    "setup = 'r XGROUP CREATE jobs workers 0 MKSTREAM'",
    "done = 'test $(r XLEN jobs) = 0'",
];

#[test]
fn workers_without_a_port_keep_their_consumer_group() {
    let case = Case::new(&[&WORKERS[..], &["action = 'r XADD jobs \\* order 1 >/dev/null'", COUNTER]].concat());
    assert_eq!(case.race(), "pause: GET n .. SET n (no-lock)");
}

#[test]
fn a_job_that_is_queued_before_its_row_is_written_races_with_its_own_request() {
    let lines = [
        "action = 'r XADD jobs \\* order $ACTOR >/dev/null; r SET row:$ACTOR 1'",
        "check = 'test $(r EXISTS lost) = 0'",
        "env = { NEEDS_ROW = 1, ATOMIC = 1 }",
    ];
    let case = Case::new(&[&WORKERS[..], &lines].concat());
    let race = &case.report(1, &["--only", "pause:A2"])["races"][0];
    assert_eq!(describe(race), "pause: XADD jobs .. SET row:A (own-work-overtakes)");
}

#[test]
fn work_after_the_response_is_seen_while_a_slow_state_runs() {
    let case = Case::new(&[
        "server = 'python3 app.py after_the_response'",
        "action = 'python3 app.py post http://127.0.0.1:$PORT/'",
        "state = 'sleep 0.3; r GET n'",
    ]);
    let report = case.report(1, &["--only", "pause:A2"]);
    assert_eq!(report["requests"][0]["steps"], serde_json::json!(["GET n", "SET n"]));
}

#[test]
fn an_http_api_is_labelled_by_method_and_path_and_its_calls_count() {
    let case = Case::new(&[
        "server = 'python3 app.py gateway'",
        "action = '[ -n \"$(r GET paid)\" ] || { python3 app.py post $PAYMENTS/charges?key=1; r SET paid 1; }'",
        "proxy = ['PAYMENTS']",
        "env.PAYMENTS = 'http://localhost:$PORT'",
    ]);
    let report = case.report(1, &["--only", "pause:A2"]);
    assert_eq!(describe(&report["races"][0]), "pause: GET paid .. POST /charges (no-lock)");
    assert_eq!(report["races"][0]["message"]["en"], "`POST /charges`: 2 calls, but 1 in either serial order");
}

#[test]
fn an_unknown_protocol_has_steps_but_no_cause_and_needs_a_check() {
    let lines = [
        "server = 'python3 app.py line_store'",
        "reset = 'python3 app.py line_client clear'",
        "action = 'python3 app.py line_client add'",
        "proxy = ['STORE']",
        "env.STORE = '127.0.0.1:$PORT'",
        "state = 'python3 app.py line_client get'",
    ];
    let unread = Case::new(&lines[..5]).run(&[]);
    assert!(unread.code == Some(2) && unread.stderr.contains("write a `check`"), "{}", unread.stderr);
    let report = Case::new(&lines).report(1, &[]);
    assert_eq!(describe(&report["races"][0]), "pause: get #1 .. put #1 ()");
    assert!(report["warnings"].to_string().contains("protocol of STORE"), "{report}");
}

#[test]
fn a_fixed_port_and_a_password_work_and_the_password_stays_secret() {
    let port = free_port().unwrap();
    let case = Case::new(&[
        &format!("action = 'REDIS_URL=redis://ann:$(cat secret)@127.0.0.1:{port}; increment; cat secret'"),
        COUNTER,
        &format!("listen.REDIS_URL = {port}"),
    ]);
    std::fs::write(case.path("secret"), "open-sesame").unwrap();
    let output = case.run(&["-v"]);
    assert_eq!(output.code, Some(1), "{}", output.stderr);
    assert!(output.stdout.contains("\"***\"") && !output.stdout.contains("sesame"), "{}", output.stdout);
}
