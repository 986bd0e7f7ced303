//! Without a check, the outcome must be that of a serial order.

use serde_json::Value;

use super::{Case, count};

fn differences(race: &Value) -> Vec<&str> {
    race["differences"].as_array().unwrap().iter().map(|it| it["description"]["en"].as_str().unwrap()).collect()
}

#[test]
fn the_search_goes_on_to_the_worst_difference_and_its_line_accepts_it() {
    let action = "action = 'increment; [ $(r EXISTS won) = 1 ] || r RPUSH won private >/dev/null'";
    let report = Case::new(&[action]).report(1, &[]);
    assert_eq!(differences(&report["races"][0]), ["`won`: 2 items, but 1 in either serial order"]);
    assert_eq!(differences(&report["races"][1]), ["`n`: 1, but 2 in either serial order"]);
    assert_eq!(report["races"][0]["accept"], r#"ignore = ["won"]"#);
    assert!(!report.to_string().contains("private"), "{report}");

    let accepted = Case::new(&[action, "ignore = ['w*', 'n', 'typo']"]).report(0, &["--only", "pause:A4"]);
    assert!(accepted["warnings"].to_string().contains("match nothing: `typo`"), "{accepted}");
}

#[test]
fn ids_from_a_counter_times_and_durations_are_no_difference() {
    let action = "action = 'exec >/dev/null; start=$(date +%s%N); id=$(r INCR next); place=$(r INCR queue); \
        r HSET order:$id place $place at $(date +%T) token $(mktemp -u); \
        r RPUSH slow $(( ($(date +%s%N) - start) / 1000000000 ))'";
    let report = Case::new(&[action]).report(0, &["--only", "pause:A2"]);
    assert!(
        count(&report, "passed") == 1 && report["comparison"]["left_out"].to_string().contains("order:<random>.at"),
        "{report}"
    );
}

#[test]
fn an_expiry_that_changes_an_answer_by_itself_does_not_excuse_a_lost_update() {
    let action = "action = 'lock l 9 || exit; increment; [ $(r DEL l) = 1 ] || echo too late'";
    let report = Case::new(&[action]).report(1, &["--deny", "expiry", "--only", "expiry:A3"]);
    assert_eq!(differences(&report["races"][0]), ["`n`: 1, but 2 in either serial order"]);
}

#[test]
fn state_is_compared_without_its_noise_and_has_a_diff() {
    let output = Case::new(&["action = 'increment'", "state = 'mktemp -u; r GET n'"]).run(&["--only", "pause:A2"]);
    let lines: Vec<&str> = output.stdout.lines().map(str::trim).collect();
    assert!(
        output.code == Some(1) && lines.windows(2).any(|two| two == ["-2", "+1"]),
        "{}{}",
        output.stdout,
        output.stderr
    );
}

#[test]
fn a_request_that_is_sent_again_adds_no_difference_and_shows_its_first_answer() {
    let action = "action = 'r INCR requests >/dev/null; lock l || exit; increment; unlock l'";
    let report = Case::new(&[action, "ignore = ['requests']"]).report(0, &["--only", "pause:A4"]);
    assert!(report["observations"].to_string().contains("busy"), "{report}");
}

#[test]
fn a_count_a_debit_or_a_quota_before_the_refusal_gives_no_result() {
    for first in [
        "r INCR seats >/dev/null",
        "r DECRBY balance 10 >/dev/null",
        "r RPUSH orders 1 >/dev/null",
        "[ $(r INCR rate) -le 2 ] || exit 2",
    ] {
        let action = format!("action = '{first}; lock l || exit; increment; unlock l'");
        Case::new(&[&action]).report(3, &["--only", "pause:A4"]);
    }
}

#[test]
fn keys_that_are_only_a_token_get_their_own_entry_and_ignoring_everything_is_no_pass() {
    let case = Case::new(&[
        "action = '[ $(r EXISTS used) = 0 ] || exit 0; r MSET used 1 $(mktemp -u XXXX7XXXX) 1 >/dev/null'",
    ]);
    assert_eq!(case.report(1, &["--only", "pause:A2"])["races"][0]["accept"], r#"ignore = ["<random>"]"#);
    assert_eq!(
        case.report(0, &["--ignore", "<random>"])["comparison"]["compared"],
        serde_json::json!(["used", "answers"])
    );
    assert_eq!(case.report(3, &["--ignore", "*"])["trials"], serde_json::json!([]));
}
